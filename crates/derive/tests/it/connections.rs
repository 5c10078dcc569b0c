//! From addresses in manifests to edges.

use netenf_derive::{Options, UnknownClients};
use rstest::rstest;

use crate::manifest::*;

#[rstest]
#[case::port("X", "db:5432", "web > db 5432")]
#[case::target_port("X", "http://db:80/", "web > db 8080")]
#[case::port_of_the_scheme("X", "postgres://db/shop", "web > db 5432")]
#[case::scheme_without_such_a_port("X", "redis://db", "web > db 5432, web > db 8080, !broad")]
#[case::unknown_port("X", "db:8080", "!dangling")]
#[case::namespace("X", "db.shop:5432", "web > db 5432")]
#[case::svc("X", "db.shop.svc:5432", "web > db 5432")]
#[case::cluster_domain("X", "db.shop.svc.cluster.local.:5432", "web > db 5432")]
#[case::bare_name("DB_HOST", "db", "web > db 5432, web > db 8080, !broad")]
#[case::name_without_an_address_key("DB_NAME", "db", "")]
#[case::longer_name("X", "db-2:5432", "!dangling")]
#[case::unknown_service("DB_ADDR", "cache:6379", "!dangling")]
#[case::unknown_service_in_a_namespace("X", "cache.shop.svc:6379", "!dangling")]
#[case::unknown_namespace("X", "db.com:5432", "web > db.com 5432")]
#[case::outside("PAY_URL", "https://pay.example.com/v1", "web > pay.example.com 443")]
#[case::link("LOGO", "https://cdn.example.com/a.png", "web > cdn.example.com 443?")]
#[case::address("DB_ADDR", "[2001:db8::1]:5432", "web > 2001:db8::1/128 5432")]
#[case::loopback("DB_ADDR", "localhost:5432,127.0.0.1:5432,[::1]:5432,0.0.0.0:80", "")]
#[case::api_server("X", "https://kubernetes.default.svc", "web > apiserver")]
#[case::service_link("X", "$(DB_SERVICE_HOST):$(DB_SERVICE_PORT)", "web > db 5432")]
#[case::default_of_a_variable("X", "${DB:-db}:5432", "web > db 5432")]
#[case::other_application("DB_URL", "postgres://pg.data:5432/x", "!dangling")]
#[case::unknown_bare_name("DB_HOST", "postgres", "!dangling")]
#[case::oracle("X", "jdbc:oracle:thin:@//db:5432/x", "web > db 5432")]
#[case::nginx("X", "proxy_pass https://pay.example.com;", "web > pay.example.com 443")]
#[case::udp("STATSD_URL", "udp://192.0.2.1:8125", "web > 192.0.2.1/32 8125/UDP")]
#[case::outside_without_a_port("DB_HOST", "db.example.com", "!undeclared")]
#[case::bucket("BACKUP_URL", "s3://db/x", "")]
#[case::git("REPO_URL", "git@example.com:a/b.git", "web > example.com 22")]
#[case::doubtful_key("CALLBACK_URL", "http://db/done", "web > db 8080?")]
#[case::connection_string("ConnectionStrings__Db", "db,5432;Encrypt=false", "web > db 5432")]
#[case::advertised("KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT://db:5432", "")]
#[case::no_proxy("NO_PROXY", "db.shop.svc", "")]
#[case::record("X", "dnssrv+_sql._tcp.db.shop.svc:5432", "web > db 5432")]
#[case::function_of_a_template("DB_HOST", "{{ env \"A\" }}", "")]
#[case::command("DB_HOST", "$(hostname)", "")]
#[case::cloned("REPO", "https://example.com/a/b.git", "web > example.com 443")]
#[case::clone_command("RUN", "git clone https://example.com/a/b", "web > example.com 443")]
#[case::registry("CHART_REGISTRY", "example.com", "web > example.com 443?")]
#[case::registry_of_images("IMAGE_REPOSITORY", "example.com/a", "")]
#[case::file_of_curl("RUN", "curl -o out/a.tgz db/a", "web > db 8080")]
#[case::image("RELATED_IMAGE", "db:80", "")]
fn a_variable_declares(#[case] name: &str, #[case] value: &str, #[case] expected: &str) {
    assert_eq!(derived(&(web(name, value) + &DB)), expected);
}

#[rstest]
#[case::sibling_port(
    "env: [{name: DB_HOST, value: db}, {name: DB_PORT, value: '80'}]",
    "",
    "web > db 8080"
)]
#[case::wrong_sibling_port(
    "env: [{name: DB_HOST, value: db}, {name: DB_PORT, value: '1'}]",
    "",
    "web > db 5432, web > db 8080, !dangling, !broad"
)]
#[case::related_port("args: [--db-host=db, --db-http-port=80]", "", "web > db 8080")]
#[case::port_beside_a_built_in_one(
    "args: [--db-host=db, --db-admin-port=80]",
    "",
    "web > db 5432, web > db 8080, !broad"
)]
#[case::port_beside_a_given_one(
    "args: [--db-host=db, --db-port=5432, --db-admin-port=80]",
    "",
    "web > db 5432, web > db 8080"
)]
#[case::host_named_like_a_side_port(
    "args: [--admin-host=db, --admin-http-port=80]",
    "",
    "web > db 8080"
)]
#[case::port_for_scrapers(
    "args: [--db-host=db, --db-port=5432, --db-metrics-port=80]",
    "",
    "web > db 5432"
)]
#[case::host_that_feeds_no_url(
    "env: [{name: DB_HOST, value: db}, {name: ADMIN, value: 'db:80'}]",
    "",
    "web > db 5432, web > db 8080, !broad"
)]
#[case::node_with_a_port_beside(
    "env: [{name: AGENT_HOST, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}, {name: AGENT_PORT, value: '8126'}]",
    "",
    "web > nodes 8126"
)]
#[case::name_of_the_node(
    "env: [{name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}], args: ['https://$(NODE):10250']",
    "",
    "web > nodes 10250"
)]
#[case::node_that_is_not_dialed(
    "env: [{name: HOST_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}]",
    "",
    ""
)]
#[case::curl("command: [/bin/curl, -s, db/health]", "", "web > db 8080")]
#[case::flags("args: [--db-host, db, --db-port=5432]", "", "web > db 5432")]
#[case::expanded(
    "env: [{name: NS, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}, {name: NAME, value: 'db.$(NS)'}], args: ['$(NAME):80']",
    "",
    "web > db 8080"
)]
#[case::later_variable("env: [{name: A, value: '$(B):80'}, {name: B, value: db}]", "", "")]
#[case::replaced_variable(
    "envFrom: [{configMapRef: {name: c}}], env: [{name: sql, value: ''}]",
    "",
    "web > db 8080"
)]
#[case::one_key(
    "env: [{name: A, valueFrom: {configMapKeyRef: {name: c, key: sql}}}]",
    "",
    "web > db 5432"
)]
#[case::prefix("envFrom: [{prefix: NO_PROXY_, configMapRef: {name: c}}]", "", "")]
#[case::secret("envFrom: [{secretRef: {name: s}}]", "", "web > db 5432")]
#[case::missing("envFrom: [{secretRef: {name: sealed}}]", "", "!unreadable")]
#[case::optional("envFrom: [{secretRef: {name: sealed, optional: true}}]", "", "")]
#[case::volume(
    "volumeMounts: [{name: v, mountPath: /v}]",
    "volumes: [{name: v, configMap: {name: c}}]",
    "web > db 5432, web > db 8080"
)]
#[case::items(
    "volumeMounts: [{name: v, mountPath: /v}]",
    "volumes: [{name: v, configMap: {name: c, items: [{key: sql, path: a}]}}]",
    "web > db 5432"
)]
#[case::sub_path(
    "volumeMounts: [{name: v, mountPath: /v, subPath: http}]",
    "volumes: [{name: v, configMap: {name: c}}]",
    "web > db 8080"
)]
#[case::projected(
    "volumeMounts: [{name: v, mountPath: /v}]",
    "volumes: [{name: v, projected: {sources: [{secret: {name: s}}]}}]",
    "web > db 5432"
)]
#[case::for_an_injected_container(
    "image: x",
    "volumes: [{name: v, secret: {secretName: s}}]",
    "web > db 5432"
)]
#[case::init_container(
    "image: x",
    "initContainers: [{name: i, command: [nc, -z, db, '5432']}]",
    "web > db 5432"
)]
#[case::probe_command(
    "readinessProbe: {exec: {command: [sh, -c, 'curl db:80']}}",
    "",
    "web > db 8080"
)]
#[case::probe_of_the_kubelet("readinessProbe: {httpGet: {host: db.shop.svc, port: 80}}", "", "")]
#[case::host_alias(
    "args: ['db:5432']",
    "hostAliases: [{ip: 192.0.2.1, hostnames: [db]}]",
    "web > 192.0.2.1/32 5432"
)]
#[case::unset_key(
    "env: [{name: A, valueFrom: {configMapKeyRef: {name: c, key: db.server, optional: true}}}]",
    "",
    "web > db 5432?, web > db 8080?"
)]
fn a_workload_declares_only_what_it_reads(
    #[case] container: &str,
    #[case] pod: &str,
    #[case] expected: &str,
) {
    let sources = object("v1 ConfigMap c", "data: {sql: 'db:5432', http: 'db:80'}")
        + &object("v1 Secret s", "data: {url: ZGI6NTQzMg==}");
    assert_eq!(
        derived(&(workload("Deployment", "web", container, pod) + &sources + &DB)),
        expected
    );
}

#[rstest]
#[case::headless("to:9000", &service("to", "clusterIP: None, ports: [{port: 80, targetPort: 8080}]"), "web > to 9000")]
#[case::headless_without_a_port("to", &service("to", "clusterIP: None"), "web > to 8080")]
#[case::pod_of_a_headless_service("to-0.to:8080", &service("to", "clusterIP: None"), "web > to 8080")]
#[case::udp("to:53", &service("to", "ports: [{port: 53, protocol: UDP, targetPort: 5353}]"), "web > to 5353/UDP")]
#[case::unknown_port_name("to:80", &service("to", "ports: [{port: 80, targetPort: grpc}]"), "!dangling")]
#[case::alias("to:80", &(service("to", "type: ExternalName, externalName: db.shop.svc.cluster.local") + &DB), "web > db 8080")]
#[case::alias_for_the_outside("to:5432", &service("to", "type: ExternalName, externalName: db.example.com"), "web > db.example.com 5432")]
#[case::alias_for_itself("to:80", &service("to", "type: ExternalName, externalName: to.shop.svc"), "!dangling")]
#[case::no_selector("to:80", &object("v1 Service to", "spec: {ports: [{port: 80}]}"), "!dangling")]
#[case::endpoints("to:80", &(object("v1 Service to", "spec: {ports: [{port: 80}]}") + &object("v1 Endpoints to", "subsets: [{addresses: [{ip: 192.0.2.1}], ports: [{port: 81}]}]")), "web > 192.0.2.1/32 81")]
#[case::slice_beside_a_selector(
    "to:80",
    &(service("to", "ports: [{port: 80}]") + &with_metadata(
        &object("discovery.k8s.io/v1 EndpointSlice more", "addressType: IPv6, endpoints: [{addresses: ['2001:db8::1']}], ports: [{port: 81}]"),
        "labels: {kubernetes.io/service-name: to}",
    )),
    "web > to 80, web > 2001:db8::1/128 81"
)]
#[case::no_backend("api:80", &service("api", "ports: [{port: 80, targetPort: 8080}, {port: 9090}]"), "web > service/api 8080, !no backend")]
#[case::own_address("web:80", &service("web", "ports: [{port: 80}]"), "web > web 80?")]
#[case::other_namespace("api:80", &(service("other/api", "ports: [{port: 80}]") + &deployment("other/api", "")), "!dangling")]
fn the_service_decides_the_pods_and_ports(
    #[case] address: &str,
    #[case] services: &str,
    #[case] expected: &str,
) {
    assert_eq!(
        derived(
            &(web("HOST", address)
                + &deployment("to", "ports: [{containerPort: 8080}]")
                + services)
        ),
        expected
    );
}

#[test]
fn a_named_port_has_the_number_of_each_backend_and_sidecar() {
    let canary = workload(
        "Deployment",
        "canary",
        "",
        "initContainers: [{name: p, restartPolicy: Always, ports: [{name: http, containerPort: 81}]}]",
    );
    let canary = canary
        .replace("labels: {app: canary}", "labels: {app: db, track: canary}")
        .replace("{app: canary}", "{track: canary}");
    assert_eq!(
        derived(&(web("X", "db:80") + &DB + &canary)),
        "web > canary 81, web > db 8080, !broad"
    );
}

#[rstest]
#[case::job(&workload("Job", "migrate", "args: ['db:5432']", ""), "shop/migrate 5432")]
#[case::job_without_labels(&object("batch/v1 Job once", "spec: {template: {spec: {containers: [{name: c, args: ['db:5432']}]}}}"), "shop/once 5432")]
#[case::cron_job(&object("batch/v1 CronJob x", "spec: {jobTemplate: {spec: {template: {metadata: {labels: {app: x, helm.sh/chart: x-1}}, spec: {containers: [{name: c, args: ['db:5432']}]}}}}}"), "shop/x 5432")]
#[case::pod_without_labels(&object("v1 Pod x", "spec: {containers: [{name: c, args: ['db:5432']}]}"), "!NoSelector")]
#[case::rollout(&web("X", "db:5432").replace("apps/v1, kind: Deployment", "argoproj.io/v1alpha1, kind: Rollout"), "shop/web 5432")]
#[case::same_name_elsewhere(&(deployment("other/db", "args: ['db.shop:5432']")), "other/db 5432")]
#[case::host_network(&workload("DaemonSet", "agent", "args: ['db:5432']", "hostNetwork: true"), "!HostNetwork")]
fn the_server_admits_each_kind_of_client(#[case] client: &str, #[case] expected: &str) {
    assert_eq!(
        with(&(DB.clone() + client), "", &CALICO, |it| rules(it, "deployment-db-ingress")),
        expected
    );
}

#[test]
fn a_shared_selector_gets_a_label_that_differs() {
    let redis = |role: &str| {
        let selector =
            deployment(role, "args: ['db:80']").replace(&format!("app: {role}"), "app: redis");
        selector.replace("{labels: {", &format!("{{labels: {{chart: x-{role}, part: {role}, "))
    };
    let manifests = redis("a") + &redis("b").replace("db:80", "") + &DB;
    assert_eq!(
        with(&manifests, "", &CALICO, |it| rules(it, "deployment-db-ingress")),
        "shop/redis+a 8080"
    );
}

#[test]
fn a_server_of_the_cluster_gets_no_policy() {
    let cluster = DB.replace("shop", "shared");
    with(&web("X", "db.shared:5432"), &cluster, &CALICO, |it| {
        assert_eq!(summary(it), "web > shared/db 5432, !foreign");
        assert_eq!(
            [rules(it, "deployment-web-egress"), rules(it, "deployment-db-ingress")],
            ["shared/db 5432", "no policy"]
        );
    });
}

#[test]
fn a_key_that_fits_two_services_is_no_guess() {
    let key = "env: [{name: A, valueFrom: {configMapKeyRef: {name: c, key: redis.server, optional: true}}}]";
    let services =
        ["a-redis", "b-redis"].map(|name| service(name, "ports: [{port: 6379}]")).concat();
    assert_eq!(derived(&(deployment("web", key) + &services)), "!ambiguous");
}

#[rstest]
#[case::config_map("v1 ConfigMap c", "data: {url: 'http://db'}", "!undeclared")]
#[case::custom_resource(
    "example.com/v1 Thing t",
    "spec: {targets: [db.shop.svc]}",
    "!undeclared, !undeclared"
)]
#[case::certificate("cert-manager.io/v1 Certificate t", "spec: {dnsNames: [db.shop.svc]}", "")]
fn an_address_without_a_known_reader_is_reported(
    #[case] head: &str,
    #[case] fields: &str,
    #[case] expected: &str,
) {
    assert_eq!(derived(&(object(head, fields) + &DB)), expected);
}

#[rstest]
#[case(UnknownClients::Closed, "")]
#[case(UnknownClients::Namespace, "shop/ 5432 8080")]
#[case(UnknownClients::Cluster, "/ 5432 8080")]
fn a_service_without_a_client_is_opened_only_on_request(
    #[case] unknown_clients: UnknownClients,
    #[case] expected: &str,
) {
    let egress = if expected.is_empty() { "" } else { "shop/db 5432 8080" };
    let options = Options { unknown_clients, ..CALICO.clone() };
    with(&(deployment("web", "") + &DB), "", &options, |it| {
        assert_eq!(
            [rules(it, "deployment-db-ingress"), rules(it, "deployment-web-egress")],
            [expected, egress]
        );
        assert!(
            it.findings
                .iter()
                .any(|it| it.subject == "shop/service/db"
                    && it.message.starts_with("no client found"))
        );
    });
    assert_eq!(
        with(&(web("X", "db:80,db:5432") + &DB), "", &options, |it| rules(
            it,
            "deployment-db-ingress"
        )),
        "shop/web 5432 8080"
    );
}

#[test]
fn variables_that_repeat_each_other_stay_small() {
    let variables: String =
        (1..60).map(|it| format!("{{name: V{it}, value: '$(V{0})$(V{0})'}}, ", it - 1)).collect();
    let container = format!("env: [{{name: V0, value: 'db:80 '}}, {variables}]");
    assert_eq!(derived(&(deployment("web", &container) + &DB)), "web > db 8080");
}

#[rstest]
#[case::space_in_a_password("URL", "postgres://leak:48213 leak@db/x", "web > db 5432")]
#[case::unknown_host("URL", "postgres://leak/x", "!dangling")]
#[case::password_like_an_address("API_KEY", "Xy@leak.io:77", "")]
#[case::password_in_a_connection_string(
    "DSN",
    "Server=db;Port=80;Pwd=x@leak.io:77",
    "web > db 8080"
)]
#[case::key_in_the_value("TOKENS", "{leak: http://db}", "web > db 8080")]
#[case::scheme("SECRET_KEY", "leak://db:80", "web > db 8080")]
fn nothing_of_a_secret_is_quoted_but_a_host_and_its_port(
    #[case] key: &str,
    #[case] value: &str,
    #[case] expected: &str,
) {
    let secret = object("v1 Secret s", &format!("stringData: {{{key}: '{value}'}}"));
    let container = "envFrom: [{secretRef: {name: s}}], args: ['-a', '$(API_KEY)']";
    with(&(deployment("web", container) + &secret + &DB), "", &CALICO, |it| {
        assert_eq!(summary(it), expected);
        assert!(!format!("{:?} {:?}", it.edges, it.findings).contains("leak"));
    });
}

#[test]
fn a_controller_forwards_to_the_services_in_its_config_map() {
    let map = object("v1 ConfigMap edge/tcp", "data: {'15432': 'shop/db:5432:PROXY'}");
    let controller = deployment("edge/nginx", "args: [--tcp-services-configmap=edge/tcp]");
    assert_eq!(derived(&(map + &controller + &DB)), "edge/nginx > db 5432");
}

#[rstest]
#[case::config_maps("{name: FOLDER, value: /etc}", "web > db 8080")]
#[case::secrets("{name: RESOURCE, value: secret}", "web > db 5432, !undeclared")]
#[case::both("{name: RESOURCE, value: both}", "web > db 5432, web > db 8080")]
#[case::another_use_of_labels("{name: TEAM, value: a}", "!undeclared")]
fn a_loader_reads_the_objects_with_its_label(#[case] beside: &str, #[case] expected: &str) {
    let labelled = |head, data| with_metadata(&object(head, data), "labels: {source: a}");
    let manifests = deployment("web", &format!("env: [{{name: LABEL, value: source}}, {beside}]"))
        + &labelled("v1 ConfigMap c", "data: {a.yaml: 'url: http://db'}")
        + &labelled("v1 Secret s", "stringData: {b.yaml: 'url: postgres://db'}");
    assert_eq!(derived(&(manifests + &DB)), expected);
}
