//! The verbs that change objects, together with the agent.

use serde_json::{Value, json};

use super::user::{PROTECT, User};
use crate::kubectl::Kubectl;
use crate::namespace::{Environment, NAME, NATIVE, Namespace, POLICY, PROPOSAL};

#[test]
fn a_proposal_goes_to_protect_mode_and_back() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let shop = Namespace::new(plane.admin(), "shop", (&feed, &agent));
    let user = User { client: plane.admin(), namespace: shop.name };
    shop.learn("db:5432");
    promote_to_monitor(&shop, user);
    acknowledge_and_allow(&shop, user);
    protect_and_demote(&shop, user);
    assert_eq!(
        user.column(&format!("history {NAME}"), "VERB").join(" "),
        "acknowledge acknowledge allow rollback acknowledge promote demote demote learn promote",
        "the last ten"
    );
    let git = Namespace::new(plane.admin(), "git", (&feed, &agent));
    relearn_and_promote_through_git(&git, User { namespace: git.name, ..user });
    assert_eq!(agent.warnings(), [""; 0]);
}

fn relearn_and_promote_through_git(git: &Namespace<'_>, user: User<'_>) {
    git.learn("db:1");
    user.run("relearn deployment/web --yes");
    user.run("ignore deployment/db");
    git.learn("db:2");
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path().display();
    user.expect(&format!("promote --all --output-dir {folder}"), 0, "wrote 1 manifest");
    assert_eq!(user.column("get", "STATE"), ["ignored", "learning"]);

    git.kubectl.run(&format!("apply -R -f {folder}"));
    git.kubectl.wait("the proposal is replaced", |it| it.get(PROPOSAL).is_none());
    assert_eq!(git.ports(POLICY), [2]);
    // The proposal of db still records the connection to port 1.
    let protect = format!("{PROTECT} --revert-after 0 --output-dir {folder}");
    user.expect(&protect, 1, "git/deployment/db 1/TCP");
    let report = user.expect(&format!("{PROTECT} --dry-run -o json"), 1, "");
    let report: Value = report.parse().unwrap();
    let id = report["connections"][0]["id"].as_str().unwrap();
    user.run(&format!("ack {id} --reason old"));
    user.run(&protect);
    git.kubectl.run(&format!("apply -R -f {folder}"));
    user.run("ignore --all --undo");
    assert_eq!(user.column("get", "STATE"), ["learning", "protect"]);
}

fn promote_to_monitor(shop: &Namespace<'_>, user: User<'_>) {
    user.expect("promote --all --protect", 1, "let the agent learn longer");
    user.expect("promote --protect", 2, "protect the namespace shop?");
    user.expect("promote -l app=web --dry-run=server", 0, "promoted (monitor) (server dry run)");
    assert_eq!(shop.kubectl.run("get wnp,wnpr -o name"), "");

    user.run("promote -l app=web");
    assert_eq!(user.column("get", "STATE"), ["learning", "monitor"]);
    assert_eq!(shop.kubectl.get(POLICY).unwrap()["status"]["rules"][0]["count"], 1);
}

fn acknowledge_and_allow(shop: &Namespace<'_>, user: User<'_>) {
    shop.connect("cache:6379");
    shop.assert_violation("monitor", 6379);
    user.expect(PROTECT, 1, "1 undecided connection");
    let id = user.column("violations", "ID").concat();

    user.run(&format!("ack {id} --reason known --as ada --as-group system:masters"));
    let policy = shop.kubectl.get(POLICY).unwrap();
    assert_eq!(policy["status"]["acknowledgedViolations"][0]["acknowledgedBy"], "ada");
    assert_eq!(policy["metadata"]["annotations"], json!(null));
    user.run(&format!("ack {id} --undo"));
    shop.assert_violation("monitor", 6379);

    user.run(&format!("allow {id}"));
    assert_eq!(shop.ports(POLICY), [6379, 5432]);
    user.run("violations --exit-code");
    user.run(&format!("rollback {NAME}"));
    assert_eq!(shop.ports(POLICY), [5432]);
    shop.assert_violation("monitor", 6379);
    user.run("ack -l app=web --yes --reason known");
}

fn protect_and_demote(shop: &Namespace<'_>, user: User<'_>) {
    user.run(&format!("{PROTECT} --revert-after 0"));
    assert!(shop.kubectl.get(NATIVE).is_some());
    user.expect("get -o tree", 0, &format!("└─ networkpolicy/{NAME} ("));
    user.run("check --from deployment/web --to deployment/db:5432");
    user.expect("check --from deployment/web --to deployment/db:5433", 1, NAME);
    let manifest = user.run("export --as wnp --accept dns");
    assert!(!manifest.contains("uid") && !manifest.contains("resourceVersion"), "{manifest}");
    user.client.kubectl_with_input(&manifest, &["apply", "--server-side", "-f", "-"]).unwrap();

    user.expect("demote deployment/web", 0, "demoted (monitor)");
    assert_eq!(shop.kubectl.get(NATIVE), None);
    user.expect("demote deployment/web --to proposal", 0, "demoted (proposal)");
    shop.connect("cache:6379");
    shop.learn("db:5433");
    assert_eq!(shop.ports(PROPOSAL), [5432, 5433], "it learns, except what was acknowledged");
    user.run("promote deployment/web");
}

#[test]
fn the_agent_ends_protect_mode_unless_it_is_confirmed() {
    let Environment { plane, feed, agent, account } = Environment::start();
    let shop = Namespace::new(plane.admin(), "shop", (&feed, &agent));
    let user = User { client: plane.admin(), namespace: shop.name };
    let kubectl = Kubectl::new(plane.admin(), shop.name);
    shop.learn("db:5432");
    user.expect(PROTECT, 0, "and then run kubectl netenf confirm deployment-web-egress -n shop");
    user.expect("confirm --all --dry-run", 0, "confirmed (protect) (dry run)");
    user.expect("confirm deployment/web --wait 0s", 0, "confirmed (protect)");
    user.expect("confirm deployment/web --direction egress", 0, "without a time limit");
    assert_eq!(kubectl.get(POLICY).unwrap()["metadata"]["annotations"], json!(null));

    user.run("demote deployment/web");
    user.run(&format!("{PROTECT} --revert-after 8s"));
    assert!(kubectl.get(NATIVE).is_some());
    agent.stop();
    let agent = feed.start(&account, "two");
    kubectl.wait("nothing is blocked", |it| it.get(NATIVE).is_none());
    kubectl.wait("an Event reports it", |it| it.events().contains("Warning Reverted"));
    user.expect("confirm deployment/web", 1, "its trial may have ended");

    user.run(PROTECT);
    agent.stop();
    let delete = "delete networkpolicy -l networkenforcer.kubewarden.io/managed";
    let hints = format!(
        "end that now with kubectl delete networkpolicy {NAME} -n shop\n\
         hint: to end all of netenf's policies there, run kubectl {delete} -n shop"
    );
    user.expect("demote deployment/web --timeout 1s", 3, &hints);
    kubectl.run(delete);
    assert!(kubectl.get(NATIVE).is_none());
}

#[test]
fn a_denial_of_allowed_traffic_ends_a_trial() {
    let Environment { plane, feed, agent, account } = Environment::start();
    let user = User { client: plane.admin(), namespace: "shop" };
    Namespace::new(plane.admin(), "shop", (&feed, &agent)).learn("db:5432");
    let kubectl = Kubectl::new(plane.admin(), "shop");
    agent.stop();
    let agent = feed.start_with(&account, "two", &["--wnp-status-update-interval=1h"]);
    user.run(&format!("{PROTECT} --revert-after 1h"));

    kubectl.wait("nothing is blocked", |kubectl| {
        feed.deny("shop/web > shop/db:5432");
        kubectl.get(NATIVE).is_none()
    });
    kubectl.wait("Events report it", |kubectl| {
        let events = kubectl.events();
        events.contains("Warning Reverted") && events.contains("Warning UnexpectedDenials")
    });
    kubectl.run(&format!("wait --for=condition=Degraded {POLICY}"));
    assert!(agent.metric("unexpected_denials") > Some(0));
    assert_eq!(user.column("violations", "REASON"), ["unexpected-denial"]);
    let id = user.column("violations", "ID").concat();
    for command in ["confirm deployment/web", "status --exit-code", PROTECT, &format!("allow {id}")]
    {
        user.expect(command, 1, "the enforcer denied what a rule allows");
    }

    user.run(&format!("ack {id} --reason corrected"));
    kubectl.wait("the condition is gone", |kubectl| {
        !kubectl.get(POLICY).unwrap().to_string().contains("Degraded")
    });
    user.run(PROTECT);
}

#[test]
fn a_success_in_protect_mode_clears_a_denial_of_allowed_traffic() {
    let Environment { plane, feed, agent, .. } = &Environment::start();
    let user = User { client: plane.admin(), namespace: "shop" };
    Namespace::new(plane.admin(), "shop", (feed, agent)).learn("db:5432");
    let kubectl = Kubectl::new(plane.admin(), "shop");
    let is_degraded = || kubectl.get(POLICY).unwrap().to_string().contains("Degraded");
    user.run(&format!("{PROTECT} --revert-after 0"));
    kubectl.wait("the denial is reported", |_| {
        feed.deny("shop/web > shop/db:5432");
        is_degraded()
    });
    kubectl.wait("it is cleared", |_| {
        feed.connect("shop/web > shop/db:5432");
        !is_degraded()
    });
}

#[test]
fn a_rule_that_the_network_still_loads_ends_no_trial() {
    let Environment { plane, feed, agent, .. } = &Environment::start();
    let user = User { client: plane.admin(), namespace: "shop" };
    Namespace::new(plane.admin(), "shop", (feed, agent)).learn("db:5432");
    let kubectl = Kubectl::new(plane.admin(), "shop");
    let deny_after = |seconds| {
        let mut flow = feed.denied("shop/web > shop/db:6379");
        flow["time"] = json!(
            (k8s_openapi::jiff::Timestamp::now()
                + k8s_openapi::jiff::SignedDuration::from_secs(seconds))
            .to_string()
        );
        feed.send(&flow);
    };
    let listed = || kubectl.get(POLICY).unwrap()["status"]["violations"].to_string();
    user.run(&format!("{PROTECT} --revert-after 1h"));
    deny_after(0);
    kubectl.wait("the drop is listed", |_| listed().contains(":6379"));
    user.run(&format!("allow {}", user.column("violations", "ID").concat()));

    deny_after(30);
    feed.deny("shop/web > shop/db:9000");
    kubectl.wait("the drop after it is listed", |_| listed().contains(":9000"));
    assert!(!listed().contains(":6379") && kubectl.get(NATIVE).is_some(), "{}", listed());
    deny_after(200);
    kubectl.wait("a later drop ends the trial", |kubectl| kubectl.get(NATIVE).is_none());
}
