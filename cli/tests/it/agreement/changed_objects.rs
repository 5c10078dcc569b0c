//! A draft of Services and workloads is judged by the policies in force.

use rstest::rstest;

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
}
