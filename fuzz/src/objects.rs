//! Kubernetes objects in YAML and JSON, their index, and the policies in it.

use netenf_objects::Index;
use netenf_objects::object::{Detail, Entry, read_objects};

pub(crate) fn check(data: &[u8]) {
    for detail in [Detail::Used, Detail::All] {
        let mut index = Index::default();
        let result = read_objects("fuzz", data, detail, &mut |entry| {
            if let Entry::Object(object) = entry {
                index.apply(object);
            }
        });
        assert!(result.is_ok(), "reading from memory cannot fail: {result:?}");
    }
}
