//! Collects the connections whose other end is unknown, until intents have been read.

use std::sync::Arc;

use netenf_api::Direction;
use netenf_learn::name::is_namespace_name;

use super::{Compiler, Edges};
use crate::edge::{Confidence, Evidence, Rule};
use crate::finding::{Finding, FindingKind, Risk};
use crate::peer::{EdgeEnd, Unknown, WorkloadId};
use crate::port::Port;

/// A connection between a workload and something unknown.
pub(super) struct Gap {
    workload: WorkloadId,
    peer: Unknown,
    port: Option<Port>,
    evidence: Evidence,
    finding: Finding,
}

impl Compiler<'_, '_> {
    /// Adds a gap of `own` with its finding. What gets no policies has only the finding.
    pub(crate) fn add_gap(
        &mut self,
        own: &EdgeEnd,
        peer: Unknown,
        port: Option<Port>,
        evidence: &Evidence,
        finding: Finding,
    ) {
        let workload =
            if let EdgeEnd::Workload(id) = own { self.inventory.workloads.get(id) } else { None };
        let finding = match peer {
            Unknown::Clients | Unknown::Unrendered(_) | Unknown::Replicas => finding,
            // The unknown Service of a route may have pods behind the boundary.
            Unknown::Host(_) if evidence.rule == Rule::Route => finding,
            Unknown::Host(_) if finding.kind != FindingKind::Unreadable => {
                let is_managed = workload.is_some_and(|workload| workload.is_managed);
                finding.with_risk(if is_managed { Risk::Egress } else { Risk::None })
            }
            Unknown::Host(_)
            | Unknown::Backends
            | Unknown::CreatedPods
            | Unknown::ScrapeTargets => finding.with_risk(Risk::UnknownServer),
        };
        match workload.filter(|workload| workload.is_managed && !workload.document.is_test()) {
            Some(workload) => {
                // No flag can accept it, so it is no hint.
                let confidence = evidence.confidence.min(Confidence::Name);
                let evidence = Evidence { confidence, ..evidence.clone() };
                self.gaps.push(Gap {
                    workload: workload.id.clone(),
                    peer,
                    port,
                    evidence,
                    finding,
                });
            }
            None => drop(self.findings.insert(finding)),
        }
    }

    /// Adds the gap for a name that no known Service has.
    pub(crate) fn add_unknown_host(
        &mut self,
        source: &EdgeEnd,
        host: &str,
        port: Option<Port>,
        evidence: &Evidence,
    ) {
        let message =
            format!("{} names a Service that is unknown ({})", evidence.matched, evidence.place());
        let finding = Finding::new(FindingKind::Dangling, source, message)
            .about(&evidence.matched, "add its manifest or the cluster's objects, or an intent");
        let server = Unknown::Host(host.to_owned());
        self.add_unseen(source, EdgeEnd::Unknown(server.clone()), port, evidence);
        self.add_gap(source, server, port, evidence, finding);
    }

    /// The namespaces of the workloads that may create pods.
    pub(crate) fn namespaces_with_created_pods(&self) -> impl Iterator<Item = Arc<str>> {
        let gaps =
            self.gaps.iter().filter(|gap| gap.peer == Unknown::CreatedPods && !self.is_closed(gap));
        gaps.map(|gap| gap.workload.namespace.clone())
    }

    /// Returns the gaps that no intent closes: those that the policies may cut, and the others.
    pub(crate) fn take_gaps(&mut self) -> (Edges, Edges) {
        let all = std::mem::take(&mut self.gaps);
        let has_only_egress = self.options.default_deny.directions() == [Direction::Egress];
        let (mut reported, mut inner) = (Edges::new(), Edges::new());
        for gap in &all {
            if self.is_closed(gap) || (has_only_egress && gap.peer.is_client()) {
                continue;
            }
            if let Some(server) = self.intended_server(gap, &all) {
                let (name, subject) = (gap.peer.name(), EdgeEnd::Workload(gap.workload.clone()));
                let message = format!(
                    "{name} is taken for {server}, which an intent has with its port; \
                     if that is right, add it to ignore"
                );
                self.report(FindingKind::Ambiguous, subject, message);
                continue;
            }
            if self.share_answer(gap, &all) {
                continue;
            }

            let is_inside = self.is_within_application(gap);
            if !is_inside {
                self.findings.insert(gap.finding.clone());
            }
            let may_be_cut = !is_inside
                && self.options.is_affected_by(gap.finding.risk, self.applications.len());
            let edges = if may_be_cut { &mut reported } else { &mut inner };
            let own = EdgeEnd::Workload(gap.workload.clone());
            let peer = EdgeEnd::Unknown(gap.peer.clone());
            let key =
                if gap.peer.is_client() { (peer, own, gap.port) } else { (own, peer, gap.port) };
            edges.entry(key).or_default().insert(gap.evidence.clone());
        }
        (reported, inner)
    }

    fn is_within_application(&self, gap: &Gap) -> bool {
        let is_whole = self.is_one_application(&gap.workload.namespace);
        match &gap.peer {
            Unknown::Clients => {
                !self.applications.is_empty() && !self.is_lone_server(&gap.workload)
            }
            Unknown::Replicas => !self.applications.is_empty(),
            Unknown::CreatedPods | Unknown::Unrendered(_) => is_whole,
            // A short name resolves in the pod's own namespace. A key may hold any address.
            Unknown::Host(name) => {
                is_whole
                    && gap.finding.kind == FindingKind::Dangling
                    && is_namespace_name(name)
                    && *name != gap.evidence.key
            }
            Unknown::Backends | Unknown::ScrapeTargets => false,
        }
    }

    /// Whether a workload has a Service without a known client, and no other pod of its application
    /// could be that client.
    fn is_lone_server(&self, id: &WorkloadId) -> bool {
        let is_other =
            |other: &WorkloadId| other != id && !self.inventory.workloads[other].document.is_test();
        let is_alone = self.applications.iter().any(|application| {
            application.servers.contains(id)
                && !application.has_created_pods
                && !application.members.iter().any(is_other)
        });
        if !is_alone {
            return false;
        }

        let server = EdgeEnd::Workload(id.clone());
        !self.edges.iter().any(|((client, destination, _), evidence)| {
            *destination == server
                && !matches!(client, EdgeEnd::Workload(other) if !is_other(other))
                && evidence.iter().any(|place| place.rule != Rule::Scrape)
        })
    }

    /// Applies the answer of another workload that reads the same value. Returns whether there is one.
    fn share_answer(&mut self, gap: &Gap, all: &[Gap]) -> bool {
        let has_intents = self.inventory.of_kind("NetworkIntent").next().is_some();
        let readers = all.iter().filter(|other| {
            matches!(gap.peer, Unknown::Host(_))
                && other.workload != gap.workload
                && (&other.peer, &other.evidence) == (&gap.peer, &gap.evidence)
        });
        let own = EdgeEnd::Workload(gap.workload.clone());
        for other in readers.take_while(|_| has_intents) {
            let reader = EdgeEnd::Workload(other.workload.clone());
            match self.intended_server(other, all) {
                Some(server) => self.add(&own, &server, gap.port, &gap.evidence),
                // Any of its own peers may stand for the name.
                None if self.is_closed(other) && self.intended(&reader).next().is_none() => {}
                None => continue,
            }
            let message = format!(
                "it shares {} with {reader}, whose intent applies to both",
                gap.peer.name()
            );
            self.report(FindingKind::Ambiguous, own, message);
            return true;
        }
        false
    }

    /// The servers and ports that intents give a client.
    fn intended(&self, client: &EdgeEnd) -> impl Iterator<Item = (&EdgeEnd, Option<Port>)> {
        let own = self.edges.iter().filter(move |((source, ..), evidence)| {
            source == client && evidence.iter().any(|place| place.rule == Rule::Intent)
        });
        own.map(|((_, server, port), _)| (server, *port))
    }

    fn is_closed(&self, gap: &Gap) -> bool {
        let own = EdgeEnd::Workload(gap.workload.clone());
        let mut intended = self.intended(&own);
        let is_declared = match gap.peer {
            Unknown::Clients => return false,
            Unknown::Replicas => intended.any(|(server, _)| *server == own || server.is_group()),
            Unknown::CreatedPods => intended.any(|(server, _)| {
                *server == EdgeEnd::AllPods
                    || matches!(server, EdgeEnd::Workload(id) if &*id.kind == "NetworkIntent")
            }),
            Unknown::Backends | Unknown::ScrapeTargets => {
                intended.any(|(server, _)| *server == EdgeEnd::AllPods)
            }
            Unknown::Unrendered(_) => self.edges.iter().any(|((client, server, _), evidence)| {
                let is_wide = match client {
                    EdgeEnd::Pods(namespace, labels) => {
                        labels.is_empty() && *namespace == gap.workload.namespace
                    }
                    other => *other == EdgeEnd::AllPods,
                };
                is_wide && *server == own && evidence.iter().any(|place| place.rule == Rule::Intent)
            }),
            Unknown::Host(ref host) => intended.any(|(server, port)| {
                matches!(server, EdgeEnd::DomainName(name) if name == host)
                    && (gap.port.is_none() || gap.port == port)
            }),
        };
        is_declared || self.ignored.contains(&(gap.workload.clone(), gap.peer.name().to_owned()))
    }

    /// The server of an intent that stands for an unknown host. The port shows it, unless two hosts
    /// have that port, or the server has a name of its own or another reason for its rule.
    fn intended_server(&self, gap: &Gap, all: &[Gap]) -> Option<EdgeEnd> {
        let is_host = |gap: &Gap| matches!(gap.peer, Unknown::Host(_));
        let is_rival = |other: &Gap| {
            (&other.workload, other.port) == (&gap.workload, gap.port)
                && other.peer != gap.peer
                && is_host(other)
        };
        if !is_host(gap) || gap.port.is_none() || all.iter().any(is_rival) {
            return None;
        }
        let own = EdgeEnd::Workload(gap.workload.clone());
        let found = self.edges.iter().find(|((client, server, port), evidence)| {
            (client, *port) == (&own, gap.port)
                && evidence.iter().all(|place| place.rule == Rule::Intent)
                && !matches!(server, EdgeEnd::DomainName(_))
        });
        found.map(|((_, server, _), _)| server.clone())
    }
}
