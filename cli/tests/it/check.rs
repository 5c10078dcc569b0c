use crate::environment::Environment;

/// Policies of three tiers for the demo's database.
const POLICIES: &str = "
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: db, namespace: shop}
spec:
  podSelector: {matchLabels: {app: db}}
  policyTypes: [Ingress, Egress]
  ingress:
  - from: [{podSelector: {matchLabels: {app: api}}}]
    ports: [{port: 5432}]
  - from: [{ipBlock: {cidr: 203.0.113.0/24, except: [203.0.113.128/25]}}]
    ports: [{port: 5432}]
---
apiVersion: policy.networking.k8s.io/v1alpha2
kind: ClusterNetworkPolicy
metadata: {name: guard}
spec:
  tier: Admin
  priority: 5
  subject: {pods: {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: shop}}, podSelector: {matchLabels: {app: db}}}}
  ingress:
  - name: no-jobs
    action: Deny
    from: [{pods: {namespaceSelector: {}, podSelector: {matchLabels: {app: report}}}}]
---
apiVersion: policy.networking.k8s.io/v1alpha1
kind: BaselineAdminNetworkPolicy
metadata: {name: default}
spec:
  subject: {namespaces: {matchLabels: {kubernetes.io/metadata.name: shop}}}
  egress:
  - action: Allow
    to: [{networks: [203.0.113.0/24]}]
    ports: [{portRange: {start: 8000, end: 9000}}]
  - action: Deny
    to: [{networks: [0.0.0.0/0]}]
";

fn with_policies() -> Environment {
    let environment = Environment::new();
    environment.write("policies.yaml", POLICIES);
    environment
}

fn check(environment: &Environment, words: &str) -> String {
    let words = format!("check {words} -f policies.yaml --cluster-state state.yaml");
    environment.run(&words).to_string()
}

#[test]
fn explains_both_directions() {
    let environment = with_policies();
    insta::assert_snapshot!(check(&environment, "--from deploy/api --to sts/db:5432 -n shop"), @"
    exit 1
    ----- stdout -----
    denied  shop/deployment/api -> shop/statefulset/db 5432/TCP
      egress   deny   BaselineAdminNetworkPolicy default rule 1, Baseline tier
      ingress  allow  NetworkPolicy shop/db rule 0
    ");
    insta::assert_snapshot!(check(&environment, "--from deploy/api --to sts/db:5433 -n shop"), @"
    exit 1
    ----- stdout -----
    denied  shop/deployment/api -> shop/statefulset/db 5433/TCP
      egress   deny   BaselineAdminNetworkPolicy default rule 1, Baseline tier
      ingress  deny   no rule of NetworkPolicy shop/db allows it
                      nearest: NetworkPolicy shop/db rule 0, but it is for other ports
    ");
    insta::assert_snapshot!(check(&environment, "--from cronjob/report --to sts/db:5432 -n shop"), @r#"
    exit 1
    ----- stdout -----
    denied  shop/cronjob/report -> shop/statefulset/db 5432/TCP
      egress   deny   BaselineAdminNetworkPolicy default rule 1, Baseline tier
      ingress  deny   ClusterNetworkPolicy guard rule 0 "no-jobs", Admin tier
    "#);
}

#[test]
fn applies_baseline_rules_to_egress() {
    let environment = with_policies();
    insta::assert_snapshot!(check(&environment, "--from shop/deploy/web --to 203.0.113.7:8443"), @"
    exit 0
    ----- stdout -----
    allowed  shop/deployment/web -> 203.0.113.7 8443/TCP
      egress   allow  BaselineAdminNetworkPolicy default rule 0, Baseline tier
      ingress  allow  not a pod: no policy applies to it
    ");
    insta::assert_snapshot!(check(&environment, "--from shop/deploy/web --to 203.0.113.7:443"), @"
    exit 1
    ----- stdout -----
    denied  shop/deployment/web -> 203.0.113.7 443/TCP
      egress   deny   BaselineAdminNetworkPolicy default rule 1, Baseline tier
                      nearest: BaselineAdminNetworkPolicy default rule 0, Baseline tier, but it is for other ports
      ingress  allow  not a pod: no policy applies to it
    ");
    insta::assert_snapshot!(check(&environment, "--from shop/deploy/web --to api.example.com:443"), @"
    exit 1
    ----- stdout -----
    denied  shop/deployment/web -> api.example.com 443/TCP
      egress   deny   BaselineAdminNetworkPolicy default rule 1, Baseline tier
      ingress  allow  not a pod: no policy applies to it
    ");
}

#[test]
fn allows_only_if_all_pairs_of_endpoints_are_allowed() {
    let environment = with_policies();
    insta::assert_snapshot!(check(&environment, "--from 203.0.113.0/24 --to shop/sts/db:5432"), @"
    exit 1
    ----- stdout -----
    partly allowed  203.0.113.0/24 -> shop/statefulset/db 5432/TCP
      denied for 1 of 2 pairs of endpoints, for example 203.0.113.128 -> shop/pod/db-0
      allowed for example for 203.0.113.0 -> shop/pod/db-0
      egress   allow  not a pod: no policy applies to it
      ingress  deny   no rule of NetworkPolicy shop/db allows it
                      nearest: NetworkPolicy shop/db rule 1, but its address is excepted
    ");
    insta::assert_snapshot!(check(&environment, "--from namespace/shop --to shop/sts/db:5432"), @r#"
    exit 1
    ----- stdout -----
    denied  namespace/shop -> shop/statefulset/db 5432/TCP
      denied for 4 of 5 pairs of endpoints, for example shop/pod{app=report} -> shop/pod/db-0
      egress   deny   BaselineAdminNetworkPolicy default rule 1, Baseline tier
      ingress  deny   ClusterNetworkPolicy guard rule 0 "no-jobs", Admin tier
    "#);
    insta::assert_snapshot!(check(&environment, "--from world --to shop/deploy/web:80"), @"
    exit 0
    ----- stdout -----
    allowed  world -> shop/deployment/web 80/TCP
      egress   allow  not a pod: no policy applies to it
      ingress  allow  no rule matches: allowed by default
    ");
}

#[test]
fn accepts_nodes_and_the_api_server_as_endpoints() {
    let environment = with_policies();
    insta::assert_snapshot!(check(&environment, "--from node/n1 --to shop/pod/db-0:5432"), @"
    exit 1
    ----- stdout -----
    denied  node/n1 -> shop/pod/db-0 5432/TCP
      egress   allow  not a pod: no policy applies to it
      ingress  deny   no rule of NetworkPolicy shop/db allows it
                      nearest: NetworkPolicy shop/db rule 0, which allows this port for pods app=api in shop
    ");
    insta::assert_snapshot!(check(&environment, "--from host --to shop/sts/db:5432"), @"
    exit 1
    ----- stdout -----
    partly allowed  host -> shop/statefulset/db 5432/TCP
      denied for 1 of 2 pairs of endpoints, for example node/n1 -> shop/pod/db-0
      allowed for example for node/n2 -> shop/pod/db-0
      egress   allow  not a pod: no policy applies to it
      ingress  deny   no rule of NetworkPolicy shop/db allows it
                      nearest: NetworkPolicy shop/db rule 0, which allows this port for pods app=api in shop
    ");
    insta::assert_snapshot!(check(&environment, "--from shop/deploy/web --to apiserver:6443"), @"
    exit 3
    ----- stderr -----
    error: no address of the API server found
    hint: give endpointslices among the objects of --cluster-state
    ");
}

#[test]
fn takes_pod_labels_from_the_folder() {
    let environment = Environment::with_proposals();
    environment.forget_objects("policies");
    let check = |words: &str| environment.run(&format!("check {words} --dir policies")).to_string();
    insta::assert_snapshot!(check("--from deploy/web --to deploy/api:8080 -n shop"), @"
    exit 0
    ----- stdout -----
    allowed  shop/deployment/web -> shop/deployment/api 8080/TCP
      egress   allow  no rule matches: allowed by default
      ingress  allow  no rule matches: allowed by default
    ");
    insta::assert_snapshot!(check("--from deploy/web --to sts/db:5432 -n shop --assume-protect"), @"
    exit 1
    ----- stdout -----
    denied  shop/deployment/web -> shop/statefulset/db 5432/TCP
      egress   deny   no rule of WorkloadNetworkPolicyProposal shop/deployment-web-egress allows it
      ingress  deny   no rule of WorkloadNetworkPolicyProposal shop/statefulset-db-ingress allows it
                      nearest: WorkloadNetworkPolicyProposal shop/statefulset-db-ingress rule 0, which allows this port for pods app=api in shop
    ");
}

#[test]
fn reports_unknown_endpoints_with_a_hint() {
    let environment = with_policies();
    insta::assert_snapshot!(check(&environment, "--from shop/deploy/wbe --to shop/sts/db:5432"), @"
    exit 3
    ----- stderr -----
    error: shop/deployment/wbe not found
    hint: did you mean shop/deployment/web?
    ");
    insta::assert_snapshot!(check(&environment, "--from node/n9 --to shop/sts/db:5432"), @"
    exit 3
    ----- stderr -----
    error: node n9 not found
    hint: did you mean n1 or n2?
    ");
    insta::assert_snapshot!(environment.run("check --from a/deploy/b --to c/sts/d:1"), @"
    exit 2
    ----- stderr -----
    error: no cluster is configured
    hint: set KUBECONFIG, or name a policy folder with --dir DIR or NETENF_DIR
    hint: for manifests, add -f DIR; for a saved cluster state, add --cluster-state FILE
    ");
}

#[test]
fn warns_about_unknown_fields_and_denies() {
    let environment = with_policies();
    let broken = POLICIES.replace("podSelector: {matchLabels: {app: api}}", "podSelectors: {}");
    environment.write(
        "policies.yaml",
        broken.replace(
            "namespaceSelector: {}, podSelector: {matchLabels: {app: report}}",
            "somebody: {}",
        ),
    );
    insta::assert_snapshot!(check(&environment, "--from deploy/api --to sts/db:5432 -n shop"), @r#"
    exit 1
    ----- stdout -----
    denied  shop/deployment/api -> shop/statefulset/db 5432/TCP
      egress   deny   BaselineAdminNetworkPolicy default rule 1, Baseline tier
      ingress  deny   ClusterNetworkPolicy guard rule 0 "no-jobs", Admin tier
    ----- stderr -----
    warning: policies.yaml, line 2: NetworkPolicy shop/db: spec.ingress[0].from[0].podSelectors: is not known: the API server drops it, so it has no effect
    warning: ClusterNetworkPolicy guard: spec.ingress[0].from[0].pods.somebody: is not known: the rule denies everything
    warning: NetworkPolicy shop/db: spec.ingress[0].from[0]: is empty: the peer matches nothing
    "#);
}

#[test]
fn json_names_the_deciding_rule() {
    let environment = with_policies();
    insta::assert_snapshot!(check(&environment, "--from cronjob/report --to sts/db:5432 -n shop -o json"), @r#"
    exit 1
    ----- stdout -----
    {
      "from": "shop/cronjob/report",
      "to": "shop/statefulset/db",
      "port": 5432,
      "protocol": "TCP",
      "verdict": "deny",
      "egress": {
        "verdict": "deny",
        "reason": "Rule",
        "tier": "Baseline",
        "policy": {
          "kind": "BaselineAdminNetworkPolicy",
          "name": "default"
        },
        "rule": 1,
        "nearest": {
          "tier": "Baseline",
          "policy": {
            "kind": "BaselineAdminNetworkPolicy",
            "name": "default"
          },
          "rule": 0,
          "lacked": [
            "Port",
            "Peer"
          ]
        }
      },
      "ingress": {
        "verdict": "deny",
        "reason": "Rule",
        "tier": "Admin",
        "policy": {
          "kind": "ClusterNetworkPolicy",
          "name": "guard"
        },
        "rule": 0,
        "ruleName": "no-jobs"
      },
      "pairs": 1,
      "denied": 1,
      "partlyAllowed": false,
      "families": null,
      "lookup": null,
      "remarks": [],
      "leftOut": []
    }
    "#);
}

/// A NetworkPolicy in the namespace `shop` for pods with the label `app`, with these ingress rules.
fn ingress(name: &str, app: &str, rules: &str) -> String {
    format!(
        "---\n{{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {{name: {name}, namespace: shop}}, \
         spec: {{podSelector: {{matchLabels: {{app: {app}}}}}, policyTypes: [Ingress], ingress: [{rules}]}}}}\n"
    )
}

#[test]
fn objects_from_filename_replace_those_of_the_cluster() {
    let environment = Environment::new();
    let state = environment.read("state.yaml");
    environment.write("old.yaml", state + &ingress("api", "api", "{}"));
    environment.write("new.yaml", ingress("api", "api", ""));
    let words = "check --from deploy/web --to deploy/api:8080 -n shop";
    insta::assert_snapshot!(environment.run(&format!("{words} --cluster-state old.yaml")), @"
    exit 0
    ----- stdout -----
    allowed  shop/deployment/web -> shop/deployment/api 8080/TCP
      egress   allow  no rule matches: allowed by default
      ingress  allow  NetworkPolicy shop/api rule 0
    ");
    insta::assert_snapshot!(environment.run(&format!("{words} -f new.yaml --cluster-state old.yaml")), @"
    exit 1
    ----- stdout -----
    denied  shop/deployment/web -> shop/deployment/api 8080/TCP
      egress   allow  no rule matches: allowed by default
      ingress  deny   no rule of NetworkPolicy shop/api allows it
    ----- stderr -----
    note: NetworkPolicy shop/api of -f replaces the one of --cluster-state
    ");
}

#[test]
fn policies_of_the_folder_replace_those_of_the_cluster() {
    let environment = Environment::with_proposals();
    environment.run_ok("promote deployment/api -n shop --protect --accept monitor,unseen --direction ingress --deny-uncovered all --dir policies");
    let policy = environment.read("policies/shop/deployment-api-ingress.policy.yaml");
    let state = environment.read("state.yaml");
    let open = policy.replace("port: 8080", "port: 8081");
    environment.write("state.yaml", format!("{state}---\n{open}"));
    let check = |port: u16| {
        environment.run(&format!(
            "check --from deploy/web --to deploy/api:{port} -n shop --dir policies --cluster-state state.yaml"
        ))
    };
    assert_eq!((check(8080).code, check(8081).code), (0, 1), "{}\n{}", check(8080), check(8081));
}

#[test]
fn resolves_services_to_their_pods() {
    let environment = with_policies();
    insta::assert_snapshot!(check(&environment, "--from deploy/api --to svc/api:80 -n shop"), @"
    exit 3
    ----- stdout -----
    unknown  shop/deployment/api -> shop/service/api 80/TCP
      BaselineAdminNetworkPolicy default may apply: some network plugins apply policies when a Service sends a pod's connection back to it
      the pod calls itself through a Service
      shop/pod/api-6f5d9c7d8-4tsvd cannot resolve api.shop.svc, because DNS (53/UDP) is denied: BaselineAdminNetworkPolicy default rule 1, Baseline tier
      for example shop/pod{app=api,pod-template-hash=6f5d9c7d8} -> shop/pod{app=api,pod-template-hash=6f5d9c7d8}
      egress   may deny  BaselineAdminNetworkPolicy default rule 1, Baseline tier
                         nearest: BaselineAdminNetworkPolicy default rule 0, Baseline tier, which allows this port for 203.0.113.0/24
      ingress  allow     no rule matches: allowed by default
    ----- stderr -----
    note: Service shop/api 80/TCP forwards to 8080/TCP of shop/deployment/api
    ");
    insta::assert_snapshot!(check(&environment, "--from shop/cronjob/report --to db.shop.svc.cluster.local:5432"), @r#"
    exit 1
    ----- stdout -----
    denied  shop/cronjob/report -> shop/service/db 5432/TCP
      egress   deny   BaselineAdminNetworkPolicy default rule 1, Baseline tier
      ingress  deny   ClusterNetworkPolicy guard rule 0 "no-jobs", Admin tier
    ----- stderr -----
    note: Service shop/db is headless and translates no ports: the connection is to 5432/TCP of shop/statefulset/db
    "#);
    insta::assert_snapshot!(check(&environment, "--from shop/deploy/api --to shop/svc/api:81"), @"
    exit 3
    ----- stderr -----
    error: Service shop/api has no port 81/TCP
    hint: give a port of the Service, or ask about its workload and the pods' own port
    ");
    insta::assert_snapshot!(check(&environment, "--from shop/deploy/api --to shop/svc/nothere:81"), @"
    exit 3
    ----- stderr -----
    error: Service shop/nothere not found
    ");
}

/// Policies of other APIs make the verdict unknown. Unreadable objects cause an error.
#[test]
fn reports_policies_that_it_cannot_evaluate() {
    let environment = Environment::new();
    let policy = ingress("api", "api", "");
    environment.write(
        "antrea.yaml",
        policy.replace(
            "networking.k8s.io/v1, kind: NetworkPolicy",
            "crd.antrea.io/v1beta1, kind: NetworkPolicy",
        ),
    );
    environment.write("typing.yaml", policy.replace("kind: NetworkPolicy", "kind: NetworkPolciy"));
    environment.write("broken.yaml", policy.replace("policyTypes: [Ingress]", "policyTypes: 7"));
    environment.write("no.yaml", "a: [\n");
    let check = |file: &str| {
        environment.run(&format!(
            "check --from deploy/web --to deploy/api:8080 -n shop -o json -f {file} -f state.yaml"
        ))
    };
    let answer: serde_json::Value = check("antrea.yaml").stdout.parse().unwrap();
    assert_eq!(answer["verdict"], "unknown");
    assert_eq!(answer["leftOut"], serde_json::json!(["NetworkPolicy shop/api"]));
    for file in ["antrea.yaml", "typing.yaml", "broken.yaml", "no.yaml"] {
        assert_eq!(check(file).code, 3, "{}", check(file));
    }
    insta::assert_snapshot!(check("typing.yaml").stderr, @"
    warning: NetworkPolciy api: ignored: networking.k8s.io/v1 has no such kind; did you mean NetworkPolicy?
    error: cannot read 1 object, so the result may be wrong
    ");
    insta::assert_snapshot!(check("broken.yaml").stderr, @"
    warning: broken.yaml, line 2: NetworkPolicy/api cannot be read and was left out: invalid type: integer `7`, expected a sequence
    error: cannot read 1 object, so the result may be wrong
    ");
    insta::assert_snapshot!(check("no.yaml").stderr, @"
    warning: no.yaml, line 1: unclosed bracket '['
    error: cannot read 1 object, so the result may be wrong
    ");
}

/// No answer depends on a CronJob, but one may depend on the labels of a namespace.
#[test]
fn only_objects_that_matter_change_the_exit_code() {
    let environment = Environment::new();
    for (kind, code) in [("CronJob", 0), ("Namespace", 3)] {
        let object = format!(
            "{{kind: {kind}, metadata: {{name: other, labels: 7}}}}\n---\n{{kind: Namespace, metadata: {{name: jobs}}}}"
        );
        environment.write("broken.yaml", object);
        let run = environment
            .run("check --from shop/deploy/web --to shop/deploy/api:8080 --cluster-state state.yaml -f broken.yaml");
        assert_eq!(run.code, code, "{run}");
        assert!(run.stderr.contains(&format!("{kind}/other cannot be read")), "{run}");
    }
}

/// Without the cluster's objects, a workload's labels come from the `matchLabels` of its policy.
#[test]
fn fails_without_the_labels_of_a_workload() {
    let environment = Environment::with_proposals();
    environment.forget_objects("policies");
    environment.run_ok("promote deployment/web -n shop --protect --accept monitor,unseen --direction egress --deny-uncovered all --dir policies");
    let name = "policies/shop/deployment-web-egress.policy.yaml";
    let policy = environment.read(name);
    let wider = policy.replacen(
        "matchLabels:\n        app: web",
        "matchExpressions:\n      - {key: app, operator: In, values: [web, www]}",
        1,
    );
    assert_ne!(policy, wider);
    environment.write(name, wider);
    environment.run_ok("status --dir policies");
    insta::assert_snapshot!(environment.run("check --from deploy/web --to 1.1.1.1:443 -n shop --dir policies"), @"
    exit 3
    ----- stderr -----
    error: the pod labels of shop/deployment/web are unknown
    hint: give the cluster's objects with --cluster-state
    ");
    insta::assert_snapshot!(environment.run("explain deploy/web -n shop --dir policies"), @"
    exit 3
    ----- stderr -----
    error: the pod labels of shop/deployment/web are unknown
    hint: give the cluster's objects with --cluster-state
    ");
}

#[test]
fn a_policy_that_misses_its_pods_by_a_slip_is_named() {
    let environment = Environment::new();
    for (version, namespace, expected) in [
        ("v1", "shop", "NetworkPolicy shop/deny: ignored"),
        ("networking.k8s.io/v1", "null", "NetworkPolicy default/deny of -f names no namespace"),
    ] {
        let metadata = format!("{{name: deny, namespace: {namespace}}}");
        let rest =
            format!("kind: NetworkPolicy, metadata: {metadata}, spec: {{podSelector: {{}}}}");
        environment.write("policies.yaml", format!("{{apiVersion: {version}, {rest}}}"));
        let output = check(&environment, "--from shop/deploy/web --to shop/deploy/api:8080");
        assert!(output.contains(expected), "{output}");
    }
}
