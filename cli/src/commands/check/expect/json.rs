//! The output of `check --expect -o json`.

use netenf_analysis::endpoint::endpoint_name;
use netenf_analysis::query::expectation::{Counterexample, Expected};
use netenf_policy::Protocol;
use serde::Serialize;

use super::{Checked, count_failed};
use crate::commands::check::json::{DecisionJson, json_verdict};
use crate::commands::check::verdict_name;
use crate::output::{PortsJson, ports_json};

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Report<'a> {
    file: &'a str,
    passed: usize,
    failed: usize,
    items: Vec<Item<'a>>,
    left_out: Vec<&'a str>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Item<'a> {
    line: u64,
    expect: &'static str,
    from: &'a str,
    to: &'a str,
    port: Option<u16>,
    protocol: Option<&'static str>,
    except: &'a [String],
    holds: bool,
    message: Option<String>,
    pairs: usize,
    failed_pairs: usize,
    examples: Vec<Example<'a>>,
    remarks: Vec<&'a String>,
}

/// Its ports and directions have the forms that the other commands print.
#[derive(Serialize)]
struct Example<'a> {
    from: String,
    to: String,
    ports: Vec<PortsJson>,
    verdict: &'static str,
    doubt: Option<&'a str>,
    egress: Option<DecisionJson>,
    ingress: Option<DecisionJson>,
}

impl<'a> Report<'a> {
    pub(super) fn new(file: &'a str, all: &'a [Checked], left_out: Vec<&'a str>) -> Self {
        let failed = count_failed(all);
        Self {
            file,
            passed: all.len() - failed,
            failed,
            items: all.iter().map(Item::new).collect(),
            left_out,
        }
    }
}

impl<'a> Item<'a> {
    fn new(checked: &'a Checked) -> Self {
        let (expectation, evaluation) = (&checked.entry.expectation, checked.result.as_ref().ok());
        let (protocol, port) = match expectation.expected {
            Expected::Allow(transport) => Some(transport),
            Expected::Deny(transport) => transport,
        }
        .unzip();
        let message = checked.failure();
        Self {
            line: checked.entry.line,
            expect: verdict_name(checked.entry.is_allow()),
            from: &expectation.from,
            to: &expectation.to,
            port,
            protocol: protocol.map(Protocol::name),
            except: &expectation.except,
            holds: message.is_none(),
            message,
            pairs: evaluation.map_or(0, |evaluation| evaluation.pairs),
            failed_pairs: evaluation.map_or(0, |evaluation| evaluation.failed),
            examples: evaluation
                .into_iter()
                .flat_map(|evaluation| &evaluation.examples)
                .map(Example::new)
                .collect(),
            remarks: evaluation.into_iter().flat_map(|evaluation| &evaluation.remarks).collect(),
        }
    }
}

impl<'a> Example<'a> {
    fn new(example: &'a Counterexample) -> Self {
        let explanation = example.explanation.as_ref();
        Self {
            from: endpoint_name(&example.client),
            to: endpoint_name(&example.server),
            ports: ports_json(&example.ports.clone().into()),
            verdict: json_verdict(example.verdict),
            doubt: example.doubt.as_deref(),
            egress: explanation.map(|both| DecisionJson::new(&both.egress)),
            ingress: explanation.map(|both| DecisionJson::new(&both.ingress)),
        }
    }
}
