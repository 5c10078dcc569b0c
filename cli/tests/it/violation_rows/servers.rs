//! A server is one question, whether it was seen by name, by address or as a hidden network.

use rstest::rstest;
use serde_json::{Value, json};

use super::{PROTECT, Shop, Workload, denied, hidden, passed, with};

const API: &str = "10.244.1.2";
const WEB: &str = "10.244.1.3";
const SERVER: &str = "198.51.100.10";
const SMS: &str = "https://sms.example.com";

const CILIUM: &str = "{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: cilium, namespace: kube-system}, spec: {selector: {matchLabels: {k8s-app: cilium}}, template: {metadata: {labels: {k8s-app: cilium}}, spec: {hostNetwork: true, containers: [{name: cilium-agent, image: cilium}]}}}}";

fn monitored(settings: &[&str], others: &[&str], flows: &[Value]) -> Shop {
    let api = Workload { settings, ..Workload::new("api", API) };
    let shop = Shop::new(&[api, Workload::new("web", WEB)], others);
    shop.learn(&[&[passed(WEB, API, 8080)], flows].concat());
    shop.run_ok("promote namespace/shop --scope workload");
    shop
}

fn by_address() -> Value {
    passed(API, SERVER, 443)
}

fn as_public() -> Value {
    hidden(by_address(), "api", "public")
}

fn texts(shop: &Shop) -> Vec<String> {
    let questions = shop.questions().into_iter();
    questions.map(|(_, text)| text.split("; declared").next().unwrap().to_owned()).collect()
}

#[rstest]
#[case::address(&[by_address()], "", "external/198.51.100.10, probably the same server")]
#[case::network(&[as_public()], "--cidr 198.51.100.10/32", "network/pub, probably the same server")]
#[case::both(
    &[as_public(), by_address()],
    "",
    "external/198.51.100.10, probably the same server, but the source hides the address, so there may be others"
)]
fn a_declared_name_and_the_server_that_was_seen_need_one_answer(
    #[case] flows: &[Value],
    #[case] flags: &str,
    #[case] seen_as: &str,
    #[values(true, false)] is_allowed: bool,
) {
    let shop = monitored(&[SMS], &[], flows);
    let expected = format!("api -> external/sms.example.com 443/TCP: seen 1 time as {seen_as}");
    assert_eq!(texts(&shop), [expected]);

    let id = shop.questions().remove(0).0;
    shop.run_ok(&if is_allowed {
        format!("allow {id} {flags}")
    } else {
        format!("ack {id} --reason no")
    });
    shop.run_ok(PROTECT);
    let check = shop.run(&format!("check --from deployment/api --to {SERVER}:443"));
    assert_eq!(check.code == 0, is_allowed, "{check}");
}

#[rstest]
#[case::address_in_a_rule(&[], "call external/sms.example.com and 198.51.100.10/32 on 443/TCP")]
#[case::name_in_a_rule(&[CILIUM], "and 198.51.100.10/32 on 443/TCP, wherever that name points")]
fn allowing_both_names_both(#[case] others: &[&str], #[case] expected: &str) {
    let shop = monitored(&[SMS], others, &[by_address()]);
    let allow = shop.run(&format!("allow {}", shop.questions()[0].0));
    assert!(allow.to_string().contains(expected), "{allow}");
}

#[test]
fn another_cidr_for_the_name_leaves_the_question_about_the_address() {
    let shop = monitored(&[SMS], &[], &[by_address()]);
    shop.run_ok(&format!("allow {} --cidr 203.0.113.0/24", shop.questions()[0].0));
    assert_eq!(texts(&shop), [format!("api -> external/{SERVER} 443/TCP: seen 1 time")]);
}

#[test]
fn the_id_of_the_address_does_not_decide_about_the_name() {
    let shop = monitored(&[SMS], &[], &[]);
    shop.learn(&[by_address()]);
    shop.run_ok(&format!("ack {} --reason telemetry", shop.id_of_row(SERVER)));
    let [text] = &texts(&shop)[..] else { panic!("{:?}", texts(&shop)) };
    assert!(text.starts_with("api -> external/sms.example.com 443/TCP: not seen yet"), "{text}");
}

#[rstest]
#[case::two_names(&[SMS, "https://pay.example.com"], 443, &[
    "api -> external/198.51.100.10 443/TCP: seen 1 time",
    "api -> external/pay.example.com 443/TCP: not seen yet, but the client has called 198.51.100.10 on this port",
    "api -> external/sms.example.com 443/TCP: not seen yet, but the client has called 198.51.100.10 on this port",
])]
#[case::another_port(&[SMS], 8443, &[
    "api -> external/198.51.100.10 8443/TCP: seen 1 time",
    "api -> external/sms.example.com 443/TCP: not seen yet",
])]
fn an_address_that_may_be_of_another_server_stays_a_question(
    #[case] settings: &[&str],
    #[case] port: u16,
    #[case] expected: &[&str],
) {
    assert_eq!(texts(&monitored(settings, &[], &[passed(API, SERVER, port)])), expected);
}

#[rstest]
#[case::the_allowed_server(as_public(), &[])]
#[case::another_network(hidden(by_address(), "api", "private"), &["api -> network/pvt 443/TCP: seen 1 time"])]
#[case::another_port(hidden(passed(API, SERVER, 80), "api", "public"), &["api -> network/pub 80/TCP: seen 1 time"])]
#[case::a_drop(
    hidden(denied(API, SERVER, 443, "Egress"), "api", "public"),
    &["api -> network/pub 443/TCP: blocked 1 time"]
)]
fn the_cidr_of_a_name_covers_its_hidden_network(#[case] later: Value, #[case] expected: &[&str]) {
    let shop = monitored(&[SMS], &[], &[]);
    shop.run_ok(&format!("allow {} --cidr {SERVER}/32", shop.questions()[0].0));
    shop.run_ok(PROTECT);
    shop.learn(&[later]);
    assert_eq!(texts(&shop), expected);
}

#[test]
fn a_name_that_was_blocked_unseen_is_no_violation_later() {
    let shop = monitored(&[SMS], &[], &[]);
    shop.run_ok(&format!("ack {} --reason unwanted", shop.questions()[0].0));
    shop.run_ok(PROTECT);
    let destination = json!({"address": SERVER, "names": ["sms.example.com"]});
    shop.learn(&[with(denied(API, SERVER, 443, "Egress"), &json!({"destination": destination}))]);
    assert_eq!(shop.run_ok("violations --exit-code"), "");
}

#[test]
fn a_rule_for_one_address_leaves_the_question_about_its_network() {
    let shop = monitored(&[], &[], &[as_public()]);
    shop.run_ok(&format!("allow --from deployment/api --to {SERVER}:443"));
    shop.learn(&[as_public()]);
    assert_eq!(texts(&shop).len(), 1);
    assert_eq!(shop.run(PROTECT).code, 1);
}

#[rstest]
#[case::before_the_promotion(true)]
#[case::in_monitor_mode(false)]
fn a_name_that_was_allowed_unseen_replaces_its_address(#[case] is_seen_early: bool) {
    let flows = [by_address()];
    let shop = monitored(&[], &[CILIUM], if is_seen_early { &flows } else { &[] });
    shop.run_ok("allow --from deployment/api --to sms.example.com:443");
    shop.learn(&flows);
    assert_eq!(texts(&shop).len(), 1);

    let destination = json!({"address": SERVER, "names": ["sms.example.com"]});
    shop.learn(&[with(by_address(), &json!({"destination": destination}))]);
    assert_eq!(texts(&shop), [""; 0]);
}

#[rstest]
#[case::all_passed(&[by_address()], "seen 1 time")]
#[case::all_dropped(&[denied(API, SERVER, 443, "Egress")], "blocked 1 time")]
#[case::one_of_each(&[by_address(), denied(API, SERVER, 443, "Egress")], "blocked 1 time")]
fn what_passed_in_protect_mode_is_not_called_blocked(
    #[case] flows: &[Value],
    #[case] evidence: &str,
) {
    let shop = monitored(&[], &[], &[]);
    shop.run_ok(PROTECT);
    shop.learn(flows);
    assert_eq!(texts(&shop), [format!("api -> external/{SERVER} 443/TCP: {evidence}")]);
}
