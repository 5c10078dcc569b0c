use netenf_policy::{PodEndpoint, Protocol, Selector};
use rstest::rstest;

use crate::Index;
use crate::object::parse_objects;

#[rstest]
#[case::load_balancer("type: LoadBalancer, ports: [{port: 80, targetPort: 8080}]", true)]
#[case::node_port("type: NodePort, ports: [{port: 80, targetPort: web}]", true)]
#[case::explicit("type: NodePort, externalTrafficPolicy: Cluster, ports: [{port: 8080}]", true)]
#[case::external_address("externalIPs: [203.0.113.1], ports: [{port: 8080}]", true)]
#[case::local("type: LoadBalancer, externalTrafficPolicy: Local, ports: [{port: 8080}]", false)]
#[case::inside_the_cluster("type: ClusterIP, ports: [{port: 8080}]", false)]
#[case::other_port("type: NodePort, ports: [{port: 80}]", false)]
#[case::other_protocol("type: NodePort, ports: [{port: 8080, protocol: UDP}]", false)]
fn finds_services_that_hide_clients(#[case] spec: &str, #[case] expected: bool) {
    let service = format!(
        "{{kind: Service, metadata: {{name: web, namespace: shop}}, spec: {{selector: {{app: web}}, {spec}}}}}"
    );
    let (objects, diagnostics) = parse_objects("test", &service);
    assert_eq!(diagnostics, []);
    let index = Index::of(objects);
    let pod = |app: &str| PodEndpoint {
        namespace: "shop".into(),
        labels: [("app", app)].into_iter().collect(),
        ports: vec![netenf_policy::NamedPort {
            name: "web".into(),
            protocol: Protocol::Tcp,
            number: 8080,
        }],
        ..PodEndpoint::default()
    };
    let services = |app| index.services_hiding_clients(&pod(app), (Protocol::Tcp, 8080));
    let expected: &[&str] = if expected { &["shop/web"] } else { &[] };
    assert_eq!(
        (services("web"), services("db")),
        (expected.iter().map(ToString::to_string).collect(), vec![])
    );
}

#[test]
fn finds_the_services_of_selected_workloads() {
    let text = "{kind: Service, metadata: {name: web, namespace: shop}, spec: {type: NodePort, selector: {app: web}}}
---
{kind: Pod, metadata: {name: web, namespace: shop, labels: {app: web, tier: front}}}";
    let (objects, _) = parse_objects("test", text);
    let index = Index::of(objects);
    let find = |key: &str, value: &str| {
        let selector = Selector::of_labels([(key, value)].into_iter().collect());
        index.services_hiding_clients_of(&"shop".into(), &selector)
    };
    assert_eq!(
        [find("tier", "front"), find("tier", "back")],
        [vec!["shop/web".to_owned()], vec![]]
    );
}
