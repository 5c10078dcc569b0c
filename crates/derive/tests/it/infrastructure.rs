//! DNS, the API server, webhooks, replicas, sidecars, default-deny and the enforcer.

use netenf_derive::{DefaultDeny, Language, NoEnforcer, Options, Symbol, derive};
use rstest::rstest;

use crate::manifest::*;

fn dns(namespace: &str, name: &str, port: u16) -> String {
    let ports = format!(
        "ports: [{{port: 53, protocol: UDP, targetPort: {port}}}, {{port: 53, targetPort: {port}}}]"
    );
    with_metadata(
        &service(&format!("{namespace}/{name}"), &format!("clusterIP: 10.96.0.10, {ports}")),
        "labels: {k8s-app: wrong}",
    ) + &deployment(&format!("{namespace}/{name}"), "")
}

fn api_server() -> String {
    let slice = "addressType: IPv4, endpoints: [{addresses: [10.0.0.1]}], ports: [{name: https, port: 6443}]";
    object(
        "v1 Service default/kubernetes",
        "spec: {clusterIP: 10.96.0.1, ports: [{name: https, port: 443, targetPort: 6443}]}",
    ) + &with_metadata(
        &object("discovery.k8s.io/v1 EndpointSlice default/kubernetes", slice),
        "labels: {kubernetes.io/service-name: kubernetes}",
    )
}

fn binding(subject: &str) -> String {
    object("rbac.authorization.k8s.io/v1 RoleBinding b", &format!("subjects: [{{{subject}}}]"))
}

#[rstest]
#[case::open_shift("", &dns("openshift-dns", "dns-default", 5353), "openshift-dns/dns-default 5353 5353u")]
#[case::node_local(
    "",
    &(dns("kube-system", "coredns", 53) + &workload("DaemonSet", "kube-system/node-local-dns", "", "hostNetwork: true")),
    "kube-system/coredns 53 53u, 10.96.0.10/32 53 53u, 169.254.20.10/32 53 53u"
)]
#[case::kubespray(
    "",
    &(dns("kube-system", "coredns", 53) + &workload("DaemonSet", "kube-system/nodelocaldns", "args: [-localip, 169.254.25.10]", "hostNetwork: true")),
    "kube-system/coredns 53 53u, 169.254.25.10/32 53 53u"
)]
#[case::own_servers("dnsPolicy: None, dnsConfig: {nameservers: [192.0.2.53]}", &dns("kube-system", "coredns", 53), "192.0.2.53/32 53 53u")]
#[case::servers_of_the_node("dnsPolicy: Default", &dns("kube-system", "coredns", 53), "!Ambiguous, !Ambiguous")]
#[case::host_network("hostNetwork: true", "", "no policy")]
fn a_workload_reaches_its_dns(#[case] pod: &str, #[case] cluster: &str, #[case] expected: &str) {
    assert_eq!(
        with(&workload("Deployment", "web", "", pod), cluster, &CALICO, |it| rules(
            it,
            "deployment-web-egress"
        )),
        expected
    );
}

#[test]
fn a_flag_replaces_the_dns_of_the_cluster() {
    let options = bound(Symbol::Dns, "dns/app=bind:1053");
    let rules = with(&deployment("web", ""), &dns("kube-system", "coredns", 53), &options, |it| {
        rules(it, "deployment-web-egress")
    });
    assert_eq!(rules, "dns/bind 1053 1053u");
}

#[test]
fn the_dns_gets_policies_only_on_request_and_then_admits_all_pods() {
    let manifests = dns("kube-system", "coredns", 53);
    assert_eq!(
        with(&manifests, "", &CALICO, |it| rules(it, "deployment-coredns-ingress")),
        "no policy"
    );
    let options = Options { namespaces: ["kube-system".to_owned()].into(), ..CALICO.clone() };
    assert!(
        with(&manifests, "", &options, |it| rules(it, "deployment-coredns-ingress"))
            .ends_with(", / 53 53u")
    );
}

#[rstest]
#[case::by_name("serviceAccountName: a", "kind: ServiceAccount, name: a", "web > apiserver")]
#[case::default_account("", "kind: ServiceAccount, name: default", "web > apiserver")]
#[case::other_namespace("", "kind: ServiceAccount, name: default, namespace: other", "")]
#[case::group("", "kind: Group, name: 'system:serviceaccounts:shop'", "web > apiserver")]
#[case::user("", "kind: User, name: 'system:serviceaccount:shop:default'", "web > apiserver")]
#[case::everybody("", "kind: Group, name: 'system:authenticated'", "web > apiserver?")]
#[case::no_token("automountServiceAccountToken: false", "kind: ServiceAccount, name: default", "")]
#[case::account_without_a_token(
    "serviceAccountName: quiet",
    "kind: ServiceAccount, name: quiet",
    ""
)]
#[case::projected_token(
    "serviceAccountName: quiet, volumes: [{name: t, projected: {sources: [{serviceAccountToken: {path: t}}]}}]",
    "kind: ServiceAccount, name: quiet",
    "web > apiserver"
)]
#[case::token_for_others(
    "serviceAccountName: quiet, volumes: [{name: t, projected: {sources: [{serviceAccountToken: {path: t, audience: vault}}]}}]",
    "kind: ServiceAccount, name: quiet",
    ""
)]
#[case::unknown_account(
    "serviceAccountName: elsewhere",
    "kind: ServiceAccount, name: a",
    "!unreadable"
)]
fn a_bound_account_with_a_token_reaches_the_api_server(
    #[case] pod: &str,
    #[case] subject: &str,
    #[case] expected: &str,
) {
    let account = object("v1 ServiceAccount quiet", "automountServiceAccountToken: false");
    assert_eq!(
        derived(&(workload("Deployment", "web", "", pod) + &binding(subject) + &account)),
        expected
    );
}

#[rstest]
#[case::unknown("", "calico", "!ApiServer")]
#[case::endpoints(&api_server(), "calico", "10.0.0.1/32 6443")]
#[case::no_block_matches_a_node(&(api_server() + &object("v1 Node one", "status: {addresses: [{type: InternalIP, address: 10.0.0.1}]}")), "gke-dataplane-v2", "!ApiServer")]
fn the_api_server_has_the_address_and_port_of_its_endpoints(
    #[case] cluster: &str,
    #[case] enforcer: &str,
    #[case] expected: &str,
) {
    let manifests = deployment("web", "") + &binding("kind: ServiceAccount, name: default");
    let options =
        Options { enforcer: netenf_derive::Plugin::named(enforcer), ..Options::default() };
    assert_eq!(
        with(&manifests, cluster, &options, |it| rules(it, "deployment-web-egress")),
        expected
    );
}

#[rstest]
#[case::default_port(
    "admissionregistration.k8s.io/v1 ValidatingWebhookConfiguration w",
    "webhooks: [{clientConfig: {service: {name: hook, namespace: shop}}}]",
    "anywhere 9443"
)]
#[case::api_service(
    "apiregistration.k8s.io/v1 APIService w",
    "spec: {service: {name: hook, namespace: shop, port: 8443}}",
    "anywhere 8443"
)]
#[case::conversion(
    "apiextensions.k8s.io/v1 CustomResourceDefinition w",
    "spec: {conversion: {webhook: {clientConfig: {service: {name: hook, namespace: shop}}}}}",
    "anywhere 9443"
)]
#[case::url(
    "admissionregistration.k8s.io/v1 MutatingWebhookConfiguration w",
    "webhooks: [{clientConfig: {url: 'https://hook.example.com'}}]",
    ""
)]
fn a_webhook_admits_the_api_server_on_its_target_port(
    #[case] head: &str,
    #[case] fields: &str,
    #[case] expected: &str,
) {
    let manifests = object(head, fields)
        + &deployment("hook", "")
        + &service("hook", "ports: [{port: 443, targetPort: 9443}, {port: 8443}]");
    assert_eq!(with(&manifests, "", &CALICO, |it| rules(it, "deployment-hook-ingress")), expected);
    let (options, tunnel) = (
        bound(Symbol::WebhookClients, "172.16.0.0/28"),
        deployment("kube-system/konnectivity-agent", ""),
    );
    let narrow = expected
        .strip_prefix("anywhere")
        .map(|port| format!("kube-system/konnectivity-agent{port}, 172.16.0.0/28{port}"));
    assert_eq!(
        with(&manifests, &tunnel, &options, |it| rules(it, "deployment-hook-ingress")),
        narrow.unwrap_or_default()
    );
}

#[test]
fn replicas_connect_on_the_ports_of_their_containers_and_their_service() {
    let set = workload(
        "StatefulSet",
        "db",
        "ports: [{containerPort: 3306}, {name: metrics, containerPort: 9104}]",
        "",
    );
    let manifests = set.replace("spec: {selector", "spec: {serviceName: db, selector")
        + &service("db", "clusterIP: None, ports: [{port: 4567, protocol: UDP}]");
    for name in ["statefulset-db-ingress", "statefulset-db-egress"] {
        assert_eq!(with(&manifests, "", &CALICO, |it| rules(it, name)), "shop/db 3306 4567u");
    }
}

#[test]
fn a_service_for_one_pod_leads_to_its_stateful_set() {
    let one = object(
        "v1 Service one",
        "spec: {selector: {statefulset.kubernetes.io/pod-name: db-0}, ports: [{port: 6379}]}",
    );
    let sets = ["db", "db-2"].map(|name| workload("StatefulSet", name, "", "")).concat();
    assert_eq!(derived(&(web("X", "one:6379") + &one + &sets)), "web > statefulset/db 6379");
}

#[test]
fn other_clusters_of_replicas_are_guessed() {
    let discovery =
        service("grid", "clusterIP: None, publishNotReadyAddresses: true, ports: [{port: 5701}]");
    assert_eq!(derived(&(deployment("grid", "") + &discovery)), "grid > grid 5701?");
    let set = |name| {
        workload("StatefulSet", name, "ports: [{containerPort: 1}]", "").replace(
            "{labels: {",
            "{labels: {app.kubernetes.io/instance: x, app.kubernetes.io/name: x, ",
        )
    };
    assert_eq!(
        derived(&(set("a") + &set("b"))).replace("statefulset/", ""),
        "a > a 1, a > b 1?, b > a 1?, b > b 1"
    );
}

#[rstest]
#[case::namespace("istio-injection: enabled", "", "web > istio-system/app=istiod 15012")]
#[case::pod_opts_out("istio-injection: enabled", "sidecar.istio.io/inject: 'false', ", "")]
#[case::pod_opts_in(
    "a: b",
    "sidecar.istio.io/inject: 'true', ",
    "web > istio-system/app=istiod 15012"
)]
#[case::ambient("istio.io/dataplane-mode: ambient", "", "")]
fn a_sidecar_reaches_its_control_plane(
    #[case] namespace: &str,
    #[case] pod: &str,
    #[case] expected: &str,
) {
    let namespace = with_metadata(
        &object("v1 Namespace shop", "spec: {}"),
        &format!("labels: {{{namespace}}}"),
    );
    assert_eq!(
        derived(
            &(namespace
                + &deployment("web", "").replace("{labels: {", &format!("{{labels: {{{pod}")))
        ),
        expected
    );
}

#[rstest]
#[case(DefaultDeny::Both, r#"deployment-web-ingress ["Ingress"], deployment-web-egress ["Egress"], default-deny ["Ingress","Egress"]"#)]
#[case(DefaultDeny::Ingress, r#"deployment-web-ingress ["Ingress"], default-deny ["Ingress"]"#)]
#[case(DefaultDeny::Egress, r#"deployment-web-egress ["Egress"], default-deny ["Egress"]"#)]
#[case(
    DefaultDeny::None,
    r#"deployment-web-ingress ["Ingress"], deployment-web-egress ["Egress"]"#
)]
fn default_deny_covers_the_namespaces_of_workloads(
    #[case] default_deny: DefaultDeny,
    #[case] expected: &str,
) {
    let manifests = deployment("web", "")
        + &deployment("kube-system/agent", "")
        + &object("v1 ConfigMap other/c", "data: {}");
    let objects = with(&manifests, "", &Options { default_deny, ..CALICO.clone() }, |it| {
        objects(it, Language::NetworkPolicy)
    });
    let found = objects.iter().map(|it| {
        format!("{} {}", it["metadata"]["name"].as_str().unwrap(), it["spec"]["policyTypes"])
    });
    assert_eq!(found.collect::<Vec<_>>().join(", "), expected);
}

#[test]
fn running_pods_that_default_deny_would_block_are_listed() {
    let cluster = deployment("web", "") + &deployment("debug", "") + &deployment("other/x", "");
    with(&deployment("web", ""), &cluster, &CALICO, |it| {
        assert_eq!(
            (&*summary(it), &*it.findings[0].subject),
            ("!isolated", "shop/deployment/debug")
        );
    });
    assert_eq!(
        with(
            &deployment("web", ""),
            &cluster,
            &Options { default_deny: DefaultDeny::None, ..CALICO.clone() },
            summary
        ),
        ""
    );
}

#[rstest]
#[case("cilium", Ok("cilium"))]
#[case("anetd", Ok("gke-dataplane-v2"))]
#[case("calico-node", Ok("calico"))]
#[case("antrea-agent", Ok("antrea"))]
#[case("azure-npm", Ok("azure-npm"))]
#[case("ovnkube-node", Ok("ovn-kubernetes"))]
#[case("kube-flannel-ds", Err(NoEnforcer::Absent("flannel enforces no policies")))]
#[case("node-exporter", Err(NoEnforcer::NotFound))]
fn nothing_is_derived_without_an_enforcer(
    #[case] name: &str,
    #[case] expected: Result<&str, NoEnforcer>,
) {
    let manifests =
        read(&workload("DaemonSet", &format!("kube-system/{name}"), "", "hostNetwork: true"));
    assert_eq!(derive(&manifests, &[], &Options::default()).map(|it| it.enforcer.name), expected);
}

#[rstest]
#[case::same_name(&deployment("web", ""), "running")]
#[case::same_labels(&deployment("old", "").replace("app: old", "app: web"), "running, !broad")]
#[case::pod_of_an_unlisted_owner(&pod("web"), "running")]
#[case::other_pods_of_an_unlisted_owner(&(pod("legacy") + &pod("legacy").replace("name: legacy", "name: legacy-2")), "!isolated")]
fn every_running_pod_is_noticed(#[case] cluster: &str, #[case] expected: &str) {
    let found = with(&deployment("web", ""), cluster, &CALICO, |it| {
        let is_running = it.workloads.values().any(|it| it.is_managed && it.is_running);
        [is_running.then(|| "running".to_owned()), Some(summary(it)).filter(|it| !it.is_empty())]
    });
    assert_eq!(found.into_iter().flatten().collect::<Vec<_>>().join(", "), expected);
}

fn pod(app: &str) -> String {
    let owner =
        "ownerReferences: [{apiVersion: v1, kind: ReplicationController, name: rc, uid: '1'}]";
    with_metadata(
        &object(&format!("v1 Pod {app}"), "spec: {containers: []}"),
        &format!("labels: {{app: {app}}}, {owner}"),
    )
}

#[test]
fn a_selector_is_not_narrowed_by_a_label_that_running_pods_lack() {
    let shared = |name, labels: &str| {
        deployment(name, "")
            .replace(&format!("app: {name}"), "app: x")
            .replace("{labels: {", &format!("{{labels: {{{labels}"))
    };
    let manifests = shared("a", "part: a, ") + &shared("b", "");
    let selector = |cluster: &str| {
        with(&manifests, cluster, &CALICO, |it| {
            it.workloads.values().next().unwrap().selector.labels.iter().len()
        })
    };
    assert_eq!([selector(""), selector(&shared("a", ""))], [2, 1]);
}
