//! The kinds of GKE, EKS and `OpenShift` on a real API server. Their definitions have no schema here.

use netenf_testkit::background::Background;
use netenf_testkit::control_plane::{ControlPlane, Options};
use netenf_testkit::foreign_crds::schemaless;
use serde_json::json;

use crate::agent::{Agent, account};
use crate::enforcer::plugin;
use crate::extended_rules::{NAME, NATIVE, POLICY};
use crate::kubectl::Kubectl;
use crate::new_plane;
use crate::objects::policy;

/// Lets the agent create, repair and delete a companion on GKE, and then on EKS Auto Mode.
pub(crate) fn use_companions(plane: &ControlPlane, shop: Kubectl<'_>) {
    let system = Kubectl::new(plane.admin(), "kube-system");
    system.apply(&plugin("anetd"));
    use_companion(shop, &format!("fqdnnetworkpolicy/{NAME}"));
    system.run("delete daemonset anetd");
    let labels = json!({"eks.amazonaws.com/compute-type": "auto"});
    system.apply(&json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "auto", "labels": labels}}));
    system.run("label nodes --all eks.amazonaws.com/compute-type=auto");
    system.run(
        "create configmap amazon-vpc-cni --from-literal=enable-network-policy-controller=true",
    );
    use_companion(shop, &format!("applicationnetworkpolicy/{NAME}-names"));
}

fn protect_with_name(shop: Kubectl<'_>) {
    let rules = json!([{"peer": {"domainName": "pay.example.com"}, "ports": [{"port": 443}]}]);
    shop.patch(POLICY, &json!({"spec": {"mode": "protect", "extendedRules": rules}}));
}

fn use_companion(shop: Kubectl<'_>, companion: &str) {
    protect_with_name(shop);
    let has_name = |shop: &Kubectl<'_>| {
        shop.get(companion).is_some_and(|own| own["spec"].to_string().contains("pay.example.com"))
    };
    shop.wait("the companion exists", has_name);
    assert!(shop.get(NATIVE).is_some());
    shop.run(&format!("patch {companion} --type=merge -p {}", json!({"spec": {"egress": []}})));
    shop.wait("the change is reverted", has_name);
    shop.patch(POLICY, &json!({"spec": {"mode": "monitor"}}));
    shop.wait("nothing is enforced", |shop| shop.get(NATIVE).is_none());
    assert_eq!(shop.get(companion), None);
}

#[test]
fn the_kinds_of_platforms_are_written_once_served_and_are_evaluated() {
    let plane = new_plane(Options {
        schemaless_kinds: vec!["ApplicationNetworkPolicy", "EgressFirewall"],
        ..Options::default()
    });
    let _agent = Agent::start(&account(&plane), "one");
    let shop = Kubectl::in_new_namespace(plane.admin(), "shop");
    let run = |words: &str, code, part| {
        Background::start(plane.admin().plugin(words)).ends(code, &[part])
    };
    Kubectl::new(plane.admin(), "kube-system").apply(&plugin("anetd"));
    shop.apply(&policy(NAME, "monitor"));
    protect_with_name(shop);
    shop.wait_for_condition(POLICY, "Enforced", "False", "Unenforceable");
    run("export --form native -n shop", 1, "cannot enforce");
    shop.apply(&schemaless("FQDNNetworkPolicy"));
    shop.wait_for_condition(POLICY, "Enforced", "True", "Protecting");
    shop.patch(POLICY, &json!({"spec": {"mode": "monitor"}}));
    shop.wait("nothing is enforced", |shop| shop.get(NATIVE).is_none());
    run(
        "export --form native -n shop --assume-protect --accept window,source,dns",
        0,
        "kind: FQDNNetworkPolicy",
    );

    shop.run("create deployment web --image=web");
    for (name, kind) in [
        ("gke-name", "FQDNNetworkPolicy"),
        ("eks-name", "ApplicationNetworkPolicy"),
        ("firewall", "EgressFirewall"),
    ] {
        let file =
            format!("{}/../testdata/platforms/policies/{name}.yaml", env!("CARGO_MANIFEST_DIR"));
        shop.run(&format!("create -f {file}"));
        run("check -n shop --from deployment/web --to 198.51.100.1:80", 1, kind);
        if name == "gke-name" {
            run("audit -n shop", 0, kind);
        }
        shop.run(&format!("delete -f {file}"));
    }
}
