//! Reads manifests from files, and from the programs that render them.

use std::path::PathBuf;

use netenf_derive::Documents;
use netenf_objects::object::Detail;

use crate::error::CommandError;
use crate::wiring::cluster_state::read_files;
use crate::wiring::renderer::{RenderArgs, require_rendered};

/// The flags that name manifests.
#[derive(Debug, clap::Args)]
pub(super) struct SourceArgs {
    /// File or folder with manifests; - is standard input (repeatable)
    #[arg(short = 'f', long = "filename", value_name = "PLACE")]
    filename: Vec<PathBuf>,
    #[command(flatten)]
    rendered: RenderArgs,
}

// === impl SourceArgs ===

impl SourceArgs {
    pub(super) fn is_empty(&self) -> bool {
        self.filename.is_empty() && self.rendered.is_empty()
    }

    /// Reads all manifests. Objects without a namespace belong to `namespace`.
    pub(super) fn read(&self, namespace: &str, detail: Detail) -> Result<Documents, CommandError> {
        let mut documents = Documents::default();
        for path in &self.filename {
            require_rendered(path, None)?;
            read_files(path, "--filename", &mut |name, text| {
                documents.read(name, text, detail, namespace)
            })?;
        }
        for renderer in self.rendered.renderers(namespace) {
            let (text, known) =
                (renderer.run()?, documents.objects.len() + documents.findings.len());
            // Reading from memory does not fail.
            drop(documents.read(&renderer.name(), text.as_slice(), detail, namespace));
            if documents.objects.len() + documents.findings.len() == known {
                return Err(CommandError::failed(format!(
                    "{} has no Kubernetes objects",
                    renderer.name()
                ))
                .with_hint("check its resources or values"));
            }
        }
        if self.is_empty() || !documents.objects.is_empty() {
            return Ok(documents);
        }
        let cause = documents
            .findings
            .first()
            .map(|first| format!(": {}: {}", first.subject, first.message));
        let source = if self.filename.is_empty() { "the rendered text" } else { "--filename" };
        Err(CommandError::failed(format!(
            "{source} has no Kubernetes objects{}",
            cause.unwrap_or_default()
        ))
        .with_hint("give YAML or JSON files, a kustomization with -k, or a chart with --chart"))
    }

    pub(super) fn render_chart(&self, namespace: &str) -> Result<Documents, CommandError> {
        let mut documents = Documents::default();
        if let Some(helm) = self.rendered.helm(namespace) {
            // Reading from memory does not fail.
            drop(documents.read(&helm.name(), helm.run()?.as_slice(), Detail::All, namespace));
        }
        Ok(documents)
    }
}
