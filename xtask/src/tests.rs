use std::process::Command;

use netenf_testkit::command::run;

#[test]
fn generated_files_are_up_to_date() {
    let stale = super::stale().unwrap();
    assert!(stale.is_empty(), "generated files are out of date, run `make generate`: {stale:?}");
}

#[test]
fn a_test_that_cannot_run_counts_once_as_skipped() {
    let log = tempfile::NamedTempFile::new().unwrap();
    let output = "test a ... ignored, needs tmux
SKIPPED b::c: needs root
SKIPPED b::c: needs root
SKIPPED d: needs root
test result: FAILED. 5 passed; 1 failed; 1 ignored; 0 measured; 0 filtered out
";
    std::fs::write(&log, output).unwrap();
    let mut awk = Command::new("awk");
    awk.current_dir(super::root()).args(["-f", "tests/count.awk", "reasons=1"]).arg(log.path());
    assert_eq!(
        run(&mut awk).unwrap(),
        "left out: b::c: needs root\nleft out: d: needs root\n   \
         2 skipped: needs root\n   1 skipped: needs tmux\n3 passed, 1 failed, 3 skipped\n"
    );
}
