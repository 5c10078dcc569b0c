//! Compares the versions of the agent and of its CRDs with that of this program.
//!
//! The agent names its version on its Lease, and for teams on the table of neighbors in their namespace.
//! The CRDs name theirs in their descriptions, which every user may read. Releases up to 0.5.0 wrote
//! neither of the last two, so a table or a CRD without a version counts as older.

use std::collections::BTreeMap;
use std::fmt;

use kube::ResourceExt as _;
use netenf_api::metadata::AGENT_VERSION_ANNOTATION;
use netenf_api::{ConnectionTable, GROUP, RELEASE_PREFIX, VERSION};
use serde::Deserialize;

use crate::connection::Connection;
use crate::error::ClientError;
use crate::resource;

const OWN_VERSION: &str = env!("CARGO_PKG_VERSION");

/// A part of an installation whose minor version is older than that of this program.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum OlderPart {
    /// The agent, with its version if it names one.
    Agent(Option<String>),
    /// The custom resource definitions, with their version if they name one.
    Definitions(Option<String>),
}

/// What the API server publishes about the kinds of one API version.
#[derive(Default, Deserialize)]
#[serde(default)]
struct OpenApi {
    components: Components,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Components {
    schemas: BTreeMap<String, Schema>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Schema {
    description: String,
}

/// A warning if the agent's major or minor version is not that of this program.
pub fn version_skew(agent: &str) -> Option<String> {
    (minor_version(agent) != minor_version(OWN_VERSION)).then(|| {
        format!(
            "the agent has version {agent} and this plugin {OWN_VERSION}; upgrade the older one"
        )
    })
}

// === impl Connection ===

impl Connection {
    /// A warning if the leading agent is known to have another version than this program.
    pub fn version_warning(&self) -> Option<String> {
        version_skew(&self.leader().ok()?.version?)
    }

    /// The version that the agent has told a namespace, if the user may read it.
    pub fn agent_version_in(&self, namespace: &str) -> Option<String> {
        agent_version(self.maintained_table(namespace).ok()??)
    }

    /// The part of the installation that is older than this program, if there is one. It needs no
    /// rights outside `namespace`.
    pub fn find_older_part(&self, namespace: &str) -> Result<Option<OlderPart>, ClientError> {
        let agent = match self.leader() {
            Ok(leader) => Some(leader.version),
            // No agent runs, and the next one comes with the CRDs.
            Err(ClientError::Agent { .. }) => None,
            Err(_) => if_readable(self.maintained_table(namespace))?.flatten().map(agent_version),
        };
        let is_agent_known = agent.is_some();
        if let Some(version) = agent.filter(|version| is_older(version.as_deref())) {
            return Ok(Some(OlderPart::Agent(version)));
        }

        // A new namespace has no table yet, and older CRDs would drop the fields that they lack.
        let description = match self.policy_description() {
            Ok(Some(description)) => description,
            Ok(None) => return Ok(None),
            // The chart upgrades both, and an `allow` during an outage must not depend on this request.
            Err(_) if is_agent_known => return Ok(None),
            Err(error) => return Err(error),
        };
        let version = description
            .rsplit_once(RELEASE_PREFIX)
            .map(|(_, version)| version.trim_end_matches('.').to_owned());
        Ok(is_older(version.as_deref()).then_some(OlderPart::Definitions(version)))
    }

    /// The table of neighbors, if the agent keeps it up to date: beside proposals or policies.
    fn maintained_table(&self, namespace: &str) -> Result<Option<ConnectionTable>, ClientError> {
        let Some(table) = self.neighbors(namespace)? else { return Ok(None) };
        let (listing, _) = self.block_on(resource::list(self, Some(namespace)))?;
        Ok((!listing.objects.is_empty()).then_some(table))
    }

    /// The description in the CRD of policies; `None` if the API server does not show it.
    fn policy_description(&self) -> Result<Option<String>, ClientError> {
        let client = self.client();
        let read = async {
            let path = format!("/openapi/v3/apis/{GROUP}/{VERSION}");
            let request = http::Request::get(path).body(Vec::new());
            client.request::<OpenApi>(request.map_err(kube::Error::HttpError)?).await
        };
        let answer = self.block_on(self.request("read the version of netenf's CRDs", read));

        let mut schemas = if_readable(answer)?.unwrap_or_default().components.schemas.into_iter();
        let policy = schemas.find(|(name, _)| name.ends_with(".WorkloadNetworkPolicy"));
        Ok(policy.map(|(_, schema)| schema.description))
    }
}

impl fmt::Display for OlderPart {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (subject, version) = match self {
            Self::Agent(version) => ("the agent has", version),
            Self::Definitions(version) => ("the agent's CRDs have", version),
        };
        match version {
            Some(version) => write!(formatter, "{subject} the older version {version}")?,
            None => write!(formatter, "{subject} an older version")?,
        }
        write!(formatter, ", and this plugin has {OWN_VERSION}")
    }
}

fn agent_version(mut table: ConnectionTable) -> Option<String> {
    table.annotations_mut().remove(AGENT_VERSION_ANNOTATION)
}

/// `None` for something that does not exist, or that the user may not read.
fn if_readable<T>(answer: Result<T, ClientError>) -> Result<Option<T>, ClientError> {
    match answer {
        Err(error) if matches!(error.code(), Some(403 | 404)) => Ok(None),
        other => other.map(Some),
    }
}

fn is_older(version: Option<&str>) -> bool {
    version.and_then(minor_version) < minor_version(OWN_VERSION)
}

/// The first two numbers of a version.
fn minor_version(version: &str) -> Option<(u64, u64)> {
    let mut numbers = version.split('.').map(str::parse);
    Some((numbers.next()?.ok()?, numbers.next()?.ok()?))
}
