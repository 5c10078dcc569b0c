//! What a change of policies does to a declared connection.

use std::collections::BTreeSet;

use netenf_analysis::endpoint::EndpointPattern;
use netenf_analysis::preflight::DeclaredConnection;
use netenf_overview::Completeness;
use netenf_overview::draft::{Before, Drafted, Effect};
use netenf_policy::Protocol;
use rstest::rstest;

use crate::shop::{OPEN, call_to_db, db_allows, web_may_call, with_input};

#[derive(Debug, PartialEq)]
enum Harm {
    None,
    Possible,
    Certain,
}

fn compare(before: &str, after: &str, declared: &[DeclaredConnection]) -> Effect {
    let drafted = Drafted {
        changed: BTreeSet::new(),
        objects: BTreeSet::new(),
        authenticating: Vec::new(),
        relabeled: Vec::new(),
        workloads: BTreeSet::new(),
        sidecars: Vec::new(),
        unroutable: BTreeSet::new(),
        has_fault: false,
    };
    let before = with_input(before, declared, Completeness::Cluster, Before::new);
    with_input(after, declared, Completeness::Cluster, |input| before.compare(input, &drafted))
}

fn harm(before: &str, after: &str, call: DeclaredConnection) -> Harm {
    match &compare(before, after, &[call]).declared[..] {
        [] => Harm::None,
        [(_, denial)] if denial.is_certain => Harm::Certain,
        [_] => Harm::Possible,
        several => panic!("{several:?}"),
    }
}

#[rstest]
#[case::first_policy_allows_it(OPEN, &db_allows("web", 5432), Harm::None)]
#[case::first_policy_lacks_the_client(OPEN, &db_allows("db", 5432), Harm::Certain)]
#[case::port_changes(&db_allows("web", 5432), &db_allows("web", 80), Harm::Certain)]
#[case::policy_is_deleted(&db_allows("web", 5432), OPEN, Harm::None)]
#[case::denied_already(&db_allows("web", 80), &db_allows("db", 5432), Harm::None)]
fn only_a_new_denial_counts(#[case] before: &str, #[case] after: &str, #[case] expected: Harm) {
    assert_eq!(harm(before, after, call_to_db()), expected);
}

#[rstest]
#[case::first_policy(OPEN, &web_may_call("52.0.0.0/8", 443), Harm::Possible)]
#[case::first_policy_lacks_the_port(OPEN, &web_may_call("52.0.0.0/8", 80), Harm::Certain)]
#[case::same_range(&web_may_call("52.0.0.0/8", 443), &web_may_call("52.0.0.0/8", 443), Harm::None)]
#[case::range_grows(&web_may_call("52.1.0.0/16", 443), &web_may_call("52.0.0.0/8", 443), Harm::None)]
#[case::range_shrinks(
    &web_may_call("52.0.0.0/8", 443),
    &web_may_call("52.1.0.0/16", 443),
    Harm::Possible
)]
#[case::port_changes(
    &web_may_call("52.0.0.0/8", 443),
    &web_may_call("52.0.0.0/8", 80),
    Harm::Certain
)]
fn a_name_may_have_any_address_of_a_rule(
    #[case] before: &str,
    #[case] after: &str,
    #[case] expected: Harm,
) {
    let server = EndpointPattern::DomainName("api.example.com".to_owned());
    let call = DeclaredConnection { server, transport: (Protocol::Tcp, 443), ..call_to_db() };
    assert_eq!(harm(before, after, call), expected);
}

#[rstest]
#[case::policy_is_deleted(&db_allows("web", 5432), OPEN, true)]
#[case::port_changes(&db_allows("web", 5432), &db_allows("web", 80), true)]
#[case::first_policy(OPEN, &db_allows("web", 5432), false)]
#[case::no_change(&db_allows("web", 5432), &db_allows("web", 5432), false)]
fn what_is_newly_allowed_is_listed(
    #[case] before: &str,
    #[case] after: &str,
    #[case] allows_more: bool,
) {
    assert_eq!(!compare(before, after, &[]).allowed.is_empty(), allows_more);
}
