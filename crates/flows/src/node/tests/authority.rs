//! A certificate authority for tests.

use std::fs;
use std::path::Path;

use rcgen::{
    BasicConstraints, CertificateParams, CertifiedIssuer, ExtendedKeyUsagePurpose, IsCa, KeyPair,
    KeyUsagePurpose, SanType,
};
use tonic::transport::{Certificate, ClientTlsConfig, Endpoint, Identity};

/// A certificate authority.
pub(super) struct Authority(CertifiedIssuer<'static, KeyPair>);

impl Authority {
    pub(super) fn new() -> Self {
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::DigitalSignature];
        Self(CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap())
    }

    /// Writes the files of a server that accepts clients of this authority.
    pub(super) fn write_server(&self, folder: &Path) {
        self.write(folder, ExtendedKeyUsagePurpose::ServerAuth);
    }

    /// Writes the files of a client that accepts servers of this authority.
    pub(super) fn write_client(&self, folder: &Path) {
        self.write(folder, ExtendedKeyUsagePurpose::ClientAuth);
    }

    fn write(&self, folder: &Path, purpose: ExtendedKeyUsagePurpose) {
        let params = CertificateParams::new(["localhost".to_owned()]).unwrap();
        let (certificate, key) = self.sign(params, purpose);
        fs::write(folder.join("ca.crt"), self.0.pem()).unwrap();
        fs::write(folder.join("tls.key"), key).unwrap();
        fs::write(folder.join("tls.crt"), certificate).unwrap();
    }

    /// The certificate of a client, which may name its node.
    pub(super) fn client(&self, node: Option<&str>) -> Identity {
        let mut params = CertificateParams::default();
        let uri = node.map(|node| format!("spiffe://cluster.local/node/{node}"));
        params.subject_alt_names =
            uri.into_iter().map(|uri| SanType::URI(uri.try_into().unwrap())).collect();
        let (certificate, key) = self.sign(params, ExtendedKeyUsagePurpose::ClientAuth);
        Identity::from_pem(certificate, key)
    }

    /// A certificate that is not valid for clients.
    pub(super) fn server_certificate(&self) -> Identity {
        let params = CertificateParams::default();
        let (certificate, key) = self.sign(params, ExtendedKeyUsagePurpose::ServerAuth);
        Identity::from_pem(certificate, key)
    }

    /// A client that accepts servers of this authority and presents `identity`.
    pub(super) fn endpoint(&self, address: &str, identity: Option<Identity>) -> Endpoint {
        let tls = ClientTlsConfig::new()
            .ca_certificate(Certificate::from_pem(self.0.pem()))
            .domain_name("localhost");
        let tls = match identity {
            Some(identity) => tls.identity(identity),
            None => tls,
        };
        let endpoint = Endpoint::from_shared(format!("https://{address}")).unwrap();
        endpoint.tls_config(tls).unwrap()
    }

    fn sign(
        &self,
        mut params: CertificateParams,
        purpose: ExtendedKeyUsagePurpose,
    ) -> (String, String) {
        params.extended_key_usages = vec![purpose];
        let key = KeyPair::generate().unwrap();
        let certificate = params.signed_by(&key, &self.0).unwrap();
        (certificate.pem(), key.serialize_pem())
    }
}
