//! The folders and files of all releases open whole, and those of a later release stay as they are.
//!
//! Each folder of `tests/compat` was written by that release.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use netenf_api::Mode;
use netenf_store::{DirStore, Resource, Scope, Store as _};
use netenf_testkit::compatibility::{LAST_RELEASE, missing_values, recorded};
use rstest::rstest;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use crate::environment::{Environment, repository};

/// The connections whose verdicts each [`Folder`] states.
const CONNECTIONS: [(&str, &str); 5] = [
    ("shop/deployment/web", "shop/deployment/api:8080"),
    ("shop/deployment/api", "shop/statefulset/db:5432"),
    ("shop/deployment/web", "shop/statefulset/db:5432"),
    ("shop/deployment/cache", "shop/deployment/api:8080"),
    ("shop/deployment/web", "api.example.com:443"),
];

/// The connection from `web` to `cache`, which the later recording adds.
const TO_CACHE: &str = "cf3be91c9";

/// What a release stored in a folder.
#[derive(Clone, Copy)]
struct Folder {
    /// The number of objects that are proposals, in monitor mode, and in protect mode.
    modes: [usize; 3],
    /// See [`decisions`].
    decisions: &'static [&'static str],
    /// For each of [`CONNECTIONS`].
    verdicts: [&'static str; 5],
    /// The connections of the violations that nobody has acknowledged.
    violations: &'static [&'static str],
    revisions: usize,
    flows: u64,
    recorded_seconds: u64,
}

const FIRST: Folder = Folder {
    modes: [5, 1, 1],
    decisions: &[
        "deployment-web-egress acknowledges vf760ecfd",
        "statefulset-db-ingress blocks ugjtth2",
    ],
    verdicts: ["allow", "allow", "deny", "allow", "allow"],
    violations: &[],
    revisions: 13,
    flows: 407,
    // It kept only the times of the first and the last flow.
    recorded_seconds: 100_930,
};

const REVIEWED: Folder = Folder {
    modes: [6, 1, 1],
    decisions: &[
        "deployment-api-ingress refuses port 8080",
        "statefulset-db-egress has ignored",
        "statefulset-db-ingress blocks ugjtth2",
    ],
    violations: &[TO_CACHE],
    revisions: 14,
    recorded_seconds: 91_395,
    ..FIRST
};

const WITH_NAMES: Folder = Folder {
    modes: [7, 0, 1],
    decisions: &["deployment-web-egress blocks uv1v9c5"],
    flows: 415,
    ..REVIEWED
};

const SUSPENDED: Folder = Folder {
    modes: [3, 2, 2],
    decisions: &["statefulset-db-ingress has suspended", "statefulset-db-ingress blocks ugjtth2"],
    verdicts: ["allow", "allow", "allow", "deny", "allow"],
    revisions: 12,
    ..REVIEWED
};

const PROTECTED: Folder = Folder {
    modes: [1, 0, 12],
    decisions: &[
        "deployment-web-egress blocks uv1v9c5",
        "deployment-web-ingress blocks u986z0k",
        "statefulset-db-ingress blocks ugjtth2",
    ],
    verdicts: ["allow", "allow", "deny", "deny", "allow"],
    revisions: 32,
    ..REVIEWED
};

const LEFT_OPEN: Folder = Folder {
    modes: [2, 0, 11],
    decisions: &[
        "deployment-api-ingress has ignored",
        "deployment-web-egress blocks uv1v9c5",
        "deployment-web-ingress blocks u986z0k",
        "new-workloads-egress has kept-blocked",
        "new-workloads-ingress has left-open",
        "statefulset-db-ingress blocks ugjtth2",
        "statefulset-db-ingress blocks cc3fbce0d",
    ],
    revisions: 33,
    ..PROTECTED
};

const SCOPE_WORKLOAD: Folder = Folder {
    decisions: &[
        "deployment-web-egress blocks uv1v9c5",
        "deployment-web-ingress blocks u986z0k",
        "new-workloads-egress has scope",
        "new-workloads-ingress has scope",
        "statefulset-db-ingress blocks ugjtth2",
    ],
    revisions: 34,
    ..PROTECTED
};

const BOUNDARY: Folder = Folder {
    modes: [6, 0, 3],
    decisions: &[
        "deployment-web-egress blocks ujr958z",
        "deployment-web-ingress blocks u986z0k",
        "namespace-boundary-egress has kept-blocked",
        "namespace-boundary-egress blocks v96af66df",
        "namespace-boundary-egress blocks v9094fe32",
        "namespace-boundary-egress blocks v8aad0f8f",
        "namespace-boundary-ingress has kept-blocked",
    ],
    verdicts: ["allow", "allow", "allow", "allow", "deny"],
    violations: &[],
    revisions: 18,
    flows: 389,
    recorded_seconds: 91_265,
};

pub(crate) fn with_files_of(release: &str) -> Environment {
    let environment = Environment::new();
    copy(&recorded(release), &environment.path("."));
    environment
}

#[rstest]
#[case("8909e62", "policies", FIRST)]
#[case("42a0bf9a", "policies", REVIEWED)]
#[case("02cbc483", "policies", WITH_NAMES)]
#[case("4e282a9f", "policies", SUSPENDED)]
#[case("66b274b9", "policies", SUSPENDED)]
#[case("66b274b9", "protected", PROTECTED)]
#[case("937b6311", "policies", SUSPENDED)]
#[case("937b6311", "protected", LEFT_OPEN)]
#[case("8bb0f1ed", "policies", Folder { revisions: 13, ..SUSPENDED })]
#[case("8bb0f1ed", "protected", SCOPE_WORKLOAD)]
#[case("8bb0f1ed", "boundary", BOUNDARY)]
fn rules_modes_decisions_and_history_survive(
    #[case] release: &str,
    #[case] folder: &str,
    #[case] stored: Folder,
) {
    let environment = with_files_of(release);
    let run = |words: &str| environment.run_ok(&format!("{words} --dir {folder}"));
    let json = |words: &str| run(&format!("{words} -o json")).parse::<Value>().unwrap();
    let expectations = |verdict| {
        let stated = CONNECTIONS.iter().zip(stored.verdicts).filter(|(_, own)| *own == verdict);
        stated.map(|((from, to), _)| json!({"from": from, "to": to})).collect::<Vec<_>>()
    };
    let verdicts = json!({"allow": expectations("allow"), "deny": expectations("deny")});
    environment.write("verdicts.yaml", verdicts.to_string());
    let assert_kept = || {
        let objects = read_whole(&environment, folder).0;
        let count = |mode| objects.iter().filter(|object| object.mode() == mode).count();
        let policies = [Some(Mode::Monitor), Some(Mode::Protect)].map(count);
        assert_eq!(policies, stored.modes[1..]);
        assert_eq!(objects.iter().flat_map(decisions).collect::<Vec<_>>(), stored.decisions);
        run("check --expect verdicts.yaml --cluster-state state.yaml");

        let violations = json("violations -A");
        let items = violations["items"].as_array().unwrap().iter();
        let connections: BTreeSet<_> =
            items.filter_map(|item| item["connection"].as_str()).collect();
        assert_eq!(Vec::from_iter(connections), stored.violations);
    };

    let (objects, revisions) = read_whole(&environment, folder);
    assert_eq!(objects.len(), stored.modes.iter().sum::<usize>());
    assert_eq!(revisions, stored.revisions);
    assert_kept();
    let status = json("status");
    assert_eq!(status["received"], stored.flows);
    assert_eq!(status["window"]["recordedSeconds"], stored.recorded_seconds);

    // The next write migrates what needs it.
    let history = environment.files(&format!("{folder}/.netenf/history"));
    run("learn --input-file later.jsonl.gz --cluster-state state.yaml");
    assert_kept();
    assert_eq!(json("status")["received"], stored.flows + 18);
    let later = environment.files(&format!("{folder}/.netenf/history"));
    assert!(history.iter().all(|(name, revision)| later.get(name) == Some(revision)));
}

#[rstest]
fn a_released_revision_is_restored(
    #[values("8909e62", "42a0bf9a", "02cbc483", "4e282a9f", "66b274b9", "937b6311", "8bb0f1ed")]
    release: &str,
) {
    let environment = with_files_of(release);
    let name = "deployment-web-egress";
    let history = || {
        let store = DirStore::open(environment.path("policies")).unwrap();
        store.history("shop", name).unwrap().revisions
    };
    let allow = "allow --from deployment/web --to deployment/api:7 -n shop";
    environment.run_ok(&format!("{allow} --cluster-state state.yaml --dir policies"));
    let before = history();

    environment.run_ok(&format!("rollback {name} -n shop --dir policies"));

    let [.., released, allowed] = &before[..] else { panic!("{before:?}") };
    let restored = history().pop().unwrap();
    assert_eq!(restored.number, allowed.number + 1);
    assert!(restored.object.has_same_spec(&released.object), "{restored:?}");
    assert!(!restored.object.has_same_spec(&allowed.object));
}

#[rstest]
fn a_protected_namespace_asks_only_about_its_undecided_connection(
    #[values("66b274b9", "937b6311", "8bb0f1ed")] release: &str,
) {
    let environment = with_files_of(release);
    let run = |words: &str| {
        environment.run(&format!("{words} --cluster-state state.yaml --dir protected"))
    };

    let report: Value = run("promote namespace/shop --protect -o json").stdout.parse().unwrap();
    let questions = json!([{"id": TO_CACHE}]);
    assert_eq!(missing_values(&questions, &report["connections"], &[]), [""; 0]);

    assert_eq!(run("check --expect expect.yaml").code, 1);
    assert_eq!(run(&format!("allow {TO_CACHE}")).code, 0);
    let check = run("check --expect expect.yaml");
    assert_eq!(check.code, 0, "{check}");
}

#[rstest]
#[case::a_job_without_labels("937b6311", "protected", "-f unlabeled.yaml --quiet-period 0s")]
#[case::a_boundary("8bb0f1ed", "boundary", "")]
fn what_was_kept_blocked_is_not_asked_again(
    #[case] release: &str,
    #[case] folder: &str,
    #[case] flags: &str,
) {
    let environment = with_files_of(release);
    let store = format!("--cluster-state state.yaml --dir {folder}");
    if folder == "protected" {
        environment.run_ok(&format!("allow {TO_CACHE} {store}"));
    }
    environment.run_ok(&format!("promote namespace/shop --protect --dry-run {flags} {store}"));
}

/// The name of the file of decisions is part of the format: it is a hash of the folder's path.
#[rstest]
fn pending_decisions_of_a_released_review_are_written(
    #[values("42a0bf9a", "02cbc483", "8bb0f1ed")] release: &str,
) {
    let environment = with_files_of(release);
    environment.write(&decisions_file(&environment), environment.read("review/decisions.json"));

    let run = environment.run_with_input("review --plain --dir policies -A", b"done\nyes\n");
    assert_eq!(run.code, 0, "{run}");
    let written = [
        environment.read("review/written.json"),
        environment.run_ok("get -A -o json --dir policies"),
    ];
    let [old, new] = written.map(|text| text.parse::<Value>().unwrap());
    assert_eq!(missing_values(&old, &new, &["message"]), [""; 0]);
}

#[rstest]
fn a_recording_of_a_released_node_agent_is_learned(
    #[values("42a0bf9a", "02cbc483", "8bb0f1ed")] release: &str,
) {
    let environment = with_files_of(release);
    // All recordings are of the same pods.
    copy(&recorded("02cbc483").join("node/state.yaml"), &environment.path("pods.yaml"));

    let learn =
        "learn --input-file node/flows.jsonl --cluster-state pods.yaml --subjects all -o json";
    let counts: Value = environment.run_ok(learn).parse().unwrap();

    let expected = json!({"received": 8, "learned": 4, "uncovered": 3, "errors": 0});
    assert_eq!(missing_values(&expected, &counts, &[]), [""; 0]);
}

#[rstest]
#[case("compact", "", "compact/shop.network-policies.yaml")]
#[case("helm", "--release shop", "helm/templates/network-policies.yaml")]
fn a_released_export_is_replaced_unless_it_was_edited(
    #[values("8bb0f1ed")] release: &str,
    #[case] form: &str,
    #[case] flags: &str,
    #[case] file: &str,
) {
    let environment = with_files_of(release);
    let store = "--cluster-state state.yaml --dir protected";
    environment.run_ok(&format!("allow {TO_CACHE} {store}"));
    let export = format!("export namespace/shop --form {form} {flags} --output-dir {form} {store}");
    let released = environment.read(file);
    assert!(!released.contains("6379"));

    let edited = format!("{released}# checked\n");
    environment.write(file, &edited);
    assert_ne!(environment.run(&export).code, 0);
    assert_eq!(environment.read(file), edited);

    environment.write(file, released);
    environment.run_ok(&export);
    assert!(environment.read(file).contains("6379"));
}

/// Each release passed this test with the one before it, so the last one stands for all.
#[test]
fn custom_resources_keep_the_fields_and_values_of_the_last_release() {
    for entry in recorded(LAST_RELEASE).join("cluster/crds").read_dir().unwrap() {
        let released = entry.unwrap().path();
        // The agent keeps writing its FlowSource anew, so that stores nothing.
        if released.ends_with("flowsources.yaml") {
            continue;
        }

        let current = repository().join("crds").join(released.file_name().unwrap());
        let [released, current] = [released, current].map(|path| {
            let mut found = BTreeSet::new();
            let definition: Value =
                serde_saphyr::from_str(&fs::read_to_string(path).unwrap()).unwrap();
            for version in definition["spec"]["versions"].as_array().unwrap() {
                let name = format!("{} {}", definition["spec"]["names"]["kind"], version["name"]);
                add_fields(&name, &version["schema"]["openAPIV3Schema"], &mut found);
            }
            found
        });
        assert!(released.len() > 3, "{released:?}");
        assert_eq!(released.difference(&current).collect::<Vec<_>>(), [""; 0]);
    }
}

#[rstest]
#[case::version(
    ".netenf/learned.json",
    "\"version\": 2",
    "\"version\": 3",
    "learned.json has the unknown version 3"
)]
#[case::object("shop/deployment-web-egress.policy.yaml", "v1alpha1", "v2", "unknown version v2")]
fn a_newer_folder_is_refused_by_name_and_not_changed(
    #[case] file: &str,
    #[case] current: &str,
    #[case] newer: &str,
    #[case] message: &str,
) {
    let environment = with_files_of(LAST_RELEASE);
    let file = format!("policies/{file}");
    environment.write(&file, environment.read(&file).replace(current, newer));
    let stored = || {
        let mut files = environment.files("policies");
        files.retain(|name, _| !name.contains("lock") && !name.contains("local"));
        files
    };
    let before = stored();

    for command in [
        "get -A",
        "status",
        "learn --input-file later.jsonl.gz",
        "learn --input-file later.jsonl.gz --fresh",
        "demote deployment-api-ingress -n shop --to monitor",
        "derive -f manifests --enforcer calico",
    ] {
        let run = environment.run(&format!("{command} --dir policies"));
        assert_eq!(run.code, 3, "{command}: {run}");
        assert!(run.stderr.contains(message), "{command}: {run}");
        assert!(stored() == before, "{command} changed the folder");
    }
}

#[test]
fn a_newer_revision_is_named_and_not_changed() {
    let environment = with_files_of(LAST_RELEASE);
    let file = "policies/.netenf/history/shop/deployment-api-ingress/2.revision";
    environment.write(file, "format: 2\n");

    environment.run_ok("demote deployment-api-ingress -n shop --to monitor --dir policies");

    let run = environment.run("history deployment-api-ingress -n shop --dir policies");
    assert!(run.stderr.contains("deployment-api-ingress/2.revision"), "{run}");
    assert_eq!(environment.read(file), "format: 2\n");
}

#[rstest]
#[case::layout(r#"{"version": 2}"#)]
#[case::decision(r#"[[{"namespace": "shop", "name": "web", "kind": "Policy"}, [{"later": "x"}]]]"#)]
fn a_newer_saved_review_is_refused_by_name_and_not_changed(#[case] newer: &str) {
    let environment = with_files_of(LAST_RELEASE);
    let file = decisions_file(&environment);
    environment.write(&file, newer);

    let run =
        environment.run_with_input("review --plain --dir policies -A", b"refuse\ndone\nyes\n");

    assert_eq!(run.code, 3, "{run}");
    assert!(run.stderr.contains(file.trim_start_matches("..")), "{run}");
    assert_eq!(environment.read(&file), newer);
}

fn copy(from: &Path, to: &Path) {
    if from.is_dir() {
        fs::create_dir_all(to).unwrap();
        for entry in fs::read_dir(from).unwrap() {
            let path = entry.unwrap().path();
            copy(&path, &to.join(path.file_name().unwrap()));
        }
    } else {
        fs::copy(from, to).unwrap();
    }
}

/// The objects of a folder, and the number of their revisions. Each has all values of its file.
fn read_whole(environment: &Environment, folder: &str) -> (Vec<Resource>, usize) {
    let store = DirStore::open(environment.path(folder)).unwrap();
    let listing = store.list(Scope::All).unwrap();
    assert_eq!(listing.diagnostics, []);
    let files = environment.files(folder);
    let assert_whole = |prefix: &str, read: Value| {
        let (name, text) = files.iter().find(|(name, _)| name.starts_with(prefix)).unwrap();
        let written: Value = serde_saphyr::from_slice(text).unwrap();
        assert_eq!(missing_values(&written, &read, &[]), [""; 0], "{name}");
    };

    let objects: Vec<_> = listing.objects.into_iter().map(|stored| stored.object).collect();
    let mut revisions = 0;
    for object in &objects {
        let key = object.key();
        let name = format!("{}/{}", key.namespace, key.name);
        assert_whole(&format!("{name}."), json!(object));
        for revision in store.history(&key.namespace, &key.name).unwrap().revisions {
            assert_whole(&format!(".netenf/history/{name}/{}.", revision.number), json!(revision));
            revisions += 1;
        }
    }
    (objects, revisions)
}

/// What people have decided about an object: its annotations, its refused rules, the uncovered items
/// that stay blocked, and its acknowledged violations.
fn decisions(object: &Resource) -> Vec<String> {
    let (name, object) = (object.key().name, json!(object));
    let entries = |field: &str| object["status"][field].as_array().into_iter().flatten();
    let id = |entry: &Value| entry["id"].as_str().unwrap().to_owned();

    let annotations = object["metadata"]["annotations"].as_object().into_iter().flatten();
    let marks = annotations.map(|(key, _)| format!("has {}", key.rsplit('/').next().unwrap()));
    let refused = entries("rules").filter(|rule| rule["refused"] == true);
    let blocked = entries("uncovered").filter(|item| item["accepted"] == true);
    let acknowledged = entries("acknowledgedViolations").map(|entry| id(&entry["violation"]));
    marks
        .chain(refused.map(|rule| format!("refuses port {}", rule["port"])))
        .chain(blocked.map(|item| format!("blocks {}", id(item))))
        .chain(acknowledged.map(|id| format!("acknowledges {id}")))
        .map(|decision| format!("{name} {decision}"))
        .collect()
}

/// Where the review keeps the pending decisions about the folder `policies`.
fn decisions_file(environment: &Environment) -> String {
    let folder = environment.path("policies").canonicalize().unwrap();
    let hash = Sha256::digest(folder.to_str().unwrap());
    let hash: String = hash[..8].iter().map(|byte| format!("{byte:02x}")).collect();
    format!("../.local/state/netenf/decisions-{hash}.json")
}

/// Adds each field of a schema with its type, and each value that it allows.
fn add_fields(path: &str, schema: &Value, found: &mut BTreeSet<String>) {
    found.insert(format!("{path}: {}", schema["type"]));
    let values = schema["enum"].as_array().into_iter().flatten();
    found.extend(values.map(|value| format!("{path} = {value}")));

    for (name, field) in schema["properties"].as_object().into_iter().flatten() {
        add_fields(&format!("{path}.{name}"), field, found);
    }
    for entries in [&schema["items"], &schema["additionalProperties"]] {
        if entries.is_object() {
            add_fields(&format!("{path}[]"), entries, found);
        }
    }
}
