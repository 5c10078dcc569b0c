use rstest::rstest;

use super::*;

#[rstest]
#[case::at_the_start(1_000, 0, 50, 340_909)]
#[case::many_policies(1_000, 100_000, 650, 168_181)]
#[case::full(1_000, 100_000, 900, 100_000)]
#[case::between_two_flushes(1_000, 300_000, 300, 363_636)]
#[case::tiny(10, 0, 50, 1_000)]
#[case::huge(100_000, 0, 50, 1_000_000)]
fn the_edges_follow_from_the_free_megabytes(
    #[case] limit: usize,
    #[case] edges: usize,
    #[case] used: usize,
    #[case] expected: usize,
) {
    assert_eq!(MemoryLimit(limit * 1_000_000).edges_beside(edges, used * 1_000_000), expected);
}

#[test]
fn the_used_memory_includes_a_buffer() {
    let buffer = std::hint::black_box(vec![1_u8; 32 << 20]);
    assert!(used().unwrap() >= buffer.len());
}
