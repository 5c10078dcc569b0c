//! Decides which connections cross the boundary of an application, and who may reach the internet.

use std::collections::BTreeSet;

use netenf_api::Direction;
use netenf_policy::Selector;
use netenf_proposals::default_deny::MAX_PARTS;

use super::Derivation;
use crate::application::Application;
use crate::edge::{Edge, Rule};
use crate::inventory::workloads_in;
use crate::options::Scope;
use crate::peer::{EdgeEnd, WorkloadId, describe};
use crate::workload::Workload;

/// The ports of SSH, mail and the web. On others, as for a database, a name often has a private address.
const PUBLIC_PORTS: [u16; 7] = [22, 25, 80, 443, 465, 587, 993];

/// The last parts of names that have only private addresses.
const PRIVATE_DOMAINS: [&str; 6] = [".corp", ".home", ".internal", ".intranet", ".lan", ".local"];

impl Derivation<'_> {
    /// The selectors of the pods behind a boundary. Each needs a policy of its own.
    pub(crate) fn bounded_pods(
        &self,
        application: &Application,
        direction: Direction,
    ) -> Vec<Selector> {
        let closed: BTreeSet<_> = application.closed_in(direction).cloned().collect();
        let parts = application.selectors.iter().map(|pods| pods.without(&closed, MAX_PARTS));
        if let Some(parts) = parts.collect::<Option<Vec<_>>>() {
            return parts.concat();
        }

        let members = application.members.iter().map(|id| &self.workloads[id]);
        let bounded = members
            .filter(|member| member.is_managed && !application.leaves_out(member, direction));
        bounded.flat_map(|member| self.bounded_part(application, member, direction)).collect()
    }

    /// The selectors for the pods of one workload, without the closed workloads that its own matches.
    pub(crate) fn bounded_part(
        &self,
        application: &Application,
        workload: &Workload<'_>,
        direction: Direction,
    ) -> Vec<Selector> {
        let is_matched = |closed: &&Selector| {
            workloads_in(&self.workloads, &application.namespace).any(|other| {
                closed.matches(&other.labels) && workload.selector.matches(&other.labels)
            })
        };
        let closed = application.closed_in(direction).filter(is_matched).cloned().collect();
        workload.selector.without(&closed, MAX_PARTS).unwrap_or_default()
    }

    /// The application of a workload.
    pub fn application_of(&self, workload: &Workload<'_>) -> Option<&Application> {
        self.applications.iter().find(|application| application.members.contains(&workload.id))
    }

    /// The clients that get a rule for every address, on at least one port.
    pub fn world_clients(&self) -> BTreeSet<&EdgeEnd> {
        let is_to_world = |edge: &Edge| match &edge.destination {
            EdgeEnd::Block(block) => block.prefix_len() == 0,
            server => *server == EdgeEnd::World,
        };
        let edges = self.edges.iter().filter(|edge| is_to_world(edge) && self.is_accepted(edge));
        edges.map(|edge| &edge.source).collect()
    }

    /// The workloads that name a public host, and that may not reach the internet.
    pub fn internet_candidates(&self) -> BTreeSet<&EdgeEnd> {
        let edges =
            self.edges.iter().filter(|edge| is_to_public_host(edge) && !self.is_of_test(edge));
        edges.filter(|edge| !self.has_internet(&edge.source)).map(|edge| &edge.source).collect()
    }

    /// Whether the pods that an application creates may reach the internet. They have no names, so
    /// only `all` includes them.
    pub fn created_pods_have_internet(&self, application: &Application) -> bool {
        application.has_created_pods
            && application.is_namespace()
            && self.options.internet.iter().any(|name| name == "all")
    }

    /// The workloads behind a boundary that a Service offers, and that have no declared client outside.
    /// Those without any known client come first. A scraper, a test and a replica are no clients.
    pub fn closed_servers(&self) -> Vec<EdgeEnd> {
        let calls = self.edges.iter().filter(|edge| {
            edge.source != edge.destination
                && self.is_accepted(edge)
                && !self.is_of_test(edge)
                && edge.evidence.iter().any(|evidence| evidence.rule != Rule::Scrape)
        });
        let crossing = calls.clone().filter(|edge| !self.needs_no_boundary_rule(edge));
        let admitting: BTreeSet<_> = crossing.map(|edge| &edge.destination).collect();
        let called: BTreeSet<_> = calls.map(|edge| &edge.destination).collect();

        let bounded = self.applications.iter().flat_map(|application| {
            let servers = application.servers.iter();
            servers.filter(|id| !application.leaves_out(&self.workloads[*id], Direction::Ingress))
        });
        let mut servers: Vec<_> = bounded.map(|id| EdgeEnd::Workload(id.clone())).collect();
        servers.retain(|server| !admitting.contains(server));
        servers.sort_by_key(|server| called.contains(server));
        servers
    }

    /// An entry of [`Options::internet`](crate::Options::internet) that names no workload.
    pub fn unknown_internet_user(&self) -> Option<&str> {
        let mut names = self.options.internet.iter().map(String::as_str);
        names.find(|name| *name != "none" && !self.internet.iter().any(|id| is_named(id, name)))
    }

    pub(crate) fn with_internet(mut self) -> Self {
        let managed = self
            .workloads
            .values()
            .filter(|workload| workload.is_managed)
            .map(|workload| &workload.id);
        self.internet = managed
            .filter(|id| self.options.internet.iter().any(|name| is_named(id, name)))
            .cloned()
            .collect();
        self
    }

    /// Whether the policies of applications need no rule for an edge. A guess about the internet is
    /// left to [`Self::internet_candidates`].
    pub(crate) fn needs_no_boundary_rule(&self, edge: &Edge) -> bool {
        self.options.scope == Scope::Application
            && (self.is_inside(&edge.source, &edge.destination)
                || self.is_inside(&edge.destination, &edge.source)
                || (is_to_public_host(edge)
                    && (self.has_internet(&edge.source) || !self.is_accepted(edge))))
    }

    /// Whether `own` is a workload, and all of `peer` is in its application.
    fn is_inside(&self, own: &EdgeEnd, peer: &EdgeEnd) -> bool {
        let EdgeEnd::Workload(id) = own else { return false };
        self.application_of(&self.workloads[id]).is_some_and(|application| {
            matches!(peer, EdgeEnd::Workload(other) if application.selects(&self.workloads[other]))
                || peer.pods().is_some_and(|(namespace, pods)| {
                    *namespace == application.namespace
                        && application
                            .selectors
                            .iter()
                            .any(|selector| selector.matches(&pods.labels))
                })
        })
    }

    fn has_internet(&self, client: &EdgeEnd) -> bool {
        matches!(client, EdgeEnd::Workload(id) if self.internet.contains(id))
    }
}

fn is_named(id: &WorkloadId, name: &str) -> bool {
    name == "all" || format!("/{}", describe(id)).ends_with(&format!("/{name}"))
}

fn is_to_public_host(edge: &Edge) -> bool {
    matches!(&edge.destination, EdgeEnd::DomainName(name) if !PRIVATE_DOMAINS.iter().any(|end| name.ends_with(end)))
        && edge.port.is_some_and(|port| PUBLIC_PORTS.contains(&port.first))
}
