//! A namespace that is created again inherits no rule from the flows that a new leader reads again.

use netenf_objects::object::parse_objects;
use rstest::rstest;

use super::*;

const OLD_RULE: &str = "deployment-api-egress db:1";

/// An agent whose namespace `shop` was created in that second.
fn start(server: &ApiServer, source: Option<Server>, created: i64) -> Agent {
    let agent = source.into_iter().fold(Agent::start(server), Agent::reading_from);
    let created = jiff::Timestamp::from_second(created).unwrap();
    let metadata = format!("{{name: shop, creationTimestamp: '{created}'}}");
    let text = format!("apiVersion: v1\nkind: Namespace\nmetadata: {metadata}");
    for object in parse_objects("test", &text).0 {
        agent.learning.index.write().unwrap().apply(object);
    }
    agent
}

/// A connection from `shop/api` to `data/db`.
fn call(port: u16, second: i64) -> Observation {
    let mut flow = opened_connection("api", "db", port, second);
    Arc::make_mut(&mut flow.destination.identity).namespace = Some("data".into());
    flow
}

#[rstest]
#[case::before_the_namespace(Some(Server::Hubble), 1000, 1001, false)]
#[case::in_its_first_second(Some(Server::Hubble), 1000, 1000, true)]
#[case::new_flow_of_a_slow_node(Some(Server::Hubble), 999, 1060, true)]
#[case::window_before_it(Some(Server::Goldmane), 1000, 1016, false)]
#[case::window_around_it(Some(Server::Goldmane), 1000, 1014, true)]
#[case::recording(None, 1000, 1060, true)]
fn only_a_repeated_flow_from_before_the_namespace_makes_no_rule_there(
    #[case] source: Option<Server>,
    #[case] written_until: i64,
    #[case] created: i64,
    #[case] has_rule: bool,
) {
    let mut server = ApiServer::new();
    server.lease_annotation =
        Some(format_annotation(SOURCE, Timestamp::from_seconds(written_until)));
    let agent = start(&server, source, created);

    assert!(agent.learn(&mut server, &[call(1, 1000)], &[], periodic()).is_ok());

    let counts = server.counts();
    assert_eq!(counts.contains_key(OLD_RULE), has_rule, "{counts:?}");
    assert_eq!(counts["deployment-db-ingress api:1"], 1, "the other namespace loses nothing");
}

#[rstest]
fn its_rule_returns_with_the_next_connection(#[values(&[], &[2], &[2, 3])] others: &[u16]) {
    let (mut server, resumed_at) = (ApiServer::new(), Some(Timestamp::from_seconds(1000)));
    let agent = start(&server, Some(Server::Hubble), 1001);
    agent.learning.cache.lock().pending = PendingChanges::new(resumed_at);
    let mut term = Term::new(&agent.learning, resumed_at);
    term.add_record(Record::Flow(call(1, 1000)));
    let mut connect = |server: &mut ApiServer, flow: Option<Observation>| {
        if let Some(flow) = flow {
            term.add_record(Record::Flow(flow));
        }
        assert!(agent.flush(&mut term, server, periodic()).is_ok());
        server.counts().contains_key(OLD_RULE)
    };
    for port in others {
        assert!(!connect(&mut server, Some(call(*port, 1000 + i64::from(*port)))));
    }
    assert!(!connect(&mut server, None));

    assert!(connect(&mut server, Some(call(1, 1010))));
}
