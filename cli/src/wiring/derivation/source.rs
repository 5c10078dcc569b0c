//! Reads manifests from files, and from the programs that render them.

use std::borrow::Cow;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use netenf_derive::Documents;
use netenf_objects::object::Detail;
use serde_json::Value;

use crate::error::CommandError;
use crate::output::{escaped, report};
use crate::wiring::cluster_state::read_files;

/// Kustomize quotes its input after these words.
const QUOTING_PHRASES: [&str; 2] = ["literal source", "in object"];

/// The names under which kustomize finds its file.
const KUSTOMIZATIONS: [&str; 3] = ["kustomization.yaml", "kustomization.yml", "Kustomization"];

/// The fields of a kustomization that change no object.
const PLAIN_FIELDS: [&str; 4] = ["apiVersion", "kind", "metadata", "resources"];

/// The flags that name manifests.
#[derive(Debug, clap::Args)]
pub(super) struct SourceArgs {
    /// File or folder with manifests; - is standard input (repeatable)
    #[arg(short = 'f', long = "filename", value_name = "PLACE")]
    filename: Vec<PathBuf>,
    /// Folder with a kustomization, which kubectl kustomize renders (repeatable)
    #[arg(short = 'k', long, value_name = "DIR")]
    kustomize: Vec<PathBuf>,
    /// Chart that helm template renders: a folder, an archive or a reference
    #[arg(long, value_name = "CHART", requires = "release")]
    chart: Option<PathBuf>,
    /// Name of the chart's release, which names and labels depend on
    #[arg(long, value_name = "NAME", requires = "chart")]
    release: Option<String>,
    /// Version of the chart; by default the latest
    #[arg(long, value_name = "VERSION", requires = "chart")]
    chart_version: Option<String>,
    /// File with values of the chart (repeatable)
    #[arg(long, value_name = "FILE", requires = "chart")]
    values: Vec<PathBuf>,
    /// Value of the chart, as for helm (repeatable)
    #[arg(long, value_name = "KEY=VALUE", requires = "chart")]
    set: Vec<String>,
}

/// A program that prints manifests.
struct Renderer<'a> {
    program: &'static str,
    verb: &'static str,
    /// What follows the verb.
    arguments: Vec<OsString>,
    /// What it renders.
    input: &'a Path,
}

// === impl SourceArgs ===

impl SourceArgs {
    pub(super) fn is_empty(&self) -> bool {
        self.filename.is_empty() && self.kustomize.is_empty() && self.chart.is_none()
    }

    /// Reads all manifests. Objects without a namespace belong to `namespace`.
    pub(super) fn read(&self, namespace: &str, detail: Detail) -> Result<Documents, CommandError> {
        let mut documents = Documents::default();
        for path in &self.filename {
            require_rendered(path)?;
            read_files(path, "--filename", &mut |name, text| {
                documents.read(name, text, detail, namespace)
            })?;
        }
        let kustomizations = self.kustomize.iter().map(|folder| Renderer {
            program: "kubectl",
            verb: "kustomize",
            arguments: vec!["--".into(), folder.into()],
            input: folder,
        });
        for renderer in kustomizations.chain(self.helm(namespace)) {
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
        if let Some(helm) = self.helm(namespace) {
            // Reading from memory does not fail.
            drop(documents.read(&helm.name(), helm.run()?.as_slice(), Detail::All, namespace));
        }
        Ok(documents)
    }

    fn helm(&self, namespace: &str) -> Option<Renderer<'_>> {
        let (chart, release) = self.chart.as_ref().zip(self.release.as_ref())?;
        let mut arguments: Vec<OsString> =
            ["--include-crds", "--namespace", namespace].map(OsString::from).into();
        arguments.extend(
            self.chart_version.iter().flat_map(|version| ["--version".into(), version.into()]),
        );
        arguments.extend(self.values.iter().flat_map(|file| ["--values".into(), file.into()]));
        arguments.extend(self.set.iter().flat_map(|value| ["--set".into(), value.into()]));
        arguments.extend(["--".into(), release.into(), chart.into()]);
        Some(Renderer { program: "helm", verb: "template", arguments, input: chart })
    }
}

// === impl Renderer ===

impl Renderer<'_> {
    /// Its name in messages. The arguments stay out of it, since values may be secret.
    fn name(&self) -> String {
        format!("{} {} {}", self.program, self.verb, self.input.display())
    }

    /// Runs it, reports its messages, and returns its output.
    fn run(&self) -> Result<Vec<u8>, CommandError> {
        let program = self.program;
        let mut command = Command::new(program);
        command.arg(self.verb).args(&self.arguments).stdin(Stdio::null());
        let output = command.output().map_err(|error| {
            CommandError::failed(format!("cannot run {program}"))
                .with_cause(error)
                .with_hint("install it, or pass the rendered manifests to -f")
        })?;
        for line in
            String::from_utf8_lossy(&output.stderr).lines().filter(|line| !line.trim().is_empty())
        {
            report(&escaped(&format!("{program}: {}", without_values(line))));
        }
        if !output.status.success() {
            return Err(CommandError::failed(format!(
                "{} failed with {}",
                self.name(),
                output.status
            ))
            .with_hint(format!("correct what {program} names above, and run the command again")));
        }
        Ok(output.stdout)
    }
}

/// A renderer's message up to where it quotes literals or an object, which may be a Secret.
fn without_values(line: &str) -> Cow<'_, str> {
    let ends = QUOTING_PHRASES.iter().filter_map(|phrase| Some(line.find(phrase)? + phrase.len()));
    ends.min()
        .map_or(line.into(), |end| format!("{} (the values are left out)", &line[..end]).into())
}

/// Fails for a chart or a kustomization at or below `path`, whose files are not what gets installed.
/// What cannot be read is left to the reader of the files.
fn require_rendered(path: &Path) -> Result<(), CommandError> {
    let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    let folder = path.parent().filter(|folder| *folder != Path::new("")).unwrap_or(Path::new("."));
    let shown = folder.display();
    if path.is_dir() {
        let entries = path.read_dir().into_iter().flatten().flatten();
        let visible =
            entries.filter(|entry| !entry.file_name().as_encoded_bytes().starts_with(b"."));
        let mut paths: Vec<PathBuf> = visible.map(|entry| entry.path()).collect();
        // The outermost one is named.
        paths.sort_by_cached_key(|path| (path.is_dir(), path.clone()));
        paths.iter().try_for_each(|path| require_rendered(path))
    } else if name == "Chart.yaml" && path.exists() {
        Err(CommandError::usage(format!("{shown} is a Helm chart")).with_hint(format!(
            "use --chart {shown} --release NAME, or pass the output of helm template {shown} to -f -"
        )))
    } else if KUSTOMIZATIONS.contains(&name) && !is_plain_kustomization(path, folder) {
        Err(CommandError::usage(format!("{shown} is a kustomization that changes or adds objects"))
            .with_hint(format!(
                "use -k {shown}, or pass the output of kubectl kustomize {shown} to -f -"
            )))
    } else {
        Ok(())
    }
}

/// Whether it only lists files beside it.
fn is_plain_kustomization(file: &Path, folder: &Path) -> bool {
    let Ok(bytes) = std::fs::read(file) else { return true };
    let Ok(Value::Object(fields)) = serde_saphyr::from_str(&String::from_utf8_lossy(&bytes)) else {
        return false;
    };
    let is_beside = |resource: &Value| {
        let name = resource.as_str().unwrap_or_default().trim_start_matches("./");
        !name.contains(['/', '\\']) && folder.join(name).is_file()
    };
    let resources = fields.get("resources").and_then(Value::as_array);
    fields.keys().all(|field| PLAIN_FIELDS.contains(&field.as_str()))
        && resources.into_iter().flatten().all(is_beside)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_values_in_a_renderers_message_are_left_out() {
        for line in [
            "error: loading KV pairs: literal sources [password=hunter2 oops]: invalid literal source oops",
            "error: missing metadata.name in object {{v1 Secret} map[password:hunter2]}",
        ] {
            let shown = without_values(line);
            assert!(shown.starts_with("error: ") && !shown.contains("hunter2"), "{shown}");
        }
        assert_eq!(without_values("error: no such file"), "error: no such file");
    }
}
