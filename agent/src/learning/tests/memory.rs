//! Deleted workloads leave the memory, and a full controller reports what it drops.

use super::deleted_workload::objects;
use super::*;
use crate::learning::expiry::EXPIRY_DELAY;
use crate::memory::MemoryLimit;

struct Churn {
    server: ApiServer,
    agent: Agent,
    term: Term,
    now: Instant,
    second: i64,
}

impl Churn {
    fn start(memory_limit: Option<MemoryLimit>) -> Self {
        let server = ApiServer::new();
        let mut agent = Agent::start(&server);
        Arc::get_mut(&mut agent.learning).unwrap().memory_limit = memory_limit;
        let term = Term::new(&agent.learning, None);
        Self { server, agent, term, now: Instant::now(), second: 1_000 }
    }

    fn connect(&mut self, client: &str, server: &str, port: u16) {
        self.second += 1;
        self.term.add_record(Record::Flow(opened_connection(client, server, port, self.second)));
    }

    /// Creates Jobs, which the index has forgotten at the end.
    fn with_jobs(&mut self, names: &[String], connect: impl Fn(&mut Self, &str)) {
        let index = Arc::clone(&self.agent.learning.index);
        for name in names {
            let objects = objects("Job", name);
            for object in &objects {
                index.write().unwrap().apply(object.clone());
            }
            connect(self, name);
            for object in &objects {
                index.write().unwrap().delete(object, Timestamp::from_seconds(self.second));
            }
        }
        self.term.flush(false, Flush::Periodic(self.now));
        index.write().unwrap().remove_expired(Timestamp::from_seconds(self.second + 600));
    }

    fn pass_time(&mut self) {
        for _ in 0..4 {
            self.now += EXPIRY_DELAY;
            self.term.flush(false, Flush::Periodic(self.now));
            let _ = self.agent.write(&mut self.server);
        }
    }
}

#[test]
fn a_job_that_expires_and_returns_is_counted_like_one_that_stays() {
    let mut churn = Churn::start(None);
    for round in 1..=3 {
        churn.with_jobs(&["hook".to_owned()], |churn, job| {
            for (client, server) in [(job, "db"), (job, "cache"), ("web", job), ("api", "db")] {
                churn.connect(client, server, 1);
            }
        });
        churn.term.flush(false, Flush::Final);
        churn.pass_time();
        let counts = churn.server.counts();
        assert_eq!(counts.values().collect::<Vec<_>>(), [&round; 6], "{counts:?}");
        assert_eq!(churn.term.learner.sizes().edges, 1);
    }
    let funnel = churn.agent.learning.status.snapshot().funnel;
    assert_eq!((funnel.received, funnel.learned, funnel.violations), (12, 9, 3));
}

#[test]
fn nothing_expires_before_it_is_written() {
    let mut churn = Churn::start(None);
    churn.server.max_writes = 0;
    churn.with_jobs(&["hook".to_owned()], |churn, job| churn.connect(job, "db", 1));
    churn.pass_time();
    assert_eq!(churn.term.learner.sizes().edges, 1);

    churn.server.max_writes = u64::MAX;
    churn.pass_time();
    assert_eq!(
        (churn.term.learner.sizes().edges, churn.server.counts()["deployment-db-ingress hook:1"]),
        (0, 1)
    );
}

#[test]
#[ignore = "slow; `make test-slow` runs it"]
fn ten_thousand_workloads_leave_nothing_behind() {
    let mut churn = Churn::start(None);
    for round in 0..50 {
        let names: Vec<_> = (0..200).map(|number| format!("job-{round}-{number}")).collect();
        churn.with_jobs(&names, |churn, job| churn.connect(job, "db", 1));
        churn.pass_time();
        let sizes = churn.term.learner.sizes();
        assert_eq!(
            (sizes.identities, sizes.edges, sizes.connections, sizes.resolved),
            (1, 0, 0, 0)
        );
    }
    assert_eq!(churn.agent.learning.status.snapshot().funnel.total(), 10_000);
}

#[test]
fn a_full_controller_counts_known_edges_and_gives_the_proposals_a_gap() {
    let mut churn = Churn::start(Some(MemoryLimit(1)));
    for port in (1..=1_007).chain([1]) {
        churn.connect("api", "db", port);
    }
    churn.pass_time();
    churn.term.flush(false, Flush::Final);
    churn.pass_time();
    assert_eq!(churn.server.counts()["deployment-db-ingress api:1"], 2);
    assert_eq!(churn.agent.learning.status.snapshot().funnel.lost, 7);
    let status = churn.server.proposals[&ObjectKey::new("shop", "deployment-db-ingress")]
        .status
        .as_ref()
        .unwrap();
    assert_eq!(status.gaps[0].reason, "LostEvents (the controller is full)");
}
