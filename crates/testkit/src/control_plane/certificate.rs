//! Creates certificate authorities and the certificates that they sign. They never expire in
//! practice: no test needs an expired one.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use rcgen::{
    BasicConstraints, CertificateParams, CertifiedIssuer, DistinguishedName, DnType,
    ExtendedKeyUsagePurpose, IsCa, KeyPair, KeyUsagePurpose, PKCS_ECDSA_P256_SHA256,
};

/// The files of a certificate and its key.
#[derive(Clone)]
pub(crate) struct Pair {
    pub(crate) certificate: PathBuf,
    pub(crate) key: PathBuf,
}

/// The subject of a client certificate. Kubernetes uses the common name as user and the
/// organization as group (see "X509 client certificates" in its documentation).
pub(crate) struct Subject<'a> {
    pub(crate) user: &'a str,
    pub(crate) group: Option<&'a str>,
}

/// A certificate authority.
pub(crate) struct Authority {
    issuer: CertifiedIssuer<'static, KeyPair>,
    folder: PathBuf,
    pub(crate) certificate: PathBuf,
}

// === impl Pair ===

impl Pair {
    /// The files `FILE.crt` and `FILE.key` in `folder`.
    pub(crate) fn at(folder: &Path, file: &str) -> Self {
        Self {
            certificate: folder.join(format!("{file}.crt")),
            key: folder.join(format!("{file}.key")),
        }
    }
}

// === impl Subject ===

impl Subject<'_> {
    fn distinguished_name(&self) -> DistinguishedName {
        let mut name = DistinguishedName::new();
        name.push(DnType::CommonName, self.user);
        if let Some(group) = self.group {
            name.push(DnType::OrganizationName, group);
        }
        name
    }
}

// === impl Authority ===

impl Authority {
    /// Creates an authority that writes its files to `folder`.
    pub(crate) fn create(folder: &Path, name: &str) -> anyhow::Result<Self> {
        let mut params = CertificateParams::default();
        params.distinguished_name = Subject { user: name, group: None }.distinguished_name();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::DigitalSignature];
        let issuer = CertifiedIssuer::self_signed(params, generate_key()?)?;
        let certificate = folder.join(format!("{name}.crt"));
        write(&certificate, &issuer.pem())?;
        write(&certificate.with_extension("key"), &issuer.key().serialize_pem())?;
        Ok(Self { issuer, folder: folder.to_owned(), certificate })
    }

    /// Creates the certificate of a server with these host names or addresses.
    pub(crate) fn server(&self, file: &str, names: &[&str]) -> anyhow::Result<Pair> {
        let names: Vec<String> = names.iter().map(|name| (*name).to_owned()).collect();
        let params = CertificateParams::new(names)?;
        self.sign(file, params, ExtendedKeyUsagePurpose::ServerAuth)
    }

    /// Creates the certificate of a client.
    pub(crate) fn client(&self, file: &str, subject: &Subject<'_>) -> anyhow::Result<Pair> {
        let mut params = CertificateParams::default();
        params.distinguished_name = subject.distinguished_name();
        self.sign(file, params, ExtendedKeyUsagePurpose::ClientAuth)
    }

    fn sign(
        &self,
        file: &str,
        mut params: CertificateParams,
        purpose: ExtendedKeyUsagePurpose,
    ) -> anyhow::Result<Pair> {
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.extended_key_usages = vec![purpose];
        let key = generate_key()?;
        let pair = Pair::at(&self.folder, file);
        write(&pair.certificate, &params.signed_by(&key, &self.issuer)?.pem())?;
        write(&pair.key, &key.serialize_pem())?;
        Ok(pair)
    }
}

/// Creates the key that signs tokens of service accounts. The certificate file holds its public
/// key.
pub(crate) fn signing_pair(folder: &Path) -> anyhow::Result<Pair> {
    let key = generate_key()?;
    let pair = Pair {
        certificate: folder.join("service-account.pub"),
        key: folder.join("service-account.key"),
    };
    write(&pair.certificate, &key.public_key_pem())?;
    write(&pair.key, &key.serialize_pem())?;
    Ok(pair)
}

/// The API server verifies a client's certificate for each request. With the default curve, P-384,
/// that takes a third of its CPU time.
fn generate_key() -> Result<KeyPair, rcgen::Error> {
    KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)
}

/// Writes a file. Only the owner can open the folder, so the mode of the file does not matter.
fn write(path: &Path, text: &str) -> anyhow::Result<()> {
    fs::write(path, text).with_context(|| format!("cannot write {}", path.display()))
}
