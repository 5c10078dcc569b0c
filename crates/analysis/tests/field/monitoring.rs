//! Monitoring reports a violation exactly if protecting would deny every packet that the recorded traffic may have been.

use std::time::Duration;

use netenf_analysis::monitor;
use netenf_analysis::monitor::{ConnectionAttempt, EndpointCache, Monitor, MonitoredPolicy};
use netenf_api::WorkloadNetworkPolicySpec;
use netenf_learn::proposal::{LearningResult, ObservedEdge, ObservedEndpoint, Peer};
use netenf_learn::{ClusterLookup as _, Timestamp};
use netenf_objects::{Index, Object, object};
use netenf_policy::{Cluster, Direction, Packet, Protocol, Transport};
use proptest::prelude::*;
use serde_json::{Value, json};

use super::reaching::{self, PORTS, network_policy, policies};
use super::world::{Member, World, world};

const OURS: &str = "ours";

fn monitored_policy(name: &str, policy: &Value) -> MonitoredPolicy {
    let namespace = policy["metadata"]["namespace"].as_str().unwrap();
    let spec = json!({"backend": "kubernetes", "mode": "monitor", "kubernetes": policy["spec"]});
    let spec: WorkloadNetworkPolicySpec = serde_json::from_value(spec).unwrap();
    MonitoredPolicy::new("WorkloadNetworkPolicy", namespace, name, &spec).unwrap()
}

/// Adds the policy as if it were in protect mode.
fn protect(index: &mut Index, policy: &Value) {
    let mut policy = policy.clone();
    policy["metadata"]["name"] = json!(OURS);
    let (objects, told) = object::parse_objects("ours", &policy.to_string());
    assert_eq!(told, [], "{policy}");
    for object in objects {
        index.apply(object);
    }
}

fn seen(member: &Member) -> ObservedEndpoint {
    let workload = &member.workload;
    let peer = Peer {
        kind: Some(workload.kind.clone()),
        namespace: Some(workload.namespace.clone()),
        name: Some(workload.name.clone()),
        ..Peer::default()
    };
    ObservedEndpoint { peer, labels: Some(member.labels()) }
}

fn edge(index: &Index, endpoints: [&Member; 2], (protocol, port): (Protocol, u16)) -> ObservedEdge {
    let [source, destination] = endpoints;
    ObservedEdge {
        source: seen(source).into(),
        destination: seen(destination).into(),
        protocol,
        port,
        port_names: index.port_names(&destination.workload, port, protocol),
        count: 1,
        observations: 1,
        is_learned: false,
        has_only_failed: false,
        skipped: None,
        first: None,
        last: None,
    }
}

/// Pods that look the same in a recording.
fn alike<'w>(world: &'w World, member: &Member) -> Vec<&'w Member> {
    let is_alike =
        |other: &&Member| (&other.workload, other.labels()) == (&member.workload, member.labels());
    world.members.iter().filter(is_alike).collect()
}

/// Whether one side denies a packet between pods that look like these, and the monitored policy isolates it.
fn denies(
    cluster: &Cluster,
    side: Direction,
    (world, endpoints): (&World, [&Member; 2]),
    (protocol, port): (Protocol, u16),
) -> bool {
    let [sources, destinations] = endpoints.map(|endpoint| alike(world, endpoint));
    let pairs = sources.iter().flat_map(|one| destinations.iter().map(move |other| (one, other)));
    let mut packets =
        pairs.filter(|(one, other)| one.address != other.address).map(|(one, other)| {
            let (source, destination) = (one.address, other.address);
            Packet { source, destination, transport: Transport::Port(protocol, port) }
        });
    let is_denied = packets.any(|packet| {
        let explanation = cluster.explain(&packet, Duration::ZERO);
        !match side {
            Direction::Egress => explanation.egress.is_allowed,
            Direction::Ingress => explanation.ingress.is_allowed,
        }
    });
    let subject = match side {
        Direction::Egress => endpoints[0],
        Direction::Ingress => endpoints[1],
    };
    let isolates = cluster.policies.values().any(|policy| {
        policy.object.key() == (&*subject.namespace, OURS)
            && policy.rules(side).is_some()
            && policy.subject.pods.matches(&subject.labels())
    });
    is_denied && isolates
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(192))]

    /// Another policy in monitor mode changes nothing, whatever it allows.
    #[test]
    #[ignore = "slow; `make test-slow` runs it"]
    fn monitoring_reports_what_protecting_would_deny(
        world in world(),
        policies in policies(),
        ours in network_policy(),
        other in network_policy(),
    ) {
        let mut index = reaching::index(&world, &policies);
        let monitored_policies = [monitored_policy(OURS, &ours), monitored_policy("other", &other)];
        let on_pod_network: Vec<&Member> =
            world.members.iter().filter(|member| !member.host_network).collect();
        let mut told = Vec::new();
        for source in &on_pod_network {
            for destination in on_pod_network.iter().filter(|other| other.address != source.address) {
                for port in PORTS {
                    let endpoints = [*source, *destination];
                    let found = monitor::find_denied_traffic(&index, &monitored_policies, &[edge(&index, endpoints, port)]);
                    let of_ours = found.iter().filter(|one| one.policy.1 == OURS);
                    let sides: Vec<netenf_api::Direction> = of_ours.map(|one| one.direction).collect();
                    told.push((endpoints, port, sides));
                }
            }
        }
        protect(&mut index, &ours);
        let cluster = index.cluster();
        for (endpoints, port, sides) in told {
            let of = Direction::BOTH.map(|side| (side, netenf_proposals::render::direction(side)));
            let expected = of.into_iter().filter(|(side, _)| denies(&cluster, *side, (&world, endpoints), port));
            let expected: Vec<netenf_api::Direction> = expected.map(|(_, direction)| direction).collect();
            prop_assert_eq!(sides, expected, "{:?} {:?}", endpoints, port);
        }
    }
}

/// A state of a cluster, and what happens to the monitor in it.
#[derive(Debug, Clone)]
struct State {
    world: World,
    /// Policies of others, and namespaces.
    documents: Vec<Value>,
    ours: Vec<MonitoredPolicy>,
    is_copied: bool,
    /// Whether more policies changed on the way to it than the index remembers.
    is_far: bool,
}

prop_compose! {
    fn state()(
        world in world(),
        mut documents in policies(),
        labeled in 0..3usize,
        ours in prop::option::weighted(0.7, network_policy()),
        mut native in network_policy(),
        has_native in any::<bool>(),
        is_copied in any::<bool>(),
        is_far in prop::bool::weighted(0.1),
    ) -> State {
        if has_native {
            native["metadata"]["name"] = json!(OURS);
            native["metadata"]["labels"] = json!({netenf_api::metadata::EXPORTED_LABEL: "true"});
            documents.push(native);
        }
        let mut documents: Vec<Value> = documents.iter().map(by_team).collect();
        documents.push(json!({
            "apiVersion": "v1", "kind": "Namespace",
            "metadata": {"name": format!("space-{labeled}"), "labels": {"team": "a"}},
        }));
        let ours = ours.iter().map(|policy| monitored_policy(OURS, &by_team(policy))).collect();
        State { world, documents, ours, is_copied, is_far }
    }
}

/// The policy with a label that namespaces gain and lose, instead of the name of one.
fn by_team(policy: &Value) -> Value {
    let text =
        policy.to_string().replace(r#""kubernetes.io/metadata.name":"space-0""#, r#""team":"a""#);
    serde_json::from_str(&text).unwrap()
}

fn parse(document: &Value) -> Object {
    let (mut objects, diagnostics) = object::parse_objects("test", &document.to_string());
    assert_eq!(diagnostics, [], "{document}");
    objects.remove(0)
}

/// Changes the index from the objects `before` to those `after`, as watches do.
fn change(index: &mut Index, before: &[Value], after: &[Value], is_far: bool) {
    let key = |object: &Value| {
        json!([object["kind"], object["metadata"]["namespace"], object["metadata"]["name"]])
    };
    for old in before {
        if !after.iter().any(|new| key(new) == key(old)) {
            index.delete(&parse(old), Timestamp(0));
        }
    }
    for object in after {
        index.apply(parse(object));
    }
    if is_far {
        let revision = index.revision();
        let policy = parse(&json!({
            "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "brief"},
        }));
        while index.policy_changes(revision, [], []).is_some() {
            for _ in 0..200 {
                index.apply(policy.clone());
                index.delete(&policy, Timestamp(0));
            }
        }
    }
    index.remove_expired(Timestamp::from_seconds(3_600));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    /// Policies, pods and namespaces change. A copy of the monitor that was made in between keeps
    /// its results.
    #[test]
    fn a_monitor_that_followed_changes_equals_a_new_one(
        states in proptest::collection::vec(state(), 2..6),
    ) {
        let (mut followed, mut changed, mut before) = (Monitor::default(), Index::default(), Vec::new());
        let mut copies = Vec::new();
        for State { world, documents, ours, is_copied, is_far } in &states {
            let objects = [&world.texts[..], documents].concat();
            change(&mut changed, &before, &objects, *is_far);
            followed.update(&changed, ours);
            let index = Index::of(objects.iter().map(parse));
            before = objects;

            let members = || world.members.iter().filter(|member| !member.host_network);
            let pairs = members().flat_map(|source| members().map(move |destination| [source, destination]));
            let edges = pairs.flat_map(|endpoints| PORTS.map(|port| edge(&index, endpoints, port)));
            let edges: Vec<ObservedEdge> = edges.collect();
            // Decisions also show the policies of others where ours select no pod.
            let attempts = edges.iter().flat_map(|edge| {
                Direction::BOTH.map(|direction| ConnectionAttempt { edge, direction, denied: None })
            });
            let attempts: Vec<ConnectionAttempt<'_>> = attempts.collect();
            let verdicts = Monitor::new(&index, ours).evaluate_connections(&index, &attempts);
            prop_assert_eq!(followed.evaluate_connections(&changed, &attempts), verdicts);

            let expected = monitor::find_denied_traffic(&index, ours, &edges);
            let traffic = LearningResult { edges, ..super::traffic::learn(&std::sync::Arc::default(), &[]) };
            prop_assert_eq!(&followed.find_violations(&changed, &mut traffic.clone(), &mut EndpointCache::default()), &expected);
            if *is_copied {
                copies.push((followed.clone(), index, traffic, expected));
            }
        }
        for (copy, index, mut traffic, expected) in copies {
            prop_assert_eq!(copy.find_violations(&index, &mut traffic, &mut EndpointCache::default()), expected);
        }
    }
}
