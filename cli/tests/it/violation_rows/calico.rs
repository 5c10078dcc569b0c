//! A first day and a release, as Goldmane reported them on a real Calico cluster.

use rstest::rstest;

use super::questions;
use crate::environment::{Environment, Run};

fn with_recordings() -> Option<Environment> {
    let folder = netenf_testkit::shared()?.join("reports/calico-4");
    let environment = Environment::new();
    for (name, content) in environment.files(folder.to_str()?) {
        environment.write(&name, content);
    }
    Some(environment)
}

#[test]
#[ignore = "needs ../shared; `make test-all` runs it"]
fn each_connection_is_asked_once_and_the_release_leaves_no_question() {
    let Some(environment) = with_recordings() else { return };
    let run = |line: &str| -> Run { environment.run(&format!("{line} -n clinic --dir out")) };
    let run_ok = |line: &str| environment.run_ok(&format!("{line} -n clinic --dir out"));
    let protect = "promote namespace/clinic --protect --accept window,new-rules,restart,secrets";
    run_ok("learn --input-file learn.jsonl --cluster-state v1.json");
    run_ok("promote namespace/clinic --scope workload");

    let asked = questions(&run(protect).stderr);
    let connections: Vec<_> = asked.iter().filter_map(|(_, text)| text.split(':').next()).collect();
    assert_eq!(
        connections,
        [
            "clinic/deployment/clinic-api -> network/pvt 636/TCP",
            "clinic/deployment/clinic-worker -> clinic/statefulset/clinic-db 5432/TCP",
            "clinic/deployment/clinic-worker -> external/sms.example.test 443/TCP",
            "world -> clinic/deployment/clinic-web 8000/TCP",
        ]
    );
    let flags = ["--cidr 192.168.50.10/32", "", "--cidr 198.51.100.10/32", ""];
    for ((id, _), flags) in asked.iter().zip(flags) {
        run_ok(&format!("allow {id} {flags}"));
    }
    run_ok(protect);

    run_ok("allow c00a35bad --cidr 198.51.100.20/32 -f next.yaml");
    run_ok("allow c885c0561 --cidr 198.51.100.10/32 -f next.yaml");
    run_ok("allow ca1f2506a cd0571a92 cb9427c55 c0f6c45c1 -f next.yaml");
    run_ok("promote namespace/clinic --protect -f next.yaml");
    run_ok("learn --input-file release.jsonl --cluster-state v2.json");

    assert_eq!(questions(&run_ok("diff namespace/clinic")), []);
    let rows = run_ok("violations --exit-code --no-headers");
    let causes: Vec<_> =
        rows.lines().map(|row| row.split_whitespace().collect::<Vec<_>>()).collect();
    let causes: Vec<_> = causes.iter().map(|cells| (cells[4], cells[8])).collect();
    assert_eq!(causes, [("clinic/service/clinic-db", "no-endpoints"); 2]);
}

#[rstest]
#[ignore = "needs ../shared; `make test-all` runs it"]
fn the_node_port_needs_one_answer_for_both_networks(
    #[values("allow", "allow --cidr 203.0.113.0/24", "ack --reason unwanted")] answer: &str,
) {
    let Some(environment) = with_recordings() else { return };
    let run = |line: &str| -> Run { environment.run(&format!("{line} -n clinic --dir out")) };
    run("learn --input-file learn.jsonl --cluster-state v1.json");
    run("promote namespace/clinic --scope workload");
    let to_web = || {
        let asked = questions(&run("diff namespace/clinic").stdout).into_iter();
        asked.filter(|(_, text)| text.contains("clinic-web 8000")).collect::<Vec<_>>()
    };

    let [(id, _)] = &to_web()[..] else { panic!("{:?}", to_web()) };
    run(&format!("{answer} {id}"));
    assert_eq!(to_web(), []);
}
