//! A node agent proves its node with the token of its pod.

use serde_json::json;
use tonic::Code;

use super::*;

#[tokio::test(flavor = "multi_thread")]
async fn a_node_agent_cannot_report_for_another_node() {
    let (plane, account) = demo_cluster();
    let kubectl =
        |words: &str| plane.admin().kubectl(&words.split(' ').collect::<Vec<_>>()).unwrap();
    let token = |account: &str, node: &str, audience: &str| {
        let name = format!("{account}-{node}");
        let objects = json!({"apiVersion": "v1", "kind": "List", "items": [
            {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": account}},
            {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": {
                "nodeName": node, "serviceAccountName": account, "automountServiceAccountToken": false,
                "containers": [{"name": "agent", "image": "agent"}],
            }},
        ]});
        let apply = ["apply", "-n=netenf", "-f=-"];
        plane.admin().kubectl_with_input(&objects.to_string(), &apply).unwrap();
        let bound = format!("--bound-object-kind=Pod --bound-object-name={name}");
        kubectl(&format!("-n=netenf create token {account} --audience={audience} {bound}"))
    };
    let flags = [
        "--provider-name=node",
        "--provider-endpoint=127.0.0.1:0",
        "--provider-tls-mode=insecure",
        "--node-agent-account=netenf/nodes",
        "--learning-flush-interval=200ms",
    ];
    let agent = Agent::start_with(&account, "one", &flags);
    wait_for(TIMEOUT, "the agent is ready", || Ok(agent.is_ready().then_some(()))).unwrap();
    let endpoint = Endpoint::from_shared(format!("http://{}", agent.address("node"))).unwrap();
    let report_for_n1 = async |token: Option<&str>| -> Result<(), Status> {
        let mut node =
            Node::connect_with_token(endpoint.connect_lazy(), token.map(str::trim)).await?;
        node.send(vec![edge(5432)]).await;
        timeout(TIMEOUT, node.responses.message()).await.unwrap().map(drop)
    };

    let audience = "netenf-node-reports";
    let unbound = kubectl(&format!("-n=netenf create token netenf-agent --audience={audience}"));
    for (token, code) in [
        (None, Code::Unauthenticated),
        (Some(unbound), Code::Unauthenticated),
        (Some(token("other", "n1", audience)), Code::Unauthenticated),
        (Some(token("nodes", "n1", "other")), Code::Unauthenticated),
        (Some(token("nodes", "n2", audience)), Code::PermissionDenied),
    ] {
        assert_eq!(report_for_n1(token.as_deref()).await.unwrap_err().code(), code);
    }
    report_for_n1(Some(&token("nodes", "n1", audience))).await.unwrap();
}
