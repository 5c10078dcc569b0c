//! The whole command line: the global flags and one command.

use std::ffi::OsString;
use std::fmt::Write as _;

use clap::{ArgMatches, CommandFactory as _, FromArgMatches as _, Parser};

use crate::args::GlobalArgs;
use crate::commands::{Command, Context, GROUPS};
use crate::error::{CommandError, Exit};
use crate::output::{self, Template};
use crate::program_name::ProgramName;

mod cluster_flags;
mod first_guess;
mod flag_groups;
mod short_help;

pub(crate) use first_guess::explain_error;

/// Audit, write and fix the network policies of a Kubernetes cluster
#[derive(Debug, Parser)]
#[command(
    name = "kubectl netenf",
    bin_name = "kubectl netenf",
    disable_version_flag = true,
    subcommand_required = true,
    arg_required_else_help = true,
    after_help = "Examples:
  # Without a cluster: learn from a recording
  kubectl netenf learn --input-file flows.jsonl --dir policies

  # Look at what is proposed
  kubectl netenf get --dir policies

  # Watch what a workload's policies would deny
  kubectl netenf promote deployment/web -n shop --dir policies"
)]
pub(crate) struct Cli {
    #[command(flatten)]
    pub(crate) global: GlobalArgs,
    #[command(subcommand)]
    pub(crate) command: Command,
    /// The arguments of the verb as they were typed.
    #[arg(skip)]
    typed: ArgMatches,
}

// === impl Cli ===

impl Cli {
    /// Parses the arguments of the process.
    pub(crate) fn from_arguments(arguments: Vec<OsString>) -> Result<Self, clap::Error> {
        let mut command = program();
        if short_help::is_wanted(&arguments) {
            command = short_help::apply(command);
        }
        let mut matches = command.try_get_matches_from(arguments)?;
        let cli = Self::from_arg_matches(&matches)?;
        Ok(Self { typed: matches.remove_subcommand().unwrap_or_default().1, ..cli })
    }

    /// Runs the command.
    pub(crate) fn run(&self) -> Result<Exit, CommandError> {
        self.refuse_cluster_beside_folder()?;
        if let Some(mut template) = Template::parse(self.typed("output").unwrap_or_default())? {
            if self.typed("no_headers") == Some("true") {
                template.hide_titles();
            }
            output::set_template(template);
        }
        self.command.run(Context { global: &self.global, program })
    }

    fn typed(&self, id: &str) -> Option<&str> {
        self.typed.try_get_raw(id).ok()??.next()?.to_str()
    }
}

/// Describes the command line with the name by which the program was called.
fn program() -> clap::Command {
    let name = ProgramName::current();
    let program = rewrite_help(Cli::command().mut_subcommands(flag_groups::group_flags), name)
        .name(name.command())
        .bin_name(name.command());
    let template = grouped_help(&program);
    program.help_template(template)
}

/// The template of the main help. It lists the verbs in groups as kubectl does, which clap cannot.
fn grouped_help(program: &clap::Command) -> String {
    let (header, literal) = (program.get_styles().get_header(), program.get_styles().get_literal());
    let tasks = ProgramName::current().rewrite(short_help::TASKS);
    let mut template = format!("{{about-with-newline}}\n{tasks}\n{{usage-heading}} {{usage}}\n");
    for (heading, names) in GROUPS {
        let _ = writeln!(template, "\n{header}{heading}:{header:#}");
        let verbs = names.iter().filter_map(|name| program.find_subcommand(name));
        for verb in verbs.filter(|verb| !verb.is_hide_set()) {
            let about = verb.get_about().unwrap_or_default();
            let _ = writeln!(template, "  {literal}{:<12}{literal:#}{about}", verb.get_name());
        }
    }
    let _ = write!(template, "\n{header}Options:{header:#}\n{{options}}{{after-help}}");
    template
}

fn rewrite_help(mut command: clap::Command, name: ProgramName) -> clap::Command {
    if let Some(examples) = command.get_after_help().map(ToString::to_string) {
        command = command.after_help(name.rewrite(&examples));
    }
    if let Some(usage) = command.get_overridden_usage().map(ToString::to_string) {
        command = command.override_usage(name.rewrite(&usage));
    }
    command.mut_subcommands(|verb| rewrite_help(verb, name))
}

/// Rewrites the arguments that clap cannot parse as typed: the program's name, `--version` and
/// `--not`.
pub(crate) fn normalize_arguments(args: impl Iterator<Item = OsString>) -> Vec<OsString> {
    let mut args: Vec<OsString> = args.collect();
    if let Some(first) = args.first_mut() {
        let name = ProgramName::from_path(first);
        *first = name.command().into();
        if name == ProgramName::Completer {
            args.insert(1, "__complete".into());
        }
    }
    // The words to complete are not flags of `__complete` itself.
    if args.get(1).is_some_and(|verb| verb == "__complete") {
        args.insert(2, "--".into());
        return args;
    }
    // People type `--version`, as for most programs; here it is a command.
    if let [_, flag] = args.as_mut_slice()
        && (flag == "--version" || flag == "-V")
    {
        *flag = "version".into();
    }
    rewrite_export_form(&mut args);
    rewrite_negated_filters(args)
}

/// The position of the argument before `verb`.
fn position_before(args: &[OsString], verb: &str) -> Option<usize> {
    args.windows(2).position(|pair| {
        pair[1] == verb
            && ["-n", "--namespace", "--context", "--dir"].iter().all(|flag| pair[0] != *flag)
    })
}

/// Accepts `export --as native|wnp` for `--form`. Any other value of `--as` is a user.
fn rewrite_export_form(args: &mut [OsString]) {
    let Some(start) = position_before(args, "export") else { return };
    for at in start..args.len() {
        for form in ["native", "wnp"] {
            if args[at] == "--as" && args.get(at + 1).is_some_and(|value| value == form) {
                args[at] = "--form".into();
            } else if args[at] == *format!("--as={form}") {
                args[at] = format!("--form={form}").into();
            }
        }
    }
}

/// The filters that `--not` can negate.
const NEGATABLE: [&str; 8] =
    ["match", "from", "to", "peer", "port", "protocol", "verdict", "direction"];

/// Joins `--not --peer host` to `--not-peer host`, because clap does not keep the order of flags.
fn rewrite_negated_filters(args: Vec<OsString>) -> Vec<OsString> {
    let mut out: Vec<OsString> = Vec::with_capacity(args.len());
    let mut args = args.into_iter().peekable();
    while let Some(arg) = args.next() {
        if arg == "--not"
            && let Some(flag) = args.peek().and_then(|next| next.to_str()?.strip_prefix("--"))
            && NEGATABLE.contains(&flag.split('=').next().unwrap_or_default())
        {
            out.push(format!("--not-{flag}").into());
            args.next();
        } else {
            out.push(arg);
        }
    }
    out
}

#[cfg(test)]
mod tests;
