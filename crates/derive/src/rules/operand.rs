//! The connections of the pods that operators create, and of operators on behalf of their objects.

use netenf_api::Direction;

use super::connection::{self, Reader};
use super::{intent, role_binding};
use crate::compiler::Compiler;
use crate::document::Document;
use crate::edge::{Evidence, Rule};
use crate::finding::{FindingKind, Risk};
use crate::json::Fields as _;
use crate::operand::{OperandKind, OperandPods, fill};
use crate::peer::EdgeEnd;
use crate::port::Port;
use crate::service::PortChoice;
use crate::setting::{self, Setting};
use crate::workload::{Origin, Workload};

pub(super) fn add(compiler: &mut Compiler<'_, '_>) {
    let inventory = compiler.inventory;
    for document in inventory.manifests() {
        let Some(kind) = inventory.operands.find(document) else { continue };
        let operators = inventory
            .workloads
            .values()
            .filter(|it| it.origin != Origin::Service && kind.operator.is(it));
        let operators: Vec<&Workload<'_>> = operators.collect();
        let groups = kind.workloads(document);
        for (pods, workload) in &groups {
            add_peers(compiler, pods, workload, &groups);
            add_operator(compiler, pods, workload, &operators);
            add_fields(compiler, pods, workload);
        }
        add_operator_fields(compiler, kind, document, &operators);
    }
}

fn evidence(workload: &Workload<'_>) -> Evidence {
    Evidence::new(Rule::Operand, workload.document, "kind")
}

fn add_peers(
    compiler: &mut Compiler<'_, '_>,
    pods: &OperandPods,
    workload: &Workload<'_>,
    groups: &[(&OperandPods, Workload<'_>)],
) {
    let own = EdgeEnd::Workload(workload.id.clone());
    for (role, ports) in &pods.connects_to {
        let role = if role == "self" { &pods.role } else { role };
        for (_, server) in groups.iter().filter(|(other, _)| other.role == *role) {
            for port in ports {
                compiler.add(
                    &own,
                    &EdgeEnd::Workload(server.id.clone()),
                    Some(*port),
                    &evidence(workload),
                );
            }
        }
    }
    for (direction, peers) in [(Direction::Ingress, &pods.from), (Direction::Egress, &pods.to)] {
        for peer in peers {
            intent::add_peer(
                compiler,
                workload,
                direction,
                &fill(peer, workload.document),
                evidence(workload),
            );
        }
    }
    if !pods.exposed_ports_from.is_empty() {
        for (path, entry) in workload.document.value.all(&pods.exposed_ports_from) {
            let Some(port) = Port::of_entry(entry, "port") else { continue };
            compiler.add(
                &EdgeEnd::World,
                &own,
                Some(port),
                &Evidence::new(Rule::Exposure, workload.document, path),
            );
        }
    }
}

fn add_operator(
    compiler: &mut Compiler<'_, '_>,
    pods: &OperandPods,
    workload: &Workload<'_>,
    operators: &[&Workload<'_>],
) {
    let own = EdgeEnd::Workload(workload.id.clone());
    for operator in operators.iter().map(|operator| EdgeEnd::Workload(operator.id.clone())) {
        for port in &pods.from_operator {
            compiler.add(&operator, &own, Some(*port), &evidence(workload));
        }
        for port in &pods.to_operator {
            compiler.add(&own, &operator, Some(*port), &evidence(workload));
        }
    }
    if operators.is_empty() && !(pods.from_operator.is_empty() && pods.to_operator.is_empty()) {
        let message =
            "its operator is unknown and gets no rule; add its manifest or the cluster's objects";
        let risk = if pods.from_operator.is_empty() { Risk::Egress } else { Risk::Any };
        compiler.report_risk(risk, FindingKind::Undeclared, own, message);
    }
}

fn add_fields<'a>(compiler: &mut Compiler<'a, '_>, pods: &OperandPods, workload: &Workload<'a>) {
    let (document, own) = (workload.document, EdgeEnd::Workload(workload.id.clone()));
    if !pods.service_account_from.is_empty() {
        role_binding::add_account(
            compiler,
            workload,
            document.value.text(&pods.service_account_from).unwrap_or("default"),
        );
    }
    let mut settings = texts(document, &pods.dials);
    for (_, reference) in pods.reads_secrets.iter().flat_map(|field| document.value.all(field)) {
        let name = reference.text("name").unwrap_or_default();
        match compiler.inventory.find("Secret", &document.namespace, name) {
            Some(secret) => settings.extend(
                setting::values(secret).into_iter().filter(|it| reference["key"] == *it.key),
            ),
            None => {
                let message = format!(
                    "Secret {name} is not in the manifests, so addresses in it get no rule"
                );
                compiler.report_risk(Risk::UnknownServer, FindingKind::Unreadable, &own, message);
            }
        }
    }
    for setting in &settings {
        connection::add_setting(compiler, Reader::new(workload, &settings), setting);
    }
    for (path, reference) in pods.dials_services.iter().flat_map(|field| document.value.all(field))
    {
        let name = (
            reference.text("namespace").unwrap_or(&document.namespace),
            reference.text("name").unwrap_or_default(),
        );
        let evidence = Evidence::new(Rule::Address, document, path);
        compiler.connect_by_name(&own, name, PortChoice::of(&reference["port"]), &evidence);
    }
}

fn add_operator_fields<'a>(
    compiler: &mut Compiler<'a, '_>,
    kind: &OperandKind,
    document: &'a Document,
    operators: &[&Workload<'a>],
) {
    let settings = texts(document, &kind.operator.dials);
    for workload in operators {
        for setting in &settings {
            connection::add_setting(compiler, Reader::new(workload, &[]), setting);
        }
    }
    if operators.is_empty() && !settings.is_empty() {
        let message = "its operator connects to addresses in it, and is unknown; add its manifest or the cluster's objects";
        compiler.report(FindingKind::Undeclared, document.describe(), message);
    }
}

fn texts<'a>(document: &'a Document, fields: &[String]) -> Vec<Setting<'a>> {
    let values = fields.iter().flat_map(|field| document.value.all(field));
    values.flat_map(|(path, value)| connection::all_texts(document, &path, value)).collect()
}
