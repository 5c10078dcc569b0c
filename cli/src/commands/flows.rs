//! `flows`: lists or counts flows that match filters.

use std::collections::VecDeque;
use std::sync::Arc;

use clap::ValueEnum;
use netenf_client::{Connection, FlowStream};
use netenf_flows::Record;
use netenf_learn::classify::SkipReason;
use netenf_learn::{Config, Learner, LostEvents, NodeStatus};
use netenf_objects::Index;
use netenf_proposals::advice;
use netenf_proposals::text::Subcommand;
use netenf_proto::netenf::v1::WatchFlowsRequest;

use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::output::{BufferedPrinter, OrTemplate, escaped_json, print, report, report_advice};
use crate::wiring::StateArgs;
use crate::wiring::direct_flows::{DirectSource, Extent};
use crate::wiring::interrupt::Interrupt;
use crate::wiring::{FlowInput, live_flows};

mod endpoint;
mod filter;
mod group;
mod line;
mod reported_packet;
mod source;

use filter::Filter;
use reported_packet::ReportedPackets;
use source::{Item, Source};

/// How many earlier flows `--follow` starts with, unless flags select them.
const EARLIER_FLOWS: usize = 20;

/// Show the flows of a cluster or a recording
///
/// Without --input-file, these are the latest 4,096 flows that the agent received; -f goes on with
/// new ones. Without an agent they come from Hubble Relay or Goldmane, through a port-forward.
///
/// Several values of one flag are alternatives; different flags must all match. --not inverts the
/// next filter. With -n either endpoint can be in the namespace. Tables leave out replies, packets of
/// open connections and repeated reports of a packet unless --raw is given. JSON includes them, and
/// the reported losses and node states, so that you can learn from it as from the recording.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # List the connections from and to a workload
  kubectl netenf flows deployment/web -n shop --input-file flows.jsonl

  # Print the denied flows of a namespace as JSON, without those of nodes
  kubectl netenf flows -n shop --verdict denied --not --peer host --input-file flows.jsonl -o json

  # Count the connections between workloads
  kubectl netenf flows --group --input-file flows.jsonl")]
pub(crate) struct Args {
    #[command(flatten)]
    input: FlowInput,
    /// Print the last 20 flows, and new ones as they happen; with --group, count until Ctrl-C
    #[arg(short, long, conflicts_with = "files")]
    follow: bool,
    #[command(flatten)]
    state: StateArgs,
    /// Count connections by source and destination instead of listing flows
    #[arg(long, conflicts_with_all = ["raw", "first", "last"])]
    group: bool,
    /// Also show replies, repeated packets and socket events
    #[arg(long)]
    raw: bool,
    /// Show only the first N matches
    #[arg(long, value_name = "N", conflicts_with = "last")]
    first: Option<usize>,
    /// Show only the last N matches
    #[arg(long, value_name = "N")]
    last: Option<usize>,
    /// Print the parsed filters, one per line, and exit
    #[arg(long)]
    print_filters: bool,
    /// Output: compact, wide, json (records that learn accepts) or a template
    #[arg(short, long, value_enum, default_value_t = Format::Compact, value_name = "FORMAT")]
    #[arg(value_parser = OrTemplate(Format::Json))]
    output: Format,
    #[command(flatten)]
    filter: filter::FilterArgs,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Format {
    Compact,
    Wide,
    Json,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    if args.follow && args.filter.names_file() {
        return Err(CommandError::usage("-f means --follow here, and takes no file").with_hint(
            "give recorded flows with --input-file, and the cluster's objects with --cluster-state",
        ));
    }
    let filter = Filter::new(&args.filter, global.selected_namespace())?;
    if args.print_filters {
        print(&filter.to_string())?;
        return Ok(Exit::Done);
    }
    let (mut source, filter, index) = if args.input.files.is_empty() {
        args.open_cluster(global)?
    } else {
        let index = args.index(None, global)?;
        (Source::recording(args.input.replay()?, &index), filter, index)
    };
    let filter = filter.with_index(&index);
    let has_flows = if args.group {
        args.print_groups(&mut source, &filter, &index)?
    } else {
        args.print_list(&mut source, &filter)?
    };
    if !has_flows && args.first != Some(0) {
        args.report_no_match(&source, &filter);
    }
    source.finish();
    Ok(Exit::Done)
}

// === impl Args ===

impl Args {
    fn index(
        &self,
        cluster: Option<&Connection>,
        global: &GlobalArgs,
    ) -> Result<Arc<Index>, CommandError> {
        let workspace = GlobalArgs { cluster: cluster.cloned(), ..global.clone() }.workspace();
        workspace.read_index(&self.state, global.selected_namespace()).map(Arc::new)
    }

    /// The cluster's flows, the filter with the context's namespace as its default, and the objects.
    fn open_cluster(
        &self,
        global: &GlobalArgs,
    ) -> Result<(Source, Filter, Arc<Index>), CommandError> {
        let connected = match global.kube.direct {
            Some(_) => global.clone(),
            None => live_flows::connect(global, "flows")?.0,
        };
        let namespace =
            if self.filter.names_namespace() { global } else { &connected }.selected_namespace();
        let filter = Filter::new(&self.filter, namespace)?;
        let interrupt = || {
            if self.follow && self.group { Interrupt::catch() } else { Ok(Interrupt::default()) }
        };
        if connected.workspace().lacks_agent() {
            let source = DirectSource::find(&connected)?;
            let index = self.index(Some(source.cluster()), &connected)?;
            let extent = if self.follow { Extent::Endless } else { Extent::Recent };
            return Ok((Source::direct(source, extent, interrupt()?, &index), filter, index));
        }
        let index = self.index(None, global)?;
        let request = WatchFlowsRequest {
            follow: self.follow,
            with_json: true,
            ..live_flows::request(namespace)
        };
        let stream = FlowStream::start(connected.workspace().agent()?, request);
        Ok((Source::Agent(stream, interrupt()?), filter, index))
    }

    fn report_no_match(&self, source: &Source, filter: &Filter) {
        if matches!(source, Source::Direct { .. }) {
            report(&crate::output::escaped(&format!(
                "no recent flow in {} matches; check -n or -A",
                filter.scope()
            )));
        } else if self.input.files.is_empty() {
            report_advice(advice![
                format!("no recent flow in {} matches; check -n or -A, and ", filter.scope()),
                Subcommand::Status
            ]);
        } else {
            let raw = if self.group { "" } else { ", --raw shows all packets" };
            report(&format!("no flow matches; --print-filters shows the parsed filters{raw}"));
        }
    }

    /// Lists the flows that match. Returns whether there are any.
    fn print_list(&self, source: &mut Source, filter: &Filter) -> Result<bool, CommandError> {
        if self.first == Some(0) {
            return Ok(false);
        }
        let is_tail = self.follow && self.first.is_none() && self.filter.since.is_none();
        let mut lines =
            LimitedPrinter::new(self.first, self.last.or(is_tail.then_some(EARLIER_FLOWS)));
        let mut packets = ReportedPackets::default();
        source.read(filter, |item| {
            let Item::Record(record, json, rule) = item else {
                return lines.flush().map(|()| true);
            };
            let raw = || escaped_json(String::from_utf8_lossy(json).trim_end());
            match (record, self.output) {
                // Learning needs the replies, as they show which connections succeeded.
                (Record::Flow(flow), Format::Json) if filter.matches_connection(flow) => {
                    // A line of a log may be text, or depend on a header. A live source has none.
                    let is_log = matches!(flow.provider, netenf_learn::Provider::Log(_));
                    let encoded = || escaped_json(&netenf_flows::netenf::encode_flow(flow.clone()));
                    lines.add(&if is_log || json.is_empty() { encoded() } else { raw() })?;
                }
                (
                    Record::Lost(LostEvents { time, .. })
                    | Record::NodeStatus(NodeStatus { time, .. }),
                    Format::Json,
                ) if filter.matches_time(*time) => {
                    lines.add_uncounted(&raw())?;
                }
                (Record::Flow(flow), Format::Compact | Format::Wide)
                    if (self.raw || !line::is_noise(flow))
                        && filter.matches(flow)
                        && (self.raw || packets.add(flow)) =>
                {
                    let is_wide = self.output == Format::Wide;
                    lines.add(&if is_wide {
                        line::wide(flow, rule)
                    } else {
                        line::compact(flow)
                    })?;
                }
                (Record::Flow(_) | Record::Lost(_) | Record::NodeStatus(_), _) => {}
            }
            Ok(lines.wants_more())
        })?;
        lines.flush()?;
        Ok(lines.count > 0)
    }

    /// Counts all flows that [`Self::print_list`] would show, by source and destination.
    fn print_groups(
        &self,
        source: &mut Source,
        filter: &Filter,
        index: &Arc<Index>,
    ) -> Result<bool, CommandError> {
        let mut learner = Learner::new(Config::default(), Arc::clone(index));
        let mut groups = group::Groups::default();
        source.read(filter, |item| {
            let Item::Record(Record::Flow(flow), ..) = item else { return Ok(true) };
            if !filter.matches_connection(flow) {
                return Ok(true);
            }
            let skip = learner.try_observe(flow).err();
            // Denials are added below, and noise and resets belong to a connection that is counted.
            let is_counted = line::is_noise(flow) || line::is_reset(flow);
            if let Some(skip) = skip.filter(|skip| *skip != SkipReason::Denied && !is_counted) {
                groups.add_skipped(index, flow, skip);
            }
            Ok(true)
        })?;
        let proposals = learner.proposals();
        proposals.traffic().iter().for_each(|traffic| groups.add_traffic(traffic));
        proposals.denials().iter().for_each(|denial| groups.add_denial(denial));
        print(&match self.output {
            Format::Json => groups.json()?,
            Format::Compact => groups.table(false),
            Format::Wide => groups.table(true),
        })?;
        Ok(!groups.is_empty())
    }
}

/// Prints all lines, the first N or the last N.
struct LimitedPrinter {
    first: Option<usize>,
    last: Option<usize>,
    count: usize,
    /// With `last`: the newest lines, and whether each counts towards the limit.
    kept: VecDeque<(String, bool)>,
    /// How many of the kept lines count.
    kept_count: usize,
    /// `None` when each line is printed at once.
    printer: Option<BufferedPrinter>,
}

// === impl LimitedPrinter ===

impl LimitedPrinter {
    fn new(first: Option<usize>, last: Option<usize>) -> Self {
        Self {
            first,
            last,
            count: 0,
            kept: VecDeque::new(),
            kept_count: 0,
            printer: Some(BufferedPrinter::default()),
        }
    }

    fn wants_more(&self) -> bool {
        self.first.is_none_or(|first| self.count < first)
    }

    fn add(&mut self, line: &str) -> Result<(), CommandError> {
        self.count += 1;
        let Some(last) = self.last else { return self.print(line) };
        self.kept.push_back((line.to_owned(), true));
        self.kept_count += 1;
        while self.kept_count > last
            && let Some((_, counts)) = self.kept.pop_front()
        {
            self.kept_count -= usize::from(counts);
        }
        Ok(())
    }

    /// Adds a line that does not count towards the limit.
    fn add_uncounted(&mut self, line: &str) -> Result<(), CommandError> {
        if self.last.is_none() {
            return self.print(line);
        }
        self.kept.push_back((line.to_owned(), false));
        Ok(())
    }

    fn print(&mut self, line: &str) -> Result<(), CommandError> {
        let line = format!("{line}\n");
        self.printer.as_mut().map_or_else(|| print(&line), |printer| printer.add(&line))
    }

    /// Prints the lines so far. Later ones are printed at once.
    fn flush(&mut self) -> Result<(), CommandError> {
        for (line, _) in std::mem::take(&mut self.kept) {
            self.print(&line)?;
        }
        self.last = None;
        self.printer.take().map_or(Ok(()), BufferedPrinter::finish)
    }
}
