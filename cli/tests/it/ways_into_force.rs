//! Each way into force has the preflight, with the objects from which the folder was learned.

use std::fs;

use rstest::rstest;

use crate::environment::Environment;

const PROTECT: &str =
    "promote statefulset-api-ingress -n shop --protect --accept window,new-rules --dir policies";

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
#[case::promote(PROTECT, 1)]
#[case::export("export --assume-protect --dir policies", 0)]
#[case::export_to_folder("export --assume-protect --form wnp --output-dir out --dir policies", 0)]
fn a_declared_call_that_would_be_blocked_is_named(#[case] command: &str, #[case] code: i32) {
    let run = with_webhook().run(command);
    assert!(
        run.code == code && run.to_string().contains("validatingwebhookconfiguration/check"),
        "{run}"
    );
}

#[test]
fn resuming_names_it_too() {
    let environment = with_webhook();
    environment.run_ok(&format!("{PROTECT} --accept declared"));
    environment.run_ok("demote --suspend statefulset-api-ingress -n shop --dir policies");
    let run = environment.run("promote --resume statefulset-api-ingress -n shop --dir policies");
    assert!(run.code == 0 && run.stderr.contains("validatingwebhookconfiguration/check"), "{run}");
}

#[test]
fn an_export_names_the_recorded_connections_that_it_blocks() {
    let run = Environment::with_proposals()
        .run("export deployment/web -n shop --assume-protect --dir policies");
    insta::assert_snapshot!(run.stderr, @"
    warning: shop/deployment-web-egress fails the preflight
      uncovered: 2 (api.example.com 443/TCP external [c7e1eb683], db 9999/TCP never answered [cc51c3553])
      recorded connections that would be denied: 8, all of them listed as uncovered
      - shop/web -> api.example.com(203.0.113.7) 443/TCP, 3 times
      - shop/web -> api.example.com(203.0.113.8) 443/TCP, 2 times
      - shop/web -> api.example.com(203.0.113.9) 443/TCP, 3 times
    warning: shop/deployment-web-ingress fails the preflight
      no rules: everything would be denied
      uncovered: 1 (n2 8080/TCP never answered [c439ee66b])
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
    assert_eq!(environment.run("promote --all -A --protect --dir policies").code, 3);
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
    assert!(run.code == 1 && run.stdout.contains("objects that could not be read: 1"), "{run}");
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
    assert!(run.stdout.contains(r#"{"matchLabels":{"app":"prometheus"}}"#), "{run}");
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
