//! Today's enforcer takes over the rules that the enforcer of a release left in the kernel.

use std::fs;
use std::path::Path;
use std::time::UNIX_EPOCH;

use netenf_testkit::binary::workspace_program;
use netenf_testkit::compatibility::{LAST_RELEASE, Release, recorded};
use rstest::rstest;
use rustix::process::Signal;
use tokio::runtime::Runtime;

use super::cluster::{Cluster, ISOLATE_DB, POLICIES, WEB_TO_DB, assert_cut, open, transfer, yaml};
use crate::dns::answer;
use crate::namespace::exchange;
use crate::node::{Node, SERVICE};
use crate::record::Reports;
use crate::wait;

const LIST_RULES: &str = "nft list table inet netenf";

#[test]
#[ignore = "writes the files of a new release"]
fn record_a_release() {
    let folder = Release::from_environment().unwrap().recorded().join("enforcer");
    let cluster = Cluster::create().unwrap();
    let Node { host, web, db, dns, .. } = &cluster.node;
    let (runtime, reports, _server) =
        (Runtime::new().unwrap(), Reports::default(), db.listen(8080));
    cluster.set_policy("db", WEB_TO_DB);
    let agent = cluster.start_agent(&reports.serve(host, &runtime));
    agent.process.expect("observing connections");
    wait("the agent reports", || !reports.bytes().is_empty());
    assert_eq!([web, dns].map(|client| agent.allows(client, SERVICE)), [true, false]);
    wait("the denial is reported", || {
        String::from_utf8_lossy(&reports.bytes()).contains("10.244.0.4")
    });

    agent.process.stop(Signal::TERM);
    fs::create_dir_all(&folder).unwrap();
    fs::write(folder.join("rules.nft"), host.shell(LIST_RULES)).unwrap();
    fs::write(folder.join("reports.bin"), reports.bytes()).unwrap();
}

#[test]
#[ignore = "writes the files of a new release"]
fn record_a_release_with_names() {
    let cluster = Cluster::create().unwrap();
    let Node { web, dns, .. } = &cluster.node;
    let folder = tempfile::tempdir().unwrap();
    let _agent = cluster.start_agent(&allow_name(&cluster, folder.path()));
    exchange(&web.udp(0), "10.96.0.10:53", &dns.udp(5353), &answer(b'u'));
    let text = || fs::read_to_string(folder.path().join("names")).unwrap_or_default();
    wait("the name is saved", || text().contains("u.test"));
    fs::write(Release::from_environment().unwrap().recorded().join("enforcer/names"), text())
        .unwrap();
}

#[rstest]
fn recorded_names_count_without_another_lookup(
    #[values("4e282a9f", "66b274b9", "937b6311", "8bb0f1ed")] release: &str,
) {
    let Some(cluster) = Cluster::create() else { return };
    let saved = fs::read_to_string(recorded(release).join("enforcer/names")).unwrap();
    // The recorded times have passed.
    let later = (UNIX_EPOCH.elapsed().unwrap().as_secs() + 600).to_string();
    let words =
        saved.split(' ').map(|word| if word.parse::<u64>().is_ok() { &later } else { word });
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("names"), words.collect::<Vec<_>>().join(" ")).unwrap();
    let agent = cluster.start_agent(&allow_name(&cluster, folder.path()));
    let servers = ["192.0.2.2:443", "192.0.2.3:443"];
    assert_eq!(servers.map(|server| agent.allows(&cluster.node.web, server)), [true, false]);
    assert_eq!(agent.metric("damaged_names_total"), 0);
}

#[test]
fn the_names_of_a_later_release_are_neither_read_nor_replaced() {
    let Some(cluster) = Cluster::create() else { return };
    let Node { web, dns, .. } = &cluster.node;
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("names");
    let newer = "netenf-names 2\nshop/web 192.0.2.2 4000000000 u.test\n";
    fs::write(&file, newer).unwrap();

    let agent = cluster.start_agent(&allow_name(&cluster, folder.path()));
    assert!(!agent.allows(web, "192.0.2.2:443"));
    exchange(&web.udp(0), "10.96.0.10:53", &dns.udp(5353), &answer(b'u'));
    agent.process.expect("cannot save the names");
    agent.process.expect("it has the unknown version 2");
    assert_eq!(fs::read_to_string(&file).unwrap(), newer);

    fs::remove_file(&file).unwrap();
    wait("the name is saved", || {
        fs::read_to_string(&file).is_ok_and(|text| text.contains("u.test"))
    });
}

/// Lets `web` reach only `u.test`. Returns the flags of an agent that keeps its names in `folder`.
fn allow_name(cluster: &Cluster, folder: &Path) -> String {
    let policy = fs::read_to_string(recorded("02cbc483").join("enforcer/exported.yaml")).unwrap();
    cluster.request("POST", POLICIES, &yaml(&policy));
    format!("--dns-servers=10.96.0.10 --names-file={}/names", folder.display())
}

#[test]
fn recorded_rules_are_replaced_with_their_known_tuples() {
    let Some(cluster) = Cluster::create() else { return };
    let Node { host, web, .. } = &cluster.node;
    // `nft` prints the target NFQUEUE in a form that it cannot load on every kernel.
    let rules = recorded(LAST_RELEASE).join("enforcer/rules.nft");
    host.shell(&format!("grep -vi queue '{}' | nft -f -", rules.display()));
    assert!(host.shell(LIST_RULES).contains("10.244.0.2 . 10.244.0.3 . tcp . 8080"));

    cluster.set_policy("db", ISOLATE_DB);
    let agent = cluster.start_agent("");
    assert!(!agent.allows(web, SERVICE));
    agent.await_update(|| cluster.set_policy("db", WEB_TO_DB));
    assert!(agent.allows(web, SERVICE));
}

#[test]
fn a_recorded_annotation_allows_its_name() {
    let Some(cluster) = Cluster::create() else { return };
    let Node { web, dns, .. } = &cluster.node;
    let policy = fs::read_to_string(recorded("02cbc483").join("enforcer/exported.yaml")).unwrap();
    cluster.request("POST", POLICIES, &yaml(&policy));
    let agent = cluster.start_agent("--dns-servers=10.96.0.10");
    assert!(!agent.allows(web, "192.0.2.2:443"));
    exchange(&web.udp(0), "10.96.0.10:53", &dns.udp(5353), &answer(b'u'));
    assert!(agent.allows(web, "192.0.2.2:443"));
}

#[test]
#[ignore = "runs the agent of a release; use `make test-upgrade`"]
fn open_connections_outlast_an_upgrade_and_end_with_their_rule() {
    let cluster = Cluster::create().unwrap();
    let Node { web, db, dns, .. } = &cluster.node;
    cluster.set_policy("db", WEB_TO_DB);
    let (released, listener) = (cluster.start_agent("--fail-open=false"), db.listen(8080));
    let [client, server] = open(web, SERVICE, &listener);
    released.process.stop(Signal::TERM);
    transfer(&client, &server);

    let program = workspace_program("netenf-agent");
    let agent = cluster.spawn_program(&program, "+net_admin,+net_raw", "--fail-open=false");
    agent.process.expect("enforcing policies");
    transfer(&server, &client);
    assert_eq!([web, dns].map(|client| agent.allows(client, SERVICE)), [true, false]);
    agent.await_update(|| cluster.set_policy("db", ISOLATE_DB));
    assert_cut(&agent, &client, &server);
}
