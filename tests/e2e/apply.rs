//! From manifests to pods that start behind their policies.

use netenf_testkit::background::Background;
use netenf_testkit::cluster::Cluster;

use crate::namespace::Namespace;
use crate::release::Release;
use crate::{REPOSITORY, wait};

#[test]
fn gated_pods_start_and_only_declared_connections_work() {
    let Some(_release) = Release::shared() else { return };
    let shop = Namespace::create("applied");
    let words = format!(
        "apply -n applied -f {REPOSITORY}/docs/demo/shop.yaml --scheduling-gates --wait --timeout 3m"
    );
    let command = Background::start(Cluster::shared().admin().plugin(&words));
    wait("the workloads are applied", || command.text().contains("deployment/web applied"));
    shop.await_workloads();
    command.ends(0, &["for kube-router", "workloadnetworkpolicy/deployment-db-ingress applied"]);
    wait("web reaches db", || shop.connects("web", "db:5432"));
    wait("guest is blocked", || !shop.connects("guest", "db:5432"));
    assert!(!shop.connects("web", "kubernetes.default:443"));
}
