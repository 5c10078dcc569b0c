//! Small applications in `tests/testdata/derive`, each of which stands for a way to install software.
#![expect(clippy::disallowed_methods, reason = "the inputs are files")]

use netenf_derive::verdicts::denials;
use netenf_derive::{Derivation, Hints, Language, Options, Symbol, UnknownClients};
use rstest::rstest;

use crate::cilium::peers;
use crate::manifest::*;

fn check(name: &str, options: &Options, check: impl FnOnce(&Derivation<'_>)) {
    let text =
        std::fs::read_to_string(netenf_testkit::testdata(&format!("derive/{name}.yaml"))).unwrap();
    with(&text, "", options, check);
}

fn plain(text: &str) -> String {
    text.replace("default/", "").replace("statefulset/", "")
}

#[rstest]
#[case::ring(
    "ring",
    "left > left 7001?, left > right 7002?, right > left 7001?, right > right 7002?, monitoring > left 7900, monitoring > right 7900",
    "? > left 7001, ? > right 7002"
)]
#[case::proxy_only("proxy-only", "edge > apiserver, world > edge 80, !dynamic", "edge > backends")]
#[case::spawner(
    "spawner",
    "boss > role=session 7000?, boss > apiserver, !dynamic, !broad",
    "boss > created-pods"
)]
#[case::node_address(
    "node-address",
    "probe > daemonset/stats 7125, probe > nodes 10250, node-port-clients > daemonset/stats 7125",
    ""
)]
#[case::scrape_config("scrape-config", "scraper > apiserver, scraper > nodes 10250", "")]
#[case::port_keys(
    "port-keys",
    "front > meter 7001, front > panel 7005, gen > toggles 7011, gen > toggles 7012",
    "? > meter 7002, ? > meter 7003, ? > panel 7004"
)]
#[case::outside(
    "outside",
    "cloner > git.example.com 443, scanner > registry.example.com 443?, site > site.example.com 443?, ingress > site 8080",
    ""
)]
#[case::headless_port("headless-port", "door > rooms 7100", "")]
#[case::foreign_db(
    "foreign-db",
    "!dangling, !dangling",
    "front > books.data.svc.cluster.local 5432, mailer > queue.data.svc.cluster.local 5672"
)]
#[case::sibling_hint(
    "sibling-hint",
    "till > books 5432, till > queue 5672, books > books 5432, queue > queue 5672",
    ""
)]
#[case::bare_name_in_list(
    "bare-name-in-list",
    "alpha > alpha 7300, alpha > beta 7300, beta > alpha 7300, beta > beta 7300",
    ""
)]
#[case::sidecar_config("sidecar-config", "board > numbers 7090, board > apiserver", "")]
#[case::self_address("self-address", "queue > queue 7093", "? > queue 7092")]
#[case::host_and_url("host-and-url", "front > meter 7002", "? > meter 7001, ? > meter 7003")]
#[case::two_jobs("two-jobs", "job/migrate > books 5432", "")]
#[case::container_port(
    "container-port",
    "planner > registry 7000, runner > registry 7000",
    "? > runner 7100"
)]
#[case::replica_port(
    "replica-port",
    "web > store 7000, store > store 7000, store > store 7101",
    ""
)]
#[case::node_variable("node-variable", "daemonset/meter > nodes 10250", "")]
#[case::unknown_operand("unknown-operand", "!isolated", "")]
#[case::internal_class("internal-class", "world > site 7001, internal-clients > ledger 7000", "")]
#[case::own_pods("own-pods", "web > keeper 7000, keeper > keeper 7000, keeper > keeper 7001", "")]
#[case::sibling_guesses(
    "sibling-guesses",
    "web > relay 7100, keeper > keeper 7000, keeper > keeper 7001, relay > keeper 7000, relay > relay 7100",
    ""
)]
#[case::noise("noise", "", "")]
fn the_edges_findings_and_gaps_are_right(
    #[case] name: &str,
    #[case] edges: &str,
    #[case] expected_gaps: &str,
) {
    check(name, &CALICO, |derivation| {
        assert_eq!([plain(&summary(derivation)), plain(&gaps(derivation))], [edges, expected_gaps]);
    });
}

#[rstest]
#[case::alias(
    "cilium-external-name",
    "",
    "egress",
    "books.default.svc.cluster.local books.example.com"
)]
#[case::balancer("cilium-balancer", "", "ingress", "remote-node world")]
#[case::ingress("cilium-ingress", "", "ingress", "ingress")]
#[case::named_ingress("cilium-ingress", "ingress", "ingress", "ingress")]
fn cilium_gets_the_right_peers(
    #[case] name: &str,
    #[case] controller: &str,
    #[case] direction: &str,
    #[case] expected: &str,
) {
    let bindings = [(Symbol::IngressController, controller.parse().into_iter().collect())].into();
    check(name, &Options { bindings, ..enforced_by("cilium") }, |derivation| {
        assert_eq!(peers(derivation, &format!("deployment-front-{direction}")), expected);
    });
}

#[test]
fn accepted_hints_hide_no_port_without_a_client() {
    let accepted = Options { hints: Hints::Accept, ..CALICO.clone() };
    check("ring", &accepted, |derivation| {
        assert_eq!(plain(&gaps(derivation)), "? > left 7001, ? > right 7002");
    });
    let options = Options { unknown_clients: UnknownClients::Namespace, ..accepted };
    check("hint-hides-client", &options, |derivation| {
        assert_eq!(
            rules(derivation, "statefulset-books-ingress"),
            "default/ 5432, default/books+one+till 5432"
        );
    });
}

#[rstest]
fn the_policies_allow_each_declared_connection(
    #[values("two-jobs", "bare-cronjob", "namespace-answer", "foreign-db")] name: &str,
) {
    check(name, &CALICO, |derivation| {
        let model = to_model(&objects(derivation, Language::NetworkPolicy));
        let evaluator = crate::evaluator(&model);
        for edge in derivation.edges.iter().filter(|edge| derivation.is_accepted(edge)) {
            assert_eq!(denials(derivation, &evaluator, edge), Some(Vec::new()), "{edge}");
        }
    });
}

#[test]
fn an_address_in_a_shared_file_is_marked() {
    check("shared-config", &CALICO, |derivation| {
        let edges = derivation.edges.iter().filter(|edge| !edge.is_dns());
        assert_eq!(edges.map(|edge| edge.evidence[0].shared_by).collect::<Vec<_>>(), [Some(2); 2]);
    });
}

#[test]
fn the_name_of_a_service_in_a_secret_is_quoted_with_its_port() {
    check("foreign-db", &CALICO, |derivation| {
        assert!(
            derivation.findings[1].message.starts_with("queue.data.svc.cluster.local:5672 names")
        );
    });
}

#[rstest]
#[case::display_name(web("SMTP_HOSTNAME", "Corner Shop"), "")]
#[case::any_fields(web("A", "b") + &object("example.com/v1 Queue mail", "spec: {shards: 2}"), "!undeclared")]
#[case::only_settings(web("A", "b") + &object("cert-manager.io/v1 Issuer own", "spec: {selfSigned: {}}"), "")]
#[case::metrics(
    deployment(
        "web",
        "ports: [{name: metrics, containerPort: 1}, {name: healthz, containerPort: 2}]"
    ),
    ""
)]
#[case::probe(
    deployment("web", "ports: [{containerPort: 1}], livenessProbe: {httpGet: {port: 1}}"),
    ""
)]
fn only_a_sign_is_a_question(#[case] text: String, #[case] expected: &str) {
    assert_eq!(
        with(&text, "", &CALICO, |derivation| summary(derivation) + &gaps(derivation)),
        expected
    );
}

#[rstest]
#[case::open("ignore: []", 1, "")]
#[case::ignored("ignore: [mail]", 0, "")]
#[case::answered("to: ['192.0.2.1:25']", 0, "192.0.2.1/32 25")]
fn a_shared_name_is_one_question(
    #[case] answer: &str,
    #[case] questions: usize,
    #[case] rule: &str,
) {
    let readers =
        ["one", "two"].map(|name| deployment(name, "envFrom: [{configMapRef: {name: all}}]"));
    let intent = object(
        "networkenforcer.kubewarden.io/v1alpha1 NetworkIntent one",
        &format!("spec: {{workload: deployment/one, {answer}}}"),
    );
    let text =
        readers.concat() + &object("v1 ConfigMap all", "data: {MAIL_ADDR: 'mail:25'}") + &intent;
    with(&text, "", &CALICO, |derivation| {
        assert_eq!(
            (derivation.questions().count(), &*rules(derivation, "deployment-two-egress")),
            (questions, rule)
        );
    });
}
