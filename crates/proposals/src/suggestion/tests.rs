use rstest::rstest;

use super::Namespaces::{self, All, One};
use super::Subcommand::{Allow, Diff, Get, Install, Promote};
use super::*;

#[rstest]
#[case::both(One("shop".into()), advice![Get, " lists them"], "K get -n shop --dir 'a b' lists them")]
#[case::its_own(One("shop".into()), advice![Allow.with(["u1"]).in_namespace("db")], "K allow u1 -n db --dir 'a b'")]
#[case::no_change_everywhere(All, advice![Diff, ", ", Promote], "K diff -A --dir 'a b', K promote --dir 'a b'")]
#[case::no_store(All, advice![Install.with(["--enforce"])], "K install --enforce")]
#[case::name_stays_text(All, advice![Allow.with(["$(id) -n"])], "K allow '$(id) -n' --dir 'a b'")]
#[case::text_stays_text(All, advice!["the reason is kubectl netenf get"], "the reason is K get")]
fn a_suggested_command_gets_the_flags_that_it_lacks(
    #[case] namespaces: Namespaces,
    #[case] advice: Advice,
    #[case] expected: &str,
) {
    let place = Place {
        namespaces: Some(namespaces),
        store: vec!["--dir".into(), "a b".into()],
        manifests: None,
    };
    assert_eq!(advice.text(&place), expected.replace('K', "kubectl netenf"));
}
