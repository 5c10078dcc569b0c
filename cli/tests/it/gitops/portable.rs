//! Policies that are learned in staging and protect production.

use rstest::rstest;
use serde_json::json;

use super::{PROTECT, STAGING, edit, expect, protected};

const EXPORT: &str = "export --dir policies -A -f prod.yaml";
const NAMESPACES: &str = "--map-namespace shop-staging=shop-prod,pay-staging=pay-prod";
const LABELS: &str = "--map-label app.kubernetes.io/instance:shop-staging=shop-prod";

#[test]
fn what_does_not_fit_is_named() {
    let environment = &protected();
    expect(
        environment,
        "violations --dir policies --input-file prod.jsonl --cluster-state prod.yaml --exit-code",
        1,
        "no policy applied to any flow",
    );
    expect(environment, EXPORT, 0, "--map-namespace pay-staging=NEW");
    expect(environment, &format!("{EXPORT} {NAMESPACES}"), 1, LABELS);
    expect(environment, &format!("{EXPORT} {NAMESPACES} {LABELS}"), 0, "10.20.0.9/32 stays");
    expect(
        environment,
        "export --form native --dir policies --portable",
        0,
        "does not show the DNS of the target",
    );
    expect(
        environment,
        "export --form native --dir policies --map-label stagng=prod",
        0,
        "no exported policy has stagng",
    );
}

#[rstest]
fn mapped_policies_work_in_the_target(
    #[values("native", "wnp")] form: &str,
    #[values("calico-node", "cilium")] plugin: &str,
) {
    let environment = &protected();
    edit(environment, "prod.yaml", "k8s-app: kube-dns", "k8s-app: coredns");
    edit(environment, "prod.yaml", "calico-node", plugin);
    let export = environment.run_ok(&format!("{EXPORT} {NAMESPACES} {LABELS} --form {form}"));
    assert!(!export.contains("staging") && !export.contains("kube-dns"), "{export}");
    environment.write("export.yaml", export);
    for (client, server, code) in [
        ("web", "service/api:8080", 0),
        ("api", "pay-prod/service/pay:8443", 0),
        ("api", "172.17.0.2:443", 0),
        ("web", "kube-system/service/kube-dns:53", 0),
        ("api", "172.16.0.2:443", 1),
        ("web", "pay-prod/service/pay:8443", 1),
    ] {
        expect(
            environment,
            &format!(
                "check -f prod.yaml -f export.yaml -n shop-prod --from deploy/{client} --to {server}"
            ),
            code,
            "",
        );
    }
}

#[test]
#[ignore = "needs kubectl; `make test-all` runs it"]
fn portable_policies_survive_the_namespace_of_kustomize() {
    let environment = &protected();
    environment.run_ok(&format!(
        "export --form native --dir policies -n shop-staging {LABELS} --output-dir base"
    ));
    environment.write("prod/kustomization.yaml", "{namespace: shop-prod, resources: [../base]}");
    let kubectl = netenf_testkit::binary::peer_program("kubectl");
    environment.write(
        "moved.yaml",
        environment
            .run_command(&mut environment.command_with(&kubectl, &["kustomize", "prod"]), b"")
            .stdout,
    );
    for (port, code) in [(8080, 0), (8081, 1)] {
        expect(
            environment,
            &format!(
                "check -f prod.yaml -f moved.yaml -n shop-prod --from deploy/web --to deploy/api:{port}"
            ),
            code,
            "",
        );
    }
}

#[test]
fn the_preflight_runs_again_for_policies_that_protect() {
    let environment = &protected();
    let before = environment.files("policies");
    expect(environment, &format!("{PROTECT} --all -A {STAGING}"), 0, "nothing to change");
    edit(environment, "staging.yaml", "172.16.0.2", "172.17.0.2");
    expect(environment, &format!("{PROTECT} --all -A {STAGING} --dry-run"), 1, "172.17.0.2/32");
    assert_eq!(environment.files("policies"), before);
}

#[test]
fn a_derived_change_shows_its_other_end_and_its_default_deny() {
    let (environment, old) = (&protected(), protected());
    environment
        .run("derive -f staging-next.yaml --scope workload --accept uncovered --namespaces shop-staging,pay-staging --dir policies");
    expect(
        environment,
        &format!("diff -A --dir policies --base {}", old.path("policies").display()),
        1,
        "default-deny.networkpolicy.yaml is new",
    );
    expect(environment, "export -A --dir policies", 1, "allow c0144c215");
    let id = |name: &str| {
        environment.run_ok(&format!("get {name} --dir policies -o jsonpath={{..uncovered[0].id}}"))
    };
    expect(
        environment,
        &format!("allow {} --dir policies", id("deployment-web-egress")),
        0,
        "allow c0144c215 -n pay-staging --dir policies",
    );
}

/// The workloads of the shop as Helm prints them, without a namespace.
fn rendered(release: &str) -> String {
    let deployment = |name: &str| {
        let labels = json!({"app": name, "app.kubernetes.io/instance": release});
        let pod = json!({"containers": [{"name": name, "image": name}]});
        let template = json!({"metadata": {"labels": labels}, "spec": pod});
        let spec = json!({"selector": {"matchLabels": labels}, "template": template});
        json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": spec})
    };
    format!("{}\n---\n{}\n", deployment("web"), deployment("api"))
}

#[rstest]
#[case::same_release("shop-staging", 0, "namespace: shop-prod")]
#[case::other_release("live", 1, "add --map-label app.kubernetes.io/instance:shop-staging=live")]
fn manifests_without_a_namespace_are_checked_in_the_new_one(
    #[case] release: &str,
    #[case] code: i32,
    #[case] part: &str,
    #[values("-n shop-staging", "namespace/shop-staging")] selection: &str,
) {
    let environment = &protected();
    environment.write("rendered.yaml", rendered(release));

    let flags = "--map-namespace shop-staging=shop-prod -f rendered.yaml";
    expect(
        environment,
        &format!("export --form native --dir policies {selection} {flags}"),
        code,
        part,
    );
}
