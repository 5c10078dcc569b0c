use clap::{Args as _, FromArgMatches as _};

use super::*;

/// The review promotes with the default request, and shows the command without flags for it.
#[test]
fn the_flags_have_the_defaults_of_the_request() {
    let matches = Args::augment_args(clap::Command::new("promote")).get_matches_from(["promote"]);
    assert_eq!(Args::from_arg_matches(&matches).unwrap().request(), PromoteRequest::default());
}
