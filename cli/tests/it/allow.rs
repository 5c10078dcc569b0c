use crate::environment::Environment;
use crate::recording;

fn egress_diff(environment: &Environment) -> String {
    let run = environment.run("diff deployment/web --direction egress --dir policies");
    run.stdout.lines().filter(|line| !line.contains("coredns")).map(|l| format!("{l}\n")).collect()
}

#[test]
fn allows_all_seen_addresses_of_an_external_peer() {
    let environment = Environment::with_proposals();
    let id = environment.uncovered_id("deployment-web-egress", "External");
    let before = environment.files("policies");
    insta::assert_snapshot!(environment.run(&format!("allow {id} --dir policies --dry-run")), @"
    exit 0
    ----- stdout -----
    proposal shop/deployment-web-egress allows ujr958z (dry run)
    ----- stderr -----
    note: ujr958z: api.example.com may get other addresses, which stay denied; to avoid that, roll back and allow it with --name or --cidr
    new rules in shop/deployment-web-egress: to 203.0.113.7/32 on 443/TCP, to 203.0.113.8/32 on 443/TCP, to 203.0.113.9/32 on 443/TCP
    ");
    assert_eq!(environment.files("policies"), before);
    insta::assert_snapshot!(environment.run(&format!("allow {} --dir policies", &id[..4])), @"
    exit 0
    ----- stdout -----
    proposal shop/deployment-web-egress allows ujr958z
    ----- stderr -----
    note: ujr958z: api.example.com may get other addresses, which stay denied; to avoid that, roll back and allow it with --name or --cidr
    new rules in shop/deployment-web-egress: to 203.0.113.7/32 on 443/TCP, to 203.0.113.8/32 on 443/TCP, to 203.0.113.9/32 on 443/TCP
    ");
    insta::assert_snapshot!(egress_diff(&environment), @"
    proposal shop/deployment-web-egress
    + allow     -> 203.0.113.7/32       443/TCP   8 times  last 5h ago  manual; seen: api.example.com (External/203.0.113.7)
    + allow     -> 203.0.113.8/32       443/TCP   not seen  manual
    + allow     -> 203.0.113.9/32       443/TCP   not seen  manual
    + allow     -> kube-system/dns      53/TCP    not seen  infrastructure
    + allow     -> kube-system/dns      53/UDP    10 times  last 5h ago  infrastructure
    + allow     -> shop/deployment/api  8080/TCP  40 times  last 3h ago
    ? uncovered -> shop/statefulset/db  9999/TCP  1 time  last 15h ago  never answered  [cc51c3553]
        the server never answered; if it should, allow the pods: kubectl netenf allow cc51c3553 --dir policies
    ");
}

#[test]
fn allows_a_cidr_that_contains_the_seen_addresses() {
    let environment = Environment::with_proposals();
    let id = environment.uncovered_id("deployment-web-egress", "External");
    insta::assert_snapshot!(environment.run(&format!("allow {id} --cidr 198.51.100.0/24 --dir policies")), @"
    exit 1
    ----- stderr -----
    error: cannot allow traffic in proposal shop/deployment-web-egress: 203.0.113.7/32, 203.0.113.8/32, 203.0.113.9/32 is not in 198.51.100.0/24
    hint: give a wider CIDR or more of them, or allow the addresses themselves
    ");
    environment.run_ok(&format!("allow {id} --cidr 203.0.113.0/24 --dir policies"));
    insta::assert_snapshot!(egress_diff(&environment), @"
    proposal shop/deployment-web-egress
    + allow     -> 203.0.113.0/24       443/TCP   8 times  last 5h ago  manual; seen: api.example.com (External/203.0.113.7)
    + allow     -> kube-system/dns      53/TCP    not seen  infrastructure
    + allow     -> kube-system/dns      53/UDP    10 times  last 5h ago  infrastructure
    + allow     -> shop/deployment/api  8080/TCP  40 times  last 3h ago
    ? uncovered -> shop/statefulset/db  9999/TCP  1 time  last 15h ago  never answered  [cc51c3553]
        the server never answered; if it should, allow the pods: kubectl netenf allow cc51c3553 --dir policies
    ");
}

#[test]
fn any_allows_all_external_ipv4_and_ipv6_addresses() {
    let environment = Environment::with_proposals();
    let id = environment.uncovered_id("deployment-web-egress", "External");
    environment.run_ok(&format!("allow {id} --any --except 192.0.2.0/24 --dir policies"));
    insta::assert_snapshot!(egress_diff(&environment), @"
    proposal shop/deployment-web-egress
    + allow     -> 0.0.0.0/0 without 10.0.0.0/8,100.64.0.0/10,127.0.0.0/8,169.254.0.0/16,172.16.0.0/12,192.0.2.0/24,192.168.0.0/16  443/TCP   8 times  last 5h ago  manual; seen: api.example.com (External/203.0.113.7)
    + allow     -> ::/0 without ::1/128,fc00::/7,fe80::/10                                                                          443/TCP   not seen  manual
    + allow     -> kube-system/dns                                                                                                  53/TCP    not seen  infrastructure
    + allow     -> kube-system/dns                                                                                                  53/UDP    10 times  last 5h ago  infrastructure
    + allow     -> shop/deployment/api                                                                                              8080/TCP  40 times  last 3h ago
    ? uncovered -> shop/statefulset/db                                                                                              9999/TCP  1 time  last 15h ago  never answered  [cc51c3553]
        the server never answered; if it should, allow the pods: kubectl netenf allow cc51c3553 --dir policies
    ");
}

#[test]
fn allows_a_workload_by_its_pod_labels() {
    let environment = Environment::with_proposals();
    let id = environment.uncovered_id("deployment-web-egress", "Unanswered");
    insta::assert_snapshot!(environment.run(&format!("allow {id} --dir policies")), @"
    exit 0
    ----- stdout -----
    proposal shop/deployment-web-egress allows uv1v9c5
    ----- stderr -----
    note: uv1v9c5: the proposal shop/statefulset-db-ingress has no rule for it either; run kubectl netenf allow cc51c3553 -n shop --dir policies
    new rules in shop/deployment-web-egress: to shop/statefulset/db on 9999/TCP
    ");
    insta::assert_snapshot!(egress_diff(&environment), @"
    proposal shop/deployment-web-egress
    + allow     -> kube-system/dns                         53/TCP    not seen  infrastructure
    + allow     -> kube-system/dns                         53/UDP    10 times  last 5h ago  infrastructure
    + allow     -> shop/deployment/api                     8080/TCP  40 times  last 3h ago
    + allow     -> shop/statefulset/db                     9999/TCP  1 time  last 15h ago  manual
    ? uncovered -> external/api.example.com (3 addresses)  443/TCP   8 times  last 5h ago  external  [c7e1eb683]
        if it is needed, allow it by its name: kubectl netenf allow c7e1eb683 --name --dir policies
    ");
    insta::assert_snapshot!(environment.run(&format!("allow {id} --dir policies")), @r#"
    exit 1
    ----- stderr -----
    error: no uncovered connection or violation has the id "uv1v9c5"
    hint: kubectl netenf diff --dir policies and kubectl netenf violations --dir policies show the ids
    "#);
}

#[test]
fn allowing_a_violation_removes_it() {
    let environment = Environment::with_proposals();
    environment.run_ok("promote deployment/web -n shop --direction egress --dir policies");
    environment.run_ok("learn --input-file later.jsonl --cluster-state state.yaml --dir policies");
    let list = environment.run_ok("get deployment-web-egress --dir policies -o json");
    let list: serde_json::Value = serde_json::from_str(&list).unwrap();
    let violation = list["items"][0]["status"]["violations"][0]["id"].as_str().unwrap();
    insta::assert_snapshot!(environment.run(&format!("allow {violation} --dir policies")), @"
    exit 0
    ----- stdout -----
    policy shop/deployment-web-egress allows vf760ecfd
    ----- stderr -----
    new rules in shop/deployment-web-egress: to shop/deployment/cache on 6379/TCP
    ");
    let run = environment.run("get deployment-web-egress -o wide --dir policies");
    insta::assert_snapshot!(run, @"
    exit 0
    ----- stdout -----
    NAMESPACE   NAME                    STATE     RULES   UNCOVERED   NEW   LAST-SEEN   AGE   WORKLOAD         DIRECTION   BACKEND      VIOLATIONS   GAPS
    shop        deployment-web-egress   monitor   4       2           0     27m         28h   deployment/web   egress      kubernetes   0            0
    ");
}

#[test]
fn a_suggested_port_range_replaces_its_ports() {
    let environment = Environment::new();
    environment.write("flows.jsonl", recording::with_many_ports());
    environment.run_ok("learn --input-file flows.jsonl --cluster-state state.yaml --dir policies");
    let id = recording::suggestion_id(&environment);
    insta::assert_snapshot!(environment.run(&format!("allow {id} --dir policies")), @"
    exit 0
    ----- stdout -----
    proposal shop/deployment-web-egress allows sfqhgy9
    ----- stderr -----
    new rules in shop/deployment-web-egress: to shop/deployment/api on 20000-20024/TCP
    ");
    let rules = environment.run_ok("get deployment-web-egress --dir policies -o yaml");
    assert!(rules.contains("endPort: 20024"), "{rules}");
    assert!(!rules.contains("port: 20003"), "{rules}");
}

#[test]
fn rejects_short_unknown_and_unsuitable_ids() {
    let environment = Environment::with_proposals();
    insta::assert_snapshot!(environment.run("allow u --dir policies"), @r#"
    exit 1
    ----- stderr -----
    error: the id "u" is too short
    hint: give at least 4 characters
    "#);
    insta::assert_snapshot!(environment.run("allow nothing --dir policies"), @r#"
    exit 1
    ----- stderr -----
    error: no uncovered connection or violation has the id "nothing"
    hint: kubectl netenf diff --dir policies and kubectl netenf violations --dir policies show the ids
    "#);
    let id = environment.uncovered_id("deployment-web-egress", "External");
    insta::assert_snapshot!(environment.run(&format!("allow {id} -n monitoring --dir policies")), @r#"
    exit 1
    ----- stderr -----
    error: no uncovered connection or violation has the id "ujr958z"
    hint: kubectl netenf diff -n monitoring --dir policies and kubectl netenf violations -n monitoring --dir policies show the ids
    "#);
    insta::assert_snapshot!(environment.run(&format!("allow {id} --any --cidr 10.0.0.0/8 --dir policies")), @"
    exit 2
    ----- stderr -----
    error: the argument '--any' cannot be used with '--cidr <CIDR>'

    Usage: kubectl netenf allow --any --dir <DIR> <ID>...

    For more information, try '--help'.
    ");
    insta::assert_snapshot!(environment.run(&format!("allow {id} --peer --dir policies")), @"
    exit 1
    ----- stderr -----
    error: cannot allow traffic in proposal shop/deployment-web-egress: the labels of the pods of ujr958z are not known
    hint: give the pods a label that does not change and let them connect again, or write the rule by hand
    ");
}

#[test]
fn rejects_an_address_without_a_prefix_length() {
    let environment = Environment::with_proposals();
    let run = environment.run("allow u123 --cidr 10.0.0.12 --dir policies");
    assert_eq!(run.code, 2, "{run}");
    assert!(run.stderr.contains("not a CIDR; write 10.0.0.12/32 for this address"), "{run}");
    let run = environment.run("allow u123 --any --except fe80::1 --dir policies");
    assert!(run.stderr.contains("not a CIDR; write fe80::1/128 for this address"), "{run}");
}

#[test]
fn warns_about_a_cidr_for_pods() {
    let environment = Environment::with_proposals();
    let id = environment.uncovered_id("deployment-web-egress", "Unanswered");
    insta::assert_snapshot!(environment.run(&format!("allow {id} --cidr 10.99.0.0/16 --dry-run --dir policies")), @"
    exit 0
    ----- stdout -----
    proposal shop/deployment-web-egress allows uv1v9c5 (dry run)
    ----- stderr -----
    note: uv1v9c5: its address is not known: check that it is in 10.99.0.0/16
    note: uv1v9c5: the addresses of pods change, and some network plugins do not match pods by address
    note: uv1v9c5: the proposal shop/statefulset-db-ingress has no rule for it either; run kubectl netenf allow cc51c3553 -n shop --dir policies
    new rules in shop/deployment-web-egress: to 10.99.0.0/16 on 9999/TCP
    ");
}

/// The violation names the pod if its object is given, and the pod's labels otherwise.
#[test]
fn allows_a_pod_without_an_owner_by_its_labels() {
    for state in ["--cluster-state state.yaml --cluster-state toolbox.yaml", ""] {
        let environment = Environment::with_proposals();
        environment.run_ok("promote deployment/api --direction ingress -n shop --dir policies");
        environment.write("toolbox.jsonl", recording::from_pod_without_owner());
        environment.write("toolbox.yaml", "apiVersion: v1\nkind: Pod\nmetadata: {name: toolbox, namespace: shop, labels: {run: toolbox}}\nstatus: {podIPs: [{ip: 10.244.1.61}]}\n");
        environment.run_ok(&format!("learn --input-file toolbox.jsonl {state} --dir policies"));
        let list = environment.run_ok("get deployment-api-ingress --dir policies -o json");
        let list: serde_json::Value = serde_json::from_str(&list).unwrap();
        let id = list["items"][0]["status"]["violations"][0]["id"].as_str().unwrap();
        let run = environment.run(&format!("allow {id} --addresses --dir policies"));
        assert!(run.code == 1 && run.stderr.contains("the address of"), "{run}");
        environment.run_ok(&format!("allow {id} --dir policies"));
        let policy = environment.read("policies/shop/deployment-api-ingress.policy.yaml");
        assert!(policy.contains("run: toolbox"), "{policy}");
    }
}

#[test]
fn rejects_an_id_of_three_characters() {
    let environment = Environment::with_proposals();
    let id = environment.uncovered_id("deployment-web-egress", "External");
    insta::assert_snapshot!(environment.run(&format!("allow {} --dir policies", &id[..3])), @r#"
    exit 1
    ----- stderr -----
    error: the id "ujr" is too short
    hint: give at least 4 characters
    "#);
    environment.run_ok(&format!("allow {} --dir policies", &id[..4]));
}

#[test]
fn accepts_ids_that_the_rule_for_another_one_covers() {
    let environment = Environment::new();
    let other = recording::demo().replace("203.0.113.", "198.51.100.");
    let other = other.replace("api.example.com", "cdn.example.com");
    environment.write("other.jsonl", other.replace("\"uuid\":\"", "\"uuid\":\"other-"));
    for file in ["flows.jsonl", "other.jsonl"] {
        environment.run_ok(&format!(
            "learn --input-file {file} --cluster-state state.yaml --dir policies"
        ));
    }
    let list = environment.run_ok("get deployment-web-egress --dir policies -o json");
    let list: serde_json::Value = serde_json::from_str(&list).unwrap();
    let items = list["items"][0]["status"]["uncovered"].as_array().unwrap();
    let external = items.iter().filter(|item| item["reason"] == "External");
    let ids: Vec<&str> = external.map(|item| item["id"].as_str().unwrap()).collect();
    assert_eq!(ids.len(), 2);
    let allowed = environment.run_ok(&format!("allow {} --any --dir policies", ids.join(" ")));
    for id in ids {
        assert!(allowed.contains(&format!("allows {id}")), "{allowed}");
    }
}

/// Goldmane names any public address `pub`. A rule that a person adds for it covers it for good:
/// when it is learned again, as a violation, and in the preflight.
#[test]
fn a_rule_for_a_network_without_addresses_covers_it() {
    let flow = |minute: u32| {
        serde_json::json!({
            "start_time": format!("2026-09-01T10:{minute:02}:00Z"), "end_time": format!("2026-09-01T10:{minute:02}:15Z"),
            "action": "Allow", "source_name": "pub", "source_namespace": "-", "source_labels": "",
            "dest_name": "web-5d4f8c7b9-*", "dest_namespace": "shop", "dest_labels": "app=web | pod-template-hash=5d4f8c7b9",
            "protocol": "tcp", "dest_port": 443, "reporter": "Dst", "policies": {"enforced": [], "pending": []},
            "packets_in": 9, "packets_out": 9, "bytes_in": 900, "bytes_out": 900,
            "num_connections_started": 1, "num_connections_completed": 1, "num_connections_live": 0,
        })
    };
    let recording = serde_json::json!({"total": {"totalPages": 1, "totalResults": 3}, "items": [flow(1), flow(2), flow(3)]});
    for scope in ["--any", "--cidr 198.51.100.0/24", "--cidr 198.51.100.7/32"] {
        let environment = Environment::new();
        environment.write("pub.json", recording.to_string());
        let learn = "learn --input-file pub.json --dir policies";
        environment.run_ok(learn);
        let id = environment.uncovered_id("deployment-web-ingress", "NoAddress");
        environment.run_ok(&format!("allow {id} {scope} --dir policies"));
        for _ in ["proposal", "policy"] {
            environment.run_ok(learn);
            let list = environment.run_ok("get --dir policies -o json");
            let list: serde_json::Value = serde_json::from_str(&list).unwrap();
            let status = &list["items"][0]["status"];
            assert!(
                status["uncovered"].as_array().is_none_or(Vec::is_empty),
                "{scope}: {status:#}"
            );
            assert!(
                status["violations"].as_array().is_none_or(Vec::is_empty),
                "{scope}: {status:#}"
            );
            environment.run("promote --all --dir policies");
        }
        environment.run_ok(
            "promote --all --protect --accept window,new-rules,monitor,unseen --dir policies",
        );
        environment.run_ok("violations --exit-code --input-file pub.json --dir policies");
    }
}

#[test]
fn given_networks_get_no_advice_to_give_networks() {
    let environment = Environment::with_proposals();
    let id = environment.uncovered_id("deployment-web-egress", "External");
    let networks = "--cidr 203.0.113.7/32 --cidr 203.0.113.8/31";
    let run = environment.run(&format!("allow {id} {networks} --dir policies"));
    assert!(run.code == 0 && !run.stderr.contains("roll back"), "{run}");
}
