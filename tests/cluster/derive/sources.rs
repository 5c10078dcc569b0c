//! `derive` from what runs in a cluster, and from the output of the real kubectl and Helm.

use std::fs;
use std::process::Command;

use netenf_testkit::binary::{peer_program, workspace_program};
use serde_json::json;
use tempfile::TempDir;

use super::Shop;
use crate::admin;

/// A name that a shell would split and expand.
const FOLDER: &str = "my app; $(false)";

/// The exit code, standard output and standard error.
fn run(mut command: Command) -> (i32, String, String) {
    let output = command.output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    (output.status.code().unwrap(), text(output.stdout), text(output.stderr))
}

/// Runs `derive` in `folder`, with the renderers on its path.
fn derive(folder: &TempDir, arguments: &[&str]) -> (i32, String, String) {
    let programs = ["kubectl", "helm"].map(|name| peer_program(name).with_file_name(""));
    let mut command = Command::new(workspace_program("kubectl-netenf"));
    command
        .env_clear()
        .env("HOME", folder.path())
        .env("PATH", std::env::join_paths(programs).unwrap());
    command
        .current_dir(folder)
        .args(["derive", "--enforcer=calico", "--scope=workload", "--form=native"])
        .args(arguments);
    run(command)
}

fn write(folder: &TempDir, name: &str, text: &str) {
    let path = folder.path().join(FOLDER).join(name);
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, text).unwrap();
}

/// A folder with the shop in `file`, and the policies for it.
fn shop_in(file: &str) -> (TempDir, String) {
    let folder = TempDir::new().unwrap();
    write(&folder, file, &include_str!("shop.yaml").replace("NAMESPACE", "prod"));
    let (code, policies, _) = derive(&folder, &["-n=prod", "-f", &format!("{FOLDER}/{file}")]);
    assert!(code == 0 && policies.contains("deployment-db-ingress"));
    (folder, policies)
}

#[test]
fn an_overlay_is_rendered_by_kubectl() {
    let (folder, expected) = shop_in("base/shop.yaml");
    write(&folder, "base/kustomization.yaml", "resources: [shop.yaml]");
    write(&folder, "prod/kustomization.yaml", "namespace: prod\nresources: [../base]");
    let overlay = format!("{FOLDER}/prod");
    let (code, policies, messages) = derive(&folder, &["-k", &overlay]);
    assert_eq!((code, policies), (0, expected), "{messages}");

    write(&folder, "prod/kustomization.yaml", "resources: [../gone]");
    let (code, policies, messages) = derive(&folder, &["-k", &overlay, "--dir=policies"]);
    assert_eq!((code, &*policies, folder.path().join("policies").exists()), (3, "", false));
    assert!(messages.starts_with("kubectl: error: accumulating resources"), "{messages}");
}

#[test]
fn a_chart_is_rendered_by_helm_with_its_values() {
    let (folder, expected) = shop_in("templates/shop.yaml");
    let template = include_str!("shop.yaml")
        .replace("NAMESPACE", "{{ .Release.Namespace }}")
        .replace("@db/", "@{{ required \"name the host\" .Values.host }}/")
        .replace("port: 5432", "port: {{ .Values.port }} ");
    write(&folder, "templates/shop.yaml", &template);
    write(&folder, "Chart.yaml", "{apiVersion: v2, name: shop, version: 1.0.0}");
    write(&folder, "prod.yaml", "port: 5432");
    let chart = [
        "-n=prod",
        "--chart",
        FOLDER,
        "--release=shop",
        "--values",
        &format!("{FOLDER}/prod.yaml"),
    ];
    let (code, policies, messages) = derive(&folder, &[&chart[..], &["--set=host=db"]].concat());
    assert_eq!((code, policies), (0, expected), "{messages}");

    let (code, policies, messages) = derive(&folder, &chart);
    assert_eq!((code, &*policies), (3, ""));
    assert!(messages.starts_with("helm: ") && messages.contains("name the host"), "{messages}");
}

#[test]
fn running_workloads_give_the_policies_of_their_manifests() {
    let shop = Shop::new(admin(), "derive-running");
    let running = |flags: &str| {
        run(admin().plugin(&format!(
            "derive --enforcer calico --scope workload -n {}{flags}",
            shop.namespace
        )))
    };
    shop.kubectl.apply(
        &json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": shop.namespace}}),
    );
    let (code, _, messages) = running("");
    assert!(code == 1 && messages.contains("no workload runs in derive-running"), "{messages}");

    shop.kubectl.run(&format!("apply -f {}", shop.file.path().display()));
    let (_, expected, _) =
        run(shop.command("derive --enforcer calico --scope workload --from-cluster"));
    let (code, policies, messages) = running(" --read-secrets");
    assert_eq!((code, policies), (0, expected), "{messages}");

    let (code, _, messages) = running("");
    assert_eq!(code, 1, "{messages}");
    assert!(messages.contains("add --read-secrets"), "{messages}");
    let (_, explained, _) = running(" --explain");
    assert!(explained.contains("no client found for 5432/TCP"), "{explained}");
    assert!(!running(" --explain --read-secrets").1.contains("example-password"));
}

#[test]
fn apply_replaces_no_generated_password_without_consent() {
    let folder = TempDir::new().unwrap();
    write(&folder, "Chart.yaml", "{apiVersion: v2, name: shop, version: 1.0.0}");
    let template = "\
apiVersion: v1
kind: Namespace
metadata: {name: apply-chart}
---
apiVersion: v1
kind: Secret
metadata: {name: db}
stringData:
  password: {{ .Values.password | default (randAlpha 20) }}
";
    write(&folder, "templates/all.yaml", template);
    let apply = |flags: &str| {
        let words = "apply --enforcer calico --settle 0s";
        let mut command = admin().plugin(&format!("{words} -n apply-chart --release shop{flags}"));
        command.env("PATH", peer_program("helm").with_file_name(""));
        command.arg("--chart").arg(folder.path().join(FOLDER));
        let (code, _, messages) = run(command);
        let get = ["get", "-n=apply-chart", "secret/db", "-o=jsonpath={.data.password}"];
        (code, admin().kubectl(&get).unwrap(), messages)
    };
    let (code, first, messages) = apply("");
    assert_eq!(code, 0, "{messages}");
    let (code, kept, messages) = apply("");
    assert_eq!((code, &kept), (1, &first), "{messages}");
    assert!(messages.contains("apply-chart/secret/db; give the present ones"), "{messages}");
    let (code, new, messages) = apply(" --accept secrets");
    assert!(code == 0 && new != first, "{messages}");
    let (code, given, messages) = apply(" --set password=abc");
    assert_eq!((code, &*given), (0, "YWJj"), "{messages}");
}
