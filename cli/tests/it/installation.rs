//! The names of the program, `completion install` and the manual pages.

use std::os::unix::fs::symlink;
use std::os::unix::process::CommandExt as _;

use crate::environment::{Environment, Run};
use crate::help;

fn run_as(environment: &Environment, name: &str, line: &str) -> Run {
    let mut command = environment.command(&line.split(' ').collect::<Vec<_>>());
    environment.run_command(command.arg0(name), b"")
}

#[test]
fn help_and_hints_use_the_name_of_the_program() {
    let environment = Environment::with_proposals();
    let lines = help::commands().into_iter().map(|verb| format!("{verb} --help"));
    for line in lines.chain(["-h", "foo", "get --dir policies --state protect"].map(String::from)) {
        let text = |name| run_as(&environment, name, &line).to_string();
        assert!(text("bin/kubectl-netenf").contains(" kubectl netenf "), "{line}");
        let alone = text("bin/netenf");
        assert!(alone.contains(" netenf ") && !alone.contains("kubectl netenf "), "{alone}");
    }
    assert!(
        run_as(&environment, "netenf.exe", "completion zsh")
            .stdout
            .starts_with("#compdef netenf\n")
    );
}

#[test]
fn the_program_completes_under_the_name_of_the_completer() {
    let environment = Environment::with_proposals();
    let complete = |line| run_as(&environment, "kubectl_complete-netenf", line).stdout;
    assert_eq!(complete("--dir policies -n sh"), "shop\n:4\n");
    assert_eq!(complete("get -o jsonp"), "jsonpath=\n:6\n");
    assert!(complete("-n status prom").starts_with("promote\t"));
    assert!(complete("get --cont").starts_with("--context\t"));
    assert!(complete("--help").starts_with("--help\t"));
}

#[test]
fn installs_the_completer_beside_the_plugin() {
    let environment = Environment::new();
    let install = || {
        let mut command = environment.command(&["completion", "install"]);
        environment.run_command(command.env("PATH", environment.path(".")), b"")
    };
    assert!(install().stderr.starts_with("error: kubectl-netenf is not on PATH"));
    symlink(env!("CARGO_BIN_EXE_kubectl-netenf"), environment.path("kubectl-netenf")).unwrap();
    assert_eq!(install().stdout, "$TEMP/work/kubectl_complete-netenf created\n");
    assert_eq!(install().stdout, "$TEMP/work/kubectl_complete-netenf unchanged\n");
}

#[test]
fn install_keeps_foreign_files_and_links() {
    let environment = Environment::new();
    environment.write("bin/kubectl_complete-netenf", "mine");
    symlink("missing", environment.path("kubectl_complete-netenf")).unwrap();
    for folder in ["bin", "."] {
        let run = environment.run(&format!("completion install --bin-dir {folder}"));
        assert!(run.code == 3 && run.stderr.contains("exists and is another file"), "{run}");
    }
    assert_eq!(environment.read("bin/kubectl_complete-netenf"), "mine");
    assert!(!environment.path("missing").exists());
}

#[test]
fn each_verb_has_a_manual_page_with_examples() {
    let environment = Environment::new();
    environment.run_ok("man pages");
    let main = environment.read("pages/kubectl-netenf.1");
    assert!(main.contains(r"\-\-kubeconfig"), "{main}");
    for verb in help::commands() {
        assert!(main.contains(&format!(r"kubectl\-netenf\-{verb}(1)")), "{main}");
        let page = environment.read(&format!("pages/kubectl-netenf-{verb}.1"));
        let (_, examples) = page.split_once(".SH EXAMPLES").unwrap();
        assert!(examples.contains(&format!("\nkubectl netenf {verb}")), "{page}");
    }
}
