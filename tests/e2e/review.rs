//! The whole loop in the review, in a real terminal.

use netenf_testkit::cluster::Cluster;
use netenf_testkit::tmux::Tmux;

use crate::namespace::{Namespace, POLICY, client};
use crate::release::Release;
use crate::{await_equal, summary, wait};

#[test]
fn a_refused_rule_becomes_a_violation_and_is_acknowledged() {
    let Some(_release) = Release::shared() else { return };
    let Some(tmux) = Tmux::with_plugin(Cluster::shared().admin(), 160, 50) else { return };
    let shop = Namespace::create("review");
    shop.add_server("Deployment", "db", "node-1");
    shop.add("Deployment", "web", client("node-2", "db 8080"));
    tmux.run("netenf review -n review --filter dir:ingress");
    tmux.await_text("observed");
    shop.await_workloads();
    assert!(shop.connects("web", "db:8081"));
    // Both rules must be in the spec before a key refuses them.
    wait("the rule is shown as new", || {
        tmux.screen().lines().any(|row| row.contains(" new ") && row.contains("8081/TCP  1"))
    });
    tmux.await_text("new since you opened");

    // Refuse both rules, and accept the first one again.
    tmux.press_until("Enter a", "2 pending");
    tmux.press_until("Space w", "Write (y)");
    tmux.press_until("y", "Write decisions: done");
    let expected = [format!("{POLICY} (app=db): review/app=web TCP/8080")];
    await_equal(|| summary::proposal(&shop.get(&format!("wnpp/{POLICY}"))), &expected);
    tmux.press_until("p m", "Confirm");
    tmux.press_until("y", "Promote to monitor: done");

    // The traffic of other tests may have replaced earlier flows in the agent's buffer.
    assert!(shop.connects("web", "db:8080"));
    tmux.press_until("4", "ALLOWED");
    tmux.press_until("/port:8082 Enter", "Nothing matches");
    assert!(shop.connects("web", "db:8081") && shop.connects("web", "db:8082"));
    tmux.await_text("WOULD-DENY");
    tmux.press_until("3", "violations (2)");
    tmux.press_until("a A unwanted Enter", "Confirm");
    tmux.press_until("y", "Acknowledge: done");
    tmux.await_text("No violations");
    assert_eq!(shop.status()["acknowledgedViolations"][0]["reason"], "unwanted");
    tmux.press("q");
    tmux.await_exit(0);
}
