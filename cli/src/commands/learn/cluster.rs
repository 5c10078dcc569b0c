//! Shows what the agent learns. It learns all the time, so this changes nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::time::Instant;

use netenf_analysis::endpoint::parse_workload;
use netenf_api::Direction;
use netenf_client::{Connection, WatchEvent};
use netenf_learn::{Limits, PeerType, Workload};
use netenf_proposals::advice;
use netenf_proposals::text::{Advice, Command, Subcommand};
use netenf_store::{Resource, ResourceKey};
use netenf_workflow::UncoveredConnections;
use netenf_workspace::session::{LearnTotals, Session};

use super::hints::report_missing_names;
use super::{Args, ExternalName, Format, PeerScopeName, SubjectsName, report_totals};
use crate::args::GlobalArgs;
use crate::clock;
use crate::error::{CommandError, Exit};
use crate::output::{self, escaped, pluralize, print, report, report_advice};
use crate::wiring::agent_status::AgentStatus;
use crate::wiring::interrupt::Interrupt;
use crate::wiring::learning_window::LearningWindow;
use crate::wiring::watch::watch_and_report;

/// The proposals and policies of the selected workloads.
struct Learned<'a> {
    args: &'a Args,
    global: &'a GlobalArgs,
    /// Empty for all.
    workloads: Vec<Workload>,
    objects: BTreeMap<ResourceKey, Resource>,
}

pub(super) fn run(
    mut global: GlobalArgs,
    cluster: &Connection,
    args: &Args,
) -> Result<Exit, CommandError> {
    reject_recording_flags(args)?;
    let workloads = select_workloads(&mut global, &args.workloads)?;
    let mut agent = AgentStatus::read(&global, cluster)?;
    if let Some(error) = agent.absence() {
        return Err(CommandError::from(error.clone())
            .with_hint("to learn from a recording, give --input-file FILE"));
    }
    let mut learned = Learned { args, global: &global, workloads, objects: BTreeMap::new() };
    if args.watch || args.duration.is_some() {
        agent.lines().iter().take(1).for_each(|source| report(&escaped(source)));
        learned.follow()?;
        agent = AgentStatus::read(&global, cluster)?;
    } else {
        let session = Session::open_namespace(&global.workspace())?;
        learned.replace(session.listing().objects.iter().map(|it| it.object.clone()))?;
    }
    learned.summarize(&agent)?;
    Ok(if agent.absence().is_some() { Exit::Failed } else { Exit::Done })
}

/// The agent has its own settings, so these flags would have no effect.
pub(super) fn reject_recording_flags(args: &Args) -> Result<(), CommandError> {
    let flags = [
        ("--exclude-namespace", !args.exclude_namespace.is_empty()),
        ("--exclude-workload", !args.exclude_workload.is_empty()),
        ("--subjects", args.subjects != SubjectsName::Standard),
        ("--external", args.external != ExternalName::Uncovered),
        ("--peer-scope", args.peer_scope != PeerScopeName::Workload),
        ("--max-peers", args.max_peers != Limits::default().peers),
        ("--max-ports", args.max_ports != Limits::default().ports),
        ("--ambient-probe-prefix", args.ambient_probe_prefix != 128),
        ("--since", args.since.is_some()),
        ("--until", args.until.is_some()),
        ("--fresh", args.fresh),
    ];
    let given =
        flags.into_iter().chain(args.recording.given_flags()).find(|(_, is_given)| *is_given);
    let Some((flag, _)) = given else { return Ok(()) };
    Err(CommandError::usage(format!("learn {flag} needs a recording"))
        .with_hint("give --input-file FILE or --from-cluster; the values of the Helm chart set how the agent learns"))
}

/// Parses the workloads, and selects the namespace that holds them.
fn select_workloads(
    global: &mut GlobalArgs,
    names: &[String],
) -> Result<Vec<Workload>, CommandError> {
    let parse = |name: &String| parse_workload(name, global.selected_namespace());
    let workloads = names.iter().map(parse).collect::<Result<Vec<_>, _>>()?;
    let namespaces: BTreeSet<&str> = workloads.iter().map(|it| &*it.namespace).collect();
    if let Some(first) = namespaces.first() {
        global.namespace = Some((*first).to_owned());
        global.all_namespaces |= namespaces.len() > 1;
    }
    Ok(workloads)
}

// === impl Learned ===

impl Learned<'_> {
    /// Applies changes until the time is up or the user interrupts.
    fn follow(&mut self) -> Result<(), CommandError> {
        let (interrupt, start, limit) = (Interrupt::catch()?, Instant::now(), self.args.duration);
        let length = limit.map_or_default(|it| format!(" for {}", clock::format_duration(it)));
        report(&format!("watching what the agent learns{length}; Ctrl-C prints the summary"));
        watch_and_report(self.global, |event| {
            self.apply(event)?;
            let is_due = limit.is_some_and(|it| start.elapsed().as_secs() >= it.unsigned_abs());
            Ok(if is_due || interrupt.is_caught() {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            })
        })
    }

    fn apply(&mut self, event: WatchEvent) -> Result<(), CommandError> {
        match event {
            WatchEvent::Listed(listing) => {
                self.replace(listing.objects.into_iter().map(|it| it.object))?;
            }
            WatchEvent::Changed(stored) => {
                let before = self.objects.remove(&stored.object.key());
                self.insert(stored.object, before.as_ref())?;
            }
            WatchEvent::Deleted(key) => drop(self.objects.remove(&key)),
            WatchEvent::Interrupted { .. } | WatchEvent::Idle => {}
        }
        Ok(())
    }

    fn replace(&mut self, objects: impl Iterator<Item = Resource>) -> Result<(), CommandError> {
        let known = std::mem::take(&mut self.objects);
        for object in objects {
            let before = known.get(&object.key());
            self.insert(object, before)?;
        }
        Ok(())
    }

    /// Keeps a selected object. Prints a proposal unless only its counts of connections changed.
    fn insert(&mut self, object: Resource, before: Option<&Resource>) -> Result<(), CommandError> {
        if !self.is_selected(&object) {
            return Ok(());
        }
        // A new proposal gets its status with a second write.
        let is_changed = size(&object) != before.map_or_default(size);
        if is_changed && object.as_proposal().is_some() && self.args.output.is_none() {
            let name = output::policy_name(&object.key(), self.global.is_all_namespaces());
            let (rules, uncovered) = size(&object);
            print(&format!(
                "{name} proposed: {}, {uncovered} uncovered\n",
                pluralize(rules, "rule")
            ))?;
        }
        self.objects.insert(object.key(), object);
        Ok(())
    }

    fn is_selected(&self, object: &Resource) -> bool {
        let namespace = object.key().namespace;
        let workload = object
            .target_ref()
            .map(|target| Workload::new(&*namespace, target.workload_kind(), &*target.name));
        self.global.selected_namespace().is_none_or(|selected| selected == namespace)
            && (self.workloads.is_empty()
                || workload.is_some_and(|it| self.workloads.contains(&it)))
    }

    fn summarize(&self, agent: &AgentStatus) -> Result<(), CommandError> {
        let proposals = || self.objects.values().filter(|object| object.as_proposal().is_some());
        let name =
            |it: &Resource| output::object_name(&it.key(), self.global.is_all_namespaces()) + "\n";
        print(&match self.args.output {
            Some(Format::Json) => output::json(&agent.flows)?,
            Some(Format::Yaml) => output::yaml_documents(proposals().cloned())?,
            Some(Format::Name) => proposals().map(name).collect(),
            None => String::new(),
        })?;
        report(&escaped(&agent.lines().join("\n")));
        report(&LearningWindow::of(self.objects.values()).line(self.global.selected_namespace()));
        agent.report_missing();
        let count = proposals().count();
        let uncovered = UncoveredConnections::of(proposals()).count();
        let totals =
            LearnTotals { proposals: count, policies: self.objects.len() - count, uncovered };
        let outcomes = agent.flows.as_ref().and_then(|flows| flows.outcomes.as_ref());
        let has_uncovered = outcomes.is_some_and(|outcomes| outcomes.uncovered > 0);
        report_totals(
            totals,
            has_uncovered.then_some(
                "above are counted for the whole cluster, and are in none of these proposals",
            ),
        );
        let egress =
            self.objects.values().filter(|object| object.direction() == Some(Direction::Egress));
        let servers = egress
            .flat_map(Resource::uncovered)
            .filter(|item| !item.accepted)
            .map(|item| &item.peer);
        let unnamed = servers.filter(|peer| {
            PeerType::from(&peer.kind) == PeerType::External && peer.names.is_empty()
        });
        let unnamed: BTreeSet<_> = unnamed.filter_map(|peer| peer.address.as_ref()).collect();
        let dns_proxy = Subcommand::Promote.with(["namespace/NAME", "--dns-proxy"]);
        report_missing_names(unnamed.len(), agent.extended_support(), advice![dns_proxy]);
        report_advice(advice!["hint: ", self.next_step(count)]);
        Ok(())
    }

    fn next_step(&self, proposals: usize) -> Advice {
        let namespace = self.global.selected_namespace();
        let scope = |command: Command| match namespace {
            Some(name) => command.in_namespace(name),
            None => command.in_all_namespaces(),
        };
        if proposals > 0 {
            return advice![
                "the agent keeps learning; review the proposals with ",
                scope(Subcommand::Review.into())
            ];
        }
        if !self.objects.is_empty() {
            return advice![
                "everything is promoted; see new traffic with ",
                scope(Subcommand::Violations.into())
            ];
        }
        let place = namespace.map_or_default(|name| format!(" in namespace {name} (-A shows all)"));
        advice![
            format!("nothing is proposed yet{place}; see the traffic with "),
            scope(Subcommand::Flows.with(["--group"]))
        ]
    }
}

/// The number of rules and of uncovered items.
fn size(object: &Resource) -> (usize, usize) {
    let rules = object.evidence().iter().filter(|rule| !rule.refused).count();
    (rules, object.uncovered().iter().filter(|item| !item.accepted).count())
}
