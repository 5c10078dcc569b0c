use rstest::rstest;

use super::super::tests::{index, place, reach};
use super::*;

fn group(group: &Group) -> String {
    match group {
        Group::Workloads(all) => {
            all.iter().map(|workload| &*workload.name).collect::<Vec<_>>().join("+")
        }
        Group::Outside(other) => place(other),
    }
}

/// All links between groups, one per line.
fn lines(objects: &[&str], wanted: &str) -> Vec<String> {
    let index = index(objects);
    let workloads: Vec<(Workload, Vec<Endpoint>)> = index
        .top_workloads()
        .map(|workload| (workload.clone(), index.endpoints_of(workload).unwrap()))
        .collect();
    let is_wanted = |workload: &Workload| wanted.is_empty() || *workload.name == *wanted;
    let links = reach(&index).group_links(&index, &workloads, is_wanted);
    let line = |link: &GroupLink| {
        let ports = if link.allowed.any_pair.is_all() { "all" } else { "some ports" };
        format!("{} > {}: {ports}", group(&link.sources), group(&link.destinations))
    };
    links.iter().map(line).collect()
}

const PODS: [&str; 4] = ["pod a app=web", "pod b app=web", "pod c app=db", "pod d app=job"];
const CLOSED: &str =
    "policy closed {podSelector: {matchLabels: {app: db}}, policyTypes: [Ingress]}";
const WEB_TO_DB: &str = "policy db {podSelector: {matchLabels: {app: db}}, ingress: [{from: [{podSelector: {matchLabels: {app: web}}}], ports: [{port: 5432}]}]}";

#[rstest]
#[case::no_policies_make_one_group(&[], "", &["a+b+c+d > a+b+c+d: all", "a+b+c+d > 0.0.0.0/0: all", "0.0.0.0/0 > a+b+c+d: all"])]
#[case::a_closed_workload(&[CLOSED], "", &["a+b+c+d > a+b+d: all", "a+b+c+d > 0.0.0.0/0: all", "0.0.0.0/0 > a+b+d: all"])]
#[case::a_rule_for_two_workloads(&[WEB_TO_DB], "", &["a+b > c: some ports", "a+b+c+d > a+b+d: all", "a+b+c+d > 0.0.0.0/0: all", "0.0.0.0/0 > a+b+d: all"])]
#[case::one_workload(&[WEB_TO_DB], "c", &["a+b > c: some ports", "c > a+b+d: all", "c > 0.0.0.0/0: all"])]
fn joins_workloads_that_policies_treat_alike(
    #[case] policies: &[&str],
    #[case] wanted: &str,
    #[case] expected: &[&str],
) {
    assert_eq!(lines(&[&PODS[..], policies].concat(), wanted), expected);
}
