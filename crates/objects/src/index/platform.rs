//! What the signs of a managed platform mean together.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;

use netenf_api::Backend;
use netenf_learn::proposal::ObservedEdge;
use netenf_learn::wording::pluralize;
use netenf_learn::{ClusterLookup as _, Workload, cluster_dns};
use netenf_policy::peer::PodLabels;
use netenf_policy::{
    Condition, ExtendedSupport, Labels, Peer, PodSet, Policy, Selector, Tier, cluster,
};

use super::{DEFAULT_NAMESPACE, Index, ObjectKey};
use crate::enforcer::{self, DetectedPlugin, Enforcer};
use crate::object::{Kind, Object, PolicyKind};
use crate::platform::{self, HOST_NAMESPACE, HOST_NAMESPACE_LABELS, Sign, TITLES, WITHOUT_ENGINE};
use crate::plugin::Plugin;
use crate::translation::Family;

/// The objects that show each sign.
pub(super) type Signs = BTreeMap<Sign, BTreeSet<(Kind, ObjectKey)>>;

/// Whether the API server serves a kind.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Served {
    /// It does.
    #[default]
    Yes,
    /// It does not, or does not let us read it.
    No,
}

impl Index {
    /// One line about the platform and what enforces NetworkPolicies; `None` if neither is known.
    pub fn describe_platform(&self) -> Option<String> {
        let titles: Vec<_> = TITLES
            .iter()
            .filter(|(sign, _)| self.has_sign(sign))
            .map(|(_, title)| *title)
            .collect();
        let enforcer =
            match (self.enforcer(None, Backend::Kubernetes), self.unenforced_nodes().len()) {
                (Enforcer::Unknown | Enforcer::Present { name: "" }, _) if titles.is_empty() => {
                    return None;
                }
                (Enforcer::Unknown | Enforcer::Present { name: "" }, _) => {
                    "it is unknown what enforces policies".to_owned()
                }
                (Enforcer::Present { name }, 0) => format!("{name} enforces policies"),
                (Enforcer::Present { name }, count) => format!(
                    "{name} enforces policies on {} of {}",
                    self.nodes.len() - count,
                    pluralize(self.nodes.len(), "node")
                ),
                (Enforcer::Absent { why }, _) => format!("nothing enforces policies, since {why}"),
            };
        Some(if titles.is_empty() {
            enforcer
        } else {
            format!("{}: {enforcer}", titles.join(", "))
        })
    }

    /// Whether [`AUTO_MODE_SETTINGS`](crate::platform::AUTO_MODE_SETTINGS) decides about the enforcer.
    pub fn needs_auto_mode_settings(&self) -> bool {
        self.has_sign(&Sign::AutoMode)
    }

    /// Whether the platform takes this peer for the nodes too, as clients.
    pub fn selects_nodes(&self, peer: &PodSet) -> bool {
        if !peer.pods.is_empty() || !self.has_sign(&Sign::OpenShift) {
            return false;
        }
        let known = self.namespace_labels(HOST_NAMESPACE);
        let usual = HOST_NAMESPACE_LABELS
            .into_iter()
            .filter(|_| !self.namespaces.contains_key(HOST_NAMESPACE));
        let namespace_labels = &known.iter().chain(usual.map(|key| (key, ""))).collect();
        peer.contains(PodLabels {
            namespace: HOST_NAMESPACE,
            namespace_labels,
            labels: &Labels::default(),
        })
    }

    /// The policy with the nodes in each rule that [selects them](Self::selects_nodes).
    pub(super) fn with_selected_nodes(&self, mut policy: Arc<Policy>) -> Arc<Policy> {
        if self.has_sign(&Sign::OpenShift) && policy.tier == Tier::NETWORK_POLICY {
            for rule in Arc::make_mut(&mut policy).ingress.iter_mut().flatten() {
                if rule
                    .peers
                    .iter()
                    .any(|peer| matches!(peer, Peer::Pods(pods) if self.selects_nodes(pods)))
                {
                    rule.peers.push(Peer::Matching(Condition::Nodes(Selector::default()).into()));
                }
            }
        }
        policy
    }

    /// Notes whether the API server serves a kind, which may have no objects.
    pub fn set_served(&mut self, kind: PolicyKind, presence: Served) {
        let sign = sign_of_kind(kind).filter(|_| presence == Served::Yes);
        self.set_signs(&Kind::PolicyDocument(kind), &ObjectKey::default(), Vec::from_iter(sign));
    }

    /// How the platform enforces domain names on every node, if its kind for them is served.
    pub fn support_for_names(&self) -> Option<ExtendedSupport> {
        let auto_nodes = self.signs.get(&Sign::AutoMode).map_or(0, BTreeSet::len);
        let is_all_auto = auto_nodes == self.nodes.len()
            && (auto_nodes > 0 || !self.has_sign(&Sign::SystemDaemonSet));
        let support = match self.network_plugins().collect::<Vec<_>>()[..] {
            [Plugin::DATAPLANE_V2] => ExtendedSupport::Gke,
            [Plugin::AWS_VPC_CNI] | [Plugin::AWS_VPC_CNI, Plugin::AWS_VPC_CNI] if is_all_auto => {
                ExtendedSupport::Eks
            }
            _ => return None,
        };
        self.has_sign(&Sign::Serves(support.companion_kind()?)).then_some(support)
    }

    /// Whether pods may ask a DNS of the platform that no object shows.
    pub fn may_hide_resolvers(&self) -> bool {
        self.has_sign(&Sign::Gke) || self.has_sign(&Sign::Aks)
    }

    /// Notes those of the platform's resolvers that pods without their own DNS settings have asked.
    pub fn add_seen_resolvers(&mut self, edges: &[ObservedEdge]) {
        let resolver = |edge: &ObservedEdge| -> Option<IpAddr> {
            let (client, server) = (&edge.source.peer, &edge.destination.peer);
            let address = server
                .address
                .or_else(|| server.name.as_ref()?.parse().ok())
                .filter(|address| cluster_dns::is_platform_resolver(*address))?;
            let client = Workload::new(
                client.namespace.clone()?,
                client.kind.clone()?,
                client.name.clone()?,
            );
            (*client.namespace != *cluster_dns::NAMESPACE && self.has_default_resolver(&client))
                .then_some(address)
        };
        if self.may_hide_resolvers() {
            self.seen_resolvers = edges
                .iter()
                .filter(|edge| edge.port == cluster_dns::PORT)
                .filter_map(resolver)
                .collect();
        }
    }

    pub(super) fn has_sign(&self, sign: &Sign) -> bool {
        self.signs.contains_key(sign)
    }

    /// Whether the kind or the labels of a node keep each network plugin from it.
    pub(super) fn excludes_plugins(&self, node: &cluster::Node) -> bool {
        let key = (Kind::Node, (DEFAULT_NAMESPACE.into(), node.name.clone()));
        let is = |sign| self.signs.get(&sign).is_some_and(|objects| objects.contains(&key));
        if is(Sign::Windows) {
            return !self.has_sign(&Sign::WindowsPlugin);
        }
        if is(Sign::AutoMode) {
            return self.has_sign(&Sign::AutoModePolicies(false));
        }
        let plugins = self
            .detected_plugins
            .iter()
            .filter(|(_, plugin)| matches!(plugin, DetectedPlugin::Enforces(_)));
        let runs = plugins
            .map(|((_, key), _)| {
                self.node_selectors.get(key).is_none_or(|wanted| node.labels.contains_all(wanted))
            })
            .max();
        // Every real node has this label, so without it the others may be missing too.
        is(Sign::Serverless)
            || (runs == Some(false) && node.labels.value("kubernetes.io/os").is_some())
    }

    /// Replaces the signs of an object.
    pub(super) fn set_signs(&mut self, kind: &Kind, key: &ObjectKey, signs: Vec<Sign>) {
        if self.is_for_enforcing() || (signs.is_empty() && self.signs.is_empty()) {
            return;
        }
        let (object, mut has_changed) = ((kind.clone(), key.clone()), false);
        self.signs.retain(|sign, objects| {
            let is_gone = !signs.contains(sign) && objects.remove(&object) && objects.is_empty();
            has_changed |= is_gone;
            !is_gone
        });
        for sign in signs {
            has_changed |= !self.has_sign(&sign);
            self.signs.entry(sign).or_default().insert(object.clone());
        }
        if has_changed {
            self.update_platform_plugin();
        }
        if has_changed || (*kind == Kind::Namespace && *key.1 == *HOST_NAMESPACE) {
            self.discard_translation();
        }
    }

    fn update_platform_plugin(&mut self) {
        let plugin = if !self.has_sign(&Sign::AutoMode) {
            let platform = WITHOUT_ENGINE.iter().find(|(sign, _)| self.has_sign(sign));
            platform
                .filter(|_| self.has_sign(&Sign::SystemDaemonSet))
                .map(|(_, why)| DetectedPlugin::NotEnforcing(why))
        } else if self.has_sign(&Sign::AutoModePolicies(true)) {
            Some(DetectedPlugin::Enforces(Plugin::AWS_VPC_CNI))
        } else if self.has_sign(&Sign::AutoModePolicies(false)) {
            Some(DetectedPlugin::NotEnforcing(
                "EKS Auto Mode runs without its network policy controller",
            ))
        } else {
            Some(DetectedPlugin::Unclear)
        };
        // No object has this key.
        let key = (Kind::Other("".into()), ObjectKey::default());
        match plugin {
            Some(plugin) => self.detected_plugins.insert(key, plugin),
            None => self.detected_plugins.remove(&key),
        };
        self.address_matching = enforcer::address_matching(&self.detected_plugins);
    }
}

pub(super) fn signs(object: &Object) -> Vec<Sign> {
    match object {
        Object::Node(node) => platform::of_node(node),
        Object::DaemonSet(set) => platform::of_daemon_set(set),
        Object::Pod(pod) => Vec::from_iter(platform::of_pod(pod)),
        Object::Other(document) if document["kind"] == "CustomResourceDefinition" => {
            PolicyKind::all()
                .filter(|kind| document["metadata"]["name"] == kind.resource())
                .filter_map(sign_of_kind)
                .collect()
        }
        Object::Other(document) => Vec::from_iter(platform::of_document(document)),
        Object::PolicyDocument(policy) => Vec::from_iter(sign_of_kind(policy.kind)),
        _ => Vec::new(),
    }
}

fn sign_of_kind(kind: PolicyKind) -> Option<Sign> {
    (kind.family() == Family::Platform).then(|| Sign::Serves(kind.name()))
}
