//! `map`: the states of edges, the formats, and names that try to be markup.

use std::process::Command;

use rstest::rstest;
use serde_json::{Value, json};

use crate::audit::policy;
use crate::environment::Environment;

mod page;

const MAP: &str = "map --cluster-state state.yaml --dir policies";

/// Ends every context of every format.
const HOSTILE: &str =
    "</script><img src=x onerror=alert(1)>\"'`]]>-->%%{init}\\N|&amp;\u{1b}\u{202e}";

/// A workload that declares a connection to a domain name.
pub(crate) const MAILER: &str = "{apiVersion: apps/v1, kind: Deployment, metadata: {name: mailer, namespace: shop},
 spec: {selector: {matchLabels: {app: mailer}}, template: {metadata: {labels: {app: mailer}},
  spec: {containers: [{name: mailer, image: mailer, env: [{name: MAIL_URL, value: 'https://api.mailgun.net'}]}]}}}}";

/// A tree of services, which all call one collector.
fn thirty_workloads() -> String {
    let name = |number: usize| {
        if number == 0 { "collector".to_owned() } else { format!("service-number-{number}") }
    };
    let objects = (0..30).map(|number| {
        let (metadata, labels) = (json!({"name": name(number)}), json!({"app": name(number)}));
        let servers = [0, 2 * number, 2 * number + 1].into_iter().filter(|server| number > 0 && *server < 30);
        let container = json!({"name": "main", "args": servers.map(|server| format!("http://{}:8080", name(server))).collect::<Vec<_>>()});
        let template = json!({"metadata": {"labels": labels}, "spec": {"containers": [container]}});
        [
            json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": {"selector": {"matchLabels": labels}, "template": template}}),
            json!({"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": {"selector": labels, "ports": [{"port": 8080}]}}),
        ]
    });
    objects.flatten().collect::<Value>().to_string()
}

/// The demo, in which `web` is monitored and has a violation.
fn with_violation() -> Environment {
    Environment::shared((), || {
        let environment = Environment::with_proposals();
        environment.run_ok("promote deployment/web -n shop --direction egress --dir policies");
        environment
            .run_ok("learn --input-file later.jsonl --cluster-state state.yaml --dir policies");
        environment
    })
}

/// A workload, a policy, a label, a domain name and an unreadable object with the hostile name.
fn with_hostile_names() -> Environment {
    let environment = Environment::new();
    let (metadata, labels) =
        (json!({"name": HOSTILE, "namespace": HOSTILE}), json!({"app": HOSTILE}));
    let template = json!({"metadata": {"labels": labels}, "spec": {"containers": [{"name": "a", "image": "a"}]}});
    let rules = json!([{"from": [{"podSelector": {"matchLabels": {"app": "gone"}}}], "ports": [{"port": 80}]}]);
    let objects = [
        json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": {"selector": {"matchLabels": labels}, "template": template}}),
        json!({"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": metadata, "spec": {"podSelector": {}, "ingress": rules}}),
        json!({"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": 7}),
    ];
    environment.write("hostile.json", objects.map(|object| format!("{object}\n")).concat());
    let flows =
        environment.read("flows.jsonl").replace("\"api.example.com\"", &json!(HOSTILE).to_string());
    environment.write("flows.jsonl", flows);
    environment.run_ok("learn --input-file flows.jsonl --cluster-state state.yaml --dir policies");
    environment
}

/// The edges, each as `STATE FROM > TO PORT`.
pub(crate) fn edges(environment: &Environment, line: &str) -> String {
    let map: Value = serde_json::from_str(&environment.run_ok(&format!("{line} -o json"))).unwrap();
    let name = |node: &Value| {
        map["nodes"][usize::try_from(node.as_u64().unwrap()).unwrap()]["name"].as_str().unwrap()
    };
    let line = |edge: &Value| {
        let [state, ports] =
            [&edge["state"], &edge["connections"][0]["ports"]].map(|text| text.as_str().unwrap());
        let folded = if edge["folded"] == true { " (folded)" } else { "" };
        format!("{state} {} > {} {ports}{folded}\n", name(&edge["from"]), name(&edge["to"]))
    };
    map["edges"].as_array().unwrap().iter().map(line).collect()
}

#[test]
fn edges_have_the_state_that_traffic_and_policies_give_them() {
    let environment = with_violation();
    let rules = "ingress: [{from: [{podSelector: {matchLabels: {app: cache}}}, {ipBlock: {cidr: 192.0.2.0/24}}], ports: [{port: 5432}]}]";
    environment.write("policy.yaml", policy("db", rules));
    insta::assert_snapshot!("with_traffic", edges(&environment, &format!("{MAP} -f policy.yaml")));
    insta::assert_snapshot!("declared", edges(&environment, "map -f manifests -f policy.yaml"));
}

#[test]
fn the_rule_and_the_command_of_a_violation_allow_it() {
    let environment = with_violation();
    let map: Value = serde_json::from_str(&environment.run_ok(&format!("{MAP} -o json"))).unwrap();
    let mut all = map["edges"].as_array().unwrap().iter().map(|edge| &edge["connections"][0]);
    let violation = all.find(|connection| connection["ports"] == "6379/TCP").unwrap();
    let rule: Value = serde_saphyr::from_str(violation["proposal"].as_str().unwrap()).unwrap();
    environment.write("policy.yaml", policy("web", &format!("egress: {}", rule["egress"])));
    assert!(edges(&environment, &format!("{MAP} -f policy.yaml")).contains("allowed web > cache"));
    assert!(edges(&environment, MAP).contains("would-deny web > cache"));
    environment.run_ok(
        violation["commands"][0].as_str().unwrap().strip_prefix("kubectl netenf ").unwrap(),
    );
    assert!(edges(&environment, MAP).contains("allowed web > cache"));
}

#[test]
fn a_denial_and_an_undecided_rule_have_their_own_states() {
    let environment = Environment::with_proposals();
    let accepted = "--deny-uncovered all --yes --dir policies";
    environment
        .run_ok(&format!("promote deployment/web -n shop --direction egress --protect --accept monitor,unseen {accepted}"));
    environment.run_ok("learn --input-file later.jsonl --cluster-state state.yaml --dir policies");
    environment.write(
        "policy.yaml",
        "{apiVersion: cilium.io/v2, kind: CiliumNetworkPolicy, metadata: {name: db, namespace: shop},
          spec: {endpointSelector: {matchLabels: {app: db}}, ingress: [{fromSomewhere: [{}]}]}}",
    );
    let all = edges(&environment, &format!("{MAP} -f policy.yaml"));
    assert!(all.contains("\ndenied web > cache") && all.contains("unknown api > db"), "{all}");
}

#[test]
fn a_namespace_is_shown_with_its_peers_only() {
    assert_eq!(
        edges(&with_violation(), &format!("{MAP} -n monitoring")),
        "allowed prometheus > api 9102/TCP\n"
    );
}

#[rstest]
fn diagrams_show_namespaces_postures_and_states(#[values("mermaid", "dot")] format: &str) {
    insta::assert_snapshot!(format, with_violation().run_ok(&format!("{MAP} -o {format}")));
}

#[rstest]
fn the_same_input_gives_the_same_bytes(#[values("html", "json")] format: &str) {
    let environment = Environment::new();
    environment.write("large.json", netenf_testkit::generate::with_policies::objects(100));
    environment.run_ok("learn --input-file flows.jsonl --cluster-state state.yaml --dir policies");
    let before = environment.files(".");
    for line in [MAP, "map --cluster-state large.json"] {
        let maps = [0; 3].map(|_| environment.run_ok(&format!("{line} -o {format}")));
        assert!(maps.iter().all(|map| *map == maps[0]), "{line}");
    }
    assert_eq!(environment.files("."), before);
}

#[rstest]
#[case::html("html", &["<img", "</script><"])]
#[case::svg("svg", &["<img", "]]>"])]
#[case::mermaid("mermaid", &["<img", "%%", "`", "\"'"])]
#[case::dot("dot", &[">\"'", "}\\N", "|&amp;\\"])]
fn names_stay_text_and_what_is_unread_is_named(#[case] format: &str, #[case] markup: &[&str]) {
    let run = with_hostile_names().run(&format!("{MAP} -f hostile.json -o {format}"));
    assert_eq!(run.code, 3, "{run}");
    assert!(
        run.stdout.contains("img") && run.stdout.contains("or not evaluated")
            || run.stdout.contains("read or evaluated"),
        "{run}"
    );
    for text in markup.iter().chain(&["\u{1b}", "\u{202e}"]) {
        assert!(!run.stdout.contains(text), "{format} has {text:?}");
    }
}

#[test]
#[ignore = "needs Graphviz; `make test-all` runs it"]
fn graphviz_draws_every_name_as_it_is() {
    let environment = with_hostile_names();
    let text = environment.run(&format!("{MAP} -f hostile.json -o dot")).stdout;
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, text).unwrap();
    let Ok(drawn) = Command::new("dot").arg("-Tjson").arg(file.path()).output() else {
        return netenf_testkit::skip("needs dot of Graphviz; run make deps as root");
    };
    assert_eq!((drawn.status.code(), &*String::from_utf8_lossy(&drawn.stderr)), (Some(0), ""));
    let graph: Value = serde_json::from_slice(&drawn.stdout).unwrap();
    let labels = graph["objects"].as_array().unwrap().iter();
    let operations = labels.filter_map(|object| object["_ldraw_"].as_array()).flatten();
    let texts: Vec<&str> = operations.filter_map(|operation| operation["text"].as_str()).collect();
    let hostile = HOSTILE.replace('\u{1b}', r"\u{1b}").replace('\u{202e}', r"\u{202e}");
    assert!(["web", "shop", &hostile].iter().all(|name| texts.contains(name)), "{texts:?}");
}

#[rstest]
#[case::small(20, false)]
#[case::large(100, true)]
fn large_diagrams_get_a_warning_or_a_faster_layout(#[case] size: usize, #[case] is_large: bool) {
    let environment = Environment::new();
    environment.write("large.json", netenf_testkit::generate::with_policies::objects(size));
    let run = |format| environment.run(&format!("map --cluster-state large.json -o {format}"));
    assert_eq!(run("mermaid").stderr.contains("may refuse"), is_large);
    assert_eq!(run("dot").stdout.contains("newrank"), is_large);
}

#[rstest]
#[case::no_rule("", "would-deny")]
#[case::a_rule_for_pods("{to: [{podSelector: {}}]}", "would-deny")]
#[case::addresses_on_another_port(&to_block("203.0.113.0/24", 22), "would-deny")]
#[case::some_addresses(&to_block("203.0.113.0/24", 443), "unknown")]
#[case::all_addresses(&to_block("0.0.0.0/0", 443), "declared")]
fn a_declared_name_is_unknown_only_beside_a_rule_that_may_have_its_address(
    #[case] rule: &str,
    #[case] state: &str,
) {
    let environment = Environment::new();
    let policy = policy("mailer", &format!("policyTypes: [Egress], egress: [{rule}]"));
    environment.write("mailer.yaml", format!("{MAILER}\n{policy}"));
    let all = edges(&environment, "map -f mailer.yaml");
    assert!(all.contains(&format!("{state} mailer > api.mailgun.net 443/TCP")), "{all}");
    assert!(!environment.run_ok("map -f mailer.yaml -o json").contains("198.18."));
}

#[rstest]
#[case::the_usual_server("map", "dns")]
#[case::a_known_server("map --cluster-state state.yaml", "coredns")]
fn a_denied_lookup_of_a_declared_name_has_an_edge_and_the_rule_that_allows_it(
    #[case] start: &str,
    #[case] server: &str,
) {
    let environment = Environment::new();
    let line = format!("{start} -f mailer.yaml");
    let edges_with = |rule: &str| {
        let spec =
            format!("policyTypes: [Egress], egress: [{}, {rule}]", to_block("0.0.0.0/0", 443));
        environment.write("mailer.yaml", format!("{MAILER}\n{}", policy("mailer", &spec)));
        edges(&environment, &line)
    };
    let declared = "declared mailer > api.mailgun.net 443/TCP\n";
    assert_eq!(edges_with(""), format!("would-deny mailer > {server} 53/UDP\n{declared}"));
    let map: Value = serde_json::from_str(&environment.run_ok(&format!("{line} -o json"))).unwrap();
    let proposal = map["edges"][0]["connections"][0]["proposal"].as_str().unwrap();
    let rules: Value = serde_saphyr::from_str(proposal).unwrap();
    assert_eq!(edges_with(&rules["egress"][0].to_string()), declared);
}

#[rstest]
#[case::the_dns_of_the_cluster("", 1)]
#[case::another_server("dnsPolicy: Default, ", 0)]
fn a_lookup_that_the_dns_pods_deny_is_drawn_for_their_clients(
    #[case] spec: &str,
    #[case] count: usize,
) {
    let environment = Environment::new();
    let mailer = MAILER.replace("{containers", &format!("{{{spec}containers"));
    let wall = crate::draft::WALL.replace("default-deny", "default-deny, namespace: kube-system");
    environment.write("mailer.yaml", format!("{mailer}\n---\n{wall}"));
    let line = "map --cluster-state state.yaml -f mailer.yaml";
    let all = edges(&environment, line);
    assert_eq!(all.matches("would-deny mailer > coredns 53/UDP").count(), count, "{all}");
    assert!(!environment.run_ok(&format!("{line} -o json")).contains("\"proposal\""));
}

pub(crate) fn to_block(cidr: &str, port: u16) -> String {
    format!("{{to: [{{ipBlock: {{cidr: {cidr}}}}}], ports: [{{port: {port}}}]}}")
}

#[rstest]
fn a_map_without_workloads_says_so(#[values("html", "svg", "mermaid", "dot")] format: &str) {
    let environment = Environment::new();
    environment.write("empty.yaml", "{apiVersion: v1, kind: Namespace, metadata: {name: default}}");
    assert!(
        environment
            .run_ok(&format!("map --cluster-state empty.yaml -o {format}"))
            .contains("There are no workloads.")
    );
}

#[test]
fn a_crowded_picture_keeps_its_ports() {
    let environment = Environment::new();
    environment.write("app.json", thirty_workloads());
    let picture = environment.run_ok("map -f app.json -o svg");
    assert_eq!(picture.matches("<g class=\"edge ").count(), 28);
    // One port is left out, because it would cover something else.
    assert_eq!(picture.matches(">8080<").count(), 27);
}

#[test]
fn open_workloads_are_coloured_and_low_findings_have_no_badge() {
    let environment = with_violation();
    let rules =
        "ingress: [{from: [{podSelector: {matchLabels: {app: cache}}}], ports: [{port: 5432}]}]";
    environment.write("policy.yaml", policy("report", rules));
    let line = format!("{MAP} -f policy.yaml");
    let map: Value = serde_json::from_str(&environment.run_ok(&format!("{line} -o json"))).unwrap();
    let is_low = |finding: &Value| {
        map["findings"][usize::try_from(finding.as_u64().unwrap()).unwrap()]["severity"] == "low"
    };
    let findings =
        map["nodes"].as_array().unwrap().iter().filter_map(|node| node["findings"].as_array());
    let (only_low, graver): (Vec<_>, Vec<_>) = findings.partition(|all| all.iter().all(is_low));
    assert!(!only_low.is_empty(), "{}", map["findings"]);

    let picture = environment.run_ok(&format!("{line} -o svg"));
    assert_eq!(picture.matches("badge findings").count(), graver.len());
    assert!(picture.contains("node is-open"));
}

#[test]
fn a_file_that_cannot_be_written_is_named() {
    insta::assert_snapshot!(Environment::new().run("map -f manifests --output-file nowhere/map.html"), @"
    exit 3
    ----- stderr -----
    error: cannot write nowhere/map.html: No such file or directory (os error 2)
    hint: name another file with --output-file
    ");
}
