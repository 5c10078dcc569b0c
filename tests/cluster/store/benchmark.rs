//! `make bench-plugin`: the start of the program, and `get` on 5,000 proposals, beside kubectl.

use std::path::Path;
use std::process::Command;
use std::time::Instant;

use futures_util::{StreamExt as _, stream};
use kube::api::{Api, Patch, PatchParams, PostParams};
use netenf_api::WorkloadNetworkPolicyProposal;
use netenf_testkit::binary::peer_program;
use netenf_testkit::control_plane::Client;
use serde_json::json;

use crate::kubectl::Kubectl;
use crate::objects::proposal;
use crate::{connect, plane};

const PROPOSALS: usize = 5_000;
const RUNS: usize = 7;

/// Our command, that of kubectl, and the fewest lines that both print.
const COMMANDS: [(&str, &str, usize); 4] = [
    ("--help", "--help", 1),
    ("get -n small", "get wnpp,wnp -n small", 10),
    ("get -n large", "get wnpp,wnp -n large", PROPOSALS),
    ("get -n large -o json", "get wnpp,wnp -n large -o json", PROPOSALS),
];

#[tokio::test]
#[ignore = "a benchmark"]
async fn figures() {
    let plane = plane();
    create_proposals(plane.admin(), "small", 10).await;
    create_proposals(plane.admin(), "large", PROPOSALS).await;
    let plugin = std::env::var("NETENF_BENCH_PLUGIN").expect("run make bench-plugin");
    let kubectl = peer_program("kubectl");
    println!("| command | ms | kubectl's ms |\n|---|---|---|");
    for (ours, theirs, lines) in COMMANDS {
        let measure = |program: &Path, words: &str| {
            let (mut command, started) = (Command::new(program), Instant::now());
            command.env("KUBECONFIG", plane.admin().kubeconfig()).env("HOME", plane.folder());
            let output = command.args(words.split(' ')).output().unwrap();
            let elapsed = started.elapsed().as_millis();
            assert!(String::from_utf8(output.stdout).unwrap().lines().count() > lines, "{words}");
            elapsed
        };
        let runs = (0..RUNS).map(|_| (measure(plugin.as_ref(), ours), measure(&kubectl, theirs)));
        let (own, peer): (Vec<_>, Vec<_>) = runs.unzip();
        let [own, peer] = [own, peer].map(|mut times| *times.select_nth_unstable(RUNS / 2).1);
        println!("| `{ours}` | {own} | {peer} |");
    }
}

/// Creates proposals with evidence for five rules.
async fn create_proposals(admin: &Client, namespace: &str, count: usize) {
    Kubectl::in_new_namespace(admin, namespace);
    let api = &Api::<WorkloadNetworkPolicyProposal>::namespaced(connect(admin).await, namespace);
    let rules = [1, 2, 3, 4, 5].map(|port| {
        json!({
            "peer": {"kind": "Deployment", "namespace": "shop", "name": "db"}, "port": port, "protocol": "TCP",
            "provenance": "observed", "count": 812, "firstSeen": "2026-09-01T10:00:00Z", "lastSeen": "2026-09-02T10:00:00Z",
        })
    });
    let status = &Patch::Merge(json!({"status": {"rules": rules}}));
    let create = |number| async move {
        let name = format!("deployment-web{number}-egress");
        let object = serde_json::from_value(proposal(&name)).unwrap();
        api.create(&PostParams::default(), &object).await.unwrap();
        api.patch_status(&name, &PatchParams::default(), status).await.unwrap();
    };
    stream::iter(0..count).for_each_concurrent(8, create).await;
}
