use super::*;
use crate::test_flow::opened_connection;

fn flow(second: i64) -> Observation {
    opened_connection("web", "db", 5432, second)
}

#[test]
fn new_flows_wait_until_known_ones_stop() {
    let mut overlap = Overlap::new((flow(10).time.unwrap(), flow(12).time.unwrap()));
    let start = Instant::now();
    let at = |second| start + Duration::from_secs(second);
    assert!(!overlap.is_over(at(60)), "a server that is silent has not begun");
    let passed = [(20, 60), (10, 61), (11, 62), (15, 64)]
        .map(|(time, arrival)| overlap.hold(flow(time), at(arrival)));
    assert_eq!(passed, [None, Some(flow(10)), None, None]);
    assert_eq!([64, 65].map(|now| overlap.is_over(at(now))), [false, true]);
    assert_eq!(overlap.finish(), [11, 15, 20].map(flow));
}
