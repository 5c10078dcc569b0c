//! Finds the rules that a client lacks to resolve a name.

use netenf_policy::dns::DomainName;
use netenf_policy::{Direction, Endpoint, Layer, Protocol};
use netenf_proposals::backend::Target;

use super::{Finder, GroupCall, Opening};
use crate::connection::Via;
use crate::connection::dns::DnsVerdict;
use crate::endpoint::endpoint_name;
use crate::error::QueryError;
use crate::query::peer_group::PeerGroup;
use crate::query::{MissingRule, QueryContext};
use crate::reachability::Reachability;

impl Opening {
    /// The rules with which Cilium's DNS proxy lets the workload `client` look up `name`.
    pub fn of_lookup(
        context: &QueryContext<'_>,
        reach: &Reachability,
        client: &str,
        name: &str,
    ) -> Result<Self, QueryError> {
        let pattern = context.parse_endpoint(client)?;
        let domain = DomainName::parse(name)
            .ok_or_else(|| QueryError::malformed(format!("{name:?} is not a domain name")))?;
        let mut finder = Finder::new(context, reach);
        let pods = context.resolve(&pattern, reach)?.endpoints;
        for client in PeerGroup::split(context.index, &finder.workloads, Some(&pattern), pods) {
            let allowed = context.index.allowed_lookups(&client.endpoints[0]);
            if !allowed.is_empty() && !allowed.iter().any(|pattern| pattern.matches(&domain)) {
                finder.add_proxy_rules(&client, name);
            }
        }
        finder.opening.notes.insert(format!(
            "a lookup shows no port; to allow the call too, use --from {client} --to {name}:PORT"
        ));
        Ok(finder.opening)
    }
}

impl Finder<'_> {
    /// Adds what the client lacks to resolve the name of the server, or to use it as its DNS server.
    pub(super) fn add_lookup(&mut self, call: GroupCall<'_>, is_named: bool) {
        let GroupCall { client, server, transport } = call;
        let Some(pod) = client.endpoints.first().filter(|pod| pod.as_pod().is_some()) else {
            return;
        };
        let index = self.context.index;
        let is_denied =
            matches!(self.dns.evaluate(&self.reach.prepare(pod.clone())), DnsVerdict::Denied(..));
        let resolvers = self.resolvers();
        let is_dns = resolvers
            .iter()
            .any(|(group, port)| group.targets == server.targets && *port == transport.1);
        // A call to an address needs no lookup, so DNS is not opened unasked.
        if is_denied && !is_named && !is_dns {
            let name =
                client.subject(index).map_or_else(|| endpoint_name(pod), |subject| subject.title);
            self.opening.notes.insert(format!(
                "{name} cannot use DNS; if it calls by name, give --to a Service, such as svc/NAME:PORT"
            ));
            return;
        }
        let lookups = self.proxy_lookups(pod, server);
        for (resolver, port) in &resolvers {
            for protocol in [Protocol::Udp, Protocol::Tcp] {
                if is_denied {
                    let lookup =
                        GroupCall { client, server: resolver, transport: (protocol, *port) };
                    let denials = self.add_call(lookup, &Via::Address);
                    self.opening
                        .notes
                        .extend(denials.iter().map(|denial| format!("DNS stays denied: {denial}")));
                }
            }
        }
        if let Some(names) = lookups {
            self.add_proxy_rules(client, &names);
        }
    }

    /// What Cilium's DNS proxy must pass so that a rule for the name of `server` works; `None` if it does
    /// already, or if no such rule is needed.
    fn proxy_lookups(&self, pod: &Endpoint, server: &PeerGroup) -> Option<String> {
        let [Target::DomainName(name)] = &server.targets[..] else { return None };
        let (allowed, domain) = (self.context.index.allowed_lookups(pod), DomainName::parse(name)?);
        if allowed.is_empty() {
            let has_rule = self.opening.rules.iter().any(|rule| rule.peer == server.targets[0]);
            // A shorter list would refuse the names that the pod has looked up so far.
            return if has_rule { Some("*".to_owned()) } else { None };
        }
        if allowed.iter().any(|pattern| pattern.matches(&domain)) {
            None
        } else {
            Some(name.clone())
        }
    }

    /// The DNS servers, each with its port.
    fn resolvers(&self) -> Vec<(PeerGroup, u16)> {
        let mut resolvers = Vec::new();
        for (endpoint, port) in self.dns.endpoints() {
            let groups =
                PeerGroup::split(self.context.index, &self.workloads, None, vec![endpoint.clone()]);
            resolvers.extend(groups.into_iter().map(|group| (group, port)));
        }
        resolvers
    }

    fn add_proxy_rules(&mut self, client: &PeerGroup, names: &str) {
        let Some(subject) = self.subject(client, Layer::Network, Direction::Egress) else {
            return self.add_obstacle(client);
        };
        for (resolver, port) in self.resolvers() {
            let mut rule = self.rule(
                Layer::Network,
                Direction::Egress,
                subject.clone(),
                &client.endpoints,
                (Protocol::Udp, port),
            );
            rule.ports.push((Protocol::Tcp, port));
            for peer in resolver.targets {
                let peer = self.peer(peer, Direction::Egress, &client.endpoints[0]);
                self.add(MissingRule { peer, lookups: Some(names.to_owned()), ..rule.clone() });
            }
        }
    }
}
