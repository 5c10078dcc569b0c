//! Finds misspelled kinds, which would otherwise be skipped like those that no rule reads.

use netenf_api::GROUP;

use super::Document;

/// The kinds that rules read, and those that resemble one of them.
const KINDS: &str = "APIService ClusterRole ClusterRoleBinding ConfigMap CronJob \
    CustomResourceDefinition DaemonSet Deployment EndpointSlice Endpoints GRPCRoute Gateway \
    GatewayClass HTTPRoute Ingress IngressClass Job MutatingWebhookConfiguration Namespace \
    NetworkIntent NetworkPolicy OperandTable Pod PodMonitor ReferenceGrant ReplicaSet \
    ReplicationController Role RoleBinding Route Secret Service ServiceAccount ServiceMonitor \
    StatefulSet TCPRoute TLSRoute UDPRoute ValidatingWebhookConfiguration";

/// Up to this length, a kind with two other letters is another word.
const SHORT: usize = 6;

/// Says what is wrong with the kind or the API group of an object.
pub(super) fn check(document: &Document) -> Option<String> {
    let (kind, group) = (document.kind(), document.group());
    let version = match kind {
        "NetworkIntent" | "OperandTable" if !document.is(GROUP, kind) && is_near(group, GROUP) => {
            Some(format!("{GROUP}/{}", netenf_api::VERSION))
        }
        "ConfigMap" | "Secret" | "Service" if !group.is_empty() && !group.contains('.') => {
            Some("v1".to_owned())
        }
        _ => None,
    };
    if let Some(version) = version {
        return Some(format!(
            "{document} has a wrong apiVersion and was left out; write {version}"
        ));
    }
    // Other groups may have any kind.
    let is_known_group = !group.contains('.')
        || group.ends_with(".k8s.io")
        || [GROUP, "monitoring.coreos.com"].contains(&group);
    if !is_known_group || KINDS.split(' ').any(|known| known == kind) {
        return None;
    }
    let meant = KINDS.split(' ').find(|known| is_near(kind, known))?;
    Some(format!("the kind {kind} is unknown, so {} was left out; write {meant}", document.name()))
}

fn is_near(text: &str, known: &str) -> bool {
    let edits = if known.len() <= SHORT { 1 } else { 2 };
    is_within(text.to_ascii_lowercase().as_bytes(), known.to_ascii_lowercase().as_bytes(), edits)
}

/// Whether `edits` inserted, removed, replaced or exchanged letters make both texts equal.
fn is_within(left: &[u8], right: &[u8], edits: usize) -> bool {
    let common = left.iter().zip(right).take_while(|(left, right)| left == right).count();
    let (left, right) = (&left[common..], &right[common..]);
    if left.is_empty() || right.is_empty() {
        return left.len() + right.len() <= edits;
    }
    let is_exchange = left.get(1) == right.first() && right.get(1) == left.first();
    let steps = [(1, 0), (0, 1), (1, 1), (2, 2)];
    edits > 0
        && steps[..if is_exchange { 4 } else { 3 }]
            .iter()
            .any(|(own, other)| is_within(&left[*own..], &right[*other..], edits - 1))
}
