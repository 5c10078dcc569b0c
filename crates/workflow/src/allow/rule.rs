//! Adds rules for uncovered items, violations and suggested port ranges.

use ipnet::IpNet;
use netenf_api::{Direction, PeerRef, UncoveredPeer};
use netenf_learn::PeerKind;
use netenf_learn::PeerType;
use netenf_objects::Index;
use netenf_policy::ExtendedSupport;
use netenf_proposals::connection::{Opening, shown_id};
use netenf_proposals::lifecycle::peer::violation_peer;
use netenf_proposals::lifecycle::{
    self, AllowScope, Refusal, Resource, ServerBehindPort, is_id_match,
};
use netenf_proposals::render;
use netenf_proposals::text::{
    NextStep, Subcommand, describe_unexpected_denials, unexpected_denial_hint,
};

use crate::hops;
use crate::message::{Level, RequestError};
use crate::peer_selector::{is_pod_address, peer_selector};
use crate::plan::Plan;
use crate::store_view::StoreView;
use crate::table::{Entry, Listing, workload_of};
use crate::timing::date_new_rules;
use crate::{identifier, own_policy};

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

/// Adds rules to single proposals and policies.
pub(crate) struct RuleWriter<'a, S> {
    pub(crate) store: &'a S,
    pub(crate) index: &'a Index,
    pub(crate) by: AllowBy<'a>,
}

impl<S: StoreView> RuleWriter<'_, S> {
    /// Adds the rules for one end of the connection with the ID `shown`.
    pub(crate) fn open(
        &self,
        object: &mut Resource,
        entry: &Entry,
        shown: &str,
        plan: &mut Plan,
    ) -> Result<(), S::Error> {
        if entry.listing == Listing::Missing {
            object.uncovered_mut().push(UncoveredPeer { accepted: false, ..entry.item.clone() });
        } else if !identifier::is_listed(object, &entry.item.id) {
            // The rule for an earlier entry covers it.
            return Ok(());
        } else if let Some(item) =
            object.uncovered_mut().iter_mut().find(|item| item.id == entry.item.id)
        {
            item.selector.clone_from(&entry.item.selector);
        }
        let by = match (self.by, &entry.opening) {
            (AllowBy::Narrowest, Opening::Name) => AllowBy::Name,
            (AllowBy::Narrowest, Opening::Addresses(blocks)) => AllowBy::Networks(blocks),
            (by, _) => by,
        };
        *object = RuleWriter { by, ..*self }.add(object, &entry.item.id, shown, plan)?.object;
        Ok(())
    }

    /// Adds the rules for the entry `id` of `object` and for its hops. Messages call it `shown`.
    pub(super) fn add(
        &self,
        object: &Resource,
        id: &str,
        shown: &str,
        plan: &mut Plan,
    ) -> Result<lifecycle::Allowed, S::Error> {
        let Self { store, index, by } = *self;
        if by == AllowBy::Narrowest
            && peer(object, id).is_some_and(|peer| is_pod_address(index, peer))
        {
            return Err(RequestError::new(
                format!("{shown} has the address of a pod, which any later pod may get"),
                "allow its workload with --from and --to; ack then removes the question about the address",
            )
            .into());
        }
        let mut allowed = lifecycle::allow(object, id, &scope(store, index, object, id, by)?)
            .map_err(|refusal| {
                let mut error = with_next_step(refusal, object, id, by);
                if !shown.starts_with(id) {
                    error.message = error.message.replace(id, shown);
                }
                error
            })?;
        let read_index = || Ok::<_, S::Error>(Some(index).filter(|index| !index.is_empty()));
        if let Some(lines) = hops::complete(read_index, object, &mut allowed.object)? {
            // These guess what the routes show.
            allowed.warnings.retain(|warning| {
                !matches!(warning, lifecycle::Warning::Tunnel | lifecycle::Warning::LinkerdProxy)
            });
            plan.warnings
                .extend(lines.iter().map(|line| Level::Info.message(format!("{shown} {line}"))));
        }
        let chosen = object.violations().iter().find(|violation| violation.id == allowed.id);
        if let Some(denial) = describe_unexpected_denials(chosen)
            && object.has_same_spec(&allowed.object)
        {
            let message = format!("the same rule again would not help, because {denial}");
            return Err(RequestError::new(message, unexpected_denial_hint()).into());
        }
        date_new_rules(store, object, &mut allowed.object, chosen);
        for warning in &allowed.warnings {
            if *warning == lifecycle::Warning::Node && is_matched_by_address(store, object, id)? {
                continue;
            }
            // A proposal and the exception of a boundary get the same rule.
            let warning = Level::Note.message(format!("{shown}: {warning}"));
            if !plan.warnings.contains(&warning) {
                plan.warnings.push(warning);
            }
        }
        Ok(allowed)
    }
}

/// Refuses new extended rules for a policy in protect mode that its enforcer would not enforce: no
/// preflight follows, and the traffic would stay denied. For other objects it returns a warning.
pub(super) fn check_enforceable<S: StoreView>(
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
        return Ok(Some(Level::Note.message(format!("the cluster's enforcer cannot enforce a rule for {target}; allow it with --addresses or --cidr instead"))));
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
    let is_other = by == AllowBy::Narrowest
        && step.command != Subcommand::Allow.with([&shown_id(object, item)]);
    if is_other { RequestError::new(refusal.to_string(), step) } else { refusal.into() }
}

/// How wide the rule for an ID is.
fn scope<S: StoreView>(
    store: &S,
    index: &Index,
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
            let peer = peer(object, id);
            let job = peer.and_then(workload_of).filter(netenf_learn::Workload::is_short_lived);
            let selector = match job.and_then(|job| own_policy::selector(index, &job)) {
                Some(pods) => Some(render::selector(&pods)),
                None => peer.map_or(Ok(None), |peer| peer_selector(store, peer))?,
            };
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
pub(super) fn peer<'a>(object: &'a Resource, id: &str) -> Option<&'a PeerRef> {
    let uncovered = object.uncovered().iter().find(|item| is_id_match(&item.id, id));
    let mut violations = object.listed_violations();
    let violation = violations.find(|violation| is_id_match(&violation.id, id));
    uncovered.map(|item| &item.peer).or(violation.map(violation_peer))
}
