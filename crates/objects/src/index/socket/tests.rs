use netenf_learn::{Config, Learner, TcpFlags, Timestamp, Verdict};
use rstest::rstest;

use super::*;
use crate::object;

/// `web` and `db` are in the mesh, and only `web` runs on `n1`.
const OBJECTS: &str = "
{kind: Namespace, metadata: {name: shop, labels: {istio.io/dataplane-mode: ambient}}}
---
{kind: Namespace, metadata: {name: old}}
---
{kind: Node, metadata: {name: n1}, status: {addresses: [{type: InternalIP, address: 10.0.0.1}]}}
---
{kind: Pod, metadata: {name: web, namespace: shop, labels: {app: web}}, spec: {nodeName: n1, serviceAccountName: web, containers: []}, status: {podIP: 10.0.0.2}}
---
{kind: Pod, metadata: {name: db, namespace: shop, labels: {app: db}}, spec: {nodeName: n2, containers: []}, status: {podIP: 10.0.0.3}}
---
{kind: Pod, metadata: {name: plain, namespace: old, labels: {app: plain}}, spec: {nodeName: n2, containers: []}, status: {podIP: 10.0.0.4}}
---
{kind: Service, metadata: {name: db, namespace: shop}, spec: {type: NodePort, clusterIP: 10.0.0.100, selector: {app: db}, ports: [{port: 80, targetPort: 5432, nodePort: 30080}]}}
";

/// The reporting node, the last bytes of both addresses, and the port.
type Socket = (&'static str, u8, u8, u16);

fn index() -> Index {
    let (objects, diagnostics) = object::parse_objects("test", OBJECTS);
    assert_eq!(diagnostics, []);
    Index::of(objects)
}

fn report((node, client, server, port): Socket) -> Observation {
    let end = |byte| FlowEndpoint {
        identity: Arc::default(),
        address: Some([10, 0, 0, byte].into()),
        names: Vec::new(),
    };
    Observation {
        node: Some(node.into()),
        transport: Transport::Tcp(TcpFlags::NONE),
        destination_port: Some(port),
        verdict: Verdict::Forwarded,
        answered: Some(true),
        ..Observation::new(Provider::Node, Event::Connection, end(client), end(server))
    }
}

#[rstest]
#[case::client(("n1", 2, 100, 80), None, Some(""))]
#[case::pods_of_another_node(("n1", 4, 3, 5432), None, None)]
#[case::tunnel(("n1", 2, 3, 15008), None, None)]
#[case::same_port_without_a_mesh(("n1", 2, 4, 15008), None, Some(""))]
#[case::node_port(("n2", 1, 3, 5432), None, Some("world"))]
#[case::node(("n2", 1, 3, 9100), None, Some(""))]
#[case::mesh(("n2", 2, 3, 5432), Some("corp"), Some("corp/ns/shop/sa/web"))]
#[case::client_in_the_mesh(("n1", 2, 3, 5432), Some("corp"), None)]
#[case::from_outside_the_mesh(("n2", 4, 3, 5432), Some("corp"), Some(""))]
#[case::to_outside_the_mesh(("n2", 2, 4, 80), Some("corp"), None)]
fn the_client_is_what_policies_see(
    #[case] socket: Socket,
    #[case] trust_domain: Option<&str>,
    #[case] expected: Option<&str>,
) {
    let client =
        index().flow_of_socket(report(socket), trust_domain).map(|flow| flow.source.identity);
    let name = client.as_ref().map(|client| {
        let is_world = client.entities.contains(Entities::WORLD);
        client.mesh_identity.as_deref().unwrap_or(if is_world { "world" } else { "" })
    });
    assert_eq!(name, expected);
}

#[rstest]
#[case::missed_by_the_source(0, 3)]
#[case::partly_missed(2, 3)]
#[case::among_others(10, 10)]
fn a_pool_counts_once(#[case] flows: u64, #[case] expected: u64) {
    let index = Arc::new(index());
    let mut learner = Learner::new(Config::default(), Arc::clone(&index));
    learner.observe(&Observation { connections: flows, ..report(("n2", 2, 3, 5432)) });
    for (minute, end) in (0..6).zip([("n1", 2, 100, 80), ("n2", 2, 3, 5432)].into_iter().cycle()) {
        let (time, connection_key) =
            (Some(Timestamp(minute * 60_000_000_000)), Some(minute.cast_unsigned()));
        let socket = Observation { time, connection_key, connections: 3, ..report(end) };
        learner.observe(&index.flow_of_socket(socket, None).unwrap());
    }
    let counts: Vec<_> = learner.result().edges.iter().map(|edge| edge.count).collect();
    assert_eq!(counts, [expected]);
}

#[rstest]
#[case::closed(200, Verdict::Unknown, Some(Verdict::Forwarded))]
#[case::connecting(200, Verdict::Dropped, Some(Verdict::Dropped))]
#[case::to_a_pod(3, Verdict::Unknown, None)]
#[case::to_a_service(100, Verdict::Dropped, None)]
fn a_socket_that_is_not_open_only_names_outside_servers(
    #[case] server: u8,
    #[case] verdict: Verdict,
    #[case] expected: Option<Verdict>,
) {
    let socket = Observation { verdict, ..report(("n1", 2, server, 80)) };
    assert_eq!(index().flow_of_socket(socket, None).map(|flow| flow.verdict), expected);
}
