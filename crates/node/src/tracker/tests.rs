use rstest::rstest;

use super::*;
use crate::conntrack::entry::UDP;
use crate::conntrack::entry::tests::entry;
use crate::window::Loss;

const NOW: Timestamp = Timestamp(0);

/// The counts are those of answered, unanswered and refused connections.
#[rstest]
#[case::answered("new answer look", [1, 0, 0])]
#[case::silent("new look", [0, 1, 0])]
#[case::refused("new reset look", [0, 0, 1])]
#[case::evicted("new evict look", [0, 1, 0])]
#[case::slow("new look expire answer", [1, 0, 0])]
#[case::too_slow("new look expire expire answer", [0, 1, 0])]
#[case::port_reuse("new reset new answer new new look", [3, 0, 1])]
#[case::one_answer_is_enough("new answer look silence new new", [3, 0, 0])]
#[case::waiting_and_in_the_table("new answer table", [1, 0, 0])]
#[case::long_lived("table table", [1, 0, 0])]
#[case::counted_and_in_the_table("new answer look new table", [2, 0, 0])]
#[case::two_zones("new answer zone new new", [2, 0, 0])]
fn counts_each_connection_once(#[case] events: &str, #[case] expected: [u32; 3]) {
    let (mut tracker, mut is_answered) = (Tracker::new(10), false);
    let mut new = entry(TCP, "10.0.0.1:40000 10.96.0.9:80 10.0.0.2:8080");
    for event in events.split(' ') {
        let reset = ConntrackEntry { tcp_state: Some(TcpState::Closed), ..new };
        let lookup = &mut move |_: &Key| is_answered;
        match event {
            "new" => tracker.update(Change::New, &new, NOW, lookup),
            "answer" | "silence" => is_answered = event == "answer",
            "look" => tracker.look_up_new(NOW, lookup),
            "reset" => tracker.update(Change::Destroyed, &reset, NOW, lookup),
            "evict" => tracker.update(Change::Destroyed, &new, NOW, lookup),
            "table" => tracker.add_existing(&ConntrackEntry { is_answered: true, ..new }, NOW, NOW),
            "expire" => tracker.expire(NOW, lookup),
            _ => new.key.zone += 1,
        }
    }
    tracker.expire_all(NOW, &mut |_| is_answered);
    let window = tracker.table.close(NOW, NOW, String::new());
    assert_eq!(window.edges.iter().map(|(_, it)| it.counts).collect::<Vec<_>>(), [expected]);
}

#[test]
fn an_unanswered_connection_keeps_the_time_of_its_start() {
    let (mut tracker, later) = (Tracker::new(10), Timestamp::from_seconds(6));
    tracker.update(Change::New, &entry(UDP, "10.0.0.1:40000 10.0.0.2:8125"), NOW, &mut |_| false);
    tracker.expire_all(later, &mut |_| false);
    assert_eq!(tracker.table.close(NOW, later, String::new()).edges[0].1.active, NOW);
}

#[rstest]
#[case::handshake(entry(TCP, "10.0.0.1:80 10.0.0.2:40000"), None)]
#[case::picked_up(ConntrackEntry { has_handshake: false, ..entry(TCP, "10.0.0.1:80 10.0.0.2:40000") }, Some(80))]
#[case::query(entry(UDP, "10.0.0.2:40000 10.0.0.1:53"), None)]
#[case::late_answer(entry(UDP, "10.0.0.1:53 10.0.0.2:40000"), Some(53))]
#[case::translated(entry(UDP, "10.0.0.1:53 10.96.0.9:80 10.0.0.2:40000"), None)]
#[case::node_port_on_loopback(entry(TCP, "127.0.0.1:40000 127.0.0.1:30080 10.0.0.2:80"), None)]
fn keeps_the_clients_port_if_the_opener_is_unknown(
    #[case] entry: ConntrackEntry,
    #[case] expected: Option<u16>,
) {
    assert_eq!(NodeEdge::of(&entry).unwrap().client_port, expected);
}

#[rstest]
fn a_scan_is_counted_and_gets_half_of_the_table(#[values(0, 30_000)] position: u16) {
    let mut tracker = Tracker::new(100);
    let lookup = &mut |key: &Key| key.protocol == UDP;
    for port in 0..=30_000 {
        tracker.update(
            Change::New,
            &entry(TCP, &format!("10.0.0.1:9 10.0.0.2:{port}")),
            NOW,
            lookup,
        );
        for port in (0..50).filter(|_| port == position) {
            tracker.update(
                Change::New,
                &entry(UDP, &format!("10.0.0.3:9 10.0.0.2:{port}")),
                NOW,
                lookup,
            );
            tracker.look_up_new(NOW, lookup);
        }
    }
    tracker.expire_all(NOW, lookup);
    let window = tracker.table.close(NOW, NOW, String::new());
    let answered = window.edges.iter().filter(|(_, totals)| totals.counts == [1, 0, 0]).count();
    assert_eq!((window.edges.len(), answered, window.losses[&Loss::Edges]), (100, 50, 29_951));
}
