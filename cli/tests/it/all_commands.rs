//! What all commands share: the folder, recordings, exit codes, colours and global flags.

use std::io::Read as _;
use std::os::unix::process::CommandExt as _;
use std::process::Stdio;
use std::time::Duration;

use netenf_store::{DirStore, MissingFolder, Writer};

use crate::environment::Environment;
use crate::recording;

const LEARN: &str = "learn --cluster-state state.yaml --dir policies --input-file";

#[test]
fn fails_without_an_existing_folder() {
    let environment = Environment::with_proposals();
    insta::assert_snapshot!(environment.run("get"), @"
    exit 2
    ----- stderr -----
    error: no cluster is configured
    hint: set KUBECONFIG, or name a policy folder with --dir DIR or NETENF_DIR
    ");
    for verb in [
        "diff",
        "promote --all",
        "demote --all",
        "violations",
        "ack x --reason y",
        "allow x",
        "export",
        "history",
        "status",
    ] {
        assert_eq!(environment.run(verb).code, 2, "{verb}");
    }
    insta::assert_snapshot!(environment.run("get --dir nothere"), @"
    exit 3
    ----- stderr -----
    error: folder nothere not found
    hint: check --dir and NETENF_DIR; `learn --dir` creates a new folder
    ");
    insta::assert_snapshot!(environment.run("get --dir flows.jsonl"), @"
    exit 3
    ----- stderr -----
    error: flows.jsonl is not a folder
    hint: use another path, or move that file away
    ");
    insta::assert_snapshot!(environment.run("promote --all --dir nothere"), @"
    exit 3
    ----- stderr -----
    error: folder nothere not found
    hint: check --dir and NETENF_DIR; `learn --dir` creates a new folder
    ");
}

#[test]
fn reads_the_folder_from_the_environment() {
    let environment = Environment::with_proposals();
    let with = |value: &str, args: &[&str]| {
        let mut command = environment.command(args);
        environment.run_command(command.env("NETENF_DIR", value), b"")
    };
    let expected = environment.run_ok("get --dir policies");
    assert_eq!(with("policies", &["get"]).stdout, expected);
    assert_eq!(with("nothere", &["get", "--dir", "policies"]).stdout, expected, "the flag wins");
    assert_eq!(with("", &["get"]).code, 2, "an empty variable is none");
    let learn = ["learn", "--input-file", "flows.jsonl"];
    assert!(with("", &learn).stdout.starts_with("apiVersion"), "and learn prints");
}

#[test]
fn usage_errors_exit_with_2() {
    let environment = Environment::new();
    insta::assert_snapshot!(environment.run("foo"), @"
    exit 2
    ----- stderr -----
    error: unrecognized subcommand 'foo'

    Usage: kubectl netenf [OPTIONS] <COMMAND>

    For more information, try '--help'.
    ");
    insta::assert_snapshot!(environment.run("get --xyz"), @"
    exit 2
    ----- stderr -----
    error: unexpected argument '--xyz' found

      tip: to pass '--xyz' as a value, use '-- --xyz'

    Usage: kubectl netenf get [OPTIONS] [WORKLOAD]...

    For more information, try '--help'.
    ");
    insta::assert_snapshot!(environment.run("get -o table"), @"
    exit 2
    ----- stderr -----
    error: invalid value 'table' for '--output <FORMAT>'
      [possible values: wide, json, yaml, name, tree, jsonpath=, go-template=, custom-columns=]

    For more information, try '--help'.
    ");
    insta::assert_snapshot!(environment.run("learn"), @"
    exit 2
    ----- stderr -----
    error: learn needs a recording
    hint: give --input-file FILE, or --input-file - to read standard input
    hint: for the traffic of a cluster, set KUBECONFIG
    ");
    let mut command = environment.command(&["foo"]);
    let run = environment.run_command(command.arg0("/usr/local/bin/netenf"), b"");
    assert!(run.stderr.contains("Usage: kubectl netenf") || run.stderr.contains("Usage: netenf"));
}

#[test]
fn an_unusable_recording_changes_nothing() {
    let environment = Environment::with_proposals();
    let before = environment.files("policies");
    let first = recording::demo().lines().next().unwrap().to_owned();
    environment.write("empty.jsonl", "");
    environment.write("binary.jsonl", [0_u8, 159, 146, 150, 10, 0, 1, 2]);
    environment.write("garbage.jsonl", "this is\nno recording\n");
    environment.write("half.jsonl", &first[..200]);
    environment.write("half.jsonl.gz", [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 3, 0xab]);
    insta::assert_snapshot!(environment.run(&format!("{LEARN} nothere.jsonl")), @"
    exit 3
    ----- stderr -----
    error: cannot open the recording nothere.jsonl: No such file or directory (os error 2)
    hint: check the name after --input-file
    ");
    insta::assert_snapshot!(environment.run(&format!("{LEARN} .")), @"
    exit 3
    ----- stderr -----
    error: cannot open the recording .: is a directory
    hint: check the name after --input-file
    ");
    insta::assert_snapshot!(environment.run(&format!("{LEARN} empty.jsonl")), @"
    exit 3
    ----- stderr -----
    error: empty.jsonl holds no flows of Hubble, Goldmane, ztunnel or a known log: it is empty
    hint: give the output of hubble observe -o json, Goldmane's flows as JSON, or a log that --provider lists
    ");
    insta::assert_snapshot!(environment.run(&format!("{LEARN} binary.jsonl")), @"
    exit 3
    ----- stderr -----
    error: binary.jsonl holds no flows of Hubble, Goldmane, ztunnel or a known log: line 1 looks like binary data
    hint: give the output of hubble observe -o json, Goldmane's flows as JSON, or a log that --provider lists
    ");
    insta::assert_snapshot!(environment.run(&format!("{LEARN} garbage.jsonl")), @"
    exit 3
    ----- stderr -----
    error: garbage.jsonl holds no flows of Hubble, Goldmane, ztunnel or a known log: line 1 looks like plain text: this is
    hint: give the output of hubble observe -o json, Goldmane's flows as JSON, or a log that --provider lists
    ");
    insta::assert_snapshot!(environment.run(&format!("{LEARN} half.jsonl")), @"
    exit 3
    ----- stderr -----
    error: half.jsonl holds no flows of Hubble, Goldmane, ztunnel or a known log: line 1 looks like a JSON object: line 1: the JSON text is cut off after 200 bytes (`jq -c .` prints one text per line)
    hint: give the output of hubble observe -o json, Goldmane's flows as JSON, or a log that --provider lists
    ");
    insta::assert_snapshot!(environment.run(&format!("{LEARN} half.jsonl.gz")), @"
    exit 3
    ----- stderr -----
    error: half.jsonl.gz holds no flows of Hubble, Goldmane, ztunnel or a known log: it is empty: line 1: the compressed data is cut off here
    hint: give the output of hubble observe -o json, Goldmane's flows as JSON, or a log that --provider lists
    ");
    insta::assert_snapshot!(environment.run(&format!("{LEARN} state.yaml")), @"
    exit 3
    ----- stderr -----
    error: state.yaml holds no flows of Hubble, Goldmane, ztunnel or a known log: line 1 looks like a Kubernetes object (kind: List)
    hint: give this file with --cluster-state, and flows with --input-file: hubble observe -o json > flows.jsonl
    ");
    insta::assert_snapshot!(environment.run(&format!("{LEARN} flows.jsonl --provider calico")), @"
    exit 3
    ----- stderr -----
    error: flows.jsonl holds no flows of Goldmane: line 1 looks like a record of Hubble
    hint: run without --provider, or give the provider of this recording
    ");
    assert_eq!(environment.files("policies"), before);
}

#[test]
fn counts_invalid_lines_and_fails_on_them_with_strict() {
    let environment = Environment::with_proposals();
    let before = environment.files("policies");
    let demo = recording::demo();
    let lines: Vec<&str> = demo.lines().take(3).collect();
    let bad = format!("{}\n{{\"flow\": 7}}\n{}\nnot JSON\n", lines[0], lines[1]);
    environment.write("bad.jsonl", bad);
    insta::assert_snapshot!(environment.run(&format!("{LEARN} bad.jsonl --strict")), @"
    exit 3
    ----- stderr -----
    error: bad.jsonl:2: flow: invalid type: integer `7`, expected an object at column 10
    hint: fix that line, or run without --strict to skip it
    ");
    assert_eq!(environment.files("policies"), before);
    insta::assert_snapshot!(environment.run("learn --input-file bad.jsonl -n shop deployment/api -o name"), @"
    exit 1
    ----- stdout -----
    workloadnetworkpolicyproposal.networkenforcer.kubewarden.io/deployment-api-ingress
    ----- stderr -----
    not read: bad.jsonl: line 2: flow: invalid type: integer `7`, expected an object at column 10
    3 flows received: 1 learned, 0 uncovered, 1 skipped, 0 violating, 1 error; 0 lost by the source
    skipped: replies (1)
    1 line without flows
    1 proposal, 0 uncovered connections
    error: some flows could not be read, and only the others were learned
    hint: correct the input, and learn it again under the same name
    ");
}

#[test]
fn skips_a_line_that_is_too_long() {
    let environment = Environment::new();
    let first = recording::demo().lines().next().unwrap().to_owned();
    let huge = format!("{{\"flow\":{{\"Summary\":\"{}\"}}}}", "x".repeat(17 << 20));
    environment.write("huge.jsonl", format!("{first}\n{huge}\n{first}\n"));
    insta::assert_snapshot!(environment.run("learn --input-file huge.jsonl -o json"), @r#"
    exit 1
    ----- stdout -----
    {
      "received": 3,
      "learned": 2,
      "skipped": {},
      "uncovered": 0,
      "violations": 0,
      "errors": 1,
      "lost": 0
    }
    ----- stderr -----
    not read: huge.jsonl: line 2: the record is longer than 16777216 bytes
    3 flows received: 2 learned, 0 uncovered, 0 skipped, 0 violating, 1 error; 0 lost by the source
    1 proposal, 0 uncovered connections
    seen, but without a proposal: shop/pods/app=web
    hint: the recording lacks the workload or the labels of some pods; export the cluster's objects:
          kubectl get ns,nodes,pods,rs,deploy,sts,ds,jobs,cronjobs,svc,endpointslices,netpol,ingressclasses,cm,ing,sa,rolebindings,clusterrolebindings,apiservices,mutatingwebhookconfigurations,validatingwebhookconfigurations -A -o yaml > state.yaml
          and learn again with --cluster-state state.yaml
    error: some flows could not be read, and only the others were learned
    hint: correct the input, and learn it again under the same name
    "#);
}

#[test]
fn uses_the_readable_part_of_the_cluster_state() {
    let environment = Environment::new();
    let state = environment.read("state.yaml");
    environment.write("state/a.yaml", "apiVersion: v1\nkind: Pod\nmetadata: {name: [}\n");
    environment.write("state/b.yaml", &state);
    environment.write("state/notes.txt", "no objects");
    let run = environment.run("learn --input-file flows.jsonl --cluster-state state -o name");
    insta::assert_snapshot!(run, @"
    exit 0
    ----- stdout -----
    monitoring/workloadnetworkpolicyproposal.networkenforcer.kubewarden.io/statefulset-prometheus-egress
    shop/workloadnetworkpolicyproposal.networkenforcer.kubewarden.io/deployment-api-egress
    shop/workloadnetworkpolicyproposal.networkenforcer.kubewarden.io/deployment-api-ingress
    shop/workloadnetworkpolicyproposal.networkenforcer.kubewarden.io/deployment-web-egress
    shop/workloadnetworkpolicyproposal.networkenforcer.kubewarden.io/deployment-web-ingress
    shop/workloadnetworkpolicyproposal.networkenforcer.kubewarden.io/statefulset-db-ingress
    ----- stderr -----
    warning: state/a.yaml, line 3: mismatched bracket '[' closed by '}'
    389 flows received: 236 learned, 15 uncovered, 138 skipped, 0 violating, 0 errors; 0 lost by the source
    skipped: replies (130), from the pod's own node (7), denied by a policy (1)
    6 proposals, 3 uncovered connections
    seen, but without a proposal: shop/cronjob/report
    hint: --subjects all also creates proposals for these kinds: CronJob
    ");
    insta::assert_snapshot!(environment.run("learn --input-file flows.jsonl --cluster-state nothere"), @"
    exit 3
    ----- stderr -----
    error: cannot read nothere: No such file or directory (os error 2)
    hint: check the name after --cluster-state
    ");
    environment.write("none.yaml", "hello: world\n");
    insta::assert_snapshot!(environment.run("learn --input-file flows.jsonl --cluster-state none.yaml"), @"
    exit 3
    ----- stderr -----
    error: --cluster-state has no Kubernetes objects: none.yaml, line 1: not a Kubernetes object: it has no kind and was left out
    hint: give the output of kubectl get ns,nodes,pods,rs,deploy,sts,ds,jobs,cronjobs,svc,endpointslices,netpol,ingressclasses,cm,ing,sa,rolebindings,clusterrolebindings,apiservices,mutatingwebhookconfigurations,validatingwebhookconfigurations -A -o yaml
    ");
    let whole = environment.run_ok("learn --input-file flows.jsonl --cluster-state state.yaml");
    let piped = environment
        .run_with_input("learn --input-file flows.jsonl --cluster-state -", state.as_bytes());
    assert_eq!(piped.stdout, whole);
}

#[test]
fn refuses_to_mix_flows_for_different_backends() {
    let environment = Environment::with_proposals();
    let before = environment.files("policies");
    let ztunnel = r#"{"level":"info","time":"2026-09-01T08:00:00.000000Z","scope":"access","message":"connection complete","src.addr":"10.0.0.1:40000","src.workload":"a-1","src.namespace":"shop","src.identity":"spiffe://cluster.local/ns/shop/sa/a","dst.addr":"10.0.0.2:15008","dst.hbone_addr":"10.0.0.2:8080","dst.workload":"b-1","dst.namespace":"shop","dst.identity":"spiffe://cluster.local/ns/shop/sa/b","direction":"inbound","bytes_sent":1,"bytes_recv":1,"duration":"1ms"}"#;
    environment.write("ztunnel.jsonl", format!("{ztunnel}\n"));
    insta::assert_snapshot!(environment.run(&format!("{LEARN} flows.jsonl --input-file ztunnel.jsonl")), @"
    exit 2
    ----- stderr -----
    error: ztunnel.jsonl:1: cannot mix flows for Istio policies with flows for NetworkPolicies
    hint: learn them into separate folders, or add --backend kubernetes
    ");
    insta::assert_snapshot!(environment.run(&format!("{LEARN} ztunnel.jsonl")), @"
    exit 1
    ----- stderr -----
    error: cannot use this recording for istio policies: the folder has 6 objects for kubernetes, such as proposal monitoring/statefulset-prometheus-egress
    hint: use another folder with --dir
    ");
    assert_eq!(environment.files("policies"), before);
}

#[test]
fn reads_several_files_as_one_recording() {
    let environment = Environment::new();
    let both = environment.read("flows.jsonl") + &environment.read("later.jsonl");
    let learn = "learn --cluster-state state.yaml";
    let files =
        environment.run_ok(&format!("{learn} --input-file flows.jsonl --input-file later.jsonl"));
    let turned =
        environment.run_ok(&format!("{learn} --input-file later.jsonl --input-file flows.jsonl"));
    let piped = environment.run_with_input(&format!("{learn} --input-file -"), both.as_bytes());
    assert_eq!(files, piped.stdout);
    assert_eq!(files, turned, "in any order");
}

#[test]
fn a_locked_folder_refuses_a_second_writer() {
    let environment = Environment::with_proposals();
    let before = environment.files("policies/shop");
    let writer = Writer {
        command: "kubectl netenf learn",
        wait: Duration::ZERO,
        missing: MissingFolder::Refuse,
    };
    let held = DirStore::lock(environment.path("policies"), writer).unwrap();
    let mut run = environment.run("promote --all --dir policies");
    run.stderr = run.stderr.replace(&std::process::id().to_string(), "PID");
    insta::assert_snapshot!(run, @"
    exit 3
    ----- stderr -----
    error: policies/.netenf/lock is locked by process PID (kubectl netenf learn)
    hint: wait for that command to end, then run this one again
    ");
    assert_eq!(environment.run(&format!("{LEARN} later.jsonl")).code, 3);
    assert_eq!(environment.run("get --dir policies").code, 0, "readers do not wait");
    assert_eq!(environment.run("promote --all --dry-run --dir policies").code, 0);
    assert_eq!(environment.files("policies/shop"), before);
    drop(held);
    environment.run_ok("promote --all --dir policies");
}

#[test]
fn an_invalid_file_allows_reading_and_prevents_writing() {
    let environment = Environment::with_proposals();
    let broken = "apiVersion: networkenforcer.kubewarden.io/v1alpha1\nkind: WorkloadNetworkPolicy\nmetadata: {name: x\n";
    environment.write("policies/shop/x.yaml", broken);
    let before = environment.files("policies");
    insta::assert_snapshot!(environment.run("get -n monitoring --dir policies"), @"
    exit 3
    ----- stdout -----
    NAME                            STATE    RULES   UNCOVERED   NEW   LAST-SEEN   AGE
    statefulset-prometheus-egress   stable   3       0           0     3h          28h
    ----- stderr -----
    error: policies/shop/x.yaml:3: unclosed bracket '{' at line 3, column 11; correct the file or restore it from Git
    ");
    insta::assert_snapshot!(environment.run("promote --all -n monitoring --dir policies"), @"
    exit 3
    ----- stderr -----
    error: policies/shop/x.yaml:3: unclosed bracket '{' at line 3, column 11; correct the file or restore it from Git
    error: nothing was changed: cannot read 1 file in the folder
    hint: fix or remove the files above, and run the command again
    ");
    let dry = ["promote --all --dry-run", "demote --all --dry-run", "allow u --dry-run"];
    let changes = ["promote --all", "allow u", "rollback deployment-web-egress", "export"];
    for verb in changes.iter().chain(&dry) {
        let run = environment.run(&format!("{verb} --dir policies"));
        assert_eq!((run.code, run.stdout.as_str()), (3, ""), "{verb}: {run}");
    }
    environment.run_ok("learn --input-file flows.jsonl --cluster-state state.yaml --dir sound");
    for verb in ["get", "get -o json", "diff", "diff --base sound", "status"] {
        let run = environment.run(&format!("{verb} --dir policies"));
        let sound = environment.run(&format!("{verb} --dir sound"));
        assert_eq!(
            (run.code, &run.stdout),
            (3, &sound.stdout.replace("--dir sound", "--dir policies")),
            "{verb}: {run}"
        );
    }
    let run = environment.run("diff --base policies --dir sound");
    assert_eq!(run.code, 3, "{run}");
    assert_eq!(environment.run(&format!("{LEARN} later.jsonl")).code, 3);
    assert_eq!(environment.files("policies"), before);
}

#[test]
fn fails_if_the_folder_is_not_writable() {
    use std::os::unix::fs::PermissionsExt as _;
    let environment = Environment::with_proposals();
    let before = environment.files("policies");
    let set_mode = |path: &std::path::Path, mode| {
        std::fs::set_permissions(path, std::fs::Permissions::from_mode(mode)).unwrap();
    };
    set_mode(environment.path(".").parent().unwrap(), 0o755);
    set_mode(&environment.path("policies/.netenf/lock"), 0o444);
    set_mode(&environment.path("policies/shop"), 0o555);
    let is_root = std::fs::metadata("/proc/self").is_ok_and(|process| {
        use std::os::unix::fs::MetadataExt as _;
        process.uid() == 0
    });
    // Another user may have no access to the build folder. A copy that this process wrote could
    // still be open in the child of another test, and then cannot be run.
    let program = environment.path("kubectl-netenf");
    let mut copy = std::process::Command::new("install");
    netenf_testkit::command::run(copy.arg(env!("CARGO_BIN_EXE_kubectl-netenf")).arg(&program))
        .unwrap();
    let run = |args: &[&str]| {
        let mut command = environment.command_with(&program, args);
        if is_root {
            // Run as the user `nobody`, who cannot write to files of root.
            command.uid(65_534);
        }
        environment.run_command(&mut command, b"")
    };
    insta::assert_snapshot!(run(&["promote", "--all", "--dir", "policies"]), @"
    exit 3
    ----- stderr -----
    error: cannot lock policies/.netenf/lock: Permission denied (os error 13)
    hint: make the folder and its files readable and writable, or work on a copy
    ");
    assert_eq!(run(&["get", "--dir", "policies"]).code, 0);
    assert_eq!(run(&["promote", "--all", "--dry-run", "--dir", "policies"]).code, 0);
    assert_eq!(environment.files("policies"), before);
    set_mode(&environment.path("policies/shop"), 0o755);
}

#[test]
fn exits_quietly_when_the_pipe_is_closed() {
    let environment = Environment::new();
    let flows = recording::demo().repeat(20);
    environment.write("many.jsonl", flows);
    let mut command = environment.command(&["flows", "--input-file", "many.jsonl"]);
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let mut first = [0; 16];
    let mut stdout = child.stdout.take().unwrap();
    stdout.read_exact(&mut first).unwrap();
    drop(stdout);
    let mut stderr = String::new();
    child.stderr.take().unwrap().read_to_string(&mut stderr).unwrap();
    assert_eq!((child.wait().unwrap().code(), stderr.as_str()), (Some(0), ""));
}

#[test]
fn colours_only_terminals_unless_asked() {
    let environment = Environment::with_proposals();
    let diff = ["diff", "--dir", "policies"];
    let with = |args: &[&str], name: &str, value: &str| {
        let mut command = environment.command(args);
        environment.run_command(command.env(name, value), b"").stdout
    };
    let plain = environment.run_args(&diff).stdout;
    assert!(!plain.contains('\u{1b}'));
    for (when, name, value) in [
        ("auto", "NO_COLOR", "1"),
        ("never", "TERM", "xterm"),
        ("auto", "TERM", "dumb"),
        ("auto", "TERM", "xterm"),
    ] {
        let args = [&diff[..], &["--color", when]].concat();
        assert_eq!(with(&args, name, value), plain, "{when} {name}={value}");
    }
    let always = with(&[&diff[..], &["--color=always"]].concat(), "TERM", "xterm");
    assert!(always.contains("\u{1b}[32m+ allow"), "{always}");
    let mut stripped = String::new();
    let mut rest = always.as_str();
    while let Some((before, after)) = rest.split_once('\u{1b}') {
        stripped.push_str(before);
        rest = after.split_once('m').unwrap().1;
    }
    assert_eq!(stripped + rest, plain, "colour changes no text");
}

#[test]
fn accepts_global_flags_in_any_position() {
    let environment = Environment::with_proposals();
    let expected = environment.run_ok("get -n shop --dir policies");
    assert_eq!(environment.run_ok("--dir policies -n shop get"), expected);
    assert_eq!(environment.run_ok("-n shop get --dir=policies"), expected);
    assert_eq!(environment.run_ok("get --namespace=shop --dir=policies"), expected);
}

#[test]
fn prints_the_version_with_a_flag() {
    let environment = Environment::new();
    let version = environment.run_ok("version");
    assert_eq!(environment.run_ok("--version"), version);
    assert_eq!(environment.run_ok("-V"), version);
}

#[test]
fn reports_an_unknown_namespace() {
    let environment = Environment::with_proposals();
    environment.run_ok("promote statefulset/db -n shop --dir policies");
    for command in ["diff", "get", "violations", "promote --all"] {
        let run = environment.run(&format!("{command} -n shopp --dir policies"));
        let note =
            "note: the folder has no proposals or policies in namespace shopp; did you mean shop?";
        assert!(run.stderr.contains(note), "{command}: {run}");
        let run = environment.run(&format!("{command} -n shop --dir policies"));
        assert!(!run.stderr.contains("note: the folder has nothing"), "{command}: {run}");
    }
}
