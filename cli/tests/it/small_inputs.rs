//! Small recordings and cluster states (`tests/testdata/inputs`), each with the right result.

use rstest::rstest;

use crate::environment::Environment;

/// The pods of the ztunnel log, which names them without labels.
const ZTUNNEL_PODS: &str = "
{kind: Pod, metadata: {name: web-547d6d7b8b-4xckr, namespace: shop, labels: {app: web}}, spec: {containers: []}, status: {podIP: 10.244.3.9}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: api, namespace: shop}, spec: {selector: {matchLabels: {app: api}}, template: {metadata: {labels: {app: api}}, spec: {containers: []}}}}
---
{kind: Pod, metadata: {name: api-54845dfb75-4tsvd, namespace: shop, labels: {app: api}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: api, uid: a, controller: true}]}, spec: {containers: []}, status: {podIP: 10.244.3.8}}
";

fn environment() -> Environment {
    let environment = Environment::with_testdata("inputs");
    environment.write("ztunnel-pods.yaml", ZTUNNEL_PODS);
    environment
}

/// Compares the start of each rule (`+`) and uncovered item (`?`), with single spaces.
#[rstest]
#[case::ztunnel_text(
    "ztunnel-default.log --cluster-state ztunnel-pods.yaml",
    &["+ allow <- cluster.local/ns/shop/sa/web 8080/TCP 1 time"]
)]
#[case::utf16("flows-utf16.jsonl", &["+ allow <- shop/deployment/front 8080/TCP 1 time", "+ allow -> shop/deployment/back 8080/TCP 1 time"])]
#[case::dns_cache_on_each_node("nodelocal-dns.jsonl", &[
    "+ allow -> 169.254.20.10/32 53/TCP not seen",
    "+ allow -> 169.254.20.10/32 53/UDP 1 time",
    "+ allow -> dns/10.96.0.10 53/TCP not seen",
    "+ allow -> dns/10.96.0.10 53/UDP 1 time",
    "+ allow -> kube-system/dns 53/TCP not seen",
    "+ allow -> kube-system/dns 53/UDP not seen",
    "+ allow -> shop/statefulset/db 5432/TCP 1 time",
    "+ allow <- shop/deployment/web 5432/TCP 1 time",
])]
#[case::answer_of_a_dns_proxy("l7-answer.jsonl", &[
    "+ allow <- shop/deployment/front 8080/TCP 1 time",
    "+ allow -> kube-system/dns 53/TCP not seen",
    "+ allow -> kube-system/dns 53/UDP not seen",
    "+ allow -> shop/deployment/back 8080/TCP 1 time",
])]
#[case::api_server_with_cilium(
    "apiserver.jsonl --cluster-state apiserver.yaml",
    &["? uncovered -> apiserver/192.168.7.201 6443/TCP 1 time"]
)]
#[case::ambient(
    "ambient-learn.jsonl --cluster-state ambient-learn.yaml --backend kubernetes",
    &["+ allow <- mesh/pod/cli 8080/TCP 1 time", "+ allow <- mesh/pod/cli 15008/TCP 1 time"]
)]
#[case::aggregated(
    "aggregate.jsonl --cluster-state aggregate.yaml",
    &["+ allow -> shop/deployment/db1 8080/TCP 3 times", "+ allow <- shop/deployment/backend 8080/TCP 3 times"]
)]
#[case::whisker("whisker.json", &["+ allow <- shop/deployment/web 8080/TCP 1 time", "+ allow -> shop/deployment/api 8080/TCP 1 time"])]
#[case::drained(
    "ztunnel-drain.jsonl --cluster-state ztunnel-state.yaml",
    &["+ allow <- cluster.local/ns/shop/sa/web 5432/TCP 1 time"]
)]
#[case::public_network(
    "goldmane-pub.jsonl --cluster-state goldmane-state.yaml",
    &["? uncovered -> network/pub 9100/TCP 4 times"]
)]
fn learns(#[case] arguments: &str, #[case] expected: &[&str]) {
    let environment = environment();
    environment.run_ok(&format!("learn --dir learned --input-file {arguments}"));
    let output = environment.run("diff --dir learned").stdout;
    let changes = output.lines().filter(|line| line.starts_with(['+', '?']));
    let changes = changes.map(|line| {
        let words: Vec<&str> = line.split_whitespace().take(7).collect();
        words.join(" ").trim_end_matches([',', ';']).to_owned()
    });
    assert_eq!(changes.collect::<Vec<_>>(), expected, "{output}");
}

#[test]
fn names_the_nodes_that_a_public_address_may_be() {
    let environment = environment();
    environment.run_ok(
        "learn --dir learned --input-file goldmane-pub.jsonl --cluster-state goldmane-state.yaml",
    );
    let output = environment.run("diff --dir learned").stdout;
    assert!(output.contains("may be a node: 100.64.1.5 (n2), fd00:10::5 (n2)"), "{output}");
}

#[rstest]
#[case::headless("shop/pod/web", "shop/svc/db:80", "headless.yaml", "denied", "")]
#[case::no_selector(
    "shop/pod/web",
    "10.43.0.1:443",
    "noselector.yaml",
    "allowed",
    "forwards to 6443/TCP of 192.168.7.201"
)]
#[case::node_port("203.0.113.5", "node/n1:30080", "nodeport.yaml", "denied", "")]
#[case::node_port_by_address("203.0.113.5", "192.168.7.11:30080", "nodeport.yaml", "denied", "")]
#[case::cilium(
    "shop/pod/web",
    "shop/pod/db:8080",
    "cilium.yaml",
    "denied",
    "Cilium matches no pods by address"
)]
#[case::firewall(
    "shop/pod/web",
    "1.1.1.1:443",
    "firewall.yaml",
    "denied",
    "EgressFirewall shop/default rule 0"
)]
#[case::internet(
    "shop/pod/web",
    "example.com:443",
    "internet.yaml",
    "unknown",
    "the address of example.com is unknown"
)]
#[case::no_namespace("shop/pod/web", "shop/pod/db:8080", "nons.yaml -n shop", "denied", "")]
#[case::no_namespace_in_a_file(
    "shop/pod/web",
    "shop/pod/db:8080",
    "headless.yaml -f nons.yaml -n shop",
    "denied",
    ""
)]
#[case::policy_types(
    "shop/pod/web",
    "1.1.1.1:443",
    "types.yaml",
    "allowed",
    "spec.egress: has no effect"
)]
#[case::host_bits(
    "shop/pod/web",
    "10.20.3.4:443",
    "types.yaml -f cnp-host-bits.yaml",
    "allowed",
    "it is read as 10.20.0.0/16"
)]
#[case::outside_host_bits(
    "shop/pod/web",
    "10.21.3.4:443",
    "types.yaml -f cnp-host-bits.yaml",
    "denied",
    ""
)]
fn answers(
    #[case] from: &str,
    #[case] to: &str,
    #[case] state: &str,
    #[case] verdict: &str,
    #[case] note: &str,
) {
    let environment = environment();
    let run = environment.run(&format!("check --from {from} --to {to} --cluster-state {state}"));
    assert_eq!(
        run.stdout.lines().find_map(|line| {
            let word = line.split_whitespace().next()?;
            ["allowed", "denied", "unknown"].contains(&word).then_some(word)
        }),
        Some(verdict),
        "{run}"
    );
    assert!(format!("{}{}", run.stderr, run.stdout).contains(note), "{run}");
}

/// Readable files beside it must not hide it.
#[rstest]
#[case::flows("flows.jsonl", "bad.jsonl", "learn --input-file bad.jsonl", 3)]
#[case::more_flows(
    "flows.jsonl",
    "bad.jsonl",
    "learn --input-file flows.jsonl --input-file bad.jsonl",
    1
)]
#[case::strict(
    "flows.jsonl",
    "bad.jsonl",
    "learn --input-file flows.jsonl --input-file bad.jsonl --strict",
    3
)]
#[case::manifests("state.yaml", "bad.yaml", "derive -f bad.yaml --enforcer other", 3)]
#[case::folder_of_manifests(
    "state.yaml",
    "manifests/bad.yaml",
    "derive -f manifests --enforcer other",
    3
)]
#[case::repository("state.yaml", "manifests/bad.yaml", "audit -f manifests --fail-on high", 3)]
#[case::policy_folder("state.yaml", "manifests/bad.yaml", "get --dir manifests", 0)]
fn utf16_without_a_mark_gets_the_error_of_the_parser_with_its_name_and_line(
    #[case] original: &str,
    #[case] name: &str,
    #[case] command: &str,
    #[case] code: i32,
    #[values(u16::to_le_bytes, u16::to_be_bytes)] to_bytes: fn(u16) -> [u8; 2],
) {
    let environment = Environment::new();
    environment.write("manifests/good.yaml", environment.read("state.yaml"));
    // With the letter, the bytes are no valid UTF-8 either.
    let text = environment.read(original).replacen("shop", "shöp", 1);
    environment.write(name, text.encode_utf16().flat_map(to_bytes).collect::<Vec<u8>>());

    let run = environment.run(command);

    assert_eq!(run.code, code, "{run}");
    let place = regex_lite::Regex::new(&format!(r"{name}(:|.* line )\d")).unwrap();
    assert!(place.is_match(&run.to_string()), "{run}");
}

#[rstest]
#[case::flows("flows.jsonl", "learn --input-file bad")]
#[case::manifests("state.yaml", "derive -f bad --enforcer other")]
fn lines_that_end_with_a_carriage_return_are_not_skipped_silently(
    #[case] original: &str,
    #[case] command: &str,
) {
    let environment = Environment::new();
    let text = format!("# saved on an old Mac\n{0}\n---\n{0}", environment.read(original));
    environment.write("bad", text.replace('\n', "\r"));

    let run = environment.run(command);

    assert_eq!(run.code, 3, "{run}");
    assert!(run.stderr.contains("end with CR alone"), "{run}");
}
