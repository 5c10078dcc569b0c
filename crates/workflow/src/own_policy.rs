//! Finds the policy of a workload, and the selector for a new one.
//!
//! A workload is its pod template. So a Job under a new name has the policies of its last run, and
//! one with new labels needs new ones.

use std::collections::BTreeSet;
use std::sync::Arc;

use netenf_analysis::query::qualified_name;
use netenf_analysis::recorded_traffic;
use netenf_api::{Direction, PeerRef};
use netenf_learn::label::POD_ROLE;
use netenf_learn::wording::list_some;
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::{Index, translation};
use netenf_policy::{Operator, Requirement, Selector};
use netenf_proposals::boundary::is_member;
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::render;
use netenf_proposals::text::selector_text;

use crate::message::{Level, UserMessage};
use crate::peer_selector::{is_for, workload_of};
use crate::store_view::StoreView;

/// The labels that Helm charts give to all pods of a release.
const RELEASE_LABELS: [&str; 5] = [
    "app.kubernetes.io/instance",
    "app.kubernetes.io/managed-by",
    "app.kubernetes.io/part-of",
    "heritage",
    "release",
];

const COMPONENT_LABEL: &str = "app.kubernetes.io/component";

/// The pods that a proposal or policy applies to.
pub(crate) fn pods_of(object: &Resource) -> Selector {
    object.selector().map_or_default(|pods| translation::selector(pods).0)
}

/// The one of `objects` that gets the rules of `subject` for a direction; of equal ones, the last.
pub(crate) fn find<'a>(
    objects: impl IntoIterator<Item = &'a Resource>,
    index: &Index,
    subject: &PeerRef,
    direction: Direction,
) -> Option<&'a Resource> {
    find_among(objects.into_iter().filter(|object| !is_member(object)), index, subject, direction)
}

/// The same among the exceptions of a boundary.
pub(crate) fn find_exception<'a>(
    objects: impl IntoIterator<Item = &'a Resource>,
    index: &Index,
    subject: &PeerRef,
    direction: Direction,
) -> Option<&'a Resource> {
    find_among(objects.into_iter().filter(|object| is_member(object)), index, subject, direction)
        .filter(|exception| !is_outdated(exception, index, subject))
}

fn find_among<'a>(
    objects: impl Iterator<Item = &'a Resource>,
    index: &Index,
    subject: &PeerRef,
    direction: Direction,
) -> Option<&'a Resource> {
    let workload = workload_of(subject);
    let pods = workload.as_ref().and_then(|workload| index.selector(workload));
    let labels = pods.and_then(|pods| render::selector(&pods).match_labels);
    // A second policy would also isolate the other workload, even after that is demoted.
    let hook = workload.filter(Workload::is_short_lived).and_then(|hook| selector(index, &hook));
    let is_inseparable = |object: &Resource| {
        hook.as_ref().is_some_and(|hook| {
            let owner = workload_of(&recorded_traffic::subject(object))
                .and_then(|owner| index.labels(&owner));
            owner.is_some_and(|labels| hook.matches(&labels))
                && pods_of(object).matches(&hook.labels)
        })
    };
    let has_its_labels = |object: &Resource| {
        labels.is_some()
            && object.target_ref().is_some()
            && object.selector().is_some_and(|pods| pods.match_labels == labels)
    };
    let near = objects.filter(|object| {
        object.metadata().namespace == subject.namespace && object.direction() == Some(direction)
    });
    let own = near.filter(|object| {
        is_for(object, subject) || has_its_labels(object) || is_inseparable(object)
    });
    // A proposal beside a policy is left over from its promotion.
    own.max_by_key(|object| {
        (object.mode().is_some(), has_its_labels(object), is_for(object, subject))
    })
}

/// Whether `own` is for former labels of `subject`, and selects none of its pods.
pub(crate) fn is_outdated(own: &Resource, index: &Index, subject: &PeerRef) -> bool {
    let (pods, endpoints) = (
        pods_of(own),
        workload_of(subject).and_then(|workload| index.endpoints_of(&workload)).unwrap_or_default(),
    );
    !endpoints.is_empty()
        && endpoints
            .iter()
            .all(|endpoint| endpoint.as_pod().is_some_and(|pod| !pods.matches(&pod.labels)))
}

/// The selector for new policies and rules of a workload; `None` if it has no usable labels.
///
/// A hook often has only the labels of its whole release. Its selector then also demands that a label
/// of each other workload is missing.
pub(crate) fn selector(index: &Index, workload: &Workload) -> Option<Selector> {
    let mut pods = index.selector(workload).filter(|pods| !pods.is_empty())?;
    if !workload.is_short_lived() || workload.is_pod_group() {
        return Some(pods);
    }
    let own = index.labels(workload)?;
    let is_of_release = RELEASE_LABELS.iter().any(|key| own.value(key).is_some());
    if is_of_release && own.value(COMPONENT_LABEL).is_none() {
        let missing = [COMPONENT_LABEL, "app.kubernetes.io/name"]
            .into_iter()
            .filter(|key| own.value(key).is_none());
        pods.requirements.extend(
            missing.map(|key| Requirement { key: key.into(), operator: Operator::DoesNotExist }),
        );
    }
    for other in index.selected_by(&workload.namespace, &pods) {
        let labels = index.selector(&other).unwrap_or_default().labels;
        // A recording lacks the volatile labels, so the next run may have those.
        let further = labels
            .iter()
            .filter(|(key, _)| {
                own.value(key).is_none() && !netenf_learn::label::is_volatile(key, &labels)
            })
            .last();
        if let Some((key, _)) = further
            && pods.requirements.iter().all(|known| known.matches(&labels))
        {
            pods.requirements
                .push(Requirement { key: key.into(), operator: Operator::DoesNotExist });
        }
    }
    Some(pods)
}

/// Leaves out the connection poolers that have all labels of an operator's servers and Jobs.
pub(crate) fn exclude_other_roles(index: &Index, workload: &Workload, pods: &mut Selector) {
    if !index.left_out_labels(workload).contains(POD_ROLE) {
        return;
    }

    let selected = index.selected_by(&workload.namespace, pods);
    let others = selected.iter().filter(|other| !index.left_out_labels(other).contains(POD_ROLE));
    let roles = others.filter_map(|other| index.labels(other)?.value(POD_ROLE).map(Arc::from));
    let roles: BTreeSet<Arc<str>> = roles.collect();
    if !roles.is_empty() {
        let operator = Operator::NotIn(roles.into_iter().collect());
        pods.requirements.push(Requirement { key: POD_ROLE.into(), operator });
    }
}

/// Warns if the labels of a workload are also those of others.
pub(crate) fn describe_shared_labels(
    store: &impl StoreView,
    index: &Index,
    workload: &Workload,
) -> Option<UserMessage> {
    let (wide, narrow) = (index.selector(workload)?, selector(index, workload)?);
    let others = |pods| {
        let mut all = index.selected_by(&workload.namespace, pods);
        all.retain(|other| {
            other != workload
                && (!workload.is_pod_group() || index.has_object(other))
                && !(other.is_short_lived() && index.selector(other).as_ref() == Some(&wide))
        });
        list_some(all.iter().map(qualified_name), 5)
    };
    let is_generic = wide.labels.iter().all(|(key, _)| RELEASE_LABELS.contains(&key))
        && wide.requirements.is_empty();
    let written = Some(render::selector(&wide));
    let is_in_rule = || {
        store
            .objects()
            .iter()
            .flat_map(|stored| stored.object.evidence())
            .any(|rule| rule.selector == written)
    };
    let effect = match (others(&narrow), others(&wide)) {
        (sharing, _) if !sharing.is_empty() => {
            format!("also match {sharing}, so its policies apply to their pods too")
        }
        (_, admitted) if !admitted.is_empty() && is_in_rule() => {
            format!(
                "also match {admitted}, so a learned rule that allows this workload allows their pods too"
            )
        }
        (_, excluded) if !excluded.is_empty() => {
            format!("also match {excluded}; its rules exclude their pods by further labels")
        }
        (_, _) if is_generic => "may also match later pods of its release".to_owned(),
        (_, _) => return None,
    };
    let text = format!(
        "the labels of {} ({}) {effect}",
        qualified_name(workload),
        selector_text(&render::selector(&wide))
    );
    Some(
        Level::Note
            .message(text)
            .with_hint("give its pods a label of their own, such as app.kubernetes.io/component"),
    )
}

pub(crate) fn peer_of(workload: &Workload) -> PeerRef {
    PeerRef {
        kind: Some(workload.kind.to_string()),
        namespace: Some(workload.namespace.to_string()),
        name: Some(workload.name.to_string()),
        ..PeerRef::default()
    }
}
