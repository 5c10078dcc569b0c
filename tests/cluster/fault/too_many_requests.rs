//! An API server that answers 429 Too Many Requests.

use std::collections::HashMap;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use netenf_testkit::control_plane::proxy::{Proxy, RecordedRequest};
use serde_json::{Value, json};

use super::snapshot::PROPOSALS;
use super::{Action, Stage, is_object_write, promoted};
use crate::agent::{Agent, account};
use crate::kubectl::Kubectl;
use crate::plane;

/// The pause that the server asks for. It is longer than the time limit of a request.
const PAUSE: Duration = Duration::from_secs(12);

/// Number of rejected objects, more than the agent processes at once.
const BUSY: usize = 12;

/// Whether this is the write that the server rejects once for each busy object.
fn is_rejected(method: &str, path: &str) -> bool {
    method == "DELETE" && path.contains("workloadnetworkpolicyproposals/busy-")
}

/// The times and statuses of the requests to delete each busy proposal.
fn attempts(records: &[RecordedRequest]) -> HashMap<String, Vec<(Instant, Option<u16>)>> {
    let mut attempts: HashMap<String, Vec<_>> = HashMap::new();
    let rejected =
        records.iter().filter(|it| is_rejected(&it.request.method, &it.request.path)).cloned();
    for RecordedRequest { request, at, status } in rejected {
        attempts.entry(request.path).or_default().push((at, status));
    }
    attempts
}

/// The agent retries shortly after the requested pause, and continues with other objects meanwhile.
#[test]
fn retries_after_the_requested_pause_without_blocking_others() {
    let plane = plane();
    let proxy = Proxy::start(&plane).unwrap();
    let rejected_paths = Mutex::new(Vec::new());
    proxy.decide(move |request, stage| {
        let mut rejected_paths = rejected_paths.lock().unwrap();
        if stage != Stage::Request
            || !is_rejected(&request.method, &request.path)
            || rejected_paths.contains(&request.path)
        {
            return Action::Pass;
        }
        rejected_paths.push(request.path.clone());
        Action::Answer { status: 429, retry_after: Some(PAUSE) }
    });
    // The busy proposals exist before the first pause begins, since creating them may take as long.
    let kubectl = Kubectl::in_new_namespace(plane.admin(), "shop");
    let all: Vec<Value> = (0..BUSY).map(|number| promoted(&format!("busy-{number}"))).collect();
    kubectl.apply(&json!({"apiVersion": "v1", "kind": "List", "items": all}));
    let agent = Agent::start_alone(&proxy.client(&account(&plane)).unwrap(), &[]);
    kubectl.wait("all are rejected", |_| attempts(&proxy.recorded_requests()).len() == BUSY);
    // A change of the object does not shorten the pause.
    kubectl.patch("wnpp/busy-0", &json!({"metadata": {"annotations": {"edited": "yes"}}}));
    let proposals = format!("/apis/{}", PROPOSALS.replace("NAMESPACE", "shop"));
    plane.admin().request("POST", &proposals, &promoted("calm")).unwrap();
    kubectl.wait("another one is done", |it| it.get("wnpp/calm").is_none());
    let other_done = Instant::now();
    kubectl.wait("all are done", |it| it.run("get wnpp -o name").is_empty());
    assert_eq!(kubectl.run("get wnp -o name").lines().count(), BUSY + 1);

    let attempts = attempts(&proxy.recorded_requests());
    for (path, attempts) in &attempts {
        // One rejected and one successful request.
        let statuses: Vec<_> = attempts.iter().map(|(_, status)| *status).collect();
        assert_eq!(statuses, [Some(429), Some(200)], "{path}");
        let waited = attempts[1].0 - attempts[0].0;
        assert!((PAUSE..PAUSE + Duration::from_secs(3)).contains(&waited), "{path}: {waited:?}");
        assert!(other_done < attempts[1].0, "{path}: other objects waited for it");
    }
    assert_eq!(agent.metric("queue_parked"), Some(0));
    let writes = proxy.recorded_requests().into_iter().filter(|it| is_object_write(&it.request));
    // For each name: create the policy, write its status, delete the proposal; and the rejections.
    assert_eq!(writes.count(), 3 * (BUSY + 1) + BUSY);
}
