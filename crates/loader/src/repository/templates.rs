//! Reads what the templates of a chart depend on, without rendering them.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read as _};
use std::path::Path;
use std::sync::Arc;

use netenf_input::Input;

use crate::capabilities::Capabilities;

/// The most bytes that are read of an archive. Helm refuses larger charts.
const MAX_ARCHIVE: u64 = 100 << 20;

/// How the kinds of policies end.
const KINDS: [&str; 2] = ["NetworkPolicy", "AuthorizationPolicy"];

/// What `helm template` answers otherwise than an installer.
const CLUSTER_STATE: [&str; 3] = ["lookup \"", "Release.IsInstall", "Release.IsUpgrade"];

/// The templates of a chart and its dependencies.
#[derive(Default)]
pub(crate) struct Templates {
    /// The number of policies by the name of their file. The folders of subcharts differ in Helm's output.
    policies: BTreeMap<String, usize>,
    /// Whether some could not be read.
    is_incomplete: bool,
    has_capabilities: bool,
    /// The APIs that they ask for by name.
    tested_apis: BTreeSet<String>,
    /// Whether a file with a policy reads objects of the cluster, or asks whether this is an upgrade.
    pub(super) policy_reads_cluster: bool,
}

impl Templates {
    /// Reads a folder or an archive.
    pub(crate) fn read(chart: &Path) -> Self {
        let mut all = Self::default();
        let read = if chart.is_dir() { all.add_folder(chart) } else { all.add_archive(chart) };
        Self { is_incomplete: read.is_err(), ..all }
    }

    /// The capabilities besides the `known` ones for which they may give other objects, each with its doubt.
    pub(crate) fn alternatives(&self, known: &Capabilities) -> Vec<(Capabilities, &'static str)> {
        if self.has_capabilities || self.is_incomplete {
            known.alternatives(&self.tested_apis)
        } else {
            Vec::new()
        }
    }

    /// Whether a template has more policies than were `rendered`.
    pub(super) fn has_unrendered_policy(&self, rendered: &str) -> bool {
        let mut found = Self::default();
        for (source, text) in
            rendered.split("---\n# Source: ").filter_map(|text| text.split_once('\n'))
        {
            found.add(source, text.as_bytes());
        }
        let is_missing = |(name, count)| count > found.policies.get(name).unwrap_or(&0);
        self.is_incomplete || self.policies.iter().any(is_missing)
    }

    fn add_folder(&mut self, folder: &Path) -> io::Result<()> {
        for entry in folder.read_dir()? {
            let entry = entry?;
            let path = entry.path();
            if entry.file_type()?.is_symlink() && path.is_dir() {
                // It may lead in a circle.
                return Err(io::ErrorKind::Unsupported.into());
            } else if path.is_dir() {
                self.add_folder(&path)?;
            } else if folder.ends_with("charts") && path.extension().is_some_and(|end| end == "tgz")
            {
                self.add_archive(&path)?;
            } else if path.is_file() {
                self.add(&path.to_string_lossy(), &std::fs::read(&path)?);
            }
        }
        Ok(())
    }

    fn add_archive(&mut self, file: &Path) -> io::Result<()> {
        // A pipe can be read only once, and a reference is no file.
        if !file.is_file() {
            return Err(io::ErrorKind::NotFound.into());
        }
        let bytes = Input::from_argument(file).open(&Arc::default())?.take(MAX_ARCHIVE);
        for entry in tar::Archive::new(bytes).entries()? {
            let (mut entry, mut content) = (entry?, Vec::new());
            entry.by_ref().take(MAX_ARCHIVE).read_to_end(&mut content)?;
            self.add(&entry.path()?.to_string_lossy(), &content);
        }
        Ok(())
    }

    fn add(&mut self, path: &str, content: &[u8]) {
        let (path, text) = (path.replace('\\', "/"), String::from_utf8_lossy(content));
        // Values may be templates too, and an archive may have further ones.
        let is_archive = Path::new(&path).extension().is_some_and(|end| end == "tgz");
        self.has_capabilities |= is_archive || text.contains("Capabilities");
        let Some((_, name)) = path.rsplit_once("/templates/") else { return };
        if name == "NOTES.txt" || name.starts_with("tests/") {
            return;
        }
        let tested =
            text.split("APIVersions.Has \"").skip(1).filter_map(|rest| rest.split('"').next());
        self.tested_apis.extend(tested.map(str::to_owned));
        let policies = count_policies(&text);
        self.policy_reads_cluster |=
            policies > 0 && CLUSTER_STATE.iter().any(|call| text.contains(call));
        *self.policies.entry(name.to_owned()).or_default() += policies;
    }
}

fn count_policies(template: &str) -> usize {
    let text = template.replace(['"', '\''], "");
    let kinds = text
        .split("kind:")
        .skip(1)
        .filter_map(|rest| rest.trim_start().split(|letter: char| !letter.is_alphabetic()).next());
    kinds.filter(|kind| KINDS.iter().any(|end| kind.ends_with(end))).count()
}
