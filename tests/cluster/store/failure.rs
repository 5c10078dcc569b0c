//! Changes that meet other changes, refusals and broken connections.

use std::sync::Once;

use netenf_api::GROUP;
use netenf_testkit::control_plane::proxy::{Action, Stage};
use rstest::rstest;
use serde_json::{Value, json};

use super::user::{PROTECT, User};
use crate::admin;
use crate::kubectl::Kubectl;
use crate::namespace::{Environment, NAME, Namespace, POLICY};
use crate::objects::{policy, violation};
use crate::proxy::proxied;

#[rstest]
#[case::counts("newer-counts", json!({"status": {"violationCount": 7}}), "", 0, "")]
#[case::label("newer-label", json!({"metadata": {"labels": {"team": "a"}}}), "", 0, "")]
#[case::rules("newer-rules", json!({"spec": {"kubernetes": {"egress": [{}]}}}), "", 3, "changed since it was read")]
#[case::violation("newer-violation", json!({"status": {"violations": [violation(80)]}}), "", 1, "203.0.113.7")]
#[case::not_accepted_by_name("newer-accepted", json!({"status": {"violations": [violation(80)]}}), ",traffic", 1, "1 undecided connection")]
fn only_what_the_preflight_showed_is_enforced(
    #[case] namespace: &'static str,
    #[case] patch: Value,
    #[case] also_accepted: &str,
    #[case] code: i32,
    #[case] message: &str,
) {
    let (proxy, client) = proxied(namespace);
    let kubectl = Kubectl::new(admin(), namespace);
    kubectl.apply(&policy(NAME, "monitor"));
    let patch: Value = patch.to_string().replace("shop", namespace).parse().unwrap();
    let change = move || {
        kubectl.patch(POLICY, &patch);
        kubectl.patch_status(POLICY, &patch);
    };
    let (once, concurrent_change) = (Once::new(), change.clone());
    proxy.decide(move |request, _| {
        if request.method == "PUT" && !request.path.contains("dryRun") {
            once.call_once(&concurrent_change);
        }
        Action::Pass
    });
    let mode = if code == 0 { "protect" } else { "monitor" };
    User { client: &client, namespace }.expect(
        &format!("{PROTECT}{also_accepted} --timeout 0s"),
        code,
        message,
    );
    let stored = kubectl.get(POLICY).unwrap();
    assert_eq!(stored["spec"]["mode"], mode);
    change();
    assert_eq!(kubectl.get(POLICY).unwrap(), stored, "the other change was kept");
}

#[test]
fn a_refusal_changes_nothing_and_an_interruption_names_what_changed() {
    let namespace = "partly-written";
    let (proxy, client) = proxied(namespace);
    let (kubectl, user) = (Kubectl::new(admin(), namespace), User { client: &client, namespace });
    for name in ["first", "second"] {
        kubectl.apply(&policy(name, "protect"));
    }
    for (is_dry_run, message, first) in [
        (true, "cannot change the policy partly-written/second", "protect(not-enforced)"),
        (false, "already changed: policy partly-written/first", "monitor"),
    ] {
        proxy.decide(move |request, stage| {
            let fails = request.is_write()
                && request.path.contains("second")
                && request.path.contains("dryRun") == is_dry_run;
            if fails && stage == Stage::Request { Action::Cut } else { Action::Pass }
        });
        user.expect("demote --all", 3, message);
        assert_eq!(user.column("get", "STATE"), [first, "protect(not-enforced)"]);
    }
}

#[test]
fn violations_that_were_cut_from_the_list_fail_the_preflight() {
    let kubectl = Kubectl::in_new_namespace(admin(), "full-list");
    kubectl.apply(&policy(NAME, "monitor"));
    kubectl.patch_status(POLICY, &json!({"status": {"violationsTruncated": 3}}));
    let user = User { client: admin(), namespace: "full-list" };
    user.expect(PROTECT, 1, "cut from the full list: 3");
    user.run(&format!("{PROTECT},traffic --dry-run"));
}

#[test]
fn an_answer_without_all_objects_is_no_success() {
    let namespace = "one-namespace";
    let (_proxy, client) = proxied(namespace);
    Kubectl::new(admin(), namespace).apply(&policy(NAME, "protect"));
    let user = User { client: &client, namespace };
    user.expect("violations -A --exit-code", 3, "forbidden");
    user.expect(
        "check --from deployment/web --to 203.0.113.7:443",
        3,
        "you may not list all namespaces",
    );
}

#[test]
fn decisions_that_the_agent_cannot_store_are_an_error() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let shop = Namespace::new(plane.admin(), "shop", (&feed, &agent));
    let user = User { client: plane.admin(), namespace: shop.name };
    shop.learn("db:5432");
    user.run("promote deployment/web");
    shop.connect("cache:6379");
    shop.assert_violation("monitor", 6379);

    let list = "/spec/versions/0/schema/openAPIV3Schema/properties/status/properties/acknowledgedViolations";
    let limit = json!([{"op": "add", "path": format!("{list}/maxItems"), "value": 0}]);
    shop.kubectl.run(&format!("patch crd workloadnetworkpolicies.{GROUP} --type=json -p {limit}"));
    let probe = json!({"status": {"acknowledgedViolations": [{}]}});
    let probe =
        format!("patch {POLICY} --subresource=status --dry-run=server --type=merge -p {probe}");
    shop.kubectl.wait("the limit applies", |it| {
        it.try_run(&probe).is_err_and(|error| error.to_string().contains("Too many"))
    });
    user.expect("ack --all --yes --reason known", 1, "lacks your decisions");
}
