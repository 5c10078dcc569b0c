//! Deleting a workload changes nothing about its connections, whenever it happens.

use netenf_objects::object::{Object, parse_objects};
use rstest::rstest;

use super::*;

/// When the workload is deleted.
#[derive(Clone, Copy, PartialEq)]
enum Deletion {
    Never,
    BeforeItsFlows,
    BeforeTheFlush,
    AfterTheFlush,
}

/// A workload, unless its kind is not watched, and its pod, which has more labels than the selector.
pub(super) fn objects(kind: &str, name: &str) -> Vec<Object> {
    let labels = format!("labels: {{app: {name}, version: one}}");
    let version = if kind == "Job" { "batch/v1" } else { "apps/v1" };
    let owner =
        format!("{{apiVersion: {version}, kind: {kind}, name: {name}, uid: u, controller: true}}");
    let owner = if kind == "Pod" { "" } else { &owner };
    let text = format!(
        "apiVersion: {version}\nkind: {kind}\nmetadata: {{namespace: shop, name: {name}}}\n\
         spec: {{selector: {{matchLabels: {{app: {name}}}}}, template: {{metadata: {{{labels}}}}}}}\n---\n"
    );
    let text = if matches!(kind, "Pod" | "Workflow") { "" } else { &text };
    let pod = format!(
        "metadata: {{namespace: shop, name: {name}-pod, {labels}, ownerReferences: [{owner}]}}"
    );
    parse_objects("test", &format!("{text}apiVersion: v1\nkind: Pod\n{pod}")).0
}

/// Learns connections of `web`, which has a policy, to `db` and `cache`. One of them is a `kind`
/// that is deleted, forgotten by the index, and created again.
fn learn(kind: &str, deleted: &str, deletion: Deletion) -> ApiServer {
    let mut server = ApiServer::new();
    let agent = Agent::start(&server);
    let index = || agent.learning.index.write().unwrap();
    let create = |name| {
        let kind = if name == deleted { kind } else { "Deployment" };
        for object in objects(kind, name) {
            index().apply(object);
        }
    };
    let delete_at = |now| {
        for object in objects(kind, deleted).iter().filter(|_| deletion == now) {
            index().delete(object, Timestamp::from_seconds(1010));
        }
    };
    ["web", "db", "cache"].into_iter().for_each(create);
    let mut term = Term::new(&agent.learning, None);
    delete_at(Deletion::BeforeItsFlows);
    for flow in observations(&[("web", "db", 1), ("web", "cache", 2), ("db", "cache", 3)]) {
        term.add_record(Record::Flow(flow));
    }
    let mut flush = || assert!(agent.flush(&mut term, &mut server, Flush::Final).is_ok());
    delete_at(Deletion::BeforeTheFlush);
    flush();
    delete_at(Deletion::AfterTheFlush);
    flush();
    index().remove_expired(Timestamp::from_seconds(10_000));
    flush();
    create(deleted);
    flush();
    server
}

#[rstest]
fn rules_counts_and_violations_stay(
    #[values("Deployment", "Job", "Pod", "Workflow")] kind: &str,
    #[values("web", "db")] deleted: &str,
    #[values(Deletion::BeforeItsFlows, Deletion::BeforeTheFlush, Deletion::AfterTheFlush)]
    deletion: Deletion,
) {
    let [found, expected] = [deletion, Deletion::Never].map(|it| learn(kind, deleted, it));
    assert_eq!(found.counts(), expected.counts());
    let key = ObjectKey::new("shop", "deployment-cache-ingress");
    let [found, expected] = [&found, &expected].map(|server| &server.proposals[&key]);
    assert_eq!((&found.spec, &found.status), (&expected.spec, &expected.status));
    assert_eq!(found.status.as_ref().map(|it| (it.rules.len(), it.uncovered.len())), Some((2, 0)));
}

#[test]
fn its_rule_notes_a_later_workload_with_the_same_labels() {
    let mut server = ApiServer::new();
    let agent = Agent::start(&server);
    let index = || agent.learning.index.write().unwrap();
    let create = |kind, name| objects(kind, name).into_iter().for_each(|it| index().apply(it));
    create("Job", "api");
    create("Deployment", "db");
    let mut term = Term::new(&agent.learning, None);
    term.add_record(Record::Flow(opened_connection("api", "db", 1, 1000)));
    for object in objects("Job", "api") {
        index().delete(&object, Timestamp::from_seconds(1010));
    }
    assert!(agent.flush(&mut term, &mut server, Flush::Final).is_ok());
    create("Deployment", "api");
    assert!(agent.flush(&mut term, &mut server, Flush::Final).is_ok());

    let status = &server.proposals[&ObjectKey::new("shop", "deployment-db-ingress")].status;
    assert_eq!(
        status.as_ref().unwrap().rules[0].notes,
        ["its selector selects Deployment/api too"]
    );
}
