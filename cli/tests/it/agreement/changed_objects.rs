//! A draft of Services and workloads is judged by the policies in force.

use rstest::rstest;

use super::Case;
use super::networks::case;

const SERVICE: &str = "kind: Service, metadata: {name: api,";
const SERVER: &str = "kind: StatefulSet, metadata: {name: api,";
const CLIENT: &str = "kind: StatefulSet, metadata: {name: web,";

#[rstest]
#[case::the_same_objects("8080", &[SERVICE, SERVER, CLIENT], ["8080", "8080"], ["works", "works"])]
#[case::a_closed_target_port("8080", &[SERVICE], ["8080", "9090"], ["fails", "fails"])]
#[case::an_open_target_port("8080, endPort: 9090", &[SERVICE], ["8080", "9090"], ["works", "unknown"])]
#[case::a_renamed_port("main", &[SERVER], ["name: main", "name: http"], ["fails", "unknown"])]
#[case::a_renumbered_port("main", &[SERVICE, SERVER], ["8080", "9090"], ["works", "unknown"])]
#[case::another_protocol("main", &[SERVER], ["name: main", "name: main, protocol: UDP"], ["fails", "unknown"])]
#[case::a_target_by_name("8080", &[SERVICE], ["8080", "main"], ["works", "works"])]
#[case::without_its_address("8080", &[SERVICE], ["clusterIP: 10.96.0.20,", ""], ["works", "works"])]
#[case::a_mistyped_selector("8080", &[SERVICE], ["app: api", "app: apo"], ["unknown", "unknown"])]
#[case::a_lost_port("8080", &[SERVICE], ["port: 80,", "port: 81,"], ["unknown", "unknown"])]
#[case::a_missing_port_in_an_address("8080", &[CLIENT], ["cluster.local", "cluster.local:81"], ["unknown", "unknown"])]
#[case::another_label("8080", &[CLIENT], ["app: web", "app: front"], ["fails", "unknown"])]
#[case::one_more_label("8080", &[CLIENT], ["{labels: {", "{labels: {version: v2, "], ["works", "works"])]
#[case::the_network_of_the_host("8080", &[CLIENT], ["serviceAccountName: web", "hostNetwork: true, dnsPolicy: ClusterFirstWithHostNet"], ["fails", "unknown"])]
#[case::a_new_client("8080", &[CLIENT], ["web", "batch"], ["fails", "fails"])]
#[case::denied_before("1", &[CLIENT], ["image: web", "image: new"], ["works", "works"])]
fn the_connections_are_those_after_the_draft(
    #[case] port: &str,
    #[case] objects: &[&str],
    #[case] edit: [&str; 2],
    #[case] without_and_with_traffic: [&str; 2],
) {
    let rule = format!(
        "{{from: [{{podSelector: {{matchLabels: {{app: web}}}}}}], ports: [{{port: {port}}}]}}"
    );
    let case = case("control-allowed", |objects| objects, &rule);
    case.add_object(&case.environment.read("policy.yaml"));
    let all = case.environment.read("objects.yaml");
    let drafted =
        all.split_inclusive('\n').filter(|line| objects.iter().any(|object| line.contains(object)));
    let drafted = drafted.collect::<String>().replace(edit[0], edit[1]);
    case.environment.write("policy.yaml", format!("apiVersion: v1\nkind: List\nitems:\n{drafted}"));
    let answers = ["", "--input-file flows.jsonl"]
        .map(|flags| case.draft(&format!("--fail-on breaks {flags}")));
    assert_eq!(answers, without_and_with_traffic);
    let is_about_the_same_call = answers[0] != "unknown" && port != "1" && edit[0] != "web";
    if is_about_the_same_call {
        assert_eq!([case.check(), case.map("")], [answers[0]; 2]);
    }
}

#[test]
fn a_service_keeps_its_address() {
    let case = case(
        "control-allowed",
        |objects| objects.replace("api.shop.svc.cluster.local", "10.96.0.20"),
        "",
    );
    let service = "{apiVersion: v1, kind: Service, metadata: {name: api, namespace: shop}, spec: {selector: {app: api}, ports: [{port: 80, targetPort: 8080}]}}";
    case.environment
        .write("policy.yaml", format!("{}\n---\n{service}", case.environment.read("policy.yaml")));
    assert_eq!(case.draft(""), "fails");
    assert_eq!(
        case.json("check --from shop/sts/web --to 10.96.0.20:80 -f policy.yaml")["verdict"],
        "deny"
    );
}

#[test]
fn a_service_that_has_no_endpoints_already_is_no_effect_of_the_draft() {
    let case = case("control-allowed", |objects| objects, "{}");
    case.add_object(
        "{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, addressType: IPv4, endpoints: [], \
         metadata: {name: api, namespace: shop, labels: {kubernetes.io/service-name: api}}}",
    );
    let check = case
        .environment
        .run("check --from shop/sts/web --to shop/svc/api:80 --cluster-state objects.yaml");
    assert!(check.to_string().contains("no endpoint"), "{check}");
    assert_eq!(case.draft(""), "works");
}

/// The line of an object, as a document.
fn object(case: &Case, start: &str) -> String {
    let objects = case.environment.read("objects.yaml");
    objects.lines().find(|line| line.contains(start)).unwrap()[2..].to_owned()
}

#[rstest]
#[case::unchanged("app: api", "works")]
#[case::mistyped("app: apo", "unknown")]
fn a_headless_service_must_keep_its_pods(#[case] selector: &str, #[case] right: &str) {
    let case = case("control-allowed", |objects| objects.replace("10.96.0.20", "None"), "");
    case.environment.write("policy.yaml", object(&case, SERVICE).replace("app: api", selector));
    assert_eq!(case.draft("--fail-on breaks"), right);
}

#[rstest]
#[case::unchanged("app: web", "allow")]
#[case::relabeled("app: front", "deny")]
#[case::another_key("role: web", "deny")]
fn a_template_starts_a_pod_beside_the_running_ones(
    #[case] label: &str,
    #[case] verdict: &str,
    #[values(false, true)] is_known_by_pods: bool,
) {
    let rule = "{from: [{podSelector: {matchLabels: {app: web}}}]}";
    let case = case("control-allowed", |objects| objects, rule);
    let client = object(&case, CLIENT);
    if is_known_by_pods {
        case.replace("objects.yaml", &format!("- {client}\n"), "");
    }
    case.environment.write("web.yaml", client.replace("app: web", label));
    let output =
        case.json("check --from shop/sts/web --to shop/svc/api:80 -f policy.yaml -f web.yaml");
    assert_eq!(output["verdict"], verdict);
}

#[rstest]
#[case("kubectl", "-k", "kustomization.yaml", "resources: [templates/web.yaml]")]
#[case(
    "helm",
    "--release app --chart",
    "Chart.yaml",
    "{apiVersion: v2, name: app, version: 1.0.0}"
)]
#[ignore = "needs kubectl and Helm; `make test-all` runs it"]
fn rendered_objects_start_new_pods_too(
    #[case] program: &str,
    #[case] flag: &str,
    #[case] file: &str,
    #[case] content: &str,
) {
    let case = case(
        "control-allowed",
        |objects| objects,
        "{from: [{podSelector: {matchLabels: {app: web}}}]}",
    );
    case.environment
        .write("app/templates/web.yaml", object(&case, CLIENT).replace("app: web", "app: front"));
    case.environment.write(&format!("app/{file}"), content);
    let words = format!(
        "check --from shop/sts/web --to shop/svc/api:80 --cluster-state objects.yaml -f policy.yaml {flag} app"
    );
    let mut command = case.environment.command(&words.split(' ').collect::<Vec<_>>());
    command.env("PATH", netenf_testkit::binary::peer_program(program).with_file_name(""));
    let run = case.environment.run_command(&mut command, b"");
    assert!(run.code == 1 && run.stdout.contains("web-new-statefulset"), "{run}");
}
