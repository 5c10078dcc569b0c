//! The forms of an answer of `check`, and what `explain` adds for policies that do not protect.

use rstest::rstest;

use crate::environment::Environment;

/// A pod with IPv4 and IPv6, and policies for it.
const SHOP: &str = "
{kind: Pod, metadata: {name: web, namespace: shop, labels: {app: web}}, spec: {containers: []}, status: {phase: Running, podIPs: [{ip: 10.42.0.5}, {ip: 'fd00::5'}]}}
---
{kind: Pod, metadata: {name: db, namespace: shop, labels: {app: db}}, spec: {containers: []}, status: {phase: Running, podIPs: [{ip: 10.42.0.6}, {ip: 'fd00::6'}]}}
---
{kind: NetworkPolicy, metadata: {name: db, namespace: shop}, spec: {podSelector: {matchLabels: {app: db}}, policyTypes: [Ingress], ingress: [{from: [{ipBlock: {cidr: 10.42.0.0/16}}]}]}}
---
{kind: NetworkPolicy, metadata: {name: web, namespace: shop}, spec: {podSelector: {matchLabels: {app: web}}, policyTypes: [Egress], egress: [{to: [{podSelector: {}}]}, {to: [{ipBlock: {cidr: 0.0.0.0/0, except: [10.0.0.0/8]}}]}]}}
";

/// A policy for Istio that allows one identity.
const ISTIO: &str = "
apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicy
metadata: {name: deployment-api-ingress, namespace: shop}
spec:
  backend: istio
  mode: protect
  targetRef: {kind: Deployment, name: api}
  direction: Ingress
  istio:
    selector: {matchLabels: {app: api}}
    rules:
    - from: [{source: {principals: [cluster.local/ns/shop/sa/cache]}}]
      to: [{operation: {ports: ['8080']}}]
";

/// A connection in ztunnel's log.
const ZTUNNEL: &str = r#"{"level":"info","time":"2026-09-01T08:00:00Z","scope":"access","message":"connection complete","src.addr":"10.0.0.1:40000","src.workload":"a-1","src.namespace":"shop","src.identity":"spiffe://cluster.local/ns/shop/sa/a","dst.addr":"10.0.0.2:15008","dst.hbone_addr":"10.0.0.2:8080","dst.workload":"b-1","dst.namespace":"shop","dst.identity":"spiffe://cluster.local/ns/shop/sa/b","direction":"inbound","bytes_sent":1,"bytes_recv":1,"duration":"1ms"}"#;

#[test]
fn names_the_address_family_that_is_denied() {
    let environment = Environment::new();
    environment.write("shop.yaml", SHOP);
    let check = "check --from shop/pod/web --to shop/pod/db:80 --cluster-state shop.yaml";
    insta::assert_snapshot!(environment.run(check), @"
    exit 1
    ----- stdout -----
    partly allowed  shop/pod/web -> shop/pod/db 80/TCP
      IPv4 allowed, IPv6 denied
      egress   allow  NetworkPolicy shop/web rule 0
      ingress  deny   no rule of NetworkPolicy shop/db allows it
                      nearest: NetworkPolicy shop/db rule 0, which allows this port for 10.42.0.0/16
    ");
    let json: serde_json::Value =
        serde_json::from_str(&environment.run(&format!("{check} -o json")).stdout).unwrap();
    assert_eq!(json["families"], serde_json::json!({"IPv4": "allow", "IPv6": "deny"}));
}

#[test]
fn exits_with_3_if_the_answer_depends_on_an_unknown_address() {
    let environment = Environment::new();
    environment.write("shop.yaml", SHOP.replace(", {ip: 'fd00::5'}", ""));
    let check = "check --from shop/pod/web --to api.example.com:443 --cluster-state shop.yaml";
    insta::assert_snapshot!(environment.run(check), @"
    exit 3
    ----- stdout -----
    unknown  shop/pod/web -> api.example.com 443/TCP
      the address of api.example.com is unknown: allowed unless it is a private address (10.0.0.0/8)
      shop/pod/web may not resolve api.example.com: no rule is known to allow the cluster's DNS
      for example shop/pod/web -> 10.0.0.0
      egress   may deny  no rule of NetworkPolicy shop/web allows it
                         nearest: NetworkPolicy shop/web rule 1, but its address is excepted
      ingress  allow     not a pod: no policy applies to it
    ");
    let json: serde_json::Value =
        serde_json::from_str(&environment.run(&format!("{check} -o json")).stdout).unwrap();
    assert_eq!(json["verdict"], "unknown");
}

#[test]
fn a_policy_without_evidence_has_rules_and_is_fixed_by_a_command() {
    let environment = Environment::of_demo();
    std::fs::create_dir_all(environment.path("own/shop")).unwrap();
    environment.write(
        "own/shop/deployment-api-ingress.policy.yaml",
        "{apiVersion: networkenforcer.kubewarden.io/v1alpha1, kind: WorkloadNetworkPolicy,
          metadata: {name: deployment-api-ingress, namespace: shop},
          spec: {mode: protect, backend: kubernetes, targetRef: {kind: Deployment, name: api}, direction: Ingress,
            kubernetes: {podSelector: {matchLabels: {app: api}}, policyTypes: [Ingress],
              ingress: [{from: [{podSelector: {matchLabels: {app: web}}}], ports: [{port: 8080}]}]}}}",
    );
    let listed = environment.run_ok("get -n shop --dir own");
    assert!(listed.contains("deployment-api-ingress   protect   1 "), "{listed}");
    let audit = environment
        .run("audit -n shop --dir own --cluster-state state.yaml --input-file flows.jsonl");
    let command = "with kubectl netenf allow --from monitoring/statefulset/prometheus --to shop/deployment/api:9102/TCP --dir own";
    assert!(audit.stdout.contains(command), "{audit}");
}

#[test]
fn evaluates_our_policies_for_istio() {
    let environment = Environment::new();
    let check = "check --from shop/deploy/web --to shop/svc/api:80 -f istio.yaml --cluster-state state.yaml";
    // What the agent or an export wrote for the policy is not reported as ignored.
    let owner = "ownerReferences: [{apiVersion: networkenforcer.kubewarden.io/v1alpha1, kind: WorkloadNetworkPolicy, name: deployment-api-ingress, uid: u, controller: true}]";
    let exported = "labels: {networkenforcer.kubewarden.io/exported: 'true'}";
    let native = |mark: &str| {
        format!(
            "{{apiVersion: security.istio.io/v1, kind: AuthorizationPolicy, metadata: {{name: deployment-api-ingress, namespace: shop, {mark}}}}}"
        )
    };
    for mark in [owner, exported] {
        environment.write("istio.yaml", format!("{ISTIO}---\n{}\n", native(mark)));
        assert!(!environment.run(check).stderr.contains("ignored"), "{mark}");
    }
    // Only an object of someone else is evaluated beside the policy.
    let ambient =
        "{kind: Namespace, metadata: {name: shop, labels: {istio.io/dataplane-mode: ambient}}}";
    for (mark, is_evaluated) in [(owner, false), ("labels: {}", true)] {
        environment.write("istio.yaml", format!("{ISTIO}---\n{}\n---\n{ambient}", native(mark)));
        let run = environment.run(check);
        assert_eq!(run.stdout.contains("AuthorizationPolicy shop/"), is_evaluated, "{run}");
    }
    environment.write("istio.yaml", ISTIO);
    insta::assert_snapshot!(environment.run(check), @"
    exit 1
    ----- stdout -----
    denied  shop/deployment/web -> shop/service/api 80/TCP
      egress   allow  no rule matches: allowed by default
      ingress  deny   no rule of WorkloadNetworkPolicy shop/deployment-api-ingress allows it
                      nearest: WorkloadNetworkPolicy shop/deployment-api-ingress rule 0, which allows this port for cluster.local/ns/shop/sa/cache
    ----- stderr -----
    note: Service shop/api 80/TCP forwards to 8080/TCP of shop/deployment/api
    ");
}

/// It also counts without the policy that it was written for, and while that one only monitors.
#[test]
fn evaluates_an_exported_authorization_policy() {
    let environment = Environment::new();
    environment.write("policies/shop/api.policy.yaml", ISTIO);
    environment.run_ok("export --form native --output-dir deploy --dir policies");
    let check = "check --from shop/deploy/web --to shop/deploy/api:8080 -f deploy --cluster-state state.yaml";
    insta::assert_snapshot!(environment.run(check), @"
    exit 1
    ----- stdout -----
    denied  shop/deployment/web -> shop/deployment/api 8080/TCP
      egress   allow  no rule matches: allowed by default
      ingress  deny   no rule of AuthorizationPolicy shop/deployment-api-ingress allows it
                      nearest: AuthorizationPolicy shop/deployment-api-ingress rule 0, which allows this port for cluster.local/ns/shop/sa/cache
    ");
    environment.write("policies/shop/api.policy.yaml", ISTIO.replace("protect", "monitor"));
    let with_folder = environment.run(&format!("{check} --dir policies"));
    assert_eq!(with_folder.stdout, environment.run(check).stdout);
    // A field that we do not write may change its meaning.
    let name = "deploy/shop.deployment-api-ingress.authorizationpolicy.yaml";
    let changed = environment
        .read(name)
        .replace("action: ALLOW", "action: ALLOW\n  targetRefs: [{kind: Gateway}]");
    environment.write(name, changed);
    assert!(environment.run(check).stderr.contains("ignored"));
}

#[test]
fn names_the_rule_of_an_istio_policy_that_allows_a_connection() {
    let environment = Environment::new();
    let rules = "rules:\n    - to: [{operation: {ports: ['80']}}]\n    - from";
    let policy = ISTIO.replace("rules:\n    - from", rules).replace("8080", "8443");
    environment.write("istio.yaml", policy.replace("sa/cache", "sa/default"));
    let check = "check --from shop/deploy/web --to shop/deploy/api:80 -f istio.yaml --cluster-state state.yaml";
    insta::assert_snapshot!(environment.run(check), @"
    exit 0
    ----- stdout -----
    allowed  shop/deployment/web -> shop/deployment/api 80/TCP
      egress   allow  no rule matches: allowed by default
      ingress  allow  WorkloadNetworkPolicy shop/deployment-api-ingress rule 0
    ");
    let explain =
        environment.run("explain shop/deploy/api -f istio.yaml --cluster-state state.yaml");
    insta::assert_snapshot!("explained_with_istio", explain);
    // A port that no rule allows, and a protocol that Istio does not restrict.
    let run = |port: &str| environment.run(&check.replace(":80", port)).stdout;
    assert!(run(":81").contains("no rule of WorkloadNetworkPolicy"));
    assert!(run(":81/UDP").contains("no rule matches: allowed by default"));
}

#[test]
fn explains_what_policies_in_monitor_mode_would_do() {
    let environment = Environment::with_proposals();
    environment.forget_objects("policies");
    environment.run_ok("promote deployment/api -n shop --dir policies");
    let explain = "explain deployment/api -n shop --dir policies";
    insta::assert_snapshot!(environment.run(explain), @"
    exit 0
    ----- stdout -----
    shop/deployment/api
    ingress  not isolated: allowed unless a rule denies it
      WorkloadNetworkPolicy shop/deployment-api-ingress only monitors; protect mode would deny all connections but these
        allow   pods app=prometheus in monitoring   on 9102/TCP   WorkloadNetworkPolicy shop/deployment-api-ingress rule 0
        allow   pods app=web in shop                on 8080/TCP   WorkloadNetworkPolicy shop/deployment-api-ingress rule 1
      effect:
        from   monitoring/statefulset/prometheus   everything
        from   shop/deployment/web                 everything
        from   shop/statefulset/db                 everything
        from   world(0.0.0.0/0)                    everything
    egress  not isolated: allowed unless a rule denies it
      WorkloadNetworkPolicy shop/deployment-api-egress only monitors; protect mode would deny all connections but these
        allow   pods k8s-app=kube-dns in kube-system   on 53/TCP, 53/UDP   WorkloadNetworkPolicy shop/deployment-api-egress rule 0
        allow   pods app=db in shop                    on 5432/TCP         WorkloadNetworkPolicy shop/deployment-api-egress rule 1
      effect:
        to   monitoring/statefulset/prometheus   everything
        to   shop/deployment/web                 everything
        to   shop/statefulset/db                 everything
        to   world(0.0.0.0/0)                    everything
    ");
    environment.write("istio.yaml", ISTIO.replace("protect", "monitor"));
    let explain = "explain shop/deployment/api -f istio.yaml";
    insta::assert_snapshot!(environment.run(explain), @"
    exit 0
    ----- stdout -----
    shop/deployment/api
    ingress  not isolated: allowed unless a rule denies it
      WorkloadNetworkPolicy shop/deployment-api-ingress only monitors; protect mode would deny all TCP connections but these (Istio)
        allow   cluster.local/ns/shop/sa/cache   on 8080/TCP   WorkloadNetworkPolicy shop/deployment-api-ingress rule 0
      effect:
        from   world(0.0.0.0/0)   everything
    egress  not isolated: allowed unless a rule denies it
      effect:
        to   world(0.0.0.0/0)   everything
    ");
}

#[test]
fn hints_do_not_ask_for_what_is_given_or_impossible() {
    let environment = Environment::with_proposals();
    environment.forget_objects("policies");
    let hints = |words: &str| {
        let text = environment.run(words).stderr;
        let is_hint = |line: &&str| line.contains("hint: ") || line.contains("tip: ");
        text.lines().filter(is_hint).collect::<Vec<_>>().join("\n")
    };
    let state = "--cluster-state state.yaml";
    let missing = hints(&format!("check --from shop/deploy/nothere --to shop/sts/db:1 {state}"));
    assert_eq!(missing, "");
    assert_eq!(
        hints("check --from shop/deploy/nothere --to shop/sts/db:1 --dir policies"),
        "hint: give the cluster's objects with --cluster-state"
    );
    let workload =
        "hint: write KIND/NAME or NAMESPACE/KIND/NAME, for example deployment/web or shop/sts/db";
    for peer in ["world", "node/n1", "nonsense", "10.0.0.1"] {
        assert_eq!(hints(&format!("explain {peer} {state}")), workload, "{peer}");
    }
    let recording =
        "give recorded flows with --input-file, and the cluster's objects with --cluster-state";
    for verb in ["learn", "flows", "violations"] {
        assert!(hints(&format!("{verb} -f flows.jsonl")).ends_with(recording), "{verb}");
    }
}

/// A bare pod gets a proposal with `--subjects all`, so nothing suggests that flag again.
#[test]
fn suggests_subjects_only_if_they_are_not_all_selected() {
    let environment = Environment::new();
    let learn = |flags: &str| {
        let words = format!("learn --input-file flows.jsonl {flags}");
        environment.run(&words).stderr.contains("--subjects all also creates")
    };
    assert_eq!((learn(""), learn("--subjects all")), (true, false));
}

/// A pod that is in neither the recording's labels nor the cluster's objects gets no proposal with
/// any flag, so the missing object is named instead.
#[test]
fn names_a_pod_that_the_cluster_state_lacks() {
    let environment = Environment::new();
    environment.write("ztunnel.jsonl", ZTUNNEL);
    let learn = "learn --input-file ztunnel.jsonl --cluster-state state.yaml";
    insta::assert_snapshot!(environment.run(learn), @"
    exit 0
    ----- stderr -----
    1 flow received: 0 learned, 1 uncovered, 0 skipped, 0 violating, 0 errors; 0 lost by the source
    0 proposals, 0 uncovered connections; the uncovered flows belong to no proposal
    seen, but without a proposal: shop/pod/b-1
    hint: --cluster-state lacks 1 pod of this recording, such as shop/pod/b-1; export the objects while these pods exist
    ");
}

#[rstest]
#[case::empty_file("empty.yaml", "empty.yaml has none")]
#[case::nothing_found("nothing-found.yaml", "nothing-found.yaml has none")]
#[case::nothing_found_as_json("nothing-found.json", "nothing-found.json has none")]
#[case::other_files("notes", "notes has none in files that end with .yaml, .yml or .json")]
#[case::empty_files("states", "states has none in files that end with .yaml, .yml or .json")]
fn names_what_holds_no_objects(#[case] path: &str, #[case] expected: &str) {
    let environment = Environment::new();
    environment.write("empty.yaml", "");
    environment.write("states/a.yaml", "");
    environment.write("notes/readme.txt", "text");
    environment.write("nothing-found.yaml", "apiVersion: v1\nitems: []\nkind: List\n");
    let json = "{\n    \"apiVersion\": \"v1\",\n    \"items\": [],\n    \"kind\": \"List\"\n}\n";
    environment.write("nothing-found.json", json);
    let run = environment.run(&format!("explain --cluster-state {path}"));
    let expected = format!("error: --cluster-state has no Kubernetes objects: {expected}");
    assert_eq!((run.code, run.stderr.lines().next()), (3, Some(&*expected)));
}

/// Following the hint must not count the same flows twice.
#[test]
fn suggests_to_start_over_after_a_first_recording_without_objects() {
    let environment = Environment::new();
    environment.write("ztunnel.jsonl", ZTUNNEL);
    let again = |line: &str| environment.run(line).stderr.contains("state.yaml --fresh");
    assert!(!again("learn --input-file ztunnel.jsonl"), "nothing is stored");
    assert!(again("learn --input-file ztunnel.jsonl --dir policies"));
    let run = environment
        .run("learn --input-file ztunnel.jsonl --dir policies --cluster-state state.yaml --fresh");
    assert!(!run.stderr.contains("learned before"), "{run}");
}

#[test]
fn lists_test_cases_with_their_verdicts() {
    let environment = Environment::with_proposals();
    environment.forget_objects("policies");
    insta::assert_snapshot!(environment.run_ok("check --all -n shop --dir policies --assume-protect"), @"
    FROM                                TO                                  PORT       VERDICT
    shop/deployment/api                 monitoring/statefulset/prometheus   80/TCP     denied
    shop/deployment/web                 monitoring/statefulset/prometheus   80/TCP     denied
    shop/statefulset/db                 monitoring/statefulset/prometheus   80/TCP     allowed
    monitoring/statefulset/prometheus   shop/deployment/api                 9102/TCP   allowed
    monitoring/statefulset/prometheus   shop/deployment/api                 9103/TCP   denied
    shop/deployment/web                 shop/deployment/api                 8080/TCP   allowed
    shop/deployment/web                 shop/deployment/api                 8081/TCP   denied
    shop/statefulset/db                 shop/deployment/api                 8080/TCP   denied
    monitoring/statefulset/prometheus   shop/deployment/web                 80/TCP     denied
    monitoring/statefulset/prometheus   shop/statefulset/db                 5432/TCP   denied
    shop/deployment/api                 shop/statefulset/db                 5432/TCP   allowed
    shop/deployment/api                 shop/statefulset/db                 5433/TCP   denied
    ");
}
