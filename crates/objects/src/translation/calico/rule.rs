//! The rules of Calico's policies. All fields of a rule must hold, those of both its ends.

use ipnet::IpNet;
use netenf_policy::{Action, Condition, Direction, Port, Property, Rule, Selector, ValueTest};

use super::selector::{ACCOUNT, Expression, NAMESPACE, Target};
use super::{Translator, endpoint, port};
use crate::translation::condition::{self, any_pod, equals};
use crate::translation::field::{Field, Problem};
use crate::translation::output::{for_requests, for_subject, rule};

const RULE_MEMBERS: [&str; 10] = [
    "action",
    "destination",
    "http",
    "icmp",
    "ipVersion",
    "metadata",
    "notICMP",
    "notProtocol",
    "protocol",
    "source",
];

const END_MEMBERS: [&str; 10] = [
    "domains",
    "namespaceSelector",
    "nets",
    "notNets",
    "notPorts",
    "notSelector",
    "ports",
    "selector",
    "serviceAccounts",
    "services",
];

/// What a rule says about its source or its destination.
struct End {
    condition: Condition,
    /// The ports of the Service that it names.
    service_ports: Option<Vec<Port>>,
    /// The address families of its networks, as 4 or 6.
    families: Vec<i64>,
}

impl Translator<'_> {
    pub(super) fn rules(
        &mut self,
        direction: Direction,
        spec: &Field<'_>,
    ) -> Result<Vec<Rule>, Problem> {
        let mut rules = Vec::new();
        for (index, field) in spec.list(direction.name())?.iter().enumerate() {
            rules.extend(self.rule(direction, index, field)?);
        }
        Ok(rules)
    }

    /// Translates a rule; `None` if it only logs.
    fn rule(
        &mut self,
        direction: Direction,
        index: usize,
        field: &Field<'_>,
    ) -> Result<Option<Rule>, Problem> {
        let unknown = self.findings.unknown_members(field, &RULE_MEMBERS)?;
        let action = field.required("action")?;
        let action = match action.text()? {
            "Allow" => Some(Action::Accept),
            "Deny" => Some(Action::Deny),
            "Pass" => Some(Action::Pass),
            "Log" => None,
            other => return Err(action.problem(format!("{other:?} is not an action"))),
        };
        let http = field.member("http");
        if let Some(http) = http.as_ref().filter(|_| action != Some(Action::Accept)) {
            return Err(http.problem("is only for the action Allow"));
        }
        let (source, destination) =
            (self.end(field.member("source"))?, self.end(field.member("destination"))?);
        let family = family(field, [&source, &destination])?;
        let (ports, of_ports) = port::read(field, destination.service_ports, self.findings)?;
        let (subject, peer) = direction.subject_and_peer(source.condition, destination.condition);
        let Some(action) = action else { return Ok(None) };
        let rule = rule(
            (index, field.path()),
            action,
            condition::peers(Condition::all([peer, family])),
            ports,
        );
        let rule = for_subject(rule, Condition::all([subject, of_ports, unknown]));
        Ok(Some(if http.is_some() { for_requests(rule) } else { rule }))
    }

    fn end(&mut self, field: Option<Field<'_>>) -> Result<End, Problem> {
        let Some(field) = field else {
            return Ok(End {
                condition: Condition::ALWAYS,
                service_ports: None,
                families: Vec::new(),
            });
        };
        let mut parts =
            vec![self.findings.unknown_members(&field, &END_MEMBERS)?, self.selectors(&field)?];
        let (nets, not_nets) = (blocks(&field, "nets")?, blocks(&field, "notNets")?);
        let families = nets
            .iter()
            .chain(&not_nets)
            .map(|block| if block.addr().is_ipv4() { 4 } else { 6 })
            .collect();
        if !nets.is_empty() {
            parts.push(Condition::networks(nets));
        }
        parts.push(Condition::networks(not_nets).negated());
        if let Some(domains) = field.member("domains") {
            parts.extend([
                Condition::World,
                self.findings.unknown(domains.problem("is a field of Calico Enterprise")),
            ]);
        }
        let mut service_ports = None;
        if let Some(reference) = field.member("services") {
            let excluded = [
                "selector",
                "notSelector",
                "namespaceSelector",
                "nets",
                "notNets",
                "serviceAccounts",
            ];
            if let Some(other) = excluded.into_iter().find(|name| field.member(name).is_some()) {
                return Err(reference.problem(format!("cannot be combined with {other}")));
            }
            let (backends, ports) = self.service(&reference)?;
            parts.push(backends);
            service_ports = ports;
        }
        if let Some(accounts) = field.member("serviceAccounts") {
            parts.push(self.findings.unknown_members(&accounts, &["names", "selector"])?);
        }
        Ok(End { condition: Condition::all(parts), service_ports, families })
    }

    /// What the selectors of an end say. Without any, every address matches.
    fn selectors(&mut self, end: &Field<'_>) -> Result<Condition, Problem> {
        let mut parts: Vec<Expression> =
            self.selector(end, "selector", Target::Endpoints)?.into_iter().collect();
        if let Some(accounts) = end.member("serviceAccounts") {
            let names = accounts.texts("names")?;
            if !names.is_empty() {
                parts.push(Expression::Label(
                    ACCOUNT.to_owned(),
                    ValueTest::In(names.into_iter().map(Into::into).collect()),
                ));
            }
            parts.extend(self.selector(&accounts, "selector", Target::Accounts)?);
        }
        let excluded = self.selector(end, "notSelector", Target::Endpoints)?;
        match (self.selector(end, "namespaceSelector", Target::NamespacesOfPeers)?, self.namespace)
        {
            (Some(namespaces), _) => parts.push(namespaces),
            (None, Some(own)) if !parts.is_empty() || excluded.is_some() => {
                parts
                    .push(Expression::Label(NAMESPACE.to_owned(), ValueTest::In(vec![own.into()])));
            }
            (None, _) => {}
        }
        if parts.is_empty() {
            let others = excluded.map(|selector| self.others.selected(&selector).negated());
            return Ok(others.unwrap_or(Condition::ALWAYS));
        }
        // Both selectors apply to one object, also if a set has the address of a pod.
        parts.extend(excluded.map(|selector| Expression::Not(selector.into())));
        Ok(self.others.selected(&Expression::All(parts)))
    }

    /// The endpoints of a Service, and their ports if they are known.
    fn service(
        &mut self,
        reference: &Field<'_>,
    ) -> Result<(Condition, Option<Vec<Port>>), Problem> {
        let name = reference.required("name")?.text()?;
        let namespace = Some(reference.text_of("namespace")?)
            .filter(|namespace| !namespace.is_empty())
            .or(self.namespace);
        let namespace = namespace
            .ok_or_else(|| reference.problem("has no namespace, which a global policy needs"))?;
        let service =
            self.lookup.services_named(namespace, name).pop().filter(|_| !name.is_empty());
        let Some(service) = service else {
            let is_api_server = (namespace, name) == ("default", "kubernetes");
            if !is_api_server && self.lookup.has_services(namespace) {
                return Ok((Condition::NEVER, None));
            }
            let unknown = self.findings.unknown_service(
                reference.problem("names a Service that is not among the objects"),
            );
            return Ok((
                Condition::all([
                    if is_api_server { any_pod().negated() } else { Condition::ALWAYS },
                    unknown,
                ]),
                None,
            ));
        };
        let pods = if service.selector.is_empty() {
            Condition::NEVER
        } else {
            Condition::all([
                equals(Property::Namespace, namespace),
                condition::with_labels(&Selector::of_labels(service.selector)),
            ])
        };
        let addresses =
            Condition::networks(service.addresses.into_iter().map(IpNet::from).collect());
        Ok((Condition::any([pods, addresses]), Some(service.ports)))
    }
}

/// The condition for the address family of a rule, unless its networks imply it.
fn family(rule: &Field<'_>, ends: [&End; 2]) -> Result<Condition, Problem> {
    let version = rule.member("ipVersion").map(|version| version.number()).transpose()?;
    let mut families = ends.iter().flat_map(|end| &end.families).copied().chain(version);
    let Some(first) = families.next() else { return Ok(Condition::ALWAYS) };
    if ![4, 6].contains(&first) || families.any(|other| other != first) {
        return Err(rule.problem("must be for either IPv4 or IPv6"));
    }
    let has_nets = |name| {
        rule.member(name).is_some_and(|end| end.list("nets").is_ok_and(|nets| !nets.is_empty()))
    };
    if has_nets("source") || has_nets("destination") {
        return Ok(Condition::ALWAYS);
    }
    // An endpoint without a known address is taken to use IPv4.
    let ipv4 = Condition::networks(endpoint::block("0.0.0.0/0").into_iter().collect());
    Ok(if first == 4 { ipv4 } else { ipv4.negated() })
}

fn blocks(end: &Field<'_>, name: &str) -> Result<Vec<IpNet>, Problem> {
    let read = |item: &Field<'_>| {
        endpoint::block(item.text()?).ok_or_else(|| item.problem("is not a CIDR"))
    };
    end.list(name)?.iter().map(read).collect()
}
