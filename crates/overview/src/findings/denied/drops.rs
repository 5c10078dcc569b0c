//! Reports the connections that policies of others have dropped, or would have.
//!
//! A drop alone is of low severity: the attempt may be one that should fail.

use netenf_analysis::violation_list::is_refused_lookup;
use netenf_api::{Mode, Violation};
use netenf_learn::PeerType;
use netenf_learn::wording::pluralize;
use netenf_policy::WrittenAs;
use netenf_proposals::text::{Place, Subcommand};
use netenf_workflow::{ConnectionGroup, ConnectionKey, allow_into, group_by_connection};

use super::{cause, fix, is_reported, names};
use crate::command::command;
use crate::findings::Audit;
use crate::graph::connection::describe;
use crate::input::Input;
use crate::report::{Check, Severity};
use crate::traffic::Link;

/// A drop at one end, and its link.
type Dropped<'a> = (&'a Violation, &'a Link<'a>);

pub(super) fn check(audit: &mut Audit<'_>) {
    let (cluster, traffic) = (audit.cluster, audit.traffic);
    let links = traffic.links.iter().filter(|link| is_reported(cluster, link));
    let drops = links.flat_map(|link| {
        let drops = link.violations.iter().filter(|(violation, _)| violation.is_of_others());
        drops.map(move |(drop, _)| (ConnectionKey::of_denial(drop), (*drop, link)))
    });
    let connections = group_by_connection(drops);
    let unexplained = connections.iter().filter(|group| report(audit, group).is_none()).count();
    if unexplained > 0 {
        let command = command(Subcommand::Violations, &["-A"], &[&flags(cluster.input)]);
        audit.notes.push(format!(
            "not among the findings: {} that these policies do not deny; see {command}",
            pluralize(unexplained, "dropped connection")
        ));
    }
}

/// Adds the finding of a connection; `None` if no policy among the objects denies it.
fn report(audit: &mut Audit<'_>, group: &ConnectionGroup<Dropped<'_>>) -> Option<()> {
    let cluster = audit.cluster;
    let explained = group.members.iter().filter_map(|&(drop, link)| {
        let denials = link.verdict.denials();
        let denials = denials.filter(|(_, side)| !side.is_staged || drop.action == Mode::Monitor);
        let (direction, side) = denials.min_by_key(|(direction, side)| {
            (side.is_staged, netenf_proposals::render::direction(*direction) != drop.direction)
        })?;
        Some((drop, link, cause(&side.decision, direction)?))
    });
    let (drop, link, (object, rule)) = explained.max_by_key(|(drop, ..)| drop.action)?;
    // The files may have policies of netenf, of which the recording knew nothing.
    if object.written_as() == WrittenAs::Netenf {
        return Some(());
    }
    let ([mut client, mut server], ports) = (names(cluster, link), group.describe_ports());
    // Each node has a connection of its own.
    for (name, end, full_name) in
        [(&mut client, &drop.source, &group.client), (&mut server, &drop.dest, &group.server)]
    {
        if PeerType::from(&end.kind) == PeerType::Node {
            name.clone_from(full_name);
        }
    }
    let alike = group.members.iter().map(|(other, _)| other);
    let alike =
        alike.filter(|other| (other.action, other.direction) == (drop.action, drop.direction));
    let count = alike.map(|other| other.count).fold(0, i64::saturating_add);
    let times = pluralize(usize::try_from(count).unwrap_or(usize::MAX), "time");
    let evidence = match drop.action {
        Mode::Protect => format!("it was dropped {times}"),
        Mode::Monitor => format!("it passed {times}, because the policy is not enforced"),
    };
    let verb = if link.verdict.is_denied() { "cannot" } else { "would not" };
    let (text, mut advice) = if is_refused_lookup(drop) {
        (format!("{client} cannot look up {server}"), "add the name to rules.dns".to_owned())
    } else {
        let target = format!("{server} on {ports}");
        (format!("{client} {verb} reach {target}"), fix(link, rule.as_deref(), &target))
    };
    if group.is_scan() {
        "none if it is a scan; otherwise add a rule for the ports that are needed"
            .clone_into(&mut advice);
    } else if rule.is_none() {
        let command = allow_into(&group.id).with(flags(cluster.input)).line(&Place::default());
        advice = format!("if it is needed, {advice}: {command}");
    }
    // A manifest may declare the same connection, which makes it graver.
    let declared = audit.findings.iter_mut().find(|finding| {
        finding.check == Check::DeniedConnection
            && finding.connection.is_none()
            && finding.identity.first() == Some(&text)
    });
    if let Some(finding) = declared {
        finding.message = format!("{}; {evidence}", finding.message);
        (finding.fix, finding.connection) = (advice, Some(group.id.clone()));
        return Some(());
    }
    // The policies in force deny a connection that has worked.
    let is_needed = link.edge.is_learned && link.verdict.is_denied() && !group.is_scan();
    let kind = (Check::DeniedConnection, if is_needed { Severity::High } else { Severity::Low });
    let finding = audit.add(kind, object, (format!("{text}; {evidence}"), advice));
    finding.proposal = describe(cluster, link).proposal.filter(|_| !group.is_scan());
    (finding.rule, finding.identity) = (rule, vec![text]);
    finding.connection = Some(group.id.clone());
    finding.workloads.extend(link.members.into_iter().flatten());
    Some(())
}

/// The flags with which another command finds the same drops.
fn flags(input: &Input<'_>) -> Vec<String> {
    let mut flags = input.recording_flags.clone();
    if !flags.is_empty() {
        flags.extend(input.object_flags(Some("--cluster-state")));
    }
    flags.extend(input.store_flags.iter().cloned());
    flags
}
