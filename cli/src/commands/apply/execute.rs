//! Applies the stages of a plan, and waits between them.

use std::collections::BTreeMap;
use std::thread::sleep;
use std::time::{Duration, Instant};

use netenf_client::{Agent, Applied, Applier, ApplyOptions, ClientError, Connection};
use netenf_derive::order::{Plan, Planned, Stage};
use netenf_derive::readiness::{self, Readiness};
use netenf_proposals::advice;
use netenf_proposals::text::{Advice, Subcommand};
use serde_json::Value;

use crate::error::CommandError;
use crate::output::{escaped, print, report};

const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// The pause before an object is sent again to a webhook that does not answer yet.
const RETRY_INTERVAL: Duration = Duration::from_secs(2);

/// After this time, the user is told what the command waits for.
const QUIET_TIME: Duration = Duration::from_secs(3);

pub(super) struct Executor<'a> {
    pub(super) cluster: &'a Connection,
    /// The controller, if node agents enforce the policies and acknowledge them to it.
    pub(super) agent: Option<Agent>,
    pub(super) options: ApplyOptions,
    /// The time limit of each wait; zero does not wait.
    pub(super) timeout: Duration,
    pub(super) settle: Duration,
    pub(super) awaits_workloads: bool,
}

/// Whether the only conflict is about the selector of an application's policy, which the agent changes too.
fn is_selector_of_agent(object: &Planned, error: &str) -> bool {
    object.value["metadata"]["labels"][netenf_api::metadata::APPLICATION_LABEL].is_string()
        && error.contains("with 1 conflict:")
        && error.contains(".spec.podSelector")
}

// === impl Executor ===

impl Executor<'_> {
    pub(super) fn run(&self, plan: &Plan) -> Result<(), CommandError> {
        let mut applier = Applier::new(self.cluster.clone(), self.options);
        let mut policy_version = 0;
        for (stage, objects) in plan {
            let mut applied = Vec::new();
            for object in objects {
                applied.extend(
                    self.apply(&mut applier, object).map_err(|error| stopped(error, *stage))?,
                );
            }
            let versions =
                applied.iter().filter_map(|applied| network_policy_version(&applied.object));
            policy_version = versions.fold(policy_version, u64::max);
            let awaits = match stage {
                Stage::Definitions
                | Stage::FirstDefaultDeny
                | Stage::Policies
                | Stage::LastDefaultDeny => true,
                Stage::Workloads(_) => self.awaits_workloads,
                Stage::Configuration | Stage::Extensions | Stage::CustomResources => false,
            };
            if awaits && !self.options.is_dry_run && !self.timeout.is_zero() {
                self.await_all(&applier, applied).map_err(|error| stopped(error, *stage))?;
            }
            if *stage == Stage::Policies && !self.options.is_dry_run {
                self.await_nodes(policy_version).map_err(|error| stopped(error, *stage))?;
            }
        }
        Ok(())
    }

    /// Waits until the nodes enforce the NetworkPolicies up to `version`, or pauses if they cannot be
    /// asked.
    fn await_nodes(&self, version: u64) -> Result<(), CommandError> {
        let started = Instant::now();
        while let Some(nodes) = self.policy_versions() {
            let behind = nodes.iter().filter(|(_, acknowledged)| **acknowledged < version);
            let Some(node) = behind.map(|(node, _)| node).min() else {
                report("the node agents have put the policies in force");
                return Ok(());
            };
            if started.elapsed() >= self.timeout {
                let seconds = self.timeout.as_secs();
                let text = format!("the policies are not in force on {node} after {seconds}s");
                return Err(CommandError::failed(text)
                    .with_hint(advice!["check the node agents with ", Subcommand::Status]));
            }
            sleep(POLL_INTERVAL);
        }
        if !self.settle.is_zero() {
            report(&format!("giving the nodes {}s to program the policies", self.settle.as_secs()));
            sleep(self.settle);
        }
        Ok(())
    }

    /// What each node has acknowledged; `None` if that is unknown.
    fn policy_versions(&self) -> Option<BTreeMap<String, u64>> {
        let status = self.agent.as_ref().filter(|_| !self.timeout.is_zero())?.status().ok()?;
        Some(status.policy_versions).filter(|versions| !versions.is_empty())
    }

    /// `None` in a dry run for an object whose namespace or CRD would be created first.
    fn apply(
        &self,
        applier: &mut Applier,
        object: &Planned,
    ) -> Result<Option<Applied>, CommandError> {
        let (started, mut is_reported) = (Instant::now(), false);
        loop {
            let mut result = applier.apply(&object.value, &object.namespace);
            if result.as_ref().is_err_and(|error| is_selector_of_agent(object, &error.to_string()))
            {
                let options = ApplyOptions { conflicts: super::Conflicts::Force, ..self.options };
                result = Applier::new(self.cluster.clone(), options)
                    .apply(&object.value, &object.namespace);
            }
            let error = match result {
                Ok(applied) => {
                    let suffix = if self.options.is_dry_run { " (server dry run)" } else { "" };
                    print(&escaped(&format!("{} applied{suffix}\n", describe(&applied.object))))?;
                    return Ok(Some(applied));
                }
                Err(error) => error,
            };
            if self.options.is_dry_run && error.code() == Some(404) {
                let name = describe(&object.value);
                let cause = "its namespace or CRD would be created first";
                print(&escaped(&format!("{name} not checked, since {cause} (server dry run)\n")))?;
                return Ok(None);
            }
            if !error.to_string().contains("failed calling webhook")
                || started.elapsed() >= self.timeout
            {
                return Err(refused(&error));
            }
            if !std::mem::replace(&mut is_reported, true) {
                report(&escaped(&format!(
                    "trying again for up to {}s: {error}",
                    self.timeout.as_secs()
                )));
            }
            sleep(RETRY_INTERVAL);
        }
    }

    fn await_all(&self, applier: &Applier, objects: Vec<Applied>) -> Result<(), CommandError> {
        let (started, mut is_reported) = (Instant::now(), false);
        for mut applied in objects {
            let name = describe(&applied.object);
            loop {
                match readiness::of(&applied.object) {
                    Readiness::Ready => break,
                    // Cilium's condition has no generation, so it may still be about the last spec.
                    Readiness::Failed(_)
                        if applied.object["metadata"]["generation"].as_i64() > Some(1)
                            && applied.object["status"]["observedGeneration"].is_null()
                            && started.elapsed() < QUIET_TIME => {}
                    Readiness::Failed(cause) => {
                        return Err(CommandError::negative(format!(
                            "{name} is not in force: {cause}"
                        )));
                    }
                    Readiness::Pending if started.elapsed() >= self.timeout => {
                        return Err(self.timed_out(&name, &applied.object));
                    }
                    Readiness::Pending => {}
                }
                if started.elapsed() >= QUIET_TIME && !std::mem::replace(&mut is_reported, true) {
                    report(&escaped(&format!(
                        "waiting up to {}s for {name}",
                        self.timeout.as_secs()
                    )));
                }
                applier.refresh(&mut applied)?;
                if readiness::of(&applied.object) != Readiness::Ready {
                    sleep(POLL_INTERVAL);
                }
            }
        }
        Ok(())
    }

    fn timed_out(&self, name: &str, object: &Value) -> CommandError {
        let hint = match object["kind"].as_str() {
            Some("WorkloadNetworkPolicy") => self
                .cluster
                .agent_problem()
                .map_or_else(|| advice!["check the agent with ", Subcommand::Status], Advice::from),
            Some("CiliumNetworkPolicy") => {
                "check cilium-operator; if this version writes no status, add --timeout 0s".into()
            }
            _ => "see why with kubectl describe, or wait longer with --timeout".into(),
        };
        CommandError::failed(format!("{name} is not ready after {}s", self.timeout.as_secs()))
            .with_hint(hint)
    }
}

/// An object as `[NAMESPACE/]KIND/NAME`.
pub(super) fn describe(object: &Value) -> String {
    let (metadata, kind) = (&object["metadata"], object["kind"].as_str().map(str::to_lowercase));
    let name = metadata["name"].as_str().or(metadata["generateName"].as_str());
    [metadata["namespace"].as_str(), kind.as_deref(), name]
        .into_iter()
        .flatten()
        .collect::<Vec<_>>()
        .join("/")
}

fn network_policy_version(object: &Value) -> Option<u64> {
    let version = object["metadata"]["resourceVersion"].as_str()?.parse().ok();
    version.filter(|_| {
        object["kind"] == "NetworkPolicy" && object["apiVersion"] == "networking.k8s.io/v1"
    })
}

fn refused(error: &ClientError) -> CommandError {
    let hint = match error.code() {
        Some(403) => "check your rights with kubectl auth can-i".into(),
        Some(404) => "add the manifest of its namespace or CRD".into(),
        Some(409) => "add --force-conflicts to replace what others set".into(),
        _ => error.next_step(),
    };
    CommandError::failed(error.to_string()).with_hint(hint)
}

/// Says how far the command got.
fn stopped(error: CommandError, stage: Stage) -> CommandError {
    error.with_hint(if stage <= Stage::Configuration {
        "no workload was applied; the objects listed above stay, and the command can be repeated"
    } else {
        "the objects listed above stay, and the command can be repeated"
    })
}
