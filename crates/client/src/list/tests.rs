use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;
use std::sync::mpsc::{self, Receiver};
use std::thread;
use std::time::Duration;

use serde_json::{Value, json};

use super::Collection;
use crate::connection::{Connection, Options};

/// Connects to a server that answers with `pages` in turn, and reports the line of each request.
fn serve(pages: [Value; 2]) -> (Connection, Receiver<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let server = format!("http://{}", listener.local_addr().unwrap());
    let (sender, requests) = mpsc::channel();
    thread::spawn(move || {
        for page in pages {
            let (mut stream, _) = listener.accept().unwrap();
            let lines = BufReader::new(&stream).lines().map(Result::unwrap);
            let mut head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
            sender.send(head.remove(0)).unwrap();
            write!(stream, "HTTP/1.1 200 OK\r\nconnection: close\r\n\r\n{page}").unwrap();
        }
    });
    let kubeconfig = tempfile::NamedTempFile::new().unwrap();
    let config = json!({
        "current-context": "test",
        "contexts": [{"name": "test", "context": {"cluster": "test"}}],
        "clusters": [{"name": "test", "cluster": {"server": server}}],
    });
    std::fs::write(&kubeconfig, config.to_string()).unwrap();
    let options = Options { kubeconfig: Some(kubeconfig.path().to_owned()), ..Options::default() };
    (Connection::open(&options).unwrap(), requests)
}

#[test]
fn the_next_page_is_requested_while_a_page_is_processed() {
    let (connection, requests) = serve([
        json!({"metadata": {"continue": "second"}, "items": [1, 2]}),
        json!({"metadata": {"resourceVersion": "7"}, "items": [3]}),
    ]);
    let (mut items, mut requested) = (Vec::new(), Vec::new());
    let pods = Collection::new("v1", "pods", None);
    let version = connection.block_on(pods.list(&connection, |page| {
        // The first page is not done until the server has both requests.
        while requested.len() < 2 {
            requested.push(requests.recv_timeout(Duration::from_secs(30)).unwrap());
        }
        items.extend(page.items.iter().map(ToString::to_string));
    }));
    assert_eq!((version.unwrap().as_str(), items.join(" ").as_str()), ("7", "1 2 3"));
    assert!(requested[1].contains("continue=second"), "{requested:?}");
}
