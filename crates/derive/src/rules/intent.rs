//! Connections that a person declares: in annotations of a workload, or in a NetworkIntent.

use netenf_api::metadata::{INTENT_FROM_ANNOTATION, INTENT_TO_ANNOTATION};
use netenf_api::{Direction, GROUP};
use serde::Deserialize;

use crate::compiler::{Compiler, Host};
use crate::document::Document;
use crate::edge::{Confidence, Evidence, Rule};
use crate::finding::FindingKind;
use crate::json::{Fields as _, to_text};
use crate::peer::{Binding, EdgeEnd, Symbol, WorkloadId, split_port};
use crate::port::Port;
use crate::service::PortChoice;
use crate::workload::Workload;

/// The `spec` of a NetworkIntent.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Intent {
    workload: Option<String>,
    pod_labels: Option<std::collections::BTreeMap<String, String>>,
    from: Option<Vec<String>>,
    to: Option<Vec<String>>,
    /// Own ports that need no client, and unknown peers that need no further rule.
    ignore: Option<Vec<serde_json::Value>>,
}

pub(super) fn add_annotations(compiler: &mut Compiler<'_, '_>, workload: &Workload<'_>) {
    let own =
        (workload.document.value.at("metadata.annotations"), "metadata.annotations".to_owned());
    let of_pods =
        (workload.template().at("metadata.annotations"), workload.path("metadata.annotations"));
    for (annotations, path) in [own, of_pods] {
        let names = annotations.as_object().into_iter().flatten().map(|(name, _)| name.as_str());
        let known = [INTENT_FROM_ANNOTATION, INTENT_TO_ANNOTATION];
        for name in names
            .filter(|it| it.starts_with(GROUP) && it.contains("/intent") && !known.contains(it))
        {
            let message = format!("the annotation {name} is unknown; write {}", known.join(" or "));
            compiler.report(FindingKind::Invalid, workload.document.place(), message);
        }
        for (name, direction) in [
            (INTENT_FROM_ANNOTATION, Direction::Ingress),
            (INTENT_TO_ANNOTATION, Direction::Egress),
        ] {
            for peer in split_list(annotations[name].as_str().unwrap_or_default()) {
                let evidence =
                    Evidence::new(Rule::Intent, workload.document, format!("{path}.{name}"));
                add_peer(compiler, workload, direction, &peer, evidence);
            }
        }
    }
}

pub(super) fn add_documents(compiler: &mut Compiler<'_, '_>) {
    for document in
        compiler.inventory.of_kind("NetworkIntent").filter(|it| it.is(GROUP, "NetworkIntent"))
    {
        if let Err(problem) = add_document(compiler, document) {
            compiler.report(
                FindingKind::Invalid,
                document.place(),
                format!("{document} is not valid: {problem}"),
            );
        }
    }
}

/// Removes the guesses whose server the intent of the client lists under `ignore`.
pub(super) fn dismiss_hints(compiler: &mut Compiler<'_, '_>) {
    let Compiler { edges, ignored, .. } = compiler;
    if ignored.is_empty() {
        return;
    }
    edges.retain(|(client, server, _), evidence| {
        let EdgeEnd::Workload(client) = client else { return true };
        evidence.iter().any(|place| place.confidence != Confidence::Hint)
            || !ignored.contains(&(client.clone(), server.to_string()))
    });
}

/// Adds the edges of `text`, which is `PEER[:PORT]`.
pub(super) fn add_peer(
    compiler: &mut Compiler<'_, '_>,
    workload: &Workload<'_>,
    direction: Direction,
    text: &str,
    evidence: Evidence,
) {
    let evidence = evidence.matching(text);
    if let Err(problem) = try_add_peer(compiler, workload, direction, text, &evidence) {
        let place = format!("{}, line {}", evidence.file, evidence.line);
        compiler.report(FindingKind::Invalid, place, format!("{}: {problem}", evidence.field()));
    }
}

fn add_document(compiler: &mut Compiler<'_, '_>, document: &Document) -> Result<(), String> {
    let intent = Intent::deserialize(&document.value["spec"]).map_err(|error| error.to_string())?;
    let workload = match (&intent.workload, &intent.pod_labels) {
        (Some(name), None) => find_workload(compiler, name, &document.namespace)?,
        (None, Some(labels)) if !labels.is_empty() => find_workload(
            compiler,
            &format!("networkintent/{}", document.name()),
            &document.namespace,
        )?,
        _ => return Err("it needs either spec.workload or spec.podLabels".to_owned()),
    };
    for (field, direction, peers) in
        [("from", Direction::Ingress, &intent.from), ("to", Direction::Egress, &intent.to)]
    {
        for (index, peer) in peers.iter().flatten().enumerate() {
            let evidence = Evidence::new(Rule::Intent, document, format!("spec.{field}[{index}]"));
            add_peer(compiler, workload, direction, peer, evidence);
        }
    }
    for entry in intent.ignore.iter().flatten() {
        let text = to_text(entry).ok_or("spec.ignore takes ports and names")?;
        let text = Port::parse(&text).map_or(text, |port| port.to_string());
        compiler.ignored.insert((workload.id.clone(), text));
    }
    Ok(())
}

fn try_add_peer(
    compiler: &mut Compiler<'_, '_>,
    workload: &Workload<'_>,
    direction: Direction,
    text: &str,
    evidence: &Evidence,
) -> Result<(), String> {
    let (own, (name, port)) = (EdgeEnd::Workload(workload.id.clone()), split_port(text));
    let (namespace, kind, object) = split_reference(name, &workload.id.namespace);
    let service = match compiler.resolve(name, namespace) {
        Host::Service { service, .. } if name.contains('.') => Some(service),
        _ if matches!(kind, "svc" | "service") => Some(
            compiler
                .inventory
                .service(namespace, object)
                .ok_or(format!("the Service {name} is unknown"))?,
        ),
        _ => None,
    };
    let peers = match (service, text.parse::<Binding>()) {
        (Some(service), _) if direction == Direction::Egress => {
            compiler.connect(
                &own,
                service,
                port.map_or(PortChoice::All, PortChoice::Exact),
                evidence,
            );
            return Ok(());
        }
        (Some(service), _) => service.backends.iter().cloned().map(EdgeEnd::Workload).collect(),
        (None, Ok(binding)) => vec![binding.peer],
        (None, Err(error)) if kind.is_empty() || name.contains('=') => {
            return Err(format!(
                "{error}; an intent can also name [NAMESPACE/]svc/NAME or KIND/NAME"
            ));
        }
        (None, Err(_)) => {
            vec![EdgeEnd::Workload(
                find_workload(compiler, name, &workload.id.namespace)?.id.clone(),
            )]
        }
    };
    for peer in peers {
        match (direction, peer) {
            (Direction::Ingress, EdgeEnd::DomainName(name)) => {
                return Err(format!("{name} is a domain name, which cannot be a client"));
            }
            (Direction::Ingress, EdgeEnd::Symbol(Symbol::ApiServer)) if port.is_none() => {
                return Err("apiserver needs a port as a client, since it may come from anywhere"
                    .to_owned());
            }
            (Direction::Ingress, peer) => {
                let peer = if peer == EdgeEnd::Symbol(Symbol::ApiServer) {
                    EdgeEnd::Symbol(Symbol::WebhookClients)
                } else {
                    peer
                };
                add_edge(compiler, &peer, &own, port, evidence);
            }
            (Direction::Egress, peer) => add_edge(compiler, &own, &peer, port, evidence),
        }
    }
    Ok(())
}

/// Without a port, the ports that the server declares are meant, or all if it declares none.
fn add_edge(
    compiler: &mut Compiler<'_, '_>,
    source: &EdgeEnd,
    destination: &EdgeEnd,
    port: Option<Port>,
    evidence: &Evidence,
) {
    let declared = match (destination, port) {
        (EdgeEnd::Workload(id), None) => compiler.inventory.workloads[id].ports.as_slice(),
        _ => &[],
    };
    for (_, port) in declared {
        compiler.add(source, destination, Some(*port), evidence);
    }
    if declared.is_empty() {
        compiler.add(source, destination, port, evidence);
    }
}

fn find_workload<'a, 'b>(
    compiler: &Compiler<'a, 'b>,
    text: &str,
    namespace: &str,
) -> Result<&'b Workload<'a>, String> {
    let (namespace, kind, name) = split_reference(text, namespace);
    let kind = match kind {
        "deploy" => "deployment",
        "sts" => "statefulset",
        "ds" => "daemonset",
        "cj" => "cronjob",
        "rs" => "replicaset",
        "po" => "pod",
        other => other,
    };
    let is_named = |id: &WorkloadId| *id.name == *name && id.kind.eq_ignore_ascii_case(kind);
    let found =
        compiler.inventory.workloads_in(&namespace.into()).find(|workload| is_named(&workload.id));
    found.ok_or_else(|| format!("the workload {text} is unknown; write [NAMESPACE/]KIND/NAME"))
}

/// Splits `[NAMESPACE/]KIND/NAME`. The kind is empty if the text has none.
fn split_reference<'a>(text: &'a str, namespace: &'a str) -> (&'a str, &'a str, &'a str) {
    match text.split('/').collect::<Vec<_>>()[..] {
        [namespace, kind, name] => (namespace, kind, name),
        [kind, name] => (namespace, kind, name),
        _ => (namespace, "", text),
    }
}

/// Splits at spaces and commas. The commas between labels belong to their peer.
fn split_list(text: &str) -> Vec<String> {
    let mut peers: Vec<String> = Vec::new();
    for word in text.split_whitespace() {
        let first = peers.len();
        for part in word.split(',').filter(|part| !part.is_empty()) {
            // The prefix of a label has a dot, and a namespace has none.
            let is_label = part.contains('=')
                && part.split_once('/').is_none_or(|(prefix, _)| prefix.contains('.'));
            match peers[first..].last_mut().filter(|_| is_label) {
                Some(peer) => peer.extend([",", part]),
                None => peers.push(part.to_owned()),
            }
        }
    }
    peers
}
