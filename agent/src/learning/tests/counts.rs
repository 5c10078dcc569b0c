//! What waits like counts, and what must not.

use netenf_api::AcknowledgedViolation;
use netenf_learn::LostEvents;

use super::*;
use crate::pending_changes::STATUS_INTERVAL;

/// An agent and what it has stored.
struct Scene {
    server: ApiServer,
    agent: Agent,
    term: Term,
    second: i64,
}

fn key(name: &str) -> ObjectKey {
    ObjectKey::new("shop", format!("deployment-{name}"))
}

impl Scene {
    fn new() -> Self {
        let server = ApiServer::new();
        let agent = Agent::start(&server);
        Self { term: Term::new(&agent.learning, None), server, agent, second: 1000 }
    }

    /// Makes a connection, and returns the number of writes for it.
    fn connect(&mut self, client: &str, server: &str) -> u64 {
        self.second += 1;
        self.term.add_record(Record::Flow(opened_connection(client, server, 1, self.second)));
        self.flush(Instant::now())
    }

    fn flush(&mut self, now: Instant) -> u64 {
        let before = self.server.writes;
        assert!(self.agent.flush(&mut self.term, &mut self.server, Flush::Periodic(now)).is_ok());
        self.server.writes - before
    }

    /// Reports that a person has changed the objects of `key`.
    fn report_change(&self, key: &ObjectKey) {
        let mut cache = self.agent.learning.cache.lock();
        self.server.update_cache(key, &mut cache);
        cache.pending.object_changed(key, Some("edited"));
    }

    fn acknowledge(&mut self) {
        let policy = self.server.policies.get_mut(&key("web-egress")).unwrap();
        let status = policy.status.as_mut().unwrap();
        let violation = status.violations.pop().unwrap();
        status.active_violation_count = 0;
        status.acknowledged_violations.push(AcknowledgedViolation {
            reason: "on purpose".to_owned(),
            acknowledged_at: violation.last_seen.clone(),
            acknowledged_by: None,
            previous_mode: None,
            violation,
        });
        self.report_change(&key("web-egress"));
    }

    fn acknowledged_count(&self) -> i64 {
        let status = self.server.policies[&key("web-egress")].status.as_ref().unwrap();
        status.acknowledged_violations[0].violation.count
    }
}

#[test]
fn only_an_undecided_violation_is_written_for_each_retry() {
    let mut scene = Scene::new();
    scene.connect("web", "cache");
    assert_eq!(scene.connect("web", "cache"), 1);

    scene.acknowledge();
    assert_eq!([(); 5].map(|()| scene.connect("web", "cache")), [0; 5]);
    let cache = scene.agent.learning.cache.lock();
    assert_eq!(
        cache.pending.written_flushes(),
        cache.pending.flushes(),
        "retries hold nothing back"
    );
    let waiting = cache.pending.waiting_objects(Some("shop"));
    let repeats: Vec<_> =
        waiting.iter().flat_map(|object| &object.acknowledged).map(|repeat| repeat.count).collect();
    assert_eq!((scene.acknowledged_count(), repeats), (2, vec![5]));
    drop(cache);

    for minute in 0..2 {
        scene.flush(Instant::now() + STATUS_INTERVAL + Duration::from_mins(minute));
    }
    assert_eq!(scene.acknowledged_count(), 7);
}

#[test]
fn the_retry_of_an_acknowledged_connection_needs_no_reconciler() {
    let mut scene = Scene::new();
    scene.connect("web", "cache");
    scene.acknowledge();
    scene.connect("web", "cache");
    for (port, is_drafted) in [(1, false), (2, true)] {
        scene.term.add_record(Record::Flow(opened_connection("web", "cache", port, 1010)));
        scene.term.flush(false, periodic());
        let draft = scene.agent.learning.cache.lock().pending.draft(&key("web-egress"));
        assert_eq!(!draft.is_empty(), is_drafted);
    }
}

#[test]
fn a_pruned_rule_returns_with_its_next_connection() {
    let mut scene = Scene::new();
    scene.connect("api", "cache");
    scene.second += 3 * 3_600;
    scene.connect("api", "db");
    let mut pruned = ApiServer::new();
    let only_db = [opened_connection("api", "db", 1, scene.second)];
    assert!(Agent::start(&pruned).learn(&mut pruned, &only_db, &[], periodic()).is_ok());
    scene.server.proposals.insert(key("api-egress"), pruned.proposals[&key("api-egress")].clone());
    scene.report_change(&key("api-egress"));
    let has_rule =
        |scene: &Scene| scene.server.counts().contains_key("deployment-api-egress cache:1");

    scene.connect("api", "db");
    assert!(!has_rule(&scene));
    scene.connect("api", "cache");
    assert!(has_rule(&scene));
}

#[test]
fn an_idle_object_gets_the_first_loss_of_each_day() {
    let mut scene = Scene::new();
    scene.connect("api", "db");
    let ends = [1, 2, 23, 25, 30, 700].map(|hour| {
        let time = Some(Timestamp::from_seconds(hour * 3_600));
        let lost = LostEvents { count: 1, origin: "RING".into(), node: None, time };
        scene.term.add_record(Record::Lost(lost));
        scene.flush(Instant::now());
        let status = scene.server.proposals[&key("api-egress")].status.as_ref().unwrap();
        status.gaps[0].until.as_ref().unwrap().0.as_second() / 3_600
    });
    assert_eq!(ends, [1, 1, 1, 25, 25, 700]);
}

#[test]
fn counts_wait_while_the_api_server_lags_behind_with_facts() {
    let mut scene = Scene::new();
    scene.connect("api", "db");
    scene.connect("api", "db");
    scene.term.add_record(Record::Flow(opened_connection("job", "queue", 1, 2000)));
    scene.term.flush(false, periodic());
    let next_day = Instant::now() + STATUS_INTERVAL;
    let releases =
        |scene: &Scene| scene.agent.learning.cache.lock().pending.release_counts(next_day);

    assert!(!releases(&scene));
    assert!(scene.agent.write(&mut scene.server).is_ok());
    assert!(releases(&scene));
}
