//! ztunnel, the node proxy of Istio ambient: the lines of its log, as JSON. `text_log` converts the
//! text that it writes by default.
//!
//! The ztunnels of both endpoints log a connection when it ends (`access`). The decision of a
//! policy is a separate line without port and identities (`policy`); `dry_run` joins the two.

mod access;
mod dry_run;
mod policy;
mod text_log;
mod waiting;
mod wire;

use std::sync::Arc;

use netenf_learn::{FlowEndpoint, PodName, PolicyRef, ReportedIdentity, ServiceRef};

use self::dry_run::DryRuns;
pub(crate) use self::text_log::to_json as text_to_json;
use self::waiting::Waiting;
use self::wire::{Head, Side};
use crate::cache::{Cache, Interner};
use crate::proto_json::Text;
use crate::{Decode, DecodeError, Format, Record, error};

/// The log of ztunnel.
pub static FORMAT: Format = Format {
    name: "ztunnel",
    provider: "istio",
    provider_help: "Istio ambient: ztunnel",
    is_message: |keys| keys.has_all(&["scope", "message"]),
    is_flow: |_| false,
    text_output: |line| {
        let is_access = line.contains("\taccess\tconnection ");
        is_access.then_some("a line of ztunnel's text log that is cut off")
    },
    is_log: false,
    is_stateless: false,
    new_decoder: || Box::<Decoder>::default(),
};

const ACCESS_SCOPE: &str = "access";
const POLICY_SCOPE: &str = "ztunnel::state";

/// Decodes ztunnel's log lines. Equal endpoints, services, policies and names share their memory.
#[derive(Debug, Default)]
struct Decoder {
    endpoints: Cache<Arc<ReportedIdentity>>,
    services: Cache<Option<Arc<ServiceRef>>>,
    policies: Cache<Arc<PolicyRef>>,
    names: Interner,
    dry_runs: DryRuns,
    /// The keys of the inbound connections whose start was logged.
    opened: Waiting<Option<u64>>,
    /// Whether the last entry was the configuration, which has many lines.
    is_in_configuration: bool,
    /// The identity of an endpoint that the line does not describe.
    unknown_identity: Arc<ReportedIdentity>,
    /// The buffer in which cache keys are built.
    cache_key: Vec<u8>,
}

// === impl Decoder ===

impl Decode for Decoder {
    /// Decodes one log line, without the prefix of the container runtime. `None` is a blank line,
    /// or one that is not about a connection.
    fn decode(&mut self, line: &[u8]) -> Result<Option<Record>, DecodeError> {
        if !FORMAT.has_object(line)? {
            return Ok(None);
        }
        let text = error::text(line)?;
        let head: Head<'_> = error::parse(text)?;
        let Some((scope, message)) = head.scope.zip(head.message) else {
            return Err(DecodeError::wrong_format(&FORMAT, line));
        };
        self.is_in_configuration = message.as_str().starts_with("running with config");
        let observation = match scope.as_str() {
            ACCESS_SCOPE => self.access(message.as_str(), text)?,
            POLICY_SCOPE => self.policy(message.as_str(), text)?,
            _ => None,
        };
        Ok(observation.map(Record::Flow))
    }

    fn expects_continuation(&self) -> bool {
        self.is_in_configuration
    }
}

impl Decoder {
    /// The identity with these parts.
    fn identity(
        &mut self,
        namespace: Option<&str>,
        pod: Option<&str>,
        mesh_identity: Option<&str>,
    ) -> Arc<ReportedIdentity> {
        if namespace.or(pod).or(mesh_identity).is_none() {
            return Arc::clone(&self.unknown_identity);
        }
        let Self { endpoints, names, cache_key, .. } = self;
        cache_key.clear();
        for part in [namespace, pod, mesh_identity] {
            let part = part.unwrap_or_default();
            cache_key.extend_from_slice(&part.len().to_le_bytes());
            cache_key.extend_from_slice(part.as_bytes());
        }
        endpoints.get_or_insert_with(cache_key, || {
            Arc::new(ReportedIdentity {
                namespace: namespace.map(|namespace| names.intern(namespace)),
                pod: pod.map(|pod| PodName::Exact(names.intern(pod))),
                mesh_identity: mesh_identity.map(|identity| names.intern(identity)),
                ..ReportedIdentity::default()
            })
        })
    }

    /// The endpoint that one side of an access line describes, without its address.
    fn endpoint(&mut self, side: &Side<'_>) -> FlowEndpoint {
        let mesh_identity = Text::non_empty(side.identity.as_ref());
        let mesh_identity = mesh_identity.map(|text| text.trim_prefix("spiffe://"));
        let namespace = Text::non_empty(side.namespace.as_ref());
        let pod = Text::non_empty(side.workload.as_ref());
        let identity = self.identity(namespace, pod, mesh_identity);
        FlowEndpoint { identity, address: None, names: Vec::new() }
    }
}

/// The message of a line in a scope that reports connections. If such a line holds no flow, its
/// message is unknown: ztunnel's log is not a stable interface.
#[cfg(feature = "live")]
pub(crate) fn message_about_connection(line: &[u8]) -> Option<String> {
    let head: Head<'_> = serde_json::from_slice(line).ok()?;
    let (scope, message) = head.scope.zip(head.message)?;
    // ztunnel logs this while a policy is created or deleted.
    let is_routine = message.as_str().starts_with("skipping unknown policy");
    (!is_routine && [ACCESS_SCOPE, POLICY_SCOPE].contains(&scope.as_str()))
        .then(|| message.0.into_owned())
}

/// Splits `NAMESPACE/NAME`, as ztunnel writes pods and policies.
fn namespaced(text: &str) -> Option<(&str, &str)> {
    text.split_once('/').filter(|(namespace, name)| !namespace.is_empty() && !name.is_empty())
}

#[cfg(test)]
mod tests;
