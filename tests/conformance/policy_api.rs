//! Runs the conformance suite of network-policy-api. Its tests share their pods, so they run one
//! at a time.

use std::fs;
use std::path::Path;

use anyhow::Context as _;
use netenf_image::{Image, ImageFile};
use netenf_testkit::binary::peer_program;
use netenf_testkit::cluster::{Cluster, image};

use crate::log;
use crate::results::Results;
use crate::sctp::{self, Sctp};

mod output;

pub(crate) const PEER: &str = "network-policy-api";

/// The image that the tests use.
const IMAGE: &str = "registry.k8s.io/e2e-test-images/agnhost:2.45";

const CRD: &str = "data/policy.networking.k8s.io_clusternetworkpolicies.yaml";

/// Runs all standard and experimental tests.
pub(crate) fn run(cluster: &Cluster, sctp: Sctp, logs: &Path) -> anyhow::Result<Results> {
    run_with(cluster, sctp, logs, &[])
}

/// Runs the suite with more flags.
pub(crate) fn run_with(
    cluster: &Cluster,
    sctp: Sctp,
    logs: &Path,
    flags: &[&str],
) -> anyhow::Result<Results> {
    let program = peer_program(PEER);
    cluster.apply(&fs::read_to_string(program.with_file_name(CRD))?)?;
    cluster.load(&agnhost(sctp)?)?;
    cluster.admin().kubectl(&["wait", "--for=condition=Established", "crd", "--all"])?;
    let mut command = cluster.command(program);
    command.args(["-test.v", "-test.timeout=1h"]).args(flags);
    if sctp == Sctp::Missing {
        command.args(["-skip-sctp", sctp::SKIP_REASON]);
    }
    let path = logs.join(format!("{PEER}.log"));
    log::record(&mut command, &path)?;
    output::parse(&fs::read_to_string(path)?, sctp)
}

/// The agnhost image with a `/bin/bash` for the suite's pods, and without SCTP servers if they fail.
fn agnhost(sctp: Sctp) -> anyhow::Result<Image> {
    let mut image = image::agnhost()?;
    IMAGE.clone_into(&mut image.name);
    let entrypoint = ImageFile::Program(include_bytes!("policy_api/agnhost.sh").into());
    let program = image.files.insert("agnhost".into(), entrypoint).context("agnhost is missing")?;
    image.files.insert("bin/agnhost".into(), program);
    image
        .files
        .insert("bin/bash".into(), ImageFile::Program("#!/bin/sh\nexec /bin/sh \"$@\"\n".into()));
    if sctp == Sctp::Missing {
        image.files.insert("no-sctp".into(), ImageFile::Data(Vec::new()));
    }
    Ok(image)
}
