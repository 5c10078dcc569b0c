use rstest::rstest;

use super::*;

#[rstest]
#[case::both(" -n shop", "K get lists them", "K get -n shop --dir d lists them")]
#[case::its_own(" -n shop", "K allow u1 -n db --dir d", "K allow u1 -n db --dir d")]
#[case::two(
    " -n shop",
    "get K get -A; K confirm",
    "get K get --dir d -A; K confirm -n shop --dir d"
)]
#[case::no_change_everywhere(" -A", "K diff, K promote", "K diff -A --dir d, K promote --dir d")]
#[case::no_store(" -n shop", "K install --enforce", "K install --enforce")]
fn a_suggested_command_gets_the_flags_that_it_lacks(
    #[case] namespace: &str,
    #[case] text: &str,
    #[case] expected: &str,
) {
    let place = Place { namespace: namespace.to_owned(), store: " --dir d".to_owned() };
    assert_eq!(place.complete(&text.replace("K ", PROGRAM)), expected.replace("K ", PROGRAM));
}
