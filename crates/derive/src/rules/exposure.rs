//! Load balancers and node ports bring clients from outside the cluster.

use netenf_objects::Language;

use crate::cilium;
use crate::compiler::Compiler;
use crate::edge::{Evidence, Rule};
use crate::finding::{Finding, FindingKind};
use crate::json::Fields as _;
use crate::peer::{EdgeEnd, Symbol, parse_block};
use crate::port::Port;
use crate::service::{PortChoice, Service};
use crate::workload::Origin;

/// The annotations with which cloud providers create an internal load balancer, and their values.
const INTERNAL: [(&str, &str); 13] = [
    ("cloud.google.com/load-balancer-type", "internal"),
    ("networking.gke.io/load-balancer-type", "internal"),
    ("service.beta.kubernetes.io/alibaba-cloud-loadbalancer-address-type", "intranet"),
    ("service.beta.kubernetes.io/aws-load-balancer-internal", "true"),
    ("service.beta.kubernetes.io/aws-load-balancer-internal", "0.0.0.0/0"),
    ("service.beta.kubernetes.io/aws-load-balancer-scheme", "internal"),
    ("service.beta.kubernetes.io/azure-load-balancer-internal", "true"),
    ("service.beta.kubernetes.io/do-loadbalancer-network", "internal"),
    ("service.beta.kubernetes.io/oci-load-balancer-internal", "true"),
    ("service.beta.kubernetes.io/openstack-internal-load-balancer", "true"),
    ("service.beta.kubernetes.io/scw-loadbalancer-private", "true"),
    ("service.kubernetes.io/ibm-load-balancer-cloud-provider-ip-type", "private"),
    ("oci-network-load-balancer.oraclecloud.com/internal", "true"),
];

/// The classes and annotations for the AWS Load Balancer Controller and EKS Auto Mode. Their load
/// balancers are internal without one of [`AWS_PUBLIC`].
const AWS_CLASSES: [&str; 2] = ["service.k8s.aws/nlb", "eks.amazonaws.com/nlb"];
const AWS_TYPES: [(&str, &str); 2] = [
    ("service.beta.kubernetes.io/aws-load-balancer-type", "external"),
    ("service.beta.kubernetes.io/aws-load-balancer-type", "nlb-ip"),
];
const AWS_PUBLIC: [(&str, &str); 2] = [
    ("service.beta.kubernetes.io/aws-load-balancer-scheme", "internet-facing"),
    ("service.beta.kubernetes.io/aws-load-balancer-internal", "false"),
];

const TRAFFIC_POLICY: &str = "spec.externalTrafficPolicy";

pub(super) fn add(compiler: &mut Compiler<'_, '_>) {
    for workload in compiler.inventory.declared_workloads().filter(|it| !it.is_host_network) {
        let ports = workload.template().all("spec.containers[].ports[]");
        for (path, entry) in ports.into_iter().filter(|(_, entry)| entry.port("hostPort").is_some())
        {
            let evidence = Evidence::new(Rule::Exposure, workload.document, workload.path(&path))
                .matching("hostPort");
            let (client, server) =
                (EdgeEnd::Symbol(Symbol::NodePortClients), EdgeEnd::Workload(workload.id.clone()));
            if let Some(port) = Port::of_entry(entry, "containerPort") {
                compiler.add(&client, &server, Some(port), &evidence);
            }
        }
    }
    for service in compiler.inventory.all_services().filter(|it| it.origin == Origin::Manifest) {
        let (client, value) = (EdgeEnd::Symbol(Symbol::NodePortClients), &service.document.value);
        if !value.items("spec.externalIPs").is_empty() {
            let evidence = Evidence::new(Rule::Exposure, service.document, "spec.externalIPs");
            compiler.connect(&client, service, PortChoice::All, &evidence);
        }
        let Some(type_) = value.text("spec.type") else { continue };
        let clients = match type_ {
            "LoadBalancer" => load_balancer_clients(compiler, service),
            "NodePort" => {
                report_hidden_clients(compiler, service);
                vec![client]
            }
            _ => continue,
        };
        let evidence = Evidence::new(Rule::Exposure, service.document, "spec.type").matching(type_);
        for client in clients {
            compiler.connect(&client, service, PortChoice::All, &evidence);
            if cilium::is_base_of(compiler.enforcer) && value.at(TRAFFIC_POLICY) != "Local" {
                let evidence = Evidence::new(Rule::Forwarding, service.document, TRAFFIC_POLICY);
                compiler.connect(&client, service, PortChoice::All, &evidence.matching("Cluster"));
            }
        }
    }
}

/// Warns if only some networks may use a node port, and the pods see nodes instead.
fn report_hidden_clients(compiler: &mut Compiler<'_, '_>, service: &Service<'_>) {
    let clients = compiler.bindings.get(&Symbol::NodePortClients);
    let is_narrow = clients.is_some_and(|clients| {
        clients
            .iter()
            .all(|client| matches!(client.peer, EdgeEnd::Block(block) if block.prefix_len() > 0))
    });
    if is_narrow
        && service.document.value.at(TRAFFIC_POLICY) != "Local"
        && !cilium::is_base_of(compiler.enforcer)
    {
        report_replaced_addresses(compiler, service, "clients");
    }
}

fn report_replaced_addresses(compiler: &mut Compiler<'_, '_>, service: &Service<'_>, whose: &str) {
    let message = format!(
        "nodes may replace the addresses of its {whose} with their own; \
         set externalTrafficPolicy: Local, or declare nodes in an intent"
    );
    let finding = Finding::new(FindingKind::Unsupported, service.describe(), message);
    let findings = service.backends.iter().map(|id| finding.clone().answered_by(id, Symbol::Nodes));
    compiler.findings.extend(findings);
}

fn load_balancer_clients(compiler: &mut Compiler<'_, '_>, service: &Service<'_>) -> Vec<EdgeEnd> {
    let (document, spec) = (service.document, &service.document.value["spec"]);
    let annotated = document.annotation("service.beta.kubernetes.io/load-balancer-source-ranges");
    let mut ranges: Vec<&str> = spec.texts("loadBalancerSourceRanges").collect();
    if ranges.is_empty() {
        ranges.extend(annotated.into_iter().flat_map(|text| text.split(',')));
    }
    let has = |(name, value): &(&str, &str)| {
        document.annotation(name).is_some_and(|it| it.eq_ignore_ascii_case(value))
    };
    let class = spec.text("loadBalancerClass").unwrap_or_default();
    let is_of_aws = AWS_CLASSES.contains(&class) || AWS_TYPES.iter().any(has);
    let is_internal = INTERNAL.iter().any(has)
        || class.contains("internal")
        || (is_of_aws && !AWS_PUBLIC.iter().any(has));
    if ranges.is_empty() {
        return vec![if is_internal {
            EdgeEnd::Symbol(Symbol::InternalClients)
        } else {
            EdgeEnd::World
        }];
    }
    if document.value.at(TRAFFIC_POLICY) != "Local"
        && compiler.enforcer.language != Language::Cilium
    {
        report_replaced_addresses(compiler, service, "source ranges");
    }
    let mut clients = Vec::new();
    for range in ranges {
        match parse_block(range.trim()) {
            Some(block) => clients.push(EdgeEnd::Block(block)),
            None => {
                let message =
                    format!("{document} has the source range {range:?}, which is no CIDR");
                compiler.report(FindingKind::Invalid, document.place(), message);
            }
        }
    }
    clients
}
