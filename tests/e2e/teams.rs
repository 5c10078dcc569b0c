//! Two teams with the documented roles in their own namespaces release by printed advice alone.

use std::fs;

use netenf_analysis::neighbors::Neighbors;
use netenf_api::ConnectionTable;
use netenf_image::agent;
use netenf_testkit::cluster::{Cluster, Enforcer, Name, Options, host};
use netenf_testkit::command::run;
use serde_json::{Value, json};
use tempfile::NamedTempFile;

use crate::enforcing::User;
use crate::namespace::pod;
use crate::release::agent_archive;
use crate::shop::{INTERVALS, printed};
use crate::{await_equal, wait};

/// Each call with whether it works once `search` runs.
const CALLS: [(&str, &str, bool); 7] = [
    ("-n=team-a deployment/web", "payments.team-b:8080", true),
    ("-n=team-a deployment/search", "payments.team-b:8080", true),
    ("-n=team-b deployment/payments", "ledger:8080", true),
    ("-n=monitoring deployment/prometheus", "search.team-a:8080", true),
    ("-n=team-a deployment/search", "ledger.team-b:8080", false),
    ("-n=team-b deployment/ledger", "search.team-a:8080", false),
    ("-n=monitoring deployment/prometheus", "payments.team-b:8080", false),
];

/// A user with the roles `admin` and `promoter` in the namespace of the same name.
struct Team<'a> {
    user: &'a User,
    name: &'a str,
}

#[test]
fn a_new_component_and_a_new_label_need_one_answer_each() {
    if !host::is_supported() {
        return;
    }
    let _turn = crate::lock_own_cluster();
    let options = Options { enforcer: Enforcer::KubeRouter, ..Options::default() };
    let user = &User(Cluster::start(&Name::unique(), options).unwrap());
    user.0.load_archive(agent_archive().path()).unwrap();
    run(&mut user.plugin(&format!("install --image={} --yes --set={INTERVALS}", agent::NAME)))
        .unwrap();
    let [team_a, team_b] = ["team-a", "team-b"].map(|name| Team { user, name });
    protect(user);

    let mut search = server("search", "search");
    let template = &mut search[0]["spec"]["template"];
    template["metadata"]["annotations"] =
        json!({"prometheus.io/scrape": "true", "prometheus.io/port": "8080"});
    template["spec"]["containers"][0]["env"] =
        json!([{"name": "PAYMENTS_URL", "value": "http://payments.team-b:8080"}]);
    team_a.release(&search, &team_b, "apply");
    assert_calls(user);
    user.block_undecided(3);

    team_b.release(&server("payments", "payments-api"), &team_a, "replace --force");
    assert_calls(user);

    // Team B has no connection with `secret-service`, and learns nothing about it.
    let stored = user.kubectl("--as=team-b -n=team-b get connectiontable/neighbors -o=json");
    let stored: ConnectionTable = serde_json::from_str(&stored.unwrap()).unwrap();
    let told = serde_json::to_string(&Neighbors::decode(&stored.spec).unwrap()).unwrap();
    assert!(told.contains("search"), "{told}");
    assert!(!told.contains("secret-service"), "{told}");
    assert!(!told.contains("PAYMENTS_URL"), "{told}");
    for words in ["-n=team-a get connectiontables", "-n=team-a get pods", "get wnp -A"] {
        let error = user.kubectl(&format!("--as=team-b {words}")).unwrap_err().to_string();
        assert!(error.contains("orbidden"), "{error}");
    }
}

impl Team<'_> {
    /// Follows the advice of the check, lets the `other` team answer once, and deploys the `objects`.
    fn release(&self, objects: &[Value], other: &Self, verb: &str) {
        let file = manifest(objects);
        let path = file.path().display();
        let check = format!("promote namespace/{} --protect -f {path}", self.name);

        for command in printed(&self.run(&check, 1), "allow c") {
            self.run(&command, 0);
        }
        let waiting = self.run(&check, 1);
        assert!(waiting.contains(&format!("waits for {}", other.name)), "{waiting}");
        assert_eq!(printed(&waiting, "allow c"), [""; 0], "{waiting}");

        wait("the request arrives", || other.run("status", 0).contains("to allow"));
        let status = other.run("status", 0);
        let [answer] = &printed(&status, "allow c")[..] else { panic!("{status}") };
        other.run(answer, 0);

        await_equal(|| self.output(&check).0, &Some(0));
        self.user.kubectl(&format!("--as={0} -n={0} {verb} -f {path}", self.name)).unwrap();
        self.user.0.await_workloads(self.name).unwrap();
    }

    /// Runs a command that must end with `code`, and returns its output.
    #[track_caller]
    fn run(&self, words: &str, code: i32) -> String {
        let (actual, output) = self.output(words);
        assert_eq!(actual, Some(code), "{}: {words}: {output}", self.name);
        output
    }

    fn output(&self, words: &str) -> (Option<i32>, String) {
        let mut command = self.user.plugin(words);
        if !words.contains("--as") {
            command.args(["--as", self.name]);
        }
        if !words.contains(" -n ") {
            command.args(["-n", self.name]);
        }

        let output = command.output().unwrap();
        (output.status.code(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
    }
}

/// The administrator's part: the namespaces, their roles, and the first protection.
fn protect(user: &User) {
    let namespaces: [(&str, &[&str]); 3] = [
        ("team-a", &["web", "secret-service"]),
        ("team-b", &["payments", "ledger"]),
        ("monitoring", &["prometheus"]),
    ];
    for (namespace, names) in namespaces {
        user.kubectl(&format!("create namespace {namespace}")).unwrap();
        for role in ["admin", "network-enforcer-promoter"] {
            let binding =
                format!("create rolebinding {role} --clusterrole={role} --user={namespace}");
            user.kubectl(&format!("-n={namespace} {binding}")).unwrap();
        }
        let file = manifest(&names.iter().flat_map(|name| server(name, name)).collect::<Vec<_>>());
        user.kubectl(&format!("-n={namespace} apply -f {}", file.path().display())).unwrap();
    }
    for (namespace, _) in namespaces {
        user.0.await_workloads(namespace).unwrap();
    }

    let has_rule = |(namespace, proposal): (&str, &str)| {
        user.kubectl(&format!(
            "-n={namespace} get wnpp/deployment-{proposal} -o=jsonpath={{..ports}}"
        ))
        .is_ok_and(|ports| ports.contains("8080"))
    };
    let proposals =
        [("team-a", "web-egress"), ("team-b", "payments-ingress"), ("team-b", "ledger-ingress")];
    wait("the calls are learned", || {
        [CALLS[0], CALLS[2]].into_iter().all(|(client, server, _)| connects(user, client, server))
            && proposals.into_iter().all(has_rule)
    });

    for namespace in ["team-a", "team-b"] {
        run(&mut user.plugin(&format!("promote namespace/{namespace} --scope workload"))).unwrap();
        let protect =
            format!("promote namespace/{namespace} --protect --accept window,new-rules,restart");
        await_equal(|| run(&mut user.plugin(&protect)).err().map(|error| error.to_string()), &None);
        run(&mut user.plugin(&format!("confirm namespace/{namespace} --wait 0s"))).unwrap();
    }
}

/// A Deployment whose pods have `app=LABEL` and listen on 8080, and its Service.
fn server(name: &str, label: &str) -> [Value; 2] {
    let labels = json!({"app": label});
    let pod = pod("node-2", "exec httpd -f -p 8080");
    let template = json!({"metadata": {"labels": labels}, "spec": pod});
    [
        json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name},
            "spec": {"selector": {"matchLabels": labels}, "template": template}}),
        json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": name},
            "spec": {"selector": labels, "ports": [{"port": 8080}]}}),
    ]
}

fn manifest(objects: &[Value]) -> NamedTempFile {
    let file = NamedTempFile::new().unwrap();
    let list = json!({"apiVersion": "v1", "kind": "List", "items": objects});
    fs::write(&file, list.to_string()).unwrap();
    file
}

#[track_caller]
fn assert_calls(user: &User) {
    let call = |(client, server, _)| (client, server, connects(user, client, server));
    await_equal(|| CALLS.map(call), &CALLS);
}

fn connects(user: &User, client: &str, server: &str) -> bool {
    user.kubectl(&format!("exec {client} -- /agnhost connect --timeout=4s {server}")).is_ok()
}
