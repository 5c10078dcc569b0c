use netenf_policy::TransportSet;
use rstest::rstest;

use super::*;
use netenf_objects::object;

/// Pods without an owner in the namespace `shop`, labelled with their names.
fn pods(names: &str) -> String {
    let pod = |name: &str| {
        format!(
            "---\n{{apiVersion: v1, kind: Pod, metadata: {{name: {name}, namespace: shop, labels: {{app: {name}}}}}}}\n"
        )
    };
    names.split_whitespace().map(pod).collect()
}

/// A policy on `app=db` with these ingress rules.
fn policy(rules: &str) -> String {
    format!(
        "---\n{{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {{name: db, namespace: shop}}, \
         spec: {{podSelector: {{matchLabels: {{app: db}}}}, policyTypes: [Ingress], ingress: [{rules}]}}}}\n"
    )
}

fn words(changes: &[ReachabilityChange]) -> Vec<String> {
    let place = |place: &LinkEndpoint| match place {
        LinkEndpoint::Workload(workload) => workload.name.to_string(),
        LinkEndpoint::Nodes(names) => names.join(","),
        LinkEndpoint::DomainNames(patterns) => {
            patterns.iter().map(ToString::to_string).collect::<Vec<_>>().join(",")
        }
        LinkEndpoint::ExternalAddresses(ranges) => ranges
            .iter()
            .map(|range| format!("{}-{}", range.first, range.last))
            .collect::<Vec<_>>()
            .join(","),
    };
    let set = |transports: &TransportSet| match (transports.is_all(), transports.is_empty()) {
        (true, _) => "all".to_owned(),
        (_, true) => "nothing".to_owned(),
        _ => transports
            .ports(netenf_policy::Protocol::Tcp)
            .map(|range| range.start().to_string())
            .collect::<Vec<_>>()
            .join(","),
    };
    let passes = |passing: &AllowedTransports| {
        let (some, all) = (set(&passing.any_pair), set(&passing.every_pair));
        if passing.is_partial() { format!("{some} or {all}") } else { some }
    };
    let change = |one: &ReachabilityChange| {
        let (source, destination) = (place(&one.source), place(&one.destination));
        format!("{source} {destination}: {} to {}", passes(&one.before), passes(&one.after))
    };
    changes.iter().map(change).collect()
}

fn changes(before: &str, after: &str) -> Vec<String> {
    let read = |text: &str| {
        let (objects, diagnostics) = object::parse_objects("test", text);
        assert_eq!(diagnostics, []);
        Index::of(objects)
    };
    let (before, after) = (read(before), read(after));
    let workloads = |index: &Index| -> Vec<(Workload, Vec<Endpoint>)> {
        let endpoints = |own: &Workload| (own.clone(), index.endpoints_of(own).unwrap());
        index.top_workloads().map(endpoints).collect()
    };
    let (olds, news) = (workloads(&before), workloads(&after));
    let reaches = [&before, &after].map(|index| Reachability::new(index.policies()));
    let snapshots = [
        ReachabilitySnapshot { reach: &reaches[0], index: &before, workloads: &olds },
        ReachabilitySnapshot { reach: &reaches[1], index: &after, workloads: &news },
    ];
    let all = compare(snapshots[0], snapshots[1], |_| true);
    let has_more = |new: &TransportSet, old: &TransportSet| old.union(new) != *old;
    let wider = all.iter().filter(|ReachabilityChange { before, after, .. }| {
        has_more(&after.any_pair, &before.any_pair)
            || has_more(&after.every_pair, &before.every_pair)
    });
    assert!(wider.eq(&newly_allowed(snapshots[0], snapshots[1], |_| true)));
    words(&all)
}

const WEB: &str = "{from: [{podSelector: {matchLabels: {app: web}}}], ports: [{port: 5432}]}";
const WORLD: &str = "0.0.0.0-255.255.255.255";

#[rstest]
#[case::same(&policy(WEB), &policy(WEB), &[])]
#[case::isolated("", &policy(WEB), &["web db: all to 5432", &format!("{WORLD} db: all to nothing")])]
#[case::another_port(&policy(WEB), &policy(&WEB.replace("5432", "5433")), &["web db: 5432 to 5433"])]
#[case::gone(&policy(WEB), &policy(""), &["web db: 5432 to nothing"])]
#[case::blocks_are_compared_by_what_they_hold(
    &policy("{from: [{ipBlock: {cidr: 10.0.0.0/8}}], ports: [{port: 443}]}"),
    &policy("{from: [{ipBlock: {cidr: 10.0.0.0/9}}, {ipBlock: {cidr: 10.192.0.0/10}}], ports: [{port: 443}]}"),
    &["10.128.0.0-10.191.255.255 db: 443 to nothing"]
)]
#[case::the_same_in_other_blocks(
    &policy("{from: [{ipBlock: {cidr: 10.0.0.0/8}}]}"),
    &policy("{from: [{ipBlock: {cidr: 10.0.0.0/9}}, {ipBlock: {cidr: 10.128.0.0/9}}]}"),
    &[]
)]
fn lists_differences_between_policies(
    #[case] before: &str,
    #[case] after: &str,
    #[case] expected: &[&str],
) {
    let all = pods("db web");
    assert_eq!(changes(&format!("{all}{before}"), &format!("{all}{after}")), expected);
}

#[test]
fn lists_connections_of_a_new_workload() {
    let found = changes(&(pods("db") + &policy(WEB)), &(pods("db web") + &policy(WEB)));
    let expected = [
        "db web: nothing to all".to_owned(),
        "web db: nothing to 5432".to_owned(),
        format!("web {WORLD}: nothing to all"),
        format!("{WORLD} web: nothing to all"),
    ];
    assert_eq!(found, expected);
}

#[test]
fn addresses_of_pods_are_not_external() {
    let own = "---\n{apiVersion: v1, kind: Pod, metadata: {name: web, namespace: shop, labels: {app: web}}, \
               status: {podIP: 10.0.0.1}}\n";
    let rule = "{from: [{ipBlock: {cidr: 10.0.0.1/32}}]}";
    let all = pods("db") + own;
    let found = changes(&(all.clone() + &policy("")), &(all + &policy(rule)));
    assert_eq!(found, ["web db: nothing to all"]);
}

#[test]
fn reports_a_change_for_only_some_pods() {
    let pod = |name: &str| {
        format!(
            "---\n{{apiVersion: v1, kind: Pod, metadata: {{name: {name}, namespace: shop, labels: {{app: db, pod: \
             {name}}}, ownerReferences: [{{apiVersion: apps/v1, kind: StatefulSet, name: db, uid: u, controller: \
             true}}]}}}}\n"
        )
    };
    let all = pods("web") + &pod("db-0") + &pod("db-1");
    let closed = |rules| policy(rules).replace("app: db}", "pod: db-0}");
    let found = changes(&all, &(all.clone() + &closed("")));
    assert_eq!(
        found,
        ["web db: all to all or nothing", &format!("{WORLD} db: all to all or nothing")]
    );
    let found = changes(&(all.clone() + &closed("")), &(all + &closed(WEB)));
    assert_eq!(found, ["web db: all or nothing to all or 5432"]);
}

#[test]
fn groups_nodes_with_the_same_change() {
    let node = |name: &str, role: &str| {
        format!(
            "---\n{{apiVersion: v1, kind: Node, metadata: {{name: {name}, labels: {{role: {role}}}}}}}\n"
        )
    };
    let edge = node("n1", "edge");
    let all = pods("db") + &edge + &node("n2", "core") + &node("n3", "core");
    let found = changes(&(pods("db") + &edge), &all);
    assert_eq!(found, ["db n2,n3: nothing to all", "n2,n3 db: nothing to all"]);
    let found = changes(&all, &(all.clone() + &policy("")));
    assert_eq!(found, ["n1,n2,n3 db: all to nothing", &format!("{WORLD} db: all to nothing")]);
}
