//! Runs the NetworkPolicy specs of Kubernetes' e2e suite, each in its own process.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::{fs, iter, thread};

use anyhow::Context as _;
use netenf_testkit::binary::peer_program;
use netenf_testkit::cluster::{Cluster, image};

use crate::log;
use crate::results::{Outcome, Results};
use crate::sctp::{self, Sctp};
use report::Spec;

mod report;

pub(crate) const PEER: &str = "netpol-e2e";

/// The image that the specs use.
const IMAGE: &str = "registry.k8s.io/e2e-test-images/agnhost:2.63.0";

/// The number of specs that run at once. Each spec has its own namespaces.
const WORKERS: usize = 4;

struct Runner<'a> {
    cluster: &'a Cluster,
    program: PathBuf,
    sctp: Sctp,
    logs: &'a Path,
}

/// Runs all specs with the label `Feature:NetworkPolicy`.
pub(crate) fn run(cluster: &Cluster, sctp: Sctp, logs: &Path) -> anyhow::Result<Results> {
    let mut image = image::agnhost()?;
    IMAGE.clone_into(&mut image.name);
    cluster.load(&image)?;
    let runner = Runner { cluster, program: peer_program(PEER), sctp, logs };
    let flags = ["--ginkgo.dry-run", r"--ginkgo.focus=\[Feature:NetworkPolicy\]"];
    Ok(runner.run_specs(&runner.run_ginkgo(PEER, &flags)?))
}

// === impl Runner ===

impl Runner<'_> {
    fn run_specs(&self, specs: &[Spec]) -> Results {
        let next = AtomicUsize::new(0);
        let work = || -> Results {
            iter::from_fn(|| specs.get(next.fetch_add(1, Ordering::Relaxed)))
                .map(|spec| (spec.name(), self.run_spec(spec)))
                .collect()
        };
        thread::scope(|scope| {
            let workers = [work; WORKERS].map(|work| scope.spawn(work));
            workers.into_iter().flat_map(|it| it.join().expect("no worker panics")).collect()
        })
    }

    fn run_spec(&self, spec: &Spec) -> Outcome {
        if spec.needs_sctp() && self.sctp == Sctp::Missing {
            return Outcome::Skipped(sctp::SKIP_REASON.to_owned());
        }
        let file = spec.name().replace(|letter: char| !letter.is_alphanumeric(), "-");
        let focus = format!("--ginkgo.focus={}", spec.pattern());
        match self.run_ginkgo(&file, &[&focus, "--ginkgo.v"]).as_deref() {
            Ok([spec]) => spec.outcome(),
            Ok(specs) => Outcome::Error(format!("{} specs ran instead of one", specs.len())),
            Err(error) => Outcome::Error(format!("{error:#}")),
        }
    }

    /// Writes `FILE.log` and `FILE.json`, and returns the specs that ran.
    fn run_ginkgo(&self, file: &str, flags: &[&str]) -> anyhow::Result<Vec<Spec>> {
        let report = self.logs.join(format!("{file}.json"));
        let mut command = self.cluster.command(&self.program);
        command.args(["--provider=skeleton", "--ginkgo.no-color", "--ginkgo.timeout=10m"]);
        command.args(flags).arg("--ginkgo.json-report").arg(&report);
        log::record(&mut command, &report.with_extension("log"))?;
        report::parse(&fs::read_to_string(report).context("Ginkgo wrote no report")?)
    }
}
