//! Each way into force has the preflight, with the objects from which the folder was learned.

use std::fs;

use rstest::rstest;

use crate::environment::Environment;

const PROTECT: &str = "promote statefulset-api-ingress -n shop --protect --accept window,new-rules,monitor,unseen --dir policies";

/// The recording has one client of `api`. Only the objects show that it is a webhook too.
fn with_webhook() -> Environment {
    Environment::shared((), || {
        let environment = Environment::with_testdata("agreement/control-allowed");
        let webhook = "- {apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: check}, \
                   webhooks: [{clientConfig: {service: {namespace: shop, name: api, port: 80}}}]}";
        environment.write("objects.yaml", environment.read("objects.yaml") + webhook);
        environment
            .run_ok("learn --input-file flows.jsonl --cluster-state objects.yaml --dir policies");
        environment
    })
}

#[rstest]
#[case::promote(PROTECT)]
#[case::export("export --assume-protect --dir policies")]
#[case::export_to_folder("export --assume-protect --form wnp --output-dir out --dir policies")]
fn a_declared_call_that_would_be_blocked_stops_the_command(#[case] command: &str) {
    let run = with_webhook().run(command);
    assert_eq!(run.code, 1, "{run}");
    assert!(run.stderr.contains("validatingwebhookconfiguration/check"), "{run}");
}

#[test]
fn it_stops_resuming_too() {
    let environment = with_webhook();
    environment.run_ok(&format!("{PROTECT} --accept declared"));
    environment.run_ok("demote --suspend statefulset-api-ingress -n shop --dir policies");
    let run = environment.run("promote --resume statefulset-api-ingress -n shop --dir policies");
    assert_eq!(run.code, 1, "{run}");
    assert!(run.stderr.contains("validatingwebhookconfiguration/check"), "{run}");
}

#[test]
fn an_export_asks_about_the_recorded_connections_that_it_would_block() {
    let run = Environment::with_proposals()
        .run("export --form native deployment/web -n shop --assume-protect --dir policies");
    insta::assert_snapshot!(run.stderr, @"
    Connections that would be blocked, and that nobody has decided:
      c439ee66b  node/n2 -> shop/deployment/web 8080/TCP: tried 4 times, never answered
        allow it for all nodes: kubectl netenf allow c439ee66b -n shop --dir policies
      c7e1eb683  shop/deployment/web -> external/api.example.com 443/TCP: seen 8 times
        allow it by its name: kubectl netenf allow c7e1eb683 -n shop --dir policies
      cc51c3553  shop/deployment/web -> shop/statefulset/db 9999/TCP: tried 1 time, never answered
        allow it: kubectl netenf allow cc51c3553 -n shop --dir policies
      to keep one blocked: kubectl netenf ack ID --reason unwanted -n shop --dir policies
    error: nothing was exported: 3 undecided connections
    hint: follow the steps above, and repeat the command
    ");
}

#[test]
fn the_objects_move_with_the_folder_and_are_missed_when_they_are_gone() {
    let environment = with_webhook();
    fs::create_dir(environment.path("moved")).unwrap();
    for name in ["policies", "objects.yaml"] {
        fs::rename(environment.path(name), environment.path("moved").join(name)).unwrap();
    }
    let command = PROTECT.replace("policies", "moved/policies");
    assert_eq!(environment.run(&command).code, 1);
    fs::remove_file(environment.path("moved/objects.yaml")).unwrap();
    let run = environment.run(&command);
    assert!(run.stderr.contains("objects.yaml, which is gone"), "{run}");
}

#[test]
fn an_emptied_file_stops_the_preflight_and_not_allow() {
    let environment = Environment::with_proposals();
    environment.write("state.yaml", "");
    let run = environment.run("allow uv1v9c5 --dir policies");
    assert!(run.code == 0 && run.stderr.contains("cannot be read"), "{run}");
    assert_eq!(
        environment.run("promote --all -A --protect --accept monitor,unseen --dir policies").code,
        3
    );
}

#[rstest]
#[case::cut_off("\n---\n{kind: Ingress, metadata: {name: front")]
#[case::wrong_type(
    "\n---\n{apiVersion: v1, kind: Service, metadata: {name: front}, spec: {ports: 80}}"
)]
fn an_object_that_cannot_be_read_fails_the_preflight(#[case] rest: &str) {
    let environment = Environment::with_testdata("agreement/control-allowed");
    environment
        .run_ok("learn --input-file flows.jsonl --cluster-state objects.yaml --dir policies");
    environment.run_ok(&format!("{PROTECT} --dry-run"));
    environment.write("objects.yaml", environment.read("objects.yaml") + rest);
    let run = environment.run(PROTECT);
    assert_eq!(run.code, 1, "{run}");
    assert!(run.stderr.contains("objects that could not be read: 1"), "{run}");
    environment.run_ok(&format!("{PROTECT} --accept unread"));
}

#[test]
fn the_hint_for_a_monitor_admits_only_the_scraper() {
    let environment = with_webhook();
    let more = "
- {apiVersion: apps/v1, kind: Deployment, metadata: {name: prometheus, namespace: monitoring}, spec: {selector: {matchLabels: {app: prometheus}}, \
   template: {metadata: {labels: {app: prometheus}}, spec: {containers: [{name: main, image: quay.io/prometheus/prometheus}]}}}}
- {apiVersion: monitoring.coreos.com/v1, kind: PodMonitor, metadata: {name: api, namespace: shop}, \
   spec: {selector: {matchLabels: {app: api}}, podMetricsEndpoints: [{targetPort: 8080}]}}";
    environment.write("objects.yaml", environment.read("objects.yaml") + more);
    let run = environment.run(PROTECT);
    let (_, advice) = run.stderr.split_once("allow it: kubectl netenf ").unwrap();
    environment.run_ok(advice.lines().next().unwrap());
    let is_allowed = |client: &str| {
        let ends = format!("--from {client} --to shop/sts/api:8080");
        environment.is_allowed(&format!(
            "{ends} --assume-protect --cluster-state objects.yaml --dir policies"
        ))
    };
    assert!(is_allowed("monitoring/deploy/prometheus") && !is_allowed("192.0.2.7"));
}

#[test]
fn the_command_that_lists_suspended_policies_can_be_pasted() {
    let environment = with_webhook();
    environment.run_ok(&format!("{PROTECT} --accept declared"));
    let run = environment.run("promote --resume statefulset-api-ingress -n shop --dir policies");
    let command = "get --state suspended -A --dir policies";
    assert!(run.stderr.contains(&format!("kubectl netenf {command} lists")), "{run}");
    environment.run_ok("demote --suspend statefulset-api-ingress -n shop --dir policies");
    assert!(environment.run_ok(command).contains("statefulset-api-ingress"));
}
