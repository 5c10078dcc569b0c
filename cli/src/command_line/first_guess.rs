//! Replaces clap's errors about what people try first with the command that does it.

use clap::error::{ContextKind, ContextValue, ErrorKind};

use crate::program_name::ProgramName;

/// Words that are no verbs here, and the hints for them.
const GUESSED_VERBS: [(&[&str], &[&str]); 6] = [
    (
        &["generate", "gen", "create", "suggest", "recommend"],
        &[
            "for policies from manifests, run kubectl netenf derive -f DIR",
            "for policies from traffic, run kubectl netenf learn",
        ],
    ),
    (
        &["why", "can-i", "test"],
        &[
            "to see why a connection is blocked, run kubectl netenf check --from CLIENT --to SERVER",
            "to list what is blocked, run kubectl netenf violations",
        ],
    ),
    (
        &["undo", "revert"],
        &[
            "to undo the last change of a policy, run kubectl netenf rollback POLICY",
            "to stop blocking in a namespace, run kubectl netenf demote namespace/NAME --suspend",
        ],
    ),
    (&["monitor"], &["to monitor a namespace, run kubectl netenf promote namespace/NAME"]),
    (
        &["protect", "enforce"],
        &["to protect a namespace, run kubectl netenf promote namespace/NAME --protect"],
    ),
    (&["graph", "draw"], &["to draw the workloads and their connections, run kubectl netenf map"]),
];

/// `error`, or a better one if it is about a common first guess.
pub(crate) fn explain_error(mut error: clap::Error) -> clap::Error {
    let text = |kind| error.get(kind).map_or_default(ToString::to_string);
    let verb = text(ContextKind::InvalidSubcommand);
    if let Some((_, hints)) = GUESSED_VERBS.iter().find(|(words, _)| words.contains(&&*verb)) {
        return with_hints(&error, &format!("there is no command {verb}"), hints);
    }

    let argument = text(ContextKind::InvalidArg);
    let usage = text(ContextKind::Usage);
    let is_for =
        |verbs: &[&str]| verbs.iter().any(|verb| usage.contains(&format!("netenf {verb} ")));
    let is_unknown = error.kind() == ErrorKind::UnknownArgument;
    let is_word = is_unknown && !argument.starts_with('-');
    let tip = if is_unknown && argument == "-f" && is_for(&["learn", "violations"]) {
        "give recorded flows with --input-file, and the cluster's objects with --cluster-state"
    } else if is_unknown && argument == "-f" && is_for(&["diff"]) {
        "give a draft with --draft, or an older folder with --base; to compare two versions of manifests, use audit -f NEW --base OLD"
    } else if is_word && is_for(&["audit", "map", "derive", "apply"]) {
        "give manifests with -f PATH, a chart with --chart PATH --release NAME, or a namespace with -n NAME"
    } else if is_word && is_for(&["check"]) {
        "name the connection with --from CLIENT --to SERVER"
    } else {
        return error;
    };
    error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![tip.into()]));
    error
}

fn with_hints(error: &clap::Error, message: &str, hints: &[&str]) -> clap::Error {
    let text = format!("{message}\nhint: {}\n", hints.join("\nhint: "));
    clap::Error::raw(error.kind(), ProgramName::current().rewrite(&text))
}
