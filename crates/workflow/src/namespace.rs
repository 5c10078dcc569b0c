//! Monitors, protects and confirms a namespace: its boundary, or each of its workloads.
//!
//! A namespace has safe defaults that single policies cannot get without breaking scripts: each
//! doubtful connection needs a decision, and advice to do something first stops the command.

use std::collections::{BTreeMap, BTreeSet};

use netenf_analysis::coverage::NamespaceCoverage;
use netenf_analysis::preflight::{self, Check, CheckName, CheckResult, Requirements};
use netenf_analysis::recorded_traffic::request::Request;
use netenf_analysis::recorded_traffic::{RecordedTraffic, Release};
use netenf_api::Mode;
use netenf_learn::wording::list_some;
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::Index;
use netenf_proposals::advice;
use netenf_proposals::connection::End;
use netenf_proposals::default_deny::is_for_all_pods;
use netenf_proposals::lifecycle::{self, Resource, ResourceKey, Stored};
use netenf_proposals::protection::Scopes;
use netenf_proposals::text::Subcommand;

use crate::acknowledge::with_decision;
use crate::boundary;
use crate::default_deny::{self, is_default_deny};
use crate::message::RequestError;
use crate::new_policy::DIRECTIONS;
use crate::plan::Plan;
use crate::promote::{PromoteRequest, Promotion};
use crate::store_view::StoreView;
use crate::table::{Connection, Entry, Evaluation, Table};

mod boundary_checks;
mod closing;
mod dns_proxy;
mod future_targets;
mod missing_policy;
mod monitoring;
mod open_workloads;
mod other_ends;
mod protecting;
mod release;
mod release_report;
mod scope;
mod status;
mod summary;
mod wanted_services;

use closing::Closing;
pub use dns_proxy::{UnnamedServers, turn_on_dns_proxy};
pub use future_targets::allow_future_targets;
use missing_policy::MissingPolicies;
pub use monitoring::monitor_namespaces;
pub use protecting::protect_namespaces;
pub use release_report::ReleaseReport;
use scope::Choice;
pub use status::{NamespaceState, NamespaceStatus, NamespaceStep, Namespaces, minute_after};
pub use wanted_services::{ask_for_services, missing_services, service_named};

/// How long the trial of a namespace lasts on a cluster by default, in seconds.
pub const DEFAULT_TRIAL: i64 = 600;

/// The name that the chart gives all of its pods in a label.
const CHART_NAME: &str = "network-enforcer";

/// Why the other end of a connection is marked as decided too.
const DECIDED_ELSEWHERE: &str = "decided at the other end";

/// The plan of each namespace, or why it has none.
pub type NamespacePlans<E> = BTreeMap<String, Result<NamespacePlan, E>>;

/// The changes to a namespace, and what stands in their way.
#[derive(Debug, Default)]
pub struct NamespacePlan {
    /// The changes and the checks. Nothing is protected or confirmed while a check fails.
    pub plan: Plan,
    /// The connections that are or would be blocked, and that nobody has decided.
    pub undecided: Vec<Connection>,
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
}

impl NamespacePlan {
    /// Whether a connection is undecided at either end, or a check fails.
    pub fn would_block(&self) -> bool {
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
        self.would_block() || !self.release.unaccepted_kinds.is_empty()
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
    Evaluation::new(&all, store.objects(), traffic)
        .table
        .undecided(is_among(store, namespace, &all))
}

/// Adds what only the whole namespace shows to the checks of each of its policies.
fn complete_checks(
    store: &impl StoreView,
    traffic: &RecordedTraffic,
    neighbors: &[&Resource],
    mut all: Vec<(&Resource, Vec<Check>)>,
    requirements: &Requirements,
) -> Vec<(ResourceKey, Vec<Check>)> {
    let has_flows = with_workloads(store, neighbors).into_iter().any(has_flows);
    for (object, checks) in &mut all {
        if !has_flows {
            checks.push(no_flows());
        }
        make_strict(checks, requirements);

        if is_for_all_pods(object) {
            let coverage = coverage_of(store, neighbors);
            let mut more =
                boundary_checks::find_blind_spots(store, traffic, object, &coverage, requirements);
            more.retain(|check| !checks.contains(check));
            let protection = store.protection(&object.key().namespace);
            more.extend(preflight::find_widened(&traffic.index, object, &protection));
            preflight::accept_failures(&mut more, requirements);
            checks.extend(more);
        }
    }

    preflight::merge_restart_hints(all.iter_mut().map(|(object, checks)| (*object, checks)));
    all.into_iter().map(|(object, checks)| (object.key(), checks)).collect()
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
    release::require_namespace(release)?;
    if request.scope.is_some() || request.direction.is_some() {
        Choice::new(store, &release.namespace, request, traffic)?.require_unchanged()?;
    }
    release::prepare(store, request, traffic, release)
}

/// Ends the trial of a namespace, unless it has blocked an undecided connection or was not watched.
pub fn confirm_namespace(
    store: &impl StoreView,
    namespace: &str,
    traffic: &RecordedTraffic,
) -> Result<NamespacePlan, RequestError> {
    let mut stored = objects_of(store, namespace);
    let neighbors: Vec<&Resource> = stored.iter().map(|stored| &stored.object).collect();
    let objects = store.objects().iter().map(|stored| &stored.object);
    let mut table = Table::with_labels(objects, &traffic.index, &traffic.edges);
    let all = store
        .objects()
        .iter()
        .map(|stored| &stored.object)
        .filter(|object| object.key().namespace == namespace);
    table.add_cut_drops(&all.collect::<Vec<_>>(), store.objects(), traffic);
    let undecided = table.undecided(is_among(store, namespace, &neighbors));
    stored.retain(|stored| stored.object.as_policy().is_some());
    // A person may have opened new workloads on purpose, by demoting their default-deny.
    let closing = default_deny::stored(store, namespace).into_iter();
    stored.extend(closing.filter(|stored| stored.object.mode() == Some(Mode::Protect)));
    let (mut checks, of_namespace) = (Vec::new(), coverage_of(store, &neighbors));
    let outage = find_outage(traffic, namespace);
    let source = traffic.source.as_ref().map(preflight::LiveSource::in_a_trial);
    for stored in stored.iter().filter(|stored| lifecycle::has_time_limit(&stored.object)) {
        let object = of_namespace.apply_to(&stored.object);
        let coverage = traffic.coverage_of(&object);
        let mut silent =
            preflight::find_blind_spots(&traffic.index, &object, &coverage, source.as_ref());
        silent.retain(|check| check.name == CheckName::Source);
        if silent.is_empty() {
            silent.extend(outage.clone());
        }
        silent.extend(crate::table_gap::trial_checks(&object, traffic));
        for check in &mut silent {
            let anyway = Subcommand::Confirm.with(["--all"]).in_namespace(namespace);
            let view = if check.name == CheckName::Source {
                Subcommand::Status
            } else {
                Subcommand::Flows
            };
            check.hint = Some(advice!["see more with ", view, "; ", anyway, " confirms anyway"]);
        }
        checks.push((object.key(), silent));
    }
    let mut plan = Plan { checks, ..Plan::default() };
    if undecided.is_empty() && !plan.has_errors() {
        require_protecting(namespace, &stored)?;
        refuse_suspended(store, namespace, &stored)?;
        plan = crate::confirm(store, &stored)?;
        plan.warnings
            .extend(crate::table_gap::warn_of_losses(stored.iter().map(|stored| &stored.object)));
        plan.warnings.extend(crate::table_warnings(traffic, namespace));
    }
    Ok(NamespacePlan { plan, undecided, ..NamespacePlan::default() })
}

/// The failed check, if the source would not report a connection that is blocked in the namespace now.
fn find_outage(traffic: &RecordedTraffic, namespace: &str) -> Option<Check> {
    let index = &traffic.index;
    let workloads = index.top_workloads().filter(|workload| *workload.namespace == *namespace);
    let nodes = workloads.flat_map(|workload| index.nodes_of(workload)).collect();
    traffic.source.as_ref()?.outage.check(&nodes)
}

/// The proposals and policies that the namespace's steps are about, without its default-denies.
fn objects_of<'a>(store: &'a impl StoreView, namespace: &str) -> Vec<&'a Stored> {
    objects_for(store, namespace, store.protection(namespace).goals())
}

/// The same for other `scopes` than it has chosen so far.
fn objects_for<'a>(store: &'a impl StoreView, namespace: &str, scopes: Scopes) -> Vec<&'a Stored> {
    let is_selected = |stored: &&Stored| {
        let object = &stored.object;
        // An interrupted promotion leaves its proposal until the agent removes it.
        let is_replaced =
            object.as_proposal().is_some() && store.find(&object.key().counterpart()).is_some();
        !is_default_deny(object) && !object.is_ignored() && !is_replaced && scopes.includes(object)
    };
    store.stored_in(namespace).iter().filter(is_selected).collect()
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

/// Whether an entry is of one of `objects`, of the proposal that it replaces, or of the namespace's
/// default-deny. What a boundary has dropped stays a question in the other scope, which has not seen it.
fn is_among<S: StoreView>(
    store: &S,
    namespace: &str,
    objects: &[&Resource],
) -> impl Fn(&Entry) -> bool + use<S> {
    let closing = default_deny::stored(store, namespace).into_iter().map(|stored| &stored.object);
    let keys: BTreeSet<_> = objects.iter().copied().chain(closing).map(Resource::key).collect();
    let boundaries = DIRECTIONS.map(|direction| boundary::key(namespace, direction));
    move |entry| {
        keys.contains(&entry.object)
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

/// Fails if some of the policies are in monitor mode, to which the end of a trial returns them.
fn require_protecting(namespace: &str, policies: &[&Stored]) -> Result<(), RequestError> {
    let monitoring = policies.iter().filter(|stored| stored.object.mode() == Some(Mode::Monitor));
    let names: Vec<String> = monitoring.map(|stored| stored.object.key().name).collect();
    let command = Subcommand::Promote.with([&format!("namespace/{namespace}"), "--protect"]);
    if names.len() == policies.len() {
        let message =
            format!("no policy of {namespace} is in protect mode; its trial may have ended");
        return Err(RequestError::new(message, advice!["start one with ", command]));
    }
    if names.is_empty() {
        return Ok(());
    }
    let message =
        format!("nothing is confirmed, because these are in monitor mode: {}", list_some(names, 5));
    Err(RequestError::new(message, advice!["protect them with ", command, ", and confirm again"]))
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

/// Stores each decision at the ends that lack it, whose status would report the connection again.
fn copy_decisions(
    store: &impl StoreView,
    table: &Table,
    promotions: &mut [Promotion<'_>],
) -> Result<(), RequestError> {
    // An outside client has no policy that could lack it.
    let decided = table.rows().iter().filter(|(key, _)| {
        table.kept_blocked.contains(key) && !matches!(key.client, End::Outside(_))
    });
    for entry in decided.flat_map(|(_, row)| &row.entries).filter(|entry| !entry.item.accepted) {
        if let Some(own) = promotions.iter_mut().find(|own| own.policy.key() == entry.object) {
            own.policy = with_decision(store, &own.policy, entry, Some(DECIDED_ELSEWHERE))?;
        }
    }
    Ok(())
}

fn has_flows(object: &Resource) -> bool {
    object.learned_period().0.is_some()
        || object.listed_violations().next().is_some()
        || object.evidence().iter().any(|rule| rule.count > 0)
}

fn no_flows() -> Check {
    Check {
        name: CheckName::Source,
        result: CheckResult::Fail,
        message: "no flow of the namespace was recorded, so its silence shows nothing".to_owned(),
        hint: Some(advice!["learn its flows"].or_accept(CheckName::Source.as_str())),
        details: Vec::new(),
    }
}

/// Lets the checks fail that only warn for single policies.
fn make_strict(checks: &mut [Check], requirements: &Requirements) {
    for check in &mut *checks {
        if (check.name, check.result) == (CheckName::Restart, CheckResult::Warn) {
            check.result = CheckResult::Fail;
        }
    }
    preflight::accept_failures(checks, requirements);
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
