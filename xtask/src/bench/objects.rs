//! The section `objects`: reads the objects of large clusters with `check`, `explain` and a draft.

use netenf_testkit::benchmark::{at_most, grouped, scaled, table, targets};

use super::Setup;
use super::measure::{self, COLUMNS};

const CHECK: &str =
    "check --from team-0/deployment/service-0 --to team-0/deployment/service-1:8080";

const COMMANDS: [&str; 3] = [CHECK, "explain", "diff --draft draft.yaml --fail-on breaks"];
const PODS: usize = 8_000;
const RUNS: usize = 3;

/// Lets one workload reach all pods.
const DRAFT: &str = "apiVersion: policy.networking.k8s.io/v1alpha2
kind: ClusterNetworkPolicy
metadata: {name: all}
spec:
  tier: Admin
  priority: 1
  subject: {namespaces: {}}
  ingress:
  - action: Accept
    from: [{pods: {namespaceSelector: {}, podSelector: {matchLabels: {app: service-0}}}}]
";

pub(super) fn run(setup: &Setup) -> anyhow::Result<String> {
    std::fs::write(setup.work.join("draft.yaml"), DRAFT)?;
    let generator = setup.programs.join("generate-objects");
    let verb = |words: &'static str| words.split(' ').next().unwrap_or_default();
    let (mut names, mut commands) = (Vec::new(), Vec::new());
    for (factor, format, measured) in
        [(1, "yaml", &COMMANDS[..]), (10, "yaml", &COMMANDS), (1, "json", &[CHECK])]
    {
        let (pods, file) = (factor * scaled(PODS), format!("{factor}.{format}"));
        let size =
            setup.write_file(&file, setup.command(&generator, &format!("{pods} {format}")))?;
        for words in measured {
            commands.push(setup.plugin(&format!("{words} --cluster-state {file}")));
            names.push(format!(
                "`{}` | {} | {} | {}",
                verb(words),
                grouped(pods),
                format.to_uppercase(),
                grouped(size)
            ));
        }
    }
    let runs = measure::in_turn(RUNS, &commands)?;
    let rows = names.iter().zip(&runs).map(|(name, run)| format!("{name} | {}", run.cells()));
    let growth = COMMANDS.into_iter().zip(runs.iter().zip(&runs[COMMANDS.len()..])).map(
        |(words, (small, large))| {
            at_most(
                &format!("`{}` of ten times the pods: CPU time, relative", verb(words)),
                large.cpu / small.cpu,
                15.0,
            )
        },
    );
    Ok(table(&format!("command | pods | format | MB | {COLUMNS}"), rows) + &targets(growth))
}
