//! The rules of `AuthorizationPolicies`.
//!
//! What a rule with HTTP fields does depends on its enforcer:
//!
//! | enforcer | ALLOW | DENY |
//! |---|---|---|
//! | ztunnel | nothing | denies by its other fields; a part with only HTTP fields matches nothing |
//! | Envoy, TCP port | nothing | denies by its other fields |
//! | Envoy, HTTP port | allows some requests | denies some requests |

use std::collections::BTreeMap;

use netenf_policy::{Action, Condition, Protocol, Rule, TransportSet};

use super::source::{self, Attribute};
use crate::translation::condition;
use crate::translation::field::{Field, Problem};
use crate::translation::output::{Findings, for_requests, for_subject, rule};

const SOURCE_FIELDS: [&str; 8] = [
    "principals",
    "notPrincipals",
    "namespaces",
    "notNamespaces",
    "serviceAccounts",
    "notServiceAccounts",
    "ipBlocks",
    "notIpBlocks",
];
const SOURCE_HTTP_FIELDS: [&str; 4] =
    ["requestPrincipals", "notRequestPrincipals", "remoteIpBlocks", "notRemoteIpBlocks"];
const OPERATION_FIELDS: [&str; 2] = ["ports", "notPorts"];
const OPERATION_HTTP_FIELDS: [&str; 6] =
    ["hosts", "notHosts", "methods", "notMethods", "paths", "notPaths"];
const VALUES: [&str; 2] = ["values", "notValues"];

/// The pods for which each proxy enforces a policy.
pub(super) struct Enforcers {
    pub(super) ztunnel: Condition,
    pub(super) envoy: Condition,
    /// For each port, the pods on which it is declared as something else than HTTP.
    pub(super) opaque_ports: BTreeMap<u16, Vec<Condition>>,
}

/// A rule. One of `sources`, one of `operations` and all `conditions` must match.
pub(super) struct WrittenRule {
    sources: Vec<Clause>,
    operations: Vec<Clause>,
    conditions: Vec<Clause>,
}

/// An item of `from`, `to` or `when`.
struct Clause {
    matched: Matched,
    has_plain_fields: bool,
    has_http: bool,
}

/// The connections that something matches, whatever its HTTP fields say.
#[derive(Clone)]
struct Matched {
    client: Condition,
    server: Condition,
    ports: TransportSet,
}

/// Changes a translated rule.
type Adapt = fn(Rule) -> Rule;

impl Enforcers {
    pub(super) fn either(&self) -> Condition {
        Condition::any([self.ztunnel.clone(), self.envoy.clone()])
    }
}

impl WrittenRule {
    pub(super) fn read(
        field: &Field<'_>,
        namespace: &str,
        findings: &mut Findings,
    ) -> Result<Self, Problem> {
        let mut unknown = vec![findings.unknown_members(field, &["from", "to", "when"])?];
        let (mut sources, mut operations, mut conditions) = (Vec::new(), Vec::new(), Vec::new());
        for source in parts(field, "from", "source")? {
            let mut clause = Clause::new(&source, &SOURCE_FIELDS, &SOURCE_HTTP_FIELDS)?;
            let has = |fields: &[&str]| fields.iter().any(|name| source.member(name).is_some());
            if has(&SOURCE_FIELDS[..4]) && has(&SOURCE_FIELDS[4..6]) {
                return Err(
                    source.problem("combines serviceAccounts with principals or namespaces")
                );
            }
            let mut client =
                vec![findings.unknown_members(
                    &source,
                    &[&SOURCE_FIELDS[..], &SOURCE_HTTP_FIELDS].concat(),
                )?];
            let attributes = [
                Attribute::Principal,
                Attribute::Namespace,
                Attribute::Account(namespace),
                Attribute::Address,
            ];
            for (names, attribute) in SOURCE_FIELDS.as_chunks().0.iter().zip(attributes) {
                client.push(source::matching(&source, *names, attribute, findings)?);
            }
            clause.matched.client = Condition::all(client);
            sources.push(clause);
        }
        for operation in parts(field, "to", "operation")? {
            let mut clause = Clause::new(&operation, &OPERATION_FIELDS, &OPERATION_HTTP_FIELDS)?;
            unknown.push(findings.unknown_members(
                &operation,
                &[&OPERATION_FIELDS[..], &OPERATION_HTTP_FIELDS].concat(),
            )?);
            clause.matched.ports = ports(&operation, OPERATION_FIELDS)?;
            operations.push(clause);
        }
        for item in field.list("when")? {
            conditions.push(Clause::of_condition(&item, findings)?);
        }
        conditions.push(Clause::plain(Matched {
            server: Condition::all(unknown),
            ..Matched::everything()
        }));
        for list in [&mut sources, &mut operations].into_iter().filter(|list| list.is_empty()) {
            list.push(Clause::plain(Matched::everything()));
        }
        Ok(Self { sources, operations, conditions })
    }

    pub(super) fn has_http(&self) -> bool {
        self.sources
            .iter()
            .chain(&self.operations)
            .chain(&self.conditions)
            .any(|clause| clause.has_http)
    }

    /// The rule of a CUSTOM policy, which denies if the `answer` of another service says so.
    pub(super) fn asking(&self, origin: (usize, &str), answer: Condition) -> Rule {
        self.matched(|_| true).to_rule(origin, Action::Deny, answer)
    }

    pub(super) fn translate(
        &self,
        origin: (usize, &str),
        action: Action,
        enforcers: &Enforcers,
    ) -> Vec<Rule> {
        let all = self.matched(|_| true);
        let mut rules = Vec::new();
        let mut add = |matched: &Matched, pods: Condition, adapt: Adapt| {
            if matched.client != Condition::NEVER
                && !matched.ports.is_empty()
                && pods != Condition::NEVER
            {
                rules.push(adapt(matched.to_rule(origin, action, pods)));
            }
        };
        if !self.has_http() {
            add(&all, Condition::ALWAYS, std::convert::identity);
            return rules;
        }
        let on_envoy = |pods: Condition| Condition::all([enforcers.envoy.clone(), pods]);
        if action == Action::Deny {
            add(
                &self.matched(|clause| clause.has_plain_fields || !clause.has_http),
                enforcers.ztunnel.clone(),
                std::convert::identity,
            );
            for (port, pods) in &enforcers.opaque_ports {
                add(
                    &all.on(&TransportSet::tcp([*port])),
                    on_envoy(Condition::any(pods.clone())),
                    std::convert::identity,
                );
            }
        }
        let undeclared =
            all_tcp().difference(&TransportSet::tcp(enforcers.opaque_ports.keys().copied()));
        let on_http_ports: [(Matched, Adapt); 2] = [
            (self.matched(|clause| !clause.has_http), std::convert::identity),
            (all, for_requests),
        ];
        for (matched, adapt) in on_http_ports {
            add(&matched.on(&undeclared), enforcers.envoy.clone(), adapt);
            for (port, pods) in &enforcers.opaque_ports {
                add(
                    &matched.on(&TransportSet::tcp([*port])),
                    on_envoy(Condition::any(pods.clone()).negated()),
                    adapt,
                );
            }
        }
        rules
    }

    /// What the rule matches if only the clauses that `can_match` do.
    fn matched(&self, can_match: impl Fn(&Clause) -> bool) -> Matched {
        let sources = self.sources.iter().filter(|clause| can_match(clause));
        let operations = self.operations.iter().filter(|clause| can_match(clause));
        let mut ports = TransportSet::default();
        for range in operations.flat_map(|clause| clause.matched.ports.ports(Protocol::Tcp)) {
            ports.insert(Protocol::Tcp, range.clone());
        }
        let conditions = || self.conditions.iter().map(|clause| &clause.matched);
        let of_sources = Condition::any(sources.map(|clause| clause.matched.client.clone()));
        let is_possible = Condition::constant(self.conditions.iter().all(&can_match));
        Matched {
            client: Condition::all(
                [is_possible, of_sources]
                    .into_iter()
                    .chain(conditions().map(|matched| matched.client.clone())),
            ),
            server: Condition::all(conditions().map(|matched| matched.server.clone())),
            ports: conditions().fold(ports, |all, matched| all.intersection(&matched.ports)),
        }
    }
}

impl Clause {
    fn plain(matched: Matched) -> Self {
        Self { matched, has_plain_fields: true, has_http: false }
    }

    fn new(
        field: &Field<'_>,
        plain_fields: &[&str],
        http_fields: &[&str],
    ) -> Result<Self, Problem> {
        let members = field.members()?;
        let filled: Vec<&str> = members
            .iter()
            .filter(|(_, list)| list.value().as_array().is_none_or(|items| !items.is_empty()))
            .map(|(name, _)| *name)
            .collect();
        if filled.is_empty() {
            return Err(field.problem("is empty"));
        }
        let has = |fields: &[&str]| filled.iter().any(|name| fields.contains(name));
        Ok(Self {
            matched: Matched::everything(),
            has_plain_fields: has(plain_fields),
            has_http: has(http_fields),
        })
    }

    fn of_condition(item: &Field<'_>, findings: &mut Findings) -> Result<Self, Problem> {
        if item.list(VALUES[0])?.is_empty() && item.list(VALUES[1])?.is_empty() {
            return Err(item.problem("has neither values nor notValues"));
        }
        let mut matched = Matched::everything();
        let mut matching = |attribute| source::matching(item, VALUES, attribute, findings);
        match item.required("key")?.text()? {
            "source.ip" => matched.client = matching(Attribute::Address)?,
            "source.namespace" => matched.client = matching(Attribute::Namespace)?,
            "source.principal" => matched.client = matching(Attribute::Principal)?,
            "destination.ip" => matched.server = matching(Attribute::Address)?,
            "destination.port" => matched.ports = ports(item, VALUES)?,
            key if ["request.", "remote.ip", "connection.sni", "experimental.envoy."]
                .iter()
                .any(|start| key.starts_with(start)) =>
            {
                return Ok(Self { matched, has_plain_fields: false, has_http: true });
            }
            key => {
                matched.server = findings
                    .unknown(item.problem(format!("has the key {key:?}, which is not known")));
            }
        }
        Ok(Self::plain(matched))
    }
}

impl Matched {
    fn everything() -> Self {
        Self { client: Condition::ALWAYS, server: Condition::ALWAYS, ports: all_tcp() }
    }

    fn on(&self, ports: &TransportSet) -> Self {
        Self { ports: self.ports.intersection(ports), ..self.clone() }
    }

    fn to_rule(&self, origin: (usize, &str), action: Action, pods: Condition) -> Rule {
        let ports =
            (!self.ports.has_all_ports(Protocol::Tcp)).then(|| condition::ports(&self.ports));
        for_subject(
            rule(origin, action, condition::peers(self.client.clone()), ports),
            Condition::all([pods, self.server.clone()]),
        )
    }
}

/// The member `name` of each item of the list `list`, which must not be empty if it is there.
fn parts<'a>(rule: &Field<'a>, list: &str, name: &str) -> Result<Vec<Field<'a>>, Problem> {
    let items = rule.list(list)?;
    if let Some(empty) = rule.member(list).filter(|_| items.is_empty()) {
        return Err(empty.problem("is empty"));
    }
    items.iter().map(|item| item.required(name)).collect()
}

/// The ports in the list `names[0]`, or all if that is empty, without those in the list `names[1]`.
fn ports(parent: &Field<'_>, names: [&str; 2]) -> Result<TransportSet, Problem> {
    let read = |name| -> Result<Vec<u16>, Problem> {
        let number =
            |item: &Field<'_>| item.text()?.parse().map_err(|_| item.problem("is not a port"));
        parent.list(name)?.iter().map(number).collect()
    };
    let (included, excluded) = (read(names[0])?, read(names[1])?);
    Ok(if included.is_empty() { all_tcp() } else { TransportSet::tcp(included) }
        .difference(&TransportSet::tcp(excluded)))
}

fn all_tcp() -> TransportSet {
    let mut set = TransportSet::default();
    set.insert(Protocol::Tcp, 1..=u16::MAX);
    set
}
