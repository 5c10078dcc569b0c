//! What the objects show about the enforcement of policies; it can be kept without the objects.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;

use netenf_api::Backend;
use netenf_learn::cluster_lookup::AddressMatching;
use netenf_learn::{ClusterLookup as _, Provider, Workload};
use serde::{Deserialize, Serialize};

use super::{Index, NodeAddress, Served};
use crate::enforcer::{self, DetectedPlugin, Enforcer};
use crate::object::{Kind, PolicyKind};
use crate::platform::Sign;
use crate::plugin::Plugin;

/// The network plugins of a cluster, and what they match by address.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Enforcement {
    /// Plugins that enforce NetworkPolicies.
    enforcing: BTreeSet<String>,
    /// Meshes that enforce `AuthorizationPolicies`.
    meshes: BTreeSet<String>,
    /// Why the other plugins enforce nothing.
    not_enforcing: BTreeSet<String>,
    /// Whether there is a plugin whose settings are not understood.
    is_unclear: bool,
    /// Whether rules for addresses match pods.
    matches_pods: bool,
    /// Whether rules for addresses match nodes.
    matches_nodes: bool,
    /// The nodes at the addresses of the API server.
    api_server_nodes: BTreeMap<IpAddr, String>,
    /// The platform's kind of policies for domain names.
    #[serde(skip_serializing_if = "Option::is_none")]
    kind_for_names: Option<String>,
    /// The minor version of Cilium.
    #[serde(skip_serializing_if = "Option::is_none")]
    cilium_version: Option<u32>,
}

impl Index {
    /// What enforces the policies of `backend`: the provider of flows, or else a plugin found among
    /// the objects.
    pub fn enforcer(&self, provider: Option<Provider>, backend: Backend) -> Enforcer {
        let provider = provider
            .filter(|provider| *provider != Provider::Hubble || !self.has_sign(&Sign::Retina));
        // Sidecars need no `DaemonSet`.
        let sidecars = (backend == Backend::Istio && !self.istiod_namespaces().is_empty())
            .then_some(DetectedPlugin::Mesh("Istio"));
        enforcer::detect_enforcer(
            self.detected_plugins.values().copied().chain(sidecars),
            provider,
            backend,
        )
    }

    /// Takes what the user says about the cluster, whatever the objects so far show.
    pub fn assume(&mut self, plugin: Option<Plugin>, cluster_domain: Option<&str>) {
        self.languages.cluster_domain =
            cluster_domain.map(|domain| domain.trim_matches('.').to_ascii_lowercase().into());
        let Some(plugin) = plugin else { return };
        self.detected_plugins.retain(|_, detected| match detected {
            DetectedPlugin::Enforces(found) => found.name == plugin.name,
            DetectedPlugin::Mesh(_) | DetectedPlugin::CiliumSettings(_) => true,
            DetectedPlugin::NotEnforcing(_) | DetectedPlugin::Unclear => false,
        });
        if self.network_plugin().is_none() {
            self.detected_plugins.insert(
                (Kind::DaemonSet, ("kube-system".into(), "".into())),
                DetectedPlugin::Enforces(plugin),
            );
        }
        self.address_matching = enforcer::address_matching(&self.detected_plugins);
        self.discard_translation();
    }

    /// The DNS domain of the cluster.
    pub fn cluster_domain(&self) -> &str {
        self.given_cluster_domain().unwrap_or("cluster.local")
    }

    /// The DNS domain, if the user named it.
    pub fn given_cluster_domain(&self) -> Option<&str> {
        self.languages.cluster_domain.as_deref()
    }

    /// The network plugin that enforces NetworkPolicies, if one is found among the objects.
    pub fn network_plugin(&self) -> Option<Plugin> {
        self.network_plugins().next()
    }

    /// All network plugins among the objects that enforce NetworkPolicies.
    pub fn network_plugins(&self) -> impl Iterator<Item = Plugin> {
        self.detected_plugins.values().filter_map(|detected| match detected {
            DetectedPlugin::Enforces(plugin) => Some(*plugin),
            DetectedPlugin::Mesh(_)
            | DetectedPlugin::NotEnforcing(_)
            | DetectedPlugin::CiliumSettings(_)
            | DetectedPlugin::Unclear => None,
        })
    }

    /// The plugin that learned rules are adapted to without a request: the Amazon VPC CNI, unless
    /// Cilium or Calico runs beside it. Its policies may be turned on later, so its settings do not
    /// count.
    pub fn plugin_to_adapt_to(&self) -> Option<Plugin> {
        let runs = |plugin: Plugin| {
            let mut names = plugin.daemon_sets.iter();
            names.any(|name| self.has_workload(&Workload::new("kube-system", "DaemonSet", *name)))
        };
        let is_named = self.network_plugins().eq([Plugin::AWS_VPC_CNI]);
        ((is_named || self.has_sign(&Sign::AutoMode) || runs(Plugin::AWS_VPC_CNI))
            && !runs(Plugin::CILIUM)
            && !runs(Plugin::CALICO))
        .then_some(Plugin::AWS_VPC_CNI)
    }

    /// What the objects show about the enforcement of policies; `None` without a network plugin or
    /// mesh.
    pub fn enforcement(&self) -> Option<Enforcement> {
        let matching = self.address_matching;
        let mut found = Enforcement {
            matches_pods: matching.is_some_and(|it| it.pods),
            matches_nodes: matching.is_some_and(|it| it.nodes),
            kind_for_names: self
                .support_for_names()
                .and_then(|support| Some(support.companion_kind()?.to_owned())),
            cilium_version: self.languages.cilium_version,
            ..Enforcement::default()
        };
        let mut is_empty = true;
        for plugin in self.detected_plugins.values() {
            match plugin {
                DetectedPlugin::Enforces(plugin) => {
                    found.enforcing.insert(plugin.title.to_owned());
                }
                DetectedPlugin::Mesh(name) => drop(found.meshes.insert((*name).to_owned())),
                DetectedPlugin::NotEnforcing(why) => {
                    found.not_enforcing.insert((*why).to_owned());
                }
                DetectedPlugin::Unclear => found.is_unclear = true,
                DetectedPlugin::CiliumSettings(_) => continue,
            }
            is_empty = false;
        }
        let addresses = self.api_server().into_iter().flat_map(|target| target.addresses);
        found.api_server_nodes = addresses
            .filter_map(|address| match self.node_at(address)? {
                (NodeAddress::Own, name) => Some((address, name.to_string())),
                (NodeAddress::Router | NodeAddress::Likely, _) => None,
            })
            .collect();
        (!is_empty).then_some(found)
    }

    /// Adds what objects of the same cluster showed earlier, if the present ones show no network
    /// plugin or mesh. No objects may be applied afterwards.
    pub fn restore_enforcement(&mut self, known: &Enforcement) {
        if self.enforcement().is_some() {
            return;
        }
        if let Some(kind) = known.kind_for_names.as_deref().and_then(PolicyKind::named) {
            self.set_served(kind, Served::Yes);
        }
        self.languages.cilium_version = known.cilium_version;
        // The names are few, and a process restores them once.
        let plugin = |make: fn(&'static str) -> DetectedPlugin| {
            move |name: &String| make(String::leak(name.clone()))
        };
        let plugins = known
            .enforcing
            .iter()
            .map(plugin(|title| DetectedPlugin::Enforces(Plugin::titled(title))));
        let plugins = plugins
            .chain(known.meshes.iter().map(plugin(DetectedPlugin::Mesh)))
            .chain(known.not_enforcing.iter().map(plugin(DetectedPlugin::NotEnforcing)))
            .chain(known.is_unclear.then_some(DetectedPlugin::Unclear));
        self.detected_plugins.extend(plugins.enumerate().map(|(position, plugin)| {
            ((Kind::DaemonSet, ("".into(), position.to_string().into())), plugin)
        }));
        self.address_matching = (!known.enforcing.is_empty())
            .then_some(AddressMatching { pods: known.matches_pods, nodes: known.matches_nodes });
        self.discard_translation();
        if self.nodes.is_empty() {
            for (address, node) in &known.api_server_nodes {
                let node = (NodeAddress::Own, Arc::from(node.as_str()));
                self.node_addresses.entry(*address).or_default().insert(node);
            }
        }
    }
}

#[cfg(test)]
mod tests;
