//! Builds the program again when the embedded chart gets a new file.

fn main() {
    println!("cargo::rerun-if-changed=../charts/network-enforcer");
}
