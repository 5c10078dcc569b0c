//! Brings counts and times up to the present by asking the agent, which writes them to the
//! objects only seldom.

use std::collections::HashMap;
use std::net::IpAddr;
use std::time::{Duration, Instant};

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_api::{Direction, PeerRef, Protocol};
use netenf_client::{ClientError, FlowEvent, FlowStream};
use netenf_learn::PeerType;
use netenf_proposals::lifecycle::peer::address_blocks;
use netenf_proposals::waiting_counts::WaitingCounts;
use netenf_proto::netenf::v1;
use netenf_store::Resource;
use netenf_workflow::Level;

use super::Session;
use crate::args::GlobalArgs;
use crate::output::report_message;
use crate::wiring::live_flows;

/// How long a listing waits for the agent without `--timeout`.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(2);

/// The flows of one workload in one direction, each with its peer.
type Flows<'a> = Vec<(&'a v1::Peer, &'a v1::Observation)>;

impl Session {
    /// Updates the listing of a cluster for display, or notes its age if the agent cannot be asked.
    /// Nothing may be written afterwards.
    pub(crate) fn add_recent_use(&mut self, global: &GlobalArgs) {
        if self.cluster().is_none() || self.listing.objects.is_empty() {
            return;
        }
        let flows = match read_flows(global) {
            Ok(flows) => flows,
            Err(cause) => {
                return report_message(Level::Note.message(format!(
                    "counts and times may be ten minutes behind, those of policies an hour: {cause}"
                )));
            }
        };
        self.add_waiting_counts(global);
        let mut by_workload: HashMap<_, Flows<'_>> = HashMap::new();
        for flow in flows.iter().filter(|flow| flow.verdict() != v1::Verdict::Deny) {
            let Some(v1::Edge { source: Some(client), destination: Some(server), .. }) = &flow.edge
            else {
                continue;
            };
            for (direction, own, peer) in
                [(Direction::Egress, client, server), (Direction::Ingress, server, client)]
            {
                if let Some(v1::Workload { namespace, kind, name }) = own.workload.clone() {
                    by_workload
                        .entry((direction, namespace, kind, name))
                        .or_default()
                        .push((peer, flow));
                }
            }
        }
        for stored in &mut self.listing.objects {
            let object = &mut stored.object;
            let (Some(direction), Some(target)) = (object.direction(), object.target_ref()) else {
                continue;
            };
            let key = (
                direction,
                object.key().namespace,
                target.workload_kind().to_owned(),
                target.name.clone(),
            );
            if let Some(flows) = by_workload.get(&key) {
                update_times(object, flows);
            }
        }
    }

    fn add_waiting_counts(&mut self, global: &GlobalArgs) {
        let waiting = match live_flows::agent(global)
            .and_then(|agent| agent.counts(global.selected_namespace()))
        {
            Ok(waiting) => waiting,
            Err(cause) => {
                return report_message(
                    Level::Note.message(format!("counts may be ten minutes behind: {cause}")),
                );
            }
        };
        let entries = waiting.into_iter().map(|entry| {
            (
                (entry.namespace, entry.name, entry.learned_until),
                WaitingCounts(entry.counts.into_iter().collect()),
            )
        });
        let waiting: HashMap<_, _> = entries.collect();
        for object in self.listing.objects.iter_mut().map(|stored| &mut stored.object) {
            let of_proposal = || object.as_proposal()?.status.as_ref()?.learned_until.as_ref();
            let until = of_proposal()
                .or_else(|| object.as_policy()?.status.as_ref()?.learned_until.as_ref());
            let (key, until) = (object.key(), until.map_or(0, |time| time.0.as_microsecond()));
            let Some(counts) = waiting.get(&(key.namespace, key.name, until)) else { continue };
            counts.add_to(&mut [], object.uncovered_mut(), None);
            // The counts of a policy's rules end with its promotion.
            if object.as_proposal().is_some() {
                counts.add_to(object.evidence_mut(), &mut [], None);
            }
        }
    }
}

/// The agent's latest connections, or why they cannot be read.
fn read_flows(global: &GlobalArgs) -> Result<Vec<v1::Observation>, String> {
    let describe = |error: ClientError| match error.code() {
        Some(403) => "reading the agent's latest flows needs the role flow-reader".to_owned(),
        _ => error.to_string(),
    };
    let timeout = global.timeout_or(DEFAULT_TIMEOUT);
    let request = live_flows::request(global.selected_namespace());
    let mut stream = FlowStream::start(live_flows::agent(global).map_err(describe)?, request);
    let (start, mut flows) = (Instant::now(), Vec::new());
    while start.elapsed() < timeout {
        let Some(event) = stream.next() else { return Ok(flows) };
        if let FlowEvent::Flow(flow) = event.map_err(describe)?
            && live_flows::is_new_connection(&flow)
        {
            flows.push(*flow);
        }
    }
    let seconds = timeout.as_secs();
    Err(format!("the agent did not send its flows in {seconds}s; wait longer with --timeout"))
}

fn update_times(object: &mut Resource, flows: &Flows<'_>) {
    for rule in object.evidence_mut() {
        rule.last_seen =
            rule.last_seen.take().max(newest((&rule.peer, rule.protocol, rule.port), flows));
    }
    for item in object.uncovered_mut() {
        item.last_seen =
            item.last_seen.take().max(newest((&item.peer, item.protocol, item.port), flows));
    }
}

/// The time of the newest flow of an entry.
fn newest(
    (peer, protocol, port): (&PeerRef, Protocol, Option<u16>),
    flows: &Flows<'_>,
) -> Option<Time> {
    let has_port = |edge: &v1::Edge| {
        port.map(u32::from) == Some(edge.port) && live_flows::protocol(edge.protocol()) == protocol
    };
    let matching = flows
        .iter()
        .filter(|(seen, flow)| flow.edge.as_ref().is_some_and(has_port) && is_peer(peer, seen));
    let seconds = matching.filter_map(|(_, flow)| Some(flow.time?.seconds)).max()?;
    jiff::Timestamp::from_second(seconds).ok().map(Time)
}

fn is_peer(listed: &PeerRef, seen: &v1::Peer) -> bool {
    let has_address = || {
        let address = seen.address.parse::<IpAddr>();
        address.is_ok_and(|address| {
            address_blocks(listed).iter().any(|block| block.contains(&address))
        })
    };
    match (PeerType::from(&listed.kind), &seen.workload) {
        (PeerType::ApiServer, _) => seen.kind() == v1::PeerKind::KubeApiserver,
        (PeerType::NodePort, _) => listed.service.as_ref() == Some(&seen.service),
        (PeerType::ServiceAccount, _) => {
            listed.identity.as_deref() == seen.identity.strip_prefix("spiffe://")
        }
        (PeerType::Dns, Some(workload)) => listed.namespace.as_ref() == Some(&workload.namespace),
        (_, Some(workload)) if listed.kind.as_ref() == Some(&workload.kind) => {
            (listed.namespace.as_ref(), listed.name.as_ref())
                == (Some(&workload.namespace), Some(&workload.name))
        }
        _ => has_address(),
    }
}
