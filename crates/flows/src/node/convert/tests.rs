use netenf_learn::classify::{Class, SkipReason, classify};
use netenf_proto::netenf::v1;
use proptest::prelude::*;
use rstest::rstest;

use super::super::sample::{edge, pod, report, seconds};
use super::*;

const NOW: Timestamp = Timestamp::from_seconds(1_000);

fn records(edges: Vec<v1::EdgeReport>) -> Vec<Record> {
    Converter::default().report(&report(1, edges), NOW).unwrap()
}

fn flows(edges: Vec<v1::EdgeReport>) -> Vec<Observation> {
    let flow = |record| match record {
        Record::Flow(observation) => Some(observation),
        Record::Lost(_) | Record::NodeStatus(_) => None,
    };
    records(edges).into_iter().filter_map(flow).collect()
}

fn with(change: impl FnOnce(&mut v1::EdgeReport)) -> v1::EdgeReport {
    let mut edge = edge();
    change(&mut edge);
    edge
}

fn with_edge(change: impl FnOnce(&mut v1::Edge)) -> v1::EdgeReport {
    with(|report| change(report.edge.as_mut().unwrap()))
}

fn with_source(change: impl FnOnce(&mut v1::Peer)) -> v1::EdgeReport {
    with_edge(|edge| change(edge.source.as_mut().unwrap()))
}

#[test]
fn an_edge_becomes_one_observation() {
    let [flow] = flows(vec![edge()]).try_into().unwrap();
    assert_eq!((flow.provider, flow.event), (Provider::Node, Event::Connection));
    assert_eq!((flow.node.as_deref(), flow.connections), (Some("n1"), 3));
    assert_eq!(flow.time, Some(Timestamp::from_seconds(105)));
    assert_eq!((flow.direction, flow.reporter), (Some(Direction::Egress), Some(Reporter::Source)));
    assert_eq!((flow.verdict, flow.destination_port), (Verdict::Forwarded, Some(5432)));
    assert_eq!(flow.source.identity.pod, Some(PodName::Exact("web".into())));
    assert_eq!(flow.destination.address, Some([10, 0, 0, 2].into()));
    assert_eq!(classify(&flow), Class::Open(netenf_policy::Protocol::Tcp));
}

#[rstest]
#[case::unknown(None, &[(None, 3)])]
#[case::all(Some(3), &[(Some(true), 3)])]
#[case::some(Some(1), &[(Some(true), 1), (Some(false), 2)])]
#[case::none(Some(0), &[(Some(false), 3)])]
#[case::more_than_there_are(Some(9), &[(Some(true), 3)])]
fn separates_answered_and_unanswered_connections(
    #[case] answered: Option<u64>,
    #[case] expected: &[(Option<bool>, u64)],
) {
    let flows = flows(vec![with(|it| it.answered = answered)]);
    let counts: Vec<_> = flows.iter().map(|flow| (flow.answered, flow.connections)).collect();
    assert_eq!(counts, expected);
}

#[expect(clippy::unnecessary_wraps, reason = "fields of messages are optional")]
fn decision(verdict: v1::Verdict) -> Option<v1::Decision> {
    let (kind, namespace, name) = ("NetworkPolicy".into(), "shop".into(), "web".into());
    let policy = Some(v1::PolicyRef { kind, namespace, name });
    Some(v1::Decision { verdict: verdict.into(), policy, ..v1::Decision::default() })
}

#[rstest]
#[case::allowed(v1::Verdict::Allow, None, Verdict::Forwarded, false)]
#[case::allowed_by_a_rule(
    v1::Verdict::Allow,
    decision(v1::Verdict::Allow),
    Verdict::Forwarded,
    false
)]
#[case::monitored(v1::Verdict::Allow, decision(v1::Verdict::Deny), Verdict::Audit, false)]
#[case::denied(v1::Verdict::Deny, decision(v1::Verdict::Deny), Verdict::Dropped, true)]
#[case::denied_by_unknown_policy(v1::Verdict::Deny, None, Verdict::Dropped, false)]
#[case::contradiction(v1::Verdict::Deny, decision(v1::Verdict::Allow), Verdict::Dropped, false)]
#[case::unknown(v1::Verdict::Unspecified, None, Verdict::Unknown, false)]
fn converts_verdicts(
    #[case] verdict: v1::Verdict,
    #[case] decision: Option<v1::Decision>,
    #[case] expected: Verdict,
    #[case] has_policy: bool,
) {
    let edge = with(|it| (it.verdict, it.decision) = (verdict.into(), decision));
    let [flow] = flows(vec![edge]).try_into().unwrap();
    assert_eq!((flow.verdict, flow.denied_by.is_some()), (expected, has_policy));
    let is_denied = matches!(classify(&flow), Class::Denied(_));
    assert_eq!(is_denied, expected == Verdict::Dropped);
}

/// A denied connection cannot be answered, even if the agent reports it.
#[test]
fn ignores_answers_to_denied_connections() {
    let edge = with(|it| (it.verdict, it.answered) = (v1::Verdict::Deny.into(), Some(2)));
    let [flow] = flows(vec![edge]).try_into().unwrap();
    assert_eq!((flow.connections, flow.answered), (3, None));
}

#[rstest]
#[case::port(with_edge(|it| it.port = 65_536), "the port is not valid")]
#[case::huge_port(with_edge(|it| it.port = u32::MAX), "the port is not valid")]
#[case::no_edge(with(|it| it.edge = None), "the edge is missing")]
#[case::no_source(with_edge(|it| it.source = None), "an endpoint is missing")]
#[case::no_destination(with_edge(|it| it.destination = None), "an endpoint is missing")]
#[case::no_connection(with(|it| it.count = 0), "the count is 0")]
#[case::no_direction(with_edge(|it| (it.direction, it.source) = (0, Some(v1::Peer::default()))), "the direction is missing")]
#[case::no_such_direction(with_edge(|it| it.direction = 99), "the direction is missing")]
#[case::no_address(with_source(|it| it.address = "10.0.0.999".into()), "the address is not an IP address")]
#[case::unknown_source(with_edge(|it| it.source = Some(v1::Peer::default())), "the reporting endpoint has no name and no address")]
#[case::long_text(with_source(|it| it.identity = "a".repeat(2_000)), "a text is too long")]
#[case::long_name(with_source(|it| it.names = vec!["a".repeat(2_000)]), "a name is too long")]
#[case::no_service(with_edge(|it| it.destination.as_mut().unwrap().service = "db".into()), "the service is not NAMESPACE/NAME")]
fn counts_only_unreadable_edges_as_lost(#[case] edge: v1::EdgeReport, #[case] expected: &str) {
    let records = records(vec![super::super::sample::edge(), edge.clone(), edge]);
    let [Record::Flow(_), Record::Lost(lost)] = records.as_slice() else { panic!("{records:?}") };
    assert_eq!((lost.count, &*lost.origin), (2, &*format!("unreadable edges: {expected}")));
    assert_eq!(lost.node.as_deref(), Some("n1"));
}

#[rstest]
#[case::in_the_window(seconds(105), 105)]
#[case::before_the_window(seconds(1), 100)]
#[case::after_the_window(seconds(4_000_000_000), 110)]
#[case::negative(seconds(-5), 110)]
#[case::out_of_range(seconds(i64::MAX), 110)]
#[case::no_time(None, 105)]
fn moves_times_into_the_window(
    #[case] last: Option<prost_types::Timestamp>,
    #[case] expected: i64,
) {
    let edge = with(|it| {
        it.last_seen = last;
        it.first_seen = if last.is_some() { seconds(101) } else { seconds(105) };
    });
    let [flow] = flows(vec![edge]).try_into().unwrap();
    assert_eq!(flow.time, Some(Timestamp::from_seconds(expected)));
}

#[test]
fn moves_a_future_window_to_the_present() {
    let mut report = report(1, vec![edge()]);
    (report.window_start, report.window_end) = (seconds(4_000_000_000), seconds(4_000_000_010));
    report.edges[0].last_seen = seconds(4_000_000_005);
    let records = Converter::default().report(&report, NOW).unwrap();
    let [Record::Flow(flow)] = records.as_slice() else { panic!("{records:?}") };
    assert_eq!(flow.time, Some(NOW));
}

#[rstest]
#[case::edges(vec![edge(); MAX_REPORT_EDGES + 1], vec![])]
#[case::losses(vec![], vec![v1::Loss::default(); MAX_LOSSES + 1])]
fn a_report_that_is_too_long_is_refused(
    #[case] edges: Vec<v1::EdgeReport>,
    #[case] losses: Vec<v1::Loss>,
) {
    let report = v1::ReportEdgesRequest { losses, ..report(1, edges) };
    let error = Converter::default().report(&report, NOW).unwrap_err();
    assert!(error.contains("are allowed"), "{error}");
}

#[test]
fn removes_control_characters_from_reasons_of_losses() {
    let reason = format!("queue\n\u{1b}[31m{}", "x".repeat(1_000));
    let loss = v1::Loss { count: 7, reason, last: seconds(4_000_000_000), ..v1::Loss::default() };
    let report = v1::ReportEdgesRequest { losses: vec![loss], ..report(1, vec![]) };
    let records = Converter::default().report(&report, NOW).unwrap();
    let [Record::Lost(lost)] = records.as_slice() else { panic!("{records:?}") };
    assert_eq!((lost.count, lost.origin.chars().count()), (7, MAX_REASON));
    assert!(lost.origin.starts_with("queue[31mx"));
    assert_eq!(lost.time, Some(NOW));
}

/// The nodes of both endpoints report a connection. Denied and unanswered connections have other
/// keys.
#[test]
fn both_reports_of_a_connection_have_the_same_key() {
    let key = |edge: v1::EdgeReport| flows(vec![edge])[0].connection_key;
    let ingress = || with_edge(|it| it.direction = v1::Direction::Ingress.into());
    assert_eq!(key(edge()), key(ingress()));
    let denied = |mut edge: v1::EdgeReport| {
        edge.verdict = v1::Verdict::Deny.into();
        edge
    };
    assert_ne!(key(denied(edge())), key(edge()));
    assert_ne!(key(denied(edge())), key(denied(ingress())), "each side has its own denials");
    assert_ne!(key(with(|it| it.answered = Some(0))), key(edge()));
    assert_ne!(key(with_edge(|it| it.port = 1)), key(edge()));
}

/// The learner uses only the largest count of a key, so a node must report one sum.
#[test]
fn adds_up_connections_of_an_edge_with_different_decisions() {
    let audited = || with(|it| (it.count, it.decision) = (5, decision(v1::Verdict::Deny)));
    let allowed = with(|it| (it.count, it.decision) = (2, decision(v1::Verdict::Allow)));
    let [flow] = flows(vec![edge(), audited(), allowed]).try_into().unwrap();
    assert_eq!((flow.connections, flow.verdict), (3 + 5 + 2, Verdict::Audit));
    // A node with both endpoints reports each connection in both directions, which is not a sum.
    let ingress = with_edge(|it| it.direction = v1::Direction::Ingress.into());
    let both: Vec<_> =
        flows(vec![edge(), ingress, audited()]).iter().map(direction_and_count).collect();
    assert_eq!(both, [(Some(Direction::Egress), 8), (Some(Direction::Ingress), 3)]);
}

fn direction_and_count(flow: &Observation) -> (Option<Direction>, u64) {
    (flow.direction, flow.connections)
}

/// Unanswered connections, denials by each policy and other identities at the same address are
/// separate.
#[test]
fn does_not_add_up_other_edges() {
    let denied = |name: &str| {
        with(|it| {
            (it.verdict, it.decision) = (v1::Verdict::Deny.into(), decision(v1::Verdict::Deny));
            it.decision.as_mut().unwrap().policy.as_mut().unwrap().name = name.into();
        })
    };
    let other = with_source(|it| it.pod = pod("api", "").pod);
    let unanswered = with(|it| it.answered = Some(0));
    let flows = flows(vec![edge(), denied("a"), denied("b"), other, unanswered, denied("a")]);
    let counts: Vec<_> = flows.iter().map(|flow| flow.connections).collect();
    assert_eq!(counts, [3, 6, 3, 3, 3]);
}

#[rstest]
#[case::node(v1::PeerKind::Node, "n2", Some(Network::Host("n2".into())), Entities::default())]
#[case::some_node(v1::PeerKind::Node, "", None, Entities::HOST)]
#[case::api_server(v1::PeerKind::KubeApiserver, "", None, Entities::KUBE_APISERVER)]
#[case::outside(v1::PeerKind::External, "", None, Entities::WORLD)]
fn converts_endpoints_that_are_not_pods(
    #[case] kind: v1::PeerKind,
    #[case] node: &str,
    #[case] network: Option<Network>,
    #[case] entities: Entities,
) {
    let (kind, node) = (kind.into(), node.to_owned());
    let peer = v1::Peer { kind, node, address: "192.0.2.7".into(), ..v1::Peer::default() };
    let [flow] = flows(vec![with_edge(|it| it.destination = Some(peer))]).try_into().unwrap();
    let identity = &flow.destination.identity;
    assert_eq!((&identity.network, identity.entities), (&network, entities));
}

#[rstest]
#[case::icmp(v1::Protocol::Icmp, Class::UnsupportedProtocol)]
#[case::other(v1::Protocol::Other, Class::UnsupportedProtocol)]
#[case::unknown(v1::Protocol::Unspecified, Class::Skip(SkipReason::Incomplete))]
#[case::udp(v1::Protocol::Udp, Class::Open(netenf_policy::Protocol::Udp))]
fn the_classifier_accepts_converted_protocols(
    #[case] protocol: v1::Protocol,
    #[case] expected: Class,
) {
    let [flow] = flows(vec![with_edge(|it| it.protocol = protocol.into())]).try_into().unwrap();
    assert_eq!(classify(&flow), expected);
}

fn peer() -> impl Strategy<Value = Option<v1::Peer>> {
    let text = || prop_oneof![Just(String::new()), "[a-z0-9./:\\x00é-]{0,12}"];
    let kind = prop_oneof![0_i32..9, any::<i32>()];
    let names = prop::collection::vec(text(), 0..20);
    let peer = (kind, text(), text(), text(), text(), text(), names, any::<bool>());
    let peer = peer.prop_map(|(kind, identity, node, address, service, name, names, is_pod)| {
        let pod = is_pod.then(|| pod(&name, "").pod).flatten();
        v1::Peer { kind, pod, identity, node, address, names, service, ..v1::Peer::default() }
    });
    prop::option::weighted(0.9, peer)
}

fn time() -> impl Strategy<Value = Option<prost_types::Timestamp>> {
    let seconds = prop_oneof![Just(0), Just(i64::MAX), Just(i64::MIN), 0_i64..2_000, any::<i64>()];
    let time = (seconds, prop_oneof![Just(0), any::<i32>()]);
    prop::option::of(time.prop_map(|(seconds, nanos)| prost_types::Timestamp { seconds, nanos }))
}

prop_compose! {
    fn any_edge()(
        source in peer(),
        destination in peer(),
        numbers in (prop_oneof![0_i32..4, any::<i32>()], prop_oneof![0_i32..8, any::<i32>()]),
        port in prop_oneof![0_u32..70_000, any::<u32>()],
        counts in (prop_oneof![0_u64..4, any::<u64>()], prop::option::of(any::<u64>()), any::<u64>()),
        times in (time(), time()),
        verdict in -1_i32..4,
    ) -> v1::EdgeReport {
        let (direction, protocol) = numbers;
        v1::EdgeReport {
            edge: Some(v1::Edge { source, destination, direction, protocol, port }),
            count: counts.0,
            answered: counts.1,
            first_seen: times.0,
            last_seen: times.1,
            verdict,
            decision: decision(v1::Verdict::Deny),
            refused: counts.2,
            idle_since: times.0,
            ..v1::EdgeReport::default()
        }
    }
}

proptest! {
    /// Every edge of any report becomes observations or counts as lost, and no time is in the
    /// future.
    #[test]
    fn counts_every_edge(
        edges in prop::collection::vec(any_edge(), 0..8),
        window in (time(), time()),
    ) {
        let mut report = report(1, edges.clone());
        (report.window_start, report.window_end) = window;
        let records = Converter::default().report(&report, NOW).unwrap();
        prop_assert!(records.len() <= MAX_RECORDS);
        let (mut connections, mut lost) = (0_u128, 0);
        for record in &records {
            match record {
                Record::Flow(flow) => {
                    prop_assert!(flow.time.is_some_and(|time| time <= NOW && time.0 >= 0), "{flow:?}");
                    prop_assert!(flow.connections > 0 && flow.connection_key.is_some());
                    connections += u128::from(flow.connections);
                }
                Record::Lost(one) => lost += one.count,
                Record::NodeStatus(_) => prop_assert!(false, "an edge is never the state of a node"),
            }
        }
        let all: u128 = edges.iter().map(|edge| u128::from(edge.count)).sum();
        prop_assert!(connections <= all);
        let unreadable = edges.iter().filter(|edge| flows(vec![(*edge).clone()]).is_empty()).count();
        prop_assert_eq!(lost, u64::try_from(unreadable).unwrap());
    }
}
