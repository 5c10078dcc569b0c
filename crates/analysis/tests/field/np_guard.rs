//! Compares verdicts and explanations with the expected output of np-guard's netpol-analyzer for its own tests
//! (`corpora/manifests/_oracle`).
//!
//! np-guard only covers TCP, UDP, SCTP and IPv4. Its lines about `{ingress-controller}` come from Ingresses and Routes,
//! not from policies, and are left out. It stores each list as text, CSV and JSON; the text is used.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use netenf_analysis::reachability::Reachability;
use netenf_learn::Workload;
use netenf_objects::{Index, object};
use netenf_policy::{Endpoint, Policies};

use self::choice::Choice;
use self::line::Lines;

mod choice;
mod explained;
mod exposure;
mod line;

/// np-guard's name for the client of Ingresses and Routes.
const INGRESS_CONTROLLER: &str = "{ingress-controller}";

/// A folder of objects, read.
struct Input {
    index: Index,
    /// Top-level workloads with their endpoints.
    workloads: Vec<(Workload, Vec<Endpoint>)>,
}

impl Input {
    /// Reads all objects below a folder; `taken` changes each text first.
    fn read(folder: &Path, taken: impl Fn(String) -> String) -> Self {
        let mut objects = Vec::new();
        for path in files_below(folder) {
            let text = taken(std::fs::read_to_string(&path).unwrap());
            let (read, told) = object::parse_objects(&path.display().to_string(), &text);
            assert_eq!(told, [], "np-guard's objects must be readable");
            objects.extend(read);
        }
        let index = Index::of(objects);
        let tops: Vec<Workload> = index.top_workloads().cloned().collect();
        let endpoints = |workload: &Workload| index.endpoints_of(workload).unwrap();
        let workloads = tops.into_iter().map(|top| (top.clone(), endpoints(&top))).collect();
        Self { index, workloads }
    }

    fn reach(&self) -> Reachability {
        Reachability::new(self.index.policies())
    }

    fn policies(&self) -> Policies<'_> {
        Policies::new(self.index.policies().map(|policy| &**policy))
    }

    /// Allowed connections in np-guard's format.
    fn lines(&self) -> BTreeSet<String> {
        Lines::ours(&self.reach().links(&self.index, &self.workloads, |_| true)).whole()
    }

    /// The endpoints of a workload, by np-guard's name for it.
    fn endpoints(&self, named: &str) -> &[Endpoint] {
        let found = self.workloads.iter().find(|(workload, _)| line::name(workload) == named);
        &found.expect("a workload that np-guard names").1
    }
}

fn files_below(folder: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let mut files: Vec<PathBuf> = entries
        .flat_map(|path| if path.is_dir() { files_below(&path) } else { vec![path] })
        .filter(|path| {
            let name = path.file_name().unwrap().to_str().unwrap();
            // The folders also contain np-guard's output.
            !name.starts_with("connlist_output")
        })
        .collect();
    files.sort();
    files
}

fn oracle() -> Option<PathBuf> {
    Some(netenf_testkit::shared()?.join("corpora/manifests/_oracle"))
}

/// All expected outputs of one kind, each with the folder of its input.
fn expected(oracle: &Path, class: &str) -> Vec<(String, String)> {
    let suffix = format!("_{class}_output.txt");
    let mut all = Vec::new();
    for path in files_below(&oracle.join("_expected")) {
        if let Some(folder) = path.file_name().unwrap().to_str().unwrap().strip_suffix(&suffix) {
            all.push((folder.to_owned(), std::fs::read_to_string(&path).unwrap()));
        }
    }
    assert_ne!(all, [], "np-guard expects something of its {class} tests");
    all
}

#[test]
#[ignore = "needs ../shared; `make test-all` runs it"]
fn allows_the_same_connections_as_np_guard() {
    let Some(oracle) = oracle() else { return };
    let mut choices = BTreeSet::new();
    let lists = [expected(&oracle, "connlist"), expected(&oracle, "exposure")].concat();
    for (folder, text) in lists {
        let theirs = Lines::theirs(exposure::before(&text)).whole();
        let ours =
            |taken: &dyn Fn(String) -> String| Input::read(&oracle.join(&folder), taken).lines();
        if let Some(choice) = Choice::of(&folder) {
            assert_ne!(ours(&|text| text), theirs, "{folder} needs no {choice:?} any more");
            choices.insert(choice);
        }
        line::assert_same(&folder, &ours(&|text| Choice::taken(&folder, text)), &theirs);
    }
    assert_eq!(choices, BTreeSet::from(Choice::ALL), "what np-guard chose still occurs");
}

#[test]
#[ignore = "needs ../shared; `make test-all` runs it"]
fn names_the_same_policies_as_np_guard() {
    let Some(oracle) = oracle() else { return };
    for (folder, text) in expected(&oracle, "explain") {
        let input = Input::read(&oracle.join(&folder), |text| Choice::taken(&folder, text));
        let pairs = explained::pairs(&text);
        assert!(!pairs.is_empty(), "{folder}: something is explained");
        for pair in pairs {
            pair.check(&folder, &input);
        }
    }
}

#[test]
#[ignore = "needs ../shared; `make test-all` runs it"]
fn finds_the_same_exposure_as_np_guard() {
    let Some(oracle) = oracle() else { return };
    for (folder, text) in expected(&oracle, "exposure") {
        let input = Input::read(&oracle.join(&folder), |text| Choice::taken(&folder, text));
        line::assert_same(&folder, &exposure::ours(&input), &exposure::theirs(&text));
    }
}
