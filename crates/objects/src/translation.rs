//! Translates policy objects to the model that the policy engine evaluates.
//!
//! A part of a policy that is not understood is reported, and never allows more than the cluster
//! does. In a NetworkPolicy, whose rules only allow, such a peer or port matches nothing. In a
//! cluster-wide policy it is [`Peer::Unknown`](netenf_policy::Peer::Unknown) or
//! [`Port::Unknown`](netenf_policy::Port::Unknown), which close the whole rule.
//!
//! The policies of Cilium, Calico and Istio depend on other objects; `languages.rs` translates them.
//!
//! To add a kind of policy, write a module here that translates its documents, as `cluster_policy`
//! does, and a row in `kind.rs`. Reading, indexing, the agent's watches and the plugin's lists
//! follow the table, and a test names the RBAC rules that are missing. Policies of other APIs that
//! also decide are listed in `unsupported.rs`, so that answers name them.

use netenf_policy::{Layer, Tier};

mod authorization_policy;
mod calico;
mod cidr;
mod cilium;
mod cluster_policy;
mod condition;
mod extended;
mod field;
mod kind;
mod languages;
mod lookup;
mod mesh;
mod network_policy;
mod output;
mod platform;
mod policy_types;
pub mod resource;
mod selector;
mod unsupported;

pub use authorization_policy::authorization_policy;
pub use platform::STRICT;

pub use cidr::parse_cidr;
pub use cilium::CILIUM_SETTINGS;
pub use extended::{add_extended_rules, extended_target};
pub(crate) use kind::Family;
pub use kind::{PolicyDocument, PolicyKind, Scope};
pub use languages::with_staged_in_force;
pub(crate) use languages::{CiliumSettings, Translation};
pub(crate) use lookup::{Lookup, RunningPlugin, ServiceView, Topic};
pub use network_policy::{is_port_name, network_policy};
pub use selector::selector;
pub use unsupported::UnsupportedPolicy;

/// The name of a tier in our APIs, which only say whether it comes before or after NetworkPolicies.
pub fn api_tier(tier: &Tier) -> netenf_api::Tier {
    match (tier.layer, tier.order.cmp(&Tier::NETWORK_POLICY.order)) {
        (Layer::Mesh, _) | (Layer::Network, std::cmp::Ordering::Equal) => {
            netenf_api::Tier::NetworkPolicy
        }
        (Layer::Network, std::cmp::Ordering::Less) => netenf_api::Tier::Admin,
        (Layer::Network, std::cmp::Ordering::Greater) => netenf_api::Tier::Baseline,
    }
}
