use std::sync::Arc;

use netenf_learn::{
    Entities, Event, Provider, ReportedIdentity, TcpFlags, Transport, Verdict, WorkloadName,
};
use rstest::rstest;

use super::*;
use crate::evaluator::monitor::MonitoredPolicy;
use netenf_objects::object::{Object, parse_objects};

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
spec: {selector: {app: api}, clusterIP: 10.96.0.9, clusterIPs: [10.96.0.9], ports: [{port: 80, targetPort: 8080}]}
---
{apiVersion: v1, kind: Node, metadata: {name: n1}, status: {addresses: [{type: InternalIP, address: 192.168.0.5}]}}
---
apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicy
metadata: {name: deployment-api-ingress, namespace: shop}
spec:
  backend: kubernetes
  mode: protect
  targetRef: {kind: Deployment, name: api}
  direction: Ingress
  kubernetes:
    podSelector: {matchLabels: {app: api}}
    policyTypes: [Ingress]
    ingress: [{from: [{podSelector: {matchLabels: {app: web}}}], ports: [{port: 8080}]}]
";

/// `shop/web`, an address, or `host` and `world` with one.
fn endpoint(text: &str) -> FlowEndpoint {
    let mut endpoint = ReportedIdentity::default();
    let mut address = None;
    for word in text.split(' ') {
        match (word, word.split_once('/')) {
            ("world", _) => endpoint.entities = Entities::WORLD,
            ("host", _) => endpoint.entities = Entities::HOST,
            (_, Some((namespace, name))) => {
                endpoint.namespace = Some(namespace.into());
                endpoint.workload =
                    Some(WorkloadName { kind: "Deployment".into(), name: name.into() });
            }
            (word, None) => address = Some(word.parse().unwrap()),
        }
    }
    FlowEndpoint { identity: Arc::new(endpoint), address, names: Vec::new() }
}

fn flow(from: &str, to: &str, port: u16) -> Observation {
    Observation {
        transport: Transport::Tcp(TcpFlags::SYN),
        source_port: Some(40000),
        destination_port: Some(port),
        verdict: Verdict::Forwarded,
        ..Observation::new(Provider::Hubble, Event::Packet, endpoint(from), endpoint(to))
    }
}

fn evaluate(observation: &Observation, skipped: Option<SkipReason>) -> EvaluatedFlow {
    let (objects, problems) = parse_objects("state", STATE);
    assert_eq!(problems, []);
    let monitored_policies = objects.iter().filter_map(|object| match object {
        Object::Policy(policy) => MonitoredPolicy::of(policy),
        _ => None,
    });
    let monitored_policies: Vec<MonitoredPolicy> = monitored_policies.collect();
    let index = Index::of(objects);
    let mut evaluated = [EvaluatedFlow::new(&index, &Config::default(), observation, skipped)];
    evaluate_flows(&index, &Monitor::new(&index, &monitored_policies), &mut evaluated);
    let [evaluated] = evaluated;
    evaluated
}

fn word(outcome: &FlowOutcome) -> String {
    match outcome {
        FlowOutcome::Learned => "learned".to_owned(),
        FlowOutcome::Skipped(_) => format!("skipped {}", outcome.reason()),
        FlowOutcome::Uncovered(_) => format!("uncovered {}", outcome.reason()),
        FlowOutcome::Violation { id, .. } => {
            assert!(id.starts_with('v'), "{id}");
            format!("violation {}", outcome.reason())
        }
        FlowOutcome::Undecided => "undecided".to_owned(),
    }
}

#[rstest]
#[case::allowed("shop/web", "shop/api", 8080, "learned")]
#[case::no_rule("shop/web", "shop/api", 9090, "violation NoRule")]
#[case::nobodys_policy("shop/api", "shop/web", 80, "learned")]
#[case::through_a_service("shop/web", "10.96.0.9", 80, "learned")]
#[case::outside("shop/web", "world 203.0.113.7", 443, "uncovered External")]
#[case::from_outside("world 203.0.113.7", "shop/web", 443, "uncovered External")]
#[case::node("shop/web", "192.168.0.5", 10250, "uncovered Node")]
#[case::link_local("shop/web", "169.254.169.254", 80, "uncovered LinkLocal")]
#[case::local_dns("shop/web", "169.254.20.10", 53, "learned")]
#[case::system("kube-system/a", "kube-system/b", 80, "skipped OutOfScope")]
#[case::nobody("203.0.113.7", "203.0.113.8", 80, "skipped NotSubject")]
fn evaluates_a_request_with_the_known_objects(
    #[case] from: &str,
    #[case] to: &str,
    #[case] port: u16,
    #[case] expected: &str,
) {
    assert_eq!(word(&evaluate(&flow(from, to, port), None).outcome), expected);
}

#[test]
fn evaluates_no_policy_for_skipped_flows() {
    let evaluated = evaluate(&flow("shop/web", "shop/api", 9090), Some(SkipReason::NodeLocal));
    assert_eq!(
        (word(&evaluated.outcome).as_str(), evaluated.decision),
        ("skipped NodeLocal", None)
    );
}

#[test]
fn each_denial_at_a_protected_pod_is_a_violation() {
    let denied = |port| Observation {
        verdict: Verdict::Dropped,
        drop_reason: Some(netenf_learn::DropReason::Policy),
        direction: Some(Direction::Ingress),
        ..flow("shop/web", "shop/api", port)
    };
    assert_eq!(
        word(&evaluate(&denied(9090), Some(SkipReason::Denied)).outcome),
        "violation NoRule"
    );
    assert_eq!(
        word(&evaluate(&denied(8080), Some(SkipReason::Denied)).outcome),
        "violation Unknown"
    );
}

#[test]
fn shows_the_client_of_a_reply_first() {
    let answer = Observation {
        reply: Some(true),
        transport: Transport::Tcp(TcpFlags::SYN.with(TcpFlags::ACK)),
        source_port: Some(8080),
        destination_port: Some(40000),
        direction: Some(Direction::Egress),
        ..flow("shop/api", "shop/web", 40000)
    };
    let evaluated = evaluate(&answer, Some(SkipReason::Reply));
    assert_eq!(evaluated.source.name.as_deref(), Some("web"));
    assert_eq!((evaluated.port, evaluated.source_port), (Some(8080), Some(40000)));
    assert_eq!(
        (evaluated.direction, word(&evaluated.outcome).as_str()),
        (Direction::Ingress, "skipped Reply")
    );
}

#[test]
fn a_packet_in_the_middle_of_a_connection_is_undecided() {
    let acknowledging = Observation {
        transport: Transport::Tcp(TcpFlags::ACK),
        ..flow("shop/web", "shop/api", 8080)
    };
    assert_eq!(word(&evaluate(&acknowledging, None).outcome), "undecided");
}

#[test]
fn shows_the_workload_behind_a_service() {
    let evaluated = evaluate(&flow("shop/web", "10.96.0.9", 80), None);
    let destination = &evaluated.destination;
    assert_eq!(destination.name.as_deref(), Some("api"));
    assert_eq!(destination.service.as_deref(), Some("shop/api"));
    assert_eq!(evaluated.port, Some(8080));
}

#[rstest]
#[case::egress(Direction::Egress, "shop/web", "shop/api", None)]
#[case::ingress(Direction::Ingress, "shop/web", "shop/api", Some(true))]
fn evaluates_the_side_that_reported_the_flow(
    #[case] direction: Direction,
    #[case] from: &str,
    #[case] to: &str,
    #[case] by_rule: Option<bool>,
) {
    let observation = Observation { direction: Some(direction), ..flow(from, to, 8080) };
    let finding = evaluate(&observation, None).decision.unwrap();
    assert!(finding.is_allowed);
    let rule = matches!(finding.reason, netenf_policy::DecisionReason::Rule(_)).then_some(true);
    assert_eq!(rule, by_rule);
}

/// Unanswered connections are not learned.
#[rstest]
#[case::not_told(None, "learned")]
#[case::answered(Some(true), "learned")]
#[case::unanswered(Some(false), "uncovered Unanswered")]
fn an_unanswered_connection_is_uncovered(#[case] answered: Option<bool>, #[case] expected: &str) {
    let event = Event::Connection;
    let record = Observation { event, answered, ..flow("shop/web", "shop/api", 8080) };
    assert_eq!(word(&evaluate(&record, None).outcome), expected);
}
