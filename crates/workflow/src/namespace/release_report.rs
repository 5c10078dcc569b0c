//! What the check of a release leaves open, besides its questions about connections.
//!
//! A new custom resource of an unknown kind stops the check until a person accepts the kind. That
//! answer is kept in an annotation of one policy of the namespace.

use std::collections::BTreeSet;
use std::sync::Arc;

use netenf_analysis::endpoint::EndpointPattern;
use netenf_analysis::preflight::{Check, CheckName};
use netenf_analysis::query::qualified_name;
use netenf_analysis::recorded_traffic::{NotJudged, RecordedTraffic, Release};
use netenf_analysis::unchecked::{UncheckedConnection, UncheckedKind};
use netenf_analysis::wider_policy::{WiderPolicy, find_wider_policies};
use netenf_api::metadata::{ACCEPTED_KINDS_ANNOTATION, is_of_boundary};
use netenf_learn::wording::{list_some, setting_name};
use netenf_learn::{ClusterLookup as _, Direction, Workload};
use netenf_objects::Index;
use netenf_proposals::advice;
use netenf_proposals::boundary::fit_to_neighbors;
use netenf_proposals::default_deny::is_for_all_pods;
use netenf_proposals::lifecycle::{Resource, Stored};
use netenf_proposals::protection::Scope;
use netenf_proposals::text::Subcommand;

use crate::own_policy::pods_of;
use crate::plan::Plan;
use crate::promote::PromoteRequest;
use crate::store_view::StoreView;
use crate::table_gap;

/// The changes of a release that are no question about a connection.
#[derive(Debug, Default)]
pub struct ReleaseReport {
    /// The changes that may add pods or connections, and that were not compared with the policies.
    pub not_judged: Vec<NotJudged>,
    /// The kinds among them that stop the check, because nobody has accepted them.
    pub unaccepted_kinds: BTreeSet<String>,
    /// What other policies than ours open.
    pub opened: Vec<WiderPolicy>,
}

impl ReleaseReport {
    /// Compares `release` with `policies`, and also returns the checks that fail.
    pub(super) fn new(
        store: &impl StoreView,
        request: &PromoteRequest,
        (traffic, release): (&RecordedTraffic, &Release),
        policies: &[&Resource],
    ) -> (Self, Vec<Check>) {
        let mut unaccepted_kinds = BTreeSet::new();
        if !request.requirements.accept.contains(&CheckName::NewKinds) {
            unaccepted_kinds = unanswered_kinds(store, release);
        }

        let index = &traffic.index;
        let models = policies.iter().filter_map(|policy| Some(Arc::new(policy.translate()?.0)));
        let written: Vec<_> = models.collect();
        let mut models = written.clone();
        for model in models.iter_mut().filter(|model| is_of_boundary(&model.object.name)) {
            let namespace = model.object.namespace.clone();
            fit_to_neighbors(
                model,
                written.iter().filter(|other| other.object.namespace == namespace),
            );
        }
        let opened = find_wider_policies(index, &models, release);

        let mut not_judged = release.difference.not_judged.clone();
        not_judged.extend(calls_to_unknown_api_server(index, release));
        not_judged.extend(super::other_ends::find_unseen(store, traffic, release));
        let since = store.now().0.as_second().saturating_sub(request.requirements.min_window);
        let unread = table_gap::describe_unreadable(traffic, &release.namespace, since);
        not_judged.extend(unread.map(|gap| NotJudged::new("recorded connections".to_owned(), gap)));

        // A new kind has an answer of its own.
        let unknown = not_judged.iter().filter(|change| change.new_kind.is_none());
        let unknown = unknown.map(|change| format!("{}: {}", change.object, change.reason));
        let mut checks = Vec::from_iter(Check::listing(
            CheckName::Unknown,
            "changes that were not checked",
            unknown.collect(),
            "allow the connections that they add",
        ));
        checks.extend(Check::listing(
            CheckName::Open,
            "cases in which other policies allow more for the release's pods",
            opened.iter().map(ToString::to_string).collect(),
            "policies add up, so narrow or remove these",
        ));

        let mut servers: Vec<_> = unknown_servers(release).collect();
        servers.retain(|call| may_be_denied(store, index, policies, &call.workload));
        checks.extend(check_unknown_servers(release, &servers));
        not_judged.extend(servers.iter().map(|call| {
            let reason =
                format!("the manifests do not show the address in {}", setting_name(&call.place));
            NotJudged::new(qualified_name(&call.workload), reason)
        }));
        not_judged.dedup();
        (Self { not_judged, unaccepted_kinds, opened }, checks)
    }

    /// Whether all changes were judged, and none opens anything.
    pub fn is_empty(&self) -> bool {
        self.not_judged.is_empty() && self.opened.is_empty()
    }

    /// Whether `change` is of a kind that nobody has accepted.
    pub fn is_stopped_by(&self, change: &NotJudged) -> bool {
        change.new_kind.as_ref().is_some_and(|kind| self.unaccepted_kinds.contains(kind))
    }
}

/// Stores that a person has accepted the new kinds of `release`.
pub(super) fn accept_kinds(store: &impl StoreView, release: &Release, plan: &mut Plan) {
    let new = unanswered_kinds(store, release);
    if new.is_empty() {
        return;
    }

    let Some(stored) = lasting_policy(store, &release.namespace) else { return };

    let mut kinds: BTreeSet<&str> = accepted_kinds(&stored.object).collect();
    kinds.extend(new.iter().map(String::as_str));
    let mut policy = stored.object.clone();
    policy.set_annotation(ACCEPTED_KINDS_ANNOTATION, Some(Vec::from_iter(kinds).join(",")));
    plan.add_result(policy.key(), format!("updated to accept {}", list_some(new, 5)));
    plan.operations.push(stored.replace(policy));
}

/// The policy that keeps the annotations about a whole namespace.
pub(super) fn lasting_policy<'a>(store: &'a impl StoreView, namespace: &str) -> Option<&'a Stored> {
    // A default-deny or a boundary outlives the policies of workloads. A namespace may have neither.
    let mut policies = store.objects_in(namespace).filter(|object| object.as_policy().is_some());
    let lasting = policies.clone().filter(|policy| is_for_all_pods(policy)).last();
    store.find(&lasting.or_else(|| policies.next())?.key())
}

/// The kinds of the new custom resources for which the namespace has no stored answer.
fn unanswered_kinds(store: &impl StoreView, release: &Release) -> BTreeSet<String> {
    let accepted: BTreeSet<&str> =
        store.objects_in(&release.namespace).flat_map(accepted_kinds).collect();
    let changes = release.difference.not_judged.iter();
    let kinds = changes.filter_map(|change| change.new_kind.clone());
    kinds.filter(|kind| !accepted.contains(kind.as_str())).collect()
}

fn accepted_kinds(object: &Resource) -> impl Iterator<Item = &str> {
    let list = object.annotation(ACCEPTED_KINDS_ANNOTATION);
    list.unwrap_or_default().split(',').map(str::trim).filter(|kind| !kind.is_empty())
}

/// The new workloads that call the API server, if no object shows its addresses.
fn calls_to_unknown_api_server(index: &Index, release: &Release) -> Vec<NotJudged> {
    if !index.api_server_endpoints().is_empty() {
        return Vec::new();
    }
    let calls_it = |workload: &Workload| {
        let client = EndpointPattern::from_workload(workload);
        let mut calls = release.declared.iter();
        calls.any(|call| call.client == client && call.server == EndpointPattern::ApiServer)
    };
    let reason = "it calls the API server, whose addresses are not among the objects";
    release
        .workloads
        .iter()
        .filter(|(workload, former)| former.is_none() && calls_it(workload))
        .map(|(workload, _)| NotJudged::new(qualified_name(workload), reason))
        .collect()
}

/// The new settings that may be addresses, such as those in a Secret of the cluster.
fn unknown_servers(release: &Release) -> impl Iterator<Item = &UncheckedConnection> {
    release.unchecked.iter().filter(|call| {
        call.direction == Direction::Egress
            && call.kind != UncheckedKind::Mesh
            && call.stand_ins.is_empty()
            && release.workloads.contains_key(&call.workload)
    })
}

/// Whether our `policies` restrict what `client` may call in its own namespace, or anywhere.
fn may_be_denied(
    store: &impl StoreView,
    index: &Index,
    policies: &[&Resource],
    client: &Workload,
) -> bool {
    let labels = index.labels(client).unwrap_or_default();
    let restricts_egress = |policy: &&Resource| {
        policy.direction() == Some(netenf_api::Direction::Egress)
            && *policy.key().namespace == *client.namespace
            && pods_of(policy).matches(&labels)
    };
    store.protection(&client.namespace).goals().ingress == Scope::Workload
        || policies.iter().any(restricts_egress)
}

fn check_unknown_servers(release: &Release, calls: &[&UncheckedConnection]) -> Option<Check> {
    let places: BTreeSet<_> = calls.iter().map(|call| setting_name(&call.place)).collect();
    let command =
        Subcommand::Allow.with(["--from", "CLIENT", "--to", "SERVER:PORT", "-f", "MANIFESTS"]);
    Check::listing(
        CheckName::Secrets,
        "settings whose addresses the manifests do not show",
        places.iter().map(ToString::to_string).collect(),
        advice!["allow each server with ", command.in_namespace(&release.namespace)],
    )
}
