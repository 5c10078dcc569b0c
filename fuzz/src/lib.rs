//! The checks that the fuzzers run on each parser. The tests run them on the seeds.

mod folder;
mod logs;
mod manifests;
mod objects;
mod packets;
mod recording;
mod selector;

#[cfg(feature = "fuzzers")]
pub use libfuzzer_sys::fuzz_target;

/// Parses an input, and panics if the parser breaks a promise.
pub type Check = fn(&[u8]);

/// The check for the parser with this name in `seeds.txt`.
pub fn find_check(name: &str) -> Option<Check> {
    Some(match name {
        "folder" => folder::check,
        "logs" => logs::check,
        "manifests" => manifests::check,
        "objects" => objects::check,
        "packets" => packets::check,
        "recording" => recording::check,
        "selector" => selector::check,
        _ => return None,
    })
}

#[cfg(test)]
mod tests;
