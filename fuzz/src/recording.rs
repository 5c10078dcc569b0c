//! Recordings of flows in every format, compressed or not: each line is counted once.

use std::io::Cursor;

use netenf_flows::{Input, Options, Replay};

pub(crate) fn check(data: &[u8]) {
    let reader = Box::new(Cursor::new(data.to_vec()));
    let input = Input::Reader { name: "fuzz".to_owned(), reader };
    let mut replay = Replay::new(vec![input], Options::default()).expect("a reader can be opened");
    while let Ok(Some(_)) = replay.next() {}
    let summary = replay.summary();
    let counted = summary.records + summary.blank + summary.ignored + summary.bad;
    assert_eq!(summary.lines, counted, "{summary:?}");
}
