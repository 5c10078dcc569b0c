//! The peers of Cilium's rules.

use std::net::IpAddr;

use ipnet::IpNet;
use netenf_policy::endpoint::API_SERVER_NODE;
use netenf_policy::{Action, Condition, Peer, Property, Selector};

use super::{Settings, Translator, dns, selector};
use crate::translation::condition::{self, any_node, any_pod, equals};
use crate::translation::field::{Field, Problem};
use crate::translation::lookup::{Lookup, ServiceView};
use crate::translation::parse_cidr;

/// The peers of a rule for those pods of its policy that meet `subject`.
pub(super) struct Peers {
    pub(super) subject: Condition,
    pub(super) peers: Vec<Peer>,
}

impl Peers {
    pub(super) fn for_all_pods(peers: Vec<Peer>) -> Self {
        Self { subject: Condition::ALWAYS, peers }
    }
}

/// The peer for addresses. A denial of all addresses is otherwise taken to include pods and nodes.
pub(super) fn networks(
    blocks: Vec<IpNet>,
    except: Vec<IpNet>,
    action: Action,
    settings: &Settings,
) -> Peer {
    if action != Action::Deny
        || !except.is_empty()
        || blocks.iter().all(|block| block.prefix_len() > 0)
    {
        return Peer::Networks { blocks, except };
    }
    let matched = [("pods", any_pod()), ("nodes", any_node())];
    let matched = matched.into_iter().filter(|(name, _)| settings.matches_by_address(name));
    let matched = Condition::any(matched.map(|(_, endpoints)| endpoints).chain([Condition::World]));
    Peer::Matching(Condition::all([matched, Condition::networks(blocks)]).into())
}

impl Translator<'_> {
    /// Translates the `items` of one kind of peers; `None` if Cilium takes the rule to have none.
    pub(super) fn peers(
        &mut self,
        kind: &str,
        items: &[Field<'_>],
        action: Action,
    ) -> Result<Option<Vec<Peers>>, Problem> {
        let (settings, lookup) = (self.context.settings, self.context.lookup);
        let mut peers = Vec::new();
        match kind {
            "FQDNs" => return dns::names(self, items).map(Some),
            "Services" => return self.services(items, action),
            "Entities" => peers = condition::peers(entities(items, lookup)?),
            "Endpoints" => {
                for item in items {
                    let entity = |name: &str| reserved(name, lookup).unwrap_or(Condition::NEVER);
                    let written = selector::read(item)?;
                    if let Some(key) = selector::misspelled_key(&written, settings) {
                        self.findings.report_idle_peer(
                            item.problem(format!("has the key {key}, which Cilium gives no pod")),
                        );
                    }
                    peers.extend(condition::peers(selector::peer(
                        &written,
                        self.namespace,
                        settings,
                        entity,
                    )));
                }
            }
            "Nodes" => {
                self.require_node_labels(&items[0])?;
                for item in items {
                    let nodes = Condition::Nodes(selector::read_plain(item)?);
                    peers.extend(condition::peers(Condition::all([
                        nodes,
                        Condition::OwnNode.negated(),
                    ])));
                }
            }
            "CIDR" => peers.push(networks(
                items.iter().map(block).collect::<Result<_, _>>()?,
                Vec::new(),
                action,
                settings,
            )),
            "CIDRSet" => {
                for item in items {
                    peers.extend(self.cidr_set(item, action)?);
                }
            }
            _ => {
                let unknown = self.findings.unknown(items[0].problem("needs the API of a cloud"));
                peers = condition::peers(Condition::all([Condition::World, unknown]));
            }
        }
        Ok(Some(vec![Peers::for_all_pods(peers)]))
    }

    fn require_node_labels(&mut self, item: &Field<'_>) -> Result<(), Problem> {
        let problem = item.problem(
            "needs the setting enable-node-selector-labels of the ConfigMap cilium-config",
        );
        match self.context.settings.is_on("enable-node-selector-labels") {
            Some(true) => {}
            Some(false) => return Err(problem),
            None => self.acceptance = self.findings.unknown(problem),
        }
        Ok(())
    }

    fn cidr_set(&mut self, item: &Field<'_>, action: Action) -> Result<Vec<Peer>, Problem> {
        let known = ["cidr", "except", "cidrGroupRef", "cidrGroupSelector"];
        let unknown = self.findings.unknown_members(item, &known)?;
        self.acceptance = Condition::all([self.acceptance.clone(), unknown]);
        let except = item.list("except")?.iter().map(block).collect::<Result<Vec<_>, _>>()?;
        let groups = self.context.groups.iter();
        let groups: Vec<_> = match (
            item.member("cidr"),
            item.member("cidrGroupRef"),
            item.member("cidrGroupSelector"),
        ) {
            (Some(cidr), None, None) => {
                let whole = block(&cidr)?;
                if let Some(outside) = except.iter().find(|inner| !whole.contains(*inner)) {
                    return Err(
                        item.problem(format!("excepts {outside}, which is not a part of {whole}"))
                    );
                }
                return Ok(vec![networks(vec![whole], except, action, self.context.settings)]);
            }
            (None, Some(name), None) => {
                let name = name.text()?;
                groups.filter(|group| group.name() == name).collect()
            }
            (None, None, Some(selector)) => {
                let selector = selector::read_plain(&selector)?;
                groups.filter(|group| selector.matches(&group.labels())).collect()
            }
            _ => {
                return Err(
                    item.problem("needs exactly one of cidr, cidrGroupRef and cidrGroupSelector")
                );
            }
        };
        if self.context.groups.is_empty() {
            let unknown = self.findings.unknown(
                item.problem("refers to a CiliumCIDRGroup, and none is among the objects"),
            );
            return Ok(condition::peers(Condition::all([Condition::World, unknown])));
        }
        // Cilium skips the entries of a group that are not valid.
        let entries = groups.iter().flat_map(|group| {
            Field::of(&group.document, "spec").list("externalCIDRs").unwrap_or_default()
        });
        let blocks: Vec<IpNet> = entries.filter_map(|entry| block(&entry).ok()).collect();
        Ok(if blocks.is_empty() {
            Vec::new()
        } else {
            vec![networks(blocks, except, action, self.context.settings)]
        })
    }

    /// The pods or addresses behind Services.
    fn services(
        &mut self,
        items: &[Field<'_>],
        action: Action,
    ) -> Result<Option<Vec<Peers>>, Problem> {
        let (settings, lookup) = (self.context.settings, self.context.lookup);
        let effect = "Cilium takes the rule to have no peers, so its ports are for everyone";
        if action == Action::Deny {
            self.findings.report(items[0].problem("is not resolved in a denial"), effect);
            return Ok(None);
        }
        let mut peers = Vec::new();
        let mut is_resolved = false;
        for item in items {
            let services = matching_services(item, lookup)?;
            let reference = item.member("k8sServiceSelector").or(item.member("k8sService"));
            let namespace = reference.map_or(Ok(""), |reference| reference.text_of("namespace"))?;
            if services.is_empty() && !lookup.has_services(namespace) {
                let problem = item.problem("refers to a Service that is not among the objects");
                peers.extend(condition::peers(self.findings.unknown_service(problem)));
                is_resolved = true;
            }
            for service in services {
                is_resolved |= !service.selector.is_empty() || !service.addresses.is_empty();
                if service.selector.is_empty() {
                    peers.push(networks(
                        service.addresses.into_iter().map(IpNet::from).collect(),
                        Vec::new(),
                        action,
                        settings,
                    ));
                } else {
                    let pods = selector::peer(
                        &Selector::of_labels(service.selector),
                        None,
                        settings,
                        |_| Condition::NEVER,
                    );
                    peers.extend(condition::peers(Condition::all([
                        equals(Property::Namespace, &service.namespace),
                        pods,
                    ])));
                }
            }
        }
        if !is_resolved {
            self.findings.report(
                items[0].problem("matches no Service with a selector or endpoints"),
                effect,
            );
        }
        Ok(is_resolved.then(|| vec![Peers::for_all_pods(peers)]))
    }
}

fn matching_services(item: &Field<'_>, lookup: &dyn Lookup) -> Result<Vec<ServiceView>, Problem> {
    item.reject_unknown_members(&["k8sService", "k8sServiceSelector"])?;
    if let Some(reference) = item.member("k8sServiceSelector") {
        let selector = selector::read_plain(&reference.required("selector")?)?;
        let mut services = lookup.services_named(reference.text_of("namespace")?, "");
        services.retain(|service| selector.matches(&service.labels));
        return Ok(services);
    }
    let Some(reference) = item.member("k8sService") else { return Ok(Vec::new()) };
    let (namespace, name) = (reference.text_of("namespace")?, reference.text_of("serviceName")?);
    Ok(if name.is_empty() { Vec::new() } else { lookup.services_named(namespace, name) })
}

fn entities(items: &[Field<'_>], lookup: &dyn Lookup) -> Result<Condition, Problem> {
    let names = items.iter().map(Field::text).collect::<Result<Vec<_>, _>>()?;
    // Together these are all nodes, wherever a pod runs.
    let has_all_nodes = names.contains(&"host") && names.contains(&"remote-node");
    let mut conditions = if has_all_nodes { vec![any_node()] } else { Vec::new() };
    for (item, name) in items.iter().zip(names) {
        conditions.push(match name {
            "host" | "remote-node" if has_all_nodes => continue,
            "all" => Condition::ALWAYS,
            "cluster" | "cluster-mesh" => Condition::any([
                any_pod(),
                any_node(),
                api_server_outside(lookup),
                Condition::IngressProxy,
            ]),
            _ => reserved(name, lookup)
                .ok_or_else(|| item.problem(format!("{name:?} is not an entity")))?,
        });
    }
    Ok(Condition::any(conditions))
}

/// The endpoints with a reserved label; `None` if there is no such label.
fn reserved(name: &str, lookup: &dyn Lookup) -> Option<Condition> {
    let family = |all: &str| {
        Condition::all([
            Condition::World,
            Condition::networks(parse_cidr(all).into_iter().collect()),
        ])
    };
    Some(match name {
        "host" => Condition::OwnNode,
        "remote-node" => Condition::all([any_node(), Condition::OwnNode.negated()]),
        "world" => Condition::World,
        "world-ipv4" => family("0.0.0.0/0"),
        "world-ipv6" => family("::/0"),
        "kube-apiserver" => Condition::any([api_server_nodes(lookup), api_server_outside(lookup)]),
        "ingress" => Condition::IngressProxy,
        // These are Cilium's own endpoints, and pods that it does not manage yet.
        "init" | "health" | "unmanaged" | "none" => Condition::NEVER,
        _ => return None,
    })
}

fn api_server_nodes(lookup: &dyn Lookup) -> Condition {
    let addresses = lookup.api_server_addresses();
    let others = if addresses.is_empty() {
        let reason = "the EndpointSlice default/kubernetes, which shows the nodes of the API server, is not among the objects";
        Condition::all([any_node(), Condition::Unknown(reason.into())])
    } else {
        Condition::any(addresses.into_iter().filter_map(|(_, node)| node.map(Condition::NodeNamed)))
    };
    Condition::any([Condition::NodeNamed(API_SERVER_NODE.into()), others])
}

fn api_server_outside(lookup: &dyn Lookup) -> Condition {
    let outside = lookup.api_server_addresses().into_iter().filter(|(_, node)| node.is_none());
    Condition::all([
        Condition::World,
        Condition::networks(outside.map(|(address, _)| address.into()).collect()),
    ])
}

/// A CIDR, or one address.
fn block(field: &Field<'_>) -> Result<IpNet, Problem> {
    let text = field.text()?;
    let block = parse_cidr(text).or_else(|| text.parse::<IpAddr>().ok().map(IpNet::from));
    block.map(|block| block.trunc()).ok_or_else(|| field.problem(format!("{text:?} is not a CIDR")))
}
