use std::process::Command;

use crate::candidates;
use crate::environment::{Environment, repository};

#[test]
fn prints_a_script_for_each_shell() {
    let environment = Environment::new();
    for shell in ["bash", "zsh", "fish"] {
        let script = environment.run_ok(&format!("completion {shell}"));
        assert!(script.contains("kubectl-netenf") && script.contains("promote"), "{shell}");
    }
    insta::assert_snapshot!(environment.run("completion tcsh"), @"
    exit 2
    ----- stderr -----
    error: invalid value 'tcsh' for '<SHELL>'
      [possible values: bash, elvish, fish, powershell, zsh]

      tip: a similar value exists: 'zsh'

    For more information, try '--help'.
    ");
    insta::assert_snapshot!(environment.run("completion"), @"
    exit 2
    ----- stderr -----
    error: the following required arguments were not provided:
      <SHELL>

    Usage: kubectl netenf completion <SHELL>

    For more information, try '--help'.
    ");
}

/// Runs the program that kubectl finds on PATH and runs to complete a plugin.
fn complete(environment: &Environment, words: &[&str]) -> String {
    let binary = std::path::Path::new(env!("CARGO_BIN_EXE_kubectl-netenf")).parent().unwrap();
    let shim = repository().join("completions");
    let mut command = Command::new("kubectl_complete-netenf");
    command.args(words).current_dir(environment.path(".")).env_clear();
    command.env("PATH", format!("{}:{}:/usr/bin:/bin", shim.display(), binary.display()));
    let run = environment.run_command(&mut command, b"");
    assert_eq!((run.code, run.stderr.as_str()), (0, ""), "{run}");
    run.stdout
}

#[test]
fn completes_for_kubectl() {
    let environment = Environment::with_proposals();
    let candidates_for = |words: &[&str]| complete(&environment, words);
    candidates::assert_candidates(candidates_for);
    insta::assert_snapshot!(candidates_for(&[""]), @"
    audit	Show how exposed each namespace is, and what is wrong with anybody's policies
    map	Draw the workloads, their traffic and what policies allow, as one HTML file
    learn	Learn from traffic and propose policies
    derive	Derive policies from manifests, before there is any traffic
    apply	Apply manifests with their derived policies, policies first
    get	List proposals and policies
    diff	Show what promoting would allow, or what a draft would deny
    review	Decide on connections, and take namespaces to protect mode, in a terminal
    allow	Allow a connection that is blocked, or would be blocked in protect mode
    ignore	Set a proposal aside, so that it is only promoted by name
    relearn	Delete a proposal, so that it is learned again from new traffic
    promote	Give a namespace or a workload policies that monitor, and then protect
    confirm	End the trial of protect mode, and keep the policies in force
    demote	Stop blocking: return policies to monitor mode
    violations	List connections that policies deny, or would deny in protect mode
    ack	Keep a connection blocked on purpose, so that it is no longer reported
    prune	Remove rules that are unused, or whose peer no longer exists
    export	Export policies as Kubernetes objects to apply
    history	Show the changes of proposals and policies
    rollback	Restore an earlier revision of a proposal or policy
    check	Check whether policies allow a connection, and show which rules decide
    explain	Explain which connections policies allow
    flows	Show the flows of a cluster or a recording
    status	Show where each namespace stands, and how many flows were learned, skipped and lost
    install	Install or upgrade the agent in the cluster
    uninstall	Remove the agent from the cluster
    completion	Set up completion for kubectl, or print a script for a shell
    options	List the connection flags that every command takes
    version	Print the version
    help	Print this message or the help of the given subcommand(s)
    :4
    ");
    insta::assert_snapshot!(candidates_for(&["get", "--dir=policies", "-n", "monitoring", ""]), @"
    statefulset/prometheus
    :4
    ");
    insta::assert_snapshot!(candidates_for(&["diff", "-o", ""]), @"
    text
    markdown
    json
    dot
    yaml
    :4
    ");
    insta::assert_snapshot!(candidates_for(&["completion", ""]), @"
    install	Install the script with which kubectl completes the plugin
    bash
    elvish
    fish
    powershell
    zsh
    :4
    ");
    insta::assert_snapshot!(candidates_for(&["allow", "--dir", "policies", "u"]), @"
    u986z0k	deployment-web-ingress
    ugjtth2	statefulset-db-ingress
    ujr958z	deployment-web-egress
    uv1v9c5	deployment-web-egress
    :4
    ");
    environment.run_ok("promote --all --dir policies");
    environment.run_ok("learn --input-file later.jsonl --cluster-state state.yaml --dir policies");
    let ack =
        |undo: &[&str]| candidates_for(&[&["ack", "--dir", "policies"], undo, &[""]].concat());
    insta::assert_snapshot!(ack(&[]), @"
    vf760ecfd	deployment-web-egress
    :4
    ");
    insta::assert_snapshot!(ack(&["--undo"]), @":4");
    environment.run_ok("ack --all --yes --reason known --dir policies");
    insta::assert_snapshot!(ack(&[]), @":4");
    insta::assert_snapshot!(ack(&["--undo"]), @"
    vf760ecfd	deployment-web-egress
    :4
    ");
    insta::assert_snapshot!(candidates_for(&["version", ""]), @":4");
    insta::assert_snapshot!(candidates_for(&["demote", "--dry-run", ""]), @":4");
}

#[test]
fn prints_the_versions_of_program_and_api_and_the_commit() {
    let environment = Environment::new();
    let (version, api) = (env!("CARGO_PKG_VERSION"), "networkenforcer.kubewarden.io/v1alpha1");
    let commit = option_env!("NETENF_COMMIT");
    let origin = commit.map_or_default(|commit| format!(" commit {commit}"));
    assert_eq!(
        environment.run_ok("version"),
        format!("kubectl-netenf {version} ({api}){origin}\n")
    );
    assert_eq!(
        environment.run_ok("version -o json").parse::<serde_json::Value>().unwrap(),
        serde_json::json!({"version": version, "commit": commit, "apiVersion": api})
    );
}
