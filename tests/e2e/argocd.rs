//! A namespace goes from open to protected, and leaves netenf, by commits that a real Argo CD applies.

use std::process::Command;
use std::{fs, thread};

use netenf_testkit::cluster::{Cluster, Name, Options};
use netenf_testkit::command::run;
use serde_json::{Value, json};

use crate::enforcing::User;
use crate::namespace::pod;
use crate::release::agent_archive;
use crate::shop::printed;
use crate::{REPOSITORY, await_equal, wait};
use servers::ArgoCd;

mod servers;

const FILES: &str = "--output-dir wiki/policies";

#[test]
#[ignore = "runs Argo CD; run `make test-on-argocd`"]
fn commits_and_printed_advice_are_enough() {
    let user =
        User(Cluster::start(&Name::unique(), Options { nodes: 1, ..Options::default() }).unwrap());
    let argo = &ArgoCd::start(&user);
    install(argo);
    protect(argo);
    ship_a_hook(argo);
    allow_one_more_connection(argo);
    ship_a_hotfix(argo);
    leave(argo);
}

fn install(argo: &ArgoCd<'_>) {
    argo.user.0.load_archive(agent_archive().path()).unwrap();
    run(Command::new("cp")
        .args(["-r", &format!("{REPOSITORY}/charts/network-enforcer")])
        .arg(argo.repository.join("netenf")))
    .unwrap();
    let values = json!({
        "telemetry": {"collectorStrategy": "none"},
        "learning": {"flushInterval": "1s"},
        "nodeAgent": {"args": ["--report-interval=1s", "--report-delay=2s"]},
        "controller": {"image": {"repository": "localhost/netenf-agent"}, "wnpStatusUpdateInterval": "1s", "provider": {"name": "node", "tls": {"mode": "insecure"}}},
    });
    argo.set_application(
        "netenf",
        json!({"helm": {"releaseName": "network-enforcer", "valuesObject": values}}),
        &[],
    );
    argo.commit("netenf");
    for name in ["web", "db", "cache", "guest"] {
        add_server(argo, name, "1");
    }
    argo.set_application("wiki", json!({"directory": {"recurse": true}}), &[]);
    argo.commit("wiki");
}

fn protect(argo: &ArgoCd<'_>) {
    wait("the call is learned", || {
        connects(argo, "web", "db") && netenf(argo, "diff -n wiki").1.contains("8080")
    });
    let output = succeed(
        argo,
        &format!(
            "promote namespace/wiki --scope workload {FILES} --min-window 0s --quiet-period 0s"
        ),
    );
    assert_eq!(argo.user.kubectl("-n=wiki get wnp -o=name").unwrap(), "");
    argo.commit("wiki");

    let (protect, mut output) = (printed(&output, "--protect").remove(0), String::new());
    assert!(connects(argo, "web", "cache") && connects(argo, "guest", "db"));
    wait("both calls are asked about", || {
        output = netenf(argo, &format!("{protect} --dry-run")).1;
        printed(&output, "allow c").len() == 2
    });
    let id = |client| {
        output
            .lines()
            .find(|line| line.contains(client))
            .unwrap()
            .split_whitespace()
            .next()
            .unwrap()
    };
    succeed(argo, &printed(&output, &format!("allow {}", id("web ->")))[0]);
    succeed(argo, &printed(&output, "ack ID")[0].replace("ID", id("guest ->")));
    let confirm = printed(&succeed(argo, &protect), "confirm").remove(0) + " --wait 5s";
    assert!(netenf(argo, &confirm).1.contains("not applied yet"));
    assert_eq!(argo.user.kubectl("-n=wiki get networkpolicies -o=name").unwrap(), "");
    argo.commit("wiki");

    let has_deadline =
        || argo.user.kubectl("-n=wiki get wnp -o=yaml").unwrap().contains("/revert-at");
    wait("the trial runs", || has_deadline() && !connects(argo, "guest", "db"));
    assert!(connects(argo, "web", "db") && connects(argo, "web", "cache"));
    succeed(argo, &confirm);
    assert!(has_deadline());
    argo.commit("wiki");
    await_equal(has_deadline, &false);
    let files = argo.git("grep -h -e . wiki/policies");
    assert!(
        !files.contains("status:") && !files.contains("argocd") && !files.contains("kubectl"),
        "{files}"
    );
}

/// The hook has only a few seconds, in which kube-router learns of its pod.
fn ship_a_hook(argo: &ArgoCd<'_>) {
    let mut spec = pod(
        "node-1",
        "for try in $(seq 20); do /agnhost connect --timeout=1s db:8080 && exit; sleep 1; done; exit 1",
    );
    spec["restartPolicy"] = json!("Never");
    spec["containers"][0]["env"] = json!([{"name": "DATABASE_URL", "value": "tcp://db:8080"}]);
    let job = json!({
        "apiVersion": "batch/v1", "kind": "Job",
        "metadata": {"name": "migrate", "annotations": {"argocd.argoproj.io/hook": "PreSync"}},
        "spec": {"backoffLimit": 0, "template": {"metadata": {"labels": {"app": "migrate"}}, "spec": spec}},
    });
    write(argo, "migrate", &job);
    add_server(argo, "web", "2");
    let prepare = format!("promote namespace/wiki --protect -f wiki/app {FILES}");
    let output = netenf(argo, &prepare).1;
    succeed(argo, &printed(&output, "allow c")[0]);
    succeed(argo, &prepare);
    argo.commit("wiki");
    assert_eq!(
        argo.user.kubectl("-n=wiki get job/migrate -o=jsonpath={.status.succeeded}").unwrap(),
        "1"
    );
    assert!(!connects(argo, "guest", "db"));
}

fn allow_one_more_connection(argo: &ArgoCd<'_>) {
    assert!(!connects(argo, "cache", "db"));
    let row = || {
        netenf(argo, "violations -n wiki")
            .1
            .lines()
            .find(|row| row.contains("cache") && row.contains("no-rule"))
            .map(str::to_owned)
    };
    wait("it is listed", || row().is_some());
    succeed(argo, &format!("allow {} -n wiki --into wiki", &row().unwrap()[..9]));
    argo.git("add --all");
    let changes = argo.git("diff --cached --numstat");
    let lines: usize =
        changes.split_whitespace().filter_map(|word| word.parse::<usize>().ok()).sum();
    assert!(changes.lines().count() <= 2 && lines <= 30, "{changes}");
    argo.commit("wiki");
    wait("it works", || connects(argo, "cache", "db") && row().is_none());
}

fn ship_a_hotfix(argo: &ArgoCd<'_>) {
    succeed(argo, "demote namespace/wiki --suspend");
    wait("all is open", || connects(argo, "guest", "db"));
    add_server(argo, "web", "3");
    while_guest_connects(argo, true, || argo.commit("wiki"));
    succeed(argo, "promote namespace/wiki --resume");
    wait("it protects again", || !connects(argo, "guest", "db"));
}

/// The steps of the guide.
fn leave(argo: &ArgoCd<'_>) {
    while_guest_connects(argo, false, || {
        succeed(argo, "export --form native -n wiki --output-dir wiki/network");
        fs::remove_file(argo.repository.join("wiki/network/kustomization.yaml")).unwrap();
        argo.user.kubectl("-n=argocd delete application/netenf").unwrap();
        argo.set_application(
            "wiki",
            json!({"directory": {"recurse": true}}),
            &["PrunePropagationPolicy=orphan"],
        );
        argo.git("rm -r wiki/policies");
        argo.commit("wiki");
        argo.user
            .kubectl("delete crd workloadnetworkpolicies.networkenforcer.kubewarden.io")
            .unwrap();
    });
    assert!(
        !argo
            .user
            .kubectl("-n=wiki get networkpolicies -o=yaml")
            .unwrap()
            .contains("ownerReferences")
    );
    assert!(connects(argo, "web", "db") && !connects(argo, "guest", "db"));
}

/// Tries the forbidden call all through `work`.
fn while_guest_connects(argo: &ArgoCd<'_>, expected: bool, work: impl FnOnce() + Send) {
    thread::scope(|scope| {
        let worker = scope.spawn(work);
        while !worker.is_finished() {
            assert_eq!(connects(argo, "guest", "db"), expected);
        }
    });
}

fn add_server(argo: &ArgoCd<'_>, name: &str, version: &str) {
    let (labels, metadata) = (json!({"app": name}), json!({"name": name}));
    let template = json!({"metadata": {"labels": labels, "annotations": {"version": version}}, "spec": pod("node-1", "httpd -p 8080; exec /agnhost pause")});
    write(
        argo,
        name,
        &json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": {"selector": {"matchLabels": labels}, "template": template}}),
    );
    write(
        argo,
        &format!("{name}-service"),
        &json!({"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": {"selector": labels, "ports": [{"port": 8080}]}}),
    );
}

fn write(argo: &ArgoCd<'_>, name: &str, object: &Value) {
    let folder = argo.repository.join("wiki/app");
    fs::create_dir_all(&folder).unwrap();
    fs::write(folder.join(format!("{name}.json")), object.to_string()).unwrap();
}

fn connects(argo: &ArgoCd<'_>, client: &str, server: &str) -> bool {
    argo.user
        .kubectl(&format!(
            "-n=wiki exec deployment/{client} -- /agnhost connect --timeout=3s {server}:8080"
        ))
        .is_ok()
}

/// Runs the plugin in the repository, and returns whether it succeeded, and its output.
fn netenf(argo: &ArgoCd<'_>, words: &str) -> (bool, String) {
    let result = argo.user.plugin(words).current_dir(&argo.repository).output().unwrap();
    (result.status.success(), String::from_utf8([result.stdout, result.stderr].concat()).unwrap())
}

#[track_caller]
fn succeed(argo: &ArgoCd<'_>, words: &str) -> String {
    let (is_done, output) = netenf(argo, words);
    println!("$ kubectl netenf {words}\n{output}");
    assert!(is_done, "{words}");
    output
}
