use std::sync::Arc;

use super::{Cache, Interner, MAX_ENTRIES, MAX_KEY};

#[test]
fn builds_a_value_once() {
    let mut cache = Cache::default();
    let first = cache.get_or_insert_with(b"web", || Arc::new(1));
    let second = cache.get_or_insert_with(b"web", || Arc::new(2));
    assert!(Arc::ptr_eq(&first, &second));
}

#[test]
fn tells_similar_keys_apart() {
    let (mut cache, mut number) = (Cache::default(), 0);
    for length in 0..300 {
        for changed in 0..=length {
            let key: Vec<u8> = (0..length).map(|position| u8::from(position == changed)).collect();
            number += 1;
            assert_eq!(cache.get_or_insert_with(&key, || number), number, "{key:?}");
        }
    }
}

#[test]
fn does_not_cache_an_error() {
    let mut cache: Cache<u8> = Cache::default();
    assert_eq!(cache.try_get_or_insert_with(b"web", || Err("no")), Err("no"));
    assert_eq!(cache.try_get_or_insert_with(b"web", || Ok::<_, &str>(7)), Ok(7));
}

#[test]
fn clears_a_full_cache() {
    let mut cache = Cache::default();
    for number in 0..=MAX_ENTRIES {
        cache.get_or_insert_with(&number.to_le_bytes(), || number);
    }
    assert_eq!(cache.values.len(), 1);
    assert_eq!(cache.bytes, 8);
}

#[test]
fn does_not_cache_long_keys() {
    let mut cache = Cache::default();
    cache.get_or_insert_with(&vec![0; MAX_KEY + 1], || 1);
    assert!(cache.values.is_empty());
}

#[test]
fn shares_a_bounded_number_of_names() {
    let mut names = Interner::default();
    assert!(Arc::ptr_eq(&names.intern("n1"), &names.intern("n1")));
    for number in 0..2 * MAX_ENTRIES {
        names.intern(&number.to_string());
    }
    assert!(names.names.len() <= MAX_ENTRIES);
    names.intern(&"x".repeat(MAX_KEY + 1));
    assert!(names.bytes <= MAX_ENTRIES * 6);
}
