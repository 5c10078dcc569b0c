//! Links the debug build at a fixed address. The tests start it thousands of times, and relocating it
//! would take a third of each start.

use std::env;

fn main() {
    println!("cargo::rerun-if-changed=build.rs");

    let is_debug = env::var("PROFILE").is_ok_and(|profile| profile == "debug");
    let has_glibc = env::var("TARGET").is_ok_and(|target| target.ends_with("-linux-gnu"));
    if is_debug && has_glibc {
        println!("cargo::rustc-link-arg-bins=-no-pie");
    }
}
