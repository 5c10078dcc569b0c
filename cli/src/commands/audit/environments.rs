//! Audits each environment of a repository by itself, and joins the results.

use netenf_overview::Overview;
use netenf_proposals::advice;
use netenf_proposals::text::Subcommand;

use super::Args;
use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::wiring::policies::PolicyInput;
use crate::wiring::policies::overview::{Declaring, Inventory};

/// Returns the audit, and whether all objects were read.
pub(super) fn audit(global: &GlobalArgs, args: &Args) -> Result<(Overview, bool), CommandError> {
    let read = |input: &PolicyInput| {
        let mut inventory = Inventory::read(input, &args.flows, global, Declaring::Once)?;
        inventory.unused_for = Some(args.unused_for);
        Ok::<_, CommandError>(inventory)
    };
    let environments =
        |input: &PolicyInput| input.environments(global).map_err(|error| with_command(error, args));
    let all = environments(&args.input)?;
    let base = (!args.base.is_empty()).then(|| args.input.with_base(&args.base)).transpose()?;
    let chosen = args.input.state.rendered.repository.environment.as_ref();
    let names = if all.is_empty() || chosen.is_some() {
        vec![chosen]
    } else {
        all.iter().map(Some).collect()
    };
    let (mut results, mut is_complete, mut unknown_namespace) = (Vec::new(), true, None);
    for name in &names {
        let inventory = read(&args.input.in_environment(*name))?;
        let mut overview = match inventory.analyze(netenf_overview::audit) {
            Ok(overview) => overview,
            Err(error) => {
                unknown_namespace = Some(error);
                continue;
            }
        };
        if let Some(base) = &base {
            overview.compare_with(audit_before([&environments(base)?, &all], *name, |name| {
                read(&base.in_environment(name))
            })?);
        }
        is_complete &= inventory.is_complete();
        if names.len() == 1 {
            // The process ends soon, and freeing thousands of objects takes long.
            std::mem::forget(inventory);
            return Ok((overview, is_complete));
        }
        results.extend(name.map(|name| (name.clone(), overview)));
    }
    match unknown_namespace {
        Some(error) if results.is_empty() => Err(error),
        Some(_) | None => Ok((Overview::of_environments(results), is_complete)),
    }
}

/// The findings of the base in the environment of this name. A new name is compared with those that are gone.
fn audit_before(
    [all, current]: [&[String]; 2],
    name: Option<&String>,
    read: impl Fn(Option<&String>) -> Result<Inventory, CommandError>,
) -> Result<Overview, CommandError> {
    let audit =
        |name| read(name).map(|base| base.evaluate(&base.policies(), netenf_overview::audit));
    if all.is_empty()
        || name.is_some_and(|name| {
            all.contains(name)
                || (!current.contains(name)
                    && all.iter().any(|own| own.split('+').any(|word| word == name)))
        })
    {
        return audit(name);
    }
    let results: Result<Vec<_>, CommandError> = all
        .iter()
        .filter(|name| !current.contains(name))
        .map(|name| Ok((name.clone(), audit(Some(name))?)))
        .collect();
    Ok(Overview::of_environments(results?))
}

/// Adds the command that renders, if the error asks for that.
fn with_command(error: CommandError, args: &Args) -> CommandError {
    if error.exit() != Exit::Usage {
        return error;
    }
    let places = [("-f", &args.input.filename), ("--base", &args.base)];
    let places = places.into_iter().flat_map(|(flag, paths)| {
        paths.iter().flat_map(move |path| [flag.into(), path.to_string_lossy()])
    });
    let flags = args.input.state.other_flags().into_iter().filter(|flag| flag != "--render");
    let command = Subcommand::Audit.with(places).with(flags).with(["--render"]);
    error.with_hint(advice!["or render all with kubectl and helm: ", command])
}
