//! `learn` ends with little memory, however many addresses call a workload.

use std::fs::File;
use std::io::{BufWriter, Write as _};
use std::net::Ipv4Addr;
use std::path::Path;

use crate::environment::Environment;

const ADDRESSES: u32 = 1_200_000;

/// A flow of Hubble from `client`, which has `address`, to the Deployment `web`.
fn flow(client: &str, address: Ipv4Addr) -> String {
    format!(
        r#"{{"flow":{{"time":"2026-09-01T10:00:00Z","verdict":"FORWARDED","IP":{{"source":"{address}","destination":"10.244.0.2"}},"l4":{{"TCP":{{"source_port":40000,"destination_port":80,"flags":{{"SYN":true}}}}}},"source":{client},"destination":{},"Type":"L3_L4","event_type":{{"type":4}},"is_reply":false}}}}"#,
        pod("web")
    )
}

fn pod(name: &str) -> String {
    format!(
        r#"{{"namespace":"shop","pod_name":"{name}-0","labels":["k8s:app={name}"],"workloads":[{{"name":"{name}","kind":"Deployment"}}]}}"#
    )
}

#[test]
#[cfg(target_os = "linux")]
#[ignore = "reads 400 MB; run `make test-scale`"]
fn a_million_outside_addresses_fit_into_2_gb() {
    let environment = Environment::new();
    let mut file = BufWriter::new(File::create(environment.path("flows.jsonl")).unwrap());
    for number in 0..ADDRESSES {
        let address = Ipv4Addr::from(0x2000_0000 + number);
        writeln!(file, "{}", flow(r#"{"labels":["reserved:world"]}"#, address)).unwrap();
    }
    writeln!(file, "{}", flow(&pod("late"), Ipv4Addr::new(10, 244, 0, 3))).unwrap();
    file.flush().unwrap();

    let script = r#"ulimit -v 2000000 && exec "$0" learn --input-file flows.jsonl"#;
    let arguments = ["-c", script, env!("CARGO_BIN_EXE_kubectl-netenf")];
    let run = environment
        .run_command(&mut environment.command_with(Path::new("/bin/sh"), &arguments), b"");
    println!("{}", run.stderr);
    assert_eq!(run.code, 0);
    assert!(run.stderr.contains("outside addresses: those of 1100000 reports were left out"));
    assert!(
        run.stdout.contains("name: deployment-late-egress"),
        "an edge after the limit is learned"
    );
    assert!(run.stdout.contains("count: 1100000"), "the further addresses are one uncovered item");
}
