//! The declared connections of which an end is not among the objects, with what is known about it.

use std::collections::BTreeSet;
use std::sync::Arc;

use netenf_analysis::reachability::unseen::PossibleEnd;
use netenf_analysis::unchecked::{Certainty, PartialConnection, PartialEnd, Unseen};
use netenf_learn::name::is_namespace_name;
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::Index;
use serde_json::Value;

use super::certainty;
use crate::json::Fields as _;
use crate::rules::release::values;
use crate::rules::unrendered::target_namespace;
use crate::{Derivation, Document, Edge, EdgeEnd, Origin, Symbol, Unknown};

/// Parts of the names of ingress controllers, and of their namespaces and releases.
const CONTROLLER_WORDS: [&str; 12] = [
    "cloudflare",
    "contour",
    "controller",
    "envoy",
    "gateway",
    "ingress",
    "istio",
    "kong",
    "nginx",
    "proxy",
    "router",
    "traefik",
];

/// The same for what scrapes metrics.
const SCRAPER_WORDS: [&str; 10] = [
    "agent",
    "alloy",
    "collector",
    "metric",
    "monitor",
    "o11y",
    "observ",
    "prometheus",
    "telemetry",
    "victoria",
];

/// Describes the ends of edges.
pub(super) struct Ends<'a> {
    derivation: &'a Derivation<'a>,
    index: &'a Index,
    /// The namespace and the name of each release.
    releases: BTreeSet<(&'a str, &'a str)>,
    /// The namespaces with a Gateway.
    gateways: BTreeSet<&'a str>,
    pub(super) unseen: Unseen,
}

impl<'a> Ends<'a> {
    pub(super) fn new(
        derivation: &'a Derivation<'a>,
        documents: &'a [Document],
        index: &'a Index,
    ) -> Self {
        let (releases, gateways, unseen) = Default::default();
        let mut ends = Self { derivation, index, releases, gateways, unseen };
        for document in documents {
            if let Some(namespace) = target_namespace(document) {
                ends.releases.insert((namespace, document.name()));
                if values(document).iter().any(|(_, values)| turns_on_policies(values)) {
                    ends.unseen.with_chart_policies.insert(namespace.into());
                }
            } else if document.kind() == "Gateway" {
                ends.gateways.insert(&document.namespace);
            }
            let parents = document.value.items("spec.parentRefs").iter();
            ends.gateways.extend(
                parents.map(|parent| parent.text("namespace").unwrap_or(&document.namespace)),
            );
        }
        ends
    }

    /// Adds an edge, unless its server is no pod.
    pub(super) fn add(&mut self, edge: &Edge) {
        let connection = self.connection(edge);
        self.unseen.connections.extend(connection);
    }

    fn connection(&self, edge: &Edge) -> Option<PartialConnection> {
        let evidence = edge.evidence.first()?;
        let (mut certainty, mut port) = (certainty(edge), edge.port);
        let (server, server_name) = match &edge.destination {
            EdgeEnd::Workload(id) => (self.pods(id), edge.destination.to_string()),
            // Of a Secret, only the key is known.
            EdgeEnd::Unknown(Unknown::Host(host)) if *host != evidence.key => {
                let service = service_of(host, &edge.source)?;
                // A short name may be a default that is left over from another way to run the program.
                if !host.contains(['.', '/'])
                    && self.releases_in(&service.namespace).next().is_none()
                {
                    certainty = Certainty::Possible;
                }
                // The Service may lead to another port.
                port = None;
                (PartialEnd::Named(service.clone()), EdgeEnd::Workload(service).to_string())
            }
            _ => return None,
        };
        let namespace = match &server {
            PartialEnd::Workload(id) | PartialEnd::Named(id) => &id.namespace,
            PartialEnd::Selected(namespace, _) => namespace,
            PartialEnd::Other(_) => return None,
        };
        let (client, client_name) = self.client(&edge.source, namespace);
        Some(PartialConnection {
            ends: [client, server],
            names: [client_name, server_name],
            transport: port.map(|port| (port.protocol, port.first)),
            place: evidence.field(),
            certainty,
        })
    }

    fn pods(&self, id: &Workload) -> PartialEnd {
        match self.derivation.workloads.get(id) {
            Some(service) if service.origin == Origin::Service => {
                PartialEnd::Selected(id.namespace.clone(), service.labels.clone())
            }
            Some(_) => PartialEnd::Workload(id.clone()),
            None if self.index.has_workload(id) => PartialEnd::Workload(id.clone()),
            None => PartialEnd::Named(id.clone()),
        }
    }

    /// The client of a server in `namespace`, and its name.
    fn client(&self, client: &EdgeEnd, namespace: &Arc<str>) -> (PartialEnd, String) {
        let is_local =
            |peer: &&EdgeEnd| matches!(peer, EdgeEnd::Workload(id) if id.namespace == *namespace);
        let elsewhere = |words: &'static [&'static str], has_own: bool| {
            let mut names = self.releases_in(namespace).chain([&**namespace]);
            let may_be_local = has_own
                || names.any(|name| words.iter().any(|word| name.contains(word)))
                || self.derivation.bind(client).iter().any(is_local);
            if may_be_local {
                PossibleEnd::Anyone
            } else {
                PossibleEnd::Elsewhere(namespace.clone(), words)
            }
        };
        let (end, name) = match client {
            EdgeEnd::Workload(id) => return (self.pods(id), client.to_string()),
            EdgeEnd::Symbol(Symbol::IngressController) => (
                elsewhere(&CONTROLLER_WORDS, self.gateways.contains(&**namespace)),
                "the ingress controller",
            ),
            EdgeEnd::Symbol(Symbol::CiliumIngress) => {
                (elsewhere(&[], false), "the ingress controller")
            }
            EdgeEnd::Symbol(Symbol::Monitoring) => {
                (elsewhere(&SCRAPER_WORDS, false), "the scraper of metrics")
            }
            EdgeEnd::Symbol(Symbol::WebhookClients) => (PossibleEnd::ApiServer, "the API server"),
            EdgeEnd::World | EdgeEnd::Symbol(Symbol::NodePortClients | Symbol::InternalClients) => {
                (PossibleEnd::Outside, "the outside")
            }
            _ => return (PartialEnd::Other(PossibleEnd::Anyone), client.to_string()),
        };
        (PartialEnd::Other(end), name.to_owned())
    }

    fn releases_in<'s>(&'s self, namespace: &'s str) -> impl Iterator<Item = &'s str> {
        let all: &'s BTreeSet<(&'s str, &'s str)> = &self.releases;
        all.range((namespace, "")..)
            .take_while(move |(own, _)| *own == namespace)
            .map(|(_, name)| *name)
    }
}

/// The Service that a client means by `host`, which is a DNS name or `NAMESPACE/service/NAME`.
pub(super) fn service_of(host: &str, client: &EdgeEnd) -> Option<Workload> {
    let labels: Vec<&str> = host.split('.').take_while(|label| *label != "svc").collect();
    let (namespace, name) = match (host.split_once("/service/"), &labels[..], client) {
        (Some(parts), ..) => parts,
        (None, [.., name, namespace], _) => (*namespace, *name),
        (None, _, EdgeEnd::Workload(client)) => (&*client.namespace, host),
        (None, ..) => return None,
    };
    is_namespace_name(namespace).then(|| Workload::new(namespace, "Service", name))
}

/// Whether a key such as `networkPolicy` has `enabled: true`, or rules.
fn turns_on_policies(values: &Value) -> bool {
    values.as_object().into_iter().flatten().any(|(key, value)| {
        if key.to_ascii_lowercase().contains("networkpolic") {
            *value != false && value["enabled"] != false
        } else {
            turns_on_policies(value)
        }
    })
}
