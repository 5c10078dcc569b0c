use std::collections::BTreeMap;

use netenf_learn::Timestamp;
use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed};

use super::*;
use crate::conntrack::entry::TCP;
use crate::conntrack::entry::tests::entry;
use crate::edge::{Merge, NodeEdge, Outcome, Totals};
use crate::window::{EdgeTable, Loss};

const LIMIT: usize = 1_500;

/// A window with one connection to each of the ports from 1 to `ports`.
fn window(ports: u16) -> Window {
    let mut table = EdgeTable::new(usize::MAX);
    let mut edge = NodeEdge::of(&entry(TCP, "10.0.0.1:9 10.0.0.2:1")).unwrap();
    for port in 1..=ports {
        edge.server.1 = port;
        table.add(edge, Totals::one(Outcome::Answered, Timestamp(0)), Merge::Sum);
    }
    table.close(Timestamp(0), Timestamp(1), String::new())
}

fn connections(window: &Window) -> u64 {
    window.edges.iter().map(|(_, totals)| totals.connections()).sum()
}

#[test]
fn repeated_edges_wait_for_any_time_without_a_loss() {
    let mut queue = Queue { max_edges: 10, ..Queue::default() };
    for _ in 0..1_000 {
        queue.push(window(10));
    }
    let (_, all) = queue.next_after(0).unwrap();
    assert_eq!((all.edges.len(), connections(all), all.losses.len()), (10, 10_000, 0));
}

#[test]
fn joining_keeps_a_problem_that_has_ended() {
    let windows = [Window::empty(Timestamp(0), "events are off".to_owned()), window(1)];
    let joined =
        Window::join(windows, LIMIT).and_then(|it| Window::join([it, window(1)], LIMIT)).unwrap();
    assert_eq!((&*joined.problem, joined.losses), ("", [(Loss::Unobserved, 0)].into()));
}

proptest! {
    #![proptest_config(Config { cases: 24, rng_seed: RngSeed::Fixed(1), ..Config::default() })]

    #[test]
    fn each_connection_is_reported_or_lost_and_repeated_reports_are_equal(
        steps in proptest::collection::vec((0..4_u8, 0..2_000_u16), 0..40),
    ) {
        let mut queue = Queue { max_edges: LIMIT, ..Queue::default() };
        let (mut received, mut last, mut total) = (BTreeMap::new(), 0, 0);
        for (step, ports) in steps.into_iter().chain([(1, 0), (2, 0)].repeat(MAX_WINDOWS)) {
            match step {
                0 => {
                    queue.push(window(ports));
                    total += u64::from(ports);
                }
                1 => {
                    if let Some((sequence, window)) = queue.next_after(last) {
                        prop_assert!(window.edges.len() <= MAX_REPORT_EDGES);
                        prop_assert_eq!(&*received.entry(sequence).or_insert_with(|| window.clone()), window);
                        last = sequence;
                    }
                }
                2 => queue.acknowledge(last),
                _ => last = 0,
            }
            prop_assert!(count_edges(&queue.waiting) <= LIMIT);
            prop_assert!(count_edges(&queue.sent) < LIMIT + MAX_REPORT_EDGES);
        }
        let counted = received.values().map(|it| connections(it) + it.losses.values().sum::<u64>());
        prop_assert_eq!(counted.sum::<u64>(), total);
    }
}
