//! Helm takes a protected chart through four releases and a rollback, by printed advice alone.

use std::process::{Command, Stdio};
use std::thread;

use netenf_image::agent;
use netenf_testkit::cluster::image::AGNHOST;
use netenf_testkit::cluster::{Cluster, Enforcer, Name, Options, host};
use netenf_testkit::command::run;

use crate::enforcing::User;
use crate::namespace::pod;
use crate::release::agent_archive;
use crate::shop::{INTERVALS, printed};
use crate::{REPOSITORY, await_equal, wait};

const PREPARE: &str = "promote namespace/wiki --protect -f -";

/// It calls the web server from another namespace, and no manifest says so.
const VISITOR: &str = "-n=default deployment/visitor";

/// The pods that nobody has asked for.
const STRANGERS: [&str; 2] = ["deployment/second-db", "pod/debug"];

/// The values of each release, the Deployment of its web server, and the number of its questions.
const RELEASES: [(&str, &str, usize); 4] = [
    ("migration=true", "web", 1),
    ("migration=true,search=true,cache=1", "web", 2),
    ("migration=true,search=true,cache=1,web=frontend", "frontend", 3),
    ("migration=true,search=true,cache=2,web=frontend", "frontend", 1),
];

/// Helm's revision of the second release. The installation is the first revision.
const BEFORE_THE_RENAME: &str = "3";

#[test]
fn each_release_works_the_first_time_with_the_node_agents() {
    if host::is_supported() {
        ship_releases(Enforcer::None, "--enforce");
    }
}

#[test]
#[ignore = "builds Cilium; run `make test-on-cilium`"]
fn each_release_works_the_first_time_on_cilium() {
    ship_releases(Enforcer::Cilium, "--yes");
}

fn ship_releases(enforcer: Enforcer, flags: &str) {
    let _turn = crate::lock_own_cluster();
    let user =
        &User(Cluster::start(&Name::unique(), Options { enforcer, ..Options::default() }).unwrap());
    user.0.load_archive(agent_archive().path()).unwrap();
    run(&mut user.plugin(&format!("install --image={} {flags} --set={INTERVALS}", agent::NAME)))
        .unwrap();
    protect(user);
    run(&mut helm(user, "install second wiki/charts/db --wait")).unwrap();
    user.kubectl(&format!(
        "-n=wiki run debug --image={AGNHOST} --port=8080 --expose --command -- httpd -f -p 8080"
    ))
    .unwrap();
    user.kubectl("-n=wiki wait --for=condition=Ready pod/debug --timeout=5m").unwrap();

    for (values, web, questions) in RELEASES {
        let output = with_manifests(user, values, PREPARE, 1);
        let [answer] = &printed(&output, "allow c")[..] else { panic!("{output}") };
        assert_eq!(output.matches(": not seen yet").count(), questions, "{output}");
        with_manifests(user, values, answer, 0);
        run(&mut helm(user, &format!("upgrade wiki wiki --wait --set={values}"))).unwrap();
        assert_only_needed_calls_work(user, web, values);
        // The check also fails for the calls of the strangers.
        wait("they are decided", || {
            user.block_undecided(0);
            run(&mut user.plugin("violations -n wiki --exit-code")).is_ok()
        });
        assert_eq!(
            with_manifests(user, values, PREPARE, 0),
            "namespace/wiki needs nothing new for the release\n"
        );
    }
    let rollback = ["rollback", "-n=wiki", "wiki", BEFORE_THE_RENAME, "--wait"];
    run(user.0.command("helm").args(rollback)).unwrap();
    assert_only_needed_calls_work(user, "web", RELEASES[1].0);
    // Cilium may drop the first packets of a pod with new labels.
    if enforcer == Enforcer::None {
        let rows = run(&mut user.plugin("violations -n wiki --no-headers --acknowledged")).unwrap();
        let is_expected = |row: &str| STRANGERS.iter().any(|name| row.contains(name));
        assert!(!rows.is_empty() && rows.lines().all(is_expected), "{rows}");
    }

    run(&mut user.plugin("demote deployment/wiki-db -n wiki")).unwrap();
    wait("the demoted database is open", || connects(user, VISITOR, "wiki-db.wiki"));
    assert!(!connects(user, VISITOR, "second-db.wiki"));
}

fn protect(user: &User) {
    user.deploy("visitor", &pod("node-2", "exec httpd -f -p 8080"));
    user.kubectl("expose deployment/visitor --port=8080").unwrap();
    run(&mut helm(user, "install wiki wiki --create-namespace --wait")).unwrap();
    wait("the calls are learned", || {
        let has_rule = |name| {
            user.kubectl(&format!(
                "-n=wiki get wnpp/deployment-wiki-{name}-ingress -o=jsonpath={{..ports}}"
            ))
            .is_ok_and(|ports| ports.contains("8080"))
        };
        connects(user, VISITOR, "wiki-web.wiki")
            && connects(user, "deployment/wiki-web", "wiki-db")
            && has_rule("web")
            && has_rule("db")
    });
    run(&mut user.plugin("promote namespace/wiki --scope workload")).unwrap();
    let refusal = || {
        // The window ends with the last flow.
        connects(user, "deployment/wiki-web", "wiki-db");
        let output = user
            .plugin("promote namespace/wiki --protect --min-window 0s --quiet-period 0s")
            .output()
            .unwrap();
        Some(output).filter(|output| !output.status.success())
    };
    await_equal(refusal, &None);
    run(&mut user.plugin("confirm namespace/wiki --wait 0s")).unwrap();
}

fn assert_only_needed_calls_work(user: &User, web: &str, values: &str) {
    let web = &*format!("deployment/wiki-{web}");
    let mut needed = vec![(VISITOR, "wiki-web.wiki"), (web, "wiki-db")];
    if values.contains("search") {
        needed.extend([(web, "wiki-search"), ("deployment/wiki-search", "wiki-index")]);
    }
    if values.contains("cache=2") {
        needed.extend([
            ("pod/wiki-cache-1", "wiki-cache-0.wiki-cache"),
            ("pod/wiki-cache-0", "wiki-cache-1.wiki-cache"),
        ]);
    }
    for (client, server) in needed {
        // A Service gets its endpoints a moment after its pod is ready.
        wait(&format!("{client} reaches {server}"), || connects(user, client, server));
    }
    thread::scope(|scope| {
        for (stranger, service) in STRANGERS.into_iter().zip(["second-db.wiki", "debug.wiki"]) {
            wait("it looks names up", || {
                user.kubectl(&format!(
                    "-n=wiki exec {stranger} -- nslookup -type=a wiki-db.wiki.svc.cluster.local."
                ))
                .is_ok()
            });
            for (client, server) in [
                (stranger, "wiki-db"),
                (stranger, "visitor.default"),
                (VISITOR, service),
                (web, service),
            ] {
                scope.spawn(move || {
                    let error = connect(user, client, server).unwrap_err().to_string();
                    assert!(error.contains("TIMEOUT"), "{client} to {server}: {error}");
                });
            }
        }
    });
}

fn connects(user: &User, client: &str, server: &str) -> bool {
    connect(user, client, server).is_ok()
}

fn connect(user: &User, client: &str, server: &str) -> anyhow::Result<String> {
    user.kubectl(&format!("exec -n=wiki {client} -- /agnhost connect --timeout=4s {server}:8080"))
}

/// Pipes the dry run of an upgrade into a command that must end with `code`, and returns its output.
#[track_caller]
fn with_manifests(user: &User, values: &str, words: &str, code: i32) -> String {
    let mut dry_run =
        helm(user, &format!("upgrade wiki wiki --dry-run=server -o json --set={values}"))
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
    let result = user.plugin(words).stdin(dry_run.stdout.take().unwrap()).output().unwrap();
    assert!(dry_run.wait().unwrap().success());
    let output = String::from_utf8([result.stdout, result.stderr].concat()).unwrap();
    assert_eq!(result.status.code(), Some(code), "{words}: {output}");
    output
}

pub(crate) fn helm(user: &User, words: &str) -> Command {
    let mut command = user.0.command("helm");
    command.current_dir(format!("{REPOSITORY}/tests/e2e")).args(words.split(' '));
    command.args(["-n=wiki", &format!("--set=global.image={AGNHOST}")]);
    command
}
