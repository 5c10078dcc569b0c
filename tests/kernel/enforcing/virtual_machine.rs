//! Runs tests in the emulated machine of `make test-vm`. An API server would take minutes to start
//! there, so they share one outside, one test after the other.

use std::env;
use std::process::Command;

use super::cluster::{VM_KUBECONFIG, api_server_address, borrow_plane};

#[test]
#[ignore = "slow; run `make test-vm`"]
fn run() {
    let plane = borrow_plane();
    let mut script = Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../vm/run.sh"));
    script.arg(api_server_address(plane.admin())).arg(env::current_exe().unwrap());
    script.args(env::var("TESTS").unwrap_or_default().split_whitespace());
    assert!(script.env(VM_KUBECONFIG, plane.admin().kubeconfig()).status().unwrap().success());
}
