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
    expect(
        environment,
        "promote --namespace-selector team=pay --dir policies",
        2,
        "needs the Namespaces",
    );
    expect(
        environment,
        &format!("promote --namespace-selector team=none {STAGING}"),
        1,
        "no namespace",
    );
    for verb in [PROTECT, "export", "demote"] {
        let run = expect(
            environment,
            &format!("{verb} --namespace-selector team=pay {STAGING}"),
            0,
            "deployment-pay-ingress",
        );
        assert!(!run.stdout.contains("deployment-web"), "{run}");
    }
}

#[test]
fn the_policies_that_pass_are_protected() {
    let environment = &learned();
    edit(environment, "staging.yaml", "172.16.0.2", "172.17.0.2");
    expect(
        environment,
        &format!("{PROTECT} --all -A {STAGING} --skip-failed"),
        1,
        "the check endpoints failed for 1 object: shop-staging/deployment-api-egress",
    );
    let names = environment.run_ok("get -A --state protect -o name --dir policies");
    assert!(names.lines().count() == 3 && !names.contains("api-egress"), "{names}");
}

#[test]
fn a_default_deny_closes_new_workloads_and_keeps_the_way_back() {
    let environment = &learned();
    let protect = format!("{PROTECT} -n shop-staging {STAGING}");
    expect(
        environment,
        &format!("{protect} deploy/web --default-deny"),
        1,
        "deployment-api-egress is not protected",
    );
    expect(environment, &format!("{protect} --all"), 0, "--default-deny");
    expect(environment, &format!("{protect} --all --default-deny"), 0, "new-workloads-ingress");
    expect(environment, &format!("audit {STAGING} --fail-on medium"), 0, "");
    environment.write("new.yaml", "{apiVersion: v1, kind: Pod, metadata: {name: new, namespace: shop-staging, labels: {app: new}}}");
    let check = |client: &str, code| {
        expect(
            environment,
            &format!(
                "check {STAGING} -f new.yaml -n shop-staging --from {client} --to 192.0.2.1:443"
            ),
            code,
            "",
        )
    };
    check("pod/new", 1);
    check("deploy/web", 1);
    environment.run_ok("demote deploy/web -n shop-staging --dir policies");
    check("deploy/web", 0);
    environment.run_ok("demote --suspend --all -A --dir policies");
    check("pod/new", 0);
}

#[test]
fn a_suspension_is_visible_until_it_ends() {
    let environment = &protected();
    let before = environment.files("policies");
    expect(environment, "demote --suspend --all -A --dir policies", 0, "promote --resume");
    expect(environment, "get -A --dir policies", 0, "suspended");
    expect(environment, "status --exit-code --dir policies", 1, "SUSPENDED");
    expect(environment, &format!("audit {STAGING} --fail-on high"), 1, "suspended");
    assert_eq!(expect(environment, "export --dir policies", 0, "suspended").stdout, "");
    expect(environment, "promote --resume --all -A --dir policies", 0, "resumed (protect)");
    assert_eq!(environment.files("policies"), before);
}
