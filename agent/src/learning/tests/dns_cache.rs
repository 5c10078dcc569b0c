//! No flow of a node agent shows the queries to a DNS cache on the nodes.

use netenf_objects::object::parse_objects;

use super::*;

const OBJECTS: &str = "
{kind: Service, metadata: {name: kube-dns, namespace: kube-system}, spec: {clusterIP: 10.96.0.10, selector: {k8s-app: kube-dns}, ports: [{port: 53, protocol: UDP}]}}
---
{kind: DaemonSet, metadata: {name: cache, namespace: kube-system}, spec: {selector: {matchLabels: {app: cache}}, template: {metadata: {labels: {app: cache}},
  spec: {hostNetwork: true, containers: [{name: cache, args: [-localip, '169.254.25.10,10.96.0.10']}]}}}}";

#[test]
fn an_egress_proposal_allows_the_addresses_of_its_daemon_set() {
    let mut server = ApiServer::new();
    let agent = Agent::start(&server);
    *agent.learning.index.write().unwrap() = Index::of(parse_objects("test", OBJECTS).0);
    let flows = [opened_connection("api", "db", 1, 1000)];
    assert!(agent.learn(&mut server, &flows, &[], Flush::Final).is_ok());
    let spec = &server.proposals[&ObjectKey::new("shop", "deployment-api-egress")].spec;
    let rules = spec.kubernetes.iter().flat_map(|policy| policy.egress.iter().flatten());
    let peers = rules.flat_map(|rule| rule.to.iter().flatten());
    let blocks: Vec<_> = peers.filter_map(|peer| Some(&peer.ip_block.as_ref()?.cidr)).collect();
    assert_eq!(blocks, ["10.96.0.10/32", "169.254.25.10/32"]);
}
