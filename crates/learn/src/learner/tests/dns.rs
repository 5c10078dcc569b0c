//! Rules for DNS, without the cluster's objects.

use rstest::rstest;

use super::*;
use crate::observation::Entities;
use crate::proposal::RulePeer;

/// The egress rules of web for DNS, as `NAMESPACE LABELS PORT/PROTOCOL xCOUNT` or with an address.
fn dns_rules(packets: &[Observation]) -> Vec<String> {
    let result = learn_with(&Config::default(), packets);
    let web = find(&result, "web", Direction::Egress).unwrap();
    let evidence = web.evidence.iter().filter(|one| one.port != 5432);
    let rules = evidence.map(|one| {
        let peer = match &one.rule {
            RulePeer::Pods { namespace, selector } => {
                let labels = selector.labels.iter().map(|(key, value)| format!("{key}={value}"));
                format!("{namespace} {}", labels.collect::<Vec<_>>().join(","))
            }
            RulePeer::Block(block) => block.to_string(),
            RulePeer::Account(account) => account.to_string(),
            RulePeer::Extended(target) => target.to_string(),
        };
        format!("{peer} {}/{:?} x{}", one.port, one.protocol, one.count)
    });
    rules.collect()
}

/// A query of the pod `client` to a pod with this label.
fn dns_query(client: &str, namespace: &str, (key, value): (&str, &str), port: u16) -> Observation {
    let mut query = packet(&format!("{client}:40000 > dns:{port} UDP new"));
    query.destination.identity = Arc::new(ReportedIdentity {
        namespace: Some(namespace.into()),
        labels: vec![(key.into(), value.into())],
        ..pod("dns")
    });
    query
}

#[rstest]
#[case::kubeadm("kube-system", ("k8s-app", "kube-dns"), 53, "kube-system k8s-app=kube-dns 53")]
#[case::openshift("openshift-dns", ("dns.operator.openshift.io/daemonset-dns", "default"), 5353,
    "openshift-dns dns.operator.openshift.io/daemonset-dns=default 5353")]
#[case::helm_chart("dns", ("app.kubernetes.io/name", "coredns"), 1053, "dns app.kubernetes.io/name=coredns 1053")]
#[case::by_its_namespace("kube-system", ("app", "unbound"), 53, "kube-system app=unbound 53")]
fn every_workload_may_ask_the_dns_that_one_of_them_asked(
    #[case] namespace: &str,
    #[case] label: (&str, &str),
    #[case] port: u16,
    #[case] rule: &str,
) {
    let other = packet("web:40000 > db:5432 SYN");
    let expected =
        |queries: u64| [format!("{rule}/Tcp x0"), format!("{rule}/Udp x{queries}")].to_vec();
    let of_another = dns_query("api", namespace, label, port);
    assert_eq!(dns_rules(&[of_another, other]), expected(0));
    // A workload that does nothing else gets its proposal too.
    assert_eq!(dns_rules(&[dns_query("web", namespace, label, port)]), expected(1));
}

/// Workloads that were not seen need the cluster's DNS too, and a policy for any of its ports would
/// deny their queries.
#[rstest]
#[case::helm_chart("dns", ("app.kubernetes.io/name", "coredns"), 1053)]
#[case::kubeadm("kube-system", ("k8s-app", "kube-dns"), 53)]
fn the_clusters_dns_gets_no_ingress_proposal(
    #[case] namespace: &str,
    #[case] label: (&str, &str),
    #[case] port: u16,
) {
    let query = dns_query("web", namespace, label, port);
    let metrics = Observation {
        destination: query.destination.clone(),
        ..packet("prometheus:40000 > dns:9153 SYN")
    };
    let to_api =
        Observation { source: query.destination.clone(), ..packet("dns:40000 > api:443 SYN") };
    let scope = Scope { namespaces: ["shop".into(), namespace.into()].into(), ..Scope::default() };
    let config = Config { scope, ..Config::default() };
    let result = learn_with(&config, &[query, metrics, to_api]);
    let names = result.proposals.iter().map(|one| (&*one.subject.name, one.direction));
    let expected = [
        ("api", Direction::Ingress),
        ("dns", Direction::Egress),
        ("prometheus", Direction::Egress),
        ("web", Direction::Egress),
    ];
    assert_eq!(names.collect::<std::collections::BTreeSet<_>>(), expected.into());
    assert_eq!(result.funnel.learned, 3);
}

/// A DNS server of somebody else is not allowed to everyone, but on both protocols.
#[test]
fn a_rule_for_any_dns_server_allows_both_protocols() {
    let query = |client| dns_query(client, "shop", ("app", "pihole"), 53);
    let expected = ["shop app=pihole 53/Tcp x0", "shop app=pihole 53/Udp x1"];
    assert_eq!(dns_rules(&[query("web")]), expected);
    assert_eq!(dns_rules(&[query("api"), packet("web:1 > db:5432 SYN")]), [] as [&str; 0]);
    let result = learn_with(&Config::default(), &[query("web")]);
    let server = find(&result, "dns", Direction::Ingress).unwrap();
    let ports: Vec<_> = server.rules.values().flatten().copied().collect();
    assert_eq!(ports, [(Protocol::Tcp, 53), (Protocol::Udp, 53)]);
}

/// `NodeLocal DNSCache` answers on a link-local address and on that of the DNS Service.
#[rstest]
#[case::link_local("169.254.20.10", Entities::WORLD, &["169.254.20.10/32"])]
#[case::of_the_service("10.96.0.10", Entities::HOST, &["10.96.0.10/32"])]
#[case::of_a_node("10.0.0.4", Entities::HOST, &[])]
#[case::metadata_service("169.254.169.254", Entities::WORLD, &[])]
#[case::outside("203.0.113.10", Entities::WORLD, &[])]
fn every_workload_may_ask_the_dns_cache_on_its_node(
    #[case] address: &str,
    #[case] entities: Entities,
    #[case] expected: &[&str],
) {
    let query = |client: &str| {
        let mut query = packet(&format!("{client}:40000 > {address}:53 UDP new"));
        query.destination.identity =
            Arc::new(ReportedIdentity { entities, ..ReportedIdentity::default() });
        query
    };
    let rules = |queries: u64| {
        let pods = (!expected.is_empty()).then_some("kube-system k8s-app=kube-dns");
        let counted = expected.iter().map(|address| (*address, queries));
        let rules = pods.map(|pods| (pods, 0)).into_iter().chain(counted);
        let rules = rules.flat_map(|(peer, count)| {
            [format!("{peer} 53/Tcp x0"), format!("{peer} 53/Udp x{count}")]
        });
        rules.collect::<Vec<_>>()
    };
    let other = packet("web:40000 > db:5432 SYN");
    assert_eq!(dns_rules(&[query("api"), other.clone()]), rules(0));
    if !expected.is_empty() {
        assert_eq!(dns_rules(&[query("web"), other]), rules(1));
    }
}
