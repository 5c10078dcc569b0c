use std::os::unix::fs::MetadataExt as _;

use crate::environment::{Environment, repository};

mod scale;

const DEMO: &str = "learn --input-file flows.jsonl --cluster-state state.yaml";

/// The DaemonSet of a network plugin identifies it, unless --enforcer names one.
#[test]
fn finds_the_network_plugin_or_takes_it_from_the_flag() {
    let environment = Environment::new();
    let node_agent = "{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: aws-node, namespace: kube-system}, spec: {selector: {matchLabels: {k8s-app: aws-node}}, template: {metadata: {labels: {k8s-app: aws-node}}}}}\n";
    environment.write("aws.yaml", node_agent);
    let cases = repository().join("crates/analysis/tests/cases");
    let path = |name: &str| cases.join(name).display().to_string();
    let states = ["common.yaml", "compat-service-ports/state.yaml"].map(path);
    let input = format!(
        "--input-file {} --cluster-state {} --cluster-state {}",
        path("compat-service-ports/flows.jsonl"),
        states[0],
        states[1]
    );
    let has_notes = |arguments: &str| {
        let run = environment.run(&format!("learn {input} {arguments}"));
        (run.stdout.contains("compat: "), run.stderr.contains("runs the Amazon VPC CNI"))
    };
    assert_eq!(has_notes(""), (false, false));
    assert_eq!(has_notes("--enforcer aws-vpc-cni"), (true, false));
    assert_eq!(has_notes("--cluster-state aws.yaml"), (true, true));
    assert_eq!(has_notes("--cluster-state aws.yaml --enforcer other"), (false, false));
}

#[test]
fn prints_proposals_without_a_folder() {
    let environment = Environment::new();
    let before = environment.files(".");
    insta::assert_snapshot!(environment.run(&format!("{DEMO} -n shop statefulset/db")), @r#"
    exit 0
    ----- stdout -----
    apiVersion: networkenforcer.kubewarden.io/v1alpha1
    kind: WorkloadNetworkPolicyProposal
    metadata:
      name: statefulset-db-ingress
      namespace: shop
    spec:
      backend: kubernetes
      targetRef:
        kind: StatefulSet
        name: db
      direction: Ingress
      kubernetes:
        podSelector:
          matchLabels:
            app: db
        policyTypes:
        - Ingress
        ingress:
        - from:
          - namespaceSelector:
              matchLabels:
                kubernetes.io/metadata.name: shop
            podSelector:
              matchLabels:
                app: api
          ports:
          - protocol: TCP
            port: 5432
        - from:
          - namespaceSelector:
              matchLabels:
                kubernetes.io/metadata.name: shop
            podSelector:
              matchLabels:
                app: report
          ports:
          - protocol: TCP
            port: 5432
    status:
      conditions:
      - type: Stable
        status: "True"
        reason: NothingNew
        message: 2 rules, 1 uncovered
        lastTransitionTime: "2026-09-02T09:21:05Z"
      selector:
        matchLabels:
          app: db
      ruleCount: 2
      rules:
      - peer:
          kind: CronJob
          namespace: shop
          name: report
        port: 5432
        protocol: TCP
        selector:
          matchLabels:
            app: report
        provenance: observed
        count: 4
        firstSeen: "2026-09-01T08:00:05Z"
        lastSeen: "2026-09-02T09:21:05Z"
        services:
        - svc/db
        example:
          source: report-29012345-x9z2k
          destination: db-0
      - peer:
          kind: Deployment
          namespace: shop
          name: api
        port: 5432
        protocol: TCP
        selector:
          matchLabels:
            app: api
        provenance: observed
        count: 40
        firstSeen: "2026-09-01T08:00:01Z"
        lastSeen: "2026-09-02T09:21:01Z"
        services:
        - svc/db
        example:
          source: api-6f5d9c7d8-4tsvd
          destination: db-0
      uncoveredCount: 1
      uncovered:
      - id: ugjtth2
        peer:
          kind: Deployment
          namespace: shop
          name: web
        port: 9999
        selector:
          matchLabels:
            app: web
        protocol: TCP
        reason: Unanswered
        count: 1
        firstSeen: "2026-09-01T21:00:00Z"
        lastSeen: "2026-09-01T21:00:04Z"
      learnedSince: "2026-09-01T08:00:00Z"
      lastNewRule: "2026-09-01T08:00:05Z"
    ----- stderr -----
    389 flows received: 88 learned, 3 uncovered, 298 skipped, 0 violating, 0 errors; 0 lost by the source
    skipped: of workloads that are not selected (148), replies (130), of kinds that get no proposals, such as Jobs (12), from the pod's own node (7), denied by a policy (1)
    1 proposal, 1 uncovered connection
    "#);
    assert_eq!(environment.files("."), before);
}

#[test]
fn lists_the_changes_in_a_folder() {
    let environment = Environment::new();
    insta::assert_snapshot!(environment.run(&format!("{DEMO} --dir policies")), @"
    exit 0
    ----- stdout -----
    proposal monitoring/statefulset-prometheus-egress created
    proposal shop/deployment-api-egress created
    proposal shop/deployment-api-ingress created
    proposal shop/deployment-web-egress created
    proposal shop/deployment-web-ingress created
    proposal shop/statefulset-db-ingress created
    ----- stderr -----
    note: later commands for this folder read the cluster state from state.yaml
    389 flows received: 236 learned, 15 uncovered, 138 skipped, 0 violating, 0 errors; 0 lost by the source
    skipped: replies (130), from the pod's own node (7), denied by a policy (1)
    6 proposals, 3 uncovered connections
    seen, but without a proposal: shop/cronjob/report
    hint: --subjects all also creates proposals for these kinds: CronJob
    ");
    let files: Vec<String> = environment.files("policies").into_keys().collect();
    insta::assert_snapshot!(files.join("\n"), @"
    .netenf/.gitignore
    .netenf/history/monitoring/statefulset-prometheus-egress/1.revision
    .netenf/history/shop/deployment-api-egress/1.revision
    .netenf/history/shop/deployment-api-ingress/1.revision
    .netenf/history/shop/deployment-web-egress/1.revision
    .netenf/history/shop/deployment-web-ingress/1.revision
    .netenf/history/shop/statefulset-db-ingress/1.revision
    .netenf/learned.json
    .netenf/learned/monitoring.jsonl
    .netenf/learned/shop.jsonl
    .netenf/local/.gitignore
    .netenf/local/objects.json
    .netenf/lock
    monitoring/statefulset-prometheus-egress.proposal.yaml
    shop/deployment-api-egress.proposal.yaml
    shop/deployment-api-ingress.proposal.yaml
    shop/deployment-web-egress.proposal.yaml
    shop/deployment-web-ingress.proposal.yaml
    shop/statefulset-db-ingress.proposal.yaml
    ");
}

#[test]
fn learning_again_adds_counts_until_fresh() {
    let environment = Environment::with_proposals();
    insta::assert_snapshot!(environment.run(&format!("{DEMO} --dir policies")), @"
    exit 0
    ----- stdout -----
    proposal monitoring/statefulset-prometheus-egress updated
    proposal shop/deployment-api-egress updated
    proposal shop/deployment-api-ingress updated
    proposal shop/deployment-web-egress updated
    proposal shop/deployment-web-ingress updated
    proposal shop/statefulset-db-ingress updated
    ----- stderr -----
    389 flows received: 236 learned, 15 uncovered, 138 skipped, 0 violating, 0 errors; 0 lost by the source
    skipped: replies (130), from the pod's own node (7), denied by a policy (1)
    6 proposals, 3 uncovered connections
    flows from 2026-09-01T08:00:00Z to 2026-09-02T09:21:05Z were learned before; if these are the same, they are counted twice (--fresh starts over)
    seen, but without a proposal: shop/cronjob/report
    hint: --subjects all also creates proposals for these kinds: CronJob
    ");
    let received = || {
        let status = environment.run_ok("status --dir policies -o json");
        serde_json::from_str::<serde_json::Value>(&status).unwrap()["received"].clone()
    };
    assert_eq!(received(), 778, "two times the recording");
    environment.run_ok(&format!("{DEMO} --dir policies --fresh"));
    assert_eq!(received(), 389);
}

#[test]
fn fresh_equals_learning_once() {
    let environment = Environment::with_proposals();
    environment.run_ok(&format!("{DEMO} --dir policies --fresh"));
    let once = environment.run_ok("get --dir policies -o yaml");
    environment.run_ok(&format!("{DEMO} --dir policies"));
    assert_ne!(environment.run_ok("get --dir policies -o yaml"), once);
    environment.run_ok(&format!("{DEMO} --dir policies --fresh"));
    assert_eq!(environment.run_ok("get --dir policies -o yaml"), once);
}

#[test]
fn an_unchanged_state_is_not_written_again() {
    let environment = Environment::with_proposals();
    let state = environment.path("policies/.netenf/learned/shop.jsonl");
    let learn = |flags: &str| {
        environment.run_ok(&format!("{DEMO} --dir policies {flags}"));
        state.metadata().unwrap().ino()
    };
    let first = learn("--fresh");
    assert_eq!(learn("--fresh"), first);
    assert_ne!(learn(""), first);
}

#[test]
fn fresh_replaces_unreadable_counters() {
    let environment = Environment::with_proposals();
    let once = environment.run_ok("get --dir policies -o yaml");
    environment.write("policies/.netenf/learned.json", "{");
    let before = environment.files("policies");
    let run = environment.run(&format!("{DEMO} --dir policies"));
    assert_eq!(run.code, 3, "{run}");
    assert!(run.stderr.contains("learn again with --fresh to reset them"), "{run}");
    assert_eq!(environment.files("policies"), before, "nothing is written");
    environment.run_ok(&format!("{DEMO} --dir policies --fresh"));
    assert_eq!(environment.run_ok("get --dir policies -o yaml"), once);
    environment.run_ok("status --dir policies");
}

#[test]
fn json_counts_add_up_to_received() {
    let environment = Environment::new();
    let run = environment.run(&format!("{DEMO} -o json"));
    insta::assert_snapshot!(run, @r#"
    exit 0
    ----- stdout -----
    {
      "received": 389,
      "learned": 236,
      "skipped": {
        "Denied": 1,
        "NodeLocal": 7,
        "Reply": 130
      },
      "uncovered": 15,
      "violations": 0,
      "errors": 0,
      "lost": 0
    }
    ----- stderr -----
    389 flows received: 236 learned, 15 uncovered, 138 skipped, 0 violating, 0 errors; 0 lost by the source
    skipped: replies (130), from the pod's own node (7), denied by a policy (1)
    6 proposals, 3 uncovered connections
    seen, but without a proposal: shop/cronjob/report
    hint: --subjects all also creates proposals for these kinds: CronJob
    "#);
    let counts: serde_json::Value = serde_json::from_str(&run.stdout).unwrap();
    let part = |name: &str| counts[name].as_u64().unwrap();
    let skipped: u64 =
        counts["skipped"].as_object().unwrap().values().map(|n| n.as_u64().unwrap()).sum();
    let parts = part("learned") + part("uncovered") + part("violations") + part("errors") + skipped;
    assert_eq!(parts, part("received"));
}

#[test]
fn prints_the_same_names_as_get() {
    let environment = Environment::new();
    let names = environment.run_ok(&format!("{DEMO} -o name"));
    environment.run_ok(&format!("{DEMO} --dir policies"));
    assert_eq!(names, environment.run_ok("get -o name --dir policies"));
    insta::assert_snapshot!(environment.run(&format!("{DEMO} -n monitoring -o name")), @"
    exit 0
    ----- stdout -----
    workloadnetworkpolicyproposal.networkenforcer.kubewarden.io/statefulset-prometheus-egress
    ----- stderr -----
    389 flows received: 28 learned, 0 uncovered, 361 skipped, 0 violating, 0 errors; 0 lost by the source
    skipped: of workloads that are not selected (211), replies (130), of kinds that get no proposals, such as Jobs (12), from the pod's own node (7), denied by a policy (1)
    1 proposal, 0 uncovered connections
    ");
}

#[test]
fn a_dry_run_writes_nothing() {
    let environment = Environment::new();
    let before = environment.files(".");
    insta::assert_snapshot!(environment.run(&format!("{DEMO} -n monitoring --dir new --dry-run")), @"
    exit 0
    ----- stdout -----
    proposal monitoring/statefulset-prometheus-egress created (dry run)
    ----- stderr -----
    389 flows received: 28 learned, 0 uncovered, 361 skipped, 0 violating, 0 errors; 0 lost by the source
    skipped: of workloads that are not selected (211), replies (130), of kinds that get no proposals, such as Jobs (12), from the pod's own node (7), denied by a policy (1)
    1 proposal, 0 uncovered connections
    ");
    assert_eq!(environment.files("."), before, "not even the folder");
    assert!(!environment.path("new").exists());
    environment.run_ok(&format!("{DEMO} --dir policies"));
    let before = environment.files("policies");
    let later = "learn --input-file later.jsonl --cluster-state state.yaml --dir policies";
    insta::assert_snapshot!(environment.run(&format!("{later} --dry-run=client")), @"
    exit 0
    ----- stdout -----
    proposal shop/deployment-api-ingress updated (dry run)
    proposal shop/deployment-cache-ingress created (dry run)
    proposal shop/deployment-web-egress updated (dry run)
    ----- stderr -----
    18 flows received: 12 learned, 0 uncovered, 6 skipped, 0 violating, 0 errors; 0 lost by the source
    skipped: replies (6)
    3 proposals, 0 uncovered connections
    ");
    assert_eq!(environment.files("policies"), before);
}

#[test]
fn workloads_and_namespaces_limit_what_is_learned() {
    let environment = Environment::new();
    let names = |scope: &str| environment.run_ok(&format!("{DEMO} -o name {scope}"));
    assert!(names("").contains("monitoring/"));
    assert!(!names("-n shop").contains("prometheus"));
    assert_eq!(names("-n shop -A"), names(""), "-A overrides -n");
    insta::assert_snapshot!(names("deployment/web -n shop"), @"
    workloadnetworkpolicyproposal.networkenforcer.kubewarden.io/deployment-web-egress
    workloadnetworkpolicyproposal.networkenforcer.kubewarden.io/deployment-web-ingress
    ");
    insta::assert_snapshot!(names("shop/deploy/web monitoring/sts/prometheus"), @"
    monitoring/workloadnetworkpolicyproposal.networkenforcer.kubewarden.io/statefulset-prometheus-egress
    shop/workloadnetworkpolicyproposal.networkenforcer.kubewarden.io/deployment-web-egress
    shop/workloadnetworkpolicyproposal.networkenforcer.kubewarden.io/deployment-web-ingress
    ");
    assert!(!names("--exclude-namespace shop").contains("shop/"));
    assert!(!names("--exclude-workload shop/deployment/web").contains("web"));
    insta::assert_snapshot!(environment.run(&format!("{DEMO} web")), @r#"
    exit 2
    ----- stderr -----
    error: "web" is not a workload
    hint: write KIND/NAME or NAMESPACE/KIND/NAME, for example deployment/web or shop/sts/db
    "#);
    insta::assert_snapshot!(environment.run(&format!("{DEMO} deployment/web")), @r#"
    exit 2
    ----- stderr -----
    error: "deployment/web" needs a namespace
    hint: add -n NAMESPACE, or write NAMESPACE/KIND/NAME
    "#);
}

#[test]
fn reports_that_the_dns_of_the_cluster_gets_no_ingress_policy() {
    let environment = Environment::new();
    insta::assert_snapshot!(environment.run(&format!("{DEMO} deployment/coredns -n kube-system")), @"
    exit 0
    ----- stderr -----
    389 flows received: 0 learned, 0 uncovered, 389 skipped, 0 violating, 0 errors; 0 lost by the source
    skipped: of workloads that are not selected (199), replies (130), to the cluster's DNS (40), of kinds that get no proposals, such as Jobs (12), from the pod's own node (7), denied by a policy (1)
    0 proposals, 0 uncovered connections
    hint: the cluster's DNS gets no ingress policy, since every workload needs it
    ");
}

#[test]
fn reports_that_no_selected_workload_was_seen() {
    let environment = Environment::new();
    insta::assert_snapshot!(environment.run(&format!("{DEMO} -n nowhere")), @"
    exit 0
    ----- stderr -----
    389 flows received: 0 learned, 0 uncovered, 389 skipped, 0 violating, 0 errors; 0 lost by the source
    skipped: of workloads that are not selected (239), replies (130), of kinds that get no proposals, such as Jobs (12), from the pod's own node (7), denied by a policy (1)
    0 proposals, 0 uncovered connections
    hint: no selected workload was seen; check the reasons above, and -n, --subjects and --exclude-workload
    ");
}

#[test]
fn learns_all_kinds_with_subjects_all() {
    let environment = Environment::new();
    let names = environment.run_ok(&format!("{DEMO} -n shop --subjects all -o name"));
    assert!(names.contains("/cronjob-report-egress"), "{names}");
}

#[test]
fn external_addresses_become_rules_when_asked() {
    let environment = Environment::new();
    environment.run_ok(&format!("{DEMO} --external addresses --dir policies"));
    insta::assert_snapshot!(environment.run("diff deployment/web --direction egress --dir policies"), @"
    exit 1
    ----- stdout -----
    proposal shop/deployment-web-egress
    + allow     -> 203.0.113.7/32       443/TCP   3 times  last 8h ago
    + allow     -> 203.0.113.8/32       443/TCP   2 times  last 12h ago
    + allow     -> 203.0.113.9/32       443/TCP   3 times  last 5h ago
    + allow     -> kube-system/dns      53/TCP    not seen  infrastructure
    + allow     -> kube-system/dns      53/UDP    10 times  last 5h ago  infrastructure
    + allow     -> shop/deployment/api  8080/TCP  40 times  last 3h ago
    ? uncovered -> shop/statefulset/db  9999/TCP  1 time  last 15h ago  never answered  [cc51c3553]
        the server never answered; if it should, allow the pods: kubectl netenf allow cc51c3553 --dir policies
    ");
}

#[test]
fn a_promoted_workload_gets_violations_instead_of_rules() {
    let environment = Environment::with_proposals();
    environment.run_ok("promote deployment/web -n shop --direction egress --dir policies");
    let later = "learn --input-file later.jsonl --cluster-state state.yaml --dir policies";
    insta::assert_snapshot!(environment.run(later), @"
    exit 0
    ----- stdout -----
    proposal shop/deployment-api-ingress updated
    proposal shop/deployment-cache-ingress created
    policy shop/deployment-web-egress has violations
    ----- stderr -----
    18 flows received: 6 learned, 0 uncovered, 6 skipped, 6 violating, 0 errors; 0 lost by the source
    skipped: replies (6)
    2 proposals, 1 policy, 0 uncovered connections
    ");
    insta::assert_snapshot!(environment.run("get -n shop -o wide --dir policies"), @"
    exit 0
    ----- stdout -----
    NAME                       STATE      RULES   UNCOVERED   NEW   LAST-SEEN   AGE   WORKLOAD           DIRECTION   BACKEND      VIOLATIONS   GAPS
    deployment-api-egress      stable     3       0           0     3h          28h   deployment/api     egress      kubernetes   <none>       0
    deployment-api-ingress     stable     2       0           0     27m         28h   deployment/api     ingress     kubernetes   <none>       0
    deployment-cache-ingress   learning   1       0           +1    28m         30m   deployment/cache   ingress     kubernetes   <none>       0
    deployment-web-egress      monitor    3       2           0     27m         28h   deployment/web     egress      kubernetes   1            0
    deployment-web-ingress     learning   0       1           0     8h          28h   deployment/web     ingress     kubernetes   <none>       0
    statefulset-db-ingress     stable     2       1           0     3h          28h   statefulset/db     ingress     kubernetes   <none>       0
    ");
}

#[test]
fn refuses_istio_policies_without_a_mesh() {
    let environment = Environment::new();
    insta::assert_snapshot!(environment.run(&format!("{DEMO} --backend istio")), @"
    exit 2
    ----- stderr -----
    error: --backend istio needs mesh identities, and these flows have none
    hint: add --cluster-state with the pods and istiod, to take them from service accounts
    ");
}

#[test]
fn fails_if_a_named_workload_was_not_seen() {
    let environment = Environment::new();
    insta::assert_snapshot!(environment.run("learn shop/deployment/wbe --input-file flows.jsonl --cluster-state state.yaml --dir policies"), @"
    exit 1
    ----- stderr -----
    error: no flows found for shop/deployment/wbe
    hint: did you mean shop/deployment/web?
    ");
    let run = environment.run("learn deployment/nothere -n shop --input-file flows.jsonl");
    assert!(
        run.code == 1 && run.stderr.contains("no flows found for shop/deployment/nothere"),
        "{run}"
    );
    assert!(!run.stderr.contains("did you mean"), "{run}");
    assert!(!environment.path("policies/shop").exists());
    let run = environment
        .run("learn --exclude-workload shop/deploy/wbe --input-file flows.jsonl --dir policies");
    assert!(
        run.code == 0 && run.stderr.contains("no flows found for shop/deployment/wbe"),
        "{run}"
    );
}

#[test]
fn reports_missing_owners_with_the_command_to_get_them() {
    let environment = Environment::new();
    let state = environment.read("state.yaml");
    let kept = state.split("\n- apiVersion").filter(|one| !one.contains("\n  kind: ReplicaSet"));
    environment.write("part.yaml", kept.collect::<Vec<_>>().join("\n- apiVersion"));
    let run =
        environment.run("learn --input-file flows.jsonl --cluster-state part.yaml --dir policies");
    let lines = run.stderr.lines().skip_while(|line| !line.starts_with("--cluster-state lacks"));
    insta::assert_snapshot!(lines.collect::<Vec<_>>().join("\n"), @"
    --cluster-state lacks the owners of some pods, so their workloads are unknown: ReplicaSet
    hint: get all objects that learning uses:
          kubectl get ns,nodes,pods,rs,deploy,sts,ds,jobs,cronjobs,svc,endpointslices,netpol,ingressclasses,cm,ing,sa,rolebindings,clusterrolebindings,apiservices,mutatingwebhookconfigurations,validatingwebhookconfigurations -A -o yaml > state.yaml
    ");
    let suggested = run.stderr.lines().find(|line| line.contains("--subjects all"));
    assert!(suggested.is_none_or(|line| !line.contains("ReplicaSet")), "{run}");
    let run = environment.run("learn --input-file flows.jsonl --cluster-state state.yaml");
    assert!(!run.stderr.contains("lacks the owners"), "{run}");
}

#[test]
fn a_recording_of_denials_points_to_violations() {
    let run = Environment::of_whole_demo().run("learn --input-file dropped.jsonl");
    assert!(run.stderr.contains("hint: denied connections get no rule"), "{run}");
}
