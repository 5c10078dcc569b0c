//! The agent and the plugin with policies of Cilium and Calico, whose kinds are installed later.

use netenf_testkit::background::Background;
use netenf_testkit::control_plane::{Client, ControlPlane, Options};
use netenf_testkit::foreign_crds::schemaless;
use serde_json::{Value, json};

use crate::agent::{Agent, account};
use crate::feed::Feed;
use crate::kubectl::Kubectl;
use crate::namespace::{NAME, POLICY};
use crate::new_plane;
use crate::objects::policy;

const CHECK: &str = "check -n shop --from deploy/web --to deploy/db:5432";

/// The namespace shop with the Deployments web and db, and a policy for web in monitor mode.
fn shop(plane: &ControlPlane) -> Kubectl<'_> {
    let shop = Kubectl::in_new_namespace(plane.admin(), "shop");
    for name in ["web", "db"] {
        shop.run(&format!("create deployment {name} --image=example"));
    }
    let mut monitoring = policy(NAME, "monitor");
    monitoring["spec"]["kubernetes"]["egress"] = json!([{}]);
    shop.apply(&monitoring);
    shop.wait_for_condition(POLICY, "Ready", "True", "Valid");
    shop
}

/// Applies an object, and waits until the agent has received it.
fn apply(kubectl: Kubectl<'_>, agent: &Agent, resource: &str, object: &Value) {
    let synced = format!("watch_synced{{resource=\"{resource}\"}}");
    kubectl.wait("the kind is watched", |_| agent.metric(&synced) == Some(1));
    let changes = || agent.metric(&format!("watch_changes_total{{resource=\"{resource}\"}}"));
    let before = changes();
    kubectl.apply(object);
    kubectl.wait("the object is received", |_| changes() > before);
}

fn install(client: &Client, kind: &str) {
    Kubectl::new(client, "default").apply(&schemaless(kind));
    client.await_definitions().unwrap();
}

fn differences(agent: &Agent) -> [Option<u64>; 2] {
    ["allowed", "denied"]
        .map(|verdict| agent.metric(&format!("verdict_differences{{reported=\"{verdict}\"}}")))
}

#[test]
fn the_monitor_names_the_rule_of_a_kind_that_is_installed_later() {
    let plane = new_plane(Options::default());
    let (admin, account) = (plane.admin(), account(&plane));
    let feed = Feed::new(&account, "flows");
    let agent = feed.start(&account, "one");
    let shop = shop(&plane);
    let plugin = |words: &str| Background::start(admin.plugin(words));
    let resource = "ciliumnetworkpolicies.cilium.io";
    assert!(agent.report()["kinds"][resource].as_str().unwrap().starts_with("not served"));

    install(admin, "CiliumNetworkPolicy");
    let ports = |port: &str| json!({"toPorts": [{"ports": [{"port": port}]}]});
    let spec = json!({"endpointSelector": {}, "enableDefaultDeny": {"egress": false}, "egressDeny": [ports("22"), ports("5432")]});
    let denying = json!({"apiVersion": "cilium.io/v2", "kind": "CiliumNetworkPolicy", "metadata": {"name": "guard"}, "spec": spec});
    apply(shop, &agent, resource, &denying);
    feed.deny("shop/web > shop/db:5432");
    let decided_by =
        |shop: &Kubectl<'_>| shop.get(POLICY)?.pointer("/status/violations/0/decidedBy").cloned();
    shop.wait("the violation is in the status", |shop| decided_by(shop).is_some());
    assert_eq!(
        decided_by(&shop).unwrap(),
        json!({"tier": "NetworkPolicy", "kind": "CiliumNetworkPolicy", "namespace": "shop", "name": "guard", "rule": 1})
    );
    let flows = format!("flows -n shop -o wide --direct={}", agent.address("grpc"));
    plugin(&flows).ends(0, &["DENIED", "CiliumNetworkPolicy guard rule 1"]);
    plugin(CHECK).ends(1, &["CiliumNetworkPolicy shop/guard rule 1 \"spec.egressDeny[1]\""]);
    assert_eq!(differences(&agent), [Some(0), Some(0)]);

    feed.connect("shop/db > shop/web:22");
    feed.deny("shop/db > shop/web:80");
    feed.deny("shop/db > shop/web:81");
    shop.wait("the differences are counted", |_| differences(&agent) == [Some(1), Some(2)]);
    shop.wait("an example is logged", |_| agent.warnings().concat().contains("db -> web 22/TCP"));

    let settings = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "cilium-config"}, "data": {"enable-policy": "never"}});
    apply(Kubectl::new(admin, "kube-system"), &agent, "configmaps", &settings);
    plugin(CHECK).ends(0, &["enable-policy is never"]);
    feed.connect("shop/db > shop/web:22");
    feed.wait(&agent);
    assert_eq!(differences(&agent), [Some(1), Some(2)], "the agent has the settings too");
}

#[test]
fn the_labels_of_service_accounts_are_read_from_the_cluster() {
    let plane = new_plane(Options::default());
    let (admin, account) = (plane.admin(), account(&plane));
    let feed = Feed::new(&account, "flows");
    let agent = feed.start(&account, "one");
    let shop = shop(&plane);
    let check = || Background::start(admin.plugin(CHECK));
    install(admin, "GlobalNetworkPolicy");
    let spec = json!({"serviceAccountSelector": "has(strict)", "types": ["Ingress"]});
    let isolating = json!({"apiVersion": "projectcalico.org/v3", "kind": "GlobalNetworkPolicy", "metadata": {"name": "strict"}, "spec": spec});
    apply(shop, &agent, "globalnetworkpolicies.crd.projectcalico.org", &isolating);
    let with_labels = |labels: Value| json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "default", "labels": labels}});

    apply(shop, &agent, "serviceaccounts", &with_labels(json!({"other": "a"})));
    check().ends(0, &[]);
    apply(shop, &agent, "serviceaccounts", &with_labels(json!({"strict": "a"})));
    check().ends(1, &["GlobalNetworkPolicy strict"]);
    feed.connect("shop/web > shop/db:5432");
    shop.wait("the agent denies it too", |_| differences(&agent) == [Some(1), Some(0)]);
}

#[test]
fn the_agent_works_without_the_rights_to_read_them_and_warns_if_a_kind_exists() {
    let plane =
        new_plane(Options { schemaless_kinds: vec!["CiliumNetworkPolicy"], ..Options::default() });
    let account = account(&plane);
    let rights = netenf_testkit::compatibility::recorded("42a0bf9a").join("cluster/rbac.yaml");
    plane.admin().kubectl(&["apply", "--server-side", "-f", rights.to_str().unwrap()]).unwrap();
    let agent = Agent::start(&account, "one");
    let warnings = || agent.warnings().concat();
    Kubectl::new(plane.admin(), "default").wait("the agent is ready, and warns", |_| {
        agent.is_ready() && warnings().contains("ciliumnetworkpolicies.cilium.io")
    });
    assert!(!warnings().contains("projectcalico.org"), "{}", warnings());
}
