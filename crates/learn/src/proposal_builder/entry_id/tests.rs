//! Complete ids as they are stored in objects. If one changes, so do the ids of stored entries:
//! undo the rename.

use netenf_policy::{Labels, Operator, Protocol, Requirement, Selector};
use rstest::rstest;

use crate::identity::{SelectorOrigin, Workload, WorkloadSelector};
use crate::observation::Direction;
use crate::proposal::{Peer, RulePeer};
use crate::proposal_builder::draft::{Draft, TrafficDetails, UncoveredKey};
use crate::proposal_builder::unassigned::UnassignedTraffic;
use crate::{Config, Limits};

fn draft() -> Draft {
    let selector = labels("app", "web");
    Draft::new(WorkloadSelector {
        selector,
        origin: SelectorOrigin::Object,
        left_out: crate::label::Keys::new(),
        also_selected: vec![],
    })
}

fn labels(key: &str, value: &str) -> Selector {
    Selector::of_labels([(key, value)].into_iter().collect::<Labels>())
}

fn full_peer() -> Peer {
    Peer {
        kind: Some("Deployment".into()),
        namespace: Some("shop".into()),
        name: Some("db".into()),
        identity: Some("cluster.local/ns/shop/sa/db".into()),
        address: Some("10.0.0.4".parse().unwrap()),
        addresses: vec!["10.0.0.4".parse().unwrap(), "fd00::4".parse().unwrap()],
        names: vec!["db.example.com".into()],
        service: Some("shop/db".into()),
    }
}

#[rstest]
#[case::nothing(Peer::default(), None, "u4j5r0j")]
#[case::port(Peer::default(), Some(5432), "uy7vjsp")]
#[case::kind(Peer { kind: full_peer().kind, ..Peer::default() }, None, "uhpk297")]
#[case::namespace(Peer { namespace: full_peer().namespace, ..Peer::default() }, None, "u4sd8ck")]
#[case::name(Peer { name: full_peer().name, ..Peer::default() }, None, "u5n4hrb")]
#[case::identity(Peer { identity: full_peer().identity, ..Peer::default() }, None, "uhdyswc")]
#[case::address(Peer { address: full_peer().address, ..Peer::default() }, None, "uaapqtq")]
#[case::addresses(Peer { addresses: full_peer().addresses, ..Peer::default() }, None, "udqdygx")]
#[case::names(Peer { names: full_peer().names, ..Peer::default() }, None, "u9mzrbv")]
#[case::service(Peer { service: full_peer().service, ..Peer::default() }, None, "uhg7asj")]
#[case::everything(full_peer(), Some(5432), "u7rc52p")]
fn ids_of_uncovered_entries_are_stable(
    #[case] peer: Peer,
    #[case] port: Option<u16>,
    #[case] expected: &str,
) {
    let mut draft = draft();
    let key = UncoveredKey { peer, protocol: "TCP".into(), port };
    draft.add_uncovered(key, TrafficDetails::default());
    let web = Workload::new("shop", "Deployment", "web");
    let proposal = draft.build_proposal(&web, Direction::Egress, &Config::default());
    assert_eq!(proposal.uncovered[0].id, expected);
}

#[rstest]
#[case::ingress(Direction::Ingress, "ummsm5d")]
#[case::egress(Direction::Egress, "ub8pmwc")]
fn ids_of_unassigned_entries_are_stable(#[case] direction: Direction, #[case] expected: &str) {
    let mut unassigned = UnassignedTraffic::default();
    let key = UncoveredKey { peer: full_peer(), protocol: "ICMP".into(), port: None };
    unassigned.add(full_peer(), direction, key, TrafficDetails::default());
    assert_eq!(unassigned.into_list()[0].uncovered.id, expected);
}

fn pods() -> RulePeer {
    let requirement = |operator| Requirement { key: "tier".into(), operator };
    let requirements = vec![
        requirement(Operator::In(vec!["a".into()])),
        requirement(Operator::NotIn(vec!["b".into()])),
        requirement(Operator::Exists),
        requirement(Operator::DoesNotExist),
    ];
    RulePeer::Pods {
        namespace: "shop".into(),
        selector: Selector { requirements, ..labels("app", "db") },
    }
}

#[rstest]
#[case::pods(pods(), Protocol::Tcp, "seaad46")]
#[case::block(RulePeer::Block("10.0.0.0/8".parse().unwrap()), Protocol::Udp, "ss35wks")]
#[case::account(RulePeer::Account("cluster.local/ns/shop/sa/db".into()), Protocol::Sctp, "sssc76s")]
fn ids_of_suggestions_are_stable(
    #[case] rule: RulePeer,
    #[case] protocol: Protocol,
    #[case] expected: &str,
) {
    let mut draft = draft();
    for port in [2000, 2001] {
        draft.add_rule(rule.clone(), full_peer(), (protocol, port), TrafficDetails::default());
    }
    let limits = Limits { suggest_range: 2, ..Limits::default() };
    let web = Workload::new("shop", "Deployment", "web");
    let config = Config { limits, ..Config::default() };
    let proposal = draft.build_proposal(&web, Direction::Ingress, &config);
    assert_eq!(proposal.suggestions[0].id, expected);
}
