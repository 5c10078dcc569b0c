//! Parses the output of the suite, which has the format of `go test -v`.

use anyhow::ensure;

use crate::results::{Outcome, Results};
use crate::sctp::{self, Sctp};

/// The messages of the assertions that check a connection.
const PROBE_ASSERTIONS: [&str; 2] = ["Condition never satisfied", "Should be true"];

/// Returns the outcome of each test. A test has the worst outcome of its subtests.
pub(super) fn parse(output: &str, sctp: Sctp) -> anyhow::Result<Results> {
    let is_complete = output.lines().any(|line| matches!(line, "PASS" | "FAIL"));
    ensure!(is_complete, "the suite crashed or timed out");
    let results = output.lines().filter_map(summary).map(|(status, test)| {
        let outcome = match status {
            "PASS" => Outcome::Passed,
            "SKIP" => Outcome::Skipped(skip_reason(output, test).unwrap_or_default().to_owned()),
            _ => failure(output, test, sctp),
        };
        (test.to_owned(), outcome)
    });
    Ok(results.collect())
}

/// The status and name in the summary line of a test. Those of subtests are indented further.
fn summary(line: &str) -> Option<(&str, &str)> {
    let (status, rest) = line.strip_prefix("    --- ")?.split_once(": TestConformance/")?;
    Some((status, rest.split_once(' ')?.0))
}

/// The log of a test, and that of each subtest.
fn logs<'a>(output: &'a str, test: &'a str) -> impl Iterator<Item = &'a str> {
    let logs = output.split("=== RUN   TestConformance/");
    logs.filter(move |log| log.split(['/', '\n']).next() == Some(test))
}

fn skip_reason<'a>(output: &'a str, test: &'a str) -> Option<&'a str> {
    Some(logs(output, test).next()?.lines().nth(1)?.split_once(": ")?.1)
}

fn failure(output: &str, test: &str, sctp: Sctp) -> Outcome {
    let worst = logs(output, test).flat_map(|log| failed_assertions(log, sctp)).max();
    worst.unwrap_or_else(|| Outcome::Error("the test failed without an assertion".to_owned()))
}

fn failed_assertions(log: &str, sctp: Sctp) -> Vec<Outcome> {
    let mut outcomes = Vec::new();
    let mut last_probe = None;
    for line in log.lines() {
        if let Some((_, probe)) = line.split_once(": FAILED ") {
            last_probe = Some(probe);
        } else if let Some(message) = line.trim_start().strip_prefix("Error:") {
            outcomes.push(classify(message.trim(), last_probe.take(), sctp));
        }
    }
    outcomes
}

/// The outcome of a failed assertion, given the last failed probe before it.
fn classify(message: &str, probe: Option<&str>, sctp: Sctp) -> Outcome {
    if !PROBE_ASSERTIONS.contains(&message) {
        return Outcome::Error(message.trim_end_matches(':').to_owned());
    }
    match probe.and_then(|probe| probe.strip_prefix("Command was ")) {
        Some(command) if sctp == Sctp::Missing && command.contains("--protocol=sctp") => {
            Outcome::Skipped(sctp::SKIP_REASON.to_owned())
        }
        Some(_) => Outcome::Failed,
        None => Outcome::Error("cannot run a probe in its pod".to_owned()),
    }
}

#[cfg(test)]
mod tests;
