//! Whenever `check --assume-protect` denies a connection that was seen or is declared, the preflight
//! names it.

use proptest::prelude::*;
use serde_json::{Value, json};

use crate::environment::Environment;
use crate::node_recording::flow;

const WORKLOADS: usize = 3;

/// How a client calls a server.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Call {
    Direct(usize),
    Service(usize),
    ApiServer,
    /// It has the address of the Service in a variable, and does not use it.
    Declared(usize),
}

/// What happens to the cluster between learning and protecting.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Change {
    /// The pod of a workload gets another value of a label that its selector has.
    Relabel(usize),
    /// A second workload appears behind the Service.
    Canary(usize),
    TargetPort(usize),
    ApiServerAddress,
    ApiServerPort,
    /// A policy of the cluster's administrator denies ingress.
    Deny(usize),
}

fn deployment(
    name: &str,
    app: usize,
    track: &str,
    address: &str,
    variables: &[Value],
) -> [Value; 2] {
    let labels = json!({"app": format!("w{app}"), "track": track});
    let spec = json!({"containers": [{"name": "main", "env": variables}]});
    let owner = json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": name, "uid": name, "controller": true});
    [
        json!({
            "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"namespace": "shop", "name": name},
            "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": spec}},
        }),
        json!({
            "apiVersion": "v1", "kind": "Pod", "spec": spec, "status": {"phase": "Running", "podIP": address},
            "metadata": {"namespace": "shop", "name": format!("{name}-x"), "labels": labels, "ownerReferences": [owner]},
        }),
    ]
}

fn state(calls: &[(usize, Call)], changes: &[Change]) -> String {
    let has = |change| changes.contains(&change);
    let mut objects = Vec::new();
    for own in 0..WORKLOADS {
        let name = format!("w{own}");
        let variables = calls.iter().filter_map(|call| match call {
            (client, Call::Declared(server)) if *client == own => {
                Some(json!({"name": format!("URL_{server}"), "value": format!("http://w{server}.shop.svc:80")}))
            }
            _ => None,
        });
        let track = if has(Change::Relabel(own)) { "next" } else { "stable" };
        objects.extend(deployment(
            &name,
            own,
            track,
            &format!("10.244.1.1{own}"),
            &variables.collect::<Vec<_>>(),
        ));
        if has(Change::Canary(own)) {
            objects.extend(deployment(
                &format!("w{own}-canary"),
                own,
                "canary",
                &format!("10.244.1.2{own}"),
                &[],
            ));
        }
        let target = if has(Change::TargetPort(own)) { 9090 } else { 8080 };
        objects.push(json!({
            "apiVersion": "v1", "kind": "Service", "metadata": {"namespace": "shop", "name": name},
            "spec": {"clusterIP": format!("10.96.0.2{own}"), "selector": {"app": name}, "ports": [{"port": 80, "targetPort": target}]},
        }));
        if has(Change::Deny(own)) {
            objects.push(json!({
                "apiVersion": "policy.networking.k8s.io/v1alpha2", "kind": "ClusterNetworkPolicy", "metadata": {"name": name},
                "spec": {
                    "tier": "Admin", "priority": own,
                    "subject": {"pods": {"namespaceSelector": {}, "podSelector": {"matchLabels": {"app": name}}}},
                    "ingress": [{"action": "Deny", "from": [{"namespaces": {}}]}],
                },
            }));
        }
    }
    let address = if has(Change::ApiServerAddress) { "192.0.2.2" } else { "192.0.2.1" };
    let port = if has(Change::ApiServerPort) { 8443 } else { 6443 };
    let metadata = json!({"namespace": "default", "name": "kubernetes", "labels": {"kubernetes.io/service-name": "kubernetes"}});
    objects.push(json!({
        "apiVersion": "v1", "kind": "Service", "metadata": metadata,
        "spec": {"clusterIP": "10.96.0.1", "ports": [{"name": "https", "port": 443, "targetPort": port}]},
    }));
    objects.push(json!({
        "apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "metadata": metadata, "addressType": "IPv4",
        "endpoints": [{"addresses": [address]}], "ports": [{"name": "https", "port": port}],
    }));
    json!({"apiVersion": "v1", "kind": "List", "items": objects}).to_string()
}

fn recording(calls: &[(usize, Call)]) -> String {
    let flows = calls.iter().zip(1..).filter_map(|((client, call), key)| {
        let server = match call {
            Call::Direct(server) => format!("10.244.1.1{server} 8080"),
            Call::Service(server) => format!("10.244.1.1{server} 8080 10.96.0.2{server}:80"),
            Call::ApiServer => "192.0.2.1 6443 10.96.0.1:443".to_owned(),
            Call::Declared(_) => return None,
        };
        let mut flow = flow(&format!("10.244.1.1{client} {server}"));
        flow["observation"]["connectionKey"] = json!(key);
        Some(flow.to_string() + "\n")
    });
    flows.collect()
}

/// The messages and details of all checks about connections that do not pass.
fn findings(environment: &Environment) -> String {
    let run = environment
        .run("promote --all --protect --accept monitor --dry-run -o json --cluster-state next.json --dir policies");
    let plan: Value = run.stdout.parse().unwrap();
    let mut text = String::new();
    for policy in plan["items"].as_array().unwrap() {
        for check in policy["preflight"].as_array().unwrap() {
            let item = check["item"].as_str().unwrap();
            if check["result"] != "pass"
                && ["traffic", "selectors", "endpoints", "declared", "blocked"].contains(&item)
            {
                text += &format!("{} {item} {}\n", policy["name"], check["details"]);
            }
        }
    }
    text
}

fn calls() -> impl Strategy<Value = Vec<(usize, Call)>> {
    let call = (0..WORKLOADS, 1..WORKLOADS, 0..4_usize).prop_map(|(client, distance, kind)| {
        let server = (client + distance) % WORKLOADS;
        (
            client,
            [Call::Direct(server), Call::Service(server), Call::ApiServer, Call::Declared(server)]
                [kind],
        )
    });
    // The first one gives the recording a flow.
    prop::collection::vec(call, 1..5)
        .prop_map(|calls| [vec![(0, Call::Service(1))], calls].concat())
}

fn changes() -> impl Strategy<Value = Vec<Change>> {
    let change = prop_oneof![
        (0..WORKLOADS).prop_map(Change::Relabel),
        (0..WORKLOADS).prop_map(Change::Canary),
        (0..WORKLOADS).prop_map(Change::TargetPort),
        (0..WORKLOADS).prop_map(Change::Deny),
        Just(Change::ApiServerAddress),
        Just(Change::ApiServerPort),
    ];
    prop::collection::vec(change, 0..3)
}

/// Compares `check` with the preflight, and returns the findings of the latter.
fn compare(calls: &[(usize, Call)], changes: &[Change]) -> Result<String, TestCaseError> {
    let environment = Environment::new();
    environment.write("state.json", state(calls, &[]));
    environment.write("next.json", state(calls, changes));
    environment.write("node.jsonl", recording(calls));
    environment.run_ok("learn --input-file node.jsonl --cluster-state state.json --dir policies");
    let (findings, mut is_any_denied) = (findings(&environment), false);
    for (client, call) in calls {
        let (to, server) = match call {
            Call::Direct(server) => (format!("shop/deploy/w{server}:8080"), format!("w{server}")),
            Call::Service(server) | Call::Declared(server) => {
                (format!("shop/svc/w{server}:80"), format!("w{server}"))
            }
            Call::ApiServer => ("apiserver:443".to_owned(), "apiserver".to_owned()),
        };
        let check = environment.run(&format!(
                "check --from shop/deploy/w{client} --to {to} --assume-protect --cluster-state next.json --dir policies"
            ));
        prop_assert!(check.code < 2, "{check}");
        // Other policies may deny a connection between workloads that no promoted policy is about.
        let is_concerned =
            !check.stdout.contains("ClusterNetworkPolicy") || !matches!(call, Call::Declared(_));
        if check.code == 1 {
            is_any_denied = true;
            // The line of a policy for one end names the other, or the pods that a selector misses.
            let client = format!("w{client}");
            let is_named = findings.lines().any(|line| match line.split(' ').nth(1) {
                Some("traffic" | "selectors") => line.contains(&client) || line.contains(&server),
                _ => line.contains(&format!("/{client} -> ")) && line.contains(&server),
            });
            prop_assert!(is_named || !is_concerned, "{check}\n{findings}");
        }
    }
    // Without a denial, only a selector that misses its own pods is a finding.
    let is_relabelled = changes.iter().any(|change| matches!(change, Change::Relabel(_)));
    prop_assert!(is_any_denied || is_relabelled || findings.is_empty(), "{findings}");
    Ok(findings)
}

#[rstest::rstest]
#[case::canary(Call::Service(1), Change::Canary(1), "w0-egress\" endpoints")]
#[case::target_port(Call::Service(1), Change::TargetPort(1), "w1-ingress\" endpoints")]
#[case::labels(Call::Direct(1), Change::Relabel(1), "w0-egress\" selectors")]
#[case::api_server_address(Call::ApiServer, Change::ApiServerAddress, "w0-egress\" endpoints")]
#[case::api_server_port(Call::ApiServer, Change::ApiServerPort, "w0-egress\" endpoints")]
#[case::declared(Call::Declared(1), Change::Canary(2), "w0-egress\" declared")]
fn each_change_is_found_by_its_check(
    #[case] call: Call,
    #[case] change: Change,
    #[case] expected: &str,
) {
    let findings = compare(&[(0, Call::Direct(2)), (0, call)], &[change]).unwrap();
    assert!(findings.contains(expected), "{findings}");
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 48, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    #[ignore = "slow; `make test-slow` runs it"]
    fn what_check_denies_the_preflight_names(calls in calls(), changes in changes()) {
        compare(&calls, &changes)?;
    }
}
