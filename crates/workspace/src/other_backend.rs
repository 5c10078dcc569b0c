//! Proposals and policies for another backend than the agent's. It does not enforce them, and cannot
//! learn for their workloads while they have the names.

use std::collections::BTreeMap;

use netenf_api::metadata::namespace_policy_of;
use netenf_api::{Backend, ConditionReason, ConditionType};
use netenf_client::{ClusterStore, Connection};
use netenf_learn::wording::pluralize;
use netenf_store::{ResourceKey, ResourceKind, Scope, Store as _, Stored};
use netenf_workflow::{Level, UserMessage};

use crate::error::CommandError;

/// Fails if an agent for `backend` would leave policies behind. Proposals are no obstacle: the
/// running agent would create them again at once.
pub fn refuse_change(cluster: &Connection, backend: Backend) -> Result<(), CommandError> {
    if !cluster.serves_our_resources()? {
        return Ok(());
    }
    let objects = list(cluster)?;
    let others = keys(&objects, backend);
    let Some(first) = others.iter().find(|key| key.kind == ResourceKind::Policy) else {
        return Ok(());
    };
    Err(CommandError::negative(format!(
        "nothing was changed: this provider enforces {}, and cannot take over others such as the {first}",
        title(backend)
    ))
    .with_hint("1. save them: kubectl get wnp,wnpp -A -o yaml > saved.yaml")
    .with_hint(format!(
        "2. delete them, which opens their workloads: {}",
        deletion(&others, &objects)
    ))
    .with_hint("3. repeat this command, let the agent learn, and promote each namespace again"))
}

/// Describes what an earlier provider has left.
pub fn describe_leftovers(cluster: &Connection, backend: Backend) -> Option<UserMessage> {
    // The promotion of a namespace checks this again, so a failure changes nothing.
    let objects = list(cluster).unwrap_or_default();
    let others = keys(&objects, backend);
    if others.is_empty() {
        return None;
    }
    let hint = format!("once the new agent runs, delete them with {}", deletion(&others, &objects));
    Some(Level::Info.message(describe(&others, backend)).with_hint(hint))
}

/// Fails if the promotion of a namespace would build on such `objects`.
pub(crate) fn refuse_promotion(
    cluster: Option<&Connection>,
    objects: &[Stored],
    namespace: &str,
) -> Result<(), CommandError> {
    let Some(backend) = cluster.and_then(|cluster| backend_of_agent(cluster, objects)) else {
        return Ok(());
    };
    let mut others = keys(objects, backend);
    // A namespace without objects gets the backend of the others.
    if objects.iter().any(|stored| stored.object.key().namespace == namespace) {
        others.retain(|key| key.namespace == namespace);
    }
    if others.is_empty() {
        return Ok(());
    }
    Err(CommandError::negative(format!("nothing was promoted: {}", describe(&others, backend)))
        .with_hint(format!("delete them with {}", deletion_by_name(&others)))
        .with_hint("then let the agent learn, and repeat the command"))
}

/// Without the `FlowSource`, a policy that the agent has refused shows its backend.
fn backend_of_agent(cluster: &Connection, objects: &[Stored]) -> Option<Backend> {
    let is_refused = |stored: &&Stored| {
        let ready = stored.object.condition(ConditionType::Ready.as_str());
        ready.is_some_and(|ready| ready.reason == ConditionReason::OtherBackend.as_str())
    };
    cluster.flow_source(None).and_then(|source| source.backend).or_else(|| {
        Some(match objects.iter().find(is_refused)?.object.backend() {
            Backend::Kubernetes => Backend::Istio,
            Backend::Istio => Backend::Kubernetes,
        })
    })
}

fn list(cluster: &Connection) -> Result<Vec<Stored>, CommandError> {
    Ok(ClusterStore::new(cluster.clone()).list(Scope::All)?.objects)
}

fn keys(objects: &[Stored], backend: Backend) -> Vec<ResourceKey> {
    let others = objects.iter().filter(|stored| stored.object.backend() != backend);
    others.map(|stored| stored.object.key()).collect()
}

fn describe(others: &[ResourceKey], backend: Backend) -> String {
    let count = pluralize(others.len(), "object");
    format!("the agent enforces {}, and cannot use {count} of another provider", title(backend))
}

const fn title(backend: Backend) -> &'static str {
    match backend {
        Backend::Kubernetes => "NetworkPolicies",
        Backend::Istio => "Istio's policies",
    }
}

/// The commands that delete `others`, and no more of `all` objects of the cluster.
fn deletion(others: &[ResourceKey], all: &[Stored]) -> String {
    if others.len() < all.len() {
        return deletion_by_name(others);
    }
    let rest = "kubectl delete wnp,wnpp --all -A";
    let default_denies: Vec<_> =
        others.iter().filter(|key| is_namespace_policy(key)).cloned().collect();
    if default_denies.is_empty() {
        rest.to_owned()
    } else {
        format!("{}; {rest}", deletion_by_name(&default_denies))
    }
}

/// kubectl deletes in the given order. A default-deny comes first, since it blocks all traffic of
/// the pods whose policies are gone.
fn deletion_by_name(keys: &[ResourceKey]) -> String {
    let mut keys: Vec<_> = keys.iter().collect();
    keys.sort_by_key(|key| !is_namespace_policy(key));

    let mut names = BTreeMap::<&str, Vec<String>>::new();
    for key in keys {
        let kind = match key.kind {
            ResourceKind::Policy => "wnp",
            ResourceKind::Proposal => "wnpp",
        };
        names.entry(&key.namespace).or_default().push(format!("{kind}/{}", key.name));
    }
    let commands = names
        .iter()
        .map(|(namespace, names)| format!("kubectl delete {} -n {namespace}", names.join(" ")));
    commands.collect::<Vec<_>>().join("; ")
}

fn is_namespace_policy(key: &ResourceKey) -> bool {
    namespace_policy_of(&key.name).is_some()
}
