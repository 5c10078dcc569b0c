//! Changes that the agent cannot receive, since etcd was compacted.

use std::time::Duration;

use netenf_testkit::control_plane::Options;
use netenf_testkit::control_plane::proxy::Proxy;
use netenf_testkit::deadline::wait_for;

use super::{Action, promoted};
use crate::agent::{Agent, account};
use crate::kubectl::Kubectl;
use crate::new_plane;
use crate::objects::{policy, proposal};

/// After a slow restart of the API server, the watches of the agent and of the garbage collector
/// pause for up to a minute before each retry.
const RECOVERY_TIMEOUT: Duration = Duration::from_mins(3);

/// How often the agent listed the policies.
fn lists(agent: &Agent) -> Option<u64> {
    agent.metric(
        "watch_lists_total{resource=\"workloadnetworkpolicies.networkenforcer.kubewarden.io\"}",
    )
}

/// etcd is compacted while the agent is disconnected, so that no watch can be resumed.
#[test]
fn handles_changes_that_no_watch_reported() {
    let mut plane = new_plane(Options::default());
    let proxy = Proxy::start(&plane).unwrap();
    let agent = Agent::start_with(&proxy.client(&account(&plane)).unwrap(), "one", &[]);
    let name = |name: &str| format!("deployment-{name}-egress");
    let shop = Kubectl::in_new_namespace(plane.admin(), "shop");
    for kept in ["drifted", "deleted", "edited"] {
        shop.apply(&policy(&name(kept), "protect"));
    }
    shop.apply(&proposal(&name("labelled")));
    shop.wait("all native policies exist", |it| {
        it.run("get networkpolicies -o name").lines().count() == 3
    });
    shop.wait("the agent is idle", |_| agent.is_idle());
    assert_eq!(lists(&agent), Some(1));

    proxy.decide(|_, _| Action::Cut);
    shop.run("delete networkpolicy/deployment-drifted-egress");
    shop.run("delete wnp/deployment-deleted-egress");
    shop.patch("wnp/deployment-edited-egress", &serde_json::json!({"spec": {"mode": "monitor"}}));
    shop.run("label wnpp/deployment-labelled-egress networkenforcer.kubewarden.io/promote=protect");
    shop.apply(&promoted(&name("created")));
    plane.forget_history().unwrap();
    proxy.decide(|_, _| Action::Pass);

    let shop = Kubectl::new(plane.admin(), "shop");
    let natives = "networkpolicy.networking.k8s.io/deployment-drifted-egress\n\
                   networkpolicy.networking.k8s.io/deployment-labelled-egress\n";
    let is_handled = || {
        shop.run("get networkpolicies -o name") == natives
            && shop.get(&format!("wnp/{}", name("created"))).is_some()
            && shop.run("get wnpp -o name").is_empty()
    };
    let condition = "the agent has handled all changes";
    wait_for(RECOVERY_TIMEOUT, condition, || Ok(is_handled().then_some(()))).unwrap();
    shop.wait("the agent is ready again", |_| agent.is_ready());
    assert_eq!(lists(&agent), Some(2));
}
