use std::sync::Arc;

use netenf_learn::NodeState;
use netenf_learn::proposal::{self, ObservedEndpoint, Peer, Reason, Uncovered};
use serde_json::json;

use super::*;

const SMALL: Limits = Limits { edges: 2, unassigned: 2, nodes: 2 };

fn empty_result() -> LearningResult {
    LearningResult {
        entries_over_limit: BTreeMap::new(),
        proposals: Vec::new(),
        proposal_count: 0,
        unassigned: Vec::new(),
        proposals_over_limit: 0,
        funnel: Funnel::default(),
        edges: Vec::new(),
        denials: Vec::new(),
        audited: Vec::new(),
        nodes: BTreeMap::new(),
        window: None,
    }
}

/// A result with an edge, an unassigned item and a node for each name.
fn result_with(names: &[&str], count: u64) -> LearningResult {
    let peer = |name: &str| Peer { name: Some(name.into()), ..Peer::default() };
    let endpoint = |name: &str| Arc::new(ObservedEndpoint { peer: peer(name), labels: None });
    let edge = |name: &&str| ObservedEdge {
        port_names: Vec::new(),
        source: endpoint(name),
        destination: endpoint("db"),
        protocol: netenf_policy::Protocol::Tcp,
        port: 5432,
        count,
        observations: count,
        is_learned: true,
        has_only_failed: false,
        skipped: None,
        first: None,
        last: None,
    };
    let unassigned = |name: &&str| proposal::Unassigned {
        subject: peer("web"),
        direction: netenf_learn::Direction::Egress,
        uncovered: Uncovered {
            id: String::new(),
            peer: peer(name),
            protocol: "TCP".into(),
            port: Some(443),
            reason: Reason::External,
            rule: None,
            count,
            first: None,
            last: None,
            notes: Vec::new(),
        },
    };
    LearningResult {
        edges: names.iter().map(edge).collect(),
        unassigned: names.iter().map(unassigned).collect(),
        nodes: names.iter().map(|name| (Arc::from(*name), NodeState::Connected)).collect(),
        ..empty_result()
    }
}

/// The names and counts of the stored edges and unassigned items, and the nodes.
fn stored(state: &LearnedState) -> (Vec<String>, Vec<String>, Vec<String>) {
    let named = |peer: &PeerRef, count| format!("{} x{count}", peer.name.as_deref().unwrap());
    (
        state.edges.iter().map(|edge| named(&edge.source.peer, edge.count)).collect(),
        state.unassigned.iter().map(|one| named(&one.peer, one.count)).collect(),
        state.nodes.keys().cloned().collect(),
    )
}

#[test]
fn adds_the_counts_of_the_same_entry() {
    let mut state = LearnedState::default();
    state.add(&result_with(&["b", "a"], 2), &RecordedTime::default());
    state.add(&result_with(&["c", "a"], 3), &RecordedTime::default());
    let counted = ["a x5", "b x2", "c x3"].map(str::to_owned).to_vec();
    assert_eq!(
        stored(&state),
        (counted.clone(), counted, ["a", "b", "c"].map(str::to_owned).to_vec())
    );
    assert_eq!(state.dropped, Dropped::default());
}

#[test]
fn equal_endpoints_share_their_memory_after_reading() {
    let mut state = LearnedState::default();
    state.add(&result_with(&["a", "b"], 1), &RecordedTime::default());
    let read = record::read("part", record::write(&state).unwrap().as_bytes()).unwrap();
    assert_eq!(stored(&read), stored(&state));
    assert!(Arc::ptr_eq(&read.edges[0].destination, &read.edges[1].destination));
}

#[test]
fn the_stored_entries_do_not_depend_on_the_order_of_recordings() {
    let orders = [[["d", "a"], ["c", "b"]], [["c", "b"], ["d", "a"]]].map(|order| {
        let mut state = LearnedState::default();
        for names in order {
            state.add_within(&result_with(&names, 1), SMALL);
        }
        assert_eq!(state.dropped, Dropped { edges: 2, unassigned: 2, nodes: 2, denials: 0 });
        stored(&state)
    });
    let counted = ["a x1", "b x1"].map(str::to_owned).to_vec();
    let expected = (counted.clone(), counted, ["a", "b"].map(str::to_owned).to_vec());
    assert_eq!(orders, [expected.clone(), expected]);
}

#[test]
fn counts_dropped_entries_each_time_they_are_learned() {
    let mut state = LearnedState::default();
    for _ in 0..3 {
        state.add_within(&result_with(&["a", "b", "c"], 1), SMALL);
    }
    assert_eq!(state.dropped, Dropped { edges: 3, unassigned: 3, nodes: 3, denials: 0 });
    assert_eq!(stored(&state).0, ["a x3", "b x3"]);
    let warning = state.warning().unwrap();
    assert!(warning.contains("3 more connections are not evaluated"), "{warning}");
    assert_eq!(LearnedState::default().warning(), None);
}

#[test]
fn counters_do_not_overflow() {
    let largest = LearningResult {
        funnel: Funnel {
            received: u64::MAX,
            learned: u64::MAX,
            skipped: [("Reply", u64::MAX)].into(),
            uncovered: u64::MAX,
            violations: u64::MAX,
            errors: u64::MAX,
            lost: u64::MAX,
        },
        ..result_with(&["a"], u64::MAX)
    };
    let mut state = LearnedState {
        dropped: Dropped { edges: u64::MAX, ..Dropped::default() },
        ..LearnedState::default()
    };
    state.add_within(&largest, Limits { edges: 1, ..SMALL });
    state.add_within(&result_with(&["b"], 1), Limits { edges: 1, ..SMALL });
    state.add_within(&largest, SMALL);
    assert_eq!(state.funnel(), largest.funnel);
    assert_eq!(state.dropped.edges, u64::MAX);
    let (edges, unassigned, _) = stored(&state);
    assert_eq!((edges, unassigned.len()), (vec![format!("a x{}", u64::MAX)], 2));
}

#[test]
fn reads_the_state_of_earlier_and_later_versions() {
    let state: LearnedState = serde_json::from_str("{\"received\": 7, \"later\": true}").unwrap();
    assert_eq!((state.received, state.dropped), (7, Dropped::default()));
}

#[test]
fn our_node_agent_is_dropped_from_stored_plugins() {
    for (stored, expected) in [
        (json!(["Network Enforcer"]), json!([])),
        (json!(["Cilium", "Network Enforcer"]), json!(["Cilium"])),
    ] {
        let read = migrate::read_enforcement(json!({"enforcing": stored})).unwrap();
        assert_eq!(json!(read)["enforcing"], expected);
    }
}

#[test]
fn adds_many_entries_to_many() {
    let names: Vec<String> = (0..20_000).map(|number| format!("n{number}")).collect();
    let learned = result_with(&names.iter().map(String::as_str).collect::<Vec<_>>(), 1);
    let mut state = LearnedState::default();
    state.add(&learned, &RecordedTime::default());
    state.add(&learned, &RecordedTime::default());
    assert_eq!(
        (state.edges.len(), state.unassigned.len(), state.nodes.len()),
        (20_000, 10_000, 10_000)
    );
    assert_eq!(state.dropped, Dropped { edges: 0, unassigned: 20_000, nodes: 20_000, denials: 0 });
}

/// The newest denials are kept, and the others are counted.
#[test]
fn limits_denials_by_others() {
    let denial = |number: usize| -> Violation {
        serde_json::from_value(json!({
            "id": format!("d{number}"), "direction": "Egress", "source": {}, "dest": {}, "protocol": "TCP",
            "action": "protect", "reason": "DeniedByPolicy", "count": 2,
            "firstSeen": "2026-09-01T00:00:00Z", "lastSeen": format!("2026-09-01T00:{:02}:{:02}Z", number / 60, number % 60),
        }))
        .unwrap()
    };
    let mut state = LearnedState::default();
    state.add_denials((0..MAX_DENIALS + 5).map(denial).collect());
    state.add_denials(vec![denial(MAX_DENIALS)]);
    let kept = &state.denied_by_others;
    assert_eq!((kept.len(), state.dropped.denials), (MAX_DENIALS, 5));
    let first: Vec<(&str, i64)> = kept.iter().take(5).map(|one| (&*one.id, one.count)).collect();
    assert_eq!(first, [("d1004", 2), ("d1003", 2), ("d1002", 2), ("d1001", 2), ("d1000", 4)]);
}

#[test]
fn a_scan_displaces_no_attempt_of_another_client() {
    let edges = result_with(&["scanner", "web"], 1).edges;
    let scan = (1..=10_005).map(|port| ObservedEdge { port, ..edges[0].clone() });
    let attempts =
        scan.chain([edges[1].clone()]).map(|edge| SavedEdge::new(&edge, &mut HashMap::new()));
    let mut state = LearnedState { attempts: attempts.collect(), ..LearnedState::default() };
    state.limit_attempts();
    assert_eq!((state.attempts.len(), state.dropped.denials), (MAX_ATTEMPTS, 6));
    assert!(state.attempts.iter().any(|edge| edge.source.peer.name.as_deref() == Some("web")));
}
