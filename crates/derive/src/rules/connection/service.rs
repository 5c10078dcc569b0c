//! Chooses the ports of a Service that an address means.

use std::collections::BTreeSet;

use netenf_policy::Protocol;

use super::{Reader, dialed_addresses};
use crate::address::Address;
use crate::compiler::Compiler;
use crate::edge::{Confidence, Evidence};
use crate::finding::{Finding, FindingKind};
use crate::key::Key;
use crate::peer::EdgeEnd;
use crate::port::Port;
use crate::service::{PortChoice, Service};

/// A port that stands neither in an address nor under the key for its port.
struct FurtherPort {
    number: u16,
    /// Whether its key says that the client uses another port too.
    is_beside_main: bool,
}

pub(super) fn add<'a>(
    compiler: &mut Compiler<'a, '_>,
    reader: Reader<'a, '_>,
    service: &Service<'a>,
    address: &Address,
    evidence: &Evidence,
) {
    let source = EdgeEnd::Workload(reader.workload.id.clone());
    let numbers = numbers(compiler, reader, service, address);
    if let Some(port) =
        address.sibling_port.filter(|port| address.port.is_none() && !numbers.contains(port))
    {
        let message = format!(
            "{} has no port {port}, which stands beside {} ({})",
            service.describe(),
            evidence.matched,
            evidence.place()
        );
        compiler.report(FindingKind::Dangling, &source, message);
    }
    let is_own = service.backends == [reader.workload.id.clone()];
    if numbers.is_empty()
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
        compiler.findings.insert(
            Finding::new(FindingKind::Broad, &source, message)
                .about(&evidence.matched, "add the port to narrow that"),
        );
    }
    let choice = |number: &u16| match address.protocol() {
        Protocol::Udp => PortChoice::Exact(Port::new(Protocol::Udp, *number)),
        Protocol::Tcp | Protocol::Sctp => PortChoice::Number(*number),
    };
    let choices = if numbers.is_empty() {
        vec![PortChoice::All]
    } else {
        numbers.iter().map(choice).collect()
    };
    let is_for_members = service.is_headless || Key::new(&address.key).is_for_members();
    for choice in choices {
        for (destination, port) in compiler.servers(&source, service, choice, evidence) {
            // A workload often reads its own address only to tell others.
            let is_announced = destination == source && !is_for_members;
            let evidence =
                if is_announced { evidence.clone().into_hint() } else { evidence.clone() };
            compiler.add(&source, &destination, port, &evidence);
        }
    }
}

/// The ports that the reader dials; none if nothing says which.
fn numbers(
    compiler: &Compiler<'_, '_>,
    reader: Reader<'_, '_>,
    service: &Service<'_>,
    address: &Address,
) -> BTreeSet<u16> {
    let named =
        service.ports.iter().find(|listed| Some(&listed.name) == address.port_name.as_ref());
    if let Some(port) = address.port.or(named.map(|listed| listed.port.first)) {
        return BTreeSet::from([port]);
    }
    // Without a proxy, any port of the pods can be dialed.
    let is_direct = service.is_headless || service.external_name.is_some();
    let backends = service.backends.iter().filter(|_| is_direct);
    let declared =
        backends.flat_map(|id| &compiler.inventory.workloads[id].ports).map(|(_, port)| port);
    let known: BTreeSet<u16> = service
        .ports
        .iter()
        .map(|listed| &listed.port)
        .chain(declared)
        .map(|port| port.first)
        .collect();
    let is_open = service.external_name.is_some() || (is_direct && known.is_empty());
    let is_possible = |number: &u16| is_open || known.contains(number);
    let beside = address.sibling_port.filter(|number| is_direct || known.contains(number));
    let main = beside.or(address.default_port().filter(is_possible));
    let mut further = further_ports(reader, address);
    further.retain(|port| is_possible(&port.number));
    // The client has its main port built in.
    if main.is_none() && !known.is_empty() && further.iter().all(|port| port.is_beside_main) {
        return BTreeSet::new();
    }
    main.into_iter().chain(further.iter().map(|port| port.number)).collect()
}

/// The ports under keys that begin like the host's, and those of the URLs that it is put into.
fn further_ports(reader: Reader<'_, '_>, address: &Address) -> Vec<FurtherPort> {
    let (key, is_inserted) = (Key::new(&address.key), reader.inserted.contains(&address.key));
    let mut ports = Vec::new();
    for setting in reader.siblings {
        if let Ok(number) = setting.text.trim().parse() {
            let own = Key::new(&setting.key);
            if own.is_related_port_of(&key) {
                ports.push(FurtherPort { number, is_beside_main: own.is_side_port_of(&key) });
            }
        } else if is_inserted && setting.text.contains(&address.host) {
            let urls = dialed_addresses(setting).into_iter().filter(|url| url.host == address.host);
            let numbers =
                urls.filter_map(|url| url.port.or(url.sibling_port).or(url.default_port()));
            ports.extend(numbers.map(|number| FurtherPort { number, is_beside_main: false }));
        }
    }
    ports
}
