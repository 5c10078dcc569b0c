use netenf_analysis::flow::evaluate_flows;
use netenf_learn::classify::SkipReason;
use netenf_learn::{Config, Direction, TcpFlags, Transport, Verdict};
use netenf_proto::netenf::v1::{FlowFilter, Outcome, Protocol};
use rstest::rstest;
use tonic::Code;

use super::*;
use crate::test_flow::opened_connection;

/// The Deployment web opens a connection to port 5432 of db, observed on the side of web.
fn flow() -> Observation {
    Observation { direction: Some(Direction::Egress), ..opened_connection("web", "db", 5432, 100) }
}

fn request(filter: FlowFilter) -> v1::WatchFlowsRequest {
    v1::WatchFlowsRequest { filter: Some(filter), ..v1::WatchFlowsRequest::default() }
}

fn is_selected(
    request: &v1::WatchFlowsRequest,
    observation: &Observation,
    skipped: Option<SkipReason>,
) -> bool {
    let index = Index::default();
    let mut flows = [EvaluatedFlow::new(&index, &Config::default(), observation, skipped)];
    evaluate_flows(&index, &netenf_analysis::monitor::Monitor::new(&index, &[]), &mut flows);
    let [flow] = &flows;
    let selection = FlowSelection::new(request).unwrap();
    let candidate = FlowContext { observation, flow, index: &index };
    selection.may_match(candidate) && selection.matches(candidate)
}

fn texts(texts: &[&str]) -> Vec<String> {
    texts.iter().map(|text| (*text).to_owned()).collect()
}

fn filter() -> FlowFilter {
    FlowFilter::default()
}

#[rstest]
#[case::empty(filter(), true)]
#[case::endpoint_on_either_side(FlowFilter { ends: texts(&["shop/deploy/db"]), ..filter() }, true)]
#[case::another_endpoint(FlowFilter { ends: texts(&["shop/deploy/api"]), ..filter() }, false)]
#[case::one_of_two_values(FlowFilter { ends: texts(&["shop/deploy/api", "deploy/web"]), ..filter() }, true)]
#[case::namespace(FlowFilter { ends: texts(&["namespace/shop"]), ..filter() }, true)]
#[case::another_namespace(FlowFilter { ends: texts(&["namespace/other"]), ..filter() }, false)]
#[case::pod(FlowFilter { sources: texts(&["shop/pod/web-pod"]), ..filter() }, true)]
#[case::source(FlowFilter { sources: texts(&["shop/deploy/web"]), ..filter() }, true)]
#[case::another_source(FlowFilter { sources: texts(&["shop/deploy/db"]), ..filter() }, false)]
#[case::destination(FlowFilter { destinations: texts(&["shop/deploy/db"]), ..filter() }, true)]
#[case::another_destination(FlowFilter { destinations: texts(&["shop/deploy/web"]), ..filter() }, false)]
#[case::range(FlowFilter { destinations: texts(&["10.0.0.0/24"]), ..filter() }, true)]
#[case::another_range(FlowFilter { destinations: texts(&["10.9.0.0/24"]), ..filter() }, false)]
#[case::port(FlowFilter { ports: vec![80, 5432], ..filter() }, true)]
#[case::another_port(FlowFilter { ports: vec![80], ..filter() }, false)]
#[case::port_of_the_opener(FlowFilter { ports: vec![1124], ..filter() }, false)]
#[case::protocol(FlowFilter { protocols: vec![Protocol::Tcp.into()], ..filter() }, true)]
#[case::another_protocol(FlowFilter { protocols: vec![Protocol::Udp.into()], ..filter() }, false)]
#[case::direction(FlowFilter { directions: vec![v1::Direction::Egress.into()], ..filter() }, true)]
#[case::another_direction(FlowFilter { directions: vec![v1::Direction::Ingress.into()], ..filter() }, false)]
#[case::verdict(FlowFilter { verdicts: vec![v1::Verdict::Allow.into()], ..filter() }, true)]
#[case::another_verdict(FlowFilter { verdicts: vec![v1::Verdict::Deny.into()], ..filter() }, false)]
#[case::outcome(FlowFilter { outcomes: vec![Outcome::Learned.into()], ..filter() }, true)]
#[case::another_outcome(FlowFilter { outcomes: vec![Outcome::Skipped.into()], ..filter() }, false)]
#[case::one_of_two_fields(FlowFilter { ports: vec![5432], protocols: vec![Protocol::Udp.into()], ..filter() }, false)]
fn a_filter_selects_and_an_exclusion_filter_excludes_the_same(
    #[case] filter: FlowFilter,
    #[case] expected: bool,
) {
    assert_eq!(is_selected(&request(filter.clone()), &flow(), None), expected);
    if filter != FlowFilter::default() {
        let excluding =
            v1::WatchFlowsRequest { exclude: vec![filter], ..v1::WatchFlowsRequest::default() };
        assert_eq!(is_selected(&excluding, &flow(), None), !expected);
    }
}

/// The packet is an answer of db, in the connection that web opened.
#[rstest]
#[case::opener(FlowFilter { sources: texts(&["shop/deploy/web"]), ..filter() }, true)]
#[case::answerer(FlowFilter { sources: texts(&["shop/deploy/db"]), ..filter() }, false)]
#[case::port(FlowFilter { ports: vec![5432], ..filter() }, true)]
#[case::skipped(FlowFilter { outcomes: vec![Outcome::Skipped.into()], ..filter() }, true)]
fn an_answer_matches_by_the_direction_of_the_connection(
    #[case] filter: FlowFilter,
    #[case] expected: bool,
) {
    let opening = flow();
    let answer = Observation {
        transport: Transport::Tcp(TcpFlags::SYN.with(TcpFlags::ACK)),
        reply: Some(true),
        ..opening.reversed()
    };
    assert_eq!(is_selected(&request(filter), &answer, Some(SkipReason::Reply)), expected);
}

/// A packet in the middle of a connection does not show which endpoint opened it.
#[rstest]
#[case("shop/deploy/web")]
#[case("shop/deploy/db")]
fn an_undecided_packet_matches_in_both_directions(#[case] source: &str) {
    let ack = Transport::Tcp(TcpFlags::ACK);
    let packet = Observation { transport: ack, reply: None, ..flow() };
    let filter = FlowFilter { sources: texts(&[source]), ..filter() };
    assert!(is_selected(&request(filter), &packet, None));
}

#[rstest]
#[case::before(99, true)]
#[case::then(100, true)]
#[case::after(101, false)]
fn selects_nothing_before_the_start_time(#[case] since: i64, #[case] expected: bool) {
    let since = Some(prost_types::Timestamp { seconds: since, nanos: 0 });
    let request = v1::WatchFlowsRequest { since, ..v1::WatchFlowsRequest::default() };
    assert_eq!(is_selected(&request, &flow(), None), expected);
    let timeless = Observation { time: None, ..flow() };
    assert!(!is_selected(&request, &timeless, None));
}

#[test]
fn selects_denied_observations_by_verdict() {
    let dropped = Observation { verdict: Verdict::Dropped, ..flow() };
    let filter = FlowFilter { verdicts: vec![v1::Verdict::Deny.into()], ..filter() };
    assert!(is_selected(&request(filter), &dropped, Some(SkipReason::Rejected)));
}

#[rstest]
#[case::ends(FlowFilter { ends: vec!["shop/deploy/a".to_owned(); 10_000], ..filter() }, "10000 values")]
#[case::ports(FlowFilter { ports: vec![1; 257], ..filter() }, "257 values")]
#[case::long_endpoint(FlowFilter { ends: vec!["a".repeat(601)], ..filter() }, "601 bytes")]
#[case::not_an_endpoint(FlowFilter { sources: texts(&["web"]), ..filter() }, "\"web\"")]
#[case::not_a_range(FlowFilter { sources: texts(&["10.0.0.0/99"]), ..filter() }, "10.0.0.0/99")]
#[case::port(FlowFilter { ports: vec![65_536], ..filter() }, "port 65536")]
#[case::protocol(FlowFilter { protocols: vec![99], ..filter() }, "protocol 99")]
#[case::outcome(FlowFilter { outcomes: vec![-1], ..filter() }, "outcome -1")]
fn an_error_names_the_invalid_value(#[case] filter: FlowFilter, #[case] expected: &str) {
    let excluding =
        v1::WatchFlowsRequest { exclude: vec![filter.clone()], ..v1::WatchFlowsRequest::default() };
    for request in [request(filter), excluding] {
        let status = FlowSelection::new(&request).unwrap_err();
        assert_eq!(status.code(), Code::InvalidArgument);
        assert!(status.message().contains(expected), "{status}");
    }
}

#[rstest]
#[case::too_many(vec![FlowFilter { ports: vec![1], ..filter() }; 33], "33 exclusion filters")]
#[case::empty(vec![filter()], "would exclude everything")]
fn exclusion_filters_are_limited(#[case] exclude: Vec<FlowFilter>, #[case] expected: &str) {
    let request = v1::WatchFlowsRequest { exclude, ..v1::WatchFlowsRequest::default() };
    assert!(FlowSelection::new(&request).unwrap_err().message().contains(expected));
}

#[rstest]
#[case::negative(0, -1)]
#[case::too_many_nanoseconds(0, 1_000_000_000)]
#[case::beyond_any_clock(i64::MAX, 0)]
fn refuses_an_invalid_start_time(#[case] seconds: i64, #[case] nanos: i32) {
    let since = Some(prost_types::Timestamp { seconds, nanos });
    let request = v1::WatchFlowsRequest { since, ..v1::WatchFlowsRequest::default() };
    assert_eq!(FlowSelection::new(&request).unwrap_err().code(), Code::InvalidArgument);
}
