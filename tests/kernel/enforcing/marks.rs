//! The marks of other programs.

use rstest::rstest;

use super::cluster::{Cluster, WEB_TO_DB, open, transfer};
use crate::node::{Node, SERVICE};

#[rstest]
#[case::not_queued("", 1)]
#[case::other_bits("--mark-mask=0xff000f00", 0)]
fn only_a_queued_packet_loses_bits_and_only_those_of_the_mask(
    #[case] flags: &str,
    #[case] changed: u64,
) {
    let Some(cluster) = Cluster::create() else { return };
    let Node { host, web, db, dns, .. } = &cluster.node;
    cluster.set_policy("db", WEB_TO_DB);
    let (agent, listener) = (cluster.start_agent(flags), db.listen(8080));
    host.shell(
        "nft 'table ip other {
           chain before { type filter hook postrouting priority 0; meta mark set 0x100080; }
           chain after { type filter hook postrouting priority 99; meta mark != 0x100080 counter; }
         }'",
    );
    assert!(agent.allows(host, "192.0.2.2:443") && !agent.allows(dns, SERVICE));
    for _ in 0..2 {
        let [client, server] = open(web, SERVICE, &listener);
        transfer(&server, &client);
    }
    let accepted =
        agent.metric(r#"packets_total{protocol="TCP",family="IPv4",verdict="accepted"}"#);
    let rules = host.shell("nft list chain ip other after");
    assert!(accepted > 0 && rules.contains(&format!("packets {} ", accepted * changed)), "{rules}");
}
