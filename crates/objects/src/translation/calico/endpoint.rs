//! What Calico's selectors select: pods, network sets and host endpoints.

use std::net::IpAddr;

use ipnet::IpNet;
use netenf_policy::{Condition, Labels, Property, Selector};

use super::selector::{ACCOUNT, Expression, NAMESPACE, OF_ACCOUNT, OF_NAMESPACE};
use crate::translation::condition::any_pod;
use crate::translation::field::Field;
use crate::translation::lookup::Lookup;
use crate::translation::{PolicyDocument, parse_cidr};

/// The label with the name of a namespace, a service account or a network set.
const NAME: &str = "projectcalico.org/name";

/// The endpoints that are not pods, each with its labels and the condition for its addresses.
#[derive(Debug)]
pub(super) struct OtherEndpoints {
    sets: Vec<(Labels, Condition)>,
    hosts: Vec<(Labels, Condition)>,
}

/// Holds for the pods that a selector matches, and may hold for other endpoints.
pub(super) fn of_pods(selector: &Expression) -> Condition {
    selector.to_condition(&|key, test| {
        let property = match (key, key.strip_prefix(OF_NAMESPACE), key.strip_prefix(OF_ACCOUNT)) {
            (NAMESPACE, ..) | (_, Some(NAME), _) => Property::Namespace,
            (ACCOUNT, ..) | (_, _, Some(NAME)) => Property::Account,
            ("projectcalico.org/orchestrator", ..) => {
                return Condition::constant(test.matches(Some("k8s")));
            }
            (_, Some(key), _) => Property::NamespaceLabel(key.into()),
            (_, _, Some(key)) => Property::AccountLabel(key.into()),
            (key, None, None) => Property::Label(key.into()),
        };
        Condition::Property(property, test.clone())
    })
}

/// A CIDR, or one address.
pub(super) fn block(text: &str) -> Option<IpNet> {
    parse_cidr(text)
        .map(|block| block.trunc())
        .or_else(|| text.parse::<IpAddr>().ok().map(IpNet::from))
}

impl OtherEndpoints {
    pub(super) fn new(documents: &[&PolicyDocument], lookup: &dyn Lookup) -> Self {
        let (mut sets, mut hosts) = (Vec::new(), Vec::new());
        for document in documents {
            let spec = Field::of(&document.document, "spec");
            let addresses = |name| {
                Condition::networks(
                    spec.texts(name).unwrap_or_default().into_iter().filter_map(block).collect(),
                )
            };
            match document.kind.name() {
                "NetworkSet" | "GlobalNetworkSet" => {
                    sets.push((labels_of_set(document, lookup), addresses("nets")));
                }
                "HostEndpoint" => {
                    let node =
                        Condition::NodeNamed(spec.text_of("node").unwrap_or_default().into());
                    let outside = Condition::all([Condition::World, addresses("expectedIPs")]);
                    hosts.push((document.labels(), Condition::any([node, outside])));
                }
                _ => {}
            }
        }
        Self { sets, hosts }
    }

    /// Holds for the addresses of all endpoints that a selector matches.
    pub(super) fn selected(&self, selector: &Expression) -> Condition {
        let others = self.sets.iter().chain(&self.hosts).filter_map(|(labels, addresses)| {
            let is_selected = matches(selector, labels);
            (is_selected != Condition::NEVER)
                .then(|| Condition::all([is_selected, addresses.clone()]))
        });
        Condition::any([Condition::all([any_pod(), of_pods(selector)])].into_iter().chain(others))
    }

    /// Holds for the addresses of the endpoints whose namespaces match. A global one matches a
    /// selector that only excludes labels.
    pub(super) fn in_namespaces(&self, selector: &Selector) -> Condition {
        let selected = self.sets.iter().chain(&self.hosts).filter(|(labels, _)| {
            let inherited = labels.iter();
            let inherited =
                inherited.filter_map(|(key, value)| Some((key.strip_prefix(OF_NAMESPACE)?, value)));
            selector.matches(&inherited.collect())
                && (!selector.is_empty() || labels.value(NAMESPACE).is_some())
        });
        Condition::any(selected.map(|(_, addresses)| addresses.clone()))
    }

    /// Holds for the host endpoints that a selector may match.
    pub(super) fn hosts(&self, selector: &Expression) -> Condition {
        let hosts = self.hosts.iter();
        let selected = hosts.filter(|(labels, _)| matches(selector, labels) != Condition::NEVER);
        Condition::any(selected.map(|(_, host)| host.clone()))
    }
}

fn matches(selector: &Expression, labels: &Labels) -> Condition {
    selector.to_condition(&|key, test| Condition::constant(test.matches(labels.value(key))))
}

/// A network set has the labels of its namespace too.
fn labels_of_set(set: &PolicyDocument, lookup: &dyn Lookup) -> Labels {
    let own = set.labels();
    let Some(namespace) = set.object().namespace else { return own };
    let of_namespace = lookup.labels_of_namespace(&namespace);
    let inherited = of_namespace
        .iter()
        .chain([(NAME, &*namespace)])
        .map(|(key, value)| (format!("{OF_NAMESPACE}{key}"), value));
    inherited
        .chain(
            own.iter()
                .chain([(NAMESPACE, &*namespace)])
                .map(|(key, value)| (key.to_owned(), value)),
        )
        .collect()
}
