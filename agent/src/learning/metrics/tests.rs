use netenf_learn::proposal::Funnel;
use prometheus_client::encoding::text::encode;
use prometheus_client::registry::Registry;

use super::Metrics;

#[test]
fn the_series_of_flows_add_up_when_a_reason_disappears() {
    let mut registry = Registry::default();
    let metrics = Metrics::new(&mut registry);
    for skipped in [&[("Reply", 7), ("Denied", 2)][..], &[("Reply", 1)], &[], &[("Denied", 3)]] {
        let received = skipped.iter().map(|(_, count)| count).sum();
        let skipped = skipped.iter().copied().collect();
        metrics.set_learned("replay", &Funnel { received, skipped, ..Funnel::default() }, 0, 0);
        let mut text = String::new();
        encode(&mut text, &registry).unwrap();
        let series = text.lines().filter(|line| line.starts_with("flows{"));
        let counts = series.map(|line| line.rsplit(' ').next().unwrap().parse::<u64>().unwrap());
        assert_eq!(counts.sum::<u64>(), received, "{text}");
    }
}
