//! Building only what changed, and removing deleted workloads, give the results of a full build.

use proptest::prelude::*;
use proptest::sample::select;

use super::*;
use crate::DeletedWorkload;
use crate::proposal::ConnectionCounts;

type Key = (Workload, Direction);

/// Follows a learner as the agent does: it builds only the proposals whose content changes.
#[derive(Default)]
pub(super) struct Follower {
    cache: BuildCache,
    /// As they were last built.
    pub(super) proposals: BTreeMap<Key, Proposal>,
    /// Their counts, with all that was reported since.
    counts: BTreeMap<Key, ConnectionCounts>,
    /// The subjects with reported counts that were not built since.
    counted: HashSet<Key>,
    /// How many proposals were built.
    builds: usize,
}

pub(super) fn key(proposal: &Proposal) -> Key {
    (proposal.subject.clone(), proposal.direction)
}

impl Follower {
    pub(super) fn follow(&mut self, snapshot: &Snapshot<NoObjects>) -> LearningResult {
        let mut outdated = HashSet::new();
        let result = self.cache.update(snapshot, |change| match change {
            Change::Counts(new) => {
                self.counts.entry(key(new)).or_default().add_to_known(&new.counts());
                self.counted.insert(key(new));
            }
            Change::Content(workload, direction) => {
                outdated.insert((workload.clone(), direction));
            }
        });
        self.build(snapshot, &outdated);
        LearningResult { funnel: self.cache.funnel(snapshot), ..result }
    }

    /// Builds the proposals whose counts wait.
    fn write_counts(&mut self, snapshot: &Snapshot<NoObjects>) {
        self.build(snapshot, &self.counted.clone());
    }

    fn build(&mut self, snapshot: &Snapshot<NoObjects>, subjects: &HashSet<Key>) {
        self.counted.retain(|subject| !subjects.contains(subject));
        self.cache.build(snapshot, subjects, |proposal| {
            self.builds += 1;
            self.counts.insert(key(&proposal), proposal.counts());
            self.proposals.insert(key(&proposal), proposal);
        });
    }
}

/// Denials are listed without counts in the objects.
fn without_counts_of_denials(proposal: &Proposal) -> Proposal {
    let mut proposal = proposal.clone();
    for denial in &mut proposal.denials {
        (denial.count, denial.observations, denial.first, denial.last) = (0, 0, None, None);
    }
    proposal
}

fn packets(ends: &'static [&'static str]) -> impl Strategy<Value = Vec<Observation>> {
    let kinds =
        &["SYN", "SYN n1", "ACK", "UDP new", "SYN ACK reply n1", "RST reply", "PING", "SYN n2"][..];
    let parts =
        (select(ends), 40_000..40_002, select(ends), select(&[53, 80][..]), select(kinds), 1..9);
    let flow = parts.prop_map(|(client, client_port, server, port, kind, second)| {
        let ends = [format!("{client}:{client_port}"), format!("{server}:{port}")];
        let is_reply = usize::from(kind.contains("reply"));
        let mut flow =
            packet(&format!("{} > {} {kind} @{second}", ends[is_reply], ends[1 - is_reply]));
        if kind == "SYN n2" {
            (flow.verdict, flow.drop_reason) = (crate::Verdict::Dropped, Some(DropReason::Policy));
        }
        flow
    });
    prop::collection::vec(flow, 1..25)
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 100, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn the_changes_add_up_to_the_result(flows in packets(&["web", "db", "api", "world"]), limit in 3_usize..9) {
        let mut learner = learner(Config { limits: Limits { proposals: limit, peers: 2, ..Limits::default() }, ..Config::default() });
        let (mut follower, mut edges) = (Follower::default(), BTreeMap::new());
        for flow in &flows {
            learner.observe(flow);
            let (snapshot, all) = (learner.snapshot(None), learner.result());
            let changed = follower.follow(&snapshot);
            follower.write_counts(&snapshot);
            edges.extend(changed.edges.iter().map(|edge| (edge.key(), (edge.count, edge.observations))));
            let cache = &follower.cache;
            prop_assert_eq!((cache.funnel(&snapshot), changed.proposal_count, cache.working_edges()), (all.funnel, all.proposal_count, all.edges.len()));
            for proposal in &all.proposals {
                prop_assert_eq!(without_counts_of_denials(&follower.proposals[&key(proposal)]), without_counts_of_denials(proposal));
            }
            for edge in &all.edges {
                prop_assert_eq!(edges[&edge.key()], (edge.count, edge.observations));
            }
            // Whatever is built is the proposal of a full build, in every field.
            let mut built = Vec::new();
            follower.cache.build(&snapshot, &all.proposals.iter().map(key).collect(), |proposal| built.push(proposal));
            prop_assert_eq!(built, all.proposals);
        }
    }

    #[test]
    fn no_rule_waits_for_counts_and_the_reported_counts_add_up(flows in packets(&["web", "db", "world"]), step in 1_usize..4) {
        let (mut learner, mut follower) = (learner(Config::default()), Follower::default());
        for flows in flows.chunks(step) {
            for flow in flows { learner.observe(flow); }
            follower.follow(&learner.snapshot(None));
            for proposal in learner.result().proposals {
                let built = &follower.proposals[&key(&proposal)];
                prop_assert_eq!((&built.rules, built.uncovered.len()), (&proposal.rules, proposal.uncovered.len()));
                prop_assert_eq!(&follower.counts[&key(&proposal)], &proposal.counts());
            }
        }
    }

    #[test]
    fn an_expired_workload_leaves_the_others_unchanged(before in packets(&["web", "db", "api", "world"]), after in packets(&["db", "api", "world"])) {
        let [kept, expired] = [false, true].map(|expires| {
            let mut learner = learner(Config::default());
            learner.observe(&packet("web:39000 > db:1 SYN @1"));
            for flow in &before { learner.observe(flow); }
            if expires {
                let labels = learner.identities[0].labels.clone().unwrap();
                learner.identities[0].deleted = Some(Arc::new(DeletedWorkload { selector: netenf_policy::Selector::of_labels(labels.clone()), labels }));
                let written = learner.deleted_traffic().unwrap();
                learner.expire(&written).unwrap();
            }
            for flow in &after { learner.observe(flow); }
            learner.result()
        });
        let others: Vec<_> = entries(&kept).into_iter().filter(|entry| !entry.contains("web")).collect();
        prop_assert_eq!(entries(&expired), others);
        let is_other = |denial: &crate::proposal::Denial| [&denial.source, &denial.destination].iter().all(|end| end.peer.name.as_deref() != Some("web"));
        prop_assert_eq!(expired.denials, kept.denials.into_iter().filter(is_other).collect::<Vec<_>>());
        prop_assert_eq!(expired.funnel.total(), kept.funnel.received);
    }
}

#[test]
fn a_new_edge_builds_the_proposals_of_its_ends_and_a_known_one_builds_none() {
    let (mut learner, mut follower) = (learner(Config::default()), Follower::default());
    let flows = [
        "web:40000 > db:1 SYN",
        "db:40000 > web:1 SYN",
        "web:40001 > db:1 SYN",
        "web:40002 > db:2 SYN",
        "db:40003 > web:1 SYN",
    ];
    let built = flows.map(|text| {
        learner.observe(&packet(text));
        let result = follower.follow(&learner.snapshot(None));
        (std::mem::take(&mut follower.builds), result.edges.len(), result.proposal_count)
    });
    assert_eq!(built, [(2, 1, 2), (2, 1, 4), (0, 1, 4), (2, 1, 4), (0, 1, 4)]);
}

#[test]
fn an_update_after_a_snapshot_that_nobody_saw_misses_nothing() {
    let (mut learner, mut follower) = (learner(Config::default()), Follower::default());
    learner.observe(&packet("web:40000 > db:1 SYN"));
    follower.follow(&learner.snapshot(None));
    learner.observe(&packet("web:40001 > db:1 SYN"));
    drop(learner.snapshot(None));
    assert_eq!(follower.follow(&learner.snapshot(None)).edges[0].count, 2);
}
