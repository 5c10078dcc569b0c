use rstest::rstest;

use super::*;
use crate::conntrack::entry::TCP;
use crate::conntrack::entry::tests::entry;

#[rstest]
#[case::active(TcpState::Established, 86_400, 0)]
#[case::idle(TcpState::Established, 82_800, 3_600)]
#[case::data_on_its_way(TcpState::Established, 300, 0)]
#[case::data_for_a_deleted_pod(TcpState::Established, 100, 200)]
#[case::from_before_the_setting_was_lowered(TcpState::Established, 400_000, 0)]
#[case::closed(TcpState::TimeWait, 20, 100)]
fn the_remaining_time_shows_the_last_packet(
    #[case] state: TcpState,
    #[case] remaining: u32,
    #[case] idle: u64,
) {
    let timeouts = Timeouts {
        established: 86_400,
        unacknowledged: 300,
        time_wait: 120,
        ..Timeouts::default()
    };
    let entry = ConntrackEntry {
        tcp_state: Some(state),
        timeout: Some(remaining),
        ..entry(TCP, "10.0.0.1:9 10.0.0.2:80")
    };
    assert_eq!(timeouts.idle_time(&entry).as_secs(), idle);
}
