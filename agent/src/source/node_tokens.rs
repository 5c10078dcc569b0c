//! Checks the tokens of node agents with the API server.

use std::fmt;
use std::sync::OnceLock;

use netenf_cluster::access_review::AccessReviewer;
use netenf_flows::node::{Authenticator, TOKEN_AUDIENCE};
use tonic::Status;

/// Accepts the tokens of the pods of one `ServiceAccount`.
pub(crate) struct NodeTokens {
    user: String,
    reviewer: OnceLock<AccessReviewer>,
}

impl NodeTokens {
    pub(crate) fn new(namespace: &str, account: &str) -> Self {
        let user = format!("system:serviceaccount:{namespace}:{account}");
        Self { user, reviewer: OnceLock::new() }
    }

    /// Sets the client that reviews the tokens.
    pub(super) fn connect(&self, client: &kube::Client) {
        self.reviewer.get_or_init(|| AccessReviewer::new(client.clone()));
    }
}

impl fmt::Debug for NodeTokens {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_tuple("NodeTokens").field(&self.user).finish()
    }
}

#[tonic::async_trait]
impl Authenticator for NodeTokens {
    async fn node_of(&self, token: &str) -> Result<String, Status> {
        let reviewer = self.reviewer.get().ok_or_else(|| Status::unavailable("starting"))?;
        match reviewer.review_pod_token(token, TOKEN_AUDIENCE).await {
            Ok(Some((user, node))) if user == self.user => Ok(node),
            Ok(Some(_) | None) => Err(Status::unauthenticated(format!(
                "the token is not that of a pod of {} for the audience {TOKEN_AUDIENCE}",
                self.user
            ))),
            Err(error) => {
                tracing::warn!(%error, "cannot check the token of a node agent");
                Err(Status::unavailable(error.to_string()))
            }
        }
    }
}
