//! Keeps a change of the Helm release from opening the cluster, or from leaving a node closed.

use netenf_client::{Connection, Listed};
use netenf_learn::wording::list_some;
use netenf_objects::object::parse_objects;
use netenf_objects::translation::PolicyKind;
use netenf_objects::{Index, Plugin};
use netenf_proposals::advice;
use netenf_proposals::text::Subcommand;
use serde_json::Value;

use super::helm::Release;
use crate::error::CommandError;

/// Whether the node agents of a release enforce policies. `release` is Helm's JSON.
pub(crate) fn is_in_release(release: &Value) -> bool {
    has_argument(release, "--enforce")
}

/// Fails if the node agents of the `planned` release would refuse to start.
pub(crate) fn refuse_second(cluster: &Connection, planned: &Value) -> Result<(), CommandError> {
    if has_argument(planned, "--allow-other-enforcer") {
        return Ok(());
    }
    let Some(Plugin { title, .. }) = find_other(cluster)? else { return Ok(()) };
    Err(CommandError::negative(format!("nothing was changed: {title} enforces policies already"))
        .with_hint("leave out --enforce"))
}

/// Fails if a policy would block nothing without the node agents of `release`.
pub(crate) fn refuse_opening(cluster: &Connection, release: &Release) -> Result<(), CommandError> {
    let mut policies = Vec::new();
    if find_other(cluster)?.is_none() {
        let mut native = list(cluster, "networking.k8s.io/v1", "networkpolicies", None)?;
        native.retain(|policy| !is_of_release(policy, release));
        policies.extend(native.iter().map(|policy| title("NetworkPolicy", policy)));
    }
    // Many network plugins do not enforce these.
    for kind in PolicyKind::of_kubernetes() {
        for version in kind.api_versions() {
            let found = list(cluster, &version, kind.plural_and_group().0, None)?;
            policies.extend(found.iter().map(|policy| title(kind.name(), policy)));
        }
    }

    if policies.is_empty() {
        return Ok(());
    }
    Err(CommandError::negative(format!(
        "nothing was changed: only the node agents enforce {}, so the cluster would open",
        list_some(policies, 3)
    ))
    .with_hint("first install a network plugin that enforces them, or add --open-cluster"))
}

/// Fails if a node agent of `release` does not run. Only a running one removes its rules.
pub(crate) fn require_running(cluster: &Connection, release: &Release) -> Result<(), CommandError> {
    let sets = list(cluster, "apps/v1", "daemonsets", Some(&release.namespace))?;
    let is_down = |set: &Value| set["status"]["numberUnavailable"].as_u64() > Some(0);
    if !sets.iter().any(|set| is_of_release(set, release) && is_down(set)) {
        return Ok(());
    }
    let command = Subcommand::Install.with(["--set", "nodeAgent.enforce=false", "--open-cluster"]);
    Err(CommandError::negative(
        "nothing was changed: a node agent is not ready, so its rules could stay and keep its node closed",
    )
    .with_hint(advice!["remove the rules of all nodes with ", command, ", and uninstall again"]))
}

fn has_argument(release: &Value, argument: &str) -> bool {
    let mut lines = release["manifest"].as_str().unwrap_or_default().lines();
    lines.any(|line| {
        line.trim_matches([' ', '"']).trim_start_matches("- ").trim_start_matches('"') == argument
    })
}

/// The network plugin that enforces policies, apart from our node agents.
fn find_other(cluster: &Connection) -> Result<Option<Plugin>, CommandError> {
    let mut objects = Vec::new();
    // k3s is found by its nodes.
    for (version, plural) in [("apps/v1", "daemonsets"), ("v1", "nodes")] {
        cluster.list_resource(version, plural, None, |page| {
            objects.extend(parse_objects("", page).0);
        })?;
    }
    Ok(Index::of(objects).network_plugins().find(|plugin| *plugin != Plugin::NODE_AGENT))
}

fn list(
    cluster: &Connection,
    version: &str,
    plural: &str,
    namespace: Option<&str>,
) -> Result<Vec<Value>, CommandError> {
    let mut items = Vec::new();
    let listed = cluster.list_resource(version, plural, namespace, |page| {
        let page: Value = page.parse().unwrap_or_default();
        items.extend(page["items"].as_array().into_iter().flatten().cloned());
    })?;
    match listed {
        Listed::Read | Listed::NotServed => Ok(items),
        Listed::Forbidden => Err(CommandError::failed(format!(
            "nothing was changed: you may not list {plural}, so it is unknown what the node agents block"
        ))
        .with_hint("run the command as an administrator of the cluster")),
    }
}

fn is_of_release(object: &Value, release: &Release) -> bool {
    let metadata = &object["metadata"];
    metadata["namespace"] == *release.namespace
        && metadata["labels"]["app.kubernetes.io/instance"] == *release.name
}

fn title(kind: &str, policy: &Value) -> String {
    let name = policy["metadata"]["name"].as_str().unwrap_or_default();
    match policy["metadata"]["namespace"].as_str() {
        Some(namespace) => format!("{kind} {namespace}/{name}"),
        None => format!("{kind} {name}"),
    }
}
