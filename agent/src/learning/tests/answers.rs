//! A flush between an attempt and its answer does not change what is written.

use netenf_learn::observation::{TcpFlags, Transport};
use rstest::rstest;

use super::super::flush_task::ANSWER_DELAY;
use super::*;

fn answer(attempt: &Observation, flags: TcpFlags) -> Observation {
    Observation {
        source: attempt.destination.clone(),
        destination: attempt.source.clone(),
        source_port: attempt.destination_port,
        destination_port: attempt.source_port,
        transport: Transport::Tcp(flags),
        reply: Some(true),
        ..attempt.clone()
    }
}

fn attempt(port: u16, second: i64) -> Observation {
    Observation { node: Some("node-1".into()), ..opened_connection("api", "db", port, second) }
}

/// The ports of the server's rules, and those of its uncovered items.
fn ports(server: &ApiServer) -> (Vec<u16>, Vec<u16>) {
    let proposal = &server.proposals[&ObjectKey::new("shop", "deployment-db-ingress")];
    let status = proposal.status.as_ref().unwrap();
    let rules = status.rules.iter().filter_map(|rule| rule.port).collect();
    (rules, status.uncovered.iter().filter_map(|item| item.port).collect())
}

#[rstest]
#[case::open(Some(TcpFlags::SYN.with(TcpFlags::ACK)), &[1, 2], &[])]
#[case::closed(Some(TcpFlags::RST.with(TcpFlags::ACK)), &[1], &[])]
#[case::silent(None, &[1], &[2])]
fn an_attempt_is_written_with_its_result(
    #[case] flags: Option<TcpFlags>,
    #[case] rules: &[u16],
    #[case] uncovered: &[u16],
    #[values(true, false)] is_busy: bool,
) {
    let mut server = ApiServer::new();
    let agent = Agent::start(&server);
    let mut term = Term::new(&agent.learning, None);
    let mut now = Instant::now();
    let mut flush = |flows: Vec<Observation>, after: Duration| {
        for flow in flows {
            term.add_record(Record::Flow(flow));
        }
        now += after;
        term.flush(false, Flush::Periodic(now));
        assert!(agent.write(&mut server).is_ok());
        ports(&server)
    };
    let working = |second| {
        let attempt = attempt(1, second);
        vec![answer(&attempt, TcpFlags::SYN.with(TcpFlags::ACK)), attempt]
    };
    let tried = attempt(2, 1001);

    let first = [working(1000), vec![tried.clone()]].concat();
    assert_eq!(flush(first, Duration::ZERO), (vec![1], vec![]));
    assert_eq!(flush(Vec::new(), Duration::from_secs(1)), (vec![1], vec![]));
    flush(flags.iter().map(|flags| answer(&tried, *flags)).collect(), Duration::from_secs(1));
    let later = if is_busy { working(1010) } else { Vec::new() };
    assert_eq!(flush(later, ANSWER_DELAY), (rules.to_vec(), uncovered.to_vec()));
}
