//! `make bench-plugin`: the start of the program, and `get` on 5,000 proposals, beside kubectl.

use std::path::Path;
use std::process::Command;
use std::time::Instant;

use netenf_testkit::binary::peer_program;

use crate::many_proposals::create_proposals;
use crate::plane;

const PROPOSALS: usize = 5_000;
const RUNS: usize = 7;

/// Our command, that of kubectl, and the fewest lines that both print.
const COMMANDS: [(&str, &str, usize); 4] = [
    ("--help", "--help", 1),
    ("get -n small", "get wnpp,wnp -n small", 10),
    ("get -n large", "get wnpp,wnp -n large", PROPOSALS),
    ("get -n large -o json", "get wnpp,wnp -n large -o json", PROPOSALS),
];

#[test]
#[ignore = "a benchmark"]
fn figures() {
    let plane = plane();
    create_proposals(plane.admin(), "small", 10);
    create_proposals(plane.admin(), "large", PROPOSALS);
    let plugin = std::env::var("NETENF_BENCH_PLUGIN").expect("run make bench-plugin");
    let kubectl = peer_program("kubectl");
    println!("| command | ms | kubectl's ms |\n|---|---|---|");
    for (ours, theirs, lines) in COMMANDS {
        let measure = |program: &Path, words: &str| {
            let (mut command, started) = (Command::new(program), Instant::now());
            command.env("KUBECONFIG", plane.admin().kubeconfig()).env("HOME", plane.folder());
            let output = command.args(words.split(' ')).output().unwrap();
            let elapsed = started.elapsed().as_millis();
            assert!(String::from_utf8(output.stdout).unwrap().lines().count() > lines, "{words}");
            elapsed
        };
        let runs = (0..RUNS).map(|_| (measure(plugin.as_ref(), ours), measure(&kubectl, theirs)));
        let (own, peer): (Vec<_>, Vec<_>) = runs.unzip();
        let [own, peer] = [own, peer].map(|mut times| *times.select_nth_unstable(RUNS / 2).1);
        println!("| `{ours}` | {own} | {peer} |");
    }
}
