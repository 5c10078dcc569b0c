use netenf_api::istio::{IstioFrom, IstioOperation, IstioSource, IstioTo, IstioWorkloadSelector};
use proptest::prelude::*;
use rstest::rstest;

use super::*;

/// A policy with labels (`app=web`), a slash, and rules (`a,b:80,443`), separated by spaces. A rule
/// without principals or ports allows all of them.
fn policy(text: &str) -> AuthorizationPolicySpec {
    let (labels, rules) = text.split_once('/').unwrap();
    let list = |text: &str| -> Vec<String> {
        text.split(',').filter(|one| !one.is_empty()).map(str::to_owned).collect()
    };
    let labels = labels.split_whitespace().map(|label| label.split_once('=').unwrap());
    let rules = rules.split_whitespace().map(|rule| {
        let (principals, ports) = rule.split_once(':').unwrap();
        IstioRule {
            from: (!principals.is_empty())
                .then(|| IstioFrom { source: IstioSource { principals: list(principals) } })
                .into_iter()
                .collect(),
            to: vec![IstioTo { operation: IstioOperation { ports: list(ports) } }],
        }
    });
    AuthorizationPolicySpec {
        selector: Some(IstioWorkloadSelector {
            match_labels: labels.map(|(key, value)| (key.to_owned(), value.to_owned())).collect(),
        }),
        rules: rules.collect(),
        ..AuthorizationPolicySpec::default()
    }
}

#[rstest]
#[case::the_same("app=web / a:80", "app=web / a:80", true)]
#[case::one_port_more("app=web / a:80", "app=web / a:80,443", true)]
#[case::one_port_less("app=web / a:80,443", "app=web / a:80", false)]
#[case::every_port("app=web / a:80,443", "app=web / a:", true)]
#[case::no_longer_every_port("app=web / a:", "app=web / a:80", false)]
#[case::one_client_more("app=web / a:80", "app=web / a:80 b:80", true)]
#[case::another_client("app=web / a:80", "app=web / b:80", false)]
#[case::everyone("app=web / a:80", "app=web / :80", true)]
#[case::no_longer_everyone("app=web / :80", "app=web / *:80", false)]
#[case::a_longer_prefix("app=web / ab*:80", "app=web / a*:80", true)]
#[case::a_shorter_prefix("app=web / a*:80", "app=web / ab*:80", false)]
#[case::a_prefix_by_a_suffix("app=web / a*:80", "app=web / *a*:80", false)]
#[case::split_rule("app=web / a,b:80,443", "app=web / a:80,443 b:443 b:80", true)]
#[case::first_rule("app=web /", "app=web / a:80", true)]
#[case::no_rule_left("app=web / a:80", "app=web /", false)]
#[case::fewer_pods("app=web / a:80", "app=web tier=edge / a:80", true)]
#[case::more_pods("app=web tier=edge / a:80", "app=web / a:80", false)]
#[case::other_pods("app=web / a:80", "app=api / a:80", false)]
#[case::no_longer_all_pods(" / a:80", "app=web / a:80", true)]
fn finds_changes_that_deny_nothing_new(
    #[case] old: &str,
    #[case] new: &str,
    #[case] expected: bool,
) {
    assert_eq!(is_eased(&policy(old), &policy(new)), expected);
}

#[rstest]
#[case::another_action(|spec: &mut AuthorizationPolicySpec| spec.action = IstioAction::Deny)]
#[case::a_source_without_fields(|spec: &mut AuthorizationPolicySpec| {
    spec.rules[0].from.push(IstioFrom::default());
})]
fn what_is_not_understood_is_no_easing(#[case] change: fn(&mut AuthorizationPolicySpec)) {
    let (old, mut new) = (policy("app=web / a:80"), policy("app=web / a:80"));
    change(&mut new);
    assert!(!is_eased(&old, &new) && !is_eased(&new, &old));
}

proptest! {
    /// Whatever the old policy allows, an eased one allows too.
    #[test]
    fn an_eased_policy_allows_what_was_allowed(
        old in "( ((a|b|ab|a\\*|\\*b)(,a)?)?:(1|2|1,2|)){0,3}",
        new in "( ((a|b|ab|a\\*|\\*b|\\*)(,b)?)?:(1|2|1,2|)){0,3}",
    ) {
        let (old, new) = (policy(&format!("/{old}")), policy(&format!("/{new}")));
        let allows = |spec: &AuthorizationPolicySpec, client: &str, port: u16| {
            let body = netenf_api::IstioPolicySpec { rules: spec.rules.clone(), ..Default::default() };
            crate::backend::authorization_policy::tests::istio_allows(&body, client, port)
        };
        let all = ["", "a", "b", "ab", "ac", "cb", "c"].iter().flat_map(|one| [(one, 1), (one, 2), (one, 3)]);
        let mut denied = all.filter(|(one, port)| allows(&old, one, *port) && !allows(&new, one, *port));
        if is_eased(&old, &new) {
            prop_assert_eq!(denied.next(), None);
        }
    }
}
