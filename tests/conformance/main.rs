//! Runs the upstream conformance suites on local clusters, and writes `docs/conformance.md`.

use std::path::Path;
use std::{fs, thread};

use anyhow::{Context as _, ensure};
use netenf_testkit::binary::peer_program;
use netenf_testkit::cluster::{Cluster, Enforcer, Name, Options};
use rstest::rstest;

use results::{Column, Outcome, Results};
use sctp::Sctp;

mod kubernetes;
mod log;
mod page;
mod policy_api;
mod results;
mod sctp;

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
const LOGS: &str = "target/conformance";
const ENFORCERS: [(&str, Enforcer); 2] =
    [("none", Enforcer::None), ("kube-router", Enforcer::KubeRouter)];

/// Runs a suite on a cluster, and writes its logs to a folder.
type Suite = fn(&Cluster, Sctp, &Path) -> anyhow::Result<Results>;

#[test]
#[ignore = "slow; run `make conformance`"]
fn the_upstream_suites_run_with_each_enforcer() -> anyhow::Result<()> {
    for peer in [kubernetes::PEER, policy_api::PEER] {
        eprintln!("using {}", peer_program(peer).display());
    }
    let runs = thread::scope(|scope| {
        ENFORCERS
            .map(|(name, enforcer)| scope.spawn(move || run_suites(name, enforcer)))
            .map(|thread| thread.join().unwrap())
    });
    let (kubernetes, policy_api): (Vec<_>, Vec<_>) = runs.into_iter().collect::<Result<_, _>>()?;
    let errors = [(kubernetes::PEER, &kubernetes), (policy_api::PEER, &policy_api)]
        .map(|(suite, columns)| results::errors(suite, columns))
        .concat();
    let page = page::render(&kubernetes, &policy_api)?;
    fs::write(Path::new(ROOT).join(LOGS).join("conformance.md"), &page)?;
    ensure!(errors.is_empty(), "the run is incomplete; see {LOGS}\n{}", errors.join("\n"));
    Ok(fs::write(Path::new(ROOT).join("docs/conformance.md"), page)?)
}

#[rstest]
#[case::policy_api(policy_api::PEER, policy_api::run)]
#[case::kubernetes(kubernetes::PEER, kubernetes::run)]
#[ignore = "slow; run `make conformance-enforcer`"]
fn our_enforcer_passes(#[case] suite: &str, #[case] run: Suite) -> anyhow::Result<()> {
    let logs = Path::new(ROOT).join(LOGS).join("netenf").join(suite);
    fs::create_dir_all(&logs)?;
    eprintln!("using {}", peer_program(suite).display());
    let options = Options { enforcer: Enforcer::Netenf, ..Options::default() };
    let results = run(&Cluster::start(&Name::unique(), options)?, Sctp::detect(), &logs)?;
    eprintln!("netenf: {suite}: {}", results::total(&results));
    let failed: Vec<_> =
        results.iter().filter(|(_, outcome)| **outcome >= Outcome::Failed).collect();
    ensure!(failed.is_empty(), "see {}: {failed:#?}", logs.display());
    ensure!(results.values().any(|outcome| *outcome == Outcome::Passed), "no test ran");
    Ok(())
}

/// Runs both suites on a new cluster, one at a time because the second has cluster-wide policies.
#[expect(clippy::print_stderr, reason = "a long run reports its progress")]
fn run_suites(name: &'static str, enforcer: Enforcer) -> anyhow::Result<(Column, Column)> {
    let logs = Path::new(ROOT).join(LOGS).join(name);
    if logs.exists() {
        fs::remove_dir_all(&logs)?;
    }
    fs::create_dir_all(&logs)?;
    let cluster = Cluster::start(&Name::unique(), Options { enforcer, ..Options::default() })?;
    let column = |suite: &str, run: Suite| {
        eprintln!("{name}: running {suite}; the logs are in {LOGS}/{name}");
        let results = run(&cluster, Sctp::detect(), &logs);
        log::copy_cluster_logs(&cluster, &logs)?;
        cluster.check()?;
        let results = results.with_context(|| format!("cannot run {suite}; see {LOGS}/{name}"))?;
        eprintln!("{name}: {suite}: {}", results::total(&results));
        anyhow::Ok(Column { enforcer: name, results })
    };
    Ok((column(kubernetes::PEER, kubernetes::run)?, column(policy_api::PEER, policy_api::run)?))
}
