use rstest::rstest;

use super::*;
use crate::NoObjects;
use crate::observation::{
    DropReason, Event, NodeState, Provider, ReportedIdentity, Reporter, ServiceRef,
};
use crate::proposal::{LearningResult, Proposal, Provenance, Reason};
use crate::test_observation::{packet, pod};
use crate::{BuildCache, Change, Direction, ExternalPeers, Limits, Scope, Subjects};

mod changes;
mod dns;

fn learner(config: Config) -> Learner<NoObjects> {
    Learner::new(config, NoObjects)
}

/// The result of packets. Checks that it does not depend on their order or on how it is built.
fn learn_with(config: &Config, packets: &[Observation]) -> LearningResult {
    let result_of = |packets: &mut dyn Iterator<Item = &Observation>| {
        let mut learner = learner(config.clone());
        packets.for_each(|packet| learner.observe(packet));
        learner.result()
    };
    let result = result_of(&mut packets.iter());
    let mut closed = Learner::new(config.clone(), NoObjects);
    for packet in packets {
        closed.observe(packet);
    }
    let snapshot = closed.snapshot(None);
    let mut continued = Learner::new(config.clone(), NoObjects);
    std::mem::swap(&mut closed, &mut continued);
    for packet in packets {
        continued.observe(packet);
    }
    let mut follower = changes::Follower::default();
    let mut followed = follower.follow(&snapshot);
    followed.proposals =
        result.proposals.iter().map(|it| follower.proposals[&changes::key(it)].clone()).collect();
    assert_eq!(follower.proposals.len(), result.proposals.len());
    // An update lists edges before the limits of their proposals apply.
    for (edge, whole) in followed.edges.iter_mut().zip(&result.edges) {
        edge.is_learned &= whole.is_learned;
    }
    followed.unassigned.clone_from(&result.unassigned);
    assert_eq!(followed, result, "in a snapshot, while learning continues");
    for packet in packets {
        closed.observe(packet);
    }
    closed.close_connections();
    assert_eq!(closed.result(), result, "with closed connections");
    let mut proposals = closed.proposals();
    let list: Vec<Proposal> = proposals.by_ref().collect();
    assert_eq!(LearningResult { proposals: list, ..proposals.finish() }, result, "one at a time");
    assert_eq!(result_of(&mut packets.iter().rev()), result, "in any order");
    assert_eq!(
        result.funnel.total(),
        result.funnel.received,
        "counters add up: {:?}",
        result.funnel
    );
    result
}

fn learn(text: &str) -> LearningResult {
    let lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
    learn_with(&Config::default(), &lines.map(packet).collect::<Vec<_>>())
}

fn find<'a>(result: &'a LearningResult, name: &str, direction: Direction) -> Option<&'a Proposal> {
    let own = |one: &&Proposal| &*one.subject.name == name && one.direction == direction;
    result.proposals.iter().find(own)
}

/// Rules and uncovered entries as `subject direction peer:port xCOUNT`, with provenance or reason.
fn entries(result: &LearningResult) -> Vec<String> {
    let mut entries = Vec::new();
    for proposal in &result.proposals {
        let arrow = if proposal.direction == Direction::Egress { "->" } else { "<-" };
        let subject = &proposal.subject.name;
        for one in &proposal.evidence {
            let peer = one.peer.name.as_deref().or(one.peer.kind.as_deref()).unwrap_or_default();
            let address = one.peer.address.map(|address| address.to_string());
            let peer = address.as_deref().unwrap_or(peer);
            let provenance = match one.provenance {
                Provenance::Observed => "",
                Provenance::Infrastructure => " infrastructure",
                Provenance::Inferred => " inferred",
            };
            entries
                .push(format!("{subject} {arrow} {peer}:{} x{}{provenance}", one.port, one.count));
        }
        for one in &proposal.uncovered {
            let peer = one.peer.name.as_deref().map(str::to_owned);
            let peer =
                peer.or(one.peer.address.map(|address| address.to_string())).unwrap_or_default();
            let port = one.port.unwrap_or_default();
            entries.push(format!(
                "{subject} {arrow} {peer}:{port} x{} {}",
                one.count,
                one.reason.name()
            ));
        }
    }
    entries
}

#[rstest]
#[case::one_connection("web:40000 > db:5432 SYN", &["db <- web:5432 x1", "web -> db:5432 x1"])]
#[case::three_trace_points("web:40000 > db:5432 SYN n1\nweb:40000 > db:5432 SYN n1\nweb:40000 > db:5432 SYN n2",
    &["db <- web:5432 x1", "web -> db:5432 x1"])]
#[case::two_connections("web:40000 > db:5432 SYN\nweb:40001 > db:5432 SYN",
    &["db <- web:5432 x2", "web -> db:5432 x2"])]
#[case::ports_used_again("web:40000 > db:5432 SYN @1\nweb:40000 > db:5432 SYN @100",
    &["db <- web:5432 x2", "web -> db:5432 x2"])]
#[case::reply_only("db:5432 > web:40000 SYN ACK reply", &[])]
#[case::late_fin("web:40000 > db:5432 SYN @1\ndb:5432 > web:40000 FIN ACK new @31",
    &["db <- web:5432 x1", "web -> db:5432 x1"])]
#[case::lone_fin("db:5432 > web:40000 FIN ACK new",
    &["db <- web:5432 x1 Ambiguous", "web -> db:5432 x1 Ambiguous"])]
#[case::refused("web:40000 > db:5432 SYN\ndb:5432 > web:40000 RST reply", &[])]
#[case::refused_and_another_one_open(
    "web:40000 > db:5432 SYN\ndb:5432 > web:40000 RST reply\nweb:40009 > db:5432 ACK",
    &["db <- web:5432 x1 Ambiguous", "web -> db:5432 x1 Ambiguous"])]
#[case::itself("web:40000 > web:8080 SYN", &[])]
#[case::outside("web:40000 > world:443 SYN", &["web -> 203.0.113.9:443 x1 External"])]
#[case::from_its_node("host:40000 > web:8080 SYN", &[])]
#[case::ping("web > db PING", &["db <- web:0 x1 Protocol", "web -> db:0 x1 Protocol"])]
#[case::udp("web:40000 > db:514 UDP new", &["db <- web:514 x1", "web -> db:514 x1"])]
#[case::metadata("web:40000 > 169.254.169.254:80 SYN", &["web -> 169.254.169.254:80 x1 LinkLocal"])]
#[case::from_link_local("169.254.20.10:40000 > web:53 UDP new", &["web <- 169.254.20.10:53 x1 LinkLocal"])]
fn learns_rules_and_uncovered_entries(#[case] text: &str, #[case] expected: &[&str]) {
    assert_eq!(entries(&learn(text)), expected);
}

/// Packets of established connections, from one server port to this many client ports.
#[rstest]
#[case::two(2, 32_768, 5_432, "Ambiguous")]
#[case::nine(9, 32_768, 5_432, "Ambiguous")]
#[case::ten(10, 32_768, 5_432, "inferred")]
#[case::fifty(50, 32_768, 5_432, "inferred")]
#[case::nine_below_a_high_port(9, 35_000, 40_000, "Ambiguous")]
#[case::ten_below_a_high_port(10, 35_000, 40_000, "inferred")]
#[case::fifty_around_a_high_port(50, 39_980, 40_000, "inferred")]
#[case::fifty_above_a_high_port(50, 50_000, 40_000, "inferred")]
fn direction_is_inferred_from_repetition(
    #[case] connections: u16,
    #[case] first: u16,
    #[case] server: u16,
    #[case] expected: &str,
) {
    let clients = (first..).filter(|port| *port != server).take(connections.into());
    for flags in ["ACK new", "ACK PSH new", "ACK"] {
        let packets: Vec<_> = clients
            .clone()
            .map(|client| packet(&format!("db:{server} > web:{client} {flags}")))
            .collect();
        let result = learn_with(&Config::default(), &packets);
        if expected == "inferred" {
            let rules = [
                format!("db <- web:{server} x{connections} inferred"),
                format!("web -> db:{server} x{connections} inferred"),
            ];
            assert_eq!(entries(&result), rules);
            let note = format!("direction inferred from {connections} flows");
            assert_eq!(*result.proposals[0].evidence[0].notes[0], *note);
        } else {
            assert!(entries(&result).iter().all(|line| line.ends_with("Ambiguous")));
        }
        assert!(
            result.proposals.iter().all(|one| one.rules.values().all(|ports| ports.len() <= 1))
        );
    }
}

/// A scan with ACK packets uses many ports of the server and one of the client.
#[test]
fn a_scan_of_low_ports_infers_nothing() {
    let packets: Vec<_> =
        (1..200).map(|port| packet(&format!("web:40000 > db:{port} ACK"))).collect();
    let result = learn_with(&Config::default(), &packets);
    assert!(result.proposals.iter().all(|one| one.rules.is_empty()));
}

#[rstest]
#[case::no_node_reports_answers("web:40000 > db:9999 SYN n1", None)]
#[case::its_node_reports_answers(
    "web:40000 > db:9999 SYN n1\nweb:40001 > api:80 SYN n1\napi:80 > web:40001 SYN ACK reply n1",
    Some(Reason::Unanswered)
)]
#[case::another_node_reports_answers(
    "web:40000 > db:9999 SYN n1\ndb:40001 > api:80 SYN n2\napi:80 > db:40001 SYN ACK reply n2",
    None
)]
#[case::one_of_two_nodes_reports_answers(
    "web:40000 > db:9999 SYN n2\nweb:40000 > db:9999 SYN n1\nweb:40001 > api:80 SYN n1\napi:80 > web:40001 SYN ACK reply n1",
    Some(Reason::Unanswered)
)]
#[case::repeated(
    "web:40000 > db:9999 SYN @1\nweb:40000 > db:9999 SYN @3\nweb:40000 > db:9999 SYN @5",
    Some(Reason::Unanswered)
)]
#[case::one_of_two_attempts_is_answered(
    "web:40000 > db:9999 SYN n1\nweb:40001 > db:9999 SYN n1\ndb:9999 > web:40001 SYN ACK reply n1",
    None
)]
#[case::its_node_reports_answers_of_another_protocol(
    "web:40000 > db:9999 SYN n1\nweb:40001 > api:514 UDP new n1\napi:514 > web:40001 UDP reply n1",
    None
)]
#[case::aggregated_with_an_answer("web > db:9999 new n1\ndb > web:40001 reply n1", None)]
#[case::aggregated_with_the_answer_of_another(
    "web > db:9999 new n1\nweb > api:80 new n1\napi > web:40001 reply n1",
    Some(Reason::Unanswered)
)]
#[case::aggregated_with_an_answer_of_either_port(
    "web > db:9999 new n1\nweb > db:5432 new n1\ndb > web:40001 reply n1",
    None
)]
#[case::aggregated_with_an_answer_of_either_protocol(
    "web > db:9999 new n1\nweb > db:514 UDP new n1\ndb > web:40001 reply n1",
    None
)]
fn unanswered_attempts_are_uncovered(#[case] text: &str, #[case] reason: Option<Reason>) {
    let result = learn(text);
    for (name, direction) in [("web", Direction::Egress), ("db", Direction::Ingress)] {
        let proposal = find(&result, name, direction).unwrap();
        let item = proposal.uncovered.iter().find(|item| item.port == Some(9999));
        assert_eq!(item.map(|item| item.reason), reason);
        assert_eq!(proposal.evidence.iter().any(|one| one.port == 9999), reason.is_none());
    }
}

#[test]
fn aggregated_answers_count_for_each_of_a_few_ports() {
    let flows = "web > db:8080 new n1\nweb > db:9187 new n1\ndb > web:40001 reply n1\ndb > web:40002 reply n1";
    assert_eq!(
        entries(&learn(flows)),
        ["db <- web:8080 x1", "db <- web:9187 x1", "web -> db:8080 x1", "web -> db:9187 x1"]
    );
}

/// Aggregated answers leave out the server's port, and those of closed ports look the same.
#[test]
fn a_scan_with_aggregated_answers_makes_no_rules() {
    let ports = (1..200).map(|port| packet(&format!("web > db:{port} new n1")));
    let answers = (40_001..40_200).map(|port| packet(&format!("db > web:{port} reply n1")));
    let result = learn_with(&Config::default(), &ports.chain(answers).collect::<Vec<_>>());
    assert!(result.proposals.iter().all(|one| one.rules.is_empty()));
}

/// A proxy answers requests inside connections, whether the source reports packets or not.
#[test]
fn the_answer_of_a_proxy_says_nothing_about_other_connections() {
    let answer = Observation { event: Event::Response, ..packet("api:80 > web:40001 reply n1") };
    let result = learn_with(&Config::default(), &[answer, packet("web:40000 > db:9999 SYN n1")]);
    assert_eq!(entries(&result), ["db <- web:9999 x1", "web -> db:9999 x1"]);
}

#[rstest]
#[case::not_reported(&[None], None)]
#[case::answered(&[Some(true)], None)]
#[case::unanswered(&[Some(false)], Some(Reason::Unanswered))]
#[case::some_are_answered(&[Some(false), Some(true)], None)]
#[case::in_the_other_order(&[Some(true), Some(false)], None)]
fn records_can_report_an_unanswered_connection(
    #[case] answered: &[Option<bool>],
    #[case] reason: Option<Reason>,
) {
    let record = |(answered, key): (&Option<bool>, u64)| Observation {
        provider: Provider::Node,
        event: Event::Connection,
        reporter: Some(Reporter::Source),
        answered: *answered,
        connection_key: Some(key),
        ..packet("web > db:9999 n1")
    };
    let records: Vec<_> = answered.iter().zip(1..).map(record).collect();
    let result = learn_with(&Config::default(), &records);
    let proposal = find(&result, "web", Direction::Egress).unwrap();
    assert_eq!(proposal.uncovered.first().map(|item| item.reason), reason);
    assert_eq!(proposal.evidence.iter().any(|one| one.port == 9999), reason.is_none());
}

/// Nodes name the workloads of their own pods only, and only the client's node names the service.
#[test]
fn counts_a_connection_reported_by_two_nodes_once() {
    let mut sent = packet("web:40000 > db:5432 SYN n1");
    let unnamed = |name| Arc::new(ReportedIdentity { workload: None, ..pod(name) });
    sent.destination.identity = unnamed("db");
    let (namespace, name) = ("shop".into(), "db".into());
    sent.service = Some(Arc::new(ServiceRef { namespace, name, port: Some(5432) }));
    let mut received = packet("web:40000 > db:5432 SYN n2");
    received.source.identity = unnamed("web");
    // Only the server's node reports this connection.
    let mut another = packet("web:40001 > db:5432 SYN n2");
    another.source.identity = unnamed("web");
    let result = learn_with(&Config::default(), &[sent, received, another]);
    assert_eq!(entries(&result), ["db <- web:5432 x2", "web -> db:5432 x2"]);
    let services: Vec<&str> =
        result.proposals[0].evidence[0].services.iter().map(|service| &**service).collect();
    assert_eq!(services, ["direct", "svc/db:5432"]);
}

#[test]
fn a_connection_via_a_service_is_not_direct() {
    let mut sent = packet("web:40000 > db:5432 SYN n1");
    let (namespace, name) = ("shop".into(), "db".into());
    sent.service = Some(Arc::new(ServiceRef { namespace, name, port: None }));
    let received = packet("web:40000 > db:5432 SYN n2");
    let result = learn_with(&Config::default(), &[sent, received]);
    assert_eq!(result.proposals[0].evidence[0].services, ["svc/db".into()]);
}

#[test]
fn skips_all_packets_of_probes() {
    let result = learn(
        "169.254.7.127:40000 > web:8080 SYN
         web:8080 > 169.254.7.127:40000 SYN ACK reply
         169.254.7.127:40000 > web:8080 ACK
         web:8080 > 169.254.7.127:40000 ACK
         host:40001 > web:8080 SYN
         web:8080 > host:40001 ACK",
    );
    assert_eq!(entries(&result), [] as [&str; 0]);
    let skipped: Vec<_> = result.funnel.skipped.into_iter().collect();
    assert_eq!(skipped, [("AmbientProbe", 2), ("NodeLocal", 2), ("Reply", 2)]);
}

#[test]
fn lists_traffic_of_kinds_without_proposals() {
    let job = |subjects| {
        let mut packet = packet("report:40000 > db:5432 SYN");
        let kind = "Job".into();
        let workload = Some(crate::WorkloadName { kind, name: "report".into() });
        packet.source.identity = Arc::new(ReportedIdentity { workload, ..pod("report") });
        learn_with(&Config { subjects, ..Config::default() }, &[packet])
    };
    let result = job(Subjects::Standard);
    assert_eq!(entries(&result), ["db <- report:5432 x1"]);
    let [unassigned] = result.unassigned.as_slice() else { panic!("{:?}", result.unassigned) };
    assert_eq!(
        unassigned.uncovered.notes,
        ["no proposals are written for kind Job without --subjects all".into()]
    );
    assert_eq!(result.funnel.learned, 1);
    let result = job(Subjects::All);
    assert_eq!(entries(&result), ["db <- report:5432 x1", "report -> db:5432 x1"]);
    assert_eq!(result.unassigned, []);
}

#[test]
fn lists_denials_with_their_policy() {
    let denied = |by: Option<&str>| Observation {
        verdict: crate::Verdict::Dropped,
        drop_reason: Some(DropReason::Policy),
        denied_by: by.map(|name| {
            let (kind, namespace) = ("NetworkPolicy".into(), Some("shop".into()));
            Arc::new(crate::PolicyRef { kind, namespace, name: name.into() })
        }),
        ..packet("web:40000 > db:5432 SYN")
    };
    let again = Observation { source_port: Some(41_000), ..denied(Some("theirs")) };
    let theirs = denied(Some("theirs"));
    let packets = [denied(None), theirs.clone(), theirs, again, packet("web:1 > api:80 SYN")];
    let result = learn_with(&Config::default(), &packets);
    assert_eq!((result.funnel.violations, result.funnel.skipped.get("Denied")), (0, Some(&4)));
    let by = |denial: &crate::proposal::Denial| {
        (denial.by.as_ref().map(ToString::to_string), denial.count)
    };
    let theirs = Some("NetworkPolicy shop/theirs".to_owned());
    assert_eq!(result.denials.iter().map(by).collect::<Vec<_>>(), [(None, 1), (theirs, 2)]);
    assert_eq!(find(&result, "web", Direction::Egress).unwrap().denials.len(), 2);
}

#[rstest]
#[case::proposals(Limits { proposals: 2, ..Limits::default() })]
#[case::rules(Limits { peers: 3, ..Limits::default() })]
#[case::ports(Limits { ports: 2, ..Limits::default() })]
#[case::entries(Limits { total_ports: 4, ..Limits::default() })]
#[case::uncovered(Limits { uncovered: 1, ..Limits::default() })]
#[case::edges(Limits { edges: 7, ..Limits::default() })]
#[case::all(Limits { proposals: 3, peers: 2, ports: 1, total_ports: 3, uncovered: 1, edges: 9, ..Limits::default() })]
#[case::nothing(Limits { proposals: 0, peers: 0, ports: 0, total_ports: 0, uncovered: 0, edges: 0, addresses: 0, connections: 0, suggest_range: 0 })]
fn counters_add_up_when_limits_are_reached(#[case] limits: Limits) {
    let mut learner = learner(Config { limits, ..Config::default() });
    for peer in 0..6 {
        for port in 1..6 {
            learner.observe(&packet(&format!("web:40000 > peer{peer}:{port} SYN")));
            learner.observe(&packet(&format!("web:41000 > 198.51.100.{peer}:{port} SYN")));
        }
    }
    learner.observe(&packet("web:42000 > peer1:99 ACK"));
    let result = learner.result();
    assert_eq!(result.funnel.total(), result.funnel.received, "{:?}", result.funnel);
    assert!(result.proposals.len() <= limits.proposals);
    for proposal in &result.proposals {
        assert!(proposal.rules.len() <= limits.peers);
        assert!(proposal.rules.values().all(|ports| ports.len() <= limits.ports));
        assert!(proposal.evidence.len() <= limits.total_ports);
        assert!(proposal.uncovered.len() <= limits.uncovered);
    }
    let truncated = result.proposals.iter().any(|one| one.truncated.is_some());
    let limited = result.funnel.skipped.contains_key("Limit");
    assert!(truncated || limited || result.proposals_over_limit > 0, "a reached limit is reported");
    let is_truncated =
        |one: &crate::proposal::Unassigned| one.uncovered.reason == Reason::Truncated;
    assert_eq!(
        result.unassigned.iter().filter(|one| is_truncated(one)).count(),
        result.proposals_over_limit
    );
}

#[rstest]
#[case::client("198.51.100.3:40000 > web:80 SYN", "web <- :80 x1 NoAddress", 1)]
#[case::server("web:40000 > 198.51.100.3:443 SYN", "web -> :443 x1 NoAddress", 1)]
#[case::known("web:40000 > 198.51.100.1:443 SYN", "web -> 198.51.100.1:443 x1 External", 0)]
#[case::private("web:40000 > 192.168.0.1:443 SYN", "web -> 192.168.0.1:443 x1 External", 0)]
#[case::link_local(
    "web:40000 > 169.254.169.254:80 SYN",
    "web -> 169.254.169.254:80 x1 LinkLocal",
    0
)]
#[case::pod("web:40000 > db:5432 SYN", "web -> db:5432 x1", 0)]
fn outside_addresses_over_the_limit_are_one_peer(
    #[case] next: &str,
    #[case] entry: &str,
    #[case] counted: u64,
) {
    let mut learner = learner(Config {
        limits: Limits { addresses: 2, ..Limits::default() },
        ..Config::default()
    });
    for line in ["198.51.100.1:40000 > web:80 SYN", "198.51.100.2:40000 > web:80 SYN", next] {
        learner.observe(&packet(line));
    }
    let result = learner.result();
    assert!(entries(&result).iter().any(|found| found == entry), "{:?}", entries(&result));
    assert_eq!(result.entries_over_limit.values().sum::<u64>(), counted);
    assert_eq!(result.funnel.total(), 3);
}

#[test]
fn the_limit_of_peers_keeps_the_rule_for_dns() {
    let mut dns = packet("web:40000 > dns:53 UDP new");
    let labels = vec![("k8s-app".into(), "kube-dns".into())];
    let namespace = Some("kube-system".into());
    dns.destination.identity = Arc::new(ReportedIdentity { namespace, labels, ..pod("coredns") });
    let mut packets = vec![dns];
    packets.extend((0..9).map(|peer| packet(&format!("web:40000 > peer{peer}:80 SYN"))));
    let limits = Limits { peers: 3, ..Limits::default() };
    let result = learn_with(&Config { limits, ..Config::default() }, &packets);
    let web = find(&result, "web", Direction::Egress).unwrap();
    let infrastructure =
        web.evidence.iter().filter(|one| one.provenance == Provenance::Infrastructure);
    let counts: Vec<_> = infrastructure.map(|one| (one.protocol, one.count)).collect();
    assert_eq!(counts, [(Protocol::Tcp, 0), (Protocol::Udp, 1)]);
    assert_eq!(web.rules.len(), 3);
    assert_eq!(result.funnel.learned, 10, "the removed peers have rules for the other side");
}

#[test]
fn lists_the_gaps_of_every_node() {
    let mut learner = learner(Config::default());
    let nodes: Vec<Arc<str>> = (0..1_000).map(|node| format!("n{node}").into()).collect();
    for node in &nodes {
        let workload = Some(crate::WorkloadName { kind: "DaemonSet".into(), name: "agent".into() });
        let mut packet = packet("agent:40000 > db:5432 SYN");
        let endpoint = (*packet.source.identity).clone();
        packet.source.identity = Arc::new(ReportedIdentity { workload, ..endpoint });
        packet.node = Some(node.clone());
        learner.observe(&packet);
        let origin = "ring buffer".into();
        learner.add_loss(&crate::LostEvents {
            node: Some(node.clone()),
            origin,
            count: 1,
            time: None,
        });
    }
    let result = learner.result();
    let agent = result.proposals.iter().find(|one| &*one.subject.name == "agent").unwrap();
    assert_eq!(agent.gaps.len(), nodes.len());
}

#[test]
fn node_states_do_not_depend_on_order() {
    let nodes = || vec!["n1".into()];
    let status =
        |state| NodeStatus { state, nodes: nodes(), message: None, version: None, time: None };
    let states = [status(NodeState::Unavailable), status(NodeState::Connected)];
    for order in [[0, 1], [1, 0]] {
        let mut learner = learner(Config::default());
        for at in order {
            learner.update_nodes(&states[at]);
        }
        assert_eq!(learner.result().nodes[&*Arc::<str>::from("n1")], NodeState::Unavailable);
    }
}

#[test]
#[ignore = "slow; `make test-slow` runs it"]
fn memory_does_not_grow_with_observations() {
    let config = Config {
        external: ExternalPeers::Addresses,
        limits: Limits { connections: 1_000, ..Limits::default() },
        ..Config::default()
    };
    let mut learner = learner(config);
    let mut packets: Vec<_> = (0..100)
        .map(|edge| packet(&format!("web{}:1 > db{}:{} SYN n1", edge % 10, edge / 10, 5000 + edge)))
        .collect();
    for round in 0..10_000_u16 {
        for packet in &mut packets {
            packet.source_port = Some(round);
            packet.time = Some(Timestamp::from_seconds(round.into()));
            learner.observe(packet);
        }
    }
    let sizes = learner.sizes();
    assert_eq!(
        (sizes.identities, sizes.edges, sizes.reporting_nodes, sizes.denials),
        (20, 100, 1, 0)
    );
    assert!(sizes.connections <= 1_001, "{sizes:?}");
    assert!(sizes.resolved <= 200, "{sizes:?}");
    let result = learner.result();
    assert_eq!(result.funnel.learned, 1_000_000);
    assert_eq!(result.edges.iter().map(|edge| edge.count).sum::<u64>(), 1_000_000);
}
