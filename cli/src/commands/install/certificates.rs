//! Finds the certificates with which the agent can read Goldmane or Hubble Relay.

use netenf_client::Connection;
use serde_json::Value;

use crate::error::CommandError;

/// The chart's default for Calico, in the namespace of the release.
const OWN_SECRET: &str = "net-enf-goldmane-client-certs";

const GOLDMANE: Certificates = Certificates {
    provider: "calico",
    server: "Goldmane",
    namespace: "calico-system",
    secret: "goldmane-key-pair",
    more_values: &[
        ("tls.existingSecret.caBundleConfigMap", "goldmane-ca-bundle"),
        ("tls.existingSecret.caBundleKey", "tigera-ca-bundle.crt"),
    ],
};

const RELAY: Certificates = Certificates {
    provider: "cilium",
    server: "Hubble Relay",
    namespace: "kube-system",
    secret: "hubble-relay-client-certs",
    more_values: &[("tls.serverName", "ui.hubble-relay.cilium.io")],
};

/// The certificates that a network plugin creates for its server of flows.
pub(super) struct Certificates {
    provider: &'static str,
    server: &'static str,
    namespace: &'static str,
    secret: &'static str,
    more_values: &'static [(&'static str, &'static str)],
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
        Ok(match provider {
            _ if choices.into_iter().any(is_set) => None,
            "calico" => (!cluster.has_secret(namespace, OWN_SECRET)?).then_some(GOLDMANE),
            // Cilium's chart changes the port from 80 when it turns TLS on.
            "cilium" if !is_set("/endpoint") => {
                let ports = cluster.service_ports(RELAY.namespace, "hubble-relay");
                ports.is_ok_and(|ports| ports == [443]).then_some(RELAY)
            }
            _ => None,
        })
    }

    /// Fails if the cluster lacks them.
    pub(super) fn require(&self, cluster: &Connection) -> Result<(), CommandError> {
        let Self { server, namespace, secret, .. } = self;
        if cluster.has_secret(namespace, secret)? {
            return Ok(());
        }
        Err(CommandError::failed(format!(
            "{server} needs TLS, and the Secret {namespace}/{secret} does not exist"
        ))
        .with_hint(
            "name your own with --set controller.provider.tls.existingSecret.name=NAME, \
             or use --provider node",
        ))
    }

    /// What using them means.
    pub(super) fn action(&self) -> String {
        let Self { server, namespace, secret, .. } = self;
        format!("let the agent read the Secret {namespace}/{secret}, which has the key of {server}")
    }

    /// The chart's values, for `--set`. They fit one provider, so they also name it.
    pub(super) fn values(&self) -> String {
        let common = [
            ("name", self.provider),
            ("tls.existingSecret.namespace", self.namespace),
            ("tls.existingSecret.name", self.secret),
        ];
        let all = common.iter().chain(self.more_values);
        let all = all.map(|(key, value)| format!("controller.provider.{key}={value}"));
        all.collect::<Vec<_>>().join(",")
    }
}
