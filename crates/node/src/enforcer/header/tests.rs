use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use rstest::rstest;

use super::*;

/// From the port 40000 to 80.
const PORTS: &[u8] = b"\x9c\x40\x00\x50";

fn ipv4(protocol: u8, fragment: u16, payload: &[u8]) -> Vec<u8> {
    let (length, fragment) = (u16::try_from(payload.len() + 20).unwrap(), fragment.to_be_bytes());
    let rest = [64, protocol, 0, 0, 10, 0, 0, 1, 10, 0, 0, 2];
    [&[0x45, 0][..], &length.to_be_bytes(), &[0, 0], &fragment, &rest, payload].concat()
}

fn ipv6(next: u8, parts: &[&[u8]]) -> Vec<u8> {
    let payload = parts.concat();
    let length = u16::try_from(payload.len()).unwrap().to_be_bytes();
    [&[0x60, 0, 0, 0][..], &length, &[next, 64], &[1; 16], &[2; 16], &payload].concat()
}

/// An extension header of eight bytes.
fn extension(next: u8) -> [u8; 8] {
    [next, 0, 0, 0, 0, 0, 0, 0]
}

#[rstest]
#[case::tcp(ipv4(6, 0, PORTS), Some(Transport::Port(Protocol::Tcp, 80)))]
#[case::sctp(ipv4(132, 0, PORTS), Some(Transport::Port(Protocol::Sctp, 80)))]
#[case::icmp(ipv4(1, 0, PORTS), Some(Transport::Other))]
#[case::unknown_protocol(ipv4(253, 0, &[]), Some(Transport::Other))]
#[case::fragment(ipv4(17, 1, PORTS), Some(Transport::UnknownPort(Protocol::Udp)))]
#[case::cut_off_ports(ipv4(6, 0, &PORTS[..3]), None)]
#[case::cut_off_payload(ipv4(17, 0, &[PORTS, &[0; 99]].concat())[..30].to_vec(), Some(Transport::Port(Protocol::Udp, 80)))]
#[case::extensions(ipv6(0, &[&extension(60), &extension(43), &extension(6), PORTS]), Some(Transport::Port(Protocol::Tcp, 80)))]
#[case::atomic_fragment(ipv6(44, &[&extension(17), PORTS]), Some(Transport::Port(Protocol::Udp, 80)))]
#[case::later_fragment(ipv6(44, &[&[6, 0, 0, 8, 0, 0, 0, 0], PORTS]), Some(Transport::UnknownPort(Protocol::Tcp)))]
#[case::cut_off_extension(ipv6(60, &[&[6, 200, 0, 0, 0, 0, 0, 0], PORTS]), None)]
#[case::ipsec(ipv4(51, 0, &[&[6, 1][..], &[0; 10], PORTS].concat()), Some(Transport::Other))]
#[case::ipsec_over_ipv6(ipv6(51, &[&[6, 2], &[0; 14], PORTS]), Some(Transport::Other))]
#[case::empty(Vec::new(), None)]
fn the_transport_is_found_behind_all_headers(
    #[case] packet: Vec<u8>,
    #[case] expected: Option<Transport>,
) {
    assert_eq!(Header::parse(&packet).map(|header| header.tuple().transport), expected);
}

#[test]
fn a_reply_has_the_tuple_of_its_connection() {
    let reply = Header::parse(&ipv4(6, 0, PORTS)).unwrap();
    let expected = Packet::new([10, 0, 0, 2].into(), [10, 0, 0, 1].into(), Protocol::Tcp, 40_000);
    assert_eq!(reply.reversed().tuple(), expected);
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn the_start_of_a_packet_gives_the_same_header_or_none(
        next in prop::sample::select(vec![0, 6, 17, 43, 44, 51, 60, 132]),
        payload in prop::collection::vec(prop::sample::select(vec![0, 0, 1, 6, 17, 44, 60]), 0..64),
        length in 0..104_usize,
    ) {
        for packet in [ipv4(next, 0, &payload), ipv6(next, &[&payload])] {
            let start = Header::parse(&packet[..length.min(packet.len())]);
            prop_assert!(start.is_none() || start == Header::parse(&packet));
        }
    }
}
