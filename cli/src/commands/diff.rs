//! `diff`: compares proposals with policies, two folders, or a draft with the policies in force.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::ptr;

use clap::ValueEnum;
use netenf_proposals::advice;
use netenf_proposals::text::{Command, Subcommand, shell_word};
use netenf_store::{DirStore, Listing, Store as _, StoreError, Stored};
use netenf_workspace::session::{self, Session};

use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::output::{escaped, list_some, print, report};
use crate::wiring::derivation::store::native_files;
use crate::wiring::policies::overview::Draft;
use crate::wiring::selection::Selection;

mod compare;
pub(super) mod connectivity;
mod draft;
mod external;
mod format;
mod line;
mod namespace;
mod other_policies;
mod pair;
mod without_rule;

use line::{Change, Line};
use pair::{Pair, pair_with_older, pair_with_policies};

/// The most policies of others that are named.
const MAX_OTHERS: usize = 10;

/// The texts of the native policies that `derive` wrote, by their paths in the folder.
type NativeFiles = BTreeMap<String, String>;

/// Show what promoting would allow, or what a draft would deny
///
/// Compares each proposal with the policy of the same name, or with --base an older folder with this
/// one. Each line is a rule: + is new, - is removed, ~ is another port of a known peer or another
/// mode, and ? is traffic without a rule, such as a violation. Exits with 1 if there is a
/// difference. For namespace/NAME it lists connections instead of the rules of each object. With
/// --draft or --delete, lists what a change of any policies would deny of the recorded connections,
/// and what it would newly allow.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # What promoting a workload's proposals would allow
  kubectl netenf diff deployment/web -n shop --dir policies

  # What a policy of any kind would deny and allow, before it is applied
  kubectl netenf diff --draft default-deny.yaml -n shop --dir policies --cluster-state state.yaml

  # A table for a pull request: this folder against the one on the main branch
  kubectl netenf diff --dir policies --base ../main/policies -o markdown

  # Which workloads may connect once everything protects, as a graph
  kubectl netenf diff --connectivity --dir policies --cluster-state state.yaml -o dot")]
pub(crate) struct Args {
    #[command(flatten)]
    selection: Selection,
    /// Older folder to compare with the one of --dir
    #[arg(long, value_name = "DIR")]
    base: Option<PathBuf>,
    /// Compare which workloads may connect by all policies together: now and once everything
    /// protects, or with --base in the two folders
    #[arg(long, group = "evaluation", conflicts_with = "selector")]
    connectivity: bool,
    #[command(flatten)]
    draft: Draft,
    /// With a draft, exit with 1 for any changes (the default), or only if it breaks a connection or may
    #[arg(long, value_enum, value_name = "EFFECT", requires = "Draft")]
    fail_on: Option<draft::FailOn>,
    #[command(flatten)]
    evaluation: connectivity::EvaluationArgs,
    /// Output: text, markdown, json, dot (a graph, with --connectivity) or yaml (a plain diff of
    /// the objects, by kubectl's external diff program if one is set)
    #[arg(short, long, value_enum, default_value_t = Format::Text, value_name = "FORMAT")]
    output: Format,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Format {
    Text,
    Markdown,
    Json,
    Dot,
    Yaml,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    if !args.draft.is_empty() {
        return args.compare_draft(global);
    }
    if args.connectivity {
        return args.compare_connectivity(global);
    }
    let is_summary = args.output == Format::Text && args.base.is_none();
    let namespace = args.selection.namespace().filter(|_| is_summary);
    let global =
        &namespace.map_or_else(|| global.clone(), |name| global.in_namespace(name)).with_store()?;
    let mut session = Session::open(&global.workspace())?;
    if matches!(args.output, Format::Text | Format::Markdown) {
        session.add_recent_use();
    }
    match namespace {
        Some(name) => args.compare_namespace(global, &session, name),
        None => args.compare_rules(global, &session),
    }
}

// === impl Args ===

impl Args {
    /// Prints the rules that differ between two folders, or between proposals and policies.
    fn compare_rules(&self, global: &GlobalArgs, session: &Session) -> Result<Exit, CommandError> {
        let older = match &self.base {
            Some(dir) => list_older(dir)?,
            None => Listing::default(),
        };
        let current = session.listing().objects.as_slice();
        let mut search = self.selection.search([current, &older.objects], global)?;
        let found = std::mem::take(&mut search.objects);
        let native = self.native_files(global)?;
        let is_empty = found.is_empty() && native.iter().all(NativeFiles::is_empty);
        let pairs = if self.base.is_some() {
            let is_current = |stored: &&Stored| current.iter().any(|one| ptr::eq(one, *stored));
            let (current, older): (Vec<&Stored>, Vec<&Stored>) =
                found.into_iter().partition(is_current);
            pair_with_older(&current, &older)
        } else if self.output == Format::Text {
            // Items that were known at the promotion are no difference, but have a next step.
            pair_with_policies(session, &found, |item| !item.accepted)
        } else {
            pair_with_policies(session, &found, without_rule::is_unreviewed)
        };
        let is_different =
            self.print_pairs(&pairs)? | self.print_other_policies(global, &native)?;
        let is_older_readable = session::count_unreadable(&older) == 0;
        if is_empty && search.missing.is_empty() {
            return Err(self.nothing_selected(global));
        }
        if !is_different && search.missing.is_empty() && is_older_readable {
            report("no differences");
        }
        let exit = search.report_missing(if is_different { Exit::Negative } else { Exit::Done });
        Ok(if is_older_readable { session.fail_if_unreadable(exit) } else { Exit::Failed })
    }

    /// The error if nothing is selected.
    fn nothing_selected(&self, global: &GlobalArgs) -> CommandError {
        let Some((old, new)) = self.whole_folders(global) else {
            let command = Command::from(Subcommand::Get).in_all_namespaces();
            return CommandError::nothing_checked("no proposal or policy is selected")
                .with_hint(advice!["list all objects with ", command]);
        };
        let place = global.selected_namespace().map(|name| format!(" in namespace {name}"));
        CommandError::nothing_checked(format!(
            "neither folder has proposals or policies of netenf{}",
            place.unwrap_or_default()
        ))
        .with_hint(format!("for other manifests, run {}", audit_command(old, new)))
    }

    /// The older and the newer folder, unless the command compares only some workloads.
    fn whole_folders<'a>(&'a self, global: &'a GlobalArgs) -> Option<(&'a Path, &'a Path)> {
        self.base.as_deref().zip(global.folder()).filter(|_| !self.selection.is_given())
    }

    /// The native policies of `derive` in the older and in the newer folder.
    fn native_files(&self, global: &GlobalArgs) -> Result<[NativeFiles; 2], CommandError> {
        let Some((old, new)) = self.whole_folders(global) else { return Ok(Default::default()) };
        let namespace = global.selected_namespace();
        Ok([native_files(old, namespace)?, native_files(new, namespace)?])
    }

    /// Names the policies that differ and whose rules are not listed, and returns whether there are any.
    fn print_other_policies(
        &self,
        global: &GlobalArgs,
        [old, new]: &[NativeFiles; 2],
    ) -> Result<bool, CommandError> {
        let Some((older, newer)) = self.whole_folders(global) else { return Ok(false) };
        let plain = |name: &str| {
            name.replace(
                |letter: char| !letter.is_ascii_alphanumeric() && !" -./".contains(letter),
                "?",
            )
        };
        let mut lines = Vec::new();
        for name in old.keys().chain(new.keys().filter(|name| !old.contains_key(*name))) {
            let change = match (old.get(name), new.get(name)) {
                (None, _) => "is new",
                (_, None) => "is removed",
                (before, after) if before == after => continue,
                _ => "has changed",
            };
            let name = plain(name);
            lines.push(format!(
                "{name} {change}; it has no monitor mode, and is enforced once applied"
            ));
        }

        let derived = old.values().chain(new.values()).collect();
        let others = other_policies::changed([older, newer], global.selected_namespace(), &derived);
        if !others.is_empty() {
            let names = list_some(others.iter().map(|name| plain(name)), MAX_OTHERS);
            let command = escaped(&audit_command(older, newer));
            lines.push(format!("other policies differ: {names}; {command} compares their rules"));
        }

        for line in &lines {
            match self.output {
                Format::Text | Format::Markdown => print(&format!("\n{line}\n"))?,
                Format::Json | Format::Dot | Format::Yaml => report(line),
            }
        }
        Ok(!lines.is_empty())
    }

    /// Prints the comparison, and returns whether there are differences.
    fn print_pairs(&self, pairs: &[Pair<'_>]) -> Result<bool, CommandError> {
        if self.output == Format::Yaml
            && let Some(is_different) = external::compare(pairs)?
        {
            return Ok(is_different);
        }
        let compared: Vec<(&Pair<'_>, Vec<Line>)> =
            pairs.iter().map(|pair| (pair, pair.lines(self.base.is_some()))).collect();
        let text = match self.output {
            Format::Text => format::text(&compared),
            Format::Markdown => format::markdown(&compared),
            Format::Json => format::json(&compared)?,
            Format::Yaml => format::yaml(&compared)?,
            Format::Dot => return Err(no_graph()),
        };
        let is_different = match self.output {
            Format::Yaml => !text.is_empty(),
            Format::Text | Format::Markdown | Format::Json | Format::Dot => compared
                .iter()
                .any(|(_, lines)| lines.iter().any(|line| line.change != Change::Same)),
        };
        print(&text)?;
        Ok(is_different)
    }
}

/// The command that compares two versions of any manifests. It takes no `--dir`.
fn audit_command(old: &Path, new: &Path) -> String {
    let [old, new] = [old, new].map(|folder| shell_word(&folder.to_string_lossy()));
    format!("kubectl netenf audit -f {new} --base {old}")
}

fn no_graph() -> CommandError {
    CommandError::usage("-o dot needs --connectivity")
        .with_hint("use --connectivity, or -o text, markdown or json")
}

/// Opens the folder of `--base`.
fn list_older(dir: &Path) -> Result<Listing, CommandError> {
    match DirStore::open(dir) {
        Err(error @ (StoreError::NoFolder { .. } | StoreError::NotFolder { .. })) => {
            Err(CommandError::failed(error.to_string()).with_hint("check the folder after --base"))
        }
        opened => {
            let listing = opened?.list(netenf_store::Scope::All)?;
            crate::output::report_problems(&listing.diagnostics);
            Ok(listing)
        }
    }
}
