//! The error of commands, and its hints for recordings that cannot be read.

use netenf_flows::{Content, Format, ReplayError};
pub(crate) use netenf_workspace::{CommandError, Exit};

/// The error of a recording, with the next step.
pub(crate) fn replay_error(error: ReplayError) -> CommandError {
    let mut failure = CommandError::failed(error.to_string()).with_sources_of(&error);
    match error {
        ReplayError::Open { .. } => failure.with_hint("check the name after --input-file"),
        ReplayError::Read { .. } => failure.with_hint(
            "the file is truncated or damaged; record again, or use only the lines before",
        ),
        ReplayError::Parse { .. } => {
            failure.with_hint("fix that line, or run without --strict to skip it")
        }
        ReplayError::NoFlows { input, seen, forced, first_broken, .. } => {
            if let Some((location, reason)) = first_broken {
                failure = failure.because(if location.input == input {
                    format!("line {}: {reason}", location.line)
                } else {
                    format!("{location}: {reason}")
                });
            }
            failure.with_hint(recording_hint(&seen, forced))
        }
    }
}

/// The hint for an input without flows, by what it contains.
fn recording_hint(content: &Content, forced: Option<&Format>) -> &'static str {
    match content {
        Content::Record(format) if forced.is_some_and(|forced| forced != *format) => {
            "run without --provider, or give the provider of this recording"
        }
        Content::Record(_) => "record again with a supported version of the source",
        Content::KubernetesObject(_) => {
            "give this file with --cluster-state, and flows with --input-file: \
             hubble observe -o json > flows.jsonl"
        }
        Content::KubectlTable => {
            "record flows instead: hubble observe -o json > flows.jsonl; \
             --cluster-state takes objects as YAML: kubectl get -o yaml"
        }
        Content::CsvHeader => {
            "write a row for each connection below the header time,client,server,port,protocol"
        }
        Content::CarriageReturns => "save the file with the line ends LF or CRLF",
        Content::SourceText(_) => "record again as JSON",
        Content::Empty
        | Content::Binary(_)
        | Content::Html
        | Content::Yaml
        | Content::JsonArray
        | Content::JsonObject(_)
        | Content::Text(_) => {
            "give the output of hubble observe -o json, Goldmane's flows as JSON, or a log that --provider lists"
        }
    }
}
