use std::fs;

use rstest::rstest;

use crate::find_check;

const REPOSITORY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");

/// The fuzzers cut longer inputs.
const MAX_LENGTH: usize = 65_536;

#[rstest]
fn each_seed_passes_its_check(
    #[values("folder", "logs", "manifests", "objects", "packets", "recording", "selector")]
    name: &str,
) {
    let check = find_check(name).unwrap();
    let line = include_str!("../seeds.txt").lines().find(|line| line.starts_with(name)).unwrap();

    for pattern in line.split(' ').skip(1) {
        let pattern = format!("{}/{pattern}", glob::Pattern::escape(REPOSITORY));
        let files: Vec<_> = glob::glob(&pattern).unwrap().map(Result::unwrap).collect();
        assert!(!files.is_empty(), "no file matches {pattern}");

        for file in files {
            let mut seed = fs::read(&file).unwrap();
            seed.truncate(MAX_LENGTH);
            let result = std::panic::catch_unwind(|| check(&seed));
            assert!(result.is_ok(), "{}", file.display());
        }
    }
}
