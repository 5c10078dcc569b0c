//! Policies that were learned for one release protect another one from within the chart, without
//! the agent.

use std::path::Path;
use std::process::Command;

use netenf_image::agent;
use netenf_testkit::cluster::image::AGNHOST;
use netenf_testkit::cluster::{Cluster, Enforcer, Name, Options, host};
use netenf_testkit::command::run;

use crate::enforcing::User;
use crate::namespace::pod;
use crate::release::agent_archive;
use crate::shop::INTERVALS;
use crate::{await_equal, wait};

/// Each call with whether it works. `NAME` is that of the release and of its namespace.
const CALLS: [(&str, &str, bool); 7] = [
    ("-n=platform deployment/gateway", "NAME-web.NAME", true),
    ("-n=NAME deployment/NAME-web", "NAME-db", true),
    ("-n=platform deployment/gateway", "NAME-db.NAME", false),
    ("-n=platform deployment/registry", "NAME-web.NAME", false),
    ("-n=NAME deployment/NAME-db", "NAME-web", false),
    ("-n=NAME deployment/NAME-web", "registry.platform", false),
    ("-n=NAME deployment/NAME-db", "registry.platform", false),
];

/// With it, a hook fails unless its rules are in force before it runs.
const PLATFORM_POLICY: &str = "
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: platform, namespace: live}
spec: {podSelector: {}, policyTypes: [Ingress, Egress]}";

#[test]
fn the_exported_template_protects_another_release_in_another_namespace() {
    if !host::is_supported() {
        return;
    }
    let _turn = crate::lock_own_cluster();
    let options = Options { enforcer: Enforcer::KubeRouter, ..Options::default() };
    let user = &User(Cluster::start(&Name::unique(), options).unwrap());
    user.0.load_archive(agent_archive().path()).unwrap();
    let values = format!("{INTERVALS},learning.subjects=all");
    plugin(user, &format!("install --image={} --yes --set={values}", agent::NAME));

    let folder = tempfile::tempdir().unwrap();
    let chart = &folder.path().join("notes");
    run(Command::new("cp").arg("-R").arg(netenf_testkit::testdata("forms/notes")).arg(chart))
        .unwrap();

    learn(user, chart);
    plugin(user, "promote namespace/staging --scope workload");
    let protect = "promote namespace/staging --protect --accept window,new-rules,restart";
    wait("the preflight passes", || run(&mut user.plugin(protect)).is_ok());
    plugin(user, "confirm namespace/staging --wait 0s");
    assert_calls(user, "staging");
    user.block_undecided(CALLS.iter().filter(|(.., works)| !works).count());

    plugin(user, &format!("export namespace/staging --form helm --output-dir {}", chart.display()));
    plugin(user, "uninstall --yes");
    run(user.0.command("helm").args(["lint", "--strict"]).arg(chart)).unwrap();

    user.kubectl("create namespace live").unwrap();
    user.0.apply(PLATFORM_POLICY).unwrap();
    install(user, chart, "live");
    user.kubectl("-n=live delete networkpolicy platform").unwrap();
    assert_eq!(
        user.kubectl("-n=live get networkpolicy -o=jsonpath={.items[*].metadata.name}").unwrap(),
        "live-db live-default-deny live-register live-web"
    );
    assert_calls(user, "live");
}

fn learn(user: &User, chart: &Path) {
    user.kubectl("create namespace platform").unwrap();
    for name in ["gateway", "registry"] {
        user.deploy_in("platform", name, &pod("node-2", "exec httpd -f -p 8080"));
    }
    user.kubectl("-n=platform expose deployment/registry --port=8080").unwrap();
    user.0.await_workloads("platform").unwrap();
    install(user, chart, "staging");

    let has_rule = |proposal: &&str| {
        user.kubectl(&format!("-n=staging get wnpp/{proposal} -o=jsonpath={{..ports}}"))
            .is_ok_and(|ports| ports.contains("8080"))
    };
    let proposals = [
        "deployment-staging-web-ingress",
        "deployment-staging-web-egress",
        "deployment-staging-db-ingress",
        "job-staging-register-egress",
    ];
    wait("the calls are learned", || {
        let mut needed = CALLS.into_iter().filter(|(.., works)| *works);
        needed.all(|(client, server, _)| connects(user, "staging", client, server))
            && proposals.iter().all(has_rule)
    });
}

/// Helm fails unless the hook succeeds.
fn install(user: &User, chart: &Path, name: &str) {
    let mut helm = user.0.command("helm");
    helm.args(["install", name]).arg(chart).args(["-n", name, "--create-namespace", "--wait"]);
    run(helm.arg(format!("--set=image={AGNHOST}"))).unwrap();
}

#[track_caller]
fn assert_calls(user: &User, name: &str) {
    let call = |(client, server, _)| (client, server, connects(user, name, client, server));
    await_equal(|| CALLS.map(call), &CALLS);
}

/// Whether the call works or is blocked. Any other error, such as a failed lookup, fails the test.
fn connects(user: &User, name: &str, client: &str, server: &str) -> bool {
    let words = format!("exec {client} -- /agnhost connect --timeout=4s {server}:8080");
    let Err(error) = user.kubectl(&words.replace("NAME", name)) else { return true };
    assert!(["REFUSED", "TIMEOUT"].iter().any(|word| error.to_string().contains(word)), "{error}");
    false
}

fn plugin(user: &User, words: &str) {
    run(&mut user.plugin(words)).unwrap();
}
