use crate::environment::Environment;

#[test]
fn shows_what_a_proposal_allows() {
    let environment = Environment::with_proposals();
    insta::assert_snapshot!(environment.run("diff deployment/web -n shop --dir policies"), @"
    exit 1
    ----- stdout -----
    proposal shop/deployment-web-egress
    + allow     -> kube-system/dns                         53/TCP    not seen  infrastructure
    + allow     -> kube-system/dns                         53/UDP    10 times  last 5h ago  infrastructure
    + allow     -> shop/deployment/api                     8080/TCP  40 times  last 3h ago
    ? uncovered -> external/api.example.com (3 addresses)  443/TCP   8 times  last 5h ago  external  [c7e1eb683]
        if it is needed, allow it by its name: kubectl netenf allow c7e1eb683 --name -n shop --dir policies
    ? uncovered -> shop/statefulset/db                     9999/TCP  1 time  last 15h ago  never answered  [cc51c3553]
        the server never answered; if it should, allow the pods: kubectl netenf allow cc51c3553 -n shop --dir policies
    proposal shop/deployment-web-ingress
    ? uncovered <- node/n2  8080/TCP  4 times  last 8h ago  never answered  [c439ee66b]
        the server never answered; if it should, allow all nodes: kubectl netenf allow c439ee66b -n shop --dir policies
    ");
    insta::assert_snapshot!(environment.run("diff deployment/web --direction egress -o markdown --dir policies"), @r"
    exit 1
    ----- stdout -----
    | Policy | | Peer | Port | Evidence |
    |---|---|---|---|---|
    | shop/deployment-web-egress | + allow | kube-system/dns | 53/TCP | not seen  infrastructure |
    | shop/deployment-web-egress | + allow | kube-system/dns | 53/UDP | 10 times  last 5h ago  infrastructure |
    | shop/deployment-web-egress | + allow | shop/deployment/api | 8080/TCP | 40 times  last 3h ago |
    | shop/deployment-web-egress | ? uncovered | external/api.example.com (3 addresses) | 443/TCP | 8 times  last 5h ago  external  \[c7e1eb683\] |
    | shop/deployment-web-egress | ? uncovered | shop/statefulset/db | 9999/TCP | 1 time  last 15h ago  never answered  \[cc51c3553\] |
    ");
}

#[test]
fn json_has_times_and_ids() {
    let environment = Environment::with_proposals();
    insta::assert_snapshot!(environment.run("diff deployment/web --direction ingress -o json --dir policies"), @r#"
    exit 1
    ----- stdout -----
    {
      "items": [
        {
          "namespace": "shop",
          "name": "deployment-web-ingress",
          "lines": [
            {
              "change": "uncovered",
              "what": "uncovered",
              "direction": "Ingress",
              "peer": "node/n2",
              "port": "8080/TCP",
              "rule": null,
              "id": "u986z0k",
              "connection": "c439ee66b",
              "reason": "Unanswered",
              "count": 4,
              "lastSeen": "2026-09-02T03:30:07Z",
              "provenance": null,
              "declaredBy": [],
              "notes": [],
              "nextStep": "the server never answered; if it should, allow all nodes: kubectl netenf allow u986z0k"
            }
          ]
        }
      ]
    }
    "#);
}

#[test]
fn yaml_is_a_unified_diff() {
    let environment = Environment::with_proposals();
    environment.run_ok("promote statefulset/prometheus -n monitoring --dir policies");
    let policy = "policies/monitoring/statefulset-prometheus-egress.policy.yaml";
    environment.write("old/p.yaml", environment.read(policy));
    environment.write(policy, environment.read(policy).replace("port: 9102", "port: 9103"));
    insta::assert_snapshot!(environment.run("diff -n monitoring --base old --dir policies -o yaml"), @"
    exit 1
    ----- stdout -----
    --- a/monitoring/statefulset-prometheus-egress
    +++ b/monitoring/statefulset-prometheus-egress
    @@ -40,7 +40,7 @@
                 app: api
           ports:
           - protocol: TCP
    -        port: 9102
    +        port: 9103
     status:
       violationCount: 0
       activeViolationCount: 0
    @@ -52,7 +52,7 @@
           kind: Deployment
           namespace: shop
           name: api
    -    port: 9102
    +    port: 9103
         protocol: TCP
         selector:
           matchLabels:
    ");
    insta::assert_snapshot!(environment.run("diff -n monitoring --base old --dir policies"), @"
    exit 1
    ----- stdout -----
    policy monitoring/statefulset-prometheus-egress
    - allow     -> shop/deployment/api  9102/TCP  14 times  last 3h ago
      allow     -> kube-system/dns      53/TCP    not seen  infrastructure
      allow     -> kube-system/dns      53/UDP    not seen  infrastructure
    ~ allow     -> shop/deployment/api  9103/TCP  14 times  last 3h ago
    ");
}

#[test]
fn exits_with_0_without_differences() {
    let environment = Environment::with_proposals();
    insta::assert_snapshot!(environment.run("diff --base policies --dir policies -o markdown"), @r"
    exit 0
    ----- stdout -----
    | Policy | | Peer | Port | Evidence |
    |---|---|---|---|---|
    ----- stderr -----
    no differences
    ");
    assert_eq!(environment.run("diff --base policies --dir policies").code, 0);
    insta::assert_snapshot!(environment.run("diff --base policies --dir policies -o yaml"), @"
    exit 0
    ----- stderr -----
    no differences
    ");
}

#[test]
fn compares_the_selected_workloads_of_two_folders() {
    let environment = Environment::with_proposals();
    environment.write("empty/.keep", "");
    insta::assert_snapshot!(environment.run("diff statefulset/prometheus --base empty --dir policies"), @"
    exit 1
    ----- stdout -----
    proposal monitoring/statefulset-prometheus-egress
    + allow     -> kube-system/dns      53/TCP    not seen  infrastructure
    + allow     -> kube-system/dns      53/UDP    not seen  infrastructure
    + allow     -> shop/deployment/api  9102/TCP  14 times  last 3h ago
    ");
    insta::assert_snapshot!(environment.run("diff statefulset/prometheus --base policies --dir empty"), @"
    exit 1
    ----- stdout -----
    proposal monitoring/statefulset-prometheus-egress
    - allow     -> kube-system/dns      53/TCP    not seen  infrastructure
    - allow     -> kube-system/dns      53/UDP    not seen  infrastructure
    - allow     -> shop/deployment/api  9102/TCP  14 times  last 3h ago
    ");
}

#[test]
fn shows_a_changed_mode() {
    let environment = Environment::with_proposals();
    environment.run_ok("promote statefulset/db -n shop --dir policies");
    std::process::Command::new("cp")
        .args(["-r", "policies", "old"])
        .current_dir(environment.path("."))
        .status()
        .unwrap();
    environment
        .run_ok("promote statefulset/db -n shop --protect --accept monitor,unseen --deny-uncovered all --dir policies");
    insta::assert_snapshot!(environment.run("diff statefulset/db --base old --dir policies"), @"
    exit 1
    ----- stdout -----
    policy shop/statefulset-db-ingress
      allow        <- shop/cronjob/report  5432/TCP  4 times  last 3h ago
      allow        <- shop/deployment/api  5432/TCP  40 times  last 3h ago
      kept-blocked <- shop/deployment/web  9999/TCP  1 time  last 15h ago  never answered  [cc51c3553]
    ~ state           monitor to protect
    ");
}

#[test]
fn reports_a_missing_or_invalid_folder_to_compare_with() {
    let environment = Environment::with_proposals();
    insta::assert_snapshot!(environment.run("diff --base nothere --dir policies"), @"
    exit 3
    ----- stderr -----
    error: folder nothere not found
    hint: check the folder after --base
    ");
    environment
        .write("old/broken.yaml", "apiVersion: networkenforcer.kubewarden.io/v1alpha1\nkind: [\n");
    let run = environment.run("diff -n monitoring --base old --dir policies");
    assert!(run.stderr.starts_with("error: old/broken.yaml"), "{run}");
    assert_eq!(run.code, 3, "{run}");
}

/// Two workloads that each have the other's name as a label, and connect to the same server.
const SWAPPED_NAMES: &str = r#"{"flow":{"time":"2026-09-01T08:00:00Z","verdict":"FORWARDED","IP":{"source":"10.0.0.1","destination":"10.0.0.9"},"l4":{"TCP":{"source_port":40001,"destination_port":5432,"flags":{"SYN":true}}},"source":{"namespace":"shop","labels":["k8s:app=web"],"pod_name":"api-0","workloads":[{"name":"api","kind":"StatefulSet"}]},"destination":{"namespace":"shop","labels":["k8s:app=db"],"pod_name":"db-0","workloads":[{"name":"db","kind":"StatefulSet"}]},"is_reply":false},"node_name":"n1"}
{"flow":{"time":"2026-09-01T08:00:01Z","verdict":"FORWARDED","IP":{"source":"10.0.0.2","destination":"10.0.0.9"},"l4":{"TCP":{"source_port":40002,"destination_port":5432,"flags":{"SYN":true}}},"source":{"namespace":"shop","labels":["k8s:app=api"],"pod_name":"web-0","workloads":[{"name":"web","kind":"StatefulSet"}]},"destination":{"namespace":"shop","labels":["k8s:app=db"],"pod_name":"db-0","workloads":[{"name":"db","kind":"StatefulSet"}]},"is_reply":false},"node_name":"n1"}
"#;

#[test]
fn matches_rules_to_workloads_whose_labels_are_swapped() {
    let environment = Environment::new();
    environment.write("swapped.jsonl", SWAPPED_NAMES);
    environment.run_ok("learn --input-file swapped.jsonl --dir policies");
    for format in ["text", "markdown", "json"] {
        let shown = environment.run(&format!("diff sts/db --dir policies -o {format}"));
        let allowed = shown.stdout.lines().filter(|line| line.contains("allow"));
        assert_eq!(allowed.count(), 2, "{shown}");
        assert!(!shown.stdout.contains("manual"), "{shown}");
    }
}

#[test]
fn shows_violations_with_their_ids() {
    let environment = Environment::with_proposals();
    environment.run_ok("promote deployment/web --direction egress -n shop --dir policies");
    environment.run_ok("learn --input-file later.jsonl --cluster-state state.yaml --dir policies");
    let shown = environment.run("diff deployment/web --direction egress --dir policies").stdout;
    let lines: Vec<&str> = shown.lines().filter(|line| line.contains("violation")).collect();
    insta::assert_snapshot!(lines.join("\n"), @"? violation -> shop/deployment/cache                   6379/TCP  3 times  last 28m ago  no rule  [cf3be91c9]");
    let id = lines[0].split('[').nth(1).unwrap().trim_end_matches(']');
    environment.run_ok(&format!("allow {id} --dir policies"));
}

#[test]
fn connectivity_compares_protecting_policies_with_all() {
    let environment = Environment::with_proposals();
    let diff =
        |words: &str| environment.run(&format!("diff --connectivity --dir policies {words}"));
    insta::assert_snapshot!(diff("sts/db -n shop --cluster-state state.yaml"), @"
    exit 1
    ----- stdout -----
    - kube-system/deployment/coredns -> shop/statefulset/db     everything
    - monitoring/statefulset/prometheus -> shop/statefulset/db  everything
    ~ shop/cronjob/report -> shop/statefulset/db                everything to 5432/TCP
    ~ shop/deployment/api -> shop/statefulset/db                everything to 5432/TCP
    - shop/deployment/cache -> shop/statefulset/db              everything
    - shop/deployment/web -> shop/statefulset/db                everything
    - shop/statefulset/db -> shop/deployment/api                everything
    - shop/statefulset/db -> shop/deployment/web                everything
    ~ nodes(n1,n2) -> shop/statefulset/db                       everything to everything (some pods, such as those on the same node)
    - world(0.0.0.0/0) -> shop/statefulset/db                   everything
    ");
    insta::assert_snapshot!(diff("sts/db -n shop -o markdown"), @r"
    exit 1
    ----- stdout -----
    | | From | To | Ports |
    |---|---|---|---|
    | - | monitoring/statefulset/prometheus | shop/statefulset/db | everything |
    | \~ | shop/deployment/api | shop/statefulset/db | everything to 5432/TCP |
    | - | shop/deployment/web | shop/statefulset/db | everything |
    | - | shop/statefulset/db | shop/deployment/api | everything |
    | - | shop/statefulset/db | shop/deployment/web | everything |
    | - | world(0.0.0.0/0) | shop/statefulset/db | everything |
    ");
    insta::assert_snapshot!(diff("sts/db -n shop -o dot"), @r#"
    exit 1
    ----- stdout -----
    digraph connectivity {
      rankdir=LR;
      node [shape=box];
      "monitoring/statefulset/prometheus" -> "shop/statefulset/db" [label="- everything", color=red, style=dashed];
      "shop/deployment/api" -> "shop/statefulset/db" [label="~ everything to 5432/TCP", color=orange];
      "shop/deployment/web" -> "shop/statefulset/db" [label="- everything", color=red, style=dashed];
      "shop/statefulset/db" -> "shop/deployment/api" [label="- everything", color=red, style=dashed];
      "shop/statefulset/db" -> "shop/deployment/web" [label="- everything", color=red, style=dashed];
      "world(0.0.0.0/0)" -> "shop/statefulset/db" [label="- everything", color=red, style=dashed];
    }
    "#);
    environment.run_ok("promote sts/db -n shop --protect --accept monitor,unseen --deny-uncovered all --dir policies");
    insta::assert_snapshot!(diff("sts/db -n shop --cluster-state state.yaml"), @"
    exit 1
    ----- stdout -----
    - shop/statefulset/db -> shop/deployment/api  everything
    - shop/statefulset/db -> shop/deployment/web  everything
    ");
}

#[test]
fn connectivity_compares_two_folders() {
    let environment = Environment::with_proposals();
    environment.run_ok("learn --input-file flows.jsonl --cluster-state state.yaml --dir older");
    let diff = |words: &str| {
        environment.run(&format!(
            "diff --connectivity --base older --dir policies --cluster-state state.yaml {words}"
        ))
    };
    insta::assert_snapshot!(diff("--assume-protect"), @"
    exit 0
    ----- stderr -----
    no differences
    ");
    let id = environment.uncovered_id("deployment-web-egress", "External");
    environment.run_ok(&format!("allow {id} --dir policies"));
    insta::assert_snapshot!(diff("--assume-protect"), @"
    exit 1
    ----- stdout -----
    + shop/deployment/web -> world(203.0.113.7-203.0.113.9)  443/TCP
    ");
    insta::assert_snapshot!(diff("--assume-protect -o json"), @r#"
    exit 1
    ----- stdout -----
    {
      "items": [
        {
          "change": "added",
          "from": {
            "kind": "Deployment",
            "namespace": "shop",
            "name": "web"
          },
          "to": {
            "addresses": [
              "203.0.113.7/32",
              "203.0.113.8/31"
            ]
          },
          "before": [],
          "after": [
            {
              "protocol": "TCP",
              "port": 443
            }
          ]
        }
      ],
      "leftOut": []
    }
    "#);
    insta::assert_snapshot!(diff("-o yaml"), @"
    exit 2
    ----- stderr -----
    error: --connectivity has no -o yaml
    hint: use -o text, markdown, json or dot
    ");
    insta::assert_snapshot!(environment.run("diff --dir policies -o dot"), @"
    exit 2
    ----- stderr -----
    error: -o dot needs --connectivity
    hint: use --connectivity, or -o text, markdown or json
    ");
}

/// A cluster-wide rule decides before the proposal, and can allow more.
#[test]
fn the_preflight_applies_cluster_wide_policies() {
    let environment = Environment::with_proposals();
    let policy = |action: &str, port: u16| {
        format!(
            "apiVersion: policy.networking.k8s.io/v1alpha2\nkind: ClusterNetworkPolicy\nmetadata: {{name: guard}}\nspec: {{tier: Admin, \
             priority: 1, subject: {{namespaces: {{}}}}, egress: [{{action: {action}, to: [{{networks: [0.0.0.0/0]}}], \
             protocols: [{{tcp: {{destinationPort: {{number: {port}}}}}}}]}}]}}\n"
        )
    };
    environment.write("accept.yaml", policy("Accept", 443));
    insta::assert_snapshot!(environment.run(
        "promote deployment/web -n shop --direction egress --protect --accept monitor --all-checks --dry-run --dir policies --cluster-state accept.yaml"
    ), @"
    exit 1
    ----- stderr -----
    PREFLIGHT  deployment-web-egress  window 25h >= 24h                               pass
    PREFLIGHT  deployment-web-egress  0 new rules in the last 1h of recorded traffic  pass
    PREFLIGHT  deployment-web-egress  uncovered: 2 (api.example.com 443/TCP external [c7e1eb683], db 9999/TCP never answered [cc51c3553])  FAIL  (allow them with kubectl netenf allow ID -n shop --dir policies or as kubectl netenf diff -n shop --dir policies shows, or keep them blocked with --deny-uncovered ID,… or all)
    PREFLIGHT  deployment-web-egress  recorded connections that would be denied: 0    pass
    PREFLIGHT  deployment-web-egress  enforcer: unknown, because the objects have no network plugin that netenf knows  note
    PREFLIGHT  deployment-web-egress  DNS is allowed                                  pass
    PREFLIGHT  deployment-web-egress  other policies that allow more for its pods: 1  FAIL  (narrow or delete them, or accept with --accept open)
      - ClusterNetworkPolicy guard allows 443/TCP to addresses outside the cluster
    PREFLIGHT  deployment-web-egress  proposals that were never in monitor mode       accepted
    Connections that would be blocked, and that nobody has decided:
      c7e1eb683  shop/deployment/web -> external/api.example.com 443/TCP: seen 8 times
        allow it by its name: kubectl netenf allow c7e1eb683 --cluster-state accept.yaml -n shop --dir policies
      cc51c3553  shop/deployment/web -> shop/statefulset/db 9999/TCP: tried 1 time, never answered
        allow it: kubectl netenf allow cc51c3553 --cluster-state accept.yaml -n shop --dir policies
      to keep one blocked: kubectl netenf ack ID --reason unwanted --cluster-state accept.yaml -n shop --dir policies
    error: nothing was promoted in namespace shop: 2 undecided connections and 1 failed check (open)
    hint: follow the steps above, and repeat the command
    ");
}

/// A policy in monitor mode that allows no egress of `web`.
const DENY_ALL_EGRESS: &str = "apiVersion: networkenforcer.kubewarden.io/v1alpha1\nkind: WorkloadNetworkPolicy\nmetadata: {name: deployment-web-egress, namespace: shop}\nspec: {backend: kubernetes, mode: monitor, kubernetes: {podSelector: {matchLabels: {app: web}}, policyTypes: [Egress]}}\n";

/// Protecting replaces the NetworkPolicy that a policy owns; another one stays in force.
#[test]
fn ignores_only_network_policies_that_the_agent_created() {
    let environment = Environment::new();
    environment.write("policies/shop/deployment-web-egress.policy.yaml", DENY_ALL_EGRESS);
    environment.run_ok("learn --input-file flows.jsonl --cluster-state state.yaml --dir policies");
    let network_policy = |owner: &str| {
        format!(
            "apiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\nmetadata: {{name: deployment-web-egress, namespace: shop, \
             ownerReferences: [{owner}]}}\nspec: {{podSelector: {{}}, policyTypes: [Egress], egress: [{{}}]}}\n"
        )
    };
    let owner = "{apiVersion: networkenforcer.kubewarden.io/v1alpha1, kind: WorkloadNetworkPolicy, name: deployment-web-egress, uid: u, controller: true}";
    environment.write("owned.yaml", network_policy(owner));
    environment.write("foreign.yaml", network_policy(""));
    let traffic = |state: &str| {
        let of = "deployment-web-egress -n shop --dir policies --cluster-state";
        let promote = environment.run(&format!(
            "promote {of} {state} --protect --accept monitor --all-checks --dry-run"
        ));
        assert_eq!(promote.code, 1, "{promote}");
        ["would be denied: 58 ", "would be denied: 0 ", "has its name, and is not"]
            .map(|text| promote.stderr.contains(text))
    };
    assert_eq!(traffic("owned.yaml"), [true, false, false]);
    assert_eq!(traffic("foreign.yaml"), [false, true, true]);
}
