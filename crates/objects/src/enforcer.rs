//! Detects which network plugin or mesh enforces policies in a cluster.
//!
//! A network plugin is found by its `DaemonSet`, which must run on the host's network: tenants may
//! not do that, so they cannot fake an enforcer by its name. k3s embeds its plugin and is found by
//! an annotation of its nodes.
//!
//! If none of the plugins in `Plugin::ALL` is found, the result is [`Enforcer::Unknown`], since there
//! are others. It is [`Enforcer::Absent`] only if plugins are found and all of them are known to
//! enforce nothing.

use k8s_openapi::api::apps::v1::DaemonSet;
use k8s_openapi::api::core::v1::{Container, Node, PodSpec, Volume};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use netenf_api::Backend;
use netenf_learn::Provider;
use netenf_learn::cluster_lookup::AddressMatching;
pub use netenf_policy::ExtendedSupport;

use crate::plugin::Plugin;

mod address_matching;

pub(crate) use address_matching::{address_matching, detect_in_document};

/// What enforces the policies of a backend in the cluster.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Enforcer {
    /// They are enforced.
    Present {
        /// The name of the plugin or mesh.
        name: &'static str,
    },
    /// They are not enforced.
    Absent {
        /// Which plugin was found and why it does not enforce them.
        why: &'static str,
    },
    /// No known plugin was found, or its settings are unclear.
    #[default]
    Unknown,
}

impl Enforcer {
    /// Which extended rules it enforces; `None` if it is unknown.
    pub fn extended_support(self) -> Option<ExtendedSupport> {
        match self {
            Self::Present { name } => Some(Plugin::titled(name).extended_support()),
            Self::Absent { .. } => Some(ExtendedSupport::Unsupported),
            Self::Unknown => None,
        }
    }
}

/// What a `DaemonSet` or node shows about the enforcement of policies.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum DetectedPlugin {
    /// This plugin enforces NetworkPolicies.
    Enforces(Plugin),
    /// This mesh enforces `AuthorizationPolicies`.
    Mesh(&'static str),
    /// A plugin was found that enforces nothing; the text says why.
    NotEnforcing(&'static str),
    /// Settings of Cilium: which pods and nodes it matches by address.
    CiliumSettings(AddressMatching),
    /// A plugin was found whose settings or version are not understood.
    Unclear,
}

/// Images by which a plugin is recognized.
const IMAGES: [&str; 5] = ["cilium", "kindnet", "kindnetd", "kube-network-policies", "kube-router"];

/// Turns the firewall of kube-router on or off (see its user guide).
const KUBE_ROUTER_FLAG: &str = "--run-firewall";

/// Turns on the policy agent of the Amazon VPC CNI (amazon-vpc-cni-k8s).
const AWS_FLAG: &str = "--enable-network-policy";

/// Turns the policies of kindnet on or off (kubernetes-sigs/kindnet).
const KINDNET_FLAG: &str = "--network-policy";

/// The arguments with which our node agent enforces policies.
const NODE_AGENT_ARGUMENTS: [&str; 2] = ["node", "--enforce"];

/// Arguments that turn enforcement on or off.
const FLAGS: [&str; 5] =
    [KINDNET_FLAG, KUBE_ROUTER_FLAG, AWS_FLAG, NODE_AGENT_ARGUMENTS[0], NODE_AGENT_ARGUMENTS[1]];

/// Finds what enforces the policies of `backend`: the provider of flows, or else one of the
/// `detected` plugins.
pub(crate) fn detect_enforcer(
    detected: impl Iterator<Item = DetectedPlugin>,
    provider: Option<Provider>,
    backend: Backend,
) -> Enforcer {
    match (provider, backend) {
        (Some(Provider::Ztunnel), Backend::Istio) => Enforcer::Present { name: "Istio" },
        (Some(Provider::Goldmane), Backend::Kubernetes) => {
            Enforcer::Present { name: Plugin::CALICO.title }
        }
        (Some(Provider::Hubble), Backend::Kubernetes) => {
            Enforcer::Present { name: Plugin::CILIUM.title }
        }
        // Whether node agents also enforce is shown by their `DaemonSet`.
        (Some(_) | None, _) => from_plugins(detected, backend),
    }
}

/// One plugin that enforces is enough, whichever others were detected.
fn from_plugins(detected: impl Iterator<Item = DetectedPlugin>, backend: Backend) -> Enforcer {
    let mut idle = None;
    let mut is_unclear = false;
    for plugin in detected {
        match (plugin, backend) {
            (DetectedPlugin::Enforces(Plugin { title: name, .. }), Backend::Kubernetes)
            | (DetectedPlugin::Mesh(name), Backend::Istio) => return Enforcer::Present { name },
            (DetectedPlugin::NotEnforcing(why), Backend::Kubernetes) => idle = idle.or(Some(why)),
            (DetectedPlugin::Unclear, Backend::Kubernetes) => is_unclear = true,
            (_, Backend::Kubernetes | Backend::Istio) => {}
        }
    }
    match idle {
        Some(why) if !is_unclear => Enforcer::Absent { why },
        Some(_) | None => Enforcer::Unknown,
    }
}

/// Detects a network plugin or mesh by its `DaemonSet`.
pub(crate) fn detect_in_daemon_set(set: &DaemonSet) -> Option<DetectedPlugin> {
    match detect_in_template(set)? {
        DetectedPlugin::Enforces(_) if node_count(set) == Some(0) => Some(
            DetectedPlugin::NotEnforcing("the DaemonSet of the network plugin runs on no node"),
        ),
        detected => Some(detected),
    }
}

/// The number of nodes that its controller has found for it.
pub(crate) fn node_count(set: &DaemonSet) -> Option<usize> {
    set.status
        .as_ref()
        .filter(|status| status.observed_generation.is_some())?
        .desired_number_scheduled
        .try_into()
        .ok()
}

/// The `X` of the tag `v1.X.Y` of Cilium's image.
pub(crate) fn cilium_minor_version(set: &DaemonSet) -> Option<u32> {
    let image = find(set.spec.as_ref()?.template.spec.as_ref()?, "cilium")?.image.as_deref()?;
    let tag = image.split('@').next()?.rsplit_once(':')?.1;
    tag.trim_start_matches('v').strip_prefix("1.")?.split('.').next()?.parse().ok()
}

fn detect_in_template(set: &DaemonSet) -> Option<DetectedPlugin> {
    let name = set.metadata.name.as_deref()?;
    let pod = set.spec.as_ref()?.template.spec.as_ref()?;
    if name == "ztunnel" {
        let namespace = set.metadata.namespace.as_deref();
        let is_system = namespace == Some("istio-system")
            || pod.volumes.iter().flatten().any(is_ztunnel_folder);
        return is_system.then_some(DetectedPlugin::Mesh("Istio (ztunnel)"));
    }
    if pod.host_network != Some(true) {
        return None;
    }
    if runs_enforcing_agent(pod) {
        return Some(DetectedPlugin::Enforces(Plugin::NODE_AGENT));
    }
    let plugin = Plugin::ALL.into_iter().find(|plugin| plugin.daemon_sets.contains(&name));
    // Plugins that may enforce nothing themselves can run this one as a further container.
    let sidecar = Plugin::KUBE_NETWORK_POLICIES;
    let has_sidecar = find(pod, sidecar.name).is_some();
    match plugin {
        None
        | Some(Plugin::AWS_VPC_CNI | Plugin::KINDNET | Plugin::KUBE_ROUTER | Plugin::WEAVE)
            if has_sidecar =>
        {
            Some(DetectedPlugin::Enforces(sidecar))
        }
        Some(plugin) => detect_by_settings(plugin, pod),
        None => name
            .starts_with("kube-flannel")
            .then_some(DetectedPlugin::NotEnforcing("flannel enforces no policies")),
    }
}

/// Whether a pod runs `netenf-agent node --enforce`.
pub fn runs_enforcing_agent(pod: &PodSpec) -> bool {
    let has = |container, flag| argument(container, flag) == Some("true");
    pod.containers
        .iter()
        .any(|container| NODE_AGENT_ARGUMENTS.iter().all(|flag| has(container, flag)))
}

/// The `resourceVersion` of an object as a number, by which node agents say what they enforce. It
/// grows with each change among the objects of one kind (KEP-5504).
pub fn resource_version(metadata: &ObjectMeta) -> Option<u64> {
    metadata.resource_version.as_ref()?.parse().ok()
}

/// Whether a volume is the folder of the node that ztunnel uses in every namespace. Tenants may not
/// mount it.
pub fn is_ztunnel_folder(volume: &Volume) -> bool {
    volume.host_path.as_ref().is_some_and(|folder| folder.path.ends_with("/ztunnel"))
}

/// Whether a plugin enforces policies with its settings and version. Most are taken to do so: their
/// configuration, which may turn that off, is not read.
fn detect_by_settings(plugin: Plugin, pod: &PodSpec) -> Option<DetectedPlugin> {
    Some(match plugin {
        Plugin::KUBE_ROUTER => kube_router(find(pod, "kube-router")?),
        Plugin::AWS_VPC_CNI => aws(find(pod, "aws-eks-nodeagent")),
        Plugin::KINDNET => kindnet(find(pod, "kindnet-cni")?),
        Plugin::WEAVE if find(pod, "weave-npc").is_none() => {
            DetectedPlugin::NotEnforcing("Weave Net runs without its policy controller")
        }
        _ => DetectedPlugin::Enforces(plugin),
    })
}

/// kube-router enforces policies unless its firewall is turned off.
fn kube_router(container: &Container) -> DetectedPlugin {
    match argument(container, KUBE_ROUTER_FLAG) {
        None | Some("true") => DetectedPlugin::Enforces(Plugin::KUBE_ROUTER),
        Some("false") => DetectedPlugin::NotEnforcing("kube-router runs without its firewall"),
        Some(_) => DetectedPlugin::Unclear,
    }
}

/// The Amazon VPC CNI has a separate agent container for policies, which is off by default.
fn aws(agent: Option<&Container>) -> DetectedPlugin {
    match agent.and_then(|agent| argument(agent, AWS_FLAG)) {
        Some("true") => DetectedPlugin::Enforces(Plugin::AWS_VPC_CNI),
        Some("false") | None => {
            DetectedPlugin::NotEnforcing("the Amazon VPC CNI runs without network policies")
        }
        Some(_) => DetectedPlugin::Unclear,
    }
}

/// kindnet enforces policies since kind 0.24. The tag of its image contains the build date, which
/// identifies older versions. The images of its own project have versions from `v1.0.0`.
fn kindnet(container: &Container) -> DetectedPlugin {
    let tag = container.image.as_deref().and_then(|image| image.rsplit_once(":v"));
    if tag.is_some_and(|(_, tag)| tag.starts_with("1.")) {
        return match argument(container, KINDNET_FLAG) {
            None | Some("true") => DetectedPlugin::Enforces(Plugin::KINDNET),
            Some("false") => DetectedPlugin::NotEnforcing("kindnet runs without network policies"),
            Some(_) => DetectedPlugin::Unclear,
        };
    }
    let day = tag.and_then(|(_, tag)| tag.get(..8)?.parse::<u32>().ok());
    match day {
        Some(20_240_813..) => DetectedPlugin::Enforces(Plugin::KINDNET),
        Some(..=20_240_513) => {
            DetectedPlugin::NotEnforcing("this version of kindnet enforces no policies")
        }
        Some(_) | None => DetectedPlugin::Unclear,
    }
}

/// Detects the network plugin that a k3s server embeds (see k3s, `--disable-network-policy`).
pub(crate) fn detect_in_node(node: &Node) -> Option<DetectedPlugin> {
    let arguments = node.metadata.annotations.as_ref()?.get("k3s.io/node-args")?;
    let arguments: Vec<String> = serde_json::from_str(arguments).ok()?;
    if arguments.first().map(String::as_str) != Some("server") {
        return None;
    }
    // k3s records a flag and its value as two arguments. The last setting counts.
    let words: Vec<&str> = arguments.iter().flat_map(|argument| argument.splitn(2, '=')).collect();
    let flag = words.iter().rposition(|word| *word == "--disable-network-policy");
    let is_false = |value: &&str| ["false", "f", "0"].contains(&&*value.to_ascii_lowercase());
    let is_off = flag.is_some_and(|position| !words.get(position + 1).is_some_and(is_false));
    Some(if is_off {
        DetectedPlugin::NotEnforcing("k3s runs without its network policy controller")
    } else {
        DetectedPlugin::Enforces(Plugin::K3S)
    })
}

/// The image and arguments of a container that are used to detect a plugin; others need not be
/// stored.
pub fn detection_fields(container: &Container) -> (Option<String>, Option<Vec<String>>) {
    let is_known = |image: &&String| IMAGES.iter().any(|name| is_image(image, name));
    let is_flag = |one: &&String| FLAGS.iter().any(|flag| value(one, flag).is_some());
    let arguments = container.command.iter().chain(&container.args).flatten();
    let cache = crate::dns_cache::local_ip(container).map(|list| format!("-localip={list}"));
    let arguments: Vec<String> = arguments.filter(is_flag).cloned().chain(cache).collect();
    let image = container.image.as_ref().filter(is_known).cloned();
    (image, (!arguments.is_empty()).then_some(arguments))
}

/// Finds the container with this name or with an image of this name.
fn find<'a>(pod: &'a PodSpec, name: &str) -> Option<&'a Container> {
    let is_of = |image: &String| is_image(image, name);
    pod.containers.iter().find(|it| it.name == name || it.image.as_ref().is_some_and(is_of))
}

/// Whether `name` is the last part of the image's path.
fn is_image(image: &str, name: &str) -> bool {
    let path = image.split('@').next().unwrap_or_default();
    let last = path.rsplit('/').next().unwrap_or_default();
    last.split(':').next() == Some(name)
}

/// The last value of a flag; `true` if it has none.
fn argument<'a>(container: &'a Container, flag: &str) -> Option<&'a str> {
    let all = container.command.iter().chain(&container.args).flatten();
    all.filter_map(|one| value(one, flag)).next_back()
}

fn value<'a>(argument: &'a str, flag: &str) -> Option<&'a str> {
    match argument.strip_prefix(flag)? {
        "" => Some("true"),
        rest => rest.strip_prefix('='),
    }
}

#[cfg(test)]
mod tests;
