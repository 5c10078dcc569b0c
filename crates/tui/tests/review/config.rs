use netenf_tui::{Action, Config};
use rstest::rstest;

use crate::driver::Driver;

#[rstest]
#[case("keys.save = ['W']", r#""save" with the keys ["W"] is not an action"#)]
#[case("keys.toggle = ['t']", r#""toggle" with the keys ["t"] is not an action"#)]
#[case("keys.promote = ['*']", r#""*" is the key of both promote and "#)]
#[case("keys.write = ['hyper-w']", r#""hyper-w" of write is not a key"#)]
#[case("keys.write = ['p']", r#""p" is the key of both write and promote"#)]
#[case("keys.write = ['ctrl-c']", "both write and quit")]
#[case("keys.quit = []", "quit needs a key")]
#[case("readonly = true", "unknown field `readonly`")]
#[case("production = '('", "line 1")]
fn refuses_a_mistake(#[case] text: &str, #[case] expected: &str) {
    let error = text.parse::<Config>().unwrap_err().to_string();
    assert!(error.contains(expected), "{error}");
}

#[test]
fn the_default_keys_are_valid() {
    let line = |action: &Action| format!("keys.{} = {:?}\n", action.name(), action.default_keys());
    Action::ALL.iter().map(line).collect::<String>().parse::<Config>().unwrap();
}

#[test]
fn keys_can_be_swapped() {
    let mut review = Driver::with_config("[keys]\nwrite = ['p']\npromote = ['w']");
    review.shows("w promote").press("w").shows("[ Promote ]");
}

#[test]
fn production_has_a_label_and_another_frame() {
    Driver::with_config("production = '^prod'").hides("PROD").hides("╔");
    Driver::with_config("production = 'ing$'").shows("PROD").shows("╔");
}
