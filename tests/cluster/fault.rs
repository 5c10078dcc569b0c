//! The agent during failures of the API server, of the connection, and of the agent itself.
//!
//! In the end, every requested change must be made exactly once.

use std::sync::LazyLock;

use netenf_testkit::control_plane::proxy::{Action, Proxy, Request, Stage};
use netenf_testkit::control_plane::{Client, ControlPlane};
use serde_json::{Value, json};

use crate::agent::account;
use crate::kubectl::{Kubectl, TIMEOUT};
use crate::objects::proposal;
use crate::{admin, apply, create_namespace};

mod compaction;
mod constant_edits;
mod etcd;
mod killed_agent;
mod late_crds;
mod leader_change;
mod outage;
pub(crate) mod snapshot;
mod too_many_requests;

/// The account of the agent in the shared control plane.
static ACCOUNT: LazyLock<Client> = LazyLock::new(|| account(ControlPlane::shared()));

/// Allows the account to use a lease in another namespace than its own.
const ELECTION: &str = "
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {namespace: netenf, name: election}
rules:
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [create, get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {namespace: netenf, name: election}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: election}
subjects: [{kind: ServiceAccount, name: netenf-agent, namespace: netenf}]
";

/// A namespace of the shared control plane. To agents that connect through the proxy, it is the
/// whole cluster.
struct ProxiedNamespace {
    proxy: Proxy,
    /// The account of the agent, through the proxy.
    agent: Client,
    name: String,
}

impl ProxiedNamespace {
    fn create(name: &str) -> Self {
        create_namespace(name);
        apply(&ELECTION.replace("namespace: netenf,", &format!("namespace: {name},")));
        let proxy = Proxy::start_for_namespace(ControlPlane::shared(), name).unwrap();
        let agent = proxy.client(&ACCOUNT).unwrap();
        Self { proxy, agent, name: name.to_owned() }
    }

    fn kubectl(&self) -> Kubectl<'_> {
        Kubectl::new(admin(), &self.name)
    }
}

impl Drop for ProxiedNamespace {
    fn drop(&mut self) {
        let _ = admin().kubectl(&["delete", "namespace", &self.name, "--wait=false"]);
    }
}

/// A proposal with the promote label.
fn promoted(name: &str) -> Value {
    let mut proposal = proposal(name);
    proposal["metadata"]["labels"] = json!({"networkenforcer.kubewarden.io/promote": "monitor"});
    proposal
}

/// Whether the status belongs to the current generation.
fn is_current(policy: &Value) -> bool {
    policy["status"]["observedGeneration"] == policy["metadata"]["generation"]
}

/// Whether the request writes an object that the tests compare. Events, leases and connection
/// tables are not compared.
fn is_object_write(request: &Request) -> bool {
    request.is_write()
        && !["events", "leases", "connectiontables"].into_iter().any(|kind| request.is_about(kind))
}
