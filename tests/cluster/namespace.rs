//! A test environment with an agent that learns from flows that the test sends.

use netenf_testkit::control_plane::{Client, Loan};
use serde_json::{Value, json};

use crate::agent::{Agent, account};
use crate::feed::Feed;
use crate::kubectl::Kubectl;
use crate::plane;

/// The name of the proposal, the policy and the native policy for the egress of the Deployment
/// `web`.
pub(crate) const NAME: &str = "deployment-web-egress";
pub(crate) const PROPOSAL: &str = "wnpp/deployment-web-egress";
pub(crate) const POLICY: &str = "wnp/deployment-web-egress";
pub(crate) const NATIVE: &str = "networkpolicy/deployment-web-egress";
pub(crate) const PROMOTED_FROM: &str = "networkenforcer.kubewarden.io/promoted-from";

/// A control plane, and an agent that learns from the flows of `feed`.
pub(crate) struct Environment {
    // Dropped in this order: the agent ends before the next test gets the control plane.
    pub(crate) agent: Agent,
    pub(crate) feed: Feed,
    pub(crate) account: Client,
    pub(crate) plane: Loan,
}

/// A namespace in which the Deployment `web` opens connections.
pub(crate) struct Namespace<'a> {
    pub(crate) name: &'static str,
    pub(crate) kubectl: Kubectl<'a>,
    pub(crate) feed: &'a Feed,
    pub(crate) agent: &'a Agent,
}

// === impl Environment ===

impl Environment {
    pub(crate) fn start() -> Self {
        let plane = plane();
        let account = account(&plane);
        let feed = Feed::new(&account, "flows");
        let agent = feed.start(&account, "one");
        Self { agent, feed, account, plane }
    }
}

// === impl Namespace ===

impl<'a> Namespace<'a> {
    pub(crate) fn new(
        client: &'a Client,
        name: &'static str,
        (feed, agent): (&'a Feed, &'a Agent),
    ) -> Self {
        let kubectl = Kubectl::in_new_namespace(client, name);
        Self { name, kubectl, feed, agent }
    }

    /// The text of a flow from `web` to `to`, both in this namespace.
    pub(crate) fn flow(&self, to: &str) -> String {
        format!("{0}/web > {0}/{to}", self.name)
    }

    /// Sends a flow from `web` to `to`.
    pub(crate) fn connect(&self, to: &str) {
        self.feed.connect(&self.flow(to));
    }

    /// Sends a flow from `web` to `to`, and waits until the agent has learned it.
    pub(crate) fn learn(&self, to: &str) {
        self.connect(to);
        self.feed.wait(self.agent);
    }

    /// The object with this namespace instead of `shop` in its rules.
    pub(crate) fn localized(&self, object: &Value) -> Value {
        let name = json!(self.name).to_string();
        serde_json::from_str(&object.to_string().replace("\"shop\"", &name)).unwrap()
    }

    /// The policy with this namespace, labelled as promoted from a proposal.
    pub(crate) fn promoted(&self, policy: &Value, promoted_from: &str) -> Value {
        let mut policy = self.localized(policy);
        policy["metadata"]["labels"] = json!({PROMOTED_FROM: promoted_from});
        policy
    }

    /// Sets the promote label on the proposal.
    pub(crate) fn promote(&self, mode: &str) {
        let label =
            "label --overwrite wnpp/deployment-web-egress networkenforcer.kubewarden.io/promote";
        self.kubectl.run(&format!("{label}={mode}"));
    }

    /// The ports in the egress rules of the object, in their order.
    pub(crate) fn ports(&self, object: &str) -> Vec<u64> {
        let object = self.kubectl.get(object).unwrap();
        let rules = object["spec"]["kubernetes"]["egress"].as_array().unwrap();
        let ports = rules.iter().flat_map(|rule| rule["ports"].as_array().unwrap());
        ports.map(|port| port["port"].as_u64().unwrap()).collect()
    }

    /// Checks that the policy has exactly one violation, and that no proposal is learned.
    pub(crate) fn assert_violation(&self, mode: &str, port: u16) {
        self.kubectl.wait("the violation is in the status", |it| {
            it.get(POLICY).is_some_and(|it| it["status"]["activeViolationCount"] == 1)
        });
        self.feed.wait(self.agent);
        let policy = self.kubectl.get(POLICY).unwrap();
        let violations = policy["status"]["violations"].as_array().unwrap();
        let found: Vec<_> = violations.iter().map(|it| (&it["dstPort"], &it["action"])).collect();
        assert_eq!(found, [(&json!(port), &json!(mode))], "{policy:#}");
        assert_eq!(self.kubectl.get(PROPOSAL), None);
    }
}
