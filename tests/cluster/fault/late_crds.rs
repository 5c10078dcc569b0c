//! Custom resource definitions that are installed while the agent runs.

use std::time::{Duration, Instant};

use netenf_testkit::foreign_crds;

use crate::agent::{Agent, account};
use crate::kubectl::Kubectl;
use crate::objects::istio_policy;
use crate::plane;

/// Time within which a new kind must be used.
const TIMEOUT: Duration = Duration::from_secs(15);

#[test]
fn uses_a_kind_soon_after_its_definition_is_installed() {
    let plane = plane();
    let agent = Agent::start_with(&account(&plane), "one", &["--backend=istio"]);
    let shop = Kubectl::in_new_namespace(plane.admin(), "shop");
    shop.wait("the agent is ready without the kinds", |_| agent.is_ready());
    let kind = |resource: &str| agent.report()["kinds"][resource].clone();
    let [istio, tier] = [
        "authorizationpolicies.security.istio.io",
        "clusternetworkpolicies.policy.networking.k8s.io",
    ];
    for absent in [kind(istio), kind(tier)] {
        assert!(absent.as_str().unwrap().starts_with("not served"), "{absent}");
    }
    shop.apply(&istio_policy("web", "protect"));
    shop.wait_for_condition("wnp/web", "Ready", "False", "Refused");

    for kind in ["AuthorizationPolicy", "ClusterNetworkPolicy"] {
        shop.apply(&foreign_crds::schemaless(kind));
    }
    let installed = Instant::now();
    shop.wait("both are watched", |_| [kind(istio), kind(tier)] == ["synced", "synced"]);
    let native = "authorizationpolicy/web";
    shop.wait("the native policy exists", |it| it.get(native).is_some());
    assert!(installed.elapsed() < TIMEOUT, "it took {:?}", installed.elapsed());
    shop.wait_for_condition("wnp/web", "Ready", "True", "Valid");

    shop.run(&format!("delete {native}"));
    shop.wait("the native policy is restored", |it| it.get(native).is_some());
}
