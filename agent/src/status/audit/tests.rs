use super::*;
use crate::test_flow::opened_connection;

fn flow(policy: &str) -> Observation {
    let policy = PolicyRef { kind: "Staged".into(), namespace: None, name: policy.into() };
    Observation { denied_by: Some(Arc::new(policy)), ..opened_connection("web", "db", 5432, 0) }
}

#[test]
fn a_dry_run_counts_at_once_and_gets_its_port_later() {
    let access = Observation { provider: Provider::Ztunnel, ..flow("lock") };
    let decision =
        Observation { event: Event::PolicyLog, destination_port: None, ..access.clone() };
    let mut flows = AuditedFlows::default();
    let shown = [decision, access].map(|line| {
        flows.add(&line);
        let policy = flows.to_status().remove(0);
        (policy.count, policy.example.ends_with(" 5432/TCP"))
    });
    assert_eq!(shown, [(1, false), (1, true)]);
}

#[test]
fn flows_of_policies_over_the_limit_are_counted_together() {
    let mut flows = AuditedFlows::default();
    (0..MAX_POLICIES + 7).for_each(|number| flows.add(&flow(&number.to_string())));
    let status = flows.to_status();
    assert_eq!((status.len(), &*status[0].policy, status[0].count), (MAX_POLICIES + 1, "", 7));
}
