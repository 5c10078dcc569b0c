//! Errors of requests to a cluster, with a hint for each.

use std::error::Error;

use netenf_proposals::advice;
use netenf_proposals::text::{Advice, Command, Subcommand};

/// The longest message of a server that is shown. A proxy may answer with a whole web page.
const MAX_MESSAGE: usize = 1000;

/// An operation on a cluster that failed.
#[derive(Debug, Clone, thiserror::Error)]
pub enum ClientError {
    /// There is no kubeconfig, and the program does not run in a pod.
    #[error("no cluster is configured")]
    NoCluster,
    /// The kubeconfig, or a flag that overrides it, cannot be used.
    #[error("{problem}")]
    Config {
        /// What is wrong. It never quotes the file.
        problem: String,
        /// What the user can do.
        next_step: String,
    },
    /// There are no credentials, because a login plugin failed or a token expired.
    #[error("cannot log in: {problem}")]
    Login {
        /// What is wrong. It never quotes the plugin's output.
        problem: String,
        /// What the user can do.
        next_step: String,
    },
    /// The agent cannot be found or reached.
    #[error("{problem}")]
    Agent {
        /// What is wrong.
        problem: String,
        /// What the user can do.
        next_step: String,
    },
    /// The API server answered with an error.
    #[error("cannot {operation}: {message}")]
    Refused {
        /// The operation, as a verb and its object.
        operation: String,
        /// The HTTP status code.
        code: u16,
        /// The server's message.
        message: String,
    },
    /// There was no answer. A write may have been carried out.
    #[error("cannot {operation}: {cause}")]
    Unanswered {
        /// The operation, as a verb and its object.
        operation: String,
        /// What happened instead.
        cause: String,
    },
}

// === impl ClientError ===

impl ClientError {
    /// The HTTP status code, if the API server answered. A failed login counts as 401.
    pub fn code(&self) -> Option<u16> {
        match self {
            Self::Refused { code, .. } => Some(*code),
            Self::Login { .. } => Some(401),
            Self::NoCluster
            | Self::Config { .. }
            | Self::Agent { .. }
            | Self::Unanswered { .. } => None,
        }
    }

    /// What the user can do about the error.
    pub fn next_step(&self) -> Advice {
        match self {
            Self::NoCluster => "set KUBECONFIG, or add --kubeconfig FILE",
            Self::Config { next_step, .. }
            | Self::Login { next_step, .. }
            | Self::Agent { next_step, .. } => next_step,
            Self::Refused { code, message, .. } => return refusal_hint(*code, message),
            Self::Unanswered { cause, .. } => connection_hint(cause),
        }
        .into()
    }

    pub(crate) fn config(problem: impl Into<String>, next_step: impl Into<String>) -> Self {
        Self::Config { problem: problem.into(), next_step: next_step.into() }
    }

    pub(crate) fn login(problem: impl Into<String>, next_step: impl Into<String>) -> Self {
        Self::Login { problem: problem.into(), next_step: next_step.into() }
    }

    pub(crate) fn agent(problem: impl Into<String>, next_step: impl Into<String>) -> Self {
        Self::Agent { problem: problem.into(), next_step: next_step.into() }
    }

    /// Converts the error of a request that was sent to `route`.
    pub(crate) fn from_request(operation: &str, route: &str, error: &kube::Error) -> Self {
        let operation = operation.to_owned();
        if let kube::Error::Api(status) = error {
            let message = status.message.chars().take(MAX_MESSAGE).collect();
            return Self::Refused { operation, code: status.code, message };
        }
        if let Some(own) = chain(error).find_map(|cause| cause.downcast_ref::<Self>()) {
            return own.clone();
        }
        if chain(error).any(<dyn Error>::is::<kube::client::AuthError>) {
            return Self::login(
                "the token of the kubeconfig's auth-provider is expired or not usable",
                "renew it with kubectl auth whoami, then try again",
            );
        }
        Self::Unanswered { operation, cause: format!("{route}: {}", root_cause(error)) }
    }
}

/// The message of the innermost cause. The outer ones only name layers of libraries.
pub(crate) fn root_cause(error: &(dyn Error + 'static)) -> String {
    chain(error).last().unwrap_or(error).to_string()
}

fn chain<'a>(error: &'a (dyn Error + 'static)) -> impl Iterator<Item = &'a (dyn Error + 'static)> {
    std::iter::successors(Some(error), |&error| error.source())
}

fn refusal_hint(code: u16, message: &str) -> Advice {
    let has = |words: &[&str]| words.iter().any(|word| message.contains(word));
    match code {
        401 => {
            "your login is expired or not valid; log in again, and check it with kubectl auth whoami".into()
        }
        403 if has(&["cannot impersonate"]) => {
            "run without --as, or ask for the right to impersonate".into()
        }
        403 if has(&["\"pods/portforward\"", "\"leases\""]) => {
            "ask for the chart's Role network-enforcer-flow-reader in the agent's namespace; \
             if that is another namespace, add --agent-namespace NAMESPACE".into()
        }
        403 => {
            advice!["check -n, or ask for one of the chart's ClusterRoles: network-enforcer-viewer to read, network-enforcer-reviewer to edit, network-enforcer-promoter to enforce; ", Subcommand::Status, " shows your rights"]
        }
        404 if has(&["page not found", "could not find the requested resource"]) => {
            advice!["the CRDs of netenf are not installed; check kubectl config current-context, or run ", Subcommand::Install]
        }
        404 => advice!["check the name and the namespace with ", Command::from(Subcommand::Get).in_all_namespaces()],
        409 => "the object was changed meanwhile; run the command again".into(),
        429 | 500.. => "try again, and check the API server with kubectl get --raw /readyz".into(),
        _ => "correct what the message names, and run the command again".into(),
    }
}

fn connection_hint(cause: &str) -> &'static str {
    if cause.contains("certificate") {
        "check certificate-authority and tls-server-name with kubectl config view --minify"
    } else if cause.contains("no answer") {
        "check the connection with kubectl version, or wait longer with --request-timeout 2m"
    } else {
        "check the address with kubectl config view --minify, and the connection with kubectl version"
    }
}
