//! The pending decisions that only earlier releases saved. They are written like any other.

use std::{fmt, slice};

use netenf_proposals::lifecycle::{self, AllowScope, Resource, Selection, Warning};
use serde::{Deserialize, Serialize};

use super::{DecisionError, allow, parse_networks};

/// A decision on the uncovered item with an ID, in one object.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum ItemDecision {
    /// Allows it by its domain names.
    AllowName(String),
    /// Allows it by these CIDRs, separated by commas.
    AllowNetworks(String, String),
    /// Accepts that it has no rule.
    Deny(String),
}

impl ItemDecision {
    pub(super) fn apply(
        &self,
        object: &Resource,
    ) -> Result<(Resource, Vec<Warning>), DecisionError> {
        match self {
            Self::AllowName(id) => allow(object, id, &AllowScope::Name),
            Self::AllowNetworks(id, networks) => {
                allow(object, id, &AllowScope::Networks(parse_networks(networks)?))
            }
            Self::Deny(id) => {
                let selection = Selection::Ids(slice::from_ref(id));
                Ok((lifecycle::accept_uncovered(object, selection)?, Vec::new()))
            }
        }
    }
}

impl fmt::Display for ItemDecision {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::AllowName(id) => write!(formatter, "allow {id} by name"),
            Self::AllowNetworks(id, networks) => write!(formatter, "allow {id} as {networks}"),
            Self::Deny(id) => write!(formatter, "leave {id} denied"),
        }
    }
}
