use rstest::rstest;

use super::*;

#[rstest]
#[case::same_connection(1, 1, 1)]
#[case::one_namespace(1, 1000, MAX_IN_NAMESPACE)]
#[case::many_namespaces(100, 1000, MAX_IN_CLUSTER)]
fn each_period_has_the_same_limit(
    #[case] namespaces: usize,
    #[case] connections: usize,
    #[case] expected: usize,
) {
    let (mut budget, start) = (EventBudget::default(), Instant::now());
    for now in [start, start + PERIOD] {
        let taken = (0..1000).filter(|attempt| {
            let [namespace, message] = [namespaces, connections].map(|count| attempt % count);
            budget.take(&namespace.to_string(), &message.to_string(), now)
        });
        assert_eq!(taken.count(), expected);
    }
}
