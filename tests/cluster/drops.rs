//! The agent lists, counts and announces the drops of policies that others wrote.

use netenf_testkit::background::Background;
use serde_json::{Value, json};

use crate::namespace::{Environment, Namespace};

const METRIC: &str = "drops_by_others_total";

#[test]
fn a_drop_by_a_hand_written_policy_is_a_row_a_count_and_an_event() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let shop = Namespace::new(plane.admin(), "shop", (&feed, &agent));
    shop.kubectl.apply(&json!({
        "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "closed"},
        "spec": {"podSelector": {}, "policyTypes": ["Egress"]},
    }));
    for name in ["web", "db"] {
        shop.kubectl.run(&format!("create deployment {name} --image=example.com/shop:1"));
    }
    // The agent must know the policy, and the workload that gets the Event.
    let blocks = "NetworkPolicy/shop/closed blocks shop/deployment/web -> shop/deployment/db";
    shop.kubectl.wait("the workload has an Event", |kubectl| {
        feed.deny("shop/web > shop/db:5432");
        kubectl.run("describe deployment/web").contains(blocks)
    });
    feed.wait(&agent);
    let count = |verdict: &str| {
        let labels = format!(r#"{{policy="NetworkPolicy/shop/closed",verdict="{verdict}"}}"#);
        agent.metric(&format!("{METRIC}{labels}"))
    };
    let before = count("dropped").unwrap();

    feed.deny("shop/web > shop/db:5432");
    let mut audited = feed.flow("shop/db > shop/web:80");
    (audited["verdict"], audited["traffic_direction"]) = (json!("AUDIT"), json!("EGRESS"));
    feed.send(&audited);
    feed.wait(&agent);
    assert_eq!((count("dropped"), count("would-drop")), (Some(before + 1), Some(1)));

    let plugin = |words: &str| {
        let words = format!("{words} -n shop --direct={}", agent.address("grpc"));
        String::from_utf8(plane.admin().plugin(&words).output().unwrap().stdout).unwrap()
    };
    let table = plugin("violations --no-headers");
    let id = |part: &str| {
        let row = table.lines().find(|row| row.contains(part));
        row.unwrap_or_else(|| panic!("{table}")).split(' ').next().unwrap()
    };
    let (dropped, audited) = (id("not-ours"), id("would-drop"));
    assert_eq!(table.lines().count(), 2, "{table}");
    let event = format!(
        "{blocks} 5432/TCP; if it is needed, run kubectl netenf allow {dropped} --into PATH"
    );
    assert!(shop.kubectl.run("describe deployment/web").contains(&event));
    shop.kubectl.wait("the audited client has an Event", |kubectl| {
        let text = kubectl.run("describe deployment/db");
        text.contains("ConnectionWouldBeBlocked") && text.contains(audited)
    });
    let report: Value = plugin("audit --all -o json").parse().unwrap();
    let findings = report["findings"].as_array().unwrap();
    assert!(findings.iter().any(|finding| finding["connection"] == dropped), "{report:#}");

    for verb in ["allow", "ack --reason known"] {
        let words = format!("{verb} {dropped} --direct={}", agent.address("grpc"));
        let cause = "denied by NetworkPolicy/shop/closed, which is not ours";
        Background::start(plane.admin().plugin(&words)).ends(1, &[cause, "--into PATH"]);
    }

    let words = format!("violations --watch -n shop --direct={}", agent.address("grpc"));
    let watch = Background::start(plane.admin().plugin(&words));
    watch.expect(dropped);
    feed.deny("shop/web > shop/db:9187");
    watch.expect("9187/TCP");
    assert_eq!(watch.text().matches(dropped).count(), 1, "{}", watch.text());
    assert_eq!(agent.warnings(), [""; 0]);
}

#[test]
fn scans_and_many_policies_stay_within_the_limits() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let shop = Namespace::new(plane.admin(), "shop", (&feed, &agent));
    shop.kubectl.run("create deployment web --image=example.com/shop:1");
    shop.kubectl.wait("the workload has an Event", |kubectl| {
        feed.deny("shop/web > shop/db:5432");
        kubectl.events().contains("ConnectionBlocked")
    });
    for port in 1..=300 {
        feed.deny(&format!("shop/web > shop/cache:{port}"));
    }
    for number in 1..=150 {
        let mut flow = feed.denied(&format!("shop/web > 203.0.113.{number}:443"));
        let name = format!("a\"}} 1\n{number}");
        flow["egress_denied_by"] = json!([{"kind": "CiliumNetworkPolicy", "name": name}]);
        feed.send(&flow);
    }
    feed.wait(&agent);

    let series = agent.lines(&format!("netenf_{METRIC}"));
    assert_eq!(series.len(), 100 + 2, "{series:#?}");
    assert!(series.iter().all(|line| line.matches('"').count() == 4), "{series:#?}");
    let other = agent.metric(&format!(r#"{METRIC}{{policy="other",verdict="dropped"}}"#));
    assert_eq!(other, Some(51));

    let events =
        || shop.kubectl.run("get events --field-selector=reason=ConnectionBlocked -o name");
    shop.kubectl.wait("the Events are written", |_| events().lines().count() >= 20);
    // A second minute may have begun.
    assert!(events().lines().count() <= 40);

    let words = format!("violations --no-headers -n shop --direct={}", agent.address("grpc"));
    let output = plane.admin().plugin(&words).output().unwrap();
    let [table, notes] =
        [output.stdout, output.stderr].map(|text| String::from_utf8(text).unwrap());
    assert_eq!(table.lines().count(), 1 + 1 + 150, "{table}");
    assert!(table.contains("100-ports") && notes.contains("200 older drops"), "{notes}");
}
