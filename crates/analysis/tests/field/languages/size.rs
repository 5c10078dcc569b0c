//! Large policies are answered.

use rstest::rstest;

use super::*;

const ITEMS: u16 = 30_000;

fn list(item: impl Fn(u16) -> String) -> String {
    (1..=ITEMS).map(item).collect::<Vec<_>>().join(", ")
}

fn names() -> String {
    let names = list(|number| format!("{{matchPattern: '*.a{number}.io'}}"));
    let dns = format!("{{toPorts: [{{ports: [{{port: '53'}}], rules: {{dns: [{names}]}}}}]}}");
    cilium::policy("web", &format!("egress: [{dns}, {{toFQDNs: [{names}]}}]"))
}

fn ports() -> String {
    let operations = list(|number| format!("{{operation: {{ports: ['{}']}}}}", number * 2));
    let policy = format!("spec: {{rules: [{{to: [{operations}]}}]}}");
    let namespace = "{kind: Namespace, metadata: {name: shop, labels: {istio-injection: enabled}}}";
    format!(
        "{namespace}\n---\n{}",
        object("security.istio.io/v1", "AuthorizationPolicy", "shop/a", &policy)
    )
}

fn wildcards() -> String {
    let pattern = format!("{{matchPattern: '{}b.io'}}", "*a".repeat(120));
    cilium::policy("web", &format!("egress: [{}, {{toFQDNs: [{pattern}]}}]", cilium::DNS))
}

#[rstest]
#[case::names(names(), "web b.a7.io:443 allow".into())]
#[case::ports(ports(), "web api:81 deny".into())]
#[case::wildcards(wildcards(), format!("web {}.io:443 deny", "a".repeat(63)))]
#[timeout(std::time::Duration::from_mins(1))]
fn a_large_policy_is_answered(#[case] objects: String, #[case] claim: String) {
    assert_claims(&[objects], &claim);
}
