//! Promotions of many namespaces, and the way back.

use super::{PROTECT, STAGING, edit, expect, learned, protected};

#[test]
fn namespaces_are_selected_by_their_labels() {
    let environment = &learned();
    edit(
        environment,
        "staging.yaml",
        "{name: pay-staging}",
        "{name: pay-staging, labels: {team: pay}}",
    );
    environment.forget_objects("policies");
    expect(environment, "promote namespaces -l team=pay --dir policies", 2, "needs the Namespaces");
    expect(
        environment,
        &format!("promote namespaces -l team=none {STAGING}"),
        1,
        "no selected namespace",
    );
    for verb in ["promote --scope workload", PROTECT, "demote"] {
        let command = format!("{verb} namespaces -l team=pay {STAGING}");
        let run = expect(environment, &command, 0, "namespace/pay-staging");
        assert!(!run.stdout.contains("namespace/shop-staging"), "{run}");
    }
}

#[test]
fn all_policies_wait_for_one_that_fails() {
    let environment = &learned();
    edit(environment, "staging.yaml", "172.16.0.2", "172.17.0.2");
    let before = environment.files("policies");

    let run = expect(environment, &format!("{PROTECT} --all -A {STAGING}"), 1, "(endpoints)");
    assert_eq!(run.stdout, "");
    assert_eq!(environment.files("policies"), before);
}

#[test]
fn a_suspension_is_visible_until_it_ends() {
    let environment = &protected();
    let before = environment.files("policies");
    expect(environment, "demote --suspend --all -A --dir policies", 0, "promote --resume");
    expect(environment, "get -A --dir policies", 0, "suspended");
    expect(environment, "status --exit-code --dir policies", 1, "SUSPENDED");
    expect(environment, &format!("audit {STAGING} --fail-on high"), 1, "suspended");
    assert_eq!(
        expect(environment, "export --form native --dir policies", 0, "suspended").stdout,
        ""
    );
    expect(environment, "promote --resume --all -A --dir policies", 0, "resumed (protect)");
    assert_eq!(environment.files("policies"), before);
}
