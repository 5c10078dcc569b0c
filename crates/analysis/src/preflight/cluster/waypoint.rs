//! Finds waypoints that an Istio policy would lock out.
//!
//! A pod behind a waypoint sees the waypoint as its only caller. Istio runs the waypoint as a
//! `ServiceAccount` with the name of its Gateway.

use netenf_api::IstioPolicySpec;
use netenf_policy::Labels;

const WAYPOINT: &str = "istio.io/use-waypoint";
const WAYPOINT_NAMESPACE: &str = "istio.io/use-waypoint-namespace";

/// The waypoint of a pod in `namespace` as `NAMESPACE/NAME`, if no rule allows it. `labels` are
/// those of the pod, which come first, and those of the namespace.
pub(super) fn locked_out(
    policy: &IstioPolicySpec,
    namespace: &str,
    labels: [&Labels; 2],
) -> Option<String> {
    let (name, labels) = labels.into_iter().find_map(|it| Some((it.value(WAYPOINT)?, it)))?;
    let namespace = labels.value(WAYPOINT_NAMESPACE).unwrap_or(namespace);
    // The trust domain is not known here.
    let path = format!("/ns/{namespace}/sa/{name}");
    let is_waypoint = |principal: &String| principal == "*" || principal.ends_with(&path);
    let is_allowed = policy.rules.iter().any(|rule| {
        let mut principals = rule.from.iter().flat_map(|from| &from.source.principals);
        rule.from.is_empty() || principals.any(is_waypoint)
    });
    (name != "none" && !is_allowed).then(|| format!("{namespace}/{name}"))
}
