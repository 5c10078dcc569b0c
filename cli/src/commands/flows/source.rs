//! Reads records from a recording, the agent or a server of flows, so that all are filtered and printed alike.

use std::ops::ControlFlow;
use std::sync::Arc;

use netenf_analysis::flow::find_denying_policy;
use netenf_analysis::monitor::Monitor;
use netenf_client::{FlowEvent, FlowStream};
use netenf_flows::{Record, Replay, netenf};
use netenf_learn::cluster_lookup::AddressOwner;
use netenf_learn::{
    ClusterLookup as _, LostEvents, Observation, PolicyRef, Provider, Timestamp, Verdict,
    WorkloadName,
};
use netenf_objects::Index;
use netenf_proposals::advice;
use netenf_proposals::text::Subcommand;
use netenf_proto::netenf::v1;

use super::filter::Filter;
use crate::error::CommandError;
use crate::output::{escaped, report};
use crate::wiring::direct_flows::{DirectSource, Event, Extent};
use crate::wiring::interrupt::Interrupt;
use crate::wiring::recording_report;

/// Where flows come from.
pub(super) enum Source {
    Recording(Box<Replay>, Policies),
    Agent(FlowStream, Interrupt),
    /// Hubble Relay or Goldmane.
    Direct {
        source: Box<DirectSource>,
        extent: Extent,
        interrupt: Interrupt,
        policies: Policies,
    },
}

/// The objects and their policies, if there are any.
pub(super) struct Policies(Option<(Arc<Index>, Monitor)>);

/// What a source delivers.
#[derive(Clone, Copy)]
pub(super) enum Item<'a> {
    /// A record, its JSON unless it came from a server of flows, and the rule that denies it.
    Record(&'a Record, &'a [u8], Option<&'a str>),
    /// All earlier flows are delivered. The next ones arrive as they happen.
    Live,
}

// === impl Source ===

impl Source {
    /// A recording whose denials get their policies from `index`, unless they name one.
    pub(super) fn recording(replay: Replay, index: &Arc<Index>) -> Self {
        Self::Recording(Box::new(replay), Policies::of(index))
    }

    /// A server of flows, whose denials get their policies likewise.
    pub(super) fn direct(
        source: DirectSource,
        extent: Extent,
        interrupt: Interrupt,
        index: &Arc<Index>,
    ) -> Self {
        Self::Direct { source: Box::new(source), extent, interrupt, policies: Policies::of(index) }
    }

    /// Passes items to `visit` while it returns true.
    pub(super) fn read(
        &mut self,
        filter: &Filter,
        mut visit: impl FnMut(Item<'_>) -> Result<bool, CommandError>,
    ) -> Result<(), CommandError> {
        match self {
            Self::Recording(replay, policies) => {
                while let Some(mut item) = replay.next().map_err(crate::error::replay_error)? {
                    let rule = policies.name_denying(&mut item.record);
                    if !visit(Item::Record(&item.record, item.raw, rule.as_deref()))? {
                        break;
                    }
                }
                Ok(())
            }
            Self::Agent(stream, interrupt) => {
                read_agent(stream.take_while(|_| !interrupt.is_caught()), filter, visit)
            }
            Self::Direct { source, extent, interrupt, policies } => {
                let mut is_live = false;
                source.read(*extent, interrupt, |event| {
                    let wants_more = match event {
                        Event::Record(record) => visit_live(record, policies, filter, &mut visit)?,
                        Event::CaughtUp => {
                            is_live = true;
                            let wants_more = visit(Item::Live)?;
                            report_following(filter);
                            wants_more
                        }
                        Event::Tick => !(is_live && filter.has_expired()),
                        Event::Gap(_) | Event::Unreadable => true,
                    };
                    Ok(if wants_more { ControlFlow::Continue(()) } else { ControlFlow::Break(()) })
                })
            }
        }
    }

    /// Reports the lines of a recording that could not be read.
    pub(super) fn finish(self) {
        if let Self::Recording(replay, _) = self {
            recording_report::report_unreadable(replay.summary());
        }
    }
}

// === impl Policies ===

impl Policies {
    fn of(index: &Arc<Index>) -> Self {
        let has_objects = !index.is_empty()
            || index.policies().next().is_some()
            || !index.plugin_policies().is_empty();
        Self(has_objects.then(|| (Arc::clone(index), Monitor::new(index, &[]))))
    }

    /// Names the policy in a denied flow, and returns its rule.
    fn name_denying(&self, record: &mut Record) -> Option<String> {
        let (Record::Flow(flow), Some((index, monitor))) = (record, &self.0) else { return None };
        let by = find_denying_policy(index, monitor, flow);
        name_workloads(index, flow);
        let by = by?;
        flow.denied_by = Some(by.policy.into());
        by.rule.map(|rule| format!("rule {}", rule.index))
    }
}

fn visit_live(
    record: &mut Record,
    policies: &Policies,
    filter: &Filter,
    visit: &mut impl FnMut(Item<'_>) -> Result<bool, CommandError>,
) -> Result<bool, CommandError> {
    let rule = policies.name_denying(record);
    match &*record {
        Record::Flow(_) => visit(Item::Record(record, &[], rule.as_deref())),
        Record::Lost(lost) if filter.matches_time(lost.time) => {
            report_lost_flows(lost.count, lost.node.as_deref(), &lost.origin);
            visit(Item::Record(record, netenf::encode_loss(lost.clone()).as_bytes(), None))
        }
        Record::Lost(_) | Record::NodeStatus(_) => Ok(true),
    }
}

fn report_following(filter: &Filter) {
    report(&escaped(&format!("following flows in {}; Ctrl-C stops", filter.scope())));
}

fn read_agent(
    events: impl Iterator<Item = <FlowStream as Iterator>::Item>,
    filter: &Filter,
    mut visit: impl FnMut(Item<'_>) -> Result<bool, CommandError>,
) -> Result<(), CommandError> {
    let mut is_live = false;
    for event in events {
        let wants_more = match event? {
            FlowEvent::Flow(flow) => {
                let (observation, rule) = decode(&flow)?;
                visit(Item::Record(
                    &Record::Flow(observation),
                    flow.json.as_bytes(),
                    rule.as_deref(),
                ))?
            }
            FlowEvent::Lost(loss) => match report_loss(&loss, filter) {
                Some(lost) => {
                    let json = netenf::encode_loss(lost.clone());
                    visit(Item::Record(&Record::Lost(lost), json.as_bytes(), None))?
                }
                None => true,
            },
            FlowEvent::Connected => {
                let wants_more = visit(Item::Live)?;
                if is_live {
                    report("reconnected");
                } else {
                    report_following(filter);
                }
                is_live = true;
                wants_more
            }
            FlowEvent::Interrupted { error, retry_in } => {
                report(&escaped(&format!("{error}; trying again in {retry_in:?}")));
                true
            }
            FlowEvent::Idle => true,
        };
        if !wants_more || (is_live && filter.has_expired()) {
            break;
        }
    }
    Ok(())
}

/// The source's flow, with what the user's policies decide about it, and their rule that denies it.
fn decode(message: &v1::Observation) -> Result<(Observation, Option<String>), CommandError> {
    let Ok(Some(Record::Flow(mut flow))) = netenf::FORMAT.decoder().decode(message.json.as_bytes())
    else {
        return Err(CommandError::failed("cannot read the flows of this version of the agent")
            .with_hint(advice![
                "compare the versions with ",
                Subcommand::Version.with(["--agent"]),
                ", and upgrade the older one"
            ]));
    };
    if message.outcome() == v1::Outcome::Violation && message.verdict() == v1::Verdict::Allow {
        flow.verdict = Verdict::Audit;
    }
    let denial = message.decision.as_ref().filter(|it| it.verdict() == v1::Verdict::Deny);
    let mut rule = None;
    if let Some(policy) = denial.and_then(|denial| denial.policy.clone())
        && flow.denied_by.is_none()
        && (message.outcome() == v1::Outcome::Violation || message.verdict() == v1::Verdict::Deny)
    {
        let namespace = (!policy.namespace.is_empty()).then(|| policy.namespace.into());
        let policy = PolicyRef { kind: policy.kind.into(), namespace, name: policy.name.into() };
        flow.denied_by = Some(policy.into());
        rule = denial.and_then(|denial| denial.rule).map(|index| format!("rule {index}"));
    }
    Ok((flow, rule))
}

/// Reports a loss in the selected time. Returns it if a recording can hold it.
fn report_loss(loss: &v1::Loss, filter: &Filter) -> Option<LostEvents> {
    let time = loss.first.map(|time| Timestamp(time.seconds.saturating_mul(1_000_000_000)));
    if time.is_some() && !filter.matches_time(time) {
        return None;
    }
    let node = Some(loss.node.as_str()).filter(|node| !node.is_empty());
    report_lost_flows(loss.count, node, &loss.reason);
    // In a recording, a loss implies the backend of NetworkPolicies.
    (loss.count > 0 && loss.provider() != v1::Provider::Istio).then(|| LostEvents {
        count: loss.count,
        origin: loss.reason.as_str().into(),
        node: node.map(Into::into),
        time,
    })
}

fn report_lost_flows(count: u64, node: Option<&str>, reason: &str) {
    let what = match count {
        0 => "flows may be missing".to_owned(),
        1 => "1 flow was lost".to_owned(),
        count => format!("{count} flows were lost"),
    };
    let place = node.map_or_default(|node| format!(" on node {node}"));
    report(&escaped(&format!("{what}{place}: {reason}")));
}

/// Adds the workloads to the flow of a node agent, which has only addresses.
fn name_workloads(index: &Index, flow: &mut Observation) {
    let time = flow.address_time();
    let is_of_node = flow.provider == Provider::Node;
    for end in [&mut flow.source, &mut flow.destination] {
        let address = end.address.filter(|_| is_of_node && end.identity.namespace.is_none());
        if let Some(AddressOwner::Pod(pod)) =
            address.and_then(|address| index.address_owner(address, time))
        {
            let identity = Arc::make_mut(&mut end.identity);
            identity.namespace = Some(pod.workload.namespace);
            identity.workload =
                Some(WorkloadName { kind: pod.workload.kind, name: pod.workload.name });
        }
    }
}
