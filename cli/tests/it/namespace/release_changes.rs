//! The check of a release judges each change that can add pods or connections, or names it.

use rstest::rstest;
use serde_json::{Value, json};

use super::{MONITOR, PROTECT, add_objects, run_printed, undecided, workload, works};
use crate::environment::{Environment, Run};

mod unchanged;

const CHECK: &str = "promote namespace/shop --protect --dir policies -f next.yaml";
const NOTHING_NEW: &str = "needs nothing new";

/// The labels by which the table of operands knows the operators.
const OPERATORS: [(&str, &str); 7] = [
    ("app.kubernetes.io/name", "cloudnative-pg"),
    ("app.kubernetes.io/name", "postgres-operator"),
    ("app.kubernetes.io/name", "redis-operator"),
    ("app", "istiod"),
    ("app", "rook-ceph-operator"),
    ("control-plane", "elastic-operator"),
    ("strimzi.io/kind", "cluster-operator"),
];

/// The demo's shop with these further objects, protected. Each question was answered with no.
fn protected(deployed: &[Value]) -> Environment {
    Environment::shared(deployed, || {
        let environment = Environment::of_demo();
        add_objects(&environment, deployed);
        environment
            .run_ok("learn --input-file flows.jsonl --cluster-state state.yaml --dir policies");
        environment.run_ok(MONITOR);
        super::protect(&environment, "--accept open");
        environment
    })
}

fn write_release(environment: &Environment, release: &[Value]) {
    let texts: Vec<_> = release.iter().map(|object| format!("---\n{object}\n")).collect();
    environment.write("next.yaml", texts.concat());
}

fn check(environment: &Environment, release: &[Value]) -> Run {
    write_release(environment, release);
    environment.run(CHECK)
}

fn report(environment: &Environment) -> Value {
    let run = environment.run(&format!("{CHECK} --dry-run -o json"));
    run.stdout.parse().expect(&run.stderr)
}

/// The questions about the release, as `CLIENT SERVER PORT`.
fn questions(environment: &Environment) -> Vec<String> {
    let describe = |row: &Value| {
        let parts = ["client", "server", "ports"].map(|field| row[field].as_str().unwrap());
        parts.join(" ").replace("shop/", "")
    };
    undecided(environment, CHECK).iter().map(describe).collect()
}

/// Runs the command that is printed after `label`.
fn follow(environment: &Environment, run: &Run, label: &str) {
    let printed = run.to_string();
    let (_, rest) = printed.split_once(label).expect(&printed);
    run_printed(environment, &json!(rest.lines().next().unwrap()));
}

fn object(version: &str, kind: &str, name: &str, spec: &Value) -> Value {
    json!({"apiVersion": version, "kind": kind, "metadata": {"namespace": "shop", "name": name}, "spec": spec})
}

/// A `StatefulSet` whose only port besides that for metrics is the one of its headless Service.
fn queue(replicas: Option<u32>) -> Vec<Value> {
    let labels = json!({"app": "queue"});
    let mut set = workload("StatefulSet", "queue", &labels, &[]);
    set["spec"]["replicas"] = json!(replicas);
    set["spec"]["serviceName"] = json!("queue");
    set["spec"]["template"]["spec"]["containers"][0]["ports"] = json!([{"name": "redis", "containerPort": 6379}, {"name": "exporter", "containerPort": 9121}]);
    let service = json!({"clusterIP": "None", "selector": labels, "ports": [{"port": 6379}]});
    vec![set, object("v1", "Service", "queue", &service)]
}

/// The same as it is deployed, with one pod.
fn running_queue(replicas: Option<u32>) -> Vec<Value> {
    with(
        queue(replicas),
        pod("queue-0", &json!({"app": "queue"}), ["apps/v1", "StatefulSet", "queue"]),
    )
}

fn pod(name: &str, labels: &Value, [version, kind, owner]: [&str; 3]) -> Value {
    let spec = json!({"containers": [{"name": "main", "image": owner}]});
    let mut pod = object("v1", "Pod", name, &spec);
    pod["metadata"]["labels"] = labels.clone();
    pod["metadata"]["ownerReferences"] = json!([{"apiVersion": version, "kind": kind, "name": owner, "uid": "1", "controller": true}]);
    pod
}

fn with(mut objects: Vec<Value>, added: Value) -> Vec<Value> {
    objects.push(added);
    objects
}

fn autoscaler(limit: u32) -> Value {
    let spec =
        json!({"scaleTargetRef": {"kind": "StatefulSet", "name": "queue"}, "maxReplicas": limit});
    object("autoscaling/v2", "HorizontalPodAutoscaler", "queue", &spec)
}

fn scaled_object() -> Value {
    let spec = json!({"scaleTargetRef": {"kind": "StatefulSet", "name": "queue"}});
    object("keda.sh/v1alpha1", "ScaledObject", "queue", &spec)
}

#[rstest]
#[case::from_one(running_queue(Some(1)), queue(Some(3)), "statefulset/queue spec.replicas")]
#[case::from_the_default(running_queue(None), queue(Some(2)), "statefulset/queue spec.replicas")]
#[case::new(vec![], queue(Some(3)), "statefulset/queue spec.replicas")]
#[case::autoscaler(running_queue(None), with(queue(None), autoscaler(4)), "spec.maxReplicas")]
#[case::only_an_autoscaler(running_queue(None), vec![autoscaler(4)], "spec.maxReplicas")]
#[case::higher_limit(with(running_queue(None), autoscaler(1)), vec![autoscaler(2)], "spec.maxReplicas")]
#[case::keda(running_queue(None), vec![scaled_object()], "spec.maxReplicaCount")]
#[ignore = "slow; `make test-slow` runs it"]
fn further_replicas_are_asked_about_the_port_of_clients(
    #[case] deployed: Vec<Value>,
    #[case] release: Vec<Value>,
    #[case] cause: &str,
) {
    let environment = protected(&deployed);
    let run = check(&environment, &release);
    assert_eq!(run.code, 1, "{run}");
    assert!(run.stderr.contains(cause), "{run}");
    assert_eq!(questions(&environment), ["statefulset/queue statefulset/queue 6379/TCP"]);

    follow(&environment, &run, "to allow all of them: ");
    assert!(environment.run(CHECK).stderr.contains(NOTHING_NEW));
    add_objects(&environment, &running_queue(Some(2)));
    add_objects(
        &environment,
        &[pod("queue-1", &json!({"app": "queue"}), ["apps/v1", "StatefulSet", "queue"])],
    );
    assert!(works(&environment, "pod/queue-1", "pod/queue-0:6379"));
}

#[rstest]
#[case::one(running_queue(Some(1)), queue(Some(1)))]
#[case::several(running_queue(Some(3)), queue(Some(3)))]
#[case::fewer(running_queue(Some(3)), queue(Some(1)))]
#[case::deployed_autoscaler(
    with(running_queue(Some(1)), autoscaler(4)),
    with(queue(None), autoscaler(4))
)]
#[case::autoscaler_for_one(running_queue(None), vec![autoscaler(1)])]
fn replicas_that_do_not_grow_need_nothing(
    #[case] deployed: Vec<Value>,
    #[case] release: Vec<Value>,
) {
    let run = check(&protected(&deployed), &release);
    assert!(run.stderr.contains(NOTHING_NEW), "{run}");
}

#[test]
fn further_replicas_without_a_port_are_named() {
    let mut set = workload("StatefulSet", "ring", &json!({"app": "ring"}), &[]);
    let environment = protected(std::slice::from_ref(&set));
    set["spec"]["replicas"] = json!(3);

    let run = check(&environment, &[set]);
    assert_eq!(run.code, 1, "{run}");
    assert!(run.stderr.contains("- shop/statefulset/ring"), "{run}");
    assert!(!run.stderr.contains(NOTHING_NEW), "{run}");
}

/// The operators, and the API server that they and their pods call.
fn operators() -> Vec<Value> {
    let operator = |(key, name): (&str, &str)| {
        let mut operator = workload("Deployment", name, &json!({key: name}), &[]);
        operator["metadata"]["namespace"] = json!("operators");
        operator
    };
    let api_server = json!({
        "apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "addressType": "IPv4",
        "metadata": {"namespace": "default", "name": "kubernetes", "labels": {"kubernetes.io/service-name": "kubernetes"}},
        "endpoints": [{"addresses": ["10.0.0.2"]}], "ports": [{"name": "https", "port": 6443}],
    });
    with(OPERATORS.map(operator).into(), api_server)
}

fn postgres(instances: u32) -> Value {
    object("postgresql.cnpg.io/v1", "Cluster", "pg", &json!({"instances": instances}))
}

fn pod_of_postgres(name: &str) -> Value {
    pod(name, &json!({"cnpg.io/cluster": "pg"}), ["postgresql.cnpg.io/v1", "Cluster", "pg"])
}

#[test]
fn the_database_of_an_operator_works_after_the_printed_command() {
    let environment = protected(&operators());
    let orders = workload("Deployment", "orders", &json!({"app": "orders"}), &["pg-rw:5432"]);
    let run = check(&environment, &[postgres(3), orders.clone()]);
    assert_eq!(
        questions(&environment),
        [
            "operators/deployment/cloudnative-pg cluster/pg 8000/TCP",
            "cluster/pg apiserver 6443/TCP",
            "cluster/pg cluster/pg 5432/TCP",
            "cluster/pg cluster/pg 8000/TCP",
            "deployment/orders cluster/pg 5432/TCP",
        ]
    );

    follow(&environment, &run, "to allow all of them: ");
    assert!(environment.run(CHECK).stderr.contains(NOTHING_NEW));
    // These pods have only the label that each pod of the operator has, as those of its Jobs do.
    add_objects(&environment, &[orders, pod_of_postgres("pg-1"), pod_of_postgres("pg-2")]);
    assert!(works(&environment, "deploy/orders", "pod/pg-1:5432"));
    assert!(works(&environment, "pod/pg-2", "pod/pg-1:5432"));
    assert!(works(&environment, "operators/deploy/cloudnative-pg", "pod/pg-1:8000"));
    assert!(!works(&environment, "deploy/web", "pod/pg-1:5432"));
}

/// An object of each kind for which the table of operands describes pods.
fn objects_of_known_operators() -> Vec<Value> {
    let table: Value =
        serde_saphyr::from_str(include_str!("../../../../crates/derive/data/operands.yaml"))
            .unwrap();
    let spec = json!({
        "gatewayClassName": "istio",
        "listeners": [{"port": 80}],
        "acme": {"solvers": [{"http01": {}}]},
    });
    let kinds = table["kinds"].as_array().unwrap().iter();
    kinds
        .filter(|kind| kind["pods"].is_array() && kind["refersTo"].is_null())
        .map(|kind| {
            let version = format!("{}/v1", kind["group"].as_str().unwrap());
            object(&version, kind["kind"].as_str().unwrap(), "added", &spec)
        })
        .collect()
}

#[test]
#[ignore = "slow; `make test-slow` runs it"]
fn the_pods_of_each_known_operator_get_policies() {
    let environment = protected(&operators());
    let protected = environment.files("policies");
    let objects = objects_of_known_operators();
    assert!(objects.len() > 15, "{objects:?}");

    for object in objects {
        std::fs::remove_dir_all(environment.path("policies")).unwrap();
        for (name, content) in &protected {
            environment.write(&format!("policies/{name}"), content);
        }

        let kind = object["kind"].as_str().unwrap().to_lowercase();
        let mut run = check(&environment, &[object]);
        assert!(!run.stderr.contains(NOTHING_NEW), "{kind}: {run}");
        if run.stderr.contains("to allow all of them: ") {
            follow(&environment, &run, "to allow all of them: ");
        }
        if run.code == 1 {
            // Of a range of ports, only the first is checked. Some clients are no single workload.
            run = environment.run(&format!("{CHECK} --accept unknown"));
        }
        assert_eq!(run.code, 0, "{kind}: {run}");

        let files = environment.files("policies/shop");
        let has_policy = files.keys().any(|name| name.starts_with(&format!("{kind}-added")));
        assert!(has_policy, "{kind}: {:?}", files.keys());
    }
}

#[rstest]
#[case::changed(3, true)]
#[case::unchanged(1, false)]
fn a_running_database_is_asked_about_if_it_changes(#[case] instances: u32, #[case] is_asked: bool) {
    let environment = protected(&operators());
    let mut deployed = postgres(1);
    deployed["spec"]["addedByWebhook"] = json!("default");
    add_objects(&environment, &[deployed, pod_of_postgres("pg-1")]);

    write_release(&environment, &[postgres(instances)]);
    let replication = "cluster/pg cluster/pg 5432/TCP".to_owned();
    assert_eq!(questions(&environment).contains(&replication), is_asked);
}

#[rstest]
#[case::unknown_operator(postgres(1), "its operator is unknown")]
#[case::unknown_api_server(postgres(1), "it calls the API server")]
#[case::range(object("rabbitmq.com/v1beta1", "RabbitmqCluster", "mq", &json!({})), "6000-6500/TCP")]
#[case::all_nodes(object("ceph.rook.io/v1", "CephCluster", "ceph", &json!({})), "nodes")]
#[case::policy(object("policy.linkerd.io/v1beta3", "Server", "web", &json!({"port": 80})), "not evaluated")]
fn what_no_question_covers_is_named(#[case] added: Value, #[case] reason: &str) {
    let environment = protected(&[]);
    write_release(&environment, &[added]);
    let report = report(&environment);
    assert!(report["notJudged"].to_string().contains(reason), "{report:#}");
}

fn connector(name: &str, replicas: u32) -> Value {
    object("kafka.strimzi.io/v1beta2", "KafkaConnect", name, &json!({"replicas": replicas}))
}

fn mysql() -> Value {
    object("mysql.oracle.com/v2", "InnoDBCluster", "mysql", &json!({"instances": 3}))
}

#[rstest]
#[case::with_replicas(connector("sink", 1))]
#[case::with_instances(mysql())]
#[case::without_a_sign_of_pods(object("example.com/v1", "Widget", "blue", &json!({})))]
#[case::in_a_group_of_settings(object("jobset.x-k8s.io/v1alpha2", "JobSet", "train", &json!({})))]
#[case::waypoint(object("gateway.networking.k8s.io/v1", "Gateway", "waypoint", &json!({"gatewayClassName": "istio-waypoint"})))]
#[case::chart_of_flux(object("helm.toolkit.fluxcd.io/v2", "HelmRelease", "wiki", &json!({})))]
fn a_new_unknown_resource_stops_the_check_once(#[case] added: Value) {
    let environment = protected(&[]);
    let files = environment.files("policies");
    let kind = added["kind"].as_str().unwrap().to_lowercase();
    let name = format!("shop/{kind}/{}", added["metadata"]["name"].as_str().unwrap());
    let idle = workload("Deployment", "idle", &json!({"app": "idle"}), &[]);

    let run = check(&environment, &[added, idle]);
    assert_eq!(run.code, 1, "{run}");
    assert!(run.stderr.contains(&name), "{run}");
    assert_eq!(environment.files("policies"), files);
    assert_eq!(report(&environment)["notJudged"][0]["object"], name);

    follow(&environment, &run, "for these kinds: ");
    let again = environment.run(CHECK);
    assert_eq!(again.code, 0, "{again}");
    assert!(!again.stderr.contains(NOTHING_NEW), "{again}");
    assert_eq!(report(&environment)["notJudged"][0]["accept"], Value::Null);
}

#[rstest]
#[case::folder("", "")]
#[case::without_default_deny("--no-default-deny", "--no-default-deny")]
#[case::files_for_git("", "--output-dir git")]
fn the_answer_is_kept_for_its_kinds_only(#[case] protect_flags: &str, #[case] flags: &str) {
    let environment = super::monitored();
    super::protect(&environment, protect_flags);
    let store = environment.files("policies");
    let check = |release: &[Value]| {
        write_release(&environment, release);
        environment.run(&format!("{CHECK} {flags}"))
    };

    follow(&environment, &check(&[connector("sink", 1)]), "for these kinds: ");
    assert_eq!(check(&[connector("source", 2)]).code, 0);

    follow(&environment, &check(&[mysql()]), "for these kinds: ");
    assert_eq!(check(&[mysql(), connector("sink", 1)]).code, 0);
    assert_eq!(environment.files("policies") == store, flags.contains("git"));
}

fn owned_by_mysql() -> Value {
    let mut settings = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"namespace": "shop", "name": "mysql"}});
    settings["metadata"]["ownerReferences"] = json!([{"apiVersion": "mysql.oracle.com/v2", "kind": "InnoDBCluster", "name": "mysql", "uid": "1"}]);
    settings
}

fn elsewhere(mut object: Value) -> Value {
    object["metadata"]["namespace"] = json!("other");
    object
}

#[rstest]
#[case::deployed(vec![mysql()], mysql())]
#[case::other_namespace(vec![], elsewhere(mysql()))]
#[case::monitor(vec![], object("monitoring.coreos.com/v1", "PrometheusRule", "web", &json!({})))]
#[case::certificate(vec![], object("cert-manager.io/v1", "Certificate", "web", &json!({})))]
#[case::topic(vec![], object("kafka.strimzi.io/v1beta2", "KafkaTopic", "orders", &json!({"replicas": 3})))]
#[case::queue(vec![], object("rabbitmq.com/v1beta1", "Queue", "orders", &json!({})))]
fn a_resource_that_adds_no_pods_needs_nothing(#[case] deployed: Vec<Value>, #[case] added: Value) {
    let run = check(&protected(&deployed), &[added]);
    assert!(run.stderr.contains(NOTHING_NEW), "{run}");
}

#[test]
fn an_unknown_resource_is_named_until_its_deployed_version_is_read() {
    let environment = protected(&[owned_by_mysql()]);
    let run = check(&environment, &[mysql()]);
    assert_eq!(run.code, 1, "{run}");
    let cause = "- shop/innodbcluster/mysql: the deployed version was not read";
    assert!(run.stderr.contains(cause), "{run}");
    assert!(!run.stderr.contains(NOTHING_NEW), "{run}");

    add_objects(&environment, &[mysql()]);
    let run = check(&environment, &[mysql()]);
    assert!(run.stderr.contains(NOTHING_NEW), "{run}");
}

#[test]
fn a_changed_unknown_resource_stops_the_check() {
    let environment = protected(&[connector("sink", 1)]);
    let run = check(&environment, &[connector("sink", 3)]);
    assert_eq!(run.code, 1, "{run}");
    assert!(run.stderr.contains("- shop/kafkaconnect/sink"), "{run}");
    environment.run_ok(&format!("{CHECK} --accept unknown"));
}

/// A NetworkPolicy for the pods with this label `app`, with one rule for the direction `field`.
fn policy(app: &str, field: &str, rule: &Value) -> Value {
    let direction = if field == "ingress" { "Ingress" } else { "Egress" };
    let spec = json!({"podSelector": {"matchLabels": {"app": app}}, "policyTypes": [direction], field: [rule]});
    object("networking.k8s.io/v1", "NetworkPolicy", "of-chart", &spec)
}

fn db_from(app: &str) -> Value {
    let rule = json!({"from": [{"podSelector": {"matchLabels": {"app": app}}}], "ports": [{"port": 5432}]});
    policy("db", "ingress", &rule)
}

fn idle() -> Value {
    workload("Deployment", "idle", &json!({"app": "idle"}), &[])
}

fn cilium_policy() -> Value {
    let lookups = json!({
        "toEndpoints": [{"matchLabels": {"k8s-app": "kube-dns", "io.kubernetes.pod.namespace": "kube-system"}}],
        "toPorts": [{"ports": [{"port": "53"}], "rules": {"dns": [{"matchPattern": "*"}]}}],
    });
    let name = json!({"toFQDNs": [{"matchName": "example.org"}]});
    let spec =
        json!({"endpointSelector": {"matchLabels": {"app": "db"}}, "egress": [lookups, name]});
    object("cilium.io/v2", "CiliumNetworkPolicy", "of-chart", &spec)
}

#[rstest]
#[case::everyone(vec![], vec![policy("db", "ingress", &json!({"ports": [{"port": 5432}]}))], "5432/TCP to shop/statefulset/db from addresses outside the cluster")]
#[case::one_client(vec![], vec![db_from("web")], "5432/TCP to shop/statefulset/db from shop/deployment/web")]
#[case::changed(vec![db_from("cache")], vec![db_from("web")], "from shop/deployment/web")]
#[case::later_client(vec![], vec![db_from("later")], "from pods that are added later")]
#[case::later_server(vec![], vec![policy("later", "egress", &json!({}))], "from pods that are added later to")]
#[case::network(vec![], vec![policy("db", "egress", &json!({"to": [{"ipBlock": {"cidr": "192.0.2.0/24"}}]}))], "to addresses in 192.0.2.0/24")]
#[case::with_a_new_workload(vec![], vec![idle(), policy("idle", "egress", &json!({}))], "from shop/deployment/idle to addresses outside")]
#[case::deployed_for_a_new_workload(vec![policy("idle", "egress", &json!({}))], vec![idle()], "from shop/deployment/idle to addresses outside")]
#[case::of_cilium(vec![], vec![cilium_policy()], "from shop/statefulset/db to example.org")]
fn it_says_what_a_policy_of_the_chart_opens(
    #[case] deployed: Vec<Value>,
    #[case] release: Vec<Value>,
    #[case] opened: &str,
) {
    let environment = protected(&deployed);
    let run = check(&environment, &release);
    assert_eq!(run.code, 1, "{run}");
    assert!(run.stderr.contains(opened), "{run}");

    let report = report(&environment);
    assert!(report["opened"][0]["policy"].to_string().contains("shop/of-chart"), "{report:#}");
    environment.run_ok(&format!("{CHECK} --accept open"));
}

#[rstest]
#[case::unchanged(vec![db_from("web")], db_from("web"))]
#[case::allowed_already(vec![], db_from("api"))]
#[case::narrowed(vec![policy("db", "ingress", &json!({}))], db_from("web"))]
fn a_policy_that_opens_nothing_needs_nothing(#[case] deployed: Vec<Value>, #[case] added: Value) {
    let run = check(&protected(&deployed), &[added]);
    assert!(run.stderr.contains(NOTHING_NEW), "{run}");
}

#[test]
fn a_policy_of_istio_is_compared_too() {
    let environment = super::monitored_network("istio");
    let protect = format!("{PROTECT} --accept window,new-rules,restart");
    for row in undecided(&environment, &protect) {
        run_printed(&environment, &row["ack"]);
    }
    environment.run_ok(&protect);

    let spec = json!({"selector": {"matchLabels": {"app": "db"}}, "rules": [{"from": [{"source": {"namespaces": ["guests"]}}]}]});
    let run = check(
        &environment,
        &[object("security.istio.io/v1", "AuthorizationPolicy", "guests", &spec)],
    );
    assert!(run.stderr.contains("AuthorizationPolicy shop/guests opens"), "{run}");
}
