//! The alerts and the dashboard, checked by Prometheus' own `promtool`.

use std::process::Command;

use netenf_testkit::binary::peer_program;
use serde_json::{Value, json};

use crate::{helm, items, read, run, text, write};

fn rendered(component: &str) -> Value {
    let objects =
        helm::objects("metrics.prometheusRule.enabled=true metrics.dashboard.enabled=true");
    objects
        .into_iter()
        .find(|object| text(&object["metadata"]["name"]).ends_with(component))
        .unwrap()
}

/// Checks the rules and runs the tests. A test of the agent compares the page with its metrics.
fn check(rules: &Value, tests: &Value) {
    let (folder, page, rules) =
        (tempfile::tempdir().unwrap(), read("docs/reference/metrics.md"), rules.to_string());
    let words = rules.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
    for name in words.filter(|word| word.starts_with("netenf_")) {
        assert!(page.contains(&format!("| `{name}` |")), "{name}");
    }
    write(&folder.path().join("rules"), &rules);
    write(
        &folder.path().join("tests"),
        &json!({"rule_files": ["rules"], "tests": tests}).to_string(),
    );
    for words in [["check", "rules", "rules"], ["test", "rules", "tests"]] {
        run(Command::new(peer_program("promtool")).args(words).current_dir(folder.path())).unwrap();
    }
}

#[test]
fn each_alert_fires_for_its_cause_alone() {
    let series = |name: &str, labels: &str, values: &str| json!({"series": format!("netenf_{name}{{namespace='netenf',{labels}}}"), "values": values});
    let (leader, standby) = (
        series("flows_received", "pod='a'", "0+9x70"),
        series("flows_received", "pod='b'", "0+0x70"),
    );
    let beside = |name, labels| json!([leader, standby, series(name, labels, "1+0x70")]);
    let cases = [
        (beside("policies", "state='protect'"), None),
        (beside("policies", "state='suspended'"), Some("PoliciesSuspended")),
        (beside("policy_problems", "reason='StaleRules'"), Some("PoliciesStale")),
        (beside("policy_problems", "reason='UnexpectedDenials'"), Some("UnexpectedDenials")),
        (beside("violations", "mode='monitor'"), None),
        (beside("violations", "mode='protect'"), Some("ConnectionsBlocked")),
        (json!([standby]), Some("SourceSilent")),
        (json!([]), Some("SourceSilent")),
    ];
    let tests = cases.map(|(input, alert)| {
        let firing = Vec::from_iter(
            alert
                .map(|name| json!({"labels": format!("{{alertname='Netenf{name}'}}"), "value": 1})),
        );
        let query = "count by (alertname) (ALERTS{alertstate='firing'})";
        let expected = json!({"expr": query, "eval_time": "65m", "exp_samples": firing});
        json!({"interval": "1m", "input_series": input, "promql_expr_test": [expected]})
    });
    check(&rendered("-alerts")["spec"], &json!(tests));
}

#[test]
fn the_dashboard_has_valid_queries_of_metrics_that_exist() {
    let dashboard: Value = text(&rendered("-dashboard")["data"]["netenf.json"]).parse().unwrap();
    let queries = items(&dashboard["panels"])
        .flat_map(|panel| items(&panel["targets"]))
        .map(|target| text(&target["expr"]).replace("$__rate_interval", "5m"));
    let rules: Vec<_> = queries
        .zip(0..)
        .map(|(query, number)| json!({"record": format!("panel{number}"), "expr": query}))
        .collect();
    assert_eq!(rules.len(), 9);
    check(&json!({"groups": [{"name": "dashboard", "rules": rules}]}), &json!([]));
}
