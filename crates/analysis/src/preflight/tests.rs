use std::sync::Arc;

use netenf_api::{Direction, WorkloadNetworkPolicyProposal};
use netenf_learn as learn;
use rstest::rstest;
use serde_json::{Value, json};

use super::*;

fn egress(rules: &Value, evidence: &Value) -> Resource {
    let object: WorkloadNetworkPolicyProposal = serde_json::from_value(json!({
        "metadata": {"name": "deployment-web-egress", "namespace": "shop"},
        "spec": {"backend": "kubernetes", "direction": "Egress", "kubernetes": {
            "podSelector": {"matchLabels": {"app": "web"}}, "policyTypes": ["Egress"], "egress": rules,
        }},
        "status": {"rules": evidence},
    }))
    .unwrap();
    object.into()
}

fn evidence(provenance: &str, kind: &str, first: &str) -> Value {
    json!([{
        "peer": {"kind": kind, "namespace": "openshift-dns"}, "port": 5353, "protocol": "UDP",
        "provenance": provenance, "count": 1, "firstSeen": first,
    }])
}

fn of(object: &Resource) -> Vec<Check> {
    with_window(object, Some(90_000))
}

/// A recording of this time, whose last flow is at 100,000 s.
fn recorded(window: Option<i64>) -> RecordedTime {
    window.map(|window| (100_000 - window, 100_000)).into_iter().collect()
}

fn with_window(object: &Resource, window: Option<i64>) -> Vec<Check> {
    let facts = PreflightInput {
        kept_blocked: &netenf_proposals::connection::KeptBlocked::of([object]),
        object,
        recorded: &recorded(window),
        denied: None,
        is_recorded: true,
        index: &Index::default(),
        dns: None,
        egress: None,
        has_files: false,
        is_live: false,
        enforcer: Enforcer::Unknown,
        reach: None,
    };
    let limits = Requirements::default();
    run_checks(&facts, &limits)
}

fn result(items: &[Check], name: CheckName) -> CheckResult {
    items.iter().find(|item| item.name == name).unwrap().result
}

fn named(labels: &Value) -> Value {
    let namespace = json!({"matchLabels": {"kubernetes.io/metadata.name": "kube-system"}});
    json!({"namespaceSelector": namespace, "podSelector": {"matchLabels": labels}})
}

/// A rule allows DNS if its peer, protocol and port match a DNS server.
#[rstest]
#[case::everything(json!([{}]), CheckResult::Pass)]
#[case::the_port_to_everyone(json!([{"ports": [{"port": 53, "protocol": "UDP"}]}]), CheckResult::Pass)]
#[case::the_dns_pods(json!([{"to": [named(&json!({"k8s-app": "kube-dns"}))], "ports": [{"port": 53, "protocol": "UDP"}]}]), CheckResult::Pass)]
#[case::behind_its_target_port(json!([{"to": [named(&json!({"k8s-app": "kube-dns"}))], "ports": [{"port": 5353, "protocol": "UDP"}]}]), CheckResult::Pass)]
#[case::by_its_name(json!([{"to": [named(&json!({"k8s-app": "kube-dns"}))], "ports": [{"port": "dns", "protocol": "UDP"}]}]), CheckResult::Pass)]
#[case::in_a_range(json!([{"to": [{"namespaceSelector": {}}], "ports": [{"port": 50, "endPort": 60, "protocol": "UDP"}]}]), CheckResult::Pass)]
#[case::all_ports_of_another(json!([{"to": [{"podSelector": {"matchLabels": {"app": "db"}}}]}]), CheckResult::Fail)]
#[case::own_namespace(json!([{"to": [{"podSelector": {}}], "ports": [{"port": 53, "protocol": "UDP"}]}]), CheckResult::Fail)]
#[case::other_pods_there(json!([{"to": [named(&json!({"app": "metrics"}))], "ports": [{"port": 53, "protocol": "UDP"}]}]), CheckResult::Fail)]
#[case::tcp_only(json!([{"ports": [{"port": 53, "protocol": "TCP"}]}]), CheckResult::Fail)]
#[case::other_port(json!([{"ports": [{"port": 5432, "protocol": "UDP"}]}]), CheckResult::Fail)]
#[case::nothing(json!([]), CheckResult::Fail)]
fn dns_is_allowed_if_a_query_reaches_a_server(#[case] rules: Value, #[case] expected: CheckResult) {
    assert_eq!(result(&of(&egress(&rules, &json!([]))), CheckName::Dns), expected);
}

#[rstest]
#[case::all_pods_on_all_ports(json!({}), json!(null), CheckResult::Pass)]
#[case::some_pods_on_all_ports(json!({"app": "metrics"}), json!(null), CheckResult::Fail)]
#[case::some_pods_on_a_range(json!({"app": "metrics"}), json!([{"port": 5000, "endPort": 6000, "protocol": "UDP"}]), CheckResult::Fail)]
fn a_wide_rule_for_some_pods_is_not_taken_for_one_to_unknown_servers(
    #[case] labels: Value,
    #[case] ports: Value,
    #[case] expected: CheckResult,
) {
    let namespace = json!({"matchLabels": {"kubernetes.io/metadata.name": "openshift-dns"}});
    let peer = json!({"namespaceSelector": namespace, "podSelector": {"matchLabels": labels}});
    let known = evidence("infrastructure", "Dns", "1970-01-01T00:00:00Z");
    let policy = egress(&json!([{"to": [peer], "ports": ports}]), &known);
    assert_eq!(result(&of(&policy), CheckName::Dns), expected);
}

#[rstest]
#[case::known("Dns", "openshift-dns", CheckResult::Pass)]
#[case::not_known("Deployment", "openshift-dns", CheckResult::Fail)]
#[case::elsewhere("Dns", "shop", CheckResult::Fail)]
fn finds_a_custom_dns_server_in_the_evidence(
    #[case] kind: &str,
    #[case] namespace: &str,
    #[case] expected: CheckResult,
) {
    let rules = json!([{
        "to": [{
            "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": namespace}},
            "podSelector": {"matchLabels": {"dns": "default"}},
        }],
        "ports": [{"port": 5353, "protocol": "UDP"}],
    }]);
    let known = evidence("infrastructure", kind, "1970-01-01T00:00:00Z");
    assert_eq!(result(&of(&egress(&rules, &known)), CheckName::Dns), expected);
}

/// The last flow is at 100,000 s, 1970-01-02T03:46:40Z.
#[rstest]
#[case::old("observed", "1970-01-02T02:46:00Z", CheckResult::Pass)]
#[case::new("observed", "1970-01-02T02:47:00Z", CheckResult::Fail)]
#[case::infrastructure("infrastructure", "1970-01-02T02:47:00Z", CheckResult::Pass)]
fn the_quiet_check_passes_without_new_rules(
    #[case] provenance: &str,
    #[case] first: &str,
    #[case] expected: CheckResult,
) {
    let object = egress(&json!([{}]), &evidence(provenance, "Deployment", first));
    assert_eq!(result(&of(&object), CheckName::Quiet), expected);
}

#[rstest]
#[case(0, "0s")]
#[case(59, "59s")]
#[case(60, "1m")]
#[case(3_600, "1h")]
#[case(3_660, "61m")]
#[case(86_400, "24h")]
#[case(90_000, "25h")]
#[case(200_001, "2d")]
fn formats_durations_in_a_fitting_unit(#[case] seconds: i64, #[case] expected: &str) {
    assert_eq!(window::format_duration(seconds), expected);
}

/// Three connections from web to an external address, and one to db.
fn denied() -> Vec<DeniedTraffic> {
    let endpoint =
        |peer| std::sync::Arc::new(learn::proposal::ObservedEndpoint { peer, labels: None });
    let named = |kind: &str, name: &str| learn::proposal::Peer {
        kind: Some(kind.into()),
        namespace: Some("shop".into()),
        name: Some(name.into()),
        ..learn::proposal::Peer::default()
    };
    let outside = learn::proposal::Peer {
        kind: Some("External".into()),
        address: Some("203.0.113.7".parse().unwrap()),
        ..learn::proposal::Peer::default()
    };
    let edge = |destination, port, count| DeniedTraffic {
        has_subject_in_id: false,
        is_unexpected: false,
        other_protocol: None,
        policy: ("shop".to_owned(), "deployment-web-egress".to_owned()),
        direction: Direction::Egress,
        mode: netenf_api::Mode::Protect,
        rule: None,
        isolated_by: None,
        allowed_by: Vec::new(),
        edge: learn::proposal::ObservedEdge {
            source: endpoint(named("Deployment", "web")),
            destination: endpoint(destination),
            protocol: netenf_policy::Protocol::Tcp,
            port_names: Vec::new(),
            port,
            count,
            observations: count,
            is_learned: false,
            has_only_failed: false,
            skipped: None,
            first: None,
            last: None,
        },
    };
    vec![edge(outside, 443, 3), edge(named("StatefulSet", "db"), 5432, 1)]
}

fn with_uncovered(accepted: &[bool]) -> Resource {
    let all = [
        json!({"id": "u1out", "peer": {"kind": "External", "addresses": ["203.0.113.6", "203.0.113.7"], "names": ["api.example.com"]},
            "port": 443, "protocol": "TCP", "reason": "External", "count": 3}),
        json!({"id": "u2db", "peer": {"kind": "StatefulSet", "namespace": "shop", "name": "db"},
            "port": 5432, "protocol": "TCP", "reason": "NoSelector", "count": 1}),
    ];
    let listed = all.into_iter().zip(accepted).map(|(mut item, accepted)| {
        item["accepted"] = json!(accepted);
        item
    });
    let mut object = egress(&json!([{}]), &json!([]));
    let Resource::Proposal(proposal) = &mut object else { panic!("{object:?}") };
    let uncovered: Vec<Value> = listed.collect();
    Arc::make_mut(proposal).status.as_mut().unwrap().uncovered =
        serde_json::from_value(json!(uncovered)).unwrap();
    object
}

#[rstest]
#[case::none_is_listed(&[], &[], CheckResult::Fail, "denied: 4", 2)]
#[case::one_is_listed(&[false], &[], CheckResult::Fail, "denied: 4, 3 of them listed as uncovered", 2)]
#[case::all_are_listed(&[false, false], &[], CheckResult::Fail, "denied: 4, all of them listed as uncovered", 2)]
#[case::one_is_accepted(&[true, false], &[], CheckResult::Fail, "denied: 4, all of them listed as uncovered", 1)]
#[case::all_are_accepted(&[true, true], &[], CheckResult::Accepted, "denied: 4, all of them listed as uncovered", 2)]
#[case::accepted_as_a_whole(&[], &[CheckName::Traffic], CheckResult::Accepted, "denied: 4", 2)]
fn counts_denied_traffic_that_is_listed_as_uncovered(
    #[case] accepted: &[bool],
    #[case] accept: &[CheckName],
    #[case] result: CheckResult,
    #[case] message: &str,
    #[case] details: usize,
) {
    let (object, denied) = (with_uncovered(accepted), denied());
    let facts = PreflightInput {
        kept_blocked: &netenf_proposals::connection::KeptBlocked::of([&object]),
        object: &object,
        recorded: &RecordedTime::default(),
        denied: Some(&denied),
        is_recorded: true,
        index: &Index::default(),
        dns: None,
        egress: None,
        has_files: false,
        is_live: false,
        enforcer: Enforcer::Unknown,
        reach: None,
    };
    let accept = accept.to_vec();
    let items = run_checks(&facts, &Requirements { min_window: 0, quiet_period: 0, accept });
    let item = items.iter().find(|item| item.name == CheckName::Traffic).unwrap();
    assert_eq!((item.result, item.details.len()), (result, details), "{item:?}");
    assert!(item.message.ends_with(message), "{item:?}");
}

#[test]
fn an_uncovered_entry_must_match_protocol_and_port() {
    let object = with_uncovered(&[true, true]);
    let [mut one, _] = <[DeniedTraffic; 2]>::try_from(denied()).unwrap();
    assert_eq!(find_uncovered(object.uncovered(), &one).unwrap().id, "u1out");
    one.edge.port = 80;
    assert_eq!(find_uncovered(object.uncovered(), &one), None);
    one.edge.port = 443;
    one.edge.protocol = netenf_policy::Protocol::Udp;
    assert_eq!(find_uncovered(object.uncovered(), &one), None);
}

#[rstest]
#[case::nothing(&[], CheckResult::Pass, "uncovered: 0")]
#[case::open(&[false], CheckResult::Fail, "uncovered: 1 (api.example.com 443/TCP external [cd9977068])")]
#[case::accepted(&[true, true], CheckResult::Accepted, "uncovered: 0, kept blocked: 2 (cd9977068, c9d15b83f)")]
#[case::both(&[false, true], CheckResult::Fail, "uncovered: 1 (api.example.com 443/TCP external [cd9977068]), kept blocked: 1")]
fn lists_accepted_entries(
    #[case] accepted: &[bool],
    #[case] result: CheckResult,
    #[case] message: &str,
) {
    let items = of(&with_uncovered(accepted));
    let item = items.iter().find(|item| item.name == CheckName::Uncovered).unwrap();
    assert_eq!((item.result, item.message.as_str()), (result, message));
}

/// The first and the last flow are a little apart from the start and the end of a recording.
#[rstest]
#[case::longer(90_000, 86_400, CheckResult::Pass, "window 25h >= 24h")]
#[case::exact(86_400, 86_400, CheckResult::Pass, "window 24h >= 24h")]
#[case::requested_for_24h(86_391, 86_400, CheckResult::Pass, "window 23h59m, which counts as 24h")]
#[case::of_a_quiet_cluster(85_536, 86_400, CheckResult::Pass, "window 23h45m, which counts as 24h")]
#[case::shorter(85_535, 86_400, CheckResult::Fail, "window 23h < 24h")]
#[case::requested_for_23h(82_800, 86_400, CheckResult::Fail, "window 23h < 24h")]
#[case::requested_for_an_hour(3_590, 3_600, CheckResult::Pass, "window 59m50s, which counts as 1h")]
#[case::nothing_needed(0, 0, CheckResult::Pass, "window 0s >= 0s")]
fn a_recording_of_the_required_time_passes(
    #[case] window: i64,
    #[case] min_window: i64,
    #[case] expected: CheckResult,
    #[case] message: &str,
) {
    let object = egress(&json!([{}]), &json!([]));
    let facts = PreflightInput {
        kept_blocked: &netenf_proposals::connection::KeptBlocked::of([&object]),
        object: &object,
        recorded: &recorded(Some(window)),
        denied: None,
        is_recorded: true,
        index: &Index::default(),
        dns: None,
        egress: None,
        has_files: false,
        is_live: false,
        enforcer: Enforcer::Unknown,
        reach: None,
    };
    let limits = Requirements { min_window, quiet_period: 0, accept: Vec::new() };
    let check = run_checks(&facts, &limits).remove(0);
    assert_eq!((check.result, check.message.as_str()), (expected, message));
}

const LOSSES: &str = r#"[{"node": "n1", "reason": "LostEvents (ring buffer)", "lost": 7}, {"reason": "NodeUnavailable"}]"#;

/// A window that is too short does not hide lost flows.
#[rstest]
#[case::whole("[]", Some(90_000), CheckResult::Pass, "window 25h >= 24h")]
#[case::with_losses(
    LOSSES,
    Some(90_000),
    CheckResult::Note,
    "window 25h >= 24h, but with 2 gaps (7 events lost)"
)]
#[case::short("[]", Some(3_600), CheckResult::Fail, "window 1h < 24h")]
#[case::short_with_losses(
    LOSSES,
    Some(3_600),
    CheckResult::Fail,
    "window 1h < 24h, and with 2 gaps (7 events lost)"
)]
#[case::unknown("[]", None, CheckResult::Fail, "window unknown, at least 24h needed")]
#[case::unknown_with_losses(
    LOSSES,
    None,
    CheckResult::Fail,
    "window unknown, at least 24h needed, and with 2 gaps (7 events lost)"
)]
fn shows_the_window_and_its_gaps(
    #[case] gaps: &str,
    #[case] window: Option<i64>,
    #[case] expected: CheckResult,
    #[case] message: &str,
) {
    let Resource::Proposal(mut proposal) = egress(&json!([{}]), &json!([])) else { panic!() };
    Arc::make_mut(&mut proposal).status.as_mut().unwrap().gaps =
        serde_json::from_str(gaps).unwrap();
    let items = with_window(&Resource::Proposal(proposal), window);
    assert_eq!((items[0].name, items[0].result), (CheckName::Window, expected));
    assert_eq!(items[0].message, message);
}

#[rstest]
#[case::none(&[], true, CheckResult::Pass)]
#[case::some(&["shop"], true, CheckResult::Fail)]
#[case::not_known(&[], false, CheckResult::Fail)]
fn fails_if_a_policy_selects_pods_of_other_namespaces(
    #[case] namespaces: &[&str],
    #[case] is_complete: bool,
    #[case] expected: CheckResult,
) {
    let workloads = namespaces.iter().map(|it| learn::Workload::new(*it, "Deployment", "web"));
    let reach = Reach { workloads: workloads.collect(), is_complete, narrower: None };
    let object = egress(&json!([{}]), &json!([]));
    let input = PreflightInput {
        kept_blocked: &netenf_proposals::connection::KeptBlocked::of([&object]),
        object: &object,
        recorded: &RecordedTime::default(),
        denied: None,
        is_recorded: true,
        index: &Index::default(),
        dns: None,
        egress: None,
        has_files: false,
        is_live: false,
        enforcer: Enforcer::Unknown,
        reach: Some(&reach),
    };
    // Accepting this check has no effect.
    let accept = vec![CheckName::Namespaces];
    let items = run_checks(&input, &Requirements { min_window: 0, quiet_period: 0, accept });
    assert_eq!(result(&items, CheckName::Namespaces), expected);
}
