use rstest::rstest;

use super::*;
use crate::conntrack::entry::UDP;
use crate::conntrack::entry::tests::entry;
use crate::window::{Loss, Window};

const NOW: Timestamp = Timestamp(0);

fn close(mut tracker: Tracker) -> Window {
    tracker.expire(NOW);
    tracker.expire(NOW);
    tracker.table.close(NOW, NOW, String::new())
}

/// The counts are those of answered, unanswered and refused connections.
#[rstest]
#[case::answered("new answer", [1, 0, 0])]
#[case::silent("new", [0, 1, 0])]
#[case::refused("new reset", [0, 0, 1])]
#[case::evicted("new evict", [0, 1, 0])]
#[case::slow("new expire answer", [1, 0, 0])]
#[case::too_slow("new expire expire answer", [1, 1, 0])]
#[case::port_reuse("new answer new reset new new answer", [2, 1, 1])]
#[case::lost_start("answer", [1, 0, 0])]
#[case::lost_answer("new table", [1, 0, 0])]
#[case::long_lived("table table", [1, 0, 0])]
#[case::counted_and_in_the_table("new answer new answer table", [2, 0, 0])]
#[case::two_zones("new answer zone new answer new answer", [2, 0, 0])]
fn counts_each_connection_once(#[case] events: &str, #[case] expected: [u32; 3]) {
    let mut tracker = Tracker::new(10);
    let mut new = entry(TCP, "10.0.0.1:40000 10.96.0.9:80 10.0.0.2:8080");
    for event in events.split(' ') {
        let answered = Entry { is_answered: true, ..new };
        let reset = Entry { tcp_state: Some(TcpState::Closed), ..new };
        match event {
            "new" => tracker.update(Change::New, &new, NOW),
            "answer" => tracker.update(Change::Updated, &answered, NOW),
            "reset" => tracker.update(Change::Destroyed, &reset, NOW),
            "evict" => tracker.update(Change::Destroyed, &new, NOW),
            "table" => tracker.add_existing(&answered, NOW, NOW),
            "expire" => tracker.expire(NOW),
            _ => new.key.zone += 1,
        }
    }
    let counts: Vec<_> = close(tracker).edges.iter().map(|(_, totals)| totals.counts).collect();
    assert_eq!(counts, [expected]);
}

#[rstest]
#[case::handshake(entry(TCP, "10.0.0.1:80 10.0.0.2:40000"), Some(None))]
#[case::picked_up(Entry { has_handshake: false, ..entry(TCP, "10.0.0.1:80 10.0.0.2:40000") }, Some(Some(80)))]
#[case::query(entry(UDP, "10.0.0.2:40000 10.0.0.1:53"), Some(None))]
#[case::late_answer(entry(UDP, "10.0.0.1:53 10.0.0.2:40000"), Some(Some(53)))]
#[case::translated(entry(UDP, "10.0.0.1:53 10.96.0.9:80 10.0.0.2:40000"), Some(None))]
#[case::loopback(entry(TCP, "[::1]:40000 [::1]:80"), None)]
#[case::node_port_on_loopback(
    entry(TCP, "127.0.0.1:40000 127.0.0.1:30080 10.0.0.2:80"),
    Some(None)
)]
fn keeps_the_clients_port_if_the_opener_is_unknown(
    #[case] entry: Entry,
    #[case] expected: Option<Option<u16>>,
) {
    assert_eq!(Edge::of(&entry).map(|edge| edge.client_port), expected);
}

#[test]
fn a_scan_is_counted_and_leaves_room_for_answered_connections() {
    let mut tracker = Tracker::new(100);
    for port in 1..=30_000 {
        tracker.update(Change::New, &entry(TCP, &format!("10.0.0.1:9 10.0.0.2:{port}")), NOW);
    }
    let answered = Entry { is_answered: true, ..entry(TCP, "10.0.0.3:9 10.0.0.2:80") };
    tracker.update(Change::Updated, &answered, NOW);
    let window = close(tracker);
    assert_eq!((window.edges.len(), window.losses[&Loss::Edges]), (51, 29_950));
    assert_eq!(window.edges[50].1.counts, [1, 0, 0]);
}
