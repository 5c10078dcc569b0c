//! The annotations by which a pod or template configures the proxy of a mesh.

use std::sync::Arc;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use netenf_learn::mesh::ISTIO_INJECT;
use netenf_policy::{Protocol, SIDECAR_PORTS, TransportSet, UnproxiedPorts};

/// The settings of a pod for its proxy. Excluded ports count only if the pod has the proxy of that mesh.
#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct ProxyAnnotations(Option<Arc<Settings>>);

/// Most pods have none, so they are stored apart.
#[derive(Debug, Default, PartialEq)]
struct Settings {
    refuses_sidecar: bool,
    wants_linkerd: Option<bool>,
    skipping_istio: Option<Arc<UnproxiedPorts>>,
    skipping_linkerd: Option<Arc<UnproxiedPorts>>,
}

impl ProxyAnnotations {
    pub(super) fn of(metadata: &ObjectMeta) -> Self {
        let Some(annotations) = &metadata.annotations else { return Self::default() };
        let text = |key: &str| annotations.get(key).map(|value| value.trim());
        let ports = |key| text(key).map(parse_ports).unwrap_or_default();
        // Istio excludes ports only if it would otherwise include all.
        let inbound = match text("traffic.sidecar.istio.io/includeInboundPorts") {
            None | Some("*") => ports("traffic.sidecar.istio.io/excludeInboundPorts"),
            Some(included) => parse_ports("0-65535").difference(&parse_ports(included)),
        };
        // Istio's network plugin adds these to every pod.
        let has_only_sidecar_ports = inbound
            .ports(Protocol::Tcp)
            .cloned()
            .flatten()
            .all(|port| SIDECAR_PORTS.contains(&port));
        Self::new(Settings {
            refuses_sidecar: text(ISTIO_INJECT) == Some("false"),
            wants_linkerd: text("linkerd.io/inject")
                .map(|value| ["enabled", "ingress"].contains(&value)),
            skipping_istio: unless_empty(
                if has_only_sidecar_ports { TransportSet::default() } else { inbound },
                ports("traffic.sidecar.istio.io/excludeOutboundPorts"),
            ),
            skipping_linkerd: unless_empty(
                ports("config.linkerd.io/skip-inbound-ports"),
                ports("config.linkerd.io/skip-outbound-ports"),
            ),
        })
    }

    pub(super) fn refuses_sidecar(&self) -> bool {
        self.0.as_ref().is_some_and(|settings| settings.refuses_sidecar)
    }

    /// `None` if the namespace decides.
    pub(super) fn wants_linkerd(&self) -> Option<bool> {
        self.0.as_ref()?.wants_linkerd
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_none()
    }

    pub(super) fn skipping_istio(&self) -> Option<Arc<UnproxiedPorts>> {
        self.0.as_ref()?.skipping_istio.clone()
    }

    pub(super) fn skipping_linkerd(&self) -> Option<Arc<UnproxiedPorts>> {
        self.0.as_ref()?.skipping_linkerd.clone()
    }

    /// Keeps what both have in common.
    pub(super) fn merge(&mut self, other: &Self) {
        let common = |own, other| if own == other { own } else { None };
        *self = Self::new(Settings {
            refuses_sidecar: self.refuses_sidecar() && other.refuses_sidecar(),
            wants_linkerd: self.wants_linkerd().filter(|own| other.wants_linkerd() == Some(*own)),
            skipping_istio: common(self.skipping_istio(), other.skipping_istio()),
            skipping_linkerd: common(self.skipping_linkerd(), other.skipping_linkerd()),
        });
    }

    fn new(settings: Settings) -> Self {
        Self((settings != Settings::default()).then(|| settings.into()))
    }
}

fn unless_empty(inbound: TransportSet, outbound: TransportSet) -> Option<Arc<UnproxiedPorts>> {
    (!inbound.is_empty() || !outbound.is_empty())
        .then(|| UnproxiedPorts { inbound, outbound }.into())
}

/// The numbers and ranges in a list such as `25, 8000-8010`.
fn parse_ports(list: &str) -> TransportSet {
    let mut ports = TransportSet::default();
    for item in list.split(',') {
        let (first, last) = item.split_once('-').unwrap_or((item, item));
        if let (Ok(first), Ok(last)) = (first.trim().parse(), last.trim().parse())
            && first <= last
        {
            ports.insert(Protocol::Tcp, first..=last);
        }
    }
    ports
}
