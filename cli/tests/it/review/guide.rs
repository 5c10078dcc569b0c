//! Follows `docs/guides/review.md` in a real terminal, and checks its screenshots and keys.

use netenf_tui::Action;

use super::terminal::{review, terminal};
use crate::environment::{Environment, repository};

const FENCE: &str = "```text\n";

#[test]
#[ignore = "needs tmux; `make test-all` runs it"]
fn the_guide_shows_the_real_screens() {
    let environment = Environment::with_proposals();
    let Some(tmux) = terminal(&environment, 120, 22) else { return };
    // The footer is drawn last, so each screenshot waits for it too.
    let screenshot = |keys, text, footer| {
        tmux.press_until(keys, text);
        tmux.await_text(footer)
    };
    review(&tmux, &format!("env -C '{}'", environment.path(".").display()));
    tmux.press_until("G k k Enter G u d typo Enter", "Confirm");
    tmux.press_until("y", "Acknowledge: done");
    tmux.await_text("denied");
    let allow = screenshot("k u a", "Confirm", "up/down scroll");
    tmux.press_until("y", "Allow: done");
    tmux.await_text("+ to external/api.example.com");
    let rules = screenshot("G k Space", "Writing changes", "1 pending");
    tmux.press_until("Space", "Promoting allows");
    tmux.press_until("p m", "Confirm");
    tmux.press_until("y", "Promote to monitor: done");
    environment.run_ok("learn --input-file later.jsonl --cluster-state state.yaml --dir policies");
    tmux.press_until("3", "no rule");
    let preflight = screenshot("2 p p", "checks to accept", "up/down scroll");
    tmux.enter("traffic");
    tmux.await_text("Type \"web\" to confirm");
    tmux.press_until("web Enter", "egress  protect");
    tmux.await_text("Promote to protect: done");
    tmux.press_until("z", "Confirm");
    tmux.press_until("y", "egress  monitor");
    tmux.await_text("Demote: done");
    tmux.press_until("3 u", "! widens");
    tmux.press_until("n A migration Enter", "deployment-web-egress keeps cf3be91c9 blocked");
    tmux.press_until("y", "Acknowledge: done");
    let violations = environment.run_ok("violations --acknowledged -o json --dir policies");
    assert!(violations.contains("migration"), "{violations}");
    check_page(&[rules, allow, preflight, keys()]);
}

fn keys() -> String {
    let line = |action: &Action| {
        format!(
            "{:<18}{:<15}{}\n",
            action.default_keys().join(" "),
            action.name(),
            action.description()
        )
    };
    Action::ALL.iter().map(line).collect()
}

/// Compares the text blocks of the page with `blocks`.
fn check_page(blocks: &[String]) {
    let path = repository().join("docs/guides/review.md");
    let page = std::fs::read_to_string(&path).unwrap();
    assert_eq!(page.matches(FENCE).count(), blocks.len());
    let mut parts = page.split(FENCE);
    let mut expected = parts.next().unwrap().to_owned();
    for (part, block) in parts.zip(blocks) {
        expected += &format!("{FENCE}{block}{}", &part[part.find("```").unwrap()..]);
    }
    if std::env::var_os("UPDATE_EXPECTED").is_some() {
        return std::fs::write(path, expected).unwrap();
    }
    assert!(
        page == expected,
        "run this test with UPDATE_EXPECTED=1 to write:\n{}",
        blocks.join("\n")
    );
}
