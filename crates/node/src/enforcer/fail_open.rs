//! Keeps connections that passed only because an enforcer failed open from becoming rules.
//!
//! The nodes of both ends see such a connection, so each also checks the side of the other. It is
//! reported as unanswered, as the client's node reports every connection that the server's node drops.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use netenf_policy::Packet;

use super::header::Header;
use super::mark::State;
use super::metrics::Metrics;
use super::view::{Query, Verdict, View};
use crate::edge::{NodeEdge, Outcome};
use crate::host;
use crate::window::Window;

/// The longest time for which the first report waits for the policies.
const MAX_WAIT: Duration = Duration::from_mins(2);

/// The default changes nothing.
#[derive(Default)]
pub(crate) struct FailOpenFilter {
    started: Option<Instant>,
    /// The policies at the start of the window, and the latest.
    views: Option<([View; 2], Metrics)>,
    enforcing_nodes: BTreeSet<Arc<str>>,
    /// Whether the window has the connections of a time in which no agent ran.
    pub(super) follows_gap: bool,
}

impl FailOpenFilter {
    pub(super) fn enabled() -> Self {
        Self { started: Some(Instant::now()), follows_gap: true, ..Self::default() }
    }

    pub(super) fn set_policies(
        &mut self,
        view: &View,
        enforcing_nodes: BTreeSet<Arc<str>>,
        metrics: &Metrics,
    ) {
        if self.started.is_some() {
            let ([_, latest], _) =
                self.views.get_or_insert_with(|| ([view.clone(), view.clone()], metrics.clone()));
            (*latest, self.enforcing_nodes) = (view.clone(), enforcing_nodes);
        }
    }

    /// Whether the window must stay open.
    pub(crate) fn awaits_policies(&self) -> bool {
        self.views.is_none() && self.started.is_some_and(|started| started.elapsed() < MAX_WAIT)
    }

    /// Takes the answers from the edges that were denied during the whole window.
    pub(crate) fn apply(&mut self, window: &mut Window) {
        let Some((mut views, metrics)) = self.views.take() else { return };
        let mut count = 0;
        for (edge, totals) in &mut window.edges {
            let passed = totals.connections() - totals.count(Outcome::Unanswered);
            if passed > 0 && self.is_denied(&views, edge) {
                count += passed;
                totals.remove_answers();
            }
        }
        if count > 0 {
            tracing::warn!(
                count,
                "connections passed although policies deny them; they are not learned"
            );
            metrics.count_unenforced(count);
        }
        views[0] = views[1].clone();
        (self.views, self.follows_gap) = (Some((views, metrics)), false);
    }

    fn is_denied(&self, views: &[View; 2], edge: &NodeEdge) -> bool {
        let header = Header {
            source: edge.client,
            destination: edge.server.0,
            protocol: edge.protocol,
            ports: Some([edge.client_port.unwrap_or_default(), edge.server.1]),
        };
        let is_denied = |header: Header| {
            views.iter().all(|view| self.denies(view, header.tuple(), edge))
                && !host::is_own_address(header.source)
        };
        is_denied(header) && (edge.client_port.is_none() || is_denied(header.reversed()))
    }

    fn denies(&self, view: &View, tuple: Packet, edge: &NodeEdge) -> bool {
        if let [Some(client), Some(server)] =
            [tuple.source, tuple.destination].map(|address| view.snapshot.pod_at(address))
        {
            let verdict = view.snapshot.verdict(&tuple, Duration::ZERO);
            // Another node sees the address of this one instead of the client's.
            let is_hidden = edge.is_masqueraded && !view.is_local(tuple.destination);
            let ingress = (!is_hidden).then_some((verdict.ingress, server));
            return ingress.into_iter().chain([(verdict.egress, client)]).any(|(decision, pod)| {
                !decision.is_allowed()
                    && pod.node.is_some_and(|node| self.enforcing_nodes.contains(node))
            });
        }
        // The view lacks the latest names, and without ranges the other end may be a pod that has ended.
        let is_certain =
            !view.diverted.ranges.is_empty() && !view.diverted.with_names.contains(&tuple.source);
        let query = Query { tuple, state: State::Established, was_allowed_by_name: false };
        (is_certain || self.follows_gap)
            && view.unknown_addresses(&tuple).next().is_none()
            && matches!(view.verdict(&query, Duration::ZERO), Verdict::Deny(..))
    }
}
