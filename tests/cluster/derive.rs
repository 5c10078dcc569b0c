//! `derive` and `apply` with a real API server.

use std::process::Command;

use netenf_testkit::background::Background;
use netenf_testkit::binary::peer_program;
use netenf_testkit::control_plane::{Client, ControlPlane, Loan, Options};
use tempfile::NamedTempFile;

use crate::kubectl::Kubectl;

mod apply;
mod output;
mod sources;
mod with_agent;

/// A namespace and the manifests of a shop for it.
struct Shop<'a> {
    client: &'a Client,
    namespace: &'static str,
    kubectl: Kubectl<'a>,
    file: NamedTempFile,
}

/// Borrows a control plane with our definitions and Cilium's own. No agent and no Cilium runs.
fn plane_with_cilium() -> Loan {
    let cilium = peer_program("hubble").with_file_name("data/ciliumnetworkpolicies.yaml");
    let definitions = vec![crate::repository().join("crds"), cilium];
    ControlPlane::borrow(&Options { definitions, ..Options::default() }).unwrap()
}

impl<'a> Shop<'a> {
    fn new(client: &'a Client, namespace: &'static str) -> Self {
        let shop = Self {
            client,
            namespace,
            kubectl: Kubectl::new(client, namespace),
            file: NamedTempFile::new().unwrap(),
        };
        std::fs::write(
            &shop.file,
            include_str!("derive/shop.yaml").replace("NAMESPACE", namespace),
        )
        .unwrap();
        shop
    }

    fn replace(&self, old: &str, new: &str) {
        std::fs::write(&self.file, std::fs::read_to_string(&self.file).unwrap().replace(old, new))
            .unwrap();
    }

    fn command(&self, words: &str) -> Command {
        self.client.plugin(&format!(
            "{words} -n {} -f {}",
            self.namespace,
            self.file.path().display()
        ))
    }

    fn start(&self, words: &str) -> Background {
        Background::start(self.command(words))
    }

    /// Checks the exit code and parts of the output, and returns the output.
    #[track_caller]
    fn expect(&self, words: &str, code: i32, parts: &[&str]) -> String {
        self.start(words).ends(code, parts)
    }

    fn names(&self, resource: &str) -> String {
        self.kubectl.run(&format!("get {resource} -o=jsonpath={{.items[*].metadata.name}}"))
    }
}
