//! Builds the boundary of a namespace from the rules of its workloads.
//!
//! Learning and `allow` write rules between two workloads. A boundary widens those for pods to their
//! namespaces, and keeps the others for the one workload, in an exception.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use netenf_analysis::recorded_traffic::{RecordedTraffic, subject};
use netenf_api::metadata::{REVERT_AFTER_ANNOTATION, REVERT_AT_ANNOTATION, SUSPENDED_ANNOTATION};
use netenf_api::{Backend, Direction, Mode, Provenance, RuleEvidence};
use netenf_learn::Workload;
use netenf_learn::name::short_hash;
use netenf_objects::time::api_time;
use netenf_proposals::advice;
pub(crate) use netenf_proposals::boundary::is_member;
use netenf_proposals::boundary::{Boundary, exception_name, name};
use netenf_proposals::connection::ConnectionKey;
use netenf_proposals::default_deny::is_for_all_pods;
use netenf_proposals::lifecycle::{self, Resource, ResourceKey, Stored};
use netenf_proposals::protection::{Protection, Scope};
use netenf_proposals::render;
use netenf_proposals::text::{Subcommand, selector_text};

use crate::message::RequestError;
use crate::new_policy::{self, DIRECTIONS, Infrastructure, closing_policy};
use crate::own_policy;
use crate::plan::Plan;
use crate::store_view::StoreView;
use crate::table::{Table, workload_of};

mod admission;
mod answers;
mod summary;

pub(crate) use admission::{Admissions, add_evidence};
pub use answers::expect_admitted_calls;
pub(crate) use answers::{admits, admitted_attempts, keep_answers, warn_of_opened, with_answers};
pub(crate) use summary::describe;

/// A boundary with its exceptions, while rules are added to them.
pub(crate) struct Draft<'a> {
    admissions: Admissions<'a>,
    direction: Direction,
    boundary: Resource,
    exceptions: BTreeMap<ResourceKey, Resource>,
}

/// The key of the boundary for one direction.
pub(crate) fn key(namespace: &str, direction: Direction) -> ResourceKey {
    ResourceKey::policy(namespace, name(direction))
}

/// The stored exceptions and the boundary of one direction.
pub(crate) fn members<'a>(
    store: &'a impl StoreView,
    namespace: &str,
    direction: Direction,
) -> Vec<&'a Stored> {
    let own = store.objects_in(namespace).filter(move |object| {
        is_member(object) && object.as_policy().is_some() && object.direction() == Some(direction)
    });
    own.filter_map(|object| store.find(&object.key())).collect()
}

/// `selected` with the exceptions of its boundaries, and without any others. An exception is in force
/// exactly while its boundary is. Fails if that leaves no policy, although a boundary has selected pods.
pub(crate) fn with_whole_boundaries<'a>(
    store: &'a impl StoreView,
    selected: &[&'a Stored],
) -> Result<Vec<&'a Stored>, RequestError> {
    let mut all = Vec::new();
    for &stored in selected {
        let object = &stored.object;
        match object.as_policy().and_then(Boundary::of) {
            Some(boundary) => {
                all.extend(members(store, &object.key().namespace, boundary.direction));
            }
            None if is_member(object) => {}
            None => all.push(stored),
        }
    }

    let mut namespaces = selected.iter().map(|stored| stored.object.key().namespace);
    let has_boundary =
        |name: &String| DIRECTIONS.into_iter().any(|side| store.find(&key(name, side)).is_some());
    if all.iter().all(|stored| stored.object.as_policy().is_none())
        && let Some(namespace) = namespaces.find(has_boundary)
    {
        return Err(RequestError::new(
            format!(
                "the selected pods have no policy but the boundary, which is for all of {namespace}"
            ),
            advice![
                "allow what is missing, or name namespace/",
                namespace,
                "; ",
                Subcommand::Violations,
                " lists what is blocked"
            ],
        ));
    }
    Ok(all)
}

/// An exception without rules for the pods of `own`, which is a proposal or policy. It has the mode,
/// the trial and the suspension of the `boundary`.
pub(crate) fn new_exception(
    store: &impl StoreView,
    boundary: &Resource,
    own: &Resource,
) -> Option<Resource> {
    let (direction, pods) = (boundary.direction()?, own.selector()?);
    let ResourceKey { namespace, name, .. } = own.key();
    let mut workload = match own.target_ref() {
        Some(target) => Workload::new(&*namespace, target.workload_kind(), &*target.name),
        None => Workload::new(&*namespace, "policy", name),
    };

    // The exception for former labels of the workload stays, for a rollback.
    let key_of =
        |workload: &Workload| ResourceKey::policy(&*namespace, exception_name(workload, direction));
    if store.find(&key_of(&workload)).is_some_and(|other| other.object.selector() != Some(pods)) {
        workload.name = format!("{}-{}", workload.name, short_hash(&selector_text(pods))).into();
    }

    let mut exception =
        new_policy::without_rules(key_of(&workload), boundary.backend(), direction, pods.clone());
    if let Resource::Policy(policy) = &mut exception {
        Arc::make_mut(policy).spec.target_ref = own.target_ref().cloned();
    }
    Some(in_state_of(boundary, exception))
}

/// Deletes the boundaries that `plan` replaces for good. A later demotion must open its workload, and
/// not return it to rules that are outdated by then.
pub(crate) fn remove_replaced(store: &impl StoreView, namespace: &str, plan: &mut Plan) {
    let after = objects_after(store, namespace, plan);
    let protection = Protection::of(namespace, after.iter().copied());
    let is_on_trial = after.iter().copied().any(lifecycle::has_time_limit);
    let replaced = DIRECTIONS.into_iter().filter(|direction| {
        protection.goals().of(*direction) == Scope::Workload
            && protection.is_boundary_replaced(*direction)
            && !is_on_trial
    });

    let mut removed: Vec<_> = replaced.flat_map(|side| members(store, namespace, side)).collect();
    removed.sort_by_key(|stored| !is_for_all_pods(&stored.object));
    for stored in removed {
        plan.add_result(stored.object.key(), "deleted (boundary)");
        plan.delete(store, stored, lifecycle::Verb::Promote);
    }
}

/// The proposals and policies of a namespace once `plan` is written.
pub(crate) fn objects_after<'a>(
    store: &'a impl StoreView,
    namespace: &str,
    plan: &'a Plan,
) -> Vec<&'a Resource> {
    let written = plan.objects().filter(|object| object.key().namespace == namespace);
    let all = store.objects_in(namespace).chain(written);
    let by_name: BTreeMap<_, _> = all.map(|object| (object.key(), object)).collect();
    by_name.into_values().collect()
}

impl<'a> Draft<'a> {
    /// The stored boundary, or one in monitor mode that allows the inside and what each pod needs.
    pub(crate) fn new(
        store: &impl StoreView,
        traffic: &'a RecordedTraffic,
        namespace: &str,
        backend: Backend,
        direction: Direction,
    ) -> Self {
        let admissions = Admissions::new(&traffic.index, &traffic.discovering);
        let stored =
            members(store, namespace, direction).into_iter().map(|stored| stored.object.clone());
        let mut exceptions: BTreeMap<_, _> = stored.map(|policy| (policy.key(), policy)).collect();

        let key = key(namespace, direction);
        let boundary = exceptions.remove(&key).unwrap_or_else(|| {
            let pods = LabelSelector::default();
            let mut boundary = new_policy::without_rules(key, backend, direction, pods);
            admissions.allow_inside(&mut boundary, &traffic.edges);
            Infrastructure::new(store, &traffic.index).add_to(&mut boundary);
            boundary
        });
        Self { admissions, direction, boundary, exceptions }
    }

    /// Admits all that the proposals and policies of the workloads allow, and the recorded calls of
    /// the pods that have none.
    pub(crate) fn add_learned(&mut self, store: &impl StoreView, traffic: &RecordedTraffic) {
        self.add_rules(store, |_| true);

        let (namespace, index) = (self.boundary.key().namespace, &traffic.index);
        let direction = self.direction;
        let has_own = |peer: &_| {
            own_policy::find(store.objects_in(&namespace), index, peer, direction).is_some()
        };
        let infrastructure = Infrastructure::new(store, index);
        for (workload, _) in index.workload_labels(&namespace.as_str().into()) {
            let blank = closing_policy(index, workload, self.boundary.backend(), direction).ok();
            if let Some(mut policy) = blank.filter(|_| !has_own(&own_policy::peer_of(workload))) {
                infrastructure.add_to(&mut policy);
                self.add_rules_of(store, &policy);
            }
        }

        // The edges of a cluster include the calls that its policies have blocked.
        let table = Table::listed(store.objects().iter().map(|stored| &stored.object), index);
        for edge in traffic.edges.iter().filter(|edge| edge.count > 0 && edge.skipped.is_none()) {
            let ends = render::learned_direction(direction)
                .subject_and_peer(&edge.source.peer, &edge.destination.peer);
            let (own, peer) = (render::peer(ends.0), render::peer(ends.1));
            if own.namespace.as_ref() != Some(&namespace) || edge.has_only_failed || has_own(&own) {
                continue;
            }
            if table.needs_person(&ConnectionKey::of_edge(edge)) {
                continue;
            }

            let protocol = render::protocol(edge.protocol);
            let call = RuleEvidence {
                count: i64::try_from(edge.count).unwrap_or(i64::MAX),
                first_seen: edge.first.and_then(api_time),
                last_seen: edge.last.and_then(api_time),
                ..RuleEvidence::new(peer, Some(edge.port), protocol, Provenance::Observed)
            };
            self.admissions.admit_call(&mut self.boundary, &own, call);
        }
    }

    /// Admits all that the `wanted` objects of the namespace allow in its direction.
    pub(crate) fn add_rules(&mut self, store: &impl StoreView, wanted: impl Fn(&Resource) -> bool) {
        let namespace = self.boundary.key().namespace;
        let is_source = |object: &&Resource| {
            object.backend() == self.boundary.backend()
                && !is_member(object)
                && !store.is_replaced(object)
                && wanted(object)
        };
        let sources: Vec<_> = store.objects_in(&namespace).filter(is_source).collect();
        for source in sources {
            self.add_rules_of(store, source);
        }
    }

    /// Switches it to protect mode without a trial, unless it protects already.
    pub(crate) fn protect(&mut self) {
        if self.boundary.mode() != Some(Mode::Protect) {
            self.boundary = new_policy::in_mode(self.boundary.clone(), Mode::Protect);
            lifecycle::set_time_limit(&mut self.boundary, None);
        }
    }

    /// The exceptions, and then the boundary.
    pub(crate) fn into_policies(self) -> Vec<Resource> {
        let exceptions = self.exceptions.into_values();
        let mut all: Vec<_> =
            exceptions.map(|policy| in_state_of(&self.boundary, policy)).collect();
        all.push(self.boundary);
        all
    }

    fn add_rules_of(&mut self, store: &impl StoreView, source: &Resource) {
        for (rule, evidence) in self.admissions.admit_rules(&mut self.boundary, source).others {
            // A rule of the default-deny is for every pod already.
            if is_for_all_pods(source) {
                rule.add_to(&mut self.boundary, &evidence);
            } else if let Some(new) = new_exception(store, &self.boundary, source) {
                rule.add_to(self.exceptions.entry(new.key()).or_insert(new), &evidence);
            }
        }
    }
}

/// Exceptions without rules for those `workloads` of a namespace that lack one for egress.
pub(crate) fn missing_egress_exceptions(
    store: &impl StoreView,
    traffic: &RecordedTraffic,
    namespace: &str,
    workloads: &BTreeSet<Workload>,
) -> Vec<Resource> {
    let Some(boundary) = store.find(&key(namespace, Direction::Egress)) else { return Vec::new() };
    let members = members(store, namespace, Direction::Egress).into_iter();
    let served: BTreeSet<_> =
        members.filter_map(|stored| workload_of(&subject(&stored.object))).collect();

    let lacking =
        workloads.difference(&served).filter(|workload| *workload.namespace == *namespace);
    let exceptions = lacking.filter_map(|workload| {
        let own = closing_policy(&traffic.index, workload, Backend::Kubernetes, Direction::Egress);
        new_exception(store, &boundary.object, &own.ok()?)
    });
    exceptions.collect()
}

fn in_state_of(boundary: &Resource, exception: Resource) -> Resource {
    let mut exception = new_policy::in_mode(exception, boundary.mode().unwrap_or_default());
    for name in [REVERT_AFTER_ANNOTATION, REVERT_AT_ANNOTATION, SUSPENDED_ANNOTATION] {
        exception.set_annotation(name, boundary.annotation(name).map(str::to_owned));
    }
    exception
}
