//! `flows`, `status`, `learn` and `version` with a running agent. There is no kubelet here, so
//! `tests/e2e` covers the port-forward.

use std::fs;
use std::io::Read as _;
use std::net::TcpListener;
use std::process::{Command, Stdio};
use std::time::Instant;

use netenf_testkit::background::Background;
use netenf_testkit::control_plane::Client;
use netenf_testkit::deadline::wait_for;
use rustix::process::Signal;
use serde_json::{Value, json};

use crate::agent::account;
use crate::feed::{Feed, now};
use crate::kubectl::{Kubectl, TIMEOUT};
use crate::namespace::{Namespace, POLICY};
use crate::{plane, repository};

const RECORDING: &str = "docs/demo/flows.jsonl";

struct Plugin<'a> {
    client: &'a Client,
    direct: Option<String>,
}

impl Plugin<'_> {
    fn command(&self, words: &str) -> Command {
        let mut command = self.client.plugin(words);
        command
            .args(self.direct.iter().map(|it| format!("--direct={it}")))
            .current_dir(repository());
        command
    }

    fn start(&self, words: &str) -> Background {
        Background::start(self.command(words))
    }

    #[track_caller]
    fn output(&self, words: &str) -> String {
        self.start(words).ends(0, &[])
    }
}

#[test]
fn the_plugin_shows_what_the_agent_receives_and_learns() {
    let plane = plane();
    let account = account(&plane);
    let mut plugin = Plugin { client: plane.admin(), direct: None };
    plugin.start("learn").ends(3, &["no agent is running", "netenf install"]);
    for namespace in ["shop", "monitoring"] {
        Kubectl::in_new_namespace(plane.admin(), namespace);
    }
    let feed = Feed::new(&account, "flows");
    let agent = feed.start(&account, "one");
    plugin.direct = Some(agent.address("grpc"));
    let live = Namespace::new(plane.admin(), "live", (&feed, &agent));

    learns(&plugin, &live);
    says_why_counts_may_be_old(&plugin);
    follows(&plugin, &live);
    ends_when_the_pipe_is_closed(&plugin, &live);
    matches_the_recording(&plugin, &live);
    agent.stop();
    plugin.direct = None;
    plugin.start("get -n live --timeout=1m").ends(0, &["an hour: no agent is running"]);
    explains_the_lease(&plugin);
}

fn learns(plugin: &Plugin<'_>, live: &Namespace<'_>) {
    live.learn("db:5432");
    let summary = ["egress proposed: 1 rule", "source      replay", "window  ", "review -n live"];
    plugin.start("learn -n live").ends(0, &summary);
    plugin.start("learn live/deploy/web --for 1s").ends(0, &["1 proposal,"]);
    plugin.start("learn").ends(0, &["nothing is proposed yet in namespace default"]);
    plugin.start("learn --subjects all").ends(2, &["--subjects needs a recording"]);
    let watch = plugin.start("learn -n live --watch");
    watch.expect("Ctrl-C");
    live.learn("cache:6379");
    watch.expect("deployment-web-egress proposed: 2 rules");
    watch.expect("deployment-cache-ingress");
    assert!(watch.stop(Signal::INT).contains("3 proposals"));
    plugin
        .start("status -n live --exit-code")
        .ends(0, &["netenf/one", "learned     2", "flows yes"]);
    let status: Value = serde_json::from_str(&plugin.output("status -A -o json")).unwrap();
    assert_eq!((&status["received"], &status["problems"]), (&json!(2), &json!([])));
    plugin.start("version --agent").ends(0, &[concat!("agent ", env!("CARGO_PKG_VERSION"))]);
}

fn says_why_counts_may_be_old(plugin: &Plugin<'_>) {
    let current = plugin.output("get -n live --timeout=1m");
    assert!(!current.contains("a day behind"), "{current}");
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let plugin = Plugin { direct: Some(silent.local_addr().unwrap().to_string()), ..*plugin };
    for (flag, seconds) in [("", 2), (" --timeout=0s", 0), (" --timeout=4s", 4)] {
        let start = Instant::now();
        let cause = format!("did not answer in {seconds}s; wait longer with --timeout");
        plugin.start(&format!("get -n live{flag}")).ends(0, &["a day behind", &cause]);
        assert!(start.elapsed().as_secs() >= seconds, "{flag}");
    }
}

fn follows(plugin: &Plugin<'_>, live: &Namespace<'_>) {
    live.promote("monitor");
    live.kubectl.wait("the policy is ready", |it| it.condition(POLICY, "Ready").is_some());
    let flows = plugin.start("flows -f -n live --last 1 -o wide");
    let groups = plugin.start("flows -f --group");
    flows.expect("following");
    groups.expect("following");
    let loss = json!({"source": "HUBBLE_RING_BUFFER", "num_events_lost": 7});
    live.feed.send_line(&json!({"lost_events": loss, "node_name": "n1", "time": now()}));
    let mut flow = live.feed.flow(&live.flow("db:22"));
    flow["traffic_direction"] = json!("EGRESS");
    live.feed.send(&flow);
    flows.expect("22/TCP  WOULD-DENY");
    flows.expect("WorkloadNetworkPolicy deployment-web-egress");
    flows.expect("7 flows were lost on node n1");
    let text = flows.stop(Signal::TERM);
    assert!(text.contains("6379/TCP") && !text.contains("5432/TCP"), "{text}");
    assert!(groups.stop(Signal::INT).contains("live/deployment/cache"));
    plugin.start("flows -f --verdict would-deny --first 1").ends(0, &["22/TCP"]);
    plugin.start("flows -f --until 1h").ends(0, &["no recent flow"]);
    plugin.start(&format!("flows -f {RECORDING}")).ends(2, &["--input-file"]);
    live.kubectl.wait("the loss is counted", |_| plugin.output("status").contains("lost        7"));
    plugin.start("status --exit-code").ends(1, &["lost by the sources: 7"]);
}

fn ends_when_the_pipe_is_closed(plugin: &Plugin<'_>, live: &Namespace<'_>) {
    let mut child = plugin.command("flows -f -o json").stdout(Stdio::piped()).spawn().unwrap();
    child.stdout.take().unwrap().read_exact(&mut [0]).unwrap();
    let ended = wait_for(TIMEOUT, "the command ends", || {
        live.connect("db:5432");
        Ok(child.try_wait()?)
    });
    child.kill().unwrap();
    assert!(child.wait().unwrap().success(), "{ended:?}");
}

fn matches_the_recording(plugin: &Plugin<'_>, live: &Namespace<'_>) {
    for line in fs::read_to_string(repository().join(RECORDING)).unwrap().lines() {
        live.feed.send_line(&serde_json::from_str(line).unwrap());
    }
    live.connect("last:1");
    plugin.output("flows -f --first 1 live/deploy/last");
    let data =
        |words: &str| String::from_utf8(plugin.command(words).output().unwrap().stdout).unwrap();
    for flags in [
        "--raw -o wide",
        "--group",
        "--not --peer host",
        "deploy/web --last 3",
        "--match db- --not --match web-x --first 2",
    ] {
        let recorded = data(&format!("flows -n shop {flags} --input-file {RECORDING}"));
        assert_ne!(recorded, "", "{flags}");
        assert_eq!(data(&format!("flows -n shop {flags}")), recorded, "{flags}");
    }
    let saved = tempfile::NamedTempFile::new().unwrap();
    fs::write(&saved, data("flows -n shop -o json")).unwrap();
    for verb in ["learn -o name", "flows --group"] {
        let result = |file: &str| data(&format!("{verb} -n shop --input-file {file}"));
        assert_eq!(result(saved.path().to_str().unwrap()), result(RECORDING));
    }
}

fn explains_the_lease(plugin: &Plugin<'_>) {
    let kubectl = Kubectl::new(plugin.client, "netenf");
    plugin.start("status --exit-code").ends(1, &["scaled to 0", "-n netenf"]);
    let lease = |time: &str| {
        let details = json!({"pod": "two", "version": "99.0.0"}).to_string();
        json!({
            "apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
            "metadata": {"name": "netenf-controller", "annotations": {netenf_api::leader::ANNOTATION: details}},
            "spec": {"holderIdentity": "two", "leaseDurationSeconds": 15, "renewTime": format!("{time}-01-01T00:00:00.000000Z")},
        })
    };
    kubectl.apply(&lease("2001"));
    plugin.start("flows").ends(3, &["the Lease expired", "pod two"]);
    Kubectl::new(plugin.client, "shop").apply(&lease("2999"));
    plugin.start("version --agent").ends(0, &["shop/two", "upgrade the older one"]);
    kubectl.apply(&lease("2999"));
    plugin.start("flows").ends(3, &["namespaces netenf and shop"]);
    plugin.start("flows --agent-namespace shop").ends(3, &["shop/two serves no gRPC"]);
    kubectl.run("delete crd workloadnetworkpolicyproposals.networkenforcer.kubewarden.io");
    kubectl.wait("the kind is gone", |it| it.try_run("get wnpp").is_err());
    plugin.start("status").ends(3, &["CRDs of netenf are not installed"]);
}
