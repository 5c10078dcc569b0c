//! A namespace with real servers and a database is protected by doing only what the plugin prints.

use std::collections::BTreeSet;
use std::thread;

use netenf_image::agent;
use netenf_testkit::cluster::{Cluster, Enforcer, Name, Options, host, image};
use netenf_testkit::command::run;

use crate::enforcing::User;
use crate::names::{ADDRESSES, start_outside_server};
use crate::namespace::pod;
use crate::release::agent_archive;
use crate::{REPOSITORY, await_equal, wait};

mod kube_router;

/// The agent's intervals, and the windows of the preflight, are all that is not the default.
pub(crate) const INTERVALS: &str = "learning.flushInterval=1s,controller.wnpStatusUpdateInterval=1s,\
    nodeAgent.args={--report-interval=1s,--report-delay=2s,--open-connections-interval=5s}";
const WINDOWS: &str = "--min-window 20s --quiet-period 5s";

const MAX_LINES: usize = 80;

/// The workloads that run, each with the address of its server.
const WORKLOADS: [(&str, Option<&str>); 5] = [
    ("deployment/web", Some("web 80")),
    ("deployment/api", Some("api 80")),
    ("deployment/worker", None),
    ("statefulset/db", Some("db 5432")),
    ("deployment/cache", Some("cache 6379")),
];
const OUTSIDE: [&str; 2] = ["api.example.test. 8099", "other.example.test. 8099"];
const NEEDED: [&str; 5] = [
    "deployment/web > api 80",
    "deployment/api > db 5432",
    "deployment/api > cache 6379",
    "deployment/api > api.example.test. 8099",
    "deployment/worker > db 5432",
];

/// The commands of a user, and all that they print.
struct Transcript<'a> {
    user: &'a User,
    text: String,
    lines: usize,
}

#[test]
fn four_commands_protect_it_with_the_node_agents() {
    if host::is_supported() {
        protect_the_shop(Enforcer::None, "--enforce");
    }
}

#[test]
fn four_commands_protect_it_on_kube_router() {
    if host::is_supported() {
        protect_the_shop(Enforcer::KubeRouter, "--set=nodeAgent.dnsNames=true");
    }
}

#[test]
#[ignore = "builds Cilium; run `make test-on-cilium`"]
fn four_commands_protect_it_on_cilium() {
    protect_the_shop(Enforcer::Cilium, "--sockets --yes");
}

fn protect_the_shop(enforcer: Enforcer, flags: &str) {
    let _turn = crate::lock_own_cluster();
    let user = User(match std::env::var("NETENF_TEST_SHOP_CLUSTER") {
        Ok(name) => Cluster::open(&name.parse().unwrap()).unwrap(),
        Err(_) => {
            Cluster::start(&Name::unique(), Options { enforcer, ..Options::default() }).unwrap()
        }
    });
    let _server = start_outside_server(&user);
    user.0.load_archive(agent_archive().path()).unwrap();
    user.0.load(&image::from_debian("shop").unwrap()).unwrap();
    user.kubectl("create namespace shop").unwrap();
    user.kubectl(&format!("apply -n=shop -f={REPOSITORY}/tests/e2e/shop/shop.yaml")).unwrap();
    user.0.await_workloads("shop").unwrap();

    let mut transcript = Transcript { user: &user, text: String::new(), lines: 0 };
    transcript.run(&format!("install --image={} {flags} --set={INTERVALS}", agent::NAME), 0);
    await_learned(&user, &["nodeport/shop/web", "external/", "worker", "-> shop/deployment/cache"]);
    // The job runs for the first time in protect mode.
    let protect = format!("{} --accept unseen", monitor(&mut transcript));
    let sessions = sessions(&user);
    let confirm = thread::scope(|scope| {
        // Flows from before each answer arrive after it.
        let person = scope.spawn(|| decide_and_protect(&mut transcript, &protect));
        while !person.is_finished() {
            let _ = shell(&user, "deployment/api", &format!("nc -w 3 {} -e true", OUTSIDE[0]));
            let _ = visit(&user);
        }
        person.join().unwrap()
    });
    wait("the application works in the trial", || visit(&user).is_ok());
    if enforcer == Enforcer::KubeRouter {
        kube_router::mend_a_forgotten_call(&user, &confirm);
    }
    transcript.run(&format!("{confirm} --wait 5s"), 0);
    assert!(transcript.lines <= MAX_LINES, "{} lines:\n{}", transcript.lines, transcript.text);
    transcript.show();

    let audit = run(&mut user.plugin("audit -n shop --fail-on medium")).unwrap();
    assert!(audit.contains("6 protected   6 protected"), "{audit}");
    assert_old_connections_work(&user, &sessions);
    user.kubectl("-n=shop create job report --from=cronjob/report").unwrap();
    user.kubectl("-n=shop wait --for=condition=Complete job/report --timeout=3m").unwrap();
    assert_eq!(violations(&user), "");
    add_a_workload(&user);
    await_equal(|| working_connections(&user), &BTreeSet::from(NEEDED.map(str::to_owned)));
    if enforcer == Enforcer::KubeRouter {
        kube_router::mend_a_hand_written_policy(&user);
        kube_router::stop_enforcing(&user);
    }
}

/// Starts monitor mode, and returns the command for the next step.
fn monitor(transcript: &mut Transcript<'_>) -> String {
    let mut output =
        transcript.run(&format!("promote namespace/shop --scope workload {WINDOWS}"), 0);
    // Hubble reports the name of the outside server only through the DNS proxy.
    if let [offer] = &printed(&output, "--dns-proxy")[..] {
        output = transcript.run(offer, 0);
        let user = transcript.user;
        let restart = output.lines().find_map(|line| line.split_once(": kubectl rollout "));
        assert_eq!(restart.unwrap().1, "restart deployment/api -n shop");
        let proxied = || user.kubectl("-n=shop get ciliumnetworkpolicies -o=name").unwrap();
        await_equal(proxied, &"ciliumnetworkpolicy.cilium.io/deployment-api-egress\n");
        user.kubectl(&format!("rollout {}", restart.unwrap().1)).unwrap();
        user.0.await_workloads("shop").unwrap();
        await_learned(user, &["external/api.example.test"]);
    }
    printed(&output, "--protect").remove(0)
}

/// Answers the three questions, starts the trial, and returns the command that confirms it.
fn decide_and_protect(transcript: &mut Transcript<'_>, protect: &str) -> String {
    let user = transcript.user;
    let is_early = || {
        let output = user.plugin(&format!("{protect} --dry-run")).output().unwrap();
        Some(String::from_utf8(output.stderr).unwrap()).filter(|text| text.contains("Not watched"))
    };
    await_equal(is_early, &None);
    let output = transcript.run(protect, 1);
    let decisions = printed(&output, "allow c");
    for connection in [
        "shop/cronjob/report -> shop/statefulset/db 5432/TCP",
        "world -> shop/deployment/web 8080/TCP",
        "shop/deployment/api -> external/api.example.test 8099/TCP",
    ] {
        assert!(output.contains(connection) && decisions.len() == 3, "{}", transcript.text);
    }
    for decision in decisions {
        transcript.run(&decision, 0);
    }
    await_equal(is_early, &None);
    printed(&transcript.run(protect, 0), "confirm").remove(0)
}

/// The pool still has its sessions, and the listener gets a notification.
fn assert_old_connections_work(user: &User, before: &str) {
    shell(user, "statefulset/db", "psql -h /tmp -c 'NOTIFY jobs'").unwrap();
    let poll = "echo 'SELECT 1;' >/tmp/input; grep notification /tmp/output";
    wait("the listener is notified", || shell(user, "deployment/worker", poll).is_ok());
    let since = shell(user, "statefulset/db", "psql -h /tmp -tAc 'SELECT now()'").unwrap();
    let query = format!(
        "psql -h /tmp -tAc \"SELECT count(*) FROM pg_stat_activity WHERE application_name = 'pool' AND query_start > '{}'\"",
        since.trim()
    );
    await_equal(|| shell(user, "statefulset/db", &query).unwrap(), &"2\n");
    let now = sessions(user);
    assert!(
        now.lines().count() >= 3 && now.lines().all(|pid| before.contains(pid)),
        "{before}{now}"
    );
}

/// A new workload looks its server up and is blocked. Its Event has the one command that it needs.
fn add_a_workload(user: &User) {
    for name in ["mailer", "other"] {
        user.deploy_in("shop", name, &pod("node-2", "exec /agnhost pause"));
    }
    user.0.await_workloads("shop").unwrap();
    let connects = |from, to| connects(user, from, to);
    wait("it looks names up", || {
        shell(user, "deployment/mailer", "nslookup -type=a cache.shop.svc.cluster.local.").is_ok()
    });
    let mut commands = Vec::new();
    wait("it has an Event", || {
        assert!(!connects("deployment/mailer", "cache 6379"));
        commands = printed(&user.kubectl("-n=shop describe deployment/mailer").unwrap(), "allow c");
        !commands.is_empty()
    });
    let rows = violations(user);
    assert!(rows.lines().count() == 1 && commands[0].contains(&rows[..9]), "{rows}{commands:?}");
    run(&mut user.plugin(&commands[0])).unwrap();
    wait("it works", || connects("deployment/mailer", "cache 6379"));
    assert!(
        !connects("deployment/mailer", "db 5432") && !connects("deployment/other", "cache 6379")
    );
}

/// The rows of `violations`. kube-router also stops the first calls of a pod that it does not know yet.
fn violations(user: &User) -> String {
    let rows = run(&mut user.plugin("violations -n shop --no-headers")).unwrap();
    let is_by_policy =
        |row: &&str| !row.contains("no-known-policy") && !row.contains("no-endpoints");
    rows.split_inclusive('\n').filter(is_by_policy).collect()
}

/// Tries each server from each workload.
fn working_connections(user: &User) -> BTreeSet<String> {
    let try_all = |(client, own): (&str, Option<&str>)| {
        let servers = WORKLOADS.iter().filter_map(|(_, server)| server.filter(|_| *server != own));
        let attempts = servers
            .chain(OUTSIDE)
            .map(|server| format!("(nc -w 4 {server} -e true && echo '{client} > {server}') & "));
        shell(user, client, &(attempts.collect::<String>() + "wait")).unwrap()
    };
    thread::scope(|scope| {
        let threads = WORKLOADS.map(|workload| scope.spawn(move || try_all(workload)));
        let lines = threads.map(|thread| thread.join().unwrap()).concat();
        lines.lines().map(str::to_owned).collect()
    })
}

/// Visits the site until `diff` has all of `parts`.
fn await_learned(user: &User, parts: &[&str]) {
    let lacking = || {
        let _ = visit(user);
        let output = user.plugin("diff -n shop").output().unwrap().stdout;
        let text = String::from_utf8(output).unwrap();
        Some(text).filter(|text| parts.iter().any(|part| !text.contains(part)))
    };
    await_equal(lacking, &None);
}

/// Calls the node port on both nodes, from outside.
fn visit(user: &User) -> anyhow::Result<()> {
    for url in ["http://172.30.0.1:30080", "http://172.30.0.2:30080"] {
        let mut curl = user.0.gateway_command("curl");
        curl.args(["-fsS", "--noproxy", "*", "--max-time", "5", "--interface", ADDRESSES[1], url]);
        anyhow::ensure!(run(&mut curl)? == "hello from api\n");
    }
    Ok(())
}

/// The process IDs of the lasting sessions of the database, one on each line.
fn sessions(user: &User) -> String {
    let query = "SELECT pid FROM pg_stat_activity WHERE application_name IN ('pool', 'listener')";
    shell(user, "statefulset/db", &format!("psql -h /tmp -tAc \"{query}\"")).unwrap()
}

fn connects(user: &User, from: &str, to: &str) -> bool {
    shell(user, from, &format!("nc -w 3 {to} -e true")).is_ok()
}

fn shell(user: &User, workload: &str, script: &str) -> anyhow::Result<String> {
    user.0.admin().kubectl(&["-n=shop", "exec", workload, "--", "sh", "-c", script])
}

/// The arguments of the commands in `output` that have `part`.
pub(crate) fn printed(output: &str, part: &str) -> Vec<String> {
    let commands = output.lines().filter_map(|line| Some(line.split_once("kubectl netenf ")?.1));
    commands.filter(|command| command.contains(part)).map(str::to_owned).collect()
}

impl Transcript<'_> {
    /// Runs a command that must end with `code`, and returns its output.
    #[track_caller]
    fn run(&mut self, words: &str, code: i32) -> String {
        let result = self.user.plugin(words).output().unwrap();
        let output = String::from_utf8([result.stdout, result.stderr].concat()).unwrap();
        self.lines += output.lines().count();
        self.text += &format!("$ kubectl netenf {words}\n{output}");
        assert_eq!(result.status.code(), Some(code), "{}", self.text);
        output
    }

    fn show(&self) {
        println!("{}{} lines", self.text, self.lines);
    }
}
