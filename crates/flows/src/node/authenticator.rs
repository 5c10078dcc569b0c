//! Finds the node of an agent by the token of its pod. The agents of all nodes may share one
//! certificate, but the kubelet gets tokens only for the pods of its own node.

use std::fmt;

use tonic::Status;
use tonic::metadata::MetadataMap;

/// The audience of the tokens. The API server accepts them for nothing else.
pub const TOKEN_AUDIENCE: &str = "netenf-node-reports";

/// Checks the tokens of node agents.
#[tonic::async_trait]
pub trait Authenticator: fmt::Debug + Send + Sync {
    /// The node of the pod that the token belongs to.
    async fn node_of(&self, token: &str) -> Result<String, Status>;
}

/// The bearer token of a request.
pub(super) fn token(metadata: &MetadataMap) -> Result<&str, Status> {
    let header = metadata.get("authorization").and_then(|value| value.to_str().ok());
    header.and_then(|value| value.strip_prefix("Bearer ")).ok_or_else(|| {
        Status::unauthenticated("the node agent sent no token; set --provider-token-file")
    })
}
