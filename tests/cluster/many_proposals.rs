//! Fills a namespace with proposals, for benchmarks.

use futures_util::{StreamExt as _, stream};
use kube::api::{Api, PostParams};
use netenf_api::WorkloadNetworkPolicyProposal;
use netenf_testkit::control_plane::Client;
use serde_json::json;

use crate::connect;
use crate::kubectl::Kubectl;
use crate::objects::{evidence, proposal};

/// Each proposal has a rule with evidence for each of these.
pub(crate) const PEERS: [&str; 5] = ["auth", "cache", "db", "mail", "queue"];

/// Creates the namespace and its proposals.
#[tokio::main]
pub(crate) async fn create_proposals(client: &Client, namespace: &str, count: usize) {
    Kubectl::in_new_namespace(client, namespace);
    let api = &Api::<WorkloadNetworkPolicyProposal>::namespaced(connect(client).await, namespace);
    let create = |number| async move {
        let (name, parameters) = (format!("app-{number}"), PostParams::default());
        let mut object = learned_proposal(&name);
        object.metadata = api.create(&parameters, &object).await.unwrap().metadata;
        api.replace_status(&name, &parameters, &object).await.unwrap();
    };
    stream::iter(0..count).for_each_concurrent(16, create).await;
}

fn learned_proposal(name: &str) -> WorkloadNetworkPolicyProposal {
    let mut object = proposal(name);
    let rules = PEERS.map(|peer| {
        let mut rule = object["spec"]["kubernetes"]["egress"][0].clone();
        rule["to"][0]["podSelector"]["matchLabels"]["app"] = json!(peer);
        rule
    });
    object["spec"]["kubernetes"]["egress"] = json!(rules);
    object["spec"]["targetRef"]["name"] = json!(name);
    object["status"] = json!({"rules": PEERS.map(evidence)});
    serde_json::from_value(object).unwrap()
}
