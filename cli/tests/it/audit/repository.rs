//! `audit -f .` on repositories as they are kept. `rendering` has those that need kubectl and Helm.

use rstest::rstest;
use serde_json::Value;

use crate::environment::{Environment, Run};

mod installers;
mod remote_charts;
mod rendering;
mod unusual_files;

pub(super) use rendering::{render, render_report};

const WEB: &str = "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {containers: [{name: main}]}}}}";

const DENY: &str = "{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: deny}, spec: {podSelector: {}}}";

/// Its rule has a high finding, in line 7.
const OPEN: &str = "apiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\nmetadata: {name: open}\nspec:\n  podSelector: {}\n  ingress:\n  - {}\n";

/// The folder `repo` with a file for each line `PATH TEXT`, in which capital words stand for objects.
fn repository(files: &str) -> Environment {
    let environment = Environment::new();
    let head = |version: &str, kind: &str| format!("apiVersion: {version}, kind: {kind}");
    let words = [
        ("WEB", WEB.to_owned()),
        ("DENY", DENY.to_owned()),
        ("OPEN", OPEN.to_owned()),
        ("FLUX", head("kustomize.toolkit.fluxcd.io/v1", "Kustomization")),
        ("RELEASE", head("helm.toolkit.fluxcd.io/v2", "HelmRelease")),
        ("ARGO", head("argoproj.io/v1alpha1", "Application")),
    ];
    for (path, text) in files.lines().filter_map(|line| line.trim().split_once(' ')) {
        let text =
            words.iter().fold(text.to_owned(), |text, (word, object)| text.replace(word, object));
        environment.write(
            &format!("repo/{path}"),
            format!("---\n{text}\n").replacen("---\napiV", "apiV", 1),
        );
    }
    environment
}

/// The exit code, and each namespace with its environment and how many of its workloads are protected.
pub(super) fn summary(run: &Run) -> String {
    let audit: Value = serde_json::from_str(&run.stdout).unwrap_or_default();
    let namespaces = audit["namespaces"].as_array().into_iter().flatten().map(|namespace| {
        let environment =
            namespace["environment"].as_str().map_or_default(|name| format!("{name}:"));
        format!(
            "{environment}{} {}/{}",
            namespace["name"].as_str().unwrap(),
            namespace["ingress"]["protected"],
            namespace["workloads"]
        )
    });
    [run.code.to_string()].into_iter().chain(namespaces).collect::<Vec<_>>().join(", ")
}

#[rstest]
#[case("kustomize-namespace", "2", "kubectl netenf audit -f . --render")]
#[case("chart-folder", "2", "kubectl netenf audit -f . --render")]
#[case("kustomize-unlisted", "0, bank 0/1", "1 file that no kustomization lists: ./deny.yaml")]
#[case("values-file", "0, shop 1/3", "1 file without Kubernetes objects: ./values.yaml")]
#[case("variable-cidr", "3, shop 0/1", "shop/game has a variable")]
fn reported_cases_have_the_right_result(
    #[case] name: &str,
    #[case] expected: &str,
    #[case] text: &str,
) {
    let environment = Environment::new();
    let mut command = environment.command(&["audit", "-f", ".", "--fail-on=medium", "-o=json"]);
    let run = environment
        .run_command(command.current_dir(netenf_testkit::testdata(&format!("audit/{name}"))), b"");
    assert_eq!(summary(&run), expected, "{run}");
    assert!(run.to_string().contains(text), "{run}");
}

#[rstest]
#[case::folders("apps/web.yaml WEB\n policies/deny.yaml DENY", "", "0, default 1/1")]
#[case::copies(
    "eu/apps/web.yaml WEB\n eu/deny.yaml DENY\n us/web.yaml WEB",
    "",
    "0, eu:default 1/1, us:default 0/1"
)]
#[case::chosen(
    "eu/web.yaml WEB\n eu/deny.yaml DENY\n us/web.yaml WEB",
    "--environment us",
    "0, default 0/1"
)]
#[case::unknown("eu/web.yaml WEB\n us/web.yaml WEB", "--environment asia", "2")]
#[case::other_files(
    "web.yaml WEB\n package.json {\"kind\": 1}\n list.yml [a, b]\n odd.yaml a: {{ b",
    "",
    "0, default 0/1"
)]
#[case::damaged("web.yaml WEB\n deny.yaml {kind: NetworkPolicy, spec: [", "", "3, default 0/1")]
#[case::without_kind(
    "web.yaml WEB\n deny.yaml {apiVersion: networking.k8s.io/v1, metadata: {name: a}}",
    "",
    "3, default 0/1"
)]
#[case::by_name("web.yaml WEB\n a/old/deny.yaml DENY", "--exclude old/", "0, default 0/1")]
#[case::by_path(
    "web.yaml WEB\n a/old/deny.yaml DENY",
    "--exclude ./repo/a/**/*.yaml",
    "0, default 0/1"
)]
#[case::not_included(
    "kustomization.yaml resources: [web.yaml]\n web.yaml WEB\n p/kustomization.yaml resources: [d.yaml]\n p/d.yaml DENY",
    "",
    "0, default:default 0/1"
)]
#[case::remote(
    "kustomization.yaml resources: [web.yaml, 'https://example.invalid/a']\n web.yaml WEB",
    "",
    "0, default 0/1"
)]
#[case::missing(
    "a/kustomization.yaml resources: [gone.yaml]\n b/web.yaml WEB",
    "",
    "3, default 0/1"
)]
#[case::outside(
    "a/kustomization.yaml resources: [../../state.yaml]\n b/web.yaml WEB",
    "",
    "3, default 0/1"
)]
#[case::in_a_loop(
    "a/kustomization.yaml resources: [../b]\n b/kustomization.yaml resources: [../a]",
    "",
    "3"
)]
#[case::argo(
    "a.yaml {ARGO, metadata: {name: a}, spec: {source: {path: a}, destination: {namespace: shop}}}
     b.yaml {ARGO, metadata: {name: b}, spec: {source: {path: b, directory: {recurse: true}}, destination: {namespace: bank}}}
     a/web.yaml WEB\n a/deny.yaml DENY\n b/deep/web.yaml WEB",
    "", "0, bank 0/1, shop 1/1"
)]
#[case::application_set(
    "set.yaml {ARGOSet, metadata: {name: all}, spec: {generators: [{matrix: {generators: [{list: {elements: [{to: eu}, {to: us}]}}, {git: {directories: [{path: 'apps/*'}]}}]}}], template: {metadata: {name: '{{path.basename}}'}, spec: {source: {path: '{{ .path.path }}'}, destination: {name: '{{to}}', namespace: '{{path[1]}}'}}}}}
     apps/shop/web.yaml WEB\n apps/shop/deny.yaml DENY\n apps/bank/web.yaml WEB",
    "", "0, eu:bank 0/1, eu:shop 1/1, us:bank 0/1, us:shop 1/1"
)]
#[case::flux(
    "clusters/eu/flux/kustomization.yaml resources: [sync.yaml]
     clusters/eu/flux/sync.yaml {FLUX, metadata: {name: flux}, spec: {path: ./clusters/eu}}
     clusters/eu/apps.yaml {FLUX, metadata: {name: apps}, spec: {path: ./apps}}
     clusters/eu/policies.yaml {FLUX, metadata: {name: policies}, spec: {path: ./policies}}
     clusters/us/apps.yaml {FLUX, metadata: {name: apps}, spec: {path: ./apps}}
     apps/web.yaml WEB\n policies/deny.yaml DENY\n unused/deny.yaml DENY",
    "",
    "0, eu:default 1/1, us:default 0/1"
)]
#[case::loose_environments("prod/web.yaml WEB\n staging/deny.yaml DENY", "", "0, prod:default 0/1")]
#[case::loose_example("web.yaml WEB\n examples/deny.yaml DENY", "", "0, default:default 0/1")]
#[case::synonyms(
    "a/prod/kustomization.yaml resources: [web.yaml]\n a/prod/web.yaml WEB\n p/production/deny.yaml DENY",
    "",
    "0, default 1/1"
)]
#[case::not_the_only_one(
    "dev/kustomization.yaml resources: [web.yaml]\n dev/web.yaml WEB",
    "--environment prod",
    "2"
)]
#[case::inherited(
    "prod/kustomization.yaml resources: [web.yaml]\n prod/web.yaml WEB
     staging/kustomization.yaml resources: [../prod, deny.yaml]\n staging/deny.yaml DENY",
    "",
    "0, prod:default 0/1, staging:default 1/1"
)]
#[case::other_cluster(
    "a.yaml {FLUX, metadata: {name: a}, spec: {path: apps, kubeConfig: {secretRef: {name: far}}}}
     b.yaml {FLUX, metadata: {name: b}, spec: {path: hub}}\n apps/web.yaml WEB\n hub/deny.yaml DENY",
    "", "0, far:default 0/1"
)]
fn only_what_is_deployed_together_is_judged_together(
    #[case] files: &str,
    #[case] flags: &str,
    #[case] expected: &str,
) {
    let run = repository(files).run(&format!("audit -f repo --fail-on medium -o json {flags}"));
    assert_eq!(summary(&run), expected, "{run}");
}

#[test]
fn a_finding_is_new_in_the_environment_that_lacked_it() {
    let environment = repository(
        "old/eu/web.yaml WEB\n old/eu/open.yaml OPEN\n old/us/web.yaml WEB
         new/eu/web.yaml WEB\n new/eu/open.yaml OPEN\n new/us/web.yaml WEB\n new/us/open.yaml OPEN",
    );
    let run = environment.run("audit -f repo/new --base repo/old --fail-on high");
    assert!(
        run.code == 1
            && run.stdout.contains("spec.ingress[0] in us\n")
            && run.stdout.contains("1 new finding"),
        "{run}"
    );
}

#[test]
fn other_commands_need_one_environment() {
    let environment = repository(
        "base/kustomization.yaml resources: [web.yaml]\n base/web.yaml WEB\n dev/kustomization.yaml resources: [../base]
         prod/kustomization.yaml resources: [../base, deny.yaml]\n prod/deny.yaml DENY",
    );
    let check = |flag| {
        environment
            .run(&format!("check -f repo --from 192.0.2.1 --to default/deployment/web:80 {flag}"))
            .code
    };
    assert_eq!(["", "--environment=dev", "--environment=prod"].map(check), [2, 0, 1]);
}

#[rstest]
#[case::renamed(
    "old/eu/web.yaml WEB\n old/eu/open.yaml OPEN\n old/us/web.yaml WEB
     new/eu/web.yaml WEB\n new/eu/open.yaml OPEN\n new/usa/web.yaml WEB\n new/usa/open.yaml OPEN",
    "audit -f repo/new --base repo/old",
    "1 new finding"
)]
#[case::deleted(
    "old/web.yaml WEB\n old/deny.yaml DENY\n new/web.yaml WEB",
    "audit -f repo/new --base repo/old",
    "opens the ingress of default/deployment/web"
)]
#[case::not_deployed(
    "a.yaml {ARGO, metadata: {name: a}, spec: {source: {path: a}}}\n a/web.yaml WEB\n p/deny.yaml DENY",
    "audit -f repo",
    "the effect of the policies in repo/p"
)]
#[case::derived(
    "a.yaml {FLUX, metadata: {name: a}, spec: {path: a}}\n a/web.yaml WEB",
    "derive -f repo --render --enforcer calico",
    "name: application-"
)]
fn the_output_has_what_matters(#[case] files: &str, #[case] command: &str, #[case] text: &str) {
    let output = repository(files).run_ok(command);
    assert!(output.contains(text), "{output}");
}
