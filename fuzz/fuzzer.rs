//! Fuzzes the parser that the variable `NETENF_FUZZ` names.

#![no_main]

use std::sync::LazyLock;

use netenf_fuzz::{Check, find_check, fuzz_target};

static CHECK: LazyLock<Check> = LazyLock::new(|| {
    let name = std::env::var("NETENF_FUZZ").unwrap_or_default();
    find_check(&name).expect("NETENF_FUZZ names a parser in fuzz/seeds.txt")
});

fuzz_target!(|data: &[u8]| CHECK(data));
