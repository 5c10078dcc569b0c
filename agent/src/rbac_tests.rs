//! Compares `agent/rbac.yaml` with the kinds that the agent watches.
//!
//! `tests/cluster/rbac.rs` shows with a real API server that the agent needs each of its rights.

use std::collections::BTreeSet;

use netenf_cluster::Kind;

/// The kinds for which the `ClusterRole` allows exactly these verbs, as `RESOURCE[.GROUP]`.
fn kinds_with(verbs: &[&str]) -> BTreeSet<String> {
    let documents: Vec<serde_json::Value> =
        serde_saphyr::from_multiple(include_str!("../rbac.yaml")).unwrap();
    let role = documents.iter().find(|document| document["kind"] == "ClusterRole").unwrap();
    let rules = role["rules"].as_array().unwrap().iter();
    let rules = rules.filter(|rule| rule["verbs"] == serde_json::json!(verbs));
    let kinds = rules.flat_map(|rule| {
        let group = rule["apiGroups"][0].as_str().unwrap();
        let resources = rule["resources"].as_array().unwrap().iter();
        resources.map(move |resource| format!("{}.{group}", resource.as_str().unwrap()))
    });
    kinds.map(|kind| kind.trim_end_matches('.').to_owned()).collect()
}

#[test]
fn the_agent_may_read_exactly_what_it_watches() {
    let definitions = "customresourcedefinitions.apiextensions.k8s.io";
    let watched = Kind::all().map(Kind::resource).chain([definitions]);
    assert_eq!(kinds_with(&["list", "watch"]), watched.map(str::to_owned).collect());
}

#[test]
fn the_role_of_readers_may_list_each_kind_of_policy() {
    let roles = include_str!("../../charts/network-enforcer/templates/user-roles.yaml");
    let rules = roles.lines().filter_map(|line| line.strip_prefix("- {apiGroups:"));
    let rules: Vec<Vec<&str>> =
        rules.map(|rule| rule.split(['[', ']', ',', ' ']).collect()).collect();
    for kind in netenf_objects::object::PolicyKind::all() {
        let (plural, group) = kind.plural_and_group();
        let allows =
            |rule: &Vec<&str>| [group, plural, "list"].iter().all(|word| rule.contains(word));
        assert!(
            rules.iter().any(allows),
            "user-roles.yaml has no rule to list {}",
            kind.resource()
        );
    }
}
