//! The start of the program, and `get` on many proposals, beside kubectl: the section `plugin` of
//! `xtask bench`.

use std::path::Path;
use std::process::Command;
use std::time::Instant;

use netenf_testkit::benchmark::{self, at_most, grouped, median, scaled, table, targets};
use netenf_testkit::binary::{peer_program, workspace_program};

use crate::many_proposals::create_proposals;
use crate::plane;

const PROPOSALS: usize = 5_000;
const RUNS: usize = 5;

#[test]
#[ignore = "a benchmark"]
fn figures() {
    let (plane, count) = (plane(), scaled(PROPOSALS));
    create_proposals(plane.admin(), "small", 10);
    create_proposals(plane.admin(), "large", count);
    let milliseconds = |program: &Path, words: &str, fewest_lines: usize| {
        let (mut command, started) = (Command::new(program), Instant::now());
        command.env("KUBECONFIG", plane.admin().kubeconfig()).env("HOME", plane.folder());
        let output = command.args(words.split(' ')).output().unwrap();
        let elapsed = started.elapsed().as_secs_f64() * 1e3;
        let lines = String::from_utf8(output.stdout).unwrap().lines().count();
        assert!(lines > fewest_lines, "{words}");
        elapsed
    };
    let (plugin, kubectl) = (workspace_program("kubectl-netenf"), peer_program("kubectl"));
    let compare = |ours: &str, theirs: &str, lines: usize| {
        let run = |_| (milliseconds(&plugin, ours, lines), milliseconds(&kubectl, theirs, lines));
        let (own, peer): (Vec<_>, Vec<_>) = (0..benchmark::runs(RUNS)).map(run).unzip();
        [median(own), median(peer)]
    };
    let help = compare("--help", "--help", 1);
    let small = compare("get -n small", "get wnpp,wnp -n small", 10);
    let large = compare("get -n large", "get wnpp,wnp -n large", count);
    let json = compare("get -n large -o json", "get wnpp,wnp -n large -o json", count);

    let row =
        |command: &str, times: [f64; 2]| format!("{command} | {}", times.map(grouped).join(" | "));
    let large_name = format!("`get`, {} proposals", grouped(count));
    let rows = [
        row("`--help`", help),
        row("`get`, 10 proposals", small),
        row(&large_name, large),
        row(&format!("`get -o json`, {} proposals", grouped(count)), json),
    ];
    let targets = targets([
        at_most("`--help`: ms", help[0], 20.0),
        at_most(&format!("{large_name}: time, relative to kubectl's"), large[0] / large[1], 1.0),
    ]);
    benchmark::publish(&(table("command | ms | kubectl's ms", rows) + &targets));
}
