//! Runs Helm on the chart. Values are written as `KEY=VALUE KEY=VALUE`.

use std::path::PathBuf;
use std::process::Command;
use std::sync::LazyLock;

use netenf_testkit::binary::{SHORT_LIVED_GO_PROGRAM, peer_program};
use serde_json::Value;

use crate::{documents, repository, run};

pub(crate) const CHART: &str = "charts/network-enforcer";

pub(crate) const IMAGE: &str = "registry.example.com/netenf-agent";

pub(crate) static HELM: LazyLock<PathBuf> = LazyLock::new(|| {
    std::env::var_os("NETENF_TEST_HELM").map_or_else(|| peer_program("helm"), PathBuf::from)
});

/// Helm without the configuration of the machine.
pub(crate) fn command(arguments: &[&str], values: &str) -> Command {
    let mut command = Command::new(&*HELM);
    command.env_clear().env("HELM_NAMESPACE", "netenf").current_dir(repository());
    command.envs(SHORT_LIVED_GO_PROGRAM);
    command.args(arguments).arg(format!("--set=controller.image.repository={IMAGE}"));
    command.args(values.split_whitespace().map(|value| format!("--set={value}")));
    command
}

pub(crate) fn template(values: &str) -> anyhow::Result<String> {
    run(&mut command(&["template", "network-enforcer", CHART, "--kube-version=1.30.0"], values))
}

/// The objects of the chart, without the definitions.
pub(crate) fn objects(values: &str) -> Vec<Value> {
    documents(&template(&format!("crds.enabled=false {values}")).unwrap())
}

/// Values for each provider and collector strategy, with and without a replica that stands by.
pub(crate) fn combinations() -> Vec<String> {
    let external = "external telemetry.externalCollector.endpoint=https://otel.example.com:4317";
    let mut all = Vec::new();
    for provider in ["istio", "node", "cilium", "calico"] {
        for strategy in ["default", external, "none"] {
            all.extend([1, 2].map(|replicas| {
                format!(
                    "controller.provider.name={provider} telemetry.collectorStrategy={strategy} \
                     controller.replicas={replicas}"
                )
            }));
        }
    }
    all
}
