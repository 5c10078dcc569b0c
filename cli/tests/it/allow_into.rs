//! `allow --into`: the user's own files get the smallest change that allows a connection.

use rstest::rstest;

use crate::environment::{Environment, Run};

mod corpora;
mod drops;
mod layouts;
mod placement;
mod repositories;

const WEB_TO_API: &str = "--from shop/deploy/web --to shop/deploy/api:8080";

const DENY_ALL: &str = "\
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: default-deny
  namespace: shop
spec:
  podSelector: {}
  policyTypes: [Ingress, Egress]
";

const API: &str = "\
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: api
  namespace: shop
spec:
  podSelector:
    matchLabels:
      app: api
  ingress:
    # The nightly report.
    - from:
        - podSelector:
            matchLabels:
              app: report
      ports:
        - port: 8080
";

/// The workloads `web`, `api`, `report` and `stranger` of `shop`, `prometheus` of `monitoring`, and DNS.
fn shop() -> Environment {
    let environment = Environment::new();
    let names = [
        ("shop", "web"),
        ("shop", "api"),
        ("shop", "report"),
        ("shop", "stranger"),
        ("monitoring", "prometheus"),
    ];
    let mut state: String = names
        .map(|(namespace, name)| deployment(namespace, name, &format!("app: {name}")))
        .concat();
    state += &deployment("kube-system", "coredns", "k8s-app: kube-dns");
    for (namespace, name, label, port) in [
        ("shop", "api", "app: api", "port: 80, targetPort: 8080"),
        ("kube-system", "kube-dns", "k8s-app: kube-dns", "port: 53, protocol: UDP"),
    ] {
        state += &format!(
            "---\n{{apiVersion: v1, kind: Service, metadata: {{name: {name}, namespace: {namespace}}}, spec: {{selector: {{{label}}}, ports: [{{{port}}}]}}}}\n"
        );
    }
    environment.write("state.yaml", state);
    environment
}

fn deployment(namespace: &str, name: &str, labels: &str) -> String {
    format!(
        "---\n{{apiVersion: apps/v1, kind: Deployment, metadata: {{name: {name}, namespace: {namespace}}}, spec: {{selector: {{matchLabels: {{{labels}}}}}, template: {{metadata: {{labels: {{{labels}}}}}, spec: {{containers: [{{name: main}}]}}}}}}}}\n"
    )
}

fn policy(kind: &str, spec: &str) -> String {
    let (version, namespace) = match kind {
        "NetworkPolicy" => ("networking.k8s.io/v1", ", namespace: shop"),
        "CiliumNetworkPolicy" => ("cilium.io/v2", ", namespace: shop"),
        "AuthorizationPolicy" => ("security.istio.io/v1", ", namespace: shop"),
        "GlobalNetworkPolicy" => ("projectcalico.org/v3", ""),
        _ => ("cilium.io/v2", ""),
    };
    format!(
        "apiVersion: {version}\nkind: {kind}\nmetadata: {{name: own{namespace}}}\nspec:\n{spec}\n"
    )
}

fn allow(environment: &Environment, connection: &str, path: &str) -> Run {
    environment.run(&format!("allow {connection} --into {path} --cluster-state state.yaml"))
}

fn is_allowed(environment: &Environment, connection: &str, path: &str) -> bool {
    environment.is_allowed(&format!("{connection} -f {path} --cluster-state state.yaml"))
}

/// Allows a connection that the file denies, checks that this works and that a second time changes
/// nothing, and returns the output.
#[track_caller]
fn mend(environment: &Environment, connection: &str, path: &str) -> Run {
    assert!(!is_allowed(environment, connection, path));
    let run = allow(environment, connection, path);
    assert_eq!(run.code, 0, "{run}");
    assert!(is_allowed(environment, connection, path), "{run}");
    let (files, again) = (environment.files("."), allow(environment, connection, path));
    assert!(
        again.stdout.starts_with("allowed already: ") && environment.files(".") == files,
        "{again}"
    );
    run
}

/// Runs a command that must change no file, and exit with 1.
#[track_caller]
fn refuse(environment: &Environment, connection: &str, path: &str) -> Run {
    let (files, run) = (environment.files("."), allow(environment, connection, path));
    assert!(run.code == 1 && environment.files(".") == files, "{run}");
    run
}

/// The lines of the diff that are added or removed.
fn changed_lines(run: &Run) -> String {
    let lines = run.stdout.lines().take_while(|line| !line.starts_with("allowed"));
    let lines = lines.filter(|line| {
        line.starts_with(['+', '-']) && !line.starts_with("+++") && !line.starts_with("--- ")
    });
    lines.collect::<Vec<_>>().join("\n")
}

#[test]
fn each_end_gets_a_rule_and_a_shared_policy_stays_as_it_is() {
    let environment = shop();
    environment.write("deploy/deny.yaml", DENY_ALL);
    environment.write("deploy/api.yaml", API);
    environment
        .write("deploy/kustomization.yaml", "resources:\n  - ./deny.yaml # first\n  - api.yaml\n");
    let files = environment.files(".");
    let dry = allow(&environment, &format!("{WEB_TO_API} --dry-run"), "deploy");
    assert_eq!(environment.files("."), files);
    let run = mend(&environment, WEB_TO_API, "deploy");
    assert_eq!(dry.stdout, run.stdout);
    insta::assert_snapshot!(run);
    assert_eq!(environment.read("deploy/deny.yaml"), DENY_ALL);
    assert!(!is_allowed(
        &environment,
        "--from shop/deploy/stranger --to shop/deploy/api:8080",
        "deploy"
    ));
}

#[rstest]
#[case::port("shop/deploy/report", "9090", "+        - port: 9090\n+          protocol: TCP")]
#[case::peer(
    "shop/deploy/web",
    "8080",
    "+        - podSelector:\n+            matchLabels:\n+              app: web"
)]
#[case::address("192.0.2.0/24", "8080", "+        - ipBlock:\n+            cidr: 192.0.2.0/24")]
#[case::namespace(
    "namespace/monitoring",
    "8080",
    "+        - namespaceSelector:\n+            matchLabels:\n+              kubernetes.io/metadata.name: monitoring\n+          podSelector: {}"
)]
#[case::rule(
    "shop/deploy/web",
    "8080/UDP",
    "+    - from:\n+        - podSelector:\n+            matchLabels:\n+              app: web\n+      ports:\n+        - port: 8080\n+          protocol: UDP"
)]
fn the_smallest_addition_is_made(#[case] from: &str, #[case] port: &str, #[case] expected: &str) {
    let environment = shop();
    environment.write("api.yaml", API);
    let run = mend(&environment, &format!("--from {from} --to shop/deploy/api:{port}"), "api.yaml");
    assert_eq!(changed_lines(&run), expected);
    assert!(run.stdout.ends_with("this allows nothing else\n"), "{run}");
}

#[rstest]
#[case::several_peers(
    "NetworkPolicy",
    "  podSelector: {matchLabels: {app: api}}\n  ingress:\n  - from: [{podSelector: {matchLabels: {app: web}}}, {podSelector: {matchLabels: {app: stranger}}}]\n    ports: [{port: 1}]"
)]
#[case::several_ports(
    "NetworkPolicy",
    "  podSelector: {matchLabels: {app: api}}\n  ingress:\n  - from: [{podSelector: {matchLabels: {app: stranger}}}]\n    ports: [{port: 8080}, {port: 1}]"
)]
#[case::range(
    "NetworkPolicy",
    "  podSelector: {matchLabels: {app: api}}\n  ingress:\n  - from: [{podSelector: {matchLabels: {app: stranger}}}]\n    ports: [{port: 8080, endPort: 8090}]"
)]
#[case::all_pods("NetworkPolicy", "  podSelector: {}")]
#[case::two_workloads(
    "NetworkPolicy",
    "  podSelector: {matchExpressions: [{key: app, operator: In, values: [api, report]}]}"
)]
#[case::any_protocol(
    "CiliumNetworkPolicy",
    "  endpointSelector: {matchLabels: {app: api}}\n  ingress:\n  - fromEndpoints: [{matchLabels: {app: stranger}}]\n    toPorts: [{ports: [{port: '8080'}]}]"
)]
#[case::requests(
    "CiliumNetworkPolicy",
    "  endpointSelector: {matchLabels: {app: api}}\n  ingress:\n  - fromEndpoints: [{matchLabels: {app: web}}]\n    toPorts: [{ports: [{port: '1', protocol: TCP}], rules: {http: [{method: GET}]}}]"
)]
#[case::cilium_default_deny(
    "CiliumNetworkPolicy",
    "  endpointSelector: {}\n  ingress: [{}]\n  egress: [{}]"
)]
#[case::clusterwide(
    "CiliumClusterwideNetworkPolicy",
    "  endpointSelector: {}\n  ingress:\n  - fromEntities: [host]"
)]
#[case::own_clusterwide(
    "CiliumClusterwideNetworkPolicy",
    "  endpointSelector: {matchLabels: {app: api}}\n  ingress:\n  - fromEntities: [host]"
)]
fn nothing_else_is_opened(#[case] kind: &str, #[case] spec: &str) {
    let environment = shop();
    environment.write("own.yaml", policy(kind, spec));
    let run = mend(&environment, WEB_TO_API, "own.yaml");
    assert!(
        run.stdout.ends_with("this allows nothing else\n") && !run.stderr.contains("HTTP"),
        "{run}"
    );
    let text = environment.read("own.yaml");
    assert!(
        text.lines()
            .filter_map(|line| line.strip_prefix("kind: "))
            .all(|own| own == kind || own == kind.replace("Clusterwide", "")),
        "{text}"
    );
}

#[test]
fn the_spec_for_the_workload_gets_the_rule() {
    let environment = shop();
    let spec = |name| {
        format!(
            "- endpointSelector: {{matchLabels: {{app: {name}}}}}\n  ingress:\n  - fromEntities: [host]\n"
        )
    };
    let text = policy("CiliumNetworkPolicy", &["report", "api", "stranger"].map(spec).concat())
        .replace("spec:", "specs:");
    environment.write("own.yaml", text);
    let run = mend(&environment, WEB_TO_API, "own.yaml");
    assert!(run.stdout.ends_with("nothing else\n") && !run.stdout.contains("+kind"), "{run}");
}

#[test]
fn a_workload_with_the_same_labels_is_named() {
    let environment = shop();
    environment.write(
        "state.yaml",
        environment.read("state.yaml") + &deployment("shop", "canary", "app: web, track: canary"),
    );
    environment.write("api.yaml", API);
    let run = mend(&environment, WEB_TO_API, "api.yaml");
    assert!(
        run.stdout.ends_with(
            "this also allows:\n+ shop/deployment/canary -> shop/deployment/api  8080/TCP\n"
        ),
        "{run}"
    );
}

#[test]
fn a_new_policy_that_would_isolate_another_workload_is_not_written() {
    let environment = shop();
    environment.write(
        "state.yaml",
        environment.read("state.yaml") + &deployment("shop", "canary", "app: api, track: canary"),
    );
    let selector = "  podSelector: {matchExpressions: [{key: track, operator: DoesNotExist}]}";
    environment.write("own.yaml", policy("NetworkPolicy", selector));
    let run = refuse(&environment, WEB_TO_API, "own.yaml");
    assert!(
        run.stdout.contains("would block") && run.stdout.contains("-> shop/deployment/canary"),
        "{run}"
    );
}

#[test]
fn a_service_gets_its_target_port_and_dns() {
    let environment = shop();
    environment.write("deny.yaml", DENY_ALL);
    let run = allow(&environment, &format!("{WEB_TO_API} --dry-run"), "deny.yaml");
    assert!(run.stderr.contains("shop/deployment/web cannot use DNS"), "{run}");
    let run = mend(&environment, "--from shop/deploy/web --to shop/svc/api:80", "deny.yaml");
    assert!(run.stdout.ends_with("this also allows:\n+ shop/deployment/web -> kube-system/deployment/coredns  53/TCP,53/UDP\n"), "{run}");
    assert!(
        is_allowed(&environment, WEB_TO_API, "deny.yaml") && !run.stderr.contains("DNS"),
        "{run}"
    );
}

#[rstest]
#[case::without_dns("  - toEntities: [host]", "matchPattern: \"*\"")]
#[case::limited_lookups(
    "  - toEndpoints: [{matchLabels: {k8s-app: kube-dns, io.kubernetes.pod.namespace: kube-system}}]\n    toPorts: [{ports: [{port: '53'}], rules: {dns: [{matchName: example.org}]}}]",
    "{matchName: example.org}, {matchName: api.example.com}"
)]
fn a_domain_name_gets_what_the_dns_proxy_needs(#[case] rules: &str, #[case] expected: &str) {
    let environment = shop();
    environment.write(
        "own.yaml",
        policy(
            "CiliumNetworkPolicy",
            &format!("  endpointSelector: {{matchLabels: {{app: web}}}}\n  egress:\n{rules}"),
        ),
    );
    let run = mend(&environment, "--from shop/deploy/web --to api.example.com:443", "own.yaml");
    assert!(
        run.stdout.contains("toFQDNs")
            && run.stdout.contains(expected)
            && !run.stderr.contains("note"),
        "{run}"
    );
    assert_eq!(run.stdout.contains('*'), expected.contains('*'), "{run}");
}

#[rstest]
#[case::cilium(
    "CiliumNetworkPolicy",
    "  endpointSelector: {matchLabels: {app: api}}\n  ingressDeny:\n  - fromEndpoints: [{matchLabels: {app: web}}]"
)]
#[case::other_end(
    "CiliumNetworkPolicy",
    "  endpointSelector: {}\n  ingress: [{}]\n  egressDeny:\n  - toEntities: [all]"
)]
#[case::calico("GlobalNetworkPolicy", "  selector: app == 'api'\n  ingress: [{action: Deny}]")]
fn a_deny_rule_is_named_and_never_weakened(#[case] kind: &str, #[case] spec: &str) {
    let environment = shop();
    environment.write("own.yaml", policy(kind, spec));
    let run = refuse(&environment, WEB_TO_API, "own.yaml");
    assert!(
        run.stderr.contains(kind) && run.stderr.contains("an added rule cannot change that"),
        "{run}"
    );
}

#[test]
fn a_deny_rule_for_a_part_of_the_world_stays() {
    let environment = shop();
    let spec = "  endpointSelector: {matchLabels: {app: web}}\n  egressDeny:\n  - toCIDR: [169.254.169.254/32]";
    environment.write("own.yaml", policy("CiliumNetworkPolicy", spec));
    let run = allow(&environment, "--from shop/deploy/web --to world:443", "own.yaml");
    assert!(run.code == 0 && run.stderr.contains("some addresses stay denied"), "{run}");
    let reaches = |address| {
        is_allowed(&environment, &format!("--from shop/deploy/web --to {address}:443"), "own.yaml")
    };
    assert_eq!(["192.0.2.1", "169.254.169.254"].map(reaches), [true, false]);
}

#[rstest]
#[case::calico("GlobalNetworkPolicy", "  selector: app in {'api', 'report'}\n  types: [Ingress]")]
#[case::istio("AuthorizationPolicy", "  selector: {matchLabels: {app: api}}")]
fn the_printed_rule_for_calico_and_istio_works(#[case] kind: &str, #[case] spec: &str) {
    let environment = shop();
    let mesh = "---\n{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {istio.io/dataplane-mode: ambient}}}\n";
    if kind == "AuthorizationPolicy" {
        environment.write("state.yaml", environment.read("state.yaml") + mesh);
    }
    environment.write("own.yaml", policy(kind, spec));
    let run = refuse(&environment, WEB_TO_API, "own.yaml");
    assert!(run.stdout.contains("own in own.yaml"), "{run}");
    assert!(run.stdout.contains("# once it is added, this "), "{run}");
    let rule: Vec<_> = run.stdout.lines().skip(2).map(|line| format!("  {line}")).collect();
    environment.write("own.yaml", policy(kind, &format!("{spec}\n{}", rule.join("\n"))));
    assert!(is_allowed(&environment, WEB_TO_API, "own.yaml"), "{run}");
    assert!(!is_allowed(&environment, "--from shop/deploy/web --to shop/deploy/api:1", "own.yaml"));
}

#[test]
fn the_printed_rule_for_a_client_that_bypasses_its_proxy_has_no_principal() {
    let environment = shop();
    let mesh = "---\n{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {istio-injection: enabled}}}\n";
    let template = "template: {metadata: {labels: {app: web}";
    let annotated = format!(
        "{template}, annotations: {{traffic.sidecar.istio.io/excludeOutboundPorts: '80,8080'}}"
    );
    environment
        .write("state.yaml", environment.read("state.yaml").replace(template, &annotated) + mesh);
    environment
        .write("own.yaml", policy("AuthorizationPolicy", "  selector: {matchLabels: {app: api}}"));
    let run = refuse(&environment, WEB_TO_API, "own.yaml");
    assert!(run.stdout.is_empty() && run.stderr.contains("--any"), "{run}");
    let run = refuse(&environment, &format!("{WEB_TO_API} --any"), "own.yaml");
    assert!(run.stdout.contains("# + shop/deployment/stranger ->"), "{run}");
    assert!(run.stdout.contains("8080") && !run.stdout.contains("principals"), "{run}");
}

#[test]
fn the_end_of_another_owner_is_printed_as_a_policy_that_works() {
    let environment = shop();
    let theirs = DENY_ALL.replace("shop", "monitoring");
    environment.write("state.yaml", format!("{}---\n{theirs}", environment.read("state.yaml")));
    environment.write("deploy/api.yaml", API);
    let (state, connection) = (
        environment.read("state.yaml"),
        "--from monitoring/deploy/prometheus --to shop/deploy/api:9090",
    );
    let run = allow(&environment, connection, "deploy");
    assert!(
        run.code == 1
            && run.stdout.contains("+++ deploy/api.yaml")
            && environment.read("state.yaml") == state,
        "{run}"
    );
    let printed = run.stdout.split_once("\n---\n").unwrap().1;
    environment.write("deploy/theirs.yaml", printed);
    assert!(is_allowed(&environment, connection, "deploy"), "{run}");
}

#[rstest]
#[case::with_objects("--cluster-state state.yaml")]
#[case::only_the_recording("")]
fn the_id_of_a_drop_names_the_connection(#[case] objects: &str) {
    let environment = Environment::of_whole_demo();
    let flags = format!("--input-file dropped.jsonl {objects}");
    let rows = environment.run_ok(&format!("violations {flags} -n shop --no-headers"));
    let id = rows.split_whitespace().next().unwrap();
    let run = environment.run(&format!("allow {id} --into deploy {flags}"));
    assert_eq!(run.code, 0, "{run}");
    assert!(is_allowed(
        &environment,
        "--from shop/cronjob/report --to shop/deploy/api:8080",
        "deploy"
    ));
    let unknown = environment.run(&format!("allow c0000000 --into deploy {flags}"));
    assert!(unknown.code == 3 && unknown.stderr.contains("no dropped connection"), "{unknown}");
}

#[rstest]
fn a_workload_with_equal_pods_is_named(
    #[values(["web", "twin"], ["twin", "web"])] names: [&str; 2],
) {
    let environment = shop();
    environment.write(
        "state.yaml",
        environment.read("state.yaml") + &deployment("shop", "twin", "app: web"),
    );
    environment.write("api.yaml", API);
    let run = mend(
        &environment,
        &format!("--from shop/deploy/{} --to shop/deploy/api:8080", names[0]),
        "api.yaml",
    );
    assert!(
        run.stdout.contains(&format!("also allows:\n+ shop/deployment/{} ->", names[1])),
        "{run}"
    );
    // An exception for one of them is none for the other.
    let entry = format!(
        "{{from: namespace/shop, to: 'shop/deploy/api:8080', except: [shop/deploy/report, shop/deploy/api, shop/deploy/{}]}}",
        names[0]
    );
    environment.write("expect.yaml", format!("deny: [{entry}]"));
    let run = environment.run("check --expect expect.yaml -f api.yaml --cluster-state state.yaml");
    assert!(run.code == 1 && run.stdout.contains("not denied for 1 of"), "{run}");
}

#[test]
fn a_policy_that_selects_one_workload_is_its_own() {
    let environment = shop();
    environment.write(
        "state.yaml",
        environment.read("state.yaml") + &deployment("shop", "db", "app: db, tier: back"),
    );
    environment
        .write("own.yaml", policy("NetworkPolicy", "  podSelector: {matchLabels: {tier: back}}"));
    let run = mend(&environment, "--from shop/deploy/web --to shop/deploy/db:5432", "own.yaml");
    assert!(!run.stdout.contains("+kind"), "{run}");
}

#[test]
fn pods_that_a_network_may_contain_are_named() {
    let environment = shop();
    environment.write("api.yaml", API);
    let run = allow(
        &environment,
        "--from 10.0.0.0/8 --to shop/deploy/api:1 --enforcer calico",
        "api.yaml",
    );
    assert!(
        run.stdout.contains("this may also allow:\n")
            && run.stdout.contains("deployment/stranger ->"),
        "{run}"
    );
}

#[rstest]
#[case("apiserver:6443", "- kube-apiserver")]
#[case("host:10250", "- remote-node")]
fn cilium_names_what_has_no_known_address(#[case] to: &str, #[case] expected: &str) {
    let environment = shop();
    environment
        .write("own.yaml", policy("CiliumNetworkPolicy", "  endpointSelector: {}\n  egress: [{}]"));
    let run = allow(&environment, &format!("--from shop/deploy/web --to {to}"), "own.yaml");
    assert!(
        run.code == 0 && run.stdout.contains(expected) && !run.stdout.contains("CIDR"),
        "{run}"
    );
}

#[rstest]
fn a_flag_that_would_be_ignored_is_refused(
    #[values("--cidr 192.0.2.0/24", "--except 192.0.2.0/24", "--any", "--name")] flag: &str,
) {
    let environment = shop();
    environment.write("api.yaml", API);
    let run =
        allow(&environment, &format!("--from world --to shop/deploy/api:1 {flag}"), "api.yaml");
    assert!(run.code == 2 && environment.read("api.yaml") == API, "{run}");
}

#[test]
fn nothing_passes_with_a_file_that_cannot_be_read() {
    let environment = shop();
    environment.write("deploy/api.yaml", API);
    environment.write("deploy/broken.yaml", policy("NetworkPolicy", "  podSelector: ["));
    assert_eq!(allow(&environment, WEB_TO_API, "deploy").code, 3);
    environment
        .write("expect.yaml", "allow: [{from: shop/deploy/web, to: 'shop/deploy/api:8080'}]");
    let run =
        environment.run("check --expect expect.yaml -f deploy --cluster-state state.yaml -o junit");
    assert!(
        run.code == 3 && run.stdout.contains(r#"errors="1""#) && run.stdout.contains("<error "),
        "{run}"
    );
}

#[test]
fn a_call_by_name_is_expected_to_work_only_with_dns() {
    let environment = shop();
    environment.write("deny.yaml", DENY_ALL);
    environment.write("expect.yaml", "allow: [{from: shop/deploy/web, to: 'shop/svc/api:80'}]");
    let expect = || {
        environment.run("check --expect expect.yaml -f deny.yaml --cluster-state state.yaml").code
    };
    mend(&environment, WEB_TO_API, "deny.yaml");
    assert_eq!(expect(), 1);
    assert_eq!(
        allow(&environment, "--from shop/deploy/web --to shop/svc/api:80", "deny.yaml").code,
        0
    );
    assert_eq!(expect(), 0);
}
