//! Adds rules for uncovered items, violations and suggested port ranges.

use ipnet::IpNet;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use netenf_analysis::recorded_traffic;
use netenf_api::{Direction, PeerRef, Provenance};
use netenf_learn::PeerKind;
use netenf_learn::PeerType;
use netenf_objects::Index;
use netenf_policy::ExtendedSupport;
use netenf_proposals::lifecycle::peer::violation_peer;
use netenf_proposals::lifecycle::{
    self, AllowScope, Refusal, Resource, ServerBehindPort, Stored, Verb, is_id_match,
};
use netenf_proposals::text::{
    NextStep, Subcommand, describe_unexpected_denials, unexpected_denial_hint,
};
use netenf_proposals::{advice, render};

use crate::decide::record_cleared_entries;
use crate::default_deny::is_default_deny;
use crate::hops;
use crate::identifier;
use crate::message::{Level, RequestError};
use crate::plan::Plan;
use crate::store_view::StoreView;

mod other_end;

pub(crate) use other_end::is_for;

/// Private, shared, loopback and link-local ranges, which [`AllowBy::Any`] leaves out.
const NOT_EXTERNAL: [&str; 9] = [
    "10.0.0.0/8",
    "100.64.0.0/10",
    "169.254.0.0/16",
    "172.16.0.0/12",
    "192.168.0.0/16",
    "fc00::/7",
    "fe80::/10",
    "127.0.0.0/8",
    "::1/128",
];

/// How a new rule names its peer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AllowBy<'a> {
    /// An external peer by its addresses, pods by their labels or their mesh identity, and what
    /// neither matches by an extended rule.
    Narrowest,
    /// By each address that was seen.
    Addresses,
    /// By its pods, or its mesh identity.
    Peer,
    /// By the domain names under which it was reached.
    Name,
    /// By networks that contain the addresses that were seen.
    Networks(&'a [IpNet]),
    /// By all external addresses outside these networks; for Istio, by every caller.
    Any(&'a [IpNet]),
}

/// Adds a rule for each ID, which is searched in `namespace` or in all. Fails if one is refused.
pub fn allow<S: StoreView>(
    store: &S,
    ids: &[String],
    namespace: Option<&str>,
    by: AllowBy<'_>,
) -> Result<Plan, S::Error> {
    let mut plan = Plan::default();
    let mut changed: Vec<(&Stored, Resource, Vec<String>)> = Vec::new();
    // What the rules for earlier IDs also cover.
    let mut covered: Vec<String> = Vec::new();
    for id in ids.iter().map(|id| identifier::parse(id)) {
        let stored = find_object(store, id, namespace)?;
        if is_default_deny(&stored.object) {
            let message =
                format!("a rule in the {} would be for all future workloads", stored.object.key());
            let hint = advice!["give its workload policies with ", Subcommand::Allow.with([id])];
            return Err(RequestError::new(message, hint).into());
        }
        let position = changed.iter().position(|(other, ..)| std::ptr::eq(*other, stored));
        let position = position.unwrap_or_else(|| {
            changed.push((stored, stored.object.clone(), Vec::new()));
            changed.len() - 1
        });
        let (_, object, ids) = &mut changed[position];
        if !identifier::is_listed(object, id)
            && let Some(known) = covered.iter().find(|known| is_id_match(known, id))
        {
            plan.add_result(object.key(), format!("allows {known}"));
            continue;
        }
        let allowed = allow_entry(store, || store.cluster_objects(), object, id, by, &mut plan)?;
        if !allowed.cleared.is_empty() {
            let text = format!("{} also covers {}", allowed.id, allowed.cleared.join(", "));
            plan.warnings.push(Level::Info.message(text));
        }
        plan.add_result(object.key(), format!("allows {}", allowed.id));
        covered.push(allowed.id.clone());
        covered.extend(allowed.cleared);
        ids.push(allowed.id);
        *object = allowed.object;
    }
    let objects = changed
        .iter()
        .map(|(_, object, _)| object)
        .chain(store.objects().iter().map(|stored| &stored.object));
    for (stored, _, ids) in &changed {
        for id in ids {
            let step = other_end::next_step(&stored.object, id, objects.clone());
            plan.warnings
                .extend(step.map(|text| Level::Warning.message(advice![format!("{id}: "), text])));
        }
    }
    for (stored, object, ids) in changed {
        plan.warnings.extend(check_enforceable(store, &stored.object, &object)?);
        record_cleared_entries(store, &stored.object, &object, &mut plan)?;
        plan.replace(store, stored, object, Verb::Allow, format!("allowed {}", ids.join(", ")));
    }
    Ok(plan)
}

/// Adds the rules for one entry of `object` and for its hops, and the warnings about them.
pub(crate) fn allow_entry<'a, S: StoreView>(
    store: &S,
    read_index: impl FnOnce() -> Result<Option<&'a Index>, S::Error>,
    object: &Resource,
    id: &str,
    by: AllowBy<'_>,
    plan: &mut Plan,
) -> Result<lifecycle::Allowed, S::Error> {
    let mut allowed = lifecycle::allow(object, id, &scope(store, object, id, by)?)
        .map_err(|refusal| with_next_step(refusal, object, id, by))?;
    if let Some(lines) = hops::complete(read_index, object, &mut allowed.object)? {
        // These guess what the routes show.
        allowed.warnings.retain(|warning| {
            !matches!(warning, lifecycle::Warning::Tunnel | lifecycle::Warning::LinkerdProxy)
        });
        plan.warnings
            .extend(lines.iter().map(|line| Level::Info.message(format!("{} {line}", allowed.id))));
    }
    let chosen = object.violations().iter().filter(|violation| violation.id == allowed.id);
    if let Some(denial) = describe_unexpected_denials(chosen)
        && object.has_same_spec(&allowed.object)
    {
        let message = format!("the same rule again would not help, because {denial}");
        return Err(RequestError::new(message, unexpected_denial_hint()).into());
    }
    for warning in &allowed.warnings {
        if *warning == lifecycle::Warning::Node && is_matched_by_address(store, object, id)? {
            continue;
        }
        plan.warnings.push(Level::Warning.message(format!("{}: {warning}", allowed.id)));
    }
    Ok(allowed)
}

/// Refuses new extended rules for a policy in protect mode that its enforcer would not enforce: no
/// preflight follows, and the traffic would stay denied. For other objects it returns a warning.
pub(crate) fn check_enforceable<S: StoreView>(
    store: &S,
    before: &Resource,
    after: &Resource,
) -> Result<Option<crate::UserMessage>, S::Error> {
    if before.extended_rules() == after.extended_rules() {
        return Ok(None);
    }
    let Some(support) = store.extended_support()? else { return Ok(None) };
    let targets =
        netenf_proposals::native_policy::unenforceable_targets(after.extended_rules(), support);
    let Some(target) = targets.first() else { return Ok(None) };
    if after.mode() != Some(netenf_api::Mode::Protect) {
        return Ok(Some(Level::Warning.message(format!("the cluster's enforcer cannot enforce a rule for {target}; allow it with --addresses or --cidr instead"))));
    }
    let message = format!(
        "{} protects, and the cluster's enforcer cannot enforce a rule for {target}",
        after.key()
    );
    Err(RequestError::new(message, "allow it with --addresses or --cidr").into())
}

/// The error for an uncovered item has its next step as the hint, unless that is what was tried.
fn with_next_step(refusal: Refusal, object: &Resource, id: &str, by: AllowBy<'_>) -> RequestError {
    let mut items = object.uncovered().iter().filter(|item| is_id_match(&item.id, id));
    let (Some(item), None) = (items.next(), items.next()) else { return refusal.into() };
    let step = NextStep::of(object, item);
    let is_other = by == AllowBy::Narrowest && step.command != Subcommand::Allow.with([&item.id]);
    if is_other { RequestError::new(refusal.to_string(), step) } else { refusal.into() }
}

/// Finds the object that contains this ID, which may be a unique prefix.
fn find_object<'a>(
    store: &'a impl StoreView,
    id: &str,
    namespace: Option<&str>,
) -> Result<&'a Stored, RequestError> {
    let is_wanted = |stored: &&Stored| {
        namespace.is_none_or(|namespace| stored.object.key().namespace == namespace)
            && identifier::is_listed(&stored.object, id)
    };
    let found: Vec<&Stored> = store.objects().iter().filter(is_wanted).collect();
    match found.as_slice() {
        [stored] => Ok(stored),
        [] => Err(identifier::explain_missing(store, id).unwrap_or_else(|| {
            RequestError::new(
                format!("no uncovered connection or violation has the id {id:?}"),
                advice![Subcommand::Diff, " and ", Subcommand::Violations, " show the ids"],
            )
        })),
        several => {
            let names: Vec<String> =
                several.iter().map(|stored| stored.object.key().to_string()).collect();
            Err(identifier::ambiguous(id, &format!("{} have it", names.join(" and "))))
        }
    }
}

/// How wide the rule for an ID is.
fn scope<S: StoreView>(
    store: &S,
    object: &Resource,
    id: &str,
    by: AllowBy<'_>,
) -> Result<AllowScope, S::Error> {
    Ok(match (by, AllowScope::narrowest(object, id)) {
        (AllowBy::Networks(networks), _) => AllowScope::Networks(networks.to_vec()),
        (AllowBy::Any(except), _) if object.capabilities().peers == PeerKind::Identity => {
            AllowScope::Any { except: except.to_vec() }
        }
        (AllowBy::Any(except), _) => {
            let not_external = NOT_EXTERNAL.iter().filter_map(|range| range.parse().ok());
            AllowScope::Any { except: not_external.chain(except.iter().copied()).collect() }
        }
        (_, AllowScope::Range) => AllowScope::Range,
        (AllowBy::Name, _) | (AllowBy::Narrowest, AllowScope::Name) => AllowScope::Name,
        (AllowBy::Narrowest | AllowBy::Peer, AllowScope::Entity { .. }) => {
            let remote =
                peer(object, id).filter(|peer| PeerType::from(&peer.kind) == PeerType::Remote);
            AllowScope::Entity {
                selector: remote.map_or(Ok(None), |peer| peer_selector(store, peer))?,
            }
        }
        (AllowBy::Narrowest, AllowScope::Addresses)
            if is_unmatched_violation(store, object, id)? =>
        {
            AllowScope::Entity { selector: None }
        }
        (AllowBy::Narrowest | AllowBy::Peer, AllowScope::NodePort(_)) => {
            if object.direction() == Some(Direction::Egress)
                && let Some(node_port) = peer(object, id)
            {
                AllowScope::NodePort(servers_behind(store, node_port)?)
            } else {
                AllowScope::NodePort(Vec::new())
            }
        }
        (AllowBy::Addresses, _) | (AllowBy::Narrowest, AllowScope::Addresses) => {
            AllowScope::Addresses
        }
        (AllowBy::Peer | AllowBy::Narrowest, _) => {
            let selector = peer(object, id).map_or(Ok(None), |peer| peer_selector(store, peer))?;
            AllowScope::Peer { selector }
        }
    })
}

/// Whether the enforcer is known to match the node or API server of this ID by its address.
fn is_matched_by_address<S: StoreView>(
    store: &S,
    object: &Resource,
    id: &str,
) -> Result<bool, S::Error> {
    let item = object.uncovered().iter().find(|item| is_id_match(&item.id, id));
    Ok(match store.extended_support()? {
        // Learning offers an entity wherever the address does not match.
        Some(ExtendedSupport::Cilium) => item.is_some_and(|item| item.extended_peer.is_none()),
        Some(
            ExtendedSupport::NodeAgent
            | ExtendedSupport::Unsupported
            | ExtendedSupport::Gke
            | ExtendedSupport::Eks,
        ) => store.matches_nodes()?,
        None => false,
    })
}

/// Whether the ID is that of a violation with a node or the API server, and only an entity matches
/// these. Uncovered items say that themselves.
fn is_unmatched_violation<S: StoreView>(
    store: &S,
    object: &Resource,
    id: &str,
) -> Result<bool, S::Error> {
    let kind = peer(object, id).map(|peer| PeerType::from(&peer.kind));
    let is_item = object.uncovered().iter().any(|item| is_id_match(&item.id, id));
    Ok(!is_item
        && matches!(kind, Some(PeerType::Node | PeerType::ApiServer))
        && store.needs_entities()?)
}

/// The pods and ports to which the node ports of a Service were seen to forward.
fn servers_behind<S: StoreView>(
    store: &S,
    node_port: &PeerRef,
) -> Result<Vec<ServerBehindPort>, S::Error> {
    let mut servers: Vec<ServerBehindPort> = Vec::new();
    for edge in store.edges()?.iter().filter(|edge| render::peer(&edge.source.peer) == *node_port) {
        let (peer, port) = (render::peer(&edge.destination.peer), edge.port);
        servers.extend(peer_selector(store, &peer)?.map(|selector| ServerBehindPort {
            peer,
            selector,
            port,
        }));
    }
    Ok(servers)
}

/// The peer of the uncovered item or violation with this ID.
fn peer<'a>(object: &'a Resource, id: &str) -> Option<&'a PeerRef> {
    let uncovered = object.uncovered().iter().find(|item| is_id_match(&item.id, id));
    let mut violations = object.listed_violations();
    let violation = violations.find(|violation| is_id_match(&violation.id, id));
    uncovered.map(|item| &item.peer).or(violation.map(violation_peer))
}

/// The selector of the peer's own proposal or policy, else that of a rule for it, else one from the
/// labels of recorded connections. The first two follow the user's rules for labels.
pub(crate) fn peer_selector<S: StoreView>(
    store: &S,
    peer: &PeerRef,
) -> Result<Option<LabelSelector>, S::Error> {
    let objects = store
        .objects()
        .iter()
        .map(|stored| &stored.object)
        .filter(|object| other_end::is_for(object, peer));
    let mut objects = objects.filter(|object| object.capabilities().peers == PeerKind::Network);
    let of_rule = || {
        let rules = store.objects().iter().flat_map(|stored| stored.object.evidence());
        let mut rules = rules.filter(|rule| {
            rule.provenance == Provenance::Observed
                && (&rule.peer.kind, &rule.peer.namespace, &rule.peer.name)
                    == (&peer.kind, &peer.namespace, &peer.name)
        });
        // With `--peer-scope namespace`, a rule selects all pods.
        rules.find_map(|rule| rule.selector.clone().filter(|own| own.match_labels.is_some()))
    };
    match objects.find_map(|object| object.selector().cloned()).or_else(of_rule) {
        Some(selector) => Ok(Some(selector)),
        None => Ok(recorded_traffic::peer_selector(store.edges()?, peer)),
    }
}
