//! The flags that describe a cluster, which all commands with `--cluster-state` share.

use std::path::PathBuf;
use std::sync::Arc;

use clap::ArgGroup;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use netenf_objects::Plugin;

use crate::renderer::RenderArgs;
use crate::{LoadError, Manifests, Report};

/// The objects of a cluster, and what they may not show.
#[derive(Debug, Clone, Default, clap::Args)]
pub struct StateArgs {
    /// File or folder with the cluster's objects; - is standard input (repeatable)
    #[arg(long, value_name = "PLACE")]
    pub cluster_state: Vec<PathBuf>,
    /// What is rendered.
    #[command(flatten)]
    pub rendered: RenderArgs,
    /// The network plugin that enforces the policies; by default it is found among the objects
    #[arg(long, value_name = "NAME", ignore_case = true, value_parser = plugin_parser())]
    pub enforcer: Option<Plugin>,
    /// DNS domain of the cluster; by default cluster.local
    #[arg(long, value_name = "DOMAIN")]
    pub cluster_domain: Option<String>,
    /// The manifests of a release.
    #[arg(skip)]
    pub manifests: Option<Arc<Manifests>>,
}

/// Parses the value of `--enforcer`.
pub fn plugin_parser() -> impl TypedValueParser<Value = Plugin> {
    PossibleValuesParser::new(Plugin::names()).try_map(|name| Plugin::named(&name).ok_or("unknown"))
}

impl StateArgs {
    /// A group by which these flags need another one.
    pub fn requiring(other: &'static str) -> ArgGroup {
        let flags = ["cluster_state", "kustomize", "chart", "enforcer", "cluster_domain"];
        ArgGroup::new("objects").multiple(true).args(flags).requires(other)
    }

    /// Makes `-f` the short form of `--cluster-state`.
    pub fn with_short_flag(flag: clap::Arg) -> clap::Arg {
        if flag.get_id() == "cluster_state" { flag.short('f') } else { flag }
    }

    /// Reads `files`, the kustomization and the chart as [`Self::manifests`].
    pub fn read_manifests(
        &mut self,
        files: &[PathBuf],
        namespace: &str,
        report: Report,
    ) -> Result<(), LoadError> {
        if !files.is_empty() || !self.rendered.is_empty() {
            let rendered = std::mem::take(&mut self.rendered);
            self.manifests = Some(Manifests::read(files, &rendered, namespace, report)?.into());
        }
        Ok(())
    }

    /// Whether files, a kustomization or a chart are named.
    pub fn has_files(&self) -> bool {
        !self.cluster_state.is_empty() || !self.rendered.is_empty() || self.manifests.is_some()
    }

    /// The flags besides `--cluster-state`, for a suggested command.
    pub fn other_flags(&self) -> Vec<String> {
        let enforcer = self.enforcer.map(|plugin| format!("--enforcer={}", plugin.name));
        let domain =
            self.cluster_domain.as_ref().map(|domain| format!("--cluster-domain={domain}"));
        let manifests = self.manifests.iter().flat_map(|manifests| manifests.flags.clone());
        self.rendered.flags().into_iter().chain(manifests).chain(enforcer).chain(domain).collect()
    }
}
