//! Runs the pages of the manual that need a cluster, with an API server, Hubble and an agent.
//!
//! These comments of a page are steps:
//!
//! - `<!-- flow: shop/web > shop/db:5432 -->` sends a connection to the agent.
//! - `<!-- drop: shop/web > shop/db:5432 -->` sends one that a policy has denied.
//! - `<!-- traffic: as usual -->` sends the connections that the shop always has.
//! - `<!-- user: shop -->` goes on as a user who has rights only in that namespace.

use std::cell::Cell;

use k8s_openapi::jiff::{Timestamp, ToSpan as _};
use netenf_testkit::binary::{peer_program, workspace_program};
use netenf_testkit::control_plane::Loan;
use netenf_testkit::guide::Shell;
use netenf_testkit::hubble::{Hubble, Options};
use rstest::rstest;
use serde_json::Value;

use crate::agent::{Agent, account};
use crate::feed::Feed;
use crate::kubectl::Kubectl;
use crate::plane;

/// What runs beside the shop.
const OBJECTS: &str = include_str!("guide/cluster.yaml");

const TRAFFIC: [&str; 4] = [
    "shop/web > shop/api:8080",
    "shop/api > shop/StatefulSet/db:5432",
    "monitoring/StatefulSet/prometheus > shop/api:9102",
    "billing/payments > billing/ledger:8080",
];

/// Protects each workload of the namespace `$1`, and allows what the preflight asks about.
const PROTECT: &str = r#"
    kubectl netenf promote namespace/$1 --scope workload &&
    protect="kubectl netenf promote namespace/$1 --protect --accept window,new-rules" &&
    { ! ids=$($protect 2>&1 | grep -oP '^  \Kc[0-9a-f]{8}') || { kubectl netenf allow $ids -n $1 && $protect; }; } &&
    kubectl netenf confirm namespace/$1 --wait 0s"#;

/// The state in which a page begins.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Start {
    /// The agent has seen no traffic.
    Empty,
    /// It has learned the traffic of the shop.
    Learned,
    /// It has done that for more than a day.
    LearnedForDay,
    /// Each workload of these namespaces is protected too.
    Protected(&'static [&'static str]),
}

/// An agent that follows Hubble Relay. Its fields are dropped in this order.
struct Cluster {
    agent: Agent,
    hubble: Hubble,
    /// Only builds the flows.
    feed: Feed,
    sent: Cell<u64>,
    plane: Loan,
}

impl Cluster {
    fn start() -> Self {
        let plane = plane();
        let account = account(&plane);
        plane.admin().kubectl_with_input(OBJECTS, &["apply", "-f", "-"]).unwrap();
        let hubble = Hubble::start(&Options { nodes: 1, ..Options::default() }).unwrap();

        let arguments = [
            "--provider-name=cilium",
            &format!("--provider-endpoint={}", hubble.address()),
            "--learning-flush-interval=200ms",
            "--wnp-status-update-interval=200ms",
        ];
        let agent = Agent::start_with(&account, "one", &arguments);
        let condition = "wait --for=condition=Ready flowsource/netenf";
        Kubectl::new(plane.admin(), "netenf")
            .wait("the agent follows Hubble", |kubectl| kubectl.try_run(condition).is_ok());

        Self { agent, hubble, feed: Feed::new(&account, "flows"), sent: Cell::new(0), plane }
    }

    /// Sends flows, and waits until the agent has written what it has learned.
    fn send(&self, flows: &[Value]) {
        self.hubble.node(0).send(flows).unwrap();
        self.sent.set(self.sent.get() + flows.len() as u64);
        self.agent.wait_for_flows(self.sent.get());
    }
}

#[rstest]
#[case::readme("README.md", Start::LearnedForDay)]
#[case::audit("docs/guides/audit.md", Start::Learned)]
#[case::blocked("docs/guides/blocked.md", Start::Protected(&["shop"]))]
#[case::boundary("docs/guides/boundary.md", Start::Learned)]
#[case::each_workload("docs/guides/cluster.md", Start::Learned)]
#[case::git("docs/guides/git.md", Start::Learned)]
#[case::leave("docs/guides/leave.md", Start::Protected(&["shop"]))]
#[case::release("docs/guides/release.md", Start::Protected(&["shop"]))]
#[case::teams("docs/guides/teams.md", Start::Protected(&["shop", "billing"]))]
#[case::troubleshooting("docs/guides/troubleshooting.md", Start::Learned)]
#[case::without_the_plugin("docs/guides/without-the-plugin.md", Start::Empty)]
fn a_page_shows_the_real_output(#[case] page: &str, #[case] start: Start) {
    let cluster = Cluster::start();
    let Cluster { plane, agent, feed, .. } = &cluster;
    let shell = Shell::new(&workspace_program("kubectl-netenf"))
        .with_cluster(plane.admin().kubeconfig(), &[peer_program("kubectl")]);
    // No kubelet forwards a port to this agent.
    shell.set("PLUGIN_FLAGS", &format!("--direct={}", agent.address("grpc")));
    shell.run_ok("kubectl apply -f manifests");

    if start == Start::LearnedForDay {
        let mut flows = TRAFFIC.map(|flow| feed.flow(flow));
        for flow in &mut flows {
            flow["time"] = (Timestamp::now() - 25.hours()).to_string().into();
        }
        cluster.send(&flows);
    }
    if start != Start::Empty {
        cluster.send(&TRAFFIC.map(|flow| feed.flow(flow)));
    }
    if let Start::Protected(namespaces) = start {
        for namespace in namespaces {
            shell.run_ok(&format!("set -- {namespace}{PROTECT}"));
        }
    }

    shell.follow(page, |kind, text| match kind {
        "flow" => cluster.send(&[feed.flow(text)]),
        "drop" => cluster.send(&[feed.denied(text)]),
        "traffic" => cluster.send(&TRAFFIC.map(|flow| feed.flow(flow))),
        "user" => {
            let team = plane.user(text, None).unwrap();
            Kubectl::new(&team, text)
                .wait("the role applies", |team| team.try_run("get wnp").is_ok());
            shell.set("KUBECONFIG", &team.kubeconfig().display().to_string());
        }
        _ => panic!("unknown step {kind}"),
    });
}

#[test]
fn the_guide_to_manifests_shows_the_real_output() {
    let shell = Shell::new(&workspace_program("kubectl-netenf"));
    let helm = peer_program("helm");
    shell.set("PATH", &format!("{}:/usr/bin:/bin", helm.parent().unwrap().display()));
    shell.follow("docs/guides/manifests.md", |kind, _| panic!("{kind} needs a cluster"));
}
