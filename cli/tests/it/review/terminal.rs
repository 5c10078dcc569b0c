//! The review of a folder in a real terminal.

use std::path::Path;

use netenf_testkit::tmux::Tmux;

use crate::environment::{Environment, NOW};

/// Starts a terminal that has the folder of `environment`.
pub(super) fn terminal(environment: &Environment, width: u16, height: u16) -> Option<Tmux> {
    let tmux = Tmux::start(width, height)?;
    tmux.install(Path::new(env!("CARGO_BIN_EXE_kubectl-netenf")));
    std::os::unix::fs::symlink(environment.path("policies"), tmux.home().join("policies")).unwrap();
    Some(tmux)
}

pub(super) fn review(tmux: &Tmux, variables: &str) {
    tmux.run(&format!(
        "USER=jane NETENF_TEST_NOW={NOW} {variables} netenf review --dir policies -n shop"
    ));
    tmux.await_text("OPEN-PODS");
    tmux.await_text("user: jane");
    tmux.press_until("1", "WORKLOAD");
}

#[test]
#[ignore = "needs tmux; `make test-all` runs it"]
fn every_exit_restores_the_terminal_and_keeps_the_decisions() {
    let environment = Environment::with_proposals();
    let Some(tmux) = terminal(&environment, 80, 24) else { return };
    let before = environment.files("policies");
    review(&tmux, "");
    tmux.press_until("Enter b %", "mouse on");
    tmux.terminate();
    tmux.await_exit(0);
    for keys in ["w C-c", "q y", "q D"] {
        tmux.await_text("1 decision kept for the next review");
        review(&tmux, "");
        tmux.await_text("1 pending");
        tmux.press(keys);
        tmux.await_exit(0);
    }
    review(&tmux, "");
    assert!(!tmux.screen().contains("pending"));
    assert_eq!(environment.files("policies"), before);
}

#[test]
#[ignore = "needs tmux; `make test-all` runs it"]
fn blocking_all_connections_keeps_dns() {
    let environment = Environment::with_proposals();
    environment.run_ok("promote namespace/shop --scope workload --dir policies");
    let Some(tmux) = terminal(&environment, 150, 45) else { return };
    tmux.run(&format!("NETENF_TEST_NOW={NOW} netenf review namespace/shop --dir policies"));
    tmux.await_text("53/UDP");
    tmux.press_until("* b", "Confirm");
    tmux.press_until("y", "Block: done");

    let check = |server: &str| {
        let words = format!(
            "check --from deploy/web --to {server} -n shop --assume-protect --dir policies"
        );
        environment.run(&words).code
    };
    assert_eq!(check("deploy/api:8080"), 1);
    assert_eq!(check("kube-system/deploy/coredns:53/UDP"), 0);
}

#[test]
#[ignore = "needs tmux; `make test-all` runs it"]
fn works_with_the_shell_the_pager_and_the_clipboard() {
    let environment = Environment::with_proposals();
    let Some(tmux) = terminal(&environment, 80, 24) else { return };
    review(&tmux, "NO_COLOR=1 EDITOR=false PAGER='f() { grep ^kind $1; read _; }; f'");
    assert!(!tmux.control("capture-pane -p -e").contains("[38;5;"));
    tmux.press("C-z");
    tmux.await_exit(148);
    tmux.run("fg");
    tmux.await_text("WORKLOAD");
    tmux.press_until("o", "kind: WorkloadNetworkPolicyProposal");
    tmux.press_until("Enter", "WORKLOAD");
    tmux.press_until("O", "cannot run false");
    tmux.press_until("Enter y", "copied to the clipboard");
    assert!(tmux.control("show-buffer").contains("podSelector:"));
    tmux.control("resize-window -x 20 -y 5");
    tmux.await_text("terminal too small");
    tmux.control("resize-window -x 200 -y 60");
    tmux.await_text("Promoting allows:");
}

#[test]
#[ignore = "needs tmux; `make test-all` runs it"]
fn does_not_promote_rules_that_the_user_has_not_seen() {
    let environment = Environment::with_proposals();
    let Some(tmux) = terminal(&environment, 80, 24) else { return };
    review(&tmux, "");
    tmux.enter("/web dir:egress");
    tmux.press_until("p m", "Confirm");
    environment.run_ok("learn --input-file later.jsonl --cluster-state state.yaml --dir policies");
    tmux.press_until("y", "Promote to monitor failed");
    tmux.press_until("Enter", "cache");
    assert!(!environment.run_ok("get -n shop --dir policies").contains("monitor"));
}
