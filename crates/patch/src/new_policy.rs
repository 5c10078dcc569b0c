//! Chooses the kind, the name and the place of a new policy. It is never cluster-wide.

use std::path::Path;

use netenf_analysis::query::{MissingRule, SelectingPolicy};
use netenf_policy::{Layer, PolicyObject, WrittenAs};

use crate::files::Files;
use crate::manual::is_default_tier;
use crate::rule::Kind;

/// The file beside which a new policy goes, and the policy in it whose language it gets.
pub(crate) struct Neighbour<'a> {
    pub(crate) file: &'a Path,
    pub(crate) object: Option<&'a PolicyObject>,
}

/// The kind for a new policy beside the first one that we can write; `None` if there is no such one.
pub(crate) fn first_kind(rule: &MissingRule) -> Option<Kind> {
    // Settings, such as Cilium's enforcement mode, isolate pods without a written policy.
    let is_setting = |policy: &SelectingPolicy| policy.object.written_as() == WrittenAs::Setting;
    let is_ours = |policy: &SelectingPolicy| policy.object.written_as() == WrittenAs::Netenf;
    let kind = rule.policies.iter().find_map(|policy| Kind::of(&policy.object)).or_else(|| {
        rule.policies
            .iter()
            .all(|policy| is_setting(policy) || is_ours(policy))
            .then_some(Kind::NetworkPolicy)
    });

    kind.filter(|_| rule.layer == Layer::Network).map(|kind| kind.namespaced().for_rule(rule))
}

/// The names for a new policy, the best first.
pub(crate) fn names(rule: &MissingRule) -> impl Iterator<Item = String> {
    let plain = rule.subject.name.chars().map(|letter| {
        if letter.is_ascii_alphanumeric() { letter.to_ascii_lowercase() } else { '-' }
    });
    let workload: String = plain.take(200).collect();
    let first = format!("{}-{}", workload.trim_matches('-'), rule.direction.name());
    (1..u16::MAX)
        .map(move |number| if number == 1 { first.clone() } else { format!("{first}-{number}") })
}

/// Whether a NetworkPolicy can add to the shared policies of Calico that isolate the subject. Beside a
/// staged one, it would isolate the subject too early.
pub(crate) fn works_beside_calico(rule: &MissingRule) -> bool {
    rule.layer == Layer::Network
        && !rule.is_staged()
        && rule.policies.iter().all(|policy| policy.is_shared && is_default_tier(&policy.tier))
}

/// The files to try: one with a policy of the subject's namespace, or else one with another of its objects
/// and one with a cluster-wide policy that isolates the subject.
pub(crate) fn neighbours<'a>(files: &'a impl Files, rule: &MissingRule) -> Vec<Neighbour<'a>> {
    let namespace = &*rule.subject.namespace;
    let selects =
        |object: &PolicyObject| rule.policies.iter().any(|policy| policy.object == *object);
    let is_own = |object: &PolicyObject| {
        rule.policies
            .iter()
            .chain(&rule.opposite_policies)
            .any(|policy| policy.object == *object && !policy.is_shared)
    };
    // A template or an encrypted file comes last, and only to explain why the subject gets no policy.
    let is_read_only = |file: &Path| files.contains(file) && files.read(file).is_err();
    let best = |is_wanted: &dyn Fn(&PolicyObject) -> bool| {
        let policies = files.policies().into_iter();
        let (object, file) = policies
            .filter(|(object, _)| Kind::of(object).is_some() && is_wanted(object))
            .filter(|(object, file)| selects(object) || is_own(object) || !is_read_only(file))
            .min_by_key(|(object, file)| {
                (is_read_only(file), !files.contains(file), !is_own(object), !selects(object))
            })?;
        Some(Neighbour { file, object: Some(object) })
    };
    if let Some(near) = best(&|object| object.namespace.as_deref() == Some(namespace)) {
        return vec![near];
    }
    let of_namespace =
        files.file_of_namespace(namespace).map(|file| Neighbour { file, object: None });
    of_namespace.into_iter().chain(best(&selects)).collect()
}
