//! Asks the API server whether the owner of a token may send a request to the agent.
//!
//! A `TokenReview` finds the user of the token, and a `SubjectAccessReview` whether RBAC allows the
//! user to request the path. Servers of Kubernetes and of controller-runtime do the same. Results
//! are cached for as long as there.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use k8s_openapi::api::authentication::v1::{TokenReview, TokenReviewSpec, UserInfo};
use k8s_openapi::api::authorization::v1::{
    NonResourceAttributes, SubjectAccessReview, SubjectAccessReviewSpec,
};
use kube::api::PostParams;
use kube::{Api, Client};
use sha2::{Digest as _, Sha256};
use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout};

/// How long an allowed request stays allowed.
const ALLOWED_LIFETIME: Duration = Duration::from_mins(1);

/// How long a refused request stays refused.
const REFUSED_LIFETIME: Duration = Duration::from_secs(30);

/// Maximum number of cached results of either kind. Clients with unknown tokens therefore cannot
/// displace those that are allowed.
const MAX_CACHED: usize = 1024;

/// Maximum number of requests to the API server at a time. Further ones wait.
const MAX_REVIEWS: usize = 8;

/// Time limit of a review, including the time that it waits.
const TIMEOUT: Duration = Duration::from_secs(10);

/// The result of a review.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Access {
    /// The request is allowed.
    Allowed,
    /// The token is not valid.
    Unauthenticated,
    /// RBAC does not allow this user to send the request.
    Forbidden(String),
}

/// The API server did not review a request.
#[derive(Debug, thiserror::Error)]
pub enum ReviewError {
    /// The agent may not create reviews, or the API server did not answer.
    #[error("cannot create a {review}")]
    Failed {
        /// The kind of the review.
        review: &'static str,
        /// The cause.
        #[source]
        cause: kube::Error,
    },
    /// There was no result in time.
    #[error("the API server did not review the request in {} s", TIMEOUT.as_secs())]
    Timeout,
}

/// Reviews requests, and caches the results.
pub struct AccessReviewer {
    client: Client,
    allowed: Mutex<Cache>,
    refused: Mutex<Cache>,
    reviews: Semaphore,
}

/// Hash of a token, a verb and a path. The cache holds no tokens.
type Key = [u8; 32];

/// Results with the time when they expire.
#[derive(Default)]
struct Cache(HashMap<Key, (Instant, Access)>);

// === impl AccessReviewer ===

impl AccessReviewer {
    /// Creates a reviewer that sends its requests with `client`.
    pub fn new(client: Client) -> Self {
        let (allowed, refused) = (Mutex::default(), Mutex::default());
        Self { client, allowed, refused, reviews: Semaphore::new(MAX_REVIEWS) }
    }

    /// Whether the owner of `token` may use the HTTP method `verb` (in lower case) on `path`.
    ///
    /// # Errors
    /// If the API server does not review the request. The result is unknown then.
    pub async fn review(&self, token: &str, verb: &str, path: &str) -> Result<Access, ReviewError> {
        let key = key(&[token, verb, path]);
        if let Some(known) = self.cached(&key) {
            return Ok(known);
        }
        let review = async {
            let _permit = self.reviews.acquire().await;
            // Another request may have had the same question.
            match self.cached(&key) {
                Some(known) => Ok(known),
                None => self.request(token, verb, path).await,
            }
        };
        let access = timeout(TIMEOUT, review).await.map_err(|_| ReviewError::Timeout)??;
        let (cache, lifetime) = match access {
            Access::Allowed => (&self.allowed, ALLOWED_LIFETIME),
            Access::Unauthenticated | Access::Forbidden(_) => (&self.refused, REFUSED_LIFETIME),
        };
        lock(cache).insert(key, access.clone(), lifetime);
        Ok(access)
    }

    /// The user of a token for `audience`, and the node of the pod that the token is bound to.
    /// `None` if the token is not valid, or not that of a pod on a node.
    ///
    /// # Errors
    /// If the API server does not review the token.
    pub async fn review_pod_token(
        &self,
        token: &str,
        audience: &str,
    ) -> Result<Option<(String, String)>, ReviewError> {
        let review = async {
            let _permit = self.reviews.acquire().await;
            self.authenticate(token, Some(audience)).await
        };
        let user = timeout(TIMEOUT, review).await.map_err(|_| ReviewError::Timeout)??;
        Ok(user.and_then(|user| {
            let node = user.extra?.remove("authentication.kubernetes.io/node-name")?.pop()?;
            Some((user.username?, node))
        }))
    }

    fn cached(&self, key: &Key) -> Option<Access> {
        lock(&self.allowed).get(key).or_else(|| lock(&self.refused).get(key))
    }

    async fn request(&self, token: &str, verb: &str, path: &str) -> Result<Access, ReviewError> {
        let Some(user) = self.authenticate(token, None).await? else {
            return Ok(Access::Unauthenticated);
        };
        let name = user.username.clone().unwrap_or_default();
        let is_allowed = self.authorize(user, verb, path).await?;
        Ok(if is_allowed { Access::Allowed } else { Access::Forbidden(name) })
    }

    /// The user of the token; `None` if the token is not valid.
    async fn authenticate(
        &self,
        token: &str,
        audience: Option<&str>,
    ) -> Result<Option<UserInfo>, ReviewError> {
        let audiences = audience.map(|audience| vec![audience.to_owned()]);
        let spec = TokenReviewSpec { token: Some(token.to_owned()), audiences };
        let review = TokenReview { spec, ..TokenReview::default() };
        let reviews = Api::all(self.client.clone());
        let reviewed = reviews.create(&PostParams::default(), &review).await;
        let reviewed =
            reviewed.map_err(|cause| ReviewError::Failed { review: "TokenReview", cause })?;
        let status = reviewed.status.unwrap_or_default();
        Ok(status.user.filter(|_| status.authenticated == Some(true)))
    }

    async fn authorize(&self, user: UserInfo, verb: &str, path: &str) -> Result<bool, ReviewError> {
        let request =
            NonResourceAttributes { path: Some(path.to_owned()), verb: Some(verb.to_owned()) };
        let spec = SubjectAccessReviewSpec {
            user: user.username,
            groups: user.groups,
            uid: user.uid,
            extra: user.extra,
            non_resource_attributes: Some(request),
            resource_attributes: None,
        };
        let review = SubjectAccessReview { spec, ..SubjectAccessReview::default() };
        let reviews = Api::all(self.client.clone());
        let reviewed = reviews.create(&PostParams::default(), &review).await;
        let reviewed = reviewed
            .map_err(|cause| ReviewError::Failed { review: "SubjectAccessReview", cause })?;
        Ok(reviewed.status.is_some_and(|status| status.allowed && status.denied != Some(true)))
    }
}

// === impl Cache ===

impl Cache {
    fn get(&self, key: &Key) -> Option<Access> {
        let (expires, access) = self.0.get(key)?;
        (Instant::now() < *expires).then(|| access.clone())
    }

    /// Adds a result. If the cache is full, the one that expires first is removed.
    fn insert(&mut self, key: Key, access: Access, lifetime: Duration) {
        let now = Instant::now();
        self.0.retain(|_, (expires, _)| now < *expires);
        if self.0.len() >= MAX_CACHED {
            let first = self.0.iter().min_by_key(|(_, (expires, _))| *expires).map(|(key, _)| *key);
            first.and_then(|first| self.0.remove(&first));
        }
        self.0.insert(key, (now + lifetime, access));
    }
}

/// Locks a cache, even if a thread panicked while it held the lock: it is consistent after each
/// change.
fn lock(cache: &Mutex<Cache>) -> MutexGuard<'_, Cache> {
    cache.lock().unwrap_or_else(PoisonError::into_inner)
}

fn key(parts: &[&str]) -> Key {
    let mut hasher = Sha256::new();
    for part in parts {
        hasher.update(part.len().to_le_bytes());
        hasher.update(part);
    }
    hasher.finalize().into()
}

#[cfg(test)]
mod tests;
