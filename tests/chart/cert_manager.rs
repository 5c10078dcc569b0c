//! Stands in for cert-manager and its CSI driver. It follows the references between the installed
//! objects, and signs only the names and usages that they ask for.

use std::path::Path;

use k8s_openapi::ByteString;
use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
};
use serde_json::{Value, json};

use crate::cluster::Cluster;
use crate::{items, text, write};

/// Creates the missing Secrets of self-signed CA Certificates.
pub(crate) fn issue_authorities(cluster: &Cluster) {
    if cluster.kubectl("get crd/certificates.cert-manager.io --ignore-not-found").is_empty() {
        return;
    }
    for certificate in items(&cluster.get("certificates")["items"]) {
        let spec = &certificate["spec"];
        let name = text(&spec["secretName"]);
        if !cluster.kubectl(&format!("get -n=netenf secret/{name} --ignore-not-found")).is_empty() {
            continue;
        }
        let reference = |field: &str| text(&spec["issuerRef"][field]);
        assert_eq!(issuer(cluster, reference), json!({"selfSigned": {}}));
        assert_eq!(spec["isCA"], true);
        let key = KeyPair::generate().unwrap();
        let pem = authority().self_signed(&key).unwrap().pem();
        cluster.apply(&json!({
            "apiVersion": "v1", "kind": "Secret", "metadata": {"name": name, "namespace": "netenf"},
            "stringData": {"ca.crt": pem, "tls.crt": pem, "tls.key": key.serialize_pem()},
        }));
    }
}

/// Writes a new certificate for a CSI volume to `folder`.
pub(crate) fn issue(cluster: &Cluster, volume: &Value, folder: &Path) {
    assert_eq!(volume["driver"], "csi.cert-manager.io");
    let attribute =
        |key: &str| text(&volume["volumeAttributes"][format!("csi.cert-manager.io/{key}")]);
    let issuer = issuer(cluster, |field| attribute(&format!("issuer-{field}")));
    let secret = &cluster.get(&format!("secret/{}", text(&issuer["ca"]["secretName"])))["data"];
    let issuer = Issuer::new(authority(), KeyPair::from_pem(&decode(&secret["tls.key"])).unwrap());

    let names: Vec<String> = attribute("dns-names").split(',').map(str::to_owned).collect();
    let mut request = CertificateParams::new(names).unwrap();
    request.extended_key_usages.extend(attribute("key-usages").split(',').filter_map(
        |it| match it {
            "server auth" => Some(ExtendedKeyUsagePurpose::ServerAuth),
            "client auth" => Some(ExtendedKeyUsagePurpose::ClientAuth),
            _ => None,
        },
    ));
    let key = KeyPair::generate().unwrap();
    write(&folder.join("ca.crt"), &decode(&secret["ca.crt"]));
    write(&folder.join("tls.crt"), &request.signed_by(&key, &issuer).unwrap().pem());
    write(&folder.join("tls.key"), &key.serialize_pem());
}

/// Decodes a value of a Secret.
pub(crate) fn decode(value: &Value) -> String {
    String::from_utf8(serde_json::from_value::<ByteString>(value.clone()).unwrap().0).unwrap()
}

/// The spec of the issuer with the kind, group and name that `reference` returns.
fn issuer<'a>(cluster: &Cluster, reference: impl Fn(&str) -> &'a str) -> Value {
    let [kind, group, name] = ["kind", "group", "name"].map(reference);
    cluster.get(&format!("{kind}.{group}/{name}"))["spec"].take()
}

fn authority() -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, "authority");
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params
}
