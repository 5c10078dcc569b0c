//! The verbs of the command line, one file each.

use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};

mod ack;
mod allow;
mod apply;
mod audit;
pub(crate) mod check;
mod complete;
mod completion;
mod confirm;
mod demote;
mod derive;
mod diff;
mod explain;
mod export;
mod flows;
mod get;
mod history;
mod ignore;
mod install;
mod learn;
mod man;
mod map;
mod options;
mod promote;
mod prune;
mod reference;
mod relearn;
mod review;
mod rollback;
mod status;
mod uninstall;
mod version;
mod violations;

/// The inputs of a verb besides its own arguments.
#[derive(Clone, Copy)]
pub(crate) struct Context<'a> {
    /// The global flags.
    pub(crate) global: &'a GlobalArgs,
    /// Builds clap's description of the whole command line.
    pub(crate) program: fn() -> clap::Command,
}

/// Declares the variant of `Command` for each verb, the call of its `run`, and its group in the help.
macro_rules! verbs {
    ($([$heading:literal] $($(#[$attribute:meta])* $variant:ident: $module:ident($($input:ident),*),)*)*) => {
        /// The headings of the help, each with the modules of its verbs.
        pub(crate) const GROUPS: &[(&str, &[&str])] = &[$(($heading, &[$(stringify!($module)),*])),*];

        /// A verb and its arguments.
        #[derive(Debug, clap::Subcommand)]
        #[expect(clippy::large_enum_variant, reason = "there is one for each run")]
        pub(crate) enum Command {
            $($($(#[$attribute])* $variant($module::Args),)*)*
        }

        impl Command {
            /// Runs the verb.
            pub(crate) fn run(&self, context: Context<'_>) -> Result<Exit, CommandError> {
                match self {
                    $($(Self::$variant(args) => $module::run($(context.$input,)* args),)*)*
                }
            }
        }
    };
}

// To add a verb, write `commands/NAME.rs` with a struct `Args` and a function `run`, declare the module
// above, and add a line to its group: `Name: name(INPUTS)`. INPUTS are the fields of `Context` that `run`
// takes before `&Args`.
verbs! {
    ["Overview Commands"]
    Audit: audit(global),
    Map: map(global),

    ["Proposal Commands"]
    Learn: learn(global),
    Derive: derive(global),
    Apply: apply(global),

    ["Review Commands"]
    Get: get(global),
    Diff: diff(global),
    Review: review(global),
    Allow: allow(global),
    Ignore: ignore(global),
    Relearn: relearn(global),

    ["Enforcement Commands"]
    Promote: promote(global),
    Confirm: confirm(global),
    Demote: demote(global),
    Violations: violations(global),
    Ack: ack(global),
    Prune: prune(global),
    Export: export(global),
    History: history(global),
    Rollback: rollback(global),

    ["Troubleshooting Commands"]
    Check: check(global),
    Explain: explain(global),
    Flows: flows(global),
    Status: status(global),

    ["Cluster Management Commands"]
    Install: install(global),
    Uninstall: uninstall(global),

    ["Other Commands"]
    Completion: completion(program),
    Options: options(),
    Version: version(global),
    #[command(hide = true)]
    Reference: reference(program),
    #[command(hide = true)]
    Man: man(program),
    #[command(name = "__complete", hide = true)]
    Complete: complete(program),
}

impl Command {
    /// The folder of manifests that the verb changes instead of the store.
    pub(crate) fn manifests(&self) -> Option<std::path::PathBuf> {
        match self {
            Self::Ack(args) => args.output_dir.folder.clone(),
            Self::Allow(args) => args.output_dir.folder.clone(),
            Self::Confirm(args) => args.output_dir.folder.clone(),
            Self::Promote(args) => args.gitops.clone(),
            _ => None,
        }
    }
}
