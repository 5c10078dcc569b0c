//! Flags about what is learned.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use clap::{Args, ValueEnum};
use netenf_api::Backend;
use netenf_learn::label::{KeyPattern, LabelRules};
use netenf_learn::{Config, Limits, Scope};

use crate::duration;

/// What is learned, and how much of it.
#[derive(Debug, Args)]
pub(crate) struct LearningArguments {
    /// How often new rules are written to proposals
    #[arg(long, env = "NETENF_LEARNING_FLUSH_INTERVAL", default_value = "5s", value_parser = duration::parse)]
    pub(crate) learning_flush_interval: Duration,

    /// Namespaces whose workloads get proposals [default: all]
    #[arg(long, env = "NETENF_LEARNING_INCLUDE_NAMESPACES", value_delimiter = ',')]
    learning_include_namespaces: Vec<String>,

    /// Namespaces whose workloads get no proposals
    #[arg(
        long,
        env = "NETENF_LEARNING_EXCLUDE_NAMESPACES",
        value_delimiter = ',',
        default_value = "kube-system"
    )]
    learning_exclude_namespaces: Vec<String>,

    /// Kinds of workloads that get proposals
    #[arg(long, env = "NETENF_LEARNING_SUBJECTS", default_value = "workloads")]
    learning_subjects: Subjects,

    /// More labels to leave out of selectors because they change; a key may end with *
    #[arg(long, env = "NETENF_LEARNING_IGNORE_LABELS", value_delimiter = ',')]
    learning_ignore_labels: Vec<KeyPattern>,

    /// Labels to keep in selectors although they seem to change; a key may end with *
    #[arg(long, env = "NETENF_LEARNING_SELECTOR_LABELS", value_delimiter = ',')]
    learning_selector_labels: Vec<KeyPattern>,

    /// What to do with peers outside the cluster
    #[arg(long, env = "NETENF_LEARNING_EXTERNAL_PEERS", default_value = "uncovered")]
    learning_external_peers: ExternalPeers,

    /// Maximum number of peers in a proposal
    #[arg(long, env = "NETENF_LEARNING_MAX_RULES", default_value_t = 250)]
    learning_max_rules: u32,

    /// Maximum number of ports of a peer
    #[arg(long, env = "NETENF_LEARNING_MAX_PORTS", default_value_t = 100)]
    learning_max_ports: u32,

    /// Maximum number of proposals
    #[arg(long, env = "NETENF_LEARNING_MAX_PROPOSALS", default_value_t = 20_000)]
    learning_max_proposals: u32,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Subjects {
    /// Deployments, `StatefulSets` and `DaemonSets`
    Workloads,
    /// All kinds that own pods, and pods without an owner
    All,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum ExternalPeers {
    /// List them as uncovered, for you to decide
    Uncovered,
    /// Add a rule for each address
    Addresses,
    /// Add a rule for each domain name; list other addresses as uncovered
    Names,
}

// === impl LearningArguments ===

impl LearningArguments {
    /// The configuration of the learner for an agent in `own_namespace`.
    pub(super) fn config(&self, backend: Backend, own_namespace: Option<&str>) -> Config {
        let limit = |value: u32| usize::try_from(value).unwrap_or(usize::MAX);
        let included = self.learning_include_namespaces.iter();
        Config {
            backend: netenf_proposals::backend::capabilities(backend),
            scope: Scope {
                namespaces: included.map(|name| name.as_str().into()).collect(),
                exclude_namespaces: self.excluded_namespaces(own_namespace),
                ..Scope::default()
            },
            subjects: match self.learning_subjects {
                Subjects::Workloads => netenf_learn::Subjects::Standard,
                Subjects::All => netenf_learn::Subjects::All,
            },
            external: match self.learning_external_peers {
                ExternalPeers::Uncovered => netenf_learn::ExternalPeers::Uncovered,
                ExternalPeers::Addresses => netenf_learn::ExternalPeers::Addresses,
                ExternalPeers::Names => netenf_learn::ExternalPeers::Names,
            },
            limits: Limits {
                peers: limit(self.learning_max_rules),
                ports: limit(self.learning_max_ports),
                proposals: limit(self.learning_max_proposals),
                ..Limits::default()
            },
            ..Config::default()
        }
    }

    /// The rules for the labels in selectors.
    pub(crate) fn label_rules(&self) -> LabelRules {
        LabelRules::new(&self.learning_ignore_labels, &self.learning_selector_labels)
    }

    /// Namespaces whose workloads get no proposals. The agent's own is among them unless it is
    /// included by name, since a policy could cut the agent off from the API server.
    fn excluded_namespaces(&self, own_namespace: Option<&str>) -> BTreeSet<Arc<str>> {
        let is_included =
            |name: &&str| self.learning_include_namespaces.iter().any(|it| it == name);
        let own = own_namespace.filter(|name| !is_included(name));
        let excluded = self.learning_exclude_namespaces.iter().map(String::as_str);
        for namespace in excluded.clone().filter(is_included) {
            tracing::warn!(
                namespace,
                "an included namespace gets no proposals; remove it from --learning-exclude-namespaces"
            );
        }
        excluded.chain(own).map(Into::into).collect()
    }
}
