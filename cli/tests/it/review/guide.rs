//! Takes the steps that the manual describes in a real terminal.

use netenf_testkit::tmux::Tmux;

use super::terminal::{review, terminal};
use crate::environment::{Environment, NOW};

#[test]
#[ignore = "needs tmux; `make test-all` runs it"]
fn a_namespace_goes_from_monitored_to_protected_as_by_its_commands() {
    let [reviewed, typed] = [(); 2].map(|()| Environment::new());
    for environment in [&reviewed, &typed] {
        environment.run_ok("learn --input-file flows.jsonl --cluster-state state.yaml --enforcer cilium --dir policies");
        environment.run_ok("promote namespace/shop --scope workload --dir policies");
    }
    let Some(tmux) = terminal(&reviewed, 80, 24) else { return };
    start(&tmux, &reviewed, "namespace/shop");
    let change = |key, text| {
        let screen = tmux.press_until(key, "Confirm (y)");
        let text_only = screen.replace('│', " ").split_whitespace().collect::<Vec<_>>().join(" ");
        let (_, command) = text_only.split_once("$ kubectl netenf ").expect(&screen);
        let (arguments, _) = command.split_once(" --dir policies").expect(&screen);
        typed.run_ok(&format!("{arguments} --dir policies"));
        tmux.press_until("y", text);
    };
    tmux.await_text("shop: ready, 3 undecided");
    tmux.press_until("p", "Decide on 3 connections first");
    tmux.press_until("n g", "> undecided");
    change("a", "2 undecided");
    change("z", "3 undecided");
    tmux.press_until("g", "> undecided");
    change("a", "2 undecided");
    change("a", "1 undecided");
    change("b", "0 undecided");
    tmux.enter("/web port:8080");
    change("b", "> blocked");
    change("p", "shop: protected, 0 undecided, 0 open pods");
    change("a", "> allowed");
    change("z", "Undo the allow: done");
    change("X", "shop: suspended");
    change("p", "shop: protected");
    let [reviewed, typed] = [reviewed, typed]
        .map(|environment| environment.run_ok("export --form native --dir policies"));
    assert_eq!(reviewed, typed);
}

#[test]
#[ignore = "needs tmux; `make test-all` runs it"]
fn single_objects_are_decided_promoted_and_demoted() {
    let environment = Environment::with_proposals();
    let Some(tmux) = terminal(&environment, 120, 22) else { return };
    review(&tmux, &format!("env -C '{}'", environment.path(".").display()));
    tmux.press_until("G k k Enter G A typo Enter", "Confirm");
    tmux.press_until("y", "Acknowledge: done");
    tmux.await_text("denied");
    tmux.press_until("k a a", "Confirm");
    tmux.press_until("y", "Allow: done");
    tmux.await_text("+ to external/api.example.com");
    tmux.press_until("G k b", "Writing changes");
    tmux.press_until("a", "Promoting allows");
    tmux.press_until("p m", "Confirm");
    tmux.press_until("y", "Promote to monitor: done");
    environment.run_ok("learn --input-file later.jsonl --cluster-state state.yaml --dir policies");
    tmux.press_until("3", "no rule");
    tmux.press_until("2 p p", "not promoted: 1 undecided connection");
    assert!(!tmux.screen().contains("checks to accept"), "{}", tmux.screen());
    tmux.press("Escape");
    tmux.press_until("3 a", "! widens");
    tmux.press_until("n A migration Enter", "deployment-web-egress keeps cf3be91c9 blocked");
    tmux.press_until("y", "Acknowledge: done");
    tmux.press_until("2 p p", "checks to accept");
    tmux.enter("unknown");
    tmux.await_text("Type \"web\" to confirm");
    tmux.press_until("web Enter", "egress  protect");
    tmux.await_text("Promote to protect: done");
    tmux.press_until("z", "Confirm");
    tmux.press_until("y", "egress  monitor");
    tmux.await_text("Demote: done");
    let violations = environment.run_ok("violations --acknowledged -o json --dir policies");
    assert!(violations.contains("migration"), "{violations}");
}

/// Starts the review where the folder's objects are.
pub(super) fn start(tmux: &Tmux, environment: &Environment, arguments: &str) {
    let folder = environment.path(".");
    tmux.run(&format!(
        "USER=jane NETENF_TEST_NOW={NOW} env -C '{}' netenf review --dir policies {arguments}",
        folder.display()
    ));
    tmux.await_text("user: jane");
}
