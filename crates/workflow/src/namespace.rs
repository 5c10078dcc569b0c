//! Monitors, protects and confirms a namespace: its boundary, each of its workloads, or some of them.
//!
//! All targets take the same steps. Each doubtful connection needs a decision, and a failed check stops
//! the step.

use std::collections::{BTreeMap, BTreeSet};

use netenf_analysis::coverage::NamespaceCoverage;
use netenf_analysis::preflight::{Check, CheckName, Requirements};
use netenf_analysis::recorded_traffic::request::Request;
use netenf_analysis::recorded_traffic::{RecordedTraffic, Release};
use netenf_api::Mode;
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::Index;
use netenf_proposals::advice;
use netenf_proposals::lifecycle::{self, Resource, ResourceKey, Stored};
use netenf_proposals::protection::{Phase, Scopes};
use netenf_proposals::text::Subcommand;

use crate::boundary;
use crate::default_deny::{self, is_default_deny};
use crate::message::RequestError;
use crate::new_policy::DIRECTIONS;
use crate::plan::Plan;
use crate::promote::PromoteRequest;
use crate::store_view::StoreView;
use crate::table::{Connection, Entry, Evaluation};
use crate::target::Target;

mod boundary_checks;
mod closing;
mod confirming;
mod dns_proxy;
pub(crate) mod folder_checks;
mod future_targets;
mod missing_policy;
mod monitoring;
mod open_workloads;
mod other_ends;
mod preflight;
mod protecting;
mod release;
mod release_report;
mod resuming;
mod scope;
mod status;
mod summary;
mod wanted_services;

use closing::Closing;
pub use confirming::confirm;
pub use dns_proxy::{UnnamedServers, turn_on_dns_proxy};
pub use future_targets::allow_future_targets;
use missing_policy::MissingPolicies;
pub use monitoring::monitor;
pub use preflight::check_before_force;
pub use protecting::protect;
pub use release_report::ReleaseReport;
pub use resuming::resume;
use scope::Choice;
pub use status::{NamespaceState, NamespaceStatus, NamespaceStep, Namespaces, minute_after};
pub use wanted_services::{ask_for_services, missing_services, service_named};

/// How long a trial lasts on a cluster by default, in seconds.
pub const DEFAULT_TRIAL: i64 = 600;

/// The name that the chart gives all of its pods in a label.
const CHART_NAME: &str = "network-enforcer";

/// The plan of each namespace, or why it has none.
pub type NamespacePlans<E> = BTreeMap<String, Result<NamespacePlan, E>>;

/// The changes to a namespace, and what stands in their way.
#[derive(Debug, Default)]
pub struct NamespacePlan {
    /// The changes and the checks. Nothing is protected or confirmed while a check fails.
    pub plan: Plan,
    /// The connections that are or would be blocked, and that nobody has decided.
    pub undecided: Vec<Connection>,
    /// Whether some of its policies wait for protect mode, after a step to monitor mode.
    pub is_monitoring: bool,
    /// The connections that protect mode will ask about, after a step to monitor mode.
    pub later_questions: Vec<Connection>,
    /// The requests of a release that other namespaces have not answered.
    pub waiting: Vec<Request>,
    /// The seconds of traffic that are missing before all policies may protect.
    pub missing_time: i64,
    /// The workloads for which Cilium's DNS proxy would show the names of outside servers.
    pub unnamed_servers: Vec<UnnamedServers>,
    /// The scrapers and ingress controllers that could not reach a future target.
    pub discovering: Vec<Workload>,
    /// Whether it is only about what is new in a release.
    pub is_release: bool,
    /// What the check of a release leaves open. Nothing is written while it has unaccepted kinds.
    pub release: ReleaseReport,
    /// What the chosen scopes close, and what stays open, as lines for people.
    pub summary: Vec<String>,
    /// Whether it takes the namespace back to its boundary, which needs no further step.
    pub goes_back: bool,
    /// Whether it is for single workloads, and no boundary of their namespace has left monitor mode.
    pub has_only_monitored_boundary: bool,
    /// Whether it is ready, but changes only together with another namespace that is not.
    pub is_held_back: bool,
}

impl NamespacePlan {
    /// Whether a connection is undecided at either end, or a check fails.
    fn would_block(&self) -> bool {
        !self.undecided.is_empty()
            || !self.waiting.is_empty()
            || self.plan.failed_checks().next().is_some()
    }

    /// Whether the undecided connections stand for this check of the policy with `key`.
    pub fn is_about_undecided(&self, key: &ResourceKey, check: &Check) -> bool {
        matches!(
            check.name,
            CheckName::Uncovered
                | CheckName::Traffic
                | CheckName::Declared
                | CheckName::Unknown
                | CheckName::Addresses
        ) && self.undecided.iter().any(|connection| connection.is_denied_by(key))
    }

    /// Whether a person has to answer something before it may be written.
    pub fn is_refused(&self) -> bool {
        self.would_block() || self.is_held_back || !self.release.unaccepted_kinds.is_empty()
    }
}

impl From<Plan> for NamespacePlan {
    fn from(plan: Plan) -> Self {
        Self { plan, ..Self::default() }
    }
}

/// What the chosen scopes of a namespace close, and what stays open, as lines for people.
pub fn describe_scopes(store: &impl StoreView, namespace: &str) -> Vec<String> {
    boundary::describe(namespace, &store.objects_in(namespace).collect::<Vec<_>>())
}

/// The connections that the proposals and policies of a namespace block or would block, and that
/// nobody has decided.
pub fn undecided_in_namespace(
    store: &impl StoreView,
    namespace: &str,
    traffic: &RecordedTraffic,
) -> Vec<Connection> {
    let all: Vec<_> = objects_of(store, namespace).iter().map(|stored| &stored.object).collect();
    Evaluation::new(&all, store.objects(), traffic).table.undecided(is_among(
        store,
        Target::whole(namespace),
        &all,
    ))
}

/// Gives the new workloads of a release their policies, unless a new connection is undecided. It
/// changes no mode.
pub fn prepare_release(
    store: &impl StoreView,
    request: &PromoteRequest,
    traffic: &RecordedTraffic,
    release: &Release,
) -> Result<NamespacePlan, RequestError> {
    refuse_dns_namespace(&traffic.index, &release.namespace)?;
    if store.phase(&release.namespace) == Phase::Learning {
        let command = Target::whole(&release.namespace).command(Subcommand::Promote);
        return Err(RequestError::new(
            format!("namespace {} has no policy to check the release with", release.namespace),
            advice!["run ", request.with_objects(command), " first"],
        ));
    }
    release::require_namespace(release)?;
    if request.scope.is_some() || request.direction.is_some() {
        Choice::new(store, &release.namespace, request, traffic)?.require_unchanged()?;
    }
    release::prepare(store, request, traffic, release)
}

/// The proposals and policies that the namespace's steps are about, without its default-denies.
fn objects_of<'a>(store: &'a impl StoreView, namespace: &str) -> Vec<&'a Stored> {
    objects_for(store, namespace, store.protection(namespace).goals())
}

/// The same for other `scopes` than it has chosen so far.
fn objects_for<'a>(store: &'a impl StoreView, namespace: &str, scopes: Scopes) -> Vec<&'a Stored> {
    let is_selected = |stored: &&Stored| {
        let object = &stored.object;
        !is_default_deny(object)
            && !object.is_ignored()
            && !store.is_replaced(object)
            && scopes.includes(object)
    };
    store.stored_in(namespace).iter().filter(is_selected).collect()
}

/// The selected proposals and policies of single workloads. Fails if there are none.
fn selected_workloads<'a>(
    store: &'a impl StoreView,
    target: Target<'_>,
) -> Result<Vec<&'a Stored>, RequestError> {
    let is_leftover = |object: &Resource| {
        let policy = store.find(&object.key().counterpart());
        let both = object.as_proposal().zip(policy.and_then(|stored| stored.object.as_policy()));
        both.is_some_and(|(proposal, policy)| lifecycle::is_leftover(proposal, policy))
    };
    let mut selected = target.stored(store);
    selected.retain(|Stored { object, .. }| {
        !is_default_deny(object) && !boundary::is_member(object) && !is_leftover(object)
    });
    if selected.is_empty() {
        let command = Target::whole(target.namespace).command(Subcommand::Promote);
        return Err(RequestError::new(
            format!("the selected policies belong to all of {}", target.namespace),
            advice!["they are promoted by ", command],
        ));
    }
    Ok(selected)
}

/// `objects`, and if a boundary is among them, all others of its namespace. A boundary learns nothing,
/// so only these show what was watched.
fn with_workloads<'a>(store: &'a impl StoreView, objects: &[&'a Resource]) -> Vec<&'a Resource> {
    let boundary = objects.iter().find(|object| boundary::is_member(object));
    let others = boundary.map(|boundary| store.objects_in(&boundary.key().namespace).collect());
    [objects.to_vec(), others.unwrap_or_default()].concat()
}

fn coverage_of(store: &impl StoreView, objects: &[&Resource]) -> NamespaceCoverage {
    NamespaceCoverage::new(&with_workloads(store, objects))
}

/// Whether an entry is of one of `objects`, or of the proposal that it replaces. A whole namespace also
/// has those of its default-deny, and what its boundary has dropped: the other scope has not seen that.
fn is_among<S: StoreView>(
    store: &S,
    target: Target<'_>,
    objects: &[&Resource],
) -> impl Fn(&Entry) -> bool + use<S> {
    let mut keys: BTreeSet<_> = objects.iter().copied().map(Resource::key).collect();
    let mut boundaries = Vec::new();
    if target.is_whole() {
        let closing = default_deny::stored(store, target.namespace);
        keys.extend(closing.iter().map(|stored| stored.object.key()));
        boundaries.extend(DIRECTIONS.map(|direction| boundary::key(target.namespace, direction)));
    }

    // A boundary gets no rule for a dropped call, and does not list it, since it was not its drop.
    let bounded = objects.iter().filter(|object| {
        let stored_mode = store.find(&object.key()).and_then(|stored| stored.object.mode());
        target.is_whole() && stored_mode != Some(Mode::Protect) && boundary::is_member(object)
    });
    let directions: BTreeSet<_> = bounded.map(|member| member.direction()).collect();
    let of_bounded_directions = store
        .objects_in(target.namespace)
        .filter(|object| directions.contains(&object.direction()));
    let of_bounded_directions: BTreeSet<_> = of_bounded_directions.map(Resource::key).collect();

    move |entry| {
        let crosses = entry.item.peer.namespace.as_ref() != Some(&entry.object.namespace);
        keys.contains(&entry.object)
            || (entry.was_dropped && crosses && of_bounded_directions.contains(&entry.object))
            || keys.contains(&entry.object.counterpart())
            || (entry.was_dropped && boundaries.contains(&entry.object))
    }
}

/// Whether the namespace is one that a promotion of many namespaces leaves out: that of the DNS, or
/// one in which only netenf runs.
pub fn is_system_namespace(index: &Index, namespace: &str) -> bool {
    let name = namespace.into();
    let workloads = index.workload_labels(&name);
    let mut lasting = workloads.filter(|(workload, _)| !workload.is_short_lived()).peekable();
    let is_own = lasting.peek().is_some()
        && lasting.all(|(_, labels)| labels.value("app.kubernetes.io/name") == Some(CHART_NAME));
    is_own || refuse_dns_namespace(index, namespace).is_err()
}

/// Every present and future pod calls the DNS, which calls servers that no flow may show.
fn refuse_dns_namespace(index: &Index, namespace: &str) -> Result<(), RequestError> {
    if namespace != "kube-system" && index.dns().is_none_or(|dns| *dns.namespace != *namespace) {
        return Ok(());
    }
    let command = Subcommand::Promote.with(["KIND/NAME"]).in_namespace(namespace);
    Err(RequestError::new(
        format!(
            "all pods depend on the DNS and other servers in {namespace}, so it is not closed as a whole"
        ),
        advice!["promote its workloads one by one with ", command],
    ))
}

/// Fails if protect mode would block nothing.
fn refuse_suspended(
    store: &impl StoreView,
    namespace: &str,
    stored: &[&Stored],
) -> Result<(), RequestError> {
    let closing = default_deny::stored(store, namespace);
    if stored.iter().chain(&closing).all(|stored| stored.object.suspension().is_none()) {
        return Ok(());
    }
    let command = Subcommand::Promote.with([&format!("namespace/{namespace}"), "--resume"]);
    Err(RequestError::new(
        format!("policies of {namespace} are suspended, and block nothing"),
        advice!["resume them with ", command],
    ))
}

/// How much longer the policy with the shortest window has to be watched.
fn missing_time(
    store: &impl StoreView,
    traffic: &RecordedTraffic,
    policies: &[&Resource],
    requirements: &Requirements,
) -> i64 {
    let monitoring = policies.iter().filter(|policy| {
        let is_before_release = || {
            boundary::is_member(policy)
                && boundary_checks::is_empty(traffic, &policy.key().namespace)
        };
        policy.mode() == Some(Mode::Monitor) && !is_before_release()
    });
    let coverage = coverage_of(store, policies);
    let windows = monitoring.map(|policy| {
        traffic.timeline.time_of(&coverage.apply_to(policy)).window().unwrap_or_default()
    });
    windows.min().map_or(0, |shortest| (requirements.min_window - shortest).max(0))
}
