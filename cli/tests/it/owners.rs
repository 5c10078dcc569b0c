//! Which workload a pod belongs to, and which of its labels select it.

use rstest::rstest;
use serde_json::{Value, json};

use crate::environment::Environment;

const LEARN: &str = "learn --input-file one.jsonl --cluster-state objects.json --dir policies";

fn labels(text: &str) -> Value {
    text.split_whitespace().filter_map(|pair| pair.split_once('=')).collect()
}

/// An object written as `KIND/NAME LABELS`, or `KIND/NAME<OWNER_KIND/OWNER LABELS`.
fn object(text: &str) -> Value {
    let (names, pairs) = text.split_once(' ').unwrap();
    let mut chain = names.split('<').map(|name| name.split_once('/').unwrap());
    let (kind, name) = chain.next().unwrap();
    let owners: Vec<Value> = chain
        .map(|(kind, name)| json!({"apiVersion": "v1", "kind": kind, "name": name, "uid": "1", "controller": true}))
        .collect();
    let labels = labels(pairs);
    let metadata =
        json!({"name": name, "namespace": "shop", "labels": labels, "ownerReferences": owners});
    let template = json!({"metadata": {"labels": labels}});
    let spec = match kind {
        "Pod" => json!({"containers": []}),
        "CronJob" => json!({"schedule": "@daily", "jobTemplate": {"spec": {"template": template}}}),
        _ => json!({"selector": {"matchLabels": labels}, "template": template}),
    };
    json!({"kind": kind, "metadata": metadata, "spec": spec})
}

/// A pod as Hubble reports it, written like an object.
fn endpoint(text: &str) -> Value {
    let pod = &object(&format!("Pod/{text}"))["metadata"];
    let labels: Vec<&str> = text.split(' ').skip(1).collect();
    json!({"namespace": "shop", "pod_name": pod["name"], "labels": labels, "workloads": pod["ownerReferences"]})
}

/// A folder with the objects, and a connection from each of the clients to `db`.
fn environment(objects: &[&str], clients: &[&str], db: &str) -> Environment {
    let environment = Environment::new();
    let objects = objects.iter().chain(&["StatefulSet/db app=db"]).map(|text| object(text));
    let list = json!({"kind": "List", "items": objects.collect::<Vec<_>>()});
    environment.write("objects.json", list.to_string());
    let flows = (1..).zip(clients).map(|(number, client)| {
        let flow = json!({
            "time": "2026-09-01T08:00:00Z", "verdict": "FORWARDED", "Type": "L3_L4", "is_reply": false,
            "IP": {"source": format!("10.1.0.{number}"), "destination": "10.1.1.1"},
            "l4": {"TCP": {"source_port": 40000, "destination_port": 5432, "flags": {"SYN": true}}},
            "source": endpoint(client), "destination": endpoint(&format!("db-0<StatefulSet/db {db}")),
        });
        format!("{}\n", json!({"flow": flow}))
    });
    environment.write("one.jsonl", flows.collect::<String>());
    environment
}

fn proposal(environment: &Environment, name: &str) -> Value {
    let text = environment.run_ok(&format!("get {name} -n shop -o json --dir policies"));
    let mut found: Value = text.parse().unwrap();
    if found["items"].is_array() { found["items"][0].take() } else { found }
}

/// The peers of the ingress of `db`, each with its selector.
fn peers(environment: &Environment) -> String {
    let proposal = proposal(environment, "sts/db");
    let rules = proposal["status"]["rules"].as_array().into_iter().flatten().map(|rule| {
        format!(
            "{}/{} {}",
            rule["peer"]["kind"], rule["peer"]["name"], rule["selector"]["matchLabels"]
        )
    });
    rules.collect::<Vec<_>>().join("; ").replace('"', "")
}

#[rstest]
#[case::stateful_set_of_an_operator(
    &["StatefulSet/mq<Rabbit/main app=mq", "Pod/mq-0<StatefulSet/mq app=mq"], &["mq-0 app=mq"],
    "StatefulSet/mq {app:mq}"
)]
#[case::pods_of_an_operator_beside_its_job(
    &["Pod/pg-1<Cluster/pg db=pg member=pg-1", "Job/pg-init<Cluster/pg db=pg step=init"], &["pg-1 db=pg"],
    "Cluster/pg {db:pg}"
)]
#[case::label_that_earlier_pods_had_with_another_value(
    &["Pod/pg-2<Cluster/pg db=pg slot=b"], &["pg-1<Cluster/pg db=pg slot=a"], "Cluster/pg {db:pg}"
)]
#[case::job_that_is_gone_with_the_labels_of_a_deployment(
    &["Deployment/web app=web"], &["web-x2k4m<Job/web app=web"], "Job/web {app:web}"
)]
#[case::job_that_is_gone_with_the_labels_of_a_cron_job(
    &["CronJob/report app=batch"], &["repair-x2k4m app=batch job-name=repair"], "Job/repair {app:batch}"
)]
#[case::runs_of_a_cron_job_that_is_gone(
    &[], &["a-1-x app=a job-name=a-1", "a-2-x app=a job-name=a-2"], "Job/a-1 {app:a}; Job/a-2 {app:a}"
)]
#[case::canary_that_is_gone(
    &["Deployment/web app=web"], &["web-canary-7d9f8b6c5-x2k4m app=web track=canary"],
    "Pods/app=web,track=canary {app:web,track:canary}"
)]
#[case::revisions_that_are_gone(
    &[], &["a-1-x<Deployment/a-1 app=a revision=1", "a-2-x<Deployment/a-2 app=a revision=2", "a-2-y app=a revision=2"],
    "Deployment/a-1 {app:a}; Deployment/a-2 {app:a}; Pods/app=a {app:a}"
)]
#[case::replaced_pod(&["Deployment/web app=web"], &["web-7d9f8b6c5-x2k4m app=web"], "Deployment/web {app:web}")]
#[case::missing_replica_set(
    &["Deployment/web app=web", "Pod/web-7d9-a<ReplicaSet/web-7d9 app=web"], &["web-7d9-a app=web"],
    "Deployment/web {app:web}"
)]
#[case::only_pods(
    &["Pod/web-7d9-a<ReplicaSet/web-7d9 app=web"], &["web-7d9-a<Deployment/web app=web"], "Deployment/web {app:web}"
)]
#[case::rollout_that_is_gone(
    &[], &["pay-7d9-a<ReplicaSet/pay-7d9 app=pay rollouts-pod-template-hash=7d9"], "Rollout/pay {app:pay}"
)]
fn finds_the_workload(#[case] objects: &[&str], #[case] clients: &[&str], #[case] expected: &str) {
    let environment = environment(objects, clients, "app=db");
    environment.run_ok(LEARN);
    assert_eq!(peers(&environment), expected);
}

#[test]
fn a_loop_of_owners_is_reported_and_learned() {
    let objects = [
        "ReplicaSet/a<ReplicaSet/b app=a",
        "ReplicaSet/b<ReplicaSet/a app=b",
        "Pod/a-1<ReplicaSet/a app=a",
    ];
    let environment = environment(&objects, &["a-1 app=a"], "app=db");
    let run = environment.run(LEARN);
    assert!(run.stderr.contains("shop/replicaset/a, shop/replicaset/b form a loop"), "{run}");
    assert_eq!(peers(&environment), "ReplicaSet/a {app:a}");
}

#[test]
fn the_pods_of_any_kind_can_be_protected() {
    let environment = environment(&["Pod/x-1<Widget/x app=x"], &["x-1 app=x"], "app=db");
    let run = environment.run(LEARN);
    assert!(
        run.stderr.contains("--subjects all also creates proposals for these kinds: Widget"),
        "{run}"
    );
    environment.run_ok(&format!("{LEARN} --subjects all"));
    let target = json!({"kind": "Pod", "ownerKind": "Widget", "name": "x"});
    assert_eq!(proposal(&environment, "widget/x")["spec"]["targetRef"], target);
    environment.run_ok(
        "promote widget/x -n shop --protect --accept window,new-rules,dns,enforcer,monitor,unseen --cluster-state objects.json --dir policies",
    );
    let check =
        "check --from shop/widget/x --cluster-state objects.json --dir policies --to shop/sts/db";
    assert_eq!(["5432", "22"].map(|port| environment.run(&format!("{check}:{port}")).code), [0, 1]);
}

#[rstest]
#[case::built_in("", "{app:x,slot:a}")]
#[case::ignored("--ignore-labels other,sl*", "{app:x}")]
#[case::kept("--selector-labels version", "{app:x,slot:a,version:1}")]
fn users_extend_the_table_of_labels(
    #[case] flags: &str,
    #[case] expected: &str,
    #[values(&["Pod/x-1<Widget/x app=x slot=a version=1"][..], &[][..])] objects: &[&str],
) {
    let environment = environment(objects, &["x-1<Widget/x app=x slot=a version=1"], "app=db");
    environment.run_ok(format!("{LEARN} {flags}").trim());
    assert_eq!(peers(&environment), format!("Widget/x {expected}"));
}

#[test]
fn pods_with_linkerd_get_the_ports_of_its_proxy_and_control_plane() {
    let meshed = |text: &str| format!("{text} linkerd.io/control-plane-ns=linkerd");
    let pods = ["Pod/web-1<Deployment/web app=web", "Pod/db-0<StatefulSet/db app=db"].map(meshed);
    let environment =
        environment(&["Deployment/web app=web", &pods[0], &pods[1]], &["web-1 app=web"], "app=db");
    let protect = "promote deploy/web -n shop --protect --dry-run --accept window,new-rules,dns,enforcer,monitor \
                   --cluster-state objects.json --dir policies";
    environment.run_ok(LEARN);
    let rules = proposal(&environment, "deploy/web")["status"]["rules"].take();
    let ports: Vec<&Value> = rules.as_array().unwrap().iter().map(|rule| &rule["port"]).collect();
    assert_eq!(json!(ports), json!([8086, 8090, 8080, 4143, 5432]));
    environment.run_ok(protect);

    let file = "policies/shop/deployment-web-egress.proposal.yaml";
    environment.write(file, environment.read(file).replace("4143", "4144").replace("8086", "8087"));
    let run = environment.run(protect).to_string();
    let parts =
        ["exit 1", "allow TCP 4143", "allow TCP 8086 to linkerd/deployment/linkerd-destination"];
    assert!(parts.iter().all(|part| run.contains(part)), "{run}");
}
