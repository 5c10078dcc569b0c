//! `explain`: shows the rules and the allowed connections of workloads, or all allowed connections.

use std::collections::BTreeSet;

use netenf_analysis::query::{
    PolicyScope, QueryContext, applicable_policies, in_scope, qualified_name,
};
use netenf_analysis::reachability::{GroupLink, Link, LinkEndpoint, Reachability};
use netenf_api::Mode;
use netenf_learn::Workload;
use netenf_policy::{Direction, Endpoint, Layer, address_range};
use netenf_store::Resource;

use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::output::{self, JsonFormat, Table, escaped, print};
use crate::wiring::policies::PolicyInput;

mod all_links;
pub(super) mod json;
mod rules;

use rules::{DirectionRules, MeshRules};

/// Explain which connections policies allow
///
/// For each workload and direction it prints the rules in the order of evaluation, the default for
/// all other connections, and the peers that are allowed. Without a workload it lists all allowed
/// connections, in groups of workloads that policies treat alike. The native policies in -f and
/// --cluster-state count, and the policies in --dir that protect; --assume-protect also counts
/// monitoring policies and proposals.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # Explain a workload as if its proposals protected
  kubectl netenf explain deployment/web -n shop --dir policies --assume-protect

  # Explain a workload with the policies of the cluster
  kubectl netenf explain shop/statefulset/db --cluster-state state.yaml

  # List all allowed connections as JSON
  kubectl netenf explain --cluster-state state.yaml -o json")]
pub(crate) struct Args {
    /// Workloads: KIND/NAME or NAMESPACE/KIND/NAME
    #[arg(value_name = "WORKLOAD")]
    workloads: Vec<String>,
    #[command(flatten)]
    input: PolicyInput,
    /// Output: json
    #[arg(short, long, value_enum, value_name = "FORMAT")]
    output: Option<JsonFormat>,
}

/// How many nodes or domain names of an endpoint are printed in text; JSON has all.
const SHOWN: usize = 2;

/// Follows ports that may be allowed.
const UNKNOWN: &str = " (unknown; try check)";

/// The rules and allowed connections of one workload.
struct Explained {
    workload: Workload,
    egress: ExplainedDirection,
    ingress: ExplainedDirection,
    istio: Vec<MeshRules>,
    links: Vec<Link>,
    /// What may be allowed too.
    unknown: Vec<Link>,
}

/// The rules for one direction.
struct ExplainedDirection {
    rules: DirectionRules,
    /// The rules of policies in monitor mode, as if they protected.
    monitoring: DirectionRules,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    let global = &args.input.with_store(global)?;
    let policies = args.input.read(global)?;
    let context = policies.query_context(global);
    let reachability = policies.reachability().with_certain_links();
    let of_nodes: BTreeSet<_> =
        policies.index.node_policies().iter().map(|(_, policy)| policy.object.whole()).collect();
    for policy in of_nodes {
        output::report(&format!(
            "{policy} also decides about nodes and pods on the host's network"
        ));
    }
    let all = context.workloads_with_endpoints();
    if args.workloads.is_empty() {
        let namespace = global.selected_namespace();
        let is_selected = |workload: &Workload| {
            namespace.is_none_or(|namespace| *workload.namespace == *namespace)
        };
        let unknown = reachability.unknown_links(&policies.index, &all, is_selected);
        match args.output {
            None => {
                let links = reachability.group_links(&policies.index, &all, is_selected);
                all_links::print_groups(&links, &unknown, &all)?;
            }
            Some(JsonFormat::Json) => {
                let links = reachability.links(&policies.index, &all, is_selected);
                all_links::print_json(&links, &unknown, &policies.ignored())?;
            }
        }
    } else {
        let workloads: BTreeSet<Workload> = args
            .workloads
            .iter()
            .map(|text| Ok(context.parse_workload(text)?))
            .collect::<Result<_, CommandError>>()?;
        let monitoring = args.monitoring_policies(&context);
        let explained: Vec<Explained> = workloads
            .into_iter()
            .map(|workload| explain(&context, &reachability, &monitoring, &all, workload))
            .collect::<Result<_, _>>()?;
        print(&match args.output {
            None => explained.iter().map(text).collect::<Vec<_>>().join("\n"),
            Some(JsonFormat::Json) => {
                output::json(&json::Report::new(&explained, policies.ignored()))?
            }
        })?;
    }
    Ok(policies.fail_if_unreadable(Exit::Done))
}

// === impl Args ===

impl Args {
    /// The policies in monitor mode, unless they are evaluated as if they protected.
    fn monitoring_policies(&self, context: &QueryContext<'_>) -> Reachability {
        let is_monitoring = |object: &&Resource| {
            let mode = object.as_policy().map(netenf_api::WorkloadNetworkPolicy::mode_in_force);
            mode == Some(Mode::Monitor) && !self.input.assume_protect
        };
        let monitoring: Vec<Resource> =
            context.resources.iter().filter(is_monitoring).cloned().collect();
        let policies = applicable_policies(&monitoring, PolicyScope::AssumeProtect).policies;
        let mut policies: Vec<_> =
            policies.iter().map(|policy| context.index.with_mesh_scope(policy)).collect();
        // Calico's staged policies only monitor too.
        let staged = context
            .index
            .plugin_policies()
            .iter()
            .filter(|policy| policy.is_staged && !self.input.assume_protect);
        policies.extend(in_scope(staged.cloned().collect(), PolicyScope::AssumeProtect));
        Reachability::new(&policies)
    }
}

fn explain(
    context: &QueryContext<'_>,
    reachability: &Reachability,
    monitoring: &Reachability,
    all: &[(Workload, Vec<Endpoint>)],
    workload: Workload,
) -> Result<Explained, CommandError> {
    let endpoints = context.endpoints_of(&workload)?;
    let in_mesh = |policies: &Reachability, mode| {
        let applying = policies.applying_in_mesh(context.index, &endpoints);
        applying.into_iter().map(move |applying| MeshRules { applying, mode })
    };
    let istio =
        in_mesh(reachability, Mode::Protect).chain(in_mesh(monitoring, Mode::Monitor)).collect();
    let in_network = |policies: &Reachability, direction| DirectionRules {
        direction,
        applying: policies.applying(Layer::Network, direction, &endpoints),
    };
    let explain_direction = |direction| ExplainedDirection {
        rules: in_network(reachability, direction),
        monitoring: in_network(monitoring, direction),
    };
    let egress = explain_direction(Direction::Egress);
    let ingress = explain_direction(Direction::Ingress);
    let mut all = all.to_vec();
    if !all.iter().any(|(other, _)| *other == workload) {
        all.push((workload.clone(), endpoints));
    }
    let links = reachability.links(context.index, &all, |other| *other == workload);
    let unknown = reachability.unknown_links(context.index, &all, |other| *other == workload);
    let unknown = unknown.iter().flat_map(GroupLink::pairs).collect();
    Ok(Explained { workload, egress, ingress, istio, links, unknown })
}

// === impl Explained ===

impl Explained {
    /// The links in a direction, with their peers.
    fn peers<'a>(
        &self,
        links: &'a [Link],
        direction: Direction,
    ) -> impl Iterator<Item = (&'a LinkEndpoint, &'a Link)> {
        links.iter().filter_map(move |link| {
            let (subject, peer) = direction.subject_and_peer(&link.source, &link.destination);
            let is_workload =
                matches!(subject, LinkEndpoint::Workload(subject) if *subject == self.workload);
            is_workload.then_some((peer, link))
        })
    }
}

fn text(explained: &Explained) -> String {
    let mut text = format!("{}\n", qualified_name(&explained.workload));
    for (direction, ExplainedDirection { rules, monitoring }) in
        [(Direction::Ingress, &explained.ingress), (Direction::Egress, &explained.egress)]
    {
        text.push_str(&rules.text());
        text.push_str(&monitoring.monitoring_text());
        if direction == Direction::Ingress {
            text.extend(explained.istio.iter().map(MeshRules::text));
        }
        let (preposition, mut table) = match direction {
            Direction::Ingress => ("from", Table::new(&["", "FROM", "PORTS"])),
            Direction::Egress => ("to", Table::new(&["", "TO", "PORTS"])),
        };
        for (links, mark) in [(&explained.links, ""), (&explained.unknown, UNKNOWN)] {
            for (peer, link) in explained.peers(links, direction) {
                table.row(vec![
                    preposition.to_owned(),
                    endpoint_text(peer),
                    output::ports_from(&link.source, &link.allowed) + mark,
                ]);
            }
        }
        text.push_str("  effect:\n");
        if table.is_empty() {
            text.push_str("    no known peer is allowed\n");
        }
        for line in table.text(false).lines() {
            text.push_str(&format!("    {}\n", line.trim_end()));
        }
    }
    escaped_lines(&text)
}

/// Escapes control characters except line breaks.
fn escaped_lines(text: &str) -> String {
    text.lines().map(|line| escaped(line) + "\n").collect()
}

/// An endpoint as one word.
pub(crate) fn endpoint_text(endpoint: &LinkEndpoint) -> String {
    match endpoint {
        LinkEndpoint::Workload(workload) => qualified_name(workload),
        LinkEndpoint::Nodes(names) => format!("nodes({})", shortened(names)),
        LinkEndpoint::DomainNames(patterns) => format!("names({})", shortened(patterns)),
        LinkEndpoint::ExternalAddresses(ranges) => {
            format!("world({})", address_range::render(ranges).join(","))
        }
    }
}

/// The first names, and how many more there are.
fn shortened(names: &[impl ToString]) -> String {
    let mut shown: Vec<String> = names.iter().take(SHOWN).map(ToString::to_string).collect();
    if names.len() > SHOWN {
        shown.push(format!("+{}", names.len() - SHOWN));
    }
    shown.join(",")
}
