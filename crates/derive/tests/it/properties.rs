//! What holds for any application. The policy engine judges the policies.

use std::collections::BTreeSet;

use netenf_api::Direction;
use netenf_derive::verdicts::{self, denials};
use netenf_derive::{Derivation, EdgeEnd, Hints, Language, Options, UnknownClients};
use netenf_policy::connectivity::allowed_transports;
use netenf_policy::{Policies, TransportSet};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use serde_json::Value;

use crate::manifest::*;

/// Pairs of a namespace and a name; each name is in both namespaces.
const WORKLOADS: [(&str, &str); 6] = [
    ("shop", "cart"),
    ("shop", "carts"),
    ("shop", "mysql"),
    ("bank", "cart"),
    ("bank", "carts"),
    ("bank", "mysql"),
];

/// A connection between two of [`WORKLOADS`], and how it is written.
#[derive(Debug, Clone, Copy)]
struct Call {
    client: usize,
    server: usize,
    /// The Service's port 80 leads to a named port that differs between servers.
    is_named_port: bool,
    spelling: usize,
    place: usize,
}

fn calls() -> impl Strategy<Value = Vec<Call>> {
    let call = (0..6usize, 1..6usize, any::<bool>(), 0..5usize, 0..5usize).prop_map(
        |(client, distance, is_named_port, spelling, place)| Call {
            client,
            server: (client + distance) % 6,
            is_named_port,
            spelling,
            place,
        },
    );
    proptest::collection::vec(call, 0..10)
}

impl Call {
    fn address(self) -> String {
        let (namespace, name) = WORKLOADS[self.server];
        let shortest = if namespace == WORKLOADS[self.client].0 {
            String::new()
        } else {
            format!(".{namespace}")
        };
        let ending = match self.spelling {
            0 => shortest,
            more => format!(
                ".{namespace}{}",
                ["", ".svc", ".svc.cluster.local", ".svc.cluster.local."][more - 1]
            ),
        };
        format!("tcp://user:secret@{name}{ending}:{}/x", if self.is_named_port { 80 } else { 9000 })
    }

    fn edge(self) -> String {
        let [client, server] = [self.client, self.server]
            .map(|it| format!("{}/deployment/{}", WORKLOADS[it].0, WORKLOADS[it].1));
        format!(
            "{client} -> {server} {}/TCP",
            if self.is_named_port { 8000 + self.server } else { 9000 }
        )
    }
}

/// The documents of an application with these calls.
fn application(calls: &[Call]) -> Vec<String> {
    let mut documents = Vec::new();
    for (index, (namespace, name)) in WORKLOADS.into_iter().enumerate() {
        let own = |place| {
            let own = calls.iter().filter(|call| (call.client, call.place) == (index, place));
            own.map(|call| call.address()).collect::<Vec<_>>().join(",")
        };
        let container = format!(
            "ports: [{{name: http, containerPort: {}}}], args: ['{}'], env: [{{name: A, value: '{}'}}], \
             envFrom: [{{configMapRef: {{name: {name}}}}}, {{secretRef: {{name: {name}}}}}], volumeMounts: [{{name: v, mountPath: /v}}]",
            8000 + index,
            own(0),
            own(1)
        );
        let pod = format!(
            "volumes: [{{name: v, projected: {{sources: [{{configMap: {{name: {name}-file}}}}]}}}}]"
        );
        let name = format!("{namespace}/{name}");
        documents.extend([
            workload("Deployment", &name, &container, &pod)
                .replace("{labels: {", "{labels: {helm.sh/chart: x-1, version: v1, "),
            service(&name, "ports: [{name: a, port: 80, targetPort: http}, {name: b, port: 9000}]"),
            object(&format!("v1 ConfigMap {name}"), &format!("data: {{B: '{}'}}", own(2))),
            object(&format!("v1 Secret {name}"), &format!("stringData: {{C: '{}'}}", own(3))),
            object(
                &format!("v1 ConfigMap {name}-file"),
                &format!("data: {{app.conf: \"level = 1\\nnext = {}\"}}", own(4)),
            ),
        ]);
    }
    documents
}

fn policies(manifests: &str) -> Vec<Value> {
    with(manifests, "", &CALICO, |it| objects(it, Language::NetworkPolicy))
}

/// The edges that these policies deny, with the directions.
fn denied(derivation: &Derivation<'_>, objects: &[Value]) -> Vec<Vec<Direction>> {
    let model = to_model(objects);
    let policies = crate::evaluator(&model);
    derivation
        .edges
        .iter()
        .map(|edge| denials(derivation, &policies, edge).unwrap())
        .filter(|it| !it.is_empty())
        .collect()
}

/// Gives a part of the calls a key that makes them hints.
fn with_hints(calls: &[Call]) -> String {
    application(calls).concat().replace("name: A,", "name: CALLBACK_URL,").replace("{B:", "{BIND:")
}

/// The ports that the policies allow for each pair of workloads, in each direction.
fn allowed(manifests: &str, hints: Hints, unknown_clients: UnknownClients) -> Vec<TransportSet> {
    with(manifests, "", &Options { hints, unknown_clients, ..CALICO.clone() }, |derivation| {
        let objects = to_model(&objects(derivation, Language::NetworkPolicy));
        let policies = Policies::new(&objects);
        let pods: Vec<_> = derivation
            .workloads
            .values()
            .map(|workload| verdicts::pod(derivation, workload))
            .collect();
        let mut all = Vec::new();
        for (client, server) in
            pods.iter().flat_map(|client| pods.iter().map(move |server| (client, server)))
        {
            for direction in [netenf_policy::Direction::Egress, netenf_policy::Direction::Ingress] {
                all.push(allowed_transports(
                    &policies.transport_decisions(direction, client, server),
                ));
            }
        }
        all
    })
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 24, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn the_edges_are_the_calls_in_any_spelling_and_place(calls in calls()) {
        let found: BTreeSet<String> = with(&application(&calls).concat(), "", &CALICO, |it| {
            assert!(!format!("{:?} {:?}", it.edges, it.findings).contains("secret@"));
            it.edges.iter().filter(|edge| matches!(edge.destination, EdgeEnd::Workload(_))).map(ToString::to_string).collect()
        });
        prop_assert_eq!(found, calls.iter().map(|call| call.edge()).collect());
    }

    #[test]
    fn the_policies_allow_the_edges_and_nothing_else(calls in calls()) {
        with(&application(&calls).concat(), "", &CALICO, |it| {
            let objects = objects(it, Language::NetworkPolicy);
            assert_eq!(denied(it, &objects).len(), 0);

            let model = to_model(&objects);
            let policies = Policies::new(&model);
            for client in it.workloads.values() {
                for server in it.workloads.values().filter(|server| server.id != client.id) {
                    let ends = [client, server].map(|end| EdgeEnd::Workload(end.id.clone()));
                    let edges = it.edges.iter().filter(|edge| edge.source == ends[0] && edge.destination == ends[1]);
                    let declared = edges.fold(TransportSet::default(), |all, edge| all.union(&verdicts::to_set(edge.port)));

                    let [from, to] = [client, server].map(|end| verdicts::pod(it, end));
                    for direction in netenf_policy::Direction::BOTH {
                        assert_eq!(allowed_transports(&policies.transport_decisions(direction, &from, &to)), declared);
                    }
                }
            }
        });
    }

    #[test]
    fn without_any_one_port_of_a_rule_exactly_one_edge_is_denied_at_that_end(calls in calls(), choice: prop::sample::Index) {
        with(&application(&calls).concat(), "", &CALICO, |it| {
            let all = objects(it, Language::NetworkPolicy);
            for (index, (field, direction)) in (0..all.len()).flat_map(|index| [("ingress", Direction::Ingress), ("egress", Direction::Egress)].map(|it| (index, it))) {
                let mut fewer = all.clone();
                let Some(rules) = fewer[index]["spec"].get_mut(field).and_then(Value::as_array_mut) else { continue };
                let rule = choice.index(rules.len());
                let ports = rules[rule]["ports"].as_array_mut().unwrap();
                assert!(ports.remove(choice.index(ports.len()))["port"].is_number());
                if ports.is_empty() {
                    rules.remove(rule);
                }
                assert_eq!(denied(it, &fewer), [[direction]]);
            }
        });
    }

    #[test]
    fn a_flag_that_accepts_more_never_removes_a_rule(calls in calls()) {
        let manifests = with_hints(&calls);
        let levels = [UnknownClients::Closed, UnknownClients::Namespace, UnknownClients::Cluster];
        let [listed, accepted] =
            [Hints::List, Hints::Accept].map(|hints| levels.map(|level| allowed(&manifests, hints, level)));
        let steps = [&listed, &accepted].into_iter().flat_map(|row| row.iter().zip(&row[1..]));
        for (less, more) in steps.chain(listed.iter().zip(&accepted)) {
            prop_assert!(less.iter().zip(more).all(|(less, more)| less.union(more) == *more));
        }
    }

    #[test]
    fn each_port_has_a_client_or_is_a_gap(calls in calls()) {
        let options = Options { hints: Hints::Accept, ..CALICO.clone() };
        let gaps = with(&with_hints(&calls), "", &options, |derivation| derivation.gaps.len());
        let declared = calls.iter().filter(|call| ![1, 2].contains(&call.place));
        let used: BTreeSet<_> = declared.map(|call| (call.server, call.is_named_port)).collect();
        prop_assert_eq!(gaps + used.len(), 2 * WORKLOADS.len());
    }

    #[test]
    fn the_order_of_documents_does_not_matter((calls, shuffled) in calls().prop_flat_map(|calls| (Just(calls.clone()), Just(application(&calls)).prop_shuffle()))) {
        prop_assert_eq!(policies(&shuffled.concat()), policies(&application(&calls).concat()));
    }

    #[test]
    fn unrelated_changes_do_not_matter(calls in calls()) {
        let manifests = application(&calls).concat();
        let expected = policies(&manifests);
        let own: String = expected.iter().map(|policy| format!("---\n{policy}\n")).collect();
        for changed in [
            manifests.replace("x-1, version: v1", "x-2, version: v2"),
            manifests.clone() + &["shop/cart-db", "shop/my", "other/cart"].map(|name| service(name, "ports: [{port: 80}]")).concat(),
            manifests.repeat(2),
            manifests.clone() + &own,
        ] {
            prop_assert_eq!(&policies(&changed), &expected);
        }
    }

    #[test]
    fn a_renamed_namespace_is_only_renamed(calls in calls()) {
        let manifests = application(&calls).concat();
        let text = |manifests: &str| serde_json::to_string(&policies(manifests)).unwrap();
        prop_assert_eq!(text(&manifests.replace("shop", "store")), text(&manifests).replace("shop", "store"));
    }
}
