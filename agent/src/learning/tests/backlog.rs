//! More proposals change than can be written soon.

use super::*;
use crate::pending_changes::STATUS_INTERVAL;

const CLIENTS: i64 = 700;

/// Each client calls a server of its own, so there are twice as many proposals.
fn connect_all(term: &mut Term, start: i64) {
    for number in 0..CLIENTS {
        let (client, server) = (format!("client-{number}"), format!("server-{number}"));
        term.add_record(Record::Flow(opened_connection(&client, &server, 1, start + number)));
    }
}

/// Flushes once, and writes until no proposal is left. Returns the most writes at a time.
fn write_all(agent: &Agent, term: &mut Term, server: &mut ApiServer, now: Instant) -> u64 {
    let mut most = 0;
    term.flush(false, Flush::Periodic(now));
    loop {
        let before = server.writes;
        assert!(agent.write(server).is_ok());
        most = most.max(server.writes - before);
        let Some(task) = term.continue_flush(Flush::Periodic(now)) else { return most };
        term.finish_flush(task.run());
    }
}

#[test]
#[ignore = "slow; `make test-slow` runs it"]
fn all_rules_are_written_a_part_at_a_time_and_counts_within_the_budget() {
    let mut server = ApiServer { max_writes: u64::MAX, ..ApiServer::default() };
    let agent = Agent::start(&server);
    let (mut term, start) = (Term::new(&agent.learning, None), Instant::now());
    let all_counts = |count| vec![count; usize::try_from(2 * CLIENTS).unwrap()];
    let (sender, acknowledged) = watch::channel(0);

    connect_all(&mut term, 1_000);
    term.receive(Delivery::Receipt(Receipt::new(1, sender)));
    term.flush(false, Flush::Periodic(start));
    assert!(agent.write(&mut server).is_ok());
    term.acknowledge_written();
    assert_eq!((server.proposals.len(), *acknowledged.borrow()), (256, 0));
    assert_eq!(write_all(&agent, &mut term, &mut server, start), 2 * 256);
    term.acknowledge_written();
    assert_eq!(*acknowledged.borrow(), 1);
    assert_eq!(server.counts().into_values().collect::<Vec<_>>(), all_counts(1));

    connect_all(&mut term, 2_000);
    assert_eq!(write_all(&agent, &mut term, &mut server, start), 0, "only counts changed");
    connect_all(&mut term, 3_000);
    assert_eq!(write_all(&agent, &mut term, &mut server, start + STATUS_INTERVAL / 2), 0);
    let (before, next_day) = (server.writes, Instant::now() + STATUS_INTERVAL);
    for second in 0..60 {
        write_all(&agent, &mut term, &mut server, next_day + Duration::from_secs(second));
    }
    assert_eq!(server.writes - before, 6);
    assert_eq!(server.counts().into_values().filter(|count| *count == 3).count(), 6);

    term.finish();
    assert!(agent.write(&mut server).is_ok());
    assert_eq!(server.counts().into_values().collect::<Vec<_>>(), all_counts(3));
}

#[test]
fn a_report_waits_until_the_rules_of_all_deleted_proposals_have_returned() {
    let mut server = ApiServer { max_writes: u64::MAX, ..ApiServer::default() };
    let agent = Agent::start(&server);
    let (mut term, now) = (Term::new(&agent.learning, None), Instant::now());
    connect_all(&mut term, 1_000);
    write_all(&agent, &mut term, &mut server, now);
    let expected = server.counts();
    server.proposals.clear();
    agent.learning.cache.lock().apply(&Change::Listed(Kind::Proposal, ObjectNames::default()));

    let (sender, acknowledged) = watch::channel(0);
    connect_all(&mut term, 2_000);
    term.receive(Delivery::Receipt(Receipt::new(1, sender)));
    term.flush(false, Flush::Periodic(now));
    assert!(agent.write(&mut server).is_ok());
    term.acknowledge_written();
    assert_eq!((server.proposals.len(), *acknowledged.borrow()), (256, 0));

    write_all(&agent, &mut term, &mut server, now);
    term.acknowledge_written();
    assert_eq!((server.counts(), *acknowledged.borrow()), (expected, 1));
}
