//! Observations for tests.

use std::sync::Arc;

use netenf_learn::Timestamp;
use netenf_learn::observation::{
    Event, FlowEndpoint, Observation, PodName, Provider, ReportedIdentity, TcpFlags, Transport,
    Verdict, WorkloadName,
};

/// A connection between pods of two Deployments in the namespace shop, opened at that second.
pub(crate) fn opened_connection(
    source: &str,
    destination: &str,
    port: u16,
    second: i64,
) -> Observation {
    Observation {
        transport: Transport::Tcp(TcpFlags::SYN),
        time: Some(Timestamp::from_seconds(second)),
        source_port: Some(1024 + u16::try_from(second % 60_000).unwrap()),
        destination_port: Some(port),
        reply: Some(false),
        verdict: Verdict::Forwarded,
        ..Observation::new(Provider::Hubble, Event::Packet, endpoint(source), endpoint(destination))
    }
}

/// A pod of the Deployment `name`, with an address that depends on the name.
fn endpoint(name: &str) -> FlowEndpoint {
    let host = name.bytes().fold(7_u8, |hash, byte| hash.wrapping_mul(31) ^ byte);
    let identity = ReportedIdentity {
        namespace: Some("shop".into()),
        pod: Some(PodName::Exact(format!("{name}-pod").into())),
        workload: Some(WorkloadName { kind: "Deployment".into(), name: name.into() }),
        labels: vec![("app".into(), name.into())],
        ..ReportedIdentity::default()
    };
    FlowEndpoint {
        identity: Arc::new(identity),
        address: Some([10, 0, 0, host].into()),
        names: Vec::new(),
    }
}
