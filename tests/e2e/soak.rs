//! Memory, queues and API writes of the agent stay flat while pods, policies and Relay come and go.

mod curves;
mod enforcing;

use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use netenf_testkit::benchmark;

use crate::namespace::{Namespace, POLICY, pod};
use crate::release::{Agent, Release, await_settled};
use crate::{REPOSITORY, await_equal, kubectl};
use curves::{Curve, Sample};

/// The rounds of the short form: two for each third of the curves.
const MINIMUM_ROUNDS: usize = 6;

#[test]
#[ignore = "must run on an idle machine; make soak runs it"]
fn the_agent_stays_flat_under_churn() {
    let Some(_release) = Release::exclusive() else { return };
    let steady = steady_traffic();
    let table = soak(("observing", &curves::OF_CONTROLLER), std::convert::identity, |number| {
        let shop = monitor(number, &steady);
        if number % 2 == 1 {
            kubectl("-n=kube-system delete pod -l=k8s-app=hubble-relay --wait=false");
        }
        protect(&shop);
    });
    benchmark::publish(&table);
}

/// A namespace in which `web` connects to `db` all the time.
fn steady_traffic() -> Namespace {
    let steady = Namespace::create("steady");
    steady.add_server("Deployment", "db", "node-1");
    steady.add(
        "Deployment",
        "web",
        pod("node-2", "while sleep 0.02; do nc -w 1 db 8080 -e true; done"),
    );
    steady.await_workloads();
    steady
}

/// Repeats `round`, checks that the curves are flat and nothing is lost, and returns their table.
/// `complete` adds to what is measured of the controller.
fn soak(
    (name, curves): (&str, &[Curve]),
    complete: impl Fn(Sample) -> Sample,
    round: impl Fn(usize),
) -> String {
    let minutes = std::env::var("NETENF_SOAK_MINUTES")
        .map_or(0, |minutes| minutes.parse().expect("MINUTES is a number"));
    let folder = Path::new(REPOSITORY).join("target/soak");
    fs::create_dir_all(&folder).unwrap();
    let file = folder.join(format!("{name}-{minutes}-minutes.csv"));
    let processes = || Agent::all().iter().map(Agent::identity).collect::<Vec<_>>();
    let (before, leader, start) = (processes(), Agent::leader(), Instant::now());
    let sample = || {
        let memory = leader.process_status("VmRSS").parse().unwrap();
        complete(Sample::new(start.elapsed(), memory, &leader.metrics().unwrap()))
    };
    let mut samples = vec![sample()];
    while samples.len() <= MINIMUM_ROUNDS || start.elapsed() < Duration::from_mins(minutes) {
        round(samples.len());
        assert_eq!(processes(), before);
        assert_eq!(Agent::leader().name(), leader.name(), "the curves are those of one process");
        samples.push(sample());
        fs::write(&file, curves::to_csv(curves, &samples)).unwrap();
    }

    let table = curves::to_table(curves, &samples);
    assert_eq!(curves::rising(curves, &samples), [""; 0], "{table}");
    assert_eq!(samples.last().unwrap().losses, samples[0].losses);
    await_settled();
    table
}

/// Restarts the steady pods, and takes a new namespace from learning to monitor mode.
fn monitor(number: usize, steady: &Namespace) -> Namespace {
    steady.kubectl("rollout restart deployment");
    Namespace::monitored(&format!("soak-{number}"))
}

/// Takes it past a violation to protect mode.
fn protect(shop: &Namespace) {
    assert!(shop.connects("guest", "db:8081"));
    await_equal(|| shop.violations(), &["guest > db:8081 x1"]);
    shop.acknowledge_all();
    shop.protect(POLICY);
}
