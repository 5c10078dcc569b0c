//! Rules that are no longer used.

use rstest::rstest;

use super::{PROTECT, STAGING, edit, expect, learn, learn_days, protected};
use crate::environment::Environment;

const API: &str = "policies/shop-staging/deployment-api-egress.policy.yaml";
const PAY: &str = "policies/pay-staging/deployment-pay-ingress.policy.yaml";
const PRUNE: &str = "prune --all -n shop-staging --dir policies -f staging.yaml";

fn has_rule(environment: &Environment) -> [bool; 2] {
    [API, PAY].map(|file| environment.read(file).contains("8443"))
}

#[test]
fn an_unused_rule_is_found_and_removed_at_both_ends() {
    let environment = &protected();
    learn_days(environment, 0..40, "");
    let audit = environment.run_ok(&format!("audit --all {STAGING}"));
    assert_eq!(audit.matches("unused for 40d").count(), 2, "{audit}");
    expect(environment, &format!("{PRUNE} --unused-for 41d"), 0, "nothing to prune");
    expect(environment, &format!("{PRUNE} --dry-run"), 0, "- port: 8443");
    assert_eq!(has_rule(environment), [true; 2]);
    expect(environment, PRUNE, 0, "has no rule left");
    assert_eq!(has_rule(environment), [false; 2]);
    expect(environment, &format!("audit {STAGING} --fail-on medium"), 0, "");
    expect(environment, &format!("{PROTECT} --all -A {STAGING}"), 0, "");
    expect(environment, "history deployment-api-egress --dir policies", 0, "prune");
    environment.run_ok("rollback deployment-api-egress --dir policies");
    assert_eq!(has_rule(environment), [true; 2]);
}

#[test]
fn the_audit_finds_unused_rules_of_others() {
    let environment = &protected();
    environment.write(
        "theirs.yaml",
        environment
            .run_ok("export --form native --dir policies")
            .replace("name: deployment-", "name: their-"),
    );
    learn_days(environment, 0..40, "");
    let audit = environment.run_ok("audit --all -f staging.yaml -f theirs.yaml --input-file staging.jsonl --input-file days.jsonl");
    assert_eq!(audit.matches("unused for 40d").count(), 2, "{audit}");
}

#[rstest]
#[case::later("--since 2026-10-20T00:00:00Z")]
#[case::earlier("--until 2026-10-20T00:00:00Z")]
#[case::hole("--until 2026-10-05T00:00:00Z --since 2026-10-20T00:00:00Z")]
#[case::other_namespace("-n kube-system")]
fn time_that_was_not_learned_is_not_unused(#[case] flags: &str) {
    let environment = &protected();
    learn_days(environment, 0..40, flags);
    expect(environment, PRUNE, 0, "nothing to prune");
}

#[rstest]
#[case(PAY, "provenance: observed", "provenance: manual", "it was not learned")]
#[case(
    API,
    "        port: 8443",
    "        port: 8443\n        endPort: 9000",
    "it was not learned"
)]
#[case(
    PAY,
    "\nstatus:",
    "\nstatus:\n  gaps: [{node: n2, reason: down, since: '2026-10-20T00:00:00Z'}]",
    "flows are missing"
)]
#[case(
    "staging.yaml",
    "image: api,",
    "image: api, env: [{name: PAY_URL, value: 'https://pay.pay-staging:8443'}],",
    "declares"
)]
fn a_reason_at_one_end_keeps_both(
    #[case] file: &str,
    #[case] old: &str,
    #[case] new: &str,
    #[case] reason: &str,
) {
    let environment = &protected();
    learn_days(environment, 0..40, "");
    edit(environment, file, old, new);
    expect(environment, PRUNE, 0, reason);
    assert_eq!(has_rule(environment), [true; 2]);
}

#[rstest]
#[case("0 3 * * 0", "remove")]
#[case("@daily", "remove")]
#[case("0 3 1 * *", "remove")]
#[case("0 3 1 */2 *", "keep  ")]
#[case("0 3 * 1,7 *", "keep  ")]
#[case("soon", "keep  ")]
fn a_rule_stays_for_a_rare_job(#[case] schedule: &str, #[case] verdict: &str) {
    let environment = &Environment::with_testdata("gitops");
    let template =
        "{spec: {template: {metadata: {labels: {app: report}}, spec: {containers: [{name: a}]}}}}";
    edit(
        environment,
        "staging.yaml",
        "items:\n",
        &format!(
            "items:\n- {{apiVersion: batch/v1, kind: CronJob, metadata: {{name: report, namespace: shop-staging}}, spec: {{schedule: '{schedule}', jobTemplate: {template}}}}}\n"
        ),
    );
    environment.write("job.csv", "time,client,server,port,protocol\n2026-10-01T08:00:00Z,shop-staging/cronjob/report,10.244.2.15,8080,TCP\n");
    learn(environment, "job.csv");
    learn_days(environment, 0..40, "");
    expect(
        environment,
        &format!("{PRUNE} --accept unseen"),
        0,
        &format!("{verdict}  shop-staging/cronjob/report"),
    );
}

#[test]
fn a_peer_is_gone_only_in_the_objects_of_its_own_cluster() {
    let environment = &protected();
    expect(environment, &PRUNE.replace("staging.yaml", "prod.yaml"), 0, "nothing to prune");
    edit(environment, "staging.yaml", "name: pay,", "name: other,");
    edit(environment, "staging.yaml", "app: pay", "app: other");
    expect(environment, &format!("audit --all {STAGING}"), 0, "no longer exists");
    expect(environment, PRUNE, 0, "within the last recorded day");
    learn_days(environment, 0..2, "");
    expect(environment, PRUNE, 0, "no longer exists");
    assert_eq!(has_rule(environment), [false; 2]);
}

/// Each of `calls` is made every so many hours, for three days.
#[rstest]
#[case::one_pod(&[(1, "10.244.1.10,10.244.2.15,8080")], "no other call of its client")]
#[case::two_moments(&[(71, "10.244.2.15,10.20.0.9,5432"), (1, "10.244.2.16,192.0.2.1,443")], "nothing to prune")]
#[case::one_server(&[(1, "10.244.2.15,10.244.2.16,8443")], "nothing to prune")]
fn a_partial_recording_removes_nothing(#[case] calls: &[(usize, &str)], #[case] reason: &str) {
    let environment = &protected();
    let rows = calls.iter().flat_map(|(step, call)| {
        (48..120)
            .step_by(*step)
            .map(move |hour| format!("2026-10-0{}T{:02}:00:00Z,{call},TCP", hour / 24, hour % 24))
    });
    environment.write(
        "part.csv",
        format!("time,client,server,port,protocol\n{}\n", rows.collect::<Vec<_>>().join("\n")),
    );
    learn(environment, "part.csv");
    let run = expect(environment, &format!("{PRUNE} --unused-for 2d"), 0, reason);
    assert_eq!(run.stdout, "");
}

#[test]
fn a_rule_stays_for_a_renamed_workload() {
    let environment = &protected();
    learn_days(environment, 0..40, "");
    edit(environment, "staging.yaml", "name: pay,", "name: billing,");
    expect(environment, PRUNE, 0, "also allows another workload");
}
