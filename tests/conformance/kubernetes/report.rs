//! Parses the JSON report of Ginkgo.

use anyhow::Context as _;
use serde::Deserialize;

use crate::results::Outcome;

/// The report of one spec.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Spec {
    #[serde(rename = "ContainerHierarchyTexts")]
    containers: Vec<String>,
    #[serde(rename = "LeafNodeText")]
    text: String,
    state: String,
    #[serde(default)]
    failure: Failure,
    #[serde(default, rename = "CapturedGinkgoWriterOutput")]
    log: String,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Failure {
    message: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Suite {
    spec_reports: Vec<Spec>,
}

/// Returns the specs that ran. Ginkgo reports those outside the focus as skipped.
pub(super) fn parse(json: &str) -> anyhow::Result<Vec<Spec>> {
    let [suite]: [Suite; 1] = serde_json::from_str(json).context("cannot parse the report")?;
    Ok(suite.spec_reports.into_iter().filter(|spec| spec.state != "skipped").collect())
}

// === impl Spec ===

impl Spec {
    /// The name without labels. It ends with the protocol if the spec's container names one.
    pub(super) fn name(&self) -> String {
        let text = self.text.split(" [").next().unwrap_or_default();
        match self.containers.last().and_then(|container| container.split_once(" using ")) {
            Some((_, protocol)) => format!("{text} ({protocol})"),
            None => text.to_owned(),
        }
    }

    /// The regular expression that selects only this spec.
    pub(super) fn pattern(&self) -> String {
        format!(r"\Q{} {}\E$", self.containers.join(" "), self.text)
    }

    pub(super) fn needs_sctp(&self) -> bool {
        self.containers.iter().any(|container| container.contains("[Feature:SCTPConnectivity]"))
    }

    pub(super) fn outcome(&self) -> Outcome {
        let message = self.failure.message.lines().next().unwrap_or(&self.state);
        if self.state == "passed" {
            Outcome::Passed
        } else if !message.ends_with("wrong results in reachability matrix") {
            Outcome::Error(message.to_owned())
        } else if self.has_exec_error() {
            Outcome::Error("cannot run a probe in its pod".to_owned())
        } else {
            Outcome::Failed
        }
    }

    /// The suite counts a probe that did not start as blocked. Such a probe has no output.
    fn has_exec_error(&self) -> bool {
        self.log.contains("was instead BLOCKED")
            && self.log.lines().any(|line| line.trim_end().ends_with(":: stderr -"))
    }
}

#[cfg(test)]
mod tests;
