//! Watches of a real API server.

use std::time::Duration;

use netenf_cluster::Kind;
use netenf_cluster::watch::{Change, Metrics, State, Watches};
use netenf_objects::Object;
use netenf_testkit::control_plane::{Client, ControlPlane, Options};
use prometheus_client::registry::Registry;
use tokio::time::timeout;

use crate::{admin, apply, connect, create_namespace, eventually, new_plane};

const TIMEOUT: Duration = Duration::from_mins(1);

async fn watches(client: &Client) -> Watches {
    Watches::start(&connect(client).await, Metrics::new(&mut Registry::default()))
}

/// A change of native policies in the namespace, as text; `None` for other changes.
fn describe(change: &Change, namespace: &str) -> Option<String> {
    let name = |object: &Object| match object {
        Object::NetworkPolicy(policy)
            if policy.metadata.namespace.as_deref() == Some(namespace) =>
        {
            policy.metadata.name.clone()
        }
        _ => None,
    };
    match change {
        Change::Listed(Kind::NetworkPolicy, names) => {
            let own = names.iter().filter(|(other, _)| *other == namespace);
            Some(format!("all: {}", own.map(|(_, name)| name).collect::<Vec<_>>().join(" ")))
        }
        Change::Listed(..) | Change::Unreadable(_) => None,
        Change::Applied(object) => name(object).map(|name| format!("applied {name}")),
        Change::Deleted(object) => name(object).map(|name| format!("deleted {name}")),
    }
}

/// The next changes of native policies in the namespace.
async fn next<const N: usize>(watches: &mut Watches, namespace: &str) -> [String; N] {
    let mut found = Vec::new();
    while found.len() < N {
        let change = timeout(TIMEOUT, watches.changes.recv()).await;
        let change = change.unwrap_or_else(|_| panic!("only {found:?} were received")).unwrap();
        found.extend(describe(&change, namespace));
    }
    found.try_into().unwrap()
}

/// Waits for a condition, and discards changes meanwhile, since a full channel stops the watches.
async fn discard_until(watches: &mut Watches, what: &str, holds: impl Fn() -> bool) {
    let discard = async { while watches.changes.recv().await.is_some() {} };
    tokio::select! {
        () = eventually(TIMEOUT, what, holds) => {}
        () = discard => panic!("the watches have ended"),
    }
}

fn policy(name: &str, namespace: &str) -> String {
    format!(
        "{{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {{name: {name}, namespace: {namespace}}}, spec: {{podSelector: {{}}}}}}"
    )
}

#[tokio::test(flavor = "multi_thread")]
async fn reports_each_change_once_when_the_server_restarts() {
    let mut plane = new_plane(Options::default());
    let create = |plane: &ControlPlane, name| {
        let create = ["create", "-f", "-"];
        plane.admin().kubectl_with_input(&policy(name, "default"), &create).unwrap();
    };
    let delete = |plane: &ControlPlane, name| {
        plane.admin().kubectl(&["delete", "networkpolicy", name]).unwrap();
    };
    create(&plane, "old");
    let mut watches = watches(plane.admin()).await;
    assert_eq!(next(&mut watches, "default").await, ["applied old", "all: old"]);

    create(&plane, "new");
    delete(&plane, "old");
    assert_eq!(next(&mut watches, "default").await, ["applied new", "deleted old"]);

    plane.restart_api_server().unwrap();
    create(&plane, "newest");
    delete(&plane, "new");
    create(&plane, "last");
    // The watch is resumed. If the new server does not have the old version, the kind is listed
    // again.
    let mut changes: Vec<String> = next::<3>(&mut watches, "default").await.into();
    if changes != ["applied newest", "deleted new", "applied last"] {
        while !changes.last().unwrap().starts_with("all: ") {
            changes.extend(next::<1>(&mut watches, "default").await);
        }
        assert!(changes.contains(&"applied newest".to_owned()), "{changes:?}");
    }
    let states = watches.states.clone();
    discard_until(&mut watches, "every kind is synced again", || {
        states.borrow().iter().all(|(kind, state)| state.problem(kind.presence()).is_none())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_slow_receiver_gets_every_change() {
    create_namespace("slow");
    let mut watches = watches(admin()).await;
    // More than the capacity of the channel, and nothing is received meanwhile.
    let names: Vec<String> = (0..1500).map(|number| format!("policy-{number:04}")).collect();
    let all: Vec<String> = names.iter().map(|name| policy(name, "slow")).collect();
    let created = admin().kubectl_with_input(&all.join("\n---\n"), &["create", "-f", "-"]);
    created.unwrap();
    let mut known = std::collections::BTreeSet::new();
    while known.len() < names.len() {
        let change = timeout(TIMEOUT, watches.changes.recv()).await.unwrap().unwrap();
        let text = describe(&change, "slow").unwrap_or_default();
        if let Some(name) = text.strip_prefix("applied ") {
            assert!(known.insert(name.to_owned()), "{name} was received twice");
        }
    }
    admin().kubectl(&["delete", "namespace", "slow", "--wait=false"]).unwrap();
}

const DEFINITION: &str = "apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: adminnetworkpolicies.policy.networking.k8s.io
  annotations: {api-approved.kubernetes.io: 'unapproved, for a test'}
spec:
  group: policy.networking.k8s.io
  scope: Cluster
  names: {kind: AdminNetworkPolicy, listKind: AdminNetworkPolicyList, plural: adminnetworkpolicies, singular: adminnetworkpolicy}
  versions:
  - {name: v1alpha1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
";

/// The names in the next change of `AdminNetworkPolicies`: all objects, or the one that changed.
async fn next_admin_policies(watches: &mut Watches) -> Vec<String> {
    loop {
        let change = timeout(TIMEOUT, watches.changes.recv()).await.unwrap().unwrap();
        match change {
            Change::Listed(kind, names) if kind.resource().starts_with("adminnetworkpolicies.") => {
                return names.iter().map(|(_, name)| name.to_owned()).collect();
            }
            Change::Applied(Object::PolicyDocument(policy)) => {
                return vec![policy.name().to_owned()];
            }
            _ => {}
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn watches_a_kind_while_its_definition_is_installed() {
    let mut watches = watches(admin()).await;
    assert_eq!(next_admin_policies(&mut watches).await, [""; 0]);
    let states = watches.states.clone();
    let kind =
        Kind::Evaluated(netenf_objects::object::PolicyKind::named("AdminNetworkPolicy").unwrap());
    let state = || states.borrow()[&kind].clone();
    discard_until(&mut watches, "the kind is absent", || state() == State::Absent).await;

    apply(DEFINITION);
    admin().await_definitions().unwrap();
    apply(
        "{apiVersion: policy.networking.k8s.io/v1alpha1, kind: AdminNetworkPolicy, metadata: {name: tenants}, spec: {priority: 1}}",
    );
    let mut found = Vec::new();
    while found.is_empty() {
        found = next_admin_policies(&mut watches).await;
    }
    assert_eq!(found, ["tenants"]);
    discard_until(&mut watches, "the kind is synced", || state() == State::Synced).await;

    admin().kubectl(&["delete", "crd", "adminnetworkpolicies.policy.networking.k8s.io"]).unwrap();
    while !next_admin_policies(&mut watches).await.is_empty() {}
    discard_until(&mut watches, "the kind is absent again", || state() == State::Absent).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn reports_kinds_that_are_forbidden() {
    let account = ControlPlane::shared().service_account("default", "default").unwrap();
    let mut watches = watches(&account).await;
    let states = watches.states.clone();
    discard_until(&mut watches, "every kind is forbidden", || {
        states.borrow().values().all(|state| matches!(state, State::Forbidden(_)))
    })
    .await;
    assert_eq!(
        states.borrow()[&Kind::Pod],
        State::Forbidden(
            "pods is forbidden: User \"system:serviceaccount:default:default\" cannot list resource \
             \"pods\" in API group \"\" at the cluster scope"
                .to_owned()
        )
    );
}
