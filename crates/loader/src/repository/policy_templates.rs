//! Finds out whether a chart has policies that its values have turned off.

use std::collections::BTreeMap;
use std::io::{self, Read as _};
use std::path::Path;
use std::sync::Arc;

use netenf_input::Input;

/// The most bytes that are read of an archive. Helm refuses larger charts.
const MAX_ARCHIVE: u64 = 100 << 20;

/// How the kinds of policies end.
const KINDS: [&str; 2] = ["NetworkPolicy", "AuthorizationPolicy"];

/// The number of policies by the name of their file. The folders of subcharts differ in Helm's output.
#[derive(Default)]
struct PolicyCounts(BTreeMap<String, usize>);

/// Whether a template of `chart`, which is a folder or an archive, has more policies than were `rendered`.
pub(super) fn has_unrendered_policy(chart: &Path, rendered: &str) -> bool {
    let (mut written, mut found) = (PolicyCounts::default(), PolicyCounts::default());
    for (source, text) in rendered.split("---\n# Source: ").filter_map(|text| text.split_once('\n'))
    {
        found.add(source, text.as_bytes());
    }
    let read = if chart.is_dir() { written.add_folder(chart) } else { written.add_archive(chart) };
    read.is_err() || written.0.iter().any(|(name, count)| count > found.0.get(name).unwrap_or(&0))
}

impl PolicyCounts {
    fn add_folder(&mut self, folder: &Path) -> io::Result<()> {
        for entry in folder.read_dir()? {
            let path = entry?.path();
            if path.is_dir() {
                self.add_folder(&path)?;
            } else if folder.ends_with("charts") && path.extension().is_some_and(|end| end == "tgz")
            {
                self.add_archive(&path)?;
            } else {
                self.add(&path.to_string_lossy(), &std::fs::read(&path)?);
            }
        }
        Ok(())
    }

    fn add_archive(&mut self, file: &Path) -> io::Result<()> {
        let bytes = Input::from_argument(file).open(&Arc::default())?.take(MAX_ARCHIVE);
        for entry in tar::Archive::new(bytes).entries()? {
            let (mut entry, mut content) = (entry?, Vec::new());
            entry.by_ref().take(MAX_ARCHIVE).read_to_end(&mut content)?;
            self.add(&entry.path()?.to_string_lossy(), &content);
        }
        Ok(())
    }

    fn add(&mut self, path: &str, content: &[u8]) {
        let path = path.replace('\\', "/");
        let Some((_, name)) = path.rsplit_once("/templates/") else { return };
        if name == "NOTES.txt" || name.starts_with("tests/") {
            return;
        }
        let text = String::from_utf8_lossy(content).replace(['"', '\''], "");
        let kinds = text.split("kind:").skip(1).filter_map(|rest| {
            rest.trim_start().split(|letter: char| !letter.is_alphabetic()).next()
        });
        let policies = kinds.filter(|kind| KINDS.iter().any(|end| kind.ends_with(end)));
        *self.0.entry(name.to_owned()).or_default() += policies.count();
    }
}
