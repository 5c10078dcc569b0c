use super::*;
use crate::label::Labels;
use crate::peer::Namespaces;
use crate::selector::{Operator, Requirement, Selector};
use rstest::rstest;

fn selector(key: &str, operator: Operator) -> Selector {
    let requirements = vec![Requirement { key: key.into(), operator }];
    Selector { requirements, ..Selector::default() }
}

/// The numbers of removed selectors are reused, and the index becomes empty.
#[test]
fn unused_selectors_are_removed() {
    let mut pod_selectors = PodSelectors::default();
    let namespaces = [
        Namespaces::Named("x".into()),
        Namespaces::Labels(Selector::default()),
        Namespaces::Labels(selector("team", Operator::In(vec!["a".into(), "b".into()]))),
    ];
    let pods = [
        Selector::default(),
        Selector::of_labels([("app", "a")].into_iter().collect()),
        selector("app", Operator::In(vec!["a".into(), "a".into(), "b".into()])),
        selector("app", Operator::NotIn(vec!["a".into()])),
        selector("app", Operator::In(Vec::new())),
    ];
    for _ in 0..3 {
        let mut numbers = Vec::new();
        for namespaces in &namespaces {
            for pods in &pods {
                let pod_selector = PodSet { namespaces: namespaces.clone(), pods: pods.clone() };
                // It is used twice, so a single release does not remove it.
                numbers
                    .extend([pod_selectors.add(&pod_selector), pod_selectors.add(&pod_selector)]);
            }
        }
        assert_eq!(pod_selectors.len(), 15);
        assert!(pod_selectors.take_changes().is_some());
        for number in numbers {
            pod_selectors.release(number);
        }
        let removed = pod_selectors.take_changes().map(|changes| changes.removed.len());
        assert_eq!(removed, Some(14));
        assert!(pod_selectors.take_changes().is_none());
        assert!(pod_selectors.index.is_empty());
    }
}

#[rstest]
#[case::by_name(|name: &str| Namespaces::Named(name.into()))]
#[case::by_label(|name: &str| Namespaces::Labels(selector("team", Operator::In(vec![name.into()]))))]
fn a_pod_is_not_compared_with_the_selectors_of_other_namespaces_or_labels(
    #[case] namespaces: fn(&str) -> Namespaces,
) {
    let label = |key: &str, value: &str| [(key, value)].into_iter().collect::<Labels>();
    let mut pod_selectors = PodSelectors::default();
    let mut add = |(namespace, app): (u8, u8)| {
        let pods = Selector::of_labels(label("app", &app.to_string()));
        pod_selectors.add(&PodSet { namespaces: namespaces(&namespace.to_string()), pods })
    };
    let own = add((3, 7));
    for pair in (0..20).flat_map(|namespace| (0..20).map(move |app| (namespace, app))) {
        add(pair);
    }
    let (namespace_labels, labels) = (&label("team", "3"), &label("app", "7"));
    assert_eq!(
        pod_selectors.index.candidates(PodLabels { namespace: "3", namespace_labels, labels }),
        [own]
    );
}
