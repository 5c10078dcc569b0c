//! Tests of explanations: the tier, policy and rule that decided, and for a denial the nearest
//! allow rule with its mismatches.

use std::time::Duration;

use netenf_policy::dns::DomainName;
use netenf_policy::{
    Connection, DecisionReason, Direction, Endpoint, ExplainedDecision, Labels, Mismatch, Packet,
    PodEndpoint, PodSet, Policies, Policy, PolicyObject, Protocol, Rule, Selector, Tier,
    TransportDecision, TransportSet,
};
use rstest::rstest;

use crate::world::World;

const CLUSTER: &str = "namespace x ns=x
    namespace y ns=y
    node n1 172.18.0.1 os=linux
    pod x/a 10.0.0.1 app=a node=n1 ports=web/tcp/80
    pod x/b 10.0.0.2 app=b node=n1
    pod y/a 10.0.1.1 app=a node=n2
    np x/db app=a Ingress
      ingress own(app=b) : tcp:80
      ingress pods(ns=x;app=c) : udp:53
    cnp guard Admin 5 pods(ns=x;app=b)
      egress Accept pods(ns=x;app=a)
      egress Pass ns(ns=y) : tcp:1
      egress Deny ns(*)
    cnp last Baseline 5 pods(ns=y;*)
      egress Accept ns(ns=y)
      egress Deny net(0.0.0.0/0)";

fn summary(decision: &ExplainedDecision) -> String {
    let by = match &decision.reason {
        DecisionReason::NotAPod => "no pod".to_owned(),
        DecisionReason::SamePod => "itself".to_owned(),
        DecisionReason::OwnNode => "own node".to_owned(),
        DecisionReason::Default => "default".to_owned(),
        DecisionReason::Isolated(objects) => {
            let names = objects.iter().map(|object| &*object.name).collect::<Vec<_>>();
            format!("isolated by {}", names.join(", "))
        }
        DecisionReason::Rule(rule) => {
            let tier = rule.tier.name.replace("NetworkPolicy", "namespace").to_lowercase();
            format!("{tier} {} {} {:?}", rule.policy.name, rule.index, rule.action)
        }
    };
    match &decision.nearest_rule {
        None => by,
        Some(near) => {
            format!(
                "{by}; {} {} lacks {:?}",
                near.rule.policy.name, near.rule.index, near.mismatches
            )
        }
    }
}

#[rstest]
#[case::a_rule_allows("10.0.0.2", "10.0.0.1", 80, "admin guard 0 Accept", "namespace db 0 Accept")]
#[case::wrong_port(
    "10.0.0.2",
    "10.0.0.1",
    81,
    "admin guard 0 Accept",
    "isolated by db; db 0 lacks [Port]"
)]
#[case::wrong_peer("203.0.113.9", "10.0.0.1", 80, "no pod", "isolated by db; db 0 lacks [Peer]")]
#[case::wrong_namespace(
    "10.0.0.2",
    "10.0.1.1",
    80,
    "admin guard 2 Deny; guard 0 lacks [Namespace]",
    "default"
)]
#[case::pass_continues_with_the_next_tier("10.0.0.2", "10.0.1.1", 1, "default", "default")]
#[case::baseline_denies(
    "10.0.1.1",
    "10.0.0.2",
    80,
    "baseline last 1 Deny; last 0 lacks [Namespace]",
    "default"
)]
#[case::wrong_port_and_peer(
    "10.0.1.1",
    "10.0.0.1",
    81,
    "baseline last 1 Deny; last 0 lacks [Namespace]",
    "isolated by db; db 0 lacks [Port, Peer]"
)]
#[case::same_pod("10.0.0.1", "10.0.0.1", 80, "itself", "itself")]
#[case::own_node("172.18.0.1", "10.0.0.1", 80, "no pod", "own node")]
#[case::outside("203.0.113.9", "203.0.113.8", 80, "no pod", "no pod")]
fn an_explanation_names_the_reason_and_the_nearest_rule(
    #[case] source: &str,
    #[case] destination: &str,
    #[case] port: u16,
    #[case] egress: &str,
    #[case] ingress: &str,
) {
    let mut world = World::of(CLUSTER);
    let (source, destination) = (source.parse().unwrap(), destination.parse().unwrap());
    let packet = Packet::new(source, destination, Protocol::Tcp, port);
    let explanation = world.engine.explain(&packet, Duration::ZERO);
    assert_eq!(
        (summary(&explanation.egress), summary(&explanation.ingress)),
        (egress.into(), ingress.into())
    );
    let verdict = world.engine.publish().verdict(&packet, Duration::ZERO);
    assert_eq!(verdict.is_allowed(), explanation.is_allowed());
}

#[rstest]
#[case::protocol("np x/p app=a Ingress\n ingress : udp:80", vec![Mismatch::Protocol])]
#[case::fewest_mismatches("np x/p app=a Ingress\n ingress ns(ns=z) : udp:80\n ingress own(app=b) : tcp:81", vec![Mismatch::Port])]
#[case::precedence("cnp p Admin 1 ns(*)\n ingress Deny ns(*)\n ingress Accept ns(*)", vec![Mismatch::Precedence])]
#[case::unknown_peer("cnp p Admin 1 ns(*)\n ingress Accept ?\n ingress Deny ns(*)", vec![Mismatch::NotUnderstood])]
#[case::excepted("np x/p app=a Ingress\n ingress block(10.0.0.0/8!10.0.0.0/24)", vec![Mismatch::ExceptBlock])]
#[case::in_another_block("np x/p app=a Ingress\n ingress block(10.1.0.0/16!10.1.0.0/24)", vec![Mismatch::Peer])]
#[case::excepted_is_nearer_than_another_peer(
    "np x/p app=a Ingress\n ingress own(app=z)\n ingress block(10.0.0.0/8!10.0.0.2/32)", vec![Mismatch::ExceptBlock]
)]
fn the_nearest_rule_has_these_mismatches(
    #[case] policies: &str,
    #[case] mismatches: Vec<Mismatch>,
) {
    let mut world = World::of("namespace x ns=x\npod x/a 10.0.0.1 app=a\npod x/b 10.0.0.2 app=b");
    world.read(policies);
    let (source, destination) = (world.address("x/b"), world.address("x/a"));
    let packet = Packet::new(source, destination, Protocol::Tcp, 80);
    let nearest = world.engine.explain(&packet, Duration::ZERO).ingress.nearest_rule;
    assert_eq!(nearest.map(|near| near.mismatches), Some(mismatches));
}

/// A list is empty if all of its items were invalid. It then matches nothing.
#[rstest]
#[case::ports(Rule::accept(None, Some(vec![])), vec![Mismatch::Port])]
#[case::peers(Rule::accept(Some(vec![]), None), vec![Mismatch::Peer])]
fn an_empty_list_is_a_mismatch(#[case] rule: Rule, #[case] mismatches: Vec<Mismatch>) {
    let object = PolicyObject::namespaced("NetworkPolicy", "x", "p");
    let subject = PodSet::in_namespace("x", Selector::default());
    let policy =
        Policy { ingress: Some(vec![rule]), ..Policy::new(object, Tier::NETWORK_POLICY, subject) };
    let destination =
        Endpoint::Pod(PodEndpoint { namespace: "x".into(), ..PodEndpoint::default() });
    let source = Endpoint::Address("203.0.113.7".parse().unwrap());
    let connection = Connection { source, destination, protocol: Protocol::Tcp, port: 80 };
    let nearest = Policies::new([&policy]).explain(&connection).ingress.nearest_rule;
    assert_eq!(nearest.map(|near| near.mismatches), Some(mismatches));
}

/// Given endpoints stand for workloads that need not run.
#[test]
fn given_endpoints_are_evaluated_by_all_tiers() {
    let world = World::of(CLUSTER);
    let cluster = world.engine.cluster();
    let policies = Policies::new(cluster.policies.values().map(|policy| &**policy));
    let pod = |namespace: &str, app: &str| {
        Endpoint::Pod(PodEndpoint {
            namespace: namespace.into(),
            namespace_labels: crate::text::labels(&format!("ns={namespace},name={namespace}")),
            labels: crate::text::labels(&format!("app={app}")),
            ..PodEndpoint::default()
        })
    };
    let node = Endpoint::Node {
        name: "n1".into(),
        labels: crate::text::labels("os=linux"),
        addresses: Vec::new(),
    };
    let explain = |source: Endpoint, destination: Endpoint| {
        let connection = Connection { source, destination, protocol: Protocol::Tcp, port: 80 };
        let explanation = policies.explain(&connection);
        (summary(&explanation.egress), summary(&explanation.ingress))
    };
    let (egress, ingress) = explain(pod("x", "b"), pod("x", "a"));
    assert_eq!((&*egress, &*ingress), ("admin guard 0 Accept", "namespace db 0 Accept"));
    assert_eq!(explain(pod("x", "b"), node).0, "default");
    assert_eq!(explain(Endpoint::Unknown, pod("x", "a")).1, "isolated by db; db 0 lacks [Peer]");
}

/// The properties of these endpoints are only partly known.
#[rstest]
#[case::name_of_a_rule(
    "egress Accept dns(*.example.com)\n egress Deny net(0.0.0.0/0)",
    "api.example.com",
    true
)]
#[case::another_name(
    "egress Accept dns(*.example.com)\n egress Deny net(0.0.0.0/0)",
    "example.com",
    false
)]
#[case::some_addresses(
    "egress Accept net(203.0.113.0/24)\n egress Deny net(::/0)",
    "api.example.com",
    false
)]
#[case::denial_of_some_addresses("egress Deny net(203.0.113.0/24)", "api.example.com", true)]
#[case::all_addresses_allow_no_pod(
    "egress Accept net(0.0.0.0/0)\n egress Deny ns(*)",
    "x/b",
    false
)]
#[case::all_addresses_deny_a_pod("egress Deny net(0.0.0.0/0)", "x/b", false)]
#[case::all_addresses_deny_a_node_without_any("egress Deny net(0.0.0.0/0)", "node", false)]
#[case::some_addresses_deny_no_node_without_any("egress Deny net(0.0.0.0/1)", "node", true)]
#[case::all_addresses_allow_no_node_without_any(
    "egress Accept net(::/0)\n egress Deny net(::/0)",
    "node",
    false
)]
#[case::all_addresses_deny_whatever_it_is("egress Deny net(::/0)", "unknown", false)]
#[case::all_addresses_of_a_family_hold_a_name(
    "egress Accept net(::/0)\n egress Deny net(0.0.0.0/0)",
    "api.example.com",
    true
)]
#[case::itself("egress Deny ns(*)", "x/a", true)]
fn unknown_properties_do_not_allow_a_connection(
    #[case] rules: &str,
    #[case] peer: &str,
    #[case] allowed: bool,
) {
    let world = World::of(&format!("cnp p Admin 1 ns(*)\n {rules}"));
    let pod = |name: &str| {
        let (namespace, name) = name.split_once('/')?;
        let (namespace, name) = (namespace.into(), Some(name.into()));
        Some(Endpoint::Pod(PodEndpoint { namespace, name, ..PodEndpoint::default() }))
    };
    let destination = match peer {
        "node" => {
            Endpoint::Node { name: "n1".into(), labels: Labels::default(), addresses: vec![] }
        }
        "unknown" => Endpoint::Unknown,
        _ => pod(peer).unwrap_or_else(|| Endpoint::DomainName(DomainName::parse(peer).unwrap())),
    };
    let cluster = world.engine.cluster();
    let policies = Policies::new(cluster.policies.values().map(|policy| &**policy));
    let source = pod("x/a").unwrap();
    let connection = Connection { source, destination, protocol: Protocol::Tcp, port: 443 };
    assert_eq!(policies.explain(&connection).is_allowed(), allowed);
}

#[rstest]
#[case::all_of_one_family("egress block(0.0.0.0/0)", true)]
#[case::all_of_the_other("egress block(::/0)", true)]
#[case::not_all("egress block(0.0.0.0/1)", false)]
#[case::without_some("egress block(0.0.0.0/0!10.0.0.0/8)", false)]
fn a_name_is_in_a_block_of_all_addresses(#[case] rule: &str, #[case] allowed: bool) {
    let world = World::of(&format!("np x/p app=a Egress\n {rule}"));
    let cluster = world.engine.cluster();
    let policies = Policies::new(cluster.policies.values().map(|policy| &**policy));
    let labels = crate::text::labels("app=a");
    let source =
        Endpoint::Pod(PodEndpoint { namespace: "x".into(), labels, ..PodEndpoint::default() });
    let destination = Endpoint::DomainName(DomainName::parse("api.example.com").unwrap());
    let connection = Connection { source, destination, protocol: Protocol::Tcp, port: 443 };
    assert_eq!(policies.explain(&connection).is_allowed(), allowed);
}

#[rstest]
#[case::from_its_node("n1", DecisionReason::OwnNode)]
#[case::from_another_node("n2", DecisionReason::Default)]
fn a_node_reaches_its_own_pods(#[case] node: &str, #[case] by: DecisionReason) {
    let source =
        Endpoint::Node { name: node.into(), labels: Labels::default(), addresses: Vec::new() };
    let pod =
        PodEndpoint { name: Some("a".into()), node: Some("n1".into()), ..PodEndpoint::default() };
    let parts =
        Policies::default().transport_decisions(Direction::Ingress, &source, &Endpoint::Pod(pod));
    assert_eq!(
        parts,
        [TransportDecision { transports: TransportSet::all(), is_allowed: true, reason: by }]
    );
}
