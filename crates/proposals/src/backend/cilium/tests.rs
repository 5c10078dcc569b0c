use rstest::rstest;

use super::*;

/// `ports` are those of a rule for one network.
#[rstest]
#[case::usual("53/UDP 53/TCP 443/TCP", false, "toCIDR 53/UDP 53/TCP")]
#[case::unusual("5353/UDP 5353/TCP", false, "toCIDR 5353/UDP 5353/TCP")]
#[case::another_program("8053/TCP", false, "toEndpoints 53/TCP 53/UDP")]
#[case::all_ports("", false, "toCIDR 53/TCP 53/UDP")]
#[case::cache_on_the_node("443/TCP", true, "toEntities 53/UDP")]
fn only_lookups_pass_the_dns_proxy(
    #[case] ports: &str,
    #[case] on_node: bool,
    #[case] expected: &str,
) {
    let ports = ports.split_whitespace().filter_map(|port| port.split_once('/'));
    let ports: Value = ports
        .map(|(port, protocol)| json!({"port": port.parse::<u16>().unwrap(), "protocol": protocol}))
        .collect();
    let policy = json!({"podSelector": {}, "egress": [{"to": [{"ipBlock": {"cidr": "192.0.2.0/24"}}], "ports": ports}]});
    let cache = json!({"peer": {"entity": "OwnNode"}, "ports": [{"port": 53, "protocol": "UDP"}]});
    let extended = Vec::from_iter(on_node.then(|| serde_json::from_value(cache).unwrap()));

    let rules = dns_rules("shop", &serde_json::from_value(policy).unwrap(), &extended);
    let [rule] = &rules[..] else { panic!("{rules:?}") };
    let peer = rule.as_object().unwrap().keys().find(|field| *field != "toPorts").unwrap();
    let ports = rule["toPorts"][0]["ports"].as_array().unwrap().iter();
    let ports: Vec<String> =
        ports.map(|port| format!("{}/{}", port["port"], port["protocol"])).collect();
    assert_eq!(format!("{peer} {}", ports.join(" ")).replace('"', ""), expected);
}
