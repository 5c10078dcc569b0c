//! Finds the certificates with which the agent can read Goldmane or Hubble Relay.

use std::collections::BTreeMap;

use netenf_client::Connection;
use serde::Deserialize;
use serde_json::Value;

use crate::error::CommandError;

const PLATFORMS: &str = include_str!("../../../../charts/network-enforcer/files/platforms.yaml");

/// The chart's default for Calico, in the namespace of the release.
const OWN_SECRET: &str = "net-enf-goldmane-client-certs";

/// The certificates that a network plugin creates for its server of flows.
pub(super) struct Certificates {
    provider: &'static str,
    server: &'static str,
    namespace: String,
    secret: &'static str,
    more_values: BTreeMap<String, String>,
}

#[derive(Deserialize)]
struct Platforms {
    relays: Vec<Relay>,
}

/// A place where a platform runs Hubble Relay.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Relay {
    namespace: String,
    daemon_set: Option<String>,
    values: BTreeMap<String, String>,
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
            "calico" => (!cluster.has_secret(namespace, OWN_SECRET)?).then(Self::of_goldmane),
            "cilium" if !is_set("/endpoint") => Self::of_relay(cluster),
            _ => None,
        })
    }

    fn of_goldmane() -> Self {
        let values = [
            ("tls.existingSecret.caBundleConfigMap", "goldmane-ca-bundle"),
            ("tls.existingSecret.caBundleKey", "tigera-ca-bundle.crt"),
        ];
        Self {
            provider: "calico",
            server: "Goldmane",
            namespace: "calico-system".to_owned(),
            secret: "goldmane-key-pair",
            more_values: values.map(|(key, value)| (key.to_owned(), value.to_owned())).into(),
        }
    }

    /// Those of the cluster's Relay; `None` if there is none with TLS.
    fn of_relay(cluster: &Connection) -> Option<Self> {
        let Platforms { relays } = serde_saphyr::from_str(PLATFORMS).ok()?;
        let exists = |name| cluster.has_daemon_set("kube-system", name).unwrap_or(false);
        let (relay, ports) = relays.iter().find_map(|relay| {
            let ports = cluster.service_ports(&relay.namespace, "hubble-relay").ok()?;
            (!ports.is_empty() && relay.daemon_set.as_deref().is_none_or(exists))
                .then_some((relay, ports))
        })?;
        // Cilium's chart changes the port from 80 when it turns TLS on.
        (ports.contains(&443) && !ports.contains(&80)).then(|| Self {
            provider: "cilium",
            server: "Hubble Relay",
            namespace: relay.namespace.clone(),
            secret: "hubble-relay-client-certs",
            more_values: relay.values.clone(),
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
             or use another --provider",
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
            ("tls.existingSecret.namespace", &self.namespace),
            ("tls.existingSecret.name", self.secret),
        ];
        let more = self.more_values.iter().map(|(key, value)| (key.as_str(), value.as_str()));
        let all = common.into_iter().chain(more);
        let all = all.map(|(key, value)| format!("controller.provider.{key}={value}"));
        all.collect::<Vec<_>>().join(",")
    }
}
