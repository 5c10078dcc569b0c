//! Reads proposals and policies from the API server.

use kube::api::GetParams;
use kube::core::ObjectMeta;
use netenf_api::metadata::trim_managed_fields;
use netenf_api::{WorkloadNetworkPolicy, WorkloadNetworkPolicyProposal};
use netenf_proposals::lifecycle::Decisions;
use netenf_store::{
    Diagnostic, Listing, Resource, ResourceKey, ResourceKind, Severity, Stored, Version,
};
use serde::Deserialize;
use serde_json::Value;

use crate::connection::Connection;
use crate::error::ClientError;
use crate::list::{Collection, Page};

/// Proposals come first: one that is promoted in between is then listed twice, and not missed.
pub(crate) const KINDS: [ResourceKind; 2] = [ResourceKind::Proposal, ResourceKind::Policy];

pub(crate) fn collection(kind: ResourceKind, namespace: Option<&str>) -> Collection {
    let resource = match kind {
        ResourceKind::Proposal => "workloadnetworkpolicyproposals",
        ResourceKind::Policy => "workloadnetworkpolicies",
    };
    Collection::ours(resource, namespace)
}

/// Lists both kinds, and returns the version of each list in the order of [`KINDS`].
pub(crate) async fn list(
    connection: &Connection,
    namespace: Option<&str>,
) -> Result<(Listing, Vec<String>), ClientError> {
    let (mut listing, mut versions) = (Listing::default(), Vec::new());
    for kind in KINDS {
        let add = |page: &Page<'_>| {
            for item in &page.items {
                match parse_with_warning(kind, item.get()) {
                    Ok((stored, warning)) => {
                        listing.objects.push(stored);
                        listing.diagnostics.extend(warning);
                    }
                    Err(diagnostic) => listing.diagnostics.push(*diagnostic),
                }
            }
        };
        versions.push(collection(kind, namespace).list(connection, add).await?);
    }
    listing.objects.sort_by_cached_key(|stored| stored.object.key());
    Ok((listing, versions))
}

/// The object as the API server has it, with fields that this version does not know.
pub(crate) fn get(
    connection: &Connection,
    key: &ResourceKey,
) -> Result<Option<Value>, ClientError> {
    let requests = collection(key.kind, Some(&key.namespace)).requests;
    let request = requests.get(&key.name, &GetParams::default());
    match send(connection, &format!("read the {key}"), request) {
        Err(error) if error.code() == Some(404) => Ok(None),
        other => other.map(Some),
    }
}

pub(crate) fn send(
    connection: &Connection,
    operation: &str,
    request: Result<http::Request<Vec<u8>>, kube::core::request::Error>,
) -> Result<Value, ClientError> {
    let answer =
        async { connection.client().request(request.map_err(kube::Error::BuildRequest)?).await };
    connection.block_on(connection.request(operation, answer))
}

/// Parses an object, and applies the decisions that the agent has not moved to its status yet.
pub(crate) fn parse(kind: ResourceKind, text: &str) -> Result<Stored, Box<Diagnostic>> {
    parse_with_warning(kind, text).map(|(stored, _)| stored)
}

/// The warning is about a policy whose status was read only in part.
fn parse_with_warning(
    kind: ResourceKind,
    text: &str,
) -> Result<(Stored, Option<Diagnostic>), Box<Diagnostic>> {
    let object = match kind {
        ResourceKind::Proposal => {
            serde_json::from_str::<WorkloadNetworkPolicyProposal>(text).map(Resource::from)
        }
        ResourceKind::Policy => {
            serde_json::from_str::<WorkloadNetworkPolicy>(text).map(Resource::from)
        }
    };
    let (object, warning) = match object {
        Ok(object) => (object, None),
        Err(error) => {
            let diagnostic = unreadable(kind, text, &error);
            let document = serde_json::from_str(text).ok().filter(|_| kind == ResourceKind::Policy);
            let Some(policy) =
                document.as_ref().and_then(WorkloadNetworkPolicy::without_unreadable_status)
            else {
                return Err(Box::new(diagnostic));
            };
            let cause = format!("a part of its status is ignored: {error}");
            let next_step = "run the agent of this version, which rewrites it".to_owned();
            (
                policy.into(),
                Some(Diagnostic { severity: Severity::Warning, cause, next_step, ..diagnostic }),
            )
        }
    };
    let object = with_decisions(object);
    let version = Version::new(object.metadata().resource_version.clone().unwrap_or_default());
    let location = object.key().to_string();
    Ok((Stored { location, object, version, unknown_fields: Vec::new() }, warning))
}

pub(crate) fn with_decisions(mut object: Resource) -> Resource {
    let metadata = object.metadata_mut();
    trim_managed_fields(metadata, None);
    metadata.managed_fields.take_if(|entries| entries.is_empty());
    Decisions::applied(object)
}

fn unreadable(kind: ResourceKind, text: &str, error: &serde_json::Error) -> Diagnostic {
    #[derive(Default, Deserialize)]
    struct Named {
        metadata: ObjectMeta,
    }
    let Named { metadata } = serde_json::from_str(text).unwrap_or_default();
    let (namespace, name) = (metadata.namespace, metadata.name);
    let key = ResourceKey {
        namespace: namespace.unwrap_or_default(),
        name: name.unwrap_or_default(),
        kind,
    };
    Diagnostic {
        severity: Severity::Error,
        location: key.to_string(),
        line: None,
        cause: error.to_string(),
        next_step: "use the version of kubectl netenf that the agent has".to_owned(),
        object: Some(key),
    }
}
