//! Building only what changed, and removing deleted workloads, give the results of a full build.

use proptest::prelude::*;
use proptest::sample::select;

use super::*;
use crate::DeletedWorkload;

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
        let (mut cache, mut proposals, mut edges) = (BuildCache::default(), BTreeMap::new(), BTreeMap::new());
        for flow in &flows {
            learner.observe(flow);
            let (changed, all) = (learner.snapshot(None).changed_proposals(&mut cache).finish(), learner.result());
            proposals.extend(changed.proposals.into_iter().map(|new| ((new.subject.clone(), new.direction), new)));
            edges.extend(changed.edges.iter().map(|edge| (edge.key(), (edge.count, edge.observations))));
            prop_assert_eq!((changed.funnel, changed.proposal_count, cache.working_edges()), (all.funnel, all.proposal_count, all.edges.len()));
            for proposal in &all.proposals {
                prop_assert_eq!(&proposals[&(proposal.subject.clone(), proposal.direction)], proposal);
            }
            for edge in &all.edges {
                prop_assert_eq!(edges[&edge.key()], (edge.count, edge.observations));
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
fn a_new_edge_builds_only_the_proposals_of_its_ends() {
    let (mut learner, mut cache) = (learner(Config::default()), BuildCache::default());
    let built =
        ["web:40000 > db:1 SYN", "api:40000 > web:1 SYN", "db:40000 > api:1 SYN"].map(|text| {
            learner.observe(&packet(text));
            let result = learner.snapshot(None).changed_proposals(&mut cache).finish();
            (result.proposals.len(), result.edges.len(), result.proposal_count)
        });
    assert_eq!(built, [(2, 1, 2), (2, 1, 4), (2, 1, 6)]);
}
