//! What the enforcer reads from the wire: headers of packets, and DNS answers over UDP and TCP.

use netenf_node::enforcer::fuzzing;

const RESOLVER: [u8; 4] = [10, 96, 0, 10];

/// A DNS answer with an alias and an address, both with compressed names.
const ANSWER: &[u8] = b"\0\x01\x81\x80\0\x01\0\x02\0\0\0\0\x01a\x04test\0\0\x01\0\x01\
    \xc0\x0c\0\x05\0\x01\0\0\0\x1e\0\x04\x01b\xc0\x0e\xc0\x24\0\x01\0\x01\0\0\0\x1e\0\x04\xc0\0\x02\x02";

/// A TCP segment of the resolver.
fn segment(sequence: usize, payload: &[u8]) -> Vec<u8> {
    let length = u16::try_from(40 + payload.len()).unwrap_or_default().to_be_bytes();
    let sequence = u32::try_from(sequence).unwrap_or_default().to_be_bytes();
    let ip = [&[0x45, 0][..], &length, &[0, 0, 0, 0, 64, 6, 0, 0], &RESOLVER, &[10, 244, 0, 2]];
    let tcp = [&[0, 53, 200, 0][..], &sequence, &[0, 0, 0, 0, 0x50, 0x10, 1, 0, 0, 0, 0, 0]];
    [&ip.concat(), &tcp.concat(), payload].concat()
}

/// Few random inputs are valid, so each is also the change of a valid answer, and a TCP stream.
pub(crate) fn check(data: &[u8]) {
    let mut changed = ANSWER.to_vec();
    for [position, byte] in data.as_chunks().0 {
        changed[usize::from(*position) % ANSWER.len()] = *byte;
    }
    let (first, second) = data.split_at(data.len() / 2);
    let packets = [data, &changed, &segment(0, first), &segment(first.len(), second)];
    fuzzing::parse(vec![RESOLVER.into()], packets.into_iter());
}
