use Kind::{AdminNetworkPolicy, BaselineAdminNetworkPolicy, ClusterNetworkPolicy};
use netenf_policy::RuleEffect;
use netenf_policy::{DomainPattern, Labels, Port, PortMatch, PortRange, Protocol};
use rstest::rstest;
use serde_json::{Value, json};

use super::*;
use crate::translation::{PolicyDocument, PolicyKind};

#[derive(Debug, Clone, Copy, PartialEq)]
#[expect(clippy::enum_variant_names, reason = "these are the names of the kinds")]
enum Kind {
    AdminNetworkPolicy,
    BaselineAdminNetworkPolicy,
    ClusterNetworkPolicy,
}

impl std::fmt::Display for Kind {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "{self:?}")
    }
}

fn translated(kind: Kind, spec: &Value) -> (Policy, Vec<Diagnostic>) {
    let document = json!({"metadata": {"name": "default"}, "spec": spec});
    let kind = PolicyKind::named(&kind.to_string()).unwrap();
    PolicyDocument { kind, document }.translate().unwrap()
}

/// The spec of a policy for every pod with one rule.
fn with_rule(kind: Kind, direction: Direction, rule: &Value) -> Value {
    let mut spec = json!({"subject": {"namespaces": {}}});
    match kind {
        AdminNetworkPolicy => spec["priority"] = json!(7),
        BaselineAdminNetworkPolicy => {}
        ClusterNetworkPolicy => {
            spec["priority"] = json!(7);
            spec["tier"] = json!("Admin");
        }
    }
    match direction {
        Direction::Ingress => spec["ingress"] = json!([rule]),
        Direction::Egress => spec["egress"] = json!([rule]),
    }
    spec
}

fn accept(kind: Kind) -> &'static str {
    match kind {
        ClusterNetworkPolicy => "Accept",
        AdminNetworkPolicy | BaselineAdminNetworkPolicy => "Allow",
    }
}

fn ports_field(kind: Kind) -> &'static str {
    match kind {
        ClusterNetworkPolicy => "protocols",
        AdminNetworkPolicy | BaselineAdminNetworkPolicy => "ports",
    }
}

fn labelled(label: &str, value: &str) -> Selector {
    let labels: Labels = [(label, value)].into_iter().collect();
    Selector::of_labels(labels)
}

fn everywhere(pods: Selector) -> Peer {
    Peer::Pods(PodSet::by_labels(Selector::default(), pods))
}

#[rstest]
#[case::admin(AdminNetworkPolicy, json!({"priority": 7}), Tier::ADMIN, 7)]
#[case::baseline(BaselineAdminNetworkPolicy, json!({}), Tier::BASELINE, 0)]
#[case::cluster_admin(ClusterNetworkPolicy, json!({"tier": "Admin", "priority": 0}), Tier::ADMIN, 0)]
#[case::cluster_baseline(ClusterNetworkPolicy, json!({"tier": "Baseline", "priority": 1000}), Tier::BASELINE, 1000)]
fn translates_the_whole_policy(
    #[case] kind: Kind,
    #[case] mut spec: Value,
    #[case] tier: Tier,
    #[case] priority: i32,
) {
    spec["subject"] = json!({"pods": {"namespaceSelector": {"matchLabels": {"ns": "x"}}, "podSelector": {"matchLabels": {"app": "a"}}}});
    spec["ingress"] =
        json!([{"name": "first", "action": accept(kind), "from": [{"namespaces": {}}]}]);
    spec["egress"] = json!([{"action": "Deny", "to": [{"namespaces": {"matchLabels": {"ns": "y"}}}]}, {"action": accept(kind), "to": [{"networks": ["::/0"]}]}]);
    let subject = PodSet::by_labels(labelled("ns", "x"), labelled("app", "a"));
    let other = PodSet::by_labels(labelled("ns", "y"), Selector::default());
    let rule = |name: Option<&str>, action, peer| Rule {
        pod_only_peers: Box::default(),
        details: None,
        name: name.map(Into::into),
        action,
        peers: vec![peer],
        ports: None,
    };
    let expected = Policy {
        condition: None,
        object: PolicyObject::cluster_wide(&kind.to_string(), "default"),
        is_staged: false,
        tier,
        priority,
        subject,
        ingress: Some(vec![rule(Some("first"), Action::Accept, everywhere(Selector::default()))]),
        egress: Some(vec![
            rule(None, Action::Deny, Peer::Pods(other)),
            rule(
                None,
                Action::Accept,
                Peer::Networks { blocks: vec!["::/0".parse().unwrap()], except: Vec::new() },
            ),
        ]),
    };
    assert_eq!(translated(kind, &spec), (expected, Vec::new()));
}

#[rstest]
#[case::namespaces(ClusterNetworkPolicy, json!({"namespaces": {}}), everywhere(Selector::default()))]
#[case::pods(ClusterNetworkPolicy, json!({"pods": {"podSelector": {"matchLabels": {"app": "a"}}}}), everywhere(labelled("app", "a")))]
#[case::null_is_absent(ClusterNetworkPolicy, json!({"pods": null, "namespaces": {"matchLabels": null}}), everywhere(Selector::default()))]
#[case::nodes(ClusterNetworkPolicy, json!({"nodes": {"matchLabels": {"os": "linux"}}}), Peer::Nodes(labelled("os", "linux")))]
#[case::networks(ClusterNetworkPolicy, json!({"networks": ["10.0.0.0/8", "FD00::/8"]}), Peer::Networks { blocks: vec!["10.0.0.0/8".parse().unwrap(), "fd00::/8".parse().unwrap()], except: Vec::new() })]
#[case::masked_later(AdminNetworkPolicy, json!({"networks": ["10.1.2.3/8"]}), Peer::Networks { blocks: vec!["10.0.0.0/8".parse().unwrap()], except: Vec::new() })]
#[case::names(ClusterNetworkPolicy, json!({"domainNames": ["*.example.com.", "EXAMPLE.com"]}), Peer::Domains(vec![DomainPattern::parse("*.example.com").unwrap(), DomainPattern::parse("example.com").unwrap()]))]
#[case::names_in_v1alpha1(AdminNetworkPolicy, json!({"domainNames": ["example.com"]}), Peer::Domains(vec![DomainPattern::parse("example.com").unwrap()]))]
fn translates_each_form_of_a_peer(#[case] kind: Kind, #[case] peer: Value, #[case] expected: Peer) {
    let rule = json!({"action": accept(kind), "to": [peer]});
    let (policy, diagnostics) = translated(kind, &with_rule(kind, Direction::Egress, &rule));
    assert_eq!(
        (&policy.egress.as_ref().unwrap()[0].peers, diagnostics),
        (&vec![expected], Vec::new())
    );
}

/// The schemas of v1alpha1 and of the first release of v1alpha2 require a CIDR and no more.
#[rstest]
#[case::admin(AdminNetworkPolicy)]
#[case::baseline(BaselineAdminNetworkPolicy)]
#[case::cluster(ClusterNetworkPolicy)]
fn accepts_networks_with_bits_after_their_prefix(#[case] kind: Kind) {
    let rule = json!({"action": accept(kind), "to": [{"networks": ["10.20.0.1/16"]}]});
    let (policy, _) = translated(kind, &with_rule(kind, Direction::Egress, &rule));
    let network = "10.20.0.0/16".parse().unwrap();
    assert_eq!(
        policy.egress.as_ref().unwrap()[0].peers,
        [Peer::Networks { blocks: vec![network], except: Vec::new() }]
    );
}

fn ports(protocol: Protocol, first: u16, last: u16) -> Port {
    Port::Protocol(PortMatch { protocol, range: PortRange::Numbers(first, last) })
}

#[rstest]
#[case::number(AdminNetworkPolicy, json!({"portNumber": {"protocol": "UDP", "port": 53}}), ports(Protocol::Udp, 53, 53))]
#[case::default_protocol(AdminNetworkPolicy, json!({"portNumber": {"port": 53}}), ports(Protocol::Tcp, 53, 53))]
#[case::range(BaselineAdminNetworkPolicy, json!({"portRange": {"protocol": "SCTP", "start": 1, "end": 65535}}), ports(Protocol::Sctp, 1, 65535))]
#[case::range_of_one(AdminNetworkPolicy, json!({"portRange": {"start": 80, "end": 80}}), ports(Protocol::Tcp, 80, 80))]
#[case::name(AdminNetworkPolicy, json!({"namedPort": "web"}), Port::Named("web".into()))]
#[case::tcp(ClusterNetworkPolicy, json!({"tcp": {"destinationPort": {"number": 80}}}), ports(Protocol::Tcp, 80, 80))]
#[case::udp(ClusterNetworkPolicy, json!({"udp": {"destinationPort": {"range": {"start": 80, "end": 81}}}}), ports(Protocol::Udp, 80, 81))]
#[case::sctp(ClusterNetworkPolicy, json!({"sctp": {"destinationPort": {"number": 65535}}}), ports(Protocol::Sctp, 65535, 65535))]
#[case::later_name(ClusterNetworkPolicy, json!({"destinationNamedPort": "web"}), Port::Named("web".into()))]
fn translates_each_form_of_a_port(#[case] kind: Kind, #[case] port: Value, #[case] expected: Port) {
    let rule = json!({"action": "Deny", "from": [{"namespaces": {}}], ports_field(kind): [port]});
    let (policy, diagnostics) = translated(kind, &with_rule(kind, Direction::Ingress, &rule));
    assert_eq!(
        (&policy.ingress.as_ref().unwrap()[0].ports, diagnostics),
        (&Some(vec![expected]), Vec::new())
    );
}

#[rstest]
#[case::absent(json!({}))]
#[case::empty(json!({"protocols": []}))]
#[case::null(json!({"protocols": null}))]
fn a_rule_without_ports_matches_every_protocol(#[case] mut rule: Value) {
    rule["action"] = json!("Pass");
    rule["from"] = json!([{"namespaces": {}}]);
    let spec = with_rule(ClusterNetworkPolicy, Direction::Ingress, &rule);
    let (policy, diagnostics) = translated(ClusterNetworkPolicy, &spec);
    assert_eq!((&policy.ingress.as_ref().unwrap()[0].ports, diagnostics), (&None, Vec::new()));
}

/// Each egress rule of a [`ClusterNetworkPolicy`] has one problem.
#[rstest]
#[case::empty_peer(json!({"to": [{}]}), "to[0]", "is empty")]
#[case::no_peer(json!({"to": []}), "to", "is empty")]
#[case::absent_peers(json!({}), "to", "is missing")]
#[case::peers_are_not_a_list(json!({"to": {}}), "to", "is not a list")]
#[case::peer_is_not_an_object(json!({"to": [5]}), "to[0]", "is not an object")]
#[case::several_members(json!({"to": [{"namespaces": {}, "networks": ["0.0.0.0/0"]}]}), "to[0]", "has several members, and the API allows one")]
#[case::unknown_member(json!({"to": [{"services": {}}]}), "to[0].services", "is not known")]
#[case::unknown_field_of_pods(json!({"to": [{"pods": {"podSelector": {}, "sameLabels": ["a"]}}]}), "to[0].pods.sameLabels", "is not known")]
#[case::unknown_field_of_a_selector(json!({"to": [{"namespaces": {"matchLabel": {}}}]}), "to[0].namespaces.matchLabel", "is not known")]
#[case::unknown_field_of_an_expression(json!({"to": [{"namespaces": {"matchExpressions": [{"key": "a", "operator": "Exists", "not": 1}]}}]}), "to[0].namespaces.matchExpressions[0].not", "is not known")]
#[case::operator(json!({"to": [{"nodes": {"matchExpressions": [{"key": "a", "operator": "In", "values": []}]}}]}), "to[0].nodes.matchExpressions[0]", "operator In has no values, which the API refuses")]
#[case::no_label(json!({"to": [{"namespaces": {"matchLabels": {"a": "b c"}}}]}), "to[0].namespaces.matchLabels", r#""a": "b c" is not a label"#)]
#[case::no_cidr(json!({"to": [{"networks": ["10.0.0.300/24"]}]}), "to[0].networks[0]", r#""10.0.0.300/24" is not a CIDR"#)]
#[case::leading_zeros(json!({"to": [{"networks": ["010.0.0.0/8"]}]}), "to[0].networks[0]", r#""010.0.0.0/8" is not a CIDR"#)]
#[case::mapped(json!({"to": [{"networks": ["::ffff:10.0.0.0/104"]}]}), "to[0].networks[0]", r#""::ffff:10.0.0.0/104" is not a CIDR"#)]
#[case::no_networks(json!({"to": [{"networks": []}]}), "to[0].networks", "is empty")]
#[case::one_label(json!({"to": [{"domainNames": ["com"]}]}), "to[0].domainNames[0]", r#""com" is not a domain name with two labels or more"#)]
#[case::star_alone(json!({"to": [{"domainNames": ["*.com"]}]}), "to[0].domainNames[0]", r#""*.com" is not a domain name with two labels or more"#)]
#[case::star_inside(json!({"to": [{"domainNames": ["a.*.com"]}]}), "to[0].domainNames[0]", r#""a.*.com" is not a domain name with two labels or more"#)]
#[case::outer_dash(json!({"to": [{"domainNames": ["-a.example.com"]}]}), "to[0].domainNames[0]", r#""-a.example.com" is not a domain name with two labels or more"#)]
#[case::outer_underscore(json!({"to": [{"domainNames": ["a_.example.com"]}]}), "to[0].domainNames[0]", r#""a_.example.com" is not a domain name with two labels or more"#)]
#[case::unknown_field_of_the_rule(json!({"to": [{"namespaces": {}}], "ports": []}), "ports", "is not known")]
#[case::unknown_protocol(json!({"to": [{"namespaces": {}}], "protocols": [{"icmp": {}}]}), "protocols[0].icmp", "is not known")]
#[case::empty_port(json!({"to": [{"namespaces": {}}], "protocols": [{}]}), "protocols[0]", "is empty")]
#[case::empty_tcp(json!({"to": [{"namespaces": {}}], "protocols": [{"tcp": {}}]}), "protocols[0].tcp.destinationPort", "is missing")]
#[case::source_port(json!({"to": [{"namespaces": {}}], "protocols": [{"tcp": {"sourcePort": 1}}]}), "protocols[0].tcp.sourcePort", "is not known")]
#[case::number_and_range(json!({"to": [{"namespaces": {}}], "protocols": [{"tcp": {"destinationPort": {"number": 1, "range": {"start": 1, "end": 2}}}}]}), "protocols[0].tcp.destinationPort", "has several members, and the API allows one")]
#[case::port_zero(json!({"to": [{"namespaces": {}}], "protocols": [{"tcp": {"destinationPort": {"number": 0}}}]}), "protocols[0].tcp.destinationPort.number", "0 is not from 1 to 65535")]
#[case::port_too_high(json!({"to": [{"namespaces": {}}], "protocols": [{"udp": {"destinationPort": {"number": 65536}}}]}), "protocols[0].udp.destinationPort.number", "65536 is not from 1 to 65535")]
#[case::port_as_text(json!({"to": [{"namespaces": {}}], "protocols": [{"tcp": {"destinationPort": {"number": "80"}}}]}), "protocols[0].tcp.destinationPort.number", "is not an integer")]
#[case::start_is_end(json!({"to": [{"namespaces": {}}], "protocols": [{"tcp": {"destinationPort": {"range": {"start": 80, "end": 80}}}}]}), "protocols[0].tcp.destinationPort.range", "from 80 to 80 is not a range")]
#[case::start_after_end(json!({"to": [{"namespaces": {}}], "protocols": [{"tcp": {"destinationPort": {"range": {"start": 81, "end": 80}}}}]}), "protocols[0].tcp.destinationPort.range", "from 81 to 80 is not a range")]
#[case::no_end(json!({"to": [{"namespaces": {}}], "protocols": [{"tcp": {"destinationPort": {"range": {"start": 81}}}}]}), "protocols[0].tcp.destinationPort.range.end", "is missing")]
#[case::no_port_name(json!({"to": [{"namespaces": {}}], "protocols": [{"destinationNamedPort": ""}]}), "protocols[0].destinationNamedPort", "is empty")]
#[case::port_name_of_a_network(json!({"to": [{"networks": ["0.0.0.0/0"]}], "protocols": [{"destinationNamedPort": "web"}]}), "protocols[0]", "names a port, and a peer of the rule has no port names")]
#[case::one_of_two_peers(json!({"to": [{"namespaces": {}}, {}]}), "to[1]", "is empty")]
fn one_unknown_part_closes_the_rule(#[case] rule: Value, #[case] path: &str, #[case] what: &str) {
    check_closed(ClusterNetworkPolicy, Direction::Egress, &rule, path, what);
}

#[rstest]
#[case::nodes_for_ingress(ClusterNetworkPolicy, Direction::Ingress, json!({"from": [{"nodes": {}}]}), "from[0].nodes", "is not known")]
#[case::networks_for_ingress(AdminNetworkPolicy, Direction::Ingress, json!({"from": [{"networks": ["0.0.0.0/0"]}]}), "from[0].networks", "is not known")]
#[case::names_for_ingress(ClusterNetworkPolicy, Direction::Ingress, json!({"from": [{"domainNames": ["example.com"]}]}), "from[0].domainNames", "is not known")]
#[case::names_of_baseline(BaselineAdminNetworkPolicy, Direction::Egress, json!({"to": [{"domainNames": ["example.com"]}]}), "to[0].domainNames", "is not known")]
#[case::same_labels(AdminNetworkPolicy, Direction::Ingress, json!({"from": [{"namespaces": {"sameLabels": ["a"]}}]}), "from[0].namespaces.sameLabels", "is not known")]
#[case::protocols_of_the_other_version(AdminNetworkPolicy, Direction::Ingress, json!({"from": [{"namespaces": {}}], "protocols": []}), "protocols", "is not known")]
#[case::protocol(AdminNetworkPolicy, Direction::Ingress, json!({"from": [{"namespaces": {}}], "ports": [{"portNumber": {"protocol": "ICMP", "port": 1}}]}), "ports[0].portNumber.protocol", r#""ICMP" is not known"#)]
#[case::start_after_end(BaselineAdminNetworkPolicy, Direction::Ingress, json!({"from": [{"namespaces": {}}], "ports": [{"portRange": {"start": 2, "end": 1}}]}), "ports[0].portRange", "from 2 to 1 is not a range")]
#[case::unknown_port(AdminNetworkPolicy, Direction::Ingress, json!({"from": [{"namespaces": {}}], "ports": [{"portSet": "x"}]}), "ports[0].portSet", "is not known")]
#[case::ports_are_not_a_list(AdminNetworkPolicy, Direction::Ingress, json!({"from": [{"namespaces": {}}], "ports": 80}), "ports", "is not a list")]
fn refuses_fields_of_other_versions_and_directions(
    #[case] kind: Kind,
    #[case] direction: Direction,
    #[case] rule: Value,
    #[case] path: &str,
    #[case] what: &str,
) {
    check_closed(kind, direction, &rule, path, what);
}

/// Checks that `rule` matches nothing with an accepting action and everything with Deny, and its
/// diagnostic.
fn check_closed(kind: Kind, direction: Direction, rule: &Value, path: &str, what: &str) {
    let cases = [
        (accept(kind), RuleEffect::MatchesNothing, "the rule accepts nothing"),
        ("Deny", RuleEffect::DeniesAll, "the rule denies everything"),
    ];
    for (action, expected, effect) in cases {
        let mut rule = rule.clone();
        rule["action"] = json!(action);
        let (policy, diagnostics) = translated(kind, &with_rule(kind, direction, &rule));
        let (rules, name) = match direction {
            Direction::Ingress => (&policy.ingress, "ingress"),
            Direction::Egress => (&policy.egress, "egress"),
        };
        assert_eq!(rules.as_ref().unwrap()[0].effect(), expected);
        let diagnostics: Vec<_> =
            diagnostics.into_iter().filter(|it| it.message.ends_with(effect)).collect();
        let location = format!("{kind} default: spec.{name}[0].{path}");
        assert_eq!(
            diagnostics
                .into_iter()
                .map(|found| (found.location, found.message))
                .collect::<Vec<_>>(),
            [(location, format!("{what}: {effect}"))]
        );
    }
}

#[rstest]
#[case::action(json!({"action": "Drop", "to": [{"namespaces": {}}]}), "[0].action", r#""Drop" is not known"#)]
#[case::action_of_v1alpha1(json!({"action": "Allow", "to": [{"namespaces": {}}]}), "[0].action", r#""Allow" is not known"#)]
#[case::no_action(json!({"to": [{"namespaces": {}}]}), "[0].action", "is missing")]
#[case::not_an_object(json!("Deny"), "[0]", "is not an object")]
fn a_rule_without_a_known_action_denies_everything(
    #[case] rule: Value,
    #[case] path: &str,
    #[case] what: &str,
) {
    let spec = with_rule(ClusterNetworkPolicy, Direction::Egress, &rule);
    let (policy, diagnostics) = translated(ClusterNetworkPolicy, &spec);
    assert_eq!(policy.egress.as_ref().unwrap()[0].effect(), RuleEffect::DeniesAll);
    let location = format!("ClusterNetworkPolicy default: spec.egress{path}");
    assert_eq!(
        diagnostics.into_iter().map(|found| (found.location, found.message)).collect::<Vec<_>>(),
        [(location, format!("{what}: the rule denies everything"))]
    );
}

#[test]
fn denies_everything_if_the_rules_are_not_a_list() {
    let spec = json!({"tier": "Admin", "priority": 1, "subject": {"namespaces": {}}, "egress": {}});
    let (policy, diagnostics) = translated(ClusterNetworkPolicy, &spec);
    assert_eq!((policy.ingress, policy.egress.unwrap()[0].effect()), (None, RuleEffect::DeniesAll));
    assert_eq!(diagnostics.len(), 1);
}

/// A policy that accepts, passes and denies.
fn three_rules() -> Value {
    let rule = |action: &str| json!({"action": action, "from": [{"namespaces": {}}]});
    json!({
        "tier": "Baseline", "priority": 5, "subject": {"namespaces": {"matchLabels": {"ns": "x"}}},
        "ingress": [rule("Accept"), rule("Pass"), rule("Deny")],
    })
}

#[rstest]
#[case::no_subject("subject", Value::Null, "subject", "is missing")]
#[case::empty_subject("subject", json!({}), "subject", "is empty")]
#[case::two_subjects("subject", json!({"namespaces": {}, "pods": {}}), "subject", "has several members, and the API allows one")]
#[case::unknown_subject("subject", json!({"nodes": {}}), "subject.nodes", "is not known")]
#[case::refused_subject("subject", json!({"namespaces": {"matchExpressions": [{"key": "a", "operator": "In"}]}}), "subject.namespaces.matchExpressions[0]", "operator In has no values, which the API refuses")]
#[case::no_tier("tier", Value::Null, "tier", "is missing")]
#[case::unknown_tier("tier", json!("Developer"), "tier", r#""Developer" is not known"#)]
#[case::no_priority("priority", Value::Null, "priority", "is missing")]
#[case::fraction("priority", json!(1.5), "priority", "is not an integer")]
#[case::too_large_a_priority("priority", json!(1_u64 << 40), "priority", "1099511627776 is not a priority")]
fn keeps_only_denials_if_the_subject_tier_or_priority_is_unknown(
    #[case] field: &str,
    #[case] value: Value,
    #[case] path: &str,
    #[case] what: &str,
) {
    let mut spec = three_rules();
    let (whole, _) = translated(ClusterNetworkPolicy, &spec);
    spec[field] = value;
    let (policy, diagnostics) = translated(ClusterNetworkPolicy, &spec);
    let effect = match field {
        "subject" => "the policy applies to every pod",
        "tier" => "the policy is evaluated in the Admin tier",
        _ => "the policy comes first in its tier",
    };
    let expected = Policy {
        tier: if field == "tier" { Tier::ADMIN } else { whole.tier.clone() },
        priority: if field == "priority" { i32::MIN } else { whole.priority },
        subject: if field == "subject" { PodSet::default() } else { whole.subject.clone() },
        ingress: Some(vec![
            closed_rule(Action::Accept),
            closed_rule(Action::Accept),
            whole.ingress.as_ref().unwrap()[2].clone(),
        ]),
        ..whole
    };
    let location = format!("ClusterNetworkPolicy default: spec.{path}");
    let message = format!("{what}: {effect}, and only rules that deny are kept");
    assert_eq!(
        (
            policy,
            diagnostics
                .into_iter()
                .map(|found| (found.location, found.message))
                .collect::<Vec<_>>()
        ),
        (expected, vec![(location, message)])
    );
}

#[rstest]
#[case::priority("priority", json!(1001), "spec.priority", "1001 is not from 0 to 1000, which the API refuses: the policy is ordered by it anyway")]
#[case::negative("priority", json!(-1), "spec.priority", "-1 is not from 0 to 1000, which the API refuses: the policy is ordered by it anyway")]
#[case::unknown_field("description", json!("x"), "spec.description", "is not known: the API server drops it, so it has no effect")]
#[case::subject_without_pods("subject", json!({"pods": {}}), "spec.subject.pods.podSelector", "is missing: it is read as an empty selector, which selects everything")]
#[case::rules("ingress", json!(vec![json!({"action": "Deny", "from": [{"namespaces": {}}]}); 26]), "spec.ingress", "has a length of 26, and the API allows 25: all of it is used")]
#[case::peers("egress", json!([{"action": "Deny", "to": vec![json!({"namespaces": {}}); 26]}]), "spec.egress[0].to", "has a length of 26, and the API allows 25: all of it is used")]
#[case::networks("egress", json!([{"action": "Deny", "to": [{"networks": vec!["::/0"; 26]}]}]), "spec.egress[0].to[0].networks", "has a length of 26, and the API allows 25: all of it is used")]
#[case::host_bits("egress", json!([{"action": "Accept", "to": [{"networks": ["::/0", "10.20.0.1/16"]}]}]), "spec.egress[0].to[0].networks[1]", r#""10.20.0.1/16" has bits after its prefix, which newer releases of the API refuse: it is read as 10.20.0.0/16"#)]
#[case::rule_name("egress", json!([{"name": "é".repeat(101), "action": "Deny", "to": [{"namespaces": {}}]}]), "spec.egress[0].name", "has a length of 101, and the API allows 100: all of it is used")]
#[case::no_rule_name("egress", json!([{"name": 5, "action": "Deny", "to": [{"namespaces": {}}]}]), "spec.egress[0].name", "is not a string: explanations give the rule no name")]
#[case::names_that_deny("egress", json!([{"action": "Deny", "to": [{"domainNames": ["example.com"]}]}]), "spec.egress[0].to", "has domain names in a rule that does not accept: these peers match nothing")]
#[case::names_that_pass("egress", json!([{"action": "Pass", "to": [{"domainNames": ["example.com"]}]}]), "spec.egress[0].to", "has domain names in a rule that does not accept: these peers match nothing")]
fn reports_problems_that_close_no_rule(
    #[case] field: &str,
    #[case] value: Value,
    #[case] path: &str,
    #[case] message: &str,
) {
    let mut spec = three_rules();
    spec[field] = value;
    let (policy, diagnostics) = translated(ClusterNetworkPolicy, &spec);
    let location = format!("ClusterNetworkPolicy default: {path}");
    assert_eq!(
        diagnostics.into_iter().map(|found| (found.location, found.message)).collect::<Vec<_>>(),
        [(location, message.to_owned())]
    );
    let rules = policy.ingress.iter().chain(&policy.egress).flatten();
    assert!(rules.clone().all(|rule| rule.effect() == RuleEffect::AsWritten));
}

#[test]
fn reports_a_baseline_policy_with_a_wrong_name() {
    let spec = json!({"subject": {"namespaces": {}}});
    let document = json!({"metadata": {"name": "mine"}, "spec": spec});
    let kind = PolicyKind::named("BaselineAdminNetworkPolicy").unwrap();
    let (_, diagnostics) = PolicyDocument { kind, document }.translate().unwrap();
    let location = "BaselineAdminNetworkPolicy mine: metadata.name".to_owned();
    let message = "is not \"default\", which the API refuses: the policy is evaluated anyway";
    assert_eq!(
        diagnostics.into_iter().map(|found| (found.location, found.message)).collect::<Vec<_>>(),
        [(location, message.to_owned())]
    );
}

/// v1alpha1 requires both selectors of `pods`, and its Baseline tier has no Pass action.
#[test]
fn reports_what_v1alpha1_requires() {
    let rule = json!({"action": "Pass", "to": [{"pods": {}}]});
    let spec = with_rule(BaselineAdminNetworkPolicy, Direction::Egress, &rule);
    let (policy, diagnostics) = translated(BaselineAdminNetworkPolicy, &spec);
    assert_eq!(policy.egress.as_ref().unwrap()[0].effect(), RuleEffect::DeniesAll);
    let paths = diagnostics.iter().map(|it| it.location.rsplit_once("[0].").unwrap().1);
    assert_eq!(paths.collect::<Vec<_>>(), ["pods.namespaceSelector", "pods.podSelector", "action"]);
}
