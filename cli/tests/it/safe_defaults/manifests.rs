//! The commands that read manifests and write files: without flags they cut and open nothing.

use std::process::Stdio;

use rstest::rstest;
use serde_json::Value;

use crate::environment::{Environment, repository};

const DERIVE: &str = "derive --enforcer calico -f app.yaml";

const INGRESS: &str = "{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: api, namespace: desk}, \
    spec: {defaultBackend: {service: {name: api, port: {number: 8080}}}}}";

const CONTROLLER: &str = "{apiVersion: v1, kind: Pod, metadata: {name: proxy, namespace: edge, labels: {app: proxy}}, \
    spec: {containers: [{name: main}]}}";

/// A help desk: `web` calls `api`, and no manifest shows who calls `db`.
fn desk() -> Environment {
    let environment = Environment::new();
    for name in ["antrea", "app", "cluster", "own", "search"] {
        let path = repository().join(format!("cli/tests/data/desk/{name}.yaml"));
        environment.write(&format!("{name}.yaml"), std::fs::read(path).unwrap());
    }
    environment
}

fn replace(environment: &Environment, file: &str, old: &str, new: &str) {
    let text = environment.read(file);
    assert!(text.contains(old), "{file} lacks {old}");
    environment.write(file, text.replace(old, new));
}

/// Writes the policies to `out.yaml`.
fn derive(environment: &Environment, flags: &str) {
    environment.write("out.yaml", environment.run_ok(&format!("{DERIVE} {flags}")));
}

#[track_caller]
fn works(environment: &Environment, client: &str, server: &str, flags: &str) -> bool {
    environment.is_allowed(&format!(
        "--from {client} --to {server} -n desk -f app.yaml -f cluster.yaml -f search.yaml -f out.yaml {flags}"
    ))
}

#[rstest]
#[case::inside("", "api", "db:5432", true)]
#[case::monthly_job("", "cronjob/invoice", "db:5432", true)]
#[case::later_workload("", "search", "api:8080", true)]
#[case::internet("", "web", "1.1.1.1:443", true)]
#[case::stranger("", "sales/crm", "db:5432", false)]
#[case::inside_with_egress("--direction egress", "api", "db:5432", true)]
#[case::internet_with_egress("--direction egress", "web", "1.1.1.1:443", false)]
#[case::stranger_with_egress("--direction egress", "sales/crm", "db:5432", false)]
fn derive_writes_the_ingress_boundary(
    #[case] flags: &str,
    #[case] client: &str,
    #[case] server: &str,
    #[case] is_allowed: bool,
) {
    let environment = desk();
    derive(&environment, flags);
    assert_eq!(works(&environment, client, server, ""), is_allowed);
}

#[test]
fn a_port_without_a_client_stops_narrow_policies_until_it_is_accepted() {
    let environment = desk();

    let run = environment.run(&format!("{DERIVE} --scope workload"));

    assert_eq!((run.code, &*run.stdout), (1, ""), "{run}");
    assert!(run.stderr.contains("gap: desk/service/db: no client found for 5432/TCP"), "{run}");
    let (_, command) = run.stderr.split_once("run: kubectl netenf ").unwrap();
    assert!(environment.run_ok(command.trim()).contains("name: default-deny"));
}

#[rstest]
#[case::boundary("", 0)]
#[case::narrow("--scope workload", 1)]
fn a_gap_lets_proposals_be_stored_and_nothing_that_blocks(#[case] flags: &str, #[case] code: i32) {
    let environment = desk();

    let run = environment.run(&format!("{DERIVE} --dir stored {flags}"));

    assert_eq!(run.code, code, "{run}");
    assert!(environment.path("stored/desk/deployment-web-egress.proposal.yaml").exists());
    assert!(environment.files("stored").keys().all(|name| !name.contains("networkpolicy")));
}

#[test]
fn an_ingress_is_never_cut() {
    let environment = desk();
    environment.write("ingress.yaml", INGRESS);
    environment.write("proxy.yaml", CONTROLLER);

    let run = environment.run(&format!("{DERIVE} -f ingress.yaml"));
    assert_eq!((run.code, &*run.stdout), (1, ""), "{run}");
    assert!(run.stderr.contains("--ingress-controller"), "{run}");

    derive(&environment, "-f ingress.yaml --ingress-controller edge/app=proxy");
    assert!(works(&environment, "edge/proxy", "api:8080", "-f proxy.yaml"));
    // As at the boundary of a namespace, it may find further backends.
    assert!(works(&environment, "edge/proxy", "search:9200", "-f proxy.yaml"));
    assert!(!works(&environment, "sales/crm", "api:8080", ""));
}

#[rstest]
#[case::right("ingress-nginx", false, 0)]
#[case::misspelt("ingres-nginx", false, 1)]
#[case::on_the_network_of_the_host("ingress-nginx", true, 1)]
fn a_named_ingress_controller_is_compared_with_the_objects(
    #[case] namespace: &str,
    #[case] is_host_network: bool,
    #[case] code: i32,
) {
    let environment = desk();
    environment
        .write("ingress.yaml", INGRESS.replace("spec: {", "spec: {ingressClassName: nginx, "));
    let controller = CONTROLLER
        .replace("edge", "ingress-nginx")
        .replace("app: proxy", "app.kubernetes.io/name: ingress-nginx")
        .replace("spec: {", &format!("spec: {{hostNetwork: {is_host_network}, "));
    environment.write("proxy.yaml", controller);

    let run = environment.run(&format!(
        "{DERIVE} -f ingress.yaml --cluster-state proxy.yaml --ingress-controller namespace/{namespace}"
    ));

    assert_eq!(run.code, code, "{run}");
    assert_eq!(run.stderr.contains("ingress-nginx/pod/proxy serves it"), code == 1, "{run}");
}

#[test]
fn the_summary_names_the_ports_that_are_opened_for_unknown_clients() {
    let run = desk().run(&format!("{DERIVE} --scope workload --unknown-clients namespace"));
    let line =
        "wider   desk/service/db: no client found for 5432/TCP, so it admits its whole namespace";
    assert!(run.stderr.contains(line), "{run}");
}

#[test]
fn a_declared_caller_admits_its_namespace_on_that_port() {
    let environment = desk();
    let calling = "image: crm, env: [{name: API_URL, value: 'http://api.desk:8080'}]";
    replace(&environment, "cluster.yaml", "image: crm", calling);
    environment.write("other.yaml", CONTROLLER.replace("edge", "sales"));

    derive(&environment, "--cluster-state cluster.yaml");

    assert!(environment.read("out.yaml").contains("declared in API_URL of deployment/crm"));
    assert!(works(&environment, "sales/proxy", "api:8080", "-f other.yaml"));
    assert!(!works(&environment, "sales/crm", "db:5432", ""));
}

#[test]
fn a_server_alone_has_its_clients_outside() {
    let environment = desk();
    let manifests = environment.read("app.yaml");
    let of_database = manifests.split("---\n").filter(|document| document.contains("name: db,"));
    environment.write("app.yaml", of_database.collect::<Vec<_>>().join("---\n"));

    let run = environment.run(DERIVE);

    assert_eq!((run.code, &*run.stdout), (1, ""), "{run}");
    assert!(run.stderr.contains("no client found for 5432/TCP"), "{run}");
}

#[rstest]
fn an_unread_address_is_a_gap_only_where_it_can_be_cut(
    #[values(
        ("env: [{name: DATABASE_URL, valueFrom: {secretKeyRef: {name: settings, key: url}}}]", true),
        ("envFrom: [{secretRef: {name: settings}}]", true),
        ("env: [{name: DB_USER, valueFrom: {secretKeyRef: {name: settings, key: user}}}]", false)
    )]
    reference: (&str, bool),
    #[values(("", false), ("--direction egress", true), ("-f cluster.yaml", true))] flags: (
        &str,
        bool,
    ),
) {
    let environment = desk();
    let (reference, has_address) = reference;
    let (flags, may_be_cut) = flags;
    replace(&environment, "app.yaml", "image: api,", &format!("image: api, {reference},"));

    let run = environment.run(&format!("{DERIVE} {flags}"));

    assert_eq!(run.code, i32::from(has_address && may_be_cut), "{run}");
    assert_eq!(run.stderr.contains("Secret settings"), run.code == 1, "{run}");
}

#[rstest]
#[case::network_policy("calico", None)]
#[case::cilium(
    "cilium",
    Some(
        "{apiVersion: cilium.io/v2, kind: CiliumNetworkPolicy, metadata: {name: db, namespace: desk}, \
         spec: {endpointSelector: {matchLabels: {app: db}}, ingress: [{fromEndpoints: [{matchLabels: {app: api}}]}]}}"
    )
)]
#[case::calico(
    "calico",
    Some(
        "{apiVersion: projectcalico.org/v3, kind: NetworkPolicy, metadata: {name: db, namespace: desk}, \
         spec: {selector: \"app == 'db' || app == 'cache'\", ingress: [{action: Allow, source: {selector: \"app == 'api'\"}}]}}"
    )
)]
fn the_boundary_leaves_out_what_another_policy_has_closed(
    #[case] enforcer: &str,
    #[case] policy: Option<&str>,
    #[values("-f", "--cluster-state")] flag: &str,
) {
    let environment = desk();
    if let Some(policy) = policy {
        environment.write("own.yaml", policy);
    }
    replace(&environment, "app.yaml", "{app: db}, ports", "{app: db}, type: LoadBalancer, ports");

    let command = format!("derive --enforcer {enforcer} -f app.yaml {flag} own.yaml");
    environment.write("out.yaml", environment.run_ok(&command));

    let works = |client, server| works(&environment, client, server, "-f own.yaml");
    assert!(!works("web", "deploy/db:5432"));
    assert!(!works("1.1.1.1", "deploy/db:5432"));
    assert!(works("api", "deploy/db:5432"));
    assert!(works("search", "api:8080"));
    assert!(!works("sales/crm", "api:8080"));
}

#[rstest]
#[case::denied("namespace/sales:5432", 1)]
#[case::allowed("deployment/api:5432", 0)]
fn an_intent_that_another_policy_denies_is_a_gap(#[case] client: &str, #[case] code: i32) {
    let environment = desk();
    let intent = format!(
        "{{apiVersion: networkenforcer.kubewarden.io/v1alpha1, kind: NetworkIntent, \
         metadata: {{name: db, namespace: desk}}, spec: {{workload: deployment/db, from: ['{client}']}}}}"
    );
    environment.write("intent.yaml", intent);

    let run = environment.run(&format!("{DERIVE} -f own.yaml -f intent.yaml"));

    assert_eq!(run.code, code, "{run}");
    assert_eq!(run.stderr.contains("other policies deny these"), code == 1, "{run}");
}

#[test]
fn narrow_policies_of_an_earlier_run_get_no_boundary() {
    let environment = desk();
    derive(&environment, "--scope workload --accept uncovered");

    let run = environment.run(&format!("{DERIVE} --cluster-state out.yaml"));

    assert_eq!((run.code, &*run.stdout), (1, ""), "{run}");
    assert!(run.stderr.contains("add --scope workload"), "{run}");
}

/// The desk in `old` and `new`, with these texts of one more file.
fn with_versions(old: &str, new: &str) -> Environment {
    let environment = desk();
    for (folder, text) in [("old", old), ("new", new)] {
        environment.write(&format!("{folder}/app.yaml"), environment.read("app.yaml"));
        environment.write(&format!("{folder}/policy.yaml"), text);
    }
    environment
}

#[rstest]
#[case::policy_deleted(None)]
#[case::other_selector(Some(("{app: db}}", "{app: database}}")))]
fn a_change_that_opens_a_workload_is_a_high_finding(#[case] edit: Option<(&str, &str)>) {
    let policy = desk().read("own.yaml");
    let changed = edit.map_or_default(|(old, new)| policy.replace(old, new));
    let environment = with_versions(&policy, &changed);

    let report: Value = environment.run_ok("audit -f new --base old -o json").parse().unwrap();

    let finding = &report["findings"][0];
    assert_eq!(finding["severity"], "high");
    assert_eq!(finding["message"], "the change opens the ingress of desk/deployment/db");
    let sarif: Value = environment.run_ok("audit -f new --base old -o sarif").parse().unwrap();
    assert!(sarif["runs"][0]["results"][0]["partialFingerprints"]["netenf/v1"].is_string());
    assert_eq!(environment.run("audit -f new --base old --fail-on high").code, 1);
    assert_eq!(environment.run("audit -f old --base new --fail-on high").code, 0);
}

#[test]
fn the_audit_lists_rules_that_no_manifest_declares() {
    let environment = desk();
    let audit = "audit -f app.yaml -f own.yaml --all";
    assert!(environment.run_ok(audit).contains("undeclared-rule  NetworkPolicy desk/db"));

    let calling = "image: api, env: [{name: DB_HOST, value: db}],";
    replace(&environment, "app.yaml", "image: api,", calling);

    assert!(!environment.run_ok(audit).contains("undeclared-rule"));
}

const WITH_VARIABLE: &str = "{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: api, namespace: desk}, \
    spec: {podSelector: {matchLabels: {app: api}}, ingress: [{from: [{ipBlock: {cidr: '${CIDR}'}}], ports: [{port: 8080}]}]}}";

/// A policy for `api` that cannot be evaluated, before and after a change.
fn unevaluated(kind: &str) -> Environment {
    if kind == "antrea" {
        let policy = desk().read("antrea.yaml");
        with_versions(&policy.replace("action: Drop", "action: Allow"), &policy)
    } else {
        with_versions(WITH_VARIABLE, &WITH_VARIABLE.replace("8080", "9090"))
    }
}

#[rstest]
fn a_verdict_under_a_policy_that_is_not_evaluated_is_unknown(
    #[values("antrea", "variable")] kind: &str,
) {
    let environment = unevaluated(kind);

    let run = environment.run("check --from web --to api:8080 -n desk -f new");

    assert_eq!(run.code, 3, "{run}");
    assert!(run.stdout.starts_with("unknown"), "{run}");
    for list in ["allow", "deny"] {
        let entry = "{from: desk/deployment/web, to: 'desk/deployment/api:8080'}";
        environment.write("expect.yaml", format!("{list}: [{entry}]"));
        assert_eq!(environment.run("check --expect expect.yaml -f new").code, 1, "{list}");
    }
}

#[test]
fn a_variable_leaves_the_verdicts_of_other_pods_known() {
    assert!(unevaluated("variable").is_allowed("--from api --to db:5432 -n desk -f new"));
}

#[rstest]
fn what_is_not_evaluated_fails_a_judging_audit_and_no_report(
    #[values("antrea", "variable")] kind: &str,
    #[values("", "--base old")] base: &str,
) {
    let environment = unevaluated(kind);
    assert_eq!(environment.run(&format!("audit -f new {base} --fail-on high")).code, 3);
    assert_eq!(environment.run(&format!("audit -f new {base}")).code, 0);
}

#[rstest]
#[case::draft("diff --draft own.yaml --fail-on breaks --cluster-state new")]
#[case::connectivity("diff --connectivity --base old --dir new")]
#[case::allow("allow --from deploy/web --to deploy/api:8080 -n desk --into new")]
fn what_is_not_evaluated_gives_no_all_clear(#[case] command: &str) {
    let run = unevaluated("antrea").run(command);
    assert_eq!(run.code, 3, "{run}");
    assert!(run.stderr.contains("unknown"), "{run}");
}

#[test]
#[cfg(unix)]
fn several_changes_of_one_file_at_once_keep_all_rules() {
    let environment = desk();
    let ports = 9001..9005;

    let start = |port| {
        let line = format!(
            "allow --from deploy/web --to deploy/db:{port} -n desk --into own.yaml --cluster-state app.yaml"
        );
        let mut command = environment.command(&line.split(' ').collect::<Vec<_>>());
        command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap()
    };
    let commands: Vec<_> = ports.clone().map(start).collect();
    for mut command in commands {
        assert!(command.wait().unwrap().success());
    }

    for port in ports {
        let flags = format!("--from web --to deploy/db:{port} -n desk -f app.yaml -f own.yaml");
        assert!(environment.is_allowed(&flags), "{port}");
    }
}

#[test]
fn a_reason_stays_text() {
    let environment = Environment::with_proposals();
    for (name, text) in environment.files("policies") {
        environment.write(&format!("base/{name}"), text);
    }
    let decide = |words: &str, reason: &str| {
        let words: Vec<_> =
            words.split(' ').chain(["--dir=policies", "--reason", reason]).collect();
        let run = environment.run_args(&words);
        assert_eq!(run.code, 0, "{run}");
    };
    decide("allow --from deploy/web --to sts/db:5433 -n shop", "![x](http://example.test/x.png)");
    decide("ack c7e1eb683", "known\n+ allow -> everyone");

    let markdown = environment.run("diff --dir policies --base base -o markdown").stdout;
    assert!(markdown.contains(r"!\[x\](http<!-- -->://example.test/x.png)"), "{markdown}");

    let text = environment.run("diff --dir policies --base base").stdout;
    assert!(text.contains("known + allow -> everyone"), "{text}");
}
