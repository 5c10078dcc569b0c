//! Finds the server of flows that a network plugin runs: Hubble Relay or Goldmane.

use std::collections::BTreeMap;

use netenf_client::{ClientError, Connection};
use serde::Deserialize;

const PLATFORMS: &str = include_str!("../../../charts/network-enforcer/files/platforms.yaml");

const RELAY: &str = "hubble-relay";
const GOLDMANE: &str = "goldmane";
const GOLDMANE_PORT: i32 = 7443;

/// Cilium's chart changes Relay's port from 80 to this one when it turns TLS on.
const RELAY_TLS_PORT: i32 = 443;

/// The keys of [`FlowServer::values`] that name the server in its certificate, and the `ConfigMap`
/// and its key with the authorities.
pub(crate) const SERVER_NAME: &str = "tls.serverName";
pub(crate) const AUTHORITIES: [&str; 2] =
    ["tls.existingSecret.caBundleConfigMap", "tls.existingSecret.caBundleKey"];

/// The Service of a server of flows.
#[derive(Debug, Clone)]
pub(crate) struct FlowServer {
    pub(crate) kind: ServerKind,
    pub(crate) namespace: String,
    pub(crate) port: i32,
    /// What TLS needs, as values of the chart below `controller.provider`.
    pub(crate) values: BTreeMap<String, String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ServerKind {
    Relay,
    Goldmane,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Platforms {
    relays: Vec<Relay>,
    hidden_from_node_agents: Vec<Network>,
}

/// A place where a platform runs Hubble Relay.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Relay {
    namespace: String,
    daemon_set: Option<String>,
    values: BTreeMap<String, String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Network {
    #[serde(default)]
    daemon_sets: Vec<String>,
    fix: String,
}

/// How to turn on Hubble Relay, if the cluster has a network that can run it.
pub(crate) fn relay_instructions(cluster: &Connection) -> Option<String> {
    let network = platforms().hidden_from_node_agents.into_iter().find(|network| {
        let names = &network.daemon_sets;
        !names.is_empty() && names.iter().all(|name| has_daemon_set(cluster, name))
    })?;
    // The rest is about values of the chart.
    network.fix.split("; ").next().map(str::to_owned)
}

// === impl FlowServer ===

impl FlowServer {
    /// The first server that the cluster has: in `namespace`, or else at the usual places, or else
    /// anywhere. Fails if none is found and a place could not be checked.
    pub(crate) fn find(
        cluster: &Connection,
        namespace: Option<&str>,
    ) -> Result<Option<Self>, ClientError> {
        let found = Self::find_in(cluster, namespace);
        if namespace.is_some() || matches!(found, Ok(Some(_))) {
            return found;
        }
        let other = [RELAY, GOLDMANE].into_iter().find_map(|name| only_namespace(cluster, name));
        other.map_or(found, |namespace| Self::find_in(cluster, Some(&namespace)))
    }

    /// Like [`Self::find`], for Hubble Relay alone.
    pub(crate) fn find_relay(cluster: &Connection) -> Option<Self> {
        let usual = Self::find_relay_in(cluster, None).ok().flatten();
        usual.or_else(|| {
            Self::find_relay_in(cluster, Some(&only_namespace(cluster, RELAY)?)).ok()?
        })
    }

    fn find_in(cluster: &Connection, namespace: Option<&str>) -> Result<Option<Self>, ClientError> {
        let relay = Self::find_relay_in(cluster, namespace);
        if matches!(relay, Ok(Some(_))) {
            return relay;
        }
        let mut goldmane = Self::goldmane();
        goldmane.namespace = namespace.map_or(goldmane.namespace, str::to_owned);
        match cluster.service_ports(&goldmane.namespace, GOLDMANE) {
            Ok(ports) if ports.is_empty() => relay,
            Ok(_) => Ok(Some(goldmane)),
            Err(error) => relay.and(Err(error)),
        }
    }

    fn find_relay_in(
        cluster: &Connection,
        namespace: Option<&str>,
    ) -> Result<Option<Self>, ClientError> {
        let mut relays = platforms().relays;
        if let Some(namespace) = namespace {
            if relays.iter().any(|relay| relay.namespace == namespace) {
                relays.retain(|relay| relay.namespace == namespace);
            }
            for relay in &mut relays {
                namespace.clone_into(&mut relay.namespace);
            }
        }
        let mut failure = None;
        for Relay { namespace, daemon_set, values } in relays {
            let ports = cluster.service_ports(&namespace, RELAY).unwrap_or_else(|error| {
                failure.get_or_insert(error);
                Vec::new()
            });
            let usual = [80, RELAY_TLS_PORT].into_iter().find(|port| ports.contains(port));
            if let Some(port) = usual.or(ports.first().copied())
                && daemon_set.is_none_or(|name| has_daemon_set(cluster, &name))
            {
                return Ok(Some(Self { kind: ServerKind::Relay, namespace, port, values }));
            }
        }
        failure.map_or(Ok(None), Err)
    }

    /// Goldmane, as Calico's operator runs it.
    pub(crate) fn goldmane() -> Self {
        let values = AUTHORITIES.into_iter().zip(["goldmane-ca-bundle", "tigera-ca-bundle.crt"]);
        Self {
            kind: ServerKind::Goldmane,
            namespace: "calico-system".to_owned(),
            port: GOLDMANE_PORT,
            values: values.map(|(key, value)| (key.to_owned(), value.to_owned())).collect(),
        }
    }

    /// Its name in messages.
    pub(crate) fn title(&self) -> &'static str {
        match self.kind {
            ServerKind::Relay => "Hubble Relay",
            ServerKind::Goldmane => "Goldmane",
        }
    }

    /// The name of its Service.
    pub(crate) fn service(&self) -> &'static str {
        match self.kind {
            ServerKind::Relay => RELAY,
            ServerKind::Goldmane => GOLDMANE,
        }
    }

    /// The Secret in its namespace with a client's certificate; `None` without TLS.
    pub(crate) fn secret(&self) -> Option<&'static str> {
        match self.kind {
            ServerKind::Relay => {
                (self.port == RELAY_TLS_PORT).then_some("hubble-relay-client-certs")
            }
            ServerKind::Goldmane => Some("goldmane-key-pair"),
        }
    }
}

/// The namespace of a Service, unless several have one of this name.
fn only_namespace(cluster: &Connection, service: &str) -> Option<String> {
    let mut all = cluster.namespaces_with_service(service).ok()?;
    all.pop().filter(|_| all.is_empty())
}

fn platforms() -> Platforms {
    serde_saphyr::from_str(PLATFORMS).unwrap_or_default()
}

fn has_daemon_set(cluster: &Connection, name: &str) -> bool {
    cluster.has_daemon_set("kube-system", name).unwrap_or(false)
}
