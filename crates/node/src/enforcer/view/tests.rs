use netenf_policy::cluster::Phase;
use netenf_policy::dns::{Answer, CacheScope, CacheSettings, Record as DnsRecord, RecordData};
use netenf_policy::{
    Action, DomainCache, DomainPattern, Peer, PodSet, Policy, PolicyObject, Protocol, Rule,
    Selector, Tier,
};
use rstest::rstest;

use super::super::held_packets::HeldPackets;
use super::*;

const WEB: &str = "10.0.1.2";
const DB: &str = "10.0.1.3";
const REMOTE: &str = "10.0.2.2";
const OUTSIDE: &str = "192.0.2.2";
const RESOLVER: &str = "10.96.0.10";
const TIMEOUT: Duration = Duration::from_secs(30);

/// A pod in the namespace of its own name.
fn pod(name: &str, node: &str, address: Option<&str>) -> Pod {
    Pod {
        namespace: name.into(),
        name: name.into(),
        phase: if address.is_some() { Phase::Running } else { Phase::Pending },
        addresses: address.iter().map(|address| address.parse().unwrap()).collect(),
        node: Some(node.into()),
        ..Pod::default()
    }
}

fn engine() -> Engine {
    let resolvers = [RESOLVER.parse().unwrap()].into();
    let settings = CacheSettings { scope: CacheScope::Pod, resolvers, ..CacheSettings::default() };
    let mut engine = Engine::new(Cluster { dns: DomainCache::new(settings), ..Cluster::default() });
    for (name, node, address) in
        [("web", "here", WEB), ("db", "here", DB), ("far", "there", REMOTE)]
    {
        engine.apply_pod(pod(name, node, Some(address)));
    }
    engine
}

/// A policy that denies both directions of a namespace.
fn isolation(namespace: &str) -> Policy {
    let object = PolicyObject::namespaced("NetworkPolicy", namespace, "deny");
    let subject = PodSet::in_namespace(namespace, Selector::default());
    let policy = Policy::new(object, Tier::NETWORK_POLICY, subject);
    Policy { ingress: Some(Vec::new()), egress: Some(Vec::new()), ..policy }
}

/// An admin policy that lets all pods reach a name.
fn allow_name(name: &str) -> Policy {
    let peers = vec![Peer::Domains(vec![DomainPattern::parse(name).unwrap()])];
    let rule = Rule {
        name: None,
        action: Action::Accept,
        peers,
        ports: None,
        pod_only_peers: Box::default(),
        details: None,
    };
    let object = PolicyObject::cluster_wide("ClusterNetworkPolicy", "names");
    Policy { egress: Some(vec![rule]), ..Policy::new(object, Tier::ADMIN, PodSet::default()) }
}

fn view(engine: &mut Engine) -> View {
    let ranges = [("there", "10.0.2.0/24"), ("here", "10.0.1.0/24"), ("here", "fd00::/64")];
    let ranges = ranges.map(|(node, range)| (node.into(), range.parse().unwrap()));
    View::empty("here".into(), Generation::of(0), Names::new("cluster.local")).next(engine, &ranges)
}

fn query(source: &str, destination: &str) -> Query {
    let tuple =
        Packet::new(source.parse().unwrap(), destination.parse().unwrap(), Protocol::Tcp, 80);
    Query { tuple, state: State::New, was_allowed_by_name: false }
}

/// The record of an accepted packet, or the direction that denied it.
fn outcome(view: &View, query: &Query, seconds: u64) -> Result<Record, Direction> {
    match view.verdict(query, Duration::from_secs(seconds)) {
        Verdict::Accept(record) => Ok(record),
        Verdict::Deny(direction, _) => Err(direction),
    }
}

#[rstest]
#[case::local_server("db", WEB, DB, Err(Direction::Ingress))]
#[case::local_client("web", WEB, REMOTE, Err(Direction::Egress))]
#[case::remote_server("far", WEB, REMOTE, Ok(Record::Tuple))]
#[case::remote_client("far", REMOTE, DB, Ok(Record::Tuple))]
#[case::itself("db", DB, DB, Ok(Record::Tuple))]
#[case::unknown_pod("db", WEB, "10.0.2.9", Ok(Record::Connection))]
fn only_the_policies_of_local_pods_decide(
    #[case] isolated: &str,
    #[case] source: &str,
    #[case] destination: &str,
    #[case] expected: Result<Record, Direction>,
) {
    let mut engine = engine();
    engine.apply_policy(isolation(isolated));
    let (view, query) = (view(&mut engine), query(source, destination));
    assert_eq!(outcome(&view, &query, 0), expected);
    assert_eq!(view.keeps(&query.tuple), expected == Ok(Record::Tuple));
}

#[rstest]
#[case::no_policy(None, &[], &[], 0)]
#[case::namespaced(Some(isolation("db")), &[DB], &[DB], 2)]
#[case::one_direction(Some(Policy { egress: None, ..isolation("db") }), &[], &[DB], 2)]
#[case::other_node(Some(isolation("far")), &[], &[], 2)]
#[case::cluster_wide(Some(allow_name("a.test")), &[WEB, DB], &[], 2)]
#[case::cluster_wide_without_ingress_rules(
    Some(Policy { ingress: Some(Vec::new()), ..allow_name("a.test") }), &[WEB, DB], &[], 2
)]
#[case::cluster_wide_for_some_pods(
    Some(Policy { subject: isolation("db").subject, ..allow_name("a.test") }), &[DB], &[], 2
)]
fn selected_pods_and_unknown_addresses_are_diverted(
    #[case] policy: Option<Policy>,
    #[case] egress: &[&str],
    #[case] ingress: &[&str],
    #[case] ranges: usize,
) {
    let mut engine = engine();
    if let Some(policy) = policy {
        engine.apply_policy(policy);
    }
    let parse = |texts: &[&str]| -> BTreeSet<IpAddr> {
        texts.iter().map(|text| text.parse().unwrap()).collect()
    };

    let diverted = view(&mut engine).diverted;

    assert_eq!(diverted.pods, parse(&[WEB, DB]));
    assert_eq!(diverted.egress, parse(egress));
    assert_eq!(diverted.ingress, parse(ingress));
    assert_eq!(diverted.ranges.len(), ranges);
}

#[rstest]
#[case::fresh("a.test", WEB, State::New, false, 0, true)]
#[case::raised_to_30_seconds("a.test", WEB, State::New, false, 29, true)]
#[case::expired("a.test", WEB, State::New, false, 41, false)]
#[case::open_connection("a.test", WEB, State::Reply, true, 41, true)]
#[case::other_pod("a.test", DB, State::New, false, 0, false)]
#[case::other_name("b.test", WEB, State::New, false, 0, false)]
#[case::rule_changed("b.test", WEB, State::Established, true, 0, false)]
#[case::name_forgotten("a.test", DB, State::Established, true, 0, true)]
#[case::never_by_name("a.test", DB, State::Established, false, 0, false)]
fn a_name_allows_connections_of_the_pod_that_looked_it_up(
    #[case] allowed_name: &str,
    #[case] source: &str,
    #[case] state: State,
    #[case] was_allowed_by_name: bool,
    #[case] seconds: u64,
    #[case] is_allowed: bool,
) {
    let mut engine = engine();
    for policy in [isolation("web"), isolation("db"), allow_name(allowed_name)] {
        engine.apply_policy(policy);
    }
    let data = RecordData::Address(OUTSIDE.parse().unwrap());
    let answer = Answer {
        resolver: RESOLVER.parse().unwrap(),
        client: pod("web", "here", None).dns_client(),
        question: "a.test",
        records: vec![DnsRecord { owner: "a.test", ttl: Duration::from_secs(1), data }],
    };
    engine.apply_dns_answer(&answer, Duration::ZERO).unwrap();
    let (view, query) = (view(&mut engine), query(source, OUTSIDE));
    let expected = if is_allowed { Ok(Record::ByName) } else { Err(Direction::Egress) };
    assert_eq!(outcome(&view, &Query { state, was_allowed_by_name, ..query }, seconds), expected);
    assert!(!view.keeps(&query.tuple));
}

#[rstest]
#[case::known(REMOTE, None, 0)]
#[case::outside(OUTSIDE, Some("here"), 0)]
#[case::tunnel("10.0.2.0", Some("there"), 0)]
#[case::bridge("10.0.2.1", Some("there"), 0)]
#[case::ipv6_bridge("fd00::1", Some("here"), 0)]
#[case::no_pod_is_starting("10.0.1.9", None, 1)]
#[case::starting_elsewhere("10.0.1.9", Some("there"), 1)]
#[case::starting_here("10.0.1.9", Some("here"), 30)]
#[case::starting_there("10.0.2.9", Some("there"), 30)]
#[case::ipv6("fd00::2", Some("here"), 30)]
fn a_packet_waits_once_for_an_address_that_a_new_pod_may_have(
    #[case] server: &str,
    #[case] starting_on: Option<&str>,
    #[case] seconds: u64,
) {
    let mut engine = engine();
    if let Some(node) = starting_on {
        engine.apply_pod(pod("new", node, None));
    }
    let (view, query) = (view(&mut engine), query(DB, server));
    let mut held = HeldPackets::<()>::new(TIMEOUT, std::time::Instant::now());
    let end = (0..99).find(|waited| !held.must_wait(&view, &query, Duration::from_secs(*waited)));
    assert_eq!(end, Some(seconds));
    assert!(!held.must_wait(&view, &query, Duration::ZERO));

    engine.apply_pod(pod("unrelated", "elsewhere", None));
    assert!(!held.must_wait(&self::view(&mut engine), &query, Duration::ZERO));
    engine.apply_pod(pod("newer", "here", None));
    engine.apply_pod(pod("newest", "there", None));
    assert_eq!(held.must_wait(&self::view(&mut engine), &query, Duration::ZERO), seconds > 0);
}

#[test]
fn held_packets_leave_in_order_and_one_source_cannot_take_all_room() {
    let (mut engine, now) = (engine(), std::time::Instant::now());
    let mut held = HeldPackets::new(TIMEOUT, std::time::Instant::now());
    let kept = (0..99).filter(|number| held.hold(query("10.0.1.9", DB), *number, now).is_ok());
    let kept: Vec<u32> = kept.collect();
    assert_eq!((kept.len(), held.hold(query("10.0.1.8", DB), 99, now)), (64, Ok(())));
    assert!(held.release(&view(&mut engine), now).is_empty());

    engine.apply_pod(pod("new", "here", Some("10.0.1.9")));
    let released = held.release(&view(&mut engine), now);
    assert_eq!(released.into_iter().map(|(_, number)| number).collect::<Vec<_>>(), kept);
    assert!(!held.is_empty());
}

#[rstest]
#[case::no_pod_is_starting("here", "", "", State::New, None)]
#[case::no_policy("here", "one two", "", State::New, Some(true))]
#[case::all_are_denied("here", "one two", "one two", State::New, Some(false))]
#[case::the_server_denies_all("here", "one two", "one db", State::New, Some(false))]
#[case::they_differ("here", "one two", "two", State::New, None)]
#[case::open_before_they_differed("here", "one two", "one", State::Reply, Some(true))]
#[case::their_own_node_decides("there", "one two", "one", State::New, Some(true))]
fn an_unknown_client_gets_the_verdict_that_all_starting_pods_share(
    #[case] node: &str,
    #[case] starting: &str,
    #[case] isolated: &str,
    #[case] state: State,
    #[case] is_allowed: Option<bool>,
) {
    let mut engine = engine();
    for name in starting.split_whitespace().chain(["deleted"]) {
        engine.apply_pod(pod(name, node, None));
    }
    for name in isolated.split_whitespace().chain(["deleted"]) {
        engine.apply_policy(isolation(name));
    }
    engine.delete_pod("deleted", "deleted");
    let source = if node == "here" { "10.0.1.9" } else { "10.0.2.9" };
    let (view, query) = (view(&mut engine), Query { state, ..query(source, DB) });
    let verdict = view.verdict_for_starting_pods(&query, Duration::ZERO);
    assert_eq!(verdict.map(|verdict| matches!(verdict, Verdict::Accept(_))), is_allowed);
    assert_ne!(verdict, Some(Verdict::Accept(Record::Tuple)));
    let mut held = HeldPackets::<()>::new(TIMEOUT, std::time::Instant::now());
    assert_eq!(held.must_wait(&view, &query, Duration::ZERO), is_allowed.is_none());
}

#[rstest]
#[case::own_rule("a.test", None, true)]
#[case::other_name("b.test", None, false)]
#[case::cluster_wide_rule("b.test", Some(Action::Accept), false)]
#[case::both("a.test", Some(Action::Accept), true)]
#[case::denied_above("a.test", Some(Action::Deny), false)]
fn only_an_extended_rule_keeps_an_address_after_its_ttl(
    #[case] own_name: &str,
    #[case] admin: Option<Action>,
    #[case] is_allowed: bool,
) {
    let mut engine = engine();
    engine.apply_policy(Policy { egress: allow_name(own_name).egress, ..isolation("web") });
    if let Some(action) = admin {
        let mut policy = allow_name("a.test");
        if action == Action::Deny {
            let rule = &mut policy.egress.as_mut().unwrap()[0];
            (rule.action, rule.peers) = (action, vec![Peer::Entity(netenf_policy::Entity::All)]);
        }
        engine.apply_policy(policy);
    }
    let view = view(&mut engine);
    let saved = format!("netenf-names 1\n{WEB} {OUTSIDE} 99999999999 a.test\n");
    assert_eq!(view.names.restore(&saved, std::time::SystemTime::now()), 0);
    let expected = if is_allowed { Ok(Record::ByName) } else { Err(Direction::Egress) };
    assert_eq!(outcome(&view, &query(WEB, OUTSIDE), 3600), expected);
}
