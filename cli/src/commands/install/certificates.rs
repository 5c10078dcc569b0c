//! Finds the certificates with which the agent can read Goldmane or Hubble Relay.

use netenf_client::Connection;
use serde_json::Value;

use crate::error::CommandError;
use crate::wiring::flow_server::{FlowServer, ServerKind};

/// The chart's default for Calico, in the namespace of the release.
const OWN_SECRET: &str = "net-enf-goldmane-client-certs";

/// The certificates that a network plugin creates for its server of flows.
pub(super) struct Certificates {
    server: FlowServer,
    secret: &'static str,
}

// === impl Certificates ===

impl Certificates {
    /// The certificates that a release in `namespace` needs, because its `values` name none.
    pub(super) fn needed(
        cluster: &Connection,
        provider: &str,
        namespace: &str,
        values: &Value,
    ) -> Result<Option<Self>, CommandError> {
        let is_set = |path: &str| {
            let value = values["controller"]["provider"].pointer(path);
            value.is_some_and(|value| value != "" && value != "auto")
        };
        let choices = [
            "/tls/mode",
            "/tls/issuerRef/name",
            "/tls/existingSecret/name",
            "/tls/existingSecret/namespace",
        ];
        let server = match provider {
            _ if choices.into_iter().any(is_set) => None,
            "calico" => (!cluster.has_secret(namespace, OWN_SECRET)?).then(FlowServer::goldmane),
            "cilium" if !is_set("/endpoint") => FlowServer::find_relay(cluster),
            _ => None,
        };
        Ok(server.and_then(|server| Some(Self { secret: server.secret()?, server })))
    }

    /// Fails if the cluster lacks them.
    pub(super) fn require(&self, cluster: &Connection) -> Result<(), CommandError> {
        let (server, namespace, secret) =
            (self.server.title(), &self.server.namespace, self.secret);
        if cluster.has_secret(namespace, secret)? {
            return Ok(());
        }
        Err(CommandError::failed(format!(
            "{server} needs TLS, and the Secret {namespace}/{secret} does not exist"
        ))
        .with_hint(
            "name your own with --set controller.provider.tls.existingSecret.name=NAME, \
             or use another --provider",
        ))
    }

    /// What using them means.
    pub(super) fn action(&self) -> String {
        let (server, namespace, secret) =
            (self.server.title(), &self.server.namespace, self.secret);
        format!("let the agent read the Secret {namespace}/{secret}, which has the key of {server}")
    }

    /// The chart's values, for `--set`. They fit one provider, so they also name it.
    pub(super) fn values(&self) -> String {
        let provider = match self.server.kind {
            ServerKind::Relay => "cilium",
            ServerKind::Goldmane => "calico",
        };
        let common = [
            ("name", provider),
            ("tls.existingSecret.namespace", &self.server.namespace),
            ("tls.existingSecret.name", self.secret),
        ];
        let more = self.server.values.iter().map(|(key, value)| (key.as_str(), value.as_str()));
        let all = common.into_iter().chain(more);
        let all = all.map(|(key, value)| format!("controller.provider.{key}={value}"));
        all.collect::<Vec<_>>().join(",")
    }
}
