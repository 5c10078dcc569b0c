//! Measures the review in tmux at 200x60, with many proposals and live flows; `make bench-review`.

use std::path::PathBuf;
use std::time::{Duration, Instant};
use std::{env, fs, thread};

use netenf_testkit::binary::workspace_program;
use netenf_testkit::deadline::wait_for;
use netenf_testkit::tmux::Tmux;

use super::switch_tabs;
use crate::agent::account;
use crate::feed::Feed;
use crate::kubectl::{Kubectl, TIMEOUT};
use crate::many_proposals::{PEERS, create_proposals};
use crate::plane;

const FLOWS_PER_SECOND: u32 = 1000;
const PHASE: Duration = Duration::from_secs(10);

/// Each frame hides the cursor once.
const FRAME_MARK: &str = "\u{1b}[?25l";

#[test]
#[ignore = "a benchmark"]
fn figures() {
    let count = env::var("NETENF_BENCH_PROPOSALS").map_or(10_000, |it| it.parse().unwrap());
    let program = env::var_os("NETENF_BENCH_PLUGIN").map(PathBuf::from);
    let tmux = Tmux::start(200, 60).unwrap();
    tmux.install(&program.unwrap_or_else(|| workspace_program("kubectl-netenf")));
    // The agent has a cluster of its own, so that it spends no CPU on the proposals.
    let (cluster, other) = (plane(), plane());
    Kubectl::in_new_namespace(other.admin(), "shop");
    create_proposals(cluster.admin(), "shop", count);
    let feed = Feed::new(other.admin(), "flows");
    let agent = feed.start(&account(&other), "one");
    let (kubeconfig, address) = (cluster.admin().kubeconfig().display(), agent.address("grpc"));
    let line = format!("netenf review --kubeconfig '{kubeconfig}' -n shop --direct {address}");

    println!("{count} proposals of {} rules", PEERS.len());
    println!("without a cache: {}", measure_start(&tmux, &line, count));
    await_cache(&tmux);
    tmux.press("q");
    tmux.await_exit(0);
    println!("with a cache: {}", measure_start(&tmux, &line, count));
    tmux.press_until("4", "No flows");
    println!("tab of flows: {}", measure_frames(&tmux, &feed));
    tmux.press_until("1", "[ proposals ]");
    println!("tab of proposals: {}", measure_frames(&tmux, &feed));
    let latencies = thread::scope(|scope| {
        scope.spawn(|| send_flows(&feed));
        switch_tabs(&tmux, PHASE)
    });
    println!("key to screen: median {:.1?}", latencies[latencies.len() / 2]);
    feed.wait(&agent);
    let screen = tmux.press_until("4", "received");
    let status = fs::read_to_string(format!("/proc/{}/status", tmux.pid())).unwrap();
    for (text, word) in [(&screen, "received"), (&status, "VmRSS"), (&status, "VmHWM")] {
        let line = text.lines().find(|line| line.contains(word)).unwrap();
        println!("{}", line.trim_matches(|it: char| !it.is_alphanumeric()));
    }
}

fn measure_start(tmux: &Tmux, line: &str, count: usize) -> String {
    tmux.run(&format!("read; {line}"));
    let start = Instant::now();
    let frame = tmux.latency("Enter", "[ proposals ]");
    let [rows, live] = [&format!("1 of {count}"), "user: admin"].map(|text| {
        tmux.await_text(text);
        start.elapsed()
    });
    format!("first frame {frame:.0?}, rows {rows:.1?}, current rows {live:.1?}")
}

/// All CPU time of the drawing thread counts, also that for taking in the flows.
fn measure_frames(tmux: &Tmux, feed: &Feed) -> String {
    let (pid, output) = (tmux.pid(), tmux.home().join("output"));
    let cpu_time = || {
        let text = fs::read_to_string(format!("/proc/{pid}/task/{pid}/stat")).unwrap();
        let ticks: u64 =
            text.split(' ').skip(13).take(2).map(|it| it.parse::<u64>().unwrap()).sum();
        Duration::from_millis(1000 * ticks / rustix::param::clock_ticks_per_second())
    };
    tmux.control(&format!("pipe-pane cat>{}", output.display()));
    let (before, start) = (cpu_time(), Instant::now());
    send_flows(feed);
    let (used, time) = (cpu_time().saturating_sub(before), start.elapsed());
    tmux.control("pipe-pane");
    let frames = String::from_utf8_lossy(&fs::read(output).unwrap()).matches(FRAME_MARK).count();
    let each = used / u32::try_from(frames).unwrap();
    format!("{frames} frames in {time:.1?}, {each:.1?} of CPU each")
}

fn send_flows(feed: &Feed) {
    let start = Instant::now();
    let times = (0..).map(|number| Duration::from_secs(number) / FLOWS_PER_SECOND);
    for (number, due) in times.take_while(|due| *due < PHASE).enumerate() {
        thread::sleep(due.saturating_sub(start.elapsed()));
        feed.connect(&format!(
            "shop/web{} > shop/{}:5432",
            number % 7,
            PEERS[number % PEERS.len()]
        ));
    }
}

fn await_cache(tmux: &Tmux) {
    let is_cached = || {
        let mut files = fs::read_dir(tmux.home().join(".cache/netenf")).ok()?.flatten();
        files.find(|file| file.path().extension().is_some())
    };
    wait_for(TIMEOUT, "the list is cached", || Ok(is_cached())).unwrap();
}
