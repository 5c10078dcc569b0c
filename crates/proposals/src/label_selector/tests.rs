use rstest::rstest;

use super::*;

#[rstest]
#[case("app=web", Some(true))]
#[case("app == web, tier", Some(true))]
#[case("app!=web", Some(false))]
#[case("app in (db, web),!canary", Some(true))]
#[case("app in (db, notin)", Some(false))]
#[case("tier notin (front),app", Some(false))]
#[case("app=", Some(false))]
#[case("", None)]
#[case("app=web,", None)]
#[case("app in (web", None)]
#[case("app web", None)]
#[case("app:web", None)]
fn selectors_mean_what_they_do_for_kubectl(#[case] text: &str, #[case] matches: Option<bool>) {
    let labels: Labels = [("app", "web"), ("tier", "front")].into_iter().collect();
    assert_eq!(parse(text).ok().map(|selector| selector.matches(&labels)), matches);
}
