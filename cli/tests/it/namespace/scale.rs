//! The time grows with the number of workloads and of namespaces, and not faster.

use std::path::Path;

use serde_json::json;

use super::Environment;
use super::several::teams;

/// A namespace in which each workload calls the next one, and declares that.
fn chain(count: usize) -> Environment {
    let (environment, mut objects, mut flows) = (Environment::new(), Vec::new(), Vec::new());
    let name = |number: usize| format!("app{}", number % count);
    let endpoint = |number| {
        let name = name(number);
        json!({"namespace": "shop", "pod_name": format!("{name}-0"), "labels": [format!("k8s:app={name}")],
            "workloads": [{"name": name, "kind": "Deployment"}]})
    };
    let address = |number: usize| format!("10.244.0.{}", number % count + 1);
    for number in 0..count {
        let labels = json!({"app": name(number)});
        let metadata = json!({"namespace": "shop", "name": name(number)});
        let env =
            json!([{"name": "NEXT_URL", "value": format!("http://{}:8080", name(number + 1))}]);
        let template = json!({"metadata": {"labels": labels}, "spec": {"containers": [{"name": "main", "env": env}]}});
        objects.push(json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata,
            "spec": {"selector": {"matchLabels": labels}, "template": template}}));
        objects.push(json!({"apiVersion": "v1", "kind": "Service", "metadata": metadata,
            "spec": {"selector": labels, "ports": [{"port": 8080}]}}));
        // Half of them are silent, and need a decision.
        for day in [1, 2].into_iter().filter(|_| number % 2 == 0) {
            flows.push(json!({"flow": {
                "time": format!("2026-09-0{day}T10:00:00Z"), "verdict": "FORWARDED", "node_name": "n1",
                "IP": {"source": address(number), "destination": address(number + 1)},
                "l4": {"TCP": {"source_port": 40_000 + day, "destination_port": 8080, "flags": {"SYN": true}}},
                "source": endpoint(number), "destination": endpoint(number + 1),
                "Type": "L3_L4", "event_type": {"type": 4}, "is_reply": false,
            }}));
        }
    }
    super::learn_from(&environment, &objects, &flows);
    environment
}

/// The CPU seconds for monitoring, the preflight, all decisions and protecting. The last command has
/// to print `result`.
fn seconds(environment: &Environment, selection: &str, result: &str) -> f64 {
    let script = r#"
        run() { "$0" "$@" --dir policies; }
        run promote $1 >&2 || exit
        ids=$(run promote $1 --protect -o json | sed -n 's/.*"id": "\(c[0-9a-f]*\)".*/\1/p')
        run allow $ids >&2 || exit
        run promote $1 --protect --accept window,new-rules,dns >&2 || exit
        times"#;
    let arguments = ["-c", script, env!("CARGO_BIN_EXE_kubectl-netenf"), selection];
    let mut command = environment.command_with(Path::new("/bin/sh"), &arguments);
    let run = environment.run_command(command.env("PATH", "/usr/bin:/bin"), b"");
    assert!(run.code == 0 && run.stderr.contains(result), "{run}");

    // The second line has the user and the system time of the children, as `0m1.5s`.
    let times = run.stdout.lines().last().unwrap().split(' ').map(|time| {
        let (minutes, seconds) = time.trim_end_matches('s').split_once('m').unwrap();
        minutes.parse::<f64>().unwrap() * 60.0 + seconds.parse::<f64>().unwrap()
    });
    times.sum()
}

/// Measures `count` and ten times as many of `what`, three times each.
#[expect(clippy::print_stdout, reason = "`make test-scale` shows the figures")]
fn assert_linear(count: usize, what: &str, seconds: impl Fn(usize) -> f64) {
    let runs = [(); 3].map(|()| (seconds(count), seconds(10 * count)));
    let median = |mut times: [f64; 3]| {
        times.sort_by(f64::total_cmp);
        times[1]
    };
    let (few, many) = (median(runs.map(|run| run.0)), median(runs.map(|run| run.1)));
    println!("{count} {what}: {few:.2} s; {}: {many:.2} s; ratio {:.1}", 10 * count, many / few);
    assert!(many <= 12.0 * few, "{few} s and {many} s");
}

#[test]
#[cfg(unix)]
#[ignore = "measures time, which other tests disturb; run `make test-scale`"]
fn ten_times_the_workloads_cost_at_most_twelve_times_as_much() {
    assert_linear(20, "workloads", |count| {
        let result = format!("{} policies promoted (protect)", 2 * count);
        seconds(&chain(count), "namespace/shop", &result)
    });
}

#[test]
#[cfg(unix)]
#[ignore = "measures time, which other tests disturb; run `make test-scale`"]
fn ten_times_the_namespaces_cost_at_most_twelve_times_as_much() {
    assert_linear(5, "namespaces", |count| {
        let result = "namespace/team0: 8 policies promoted (protect)";
        seconds(&teams(count), "namespaces -l tier=app", result)
    });
}
