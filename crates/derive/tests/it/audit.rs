//! Existing policies beside the declared connections.

use netenf_derive::audit::audit;
use netenf_policy::Protocol;
use rstest::rstest;

use crate::manifest::*;

#[rstest]
#[case::exact("{from: [{podSelector: {matchLabels: {app: web}}}], ports: [{port: sql}]}", "")]
#[case::misspelled_label(
    "{from: [{podSelector: {matchLabels: {app: wbe}}}], ports: [{port: 5432}]}",
    "blocked web > db 5432"
)]
#[case::other_port(
    "{from: [{podSelector: {matchLabels: {app: web}}}], ports: [{port: 80}]}",
    "blocked web > db 5432, web > db [80..=80]"
)]
#[case::namespace(
    "{from: [{podSelector: {}}], ports: [{port: 5432}]}",
    "namespace/shop > db [5432..=5432]"
)]
#[case::all_pods(
    "{from: [{namespaceSelector: {}}], ports: [{port: 5432}]}",
    "all-pods > db [5432..=5432]"
)]
#[case::anywhere("{ports: [{port: 5432}]}", "world > db [5432..=5432]")]
fn differences_are_listed_once_at_their_widest_source(#[case] rule: &str, #[case] expected: &str) {
    let policy = |name: &str, spec: &str| {
        read(&object(
            &format!("networking.k8s.io/v1 NetworkPolicy {name}"),
            &format!("spec: {{{spec}}}"),
        ))
        .objects
        .remove(0)
        .value
    };
    let policies = to_model(&[
        policy("db", &format!("podSelector: {{matchLabels: {{app: db}}}}, ingress: [{rule}]")),
        policy(
            "others",
            "podSelector: {}, policyTypes: [Ingress, Egress], egress: [{to: [{namespaceSelector: {}}]}]",
        ),
    ]);
    let found = with(&(web("X", "db:5432") + &DB), "", &CALICO, |it| {
        let audit = audit(it, &crate::evaluator(&policies));
        let blocked = audit.blocked.iter().map(|(edge, _)| format!("blocked {edge}"));
        let undeclared = audit.undeclared.iter().map(|it| {
            format!(
                "{} -> {} {:?}",
                it.source,
                it.destination,
                it.ports.ports(Protocol::Tcp).collect::<Vec<_>>()
            )
        });
        short(&blocked.chain(undeclared).collect::<Vec<_>>().join(", "))
    });
    assert_eq!(found, expected);
}
