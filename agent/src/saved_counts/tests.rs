use netenf_learn::{Config, Learner, NoObjects};
use netenf_proposals::render;
use netenf_proposals::waiting_counts::WaitingCounts;

use super::*;
use crate::compressed::Compressed;
use crate::object_key::ObjectKey;
use crate::test_flow::opened_connection;

const STORED_UNTIL: i64 = 1001;

/// What a proposal of web to db lacks after three more connections, and a cache with the proposal.
fn waiting() -> (SavedCounts, ObjectCache) {
    let mut learner = Learner::new(Config::default(), NoObjects);
    let mut connect = |second| learner.observe(&opened_connection("web", "db", 1, second));
    connect(1000);
    let key = ObjectKey::new("shop", "deployment-web-egress");
    let egress = |learner: &Learner<NoObjects>| {
        let mut all = learner.result().proposals.into_iter();
        all.find(|one| &*one.subject.name == "web").unwrap()
    };
    let first = egress(&learner);
    (1002..1005).for_each(|second| learner.observe(&opened_connection("web", "db", 1, second)));
    let counts = WaitingCounts::new(&egress(&learner), &first.counts());
    let stored_until = Timestamp::from_seconds(STORED_UNTIL);
    let mut stored = render::proposal(&first, Some(stored_until));
    stored.status.as_mut().unwrap().learned_until = to_micro_time(stored_until);
    let stored_until = end_of_microsecond(&to_micro_time(stored_until).unwrap());
    let mut cache = ObjectCache::default();
    cache.proposals.insert(key.clone(), Compressed::new(&stored).unwrap());
    let counts = SavedCounts {
        collected: Timestamp::from_seconds(2000),
        until: Some(Timestamp::from_seconds(1004)),
        is_final: false,
        objects: vec![SavedObject::new(&key, stored_until, counts)],
    };
    (counts, cache)
}

#[test]
fn counts_are_added_once() {
    let (counts, mut cache) = waiting();
    let read = SavedCounts::decode(&counts.encode().0).unwrap();
    assert_eq!(read, counts);
    let restored = read.restore(&read.objects[0], &cache).unwrap();
    let Resource::Proposal(proposal) = restored else { panic!("not a proposal") };
    let rule = &proposal.status.as_ref().unwrap().rules[0];
    assert_eq!((rule.count, rule.last_seen.as_ref().unwrap().0.as_second()), (4, 1004));
    cache.proposals.insert(read.objects[0].key(), Compressed::new(&*proposal).unwrap());
    assert!(read.restore(&read.objects[0], &cache).is_none(), "the object has them already");
}

#[test]
fn counts_of_deleted_objects_are_dropped() {
    let (counts, _) = waiting();
    assert!(counts.restore(&counts.objects[0], &ObjectCache::default()).is_none());
}

#[test]
fn of_several_parts_the_newest_entry_counts() {
    let (old, _) = waiting();
    let key = old.objects[0].key();
    let newer = SavedObject::new(&key, Some(Timestamp(7)), WaitingCounts::default());
    let new = SavedCounts {
        collected: Timestamp::from_seconds(2030),
        until: None,
        objects: vec![newer.clone()],
        ..old.clone()
    };
    let parts =
        |first: &SavedCounts, second: &SavedCounts| [first.encode().0, second.encode().0].concat();
    for parts in [parts(&old, &new), parts(&new, &old)] {
        assert_eq!(SavedCounts::decode(&parts).unwrap(), new);
    }
    let end = SavedCounts { is_final: true, objects: Vec::new(), ..new };
    assert_eq!(SavedCounts::decode(&parts(&end, &old)).unwrap(), end);
    assert_eq!(SavedCounts::decode(&[b"not a part".to_vec()]), None);
}

/// A `ConfigMap` holds 1 MiB.
#[test]
fn the_counts_of_a_large_cluster_fit() {
    let (mut counts, _) = waiting();
    let entries: Vec<(u32, u64)> = (0..50_u32)
        .map(|number| (number.wrapping_mul(0x9E37_79B1), u64::from(number) * 3))
        .collect();
    let entries: WaitingCounts = serde_json::from_value(serde_json::json!(entries)).unwrap();
    let object = |number: usize| {
        let key = ObjectKey::new("shop", format!("deployment-checkout-{number}-egress"));
        SavedObject::new(&key, Some(Timestamp::from_seconds(1001)), entries.clone())
    };
    counts.objects = (0..4_000).map(object).collect();
    let (parts, dropped) = counts.encode();
    assert_eq!((parts.len(), dropped), (3, 0));
    assert!(parts.iter().all(|part| part.len() < 1 << 20));
    assert_eq!(SavedCounts::decode(&parts).unwrap().objects.len(), 4_000);
    counts.objects = (0..10_000).map(object).collect();
    let (parts, dropped) = counts.encode();
    assert_eq!(parts.len(), MAX_PARTS);
    assert!(dropped > 0, "what does not fit is counted");
}
