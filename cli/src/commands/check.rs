//! `check`: evaluates one connection and shows which rules decide.

use std::ffi::OsString;
use std::path::PathBuf;

use clap::Parser;
use netenf_analysis::endpoint::endpoint_name;
use netenf_analysis::query::{Query, QueryAnswer, QueryContext, Transport, Verdict};
use netenf_objects::index::is_unevaluated;
use netenf_policy::{Explanation, Mismatch, NearestRule, Protocol};

use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::output::{self, Items, colored, escaped_line, pluralize, print};
use crate::wiring::policies::{LoadedPolicies, PolicyInput, report_note};

mod all;
mod expect;
pub(super) mod json;

use json::AnswerJson;

/// Check whether policies allow a connection, and show which rules decide
///
/// A connection must be allowed as egress of the client and as ingress of the server. All network
/// policies count, and those of netenf that protect; --assume-protect also counts policies in
/// monitor mode and proposals. Without a port, it checks each port that the server declares.
///
/// Exits with 0 if the connection is allowed, and with 1 if it is denied on any checked port. Exits
/// with 3 if there is no answer: an endpoint is not found, or the verdict depends on something
/// unknown, such as the address of a domain name or a policy that cannot be evaluated.
///
/// An endpoint is [NAMESPACE/]NAME, [NAMESPACE/]KIND/NAME, node/NAME, namespace/NAME, an address, a
/// CIDR outside the cluster, a domain name, world, host, apiserver or entity/ingress. A name needs
/// its kind only if it is ambiguous. KIND can be that of a workload or a release, pod or svc.
///
/// The server can also be the address or the DNS name of a Service. Services, node ports and host
/// ports are followed to the pods that accept the connection. If an endpoint has several pods, the
/// connection must be allowed for all of them; otherwise it is denied or partly allowed.
///
/// --expect checks a YAML file with the lists allow and deny, whose entries have from, to and
/// except. Every pair must have that verdict, and a deny without a port covers all ports. It exits
/// with 1 if an entry fails, which it also does if its client or server matches nothing, or if a
/// verdict is unknown.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # Check each port of api
  kubectl netenf check --from web --to api -n shop --dir policies

  # Check one port, with the policies that protect
  kubectl netenf check --from deploy/web --to deploy/api:80 -n shop --dir policies

  # Check a UDP connection from outside with the policies of the cluster
  kubectl netenf check --from world --to deployment/web:53/UDP -n shop --cluster-state state.yaml

  # Check a policy before you apply it
  kubectl netenf check --from shop/sts/db --to 1.1.1.1:443 -f policy.yaml --cluster-state state.yaml

  # In CI: check what must work and what must never
  kubectl netenf check --expect expect.yaml -f manifests -o junit")]
pub(crate) struct Args {
    /// Client of the connection
    #[arg(long, value_name = "ENDPOINT", required_unless_present_any = ["all", "expect"])]
    from: Option<String>,
    /// Server, and the port of its pod or Service: ENDPOINT[:PORT[/PROTOCOL]], IPv6 addresses in
    /// brackets
    #[arg(long, value_name = "ENDPOINT[:PORT]", required_unless_present_any = ["all", "expect"])]
    to: Option<String>,
    /// List allowed and denied connections between workloads, as test cases for a cluster
    #[arg(long, conflicts_with_all = ["from", "to"])]
    all: bool,
    /// File with the connections that must be allowed and denied; - is standard input
    #[arg(long, value_name = "FILE", conflicts_with_all = ["from", "to", "all"])]
    expect: Option<PathBuf>,
    #[command(flatten)]
    input: PolicyInput,
    /// Lay the files over the objects of the kubeconfig's cluster, which show the pods that they lack
    #[arg(long, conflicts_with = "cluster_state")]
    from_cluster: bool,
    /// Output: json, or with --expect junit
    #[arg(short, long, value_enum, value_name = "FORMAT")]
    output: Option<Format>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
enum Format {
    Json,
    Junit,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    let cluster = if args.from_cluster { Some(global.connect()?) } else { global.cluster.clone() };
    let global = &GlobalArgs { cluster, ..global.clone() };
    if let Some(file) = &args.expect {
        return expect::run(global, args, file);
    }
    if args.output == Some(Format::Junit) {
        return Err(CommandError::usage("-o junit needs --expect")
            .with_hint("add --expect FILE, or use -o json"));
    }
    let (Some(from), Some(to)) = (&args.from, &args.to) else { return all::run(global, args) };
    let (policies, answers) = answer(global, args, from, to)?;
    let has_port = split_optional_port(to)?.1.is_some();

    let ignored = policies.ignored();
    let items = answers.iter().map(|(query, answer)| AnswerJson::new(query, answer, &ignored));
    let items: Vec<_> = items.collect();
    print(&match args.output {
        None => answers.iter().map(|(query, answer)| text(query, answer)).collect(),
        Some(_) if has_port => output::json(&items[0])?,
        Some(_) => output::json(&Items { items })?,
    })?;

    let has = |verdict| answers.iter().any(|(_, answer)| answer.verdict == verdict);
    let exit = if has(Verdict::Denied) {
        Exit::Negative
    } else if has(Verdict::Unknown) {
        Exit::Failed
    } else {
        Exit::Done
    };
    let exit = policies.fail_if_unreadable(exit);
    // The process ends here, and freeing thousands of policies would take a tenth of its time.
    std::mem::forget(policies);
    Ok(exit)
}

/// The verdict of `check` with these arguments, which name one connection and files or a folder.
/// Unlike [`run`](crate::run), it can be called several times in one process.
pub fn verdict(arguments: impl IntoIterator<Item = OsString>) -> Result<Verdict, String> {
    #[derive(Parser)]
    #[command(no_binary_name = true)]
    struct Line {
        #[command(flatten)]
        global: GlobalArgs,
        #[command(flatten)]
        check: Args,
    }

    let Line { global, check } =
        Line::try_parse_from(arguments).map_err(|error| error.to_string())?;
    let (from, to) =
        check.from.as_ref().zip(check.to.as_ref()).ok_or("it needs --from and --to")?;
    let (policies, answers) = answer(&global, &check, from, to).map_err(|error| error.text())?;
    match (&answers[..], policies.fail_if_unreadable(Exit::Done)) {
        ([(_, answer)], Exit::Done) => Ok(answer.verdict),
        (_, Exit::Done) => Err(format!("{to} has several ports")),
        _ => Err("some objects cannot be read".to_owned()),
    }
}

/// Reads the policies, and answers for each port of the server.
fn answer(
    global: &GlobalArgs,
    args: &Args,
    from: &str,
    to: &str,
) -> Result<(LoadedPolicies, Vec<(Query, QueryAnswer)>), CommandError> {
    let (server, transport) = split_optional_port(to)?;
    let global = &args.input.with_store(global)?;
    let ends = vec![from.to_owned(), server.to_owned()];
    let policies = PolicyInput { ends, ..args.input.clone() }.read(global)?;
    let context = policies.query_context(global);
    let targets = match transport {
        Some(transport) => vec![(server.to_owned(), transport)],
        None => ports_of_server(&context, server)?,
    };

    let reachability = policies.reachability();
    let checker = policies.checker(global, &reachability);
    let mut answers = Vec::new();
    for (server, transport) in targets {
        let query = Query::parse(&context, from, &server, transport)?;
        query.note.iter().for_each(|note| report_note(note));
        let mut answer = checker.answer(&query)?;
        for decision in [&mut answer.explanation.egress, &mut answer.explanation.ingress] {
            decision.nearest_rule.take_if(|nearest| is_unevaluated(&nearest.rule.tier));
        }
        answer.notes.iter().for_each(|note| report_note(note));
        answers.push((query, answer));
    }
    Ok((policies, answers))
}

/// Parses `ENDPOINT[:PORT[/PROTOCOL]]`.
fn split_optional_port(text: &str) -> Result<(&str, Option<Transport>), CommandError> {
    if !text.contains(':') || text.ends_with(']') {
        return Ok((text, None));
    }

    let (server, port, protocol) = parse_destination(text)?;
    Ok((server, Some((protocol, port))))
}

/// The ports to check if the user names none; never empty.
fn ports_of_server(
    context: &QueryContext<'_>,
    server: &str,
) -> Result<Vec<(String, Transport)>, CommandError> {
    let ports = context.server_ports(server)?;
    if ports.is_empty() {
        return Err(CommandError::usage(format!("no port of {server} is known"))
            .with_hint(format!("add the port, as in --to {server}:443")));
    }
    Ok(ports)
}

/// Parses `ENDPOINT:PORT[/PROTOCOL]`.
pub(super) fn parse_destination(text: &str) -> Result<(&str, u16, Protocol), CommandError> {
    let invalid = |what: &str| {
        CommandError::usage(format!("{text:?} {what}")).with_hint(
            "write ENDPOINT:PORT[/PROTOCOL], for example deployment/web:8080/TCP or [2001:db8::1]:443",
        )
    };
    let (endpoint, port) = text.rsplit_once(':').ok_or_else(|| invalid("has no port"))?;
    let is_bracketed = endpoint.contains('[') && endpoint.ends_with(']');
    if endpoint.contains(':') && !is_bracketed {
        return Err(invalid("has no port, or an IPv6 address without brackets"));
    }
    let (port, protocol) = port.split_once('/').unwrap_or((port, "TCP"));
    let protocol = match protocol.to_ascii_uppercase().as_str() {
        "TCP" => Protocol::Tcp,
        "UDP" => Protocol::Udp,
        "SCTP" => Protocol::Sctp,
        _ => return Err(invalid("has a protocol other than TCP, UDP or SCTP")),
    };
    let port = port.parse::<u16>().ok().filter(|port| *port > 0);
    Ok((endpoint, port.ok_or_else(|| invalid("has no port from 1 to 65535"))?, protocol))
}

fn text(query: &Query, answer: &QueryAnswer) -> String {
    let (verdict, colour) = answer_text(answer);
    let protocol = query.protocol.name();
    let connection = format!("{} -> {} {}/{protocol}", query.from, query.to, query.port);
    let mut text = format!("{}  {}", colored(colour, verdict), escaped_line(&connection));
    let mut lines: Vec<String> = answer.families.iter().map(ToString::to_string).collect();
    lines.extend(answer.remarks.iter().cloned());
    let (source, destination) = &answer.endpoints;
    let example = format!("{} -> {}", endpoint_name(source), endpoint_name(destination));
    if answer.verdict == Verdict::Unknown {
        lines.push(format!("for example {example}"));
    } else if answer.families.is_none() && answer.denied > 0 && answer.denied < answer.pairs {
        let pairs = pluralize(answer.pairs, "pair");
        lines.push(format!(
            "denied for {} of {pairs} of endpoints, for example {example}",
            answer.denied
        ));
        let allowed = answer.allowed_pair.iter().map(|pair| pair.each_ref().map(endpoint_name));
        lines.extend(
            allowed.map(|[client, server]| format!("allowed for example for {client} -> {server}")),
        );
    }
    for line in lines {
        text.push_str(&format!("\n  {}", escaped_line(&line)));
    }
    let Explanation { egress, ingress } = &answer.explanation;
    let denial = if answer.verdict == Verdict::Unknown { "may deny" } else { verdict_name(false) };
    let width = denial.len().max(verdict_name(true).len());
    for (direction, decision) in [("egress", egress), ("ingress", ingress)] {
        let verdict = if decision.is_allowed { verdict_name(true) } else { denial };
        text.push_str(&format!(
            "\n  {direction:<7}  {verdict:<width$}  {}",
            escaped_line(&decision.reason.to_string())
        ));
        if let Some(nearest) = decision.nearest_rule.as_ref().filter(|rule| rule.is_close()) {
            let nearest = describe_nearest(nearest);
            text.push_str(&format!("\n             {:width$}{}", "", escaped_line(&nearest)));
        }
    }
    text + "\n"
}

/// Says whom the rule allows instead, or else why it does not match.
fn describe_nearest(nearest: &NearestRule) -> String {
    let has_other_peers = matches!(nearest.mismatches[..], [Mismatch::Peer | Mismatch::Namespace]);
    if !has_other_peers || nearest.peers.is_empty() {
        return format!("nearest: {nearest}");
    }

    let peers = output::list_some(nearest.peers.iter().map(output::rule_peer), 3);
    format!("nearest: {}, which allows this port for {peers}", nearest.rule)
}

/// The words for an answer, and their colour.
fn answer_text(answer: &QueryAnswer) -> (&'static str, u8) {
    if answer.allowed_pair.is_some() {
        ("partly allowed", 33)
    } else {
        verdict_text(answer.verdict)
    }
}

/// The word for a verdict, and its colour.
fn verdict_text(verdict: Verdict) -> (&'static str, u8) {
    match verdict {
        Verdict::Allowed => ("allowed", 32),
        Verdict::Denied => ("denied", 31),
        Verdict::Unknown => ("unknown", 33),
    }
}

fn verdict_name(is_allowed: bool) -> &'static str {
    if is_allowed { "allow" } else { "deny" }
}

#[cfg(test)]
mod tests;
