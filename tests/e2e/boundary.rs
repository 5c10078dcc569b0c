//! A boundary takes a release without a command of ours, and is tightened without opening.

use netenf_image::agent;
use netenf_testkit::cluster::image::AGNHOST;
use netenf_testkit::cluster::{Cluster, Enforcer, Name, Options, host};
use netenf_testkit::command::run;

use crate::enforcing::User;
use crate::namespace::pod;
use crate::next_release::helm;
use crate::release::agent_archive;
use crate::shop::{INTERVALS, printed};
use crate::{await_equal, wait};

const PROTECT: &str = "promote namespace/wiki --protect --accept window,new-rules,restart";
const CONFIRM: &str = "confirm namespace/wiki --wait 0s";

const RELEASE: &str = "migration=true,retries=true,web=frontend,cache=3,search=true,admin=true";

/// It has the label of an ingress controller.
const INGRESS: &str = "-n=edge deployment/traefik";
const PARTNER: &str = "-n=partner deployment/billing";
const STRANGER: &str = "-n=default deployment/stranger";
const FRONTEND: &str = "-n=wiki deployment/wiki-frontend";

/// The calls that the release needs.
const NEEDED: [(&str, &str); 8] = [
    (INGRESS, "wiki-web.wiki 8080"),
    (INGRESS, "wiki-admin.wiki 9090"),
    (FRONTEND, "wiki-db 8080"),
    (FRONTEND, "wiki-search 8080"),
    ("-n=wiki deployment/wiki-search", "wiki-index 8080"),
    ("-n=wiki pod/wiki-cache-2", "wiki-cache-0.wiki-cache 8080"),
    ("-n=wiki pod/operand", "wiki-db 8080"),
    (FRONTEND, "operand 8080"),
];

/// Only the stranger calls it, so the agent learns no proposal for it.
const VAULT: &str = "vault.wiki 8080";

/// The servers after the release.
const SERVERS: [&str; 7] = [
    "wiki-web.wiki 8080",
    "wiki-db.wiki 8080",
    "wiki-admin.wiki 9090",
    "wiki-search.wiki 8080",
    "wiki-cache-2.wiki-cache.wiki 8080",
    "operand.wiki 8080",
    VAULT,
];

#[test]
fn a_boundary_needs_nothing_for_a_release_on_kube_router() {
    if host::is_supported() {
        live_behind_a_boundary(Enforcer::KubeRouter);
    }
}

#[test]
#[ignore = "builds Cilium; run `make test-on-cilium`"]
fn a_boundary_needs_nothing_for_a_release_on_cilium() {
    live_behind_a_boundary(Enforcer::Cilium);
}

fn live_behind_a_boundary(enforcer: Enforcer) {
    let _turn = crate::lock_own_cluster();
    let options = Options { enforcer, ..Options::default() };
    let user = &User(Cluster::start(&Name::unique(), options).unwrap());
    user.0.load_archive(agent_archive().path()).unwrap();
    plugin(user, &format!("install --image={} --yes --set={INTERVALS}", agent::NAME));

    learn(user);
    plugin(user, "promote namespace/wiki --scope namespace --direction ingress");
    plugin(user, PROTECT);
    plugin(user, CONFIRM);
    assert_eq!(policies(user), "namespace-boundary-ingress");

    release(user);
    assert_eq!(questions(user), [""; 0]);
    admit_a_namespace(user);
    for server in SERVERS {
        wait(&format!("{server} is closed"), || !connects(user, STRANGER, server));
    }

    tighten(user, enforcer);
}

fn learn(user: &User) {
    let idle = pod("node-2", "exec /agnhost pause");
    for (namespace, name) in [("edge", "traefik"), ("partner", "billing")] {
        user.kubectl(&format!("create namespace {namespace}")).unwrap();
        user.deploy_in(namespace, name, &idle);
    }
    user.deploy("stranger", &idle);
    run(&mut helm(user, "install wiki wiki --create-namespace --wait")).unwrap();

    wait("the calls are learned", || {
        let has_rule = |name| {
            let words =
                format!("-n=wiki get wnpp/deployment-wiki-{name}-ingress -o=jsonpath={{..ports}}");
            user.kubectl(&words).is_ok_and(|ports| ports.contains("8080"))
        };
        connects(user, INGRESS, "wiki-web.wiki 8080")
            && connects(user, "-n=wiki deployment/wiki-web", "wiki-db 8080")
            && has_rule("web")
            && has_rule("db")
    });
}

/// Helm fails unless the hook reaches the database, and each replica of the cache the first one.
fn release(user: &User) {
    run(&mut helm(user, &format!("upgrade wiki wiki --wait --set={RELEASE}"))).unwrap();
    user.kubectl(&format!(
        "-n=wiki run operand --image={AGNHOST} --port=8080 --expose --command -- httpd -f -p 8080"
    ))
    .unwrap();
    user.deploy_in("wiki", "vault", &pod("node-1", "exec httpd -f -p 8080"));
    user.kubectl("-n=wiki expose deployment/vault --port=8080").unwrap();
    await_needed_calls(user);
}

fn admit_a_namespace(user: &User) {
    for server in ["wiki-web.wiki 8080", "wiki-search.wiki 8080"] {
        assert!(!connects(user, PARTNER, server));
    }
    wait("both calls are listed", || {
        let rows = questions(user).concat();
        rows.contains("wiki-frontend") && rows.contains("wiki-search")
    });

    let [row] = &questions(user)[..] else { panic!("{:?}", questions(user)) };
    let cells: Vec<_> = row.split_whitespace().collect();
    assert_eq!(cells[3..6], ["namespace/partner", "namespace/wiki", "8080/TCP"]);
    plugin(user, &format!("allow {} -n wiki", cells[0]));
    wait("the partner is admitted", || connects(user, PARTNER, "wiki-web.wiki 8080"));
    assert!(!connects(user, PARTNER, "wiki-admin.wiki 9090"));
}

fn tighten(user: &User, enforcer: Enforcer) {
    // A pod that gets no CPU time must not look like a denial. So the call needs no DNS, and it
    // waits long on kube-router, which refuses a denied call at once.
    let db = user.kubectl("-n=wiki get service/wiki-db -o=jsonpath={.spec.clusterIP}").unwrap();
    let seconds = if enforcer == Enforcer::KubeRouter { 60 } else { 3 };
    keep_trying(user, FRONTEND, &[format!("-w {seconds} {db} 8080")], "||");
    keep_trying(user, STRANGER, &SERVERS.map(|server| format!("-w 3 {server}")), "&&");
    // The stranger tries two ports, and the partner has tried one that it does not get.
    await_equal(|| questions(user).len(), &3);
    // An answer covers only the calls that are listed.
    wait("each call of the stranger is listed", || {
        let words = "-n=wiki get wnp/namespace-boundary-ingress -o=jsonpath={..source.name}";
        user.kubectl(words).unwrap().matches("stranger").count() >= SERVERS.len()
    });
    for row in questions(user) {
        plugin(user, &format!("ack {} --reason unwanted -n wiki", &row[..9]));
    }

    plugin(user, "promote namespace/wiki --scope workload");
    let dry_run = user.plugin(&format!("{PROTECT} --dry-run")).output().unwrap();
    let asked = String::from_utf8(dry_run.stderr).unwrap();
    assert!(!asked.contains("stranger"), "{asked}");
    for answer in printed(&asked, "allow c") {
        plugin(user, &answer);
    }
    plugin(user, PROTECT);
    wait("the boundary has let go", || {
        let words =
            "-n=wiki get networkpolicy/namespace-boundary-ingress -o=jsonpath={.spec.ingress}";
        user.kubectl(words).unwrap().is_empty()
    });
    await_needed_calls(user);
    plugin(user, CONFIRM);
    wait("the boundary is gone", || !policies(user).contains("boundary"));
    wait("the inside is closed", || !connects(user, FRONTEND, "wiki-index 8080"));

    for client in [STRANGER, FRONTEND] {
        let rounds = || shell(user, client, "cat /tmp/rounds").unwrap().len();
        let so_far = rounds();
        wait("it still tries", || rounds() > so_far + 3);
        assert_eq!(shell(user, client, "cat /tmp/wrong").unwrap(), "", "{client}");
    }
    await_needed_calls(user);
}

/// Lets `client` run `nc` for good, with each of the `calls` as its arguments. It notes each call
/// that works (`&&`) or that fails (`||`).
fn keep_trying(user: &User, client: &str, calls: &[String], operator: &str) {
    let attempt = |call| {
        format!("(error=$(nc {call} -e true 2>&1) {operator} echo {call} $error >>/tmp/wrong) &")
    };
    let attempts = calls.iter().map(attempt).collect::<Vec<_>>().concat();
    let forever = format!("while :; do {attempts} wait; echo >>/tmp/rounds; sleep 0.2; done");
    let script = format!("touch /tmp/wrong /tmp/rounds; ({forever}) </dev/null >/dev/null 2>&1 &");
    shell(user, client, &script).unwrap();
}

/// A Service gets its endpoints, and the network plugin a pod, a moment after that pod is ready.
fn await_needed_calls(user: &User) {
    for (client, server) in NEEDED {
        wait(&format!("{client} reaches {server}"), || connects(user, client, server));
    }
}

/// The rows of `violations` that ask for a decision.
fn questions(user: &User) -> Vec<String> {
    let rows = plugin(user, "violations -n wiki --no-headers");
    rows.lines().filter(|row| row.contains(" no-rule")).map(str::to_owned).collect()
}

fn policies(user: &User) -> String {
    user.kubectl("-n=wiki get networkpolicies -o=jsonpath={.items[*].metadata.name}").unwrap()
}

#[track_caller]
fn plugin(user: &User, words: &str) -> String {
    run(&mut user.plugin(words)).unwrap()
}

fn connects(user: &User, client: &str, server: &str) -> bool {
    shell(user, client, &format!("nc -w 3 {server} -e true")).is_ok()
}

fn shell(user: &User, workload: &str, script: &str) -> anyhow::Result<String> {
    let words: Vec<_> = ["exec"].into_iter().chain(workload.split(' ')).collect();
    user.0.admin().kubectl(&[&words[..], &["--", "sh", "-c", script]].concat())
}
