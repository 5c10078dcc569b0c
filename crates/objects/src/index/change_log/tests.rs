use super::*;
use crate::Index;
use crate::object::parse_objects;

/// Indexes with the same objects are equal, whichever changes led to them.
impl PartialEq for ChangeLog {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

fn apply(index: &mut Index, text: &str) {
    for object in parse_objects("test", text).0 {
        index.apply(object);
    }
}

fn policy(number: usize) -> String {
    format!(
        "{{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {{name: p{number}}}}}"
    )
}

#[test]
fn pods_and_policies_that_are_listed_again_are_no_change() {
    let mut index = Index::default();
    apply(&mut index, &policy(0));
    let revision = index.revision();
    assert_ne!(revision, Revision::default());
    apply(&mut index, &policy(0));
    apply(&mut index, "{apiVersion: v1, kind: Pod, metadata: {name: web}}");
    assert_eq!(index.revision(), revision);
}

#[test]
fn a_reader_that_is_too_far_behind_gets_no_changes() {
    let mut index = Index::default();
    apply(&mut index, &policy(0));
    let first = index.revision();
    for number in 1..=CAPACITY {
        apply(&mut index, &policy(number));
    }
    let count = |since| index.policy_changes(since, [], []).map(|changes| changes.len());
    let counts = [Revision::default(), first, index.revision()].map(count);
    assert_eq!(counts, [None, Some(CAPACITY), Some(0)]);
}
