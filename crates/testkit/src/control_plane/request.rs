//! Requests to the API server without kubectl, whose start alone takes a tenth of a second of CPU.

use std::fs;
use std::io::{ErrorKind, Read as _, Write as _};
use std::net::TcpStream;
use std::sync::Arc;

use anyhow::{Context as _, bail, ensure};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::{ClientConfig, ClientConnection, RootCertStore, StreamOwned};
use serde_json::Value;

use super::START_TIMEOUT;
use super::client::{Client, Credential};
use crate::deadline::wait_for;

const NETENF_API: &str = "apis/networkenforcer.kubewarden.io/v1alpha1";

/// The names of a namespaced resource for kubectl, of which the first is its plural, and its group.
const RESOURCES: [(&[&str], &str); 15] = [
    (&["workloadnetworkpolicies", "wnp", "workloadnetworkpolicy"], NETENF_API),
    (&["workloadnetworkpolicyproposals", "wnpp", "workloadnetworkpolicyproposal"], NETENF_API),
    (&["workloadnetworkpolicyrevisions", "workloadnetworkpolicyrevision"], NETENF_API),
    (&["connectiontables", "connectiontable"], NETENF_API),
    (&["flowsources", "flowsource"], NETENF_API),
    (&["networkpolicies", "networkpolicy"], "apis/networking.k8s.io/v1"),
    (&["authorizationpolicies", "authorizationpolicy"], "apis/security.istio.io/v1"),
    (&["ciliumnetworkpolicies", "ciliumnetworkpolicy"], "apis/cilium.io/v2"),
    (&["leases", "lease"], "apis/coordination.k8s.io/v1"),
    (&["deployments", "deployment"], "apis/apps/v1"),
    (&["configmaps", "configmap"], "api/v1"),
    (&["pods", "pod"], "api/v1"),
    (&["secrets", "secret"], "api/v1"),
    (&["serviceaccounts", "serviceaccount"], "api/v1"),
    (&["services", "service"], "api/v1"),
];

impl Client {
    /// Reads an object or a list like `kubectl get WORDS`; null if the object does not exist. The
    /// usual resources are read without kubectl, if the words are only `TYPE[/NAME]`, `-n=` and `-l=`.
    pub fn get(&self, words: &str) -> anyhow::Result<Value> {
        let Some(path) = resource_path(words) else {
            let get = ["get", "-o=json", "--ignore-not-found"].into_iter();
            let json = self.kubectl(&get.chain(words.split(' ')).collect::<Vec<_>>())?;
            return Ok(serde_json::from_str(&json).unwrap_or_default());
        };
        let mut object = self.request("GET", &path, &Value::Null)?;
        ensure!(!object.is_null() || !path.contains('?'), "{path} is not served");
        if let Some(metadata) = object.get_mut("metadata").and_then(Value::as_object_mut) {
            metadata.remove("managedFields");
        }
        Ok(object)
    }

    /// Applies a merge patch to an object of the usual resources, given as `TYPE/NAME` or
    /// `TYPE/NAME/status`.
    pub fn patch(&self, namespace: &str, object: &str, patch: &Value) -> anyhow::Result<()> {
        let path = resource_path(&format!("-n={namespace} {object}"));
        let path = path.with_context(|| format!("the resource of {object} is not in the table"))?;
        self.request("PATCH", &path, patch).map(drop)
    }

    /// Sends a request, with a body unless that is null. Returns the answer, which is null if
    /// `GET` finds nothing.
    ///
    /// # Errors
    /// If the API server cannot be reached or refuses.
    pub fn request(&self, method: &str, path: &str, body: &Value) -> anyhow::Result<Value> {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        let format = if method == "PATCH" { "merge-patch+json" } else { "json" };
        let authorization = match &self.credential {
            Credential::Token(token) => format!("Authorization: Bearer {}\r\n", token.trim()),
            Credential::Certificate(_) => String::new(),
        };
        // With HTTP/1.0, the answer is not split into chunks.
        let request = format!(
            "{method} {path} HTTP/1.0\r\nUser-Agent: test\r\n{authorization}\
             Content-Type: application/{format}\r\nContent-Length: {}\r\n\r\n{body}",
            body.len()
        );
        // A new resource is answered with 429 until its cache is filled. kubectl waits for that too.
        let answer = wait_for(START_TIMEOUT, "an answer other than 429", || {
            let answer = self.exchange(&request)?;
            Ok(Some(answer).filter(|answer| !answer.starts_with("HTTP/1.0 429")))
        });
        let answer = answer.with_context(|| format!("{method} {path}"))?;
        let (head, body) = answer.split_once("\r\n\r\n").unwrap_or_default();
        match head.split(' ').nth(1) {
            Some("404") if method == "GET" => Ok(Value::Null),
            Some(status) if status.starts_with('2') && head.contains("application/json") => {
                Ok(serde_json::from_str(body)?)
            }
            Some(status) if status.starts_with('2') => Ok(body.into()),
            _ => bail!("{method} {path}: {answer}"),
        }
    }

    fn exchange(&self, request: &str) -> anyhow::Result<String> {
        let kubeconfig: Value = serde_saphyr::from_str(&fs::read_to_string(self.kubeconfig())?)?;
        let field = |name| kubeconfig["clusters"][0]["cluster"][name].as_str().unwrap_or_default();
        let socket = TcpStream::connect(field("server").trim_start_matches("https://"))?;
        socket.set_nodelay(true)?;
        socket.set_read_timeout(Some(START_TIMEOUT))?;
        let config = Arc::new(self.tls_config(field("certificate-authority"))?);
        let connection = ClientConnection::new(config, socket.peer_addr()?.ip().into())?;
        let mut stream = StreamOwned::new(connection, socket);
        stream.write_all(request.as_bytes())?;
        let mut answer = Vec::new();
        match stream.read_to_end(&mut answer) {
            Err(error) if error.kind() != ErrorKind::UnexpectedEof => Err(error.into()),
            _ => Ok(String::from_utf8(answer)?),
        }
    }

    fn tls_config(&self, authority: &str) -> anyhow::Result<ClientConfig> {
        let mut roots = RootCertStore::empty();
        roots.add(CertificateDer::from_pem_file(authority)?)?;
        let builder = ClientConfig::builder_with_provider(provider())
            .with_safe_default_protocol_versions()?
            .with_root_certificates(roots);
        Ok(match &self.credential {
            Credential::Certificate(pair) => builder.with_client_auth_cert(
                vec![CertificateDer::from_pem_file(&pair.certificate)?],
                PrivateKeyDer::from_pem_file(&pair.key)?,
            )?,
            Credential::Token(_) => builder.with_no_client_auth(),
        })
    }
}

/// The path for words of kubectl, with a query if it is a list; `None` if they need kubectl.
fn resource_path(words: &str) -> Option<String> {
    let (mut namespace, mut labels, mut object) = ("default", "", None);
    for word in words.split(' ') {
        if let Some(name) = word.strip_prefix("-n=") {
            namespace = name;
        } else if let Some(selector) = word.strip_prefix("-l=") {
            labels = selector;
        } else if object.replace(word).is_some() {
            return None;
        }
    }
    let object = object?;
    let (kind, name) = object.split_at(object.find('/').unwrap_or(object.len()));
    let kind = kind.to_lowercase();
    let (names, group) = RESOURCES.iter().find(|(names, _)| names.contains(&kind.as_str()))?;
    let end = if name.is_empty() { &format!("?labelSelector={labels}") } else { name };
    Some(format!("/{group}/namespaces/{namespace}/{}{end}", names[0]))
}

/// The cryptography of the clients and of the proxy.
#[expect(deprecated, reason = "the product uses ring too")]
pub(super) fn provider() -> Arc<CryptoProvider> {
    // Each request has a handshake of its own, and the default, P-384, is slow.
    let kx_groups = vec![rustls::crypto::ring::kx_group::X25519];
    Arc::new(CryptoProvider { kx_groups, ..rustls::crypto::ring::default_provider() })
}

#[cfg(test)]
mod tests {
    use rstest::rstest;

    use super::resource_path;

    #[rstest]
    #[case("Pod/web", Some("/api/v1/namespaces/default/pods/web"))]
    #[case("-n=a -n=b pod/web/status", Some("/api/v1/namespaces/b/pods/web/status"))]
    #[case("pods -l=app=db -n=a", Some("/api/v1/namespaces/a/pods?labelSelector=app=db"))]
    #[case("pods", Some("/api/v1/namespaces/default/pods?labelSelector="))]
    #[case("pods -A", None)]
    #[case("pods web", None)]
    #[case("pods,services", None)]
    #[case("node/n1", None)]
    fn only_simple_words_have_a_path(#[case] words: &str, #[case] expected: Option<&str>) {
        assert_eq!(resource_path(words).as_deref(), expected);
    }
}
