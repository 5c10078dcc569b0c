use rstest::rstest;

use super::Readiness::{Failed, Pending, Ready};
use super::*;

const POLICY: &str =
    "kind: WorkloadNetworkPolicy, metadata: {generation: 2}, spec: {mode: protect}";
const DEPLOYMENT: &str = "kind: Deployment, metadata: {generation: 2}, spec: {replicas: 2}";
const VALID: &str = "{type: Ready, status: 'True'}";

#[rstest]
#[case::network_policy("kind: NetworkPolicy", "", Ready)]
#[case::no_answer(POLICY, "", Pending)]
#[case::earlier_answer(POLICY, &format!("observedGeneration: 1, conditions: [{VALID}]"), Pending)]
#[case::enforced(POLICY, &format!("observedGeneration: 2, conditions: [{VALID}, {{type: Enforced, status: 'True'}}]"), Ready)]
#[case::nodes(POLICY, &format!("observedGeneration: 2, conditions: [{VALID}, {{type: Enforced, status: Unknown, reason: WaitingForNodes}}]"), Pending)]
#[case::no_enforcer(POLICY, &format!("observedGeneration: 2, conditions: [{VALID}, {{type: Enforced, status: 'False', message: flannel}}]"), Failed("flannel".into()))]
#[case::conflict(POLICY, "observedGeneration: 2, conditions: [{type: Ready, status: 'False', message: taken}]", Failed("taken".into()))]
#[case::cilium_pending("kind: CiliumNetworkPolicy", "", Pending)]
#[case::cilium_valid(
    "kind: CiliumNetworkPolicy",
    "conditions: [{type: Valid, status: 'True'}]",
    Ready
)]
#[case::new_definition(
    "kind: CustomResourceDefinition",
    "conditions: [{type: Established, status: 'False'}]",
    Pending
)]
#[case::old_replicas(
    DEPLOYMENT,
    "observedGeneration: 2, availableReplicas: 2, updatedReplicas: 1",
    Pending
)]
#[case::available(
    DEPLOYMENT,
    "observedGeneration: 2, availableReplicas: 2, updatedReplicas: 2",
    Ready
)]
fn the_status_decides(#[case] object: &str, #[case] status: &str, #[case] expected: Readiness) {
    let object = serde_saphyr::from_str(&format!("{{{object}, status: {{{status}}}}}")).unwrap();
    assert_eq!(of(&object), expected);
}
