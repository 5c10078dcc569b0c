//! What network policies see of a call: tunnels, waypoints and Services.

use netenf_analysis::connection::{Call, Route, Via};
use netenf_analysis::reachability::LinkEndpoint;
use netenf_learn::Workload;
use netenf_policy::Transport;
use rstest::rstest;

use super::*;

const PLAIN: &str = "mesh: none";
const AMBIENT: &str = "istio.io/dataplane-mode: ambient";
const SIDECAR: &str = "security.istio.io/tlsMode: istio";
const TUNNEL_SIDECAR: &str = "security.istio.io/tlsMode: istio, networking.istio.io/tunnel: http";
const LINKERD: &str = "linkerd.io/control-plane-ns: linkerd";

/// The pods `web` and `api` with more labels.
fn pods(client: &str, server: &str) -> Vec<String> {
    let pod = |name, labels, address| {
        format!(
            "{{kind: Pod, metadata: {{name: {name}, namespace: shop, labels: {{app: {name}, {labels}}}}}, \
             spec: {{containers: [{{name: app}}]}}, status: {{phase: Running, podIP: {address}}}}}"
        )
    };
    vec![pod("web", client, "10.0.0.1"), pod("api", server, "10.0.0.2")]
}

/// Lets the pods with `labels` use only these ports with the `peers` of their namespace.
fn only(direction: &str, (labels, peers): (&str, &str), ports: &[u16]) -> String {
    let ports: Vec<String> = ports.iter().map(|port| format!("{{port: {port}}}")).collect();
    let (rules, side) = if direction == "Ingress" { ("ingress", "from") } else { ("egress", "to") };
    let spec = format!(
        "spec: {{podSelector: {{matchLabels: {{{labels}}}}}, policyTypes: [{direction}], \
         {rules}: [{{{side}: [{{podSelector: {{matchLabels: {{{peers}}}}}}}], ports: [{}]}}]}}",
        ports.join(", ")
    );
    object("networking.k8s.io/v1", "NetworkPolicy", &format!("shop/{rules}"), &spec)
}

fn plugin(name: &str) -> String {
    format!(
        "{{apiVersion: apps/v1, kind: DaemonSet, metadata: {{name: {name}, namespace: kube-system}}, \
         spec: {{selector: {{}}, template: {{spec: {{hostNetwork: true, \
         containers: [{{name: aws-eks-nodeagent, args: [--enable-network-policy]}}]}}}}}}}}"
    )
}

#[rstest]
#[case::ambient_closed(AMBIENT, AMBIENT, &[8080], "web api:8080 deny, web svc/api:80 deny")]
#[case::ambient_open(AMBIENT, AMBIENT, &[15008], "web api:1 allow, web api:1/UDP deny")]
#[case::client_outside(PLAIN, AMBIENT, &[15008], "web api:8080 deny")]
#[case::server_outside(AMBIENT, PLAIN, &[8080], "web api:8080 allow")]
#[case::from_sidecar(SIDECAR, AMBIENT, &[8080], "web api:8080 deny")]
#[case::to_sidecar(AMBIENT, SIDECAR, &[8080], "web api:8080 allow")]
#[case::to_sidecar_with_tunnel(AMBIENT, TUNNEL_SIDECAR, &[8080], "web api:8080 deny")]
#[case::two_sidecars(TUNNEL_SIDECAR, TUNNEL_SIDECAR, &[8080], "web api:8080 allow")]
#[case::linkerd_closed(LINKERD, LINKERD, &[80, 5432], "web api:5432 deny, web api:80 unknown, web api:81 deny")]
#[case::linkerd_open(LINKERD, LINKERD, &[80, 4143], "web api:5432 allow, web api:80 allow, web api:81 unknown, web api:4191 deny")]
fn network_policies_see_the_port_of_a_tunnel(
    #[case] client: &str,
    #[case] server: &str,
    #[case] open: &[u16],
    #[case] claims: &str,
    #[values("Ingress", "Egress")] direction: &str,
) {
    assert_claims(&[pods(client, server), vec![only(direction, ("", ""), open)]].concat(), claims);
}

const WAYPOINT: &str = "gateway.networking.k8s.io/gateway-name: proxy";

#[rstest]
#[case::server_allows_client("Ingress", ("app: api", "app: web"), "web svc/api:80 deny, web api:8080 allow")]
#[case::server_allows_waypoint("Ingress", ("app: api", WAYPOINT), "web svc/api:80 allow, web api:8080 deny")]
#[case::client_allows_server("Egress", ("app: web", "app: api"), "web svc/api:80 deny")]
#[case::client_allows_waypoint("Egress", ("app: web", WAYPOINT), "web svc/api:80 allow")]
#[case::into_waypoint("Ingress", (WAYPOINT, "app: db"), "web svc/api:80 deny, db svc/api:80 allow")]
#[case::out_of_waypoint("Egress", (WAYPOINT, "app: db"), "web svc/api:80 deny")]
fn network_policies_see_the_pods_of_a_waypoint(
    #[case] direction: &str,
    #[case] ends: (&str, &str),
    #[case] claims: &str,
) {
    let shop = format!(
        "{{kind: Namespace, metadata: {{name: shop, labels: {{{AMBIENT}, istio.io/use-waypoint: proxy}}}}}}"
    );
    assert_claims(&[shop, only(direction, ends, &[15008])], claims);
}

#[rstest]
#[case::port_of_pod("aws-node", 8080, "web svc/api:80 allow, web api:8080 allow")]
#[case::port_of_service("aws-node", 80, "web svc/api:80 deny, web api:8080 deny")]
#[case::after_translation("calico-node", 80, "web svc/api:80 deny")]
#[case::hairpin_restricted("calico-node", 1, "api svc/api:80 deny, api api:8080 allow")]
#[case::hairpin_allowed("calico-node", 8080, "api svc/api:80 allow")]
#[case::hairpin_unrestricted("cilium", 1, "api svc/api:80 allow")]
#[case::hairpin_not_measured("antrea-agent", 1, "api svc/api:80 unknown")]
fn the_plugin_decides_what_is_seen_of_a_service(
    #[case] daemon_set: &str,
    #[case] open: u16,
    #[case] claims: &str,
) {
    assert_claims(&[plugin(daemon_set), only("Egress", ("", ""), &[open])], claims);
}

/// `check` evaluates a route, the preflight asks for its denial, the map and drafts for its verdict,
/// and `explain` lists links.
#[test]
#[ignore = "slow; `make test-slow` runs it"]
fn all_views_of_a_call_agree() {
    let proxies = [PLAIN, AMBIENT, SIDECAR, TUNNEL_SIDECAR, LINKERD];
    let open: [&[u16]; 4] = [&[80, 5432], &[15008], &[4143], &[80, 4143, 15008]];
    let rules = "spec: {action: DENY, rules: [{to: [{operation: {ports: ['81']}}]}]}";
    let of_mesh = object("security.istio.io/v1", "AuthorizationPolicy", "shop/deny", rules);
    for (client, server) in proxies.iter().flat_map(|client| proxies.map(|server| (client, server)))
    {
        for (egress, ingress) in
            open.iter().flat_map(|egress| open.map(|ingress| (egress, ingress)))
        {
            let mut objects = pods(client, server);
            objects.extend([only("Egress", ("", ""), egress), only("Ingress", ("", ""), ingress)]);
            objects.push(of_mesh.clone());
            assert_views_agree(&objects);
        }
    }
}

fn assert_views_agree(objects: &[String]) {
    let index = index(objects);
    let policies = index.policies_with([]);
    let (context, reach) = (context(&index, &policies), Reachability::new(&policies));
    let workloads = ["web", "api"].map(|name| Workload::new("shop", "Pod", name));
    let [clients, servers] = &workloads.each_ref().map(|pod| context.endpoints_of(pod).unwrap());
    let [source, destination] = workloads.map(LinkEndpoint::Workload);
    let links = reach.links(&index, &context.workloads_with_endpoints(), |_| true);
    let link = links.iter().find(|link| link.source == source && link.destination == destination);
    for port in [80, 81, 4191, 5432, 15008] {
        let call = Call { clients, servers, transport: (Protocol::Tcp, port), via: &Via::Address };
        let route = Route::new(&index, context.trust_domain, call);
        let (answer, (verdict, _)) =
            (route.evaluate(&reach).unwrap(), route.verdict(&reach).unwrap());
        let transport = Transport::Port(Protocol::Tcp, port);
        let is_listed = link.is_some_and(|link| link.allowed.every_pair.contains(transport));
        let views = [
            answer.explanation.is_allowed(),
            route.denial(&reach).is_none(),
            !verdict.is_denied(),
            is_listed,
        ];
        assert_eq!(views, [answer.denied == 0; 4], "{port}: {objects:#?}");
        assert_eq!(verdict.doubt, answer.doubt, "{port}: {objects:#?}");
    }
}
