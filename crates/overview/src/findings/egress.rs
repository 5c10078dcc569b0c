//! Finds pods that cannot resolve names, and pods that can reach the cloud's metadata address.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr};

use netenf_analysis::connection::dns::{DnsVerdict, accepting};
use netenf_analysis::preflight::Host;
use netenf_analysis::reachability::unseen::PossibleEnd;
use netenf_learn::PeerType;
use netenf_learn::wording::{list_some, pluralize};
use netenf_policy::{
    Condition, DecisionReason, Direction, Endpoint, ExplainedDecision, Layer, Peer, Policy,
    PolicyObject, Protocol, Rule, Transport, TransportSet, WrittenAs,
};

use super::{Audit, CHART_ASSUMPTION};
use crate::cluster::{Cluster, Compiled, Verdict};
use crate::lookups::{caches, dns_rule, find_dns};
use crate::posture::PUBLIC_IPV4;
use crate::report::{Check, Severity};
use crate::rule::{self, API_SERVER_PORT, Breadth, WrittenRule, has_dns_port};

/// Where AWS, Azure, Google Cloud and others give out the credentials of a node.
const METADATA: IpAddr = IpAddr::V4(Ipv4Addr::new(169, 254, 169, 254));

/// The label that a cloud gives to its nodes.
const REGION: &str = "topology.kubernetes.io/region";

pub(super) fn check(audit: &mut Audit<'_>) {
    let cluster = audit.cluster;
    let stand_ins = stand_ins(audit);
    let members = cluster.members.iter().enumerate().filter(|(_, member)| {
        !member.is_host_network && cluster.input.reports(Some(&member.id.namespace))
    });
    let known = members.map(|(position, member)| (Some(position), &member.pods[0]));
    let pods: Vec<(Option<usize>, &Compiled)> =
        known.chain(stand_ins.iter().map(|pod| (None, pod))).collect();
    check_dns(audit, &pods);
    check_dns_by_tcp(audit, &pods);
    check_metadata(audit, &pods);
}

/// A pod for each egress policy whose pods are not known.
fn stand_ins(audit: &Audit<'_>) -> Vec<Compiled> {
    let cluster = audit.cluster;
    let stand_in = |policy: &Policy| {
        let is_unseen = if cluster.input.completeness.is_of_files() {
            cluster.with_labels(&policy.subject).is_empty()
        } else {
            cluster.in_namespace(policy.subject.only_namespace()?).is_empty()
        };
        if !is_unseen {
            return None;
        }
        let PossibleEnd::Partial(pod) = cluster.stand_in(&policy.subject)? else {
            return None;
        };
        Some(cluster.reach.prepare(Endpoint::Pod(cluster.index.with_traits(pod, None))))
    };
    let is_whole = cluster.input.completeness == crate::input::Completeness::Cluster;
    audit
        .policies()
        .filter(|policy| policy.egress.is_some() && !is_whole)
        .filter_map(stand_in)
        .collect()
}

fn check_dns(audit: &mut Audit<'_>, pods: &[(Option<usize>, &Compiled)]) {
    let cluster = audit.cluster;
    let dns = find_dns(cluster);
    let mut found: BTreeMap<PolicyObject, Vec<usize>> = BTreeMap::new();
    let mut with_names = BTreeSet::new();
    for (position, pod) in pods {
        let selecting = || cluster.reach.in_force(Direction::Egress, pod);
        let mut allowing_some = selecting().filter(|policy| accepting(policy).next().is_some());
        // A pod of a chart or an operator may have more labels, by which another policy allows DNS.
        let end = match position {
            Some(position) => cluster.members[*position].possible_ends().next(),
            None => pod.endpoint.as_pod().cloned().map(PossibleEnd::Partial),
        };
        let has_other = matches!(end, Some(PossibleEnd::Partial(_)))
            && end.iter().flat_map(|end| cluster.unseen.possible_policies(end)).any(|policy| {
                !policy.selects(&pod.endpoint) && accepting(policy).any(has_dns_port)
            });
        // Pods that may not connect anywhere need no names.
        if has_other || selecting().all(|policy| accepting(policy).next().is_none()) {
            continue;
        }
        let DnsVerdict::Denied(_, denial) = dns.egress(pod) else { continue };
        let object = match denial.reason {
            DecisionReason::Rule(rule) => Some(rule.policy.whole()),
            _ => allowing_some
                .find(|policy| policy.tier.isolates())
                .map(|policy| policy.object.whole()),
        };
        if let Some(object) = object {
            if selecting().flat_map(|policy| accepting(policy)).any(suggests_names) {
                with_names.insert(object.clone());
            }
            found.entry(object).or_default().extend(position);
        }
    }
    let api_clients = if found.is_empty() { BTreeSet::new() } else { api_only_clients(audit) };
    let by_name = cluster
        .input
        .declared
        .iter()
        .filter(|call| !found.is_empty() && matches!(call.host, Host::Names(..)));
    let by_name: BTreeSet<String> = by_name.map(|call| call.client.to_string()).collect();
    for (object, workloads) in found {
        let may_have_policy = workloads.is_empty()
            && object.namespace.as_deref().is_some_and(|name| cluster.lacks_policies_in(name));
        let looks_up = |position: &usize| by_name.contains(&cluster.names(&[*position]));
        let severity = if !workloads.is_empty()
            && workloads.iter().all(|client| api_clients.contains(client))
        {
            Severity::Low
        } else if workloads.iter().any(looks_up)
            || (!workloads.is_empty() && !cluster.input.completeness.is_of_files())
        {
            Severity::High
        } else if with_names.contains(&object) && !may_have_policy {
            Severity::Medium
        } else {
            Severity::Low
        };
        let pods =
            if workloads.is_empty() { "its pods".to_owned() } else { cluster.names(&workloads) };
        let rest = match severity {
            Severity::Low if may_have_policy => format!("; {CHART_ASSUMPTION}"),
            Severity::Low => "; assuming that they use names".to_owned(),
            Severity::Medium | Severity::High => String::new(),
        };
        let message = format!(
            "it restricts egress, and DNS is not allowed for {pods}, so name lookups fail{rest}"
        );
        let namespace = dns.pods.only_namespace().unwrap_or_default();
        let fix = match &caches(cluster)[..] {
            [] => format!("allow UDP and TCP port {} to the DNS pods in {namespace}", dns.port),
            caches => format!(
                "allow UDP and TCP port 53 to the nodes' DNS cache at {}",
                list_some(caches, 3)
            ),
        };
        let finding = audit.add((Check::NoDns, severity), &object, (message, fix));
        finding.workloads = workloads;
        if object.written_as() == WrittenAs::NetworkPolicy {
            finding.proposal = Some(dns_rule(cluster, &dns, object.namespace.as_deref()));
        }
    }
}

/// Whether a rule has servers that clients call by name. They call the API server, and a few hosts, by
/// address.
fn suggests_names(rule: &Rule) -> bool {
    let is_for_api_server =
        rule.transports(&[]).difference(&TransportSet::tcp([443, API_SERVER_PORT])).is_empty()
            && rule.transports(&[]).contains(Transport::Port(Protocol::Tcp, API_SERVER_PORT));
    let has_names = |peer: &Peer| {
        let is_nodes = peer.node_selectors().next().is_some()
            || peer
                .conditions()
                .any(|leaf| matches!(leaf, Condition::NodeNamed(_) | Condition::OwnNode));
        let mut blocks = peer.blocks().peekable();
        let is_hosts = blocks.peek().is_some() && blocks.all(|block| block.prefix_len() > 1);
        !is_nodes && !is_hosts
    };
    has_dns_port(rule) || (!is_for_api_server && rule.peers.iter().any(has_names))
}

/// The workloads whose only rules are for the API server. Clients call it by its address.
fn api_only_clients(audit: &Audit<'_>) -> BTreeSet<usize> {
    let cluster = audit.cluster;
    let stranger = cluster.reach.prepare(Endpoint::Address(PUBLIC_IPV4));
    let calls = audit
        .traffic
        .links
        .iter()
        .filter(|link| PeerType::from(&link.edge.destination.peer.kind) == PeerType::ApiServer);
    calls
        .filter_map(|link| {
            let pod = &cluster.members[link.members[0]?].pods[0];
            let mut rules =
                cluster.reach.in_force(Direction::Egress, pod).flat_map(|policy| accepting(policy));
            let is_only_server = rules.all(|rule| {
                link.verdict.matching.contains(&rule)
                    && !rule.peers.iter().any(|peer| matches!(peer, Peer::Pods(_)))
            }) && cluster
                .reach
                .allowed(cluster.index, Direction::Egress, (pod, &stranger))
                .is_empty();
            if is_only_server { link.members[0] } else { None }
        })
        .collect()
}

fn check_dns_by_tcp(audit: &mut Audit<'_>, pods: &[(Option<usize>, &Compiled)]) {
    let cluster = audit.cluster;
    let dns = find_dns(cluster);
    let mut found: BTreeMap<PolicyObject, Vec<usize>> = BTreeMap::new();
    for (position, pod) in
        pods.iter().filter(|(position, pod)| position.is_some() && dns.tcp_denial(pod).is_some())
    {
        let mut policies = cluster.reach.in_force(Direction::Egress, pod);
        if let Some(policy) = policies.find(|policy| accepting(policy).any(has_dns_port)) {
            found.entry(policy.object.whole()).or_default().extend(position);
        }
    }
    for (object, workloads) in found {
        let message = "it allows DNS only by UDP, so lookups with long answers fail".to_owned();
        let fix = format!("also allow TCP port {}", dns.port);
        audit.add((Check::DnsTcp, Severity::Low), &object, (message, fix)).workloads = workloads;
    }
}

fn check_metadata(audit: &mut Audit<'_>, pods: &[(Option<usize>, &Compiled)]) {
    let cluster = audit.cluster;
    let server = cluster.reach.prepare(Endpoint::Address(METADATA));
    let mut by_rule: BTreeMap<(PolicyObject, String), Vec<usize>> = BTreeMap::new();
    let mut by_namespace: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
    for (position, pod) in pods {
        match (
            cluster.reach.decide(Direction::Egress, (pod, &server), (Protocol::Tcp, 80)),
            *position,
        ) {
            (Verdict::Allowed(ExplainedDecision { reason: DecisionReason::Rule(rule), .. }), _) => {
                let key = (rule.policy.clone(), rule::path(&rule, Direction::Egress));
                by_rule.entry(key).or_default().extend(position);
            }
            (Verdict::Denied(_), _) if cluster.no_enforcer.is_none() => {}
            (_, Some(position)) => by_namespace
                .entry(&cluster.members[position].id.namespace)
                .or_default()
                .push(position),
            (_, None) => {}
        }
    }
    // The finding that a rule allows everything is enough, unless it is a low one in a cloud.
    let reported = audit.findings.iter().filter(|finding| {
        finding.check == Check::AllowsEverything
            && (finding.severity != Severity::Low || !is_in_cloud(cluster))
    });
    let reported: BTreeSet<_> =
        reported.map(|finding| (finding.object.clone(), finding.rule.clone())).collect();
    let is_reported = |rule: &WrittenRule<'_>| {
        rule.parts.iter().any(|part| rule::breadth(part) == Some(Breadth::Everyone))
            && reported.contains(&((&rule.policy.object).into(), Some(rule.path.clone())))
    };
    for written in audit.rules().filter(|rule| {
        rule.direction == Direction::Egress && rule.policy.tier.layer == Layer::Network
    }) {
        if let Some(workloads) =
            by_rule.remove(&(written.policy.object.whole(), written.path.clone()))
            && !is_reported(written)
        {
            report_rule(audit, written, workloads);
        }
    }
    for (namespace, workloads) in by_namespace {
        let message = format!(
            "no policy is known to keep {} from {METADATA}, where a cloud gives out the node's credentials",
            if workloads.len() == 1 {
                cluster.names(&workloads)
            } else {
                pluralize(workloads.len(), "workload")
            }
        );
        let fix =
            "protect their egress, or deny the address for all pods with a cluster-wide policy"
                .to_owned();
        let object = PolicyObject::cluster_wide("Namespace", namespace);
        audit.add((Check::Metadata, Severity::Low), &object, (message, fix));
    }
}

fn is_in_cloud(cluster: &Cluster<'_>) -> bool {
    cluster.index.nodes().next().is_some_and(|node| node.labels.value(REGION).is_some())
}

fn report_rule(audit: &mut Audit<'_>, rule: &WrittenRule<'_>, workloads: Vec<usize>) {
    let is_named = rule.peers().flat_map(Peer::blocks).any(|block| block == METADATA.into());
    let is_in_cloud = is_in_cloud(audit.cluster);
    let (severity, fix) = if is_named {
        (
            Severity::Low,
            "remove the address, unless the pods need it for their identity in the cloud"
                .to_owned(),
        )
    } else {
        (
            if is_in_cloud { Severity::Medium } else { Severity::Low },
            format!("except {METADATA}/32 from the rule, or name the servers that are needed"),
        )
    };
    let message = format!(
        "it allows port 80 of {METADATA}, where a cloud gives out the node's credentials{}",
        if is_in_cloud { "" } else { "; assuming that the cluster runs in one" }
    );
    audit.add_for_rule((Check::Metadata, severity), rule, (message, fix)).workloads = workloads;
}
