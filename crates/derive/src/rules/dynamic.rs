//! Workloads that find or create their peers while they run: ingress controllers, scrapers, and
//! those that may create pods.

use serde_json::Value;

use super::{ingress_controller, role_binding};
use crate::compiler::Compiler;
use crate::document::Document;
use crate::edge::{Evidence, Rule};
use crate::finding::{Finding, FindingKind, Risk};
use crate::inventory::Inventory;
use crate::json::Fields as _;
use crate::peer::{EdgeEnd, Symbol, Unknown};
use crate::port::Port;
use crate::setting::Setting;
use crate::workload::{Origin, Workload};

const KUBELET_PORT: u16 = 10250;

/// The API groups and resources whose objects run pods.
const POD_RESOURCES: [(&str, &str); 6] = [
    ("", "pods"),
    ("apps", "daemonsets"),
    ("apps", "deployments"),
    ("apps", "statefulsets"),
    ("batch", "cronjobs"),
    ("batch", "jobs"),
];

/// The built-in roles that may create them.
const ADMIN_ROLES: [&str; 3] = ["admin", "cluster-admin", "edit"];

/// What only the controller of a route writes.
const ROUTE_STATUS: [&str; 2] = ["httproutes/status", "ingresses/status"];

pub(super) fn add(compiler: &mut Compiler<'_, '_>) {
    let inventory = compiler.inventory;
    let workloads = inventory.workloads.values();
    for workload in workloads.filter(|own| own.is_managed && own.origin == Origin::Manifest) {
        let bindings = role_binding::of_workload(inventory, workload);
        add_backends(compiler, workload, &bindings);
        add_created_pods(compiler, workload, &bindings);
    }
}

/// Adds the targets that the jobs of a Prometheus configuration discover.
pub(super) fn add_discovery(
    compiler: &mut Compiler<'_, '_>,
    workload: &Workload<'_>,
    setting: &Setting<'_>,
) {
    const DISCOVERY: &str = "kubernetes_sd_configs";
    if !setting.is_file || !setting.text.contains(DISCOVERY) {
        return;
    }
    let own = EdgeEnd::Workload(workload.id.clone());
    let evidence = Evidence::new(Rule::Scrape, setting.document, &setting.path).matching(DISCOVERY);
    for job in jobs(&setting.text) {
        // A job that replaces the address with that of the API server uses its proxy.
        let uses_proxy = job.iter().any(|line| line.contains("replacement: kubernetes.default"));
        let roles = job.iter().filter_map(|line| line.split_once("role:"));
        let roles = roles.filter_map(|(_, rest)| {
            rest.split(|letter: char| !letter.is_ascii_alphabetic()).find(|word| !word.is_empty())
        });
        for role in roles.filter(|_| !uses_proxy) {
            match role.to_ascii_lowercase().as_str() {
                "node" => {
                    let kubelet = Some(Port::tcp(KUBELET_PORT));
                    compiler.add(&own, &EdgeEnd::Symbol(Symbol::Nodes), kubelet, &evidence);
                }
                "endpoints" | "endpointslice" | "pod" | "service" => {
                    let message = "it discovers its targets in the cluster, and only annotated ones in the manifests get rules; \
                                   declare the others in an intent";
                    let finding = Finding::new(FindingKind::Dynamic, &own, message);
                    compiler.add_gap(&own, Unknown::ScrapeTargets, None, &evidence, finding);
                }
                _ => {}
            }
        }
    }
}

/// The lines of each scrape job, without comments. Templates in such files make them no YAML.
fn jobs(text: &str) -> Vec<Vec<&str>> {
    let (mut jobs, mut depth) = (vec![Vec::new()], usize::MAX);
    for line in text.lines().filter(|line| !line.trim_start().starts_with('#')) {
        let indentation = line.len() - line.trim_start().len();
        if line.contains("scrape_configs") {
            depth = usize::MAX;
        } else if line.trim_start().starts_with("- ") && indentation <= depth {
            depth = indentation;
            jobs.push(Vec::new());
        }
        if let Some(job) = jobs.last_mut() {
            job.push(line);
        }
    }
    jobs
}

fn add_backends(compiler: &mut Compiler<'_, '_>, workload: &Workload<'_>, bindings: &[&Document]) {
    let own = EdgeEnd::Workload(workload.id.clone());
    let mut rules = bindings.iter().flat_map(|binding| role_rules(compiler.inventory, binding));
    let writes_routes =
        rules.any(|rule| rule.texts("resources").any(|name| ROUTE_STATUS.contains(&name)));
    let is_controller = ingress_controller::is_known(workload)
        || (writes_routes && has_edge(compiler, Rule::Exposure, |_, server| *server == own));
    let is_named = compiler.bindings.get(&Symbol::IngressController).is_some_and(|peers| {
        peers.iter().any(|binding| {
            binding.peer.pods().is_some_and(|(namespace, selector)| {
                *namespace == workload.id.namespace && selector.matches(&workload.labels)
            })
        })
    });
    let is_source = |client: &EdgeEnd, _: &EdgeEnd| {
        *client == own || (is_named && *client == EdgeEnd::Symbol(Symbol::IngressController))
    };
    if !is_controller {
        return;
    }
    if has_edge(compiler, Rule::Route, is_source) {
        let message = "it can reach only the backends of the routes in the manifests; declare others in an intent";
        return compiler.report_risk(Risk::Egress, FindingKind::Dynamic, &own, message);
    }
    let message = "it serves routes and can reach no backend; add the routes with their Services, \
                   or declare all-pods in an intent";
    let evidence = Evidence::new(Rule::Route, workload.document, workload.path("metadata.labels"));
    let finding = Finding::new(FindingKind::Dynamic, &own, message);
    compiler.add_gap(&own, Unknown::Backends, None, &evidence, finding);
}

fn add_created_pods(
    compiler: &mut Compiler<'_, '_>,
    workload: &Workload<'_>,
    bindings: &[&Document],
) {
    let own = EdgeEnd::Workload(workload.id.clone());
    let may_create = |binding: &&&Document| {
        let is_admin = binding.value.at("roleRef.kind") == "ClusterRole"
            && binding.value.text("roleRef.name").is_some_and(|name| ADMIN_ROLES.contains(&name));
        is_admin || role_rules(compiler.inventory, binding).iter().any(creates_pods)
    };
    let Some(binding) = bindings.iter().find(may_create) else { return };
    // The table of operands describes the pods of this operator.
    if has_edge(compiler, Rule::Operand, |client, server| *client == own || *server == own) {
        return;
    }
    let message =
        format!("{binding} lets it create pods, which get no rules and which it cannot reach");
    let finding = Finding::new(FindingKind::Dynamic, &own, message).about(
        binding.to_string(),
        "describe them in an intent with podLabels, or add created-pods to ignore in its own",
    );
    let evidence = Evidence::new(Rule::RoleBinding, binding, "roleRef");
    compiler.add_gap(&own, Unknown::CreatedPods, None, &evidence, finding);
}

fn has_edge(
    compiler: &Compiler<'_, '_>,
    rule: Rule,
    has_ends: impl Fn(&EdgeEnd, &EdgeEnd) -> bool,
) -> bool {
    compiler.edges.iter().any(|((client, server, _), evidence)| {
        evidence.iter().any(|place| place.rule == rule) && has_ends(client, server)
    })
}

/// The rules of the role that a binding names; none if it is not in the manifests.
fn role_rules<'a>(inventory: &Inventory<'a>, binding: &'a Document) -> &'a [Value] {
    let (kind, name) = (binding.value.text("roleRef.kind"), binding.value.text("roleRef.name"));
    let role = inventory.of_kind(kind.unwrap_or("Role")).find(|role| {
        Some(role.name()) == name
            && (role.kind() == "ClusterRole" || role.namespace == binding.namespace)
    });
    role.map_or(&[], |role| role.value.items("rules"))
}

fn creates_pods(rule: &Value) -> bool {
    let has = |field, wanted: &str| rule.texts(field).any(|value| value == wanted || value == "*");
    has("verbs", "create")
        && rule.items("resourceNames").is_empty()
        && POD_RESOURCES
            .iter()
            .any(|(group, name)| has("apiGroups", group) && has("resources", name))
}
