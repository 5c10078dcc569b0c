//! Packets get the verdict of the policies, on each way that they can take.

use std::net::SocketAddr;
use std::time::Duration;

use netenf_objects::Index;
use netenf_objects::object::parse_objects;
use netenf_policy::{Packet, Protocol};
use serde_json::{Value, json};
use socket2::{Domain, Socket, Type};
use tempfile::NamedTempFile;

use super::cluster::{Cluster, ISOLATE_DB, PODS, POLICIES, WEB_TO_DB};
use crate::namespace::exchange;
use crate::node::{Node, SERVICE};
use crate::wait;

#[test]
fn an_ingress_policy_decides_on_every_way_to_a_pod() {
    let Some(cluster) = Cluster::create() else { return };
    let Node { host, web, db, dns, outside } = &cluster.node;
    cluster.set_policy("db", WEB_TO_DB);
    let agent = cluster.start_agent("--fail-open=false");
    let _server = db.listen(8080);
    for (name, client, address, expected) in [
        ("direct", web, "10.244.0.3:8080", true),
        ("IPv6", web, "[fd00:244::3]:8080", true),
        ("Service", web, SERVICE, true),
        ("IPv6 Service", web, "[fd00:96::20]:80", true),
        ("other port", web, "10.244.0.3:8081", false),
        ("other port over IPv6", web, "[fd00:244::3]:8081", false),
        ("Service with another port", web, "10.96.0.21:80", false),
        ("other pod", dns, "10.244.0.3:8080", false),
        ("other pod through the Service", dns, SERVICE, false),
        ("NodePort from outside", outside, "192.0.2.1:30080", false),
        ("NodePort from a pod", web, "192.0.2.1:30080", true),
        ("itself through the Service", db, SERVICE, true),
        ("probe", host, "10.244.0.3:8081", true),
        ("probe over IPv6", host, "[fd00:244::3]:8081", true),
        ("node through the Service", host, SERVICE, true),
        ("its own connection", db, "192.0.2.2:443", true),
        ("pods that no policy selects", web, "10.244.0.4:80", true),
    ] {
        assert_eq!(agent.allows(client, address), expected, "{name}");
    }
    assert!(!agent.process.text().contains(r#""destination":"10.244.0.4""#));
}

#[test]
fn an_egress_policy_also_covers_the_node_and_the_outside() {
    let Some(cluster) = Cluster::create() else { return };
    let Node { host, web, db, outside, .. } = &cluster.node;
    let rule = "{to: [{ipBlock: {cidr: 192.0.2.0/24}}], ports: [{port: 443}]}";
    let spec = "podSelector: {matchLabels: {app: web}}, policyTypes: [Egress]";
    cluster.set_policy("web", &format!("{{{spec}, egress: [{rule}]}}"));
    let agent = cluster.start_agent("--fail-open=false");
    for (name, client, address, expected) in [
        ("outside", web, "192.0.2.2:443", true),
        ("other port outside", web, "192.0.2.2:80", false),
        ("node", web, "192.0.2.1:443", true),
        ("other port of the node", web, "192.0.2.1:22", false),
        ("bridge", web, "[fd00:244::1]:443", false),
        ("pod", web, "10.244.0.3:443", false),
        ("answer to a pod", db, "10.244.0.2:80", true),
        ("answer to a probe", host, "10.244.0.2:80", true),
        ("to the node itself", outside, "192.0.2.1:22", true),
    ] {
        assert_eq!(agent.allows(client, address), expected, "{name}");
    }
}

#[test]
fn fragments_other_headers_and_link_local_addresses_do_not_get_past_a_policy() {
    let Some(cluster) = Cluster::create() else { return };
    let Node { web, db, .. } = &cluster.node;
    cluster.set_policy("db", WEB_TO_DB);
    let agent = cluster.start_agent("");
    let (client, server) = (web.udp(0), db.udp(8080));
    for address in ["10.244.0.3", "[fd00:244::3]"] {
        client.send_to(&[7; 5000], format!("{address}:8080")).unwrap();
        assert_eq!(server.recv(&mut [0; 9000]).unwrap(), 5000);
        exchange(&client, &format!("{address}:8080"), &server, b"!");
        let log_start = agent.log_length();
        client.send_to(&[7; 5000], format!("{address}:8081")).unwrap();
        wait("fragments are dropped", || {
            agent.has_dropped(log_start, |packet| packet["port"] == 8081)
        });
    }

    db.shell("ip address add fe80::3/64 dev eth0 nodad");
    let index = web.shell("ip -o link show eth0").split(':').next().unwrap().to_owned();
    assert!(!agent.allows(web, &format!("[fe80::3%{index}]:8080")));

    let udp_behind_options = b"\x11\0\x01\x04\0\0\0\0\x9c\x40\x1f\x92\0\x08\0\0";
    for (address, protocol, payload, field, value) in [
        ("[fd00:244::3]:0", 60, &udp_behind_options[..], "port", 8082),
        ("[fd00:244::3]:0", 58, b"\x80\0\0\0\0\x01\0\x01", "protocol", 58),
        ("10.244.0.3:0", 1, b"\x08\0\xf7\xfd\0\x01\0\x01", "protocol", 1),
        ("10.244.0.3:0", 253, b"?", "protocol", 253),
    ] {
        let address: SocketAddr = address.parse().unwrap();
        let open = || Socket::new(Domain::for_address(address), Type::RAW, Some(protocol.into()));
        web.enter(open).unwrap().send_to(payload, &address.into()).unwrap();
        wait(&format!("{field} {value} is dropped"), || {
            agent.has_dropped(0, |packet| packet[field] == value)
        });
    }
}

#[test]
fn denials_are_reported_with_the_rule_that_decided() {
    let Some(cluster) = Cluster::create() else { return };
    let Node { web, .. } = &cluster.node;
    cluster.set_policy("db", ISOLATE_DB);
    let rule = "{action: Deny, to: [{networks: [192.0.2.2/32]}]}";
    let spec = format!("{{priority: 1, subject: {{namespaces: {{}}}}, egress: [{rule}]}}");
    cluster.set_cluster_policy("AdminNetworkPolicy", "guard", &spec);
    let file = NamedTempFile::new().unwrap();
    let agent = cluster.start_agent(&format!("-o {} --report-interval=24h", file.path().display()));
    for address in [SERVICE, SERVICE, "192.0.2.2:443"] {
        assert!(!agent.allows(web, address));
    }
    agent.process.stop(rustix::process::Signal::TERM);

    let text = std::fs::read_to_string(&file).unwrap();
    let flows = text.lines().map(|line| line.parse::<Value>().unwrap()["observation"].take());
    let describe = |flow: Value| {
        let destination = &flow["destination"]["address"];
        json!([destination, flow["direction"], flow["connections"], flow["deniedBy"]["name"]])
    };
    assert_eq!(
        flows.filter(|flow| flow["verdict"] == "Dropped").map(describe).collect::<Vec<_>>(),
        [json!(["10.244.0.3", "Ingress", 2, "db"]), json!(["192.0.2.2", "Egress", 1, "guard"])]
    );
}

/// Makes one of many changes; `choose` returns a number below its argument.
fn change_something(cluster: &Cluster, choose: &mut impl FnMut(usize) -> usize) {
    let pod = ["web", "db", "dns"][choose(3)];
    let [subject, peer] = [(); 2].map(|()| format!("{{matchLabels: {{team: t{}}}}}", choose(2)));
    let (direction, peers) = [("ingress", "from"), ("egress", "to")][choose(2)];
    let port = 8080 + choose(2);
    let [subjects, pods] = [&subject, &peer].map(|selector| {
        format!("{{pods: {{namespaceSelector: {{matchLabels: {{zone: inner}}}}, podSelector: {selector}}}}}")
    });
    let tiered = |action: &str, ports: &str| {
        format!(
            "subject: {subjects}, {direction}: [{{action: {action}, {peers}: [{pods}], {ports}}}]"
        )
    };
    let ports = format!("ports: [{{portNumber: {{protocol: TCP, port: {port}}}}}]");
    match choose(8) {
        0 | 1 => cluster.label_pod(pod, &json!({"team": format!("t{}", choose(2))})),
        2 => {
            let labels =
                json!({"metadata": {"labels": {"zone": (["inner", "inner", "outer"][choose(3)])}}});
            cluster.request("PATCH", "/api/v1/namespaces/shop", &labels);
        }
        3 | 4 => {
            let rule = format!("{{{peers}: [{{podSelector: {peer}}}], ports: [{{port: {port}}}]}}");
            cluster.set_policy(pod, &format!("{{podSelector: {subject}, {direction}: [{rule}]}}"));
        }
        5 => {
            let spec = tiered(["Allow", "Deny", "Pass"][choose(3)], &ports);
            cluster.set_cluster_policy(
                "AdminNetworkPolicy",
                pod,
                &format!("{{priority: 5, {spec}}}"),
            );
        }
        6 => {
            let spec = format!("{{{}}}", tiered("Deny", &ports));
            cluster.set_cluster_policy("BaselineAdminNetworkPolicy", "default", &spec);
        }
        _ => {
            let ports = format!("protocols: [{{tcp: {{destinationPort: {{number: {port}}}}}}}]");
            let spec = tiered(["Accept", "Deny", "Pass"][choose(3)], &ports);
            let spec = format!("{{tier: Admin, priority: {}, {spec}}}", 4 + 2 * choose(2));
            cluster.set_cluster_policy("ClusterNetworkPolicy", pod, &spec);
        }
    }
}

#[test]
fn after_each_change_packets_get_the_verdict_of_the_interpreter() {
    let Some(cluster) = Cluster::create() else { return };
    let Node { web, db, dns, .. } = &cluster.node;
    let agent = cluster.start_agent("");
    let mut probes = Vec::new();
    for (client, from) in [(web, 2), (db, 3), (dns, 4)] {
        for to in (2..=4).filter(|to| *to != from) {
            for (prefix, port) in [("10.244.0.", 8080), ("10.244.0.", 8081), ("fd00:244::", 8080)] {
                let [source, server] =
                    [from, to].map(|end| format!("{prefix}{end}").parse().unwrap());
                probes.push((client, Packet::new(source, server, Protocol::Tcp, port)));
            }
        }
    }
    let mut state = 1_usize;
    let mut choose = |limit: usize| {
        state =
            state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (state >> 33) % limit
    };
    let (mut before, mut revoked) = (vec![true; probes.len()], 0);
    for step in 0..40 {
        change_something(&cluster, &mut choose);
        let model = read_index(&cluster).cluster();
        let verdict =
            |(_, packet): &(_, Packet)| model.explain(packet, Duration::ZERO).is_allowed();
        let expected: Vec<bool> = probes.iter().map(verdict).collect();
        wait(&format!("step {step} gives {expected:?}"), || {
            let attempt = |(client, packet): &(&_, Packet)| {
                let server = SocketAddr::new(packet.destination, packet.transport.port().unwrap());
                agent.attempt(client, &server.to_string())
            };
            let attempts: Vec<_> = probes.iter().map(attempt).collect();
            attempts.iter().map(|attempt| agent.is_answered(attempt)).eq(expected.iter().copied())
        });
        revoked += before.iter().zip(&expected).filter(|(was, is)| **was && !**is).count();
        before = expected;
    }
    assert!(revoked >= 20, "only {revoked} known tuples were denied later");
}

fn read_index(cluster: &Cluster) -> Index {
    let group = "/apis/policy.networking.k8s.io";
    let lists = [
        "/api/v1/namespaces",
        PODS,
        POLICIES,
        &format!("{group}/v1alpha1/adminnetworkpolicies"),
        &format!("{group}/v1alpha1/baselineadminnetworkpolicies"),
        &format!("{group}/v1alpha2/clusternetworkpolicies"),
    ];
    let read =
        |path| parse_objects(path, &cluster.request("GET", path, &Value::Null).to_string()).0;
    let index = Index::of(lists.into_iter().flat_map(read));
    assert_eq!(index.diagnostics().next(), None);
    index
}
