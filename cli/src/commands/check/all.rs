//! `check --all`: lists connections to try in a cluster, with the verdicts to expect.

use netenf_analysis::query::{Query, QueryAnswer, qualified_name};
use netenf_analysis::test_case::{self, TestCase};
use netenf_learn::Workload;

use super::json::AnswerJson;
use super::{Args, answer_text};
use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::output::{self, Items, Table, print};

pub(super) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    let global = &args.input.with_store(global)?;
    let policies = args.input.read(global)?;
    let (context, reachability) = (policies.query_context(global), policies.reachability());
    let all = context.workloads_with_endpoints();
    let is_selected = |workload: &Workload| global.scope().contains(&workload.namespace);
    let links = reachability.group_links(&policies.index, &all, is_selected);
    let workloads: Vec<&Workload> = all.iter().map(|(workload, _)| workload).collect();
    let mut cases = Vec::new();
    for TestCase { source, destination, port } in test_case::choose(&links, &workloads, is_selected)
    {
        let query =
            Query::parse(&context, &qualified_name(source), &qualified_name(destination), port)?;
        let answer = query.evaluate(&context, &reachability)?;
        cases.push((query, answer));
    }
    print(&match args.output {
        None => table(&cases).text(true),
        Some(_) => {
            let left_out = policies.ignored();
            let items = cases
                .iter()
                .map(|(query, answer)| AnswerJson::new(query, answer, &left_out))
                .collect();
            output::json(&Items { items })?
        }
    })?;
    if cases.is_empty() {
        return Err(CommandError::nothing_checked("no pair of workloads is known")
            .with_hint("give the workloads with --cluster-state; -A selects all namespaces"));
    }
    Ok(policies.fail_if_unreadable(Exit::Done))
}

fn table(cases: &[(Query, QueryAnswer)]) -> Table {
    let mut table = Table::new(&["FROM", "TO", "PORT", "VERDICT"]);
    for (query, answer) in cases {
        let port = format!("{}/{}", query.port, query.protocol.name());
        let (verdict, _) = answer_text(answer);
        table.row(vec![query.from.to_string(), query.to.clone(), port, verdict.to_owned()]);
    }
    table
}
