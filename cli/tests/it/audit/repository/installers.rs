//! A chart gets the inputs that Flux and Argo CD give it, or its verdicts are unknown.

use netenf_testkit::binary::peer_program;
use rstest::rstest;

use super::{WEB, repository};
use crate::environment::{Environment, Run};

const CHART: &str = "chart/Chart.yaml {apiVersion: v2, name: shop, version: 1.0.0}
    chart/values.yaml preset: true\n chart/templates/web.yaml WEB
    chart/templates/deny.yaml {{ if CONDITION }}{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: web}, spec: {podSelector: {matchLabels: {app: web} } } }{{ end }}\n";

const FROM: &str = "valuesFrom: [{kind: ConfigMap, name: v}]";
const SECRET: &str = "valuesFrom: [{kind: Secret, name: v}]";
const MAP: &str =
    "{apiVersion: v1, kind: ConfigMap, metadata: {name: v}, data: {values.yaml: 'deny: true'}}";
const CILIUM: &str = r#".Capabilities.APIVersions.Has "cilium.io/v2/CiliumNetworkPolicy""#;
const CALL: &str = "--from default/deployment/job --to default/deployment/web:80";

fn flux(fields: &str) -> String {
    format!(
        "apps/r.yaml {{RELEASE, metadata: {{name: r}}, spec: {{chart: {{spec: {{chart: ./chart}}}}, {fields}}}}}\n"
    )
}

fn argo(fields: &str) -> String {
    format!(
        "apps/r.yaml {{ARGO, metadata: {{name: r}}, spec: {{source: {{path: chart, helm: {{{fields}}}}}}}}}\n"
    )
}

/// A client, and a chart that isolates its server under a condition.
fn shop(condition: &str, files: &str) -> Environment {
    let (chart, client) = (CHART.replace("CONDITION", condition), WEB.replace("web", "job"));
    repository(&format!("{chart}apps/job.yaml {client}\n{}", files.replace("MAP", MAP)))
}

fn run(environment: &Environment, words: &str) -> Run {
    let programs = ["kubectl", "helm"].map(|name| peer_program(name).with_file_name(""));
    let mut command = environment.command(&words.split(' ').collect::<Vec<_>>());
    environment.run_command(command.env("PATH", std::env::join_paths(programs).unwrap()), b"")
}

#[track_caller]
fn assert_verdict(environment: &Environment, verdict: &str) {
    let run = run(environment, &format!("check -f repo --render {CALL}"));
    assert!(run.stdout.starts_with(verdict), "{run}");
}

#[rstest]
#[case::beside(flux(FROM) + "apps/v.yaml MAP", "denied")]
#[case::own_values_win(flux(&format!("{FROM}, values: {{deny: false}}")) + "apps/v.yaml MAP", "allowed")]
#[case::generated(flux(FROM) + "apps/values.yaml deny: true
    apps/kustomization.yaml {resources: [r.yaml, job.yaml], configurations: [c.yaml], configMapGenerator: [{name: v, files: [values.yaml]}]}
    apps/c.yaml nameReference: [{kind: ConfigMap, version: v1, fieldSpecs: [{kind: HelmRelease, path: spec/valuesFrom/name}]}]", "denied")]
#[case::other_part(flux(FROM) + "c/v.yaml MAP\n apps/c.yaml {FLUX, metadata: {name: c}, spec: {path: c}}", "denied")]
#[case::other_namespace(flux(FROM) + "apps/v.yaml " + &MAP.replace("v}", "v, namespace: x}"), "unknown")]
#[case::secret(flux(SECRET), "unknown")]
#[case::post_renderer(flux("values: {deny: true}, postRenderers: [{}]"), "unknown")]
#[case::variable(flux("values: {enabled: '${ON}'}"), "unknown")]
#[case::pattern(argo("valueFiles: ['v/*.yaml'], ignoreMissingValueFiles: true"), "unknown")]
#[case::plugin(argo("").replace("helm", "plugin"), "unknown")]
#[case::missing_dependency(flux("") + "chart/requirements.yaml dependencies: [{name: db, version: 1.0.0, repository: 'oci://charts.invalid'}]", "unknown")]
#[case::chart_by_reference(flux("values: {deny: true}").replace("chart: {spec: {chart: ./chart}}", "chartRef: {kind: HelmChart, name: c}")
    + "apps/c.yaml {apiVersion: source.toolkit.fluxcd.io/v1, kind: HelmChart, metadata: {name: c}, spec: {chart: ./chart}}", "denied")]
#[case::comma(argo(r"parameters: [{name: a, value: 'a\,deny=true,deny=true'}]"), "allowed")]
#[case::text(argo("parameters: [{name: deny, value: 'false', forceString: true}]"), "denied")]
#[ignore = "needs kubectl and Helm; `make test-all` runs it"]
fn values_are_those_of_the_installer(#[case] files: String, #[case] verdict: &str) {
    assert_verdict(&shop(".Values.deny", &files), verdict);
}

#[rstest]
#[case::built_in(
    r#".Capabilities.APIVersions.Has "networking.k8s.io/v1/NetworkPolicy""#,
    flux(""),
    "denied"
)]
#[case::other_api(r#".Capabilities.APIVersions.Has "example.test/v1""#, flux(""), "unknown")]
#[case::removed_api(
    r#".Capabilities.APIVersions.Has "policy/v1beta1/PodSecurityPolicy""#,
    flux(""),
    "allowed"
)]
#[case::lookup(r#"lookup "v1" "Namespace" "" "shop""#, flux(""), "unknown")]
#[case::upgrade(".Release.IsUpgrade", flux(""), "unknown")]
#[case::not_shown(CILIUM, flux(""), "unknown")]
#[case::used(CILIUM, flux("") + "apps/n.yaml {apiVersion: cilium.io/v2, kind: CiliumNodeConfig, metadata: {name: n}}", "denied")]
#[case::named(CILIUM, argo("apiVersions: [cilium.io/v2/CiliumNetworkPolicy]"), "denied")]
#[case::no_list(CILIUM, argo("apiVersions: ['a,cilium.io/v2/CiliumNetworkPolicy']"), "allowed")]
#[case::monitor(
    r#".Capabilities.APIVersions.Has "monitoring.coreos.com/v1""#,
    flux("values: {serviceMonitor: {enabled: true}}"),
    "denied"
)]
#[case::version(
    r#"eq .Capabilities.KubeVersion.Minor "21""#,
    argo("kubeVersion: 1.21.0"),
    "denied"
)]
#[case::list("eq (len .Values.a) 2", argo("parameters: [{name: a, value: '{a,b}'}]"), "denied")]
#[case::no_defaults(".Values.preset", flux("").replace("./chart", "./chart, valuesFiles: [v.yaml]") + "v.yaml a: b", "allowed")]
#[case::long_name("eq (len .Release.Name) 53", flux("").replace("name: r", &format!("name: {}", "r".repeat(60))), "denied")]
#[ignore = "needs kubectl and Helm; `make test-all` runs it"]
fn templates_see_what_the_installer_shows(
    #[case] condition: &str,
    #[case] files: String,
    #[case] verdict: &str,
) {
    assert_verdict(&shop(condition, &files), verdict);
}

#[test]
#[ignore = "needs kubectl and Helm; `make test-all` runs it"]
fn an_application_installs_the_chart_at_the_top() {
    let chart = CHART.replace("CONDITION", ".Values.deny").replace("chart/", "");
    let application = argo("values: 'deny: true'").replace("path: chart", "path: .");
    let client = WEB.replace("web", "job");
    assert_verdict(&repository(&format!("{chart}{application}apps/job.yaml {client}")), "denied");
}

#[rstest]
#[case("check -f repo --expect e.yaml", 1, "4 failed")]
#[case("check -f repo --expect e.yaml -o json", 1, "\"Release default/r\"")]
#[case("check -f repo --expect e.yaml -o junit", 1, "Secret v")]
#[case("audit -f repo", 0, "2 unknown")]
#[case("audit -f repo -o json", 0, "unknown: the verdicts for Release default/r")]
#[case("allow --into repo CALL", 3, "Secret v")]
#[ignore = "needs kubectl and Helm; `make test-all` runs it"]
fn every_output_says_unknown(#[case] words: &str, #[case] code: i32, #[case] text: &str) {
    let isolated = super::DENY.replace("{}", "{matchLabels: {app: job}}");
    let environment = shop(".Values.deny", &format!("{}apps/d.yaml {isolated}", flux(SECRET)));
    environment.write("e.yaml", "allow: [{from: deploy/job, to: 'deploy/web:80'}]\n\
        deny: [{from: deploy/job, to: deploy/web}, {from: deploy/web, to: deploy/job}, {from: world, to: deploy/job}]");
    let run = run(&environment, &format!("{} --render -n default", words.replace("CALL", CALL)));
    assert!(run.code == code && run.to_string().contains(text), "{run}");
    assert!(!run.stdout.contains("allowed already"), "{run}");
}

#[test]
#[ignore = "needs kubectl and Helm; `make test-all` runs it"]
fn a_policy_beside_an_uncertain_release_still_gets_its_rule() {
    let environment = shop(".Values.deny", &(flux(SECRET) + "apps/d.yaml DENY"));
    let run = run(&environment, &format!("allow --into repo {CALL}"));
    assert!(
        run.code == 3 && run.stdout.contains("+++ ") && run.stdout.contains("unknown: "),
        "{run}"
    );
}

#[test]
#[ignore = "needs kubectl and Helm; `make test-all` runs it"]
fn a_changed_policy_of_an_uncertain_release_is_not_judged() {
    let [old, new] =
        ["values: {deny: true}", SECRET].map(|fields| shop(".Values.deny", &flux(fields)));
    let run = super::render(&new, &["-f=repo", "--base", old.path("repo").to_str().unwrap()]);
    assert!(
        run.stdout.contains("it depends on Release") && !run.stdout.contains("allowed"),
        "{run}"
    );
}

/// Two isolated workloads, and a chart with a third one that opens the pods of `selector` under a condition.
fn bystanders(condition: &str, selector: &str, fields: &str) -> Environment {
    let (own, client) = (WEB.replace("web", "own"), WEB.replace("web", "job"));
    let chart = CHART
        .replace("CONDITION", condition)
        .replace("WEB", &own)
        .replace("{matchLabels: {app: web} }", &format!("{selector}, ingress: [{{}}]"));
    repository(&format!(
        "{chart}{}apps/job.yaml {client}\napps/web.yaml WEB\napps/d.yaml DENY",
        flux(fields)
    ))
}

#[rstest]
#[case::api(CILIUM, "{}", "unknown")]
#[case::api_for_its_own_pods(CILIUM, "{matchLabels: {app: own} }", "denied")]
#[case::recent_version(
    r#"semverCompare ">=1.31-0" .Capabilities.KubeVersion.Version"#,
    "{}",
    "unknown"
)]
#[case::ancient_version(
    r#"semverCompare ">=1.19-0" .Capabilities.KubeVersion.Version"#,
    "{}",
    "allowed"
)]
#[ignore = "needs kubectl and Helm; `make test-all` runs it"]
fn the_subjects_of_a_policy_for_some_clusters_are_unknown(
    #[case] condition: &str,
    #[case] selector: &str,
    #[case] verdict: &str,
) {
    let environment = bystanders(condition, selector, "");
    assert_verdict(&environment, verdict);
    let run = run(
        &environment,
        &format!(
            "check -f repo/apps/job.yaml -f repo/apps/web.yaml -f repo/apps/d.yaml --chart repo/chart --release r {CALL}"
        ),
    );
    assert!(run.stdout.starts_with(verdict), "{run}");
}

#[rstest]
#[case::turned_off(".Values.open", SECRET, "unknown")]
#[case::rendered(".Values.preset", SECRET, "denied")]
#[case::values_are_known(".Values.open", "postRenderers: [{}]", "denied")]
#[ignore = "needs kubectl and Helm; `make test-all` runs it"]
fn unread_values_may_turn_on_a_policy_for_the_namespace(
    #[case] condition: &str,
    #[case] fields: &str,
    #[case] verdict: &str,
) {
    let environment = bystanders(condition, "{matchLabels: {app: own} }", fields);
    assert_verdict(&environment, verdict);

    // The same templates in a packed dependency.
    let mut helm = std::process::Command::new(peer_program("helm"));
    helm.args(["package", ".", "-d", "charts"]).current_dir(environment.path("repo/chart"));
    assert!(helm.output().unwrap().status.success());
    std::fs::remove_dir_all(environment.path("repo/chart/templates")).unwrap();
    assert_verdict(&environment, verdict);
}

#[rstest]
fn the_copy_of_a_policy_for_a_hook_does_not_count(#[values("-f", "--cluster-state")] flag: &str) {
    for (annotation, verdict) in
        [(netenf_api::metadata::COPY_OF_ANNOTATION, "allowed"), ("other", "denied")]
    {
        let policy = "{apiVersion: networkenforcer.kubewarden.io/v1alpha1, kind: WorkloadNetworkPolicy, metadata: {name: web-hook, namespace: default, annotations: {KEY: web}}, spec: {mode: protect, backend: kubernetes, kubernetes: {podSelector: {}, policyTypes: [Ingress]}}}";
        let (policy, client) = (policy.replace("KEY", annotation), WEB.replace("web", "job"));
        let environment = repository(&format!("web.yaml WEB\njob.yaml {client}\np.yaml {policy}"));
        let run = environment.run(&format!("check {flag} repo {CALL}"));
        assert!(run.stdout.starts_with(verdict), "{run}");
    }
}
