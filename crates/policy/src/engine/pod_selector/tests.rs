use super::*;
use crate::selector::Requirement;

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
        let Index { by_label, by_namespace, by_namespace_label, rest } = &pod_selectors.index;
        assert!(by_label.is_empty() && by_namespace.is_empty());
        assert!(by_namespace_label.is_empty() && rest.is_empty());
    }
}
