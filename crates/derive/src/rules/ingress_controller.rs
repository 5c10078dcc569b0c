//! Finds the pods that serve a route. `data/ingress-controllers.yaml` has their labels.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use netenf_policy::Labels;
use serde::Deserialize;
use serde_json::Value;

use super::route::{GATEWAY_API, RouteApi};
use crate::cilium;
use crate::compiler::Compiler;
use crate::document::Document;
use crate::finding::{Finding, FindingKind};
use crate::json::Fields as _;
use crate::peer::{EdgeEnd, Symbol, describe};
use crate::workload::{Origin, Workload};

const UNKNOWN: EdgeEnd = EdgeEnd::Symbol(Symbol::IngressController);

/// The label on the pods of a Gateway.
const GATEWAY_NAME: &str = "gateway.networking.k8s.io/gateway-name";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Controller {
    /// Its names in classes, and the usual names of its classes.
    names: Vec<String>,
    /// Its pods have one of these sets of labels. `{gateway}` is the name of the Gateway.
    pods: Vec<BTreeMap<String, String>>,
}

#[expect(clippy::expect_used, reason = "tests read the table")]
static CONTROLLERS: LazyLock<Vec<Controller>> = LazyLock::new(|| {
    serde_saphyr::from_str(include_str!("../../data/ingress-controllers.yaml"))
        .expect("a valid table")
});

/// The pods that serve a route; none if it applies only inside a mesh.
pub(super) fn find(compiler: &Compiler<'_, '_>, api: RouteApi, route: &Document) -> Vec<EdgeEnd> {
    match api {
        RouteApi::Ingress if compiler.bindings.contains_key(&Symbol::IngressController) => {
            vec![UNKNOWN]
        }
        RouteApi::Ingress => by_name(compiler, ingress_controller(compiler, route), ""),
        RouteApi::OpenShift => by_name(compiler, "openshift", ""),
        RouteApi::Traefik => by_name(compiler, "traefik", ""),
        RouteApi::Contour => by_name(compiler, "contour", ""),
        RouteApi::Gateway => {
            let parents = route.value.items("spec.parentRefs").iter();
            let gateways =
                parents.filter(|parent| parent.text("kind").is_none_or(|kind| kind == "Gateway"));
            gateways.flat_map(|parent| gateway_pods(compiler, route, parent)).collect()
        }
        RouteApi::Istio => {
            let gateways = route.value.texts("spec.gateways").filter(|name| *name != "mesh");
            gateways.flat_map(|name| istio_gateway_pods(compiler, route, name)).collect()
        }
    }
}

/// The finding if the objects show which pods serve an Ingress, and the user has named other pods.
/// Addresses cannot be compared.
pub(super) fn find_misnamed(compiler: &Compiler<'_, '_>, ingress: &Document) -> Option<Finding> {
    let named = compiler.bindings.get(&Symbol::IngressController)?.iter();
    let named: Vec<_> = named.map(|binding| binding.peer.pods()).collect::<Option<_>>()?;
    let found = by_name(compiler, ingress_controller(compiler, ingress), "");
    let controllers = found.iter().filter_map(|end| {
        let EdgeEnd::Workload(id) = end else { return None };
        Some(&compiler.inventory.workloads[id])
    });

    // No selector matches a pod on the host's network.
    let is_named = |workload: &Workload<'_>| {
        !workload.is_host_network
            && named.iter().any(|(namespace, pods)| {
                **namespace == workload.id.namespace && pods.matches(&workload.labels)
            })
    };
    if controllers.clone().any(is_named) {
        return None;
    }

    let controller = controllers.clone().next()?;
    let flag = Symbol::IngressController.flag();
    let network = if controller.is_host_network { " from the host's network" } else { "" };
    let message = format!(
        "{} serves it{network}, and {flag} does not match that; leave out the flag, or repeat it for this controller",
        describe(&controller.id)
    );
    Some(Finding::new(FindingKind::Undeclared, ingress.describe(), message))
}

/// Whether a workload has the labels of a controller in the table.
pub(crate) fn is_known(workload: &Workload<'_>) -> bool {
    CONTROLLERS.iter().any(|controller| controller.runs_in(workload, ""))
}

/// Whether pods with these labels serve routes: those of a controller in the table, or of a Gateway.
pub(crate) fn serves_routes(labels: &Labels) -> bool {
    labels.value(GATEWAY_NAME).is_some()
        || CONTROLLERS.iter().any(|controller| controller.has_pods(labels, ""))
}

impl Controller {
    fn runs_in(&self, workload: &Workload<'_>, gateway: &str) -> bool {
        let is_job = matches!(&*workload.id.kind, "Job" | "CronJob") || workload.document.is_test();
        !is_job && self.has_pods(&workload.labels, gateway)
    }

    fn has_pods(&self, labels: &Labels, gateway: &str) -> bool {
        let has = |(key, value): (&String, &String)| {
            labels
                .value(key)
                .is_some_and(|own| value == "*" || own == value.replace("{gateway}", gateway))
        };
        labels.value("app.kubernetes.io/component") != Some("default-backend")
            && self.pods.iter().any(|labels| labels.iter().all(has))
    }
}

/// The controller of the class of an Ingress, or else the name of the class.
fn ingress_controller<'a>(compiler: &Compiler<'a, '_>, ingress: &'a Document) -> &'a str {
    let name = ingress
        .value
        .text("spec.ingressClassName")
        .or(ingress.annotation("kubernetes.io/ingress.class"));
    let class = compiler.inventory.known("IngressClass").find(|class| match name {
        Some(name) => class.name() == name,
        None => class.annotation("ingressclass.kubernetes.io/is-default-class") == Some("true"),
    });
    class.and_then(|class| class.value.text("spec.controller")).or(name).unwrap_or_default()
}

fn gateway_pods(compiler: &Compiler<'_, '_>, route: &Document, parent: &Value) -> Vec<EdgeEnd> {
    let inventory = compiler.inventory;
    let (namespace, name) = (
        parent.text("namespace").unwrap_or(&route.namespace),
        parent.text("name").unwrap_or_default(),
    );
    let is_own = |workload: &Workload<'_>| {
        *workload.id.namespace == *namespace && workload.labels.value(GATEWAY_NAME) == Some(name)
    };
    if inventory.workloads.values().any(is_own) {
        return matching(compiler, is_own);
    }
    let gateway = find_gateway(compiler, GATEWAY_API, namespace, name);
    let class = gateway.and_then(|it| it.value.text("spec.gatewayClassName")).unwrap_or_default();
    let object = inventory.known("GatewayClass").find(|object| object.name() == class);
    by_name(
        compiler,
        object.and_then(|it| it.value.text("spec.controllerName")).unwrap_or(class),
        name,
    )
}

fn istio_gateway_pods(compiler: &Compiler<'_, '_>, route: &Document, name: &str) -> Vec<EdgeEnd> {
    let (namespace, name) = name.split_once('/').unwrap_or((&route.namespace, name));
    let gateway = find_gateway(compiler, "networking.istio.io", namespace, name);
    let selector = gateway.map_or_default(|it| it.value.labels("spec.selector"));
    matching(compiler, |workload| !selector.is_empty() && workload.labels.contains_all(&selector))
}

fn find_gateway<'a>(
    compiler: &Compiler<'a, '_>,
    group: &str,
    namespace: &str,
    name: &str,
) -> Option<&'a Document> {
    let mut gateways = compiler.inventory.known("Gateway");
    gateways.find(|it| (it.group(), &*it.namespace, it.name()) == (group, namespace, name))
}

fn by_name(compiler: &Compiler<'_, '_>, name: &str, gateway: &str) -> Vec<EdgeEnd> {
    if cilium::CONTROLLERS.contains(&name) {
        return vec![EdgeEnd::Symbol(Symbol::CiliumIngress)];
    }
    let controllers = CONTROLLERS.iter().filter(|it| it.names.iter().any(|own| own == name));
    matching(compiler, |workload| {
        controllers.clone().any(|controller| controller.runs_in(workload, gateway))
    })
}

fn matching(
    compiler: &Compiler<'_, '_>,
    is_wanted: impl Fn(&Workload<'_>) -> bool,
) -> Vec<EdgeEnd> {
    let workloads = compiler
        .inventory
        .workloads
        .values()
        .filter(|it| it.origin != Origin::Service && is_wanted(it));
    let found: Vec<EdgeEnd> =
        workloads.map(|workload| EdgeEnd::Workload(workload.id.clone())).collect();
    if found.is_empty() { vec![UNKNOWN] } else { found }
}
