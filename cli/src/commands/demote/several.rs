//! `demote` for several namespaces.

use netenf_workflow::Plan;
use netenf_workspace::step::{self, NamespaceSet, Outcomes};
use netenf_workspace::{Session, retry};

use super::{Args, ask_about_proposals, count_proposals};
use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::wiring::several_namespaces::{self as several, OutcomeWriter, SeveralNamespaces};

/// Runs the command.
pub(super) fn run(
    global: &GlobalArgs,
    args: &Args,
    set: &NamespaceSet,
) -> Result<Exit, CommandError> {
    let global = &SeveralNamespaces::global(global)?;
    let mut writer = OutcomeWriter::default();
    // A second step back would go further than the first.
    let outcomes = if args.to.is_some() {
        retry::each_on_new_traffic(&global.reporter, set, |set| {
            demote(global, args, set, &mut writer)
        })?
    } else {
        demote(global, args, set, &mut writer)?
    };

    several::print_lines(&outcomes, "failed", args.dry_run)?;
    writer.finish(&outcomes)
}

fn demote(
    global: &GlobalArgs,
    args: &Args,
    set: &NamespaceSet,
    writer: &mut OutcomeWriter,
) -> Result<Outcomes, CommandError> {
    let session = Session::open_for_change(&global.workspace(), "demote", args.dry_run.mode)?;
    let objects = session.given_index(&args.state)?;
    let mut names = set.with_policies(&session, || session.index_or_known(objects.as_ref()))?;
    if args.suspend {
        let mut outcomes = step::suspend_each(&session, &names, objects.as_ref())?;
        writer.write(&session, &mut outcomes)?;
        return Ok(outcomes);
    }

    let mut outcomes = step::demote_each(&session, &names, args.to.map(Into::into))?;
    let plans = || outcomes.values().flatten().map(|outcome| &outcome.plan);
    let warnings = plans().flat_map(|plan| plan.warnings.iter().cloned()).collect();
    let proposals = plans().map(count_proposals).sum();
    ask_about_proposals(&session, args, &mut Plan { warnings, ..Plan::default() }, proposals)?;
    writer.write(&session, &mut outcomes)?;

    names.retain(|name| outcomes[name].is_ok());
    step::report_side_effects(&session, &step::stored_in(&session, &names), || {
        objects.map_or_else(|| session.index(&args.state), Ok)
    });
    Ok(outcomes)
}
