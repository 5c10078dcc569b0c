//! `learn --peer-scope namespace`.

use crate::environment::Environment;

const LEARN: &str = "learn --input-file flows.jsonl --cluster-state state.yaml --dir policies";

#[test]
fn rules_allow_the_namespace_of_a_peer_on_the_seen_ports() {
    let environment = Environment::new();
    environment.run_ok(&format!("{LEARN} --peer-scope namespace"));
    let tree = || environment.run_ok("get shop/deploy/api -o tree --dir policies");
    let first = tree();
    insta::assert_snapshot!(first, @"
    shop/deployment/api
    ├─ deployment-api-egress (stable)
    │  ├─ -> kube-system/dns  53/TCP, 53/UDP
    │  └─ -> shop/*  5432/TCP
    └─ deployment-api-ingress (stable)
       ├─ <- monitoring/*  9102/TCP
       └─ <- shop/*  8080/TCP
    ");
    environment.run_ok(LEARN);
    assert_eq!(tree(), first, "narrower rules are not added");

    environment.run_ok("promote shop/deploy/api --protect --accept window,monitor,unseen --cluster-state state.yaml --dir policies");
    for (port, code) in [(8080, 0), (8081, 1)] {
        let check = format!("check --from sts/db --to deploy/api:{port} -n shop --dir policies");
        assert_eq!(environment.run(&check).code, code, "{port}");
    }
}
