//! Tests learning without an API server: [`ApiServer`] stores what is written, and learning is
//! interrupted anywhere.

use std::collections::BTreeMap;

use netenf_api::{WorkloadNetworkPolicy, WorkloadNetworkPolicyProposal};
use netenf_cluster::queue::{self, Limits};
use netenf_cluster::watch::Change;
use netenf_flows::{Receipt, Record};
use netenf_learn::Learner;
use netenf_learn::observation::Observation;
use netenf_objects::ObjectNames;
use netenf_proposals::lifecycle::Resource;
use netenf_reconcile::{ManagedObject, Step};
use prometheus_client::registry::Registry;
use proptest::prelude::*;
use proptest::sample::Index as Position;

use super::*;
use crate::compressed::Compressed;
use crate::object_cache::CachedPolicy;
use crate::object_cache::ObjectCache;
use crate::pending_changes::DraftOutcome;
use crate::reconciler::{Plan, Stored, plan_learned};
use crate::source::{Client, Recording, Server};
use crate::test_flow::opened_connection;

mod answers;
mod backlog;
mod counts;
mod deleted_workload;
mod dns_cache;
mod earlier_namespace;
mod late_objects;
mod memory;

const SOURCE: &str = "replay:/recording";

/// The stored objects and the Lease.
#[derive(Default)]
struct ApiServer {
    proposals: BTreeMap<ObjectKey, WorkloadNetworkPolicyProposal>,
    policies: BTreeMap<ObjectKey, WorkloadNetworkPolicy>,
    lease_annotation: Option<String>,
    /// The latest resource version.
    version: u64,
    /// Number of writes so far.
    writes: u64,
    /// The agent is killed when it tries to write more often.
    max_writes: u64,
    /// Numbers of the writes that get no answer.
    unanswered: BTreeSet<u64>,
}

/// The agent was killed.
struct Killed;

struct Agent {
    learning: Arc<Learning>,
}

impl Agent {
    fn start(server: &ApiServer) -> Self {
        let mut registry = Registry::default();
        let mut cache = ObjectCache::default();
        for (key, proposal) in &server.proposals {
            cache.proposals.insert(key.clone(), Compressed::new(proposal).unwrap());
        }
        cache.policies = server
            .policies
            .iter()
            .map(|(key, policy)| (key.clone(), CachedPolicy::new(policy).unwrap()))
            .collect();
        let queue = Queue::new(Limits::default(), queue::Metrics::new(&mut registry));
        let learning = Learning {
            source: Arc::new(Recording("/recording".into())),
            certificates: None,
            sockets: None,
            table_writer: None,
            config: Config::default(),
            memory_limit: None,
            backend: Backend::Kubernetes,
            flush_interval: Duration::from_secs(5),
            status_interval: Duration::ZERO,
            index: Arc::default(),
            pending_kinds: watch::channel(BTreeSet::new()).1,
            leadership: Leadership::without_election(),
            cache: SharedObjectCache::new(cache),
            queue: Arc::new(queue),
            metrics: Metrics::new(&mut registry),
            flow_buffer: FlowBuffer::default(),
            status: SharedStatus::default(),
            drops: crate::drops::SharedDrops::default(),
            drop_events: None,
            source_states: watch::channel(State::Idle).0,
            lease_annotation: watch::channel(None).0,
            stop: watch::channel(false).1,
        };
        Self { learning: Arc::new(learning) }
    }

    /// Replaces the recording with a live server.
    fn reading_from(mut self, server: Server) -> Self {
        let address = "127.0.0.1:7443".parse().unwrap();
        Arc::get_mut(&mut self.learning).unwrap().source =
            Arc::new(Client { server, address, server_name: None, certificates: None });
        self
    }

    /// Learns `flows` from where the agent before stopped. Flushes before each position in
    /// `flushes`, and at the end.
    fn learn(
        &self,
        server: &mut ApiServer,
        flows: &[Observation],
        flushes: &[usize],
        flush: Flush,
    ) -> Result<(), Killed> {
        let annotation = server.lease_annotation.as_deref();
        let written_until = annotation.and_then(|text| parse_annotation(text, SOURCE));
        let written_until = written_until.unwrap_or(Timestamp(0));
        let since = written_until.minus(Start::MARGIN);
        self.learning.cache.lock().pending = PendingChanges::new(Some(written_until));
        let mut term = Term::new(&self.learning, Some(written_until));
        for (position, flow) in flows.iter().enumerate() {
            if flushes.contains(&position) {
                self.flush(&mut term, server, flush)?;
            }
            if flow.time.is_some_and(|time| time >= since) {
                term.add_record(Record::Flow(flow.clone()));
            }
        }
        term.flush(true, flush);
        self.write(server)
    }

    fn flush(&self, term: &mut Term, server: &mut ApiServer, flush: Flush) -> Result<(), Killed> {
        term.has_news = true;
        term.flush(false, flush);
        self.write(server)?;
        let written_until = self.learning.cache.lock().pending.written_until();
        server.lease_annotation = written_until.map(|until| format_annotation(SOURCE, until));
        Ok(())
    }

    /// Writes all pending changes, one key after the other, as the reconciler does.
    fn write(&self, server: &mut ApiServer) -> Result<(), Killed> {
        let mut cache = self.learning.cache.lock();
        drop(cache.pending.release_violations());
        let keys: BTreeSet<_> =
            cache.pending.take_keys_to_queue().into_iter().chain(cache.keys()).collect();
        for key in keys {
            let creation = self.learning.index.read().unwrap().namespace_creation(&key.namespace);
            while let Some(Plan { steps, draft: Some(draft) }) = {
                let proposal = cache.proposal(&key);
                let policy = cache.policy(&key);
                plan_learned(
                    &mut cache,
                    Stored { key: &key, proposal: proposal.as_ref(), policy: policy.as_ref() },
                    creation,
                )
            } {
                let mut is_answered = true;
                for step in steps {
                    server.execute(&key, step)?;
                    is_answered &= !server.unanswered.contains(&server.writes);
                    server.update_cache(&key, &mut cache);
                    if !is_answered {
                        break;
                    }
                }
                if is_answered {
                    cache.pending.finish_draft(&key, &draft, DraftOutcome::Written);
                    break;
                }
            }
        }
        Ok(())
    }
}

impl Term {
    /// Flushes without learning in between.
    fn flush(&mut self, has_ended: bool, flush: Flush) {
        self.has_news |= flush == Flush::Final;
        if let Some(task) = self.start_flush(has_ended, flush) {
            self.finish_flush(task.run());
        }
    }
}

impl ApiServer {
    /// A server with the policy of [`policy`].
    fn new() -> Self {
        let mut server = Self { max_writes: u64::MAX, ..Self::default() };
        server.policies.insert(ObjectKey::new("shop", "deployment-web-egress"), policy());
        server
    }

    fn execute(&mut self, key: &ObjectKey, step: Step) -> Result<(), Killed> {
        if self.writes == self.max_writes {
            return Err(Killed);
        }
        self.writes += 1;
        self.version += 1;
        let version = Some(self.version.to_string());
        match step {
            Step::Create(ManagedObject::CustomResource(Resource::Proposal(proposal))) => {
                assert!(!self.proposals.contains_key(key), "{key} is created twice");
                let mut proposal = Arc::unwrap_or_clone(proposal);
                (proposal.status, proposal.metadata.resource_version) = (None, version);
                self.proposals.insert(key.clone(), proposal);
            }
            Step::Replace(ManagedObject::CustomResource(Resource::Proposal(proposal))) => {
                let stored = self.proposals.get_mut(key).unwrap();
                (stored.spec, stored.metadata.resource_version) = (proposal.spec.clone(), version);
            }
            Step::ReplaceStatus(Resource::Proposal(proposal)) => {
                let stored = self.proposals.get_mut(key).unwrap();
                stored.status.clone_from(&proposal.status);
                stored.metadata.resource_version = version;
            }
            Step::ReplaceStatus(Resource::Policy(policy)) => {
                let stored = self.policies.get_mut(key).unwrap();
                // Times lose their fractions in JSON.
                stored.status = serde_json::from_value(serde_json::json!(policy.status)).unwrap();
                stored.metadata.resource_version = version;
            }
            Step::Event(_) => {}
            other => panic!("learning does not plan this: {other:?}"),
        }
        Ok(())
    }

    fn update_cache(&self, key: &ObjectKey, cache: &mut ObjectCache) {
        if let Some(proposal) = self.proposals.get(key) {
            cache.proposals.insert(key.clone(), Compressed::new(proposal).unwrap());
        }
        if let Some(policy) = self.policies.get(key) {
            cache.policies.insert(key.clone(), CachedPolicy::new(policy).unwrap());
        }
    }

    /// The rules and violations, and whether each has a connection.
    fn facts(&self) -> Vec<(String, bool)> {
        self.counts().into_iter().map(|(name, count)| (name, count > 0)).collect()
    }

    /// The counts of all rules and violations.
    fn counts(&self) -> BTreeMap<String, i64> {
        let mut counts = BTreeMap::new();
        for (ObjectKey { name, .. }, proposal) in &self.proposals {
            for rule in &proposal.status.as_ref().unwrap().rules {
                let peer = rule.peer.name.as_deref().unwrap();
                counts.insert(format!("{name} {peer}:{}", rule.port.unwrap()), rule.count);
            }
        }
        for (ObjectKey { name, .. }, policy) in &self.policies {
            let Some(status) = &policy.status else { continue };
            for violation in &status.violations {
                let peer = violation.dest.name.as_deref().unwrap();
                let port = violation.dst_port.unwrap();
                counts.insert(format!("{name} denies {peer}:{port}"), violation.count);
            }
            counts.insert(format!("{name} denies in total"), status.violation_count);
        }
        counts
    }
}

/// A policy that allows the Deployment web to connect to db only.
fn policy() -> WorkloadNetworkPolicy {
    serde_json::from_value(serde_json::json!({
        "apiVersion": "networkenforcer.kubewarden.io/v1alpha1", "kind": "WorkloadNetworkPolicy",
        "metadata": {"name": "deployment-web-egress", "namespace": "shop", "uid": "1", "resourceVersion": "1",
            "labels": {"networkenforcer.kubewarden.io/promoted-from": "deployment-web-egress"}},
        "spec": {"mode": "monitor", "backend": "kubernetes", "kubernetes": {
            "podSelector": {"matchLabels": {"app": "web"}}, "policyTypes": ["Egress"],
            "egress": [{"to": [{"podSelector": {"matchLabels": {"app": "db"}}}]}],
        }},
    }))
    .unwrap()
}

/// A flush after which counts may wait.
fn periodic() -> Flush {
    Flush::Periodic(Instant::now())
}

/// Source, destination and port.
type Flow = (&'static str, &'static str, u16);

fn flows() -> impl Strategy<Value = Vec<Flow>> {
    let workload = || prop::sample::select(vec!["web", "db", "cache", "api"]);
    let flow = (workload(), workload(), 1_u16..4);
    let flow = flow.prop_filter("two workloads", |(from, to, _)| from != to);
    prop::collection::vec(flow, 1..40)
}

/// One new connection a second.
fn observations(flows: &[Flow]) -> Vec<Observation> {
    let flows = flows.iter().zip(1000..);
    flows.map(|((from, to, port), second)| opened_connection(from, to, *port, second)).collect()
}

/// Learns with one agent that is never killed.
fn learn(flows: &[Observation], flushes: &[usize], flush: Flush) -> ApiServer {
    let mut server = ApiServer::new();
    assert!(Agent::start(&server).learn(&mut server, flows, flushes, flush).is_ok());
    server
}

/// Learns with agents that are killed, each after up to `writes` further writes, and then with one
/// that is not.
fn learn_with_kills(
    flows: &[Observation],
    flushes: &[usize],
    flush: Flush,
    kills: &[Position],
    writes: u64,
) -> ApiServer {
    let mut server = ApiServer::new();
    for kill in kills {
        let further = kill.index(usize::try_from(writes).unwrap() + 1);
        server.max_writes = server.writes + u64::try_from(further).unwrap();
        let _ = Agent::start(&server).learn(&mut server, flows, flushes, flush);
    }
    server.max_writes = u64::MAX;
    assert!(Agent::start(&server).learn(&mut server, flows, flushes, flush).is_ok());
    server
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    #[ignore = "slow; `make test-slow` runs it"]
    fn a_kill_between_any_two_writes_loses_no_rule_and_no_violation(
        flows in flows(),
        flushes in prop::collection::vec(0_usize..40, 0..6),
        kills in prop::collection::vec(any::<Position>(), 1..4),
    ) {
        let flows = observations(&flows);
        let expected = learn(&flows, &flushes, periodic());
        let found = learn_with_kills(&flows, &flushes, periodic(), &kills, expected.writes);
        prop_assert_eq!(found.facts(), expected.facts());
    }

    /// An unanswered write may be stored or not.
    #[test]
    #[ignore = "slow; `make test-slow` runs it"]
    fn a_lost_answer_loses_nothing(
        flows in flows(),
        flushes in prop::collection::vec(0_usize..40, 0..6),
        unanswered in prop::collection::vec(any::<Position>(), 1..6),
    ) {
        let flows = observations(&flows);
        let expected = learn(&flows, &flushes, Flush::Final);
        let mut server = ApiServer::new();
        let size = usize::try_from(expected.writes).unwrap() + 1;
        server.unanswered =
            unanswered.iter().map(|write| u64::try_from(write.index(size)).unwrap()).collect();
        prop_assert!(Agent::start(&server).learn(&mut server, &flows, &flushes, Flush::Final).is_ok());
        prop_assert_eq!(server.facts(), expected.facts());
        let counts = server.counts();
        prop_assert!(expected.counts().iter().all(|(name, count)| counts[name] >= *count));
    }

    #[test]
    #[ignore = "slow; `make test-slow` runs it"]
    fn a_new_leader_rewrites_nothing(
        flows in flows(),
        flushes in prop::collection::vec(0_usize..40, 0..6),
    ) {
        let flows = observations(&flows);
        let mut server = learn(&flows, &flushes, periodic());
        server.lease_annotation = flows.last().unwrap().time.map(|until| format_annotation(SOURCE, until));
        let before = server.writes;
        prop_assert!(Agent::start(&server).learn(&mut server, &flows, &flushes, periodic()).is_ok());
        prop_assert_eq!(server.writes, before);
    }
}

#[test]
fn the_number_of_flushes_does_not_change_the_counts() {
    let destination = |second: i64| if second % 2 == 0 { "db" } else { "cache" };
    let flows: Vec<Observation> = (1000..1030)
        .map(|second| opened_connection("web", destination(second), 1, second))
        .collect();
    let every_flow: Vec<usize> = (0..30).collect();
    let once = learn(&flows, &[], Flush::Final).counts();
    let often = learn(&flows, &every_flow, Flush::Final).counts();
    assert_eq!(often, once);
    assert_eq!(once["deployment-web-egress denies cache:1"], 15);
    assert_eq!(once["deployment-db-ingress web:1"], 15);
}

#[rstest::rstest]
fn a_violation_that_is_written_after_the_time_in_the_lease_is_not_counted_again(
    #[values(0, 1, 123_456_789, 999_999_999)] nanoseconds: i64,
) {
    let mut flows = observations(&[("web", "db", 1), ("web", "cache", 1)]);
    flows[1].time.as_mut().unwrap().0 += nanoseconds;
    let mut server = learn(&flows, &[], periodic());
    let writes = server.writes;
    for _ in 0..3 {
        server.lease_annotation = flows[0].time.map(|until| format_annotation(SOURCE, until));
        assert!(Agent::start(&server).learn(&mut server, &flows, &[], periodic()).is_ok());
    }
    assert_eq!(server.counts()["deployment-web-egress denies cache:1"], 1);
    assert_eq!(server.writes, writes);
}

#[test]
fn repeated_flows_cause_no_writes() {
    let flows: Vec<Observation> =
        (1000..1060).map(|second| opened_connection("api", "db", 1, second)).collect();
    let every_flow: Vec<usize> = (0..60).collect();
    let server = learn(&flows, &every_flow, periodic());
    // The creation and the status of one proposal for each direction.
    assert_eq!(server.writes, 4);
}

#[test]
fn a_report_is_acknowledged_after_it_is_written() {
    let mut server = ApiServer::new();
    let agent = Agent::start(&server);
    let mut term = Term::new(&agent.learning, None);
    let (sender, acknowledged) = watch::channel(0);
    let receipt = |sequence| Delivery::Receipt(Receipt::new(sequence, sender.clone()));
    term.receive(Record::Flow(opened_connection("api", "db", 1, 1000)).into());
    term.receive(receipt(1));
    term.flush(false, periodic());
    term.acknowledge_written();
    assert_eq!(*acknowledged.borrow(), 0, "nothing is written yet");
    // A violation is written to the status of the policy.
    term.receive(Record::Flow(opened_connection("web", "cache", 1, 1001)).into());
    term.receive(receipt(2));
    assert!(agent.write(&mut server).is_ok());
    term.acknowledge_written();
    assert_eq!(*acknowledged.borrow(), 1, "the second report is not flushed");
    term.flush(false, periodic());
    assert_eq!(*acknowledged.borrow(), 1);
    assert!(agent.write(&mut server).is_ok());
    term.flush(false, periodic());
    assert_eq!(*acknowledged.borrow(), 2);
    // An empty report has nothing to wait for.
    term.receive(receipt(3));
    term.flush(false, periodic());
    assert_eq!(*acknowledged.borrow(), 3);
}

#[tokio::test]
async fn at_the_end_one_waiting_object_does_not_delay_acknowledgements() {
    let mut server = ApiServer::new();
    let agent = Agent::start(&server);
    let mut term = Term::new(&agent.learning, None);
    let (sender, mut acknowledged) = watch::channel(0);
    let receipt = |sequence| Delivery::Receipt(Receipt::new(sequence, sender.clone()));
    for (sequence, destination) in [(1, "db"), (2, "cache")] {
        term.receive(Record::Flow(opened_connection("api", destination, 1, 1000)).into());
        term.receive(receipt(sequence));
        term.flush(false, periodic());
        if sequence == 1 {
            assert!(agent.write(&mut server).is_ok());
        }
    }
    // No worker takes this key, so the queue is never idle.
    agent.learning.enqueue([ObjectKey::new("shop", "waits")], queue::Priority::Normal);
    let learning = agent.learning.wait_for_facts(&mut term);
    let writing = async {
        acknowledged.wait_for(|sequence| *sequence == 1).await.unwrap();
        assert!(agent.write(&mut server).is_ok());
        acknowledged.wait_for(|sequence| *sequence == 2).await.unwrap();
    };
    let both = async { tokio::join!(learning, writing) };
    tokio::time::timeout(Duration::from_secs(30), both).await.unwrap();
}

#[test]
fn unreadable_lines_count_as_errors() {
    let agent = Agent::start(&ApiServer::new());
    let mut term = Term::new(&agent.learning, None);
    term.count_unreadable(2);
    term.count_unreadable(3);
    term.flush(true, Flush::Final);
    let funnel = agent.learning.status.snapshot().funnel;
    assert_eq!((funnel.received, funnel.errors), (3, 3));
}

/// The flush does not need the learner, which goes on with new flows.
#[test]
fn flows_that_arrive_during_a_flush_are_written_with_the_next_one() {
    let mut server = ApiServer::new();
    let agent = Agent::start(&server);
    let mut term = Term::new(&agent.learning, None);
    let connect = |term: &mut Term, second| {
        term.add_record(Record::Flow(opened_connection("api", "db", 1, second)));
    };
    connect(&mut term, 1000);
    let flush = term.start_flush(false, Flush::Final).unwrap();
    connect(&mut term, 1001);
    connect(&mut term, 1002);
    term.finish_flush(flush.run());
    assert!(agent.write(&mut server).is_ok());
    assert_eq!(server.counts()["deployment-db-ingress api:1"], 1);
    term.flush(false, Flush::Final);
    assert!(agent.write(&mut server).is_ok());
    assert_eq!(server.counts()["deployment-db-ingress api:1"], 3);
}

/// All flows of one of Goldmane's windows have the same time.
#[test]
fn flows_that_did_not_reach_the_leader_before_make_rules_and_violations() {
    let window = [("web", "cache"), ("web", "api"), ("db", "cache")];
    let window = window.map(|(from, to)| opened_connection(from, to, 1, 1000));
    let mut server = learn(&window[..1], &[], Flush::Final);
    server.lease_annotation = window[0].time.map(|until| format_annotation(SOURCE, until));
    let agent = Agent::start(&server).reading_from(Server::Goldmane);
    assert!(agent.learn(&mut server, &window, &[], Flush::Final).is_ok());
    assert_eq!(server.facts(), learn(&window, &[], Flush::Final).facts());
    assert_eq!(server.counts()["deployment-web-egress denies cache:1"], 1);
}

#[rstest::rstest]
#[case::proposal("api", Kind::Proposal)]
#[case::policy("web", Kind::Policy)]
fn the_rules_of_a_deleted_object_return_only_with_new_connections(
    #[case] client: &str,
    #[case] kind: Kind,
) {
    let mut server = ApiServer::new();
    let agent = Agent::start(&server);
    let mut term = Term::new(&agent.learning, None);
    let mut connect = |server: &mut ApiServer, port, second| {
        term.add_record(Record::Flow(opened_connection(client, "cache", port, second)));
        assert!(agent.flush(&mut term, server, periodic()).is_ok());
    };
    connect(&mut server, 1, 1000);
    connect(&mut server, 1, 1001);

    server.proposals.retain(|_, _| kind != Kind::Proposal);
    server.policies.retain(|_, _| kind != Kind::Policy);
    agent.learning.cache.lock().apply(&Change::Listed(kind, ObjectNames::default()));
    connect(&mut server, 2, 1002);
    connect(&mut server, 3, 1003);

    let key = ObjectKey::new("shop", format!("deployment-{client}-egress"));
    let rules = |server: &ApiServer| -> Vec<_> {
        let status = server.proposals[&key].status.as_ref().unwrap();
        status.rules.iter().map(|rule| (rule.port.unwrap(), rule.count)).collect()
    };
    assert_eq!(rules(&server), [(2, 1), (3, 1)]);
    connect(&mut server, 1, 1004);
    assert_eq!(rules(&server), [(1, 1), (2, 1), (3, 1)]);
    let status = server.proposals[&key].status.as_ref().unwrap();
    let starts = [&status.learned_since, &status.rules[0].first_seen];
    let second_port = status.rules[1].first_seen.as_ref().unwrap().0.as_second();
    assert_eq!(starts.map(|time| time.as_ref().unwrap().0.as_second()), [second_port - 1; 2]);
}

#[test]
fn closing_old_connections_frees_them_and_changes_no_proposal() {
    let learner = || Learner::new(Config::default(), Index::default());
    let (mut closing, mut keeping) = (learner(), learner());
    let flows = observations(&[("web", "db", 1)].repeat(1000));
    // A second node reports each connection 100 seconds late.
    for (late, current) in flows.iter().zip(&flows[100..]) {
        for flow in [current, late] {
            closing.observe(flow);
            keeping.observe(flow);
        }
        closing.close_old_connections();
    }
    assert_eq!((closing.sizes().connections, keeping.sizes().connections), (180, 1000));
    assert_eq!(closing.result().proposals, keeping.result().proposals);
}

#[rstest::rstest]
fn a_violation_is_not_counted_as_uncovered_too(
    #[values(&[][..], &[1][..], &[1, 2][..])] flushes: &[usize],
) {
    let mut server = ApiServer::new();
    let agent = Agent::start(&server);
    let mut term = Term::new(&agent.learning, None);
    for (mut flow, count) in observations(&[("web", "outside", 443); 3]).into_iter().zip(1..) {
        let world = netenf_learn::ReportedIdentity {
            entities: netenf_learn::Entities::WORLD,
            ..Default::default()
        };
        (flow.destination.identity, flow.destination.address) =
            (world.into(), Some([203, 0, 113, 9].into()));
        term.add_record(Record::Flow(flow));
        if flushes.contains(&count) || count == 3 {
            assert!(agent.flush(&mut term, &mut server, periodic()).is_ok());
        }
    }
    assert!(agent.flush(&mut term, &mut server, Flush::Final).is_ok());

    let status = server.policies.into_values().next().unwrap().status.unwrap();
    assert_eq!(
        (status.violation_count, status.uncovered.iter().map(|item| item.count).sum::<i64>()),
        (3, 0)
    );
}
