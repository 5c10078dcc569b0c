//! Finds the files of releases, and compares values that a release wrote with those of today.

use std::path::{Path, PathBuf};

use serde_json::Value;

/// The last release. Its chart is upgraded, and its node agents work with today's programs.
pub const LAST_RELEASE: &str = "8bb0f1ed";

/// The checkout of a release with its programs, in a folder that is named like its commit.
pub struct Release {
    /// The root folder.
    pub checkout: PathBuf,
}

impl Release {
    /// The release in `NETENF_TEST_RELEASE`, whose programs are tested instead of today's.
    pub fn from_environment() -> Option<Self> {
        std::env::var_os("NETENF_TEST_RELEASE").map(|path| Self { checkout: path.into() })
    }

    /// The path of one of its programs.
    pub fn program(&self, name: &str) -> PathBuf {
        self.checkout.join("bin").join(name)
    }

    /// Its folder in `tests/compat`.
    pub fn recorded(&self) -> PathBuf {
        recorded(&self.checkout.file_name().unwrap_or_default().to_string_lossy())
    }
}

/// The folder with what the release of this commit stored.
pub fn recorded(commit: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/compat").join(commit)
}

/// Paths of values in `old` that `new` does not have, or has differently. More fields in `new` are
/// allowed. Fields with a name in `ignored` are not compared.
#[must_use]
pub fn missing_values(old: &Value, new: &Value, ignored: &[&str]) -> Vec<String> {
    let mut found = Vec::new();
    compare("", old, new, ignored, &mut found);
    found
}

fn compare(path: &str, old: &Value, new: &Value, ignored: &[&str], found: &mut Vec<String>) {
    match (old, new) {
        (Value::Object(old), Value::Object(_)) => {
            for (key, value) in old.iter().filter(|(key, _)| !ignored.contains(&key.as_str())) {
                compare(&format!("{path}.{key}"), value, &new[key.as_str()], ignored, found);
            }
        }
        (Value::Array(old), Value::Array(new)) if old.len() == new.len() => {
            for (index, (old, new)) in old.iter().zip(new).enumerate() {
                compare(&format!("{path}[{index}]"), old, new, ignored, found);
            }
        }
        _ if old == new => {}
        _ => found.push(format!("{path}: {old} is now {new}")),
    }
}
