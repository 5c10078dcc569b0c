//! Random policies. The oracle asks about every pod of a small world, also those that no policy names.

use netenf_analysis::reachability::example::{PolicyChange, any_pod};
use netenf_objects::{Language, Plugin};
use netenf_policy::{
    Direction, Endpoint, Labels, NamedPort, Operator, PodEndpoint, PodSet, Protocol, Requirement,
    Selector,
};
use netenf_proposals::backend::{self, Target, TargetRule};
use netenf_proposals::render;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::RngSeed;
use serde_json::{Value, json};

use super::{documents, source};
use crate::{Chart, FormError, Surroundings, compact, helm, verdicts};

const NAMES: [&str; 6] =
    ["web", "api", "db", "default-deny", "namespace-boundary-ingress", "by-hand"];

const ADDRESSES: [&str; 4] = ["10.0.0.1", "10.1.0.1", "10.1.2.3", "192.0.2.1"];

fn selector() -> impl Strategy<Value = Selector> {
    let values = || vec("[abc]".prop_map(Into::into), 1..3);
    let operator = prop_oneof![
        values().prop_map(Operator::In),
        values().prop_map(Operator::NotIn),
        Just(Operator::Exists),
        Just(Operator::DoesNotExist),
    ];
    let requirement = (select(&["app", "tier"][..]), operator)
        .prop_map(|(key, operator)| Requirement { key: key.into(), operator });
    let labels = prop_oneof![
        2 => Just(Labels::default()),
        4 => "[abc]".prop_map(|app| Labels::from_iter([("app", app)])),
        1 => ("[ab]", "[ab]").prop_map(|(app, tier)| Labels::from_iter([("app", app), ("tier", tier)])),
    ];
    let requirements = prop_oneof![3 => Just(Vec::new()), 1 => vec(requirement, 1..3)];
    (labels, requirements).prop_map(|(labels, requirements)| Selector { labels, requirements })
}

fn ports() -> impl Strategy<Value = Vec<Value>> {
    let all = vec![
        json!({"protocol": "TCP", "port": 80}),
        json!({"protocol": "TCP", "port": 81}),
        json!({"protocol": "TCP", "port": 80, "endPort": 90}),
        json!({"protocol": "TCP", "port": "http"}),
        json!({"protocol": "TCP"}),
        json!({"protocol": "UDP", "port": 53}),
    ];
    vec(select(all), 0..3)
}

fn kubernetes_spec() -> impl Strategy<Value = Value> {
    let namespaces = select(vec![
        Value::Null,
        json!({}),
        json!({"matchLabels": {"kubernetes.io/metadata.name": "shop"}}),
        json!({"matchLabels": {"kubernetes.io/metadata.name": "other"}}),
        json!({"matchExpressions": [{"key": "team", "operator": "DoesNotExist"}]}),
    ]);
    let pods = (namespaces, selector()).prop_map(|(namespaces, pods)| {
        json!({"namespaceSelector": namespaces, "podSelector": render::selector(&pods)})
    });
    let block = select(vec![
        json!({"ipBlock": {"cidr": "10.0.0.0/8"}}),
        json!({"ipBlock": {"cidr": "10.0.0.0/8", "except": ["10.1.0.0/16"]}}),
        json!({"ipBlock": {"cidr": "10.1.2.3/32"}}),
    ]);
    let rules = vec((vec(prop_oneof![3 => pods, 1 => block], 0..3), ports()), 0..3);

    (selector(), any::<bool>(), rules, any::<bool>()).prop_map(
        |(pods, is_egress, rules, has_dns)| {
            let (kind, list, field) =
                if is_egress { ("Egress", "egress", "to") } else { ("Ingress", "ingress", "from") };
            let mut rules: Vec<_> = rules
                .into_iter()
                .map(|(peers, ports)| json!({field: peers, "ports": ports}))
                .collect();
            if is_egress && has_dns {
                rules.push(dns_rule());
            }
            json!({"podSelector": render::selector(&pods), "policyTypes": [kind], list: rules})
        },
    )
}

fn dns_rule() -> Value {
    json!({"to": [{"ipBlock": {"cidr": "192.0.2.1/32"}}], "ports": [{"protocol": "UDP", "port": 53}]})
}

/// Workloads that repeat the DNS rule, which random selectors rarely do.
fn repeated_dns() -> impl Strategy<Value = Vec<Value>> {
    let spec = |app| json!({"podSelector": {"matchLabels": {"app": app}}, "policyTypes": ["Egress"], "egress": [dns_rule()]});
    select(vec![Vec::new(), ["a", "b", "c"].map(spec).to_vec()])
}

fn cilium_spec() -> impl Strategy<Value = Value> {
    let target = prop_oneof![
        3 => (select(&["shop", "other"][..]), selector())
            .prop_map(|(namespace, pods)| Target::Pods(namespace.into(), pods)),
        2 => select(vec![
            Target::AllPods,
            Target::Anywhere,
            Target::Entity("world"),
            Target::Entity("kube-apiserver"),
            Target::Block("10.0.0.0/8".parse().unwrap()),
            Target::Block("10.1.2.3/32".parse().unwrap()),
        ]),
    ];
    let direction = select(vec![netenf_api::Direction::Ingress, netenf_api::Direction::Egress]);

    (selector(), direction, vec((target, ports()), 0..4)).prop_map(|(pods, direction, rules)| {
        let rules = rules.iter().map(|(target, ports)| {
            let ports = serde_json::from_value(json!(ports)).unwrap();
            TargetRule { target, ports, dns_ports: Vec::new() }
        });
        backend::policy_spec(Language::Cilium, &pods, direction, &rules.collect::<Vec<_>>())
    })
}

fn istio_spec() -> impl Strategy<Value = Value> {
    let principal = "cluster\\.local/ns/(shop|other)/sa/[ab*]";
    let rule = (vec(principal, 0..3), vec("8[01]", 0..3)).prop_map(|(principals, ports)| {
        let mut rule = json!({});
        if !principals.is_empty() {
            rule["from"] = json!([{"source": {"principals": principals}}]);
        }
        if !ports.is_empty() {
            rule["to"] = json!([{"operation": {"ports": ports}}]);
        }
        rule
    });
    (selector(), vec(rule, 0..3)).prop_map(|(pods, rules)| {
        let mut spec = json!({"action": "ALLOW", "rules": rules});
        if !pods.labels.is_empty() {
            spec["selector"] = json!(render::selector(&Selector::of_labels(pods.labels)));
        }
        spec
    })
}

fn objects(version: &str, kind: &str, specs: Vec<Value>) -> Vec<Value> {
    let names =
        NAMES.map(str::to_owned).into_iter().chain((0..).map(|number| format!("w{number}")));
    let object = |(spec, name)| json!({"apiVersion": version, "kind": kind, "metadata": {"name": name, "namespace": "shop"}, "spec": spec});
    specs.into_iter().zip(names).map(object).collect()
}

fn policies() -> impl Strategy<Value = Vec<Value>> {
    prop_oneof![
        3 => (vec(kubernetes_spec(), 1..7), repeated_dns()).prop_map(|(specs, more)| {
            objects("networking.k8s.io/v1", "NetworkPolicy", [specs, more].concat())
        }),
        1 => vec(cilium_spec(), 1..7).prop_map(|specs| objects("cilium.io/v2", "CiliumNetworkPolicy", specs)),
        1 => vec(istio_spec(), 1..7).prop_map(|specs| objects("security.istio.io/v1", "AuthorizationPolicy", specs)),
    ]
}

/// A pod for each combination of the two labels, with a value that no policy has, or without one.
fn pods(blank: &PodEndpoint) -> Vec<PodEndpoint> {
    let values = [None, Some("a"), Some("b"), Some("c"), Some("later")];
    let mut pods = Vec::new();
    for app in values {
        for tier in values {
            let labels = [("app", app), ("tier", tier)];
            let labels =
                labels.into_iter().filter_map(|(key, value)| Some((key, value?))).collect();
            pods.push(PodEndpoint { labels, ..blank.clone() });
        }
    }
    pods
}

fn have_same_verdicts(old: &[Value], new: &[Value]) -> bool {
    let plugin =
        (old[0]["kind"] == "CiliumNetworkPolicy").then(|| Plugin::named("cilium").unwrap());
    let (index, old) = verdicts::translate(&Vec::from_iter(old), plugin).unwrap();
    let (_, new) = verdicts::translate(&Vec::from_iter(new), plugin).unwrap();

    let pod_in = |namespace: &str, team: Option<&str>, account: &str| {
        let labels = [("kubernetes.io/metadata.name", namespace)].into_iter();
        PodEndpoint {
            namespace: namespace.into(),
            namespace_labels: labels.chain(team.map(|team| ("team", team))).collect(),
            identity: Some(format!("cluster.local/ns/{namespace}/sa/{account}").into()),
            addresses: vec!["172.16.0.1".parse().unwrap()],
            ports: vec![NamedPort { name: "http".into(), protocol: Protocol::Tcp, number: 8080 }],
            ..any_pod(&index)
        }
    };
    let mut peers = vec![Endpoint::api_server()];
    peers.extend(ADDRESSES.map(|address| Endpoint::Address(address.parse().unwrap())));
    for namespace in ["shop", "other", "later"] {
        for team in [None, Some("x")] {
            peers.extend(pods(&pod_in(namespace, team, "later")).into_iter().map(Endpoint::Pod));
        }
        peers.extend(["a", "b"].map(|account| Endpoint::Pod(pod_in(namespace, None, account))));
    }

    let mut asked = Vec::new();
    for subject in pods(&pod_in("shop", None, "later")).into_iter().map(Endpoint::Pod) {
        let sides = [&old, &new].map(|side| {
            side.iter().map(|own| &**own).filter(|own| own.selects(&subject)).collect::<Vec<_>>()
        });
        // Pods that the same policies select have the same verdicts.
        if asked.contains(&sides) {
            continue;
        }
        for direction in Direction::BOTH {
            let change = PolicyChange::new(&index, &sides, direction, &subject);
            if peers.iter().map(|peer| change.allowed(peer)).any(|[old, new]| old != new) {
                return false;
            }
        }
        asked.push(sides);
    }
    true
}

/// The policies without the `position`th item of their lists, such as a rule, a peer or a port.
fn without_item(policies: &[Value], position: prop::sample::Index) -> Vec<Value> {
    fn add_items(value: &Value, path: &str, found: &mut Vec<(String, usize)>) {
        for (key, field) in value.as_object().into_iter().flatten() {
            add_items(field, &format!("{path}/{key}"), found);
        }
        // Without the last item of these lists, an object is invalid.
        let is_required =
            ["values", "policyTypes", "principals"].iter().any(|key| path.ends_with(key));
        for (number, item) in value.as_array().into_iter().flatten().enumerate() {
            if value.as_array().unwrap().len() > 1 || !(is_required || path.contains("toPorts")) {
                found.push((path.to_owned(), number));
            }
            add_items(item, &format!("{path}/{number}"), found);
        }
    }

    let mut all = json!(policies);
    let mut items = Vec::new();
    add_items(&all, "", &mut items);
    let (list, number) = position.get(&items);
    all.pointer_mut(list).unwrap().as_array_mut().unwrap().remove(*number);
    serde_json::from_value(all).unwrap()
}

fn config() -> ProptestConfig {
    let mut config = ProptestConfig { failure_persistence: None, ..ProptestConfig::default() };
    if config.rng_seed == RngSeed::Random {
        (config.rng_seed, config.cases) = (RngSeed::Fixed(1), 128);
    }
    config
}

proptest! {
    #![proptest_config(config())]

    #[test]
    #[ignore = "slow; `make test-slow` runs it"]
    fn the_compact_form_decides_as_its_sources(policies in policies(), adds_labels: bool) {
        let sources: Vec<_> = policies.iter().cloned().map(source).collect();
        let manifests = compact(&sources, &Surroundings { adds_labels, ..Surroundings::default() });
        let text = &manifests.unwrap()[0].text;

        prop_assert!(have_same_verdicts(&policies, &documents(text)), "{text}");
        prop_assert!(text.lines().all(|line| line.len() <= 100), "{text}");
    }

    #[test]
    #[ignore = "slow; `make test-slow` runs it"]
    fn the_helm_form_passes_its_comparison(policies in policies()) {
        // Some workloads are of the release, and some are not.
        let text = json!(policies).to_string().replace("tier", "release");
        let policies: Vec<Value> = serde_json::from_str(&text).unwrap();
        let sources: Vec<_> = policies.into_iter().map(source).collect();
        let chart = Chart { release: Some("a".to_owned()), ..Chart::default() };

        let error = helm(&sources, &chart).err();
        prop_assert!(matches!(error, None | Some(FormError::OtherRelease { .. })), "{error:?}");
    }

    #[test]
    #[ignore = "slow; `make test-slow` runs it"]
    fn the_comparison_fails_exactly_if_a_verdict_differs(old in policies(), position: prop::sample::Index) {
        let new = without_item(&old, position);
        let text: Vec<_> = new.iter().map(Value::to_string).collect();
        let all_pods = [PodSet::in_namespace("shop", Selector::default())];

        match verdicts::compare(&Vec::from_iter(&old), &text.join("\n---\n"), &all_pods) {
            Ok(()) => prop_assert!(have_same_verdicts(&old, &new)),
            Err(FormError::OtherVerdict(what)) => prop_assert!(!have_same_verdicts(&old, &new), "{what}"),
            Err(error) => prop_assume!(false, "{}", error),
        }
    }
}
