//! A compact notation for policies and clusters, so that a table of cases fits on a page.
//!
//! ```text
//! SELECTOR  * | TERM,TERM…       TERM  key=value | key=one|other | key!=one|other | key | !key
//! PEER      ns(SELECTOR) | pods(NAMESPACES;PODS) | own(PODS) | nodes(SELECTOR) | net(CIDR,…)
//!           | block(CIDR!EXCEPT…) | dns(NAME,…) | ?          without a peer: every peer
//! PORT      tcp:80 | tcp:80-90 | tcp:web | tcp | @web | ?    after a single ":"
//! np NAMESPACE/NAME PODS [Ingress] [Egress]        followed by lines "ingress PEER… : PORT…", "egress …"
//! cnp NAME TIER PRIORITY PEER                      followed by lines "ingress ACTION PEER… : PORT…", …
//! ```
//! The label `name` stands for `kubernetes.io/metadata.name`.

use std::sync::Arc;

use netenf_policy::{
    Action, DomainPattern, Labels, Namespaces, Operator, Peer, PodSet, Policy, PolicyObject, Port,
    PortMatch, PortRange, Protocol, Requirement, Rule, Selector, Tier,
};

fn key(text: &str) -> Arc<str> {
    if text == "name" { "kubernetes.io/metadata.name".into() } else { text.into() }
}

pub(crate) fn labels(text: &str) -> Labels {
    let pairs = text.split(',').filter_map(|pair| pair.split_once('='));
    pairs.map(|(label, value)| (key(label), value)).collect()
}

pub(crate) fn selector(text: &str) -> Selector {
    let (mut plain, mut requirements) = (Vec::new(), Vec::new());
    for term in text.split(',').filter(|term| *term != "*" && !term.is_empty()) {
        let values = |text: &str| {
            text.split('|').filter(|one| !one.is_empty()).map(Arc::from).collect::<Vec<Arc<str>>>()
        };
        let (label, operator) = if let Some((label, listed)) = term.split_once("!=") {
            (label, Operator::NotIn(values(listed)))
        } else if let Some((label, listed)) = term.split_once('=') {
            if !listed.contains('|') {
                plain.push((key(label), Arc::<str>::from(listed)));
                continue;
            }
            (label, Operator::In(values(listed)))
        } else if let Some(label) = term.strip_prefix('!') {
            (label, Operator::DoesNotExist)
        } else {
            (term, Operator::Exists)
        };
        requirements.push(Requirement { key: key(label), operator });
    }
    Selector { labels: plain.into_iter().collect(), requirements }
}

fn parts(text: &str) -> (&str, &str) {
    let inner = text.strip_suffix(')').and_then(|text| text.split_once('('));
    inner.unwrap_or_else(|| panic!("no peer: {text}"))
}

fn network_peer(namespaces: &Namespaces, text: &str) -> Peer {
    let (kind, inner) = parts(text);
    match kind {
        "ns" | "pods" => Peer::Pods(pod_set(text)),
        "own" => Peer::Pods(PodSet { namespaces: namespaces.clone(), pods: selector(inner) }),
        "block" => {
            let mut blocks = inner.split('!').map(|text| text.parse().unwrap());
            Peer::block(blocks.next().unwrap(), blocks.collect())
        }
        other => panic!("no peer of a NetworkPolicy: {other}"),
    }
}

fn pod_set(text: &str) -> PodSet {
    match parts(text) {
        ("ns", inner) => PodSet::by_labels(selector(inner), Selector::default()),
        ("pods", inner) => {
            let (namespaces, pods) = inner.split_once(';').unwrap();
            PodSet::by_labels(selector(namespaces), selector(pods))
        }
        (other, _) => panic!("no set of pods: {other}"),
    }
}

pub(crate) fn cluster_peer(text: &str) -> Peer {
    if text == "?" {
        return Peer::Unknown;
    }
    let (kind, inner) = parts(text);
    let list = || inner.split(',').filter(|one| !one.is_empty());
    match kind {
        "nodes" => Peer::Nodes(selector(inner)),
        "net" => Peer::Networks {
            blocks: list().map(|cidr| cidr.parse().unwrap()).collect(),
            except: Vec::new(),
        },
        "dns" => Peer::Domains(list().map(|name| DomainPattern::parse(name).unwrap()).collect()),
        _ => Peer::Pods(pod_set(text)),
    }
}

pub(crate) fn protocol(text: &str) -> Protocol {
    match text {
        "tcp" => Protocol::Tcp,
        "udp" => Protocol::Udp,
        "sctp" => Protocol::Sctp,
        other => panic!("no protocol: {other}"),
    }
}

fn port(text: &str) -> PortMatch {
    let Some((name, range)) = text.split_once(':') else {
        return PortMatch { protocol: protocol(text), range: PortRange::Any };
    };
    let (first, last) = range.split_once('-').unwrap_or((range, range));
    let range = match (first.parse(), last.parse()) {
        (Ok(first), Ok(last)) => PortRange::Numbers(first, last),
        _ => PortRange::Named(range.into()),
    };
    PortMatch { protocol: protocol(name), range }
}

pub(crate) fn cluster_port(text: &str) -> Port {
    match text.strip_prefix('@') {
        Some(name) => Port::Named(name.into()),
        None if text == "?" => Port::Unknown,
        None => Port::Protocol(port(text)),
    }
}

/// Splits a rule at the colon into peers and, if there are any, ports.
fn peers_and_ports<'a>(words: &[&'a str]) -> (Vec<&'a str>, Option<Vec<&'a str>>) {
    let mut halves = words.split(|word| *word == ":");
    let peers = halves.next().unwrap_or_default().to_vec();
    (peers, halves.next().map(<[&str]>::to_vec))
}

fn rule(namespaces: &Namespaces, words: &[&str]) -> Rule {
    let (peers, ports) = peers_and_ports(words);
    // "none" stands for a list whose peers were all invalid: it matches nothing.
    let listed =
        peers.iter().filter(|peer| **peer != "none").map(|peer| network_peer(namespaces, peer));
    let ports = ports.map(|ports| ports.into_iter().map(port).map(Port::Protocol).collect());
    Rule::accept((!peers.is_empty()).then(|| listed.collect()), ports)
}

pub(crate) fn cluster_rule(words: &[&str]) -> Rule {
    let (mut peers, ports) = peers_and_ports(&words[1..]);
    // The API requires a peer, and reading an object treats an empty list as an unknown one.
    if peers.is_empty() {
        peers.push("?");
    }
    Rule {
        pod_only_peers: Box::default(),
        details: None,
        name: None,
        action: action(words[0]),
        peers: peers.into_iter().map(cluster_peer).collect(),
        ports: ports.map(|ports| ports.into_iter().map(cluster_port).collect()),
    }
}

pub(crate) fn action(text: &str) -> Action {
    match text {
        "Accept" => Action::Accept,
        "Deny" => Action::Deny,
        "Pass" => Action::Pass,
        other => panic!("no action: {other}"),
    }
}

/// Parses the first line of a policy. Its rules follow on separate lines.
pub(crate) fn policy(words: &[&str]) -> Option<Policy> {
    match words {
        ["np", name, pods, types @ ..] => {
            let (namespace, name) = name.split_once('/').unwrap();
            let object = PolicyObject::namespaced("NetworkPolicy", namespace, name);
            let subject = PodSet::in_namespace(namespace, selector(pods));
            Some(Policy {
                ingress: types.contains(&"Ingress").then(Vec::new),
                egress: types.contains(&"Egress").then(Vec::new),
                ..Policy::new(object, Tier::NETWORK_POLICY, subject)
            })
        }
        ["cnp", name, tier, priority, subject] => {
            let tier = if *tier == "Admin" { Tier::ADMIN } else { Tier::BASELINE };
            let policy = Policy::new(cluster_wide(name), tier, pod_set(subject));
            Some(Policy { priority: priority.parse().unwrap(), ..policy })
        }
        _ => None,
    }
}

pub(crate) fn cluster_wide(name: &str) -> PolicyObject {
    PolicyObject::cluster_wide("ClusterNetworkPolicy", name)
}

/// Parses a rule with its direction, and adds it.
pub(crate) fn add_rule(policy: &mut Policy, words: &[&str]) {
    let rules = if words[0] == "ingress" { &mut policy.ingress } else { &mut policy.egress };
    if policy.tier == Tier::NETWORK_POLICY {
        rules.as_mut().unwrap().push(rule(&policy.subject.namespaces, &words[1..]));
    } else {
        rules.get_or_insert_default().push(cluster_rule(&words[1..]));
    }
}
