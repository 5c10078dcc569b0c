//! Prints the allowed connections of all workloads.

use std::collections::BTreeMap;
use std::iter::repeat;

use netenf_analysis::query::qualified_name;
use netenf_analysis::reachability::{Group, GroupLink, Link};
use netenf_learn::Workload;
use netenf_policy::Endpoint;
use serde::Serialize;

use super::json::LinkJson;
use super::{UNKNOWN, endpoint_text};
use crate::error::CommandError;
use crate::output::{self, BufferedPrinter, Table, print, report};

/// How many workloads or namespaces of a group are printed; JSON has all.
const SHOWN: usize = 2;

/// The number of workloads of each namespace, to name whole namespaces.
type Namespaces<'a> = BTreeMap<&'a str, usize>;

/// Prints a table of groups that policies treat alike. `all` are the known workloads.
pub(super) fn print_groups(
    links: &[GroupLink],
    unknown: &[GroupLink],
    all: &[(Workload, Vec<Endpoint>)],
) -> Result<(), CommandError> {
    if links.is_empty() && unknown.is_empty() {
        report("no connection is allowed, or no workload is known");
        return Ok(());
    }
    let namespaces = count_by_namespace(all.iter().map(|(workload, _)| workload));
    let mut table = Table::new(&["FROM", "TO", "PORTS"]);
    let mut is_shortened = false;
    for (link, mark) in links.iter().zip(repeat("")).chain(unknown.iter().zip(repeat(UNKNOWN))) {
        let groups =
            [&link.sources, &link.destinations].map(|group| group_text(group, &namespaces));
        is_shortened |= groups.iter().any(|text| text.contains(",+"));
        let [sources, destinations] = groups;
        let ports = match &link.sources {
            Group::Outside(source) => output::ports_from(source, &link.allowed),
            Group::Workloads(_) => output::ports_text(&link.allowed),
        };
        table.row(vec![sources, destinations, ports + mark]);
    }
    print(&table.text(true))?;
    if is_shortened {
        report("+N stands for N more; -o json names all, and explain WORKLOAD the peers of one");
    }
    Ok(())
}

/// Prints each pair as JSON, in blocks, since there can be millions.
pub(super) fn print_json(
    links: &[Link],
    unknown: &[GroupLink],
    left_out: &[&str],
) -> Result<(), CommandError> {
    let mut printer = BufferedPrinter::default();
    printer.add("{\n  \"items\": ")?;
    add_list(&mut printer, links.iter().map(LinkJson::new))?;
    printer.add(",\n  \"leftOut\": ")?;
    add_list(&mut printer, left_out.iter())?;
    printer.add(",\n  \"unknown\": ")?;
    add_list(
        &mut printer,
        unknown.iter().flat_map(GroupLink::pairs).map(|link| LinkJson::new(&link)),
    )?;
    printer.add("\n}\n")?;
    printer.finish()
}

fn add_list(
    printer: &mut BufferedPrinter,
    items: impl Iterator<Item = impl Serialize>,
) -> Result<(), CommandError> {
    let mut is_empty = true;
    for item in items {
        printer.add(if std::mem::take(&mut is_empty) { "[" } else { "," })?;
        for line in output::json(&item)?.trim_end().lines() {
            printer.add("\n    ")?;
            printer.add(line)?;
        }
    }
    printer.add(if is_empty { "[]" } else { "\n  ]" })
}

fn count_by_namespace<'a>(all: impl Iterator<Item = &'a Workload>) -> Namespaces<'a> {
    let mut namespaces = Namespaces::new();
    for workload in all {
        *namespaces.entry(&*workload.namespace).or_default() += 1;
    }
    namespaces
}

/// The members of a group: `all workloads`, whole namespaces as `shop/*`, or names.
fn group_text(group: &Group, all: &Namespaces<'_>) -> String {
    let workloads = match group {
        Group::Workloads(workloads) => workloads,
        Group::Outside(endpoint) => return endpoint_text(endpoint),
    };
    if workloads.len() > SHOWN && workloads.len() == all.values().sum::<usize>() {
        return "all workloads".to_owned();
    }
    let own = count_by_namespace(workloads.iter());
    let is_whole = |namespace: &str| own[namespace] > 1 && own.get(namespace) == all.get(namespace);
    let whole = own.keys().filter(|namespace| is_whole(namespace));
    let names = workloads.iter().filter(|workload| !is_whole(&workload.namespace));
    let members: Vec<(String, usize)> = whole
        .map(|namespace| (format!("{namespace}/*"), own[namespace]))
        .chain(names.map(|workload| (qualified_name(workload), 1)))
        .collect();
    // A number instead of a single name would not make it shorter.
    let shown = if members.len() == SHOWN + 1 { members.len() } else { SHOWN };
    let mut text: Vec<String> = members.iter().take(shown).map(|(name, _)| name.clone()).collect();
    let hidden: usize = members.iter().skip(shown).map(|(_, count)| count).sum();
    if hidden > 0 {
        text.push(format!("+{hidden}"));
    }
    text.join(",")
}
