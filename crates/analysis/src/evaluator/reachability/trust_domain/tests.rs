use netenf_objects::translation::authorization_policy;
use rstest::rstest;
use serde_json::json;

use super::*;

#[rstest]
#[case::no_policy(&[], None)]
#[case::no_principal(&[""], Some("cluster.local"))]
#[case::only_patterns(&["* */ns/a/sa/b"], Some("cluster.local"))]
#[case::a_url(&["spiffe://cluster.local/ns/a/sa/b"], Some("cluster.local"))]
#[case::another_domain(&["example.org/ns/a/sa/b"], Some("example.org"))]
#[case::a_foreign_client_first(&["a.org/ns/a/sa/b z.org/ns/a/*", "z.org/ns/c/sa/d"], Some("z.org"))]
#[case::as_often_as_the_default(&["a.org/ns/a/sa/b", "cluster.local/ns/a/sa/b"], Some("cluster.local"))]
fn the_trust_domain_is_the_one_that_principals_name_most(
    #[case] principals: &[&str],
    #[case] expected: Option<&str>,
) {
    let policy = |principals: &&str| {
        let source = json!({"principals": principals.split_whitespace().collect::<Vec<_>>()});
        let spec = json!({"selector": {}, "rules": [{"from": [{"source": source}]}]});
        Arc::new(authorization_policy("", "shop", "web", &serde_json::from_value(spec).unwrap()))
    };
    let policies: Vec<Arc<Policy>> = principals.iter().map(policy).collect();
    assert_eq!(trust_domain(&Index::default(), &policies), expected);
}
