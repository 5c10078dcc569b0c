//! The screens and keys in the manual are the real ones. `make generate` writes them.

use std::time::Duration;

use netenf_testkit::deadline::wait_for;
use netenf_testkit::tmux::Tmux;
use netenf_tui::Action;

use super::guide::start;
use super::svg;
use super::terminal::terminal;
use crate::environment::{Environment, repository};

const FENCE: &str = "```text\n";

const LEARN: &str = "learn --input-file flows.jsonl --cluster-state state.yaml --dir policies";

/// The last hint of the footer below a namespace's connections, and below a dialog.
const TABLE_FOOTER: &str = "esc back";
const DIALOG_FOOTER: &str = "up/down scroll";

#[test]
#[ignore = "needs tmux; `make test-all` runs it"]
fn the_guide_shows_a_real_run() {
    let environment = Environment::of_demo();
    environment.run_ok(LEARN);
    let Some(tmux) = terminal(&environment, 80, 17) else { return };
    start(&tmux, &environment, "");
    let commands = format!("kubectl netenf {LEARN}\nkubectl netenf review --dir policies\n");
    let namespaces = await_all(&tmux, &["proposals (", "> shop", "/ filter"]);

    tmux.press_until("Enter", "> undecided");
    tmux.press_until("p", "Confirm (y)");
    tmux.press_until("y", "Monitor the namespace: done");
    tmux.press("g");
    let connections =
        await_all(&tmux, &["shop: ready", "proposals (6)", "policies (1)", TABLE_FOOTER]);

    tmux.press("a");
    let allow = await_all(&tmux, &["Confirm (y)", DIALOG_FOOTER]);
    tmux.press_until("y", "0 undecided");

    tmux.press("p");
    let protect = await_all(&tmux, &["Confirm (y)", DIALOG_FOOTER]);
    tmux.press_until("y", "shop: protected, 0 undecided, 0 open pods");
    check_blocks("docs/guides/review.md", &[commands, namespaces, connections, allow, protect]);
}

#[test]
fn the_reference_lists_the_real_keys() {
    let line = |action: &Action| {
        let keys = action.default_keys().join(" ");
        format!("{keys:<18}{:<19}{}\n", action.name(), action.description())
    };
    check_blocks("docs/reference/review.md", &[Action::ALL.iter().map(line).collect()]);
}

#[test]
#[ignore = "needs tmux; `make test-all` runs it"]
fn the_picture_shows_a_real_screen() {
    let environment = Environment::with_proposals();
    environment.run_ok("promote namespace/shop --dir policies");
    let Some(tmux) = terminal(&environment, 110, 17) else { return };
    start(&tmux, &environment, "namespace/shop");
    let screen = await_all(&tmux, &["policies (", "shop: ready", "> undecided", TABLE_FOOTER]);
    assert!(!screen.contains('…'), "{screen}");
    check_file("docs/demo/review.svg", &svg::picture(&tmux.control("capture-pane -p -e")));
}

/// The screen, once it has all of these texts.
fn await_all(tmux: &Tmux, texts: &[&str]) -> String {
    let has_all = |screen: &String| texts.iter().all(|text| screen.contains(text));
    let found = wait_for(Duration::from_mins(1), "the screen is drawn", || {
        Ok(Some(tmux.screen()).filter(has_all))
    });
    assert!(found.is_ok(), "{texts:?} are not on the screen:\n{}", tmux.screen());
    found.unwrap()
}

/// Compares the text blocks of a page with `blocks`.
fn check_blocks(file: &str, blocks: &[String]) {
    let page = std::fs::read_to_string(repository().join(file)).unwrap();
    assert_eq!(page.matches(FENCE).count(), blocks.len());
    let mut parts = page.split(FENCE);
    let mut expected = parts.next().unwrap().to_owned();
    for (part, block) in parts.zip(blocks) {
        expected += &format!("{FENCE}{block}{}", &part[part.find("```").unwrap()..]);
    }
    check_file(file, &expected);
}

fn check_file(file: &str, expected: &str) {
    let path = repository().join(file);
    if std::env::var_os("UPDATE_EXPECTED").is_some() {
        return std::fs::write(path, expected).unwrap();
    }
    let is_current = std::fs::read_to_string(path).unwrap() == expected;
    assert!(is_current, "{file} is not current: run `make generate` to write:\n{expected}");
}
