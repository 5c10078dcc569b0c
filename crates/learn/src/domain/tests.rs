use rstest::rstest;

use super::*;

#[rstest]
#[case::plain("API.Example.com.", "api.example.com")]
#[case::search_list("example.com example.com.shop.svc.cluster.local", "example.com")]
#[case::search_domain_of_the_node("example.com example.com.ec2.internal", "example.com")]
#[case::pod_of_a_service(
    "db-0.db db-0.db.shop.svc.cluster.local",
    "db-0.db db-0.db.shop.svc.cluster.local"
)]
#[case::another_country("example.com example.com.au", "example.com example.com.au")]
#[case::star("*.example.com a*.example.com *", "")]
#[case::control_bytes("a\u{1b}[2J.example.com a\n.example.com", "")]
#[case::one_label("localhost", "")]
#[case::address("203.0.113.7", "")]
#[case::empty_label("a..example.com", "")]
fn only_valid_names_that_were_asked_for_get_rules(#[case] observed: &str, #[case] expected: &str) {
    let names: Vec<String> =
        rule_names(observed.split(' ')).iter().map(ToString::to_string).collect();
    assert_eq!(names.join(" "), expected);
}

#[rstest]
#[case::siblings("a.example.com b.example.com c.example.com", "*.example.com")]
#[case::narrowest("a.cdn.example.com b.cdn.example.com c.d.cdn.example.com", "*.cdn.example.com")]
#[case::too_few("a.example.com b.example.com example.com", "")]
#[case::top_level("a.com b.com c.com", "")]
#[case::second_level("a.co.uk b.co.uk c.co.uk", "")]
#[case::sites_of_users("a.github.io b.github.io c.github.io", "")]
#[case::buckets("a.s3.amazonaws.com b.s3.amazonaws.com c.s3.amazonaws.com", "")]
#[case::above_buckets("sts.amazonaws.com iam.amazonaws.com ec2.amazonaws.com", "")]
#[case::above_storage(
    "a.table.core.windows.net b.queue.core.windows.net c.table.core.windows.net",
    ""
)]
#[case::above_a_network("a.fastly.net b.fastly.net c.fastly.net", "")]
#[case::services("a.b.svc.cluster.local c.d.svc.cluster.local e.f.svc.cluster.local", "")]
fn a_pattern_never_spans_a_public_suffix(#[case] names: &str, #[case] expected: &str) {
    let names = names.split(' ').map(|name| DomainName::parse(name).unwrap()).collect();
    let patterns: Vec<String> =
        common_patterns(&names).iter().map(|(pattern, _)| pattern.to_string()).collect();
    assert_eq!(patterns.join(" "), expected);
}
