//! Learning cases from field reports: each is a folder with flows, objects, options and the expected result.
//!
//! `UPDATE_EXPECTED=1` rewrites `expected.yaml`; review the difference before you commit it.

#![expect(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::unwrap_used,
    reason = "the crate is pure; its tests read fixtures, compare with the interpreter, and their helpers fail as tests do"
)]

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use netenf_analysis::monitor;
use netenf_analysis::monitor::MonitoredPolicy;
use netenf_api::WorkloadNetworkPolicy;
use netenf_flows::{Input, Options, Record, Replay};
use netenf_learn::proposal::{LearningResult, Proposal};
use netenf_objects::{Index, Object, object};
use netenf_proposals::render;

use netenf_learn::{Compat, Config, ExternalPeers, Learner, Scope, Subjects};

mod closing;
mod generated;
mod languages;
mod law;
mod monitoring;
mod np_guard;
mod reaching;
mod recipe;
mod tiers;
mod traffic;
mod world;

/// The options of a case.
#[derive(Debug, Default, serde::Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Wanted {
    subjects: Option<String>,
    external: Option<String>,
    namespaces: Vec<String>,
    state: Option<String>,
    ports: Option<usize>,
    ambient_prefix: Option<u8>,
    compat: Vec<String>,
    backend: Option<String>,
}

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/cases")
}

fn cases() -> Vec<PathBuf> {
    let mut cases: Vec<PathBuf> =
        std::fs::read_dir(folder()).unwrap().map(|entry| entry.unwrap().path()).collect();
    cases.retain(|path| path.is_dir());
    cases.sort();
    cases
}

fn objects(path: &Path) -> Vec<Object> {
    let Ok(text) = std::fs::read_to_string(path) else { return Vec::new() };
    let (objects, diagnostics) = object::parse_objects(&path.display().to_string(), &text);
    assert_eq!(diagnostics, [], "the case's own objects must be readable");
    objects
}

fn config(wanted: &Wanted, istio: bool) -> Config {
    let mut config = Config::default();
    config.limits.ports = wanted.ports.unwrap_or(config.limits.ports);
    config.ambient_probe_v6_prefix =
        wanted.ambient_prefix.unwrap_or(config.ambient_probe_v6_prefix);
    if wanted.subjects.as_deref() == Some("all") {
        config.subjects = Subjects::All;
    }
    if wanted.external.as_deref() == Some("addresses") {
        config.external = ExternalPeers::Addresses;
    }
    if istio {
        config.backend = netenf_proposals::backend::capabilities(netenf_api::Backend::Istio);
    }
    let compat = |name: &str| wanted.compat.iter().any(|one| one == name);
    config.compat =
        Compat { service_ports: compat("service-ports"), node_probes: compat("node-probes") };
    config.scope = Scope {
        namespaces: wanted.namespaces.iter().map(|name| name.as_str().into()).collect(),
        ..Scope::default()
    };
    config
}

fn records(case: &Path) -> Vec<Record> {
    let mut files: Vec<PathBuf> =
        std::fs::read_dir(case).unwrap().map(|entry| entry.unwrap().path()).collect();
    files.retain(|path| path.extension().is_some_and(|extension| extension == "jsonl"));
    files.sort();
    let inputs = files.into_iter().map(Input::File).collect();
    let mut replay =
        Replay::new(inputs, Options { is_strict: true, ..Options::default() }).unwrap();
    let mut records = Vec::new();
    while let Some(item) = replay.next().unwrap() {
        records.push(item.record);
    }
    records
}

/// The monitored policies of a case.
fn policies(case: &Path) -> Vec<WorkloadNetworkPolicy> {
    let policies = objects(&case.join("policies.yaml")).into_iter().map(|object| match object {
        Object::Policy(policy) => Some(policy),
        _ => None,
    });
    policies
        .map(|policy| policy.expect("policies.yaml only contains WorkloadNetworkPolicies"))
        .collect()
}

fn index(case: &Path, wanted: &Wanted) -> Arc<Index> {
    let mut all = Vec::new();
    if wanted.state.as_deref() != Some("none") {
        all = objects(&folder().join("common.yaml"));
        all.extend(objects(&case.join("state.yaml")));
    }
    Arc::new(Index::of(all))
}

fn wanted(case: &Path) -> Wanted {
    let text = std::fs::read_to_string(case.join("options.yaml")).unwrap_or_default();
    if text.is_empty() { Wanted::default() } else { serde_saphyr::from_str(&text).unwrap() }
}

fn outcome(case: &Path, records: &[Record]) -> LearningResult {
    learn(case, records, |_| {})
}

/// Calls `after_each` after each record.
fn learn(
    case: &Path,
    records: &[Record],
    mut after_each: impl FnMut(&mut Learner<Arc<Index>>),
) -> LearningResult {
    let wanted = wanted(case);
    let istio = records.iter().any(|record| {
        matches!(record, Record::Flow(flow) if flow.provider == netenf_learn::Provider::Ztunnel)
    });
    let config = config(&wanted, istio && wanted.backend.as_deref() != Some("kubernetes"));
    let mut learner = Learner::new(config, index(case, &wanted));
    for record in records {
        match record {
            Record::Flow(flow) => learner.observe(flow),
            Record::Lost(lost) => learner.add_loss(lost),
            Record::NodeStatus(status) => learner.update_nodes(status),
        }
        after_each(&mut learner);
    }
    learner.result()
}

/// The status of each policy after its violations are recorded.
fn violations(case: &Path, outcome: &mut LearningResult) -> String {
    let mut text = String::new();
    let policies = policies(case);
    let monitored_policies: Vec<MonitoredPolicy> = policies
        .iter()
        .filter_map(|policy| {
            let (namespace, name) =
                (policy.metadata.namespace.as_deref()?, policy.metadata.name.as_deref()?);
            MonitoredPolicy::new("WorkloadNetworkPolicy", namespace, name, &policy.spec)
        })
        .collect();
    let index = index(case, &wanted(case));
    let denied = monitor::find_violations(&index, &monitored_policies, outcome);
    for mut policy in policies {
        let mode = policy.spec.mode;
        let own = denied.iter().filter(|one| Some(&one.policy.1) == policy.metadata.name.as_ref());
        let own: Vec<_> = own.filter_map(|one| monitor::to_violation(one, mode)).collect();
        monitor::record_violations(&mut policy, own);
        let status = serde_saphyr::to_string(&policy.status).unwrap();
        let _ = writeln!(text, "---\n# {}\n{}", policy.metadata.name.unwrap(), status.trim_end());
    }
    text
}

/// The whole result of a case as text.
fn told(outcome: &LearningResult) -> String {
    let mut text = String::new();
    for proposal in &outcome.proposals {
        let object = render::proposal(proposal, outcome.window.map(|(_, last)| last));
        let _ = write!(text, "---\n{}\n", serde_saphyr::to_string(&object).unwrap().trim_end());
    }
    let _ = writeln!(text, "---\n# not in any proposal");
    for one in &outcome.unassigned {
        let (peer, item) = (render::peer(&one.uncovered.peer), &one.uncovered);
        let subject = render::peer(&one.subject);
        let _ = writeln!(
            text,
            "- {:?} {} {:?} {}/{:?}: {}",
            one.direction,
            serde_json::to_string(&subject).unwrap(),
            serde_json::to_string(&peer).unwrap(),
            item.protocol,
            item.port,
            item.reason.name(),
        );
    }
    for denial in &outcome.denials {
        let endpoint = |peer| serde_json::to_string(&render::peer(peer)).unwrap();
        let _ = writeln!(
            text,
            "- denied {}x by {}: {} -> {} {:?}",
            denial.count,
            denial.by.as_ref().map_or_else(|| "?".to_owned(), ToString::to_string),
            endpoint(&denial.source.peer),
            endpoint(&denial.destination.peer),
            denial.port,
        );
    }
    let funnel = &outcome.funnel;
    let _ = writeln!(
        text,
        "funnel: {{received: {}, learned: {}, skipped: {:?}, uncovered: {}, violations: {}, errors: {}, lost: {}}}",
        funnel.received,
        funnel.learned,
        funnel.skipped,
        funnel.uncovered,
        funnel.violations,
        funnel.errors,
        funnel.lost
    );
    text
}

#[test]
fn every_case_has_the_expected_result() {
    let update = std::env::var_os("UPDATE_EXPECTED").is_some();
    let mut wrong = Vec::new();
    for case in cases() {
        let name = case.file_name().unwrap().to_string_lossy().into_owned();
        let mut outcome = outcome(&case, &records(&case));
        assert_eq!(outcome.funnel.total(), outcome.funnel.received, "{name}: counters add up");
        let violations = violations(&case, &mut outcome);
        assert_eq!(
            outcome.funnel.total(),
            outcome.funnel.received,
            "{name}: counters add up with violations"
        );
        let text = told(&outcome) + &violations;
        let path = case.join("expected.yaml");
        if update {
            std::fs::write(&path, &text).unwrap();
        } else if std::fs::read_to_string(&path).unwrap_or_default() != text {
            wrong.push(format!("{name}: now\n{text}"));
        }
    }
    assert!(wrong.is_empty(), "{} cases differ:\n{}", wrong.len(), wrong.join("\n"));
}

/// Order, repetition and splitting over inputs only change the counters.
#[test]
fn proposals_do_not_depend_on_order_or_repetition() {
    for case in cases() {
        let name = case.file_name().unwrap().to_string_lossy().into_owned();
        let all = records(&case);
        let proposals = |records: &[Record]| outcome(&case, records).proposals;
        let expected = proposals(&all);
        let mut reversed = all.clone();
        reversed.reverse();
        assert_eq!(proposals(&reversed), expected, "{name} in reverse");
        let mut rotated = all.clone();
        rotated.rotate_left(all.len() / 2);
        assert_eq!(proposals(&rotated), expected, "{name} from the middle");
        let rules = |proposals: &[Proposal]| -> Vec<_> {
            proposals
                .iter()
                .map(|one| (one.subject.clone(), one.direction, one.rules.clone()))
                .collect()
        };
        let twice: Vec<Record> = all.iter().chain(&all).cloned().collect();
        assert_eq!(rules(&proposals(&twice)), rules(&expected), "{name} twice");
    }
}

#[test]
fn the_changed_proposals_of_all_flushes_are_those_of_one_build() {
    for case in cases() {
        let (mut cache, mut parts) =
            (netenf_learn::BuildCache::default(), netenf_learn::proposal::SharedParts::default());
        let (records, mut latest) = (records(&case), std::collections::BTreeMap::new());
        let mut edges = std::collections::BTreeMap::new();
        let all = learn(&case, &records[..records.len().min(60)], |learner| {
            let (snapshot, all) = (learner.snapshot(None), learner.result());
            let mut subjects = std::collections::HashSet::new();
            let mut changed = cache.update(&snapshot, |change| {
                subjects.insert(match change {
                    netenf_learn::Change::Counts(new) => (new.subject.clone(), new.direction),
                    netenf_learn::Change::Content(workload, direction) => {
                        (workload.clone(), direction)
                    }
                });
            });
            // The counts of denials change no proposal by themselves.
            let denied = all.proposals.iter().filter(|proposal| !proposal.denials.is_empty());
            subjects.extend(denied.map(|proposal| (proposal.subject.clone(), proposal.direction)));
            cache.build(&snapshot, &subjects, |proposal| changed.proposals.push(proposal));
            let [listed, expected] = [&changed, &all].map(|result| {
                let mut totals = std::collections::BTreeMap::<u64, u64>::new();
                for edge in &result.edges {
                    *totals.entry(edge.key()).or_default() += edge.observations;
                }
                totals
            });
            edges.extend(listed);
            assert!(
                expected.iter().all(|(key, total)| edges.get(key) >= Some(total)),
                "{}",
                case.display()
            );
            assert_eq!(cache.funnel(&snapshot), all.funnel, "{}", case.display());
            for proposal in changed.proposals {
                latest.insert((proposal.subject.clone(), proposal.direction), parts.pack(proposal));
            }
            parts.remove_unused();
        });
        for proposal in all.proposals {
            assert_eq!(
                latest[&(proposal.subject.clone(), proposal.direction)].unpack(),
                proposal,
                "{}",
                case.display()
            );
        }
    }
}
