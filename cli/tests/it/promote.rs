use serde_json::Value;

use crate::environment::Environment;
use crate::recording::{self, Pod, connection, denied_connection};

const PROTECT: &str = "promote deployment/web -n shop --direction egress --protect --accept monitor,unseen --all-checks --dir policies";

#[test]
fn monitors_by_default() {
    let environment = Environment::with_proposals();
    insta::assert_snapshot!(environment.run("promote deployment/web -n shop --dir policies"), @"
    exit 0
    ----- stdout -----
    policy shop/deployment-web-egress promoted (monitor)
    policy shop/deployment-web-ingress promoted (monitor)
    ----- stderr -----
    undo with kubectl netenf demote --to proposal deployment-web-egress deployment-web-ingress -n shop --dir policies
    so far 3 connections would be blocked; the next command asks about each
    next: run kubectl netenf promote deployment/web --protect -n shop --dir policies
    ");
    insta::assert_snapshot!(environment.run("get deployment/web -n shop --dir policies"), @"
    exit 0
    ----- stdout -----
    NAME                     STATE     RULES   UNCOVERED   NEW   LAST-SEEN   AGE
    deployment-web-egress    monitor   3       2           0     3h          28h
    deployment-web-ingress   monitor   0       1           0     8h          28h
    ");
    assert!(!environment.path("policies/shop/deployment-web-egress.proposal.yaml").exists());
}

#[test]
fn reports_policies_that_are_already_in_the_mode() {
    let environment = Environment::with_proposals();
    environment.run_ok("promote statefulset/db -n shop --dir policies");
    let before = environment.files("policies/shop");
    insta::assert_snapshot!(environment.run("promote statefulset/db -n shop --dir policies"), @"
    exit 0
    ----- stderr -----
    the selected policies exist already
    so far 1 connection would be blocked; the next command asks about each
    next: run kubectl netenf promote statefulset/db --protect -n shop --dir policies
    ");
    assert_eq!(environment.files("policies/shop"), before);
    environment
        .run_ok("promote statefulset/db -n shop --protect --accept monitor,unseen --deny-uncovered all --dir policies");
    insta::assert_snapshot!(environment.run("promote statefulset/db -n shop --protect --accept monitor,unseen --dir policies"), @"
    exit 0
    ----- stdout -----
    these stay open in at least one direction: shop/deployment/api, shop/deployment/cache, shop/deployment/web, shop/statefulset/db
    hint: to give each its policies, run kubectl netenf promote namespace/shop --scope workload --dir policies
    ----- stderr -----
    the selected policies are in protect mode already
    ");
    insta::assert_snapshot!(environment.run("promote statefulset/db -n shop --monitor --dir policies"), @"
    exit 0
    ----- stderr -----
    the selected policies exist already
    ");
    insta::assert_snapshot!(environment.run("promote statefulset/db -n shop --protect --accept monitor,unseen --dir policies -o json"), @r#"
    exit 0
    ----- stdout -----
    {
      "items": [
        {
          "namespace": "shop",
          "name": "statefulset-db-ingress",
          "mode": "protect",
          "preflight": [
            {
              "item": "uncovered",
              "result": "accepted",
              "message": "uncovered: 0, kept blocked: 1 (cc51c3553)",
              "hint": null,
              "details": [
                "web 9999/TCP never answered [cc51c3553]"
              ]
            },
            {
              "item": "traffic",
              "result": "pass",
              "message": "recorded connections that would be denied: 0",
              "hint": null,
              "details": []
            }
          ]
        }
      ],
      "connections": [],
      "summary": [
        "these stay open in at least one direction: shop/deployment/api, shop/deployment/cache, shop/deployment/web, shop/statefulset/db\nhint: to give each its policies, run kubectl netenf promote namespace/shop --scope workload --dir policies"
      ],
      "namespaces": [
        {
          "name": "shop",
          "ready": true,
          "result": "nothing to change"
        }
      ]
    }
    ----- stderr -----
    the selected policies are in protect mode already
    "#);
}

#[test]
fn protects_only_if_every_check_passes_or_is_accepted() {
    let environment = Environment::with_proposals();
    let before = environment.files("policies/shop");
    insta::assert_snapshot!(environment.run(PROTECT), @"
    exit 1
    ----- stderr -----
    PREFLIGHT  deployment-web-egress  window 25h >= 24h                               pass
    PREFLIGHT  deployment-web-egress  0 new rules in the last 1h of recorded traffic  pass
    PREFLIGHT  deployment-web-egress  uncovered: 2 (api.example.com 443/TCP external [c7e1eb683], db 9999/TCP never answered [cc51c3553])  FAIL  (allow them with kubectl netenf allow ID -n shop --dir policies or as kubectl netenf diff -n shop --dir policies shows, or keep them blocked with --deny-uncovered ID,… or all)
    PREFLIGHT  deployment-web-egress  recorded connections that would be denied: 8, all of them listed as uncovered  FAIL  (decide about each with kubectl netenf allow ID -n shop --dir policies or kubectl netenf ack ID --reason TEXT -n shop --dir policies)
      - shop/web -> api.example.com(203.0.113.7) 443/TCP, 3 times
      - shop/web -> api.example.com(203.0.113.8) 443/TCP, 2 times
      - shop/web -> api.example.com(203.0.113.9) 443/TCP, 3 times
    PREFLIGHT  deployment-web-egress  enforcer: unknown, because the objects have no network plugin that netenf knows  note
    PREFLIGHT  deployment-web-egress  DNS is allowed                                  pass
    PREFLIGHT  deployment-web-egress  proposals that were never in monitor mode       accepted
    these stay open in at least one direction: shop/deployment/api, shop/deployment/cache, shop/deployment/web, shop/statefulset/db
    hint: to give each its policies, run kubectl netenf promote namespace/shop --scope workload --dir policies
    Connections that would be blocked, and that nobody has decided:
      c7e1eb683  shop/deployment/web -> external/api.example.com 443/TCP: seen 8 times
        allow it by its name: kubectl netenf allow c7e1eb683 -n shop --dir policies
      cc51c3553  shop/deployment/web -> shop/statefulset/db 9999/TCP: tried 1 time, never answered
        allow it: kubectl netenf allow cc51c3553 -n shop --dir policies
      to keep one blocked: kubectl netenf ack ID --reason unwanted -n shop --dir policies
    error: nothing was promoted in namespace shop: 2 undecided connections
    hint: follow the steps above, and repeat the command
    ");
    insta::assert_snapshot!(environment.run(&format!("{PROTECT} --min-window 30h --quiet-period 48h --deny-uncovered all")), @"
    exit 1
    ----- stderr -----
    PREFLIGHT  deployment-web-egress  window 25h < 30h                                      FAIL  (record longer, or accept with --accept window)
    PREFLIGHT  deployment-web-egress  1 new rule in the last 2d of recorded traffic         FAIL  (wait until no new rules appear, or accept with --accept new-rules)
    PREFLIGHT  deployment-web-egress  uncovered: 0, kept blocked: 2 (c7e1eb683, cc51c3553)  decided
      - api.example.com 443/TCP external [c7e1eb683]
      - db 9999/TCP never answered [cc51c3553]
    PREFLIGHT  deployment-web-egress  recorded connections that would be denied: 8, all of them listed as uncovered  accepted
      - shop/web -> api.example.com(203.0.113.7) 443/TCP, 3 times [c7e1eb683]
      - shop/web -> api.example.com(203.0.113.8) 443/TCP, 2 times [c7e1eb683]
      - shop/web -> api.example.com(203.0.113.9) 443/TCP, 3 times [c7e1eb683]
    PREFLIGHT  deployment-web-egress  enforcer: unknown, because the objects have no network plugin that netenf knows  note
    PREFLIGHT  deployment-web-egress  DNS is allowed                                        pass
    PREFLIGHT  deployment-web-egress  proposals that were never in monitor mode             accepted
    error: nothing was promoted in namespace shop: 2 failed checks (new-rules, window)
    hint: follow the steps above, and repeat the command
    ");
    assert_eq!(environment.files("policies/shop"), before, "nothing is changed");
    insta::assert_snapshot!(environment.run(&format!("{PROTECT} --min-window 30h --quiet-period 48h --accept window,new-rules --deny-uncovered all")), @"
    exit 0
    ----- stdout -----
    policy shop/deployment-web-egress promoted (protect)
    these stay open in at least one direction: shop/deployment/api, shop/deployment/cache, shop/deployment/web, shop/statefulset/db
    hint: to give each its policies, run kubectl netenf promote namespace/shop --scope workload --dir policies
    PREFLIGHT  deployment-web-egress  window 25h < 30h                                      accepted
    PREFLIGHT  deployment-web-egress  1 new rule in the last 2d of recorded traffic         accepted
    PREFLIGHT  deployment-web-egress  uncovered: 0, kept blocked: 2 (c7e1eb683, cc51c3553)  decided
      - api.example.com 443/TCP external [c7e1eb683]
      - db 9999/TCP never answered [cc51c3553]
    PREFLIGHT  deployment-web-egress  recorded connections that would be denied: 8, all of them listed as uncovered  accepted
      - shop/web -> api.example.com(203.0.113.7) 443/TCP, 3 times [c7e1eb683]
      - shop/web -> api.example.com(203.0.113.8) 443/TCP, 2 times [c7e1eb683]
      - shop/web -> api.example.com(203.0.113.9) 443/TCP, 3 times [c7e1eb683]
    PREFLIGHT  deployment-web-egress  enforcer: unknown, because the objects have no network plugin that netenf knows  note
    PREFLIGHT  deployment-web-egress  DNS is allowed                                        pass
    PREFLIGHT  deployment-web-egress  proposals that were never in monitor mode             accepted
    ----- stderr -----
    note: enforcer: unknown, because the objects have no network plugin that netenf knows (deployment-web-egress)
    undo with kubectl netenf demote --to proposal deployment-web-egress -n shop --dir policies
    next: run kubectl netenf export namespace/shop --output-dir deploy --dir policies, and apply its files to the cluster
    ");
}

#[test]
fn accepts_uncovered_items_by_id() {
    let environment = Environment::with_proposals();
    let external = environment.uncovered_id("deployment-web-egress", "External");
    let unanswered = environment.uncovered_id("deployment-web-egress", "Unanswered");
    let run = environment.run(&format!("{PROTECT} --deny-uncovered {external}"));
    assert!(
        run.code == 1 && run.stderr.contains("uncovered: 1 (db 9999/TCP never answered"),
        "{run}"
    );
    insta::assert_snapshot!(environment.run(&format!("{PROTECT} --deny-uncovered zzz")), @r#"
    exit 1
    ----- stderr -----
    error: the selected policies have no uncovered connection with the id "zzz"
    hint: kubectl netenf diff -n shop --dir policies shows the ids
    "#);
    let run = environment.run(&format!("{PROTECT} --deny-uncovered {external},{unanswered}"));
    assert_eq!(run.code, 0, "{run}");
}

#[test]
fn keeps_showing_accepted_items() {
    let environment = Environment::with_proposals();
    environment.run_ok(&format!("{PROTECT} --deny-uncovered all"));
    let shown = |line: &str| environment.run(&format!("{line} --dir policies")).stdout;
    let get = "get deployment-web-egress -n shop";
    assert!(shown(get).contains(" kept-blocked(2) "), "{}", shown(get));
    environment
        .run_ok("demote deployment/web --direction egress --to proposal -n shop --dir policies");
    assert!(shown(get).contains(" kept-blocked(2) "), "{}", shown(get));
    let diff = shown("diff deployment-web-egress -n shop");
    let accepted = diff.lines().filter(|line| line.starts_with("  kept-blocked -> "));
    assert_eq!(accepted.count(), 2, "{diff}");
    environment
        .run_ok("learn --input-file flows.jsonl --cluster-state state.yaml --fresh --dir policies");
    assert!(shown(get).contains(" kept-blocked(2) "), "{}", shown(get));
}

#[test]
fn json_has_the_preflight() {
    let environment = Environment::with_proposals();
    insta::assert_snapshot!(environment.run("promote statefulset/prometheus -n monitoring --protect --accept monitor,future-targets --dry-run -o json --dir policies"), @r#"
    exit 0
    ----- stdout -----
    {
      "items": [
        {
          "namespace": "monitoring",
          "name": "statefulset-prometheus-egress",
          "mode": "protect",
          "preflight": [
            {
              "item": "window",
              "result": "pass",
              "message": "window 25h >= 24h",
              "hint": null,
              "details": []
            },
            {
              "item": "quiet",
              "result": "pass",
              "message": "0 new rules in the last 1h of recorded traffic",
              "hint": null,
              "details": []
            },
            {
              "item": "uncovered",
              "result": "pass",
              "message": "uncovered: 0",
              "hint": null,
              "details": []
            },
            {
              "item": "traffic",
              "result": "pass",
              "message": "recorded connections that would be denied: 0",
              "hint": null,
              "details": []
            },
            {
              "item": "enforcer",
              "result": "note",
              "message": "enforcer: unknown, because the objects have no network plugin that netenf knows",
              "hint": null,
              "details": []
            },
            {
              "item": "dns",
              "result": "pass",
              "message": "DNS is allowed",
              "hint": null,
              "details": []
            },
            {
              "item": "monitor",
              "result": "accepted",
              "message": "proposals that were never in monitor mode",
              "hint": "run kubectl netenf promote statefulset-prometheus-egress -n monitoring --dir policies first; or accept with --accept monitor",
              "details": []
            }
          ]
        },
        {
          "namespace": "monitoring",
          "name": "namespace/monitoring",
          "mode": "protect",
          "preflight": [
            {
              "item": "future-targets",
              "result": "accepted",
              "message": "workloads that find their targets by themselves, and would reach only today's: 1",
              "hint": "to allow them every TCP port of every pod, run kubectl netenf promote namespace/monitoring --future-targets --dir policies; or accept with --accept future-targets",
              "details": [
                "monitoring/statefulset/prometheus"
              ]
            }
          ]
        }
      ],
      "connections": [],
      "summary": [
        "these stay open in at least one direction: monitoring/statefulset/prometheus\nhint: to give each its policies, run kubectl netenf promote namespace/monitoring --scope workload --dir policies"
      ],
      "namespaces": [
        {
          "name": "monitoring",
          "ready": true,
          "result": "1 policy promoted (protect) (dry run)"
        }
      ]
    }
    ----- stderr -----
    note: enforcer: unknown, because the objects have no network plugin that netenf knows (statefulset-prometheus-egress)
    "#);
}

#[test]
fn a_dry_run_writes_nothing() {
    let environment = Environment::with_proposals();
    let before = environment.files("policies");
    insta::assert_snapshot!(environment.run("promote statefulset/prometheus -n monitoring --protect --accept monitor,future-targets --all-checks --dry-run --dir policies"), @"
    exit 0
    ----- stdout -----
    policy monitoring/statefulset-prometheus-egress promoted (protect) (dry run)
    these stay open in at least one direction: monitoring/statefulset/prometheus
    hint: to give each its policies, run kubectl netenf promote namespace/monitoring --scope workload --dir policies
    PREFLIGHT  statefulset-prometheus-egress  window 25h >= 24h                               pass
    PREFLIGHT  statefulset-prometheus-egress  0 new rules in the last 1h of recorded traffic  pass
    PREFLIGHT  statefulset-prometheus-egress  uncovered: 0                                    pass
    PREFLIGHT  statefulset-prometheus-egress  recorded connections that would be denied: 0    pass
    PREFLIGHT  statefulset-prometheus-egress  enforcer: unknown, because the objects have no network plugin that netenf knows  note
    PREFLIGHT  statefulset-prometheus-egress  DNS is allowed                                  pass
    PREFLIGHT  statefulset-prometheus-egress  proposals that were never in monitor mode       accepted
    PREFLIGHT  namespace/monitoring           workloads that find their targets by themselves, and would reach only today's: 1  accepted
      - monitoring/statefulset/prometheus
    ----- stderr -----
    note: enforcer: unknown, because the objects have no network plugin that netenf knows (statefulset-prometheus-egress)
    ");
    assert_eq!(environment.files("policies"), before);
}

/// Short recordings of two days do not add up to a day, in any order and also in one file.
#[test]
fn time_without_a_recording_does_not_count() {
    let first = |line: &&str| line.contains("\"time\":\"2026-09-01T08:0");
    let first = recording::demo().lines().filter(first).collect::<Vec<_>>().join("\n") + "\n";
    let second = first.replace("2026-09-01T", "2026-09-02T");
    let recordings =
        [vec![&first, &second], vec![&second, &first], vec![&first, &second, &first], vec![]];
    let outputs = recordings.map(|recordings| {
        let environment = Environment::new();
        let recordings: Vec<String> = match &recordings[..] {
            [] => vec![first.clone() + &second],
            recordings => recordings.iter().map(|one| (*one).clone()).collect(),
        };
        for recording in recordings {
            environment.write("day.jsonl", recording);
            environment
                .run_ok("learn --input-file day.jsonl --cluster-state state.yaml --dir policies");
        }
        let preflight = environment
            .run("promote deployment-web-egress --protect --accept monitor --all-checks --dry-run --dir policies")
            .stderr;
        let status = environment.run_ok("status --dir policies");
        let lines = preflight
            .lines()
            .take(2)
            .chain(status.lines().filter(|line| line.starts_with("window")));
        lines.map(|line| line.to_owned() + "\n").collect::<String>()
    });
    insta::assert_snapshot!(outputs[0], @"
    PREFLIGHT  deployment-web-egress  window 14s < 24h, not counting 23h without any flow          FAIL  (record longer, or accept with --accept window)
    PREFLIGHT  deployment-web-egress  1 new rule in the last 1h of recorded traffic                FAIL  (wait until no new rules appear, or accept with --accept new-rules)
    window      14s (2026-09-01T08:00:00Z to 2026-09-02T08:00:07Z, 23h without any flow)
    ");
    assert!(outputs.iter().all(|one| *one == outputs[0]), "{outputs:#?}");
}

/// The evidence in a copied proposal is about another workload.
#[test]
fn a_copied_proposal_has_no_evidence_of_its_own() {
    let environment = Environment::with_proposals();
    let original = environment.read("policies/shop/deployment-api-egress.proposal.yaml");
    let copies = [
        (
            "staging",
            "deployment-api-egress",
            original.replace("  namespace: shop", "  namespace: staging"),
        ),
        (
            "shop",
            "deployment-new-egress",
            original
                .replace("name: api", "name: new")
                .replace("app: api", "app: new")
                .replace("-api-egress", "-new-egress"),
        ),
    ];
    for (namespace, name, copy) in copies {
        environment.write(&format!("policies/{namespace}/{name}.proposal.yaml"), copy);
        let promote = format!(
            "promote {name} -n {namespace} --protect --accept monitor --all-checks --dry-run --dir policies"
        );
        let run = environment.run(&promote);
        let line = run.stderr.lines().find(|line| line.contains("FAIL")).unwrap_or_default();
        let workload = name.trim_start_matches("deployment-").trim_end_matches("-egress");
        let expected = format!(
            "nothing was recorded for deployment/{workload} in the namespace {namespace}  "
        );
        assert!(run.code == 1 && line.contains(&expected), "{run}");
        assert_eq!(environment.run(&format!("{promote} --accept traffic,source")).code, 0);
    }
    let own =
        "promote deployment-api-egress -n shop --protect --accept monitor --dry-run --dir policies";
    assert_eq!(environment.run(own).code, 0);
}

#[test]
fn one_failed_preflight_prevents_all_changes() {
    let environment = Environment::with_proposals();
    let before = environment.files("policies/shop");
    insta::assert_snapshot!(environment.run("promote deployment/web -n shop --protect --accept monitor --deny-uncovered c439ee66b --dir policies"), @"
    exit 1
    ----- stderr -----
    these stay open in at least one direction: shop/deployment/api, shop/deployment/cache, shop/deployment/web, shop/statefulset/db
    hint: to give each its policies, run kubectl netenf promote namespace/shop --scope workload --dir policies
    Connections that would be blocked, and that nobody has decided:
      c7e1eb683  shop/deployment/web -> external/api.example.com 443/TCP: seen 8 times
        allow it by its name: kubectl netenf allow c7e1eb683 -n shop --dir policies
      cc51c3553  shop/deployment/web -> shop/statefulset/db 9999/TCP: tried 1 time, never answered
        allow it: kubectl netenf allow cc51c3553 -n shop --dir policies
      to keep one blocked: kubectl netenf ack ID --reason unwanted -n shop --dir policies
    error: nothing was promoted in namespace shop: 2 undecided connections
    hint: follow the steps above, and repeat the command
    ");
    assert_eq!(environment.files("policies/shop"), before);
    insta::assert_snapshot!(environment.run("promote deployment/web --direction ingress -n shop --protect --accept monitor --deny-uncovered all --dir policies"), @"
    exit 0
    ----- stdout -----
    policy shop/deployment-web-ingress promoted (protect)
    these stay open in at least one direction: shop/deployment/api, shop/deployment/cache, shop/deployment/web, shop/statefulset/db
    hint: to give each its policies, run kubectl netenf promote namespace/shop --scope workload --dir policies
    ----- stderr -----
    note: enforcer: unknown, because the objects have no network plugin that netenf knows (deployment-web-ingress)
    note: workloads without pods, which get only their declared calls: 1 (deployment-web-ingress)
      - shop/deployment/cache
    undo with kubectl netenf demote --to proposal deployment-web-ingress -n shop --dir policies
    next: run kubectl netenf export namespace/shop --output-dir deploy --dir policies, and apply its files to the cluster
    ");
}

#[test]
fn a_proposal_beside_a_policy_of_its_name_is_refused() {
    let environment = Environment::with_proposals();
    // A policy of the same name exists, so this proposal cannot be promoted.
    let name = "policies/shop/deployment-api-egress";
    let proposal = environment.read(&format!("{name}.proposal.yaml"));
    let policy = proposal.split("status:").next().unwrap().replace("PolicyProposal", "Policy");
    environment.write(&format!("{name}.policy.yaml"), policy);
    insta::assert_snapshot!(environment.run("promote deployment/api -n shop --dir policies"), @"
    exit 1
    ----- stderr -----
    error: cannot promote proposal shop/deployment-api-egress: a policy with this name already exists
    hint: compare both with kubectl netenf diff -n shop --dir policies; demote or delete the policy, or delete the proposal
    ");
}

#[test]
fn all_is_limited_to_the_namespace() {
    let environment = Environment::with_proposals();
    insta::assert_snapshot!(environment.run("promote --all -n monitoring --dir policies"), @"
    exit 0
    ----- stdout -----
    policy monitoring/statefulset-prometheus-egress promoted (monitor)
    ----- stderr -----
    undo with kubectl netenf demote --to proposal statefulset-prometheus-egress -n monitoring --dir policies
    next: run kubectl netenf promote --all --protect -n monitoring --dir policies
    ");
    insta::assert_snapshot!(environment.run("promote --all --dir policies"), @"
    exit 0
    ----- stdout -----
    namespace/monitoring: nothing to change
    policy shop/deployment-api-egress promoted (monitor)
    policy shop/deployment-api-ingress promoted (monitor)
    policy shop/deployment-web-egress promoted (monitor)
    policy shop/deployment-web-ingress promoted (monitor)
    policy shop/statefulset-db-ingress promoted (monitor)
    ----- stderr -----
    undo with kubectl netenf demote --to proposal deployment-api-egress deployment-api-ingress deployment-web-egress deployment-web-ingress statefulset-db-ingress -n shop --dir policies
    so far 3 connections would be blocked; the next command asks about each
    next: run kubectl netenf promote --all --protect --dir policies
    ");
}

#[test]
fn requires_a_workload_or_all() {
    let environment = Environment::with_proposals();
    insta::assert_snapshot!(environment.run("promote --dir policies"), @"
    exit 2
    ----- stderr -----
    error: no workloads are given
    hint: name namespace/NAME or workloads such as deployment/web, or add --all
    ");
    insta::assert_snapshot!(environment.run("promote --all deployment/web --dir policies"), @"
    exit 2
    ----- stderr -----
    error: the argument '--all' cannot be used with '[WORKLOAD]...'

    Usage: kubectl netenf promote --all --dir <DIR> [WORKLOAD]...

    For more information, try '--help'.
    ");
    insta::assert_snapshot!(environment.run("promote deployment/nope --dir policies"), @r#"
    exit 1
    ----- stderr -----
    error: "deployment/nope" not found in the folder
    hint: list all objects with kubectl netenf get -A --dir policies
    "#);
    insta::assert_snapshot!(environment.run("promote deployment/web --accept window --dir policies"), @"
    exit 2
    ----- stderr -----
    error: the following required arguments were not provided:
      <--protect|--resume>

    Usage: kubectl netenf promote --accept <CHECK> --dir <DIR> <--protect|--resume> <WORKLOAD>...

    For more information, try '--help'.
    ");
    insta::assert_snapshot!(environment.run("promote deployment/web --protect --accept uncovered,monitor,unseen --dir policies"), @"
    exit 2
    ----- stderr -----
    error: invalid value 'uncovered' for '--accept <CHECK>'
      [possible values: window, new-rules, traffic, enforcer, dns, ambient, linkerd, selectors, endpoints, sidecar, declared, unseen, stale, open, blocked, unattributed, source, restart, unverified, clients, unread, new-kinds, monitor, future-targets, secrets, unknown, policies, host-network, waypoint]

      tip: a similar value exists: 'unverified'

    For more information, try '--help'.
    ");
    insta::assert_snapshot!(environment.run("promote deployment/web --protect --accept monitor,unseen --min-window 24 --dir policies"), @r#"
    exit 2
    ----- stderr -----
    error: invalid value '24' for '--min-window <TIME>': "24" is not a duration; write for example 90s, 10m, 1h30m or 7d

    For more information, try '--help'.
    "#);
}

const WEB: Pod = ("web-0", "10.244.1.10", "web");
const WORKER: Pod = ("worker-0", "10.244.1.11", "web");
const DB: Pod = ("db-0", "10.244.2.20", "db");
const CACHE: Pod = ("cache-0", "10.244.2.21", "cache");

/// The pods of two workloads with the same labels, web and worker, and their policies in monitor
/// mode. Each workload connects to another server.
fn with_shared_labels() -> Environment {
    Environment::shared((), || {
        let environment = Environment::new();
        let objects = [WEB, WORKER, DB, CACHE].map(|(pod, address, app)| {
        let name = pod.trim_end_matches("-0");
        format!(
            "{{apiVersion: apps/v1, kind: StatefulSet, metadata: {{name: {name}, namespace: shop}}, spec: {{selector: {{matchLabels: {{app: {app}}}}}, \
             template: {{metadata: {{labels: {{app: {app}}}}}}}}}}}\n---\n\
             {{apiVersion: v1, kind: Pod, metadata: {{name: {pod}, namespace: shop, labels: {{app: {app}}}, ownerReferences: \
             [{{apiVersion: apps/v1, kind: StatefulSet, name: {name}, uid: u, controller: true}}]}}, spec: {{containers: []}}, status: {{podIPs: [{{ip: {address}}}]}}}}\n"
        )
    });
        environment.write("shared.yaml", objects.join("---\n"));
        environment
            .write("shared.jsonl", connection(WEB, DB, 5432) + &connection(WORKER, CACHE, 6379));
        environment
            .run_ok("learn --input-file shared.jsonl --cluster-state shared.yaml --dir policies");
        environment.run_ok("promote --all --dir policies");
        environment
    })
}

/// The pods of `web` and `db` got new labels after learning.
#[test]
fn selectors_must_match_the_present_pods() {
    let environment = with_shared_labels();
    let relabelled = environment.read("shared.yaml").replace("app: db", "app: postgres");
    environment.write("shared.yaml", relabelled);
    let promote = "promote --protect --all-checks --accept window,new-rules,dns,monitor statefulset/web -n shop --dir policies --cluster-state shared.yaml --dry-run";
    insta::assert_snapshot!(environment.run(promote), @"
    exit 1
    ----- stderr -----
    PREFLIGHT  statefulset-web-egress  window 0s < 24h                                 accepted
    PREFLIGHT  statefulset-web-egress  1 new rule in the last 1h of recorded traffic   accepted
    PREFLIGHT  statefulset-web-egress  uncovered: 0                                    pass
    PREFLIGHT  statefulset-web-egress  recorded connections that would be denied: 1    FAIL  (decide about each with kubectl netenf allow ID -n shop --dir policies or kubectl netenf ack ID --reason TEXT -n shop --dir policies)
      - shop/worker -> shop/cache 6379/TCP, 1 time
    PREFLIGHT  statefulset-web-egress  enforcer: unknown, because the objects have no network plugin that netenf knows  note
    PREFLIGHT  statefulset-web-egress  it denies connections that policies in monitor mode allow for the same pods  FAIL  (promote statefulset-worker-egress together with it; or accept with --accept selectors)
    PREFLIGHT  statefulset-web-egress  DNS is not allowed, so name lookups would fail  accepted
    PREFLIGHT  statefulset-web-egress  workloads whose pods the selectors miss: 1      FAIL  (correct the selectors, learn again with the current pods, or accept with --accept selectors)
      - the egress rules do not match any pod of shop/statefulset/db
      - the policy also applies to shop/statefulset/worker
    these stay open in at least one direction: shop/statefulset/cache, shop/statefulset/db, shop/statefulset/web, shop/statefulset/worker
    hint: to give each its policies, run kubectl netenf promote namespace/shop --scope workload --dir policies
    Connections that would be blocked, and that nobody has decided:
      c8a48f2fb  shop/statefulset/worker -> shop/statefulset/cache 6379/TCP: seen 1 time
        allow it: kubectl netenf allow c8a48f2fb --cluster-state shared.yaml -n shop --dir policies
      to keep one blocked: kubectl netenf ack ID --reason unwanted --cluster-state shared.yaml -n shop --dir policies
    error: nothing was promoted in namespace shop: 1 undecided connection and 1 failed check (selectors)
    hint: follow the steps above, and repeat the command
    ");
    let run = environment.run(&format!("{promote} statefulset/worker --accept selectors"));
    assert_eq!(run.code, 0, "{run}");
}

const PROTECT_SHARED: &str = "promote --protect --accept window,new-rules,dns,monitor,unseen -n shop --dir policies --cluster-state shared.yaml";

/// A policy in monitor mode allows nothing yet, so it does not hide what another one would deny.
#[test]
fn the_preflight_ignores_what_monitoring_policies_allow() {
    let environment = with_shared_labels();
    let run = environment.run(&format!("{PROTECT_SHARED} statefulset-web-egress"));
    let denied = "shop/statefulset/worker -> shop/statefulset/cache 6379/TCP: seen 1 time";
    assert_eq!(run.code, 1, "{run}");
    assert!(run.stderr.contains(denied), "{run}");
    assert!(run.stderr.contains("promote statefulset-worker-egress together with it"), "{run}");
    // Together they allow the connections of both workloads.
    let both = format!("{PROTECT_SHARED} statefulset-web-egress statefulset-worker-egress");
    assert_eq!(environment.run(&both).code, 0);
    // Without one of them, the other denies what only that one allowed.
    let run = environment.run("demote statefulset-worker-egress -n shop --dir policies");
    let note = "policy shop/statefulset-web-egress still protects, and now denies 1 connection that only the demoted policies allow; demote it too";
    assert_eq!(run.code, 1, "{run}");
    assert!(run.stderr.contains(note), "{run}");
}

/// What the preflight would ask about is a violation if the mode is set directly.
#[test]
fn an_outage_by_a_protecting_policy_is_a_violation() {
    let environment = with_shared_labels();
    let file = "policies/shop/statefulset-web-egress.policy.yaml";
    environment.write(file, environment.read(file).replace("mode: monitor", "mode: protect"));
    environment.write("outage.jsonl", denied_connection(WORKER, CACHE, 6379, &Value::Null));
    insta::assert_snapshot!(environment.run("violations --input-file outage.jsonl --cluster-state shared.yaml -n shop --dir policies"), @"
    exit 0
    ----- stdout -----
    ID          LAST   COUNT   FROM                      TO                       PORT       DIR      MODE      REASON
    c8a48f2fb   28h    1       shop/statefulset/worker   shop/statefulset/cache   6379/TCP   egress   protect   no-rule
    ----- stderr -----
    1 flow received: 0 learned, 0 uncovered, 0 skipped, 1 violating, 0 errors; 0 lost by the source
    listed: 1 violation with 1 connection
    ");
}

#[test]
fn an_undo_names_the_folder_as_one_word_and_may_get_it_again() {
    let environment = Environment::new();
    let run = |words: &str| {
        let words: Vec<&str> = words.split(' ').chain(["--dir", "Jo's policies"]).collect();
        environment.run_args(&words)
    };
    run("learn --input-file flows.jsonl --cluster-state state.yaml");
    let promoted = run("promote deployment-web-egress -n shop");
    assert!(promoted.stderr.contains(r"-n shop --dir 'Jo'\''s policies'"), "{promoted}");
    assert_eq!(run("demote deployment-web-egress -n shop --dir elsewhere").code, 0);
}

#[test]
fn the_undo_of_both_steps_at_once_leads_back_to_a_proposal() {
    let environment = Environment::with_proposals();
    environment.run_ok("promote statefulset/prometheus -n monitoring --dir policies");
    let undo = |line: &str| -> Vec<String> {
        let run = environment.run(line);
        assert_eq!(run.code, 0, "{run}");
        let lines =
            run.stderr.lines().filter_map(|line| line.strip_prefix("undo with kubectl netenf "));
        lines.map(str::to_owned).collect()
    };
    let states = || environment.run_ok("get --dir policies --no-headers");
    let before = states();
    for line in [
        "promote --all --protect --accept monitor,future-targets --deny-uncovered all --dir policies",
        "promote deployment/api -n shop --dir policies",
        "promote deployment/web -n shop --direction ingress --protect --accept monitor,unseen --deny-uncovered all --dir policies",
    ] {
        let commands = undo(line);
        assert_ne!(states(), before, "{line}");
        for command in &commands {
            environment.run_ok(command);
        }
        // A proposal is stable again after the next recording.
        let modes = |text: &str| -> Vec<String> {
            let state = |line: &str| line.split_whitespace().take(3).collect::<Vec<_>>().join(" ");
            text.lines().map(|line| state(line).replace("stable", "learning")).collect()
        };
        assert_eq!(modes(&states()), modes(&before), "{line}: {commands:?}");
    }
}

/// Nothing is written if the API server would refuse the policy.
#[test]
fn refuses_invalid_fields_of_an_edited_proposal() {
    let environment = Environment::with_proposals();
    let file = "policies/shop/deployment-web-egress.proposal.yaml";
    let proposal = environment.read(file);
    environment.write(file, proposal.replacen("port: 8080", "port: 80800", 1));
    let before = environment.files("policies");
    for line in [
        "promote deployment/web --direction egress -n shop --dir policies",
        PROTECT,
        "export --form native deployment/web --direction egress -n shop --assume-protect --dir policies",
        "export deployment/web --direction egress -n shop --assume-protect --as wnp --output-dir deploy --dir policies",
    ] {
        let run = environment.run(line);
        assert_eq!(run.code, 1, "{line}\n{run}");
        let field = "proposal shop/deployment-web-egress: spec.kubernetes.egress[";
        let expected = "].port is 80800, expected a port from 1 to 65535";
        let field = if line.starts_with("export") {
            field.replace("proposal", "policy")
        } else {
            field.to_owned()
        };
        assert!(run.stderr.contains(&field) && run.stderr.contains(expected), "{line}\n{run}");
        assert_eq!(environment.files("policies"), before, "{line}");
        assert!(!environment.path("deploy").exists(), "{line}");
    }
}

/// Policies in Istio's root namespace apply to all namespaces.
#[test]
fn refuses_to_protect_pods_of_other_namespaces() {
    let environment = Environment::new();
    environment.write(
        "policies/gateway.yaml",
        "{apiVersion: networkenforcer.kubewarden.io/v1alpha1, kind: WorkloadNetworkPolicy, metadata: {name: deployment-gateway-ingress, namespace: istio-system}, \
         spec: {backend: istio, targetRef: {kind: Deployment, name: gateway}, istio: {selector: {matchLabels: {app: web}}, rules: [{}]}}}",
    );
    let gateway = "{kind: Deployment, metadata: {name: gateway, namespace: istio-system}, spec: {selector: {matchLabels: {app: web}}, \
         template: {metadata: {labels: {app: web, istio: ingress}}}}}\n";
    environment.write("gateway.yaml", gateway);
    let promote = "promote --all --protect --all-checks --accept window,new-rules,monitor,unseen,source --dir policies";
    for (state, expected) in [
        (
            "",
            "whether it selects pods of other namespaces is not known  FAIL  (policies in Istio's root namespace apply to all namespaces; give the objects of the cluster with --cluster-state)",
        ),
        (
            "--cluster-state gateway.yaml --cluster-state state.yaml",
            "it also selects pods of other namespaces: shop/deployment/web  FAIL  (policies in Istio's root namespace apply to all namespaces; select only its own pods with spec.istio.selector.matchLabels: {app: web, istio: ingress})",
        ),
    ] {
        let run = environment.run(&format!("{promote} {state}"));
        let words = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
        assert_eq!(run.code, 1, "{run}");
        assert!(words(&run.stderr).contains(&words(expected)), "{run}");
    }
    environment.write(
        "other.yaml",
        "{kind: Deployment, metadata: {name: db, namespace: shop}, spec: {selector: {matchLabels: {app: db}}, template: {metadata: {labels: {app: db}}}}}",
    );
    let complete = "--cluster-state gateway.yaml --cluster-state other.yaml";
    let run = environment.run(&format!("{promote} {complete}"));
    assert!(
        run.code == 0 && run.stdout.contains("it selects no pods of other namespaces"),
        "{run}"
    );
}

/// Cilium, and an API server on a node.
const CILIUM: &str = "
{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: cilium, namespace: kube-system}, spec: {selector: {matchLabels: {k8s-app: cilium}}, template: {metadata: {labels: {k8s-app: cilium}}, spec: {hostNetwork: true, containers: []}}}}
---
{apiVersion: v1, kind: Node, metadata: {name: control}, status: {addresses: [{type: InternalIP, address: 192.0.2.1}]}}
---
{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, addressType: IPv4, metadata: {name: kubernetes, namespace: default, labels: {kubernetes.io/service-name: kubernetes}}, ports: [{name: https, port: 6443, protocol: TCP}], endpoints: [{addresses: [192.0.2.1]}]}
";

#[test]
fn the_preflight_knows_the_network_plugin_from_learning() {
    let environment = Environment::new();
    let flows = recording::demo().replace("203.0.113.7", "192.0.2.1");
    let flows = flows.replace("\"destination_port\":443", "\"destination_port\":6443");
    environment.write("api.jsonl", flows.replace("\"source_port\":443", "\"source_port\":6443"));
    environment.write("cilium.yaml", CILIUM);
    environment.run_ok("learn --input-file api.jsonl --cluster-state state.yaml --cluster-state cilium.yaml --dir policies");
    let id = environment.uncovered_id("deployment-web-egress", "ApiServer");
    environment.run_ok(&format!("allow {id} --addresses --dir policies"));
    let promote = "promote deployment/web --direction egress --protect --accept window,new-rules,monitor --deny-uncovered all --dir policies --dry-run -o json";
    let check = |line: &str, name: &str| {
        let run = environment.run(line);
        let plan: Value = serde_json::from_str(&run.stdout).unwrap();
        let checks = plan["items"][0]["preflight"].as_array().unwrap_or_else(|| panic!("{run}"));
        let check = checks.iter().find(|check| check["item"] == name).unwrap();
        (check["result"].clone(), check["message"].clone())
    };
    let with_objects = format!("{promote} --cluster-state state.yaml --cluster-state cilium.yaml");
    assert_eq!(check(promote, "enforcer"), ("pass".into(), "enforcer: Cilium".into()));
    assert_eq!(check(promote, "traffic").0, "fail", "Cilium does not match the API server");
    assert_eq!(check(promote, "traffic"), check(&with_objects, "traffic"));
    environment.run_ok("learn --input-file flows.jsonl --fresh --dir policies");
    assert_eq!(check(promote, "enforcer").0, "pass", "other recordings are of the same cluster");
}

#[test]
fn an_acknowledged_violation_is_accepted() {
    let environment = Environment::with_proposals();
    environment.run_ok("promote --all --dir policies");
    environment.run_ok("learn --input-file later.jsonl --cluster-state state.yaml --dir policies");
    let protect = "promote --all --protect --accept window,new-rules,dns,monitor,future-targets --deny-uncovered all --dir policies --dry-run";
    assert_eq!(environment.run(protect).code, 1);

    let list: Value = environment.run_ok("violations --dir policies -o json").parse().unwrap();
    for item in list["items"].as_array().unwrap() {
        let id = item["id"].as_str().unwrap();
        environment.run_ok(&format!("ack {id} --reason known --dir policies"));
    }
    environment.run_ok(protect);
}
