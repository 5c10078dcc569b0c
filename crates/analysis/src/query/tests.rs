use netenf_policy::Protocol;
use rstest::rstest;

use super::{
    ApplicablePolicies, NoRecordedSelectors, PolicyScope, Query, QueryContext, Verdict,
    applicable_policies, without_rules,
};
use crate::error::{Hint, QueryErrorKind};
use crate::evaluator::reachability::Reachability;
use netenf_objects::Index;
use netenf_objects::object::{Object, parse_objects};
use netenf_proposals::lifecycle::Resource;

const STATE: &str = r"
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec: {selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: api, namespace: shop}
spec: {selector: {matchLabels: {app: api}}, template: {metadata: {labels: {app: api}}}}
---
apiVersion: v1
kind: Service
metadata: {name: api, namespace: shop}
spec: {selector: {app: api}, ports: [{port: 80, targetPort: 8080}]}
---
apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicy
metadata: {name: deployment-api-ingress, namespace: shop}
spec:
  backend: kubernetes
  mode: monitor
  targetRef: {kind: Deployment, name: api}
  direction: Ingress
  kubernetes: {podSelector: {matchLabels: {app: api}}, policyTypes: [Ingress]}
---
apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicyProposal
metadata: {name: deployment-api-ingress, namespace: shop}
spec:
  backend: kubernetes
  targetRef: {kind: Deployment, name: api}
  direction: Ingress
  kubernetes:
    podSelector: {matchLabels: {app: api}}
    policyTypes: [Ingress]
    ingress: [{}]
";

fn state() -> (Index, Vec<Resource>) {
    let (objects, diagnostics) = parse_objects("state", STATE);
    assert_eq!(diagnostics, []);
    let ours = objects.iter().filter_map(|object| match object {
        Object::Policy(policy) => Some(Resource::from(policy.clone())),
        Object::Proposal(proposal) => Some(Resource::from(proposal.clone())),
        _ => None,
    });
    let ours = ours.collect();
    (Index::of(objects), ours)
}

/// The verdict, or the error.
fn ask(
    from: &str,
    to: &str,
    port: u16,
    scope: PolicyScope,
) -> Result<bool, (QueryErrorKind, Vec<Hint>)> {
    let (index, ours) = state();
    let context = QueryContext {
        index: &index,
        resources: &ours,
        namespace: Some("shop"),
        recorded_selectors: &NoRecordedSelectors,
        trust_domain: None,
    };
    let counted = applicable_policies(&ours, scope);
    let reach = Reachability::new(&counted.policies);
    let asked = Query::parse(&context, from, to, (Protocol::Tcp, port));
    let answer = asked.and_then(|asked| asked.evaluate(&context, &reach));
    let answer =
        answer.map(|answer| answer.verdict == Verdict::Allowed).map_err(|it| (it.kind, it.hints));
    assert_eq!(ask_of_outlines(&index, &ours, (from, to, port), &counted), answer);
    answer
}

/// The same with proposals whose rules were removed after `applicable_policies`.
fn ask_of_outlines(
    index: &Index,
    ours: &[Resource],
    (from, to, port): (&str, &str, u16),
    counted: &ApplicablePolicies,
) -> Result<bool, (QueryErrorKind, Vec<Hint>)> {
    let outlined = |object: &Resource| match object {
        Resource::Proposal(proposal) => without_rules((**proposal).clone()),
        Resource::Policy(_) => object.clone(),
    };
    let ours: Vec<Resource> = ours.iter().map(outlined).collect();
    let context = QueryContext {
        index,
        resources: &ours,
        namespace: Some("shop"),
        recorded_selectors: &NoRecordedSelectors,
        trust_domain: None,
    };
    let reach = Reachability::new(&counted.policies);
    let asked = Query::parse(&context, from, to, (Protocol::Tcp, port));
    let answer = asked.and_then(|asked| asked.evaluate(&context, &reach));
    answer.map(|answer| answer.verdict == Verdict::Allowed).map_err(|it| (it.kind, it.hints))
}

#[test]
fn without_rules_keeps_the_target_of_a_proposal() {
    let (_, ours) = state();
    let proposals = ours.iter().filter_map(|object| match object {
        Resource::Proposal(proposal) => Some((object, without_rules((**proposal).clone()))),
        Resource::Policy(_) => None,
    });
    let mut seen = 0;
    for (whole, outline) in proposals {
        assert_eq!((outline.key(), outline.target_ref()), (whole.key(), whole.target_ref()));
        let spec = outline.as_proposal().unwrap().spec.kubernetes.as_ref().unwrap();
        assert_eq!(spec.pod_selector.as_ref(), whole.selector());
        assert!(spec.ingress.is_none() && spec.egress.is_none() && outline.gaps().is_empty());
        seen += 1;
    }
    assert!(seen > 0);
}

#[rstest]
#[case::in_force(PolicyScope::InForce, true)]
#[case::assumed(PolicyScope::AssumeProtect, false)]
fn policies_in_monitor_mode_apply_if_protection_is_assumed(
    #[case] scope: PolicyScope,
    #[case] allowed: bool,
) {
    assert_eq!(ask("deploy/web", "deploy/api", 8080, scope), Ok(allowed));
    assert_eq!(ask("deploy/web", "svc/api", 80, scope), Ok(allowed), "through its Service");
}

#[test]
fn a_policy_replaces_the_proposal_of_its_name() {
    let (_, ours) = state();
    let kinds = applicable_policies(&ours, PolicyScope::AssumeProtect).policies;
    let kinds: Vec<&str> = kinds.iter().map(|policy| &*policy.object.kind).collect();
    assert_eq!(kinds, ["WorkloadNetworkPolicy"]);
}

#[rstest]
#[case::no_end("nonsense", "deploy/api", 80, QueryErrorKind::Malformed)]
#[case::no_address("10.0.0.999", "deploy/api", 80, QueryErrorKind::Malformed)]
#[case::no_workload("deploy/wbe", "deploy/api", 80, QueryErrorKind::NotFound)]
#[case::no_node("node/n1", "deploy/api", 80, QueryErrorKind::NotFound)]
#[case::no_namespace("ns/nowhere", "deploy/api", 80, QueryErrorKind::NotFound)]
#[case::no_api_server("apiserver", "deploy/api", 80, QueryErrorKind::NotFound)]
#[case::no_service("deploy/web", "svc/nothing", 80, QueryErrorKind::NotFound)]
#[case::no_port_of_it("deploy/web", "svc/api", 81, QueryErrorKind::NotFound)]
fn distinguishes_malformed_from_unknown_endpoints(
    #[case] from: &str,
    #[case] to: &str,
    #[case] port: u16,
    #[case] expected: QueryErrorKind,
) {
    let (fault, hints) = ask(from, to, port, PolicyScope::InForce).unwrap_err();
    assert_eq!(fault, expected);
    assert!(fault == QueryErrorKind::NotFound || !hints.is_empty(), "a malformed query has a hint");
}

#[test]
fn suggests_similar_names() {
    let (_, hints) = ask("deploy/wbe", "deploy/api", 80, PolicyScope::InForce).unwrap_err();
    assert_eq!(hints, [Hint::Text("did you mean shop/deployment/web?".to_owned())]);
}
