//! Renders kustomizations and charts, whose files are not what gets installed.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use serde_json::Value;

use super::repository::{CHART, KUSTOMIZATIONS, RepositoryArgs};
use crate::error::CommandError;
use crate::output::{escaped, report};

/// Kustomize quotes its input after these words.
const QUOTING_PHRASES: [&str; 6] =
    ["invalid map key", "with config", "literal source", "in object", "patch from", "[patch:"];

/// These names of folders say nothing about an application.
const USUAL_FOLDERS: [&str; 6] =
    ["deploy", "k8s", "kubernetes", "kustomize", "manifests", "overlays"];

/// The most bytes of a renderer's error that a report has.
const MAX_MESSAGE: usize = 400;

/// The fields of a kustomization that change no object.
const PLAIN_FIELDS: [&str; 4] = ["apiVersion", "kind", "metadata", "resources"];

/// The flags that name a kustomization or a chart.
#[derive(Debug, Clone, Default, clap::Args)]
pub(crate) struct RenderArgs {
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
    #[command(flatten)]
    pub(crate) repository: RepositoryArgs,
}

/// A folder whose files are not what gets installed.
#[derive(Debug, Clone, Copy)]
pub(super) enum Template {
    Chart,
    Kustomization,
}

/// A program that prints manifests.
pub(super) struct Renderer<'a> {
    program: &'static str,
    verb: &'static str,
    /// What follows the verb.
    arguments: Vec<OsString>,
    /// What it renders.
    input: &'a Path,
}

// === impl RenderArgs ===

impl RenderArgs {
    pub(super) fn is_empty(&self) -> bool {
        self.kustomize.is_empty() && self.chart.is_none()
    }

    /// The same flags for other kustomizations or another chart; `None` if there are both or neither,
    /// or a file of values, which may have changed too.
    pub(super) fn with_places(&self, places: &[PathBuf]) -> Option<Self> {
        match (&self.kustomize[..], &self.chart, places) {
            ([_, ..], None, _) => Some(Self { kustomize: places.to_vec(), ..self.clone() }),
            ([], Some(_), [chart]) if self.values.is_empty() => {
                Some(Self { chart: Some(chart.clone()), ..self.clone() })
            }
            _ => None,
        }
    }

    /// A program for each kustomization, and one for the chart.
    pub(super) fn renderers(&self, namespace: &str) -> Vec<Renderer<'_>> {
        let kustomizations = self.kustomize.iter().map(|folder| Renderer {
            program: "kubectl",
            verb: "kustomize",
            arguments: vec!["--".into(), folder.into()],
            input: folder,
        });
        kustomizations.chain(self.helm(namespace)).collect()
    }

    /// The name of the release or kustomization, by the name of its renderer.
    pub(super) fn application_names(&self) -> BTreeMap<String, String> {
        let names: Vec<_> = self.kustomize.iter().map(|folder| application_name(folder)).collect();
        let of_folders = names.iter().zip(&self.kustomize).map(|(name, folder)| {
            if names.iter().chain(&self.release).filter(|other| *other == name).count() == 1 {
                return name.clone();
            }
            format!("{}-{name}", netenf_learn::name::short_hash(&folder.to_string_lossy()))
        });
        self.renderers("")
            .iter()
            .map(Renderer::name)
            .zip(of_folders.chain(self.release.clone()))
            .collect()
    }

    /// The flags for a suggested command. The values of `--set` may be secret, so they are left out.
    pub(super) fn flags(&self) -> Vec<String> {
        let paths = [
            ("-k", &self.kustomize[..]),
            ("--chart", self.chart.as_slice()),
            ("--values", &self.values),
        ];
        let paths = paths.into_iter().flat_map(|(flag, paths)| {
            paths.iter().map(move |path| (flag, path.display().to_string()))
        });
        let texts = [("--release", &self.release), ("--chart-version", &self.chart_version)];
        let texts = texts.into_iter().filter_map(|(flag, text)| Some((flag, text.clone()?)));
        let hidden = self.set.first().map(|_| ("--set", "KEY=VALUE".to_owned()));
        paths
            .chain(texts)
            .chain(hidden)
            .flat_map(|(flag, value)| [flag.to_owned(), value])
            .chain(self.repository.flags())
            .collect()
    }

    pub(super) fn helm(&self, namespace: &str) -> Option<Renderer<'_>> {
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
    pub(super) fn name(&self) -> String {
        format!("{} {} {}", self.program, self.verb, self.input.display())
    }

    /// Runs it, reports its messages, and returns its output.
    pub(super) fn run(&self) -> Result<Vec<u8>, CommandError> {
        let program = self.program;
        let mut command = Command::new(program);
        command.arg(self.verb).args(&self.arguments).stdin(Stdio::null());
        let output = command.output().map_err(|error| {
            CommandError::failed(format!("cannot run {program}"))
                .with_cause(error)
                .with_hint("install it, or pass the rendered manifests to -f")
        })?;
        for line in without_values(&String::from_utf8_lossy(&output.stderr))
            .lines()
            .filter(|line| !line.trim().is_empty())
        {
            report(&escaped(&format!("{program}: {line}")));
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

/// The last two names on the way to a kustomization that tell it from others.
fn application_name(folder: &Path) -> String {
    let path = folder.canonicalize().unwrap_or_else(|_| folder.to_owned());
    let mut names = Vec::new();
    for folder in path.ancestors() {
        names.extend(
            folder
                .file_name()
                .map(|name| name.to_string_lossy())
                .filter(|name| !USUAL_FOLDERS.contains(&&**name)),
        );
        if names.len() == 2 || folder.join(".git").exists() {
            break;
        }
    }
    names.reverse();
    names.join("-")
}

/// A renderer's message up to where it quotes literals or an object, which may be a Secret.
fn without_values(line: &str) -> Cow<'_, str> {
    let ends = QUOTING_PHRASES.iter().filter_map(|phrase| Some(line.find(phrase)? + phrase.len()));
    ends.min()
        .map_or(line.into(), |end| format!("{} (the values are left out)", &line[..end]).into())
}

/// Fails for a chart or a kustomization at or below `path`, whose files are not what gets installed.
/// What cannot be read is left to the reader of the files.
/// `flag` names the path, unless that is the -f of a command that also has -k and --chart.
pub(crate) fn require_rendered(path: &Path, flag: Option<&str>) -> Result<(), CommandError> {
    let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    let folder = path.parent().filter(|folder| *folder != Path::new("")).unwrap_or(Path::new("."));
    if path.is_dir() {
        let entries = path.read_dir().into_iter().flatten().flatten();
        let visible =
            entries.filter(|entry| !entry.file_name().as_encoded_bytes().starts_with(b"."));
        let mut paths: Vec<PathBuf> = visible.map(|entry| entry.path()).collect();
        // The outermost one is named.
        paths.sort_by_cached_key(|path| (path.is_dir(), path.clone()));
        paths.iter().try_for_each(|path| require_rendered(path, flag))
    } else if name == CHART && path.exists() {
        Err(needs_rendering(Template::Chart, folder, flag))
    } else if KUSTOMIZATIONS.contains(&name) && !is_plain_kustomization(path, folder) {
        Err(needs_rendering(Template::Kustomization, folder, flag))
    } else {
        Ok(())
    }
}

/// The error of [`require_rendered`].
pub(super) fn needs_rendering(
    template: Template,
    folder: &Path,
    flag: Option<&str>,
) -> CommandError {
    let shown = folder.display();
    let (what, own_flags, program) = match template {
        Template::Chart => {
            ("a Helm chart", format!("--chart {shown} --release NAME"), "helm template")
        }
        Template::Kustomization => (
            "a kustomization that changes or adds objects",
            format!("-k {shown}"),
            "kubectl kustomize",
        ),
    };
    CommandError::usage(format!("{shown} is {what}")).with_hint(match flag {
        None => format!("use {own_flags}, or pass the output of {program} {shown} to -f -"),
        Some(flag) => format!("pass the output of {program} {shown} to {flag} -"),
    })
}

/// Runs a renderer in `folder`, and returns its output, or its error on one line.
pub(super) fn run_quietly(command: &mut Command, folder: &Path) -> Result<String, String> {
    let output = command.current_dir(folder).stdin(Stdio::null()).output();
    let program = command.get_program().display();
    let output = output.map_err(|error| format!("cannot run {program}: {error}"))?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
    }
    let text = String::from_utf8_lossy(&output.stderr).replace(&*folder.to_string_lossy(), "");
    let lines = text
        .lines()
        .filter(|line| !line.starts_with("# Warning") && !line.starts_with("Use --debug"));
    let line = lines.flat_map(str::split_whitespace).collect::<Vec<_>>().join(" ");
    let line = without_values(&line);
    // The cause comes last.
    Err(format!(
        "{program}: {}",
        &line[line.ceil_char_boundary(line.len().saturating_sub(MAX_MESSAGE))..]
    ))
}

/// Writes a file for a renderer, with its folders.
pub(super) fn write_file(path: &Path, content: impl AsRef<[u8]>) -> Result<(), String> {
    let folder = path.parent().map_or(Ok(()), std::fs::create_dir_all);
    folder
        .and_then(|()| std::fs::write(path, content))
        .map_err(|error| format!("cannot write {}: {error}", path.display()))
}

/// Whether it only lists files in its folder or below.
fn is_plain_kustomization(file: &Path, folder: &Path) -> bool {
    let Ok(bytes) = std::fs::read(file) else { return true };
    let Ok(Value::Object(fields)) = serde_saphyr::from_str(&String::from_utf8_lossy(&bytes)) else {
        return false;
    };
    let is_below = |resource: &Value| {
        let name = resource.as_str().unwrap_or_default().trim_start_matches("./");
        !name.contains("..") && Path::new(name).is_relative() && folder.join(name).is_file()
    };
    let resources = fields.get("resources").and_then(Value::as_array);
    fields.keys().all(|field| PLAIN_FIELDS.contains(&field.as_str()))
        && resources.into_iter().flatten().all(is_below)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kustomization_has_a_name_of_its_own() {
        let folders =
            ["cart/k8s/overlays/prod", "pay/k8s/overlays/prod", "a/web/prod", "b/web/prod", "."];
        let args =
            RenderArgs { kustomize: folders.map(PathBuf::from).into(), ..RenderArgs::default() };
        let names: std::collections::BTreeSet<_> = args.application_names().into_values().collect();
        assert!(
            names.len() == 5 && names.contains("cart-prod") && !names.contains("."),
            "{names:?}"
        );
    }

    #[test]
    fn the_values_in_a_renderers_message_are_left_out() {
        for line in [
            "error: loading KV pairs: literal sources [password=hunter2 oops]: invalid literal source oops",
            "error: missing metadata.name in object {{v1 Secret} map[password:hunter2]}",
            "error: trouble configuring builtin PatchTransformer with config: `\n value: hunter2",
            "error: yaml: invalid map key: map[hunter2:nil]",
        ] {
            let shown = without_values(line);
            assert!(shown.starts_with("error: ") && !shown.contains("hunter2"), "{shown}");
        }
        assert_eq!(without_values("error: no such file"), "error: no such file");
    }
}
