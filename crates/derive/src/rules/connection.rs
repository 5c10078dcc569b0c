//! A workload connects to the addresses that it can read.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::{dynamic, hint, replicas, route};
use crate::address::{self, Address};
use crate::compiler::{Compiler, Host};
use crate::document::Document;
use crate::edge::{Confidence, Evidence, Rule};
use crate::finding::{Finding, FindingKind, Risk};
use crate::json::Fields as _;
use crate::key::Key;
use crate::peer::{EdgeEnd, Symbol, Unknown, is_domain_name};
use crate::port::Port;
use crate::setting::{self, NODE_HOST, Setting};
use crate::workload::{Origin, Workload};

pub(super) mod missing;
mod node;
mod service;

/// Kinds whose fields name Services without connecting to them.
const NAMING_KINDS: [&str; 7] = [
    "AuthorizationPolicy",
    "Certificate",
    "DestinationRule",
    "EnvoyFilter",
    "PrometheusRule",
    "RequestAuthentication",
    "Sidecar",
];

/// Who reads a setting.
#[derive(Clone, Copy)]
pub(super) struct Reader<'a, 'b> {
    workload: &'b Workload<'a>,
    /// All settings of the container, in which a host's port may stand.
    siblings: &'b [Setting<'a>],
    /// The variables whose values are parts of other settings.
    inserted: &'b [String],
}

impl<'a, 'b> Reader<'a, 'b> {
    pub(super) fn new(workload: &'b Workload<'a>, siblings: &'b [Setting<'a>]) -> Self {
        Self { workload, siblings, inserted: &[] }
    }
}

pub(super) fn add<'a>(compiler: &mut Compiler<'a, '_>, workload: &Workload<'a>) {
    let mut missing = Vec::new();
    for mut settings in setting::read(compiler.inventory, workload) {
        let inserted = settings.inserted.take();
        let reader = Reader { workload, siblings: &settings.found, inserted: &inserted };
        for setting in &settings.found {
            compiler.read.insert(setting.document);
            add_setting(compiler, reader, setting);
            dynamic::add_discovery(compiler, workload, setting);
        }
        replicas::add_configured_ports(compiler, workload, &settings.found);
        route::add_streams(compiler, workload, &settings.found);
        missing.append(&mut settings.missing);
    }
    let (optional, required): (Vec<_>, Vec<_>) = missing.into_iter().partition(|it| it.is_optional);
    hint::add(compiler, workload, &optional);
    missing::report(compiler, workload, &required);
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
        let mut evidence = evidence(setting, &address);
        if let Some(alias) = alias.and_then(|alias| alias.text("ip")) {
            alias.clone_into(&mut address.host);
        }
        let key = Key::new(&address.key);
        evidence.may_be_unused = is_handed_on(setting, &address)
            || reader.siblings.iter().any(|other| {
                other.text.eq_ignore_ascii_case("false") && Key::new(&other.key).is_switch_of(&key)
            });
        address.sibling_port = address.sibling_port.or_else(|| sibling_port(reader.siblings, &key));
        if address.host == NODE_HOST {
            node::add(compiler, reader, setting, &address, evidence);
        } else {
            add_address(compiler, reader, setting, &address, evidence);
        }
    }
}

/// Marks the evidence in ConfigMaps and Secrets that several workloads read.
pub(super) fn mark_shared(compiler: &mut Compiler<'_, '_>) {
    let place = |evidence: &Evidence| {
        let is_value =
            ["configmap/", "secret/"].iter().any(|kind| evidence.object.starts_with(kind));
        (is_value && evidence.rule == Rule::Address).then(|| {
            (evidence.file.clone(), evidence.line, evidence.object.clone(), evidence.path.clone())
        })
    };
    let mut readers: BTreeMap<_, BTreeSet<EdgeEnd>> = BTreeMap::new();
    for ((client, ..), evidence) in compiler.edges.iter().chain(&compiler.unseen_calls) {
        for place in evidence.iter().filter_map(place) {
            readers.entry(place).or_default().insert(client.clone());
        }
    }
    for all in compiler.edges.values_mut().chain(compiler.unseen_calls.values_mut()) {
        let marked = std::mem::take(all).into_iter().map(|evidence| {
            let count = place(&evidence).map(|place| readers[&place].len());
            Evidence { shared_by: count.filter(|count| *count > 1), ..evidence }
        });
        *all = marked.collect();
    }
}

/// Reports the addresses of Services in objects that no workload is known to read.
pub(super) fn report_unread(compiler: &mut Compiler<'_, '_>) {
    let inventory = compiler.inventory;
    let read = std::mem::take(&mut compiler.read);
    for document in inventory.manifests().filter(|it| !read.contains(&std::ptr::from_ref(*it))) {
        let settings = if document.is("", "ConfigMap") {
            setting::values(document)
        } else if super::is_used(inventory, document)
            || NAMING_KINDS.contains(&document.kind())
            || netenf_objects::object::repeats_template(&document.value)
        {
            continue;
        } else {
            all_texts(document, "spec", &document.value["spec"])
        };
        for address in settings.iter().flat_map(dialed_addresses) {
            let host = compiler.resolve(&address.host, &document.namespace);
            if let Host::Service { service, is_qualified } = host
                && (is_qualified || address.scheme.is_some())
            {
                // Pods read the ConfigMaps of their namespace, and an operator runs anywhere.
                let is_local =
                    document.is("", "ConfigMap") && service.namespace == document.namespace;
                let risk = match service.origin {
                    Origin::Cluster => Risk::Egress,
                    _ if is_local => Risk::Inside,
                    Origin::Manifest | Origin::Operand | Origin::Service => Risk::Any,
                };
                let message =
                    format!("it names {}, but no known workload reads it", address.describe());
                let finding = Finding::new(FindingKind::Undeclared, document.describe(), message)
                    .with_risk(risk);
                compiler.findings.insert(
                    finding.about(address.describe(), "declare the client in a NetworkIntent"),
                );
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

pub(super) fn dialed_addresses(setting: &Setting<'_>) -> Vec<Address> {
    let key = Key::new(&setting.key);
    if key.is_not_dialed() {
        return Vec::new();
    }
    // Registries are named without a scheme.
    let first_part = setting.text.split('/').next().unwrap_or_default();
    if key.is_repository() && !setting.is_file && !setting.is_secret() && is_domain_name(first_part)
    {
        return address::scan(&setting.key, &format!("https://{first_part}"));
    }
    let mut addresses = address::scan(&setting.key, &setting.text);
    addresses.retain(|address| {
        let key = Key::new(&address.key);
        (address.has_shape()
            || address.host.contains(".svc")
            || key.is_address()
            || address.is_item)
            && !key.is_not_dialed()
    });
    addresses
}

/// Of a Secret's value, it has only the host and the port.
pub(super) fn evidence(setting: &Setting<'_>, address: &Address) -> Evidence {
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
    reader: Reader<'a, '_>,
    setting: &Setting<'a>,
    address: &Address,
    mut evidence: Evidence,
) {
    let workload = reader.workload;
    let (source, key) = (EdgeEnd::Workload(workload.id.clone()), Key::new(&address.key));
    let is_named = address.is_value && key.is_address();
    let is_url = address.default_port().is_some();
    match compiler.resolve(&address.host, &workload.id.namespace) {
        Host::Service { service, is_qualified } => {
            let is_meant = is_qualified
                || address.has_shape()
                || (address.is_value && key.means_service(&address.host));
            // In a list under any key, only a name that is hardly anything else counts.
            let is_distinct = service.is_headless || service.name.contains('-');
            let is_own = service.backends == [workload.id.clone()];
            if !is_meant && !key.is_address() && (!is_distinct || is_own) {
                return;
            }
            if key.is_doubtful() || !is_meant {
                evidence.confidence = Confidence::Hint;
            } else if is_qualified {
                evidence.confidence = Confidence::Certain;
            }
            service::add(compiler, reader, service, address, &evidence);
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
            evidence.may_be_unused |= key.is_link();
            let is_certain = !setting.is_file
                && !key.is_doubtful()
                // A workload often reads its public address only to write links.
                && !compiler.public_hosts.contains(address.host.as_str())
                && (key.is_certainly_address() || address.port.is_some() || is_cloned(setting, &key));
            if compiler.public_hosts.contains(address.host.as_str()) && is_named && !key.is_link() {
                compiler.own_host_clients.insert((workload.id.clone(), address.host.clone()));
            }
            add_outside(
                compiler,
                &source,
                &peer,
                address,
                &if is_certain { evidence } else { evidence.into_hint() },
            );
        }
        Host::UnknownService if address.has_shape() || is_named => {
            evidence.may_be_unused |= setting.is_file && may_be_property(compiler, address);
            report_unknown(compiler, &source, setting, address, evidence);
        }
        Host::Other if workload.has_pod_named(&address.host) => {
            if let Some(number) = address.port {
                compiler.add(
                    &source,
                    &source,
                    Some(Port::new(address.protocol(), number)),
                    &evidence,
                );
            }
        }
        Host::Other if is_display_name(setting) => {}
        Host::Other if is_short_name(&address.host) && !key.is_doubtful() => {
            let has_port = address.has_shape() || address.sibling_port.is_some();
            if is_url
                || (address.port.is_some() && !setting.is_file)
                || (address.is_value
                    && key.is_certainly_address()
                    && (has_port || !setting.is_file))
            {
                report_unknown(compiler, &source, setting, address, evidence);
            }
        }
        Host::Outside(_) | Host::UnknownService | Host::Other => {}
    }
}

/// Whether nothing but its key shows that `a.b` is a Service, and no property in a script.
fn may_be_property(compiler: &Compiler<'_, '_>, address: &Address) -> bool {
    let is_unknown =
        |name: &str| !name.contains('.') && !compiler.inventory.namespaces.contains_key(name);
    !address.has_shape()
        && address.sibling_port.is_none()
        && address.host.split_once('.').is_some_and(|(_, namespace)| is_unknown(namespace))
}

/// Whether a script has the address as data for a program, as in `vault write path url=ADDRESS`. A
/// flag or a variable would configure the program itself.
fn is_handed_on(setting: &Setting<'_>, address: &Address) -> bool {
    let is_command = [".command", ".args"].iter().any(|field| setting.path.contains(field));
    let key = &address.key;
    // `host=` belongs to a connection string.
    let is_data =
        key.contains(|letter: char| letter.is_ascii_lowercase()) && address.scheme.is_some();
    // What a script ends with by `exec` is the container's own program.
    let is_argument = |line: &str| {
        let mut words = line.split_whitespace();
        !words.clone().any(|word| word == "exec")
            && words.nth(1).is_some()
            && words.any(|word| word.starts_with(&format!("{key}=")))
    };
    is_command && is_data && setting.text.lines().any(is_argument)
}

/// Whether the value is a Git repository, or a command that clones one.
fn is_cloned(setting: &Setting<'_>, key: &Key) -> bool {
    let is_for_git = key.words().iter().any(|word| word.starts_with("git"));
    let has_ending = setting.text.trim_end().rsplit('.').next() == Some("git");
    (key.is_repository() && (is_for_git || has_ending)) || setting.text.contains("git clone")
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
            let message =
                format!("{} has no port and gets no rule ({})", evidence.matched, evidence.place());
            let finding = Finding::new(FindingKind::Undeclared, source, message)
                .about(&evidence.matched, "declare it in an intent");
            if evidence.confidence == Confidence::Hint {
                compiler.findings.insert(finding.with_risk(Risk::None));
            } else {
                compiler.add_gap(
                    source,
                    Unknown::Host(address.host.clone()),
                    None,
                    evidence,
                    finding,
                );
            }
        }
    }
}

/// What resolves to nothing may be no host at all, so of a Secret only a name with `.svc` is quoted.
fn report_unknown(
    compiler: &mut Compiler<'_, '_>,
    source: &EdgeEnd,
    setting: &Setting<'_>,
    address: &Address,
    evidence: Evidence,
) {
    if setting.is_secret() && !address.host.contains(".svc") {
        let evidence = evidence.matching(format!("the address in {}", setting.key));
        return compiler.add_unknown_host(source, &setting.key, None, &evidence);
    }
    let port = address.port.or(address.sibling_port);
    let scheme = address.scheme.clone().filter(|_| !setting.is_secret());
    let evidence = evidence.matching(Address { scheme, port, ..address.clone() }.describe());
    let port = port.or(address.default_port()).map(|number| Port::new(address.protocol(), number));
    compiler.add_unknown_host(source, &address.host, port, &evidence);
}

/// Whether the value is plain words, under a key for a single host.
fn is_display_name(setting: &Setting<'_>) -> bool {
    let text = setting.text.trim();
    Key::new(&setting.key).is_certainly_address()
        && !setting.key.ends_with(['s', 'S'])
        && text.contains(' ')
        && !text.contains([':', ',', '=', '\n'])
}

fn is_short_name(host: &str) -> bool {
    !["auto", "default", "disabled", "false", "localhost", "none", "null", "true"].contains(&host)
        && host.len() > 1
        && !host.contains(['.', ':'])
        && host.starts_with(|c: char| c.is_ascii_lowercase())
}
