use std::io::Cursor;

use tokio::sync::mpsc;
use tokio::sync::watch::Sender;

use super::*;

#[tokio::test]
async fn counts_unreadable_lines() {
    let flow = r#"{"flow":{"verdict":"FORWARDED","l4":{"UDP":{"destination_port":53}}}}"#;
    let text = format!("{flow}\nnonsense\n{flow}\n{{\"flow\":");
    let recording =
        Input::Reader { name: "recording".to_owned(), reader: Box::new(Cursor::new(text)) };
    let (deliveries, mut received) = mpsc::channel(8);
    let output = Output { deliveries, state: Sender::default(), counts: Sender::default() };
    let counts = output.counts.subscribe();
    let reader = RecordingReader { output, start: Start::Oldest };
    let state = tokio::task::spawn_blocking(move || reader.read(recording)).await.unwrap();
    let mut flows = 0;
    while received.recv().await.is_some() {
        flows += 1;
    }
    assert_eq!((state, flows, counts.borrow().unreadable), (State::Ended, 2, 2));
}
