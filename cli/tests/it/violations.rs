use std::fs;
use std::path::PathBuf;

use serde_json::{Value, json};

use crate::environment::{Environment, repository};
use crate::recording;

const LATER: &str = "--input-file later.jsonl --cluster-state state.yaml --dir policies";

/// The demo with all proposals promoted to monitor.
pub(crate) fn with_monitoring_policies() -> Environment {
    Environment::shared((), || {
        let environment = Environment::with_proposals();
        environment.run_ok("promote --all --dir policies");
        environment
    })
}

/// The same, after learning from later flows that the policies do not allow.
pub(crate) fn with_violations() -> Environment {
    Environment::shared((), || {
        let environment = with_monitoring_policies();
        environment.run_ok(&format!("learn {LATER}"));
        environment
    })
}

#[test]
fn lists_the_violations_of_policies() {
    let environment = with_violations();
    insta::assert_snapshot!(environment.run("violations -n shop --dir policies"), @"
    exit 0
    ----- stdout -----
    ID          LAST   COUNT   FROM                  TO                      PORT       DIR      MODE      REASON
    cf3be91c9   28m    3       shop/deployment/web   shop/deployment/cache   6379/TCP   egress   monitor   no-rule
    ----- stderr -----
    hint: kubectl netenf allow ID -n shop --dir policies allows a connection, and kubectl netenf ack ID --reason TEXT -n shop --dir policies keeps it blocked
    note: the policies have no rule for 3 earlier connections; see kubectl netenf diff -n shop --dir policies
    ");
    insta::assert_snapshot!(environment.run("violations -o wide --dir policies"), @"
    exit 0
    ----- stdout -----
    NAMESPACE   ID          LAST   COUNT   FROM                  TO                      PORT       DIR      MODE      REASON    POLICY                       FIRST   CONNECTION
    shop        vf760ecfd   28m    3       shop/deployment/web   shop/deployment/cache   6379/TCP   egress   monitor   no-rule   shop/deployment-web-egress   30m     cf3be91c9
    ");
    insta::assert_snapshot!(environment.run("violations -o name --dir policies"), @"
    exit 0
    ----- stdout -----
    violation/vf760ecfd
    ");
    insta::assert_snapshot!(environment.run("violations -o json --dir policies"), @r#"
    exit 0
    ----- stdout -----
    {
      "items": [
        {
          "id": "vf760ecfd",
          "direction": "Egress",
          "source": {
            "kind": "Deployment",
            "namespace": "shop",
            "name": "web"
          },
          "dest": {
            "kind": "Deployment",
            "namespace": "shop",
            "name": "cache"
          },
          "protocol": "TCP",
          "dstPort": 6379,
          "action": "monitor",
          "reason": "NoRule",
          "decidedBy": {
            "tier": "NetworkPolicy",
            "kind": "WorkloadNetworkPolicy",
            "namespace": "shop",
            "name": "deployment-web-egress"
          },
          "count": 3,
          "firstSeen": "2026-09-02T12:00:00Z",
          "lastSeen": "2026-09-02T12:02:00Z",
          "connection": "cf3be91c9",
          "policy": {
            "namespace": "shop",
            "name": "deployment-web-egress"
          }
        }
      ]
    }
    "#);
    let json = environment.run_ok("violations -o json --dir policies");
    let yaml = environment.run_ok("violations -o yaml --dir policies");
    let read: Value = serde_saphyr::from_str(&yaml).unwrap();
    assert_eq!(read, serde_json::from_str::<Value>(&json).unwrap());
}

#[test]
fn suggests_the_next_command_without_violations() {
    let environment = Environment::with_proposals();
    insta::assert_snapshot!(environment.run("violations --dir policies"), @"
    exit 0
    ----- stderr -----
    no violations found, as there are no policies; kubectl netenf promote WORKLOAD --dir policies creates them
    ");
    environment.run_ok("promote --all --dir policies");
    insta::assert_snapshot!(environment.run("violations --exit-code --dir policies"), @"
    exit 0
    ----- stderr -----
    no violations found; --input-file finds those of a recording, kubectl netenf learn --dir policies stores them
    note: the policies have no rule for 3 earlier connections; see kubectl netenf diff --dir policies
    ");
    insta::assert_snapshot!(environment.run("violations deployment/wbe --dir policies"), @r#"
    exit 1
    ----- stderr -----
    error: "deployment/wbe" not found in the folder
    hint: did you mean deployment/web?
    "#);
    insta::assert_snapshot!(environment.run("violations --since yesterday --dir policies"), @r#"
    exit 2
    ----- stderr -----
    error: "yesterday" is not a time
    hint: write a time such as 2026-09-01T10:00:00Z, or an age such as 5m, 2h or 3d
    "#);
    insta::assert_snapshot!(environment.run("violations --from web --dir policies"), @r#"
    exit 2
    ----- stderr -----
    error: "web" is not an endpoint
    hint: write KIND/NAME, pod/NAME, node/NAME, namespace/NAME, an address, a CIDR, a domain name, world, host or apiserver
    "#);
}

#[test]
fn evaluates_a_recording_without_writing() {
    let environment = with_monitoring_policies();
    let before = environment.files("policies");
    insta::assert_snapshot!(environment.run(&format!("violations {LATER}")), @"
    exit 0
    ----- stdout -----
    NAMESPACE   ID          LAST   COUNT   FROM                  TO                      PORT       DIR      MODE      REASON
    shop        cf3be91c9   28m    3       shop/deployment/web   shop/deployment/cache   6379/TCP   egress   monitor   no-rule
    ----- stderr -----
    18 flows received: 6 learned, 0 uncovered, 6 skipped, 6 violating, 0 errors; 0 lost by the source
    skipped: replies (6)
    listed: 1 violation with 3 connections
    ");
    assert_eq!(environment.files("policies"), before);
    let missing = "violations --exit-code --input-file nothere.jsonl --dir policies";
    insta::assert_snapshot!(environment.run(missing), @"
    exit 3
    ----- stderr -----
    error: cannot open the recording nothere.jsonl: No such file or directory (os error 2)
    hint: check the name after --input-file
    ");
    environment.write("ztunnel.jsonl", testdata("ztunnel.jsonl"));
    insta::assert_snapshot!(environment.run("violations --input-file ztunnel.jsonl --dir policies"), @"
    exit 1
    ----- stderr -----
    error: cannot use this recording for istio policies: the folder has 6 objects for kubernetes, such as policy monitoring/statefulset-prometheus-egress
    hint: use another folder with --dir
    ");
}

#[test]
fn filters_violations() {
    let environment = with_violations();
    let ids =
        |filter: &str| environment.run_ok(&format!("violations -o name --dir policies {filter}"));
    let all = ids("");
    for some in [
        "deployment/web",
        "shop/deployment/web",
        "deployment-web-egress",
        "--direction egress",
        "-n shop",
        "--from shop/deploy/web",
        "--from deploy/api --from deploy/web --to ns/shop",
        "--since 1h",
        "--since 2026-09-02T12:00:00Z",
        "-A -n monitoring",
        "-n monitoring shop/deployment/web",
    ] {
        assert_eq!(ids(some), all, "{some}");
    }
    for none in [
        "statefulset/db",
        "--direction ingress",
        "-n monitoring",
        "--to deploy/web",
        "--to world",
        "--since 5m",
        "--from ns/monitoring",
    ] {
        assert_eq!(ids(none), "", "{none}");
    }
}

#[test]
fn a_namespace_selects_violations_by_either_endpoint() {
    let environment = Environment::with_proposals();
    environment.run_ok("promote deployment/api --direction ingress -n shop --dir policies");
    let mut flows = String::new();
    for line in recording::from_pod_without_owner().lines() {
        flows += &line.replace(
            "\"namespace\":\"shop\",\"pod_name\":\"toolbox\"",
            "\"namespace\":\"ops\",\"pod_name\":\"toolbox\"",
        );
        flows += "\n";
    }
    environment.write("toolbox.jsonl", flows);
    let violations = "violations --input-file toolbox.jsonl -o name --dir policies -n";
    let of_the_client = environment.run_ok(&format!("{violations} ops"));
    assert!(of_the_client.starts_with("violation/v"), "{of_the_client}");
    assert_eq!(of_the_client, environment.run_ok(&format!("{violations} shop")));
    assert_eq!(environment.run_ok(&format!("{violations} monitoring")), "");
}

#[test]
fn exit_code_is_1_if_violations_are_listed() {
    let environment = with_violations();
    let code = |line: &str| environment.run(&format!("violations {line}")).code;
    assert_eq!(code("--dir policies"), 0);
    assert_eq!(code("--exit-code --dir policies"), 1);
    assert_eq!(code("--exit-code --since 5m --dir policies"), 0);
    assert_eq!(code(&format!("--exit-code {LATER}")), 1);
}

/// Missing times, and names with spaces or control characters, do not shift the columns.
#[test]
fn table_cells_have_no_spaces() {
    let environment = with_violations();
    let file = "policies/shop/deployment-web-egress.policy.yaml";
    let list = environment.run_ok("get deployment-web-egress --dir policies -o json");
    let mut policy = serde_json::from_str::<Value>(&list).unwrap()["items"][0].clone();
    let one = &mut policy["status"]["violations"][0];
    one["dest"] = json!({"kind": "External", "names": ["a b\u{7}"], "address": "192.0.2.1"});
    one["lastSeen"] = "1970-01-01T00:00:00Z".into();
    one.as_object_mut().unwrap().remove("dstPort");
    policy["status"]["violationsTruncated"] = 3.into();
    environment.write(file, policy.to_string());
    insta::assert_snapshot!(environment.run("violations --no-headers --dir policies"), @r"
    exit 0
    ----- stdout -----
    shop   ce8790c47   <unknown>   3   shop/deployment/web   external/a_b\u{7}(192.0.2.1)   TCP   egress   monitor   no-rule
    ----- stderr -----
    the list of policy shop/deployment-web-egress is full and lacks 3 older violations
    ");
}

fn testdata(name: &str) -> String {
    fs::read_to_string(repository().join("crates/flows/tests/testdata").join(name)).unwrap()
}

/// The ids that `violations` lists for a recording, and those that `learn` stores from it.
fn listed_and_learned(environment: &Environment, input: &str) -> [Vec<String>; 2] {
    let ids = |text: String| {
        let mut ids: Vec<String> = text.lines().map(str::to_owned).collect();
        ids.sort();
        ids
    };
    let before = environment.files("policies");
    let listed =
        environment.run_ok(&format!("violations --acknowledged {input} -o name --dir policies"));
    assert_eq!(environment.files("policies"), before, "{input}");
    environment.run_ok(&format!("learn {input} --dir policies"));
    let learned = environment.run_ok("violations --acknowledged -o name --dir policies");
    [ids(listed), ids(learned)]
}

#[test]
fn lists_the_same_violations_that_learning_stores() {
    for (name, text) in [
        ("flows.jsonl", recording::demo()),
        ("hubble.jsonl", testdata("hubble.jsonl")),
        ("goldmane.jsonl", testdata("goldmane.jsonl")),
        ("ztunnel.jsonl", testdata("ztunnel.jsonl")),
    ] {
        let environment = Environment::new();
        // The policies are learned from the first half of the recording.
        let lines: Vec<&str> = text.lines().collect();
        environment.write("begin.jsonl", lines[..lines.len() / 2].join("\n"));
        environment.write(name, &text);
        environment.run_ok("learn --input-file begin.jsonl --dir policies");
        let promoted = environment.run("promote --all --dir policies");
        assert_eq!(promoted.code == 0, name != "ztunnel.jsonl", "{promoted}");
        let [listed, learned] = listed_and_learned(&environment, &format!("--input-file {name}"));
        assert_eq!(listed, learned, "{name}");
        // ztunnel reports no labels, so no policy selects its pods without the cluster's objects.
        assert_eq!(listed.is_empty(), name == "ztunnel.jsonl", "{name}");
    }
}

/// Folders of recorded cases that contain policies of ours.
fn cases() -> Vec<PathBuf> {
    let cases = fs::read_dir(repository().join("crates/analysis/tests/cases")).unwrap();
    let cases = cases.map(|case| case.unwrap().path());
    cases.filter(|case| case.join("policies.yaml").exists()).collect()
}

#[test]
fn lists_the_same_violations_that_learning_stores_for_recorded_cases() {
    let cases = cases();
    assert!(cases.len() >= 5);
    for case in cases {
        let environment = Environment::new();
        environment.write("policies/own.yaml", fs::read(case.join("policies.yaml")).unwrap());
        let mut line = String::new();
        for (flag, name) in [
            ("--input-file", "flows.jsonl"),
            ("--input-file", "goldmane.jsonl"),
            ("--input-file", "ztunnel.jsonl"),
            ("--cluster-state", "state.yaml"),
        ] {
            let path = case.join(name);
            if path.exists() {
                line += &format!(" {flag} {}", path.display());
            }
        }
        let [listed, learned] = listed_and_learned(&environment, &line);
        assert_eq!(listed, learned, "{}", case.display());
    }
}

/// Policies select the pods of a recording by the labels in its flows if their objects are missing.
#[test]
fn reports_violations_of_pods_that_the_cluster_state_lacks() {
    let environment = with_monitoring_policies();
    let pod = "{apiVersion: v1, kind: Pod, metadata: {name: other, namespace: shop, labels: {app: other}}, spec: {containers: []}}";
    environment.write("other.yaml", pod);
    let policy = "{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: dns, namespace: shop}, spec: {podSelector: {}, policyTypes: [Ingress]}}";
    environment.write("policy.yaml", policy);
    let violations = |state: &str| {
        let line = "violations --exit-code --input-file later.jsonl --dir policies";
        environment.run(&format!("{line} {state}"))
    };
    insta::assert_snapshot!(violations("--cluster-state other.yaml"), @"
    exit 1
    ----- stdout -----
    NAMESPACE   ID          LAST   COUNT   FROM                  TO                      PORT       DIR      MODE      REASON
    shop        cf3be91c9   28m    3       shop/deployment/web   shop/deployment/cache   6379/TCP   egress   monitor   no-rule
    ----- stderr -----
    18 flows received: 6 learned, 0 uncovered, 6 skipped, 6 violating, 0 errors; 0 lost by the source
    skipped: replies (6)
    --cluster-state has none of the 3 workloads of this recording; the selectors of missing ones come from flows
    hint: run without --cluster-state, or give the objects of the same cluster and time:
          kubectl get ns,nodes,pods,rs,deploy,sts,ds,jobs,cronjobs,svc,endpointslices,netpol,ingressclasses,cm,ing,sa,rolebindings,clusterrolebindings,apiservices,mutatingwebhookconfigurations,validatingwebhookconfigurations -A -o yaml > state.yaml
    listed: 1 violation with 3 connections
    ");
    insta::assert_snapshot!(violations("--cluster-state policy.yaml"), @"
    exit 1
    ----- stdout -----
    NAMESPACE   ID          LAST   COUNT   FROM                  TO                      PORT       DIR      MODE      REASON
    shop        cf3be91c9   28m    3       shop/deployment/web   shop/deployment/cache   6379/TCP   egress   monitor   no-rule
    ----- stderr -----
    18 flows received: 6 learned, 0 uncovered, 6 skipped, 6 violating, 0 errors; 0 lost by the source
    skipped: replies (6)
    listed: 1 violation with 3 connections
    ");
}

/// A denial by somebody else's policy is listed with the name of that policy.
#[test]
fn lists_denials_by_policies_of_others() {
    let environment = with_monitoring_policies();
    let (web, db) = (("web-7d9f8b6c5-abcde", "10.244.1.10", "web"), ("db-0", "10.244.2.20", "db"));
    let by = json!({"name": "lockdown", "namespace": "shop", "kind": "CiliumNetworkPolicy"});
    environment.write("denied.jsonl", recording::denied_connection(web, db, 5432, &by));
    let input = "--input-file denied.jsonl --cluster-state state.yaml --dir policies";
    let listed = environment.run(&format!("violations --exit-code {input}"));
    insta::assert_snapshot!(listed, @"
    exit 0
    ----- stdout -----
    NAMESPACE   ID          LAST   COUNT   FROM                  TO                    PORT       DIR      MODE       REASON
    shop        cf35290cf   28h    1       shop/deployment/web   shop/statefulset/db   5432/TCP   egress   not-ours   denied-by-CiliumNetworkPolicy/shop/lockdown
    ----- stderr -----
    1 flow received: 0 learned, 0 uncovered, 1 skipped, 0 violating, 0 errors; 0 lost by the source
    skipped: denied by a policy (1)
    hint: to fix your policy files, run kubectl netenf allow ID --into PATH --input-file denied.jsonl --cluster-state state.yaml --dir policies
    ");
    environment.run_ok(&format!("learn {input}"));
    let stored = environment.run("violations --exit-code --dir policies");
    assert_eq!((stored.code, &stored.stdout), (0, &listed.stdout));
    let json = environment.run_ok("violations -o json --dir policies");
    let json: Value = serde_json::from_str(&json).unwrap();
    let item = &json["items"][0];
    assert_eq!((&item["ours"], &item["policy"]["name"]), (&json!(false), &json!("lockdown")));
    let id = item["id"].as_str().unwrap();
    for line in [format!("ack {id} --reason known"), format!("allow {id}")] {
        let run = environment.run(&format!("{line} --dir policies"));
        let error =
            format!("{id} is denied by CiliumNetworkPolicy/shop/lockdown, which is not ours");
        assert!(run.code == 1 && run.stderr.contains(&error), "{run}");
    }
    let lines = |filter: &str| {
        environment
            .run_ok(&format!("violations --no-headers --dir policies {filter}"))
            .lines()
            .count()
    };
    for (filter, expected) in [
        ("deployment/web", 1),
        ("statefulset/db", 0),
        ("--direction egress", 1),
        ("--direction ingress", 0),
        ("-n shop", 1),
        ("-n monitoring", 0),
        ("--to statefulset/db -n shop", 1),
        ("--from statefulset/db -n shop", 0),
        ("-o name", 0),
    ] {
        assert_eq!(lines(filter), expected, "{filter}");
    }
}

#[test]
fn says_that_a_recording_has_no_violations() {
    let environment = Environment::with_proposals();
    environment.run_ok("promote --all --dir policies");
    let text = environment.read("flows.jsonl");
    environment.write("first.jsonl", text.lines().next().unwrap());
    let run = environment.run("violations --input-file first.jsonl --dir policies");
    assert_eq!(run.stderr.lines().last(), Some("no violations found in this recording"), "{run}");
    let run = environment.run("violations --input-file first.jsonl --dir policies -o json");
    assert_eq!(run.stdout, "{\n  \"items\": []\n}\n");
}

#[test]
fn says_that_filters_hide_all_violations() {
    let run = with_violations().run("violations --to world --dir policies");
    assert_eq!(run.stderr.trim_end(), "no violations found that match the filters");
}

#[test]
fn the_audit_says_that_it_leaves_out_what_protect_mode_denied() {
    let environment = Environment::with_proposals();
    let run = |words: &str| {
        environment.run(&format!("{words} --dir policies --cluster-state state.yaml")).to_string()
    };
    run(
        "promote deployment/web -n shop --direction egress --protect --deny-uncovered all --accept traffic,monitor,unseen",
    );
    assert!(!run("audit").contains("with a violation"));
    run("learn --input-file later.jsonl");
    assert!(
        run("audit").contains("with a violation; see kubectl netenf violations -A --dir policies"),
        "{}",
        run("audit")
    );
}
