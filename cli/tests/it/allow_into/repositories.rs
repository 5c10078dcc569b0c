//! Kustomizations and charts, with the real kubectl and Helm.

use netenf_testkit::binary::peer_program;
use rstest::rstest;

use super::{API, DENY_ALL, WEB_TO_API, shop};
use crate::environment::{Environment, Run};

fn render(environment: &Environment, line: &str) -> Run {
    run_with_renderers(environment, &format!("{line} {WEB_TO_API} --cluster-state state.yaml"))
}

pub(super) fn run_with_renderers(environment: &Environment, line: &str) -> Run {
    let programs = ["kubectl", "helm"].map(|name| peer_program(name).with_file_name(""));
    let mut command = environment.command(&line.split(' ').collect::<Vec<_>>());
    environment.run_command(command.env("PATH", std::env::join_paths(programs).unwrap()), b"")
}

/// A base without namespaces, and the overlays `prod` and `test`.
fn overlays(fields: &str) -> Environment {
    let environment = shop();
    environment.write("repo/.git/HEAD", "");
    for (name, text) in [("deny", DENY_ALL), ("api", API)] {
        environment.write(
            &format!("repo/base/policies/{name}.yaml"),
            text.replace("  namespace: shop\n", ""),
        );
    }
    environment.write(
        "repo/base/kustomization.yaml",
        "resources:\n- policies/deny.yaml\n- policies/api.yaml\n",
    );
    for name in ["prod", "test"] {
        let text =
            format!("namespace: shop\nnamePrefix: {name}-\nresources:\n- ../../base\n{fields}");
        environment.write(&format!("repo/overlays/{name}/kustomization.yaml"), text);
    }
    environment
}

#[rstest]
#[case::repository(
    "repo --environment prod",
    "overlays/prod/api-ingress.yaml overlays/prod/kustomization.yaml overlays/prod/web-egress.yaml"
)]
#[case::base(
    "repo/base -n shop",
    "base/kustomization.yaml base/policies/api.yaml base/policies/web-egress.yaml"
)]
#[case::overlay(
    "repo/overlays/prod",
    "overlays/prod/api-ingress.yaml overlays/prod/kustomization.yaml overlays/prod/web-egress.yaml"
)]
#[ignore = "needs kubectl and Helm; `make test-all` runs it"]
fn only_files_of_the_path_and_the_environment_change(#[case] path: &str, #[case] expected: &str) {
    let environment = overlays("");
    let (before, run) =
        (environment.files("repo"), render(&environment, &format!("allow --into {path}")));
    let changed =
        environment.files("repo").into_iter().filter(|(name, text)| before.get(name) != Some(text));
    assert_eq!(changed.map(|(name, _)| name).collect::<Vec<_>>().join(" "), expected, "{run}");
    assert_eq!(
        render(&environment, "check -k repo/overlays/test").code == 0,
        expected.contains("base")
    );
    assert_eq!(render(&environment, "check -k repo/overlays/prod").code, 0);
}

#[test]
#[ignore = "needs kubectl and Helm; `make test-all` runs it"]
fn a_change_that_a_kustomization_undoes_is_not_written() {
    let patch = "{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: api}, spec: {ingress: [{ports: [{port: 1}]}]}}";
    let environment = overlays("patches:\n- path: patch.yaml\n  target: {kind: NetworkPolicy}\n");
    for name in ["prod", "test"] {
        environment.write(&format!("repo/overlays/{name}/patch.yaml"), format!("---\n{patch}"));
    }
    let (before, run) =
        (environment.files("repo"), render(&environment, "allow --into repo --environment prod"));
    assert!(
        run.code == 1
            && run.stdout.contains("has no effect")
            && environment.files("repo") == before,
        "{run}"
    );
}

#[test]
#[ignore = "needs kubectl and Helm; `make test-all` runs it"]
fn a_kustomization_that_fails_is_not_taken_to_allow_everything() {
    let run = render(&overlays("- missing.yaml\n"), "allow --into repo --environment prod");
    assert!(run.code == 3 && run.stderr.contains("missing.yaml") && run.stdout.is_empty(), "{run}");
}

#[rstest]
#[ignore = "needs kubectl and Helm; `make test-all` runs it"]
fn for_a_template_the_rule_and_the_place_are_printed(
    #[values("chart", "chart/templates/api.yaml")] path: &str,
) {
    let environment = shop();
    environment.write("state.yaml", format!("{}---\n{API}", environment.read("state.yaml")));
    environment.write("chart/Chart.yaml", "apiVersion: v2\nname: shop\nversion: 1.0.0\n");
    environment.write(
        "chart/templates/api.yaml",
        API.replace("8080", "{{ .Values.port | default 8080 }}"),
    );
    let (before, run) =
        (environment.files("chart"), render(&environment, &format!("allow --into {path}")));
    assert!(run.code == 1 && environment.files("chart") == before, "{run}");
    assert!(
        ["chart/templates/api.yaml", "a Helm template", "app: web"]
            .iter()
            .all(|part| run.stdout.contains(part)),
        "{run}"
    );
}

#[test]
#[ignore = "needs kubectl and Helm; `make test-all` runs it"]
fn common_labels_do_not_reach_a_peer_in_another_namespace() {
    let environment = shop();
    let web = super::deployment("shop", "web", "app: web");
    environment.write("repo/all.yaml", format!("{DENY_ALL}{web}"));
    environment
        .write("repo/kustomization.yaml", "commonLabels: {team: shop}\nresources:\n- all.yaml\n");
    let connection =
        "--from shop/deploy/web --to monitoring/deploy/prometheus:9090 --cluster-state state.yaml";
    for line in ["allow --into repo", "check -k repo"] {
        let run = run_with_renderers(&environment, &format!("{line} {connection}"));
        assert_eq!(run.code, 0, "{run}");
    }
}
