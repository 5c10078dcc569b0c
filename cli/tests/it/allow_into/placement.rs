//! A rule goes where the owner of the files would put it.

use rstest::rstest;

use super::repositories::run_with_renderers;
use super::{
    API, DENY_ALL, WEB_TO_API, allow, changed_lines, deployment, mend, policy, refuse, shop,
};
use crate::environment::Environment;

#[rstest]
#[case::named_after_it("web", "", false)]
#[case::with_types("web", "  policyTypes: [Ingress]\n", false)]
#[case::named_after_a_direction("web-ingress", "", true)]
#[case::with_idle_rules("web", "  policyTypes: [Ingress]\n  egress: [{}]\n", true)]
fn the_policy_of_a_workload_gets_its_other_direction(
    #[case] name: &str,
    #[case] fields: &str,
    #[case] is_new: bool,
) {
    let environment = shop();
    environment.write("deploy/deny.yaml", DENY_ALL);
    let web = API.replace("name: api", &format!("name: {name}")).replace("app: api", "app: web");
    environment.write("deploy/web.yaml", web + fields);
    let run = mend(&environment, "--from shop/deploy/web --to 192.0.2.1:443", "deploy");
    assert_eq!(run.stdout.contains("+kind"), is_new, "{run}");
    assert!(run.stdout.ends_with("nothing else\n"), "{run}");
}

#[rstest]
#[case::cilium(
    "CiliumClusterwideNetworkPolicy",
    "  endpointSelector: {}\n  ingress: [{}]",
    "CiliumNetworkPolicy"
)]
#[case::calico("GlobalNetworkPolicy", "  selector: all()\n  types: [Ingress]", "NetworkPolicy")]
fn under_a_global_default_deny_the_namespace_gets_a_policy(
    #[case] kind: &str,
    #[case] spec: &str,
    #[case] expected: &str,
) {
    let environment = shop();
    environment.write("deploy/platform/deny.yaml", policy(kind, spec));
    environment.write("deploy/shop/api.yaml", deployment("shop", "api", "app: api"));
    mend(&environment, WEB_TO_API, "deploy");
    assert!(
        environment.read("deploy/shop/api-ingress.yaml").contains(&format!("kind: {expected}\n"))
    );
}

#[test]
fn the_rule_for_another_tier_of_calico_is_printed_and_evaluated() {
    let environment = shop();
    let tier = "---\n{apiVersion: projectcalico.org/v3, kind: Tier, metadata: {name: first}, spec: {order: 1}}\n";
    let deny =
        policy("GlobalNetworkPolicy", "  tier: first\n  selector: all()\n  types: [Ingress]");
    environment.write("own.yaml", deny + tier + &deployment("shop", "twin", "app: web"));
    let run = refuse(&environment, WEB_TO_API, "own.yaml");
    assert!(run.stdout.contains("also allows:\n# + shop/deployment/twin ->"), "{run}");
}

#[test]
fn a_namespace_gets_the_peer_in_its_policy_for_all_pods() {
    let environment = shop();
    let spec = "  podSelector: {}\n  ingress:\n  - from:\n    - podSelector: {}\n    ports: [{port: 8080}]";
    environment.write("own.yaml", format!("{DENY_ALL}---\n{}", policy("NetworkPolicy", spec)));
    let run =
        mend(&environment, "--from namespace/monitoring --to namespace/shop:8080", "own.yaml");
    assert_eq!(changed_lines(&run).lines().count(), 4, "{run}");
}

#[test]
fn a_peer_includes_its_other_shards() {
    let environment = shop();
    let shard = deployment("shop", "scraper", "app: scraper, operator.prometheus.io/shard: '0'");
    environment.write("own.yaml", format!("{API}{shard}"));
    let run =
        mend(&environment, "--from shop/deploy/scraper --to shop/deploy/api:8080", "own.yaml");
    assert!(!changed_lines(&run).contains("shard"), "{run}");
}

#[test]
fn the_world_is_written_once_for_both_address_families() {
    let environment = shop();
    environment.write(
        "own.yaml",
        policy("CiliumNetworkPolicy", "  endpointSelector: {}\n  ingress: [{}]"),
    );
    let run = allow(&environment, "--from world --to shop/deploy/api:8080", "own.yaml");
    assert_eq!(environment.read("own.yaml").matches("8080").count(), 1, "{run}");
}

#[test]
#[ignore = "needs kubectl and Helm; `make test-all` runs it"]
fn a_base_of_several_namespaces_is_left_alone() {
    let environment = shop();
    environment.write("repo/kustomization.yaml", "resources: [shop, monitoring]\n");
    environment.write("repo/common/kustomization.yaml", "resources: [all.yaml]\n");
    environment.write("repo/common/all.yaml", format!("{DENY_ALL}---\n{API}"));
    for name in ["shop", "monitoring"] {
        environment.write(
            &format!("repo/{name}/kustomization.yaml"),
            format!("namespace: {name}\nresources: [../common]\n"),
        );
    }
    let common = environment.files("repo/common");
    let line = "allow --from monitoring/deploy/prometheus --to shop/deploy/api:9090 --into repo";
    let run = run_with_renderers(&environment, &format!("{line} --cluster-state state.yaml"));
    assert!(run.code == 0 && environment.files("repo/common") == common, "{run}");
    for file in ["repo/shop/api-ingress.yaml", "repo/monitoring/prometheus-egress.yaml"] {
        assert!(environment.path(file).exists(), "{run}");
    }
}

/// The overlays `prod` and `staging`, which add `web` and a chart with `worker` to a base with `api`.
fn environments() -> Environment {
    let environment = Environment::new();
    let workload = |name: &str| deployment("shop", name, &format!("app: {name}"));
    environment.write("base/kustomization.yaml", "resources: [api.yaml]\n");
    environment.write("base/api.yaml", API.replace("  namespace: shop\n", "") + &workload("api"));
    environment.write("chart/Chart.yaml", "{apiVersion: v2, name: worker, version: 1.0.0}");
    environment
        .write("chart/templates/all.yaml", API.replace(": api", ": worker") + &workload("worker"));
    let release = "---\n{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: worker}, spec: {chart: {spec: {chart: ./chart}}}}\n";
    for name in ["prod", "staging"] {
        environment.write(&format!("{name}/own.yaml"), workload("web") + release);
        environment.write(
            &format!("{name}/kustomization.yaml"),
            "namespace: shop\nresources: [../base, own.yaml]\n",
        );
    }
    environment
}

#[test]
#[ignore = "needs kubectl and Helm; `make test-all` runs it"]
fn an_unrelated_chart_does_not_keep_a_policy_out_of_the_overlay() {
    let environment = environments();
    let run = run_with_renderers(
        &environment,
        &format!("allow {WEB_TO_API} --environment prod --into ."),
    );
    assert!(run.code == 0 && environment.path("prod/api-ingress.yaml").exists(), "{run}");
    assert!(run.stdout.ends_with("\nthis allows nothing else\n"), "{run}");
}

#[test]
#[ignore = "needs kubectl and Helm; `make test-all` runs it"]
fn the_advice_for_all_environments_changes_the_base_and_names_them() {
    let (environment, line) = (environments(), format!("allow {WEB_TO_API} --environment prod"));
    let first = run_with_renderers(&environment, &format!("{line} --into . --dry-run"));
    let (_, flags) =
        first.stderr.lines().find_map(|line| line.split_once("the command with ")).unwrap();
    let run = run_with_renderers(&environment, &format!("{line} {flags}"));
    assert!(run.code == 0 && environment.read("base/api.yaml").contains("app: web"), "{run}");
    assert!(
        run.stdout.contains("in prod, this allows nothing else\nthis also changes staging,"),
        "{run}"
    );
}

#[test]
#[ignore = "needs kubectl and Helm; `make test-all` runs it"]
fn no_advice_names_the_templates_of_a_chart() {
    let line = "allow -n shop --from deploy/web --to deploy/worker:80 --environment prod --into .";
    let run = run_with_renderers(&environments(), line);
    assert!(run.stdout.contains("Helm template") && !run.stderr.contains("--into"), "{run}");
}
