//! The connections that `allow --into` opens: the one of `--from` and `--to`, or the drops with some IDs.

use netenf_analysis::endpoint::EndpointPattern;
use netenf_analysis::query::{Opening, Query, QueryContext};
use netenf_analysis::reachability::Reachability;
use netenf_api::{PeerRef, Violation};
use netenf_learn::PeerType;
use netenf_policy::Protocol;
use netenf_proposals::text::Subcommand;
use netenf_proposals::{advice, render};
use netenf_workflow::workload_of;

use super::{Args, without_external};
use crate::commands::check::parse_destination;
use crate::error::CommandError;
use crate::wiring::drops;
use crate::wiring::policies::overview::{Inventory, addressable};

/// A connection, with its ends as `check` takes them.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Request {
    from: String,
    to: String,
    transport: (Protocol, u16),
}

impl Request {
    /// The connection, and what it lacks.
    pub(super) fn evaluate(
        &self,
        context: &QueryContext<'_>,
        reach: &Reachability,
    ) -> Result<(Query, Opening), CommandError> {
        let query = Query::parse(context, &self.from, &self.to, self.transport)?;
        let opening = query.opening(context, reach)?;
        Ok((query, opening))
    }
}

impl Args {
    /// The connection of `--from` and `--to`, if they are given.
    pub(super) fn named_request(&self) -> Result<Option<Request>, CommandError> {
        let (Some(from), Some(to)) = (&self.from, &self.to) else { return Ok(None) };
        if !self.cidr.is_empty() || self.name || self.addresses {
            return Err(CommandError::usage(
                "with --into, --cidr, --name and --addresses need an ID",
            )
            .with_hint("give the network or the name to --from or --to"));
        }
        let (to, port, protocol) = parse_destination(to)?;
        let [from, to] = [from.as_str(), to].map(|end| without_external(end).to_owned());
        Ok(Some(Request { from, to, transport: (protocol, port) }))
    }

    /// The connections among `drops` that have the IDs.
    pub(super) fn dropped_requests(
        &self,
        drops: &[Violation],
        inventory: &Inventory,
    ) -> Result<Vec<Request>, CommandError> {
        let mut requests = Vec::new();
        for id in &self.ids {
            let connection = drops::with_id(drops, id)?.ok_or_else(|| {
                CommandError::failed(format!("no dropped connection has the ID {id}")).with_hint(advice![
                    Subcommand::Violations,
                    " lists them; give the same --input-file, or name the connection with --from and --to"
                ])
            })?;
            if connection.is_scan() {
                return Err(CommandError::negative(format!(
                    "{connection} looks like a scan, so it is not opened"
                ))
                .with_hint("allow each needed port with --from and --to"));
            }
            for drop in &connection.members {
                let transport = render::port_protocol(drop.protocol).zip(drop.dst_port);
                let transport = transport.ok_or_else(|| {
                    CommandError::negative(format!("{connection} has no port"))
                        .with_hint("only TCP, UDP and SCTP can be allowed")
                })?;
                for from in self.ends(&drop.source, false, inventory)? {
                    for to in self.ends(&drop.dest, true, inventory)? {
                        let request = Request { from: from.clone(), to, transport };
                        if !requests.contains(&request) {
                            requests.push(request);
                        }
                    }
                }
            }
        }
        Ok(requests)
    }

    /// What a rule allows for a peer, by the flags.
    fn ends(
        &self,
        peer: &PeerRef,
        is_server: bool,
        inventory: &Inventory,
    ) -> Result<Vec<String>, CommandError> {
        if let Some(workload) = workload_of(peer) {
            return Ok(vec![EndpointPattern::from_workload(&addressable(workload)).to_string()]);
        }
        let addresses: Vec<String> = peer.address.iter().chain(&peer.addresses).cloned().collect();
        let name = netenf_proposals::text::peer(peer);
        let ends = match PeerType::from(&peer.kind) {
            _ if !self.cidr.is_empty() => {
                let is_covered = |address| self.cidr.iter().any(|block| block.contains(&address));
                if let Some(address) = addresses
                    .iter()
                    .find(|address| !address.parse::<std::net::IpAddr>().is_ok_and(is_covered))
                {
                    return Err(CommandError::usage(format!(
                        "--cidr does not contain {address}, an address of {name}"
                    )));
                }
                self.cidr.iter().map(ToString::to_string).collect()
            }
            _ if self.name && is_server => peer.names.clone(),
            PeerType::ApiServer => vec![EndpointPattern::ApiServer.to_string()],
            PeerType::Node if inventory.needs_all_nodes(&addresses) => {
                vec![EndpointPattern::AnyNode.to_string()]
            }
            _ if addresses.is_empty() && is_server => peer.names.clone(),
            _ => addresses,
        };
        if ends.is_empty() {
            let missing = if self.name { "domain name" } else { "workload and no address" };
            return Err(CommandError::negative(format!(
                "the source of flows reports no {missing} for {name}"
            ))
            .with_hint("name the connection with --from and --to"));
        }
        Ok(ends)
    }
}
