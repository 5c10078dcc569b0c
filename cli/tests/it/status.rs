use crate::environment::Environment;
use crate::recording;

#[test]
fn counts_every_observation_once() {
    let environment = Environment::with_proposals();
    insta::assert_snapshot!(environment.run("status --dir policies"), @"
    exit 0
    ----- stdout -----
    NAMESPACE     STATE   UNDECIDED   OPEN-PODS   NEXT
    kube-system   open    0           1           -
    monitoring    open    0           1           monitor
    shop          open    3           3           monitor

    objects     6 proposals, 0 monitor, 0 protect
    window      25h (2026-09-01T08:00:00Z to 2026-09-02T09:21:05Z)
    received    389
    learned     236
    uncovered   15 (seen, but without a rule)
    violations  0
    errors      0
    skipped     138
      replies (130)
      from the pod's own node (7)
      denied by a policy (1)
    lost        0 (reported by the sources, not part of received)
    without a proposal  1
      shop/cronjob/report -> shop/statefulset/db 5432/TCP, 4 times: unknown owner; learn with --subjects all to get a proposal
    ");
    insta::assert_snapshot!(environment.run("status --dir policies -o json"), @r#"
    exit 0
    ----- stdout -----
    {
      "received": 389,
      "learned": 236,
      "skipped": {
        "Denied": 1,
        "NodeLocal": 7,
        "Reply": 130
      },
      "uncovered": 15,
      "violations": 0,
      "errors": 0,
      "lost": 0,
      "namespaces": [
        {
          "name": "kube-system",
          "state": "open",
          "until": null,
          "undecided": 0,
          "openPods": 1,
          "next": null
        },
        {
          "name": "monitoring",
          "state": "open",
          "until": null,
          "undecided": 0,
          "openPods": 1,
          "next": "monitor"
        },
        {
          "name": "shop",
          "state": "open",
          "until": null,
          "undecided": 3,
          "openPods": 3,
          "next": "monitor"
        }
      ],
      "window": {
        "first": "2026-09-01T08:00:00Z",
        "last": "2026-09-02T09:21:05Z",
        "recordedSeconds": 91265
      },
      "nodes": {},
      "unplaced": [
        {
          "subject": {
            "kind": "CronJob",
            "namespace": "shop",
            "name": "report"
          },
          "direction": "Egress",
          "peer": {
            "kind": "StatefulSet",
            "namespace": "shop",
            "name": "db",
            "service": "svc/db"
          },
          "port": 5432,
          "protocol": "TCP",
          "reason": "UnknownOwner",
          "count": 4
        }
      ],
      "cut": {
        "edges": 0,
        "unplaced": 0,
        "nodes": 0
      }
    }
    "#);
}

#[test]
fn a_namespace_with_a_protecting_policy_is_never_shown_as_open_or_monitoring() {
    let environment = Environment::with_proposals();
    let commands = [
        "promote statefulset/db -n shop --protect --accept monitor --deny-uncovered all",
        "promote namespace/shop",
    ];
    for command in commands {
        environment.run_ok(&format!("{command} --dir policies"));
        let status = environment.run("status --dir policies").stdout;
        assert!(status.contains("shop          partly-protected"), "{status}");
    }
}

#[test]
fn check_fails_on_errors_and_without_flows() {
    let environment = Environment::with_proposals();
    assert_eq!(environment.run("status --exit-code --dir policies").code, 0);
    environment.write("bad.jsonl", recording::demo() + "{\"flow\": 7}\n");
    assert_eq!(environment.run("learn --input-file bad.jsonl --dir policies").code, 1);
    assert_eq!(
        environment.run("status --exit-code --dir policies").code,
        1,
        "a line could not be read"
    );
    environment.write("empty/.keep", "");
    insta::assert_snapshot!(environment.run("status --exit-code --dir empty"), @"
    exit 1
    ----- stdout -----
    objects     0 proposals, 0 monitor, 0 protect
    window      none: no flow with a time was learned
    received    0
    learned     0
    uncovered   0 (seen, but without a rule)
    violations  0
    errors      0
    skipped     0
    lost        0 (reported by the sources, not part of received)
    ----- stderr -----
    check failed: nothing was learned
    ");
}

#[test]
fn lists_no_namespace_if_its_objects_cannot_be_read() {
    let environment = Environment::with_proposals();
    environment.write("state.yaml", "items: [");
    let run = environment.run("status --dir policies");
    assert_eq!(run.code, 0, "{run}");
    assert!(run.stdout.starts_with("objects "), "{run}");
    assert!(run.stderr.starts_with("warning: cannot list the namespaces: "), "{run}");
}

#[test]
fn reports_counts_over_the_limits_of_a_folder() {
    let environment = Environment::with_proposals();
    let status: serde_json::Value =
        environment.run_ok("status --dir policies -o json").parse().unwrap();
    let totals = serde_json::json!({"cut": {"edges": 3, "nodes": 1}, "lost": u64::MAX, "skipped": {"Reply": u64::MAX}});
    let mut lines = vec![serde_json::json!({"totals": totals}).to_string()];
    for port in status["unplaced"].as_array().unwrap().len()..22 {
        let mut item = status["unplaced"][0].clone();
        item["port"] = port.into();
        lines.push(serde_json::json!({"unassigned": item}).to_string());
    }
    environment.write("policies/.netenf/learned/other.jsonl", lines.join("\n"));
    let run = environment.run("status --exit-code --dir policies");
    assert_eq!(run.code, 1, "{run}");
    let counts = run.stdout.lines().skip_while(|line| !line.starts_with("skipped"));
    let shown = counts.filter(|line| !line.contains("cronjob"));
    insta::assert_snapshot!(shown.collect::<Vec<_>>().join("\n"), @"
    skipped     18446744073709551615
      replies (18446744073709551615)
      from the pod's own node (7)
      denied by a policy (1)
    lost        18446744073709551615 (reported by the sources, not part of received)
    without a proposal  22
      and 2 more; -o json shows all
    not stored  edges: 3, nodes: 1 (over the limits of a folder)
    ");
}
