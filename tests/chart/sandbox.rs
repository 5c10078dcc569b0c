//! Runs a test in its own Linux namespaces. There it can use the chart's ports and mount volumes
//! without privileges, it reaches only loopback, and all its processes end with it.

use std::env;
use std::process::Command;

use netenf_testkit::binary::peer_program;

use crate::run;

const IS_INSIDE: &str = "NETENF_TEST_SANDBOX";

/// They are fetched before, since the sandbox has no network.
const PEERS: [&str; 6] = ["control-plane", "etcd", "helm", "hubble", "kubectl", "otelcol"];

/// Starts the current test again in a sandbox, and calls `test` there.
pub(crate) fn sandboxed(test: impl FnOnce()) {
    if env::var_os(IS_INSIDE).is_some() {
        return test();
    }
    if let Err(error) = run(sandbox().arg("true")) {
        return netenf_testkit::skip(&format!("needs user namespaces, unshare and ip: {error}"));
    }
    drop(PEERS.map(peer_program));
    let thread = std::thread::current();
    let arguments = ["--exact", thread.name().unwrap()];
    let output = run(sandbox().arg(env::current_exe().unwrap()).args(arguments));
    // Indented, so that the result is not counted twice.
    let output = output.unwrap_or_else(|error| error.to_string()).replace('\n', "\n  ");
    assert!(output.contains("test result: ok. 1 passed"), "{output}");
}

fn sandbox() -> Command {
    let mut command = Command::new("unshare");
    command.args(["--map-root-user", "--net", "--pid", "--kill-child", "--mount-proc"]);
    command.args(["sh", "-ec", r#"PATH=$PATH:/usr/sbin:/sbin ip link set lo up; "$@""#, "sh"]);
    command.env(IS_INSIDE, "1");
    command
}
