//! Memory, queues and API writes of the agent stay flat while pods, policies and Relay come and go.

mod curves;

use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use netenf_testkit::benchmark;

use crate::namespace::{Namespace, POLICY, pod};
use crate::release::{Agent, Release, await_settled};
use crate::{REPOSITORY, await_equal, kubectl};
use curves::Sample;

/// The rounds of the short form: two for each third of the curves.
const MINIMUM_ROUNDS: usize = 6;

#[test]
fn the_agent_stays_flat_under_churn() {
    let Some(_release) = Release::exclusive() else { return };
    let minutes = std::env::var("NETENF_SOAK_MINUTES")
        .map_or(0, |it| it.parse().expect("MINUTES is a number"));
    let steady = Namespace::create("steady");
    steady.add_server("Deployment", "db", "node-1");
    steady.add(
        "Deployment",
        "web",
        pod("node-2", "while sleep 0.02; do nc -w 1 db 8080 -e true; done"),
    );
    steady.await_workloads();

    let (leader, start) = (Agent::leader(), Instant::now());
    let sample = || {
        let memory = leader.process_status("VmRSS").parse().unwrap();
        Sample::new(start.elapsed(), memory, &leader.metrics().unwrap())
    };
    let mut samples = vec![sample()];
    let folder = Path::new(REPOSITORY).join("target/soak");
    fs::create_dir_all(&folder).unwrap();
    let file = folder.join(format!("{minutes}-minutes.csv"));
    while samples.len() <= MINIMUM_ROUNDS || start.elapsed() < Duration::from_mins(minutes) {
        round(samples.len(), &steady);
        samples.push(sample());
        fs::write(&file, curves::to_csv(&samples)).unwrap();
    }

    let table = curves::to_table(&samples);
    assert_eq!(curves::rising(&samples), [""; 0], "{table}");
    assert_eq!(samples.last().unwrap().losses, samples[0].losses);
    let now = Agent::leader();
    assert_eq!((now.name(), now.restarts()), (leader.name(), leader.restarts()));
    await_settled();
    benchmark::publish(&table);
}

/// Takes a new namespace from learning to protect mode, and deletes it.
fn round(number: usize, steady: &Namespace) {
    steady.kubectl("rollout restart deployment");
    let shop = Namespace::monitored(&format!("soak-{number}"));
    if number % 2 == 1 {
        kubectl("-n=kube-system delete pod -l=k8s-app=hubble-relay --wait=false");
    }
    assert!(shop.connects("guest", "db:8081"));
    await_equal(|| shop.violations(), &["guest > db:8081 x1"]);
    shop.acknowledge_all();
    shop.protect(POLICY);
}
