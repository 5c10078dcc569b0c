//! Selects the observations that a client of `WatchFlows` wants.
//!
//! A filter matches if each of its fields does. An empty field matches everything, and one with
//! several values matches if one of them does.

use netenf_analysis::endpoint::EndpointPattern;
use netenf_analysis::flow::{EvaluatedFlow, FlowOutcome};
use netenf_flows::timestamp;
use netenf_learn::{FlowEndpoint, Observation, Timestamp};
use netenf_objects::Index;
use netenf_proposals::render;
use netenf_proto::netenf::v1;
use tonic::Status;

use super::convert;
use super::explain::{MAX_ENDPOINT_LENGTH, to_status};

/// Maximum number of values in all filters of a request.
const MAX_VALUES: usize = 256;

/// Maximum number of exclusion filters.
const MAX_EXCLUDE: usize = 32;

/// The selection of a request.
#[derive(Debug)]
pub(super) struct FlowSelection {
    filter: Filter,
    exclude: Vec<Filter>,
    /// Maximum number of buffered observations; 0 for no limit.
    pub(super) last: u64,
    since: Option<Timestamp>,
    /// Whether the client also wants new observations.
    pub(super) follow: bool,
    /// Whether an empty response precedes the new observations.
    pub(super) mark_live: bool,
    /// Whether observations include their record.
    pub(super) with_json: bool,
}

#[derive(Debug, Default, PartialEq)]
struct Filter {
    endpoints: Vec<EndpointPattern>,
    sources: Vec<EndpointPattern>,
    destinations: Vec<EndpointPattern>,
    ports: Vec<u16>,
    protocols: Vec<v1::Protocol>,
    directions: Vec<v1::Direction>,
    verdicts: Vec<v1::Verdict>,
    outcomes: Vec<v1::Outcome>,
}

/// An observation, its evaluation, and the index that its endpoints are resolved with.
#[derive(Clone, Copy)]
pub(super) struct FlowContext<'a> {
    pub(super) observation: &'a Observation,
    pub(super) flow: &'a EvaluatedFlow,
    pub(super) index: &'a Index,
}

// === impl FlowSelection ===

impl FlowSelection {
    pub(super) fn new(request: &v1::WatchFlowsRequest) -> Result<Self, Status> {
        if request.exclude.len() > MAX_EXCLUDE {
            let number = request.exclude.len();
            return Err(Status::invalid_argument(format!(
                "{number} exclusion filters are too many; the maximum is {MAX_EXCLUDE}"
            )));
        }
        let values: usize = request.filter.iter().chain(&request.exclude).map(count_values).sum();
        if values > MAX_VALUES {
            return Err(Status::invalid_argument(format!(
                "{values} values in the filters are too many; the maximum is {MAX_VALUES}"
            )));
        }
        let since = request.since.as_ref().map(|since| {
            timestamp(since).ok_or_else(|| Status::invalid_argument("since is not a valid time"))
        });
        let exclude: Vec<Filter> =
            request.exclude.iter().map(Filter::new).collect::<Result<_, _>>()?;
        if exclude.contains(&Filter::default()) {
            return Err(Status::invalid_argument(
                "an empty exclusion filter would exclude everything; set one of its fields",
            ));
        }
        Ok(Self {
            filter: request.filter.as_ref().map(Filter::new).transpose()?.unwrap_or_default(),
            exclude,
            last: request.last,
            since: since.transpose()?,
            follow: request.follow,
            mark_live: request.mark_live,
            with_json: request.with_json,
        })
    }

    /// Whether the time is selected. An unknown time is selected only if the request has no start
    /// time.
    pub(super) fn matches_time(&self, time: Option<Timestamp>) -> bool {
        self.since.is_none_or(|since| time.is_some_and(|time| time >= since))
    }

    /// Whether the observation is selected if its outcome is. Checked before policies are
    /// evaluated.
    pub(super) fn may_match(&self, candidate: FlowContext<'_>) -> bool {
        self.matches_time(candidate.observation.time) && self.filter.matches_flow(candidate)
    }

    /// Whether an observation for which [`Self::may_match`] is true is selected.
    pub(super) fn matches(&self, candidate: FlowContext<'_>) -> bool {
        let outcome = &candidate.flow.outcome;
        let is_excluded =
            |filter: &Filter| filter.matches_outcome(outcome) && filter.matches_flow(candidate);
        self.filter.matches_outcome(outcome) && !self.exclude.iter().any(is_excluded)
    }
}

fn count_values(filter: &v1::FlowFilter) -> usize {
    let v1::FlowFilter {
        ends,
        sources,
        destinations,
        ports,
        protocols,
        directions,
        verdicts,
        outcomes,
    } = filter;
    [ends, sources, destinations].map(Vec::len).iter().sum::<usize>()
        + ports.len()
        + [protocols, directions, verdicts, outcomes].map(Vec::len).iter().sum::<usize>()
}

// === impl Filter ===

impl Filter {
    fn new(filter: &v1::FlowFilter) -> Result<Self, Status> {
        Ok(Self {
            endpoints: parse_patterns(&filter.ends)?,
            sources: parse_patterns(&filter.sources)?,
            destinations: parse_patterns(&filter.destinations)?,
            ports: filter.ports.iter().map(|port| parse_port(*port)).collect::<Result<_, _>>()?,
            protocols: parse_enum("protocol", &filter.protocols)?,
            directions: parse_enum("direction", &filter.directions)?,
            verdicts: parse_enum("verdict", &filter.verdicts)?,
            outcomes: parse_enum("outcome", &filter.outcomes)?,
        })
    }

    fn matches_outcome(&self, outcome: &FlowOutcome) -> bool {
        is_empty_or_contains(&self.outcomes, &convert::outcome(outcome))
    }

    /// Checks all fields except the outcome. If the observation does not show which endpoint opened
    /// the connection, both directions are tried.
    fn matches_flow(&self, candidate: FlowContext<'_>) -> bool {
        let FlowContext { observation, flow, .. } = candidate;
        is_empty_or_contains(&self.protocols, &convert::protocol(&observation.transport))
            && is_empty_or_contains(&self.directions, &convert::direction(flow.direction))
            && is_empty_or_contains(&self.verdicts, &convert::reported_verdict(observation.verdict))
            && (self.matches_endpoints(candidate, flow.is_reversed)
                || (flow.outcome == FlowOutcome::Undecided
                    && self.matches_endpoints(candidate, !flow.is_reversed)))
    }

    /// Checks both endpoints and the port. If `is_reversed`, the observation's destination opened
    /// the connection.
    fn matches_endpoints(&self, candidate: FlowContext<'_>, is_reversed: bool) -> bool {
        let FlowContext { observation, flow, index } = candidate;
        let (opener, answerer, port) = if is_reversed {
            (&observation.destination, &observation.source, observation.source_port)
        } else {
            (&observation.source, &observation.destination, observation.destination_port)
        };
        // The flow names the workload and port behind a Service, for its own direction.
        let is_direction_of_flow = is_reversed == flow.is_reversed;
        let resolved = is_direction_of_flow.then(|| render::peer(&flow.destination));
        let port = flow.port.filter(|_| is_direction_of_flow).or(port);
        let matches = |pattern: &EndpointPattern, endpoint: &FlowEndpoint| {
            pattern.matches(endpoint, index, observation.time)
        };
        let is_opener = |pattern: &EndpointPattern| matches(pattern, opener);
        let is_answerer = |pattern: &EndpointPattern| {
            matches(pattern, answerer)
                || resolved.as_ref().is_some_and(|peer| pattern.matches_peer(peer))
        };
        let any = |patterns: &[EndpointPattern], is_match: &dyn Fn(&EndpointPattern) -> bool| {
            patterns.is_empty() || patterns.iter().any(is_match)
        };
        (self.ports.is_empty() || port.is_some_and(|port| self.ports.contains(&port)))
            && any(&self.sources, &is_opener)
            && any(&self.destinations, &is_answerer)
            && any(&self.endpoints, &|pattern| is_opener(pattern) || is_answerer(pattern))
    }
}

fn is_empty_or_contains<T: PartialEq>(values: &[T], value: &T) -> bool {
    values.is_empty() || values.contains(value)
}

fn parse_patterns(texts: &[String]) -> Result<Vec<EndpointPattern>, Status> {
    let parse = |text: &String| {
        if text.len() > MAX_ENDPOINT_LENGTH {
            let length = text.len();
            return Err(Status::invalid_argument(format!(
                "an endpoint of {length} bytes is too long; the maximum is {MAX_ENDPOINT_LENGTH}"
            )));
        }
        EndpointPattern::parse(text, None).map_err(|error| to_status(&error))
    };
    texts.iter().map(parse).collect()
}

fn parse_port(port: u32) -> Result<u16, Status> {
    u16::try_from(port)
        .map_err(|_| Status::invalid_argument(format!("port {port} is not between 0 and 65535")))
}

/// Parses values of the enum that `field` has.
fn parse_enum<T: TryFrom<i32>>(field: &str, values: &[i32]) -> Result<Vec<T>, Status> {
    let parse = |value: &i32| {
        T::try_from(*value)
            .map_err(|_| Status::invalid_argument(format!("{field} {value} is unknown")))
    };
    values.iter().map(parse).collect()
}

#[cfg(test)]
mod tests;
