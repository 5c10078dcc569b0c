//! The state of a folder in Git, and its migration.

use std::path::Path;

use rstest::rstest;

use super::{STAGING, edit, expect, learn, learned};
use crate::compatibility::with_files_of;
use crate::environment::Environment;

const SHOP: &str = "policies/.netenf/learned/shop-staging.jsonl";

/// Returns the exit code.
fn git(environment: &Environment, words: &str) -> i32 {
    let words: Vec<_> = "-c user.name=a -c user.email=a@example.com -C policies"
        .split(' ')
        .chain(words.split(' '))
        .collect();
    let mut command = environment.command_with(Path::new("git"), &words);
    environment.run_command(command.env("PATH", std::env::var_os("PATH").unwrap()), b"").code
}

/// Learns the calls of these clients on a port of the branch's own.
fn learn_branch(environment: &Environment, port: u16, (clients, flags): (&str, &str)) {
    let rows: Vec<_> = clients
        .split(' ')
        .map(|client| {
            format!("2026-10-0{}T08:00:00Z,10.244.{client},192.0.2.1,{port},TCP", port - 440)
        })
        .collect();
    environment
        .write("calls.csv", format!("time,client,server,port,protocol\n{}\n", rows.join("\n")));
    learn(environment, &format!("calls.csv {flags}"));
}

#[rstest]
#[case::own_recordings([("1.10", ""), ("2.16", "")], 0)]
#[case::whole_cluster([("1.10 2.16", "-n shop-staging"), ("1.10 2.16", "-n pay-staging")], 0)]
#[case::one_namespace([("1.10", ""), ("2.15", "")], 1)]
#[ignore = "needs git; `make test-all` runs it"]
fn branches_merge_without_a_loss(#[case] branches: [(&str, &str); 2], #[case] code: i32) {
    let (environment, in_turn) = (&learned(), &learned());
    let run =
        |commands: &[&str]| assert!(commands.iter().all(|words| git(environment, words) == 0));
    run(&["init -b main", "add -A", "commit -m base"]);
    for (branch, port) in branches.into_iter().zip(443..) {
        run(&[&format!("checkout -b port{port} main")]);
        learn_branch(environment, port, branch);
        learn_branch(in_turn, port, branch);
        run(&["add -A", "commit -m learn"]);
    }
    assert_eq!(git(environment, "merge port443 -m merge"), code);
    if code == 0 {
        return assert_eq!(
            environment.files("policies/.netenf/learned"),
            in_turn.files("policies/.netenf/learned")
        );
    }
    let text = environment.read(SHOP);
    expect(
        environment,
        &format!("learn --input-file staging.jsonl {STAGING}"),
        3,
        "shop-staging.jsonl:1: a conflict",
    );
    assert_eq!(environment.read(SHOP), text);
    environment.write(
        SHOP,
        text.split_inclusive('\n').filter(|line| line.starts_with('{')).collect::<String>(),
    );
    learn(environment, "staging.jsonl");
    let edges = |own: &Environment| own.read(SHOP).matches("{\"edge\"").count();
    assert_eq!(edges(environment), edges(in_turn));
}

#[test]
fn line_endings_and_empty_lines_do_not_count() {
    let environment = &learned();
    let status = environment.run_ok("status --dir policies");
    edit(environment, SHOP, "\n", "\r\n\r\n");
    edit(environment, SHOP, "{\"totals", "\u{feff}{\"totals");
    assert_eq!(environment.run_ok("status --dir policies"), status);
    edit(environment, SHOP, "{\"active", "{\"other");
    expect(environment, "status --dir policies", 3, "shop-staging.jsonl:3");
}

#[rstest]
fn a_released_state_migrates_whole(#[values("8909e62", "42a0bf9a", "02cbc483")] release: &str) {
    let environment = &with_files_of(release);
    let views = || {
        ["status -o json", "map -o json --cluster-state state.yaml"]
            .map(|verb| environment.run_ok(&format!("{verb} --dir policies")))
    };
    let before = views();
    // An interrupted migration leaves such a part.
    environment.write("policies/.netenf/learned/left.jsonl", r#"{"totals":{"received":7}}"#);
    assert_eq!(views(), before);
    for verb in ["promote", "demote --to proposal"] {
        environment.run_ok(&format!("{verb} statefulset/prometheus -n monitoring --dir policies"));
    }
    assert!(environment.read("policies/.netenf/learned.json").contains("\"version\": 2"));
    assert_eq!(views(), before);
}
