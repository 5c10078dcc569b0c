//! Intents in annotations and in files.

use rstest::rstest;

use crate::manifest::*;

const INTENT: &str = "networkenforcer.kubewarden.io/v1alpha1 NetworkIntent i";

#[rstest]
#[case::service("to", "svc/db:80", "web > db 8080")]
#[case::name_of_a_service("to", "db.shop.svc:80", "web > db 8080")]
#[case::workload("to", "deploy/db", "web > db 5432, web > db 8080")]
#[case::client("from", "shop/deployment/db:80/udp", "db > web 80/UDP")]
#[case::world("to", "world:443", "web > world 443")]
#[case::every_port("to", "192.0.2.7/24", "web > 192.0.2.0/24")]
#[case::range("to", "[2001:db8::1]:8000-8010", "web > 2001:db8::1/128 8000-8010")]
#[case::domain("to", "*.example.com:443", "web > *.example.com 443")]
#[case::labels("from", "edge/a=b,c=d:80", "edge/a=b,c=d > web 80")]
#[case::namespace("from", "namespace/edge:80", "namespace/edge > web 80")]
#[case::all_pods("from", "all-pods:80", "all-pods > web 80")]
#[case::api_server("from", "apiserver:9443", "apiserver > web 9443, !broad")]
#[case::api_server_without_a_port("from", "apiserver", "!invalid")]
#[case::short_name_of_a_service("to", "db.shop:80", "web > db 8080")]
#[case::kubelet("to", "kubelet:10250", "web > nodes 10250")]
#[case::unknown_workload("to", "deployment/gone", "!invalid")]
#[case::unknown_service("to", "svc/gone", "!invalid")]
#[case::misspelled("to", "wrold", "!invalid")]
#[case::invalid_port("to", "world:70000", "!invalid")]
#[case::domain_as_a_client("from", "example.com", "!invalid")]
fn both_forms_declare_the_same(#[case] field: &str, #[case] peer: &str, #[case] expected: &str) {
    let intent =
        object(INTENT, &format!("spec: {{workload: deployment/web, {field}: ['{peer}']}}"));
    assert_eq!(derived(&(intent + &deployment("web", "") + &DB)), expected);
    let annotation =
        format!("annotations: {{networkenforcer.kubewarden.io/intent-{field}: '{peer}'}}");
    assert_eq!(derived(&(with_metadata(&deployment("web", ""), &annotation) + &DB)), expected);
}

#[rstest]
#[case::list(
    "world:443,svc/db:80,edge/a=b,c=d:1",
    "edge/b+d 1, shop/db 8080, 0.0.0.0/0 443, ::/0 443"
)]
#[case::all_pods_are_not_the_world("all-pods", "/")]
#[case::no_domain_in_a_network_policy("api.example.com:443", "!External")]
#[case::port_within_a_range("world:80-90, world:85", "0.0.0.0/0 80, ::/0 80")]
fn an_annotation_becomes_rules(#[case] peers: &str, #[case] expected: &str) {
    let web = with_metadata(
        &deployment("web", ""),
        &format!("annotations: {{networkenforcer.kubewarden.io/intent-to: '{peers}'}}"),
    );
    assert_eq!(with(&(web + &DB), "", &CALICO, |it| rules(it, "deployment-web-egress")), expected);
}

#[rstest]
#[case::pods_of_others(
    "podLabels: {app: backup}, to: ['svc/db:5432']",
    "networkintent/i > db 5432"
)]
#[case::no_subject("to: [world]", "!invalid")]
#[case::empty_labels("podLabels: {}, to: [world]", "!invalid")]
#[case::unknown_field("workload: deployment/db, egress: [world]", "!invalid")]
fn an_intent_names_a_workload_or_labels(#[case] spec: &str, #[case] expected: &str) {
    assert_eq!(derived(&(object(INTENT, &format!("spec: {{{spec}}}")) + &DB)), expected);
}

#[test]
fn an_intent_puts_no_default_deny_into_its_namespace() {
    let intent = object(
        &INTENT.replace(" i", " other/i"),
        "spec: {podLabels: {app: backup}, to: ['shop/svc/db:5432']}",
    );
    with(&(intent + &DB), "", &CALICO, |it| {
        assert_eq!(it.denied_namespaces().map(|it| &**it).collect::<Vec<_>>(), ["shop"]);
        assert_eq!(rules(it, "deployment-db-ingress"), "other/backup 5432");
    });
}
