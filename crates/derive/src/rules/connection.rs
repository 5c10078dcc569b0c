//! A workload connects to the addresses that it can read.

use std::collections::BTreeSet;

use netenf_policy::Protocol;
use serde_json::Value;

use super::{hint, route};
use crate::address::{self, Address};
use crate::compiler::{Compiler, Host};
use crate::document::Document;
use crate::edge::{Confidence, Evidence, Rule};
use crate::finding::FindingKind;
use crate::json::Fields as _;
use crate::key::Key;
use crate::peer::{EdgeEnd, Symbol};
use crate::port::Port;
use crate::service::{PortChoice, Service};
use crate::setting::{self, Missing, Setting};
use crate::workload::Workload;

/// Kinds whose fields name Services without connecting to them.
const NAMING_KINDS: [&str; 9] = [
    "AuthorizationPolicy",
    "Certificate",
    "ClusterRole",
    "DestinationRule",
    "EnvoyFilter",
    "PrometheusRule",
    "RequestAuthentication",
    "Role",
    "Sidecar",
];

/// Who reads a setting.
#[derive(Clone, Copy)]
pub(super) struct Reader<'a, 'b> {
    pub(super) workload: &'b Workload<'a>,
    /// All settings of the container, in which a host's port may stand.
    pub(super) siblings: &'b [Setting<'a>],
}

pub(super) fn add<'a>(compiler: &mut Compiler<'a, '_>, workload: &Workload<'a>) {
    let mut missing = Vec::new();
    for mut settings in setting::read(compiler.inventory, workload) {
        for setting in &settings.found {
            compiler.read.insert(setting.document);
            add_setting(compiler, Reader { workload, siblings: &settings.found }, setting);
        }
        route::add_streams(compiler, workload, &settings.found);
        missing.append(&mut settings.missing);
    }
    let (optional, required): (Vec<_>, Vec<_>) = missing.into_iter().partition(|it| it.is_optional);
    hint::add(compiler, workload, &optional);
    report_missing(compiler, workload, &required);
}

/// Adds the edges for all addresses in a text.
pub(super) fn add_setting<'a>(
    compiler: &mut Compiler<'a, '_>,
    reader: Reader<'a, '_>,
    setting: &Setting<'a>,
) {
    for mut address in dialed_addresses(setting) {
        let mut aliases = reader.workload.template().items("spec.hostAliases").iter();
        let alias = aliases.find(|alias| alias.texts("hostnames").any(|name| name == address.host));
        let evidence = evidence(setting, &address);
        if let Some(alias) = alias.and_then(|alias| alias.text("ip")) {
            alias.clone_into(&mut address.host);
        }
        let key = Key::new(&address.key);
        address.sibling_port = address.sibling_port.or_else(|| sibling_port(reader.siblings, &key));
        add_address(compiler, reader.workload, setting, &address, evidence);
    }
}

/// Reports the addresses of Services in objects that no workload is known to read.
pub(super) fn report_unread(compiler: &mut Compiler<'_, '_>) {
    let inventory = compiler.inventory;
    let read = std::mem::take(&mut compiler.read);
    for document in inventory.manifests().filter(|it| !read.contains(&std::ptr::from_ref(*it))) {
        let settings = if document.is("", "ConfigMap") {
            setting::values(document)
        } else if super::is_used(inventory, document) || NAMING_KINDS.contains(&document.kind()) {
            continue;
        } else {
            all_texts(document, "spec", &document.value["spec"])
        };
        for address in settings.iter().flat_map(dialed_addresses) {
            let host = compiler.resolve(&address.host, &document.namespace);
            if matches!(host, Host::Service { is_qualified, .. } if is_qualified || address.scheme.is_some())
            {
                let message = format!(
                    "it names {}, but no known workload reads it; declare the client in a NetworkIntent",
                    address.describe()
                );
                compiler.report(FindingKind::Undeclared, document.describe(), message);
            }
        }
    }
}

/// Every text in the field `path` of a custom resource.
pub(super) fn all_texts<'a>(document: &'a Document, path: &str, value: &Value) -> Vec<Setting<'a>> {
    match value {
        Value::String(text) => {
            let key = path
                .rsplit('.')
                .next()
                .unwrap_or(path)
                .split('[')
                .next()
                .unwrap_or(path)
                .to_owned();
            let is_file = text.contains('\n');
            vec![Setting { document, path: path.to_owned(), key, text: text.clone(), is_file }]
        }
        Value::Array(items) => {
            let items = items.iter().enumerate();
            items
                .flat_map(|(index, item)| all_texts(document, &format!("{path}[{index}]"), item))
                .collect()
        }
        Value::Object(fields) => match (value.text("name"), value.text("value")) {
            (Some(key), Some(text)) => {
                let (key, text) = (key.to_owned(), text.to_owned());
                vec![Setting { document, path: path.to_owned(), key, text, is_file: false }]
            }
            _ => fields
                .iter()
                .flat_map(|(key, value)| all_texts(document, &format!("{path}.{key}"), value))
                .collect(),
        },
        Value::Null | Value::Bool(_) | Value::Number(_) => Vec::new(),
    }
}

fn dialed_addresses(setting: &Setting<'_>) -> Vec<Address> {
    if Key::new(&setting.key).is_not_dialed() {
        return Vec::new();
    }
    let mut addresses = address::scan(&setting.key, &setting.text);
    addresses.retain(|address| {
        let key = Key::new(&address.key);
        (address.has_shape() || address.host.contains(".svc") || key.is_address())
            && !key.is_not_dialed()
    });
    addresses
}

/// Of a Secret's value, it has only the host and the port.
fn evidence(setting: &Setting<'_>, address: &Address) -> Evidence {
    let (key, matched) = if setting.is_secret() {
        (&setting.key, Address { scheme: None, ..address.clone() }.describe())
    } else {
        (&address.key, address.describe())
    };
    let confidence = if address.has_shape() { Confidence::Address } else { Confidence::Name };
    Evidence {
        key: key.clone(),
        matched,
        confidence,
        ..Evidence::new(Rule::Address, setting.document, &setting.path)
    }
}

fn sibling_port(settings: &[Setting<'_>], host: &Key) -> Option<u16> {
    let numbers = settings.iter().filter_map(|it| Some((it, it.text.trim().parse().ok()?)));
    numbers
        .into_iter()
        .find(|(setting, _)| Key::new(&setting.key).is_port_of(host))
        .map(|(_, port)| port)
}

fn add_address<'a>(
    compiler: &mut Compiler<'a, '_>,
    workload: &Workload<'a>,
    setting: &Setting<'a>,
    address: &Address,
    mut evidence: Evidence,
) {
    let (source, key) = (EdgeEnd::Workload(workload.id.clone()), Key::new(&address.key));
    let is_named = address.is_value && key.is_address();
    let is_url = address.default_port().is_some();
    match compiler.resolve(&address.host, &workload.id.namespace) {
        Host::Service { service, is_qualified } => {
            let is_meant = is_qualified
                || address.has_shape()
                || (address.is_value && key.means_service(&address.host));
            if key.is_doubtful() || !is_meant {
                evidence.confidence = Confidence::Hint;
            } else if is_qualified {
                evidence.confidence = Confidence::Certain;
            }
            add_service(compiler, workload, service, address, &evidence);
        }
        Host::ApiServer => {
            compiler.add(&source, &EdgeEnd::Symbol(Symbol::ApiServer), None, &evidence);
        }
        // Any other part of a Secret may be a password that looks like an address.
        _ if setting.is_secret() && !is_named && !is_url => {}
        // Files are full of links that nothing connects to.
        Host::Outside(peer)
            if is_named || address.port.is_some() || (address.has_shape() && !setting.is_file) =>
        {
            let is_certain = !setting.is_file
                && !key.is_doubtful()
                && (key.is_certainly_address() || address.port.is_some());
            add_outside(
                compiler,
                &source,
                &peer,
                address,
                &if is_certain { evidence } else { evidence.into_hint() },
            );
        }
        Host::UnknownService if address.has_shape() || is_named => {
            report_unknown(compiler, &source, setting, evidence);
        }
        Host::Other if is_short_name(&address.host) && !key.is_doubtful() => {
            let has_port = address.has_shape() || address.sibling_port.is_some();
            if is_url
                || (address.port.is_some() && !setting.is_file)
                || (address.is_value
                    && key.is_certainly_address()
                    && (has_port || !setting.is_file))
            {
                report_unknown(compiler, &source, setting, evidence);
            }
        }
        Host::Outside(_) | Host::UnknownService | Host::Other => {}
    }
}

fn add_outside(
    compiler: &mut Compiler<'_, '_>,
    source: &EdgeEnd,
    peer: &EdgeEnd,
    address: &Address,
    evidence: &Evidence,
) {
    match address.port.or(address.default_port()).or(address.sibling_port) {
        Some(port) => {
            compiler.add(source, peer, Some(Port::new(address.protocol(), port)), evidence);
        }
        None => {
            let message = format!(
                "{} has no port and gets no rule ({}); declare it in an intent",
                evidence.matched,
                evidence.place()
            );
            compiler.report(FindingKind::Undeclared, source, message);
        }
    }
}

/// What resolves to nothing may be no host at all, so it is not quoted from a Secret.
fn report_unknown(
    compiler: &mut Compiler<'_, '_>,
    source: &EdgeEnd,
    setting: &Setting<'_>,
    evidence: Evidence,
) {
    let evidence = if setting.is_secret() { evidence.matching("an address") } else { evidence };
    compiler.report_unknown_service(source, &evidence);
}

fn add_service<'a>(
    compiler: &mut Compiler<'a, '_>,
    workload: &Workload<'a>,
    service: &Service<'a>,
    address: &Address,
    evidence: &Evidence,
) {
    let source = EdgeEnd::Workload(workload.id.clone());
    let has_port = |number: &u16| {
        service.is_headless
            || service.external_name.is_some()
            || !service.chosen_ports(PortChoice::Number(*number)).is_empty()
    };
    let implied =
        [address.sibling_port, address.default_port()].into_iter().flatten().find(has_port);
    let choice = match address.port.or(implied) {
        Some(number) if address.protocol() == Protocol::Udp => {
            PortChoice::Exact(Port::new(Protocol::Udp, number))
        }
        number => number.map_or(PortChoice::All, PortChoice::Number),
    };
    if let Some(port) =
        address.sibling_port.filter(|port| address.port.is_none() && !has_port(port))
    {
        let message = format!(
            "{} has no port {port}, which stands beside {} ({})",
            service.describe(),
            evidence.matched,
            evidence.place()
        );
        compiler.report(FindingKind::Dangling, &source, message);
    }
    let is_own = service.backends == [workload.id.clone()];
    if choice == PortChoice::All
        && service.ports.len() > 1
        && !is_own
        && evidence.confidence != Confidence::Hint
    {
        let message = format!(
            "{} has no port, so all ports of {} are allowed ({})",
            evidence.matched,
            service.describe(),
            evidence.place()
        );
        compiler.report(FindingKind::Broad, &source, message);
    }
    for (destination, port) in compiler.servers(&source, service, choice, evidence) {
        // A workload often reads its own address only to tell others.
        let is_announced = destination == source && !service.is_headless;
        let evidence = if is_announced { evidence.clone().into_hint() } else { evidence.clone() };
        compiler.add(&source, &destination, port, &evidence);
    }
}

fn is_short_name(host: &str) -> bool {
    !["auto", "default", "disabled", "false", "localhost", "none", "null", "true"].contains(&host)
        && host.len() > 1
        && !host.contains(['.', ':'])
        && host.starts_with(|c: char| c.is_ascii_lowercase())
}

fn report_missing(
    compiler: &mut Compiler<'_, '_>,
    workload: &Workload<'_>,
    missing: &[Missing<'_>],
) {
    let inventory = compiler.inventory;
    let may_have_address = |missing: &&Missing<'_>| {
        let is_certificate = |it: &Document| it.value.text("spec.secretName") == Some(missing.name);
        !missing.name.contains("root-c")
            && !missing
                .key
                .into_iter()
                .chain([missing.variable])
                .any(|key| Key::new(key).is_not_dialed())
            && !inventory.of_kind("Certificate").any(is_certificate)
    };
    let name = |missing: &Missing<'_>| {
        let key = missing.key.map(|key| format!(" ({key})")).unwrap_or_default();
        format!("{} {}{key}", missing.kind, missing.name)
    };
    let names: BTreeSet<String> = missing.iter().filter(may_have_address).map(name).collect();
    if !names.is_empty() {
        let names = Vec::from_iter(names).join(", ");
        let message = format!(
            "addresses in what is not in the manifests get no rule; add it, or declare them in an intent: {names}"
        );
        compiler.report(FindingKind::Unreadable, EdgeEnd::Workload(workload.id.clone()), message);
    }
}
