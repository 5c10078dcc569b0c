//! The preflight compares the recording with the cluster as it is now. The inputs are
//! in `tests/testdata/learn`.

use crate::environment::{Environment, Run};

const PROTECT: &str =
    "promote --all --protect --dry-run --min-window 0s --quiet-period 0s --dir policies";

/// A folder in which all that was learned from a recording monitors.
fn monitoring(recording: &str, state: &str) -> Environment {
    Environment::shared((recording, state), || {
        let environment = Environment::with_testdata("learn");
        environment.run_ok(&format!(
            "learn --input-file {recording}.jsonl --cluster-state {state}.yaml --dir policies"
        ));
        environment.run_ok("promote --all --dir policies");
        environment
    })
}

fn preflight(environment: &Environment, flags: &str) -> Run {
    environment.run(&format!("{PROTECT} --cluster-state {flags}"))
}

/// Adds the rules of the first hint that has some to the spec of a policy.
fn follow_hint(environment: &Environment, run: &Run, policy: &str) {
    let (_, hint) = run.stdout.split_once("hint: add to spec.kubernetes.").unwrap();
    let (direction, rules) = hint.split_once(" of the policy: ").unwrap();
    let rules = format!("[{}]", rules.split_once("; or accept").unwrap().0);
    let file = environment.files("policies/shop").into_keys().find(|name| name.starts_with(policy));
    let file = format!("policies/shop/{}", file.unwrap());
    let mut object: serde_json::Value = serde_saphyr::from_str(&environment.read(&file)).unwrap();
    let list = object["spec"]["kubernetes"][direction].as_array_mut().unwrap();
    list.extend(serde_json::from_str::<Vec<serde_json::Value>>(&rules).unwrap());
    environment.write(&file, object.to_string());
}

#[test]
fn a_rule_must_cover_the_current_addresses_of_the_api_server() {
    let environment = monitoring("api-moved", "api-moved");
    assert_eq!(preflight(&environment, "api-moved.yaml").code, 0);
    let run = preflight(&environment, "api-moved-next.yaml");
    insta::assert_snapshot!(run, @r#"
    exit 1
    ----- stdout -----
    PREFLIGHT  pass      6 of 7 checks; --all-checks lists them
    PREFLIGHT  FAIL      current endpoints that would be denied: 1
      in deployment-operator-egress
      - shop/deployment/operator -> apiserver 443/TCP, at its current addresses
      hint: add to spec.kubernetes.egress of the policy: {"ports":[{"port":443,"protocol":"TCP"}],"to":[{"ipBlock":{"cidr":"10.0.101.203/32"}},{"ipBlock":{"cidr":"10.0.102.9/32"}}]}; or accept with --accept endpoints
    ----- stderr -----
    error: not promoted: 1 check failed (deployment-operator-egress)
    hint: each FAIL comes with what to do; without --protect the policy only monitors
    "#);
    assert_eq!(preflight(&environment, "api-moved-next.yaml --accept endpoints").code, 0);
    follow_hint(&environment, &run, "deployment-operator-egress");
    assert_eq!(preflight(&environment, "api-moved-next.yaml").code, 0);
}

#[test]
fn a_cron_job_that_did_not_run_is_named_with_what_it_declares() {
    let environment = monitoring("weekly", "weekly");
    let run = preflight(&environment, "weekly.yaml");
    insta::assert_snapshot!(run, @r#"
    exit 1
    ----- stdout -----
    PREFLIGHT  pass      11 of 13 checks; --all-checks lists them
    PREFLIGHT  warn      possible clients that were not seen: 1
      in statefulset-db-ingress
      - shop/cronjob/backup did not run in the window, or made no connection
      hint: if they call this workload, run them while you learn (for a CronJob: kubectl create job --from); or accept with --accept unseen
    PREFLIGHT  FAIL      declared connections that would be denied: 1
      in statefulset-db-ingress
      - shop/cronjob/backup -> shop/statefulset/db 5432/TCP, declared in DATABASE_URL of cronjob/backup
      hint: add to spec.kubernetes.ingress of the policy: {"from":[{"namespaceSelector":{"matchLabels":{"kubernetes.io/metadata.name":"shop"}},"podSelector":{"matchLabels":{"app":"backup"}}}],"ports":[{"port":5432,"protocol":"TCP"}]}; or accept with --accept declared
    ----- stderr -----
    error: not promoted: 1 check failed (statefulset-db-ingress)
    hint: each FAIL comes with what to do; without --protect the policy only monitors
    "#);
    let accepted = preflight(&environment, "weekly.yaml --accept declared,unseen");
    assert!(!accepted.stdout.contains("warn"), "{accepted}");
    follow_hint(&environment, &run, "statefulset-db-ingress");
    let run = preflight(&environment, "weekly.yaml");
    assert!(!run.stdout.contains("backup"), "{run}");
}

#[test]
fn declarations_are_read_from_standard_input_too() {
    let environment = monitoring("weekly", "weekly");
    let state = environment.read("weekly.yaml");
    let run = environment.run_with_input(&format!("{PROTECT} --cluster-state -"), state.as_bytes());
    assert_eq!(run.stdout, preflight(&environment, "weekly.yaml").stdout);
}

#[test]
fn a_policy_that_leaves_the_workload_open_is_named() {
    let environment = monitoring("weekly", "chart-policy");
    insta::assert_snapshot!(preflight(&environment, "chart-policy.yaml"), @"
    exit 0
    ----- stdout -----
    PREFLIGHT  pass      11 of 12 checks; --all-checks lists them
    PREFLIGHT  warn      other policies that allow more for its pods: 1
      in statefulset-db-ingress
      - NetworkPolicy shop/db-chart allows 5432/TCP from addresses outside the cluster; it isolates the pods already, so protecting denies nothing more
      hint: narrow or delete them after the promotion, or accept with --accept open
    policy shop/deployment-web-egress promoted (protect) (dry run)
    policy shop/statefulset-db-ingress promoted (protect) (dry run)
    ");
    let closed =
        environment.read("chart-policy.yaml").replace("ingress: [{ports: [{port: 5432}]}], ", "");
    environment.write("closed.yaml", closed);
    let run = preflight(&environment, "closed.yaml");
    assert!(!run.stdout.contains("db-chart"), "{run}");
}

#[test]
fn check_remarks_that_a_sidecar_cannot_reach_istiod() {
    let environment = Environment::with_testdata("learn");
    let check = "check --from shop/deploy/web --to shop/sts/db:5432 --cluster-state istiod.yaml";
    insta::assert_snapshot!(environment.run(check), @"
    exit 0
    ----- stdout -----
    allowed  shop/deployment/web -> shop/statefulset/db 5432/TCP
      shop/pod/web-7d9f8b6c5-x2k4m does not start, because its sidecar cannot reach istiod (15012/TCP): no rule of NetworkPolicy shop/web allows it
      egress   allow  NetworkPolicy shop/web rule 0
      ingress  allow  no rule matches: allowed by default
    ");
    let open =
        environment.read("istiod.yaml").replace("egress: [", "egress: [{ports: [{port: 15012}]}, ");
    environment.write("istiod.yaml", open);
    assert!(!environment.run_ok(check).contains("sidecar"));
}

#[rstest::rstest]
#[case::istio("security.istio.io/tlsMode: istio", "istiod 15012/TCP")]
#[case::linkerd("linkerd.io/control-plane-ns: linkerd", "linkerd-identity 8080/TCP")]
fn an_egress_policy_must_let_the_sidecar_start(#[case] label: &str, #[case] server: &str) {
    let environment = monitoring("weekly", "weekly");
    let meshed = environment
        .read("weekly.yaml")
        .replace("labels: {app: web,", &format!("labels: {{app: web, {label},"));
    environment.write("meshed.yaml", meshed);
    let run = preflight(&environment, "meshed.yaml --accept declared");
    assert!(
        run.code == 1 && run.stdout.contains(&format!("shop/deployment/web -> {server}")),
        "{run}"
    );
    follow_hint(&environment, &run, "deployment-web-egress");
    assert_eq!(preflight(&environment, "meshed.yaml --accept declared").code, 0);
}

#[rstest::rstest]
#[case::next_revision(
    "app: web, release: r1",
    "app: web, release: r2",
    "; the pods of shop/deployment/next look similar, but have other labels"
)]
#[case::other_part("app: web, part: shop", "app: cart, part: shop", "")]
#[case::gone("app: web", "name: other", "")]
fn a_rule_that_selects_no_pod_any_more_is_named(
    #[case] old: &str,
    #[case] new: &str,
    #[case] ending: &str,
) {
    let environment = Environment::with_testdata("learn");
    let state = environment.read("weekly.yaml");
    environment.write("old.yaml", state.replace("app: web", old));
    environment
        .write("new.yaml", state.replace("app: web", new).replace("name: web", "name: next"));
    environment.run_ok("learn --input-file weekly.jsonl --cluster-state old.yaml --dir policies");
    let run = preflight(&environment, "new.yaml");
    let labels = old.replace(": ", "=").replace(' ', "");
    let expected = format!("- a rule selects no pod with {labels} in shop{ending}\n");
    assert!(run.stdout.contains(&expected), "{run}");
}

#[test]
fn connections_of_unknown_pods_are_named() {
    let environment = Environment::with_proposals();
    environment.write(
        "node.jsonl",
        crate::node_recording::flow("10.244.1.10 10.244.2.201 9000").to_string(),
    );
    let node =
        "{apiVersion: v1, kind: Node, metadata: {name: n9}, spec: {podCIDR: 10.244.2.128/25}}";
    environment.write("state.yaml", format!("{}\n---\n{node}\n", environment.read("state.yaml")));
    environment.run_ok("learn --input-file node.jsonl --cluster-state state.yaml --dir policies");
    let run = environment.run(
        "promote sts/db -n shop --protect --dry-run --cluster-state state.yaml --dir policies",
    );
    assert!(
        run.stdout.contains("- shop/deployment/web -> external/10.244.2.201 9000/TCP, 3 times"),
        "{run}"
    );
}

#[test]
fn the_summary_has_each_result_once() {
    let environment = Environment::with_proposals();
    let protect = "promote --all -n shop --protect --min-window 30h --cluster-state state.yaml --dir policies";
    insta::assert_snapshot!(environment.run(protect), @"
    exit 1
    ----- stdout -----
    PREFLIGHT  pass      13 of 31 checks; --all-checks lists them
    PREFLIGHT  warn      enforcer: the objects contain no network plugin known to enforce policies
      in deployment-api-egress, deployment-api-ingress, deployment-web-egress, deployment-web-ingress, statefulset-db-ingress
    PREFLIGHT  warn      possible clients that were not seen: 1
      in deployment-api-ingress, deployment-web-ingress, statefulset-db-ingress
      - shop/deployment/cache has no pod, and was not seen in the window
      hint: if they call this workload, run them while you learn (for a CronJob: kubectl create job --from); or accept with --accept unseen
    PREFLIGHT  FAIL      no rules: everything would be denied
      in deployment-web-ingress
      hint: learn longer, allow what is uncovered, or deny everything with --deny-all
    PREFLIGHT  FAIL      recorded connections that would be denied: 8, all of them listed as uncovered
      in deployment-web-egress
      - shop/web -> api.example.com(203.0.113.7) 443/TCP, 3 times
      - shop/web -> api.example.com(203.0.113.8) 443/TCP, 2 times
      - shop/web -> api.example.com(203.0.113.9) 443/TCP, 3 times
      hint: allow what is listed as uncovered, or keep it blocked
    PREFLIGHT  FAIL      uncovered: 2 (api.example.com 443/TCP external [c7e1eb683], db 9999/TCP never answered [cc51c3553])
      in deployment-web-egress
    PREFLIGHT  FAIL      uncovered: 1 (n2 8080/TCP never answered [c439ee66b])
      in deployment-web-ingress
    PREFLIGHT  FAIL      uncovered: 1 (web 9999/TCP never answered [cc51c3553])
      in statefulset-db-ingress
      hint: allow them with kubectl netenf allow ID -n shop --dir policies or as kubectl netenf diff -n shop --dir policies shows, or keep them blocked with --deny-uncovered ID,… or all
    PREFLIGHT  FAIL      window 25h < 30h
      in deployment-api-egress, deployment-api-ingress, deployment-web-egress, deployment-web-ingress, statefulset-db-ingress
      hint: record longer, or accept with --accept window
    ----- stderr -----
    error: not promoted: 10 checks failed (deployment-api-egress, deployment-api-ingress, deployment-web-egress, deployment-web-ingress, statefulset-db-ingress)
    hint: each FAIL comes with what to do; without --protect the policy only monitors
    ");
}
