//! `check --expect`: evaluates a file of connections that must be allowed or denied.

use std::path::Path;

use netenf_analysis::endpoint::endpoint_name;
use netenf_analysis::query::Verdict;
use netenf_analysis::query::expectation::{Counterexample, Evaluation};
use netenf_input::Input;
use netenf_proposals::text::transports_text;

use super::{Args, Format, verdict_name, verdict_text};
use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::output::{self, colored, escaped_line, pluralize, print};
use crate::wiring::policies::PolicyInput;

mod file;
mod json;
mod junit;

use file::Entry;

/// An entry of the file, and its evaluation or why it has none.
struct Checked {
    entry: Entry,
    result: Result<Evaluation, String>,
}

pub(super) fn run(global: &GlobalArgs, args: &Args, path: &Path) -> Result<Exit, CommandError> {
    if path == Path::new("-") && args.input.filename.iter().any(|other| other == path) {
        return Err(CommandError::usage("--expect and -f both read standard input")
            .with_hint("give a file to one of them"));
    }
    let input = Input::from_argument(path);
    let name = input.name();
    let entries = file::read(input)?;
    let global = &args.input.with_store(global)?;
    let ends = entries.iter().flat_map(|entry| [&entry.expectation.from, &entry.expectation.to]);
    let policies =
        PolicyInput { ends: ends.cloned().collect(), ..args.input.clone() }.read(global)?;
    let reachability = policies.reachability();
    let checker = policies.checker(global, &reachability);
    let check = |entry: Entry| {
        let result = checker.evaluate(&entry.expectation);
        Checked {
            entry,
            result: result.map_err(|error| CommandError::from(error).describe(&global.place())),
        }
    };
    let all: Vec<Checked> = entries.into_iter().map(check).collect();
    let exit = policies.fail_if_unreadable(if count_failed(&all) == 0 {
        Exit::Done
    } else {
        Exit::Negative
    });
    print(&match args.output {
        None => text(&name, &all),
        Some(Format::Json) => output::json(&json::Report::new(&name, &all, policies.ignored()))?,
        Some(Format::Junit) => junit::report(&name, &all, exit),
    })?;
    Ok(exit)
}

impl Checked {
    /// Why it fails, in one line; `None` if it holds.
    fn failure(&self) -> Option<String> {
        let Evaluation { pairs, failed, .. } = match &self.result {
            Ok(evaluation) => evaluation,
            Err(error) => return Some(error.clone()),
        };
        let wanted = if self.entry.is_allow() { "allowed" } else { "denied" };
        (*failed > 0).then(|| format!("not {wanted} for {failed} of {}", pluralize(*pairs, "pair")))
    }

    /// The examples with the rules that decided, and the remarks.
    fn details(&self) -> Vec<String> {
        let Ok(evaluation) = &self.result else { return Vec::new() };
        let remarks = evaluation.remarks.iter().map(|remark| format!("note: {remark}"));
        evaluation.examples.iter().flat_map(example_lines).chain(remarks).collect()
    }
}

fn count_failed(all: &[Checked]) -> usize {
    all.iter().filter(|checked| checked.failure().is_some()).count()
}

fn text(file: &str, all: &[Checked]) -> String {
    let mut lines = Vec::new();
    for checked in all {
        let failure = checked.failure();
        let result = if failure.is_some() { colored(31, "FAIL") } else { colored(32, "pass") };
        lines.push(format!("{result}  {}", escaped_line(&checked.entry.to_string())));
        let failure = failure.map(|failure| format!("{file}:{}: {failure}", checked.entry.line));
        let details = failure.into_iter().chain(checked.details());
        lines.extend(details.map(|line| format!("      {}", escaped_line(&line))));
    }
    let failed = count_failed(all);
    lines.push(format!("{} passed, {failed} failed\n", all.len() - failed));
    lines.join("\n")
}

fn example_lines(example: &Counterexample) -> Vec<String> {
    let Counterexample { client, server, ports, verdict, explanation, doubt } = example;
    let (word, _) = verdict_text(*verdict);
    let pair = format!("{} -> {}", endpoint_name(client), endpoint_name(server));
    let mut lines = vec![format!("{word}: {pair} {}", transports_text(ports))];
    lines.extend(doubt.iter().map(|doubt| format!("  {doubt}")));
    let sides =
        explanation.iter().flat_map(|both| [("egress", &both.egress), ("ingress", &both.ingress)]);
    for (direction, decision) in sides {
        let is_doubted = *verdict == Verdict::Unknown && !decision.is_allowed;
        let word = if is_doubted { "may deny" } else { verdict_name(decision.is_allowed) };
        lines.push(format!("  {direction:<7}  {word:<5}  {}", decision.reason));
    }
    lines
}
