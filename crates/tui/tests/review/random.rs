//! Random keys, sizes and news never cause a panic, and read-only mode never a change.

use netenf_tui::{Action, Effect, StoreEvent, Verdict, screenshot};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use ratatui::crossterm::event::{Event, MouseButton, MouseEventKind};

use crate::driver::{Driver, objects};

const TEXTS: [&str; 9] =
    ["enter", "space", "esc", "y", "m", "1-999 enter", "api enter", "日(\u{7}", "backspace"];

fn step(review: &mut Driver, kind: u8, x: u16, y: u16) {
    let pick = usize::from(x);
    let action = Action::ALL[pick % Action::ALL.len()];
    match kind {
        0 => review.event(Event::Resize(x, y)),
        1 => review.mouse(MouseEventKind::Down(MouseButton::Left), x, y),
        2 => review.mouse(MouseEventKind::ScrollDown, x, y),
        3 => review.store(StoreEvent::Deleted(objects()[pick % 4].key())),
        4 => review.store(StoreEvent::Failed("lost\n\u{1b}".into(), None)),
        5 | 6 => review.list().wait(1).flow(x, Verdict::Denied),
        7..10 if review.last_dry_run().is_some() => review.checked(&[]).finished(y > 9),
        7..22 => review.press(TEXTS[pick % TEXTS.len()]),
        _ if action == Action::ReadOnly => review,
        _ => review.press(action.default_keys()[0]),
    };
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 16, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default()
    })]

    #[test]
    fn survives_random_input(
        is_read_only in prop::bool::weighted(0.25),
        steps in prop::collection::vec((0..50_u8, 0..200_u16, 0..40_u16), 200..300),
    ) {
        let mut review = Driver::with_config(&format!("mouse = true\nreadOnly = {is_read_only}"));
        for (kind, x, y) in steps {
            step(&mut review, kind, x, y);
            prop_assert!(!screenshot(&review.model).contains(|it: char| it.is_control() && it != '\n'));
        }
        let is_change = |effect: &Effect| matches!(effect, Effect::Start(_) | Effect::Save(_));
        prop_assert!(!is_read_only || !review.effects.iter().any(is_change));
        prop_assert_eq!(review.press("ctrl-c").effects.last(), Some(&Effect::Quit));
    }
}
