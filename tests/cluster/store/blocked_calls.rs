//! Only a person's `allow` makes a rule from a call that was blocked.

use rstest::rstest;
use serde_json::{Value, json};

use super::user::User;
use crate::feed::Feed;
use crate::namespace::{Environment, Namespace};

const BOUNDARY: &str = "promote namespace/shop --scope namespace --direction ingress";
const TIGHTEN: &str = "promote namespace/shop --scope workload";
const PROTECT: &str =
    "promote namespace/shop --protect --quiet-period 0s --accept enforcer,dns,window";
const CONFIRM: &str = "confirm namespace/shop --wait 0s";

/// No other call reaches `vault`, so it has no proposal.
const STRANGER: &str = "partner/stranger > shop/vault:9102";
const POLICY: &str = "wnp/deployment-vault-ingress";
const CHECK: &str = "check --from partner/deployment/stranger --to deployment/vault:9102";

/// The exit codes of [`CHECK`].
const ALLOWED: i32 = 0;
const DENIED: i32 = 1;

#[rstest]
#[case::acknowledged_before(Some("ack --reason unwanted"), DENIED)]
#[case::acknowledged_after(None, DENIED)]
#[case::allowed(Some("allow"), ALLOWED)]
fn tightening_opens_a_blocked_call_only_if_it_is_allowed(
    #[case] answer: Option<&str>,
    #[case] verdict: i32,
) {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let shop = Namespace::new(plane.admin(), "shop", (&feed, &agent));
    let user = User { client: plane.admin(), namespace: shop.name };
    let id = block_stranger(&shop, user);
    if let Some(answer) = answer {
        user.run(&format!("{answer} {id}"));
    }

    user.run(TIGHTEN);
    if answer.is_none() {
        let report = user.expect(&format!("{PROTECT} --dry-run -o json"), 1, "");
        let report: Value = report.parse().unwrap();
        let row = &report["connections"][0];
        assert_eq!(row["client"], "partner/deployment/stranger");
        user.run(&format!("ack {} --reason unwanted", row["id"].as_str().unwrap()));
    }
    user.run(PROTECT);
    user.run(CONFIRM);

    user.expect(CHECK, verdict, "deployment-vault-ingress");
    assert_eq!(json!(findings(user)), json!([]));
}

#[test]
fn a_boundary_admits_no_call_that_the_boundary_of_its_client_has_blocked() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let [shop, partner] =
        ["shop", "partner"].map(|name| Namespace::new(plane.admin(), name, (&feed, &agent)));
    let [user, other] =
        ["shop", "partner"].map(|namespace| User { client: plane.admin(), namespace });
    create_workloads(&shop);
    create_workloads(&partner);
    other.run("promote namespace/partner --scope namespace --direction egress");
    other.run(&PROTECT.replace("shop", "partner"));
    feed.deny("partner/web > shop/vault:9102");
    feed.wait(&agent);
    partner.kubectl.wait("the call is listed", |_| other.run("violations").contains("vault"));

    assert!(!user.run(BOUNDARY).contains("partner"));
}

#[test]
fn the_audit_finds_a_rule_that_a_promotion_has_made_from_a_blocked_call() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let shop = Namespace::new(plane.admin(), "shop", (&feed, &agent));
    let user = User { client: plane.admin(), namespace: shop.name };
    user.run(&format!("allow {}", block_stranger(&shop, user)));
    for command in [TIGHTEN, PROTECT, CONFIRM] {
        user.run(command);
    }

    // Version 0.5.0 wrote the same rule without the `allow`, and with this note.
    let mut rules = shop.kubectl.get(POLICY).unwrap()["status"]["rules"].take();
    rules[0]["notes"] = json!(["added for a recorded call"]);
    shop.kubectl.patch_status(POLICY, &json!({"status": {"rules": rules}}));

    let [finding] = &findings(user)[..] else { panic!("{:?}", findings(user)) };
    assert_eq!(finding["severity"], "high");
    assert_eq!(finding["object"]["name"], "deployment-vault-ingress");
    let (_, command) = finding["fix"].as_str().unwrap().split_once("kubectl netenf ").unwrap();
    user.run(command.trim_end_matches(" -n shop"));
    user.expect(CHECK, DENIED, "deployment-vault-ingress");
    shop.kubectl.wait("the finding is gone", |_| findings(user).is_empty());
}

fn create_workloads(namespace: &Namespace<'_>) {
    for name in ["web", "db", "vault"] {
        namespace.kubectl.run(&format!("create deployment {name} --image=example.com/shop:1"));
    }
    namespace.learn("db:5432");
}

/// Protects the boundary of the shop, lets it block the stranger, and returns the ID of that row.
fn block_stranger(shop: &Namespace<'_>, user: User<'_>) -> String {
    shop.kubectl.run("create namespace partner");
    user.client.kubectl(&["-n=partner", "create", "deployment", "stranger", "--image=x"]).unwrap();
    create_workloads(shop);
    for command in [BOUNDARY, PROTECT, CONFIRM] {
        user.run(command);
    }

    shop.feed.send(&denied_at_server(shop.feed, STRANGER));
    shop.feed.wait(shop.agent);
    shop.kubectl.wait("the call is listed", |_| user.run("violations").contains("stranger"));
    user.column("violations", "ID").remove(0)
}

fn denied_at_server(feed: &Feed, call: &str) -> Value {
    let mut flow = feed.denied(call);
    flow["traffic_direction"] = json!("INGRESS");
    flow
}

fn findings(user: User<'_>) -> Vec<Value> {
    let audit: Value = user.run("audit -o json").parse().unwrap();
    let all = audit["findings"].as_array().unwrap().iter();
    all.filter(|finding| finding["check"] == "allows-blocked").cloned().collect()
}
