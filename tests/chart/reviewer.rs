//! The labels and annotations that a reviewer may change.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::path::Path;

use netenf_api::GROUP;
use netenf_api::metadata::KEPT_BLOCKED_ANNOTATION;
use netenf_testkit::background::Background;
use netenf_testkit::compatibility::recorded;
use netenf_testkit::control_plane::Client;
use serde_json::{Map, Value, json};

use crate::cluster::Cluster;
use crate::{read, repository, shop, wait};

/// Where a reviewer may add, change and remove a name.
#[derive(Clone, Copy)]
enum Allowed {
    Nowhere,
    Label(&'static [Target]),
    Annotation(&'static [Target]),
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Target {
    Proposal,
    Monitored,
    Protected,
}

const TARGETS: [Target; 3] = [Target::Proposal, Target::Monitored, Target::Protected];

/// Each name after `networkenforcer.kubewarden.io/`. One that ends with `-` is a prefix.
const OUR_NAMES: [(&str, Allowed); 38] = [
    ("acknowledge-", Allowed::Annotation(&[Target::Monitored, Target::Protected])),
    ("decisions", Allowed::Annotation(&TARGETS)),
    ("derived", Allowed::Label(&TARGETS)),
    ("ignored", Allowed::Annotation(&[Target::Proposal])),
    ("kept-blocked", Allowed::Annotation(&TARGETS)),
    ("accept-", Allowed::Nowhere),
    ("accepted-kinds", Allowed::Nowhere),
    ("agent-version", Allowed::Nowhere),
    ("application", Allowed::Nowhere),
    ("by-reviewer", Allowed::Nowhere),
    ("copy-of", Allowed::Nowhere),
    ("dns-proxy", Allowed::Nowhere),
    ("exported", Allowed::Nowhere),
    ("extended-rules", Allowed::Nowhere),
    ("history", Allowed::Nowhere),
    ("host", Allowed::Nowhere),
    ("intent-from", Allowed::Nowhere),
    ("intent-to", Allowed::Nowhere),
    ("leader", Allowed::Nowhere),
    ("learned-until", Allowed::Nowhere),
    ("left-open", Allowed::Nowhere),
    ("managed", Allowed::Nowhere),
    ("policy-ready", Allowed::Nowhere),
    ("promote", Allowed::Nowhere),
    ("promoted-from", Allowed::Nowhere),
    ("revert-after", Allowed::Nowhere),
    ("revert-at", Allowed::Nowhere),
    ("revert-rules", Allowed::Nowhere),
    ("reverted", Allowed::Nowhere),
    ("rules-for", Allowed::Nowhere),
    ("scope", Allowed::Nowhere),
    ("spec", Allowed::Nowhere),
    ("suspended", Allowed::Nowhere),
    ("trial", Allowed::Nowhere),
    ("trial-started", Allowed::Nowhere),
    ("uncovered", Allowed::Nowhere),
    ("wait-for", Allowed::Nowhere),
    ("wanted-services", Allowed::Nowhere),
];

/// Names of other tools, and names that are similar to allowed ones.
const OTHER_NAMES: [(&str, Allowed); 7] = [
    (
        "kubectl.kubernetes.io/last-applied-configuration",
        Allowed::Annotation(&[Target::Proposal, Target::Monitored]),
    ),
    ("app.kubernetes.io/instance", Allowed::Nowhere),
    ("argocd.argoproj.io/hook", Allowed::Nowhere),
    ("istio.io/dry-run", Allowed::Nowhere),
    ("decisions", Allowed::Nowhere),
    ("example.com/acknowledge-v1", Allowed::Nowhere),
    ("networkenforcer.kubewarden.io/decisions-v2", Allowed::Nowhere),
];

/// Two values that are valid for every name, also for the label `promote`.
const OLD_VALUE: &str = "monitor";
const NEW_VALUE: &str = "protect";

/// A part of each refusal by the admission policy.
const HINT: &str = "ask for the ClusterRole network-enforcer-promoter";

#[test]
fn each_name_in_the_source_is_classified() {
    let mut found = BTreeSet::new();
    for folder in ["agent", "charts", "cli", "crates"] {
        find_names(&repository().join(folder), &mut found);
    }
    let classified = BTreeSet::from(OUR_NAMES.map(|(name, _)| name.to_owned()));
    let differences: Vec<_> = found.symmetric_difference(&classified).collect();
    assert!(
        differences.is_empty(),
        "OUR_NAMES must say for each name whether a reviewer may change it: {differences:?}"
    );
}

#[test]
fn a_reviewer_changes_only_the_allowed_names() {
    let (cluster, reviewer) = start();
    let names = all_names();
    let entries: Map<_, _> =
        names.iter().map(|(name, _)| (name.clone(), json!(OLD_VALUE))).collect();
    for target in TARGETS {
        cluster.apply(&target.object("bare", &json!({})));
        cluster.apply(&target.object("full", &json!({"labels": entries, "annotations": entries})));
    }

    let changes = [
        ("add", "bare", Some(NEW_VALUE)),
        ("change", "full", Some(NEW_VALUE)),
        ("remove", "full", None),
    ];
    let mut wrong = Vec::new();
    for (name, allowed) in &names {
        for field in ["labels", "annotations"] {
            for target in TARGETS {
                for (verb, object, value) in changes {
                    let patch = json!({"metadata": {field: {name: value}}});
                    let is_admitted = admits(&reviewer, "PATCH", &target.path(object), &patch);
                    if is_admitted != allowed.includes(field, target) {
                        wrong.push(format!("{verb} {field} {name} on {target:?}: {is_admitted}"));
                    }
                }
            }

            let proposal = Target::Proposal.object("new", &json!({field: {name: NEW_VALUE}}));
            let is_admitted = admits(&reviewer, "POST", &Target::Proposal.collection(), &proposal);
            if is_admitted != allowed.includes(field, Target::Proposal) {
                wrong.push(format!("create a proposal with {field} {name}: {is_admitted}"));
            }
        }
    }
    assert!(wrong.is_empty(), "these were admitted (true) or refused:\n{}", wrong.join("\n"));

    for target in TARGETS {
        for field in ["labels", "annotations"] {
            let patch = json!({"metadata": {field: null}});
            assert!(!admits(&reviewer, "PATCH", &target.path("full"), &patch), "{target:?}");
            assert!(admits(cluster.plane.admin(), "PATCH", &target.path("full"), &patch));
        }
    }
}

#[test]
fn a_reviewer_works_on_objects_with_the_metadata_of_others() {
    let (cluster, reviewer) = start();
    let metadata = json!({
        "labels": {"team": "shop"},
        "annotations": {"argocd.argoproj.io/tracking-id": "shop"},
        "finalizers": ["example.com/hold"],
    });
    let mut default_deny = Target::Protected.object("", &metadata);
    default_deny["metadata"]["name"] = json!("new-workloads-egress");
    default_deny["spec"]["kubernetes"] = json!({"podSelector": {}, "policyTypes": ["Egress"]});
    cluster.apply(&default_deny);
    for target in [Target::Proposal, Target::Monitored] {
        let mut object = target.object("db", &metadata);
        object["spec"]["targetRef"] = json!({"kind": "Deployment", "name": "db"});
        object["spec"]["direction"] = json!("Ingress");
        cluster.apply(&object);
        object["spec"]["kubernetes"]["ingress"] = json!([{"ports": [{"port": 6432}]}]);
        reviewer.kubectl_with_input(&object.to_string(), &["apply", "-f=-"]).unwrap();
    }

    let plugin = |words: &str| {
        let mut command = reviewer.plugin(&format!("{words} -n shop --timeout 0s"));
        command.current_dir(recorded("937b6311"));
        Background::start(command)
    };
    plugin("ignore proposal-db").ends(0, &[]);
    plugin("ignore proposal-db --undo").ends(0, &[]);
    plugin("allow --from 198.51.100.1 --to deployment/db:9187").ends(0, &["9187"]);

    // No status can list the connection of a Job without labels.
    cluster.kubectl("-n=shop expose deployment db --port=5432");
    plugin("ack cd2f11055 --reason unwanted -f unlabeled.yaml").ends(0, &[]);
    let metadata = cluster.get("-n=shop wnp/new-workloads-egress")["metadata"].take();
    assert!(metadata["annotations"][KEPT_BLOCKED_ANNOTATION].is_string(), "{metadata}");

    let patch = json!({"metadata": {"finalizers": null}});
    assert!(!admits(&reviewer, "PATCH", &Target::Monitored.path("db"), &patch));
}

// === impl Allowed ===

impl Allowed {
    fn includes(self, field: &str, target: Target) -> bool {
        match self {
            Self::Nowhere => false,
            Self::Label(targets) => field == "labels" && targets.contains(&target),
            Self::Annotation(targets) => field == "annotations" && targets.contains(&target),
        }
    }
}

// === impl Target ===

impl Target {
    fn object(self, suffix: &str, metadata: &Value) -> Value {
        let (kind, mode) = match self {
            Self::Proposal => ("WorkloadNetworkPolicyProposal", None),
            Self::Monitored => ("WorkloadNetworkPolicy", Some("monitor")),
            Self::Protected => ("WorkloadNetworkPolicy", Some("protect")),
        };
        let mut object = shop::deny_all(kind, &self.name(suffix));
        if let Some(mode) = mode {
            object["spec"]["mode"] = json!(mode);
        }
        for (field, value) in metadata.as_object().unwrap() {
            object["metadata"][field] = value.clone();
        }
        object
    }

    fn name(self, suffix: &str) -> String {
        format!("{self:?}-{suffix}").to_lowercase()
    }

    fn collection(self) -> String {
        let resource = match self {
            Self::Proposal => "workloadnetworkpolicyproposals",
            Self::Monitored | Self::Protected => "workloadnetworkpolicies",
        };
        format!("/apis/{GROUP}/v1alpha1/namespaces/shop/{resource}")
    }

    fn path(self, suffix: &str) -> String {
        format!("{}/{}", self.collection(), self.name(suffix))
    }
}

/// Installs the chart, and returns a reviewer of `shop` who may also create proposals.
fn start() -> (Cluster, Client) {
    let cluster = Cluster::start();
    cluster.install("").unwrap();
    cluster.plane.admin().await_definitions().unwrap();
    shop::create(&cluster);
    let resource = format!("workloadnetworkpolicyproposals.{GROUP}");
    cluster.kubectl(&format!("-n=shop create role author --verb=create --resource={resource}"));
    for binding in [
        "rolebinding author --role=author",
        "rolebinding reviewer --clusterrole=network-enforcer-reviewer",
        "clusterrolebinding reviewer --clusterrole=network-enforcer-cluster-reader",
    ] {
        cluster.kubectl(&format!("-n=shop create {binding} --user=jane"));
    }

    let reviewer = cluster.plane.user("jane", None).unwrap();
    let proposal = Target::Proposal.object("new", &json!({"finalizers": ["example.com/hold"]}));
    let path = format!("{}?dryRun=All", Target::Proposal.collection());
    wait("the roles and the admission policy are in force", || {
        let answer = reviewer.request("POST", &path, &proposal);
        answer.is_err_and(|error| error.to_string().contains(HINT))
            && reviewer.kubectl(&["get", "pods", "-A"]).is_ok()
    });
    (cluster, reviewer)
}

/// Whether a dry run succeeds. Only the admission policy may refuse it.
fn admits(client: &Client, method: &str, path: &str, body: &Value) -> bool {
    let Err(error) = client.request(method, &format!("{path}?dryRun=All"), body) else {
        return true;
    };
    assert!(error.to_string().contains(HINT), "{body}: {error}");
    false
}

fn all_names() -> Vec<(String, Allowed)> {
    let ours = OUR_NAMES.map(|(name, allowed)| {
        let id = if name.ends_with('-') { "v1" } else { "" };
        (format!("{GROUP}/{name}{id}"), allowed)
    });
    let others = OTHER_NAMES.map(|(name, allowed)| (name.to_owned(), allowed));
    ours.into_iter().chain(others).collect()
}

/// Adds the names that follow our API group in the code and the templates below `path`.
fn find_names(path: &Path, found: &mut BTreeSet<String>) {
    if path.file_stem().is_some_and(|stem| stem == "tests") {
        return;
    }
    if path.is_dir() {
        for entry in path.read_dir().unwrap() {
            find_names(&entry.unwrap().path(), found);
        }
        return;
    }
    let ending = path.extension().and_then(OsStr::to_str);
    if !matches!(ending, Some("rs" | "yaml" | "tpl")) {
        return;
    }

    let text = read(path).replace("{GROUP}", GROUP);
    let is_in_name =
        |letter: &char| letter.is_ascii_lowercase() || letter.is_ascii_digit() || *letter == '-';
    for rest in text.split(&format!("{GROUP}/")).skip(1) {
        let name: String = rest.chars().take_while(is_in_name).collect();
        if !name.is_empty() && name != netenf_api::VERSION {
            found.insert(name);
        }
    }
}
