//! Learning with the cluster's objects.

use netenf_learn::{
    AMBIENT_TUNNEL_NOTE, ClusterLookup as _, Config, Entities, Event, FlowEndpoint, Learner,
    Observation, PodName, Provider, ReportedIdentity, Subjects, TcpFlags, Transport, Verdict,
    WorkloadName,
};
use rstest::rstest;

use crate::Index;
use crate::object::parse_objects;

fn index(text: &str) -> Index {
    let (objects, diagnostics) = parse_objects("test", text);
    assert_eq!(diagnostics, []);
    Index::of(objects)
}

const CLUSTER: &str = "
{kind: Node, metadata: {name: n1}, status: {addresses: [{type: InternalIP, address: 10.0.0.4}]}}
---
{kind: Node, metadata: {name: n2}, status: {addresses: [{type: InternalIP, address: 10.0.0.5}]}}
---
{kind: Node, metadata: {name: n3}, status: {addresses: [{type: InternalIP, address: 10.0.0.6}]}}
---
{kind: EndpointSlice, addressType: IPv4, metadata: {name: kubernetes, namespace: default, labels: {kubernetes.io/service-name: kubernetes}}, endpoints: [{addresses: [10.0.0.6]}], ports: [{name: https, port: 6443}]}
---
{kind: Pod, metadata: {name: ingress, namespace: edge}, spec: {nodeName: n1, hostNetwork: true, containers: [{name: c}]}, status: {podIPs: [{ip: 10.0.0.4}]}}
";

/// A pod of the Deployment `hook` on the node, with a sidecar that its template does not have.
fn hook(node: &str, container: &str, sidecar: &str) -> String {
    let labels = "labels: {app: hook}";
    let owner = |kind, name| {
        format!(
            "ownerReferences: [{{apiVersion: apps/v1, kind: {kind}, name: {name}, uid: '1', controller: true}}]"
        )
    };
    format!(
        "{CLUSTER}
---
{{kind: Deployment, metadata: {{name: hook, namespace: shop}}, spec: {{selector: {{matchLabels: {{app: hook}}}}, template: {{metadata: {{{labels}}}, spec: {{containers: [{container}]}}}}}}}}
---
{{kind: ReplicaSet, metadata: {{name: hook-1, namespace: shop, {}}}, spec: {{selector: {{matchLabels: {{app: hook}}}}, template: {{metadata: {{{labels}}}}}}}}}
---
{{kind: Pod, metadata: {{name: hook-1-a, namespace: shop, {labels}, {}}}, spec: {{nodeName: {node}, containers: [{container}{sidecar}]}}, status: {{podIPs: [{{ip: 10.1.0.9}}]}}}}",
        owner("Deployment", "hook"),
        owner("ReplicaSet", "hook-1"),
    )
}

/// How one connection to the pod `hook` is learned: the reason why it is skipped or uncovered.
fn learned(objects: &str, source: FlowEndpoint, transport: Transport, port: u16) -> String {
    let identity = ReportedIdentity {
        namespace: Some("shop".into()),
        pod: Some(PodName::Exact("hook-1-a".into())),
        workload: Some(WorkloadName { kind: "Deployment".into(), name: "hook".into() }),
        ..ReportedIdentity::default()
    };
    let hook = FlowEndpoint { identity: identity.into(), ..host("10.1.0.9", Entities::default()) };
    let mut learner = Learner::new(Config::default(), index(objects));
    learner.observe(&Observation {
        transport,
        verdict: Verdict::Forwarded,
        source_port: Some(40_000),
        destination_port: Some(port),
        reply: Some(false),
        ..Observation::new(Provider::Hubble, Event::Packet, source, hook)
    });
    let result = learner.result();
    assert_eq!(result.funnel.total(), result.funnel.received, "counters add up");
    let uncovered = result.proposals.iter().flat_map(|one| &one.uncovered);
    let uncovered = uncovered.map(|one| one.reason.name().to_owned());
    uncovered.chain(result.funnel.skipped.into_keys().map(ToString::to_string)).collect()
}

fn host(address: &str, entities: Entities) -> FlowEndpoint {
    let identity = ReportedIdentity { entities, ..ReportedIdentity::default() };
    FlowEndpoint { identity: identity.into(), address: address.parse().ok(), names: Vec::new() }
}

/// A pod that the source names, on the network of the node n1.
fn ingress() -> FlowEndpoint {
    let identity = ReportedIdentity {
        namespace: Some("edge".into()),
        pod: Some(PodName::Exact("ingress".into())),
        ..ReportedIdentity::default()
    };
    FlowEndpoint { identity: identity.into(), ..host("10.0.0.4", Entities::HOST) }
}

const TCP: Transport = Transport::Tcp(TcpFlags::SYN);
const PROBED: &str = "{name: c, ports: [{name: health, containerPort: 8081}], readinessProbe: {httpGet: {port: health}}}";
const NOT_PROBED: &str = "{name: c, ports: [{containerPort: 9443}]}";
const SIDECAR: &str = ", {name: proxy, startupProbe: {httpGet: {port: 15021}}}";

/// The API server and programs on the host's network also connect from the pod's own node. Policies
/// deny them once the pod runs on another node.
#[rstest]
#[case::probe(PROBED, "", TCP, 8081, "NodeLocal")]
#[case::probe_of_a_sidecar(PROBED, SIDECAR, TCP, 15_021, "NodeLocal")]
#[case::another_port(PROBED, SIDECAR, TCP, 9443, "")]
#[case::another_protocol(PROBED, "", Transport::Udp, 8081, "")]
#[case::no_probe(NOT_PROBED, "", TCP, 9443, "")]
#[case::unknown_containers("", "", TCP, 9443, "NodeLocal")]
fn only_probes_from_the_own_node_are_skipped(
    #[case] container: &str,
    #[case] sidecar: &str,
    #[case] transport: Transport,
    #[case] port: u16,
    #[case] skipped: &str,
) {
    let api_server = Entities::HOST.with(Entities::KUBE_APISERVER);
    for (node, source, reason) in [
        ("n1", host("10.0.0.4", Entities::HOST), "Node"),
        ("n3", host("10.0.0.6", api_server), "ApiServer"),
        ("n1", ingress(), "HostNetwork"),
    ] {
        let learned = |node| {
            learned(&hook(node, container, sidecar), source.clone(), transport.clone(), port)
        };
        let expected = if skipped.is_empty() { reason } else { skipped };
        assert_eq!(learned(node), expected, "from the pod's own node");
    }
    let other_node = host("10.0.0.5", Entities::REMOTE_NODE);
    assert_eq!(learned(&hook("n1", container, sidecar), other_node, transport, port), "Node");
}

/// The cluster's objects are often exported after the flows. Only the new pods are in them then.
#[rstest]
#[case::probe_of_a_sidecar(15_021, "NodeLocal")]
#[case::another_port(9443, "Node")]
fn probes_of_replaced_pods_are_skipped(#[case] port: u16, #[case] expected: &str) {
    let objects = hook("n1", PROBED, SIDECAR);
    let objects = objects.replace("hook-1-a", "hook-1-b").replace("10.1.0.9", "10.1.0.10");
    assert_eq!(learned(&objects, host("10.0.0.4", Entities::HOST), TCP, port), expected);
}

/// Aggregated flows leave out the client's port, and their answers the server's. Of the ports of a
/// scan, an answer counts for those that the server declares.
#[test]
fn an_aggregated_answer_to_a_scan_counts_for_declared_ports() {
    let objects = "
{kind: Pod, metadata: {name: client, namespace: shop, labels: {app: client}}, spec: {containers: [{name: c}]}, status: {podIP: 10.1.0.8}}
---
{kind: Pod, metadata: {name: server, namespace: shop, labels: {app: server}}, spec: {containers: [{name: c, ports: [{containerPort: 80}, {containerPort: 81}]}]}, status: {podIP: 10.1.0.9}}";
    let [client, server] = ["10.1.0.8", "10.1.0.9"].map(|at| host(at, Entities::default()));
    let flow = |source: &FlowEndpoint, destination: &FlowEndpoint, port, reply| Observation {
        transport: Transport::Tcp(TcpFlags::NONE),
        verdict: Verdict::Forwarded,
        destination_port: Some(port),
        reply: Some(reply),
        node: Some("n1".into()),
        ..Observation::new(Provider::Hubble, Event::Packet, source.clone(), destination.clone())
    };
    let config = Config { subjects: Subjects::All, ..Config::default() };
    let mut learner = Learner::new(config, index(objects));
    for port in 72..=81 {
        learner.observe(&flow(&client, &server, port, false));
    }
    learner.observe(&flow(&server, &client, 40_000, true));
    for proposal in learner.result().proposals {
        let rules: Vec<u16> = proposal.evidence.iter().map(|one| one.port).collect();
        let uncovered = proposal.uncovered.iter().map(|one| (one.port, one.reason.name()));
        assert_eq!(rules, [80, 81]);
        let expected = (72..80).map(|port| (Some(port), "Unanswered"));
        assert!(uncovered.eq(expected));
    }
}

/// `allow` adds the port of the tunnel to the rule for such an entry.
#[rstest]
#[case::ambient("ambient", true)]
#[case::without_a_mesh("none", false)]
fn uncovered_connections_in_ambient_mode_have_a_note(#[case] mode: &str, #[case] expected: bool) {
    let objects = format!("
{{kind: Namespace, metadata: {{name: shop, labels: {{istio.io/dataplane-mode: {mode}}}}}}}
---
{{kind: Pod, metadata: {{name: client, namespace: shop, labels: {{app: client}}}}, status: {{podIP: 10.1.0.8}}}}
---
{{kind: Pod, metadata: {{name: server, namespace: shop, labels: {{app: server}}}}, status: {{podIP: 10.1.0.9}}}}");
    let [client, server] = ["10.1.0.8", "10.1.0.9"].map(|at| host(at, Entities::default()));
    let config = Config { subjects: Subjects::All, ..Config::default() };
    let mut learner = Learner::new(config, index(&objects));
    learner.observe(&Observation {
        transport: Transport::Tcp(TcpFlags::ACK),
        verdict: Verdict::Forwarded,
        source_port: Some(40_000),
        destination_port: Some(80),
        ..Observation::new(Provider::Hubble, Event::Packet, client, server)
    });
    let proposals = learner.result().proposals;
    assert_eq!(proposals.len(), 2);
    for uncovered in proposals.iter().flat_map(|one| &one.uncovered) {
        assert_eq!(uncovered.reason.name(), "Ambiguous");
        assert_eq!(uncovered.notes.contains(&AMBIENT_TUNNEL_NOTE.into()), expected);
    }
}

/// Flows are recorded before the objects are saved, and a rollout or a node may replace pods in between.
#[rstest]
#[case::of_a_deployment("web-7c9f8d6b5-x2hbl", Some("Deployment/web"))]
#[case::of_a_daemon_set("agent-x2hbl", Some("DaemonSet/agent"))]
#[case::of_an_unknown_rollout("web-5d4f8d6b5-x2hbl", None)]
#[case::letters_that_are_not_generated("web-7c9f8d6b5-admin", None)]
#[case::a_short_suffix("agent-x2", None)]
#[case::the_controller_itself("web-7c9f8d6b5", None)]
fn finds_the_workload_of_a_replaced_pod(#[case] name: &str, #[case] expected: Option<&str>) {
    let index = index(
        "{kind: Deployment, metadata: {name: web, namespace: shop}, spec: {selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}}}}
---
{kind: ReplicaSet, metadata: {name: web-7c9f8d6b5, namespace: shop, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: '1', controller: true}]}, spec: {replicas: 0, selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}}}}
---
{kind: DaemonSet, metadata: {name: agent, namespace: shop}, spec: {selector: {matchLabels: {app: agent}}, template: {metadata: {labels: {app: agent}}}}}",
    );
    let pod = index.pod("shop", &PodName::Exact(name.into()));
    let workload = pod.map(|pod| format!("{}/{}", pod.workload.kind, pod.workload.name));
    assert_eq!(workload.as_deref(), expected);
}
