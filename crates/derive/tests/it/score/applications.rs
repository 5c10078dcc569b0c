//! Scores applications as people install them, against labelled connections.
#![expect(clippy::disallowed_methods, reason = "the applications are files")]

use std::fmt::Write as _;

use netenf_derive::Edge;

use super::*;

#[derive(Deserialize)]
struct Application {
    namespace: String,
    edges: Vec<Labelled>,
    unsure: Vec<Labelled>,
}

#[derive(Debug, Deserialize)]
struct Labelled {
    from: String,
    to: String,
    port: u16,
    #[serde(default)]
    kind: String,
}

/// The connections of one application by their outcome.
#[derive(Debug, Default)]
struct Outcome {
    declared: usize,
    /// The declared connections that were not derived.
    missed: Vec<String>,
    /// The connections that only the programs know.
    defaults: usize,
    /// The true connections without a rule, a hint or a gap.
    silent: Vec<String>,
    derived: usize,
    wrong: Vec<String>,
}

/// Whether an end has the name of the labels. Those call each client from outside `world`.
fn is_named(end: &EdgeEnd, name: &str) -> bool {
    match end {
        EdgeEnd::Workload(id) => *id.name == *name,
        EdgeEnd::Symbol(Symbol::NodePortClients) => name == "world",
        other => other.to_string() == name,
    }
}

fn is_same(edge: &Edge, label: &Labelled) -> bool {
    (is_named(&edge.source, &label.from) || matches!(edge.source, EdgeEnd::Unknown(_)))
        && is_named(&edge.destination, &label.to)
        && edge.port.is_none_or(|port| port.first == label.port)
}

fn outcome(derivation: &Derivation<'_>, application: &Application) -> Outcome {
    let mut outcome = Outcome::default();
    for label in &application.edges {
        let edge = derivation.edges.iter().find(|edge| is_same(edge, label));
        if label.kind == "declared" {
            outcome.declared += 1;
            if edge.is_none_or(Edge::is_hint) {
                outcome.missed.push(format!("{label:?}"));
            }
        } else {
            outcome.defaults += 1;
        }
        if edge.is_none() && !derivation.gaps.iter().any(|gap| is_same(gap, label)) {
            outcome.silent.push(format!("{label:?}"));
        }
    }
    // The labels list neither DNS, nor scrapes, nor what replicas do among themselves.
    let edges = derivation.edges.iter().filter(|edge| {
        !(edge.is_hint()
            || edge.is_dns()
            || edge.has_rule(Rule::Scrape)
            || edge.source == edge.destination)
    });
    for edge in edges {
        outcome.derived += 1;
        if !application.edges.iter().chain(&application.unsure).any(|label| is_same(edge, label)) {
            outcome.wrong.push(edge.to_string());
        }
    }
    outcome
}

fn outcomes(corpus: &Path) -> BTreeMap<String, Outcome> {
    let folder = corpus.with_file_name("applications");
    let text = |name: &str| std::fs::read_to_string(folder.join(format!("{name}.yaml"))).unwrap();
    let applications: BTreeMap<String, Application> =
        serde_saphyr::from_str(include_str!("applications.yaml")).unwrap();
    let scored = applications.into_iter().map(|(name, application)| {
        let mut manifests = Documents::default();
        // The database of one of them is in the default namespace.
        let has_own = text(&name).contains(&format!("namespace: {}", application.namespace));
        let namespace = if has_own { "default" } else { &application.namespace };
        manifests.read(&name, text(&name).as_bytes(), Detail::Declared, namespace).unwrap();
        let derivation = derive(&manifests, &[], &options(Hints::List)).unwrap();
        (name, outcome(&derivation, &application))
    });
    scored.collect()
}

pub(super) fn table(corpus: &Path) -> String {
    let mut text = "| application | declared edges | false | defaults in programs | silent misses |\n|---|---|---|---|---|\n".to_owned();
    for (name, Outcome { declared, missed, defaults, silent, derived, wrong }) in outcomes(corpus) {
        let (found, wrong, silent) = (declared - missed.len(), wrong.len(), silent.len());
        writeln!(
            text,
            "| {name} | {found} of {declared} | {wrong} of {derived} | {defaults} | {silent} |"
        )
        .unwrap();
    }
    text
}

#[test]
#[ignore = "needs ../shared; `make test-all` runs it"]
fn all_declared_edges_are_found_few_are_false_and_no_miss_is_silent() {
    let Some(corpus) = corpus() else { return };
    let (outcomes, mut derived, mut wrong) = (outcomes(&corpus), 0, Vec::new());
    assert_eq!(outcomes.len(), 5);
    for (name, outcome) in outcomes {
        assert_eq!((outcome.missed, outcome.silent), (vec![], vec![]), "{name}");
        derived += outcome.derived;
        wrong.extend(outcome.wrong);
    }
    assert!(20 * wrong.len() <= derived, "{wrong:?} of {derived}");
}
