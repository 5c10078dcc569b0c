//! How each workload is protected, and what to do next about it.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use netenf_api::{Backend, Mode};
use netenf_learn::wording::pluralize;
use netenf_objects::Enforcer;
use netenf_policy::{Direction, Policy, PolicyObject};
use netenf_proposals::default_deny::is_for_all_pods;
use netenf_proposals::lifecycle::{Resource, ResourceKey};
use netenf_proposals::protection::{Protection, Scope, Scopes};
use netenf_proposals::render;
use netenf_proposals::text::Subcommand;

use crate::cluster::{Cluster, Member};
use crate::command::command;
use crate::report::{Check, Counts, Exposure, NamespaceSummary, NextStep, Posture, Postures};
use crate::traffic::Traffic;

mod probes;
mod running;

use probes::Probes;
pub(crate) use probes::{PUBLIC_IPV4, PUBLIC_IPV6};
use running::Running;

/// The rank of a step for a workload that has no proposal.
const WITHOUT_PROPOSAL: u8 = 4;

/// What is known about the protection of a workload.
pub(crate) struct Status {
    pub(crate) postures: Postures,
    /// `None` if nothing is left to protect.
    pub(crate) next: Option<NextStep>,
    /// The number of its recorded and declared links as a server.
    clients: usize,
}

/// The status of each workload.
pub(crate) fn statuses(cluster: &Cluster<'_>, traffic: &Traffic<'_>) -> Vec<Status> {
    let mut probes = Probes::new(cluster);
    let running = Running::new(cluster);
    let questions = traffic.table.counts();
    let scopes = chosen_scopes(cluster);
    let mut clients = vec![0; cluster.members.len()];
    for server in traffic.links.iter().filter_map(|link| link.members[1]) {
        clients[server] += 1;
    }
    let status = |(member, clients): (&Member<'_>, usize)| {
        let [egress, ingress] = Direction::BOTH.map(|direction| {
            let of_pod = |pod| probes.posture(direction, pod);
            let of_pods = member.pods.iter().filter(|_| !member.is_host_network).map(of_pod);
            of_pods.min().unwrap_or(Posture::HostNetwork)
        });
        let steps = [(Direction::Ingress, ingress), (Direction::Egress, egress)];
        let steps = steps.into_iter().filter_map(|side @ (direction, posture)| {
            let chosen = scopes.get(&*member.id.namespace);
            match chosen.map(|scopes| scopes.of(render::direction(direction))) {
                Some(Scope::Open) => None,
                Some(Scope::Namespace) => running.boundary_step(member, direction, posture),
                Some(Scope::Workload) | None => {
                    next_step(cluster, &running, &questions, member, side)
                }
            }
        });
        let next = steps.min_by_key(|step| step.rank);
        Status { postures: Postures { ingress, egress }, next, clients }
    };
    cluster.members.iter().zip(clients).map(status).collect()
}

/// The reported namespaces with their counts.
pub(crate) fn namespaces(cluster: &Cluster<'_>, statuses: &[Status]) -> Vec<NamespaceSummary> {
    let all: Vec<(&Member<'_>, &Status)> = cluster.members.iter().zip(statuses).collect();
    let groups = all.chunk_by(|(member, _), (next, _)| member.id.namespace == next.id.namespace);
    let scopes = chosen_scopes(cluster);
    let summary = |group: &[(&Member<'_>, &Status)]| {
        let statuses = || group.iter().map(|(_, status)| *status);
        // What many others call gains most from a policy.
        let steps = statuses().filter_map(|status| Some((status.next.as_ref()?, status.clients)));
        let next = steps.min_by_key(|(step, clients)| (step.rank, Reverse(*clients)));
        NamespaceSummary {
            environment: None,
            name: group[0].0.id.namespace.to_string(),
            workloads: group.len(),
            ingress: count(statuses().map(|status| status.postures.ingress)),
            egress: count(statuses().map(|status| status.postures.egress)),
            scope: scopes.get(&*group[0].0.id.namespace).map(ToString::to_string),
            next: next.map(|(step, _)| step.clone()),
        }
    };
    groups
        .filter(|group| cluster.input.reports(Some(&group[0].0.id.namespace)))
        .map(summary)
        .collect()
}

/// How each reported workload is protected.
pub(crate) fn exposures(cluster: &Cluster<'_>, statuses: &[Status]) -> Vec<Exposure> {
    let all = cluster.members.iter().zip(statuses);
    let reported = all.filter(|(member, _)| cluster.input.reports(Some(&member.id.namespace)));
    let exposures = reported.map(|(member, status)| {
        let namespace = PolicyObject::cluster_wide("Namespace", &member.id.namespace);
        let source = cluster.input.sources.get(&namespace);
        let reason = source.and_then(|source| source.accepted.get(Check::Opened.name()));
        Exposure {
            workload: member.id.clone(),
            postures: status.postures,
            accepted: reason.filter(|reason| !reason.trim().is_empty()).cloned(),
        }
    });
    exposures.collect()
}

/// The command that shows the policies of a workload.
pub(crate) fn explain_command(cluster: &Cluster<'_>, member: &Member<'_>) -> String {
    let (input, workload) = (cluster.input, member.short_name());
    command(
        Subcommand::Explain,
        &[&workload, "-n", &member.id.namespace],
        &[&input.store_flags, &input.object_flags(None)],
    )
}

/// The namespaces for which a person has chosen scopes.
fn chosen_scopes<'a>(cluster: &Cluster<'a>) -> BTreeMap<&'a str, Scopes> {
    let resources = cluster.input.context.resources;
    let wide = || resources.iter().filter(|object| is_for_all_pods(object));
    let namespaces = wide().filter_map(|object| object.metadata().namespace.as_deref());
    let goals = namespaces.map(|name| (name, Protection::of(name, wide()).goals()));
    goals.filter(|(_, scopes)| scopes.are_chosen).collect()
}

/// Whether no stranger can connect to any pod of a policy.
pub(crate) fn are_protected(cluster: &Cluster<'_>, policy: &Policy) -> bool {
    let mut probes = Probes::new(cluster);
    let postures = cluster.subjects(policy).map(|(_, pod)| probes.posture(Direction::Ingress, pod));
    postures.min() == Some(Posture::Protected)
}

/// The flags with which `promote` and `derive` close a direction.
const fn direction_flags(direction: Direction) -> &'static [&'static str] {
    match direction {
        Direction::Ingress => &[],
        Direction::Egress => &["--direction", "egress"],
    }
}

fn count(postures: impl Iterator<Item = Posture>) -> Counts {
    let mut counts = Counts::default();
    for posture in postures {
        if posture == Posture::Unknown {
            *counts.unknown.get_or_insert(0) += 1;
        }
        match posture {
            Posture::Protected => counts.protected += 1,
            Posture::Monitored => counts.monitored += 1,
            Posture::Open | Posture::Unknown | Posture::HostNetwork => counts.open += 1,
        }
    }
    counts
}

fn next_step(
    cluster: &Cluster<'_>,
    running: &Running<'_>,
    questions: &BTreeMap<ResourceKey, usize>,
    member: &Member<'_>,
    (direction, posture): (Direction, Posture),
) -> Option<NextStep> {
    if matches!(posture, Posture::Protected | Posture::HostNetwork) {
        return None;
    }
    let (input, side) = (cluster.input, direction.name());
    let (workload, namespace) = (member.short_name(), &*member.id.namespace);
    let resources = member.resources.iter().filter(|resource| {
        resource.direction() == Some(render::direction(direction)) && !resource.is_ignored()
    });
    let resource: Option<&&Resource> = resources.max_by_key(|resource| resource.mode().is_some());
    let stored = |verb, more: &[&str]| {
        let words = [&[&workload, "-n", namespace, "--direction", side], more].concat();
        // Without the objects, the preflight of protect mode would leave out some of its checks.
        let state = if more.contains(&"--protect") {
            input.object_flags(Some("--cluster-state"))
        } else {
            Vec::new()
        };
        command(verb, &words, &[&input.store_flags, &state])
    };
    let is_selected = || {
        cluster.reach.policies_of(direction, &member.pods[0]).any(|policy| {
            policy.tier.isolates() || (posture == Posture::Unknown && policy.object.is_release())
        })
    };
    let is_open_by_policies = match resource.map(|found| found.mode()) {
        Some(Some(Mode::Protect)) | None => is_selected(),
        Some(Some(Mode::Monitor) | None) => false,
    };
    if !is_open_by_policies
        && let Some(step) = running.next_step(member, direction, resource.copied())
    {
        return Some(step);
    }
    let undecided = resource.and_then(|object| questions.get(&object.key())).copied().unwrap_or(0);
    let (rank, reason, command) = match resource.map(|found| (found.mode(), found)) {
        Some((_, policy)) if policy.suspension().is_some() => {
            (0, format!("{side} is suspended"), stored(Subcommand::Promote, &["--resume"]))
        }
        Some((Some(Mode::Monitor), _)) => match undecided {
            0 => (
                0,
                format!("{side} is monitored without violations"),
                stored(Subcommand::Promote, &["--protect"]),
            ),
            count => (
                2,
                format!("{side} has {}", pluralize(count, "undecided connection")),
                stored(Subcommand::Diff, &[]),
            ),
        },
        Some((None, _)) => match undecided {
            0 => (
                1,
                format!("{side} has a proposal that covers its traffic"),
                running.promotion(namespace, direction_flags(direction)),
            ),
            count => {
                let items = pluralize(count, "uncovered connection");
                (3, format!("{side} has a proposal with {items}"), stored(Subcommand::Diff, &[]))
            }
        },
        Some((Some(Mode::Protect), _)) | None if is_open_by_policies => {
            let command = explain_command(cluster, member);
            let verb = if posture == Posture::Unknown { "may leave" } else { "leave" };
            (WITHOUT_PROPOSAL + 1, format!("{side} has policies that {verb} it open"), command)
        }
        Some((Some(Mode::Protect), _)) | None => {
            let mut flags = input.object_flags(Some("-f"));
            let has_files = !flags.is_empty();
            if !has_files {
                flags.clone_from(&input.store_flags);
            } else if cluster.index.enforcer(None, Backend::Kubernetes) == Enforcer::Unknown {
                let enforcer = if cluster.index.is_for_cilium() { "cilium" } else { "other" };
                flags.extend(["--enforcer", enforcer].map(str::to_owned));
            }
            flags.extend(direction_flags(direction).iter().copied().map(str::to_owned));
            // Without this flag, all namespaces of the files get policies, and none of the system.
            let is_one_of_several = has_files && cluster.namespaces().nth(1).is_some();
            if is_one_of_several || namespace.starts_with("kube-") {
                flags.extend(["--namespaces", namespace].map(str::to_owned));
            }
            let command = command(Subcommand::Derive, &["-n", namespace], &[&flags]);
            (WITHOUT_PROPOSAL, format!("{side} has no policy"), command)
        }
    };
    Some(NextStep { workload, reason, command, rank })
}
