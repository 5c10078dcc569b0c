//! Where each namespace stands on its way to protect mode, and what its next step is.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use k8s_openapi::jiff::Timestamp;
use netenf_analysis::preflight::Requirements;
use netenf_analysis::recorded_traffic::{GapCause, RecordedTraffic};
use netenf_api::{Backend, Mode};
use netenf_learn::ClusterLookup as _;
use netenf_objects::Index;
use netenf_policy::Labels;
use netenf_proposals::lifecycle::{Resource, ResourceKey};
use netenf_proposals::protection::{Phase, PodState, Scope, Scopes};
use netenf_proposals::text::format_duration;

use super::{Closing, is_system_namespace, missing_time, objects_of, refuse_dns_namespace};
use crate::promote::PromoteRequest;
use crate::store_view::StoreView;
use crate::table::{Connection, ConnectionStatus, Entry, Evaluation, Table};
use crate::{default_deny, new_policy};

/// All namespaces of a store, with one evaluation of their traffic.
#[derive(Debug)]
pub struct Namespaces {
    statuses: Vec<NamespaceStatus>,
    table: Table,
    undecided: BTreeMap<String, Vec<Connection>>,
    /// The proposals and policies whose denials need a decision.
    deciding: BTreeSet<ResourceKey>,
}

/// One line of the list of namespaces.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NamespaceStatus {
    /// The name of the namespace.
    pub name: String,
    /// How far it is.
    pub state: NamespaceState,
    /// The scopes that a person has chosen for it.
    pub scopes: Option<Scopes>,
    /// The number of connections that are or would be blocked, and that nobody has decided.
    /// It is unknown instead of zero if the table of connections cannot be read.
    pub undecided: Option<usize>,
    /// The number of pods that our policies do not isolate in each direction. A workload counts as
    /// one pod if the objects have no pods, and without any objects the number is unknown.
    pub open_pods: Option<usize>,
    /// The step that leads on; `None` if there is none for the namespace as a whole.
    pub step: Option<NamespaceStep>,
}

/// How far a namespace is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum NamespaceState {
    /// Some of its workloads have no policy.
    Open,
    /// It was not watched long enough for protect mode.
    Monitoring {
        /// The seconds of traffic that are missing.
        missing_time: i64,
        /// When the agent will have them; `None` in a folder.
        until: Option<Timestamp>,
    },
    /// It was watched long enough for the preflight.
    Ready,
    /// It is protected until this time, which the agent sets.
    Trial(Option<Timestamp>),
    /// Some of its policies are in protect mode, and other workloads are open.
    PartlyProtected {
        /// Whether the others were not watched long enough for protect mode.
        needs_time: bool,
    },
    /// It is protected without a time limit.
    Protected,
    /// Some of its policies are suspended.
    Suspended,
    /// The user may not read its policies.
    Forbidden,
}

/// A change of a whole namespace.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NamespaceStep {
    /// `promote namespace/NAME`
    Monitor,
    /// `promote namespace/NAME --protect`
    Protect,
    /// `confirm namespace/NAME`
    Confirm,
    /// `demote namespace/NAME --suspend`
    Suspend,
    /// `promote namespace/NAME --resume`
    Resume,
}

/// The first full minute that is more than `seconds` after `now`. With seconds, each command would
/// name another time.
pub fn minute_after(now: Timestamp, seconds: i64) -> Timestamp {
    let minute = now.as_second().saturating_add(seconds) / 60 + 1;
    Timestamp::from_second(minute.saturating_mul(60)).unwrap_or(Timestamp::MAX)
}

impl Namespaces {
    /// Evaluates the namespaces that have a workload, a proposal or a policy, or `only` one of them.
    pub fn new(
        store: &impl StoreView,
        traffic: &RecordedTraffic,
        requirements: &Requirements,
        only: Option<&str>,
    ) -> Self {
        let stored = store.objects().iter().map(|stored| stored.object.key().namespace);
        let running = traffic.index.top_workloads().map(|workload| workload.namespace.to_string());
        let mut names: BTreeSet<String> = stored.chain(running).collect();
        names.retain(|name| only.is_none_or(|only| only == name));
        let mut statuses: Vec<_> =
            names.iter().map(|name| status(store, traffic, requirements, name)).collect();

        // The preflight also asks about the pods that only the default-deny will close.
        let mut closing = default_deny::expected(store, &traffic.index);
        closing.retain(|policy| {
            let namespace = policy.key().namespace;
            statuses.iter().any(|status| {
                status.name == namespace && status.step == Some(NamespaceStep::Protect)
            })
        });
        let own = names.iter().flat_map(|name| objects_of(store, name));
        let mut all: Vec<&Resource> = own.map(|stored| &stored.object).chain(&closing).collect();
        all.extend(names.iter().flat_map(|name| default_deny::in_protect_mode(store, name)));
        let table = Evaluation::new(&all, store.objects(), traffic).table;
        let default_denies = names.iter().flat_map(|name| default_deny::stored(store, name));
        let keys = all.into_iter().chain(default_denies.map(|stored| &stored.object));
        let deciding: BTreeSet<_> =
            keys.map(Resource::key).flat_map(|key| [key.counterpart(), key]).collect();
        let undecided = table.undecided_by_namespace(|entry| deciding.contains(&entry.object));
        for status in &mut statuses {
            let mut gaps = traffic.table_gaps.get(&status.name).into_iter().flatten();
            let is_unread = gaps.any(|gap| matches!(gap.cause, GapCause::Unreadable(_)));
            let count = undecided.get(&status.name).map_or(0, Vec::len);
            status.undecided = (count > 0 || !is_unread).then_some(count);
        }
        Self { statuses, table, undecided, deciding }
    }

    /// The namespaces, sorted by name.
    pub fn statuses(&self) -> &[NamespaceStatus] {
        &self.statuses
    }

    /// The connections from and to a namespace, the undecided ones first. `store` and `traffic` are
    /// those of [`Self::new`].
    pub fn connections(
        &self,
        store: &impl StoreView,
        traffic: &RecordedTraffic,
        namespace: &str,
    ) -> Vec<ConnectionStatus> {
        let undecided = self.undecided.get(namespace).into_iter().flatten();
        let denies = |entry: &Entry| self.deciding.contains(&entry.object);
        let others = self.table.decided(namespace, store.objects_in(namespace), traffic, denies);
        undecided.map(ConnectionStatus::undecided).chain(others).collect()
    }
}

impl NamespaceStatus {
    /// The line of a namespace that the user may not read.
    pub fn forbidden(name: &str) -> Self {
        let (name, state) = (name.to_owned(), NamespaceState::Forbidden);
        Self { name, state, scopes: None, undecided: None, open_pods: None, step: None }
    }

    /// What the user does next, in a word: `decide`, `wait`, or the name of the step.
    pub fn next(&self) -> Option<&'static str> {
        if self.step != Some(NamespaceStep::Monitor) && self.undecided > Some(0) {
            Some("decide")
        } else if matches!(
            self.state,
            NamespaceState::Monitoring { .. }
                | NamespaceState::PartlyProtected { needs_time: true }
        ) {
            Some("wait")
        } else {
            self.step.map(NamespaceStep::name)
        }
    }
}

impl NamespaceState {
    /// The state in one word.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Open => "open",
            Self::Monitoring { .. } => "monitoring",
            Self::Ready => "ready",
            Self::Trial(_) => "trial",
            Self::PartlyProtected { .. } => "partly-protected",
            Self::Protected => "protected",
            Self::Suspended => "suspended",
            Self::Forbidden => "forbidden",
        }
    }

    /// When the state ends, if that is known.
    pub const fn until(self) -> Option<Timestamp> {
        match self {
            Self::Monitoring { until, .. } | Self::Trial(until) => until,
            Self::Open
            | Self::Ready
            | Self::PartlyProtected { .. }
            | Self::Protected
            | Self::Suspended
            | Self::Forbidden => None,
        }
    }

    /// The name, and how long the state lasts from `now`.
    pub fn describe(self, now: Timestamp) -> String {
        match self {
            Self::Monitoring { until: Some(time), .. } => {
                format!("monitoring until {}", time.strftime("%b %-d %H:%M UTC"))
            }
            Self::Monitoring { missing_time, until: None } => {
                format!("monitoring, needs {} more", format_duration(missing_time))
            }
            Self::Trial(Some(end)) => {
                let left = (end.as_second() - now.as_second()).max(0);
                format!("trial, {} left", format_duration(left))
            }
            Self::Open
            | Self::Ready
            | Self::Trial(None)
            | Self::PartlyProtected { .. }
            | Self::Protected
            | Self::Suspended
            | Self::Forbidden => self.name().to_owned(),
        }
    }
}

impl NamespaceStep {
    /// The step in one word.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Monitor => "monitor",
            Self::Protect => "protect",
            Self::Confirm => "confirm",
            Self::Suspend => "suspend",
            Self::Resume => "resume",
        }
    }
}

/// The status without the number of undecided connections.
fn status(
    store: &impl StoreView,
    traffic: &RecordedTraffic,
    requirements: &Requirements,
    namespace: &str,
) -> NamespaceStatus {
    let protection = store.protection(namespace);
    let objects: Vec<_> =
        objects_of(store, namespace).iter().map(|stored| &stored.object).collect();
    let monitors = objects.iter().any(|object| object.mode() == Some(Mode::Monitor));
    let step = if lacks_policies(store, traffic, namespace) {
        Some(NamespaceStep::Monitor)
    } else {
        (monitors || protection.has_pods_left_open()).then_some(NamespaceStep::Protect)
    };
    let missing_time = if step == Some(NamespaceStep::Protect) {
        missing_time(store, traffic, &objects, requirements)
    } else {
        0
    };

    let (state, step) = match protection.phase() {
        Phase::Suspended => (NamespaceState::Suspended, Some(NamespaceStep::Resume)),
        Phase::Trial(end) => (NamespaceState::Trial(end), Some(NamespaceStep::Confirm)),
        // Without a default-deny, a workload that has no proposal yet is open.
        Phase::Protected if step.is_none() || protection.closes_new_pods() => {
            (NamespaceState::Protected, step)
        }
        Phase::Protected | Phase::PartlyProtected => {
            (NamespaceState::PartlyProtected { needs_time: missing_time > 0 }, step)
        }
        Phase::Learning | Phase::Monitoring | Phase::Demoted => {
            let until = store.is_cluster().then(|| minute_after(store.now().0, missing_time));
            let state = if step != Some(NamespaceStep::Protect) {
                NamespaceState::Open
            } else if missing_time > 0 {
                NamespaceState::Monitoring { missing_time, until }
            } else {
                NamespaceState::Ready
            };
            (state, step)
        }
    };

    // A person who has begun to monitor netenf's own namespace gets the further steps.
    let is_offered = match step {
        Some(NamespaceStep::Monitor) => !is_system_namespace(&traffic.index, namespace),
        Some(NamespaceStep::Protect) => refuse_dns_namespace(&traffic.index, namespace).is_ok(),
        Some(NamespaceStep::Confirm | NamespaceStep::Suspend | NamespaceStep::Resume) | None => {
            true
        }
    };
    NamespaceStatus {
        name: namespace.to_owned(),
        state,
        scopes: Some(protection.goals()).filter(|goals| goals.are_chosen),
        undecided: None,
        open_pods: count_open_pods(store, &traffic.index, namespace),
        step: step.filter(|_| is_offered),
    }
}

/// Whether protecting the namespace would demand monitor mode first.
fn lacks_policies(store: &impl StoreView, traffic: &RecordedTraffic, namespace: &str) -> bool {
    let mut stored = objects_of(store, namespace);
    let protection = store.protection(namespace);
    let has_open_proposal = stored
        .iter()
        .any(|stored| stored.object.as_proposal().is_some() && protection.is_open(&stored.object));
    let has_workloads = traffic.index.workload_labels(&namespace.into()).next().is_some();
    let request = PromoteRequest { skips_default_deny: true, ..PromoteRequest::default() };
    has_open_proposal
        || (has_workloads
            && Closing::new(store, namespace, &request, traffic, protection.goals(), &mut stored)
                .is_err())
}

fn count_open_pods(store: &impl StoreView, index: &Index, namespace: &str) -> Option<usize> {
    let name = Arc::from(namespace);
    let mut pods: Vec<_> = index.pod_labels(&name).collect();
    if pods.is_empty() {
        let workloads = index.workload_labels(&name);
        pods.extend(workloads.map(|(workload, labels)| (workload.clone(), labels)));
    }
    if pods.is_empty() {
        return None;
    }

    let protection = store.protection(namespace);
    let goals = protection.goals();
    let backend = store.objects_in(namespace).next().map_or(Backend::Kubernetes, Resource::backend);
    let is_open = |labels: &Labels| {
        let directions = new_policy::directions(backend).iter();
        // A direction that a person leaves open is no unfinished work.
        let mut wanted = directions.filter(|direction| goals.of(**direction) != Scope::Open);
        wanted.any(|direction| matches!(protection.state(labels, *direction), PodState::Open(_)))
    };
    let open =
        pods.iter().filter(|(owner, labels)| index.is_host_network(owner) || is_open(labels));
    Some(open.count())
}
