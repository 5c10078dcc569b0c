//! `allow`: adds rules for uncovered items, violations and suggested port ranges.

use std::net::IpAddr;

use ipnet::IpNet;
use netenf_api::{Direction, PeerRef, Violation};
use netenf_proposals::lifecycle;
use netenf_proposals::lifecycle::{AllowScope, MIN_ID_PREFIX, is_id_match};
use netenf_store::{NewRevision, Resource, Stored, Verb};

use crate::args::{DryRunArgs, GlobalArgs};
use crate::error::{CommandError, Exit};
use crate::output::{self, escaped, print, report};
use crate::wiring::peer_selector;
use crate::wiring::session::Session;
use crate::wiring::violation;

/// Private, shared, loopback and link-local ranges, which `--any` leaves out.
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

/// Add a rule for an uncovered item, a violation or a suggested port range
///
/// IDs are those that diff, violations and the preflight print; the first four characters are
/// enough if they are unique. By default an external peer is allowed only by the addresses that
/// were seen.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # Allow an external peer by all addresses that were seen
  kubectl netenf allow u3f9k2a --dir policies

  # Allow it by a CIDR
  kubectl netenf allow u3f9k2a --cidr 203.0.113.0/24 --dir policies

  # Show what a suggested port range would change
  kubectl netenf allow s81c0qz --dir policies --dry-run")]
pub(crate) struct Args {
    /// IDs of uncovered items, violations or suggestions
    #[arg(value_name = "ID", required = true)]
    ids: Vec<String>,
    /// Allow each address that was seen (the default for external peers)
    #[arg(long, group = "choice")]
    addresses: bool,
    /// Allow a CIDR that contains the addresses that were seen (repeatable)
    #[arg(long, group = "choice", value_name = "CIDR", value_parser = parse_cidr)]
    cidr: Vec<IpNet>,
    /// Allow all external IPv4 and IPv6 addresses; for Istio, every caller
    #[arg(long, group = "choice")]
    any: bool,
    /// CIDR that --any leaves out, such as a network of the cluster (repeatable)
    #[arg(long, value_name = "CIDR", requires = "any", value_parser = parse_cidr)]
    except: Vec<IpNet>,
    /// Allow the pods of the peer (the default for pods), or its mesh identity
    #[arg(long, group = "choice")]
    peer: bool,
    #[command(flatten)]
    dry_run: DryRunArgs,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    // An ID needs no namespace, so that of the context does not limit the search.
    let session = Session::open_for_change(&global.with_store()?, "allow", args.dry_run.mode)?;
    let namespace = global.selected_namespace();
    let mut changed: Vec<(&Stored, Resource, Vec<String>)> = Vec::new();
    // What the rules for earlier IDs also cover.
    let mut covered: Vec<String> = Vec::new();
    let mut lines = String::new();
    for id in args.ids.iter().map(|id| violation::parse_id(id)) {
        let stored = find_object(&session, id, namespace)?;
        let index = match changed.iter().position(|(other, ..)| std::ptr::eq(*other, stored)) {
            Some(index) => index,
            None => {
                changed.push((stored, stored.object.clone(), Vec::new()));
                changed.len() - 1
            }
        };
        let (_, object, ids) = &mut changed[index];
        let dry = args.dry_run.suffix();
        let name = output::object_name(&object.key(), global.is_all_namespaces());
        if !has_id(object, id)
            && let Some(known) = covered.iter().find(|known| is_id_match(known, id))
        {
            lines.push_str(&format!("{name} allows {known}{dry}\n"));
            continue;
        }
        let allowed = lifecycle::allow(object, id, &args.scope(&session, object, id)?)?;
        for warning in &allowed.warnings {
            report(&escaped(&format!("warning: {}: {warning}", allowed.id)));
        }
        lines.push_str(&format!("{name} allows {}{dry}\n", allowed.id));
        if !allowed.cleared.is_empty() {
            let cleared = allowed.cleared.join(", ");
            report(&escaped(&format!("{} also covers {cleared}", allowed.id)));
        }
        covered.push(allowed.id.clone());
        covered.extend(allowed.cleared);
        ids.push(allowed.id);
        *object = allowed.object;
    }
    let mut records = Vec::new();
    for (stored, object, ids) in &changed {
        // Git shows the change of a folder, and the review has its own diff.
        if session.is_cluster() && global.review.is_none() {
            report(&output::spec_difference(&stored.object, object)?);
        }
        records.extend(unrecorded(&session, &stored.object, object)?);
        let summary = format!("allowed {}", ids.join(", "));
        records.push(Session::history_record(Verb::Allow, object, summary));
    }
    let changes = changed.into_iter().map(|(stored, object, _)| stored.replace(object)).collect();
    session.write(changes, records)?;
    print(&lines)?;
    session.await_agent(global, Exit::Done)
}

// === impl Args ===

impl Args {
    /// How wide the rule for an id is.
    fn scope(
        &self,
        session: &Session,
        object: &Resource,
        id: &str,
    ) -> Result<AllowScope, CommandError> {
        if !self.cidr.is_empty() {
            return Ok(AllowScope::Networks(self.cidr.clone()));
        }
        if self.any && object.istio().is_some() {
            return Ok(AllowScope::Any { except: self.except.clone() });
        }
        if self.any {
            let not_external = NOT_EXTERNAL.iter().filter_map(|range| range.parse().ok());
            let except = not_external.chain(self.except.iter().copied()).collect();
            return Ok(AllowScope::Any { except });
        }
        let narrowest = AllowScope::narrowest(object, id);
        if narrowest == AllowScope::Range {
            return Ok(narrowest);
        }
        if self.addresses || (narrowest == AllowScope::Addresses && !self.peer) {
            return Ok(AllowScope::Addresses);
        }
        let selector =
            peer(object, id).map_or(Ok(None), |peer| peer_selector::resolve(session, peer))?;
        Ok(AllowScope::Peer { selector })
    }
}

/// Parses a CIDR. An address without a prefix length is refused, as it is often a mistake.
fn parse_cidr(text: &str) -> Result<IpNet, String> {
    match (text.parse(), text.parse::<IpAddr>().map(IpNet::from)) {
        (Ok(cidr), _) => Ok(cidr),
        (Err(_), Ok(cidr)) => Err(format!("not a CIDR; write {cidr} for this address")),
        (Err(_), Err(_)) => Err("not a CIDR; write for example 203.0.113.0/24".to_owned()),
    }
}

/// A revision of the object before the change, if it lists entries that the change clears and that
/// the last revision does not have. Learning only records new rules, and a rollback needs the entries.
pub(super) fn unrecorded(
    session: &Session,
    before: &Resource,
    after: &Resource,
) -> Result<Option<NewRevision>, CommandError> {
    let key = before.key();
    let mut revisions = session.history(&key.namespace, &key.name)?;
    revisions.retain(|revision| revision.object.kind() == key.kind);
    let last = revisions.last().map(|revision| &revision.object);
    let is_lost = |id: &str| !has_id(after, id) && !last.is_some_and(|last| has_id(last, id));
    let summary = "listed traffic of a recording";
    Ok(entry_ids(before)
        .any(is_lost)
        .then(|| Session::history_record(Verb::Learn, before, summary)))
}

/// The ids of the uncovered items, suggestions and violations of an object.
fn entry_ids(object: &Resource) -> impl Iterator<Item = &str> {
    let uncovered = object.uncovered().iter().map(|item| item.id.as_str());
    let suggestions = object.suggestions().iter().map(|suggestion| suggestion.id.as_str());
    let violations = violations(object).map(|violation| violation.id.as_str());
    uncovered.chain(suggestions).chain(violations)
}

/// Whether the object lists an entry with this id, which may be shortened.
fn has_id(object: &Resource, id: &str) -> bool {
    entry_ids(object).any(|other| is_id_match(other, id))
}

/// The peer of the uncovered item or violation with this id.
fn peer<'a>(object: &'a Resource, id: &str) -> Option<&'a PeerRef> {
    let uncovered = object.uncovered().iter().find(|item| is_id_match(&item.id, id));
    let violation = violations(object).find(|violation| is_id_match(&violation.id, id));
    let violation_peer = violation.map(|violation| match violation.direction {
        Direction::Egress => &violation.dest,
        Direction::Ingress => &violation.source,
    });
    uncovered.map(|item| &item.peer).or(violation_peer)
}

/// The violations of a policy, including acknowledged ones.
fn violations(object: &Resource) -> impl Iterator<Item = &Violation> {
    object.violations().iter().chain(object.acknowledged().iter().map(|one| &one.violation))
}

/// Finds the object that contains this id, which may be a unique prefix.
fn find_object<'a>(
    session: &'a Session,
    id: &str,
    namespace: Option<&str>,
) -> Result<&'a Stored, CommandError> {
    let is_wanted = |stored: &&Stored| {
        namespace.is_none_or(|namespace| stored.object.key().namespace == namespace)
            && has_id(&stored.object, id)
    };
    let found: Vec<&Stored> = session.listing().objects.iter().filter(is_wanted).collect();
    match found.as_slice() {
        [stored] => Ok(stored),
        [] if id.len() < MIN_ID_PREFIX => {
            Err(CommandError::negative(format!("the id {id:?} is too short"))
                .with_hint(format!("give at least {MIN_ID_PREFIX} characters")))
        }
        [] => Err(violation::denied_by_others(session, id).unwrap_or_else(|| {
            CommandError::negative(format!("no uncovered item or violation has the id {id:?}"))
                .with_hint("kubectl netenf diff and kubectl netenf violations show the ids")
        })),
        several => {
            let names: Vec<String> =
                several.iter().map(|stored| stored.object.key().to_string()).collect();
            let names = names.join(" and ");
            Err(CommandError::negative(format!("the id {id:?} is ambiguous: {names} have it"))
                .with_hint("give more characters of the id, or the namespace with -n"))
        }
    }
}
