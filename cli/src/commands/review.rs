//! `review`: decides on rules, promotes and follows violations in a terminal.
//!
//! `netenf_tui` has the state and draws it. The modules here do its I/O: [`event_loop`] owns the
//! terminal, and everything that can wait runs on another thread.

use std::io::IsTerminal as _;

use netenf_proposals::advice;
use netenf_proposals::text::Subcommand;
use netenf_tui::{Filter, Message, Model, Pending, Settings, StoreEvent, screenshot, update};
use ratatui::layout::Size;

use crate::args::GlobalArgs;
use crate::clock;
use crate::error::{CommandError, Exit};
use crate::output::{self, print};
use crate::wiring::session::Session;
use crate::wiring::user_files as files;

mod cache;
mod connections;
mod event_loop;
mod external;
mod flow;
mod job;
mod plain;
mod saved;
mod store;
mod subscription;
mod terminal;

/// The screen of `--once` without a terminal.
const ONCE_SIZE: Size = Size::new(140, 30);

/// Review proposals rule by rule, promote them and follow violations, in a terminal
///
/// Press ? for the keys. No single key changes anything: decisions are written after you have seen
/// their diff, and are kept for the next review until then. Keys and defaults are set in
/// ~/.config/netenf/review.toml.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # Review the proposals of a namespace
  kubectl netenf review -n shop

  # Decide on the rules of one workload line by line
  kubectl netenf review --plain --filter deployment/web --dir policies

  # Print the first screen as text
  kubectl netenf review --once --dir policies")]
pub(crate) struct Args {
    /// Show only proposals and policies that match, as the key / does
    #[arg(long, value_name = "FILTER", allow_hyphen_values = true)]
    filter: Option<Filter>,
    /// Turn off all changes
    #[arg(long)]
    readonly: bool,
    /// Ask for the decisions line by line, for screen readers and scripts
    #[arg(long, conflicts_with = "once")]
    plain: bool,
    /// Print the first screen as text, and exit
    #[arg(long)]
    once: bool,
    /// Draw borders with ASCII characters
    #[arg(long)]
    ascii: bool,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    let has_terminal = std::io::stdin().is_terminal() && std::io::stdout().is_terminal();
    if !has_terminal && !args.plain && !args.once {
        return Err(CommandError::usage("review needs a terminal")
            .with_hint(advice!["add --plain or --once, or use ", Subcommand::Diff]));
    }
    // A login plugin needs the terminal, so this comes before the first frame.
    let global = global.with_store()?;
    let settings = args.settings(&global)?;
    if args.plain {
        plain::run(&global, &settings)
    } else if args.once {
        print_once(&global, settings)
    } else {
        event_loop::run(global, settings)
    }
}

// === impl Args ===

impl Args {
    fn settings(&self, global: &GlobalArgs) -> Result<Settings, CommandError> {
        let mut config = files::read_config()?;
        config.read_only |= self.readonly;
        config.ascii |= self.ascii;
        Ok(Settings {
            place: store::place(global),
            namespace: global.selected_namespace().map(str::to_owned),
            filter: self.filter.clone().unwrap_or_default(),
            flags: global.kube.identity_flags(),
            contexts: store::contexts(global),
            config,
            is_colored: output::is_colored(),
            to_yaml: |object| {
                output::yaml(object).unwrap_or_else(|error| error.describe(output::place()))
            },
        })
    }
}

fn print_once(global: &GlobalArgs, settings: Settings) -> Result<Exit, CommandError> {
    let session = Session::open_namespace(global)?;
    let size = terminal_size::terminal_size_of(std::io::stdout());
    let size =
        size.map_or(ONCE_SIZE, |(width, height)| Size::new(width.0, height.0.saturating_sub(1)));
    let mut model = Model::new(settings, Pending::new(), size, clock::now());
    let listed = StoreEvent::Listed(store::objects(global, session.listing()));
    for event in store::access(global).into_iter().chain([listed]) {
        update(&mut model, Message::Store(event));
    }
    print(&screenshot(&model))?;
    Ok(session.fail_if_unreadable(Exit::Done))
}
