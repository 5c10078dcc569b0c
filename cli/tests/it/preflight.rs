//! The preflight compares the recording with the cluster as it is now. The inputs are
//! in `tests/testdata/learn`.

use crate::environment::{Environment, Run};

const PROTECT: &str = "promote --all --protect --accept monitor,unseen --dry-run --min-window 0s --quiet-period 0s --dir policies";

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
    let (_, hint) = run.stderr.split_once("add to spec.kubernetes.").unwrap();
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
    ----- stderr -----
    Checks that fail:
      current endpoints that would be denied: 1 (deployment-operator-egress)
        - shop/deployment/operator -> apiserver 443/TCP, at its current addresses
        add to spec.kubernetes.egress of the policy: {"ports":[{"port":443,"protocol":"TCP"}],"to":[{"ipBlock":{"cidr":"10.0.101.203/32"}},{"ipBlock":{"cidr":"10.0.102.9/32"}}]}; or accept with --accept endpoints
    error: nothing was promoted in namespace shop: 1 failed check (endpoints)
    hint: follow the steps above, and repeat the command
    "#);
    assert_eq!(preflight(&environment, "api-moved-next.yaml --accept endpoints").code, 0);
    follow_hint(&environment, &run, "deployment-operator-egress");
    assert_eq!(preflight(&environment, "api-moved-next.yaml").code, 0);
}

#[test]
fn a_cron_job_that_did_not_run_is_named_with_what_it_declares() {
    let environment = monitoring("weekly", "weekly");
    let run = preflight(&environment, "weekly.yaml");
    insta::assert_snapshot!(run, @"
    exit 1
    ----- stderr -----
    these stay open in at least one direction: shop/deployment/web, shop/statefulset/db
    hint: to give each its policies, run kubectl netenf promote namespace/shop --scope workload --dir policies
    Connections that would be blocked, and that nobody has decided:
      cf332d79b  shop/cronjob/backup -> shop/statefulset/db 5432/TCP: not seen yet; declared in DATABASE_URL of cronjob/backup
        allow it: kubectl netenf allow cf332d79b --cluster-state weekly.yaml -A --dir policies
      to keep one blocked: kubectl netenf ack ID --reason unwanted --cluster-state weekly.yaml -A --dir policies
    error: nothing was promoted in namespace shop: 1 undecided connection
    hint: follow the steps above, and repeat the command
    ");
    assert_eq!(preflight(&environment, "weekly.yaml --accept declared").code, 1);
    environment.run_ok("allow cf332d79b --dir policies");
    let run = preflight(&environment, "weekly.yaml");
    assert!(run.code == 0, "{run}");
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
    exit 1
    ----- stderr -----
    Checks that fail:
      other policies that allow more for its pods: 1 (statefulset-db-ingress)
        - NetworkPolicy shop/db-chart allows 5432/TCP from addresses outside the cluster; it isolates the pods already, so protecting denies nothing more
        narrow or delete them, or accept with --accept open
    error: nothing was promoted in namespace shop: 1 failed check (open)
    hint: follow the steps above, and repeat the command
    ");
    let closed =
        environment.read("chart-policy.yaml").replace("ingress: [{ports: [{port: 5432}]}], ", "");
    environment.write("closed.yaml", closed);
    let run = preflight(&environment, "closed.yaml");
    assert!(!run.stderr.contains("db-chart"), "{run}");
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
    environment.block_undecided("--all --cluster-state meshed.yaml --dir policies");
    let run = preflight(&environment, "meshed.yaml --accept declared");
    assert!(
        run.code == 1 && run.stderr.contains(&format!("shop/deployment/web -> {server}")),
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
    let run = preflight(&environment, "new.yaml --all-checks");
    let labels = old.replace(": ", "=").replace(' ', "");
    let expected = format!("- a rule selects no pod with {labels} in shop{ending}\n");
    assert!(run.stderr.contains(&expected), "{run}");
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
        "promote sts/db -n shop --protect --accept monitor --dry-run --cluster-state state.yaml --dir policies",
    );
    assert!(
        run.stderr.contains("- shop/deployment/web -> external/10.244.2.201 9000/TCP, 3 times"),
        "{run}"
    );
}

#[test]
fn the_summary_has_each_result_once() {
    let environment = Environment::with_proposals();
    let protect = "promote --all -n shop --protect --accept monitor,unseen --min-window 30h --cluster-state state.yaml --dir policies";
    insta::assert_snapshot!(environment.run(protect), @"
    exit 1
    ----- stderr -----
    these stay open in at least one direction: shop/deployment/api, shop/deployment/cache, shop/deployment/web, shop/statefulset/db
    hint: to give each its policies, run kubectl netenf promote namespace/shop --scope workload --dir policies
    Connections that would be blocked, and that nobody has decided:
      c439ee66b  node/n2 -> shop/deployment/web 8080/TCP: tried 4 times, never answered
        allow it for all nodes: kubectl netenf allow c439ee66b --cluster-state state.yaml -n shop --dir policies
      c7e1eb683  shop/deployment/web -> external/api.example.com 443/TCP: seen 8 times
        allow it by its name: kubectl netenf allow c7e1eb683 --cluster-state state.yaml -n shop --dir policies
      cc51c3553  shop/deployment/web -> shop/statefulset/db 9999/TCP: tried 1 time, never answered
        allow it: kubectl netenf allow cc51c3553 --cluster-state state.yaml -n shop --dir policies
      to keep one blocked: kubectl netenf ack ID --reason unwanted --cluster-state state.yaml -n shop --dir policies
    Not watched long enough, or not completely:
      window 25h < 30h (deployment-api-egress, deployment-api-ingress, deployment-web-egress and 2 more)
        record longer, or accept with --accept window
    error: nothing was promoted in namespace shop: 3 undecided connections and 1 failed check (window)
    hint: follow the steps above, and repeat the command
    ");
}
