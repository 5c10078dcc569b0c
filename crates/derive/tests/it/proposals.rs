//! Declared rules in stored proposals and policies.

use netenf_api::{Mode, WorkloadNetworkPolicy, WorkloadNetworkPolicyProposal as Proposal};
use netenf_derive::backend::proposal::declared;
use netenf_derive::{Hints, Options};
use netenf_proposals::merge::declared::{Declared, merge_policy, merge_proposal};
use rstest::rstest;

use crate::manifest::*;

/// The ingress of `db` with these clients.
fn ingress(peers: &str) -> Declared {
    let annotation =
        format!("annotations: {{networkenforcer.kubewarden.io/intent-from: '{peers}'}}");
    first(&(with_metadata(&deployment("db", ""), &annotation) + &deployment("web", "")), &CALICO)
}

fn first(manifests: &str, options: &Options) -> Declared {
    with(manifests, "", options, |it| declared(it, &it.proposals()[0]).unwrap())
}

fn rule_count(proposal: &Proposal) -> usize {
    proposal.spec.kubernetes.as_ref().unwrap().ingress.as_ref().map_or(0, Vec::len)
}

fn reasons(proposal: &Proposal) -> Vec<&str> {
    proposal.status.as_ref().unwrap().uncovered.iter().map(|item| item.reason.as_str()).collect()
}

#[rstest]
#[case::same_port(80, &[])]
#[case::other_port(81, &["UnknownOwner"])]
fn an_observed_client_closes_the_gap_of_its_port(#[case] port: u16, #[case] expected: &[&str]) {
    let mut learned = merge_proposal(None, &ingress(&format!("deploy/web:{port}")));
    learned.status.as_mut().unwrap().rules[0].count = 1;
    let declared = first(&(deployment("db", "") + &service("db", "ports: [{port: 80}]")), &CALICO);
    assert_eq!(reasons(&merge_proposal(Some(&learned), &declared)), expected);
}

#[rstest]
fn each_kind_of_rule_is_added_kept_refused_and_removed(
    #[values(
        "deploy/web:80",
        "world:80",
        "192.0.2.1:80-90",
        "all-pods:80",
        "namespace/edge",
        "edge/a=b:80",
        "apiserver:9443"
    )]
    peer: &str,
) {
    let (empty, declared) = (merge_proposal(None, &ingress("")), ingress(peer));
    let stored = merge_proposal(Some(&empty), &declared);
    assert_eq!(stored, merge_proposal(None, &declared));
    assert!(rule_count(&stored) > 0);
    assert_eq!(merge_proposal(Some(&stored), &declared), stored, "deriving again changes nothing");
    assert_eq!(
        merge_proposal(Some(&stored), &ingress("")),
        empty,
        "what is no longer declared is removed"
    );

    let mut seen = stored.clone();
    seen.status.as_mut().unwrap().rules.iter_mut().for_each(|rule| rule.count = 1);
    assert_eq!(
        merge_proposal(Some(&seen), &ingress("")).spec,
        stored.spec,
        "what was observed stays"
    );

    let edited = Proposal { spec: empty.spec.clone(), ..stored };
    let merged = merge_proposal(Some(&edited), &declared);
    assert_eq!(merged.spec, empty.spec, "what a person removed is not added again");
    assert!(merged.status.unwrap().rules.iter().all(|rule| rule.refused));
}

#[test]
fn a_rule_follows_the_new_selector_of_its_peer() {
    let manifests = web("X", "db:80") + &DB;
    let (before, after) = (
        first(&manifests, &CALICO),
        first(&manifests.replace("{app: web}", "{app: shop}"), &CALICO),
    );
    assert_eq!(
        merge_proposal(Some(&merge_proposal(None, &before)), &after),
        merge_proposal(None, &after)
    );
}

#[test]
fn a_hint_is_no_rule_without_consent() {
    let key =
        "env: [{name: A, valueFrom: {configMapKeyRef: {name: c, key: db.server, optional: true}}}]";
    let manifests =
        deployment("web", key) + &deployment("db", "") + &service("db", "ports: [{port: 80}]");
    let listed = merge_proposal(None, &first(&manifests, &CALICO));
    assert_eq!((rule_count(&listed), reasons(&listed)), (0, vec!["UnknownOwner", "Ambiguous"]));
    let accepted = merge_proposal(
        Some(&listed),
        &first(&manifests, &Options { hints: Hints::Accept, ..CALICO.clone() }),
    );
    let status = accepted.status.as_ref().unwrap();
    assert_eq!(
        (rule_count(&accepted), status.rules[0].provenance.as_str(), reasons(&accepted)),
        (1, "hint", vec!["UnknownOwner"]),
        "the port still has no known client"
    );
}

#[test]
fn a_promoted_policy_keeps_its_rules_and_lists_new_ones() {
    let proposal = merge_proposal(None, &ingress("deploy/web:80"));
    let policy = WorkloadNetworkPolicy {
        metadata: proposal.metadata,
        spec: proposal.spec.to_policy_spec(Mode::Protect),
        status: None,
    };
    let merged = merge_policy(&policy, &ingress("deploy/web:80 deploy/web:81"));
    let items = merged
        .status
        .iter()
        .flat_map(|status| &status.uncovered)
        .map(|item| (item.reason.as_str(), item.port));
    assert_eq!((&merged.spec, items.collect::<Vec<_>>()), (&policy.spec, vec![("Late", Some(81))]));
    assert_eq!(merge_policy(&merged, &ingress("deploy/web:80")).status.unwrap().uncovered, []);
}

#[test]
fn the_rule_for_the_api_server_stays_as_long_as_it_is_declared() {
    let egress = |peers: &str, options: &Options| {
        let web = with_metadata(
            &deployment("web", ""),
            &format!("annotations: {{networkenforcer.kubewarden.io/intent-to: '{peers}'}}"),
        );
        with(&web, "", options, |it| declared(it, &it.proposals()[1]).unwrap())
    };
    let stored = merge_proposal(
        None,
        &egress("apiserver", &bound(netenf_derive::Symbol::ApiServer, "10.0.0.1:6443")),
    );
    assert_eq!(merge_proposal(Some(&stored), &egress("apiserver", &CALICO)).spec, stored.spec);
    assert_eq!(
        merge_proposal(Some(&stored), &egress("", &CALICO)).spec.kubernetes.unwrap().egress,
        None
    );
}
