//! Runs Helm on the user's cluster, so that `install` makes an ordinary release.

use std::ffi::OsStr;
use std::process::{Command, Stdio};

use netenf_client::Connection;
use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::args::GlobalArgs;
use crate::error::CommandError;
use crate::output::{escaped, report};

/// The name of the chart, and of a new release.
pub(crate) const CHART_NAME: &str = "network-enforcer";

/// The program `helm`, set to the same cluster and user as the plugin.
pub(crate) struct Helm {
    pub(crate) cluster: Connection,
    variables: Vec<(&'static str, String)>,
}

/// An installation of a chart.
#[derive(Debug, Deserialize)]
pub(crate) struct Release {
    pub(crate) name: String,
    pub(crate) namespace: String,
}

#[derive(Deserialize)]
struct ListedRelease {
    #[serde(flatten)]
    release: Release,
    /// `NAME-VERSION`.
    chart: String,
}

// === impl Helm ===

impl Helm {
    pub(crate) fn connect(global: &GlobalArgs) -> Result<Self, CommandError> {
        if global.folder().is_some() {
            return Err(CommandError::usage("a folder has no agent")
                .with_hint("run the command without --dir and NETENF_DIR"));
        }
        let variables = global.kube.helm_variables().map_err(|flag| {
            CommandError::usage(format!("cannot pass {flag} to Helm"))
                .with_hint("put it into a context of the kubeconfig, and use --context")
        })?;
        Ok(Self { cluster: global.connect()?, variables })
    }

    /// The release of our chart. A cluster has only one, so one outside `namespace` is an error.
    pub(crate) fn find_release(
        &self,
        namespace: Option<&str>,
    ) -> Result<Option<Release>, CommandError> {
        let list = [
            "list",
            "--all-namespaces",
            "--max=0",
            "--deployed",
            "--failed",
            "--pending",
            "--output=json",
        ];
        let all: Vec<ListedRelease> = self.query("list the releases", &list)?;
        let is_wanted = |release: &Release| namespace.is_none_or(|it| it == release.namespace);
        let ours = all.into_iter().filter(ListedRelease::is_ours).map(|listed| listed.release);
        match ours.max_by_key(is_wanted) {
            Some(other) if !is_wanted(&other) => Err(CommandError::negative(format!(
                "the release {} is in the namespace {}",
                other.name, other.namespace
            ))
            .with_hint("run the command without -n")),
            release => Ok(release),
        }
    }

    /// What a release has deployed, as Helm prints it.
    pub(crate) fn status(&self, release: &Release) -> Result<serde_json::Value, CommandError> {
        let status = ["status", &release.name, "--namespace", &release.namespace, "--output=json"];
        self.query("read the release", &status)
    }

    /// Runs a command that prints JSON. `operation` follows "cannot" in an error.
    pub(crate) fn query<T: DeserializeOwned>(
        &self,
        operation: &str,
        arguments: &[impl AsRef<OsStr>],
    ) -> Result<T, CommandError> {
        // The parser's error may quote the values of a release.
        serde_json::from_slice(&self.run(operation, arguments)?).map_err(|_| {
            CommandError::failed("cannot read the answer of Helm")
                .with_hint("use Helm 3.17 or newer")
        })
    }

    /// Like [`Self::query`], without any message; `None` if it fails.
    pub(crate) fn try_query(&self, arguments: &[String]) -> Option<serde_json::Value> {
        serde_json::from_slice(
            &self.command().args(arguments).stdin(Stdio::null()).output().ok()?.stdout,
        )
        .ok()
    }

    /// Runs a command, reports its messages, and returns its output.
    pub(crate) fn run(
        &self,
        operation: &str,
        arguments: &[impl AsRef<OsStr>],
    ) -> Result<Vec<u8>, CommandError> {
        let output = self.command().args(arguments).output().map_err(|error| {
            CommandError::failed("cannot run helm")
                .with_cause(error)
                .with_hint("install Helm 3.17 or newer: https://helm.sh/docs/intro/install/")
        })?;
        let messages = String::from_utf8_lossy(&output.stderr);
        messages.trim().lines().for_each(|line| report(&escaped(&format!("helm: {line}"))));
        if !output.status.success() {
            return Err(CommandError::failed(format!("cannot {operation}"))
                .with_hint("correct what Helm names above, and run the command again"));
        }
        Ok(output.stdout)
    }

    /// The user's own variables for Helm could select another cluster.
    fn command(&self) -> Command {
        let mut command = Command::new("helm");
        for (name, _) in std::env::vars_os()
            .filter(|(name, _)| name.as_encoded_bytes().starts_with(b"HELM_KUBE"))
        {
            command.env_remove(name);
        }
        command.envs(self.variables.iter().cloned()).stdin(Stdio::inherit());
        command
    }
}

// === impl ListedRelease ===

impl ListedRelease {
    fn is_ours(&self) -> bool {
        let version = self.chart.strip_prefix(CHART_NAME).and_then(|rest| rest.strip_prefix('-'));
        version.is_some_and(|it| it.starts_with(|first: char| first.is_ascii_digit()))
    }
}
