//! The order in which objects are applied.

use netenf_api::Mode;
use netenf_derive::order::{self, Plan};
use netenf_derive::{Language, backend};
use rstest::rstest;
use serde_json::json;

use crate::manifest::*;

fn plan(manifests: &str, cluster: &str) -> Plan {
    with(manifests, cluster, &CALICO, |it| {
        let policies = backend::for_agent(&it.policies(Language::NetworkPolicy), Mode::Protect);
        order::plan(it, &read(manifests).objects, policies, Language::NetworkPolicy)
    })
}

#[rstest]
#[case::chain("a>b b>c c>", "c | b | a")]
#[case::independent("a>c b>c c>", "c | a b")]
#[case::cycle("a>b b>c c>b,d d>", "d | b c | a")]
#[case::itself("a>a", "a")]
fn servers_come_before_their_clients(#[case] graph: &str, #[case] expected: &str) {
    let workloads = graph.split(' ').map(|node| {
        let (name, servers) = node.split_once('>').unwrap();
        deployment(name, &format!("args: ['{}:80']", servers.replace(',', ":80 ")))
            + &service(name, "ports: [{port: 80}]")
    });
    let waves = with(&workloads.collect::<String>(), "", &CALICO, |it| {
        order::waves(it)
            .iter()
            .map(|wave| wave.iter().map(|it| &*it.id.name).collect::<Vec<_>>().join(" "))
            .collect::<Vec<_>>()
    });
    assert_eq!(waves.join(" | "), expected);
}

#[test]
fn default_deny_is_first_for_a_new_namespace_and_last_for_a_used_one() {
    let manifests = [
        object("example.com/v1 Thing thing", "spec: {}"),
        object(
            "apiextensions.k8s.io/v1 CustomResourceDefinition things",
            "spec: {group: example.com}",
        ),
        object("cert-manager.io/v1 Certificate tls", "spec: {}"),
        with_metadata(
            &object("v1 ConfigMap failed", "data: {}"),
            "annotations: {argocd.argoproj.io/hook: SyncFail}",
        ),
        object(
            "admissionregistration.k8s.io/v1 ValidatingWebhookConfiguration hook",
            "webhooks: []",
        ),
        object(
            "networkenforcer.kubewarden.io/v1alpha1 NetworkIntent intent",
            "spec: {workload: deploy/web}",
        ),
        with_metadata(
            &object("v1 ConfigMap uninstall", "data: {}"),
            "annotations: {helm.sh/hook: pre-delete}",
        ),
        object("rbac.authorization.k8s.io/v1 RoleBinding binding", "subjects: []"),
        object("rbac.authorization.k8s.io/v1 Role role", "rules: []"),
        deployment("web", ""),
        object("v1 Namespace new", "spec: {}"),
    ];
    let stages =
        plan(&manifests.concat(), &deployment("web", "")).into_iter().map(|(stage, objects)| {
            format!(
                "{stage:?}:{}",
                objects
                    .iter()
                    .map(|it| format!(" {}", it.value["metadata"]["name"].as_str().unwrap()))
                    .collect::<String>()
            )
        });
    assert_eq!(
        stages.collect::<Vec<_>>(),
        [
            "Definitions: things new",
            "FirstDefaultDeny: default-deny",
            "Policies: deployment-web-ingress deployment-web-egress",
            "Configuration: tls role binding",
            "Workloads(1): web",
            "Extensions: hook",
            "CustomResources: thing",
            "LastDefaultDeny: default-deny",
        ]
    );
}

#[test]
fn a_gate_joins_the_gates_of_the_template() {
    let mut plan = plan(&workload("Deployment", "web", "", "schedulingGates: [{name: quota}]"), "");
    order::add_scheduling_gates(&mut plan);
    let template = &plan[&order::Stage::Workloads(1)][0].value["spec"]["template"];
    assert_eq!(
        template["spec"]["schedulingGates"],
        json!([{"name": "quota"}, {"name": "networkenforcer.kubewarden.io/policy-ready"}])
    );
    assert_eq!(
        template["metadata"]["annotations"],
        json!({"networkenforcer.kubewarden.io/wait-for": "deployment-web-ingress,deployment-web-egress"})
    );
}

#[rstest]
fn a_template_of_another_shape_stays_as_it_is(
    #[values("", "/spec", "/metadata", "/metadata/annotations")] field: &str,
    #[values(json!("text"), json!(1), json!(true), json!([]))] wrong: serde_json::Value,
) {
    let mut plan = plan(&workload("Deployment", "web", "", "hostname: web"), "");
    let object = &mut plan.get_mut(&order::Stage::Workloads(1)).unwrap()[0].value;
    let template = &mut object["spec"]["template"];
    template["metadata"]["annotations"] = json!({});
    *template.pointer_mut(field).unwrap() = wrong;
    let before = plan.clone();
    order::add_scheduling_gates(&mut plan);
    assert_eq!(plan, before);
}
