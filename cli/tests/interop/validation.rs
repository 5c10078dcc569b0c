//! Validates documents with the code of the Kubernetes API server (`tests/peers/kube-validate`).

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use netenf_testkit::binary::peer_program;

/// The documents that the API server accepts and refuses, in their order.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Validation {
    /// `KIND NAMESPACE/NAME` of the accepted documents.
    pub(crate) accepted: Vec<String>,
    /// `KIND NAMESPACE/NAME: reason` of the refused documents.
    pub(crate) refused: Vec<String>,
    /// The warnings of the server.
    pub(crate) warnings: String,
}

/// The folder of our custom resource definitions.
pub(crate) fn definitions() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../crds")
}

/// Istio's definition of `AuthorizationPolicy`; `None` without the shared test data.
pub(crate) fn istio_definition() -> Option<PathBuf> {
    netenf_testkit::foreign_crds::published("AuthorizationPolicy")
}

/// Validates documents as new objects.
pub(crate) fn create(documents: &str) -> Validation {
    validate(documents, None)
}

/// Validates documents as updates of the `old` documents with the same names.
pub(crate) fn update(old: &str, documents: &str) -> Validation {
    let mut file = tempfile::NamedTempFile::new().unwrap();
    file.write_all(old.as_bytes()).unwrap();
    validate(documents, Some(file.path()))
}

fn validate(documents: &str, old: Option<&Path>) -> Validation {
    let mut command = Command::new(peer_program("kube-validate"));
    command.arg("-crds").arg(definitions());
    if documents.contains("security.istio.io/") {
        command.arg("-crds").arg(istio_definition().expect("the test checks this first"));
    }
    if documents.contains("apiVersion: cilium.io/") {
        command.arg("-crds").arg(peer_program("cilium-oracle").with_file_name("data"));
    }
    if let Some(old) = old {
        command.arg("-old").arg(old);
    }
    command.arg("-").stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().unwrap();
    // The program reads all input before it writes, so this cannot deadlock.
    child.stdin.take().unwrap().write_all(documents.as_bytes()).unwrap();
    let output = child.wait_with_output().unwrap();
    let mut validation =
        Validation { warnings: String::from_utf8(output.stderr).unwrap(), ..Validation::default() };
    for line in String::from_utf8(output.stdout).unwrap().lines() {
        match line.split_once(' ') {
            Some(("ok", key)) => validation.accepted.push(key.to_owned()),
            Some(("refused", rest)) => validation.refused.push(rest.to_owned()),
            _ => panic!("unexpected output of kube-validate: {line:?}"),
        }
    }
    let code = i32::from(!validation.refused.is_empty());
    assert_eq!(output.status.code(), Some(code), "{validation:?}");
    validation
}

// === impl Validation ===

impl Validation {
    /// The accepted documents; panics if one was refused or caused a warning.
    #[track_caller]
    pub(crate) fn all_accepted(self) -> Vec<String> {
        assert!(self.refused.is_empty() && self.warnings.is_empty(), "{self:#?}");
        self.accepted
    }

    /// The reason why the only document was refused; panics if it was accepted.
    #[track_caller]
    pub(crate) fn refusal(self) -> String {
        assert!(self.accepted.is_empty() && self.refused.len() == 1, "{self:#?}");
        self.refused.concat()
    }
}
