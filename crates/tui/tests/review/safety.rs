use netenf_analysis::preflight::CheckName;
use netenf_proposals::fixture;
use netenf_tui::{Action, Message, Outcome, Status, StoreEvent, screenshot};
use ratatui::crossterm::event::{Event, KeyCode};
use rstest::rstest;

use crate::driver::{Driver, outcome, proposal};

const NOTHING: [&str; 0] = [];

#[rstest]
fn no_key_changes_the_store_even_if_held(#[values("", "enter j b", "2", "3")] start: &str) {
    for key in Action::ALL.iter().map(|action| action.default_keys()[0]) {
        let mut review = Driver::new();
        review.press(start);
        for key in [key, key, key, "enter", "enter"] {
            if review.press(key).last_dry_run().is_some() {
                review.checked(&[]);
            }
        }
        assert_eq!(review.started(), NOTHING, "{key}");
    }
}

#[rstest]
#[case("y", 1)]
#[case("tab enter", 1)]
#[case("left enter", 1)]
#[case("right right enter", 0)]
#[case("enter", 0)]
#[case("n", 0)]
#[case("esc", 0)]
fn cancel_is_the_default_button(#[case] keys: &str, #[case] changes: usize) {
    assert_eq!(
        Driver::new().press("p m").checked(&[]).press(keys).hides("Confirm").started().len(),
        changes
    );
}

#[rstest]
#[case("p m", "promote wnpp/deployment-api-egress -n shop")]
#[case("* /cart enter p m", "promote wnpp/deployment-cart-egress -n shop")]
#[case("2 x", "demote wnp/deployment-web-egress --to=proposal -n shop")]
#[case("3 v j A ok enter", "ack c01b8be4b c7e1eb683 --reason=ok -n shop")]
#[case("3 b", "ack c01b8be4b --reason=unwanted -n shop")]
#[case("3 a", "allow c01b8be4b -n shop")]
fn runs_the_command_that_it_shows(#[case] keys: &str, #[case] command: &str) {
    let mut review = Driver::new();
    review.press(keys).checked(&[]).shows(&format!("$ kubectl netenf {command} --context staging"));
    assert_eq!(review.press("y").started(), [command]);
}

#[test]
fn protecting_needs_the_failed_checks_and_the_name() {
    let mut review = Driver::new();
    review
        .press("p p")
        .checked(&[CheckName::Uncovered, CheckName::Window])
        .press("all enter")
        .shows("not a failed check");
    review.press("ctrl-u window,uncovered enter").checked(&[]);
    assert_eq!(review.press("y enter").shows("does not match").started(), NOTHING);
    let flags = "--accept=window --deny-uncovered=c84854e53,cb46efd16 -n shop";
    let expected = format!("promote --protect wnpp/deployment-api-egress {flags}");
    assert_eq!(review.press("backspace api enter").started(), [expected]);
}

#[test]
fn a_check_without_a_flag_cannot_be_accepted() {
    let mut review = Driver::new();
    review.press("p p").checked(&[CheckName::Namespaces]);
    let checked = review.last_dry_run();
    review.press("namespaces enter").shows("the check namespaces cannot be accepted");
    assert_eq!(review.last_dry_run(), checked);
}

#[test]
fn protecting_several_needs_their_number() {
    let mut review = Driver::new();
    review.press("space j space").shows("2 marked").press("p p").checked(&[]);
    assert_eq!(review.press("protect space 2 enter").started().len(), 1);
}

#[test]
fn pending_decisions_and_running_changes_come_first() {
    let mut review = Driver::new();
    review.press("enter j b p").shows("has pending decisions; press w first");
    review.press("w y esc b").shows("wait until the running change");
}

#[test]
fn a_cancelled_dry_run_opens_no_dialog() {
    assert_eq!(Driver::new().press("p m esc").checked(&[]).press("y").started(), NOTHING);
}

#[test]
fn nothing_is_confirmed_by_a_paste_or_unseen() {
    let mut review = Driver::new();
    review.press("p m").checked(&[]).event(Event::Paste("y\n".to_owned()));
    assert_eq!(review.event(Event::Resize(20, 5)).press("y").started(), NOTHING);
}

#[rstest]
fn a_key_that_was_typed_ahead_confirms_nothing(
    #[values("enter j b w", "p m", "2 x", "3 a")] keys: &str,
) {
    let mut review = Driver::new();
    if review.press(keys).last_dry_run().is_some() {
        review.checked(&[]);
    }
    review.event(Event::Key(KeyCode::Char('y').into())).shows("press it again");
    assert_eq!(review.started(), NOTHING);
    assert_eq!(review.press("y").started().len(), 1);
}

#[test]
fn a_stored_promotion_without_an_answer_can_be_undone() {
    let mut review = Driver::new();
    let stored = Outcome { status: Status::Stored, ..outcome(false, "no agent is running") };
    review.press("2 p p").checked(&[]).press("web enter").send(Message::Finished(stored));
    review.shows("stored, with a problem").shows("no agent is running").hides("failed");
    review.press("enter z").shows("demote wnp/deployment-web-egress --to=monitor");
}

#[test]
fn a_refused_promotion_leads_to_the_diff() {
    let mut review = Driver::new();
    review.press("p m").checked(&[]).press("y").finished(false).shows("Promote to monitor failed");
    review.press("enter").shows("[ diff of shop/deployment-api-egress ]");
}

#[test]
fn undo_offers_to_demote_after_a_promotion() {
    let mut review = Driver::new();
    review.press("2 p p").checked(&[]).press("web enter").finished(true).change(fixture::policy());
    review.press("z").checked(&[]).shows("demote wnp/deployment-web-egress --to=monitor");
    assert_eq!(review.started().len(), 1);
}

#[test]
fn read_only_mode_has_no_changing_keys() {
    let mut reviews = [Driver::with_config("readOnly = true"), Driver::new(), Driver::new()];
    reviews[1].press("r r");
    reviews[2].store(StoreEvent::Forbidden);
    for mut review in reviews {
        review.shows("read-only").hides("p promote").press("?").hides("Promote to").press("esc");
        assert_eq!(review.press("p m enter j b a w 2 x 3 a").effects, []);
    }
}

#[test]
fn escapes_control_characters_and_measures_wide_ones() {
    let mut review = Driver::new();
    review.change(proposal("a\u{1b}[2J\u{202e}")).change(proposal("日本e\u{301}"));
    review.shows(r"a\u{1b}[2J\u{202e}");
    let screen = screenshot(&review.model);
    let mut rows = screen.lines().filter(|line| line.starts_with('│'));
    assert!(rows.all(|row| ratatui::text::Span::raw(row).width() == 200), "{screen}");
}
