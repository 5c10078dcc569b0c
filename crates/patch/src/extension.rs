//! Finds the smallest addition to a policy: a port to a rule, a peer to a rule, or a rule.

use netenf_analysis::query::MissingRule;
use netenf_proposals::backend::MAX_PORTS_PER_RULE;
use serde_json::{Value, json};

use crate::rule::{Kind, leave_out_namespace, without_source};

/// The JSON pointer from a rule of Cilium to the names that its DNS proxy passes.
const LOOKUPS: &str = "/toPorts/0/rules/dns";

/// Items for a list.
pub(crate) struct Addition {
    /// The JSON pointer (RFC 6901) from the spec to the list.
    pub(crate) list: String,
    pub(crate) items: Vec<Value>,
}

/// A rule that has only peers of one sort and ports.
struct PlainRule<'a> {
    peers_field: &'a str,
    peers: &'a [Value],
    ports: &'a [Value],
}

/// The additions to `spec` of which each allows exactly `rule`, the smallest first; none if it has
/// the rule.
pub(crate) fn additions(kind: Kind, spec: &Value, rule: &MissingRule) -> Vec<Addition> {
    let (list, written) = (rule.direction.name(), kind.rule(rule));
    let ports_path = if kind == Kind::NetworkPolicy { "ports" } else { "toPorts/0/ports" };
    let mut additions = Vec::new();
    for (position, known) in spec[list].as_array().into_iter().flatten().enumerate() {
        let mut known = known.clone();
        if kind != Kind::CiliumClusterwide {
            leave_out_namespace(&mut known, rule.direction, &rule.subject.namespace);
        }
        if let Some(names) = added_lookups(&known, &written) {
            additions
                .insert(0, Addition { list: format!("/{list}/{position}{LOOKUPS}"), items: names });
        }
        let (Some(known), Some(new)) = (PlainRule::parse(&known), PlainRule::parse(&written))
        else {
            continue;
        };
        if known.peers_field != new.peers_field {
            continue;
        }
        if includes(&normal_peers(known.peers), &normal_peers(new.peers))
            && includes(&known.normal_ports(kind), &new.normal_ports(kind))
        {
            return Vec::new();
        }
        let has_room = known.ports.len() + new.ports.len() <= MAX_PORTS_PER_RULE;
        if has_room && normal_peers(known.peers) == normal_peers(new.peers) {
            let list = format!("/{list}/{position}/{ports_path}");
            additions.insert(0, Addition { list, items: new.ports.to_vec() });
        } else if known.normal_ports(kind) == new.normal_ports(kind) {
            let list = format!("/{list}/{position}/{}", new.peers_field);
            let items =
                new.peers.iter().filter(|peer| !known.peers.contains(peer)).cloned().collect();
            additions.push(Addition { list, items });
        }
    }
    additions.push(Addition { list: format!("/{list}"), items: vec![written] });
    additions
}

/// The names of the DNS rule `new`, if `known` has a list of names for the same servers.
fn added_lookups(known: &Value, new: &Value) -> Option<Vec<Value>> {
    let servers = |rule: &Value| Some(normal_peers(rule["toEndpoints"].as_array()?));
    let is_alike =
        !known.pointer(LOOKUPS)?.as_array()?.is_empty() && servers(known)? == servers(new)?;
    new.pointer(LOOKUPS)?.as_array().filter(|_| is_alike).cloned()
}

fn includes(all: &[Value], some: &[Value]) -> bool {
    some.iter().all(|item| all.contains(item))
}

impl<'a> PlainRule<'a> {
    /// `None` for a rule with anything else, such as HTTP rules, which an addition would get too.
    fn parse(rule: &'a Value) -> Option<Self> {
        let fields = rule.as_object().filter(|fields| fields.len() == 2)?;
        let ports = match fields.get("toPorts").and_then(Value::as_array).map(Vec::as_slice) {
            Some([Value::Object(list)]) if list.len() == 1 => list.get("ports")?,
            Some(_) => return None,
            None => fields.get("ports")?,
        };
        let (peers_field, peers) =
            fields.iter().find(|(name, _)| !["ports", "toPorts"].contains(&name.as_str()))?;
        let (peers, ports) = (peers.as_array()?, ports.as_array()?);
        // An empty list means all.
        (!peers.is_empty() && !ports.is_empty()).then_some(Self { peers_field, peers, ports })
    }

    fn normal_ports(&self, kind: Kind) -> Vec<Value> {
        let mut ports = self.ports.to_vec();
        // In Cilium's policies, a port without a protocol is for all protocols.
        for port in ports
            .iter_mut()
            .filter_map(Value::as_object_mut)
            .filter(|_| kind == Kind::NetworkPolicy)
        {
            port.entry("protocol").or_insert_with(|| json!("TCP"));
        }
        ports
    }
}

fn normal_peers(peers: &[Value]) -> Vec<Value> {
    let mut peers = peers.to_vec();
    for labels in peers.iter_mut().filter_map(|peer| peer.get_mut("matchLabels")?.as_object_mut()) {
        *labels = labels
            .iter()
            .map(|(key, value)| (without_source(key).to_owned(), value.clone()))
            .collect();
    }
    peers
}
