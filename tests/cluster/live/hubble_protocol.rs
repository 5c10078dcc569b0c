//! Behaviour of Hubble and Relay that the agent's client is built for, seen by a plain client. These
//! tests fail if a new version of Cilium changes it.

use std::time::{Duration, Instant};

use netenf_proto::observer::get_flows_response::ResponseTypes;
use netenf_proto::observer::observer_client::ObserverClient;
use netenf_proto::observer::{GetFlowsRequest, GetFlowsResponse};
use netenf_testkit::hubble::{Hubble, Options};
use serde_json::{Value, json};
use tokio::time::timeout;
use tonic::transport::Channel;
use tonic::{Code, IntoRequest, Request, Response, Status, Streaming};
use tonic_prost::ProstCodec;

use super::api::{RUNTIME, await_eq};
use super::flow::time;
use crate::kubectl::TIMEOUT;

type Stream = Streaming<GetFlowsResponse>;

#[test]
fn the_newest_event_is_withheld() {
    let hubble = Hubble::start(&Options::default()).unwrap();
    let node = hubble.node(0);
    let request = GetFlowsRequest { number: 10, ..GetFlowsRequest::default() };
    let all = || take(&mut call(node.address(), request.clone()).unwrap().into_inner(), 10);
    node.send_without_tick(&[flow("a", 0), flow("b", 0)]).unwrap();
    assert_eq!(all(), ["a"]);
    node.tick().unwrap();
    assert_eq!(all(), ["a", "b"]);
}

#[test]
fn following_an_empty_ring_blocks_until_it_wraps() {
    let options = Options { starts_empty: true, ring: 7, ..Options::default() };
    let hubble = Hubble::start(&options).unwrap();
    let mut stream = call(hubble.address(), follow()).unwrap().into_inner();
    assert_eq!(take(&mut stream, 1), ["NodeConnected node-0"]);
    await_eq(|| hubble.node(0).calls().unwrap().len(), &1);
    assert!(is_silent(&mut stream));
    hubble.node(0).send(&[flow("a", 0), flow("b", 0)]).unwrap();
    assert!(is_silent(&mut stream));
    hubble.node(0).send(&vec![flow("c", 0); 8]).unwrap();
    assert_eq!(take(&mut stream, 1).len(), 1);
}

#[test]
fn following_starts_with_one_old_flow_or_at_a_stored_time() {
    let hubble = Hubble::start(&Options::default()).unwrap();
    let node = hubble.node(0);
    let lost = json!({"lost_events": {"source": "OBSERVER_EVENTS_QUEUE", "num_events_lost": 3}});
    node.send(&[flow("a", -900), flow("b", -300), lost, flow("c", -200)]).unwrap();
    let first =
        |request, count| take(&mut call(node.address(), request).unwrap().into_inner(), count);
    assert_eq!(first(follow(), 1), ["c"]);

    let since = GetFlowsRequest { since: time(-600).parse().ok(), ..follow() };
    assert_eq!(first(since.clone(), 3), ["b", "3 lost", "c"]);
    let blacklist = vec![netenf_proto::flow::FlowFilter::default()];
    assert_eq!(first(GetFlowsRequest { blacklist, ..since }, 1), ["3 lost"], "despite the filter");

    let refused = call(node.address(), GetFlowsRequest { first: true, ..follow() });
    let refused = within_timeout(refused.unwrap().get_mut().message());
    assert_eq!(refused.unwrap_err().code(), Code::InvalidArgument);
}

#[test]
fn relay_delays_flows_and_sorts_only_those_that_wait() {
    let hubble = Hubble::start(&Options::default()).unwrap();
    let mut stream = call(hubble.address(), from_the_start()).unwrap().into_inner();
    let start = Instant::now();
    hubble.node(0).send(&[flow("future", 3600), flow("b", 0)]).unwrap();
    assert_eq!(take(&mut stream, 2), ["NodeConnected node-0", "b"]);
    assert!(start.elapsed() >= Duration::from_millis(200), "the drain timeout of the tests");
    hubble.node(0).send(&[flow("a", -60)]).unwrap();
    assert_eq!(take(&mut stream, 1), ["a"]);
    hubble.node(0).send(&vec![flow("later", 7200); 100]).unwrap();
    assert_eq!(take(&mut stream, 1), ["future"], "100 flows wait");
}

#[test]
fn relay_opens_one_stream_per_node_with_the_metadata_of_the_client() {
    let hubble = Hubble::start(&Options { nodes: 2, ..Options::default() }).unwrap();
    let mut request = Request::new(follow());
    request.metadata_mut().insert("x-test", "42".parse().unwrap());
    let mut stream = call(hubble.address(), request).unwrap().into_inner();
    assert_eq!(take(&mut stream, 1), ["NodeConnected node-0,node-1"]);
    for node in [hubble.node(0), hubble.node(1)] {
        await_eq(|| node.calls().unwrap().len(), &1);
        assert_eq!(node.calls().unwrap()[0]["metadata"]["x-test"], json!(["42"]));
    }
}

/// Relay checks only every five seconds, also after its start, so the agent does not wait for it.
#[test]
fn relay_is_healthy_if_its_last_check_reached_one_node() {
    const SERVING: i32 = 1;
    const NOT_SERVING: i32 = 2;
    let mut hubble = Hubble::start(&Options { nodes: 2, ..Options::default() }).unwrap();
    for (node, expected) in [(1, SERVING), (0, NOT_SERVING)] {
        hubble.kill_node(node).unwrap();
        await_eq(|| unary(hubble.address(), "/grpc.health.v1.Health/Check"), &Ok(expected));
    }
}

#[test]
fn relay_and_nodes_implement_different_methods() {
    let hubble = Hubble::start(&Options::default()).unwrap();
    for (address, method) in [
        (hubble.address(), "/observer.Observer/GetAgentEvents"),
        (hubble.address(), "/observer.Observer/GetDebugEvents"),
        (hubble.node(0).address(), "/observer.Observer/GetNodes"),
    ] {
        assert_eq!(unary(address, method), Err(Code::Unimplemented), "{method}");
    }
}

#[test]
fn streams_start_with_the_version_and_fail_when_relay_ends() {
    let mut hubble = Hubble::start(&Options::default()).unwrap();
    hubble.node(0).send(&[flow("a", 0)]).unwrap();
    let node = call(hubble.node(0).address(), follow()).unwrap();
    let relay = call(hubble.address(), follow()).unwrap();
    for (response, header) in [(&node, "hubble-server-version"), (&relay, "hubble-relay-version")] {
        assert!(response.metadata().get(header).unwrap().as_bytes().starts_with(b"1."), "{header}");
    }
    let mut stream = relay.into_inner();
    assert_eq!(take(&mut stream, 2), ["NodeConnected node-0", "a"]);
    hubble.kill_relay().unwrap();
    // Clients in Go report Unavailable; the code of tonic depends on how the socket was closed.
    within_timeout(stream.message()).unwrap_err();
}

/// A flow that is recognized by its node name, `seconds` from now.
fn flow(name: &str, seconds: i64) -> Value {
    json!({"flow": {"node_name": name, "time": time(seconds)}})
}

fn follow() -> GetFlowsRequest {
    GetFlowsRequest { follow: true, ..GetFlowsRequest::default() }
}

fn from_the_start() -> GetFlowsRequest {
    GetFlowsRequest { number: 1000, ..follow() }
}

fn within_timeout<T>(future: impl Future<Output = T>) -> T {
    RUNTIME.block_on(async { timeout(TIMEOUT, future).await }).unwrap()
}

fn channel(address: &str) -> Channel {
    within_timeout(Channel::from_shared(format!("http://{address}")).unwrap().connect()).unwrap()
}

fn call(
    address: &str,
    request: impl IntoRequest<GetFlowsRequest>,
) -> Result<Response<Stream>, Status> {
    within_timeout(ObserverClient::new(channel(address)).get_flows(request))
}

/// Calls a method with an empty message, and returns the number in the first field of the answer.
fn unary(address: &str, method: &str) -> Result<i32, Code> {
    let mut client = tonic::client::Grpc::new(channel(address));
    within_timeout(client.ready()).unwrap();
    let call = client.unary(Request::new(()), method.parse().unwrap(), ProstCodec::default());
    within_timeout(call).map(Response::into_inner).map_err(|status| status.code())
}

/// Whether no message comes for several times the delay of Relay.
fn is_silent(stream: &mut Stream) -> bool {
    RUNTIME.block_on(async { timeout(Duration::from_millis(800), stream.message()).await }).is_err()
}

/// Describes the next messages; fewer than `count` if the stream ends.
fn take(stream: &mut Stream, count: usize) -> Vec<String> {
    let describe = |message: GetFlowsResponse| match message.response_types.unwrap() {
        ResponseTypes::Flow(flow) => flow.node_name,
        ResponseTypes::LostEvents(lost) => format!("{} lost", lost.num_events_lost),
        ResponseTypes::NodeStatus(mut status) => {
            status.node_names.sort();
            format!("{:?} {}", status.state_change(), status.node_names.join(","))
        }
    };
    (0..count).map_while(|_| within_timeout(stream.message()).unwrap()).map(describe).collect()
}
