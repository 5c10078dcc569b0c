//! A hand-written default-deny breaks an application on Cilium, and is mended without our agent.

use std::fs;

use netenf_testkit::cluster::{Cluster, Enforcer, Name, Options, image};
use netenf_testkit::command::run;

use crate::enforcing::User;
use crate::namespace::pod;
use crate::{REPOSITORY, await_equal, wait};

const DEFAULT_DENY: &str = "\
# Nothing but DNS, unless another policy allows it.
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: default-deny
spec:
  endpointSelector: {}
  ingress:
    - {}
  egress:
    - toEndpoints:
        - matchLabels:
            k8s:io.kubernetes.pod.namespace: kube-system
      toPorts:
        - ports:
            - port: \"53\"
";

const EXPECTED: &str = "\
allow:
- {from: shop/deployment/web, to: \"shop/svc/api:80\"}
- {from: shop/deployment/api, to: \"shop/statefulset/db:5432\"}
- {from: shop/deployment/api, to: \"shop/deployment/cache:6379\"}
deny:
- {from: namespace/shop, to: \"shop/statefulset/db\", except: [shop/deployment/api, shop/statefulset/db]}
- {from: shop/deployment/stranger, to: shop/deployment/api}
";

/// The calls of the application, each with the ends of its row.
const CALLS: [(&str, &str, [&str; 2]); 3] = [
    ("deployment/web", "api 80", ["/web ", "/api "]),
    ("deployment/api", "db 5432", ["/api ", "/db "]),
    ("deployment/api", "cache 6379", ["/api ", "/cache "]),
];

#[test]
#[ignore = "builds Cilium; run `make test-on-cilium`"]
fn one_round_mends_a_default_deny_on_cilium() {
    let options = Options { enforcer: Enforcer::Cilium, ..Options::default() };
    let user = User(Cluster::start(&Name::unique(), options).unwrap());
    user.0.load(&image::from_debian("shop").unwrap()).unwrap();
    user.kubectl("create namespace shop").unwrap();
    user.kubectl(&format!("apply -n=shop -f={REPOSITORY}/tests/e2e/shop/shop.yaml")).unwrap();
    user.deploy_in("shop", "stranger", &pod("node-2", "exec /agnhost pause"));
    user.0.await_workloads("shop").unwrap();
    let connects = |from: &str, to: &str| {
        let script = format!("nc -w 3 {to} -e true");
        user.0.admin().kubectl(&["-n=shop", "exec", from, "--", "sh", "-c", &script]).is_ok()
    };
    let working = || CALLS.map(|(from, to, _)| connects(from, to));
    await_equal(working, &[true; 3]);

    let folder = tempfile::tempdir().unwrap();
    let (policies, expected) =
        (folder.path().join("policies"), folder.path().join("expected.yaml"));
    fs::create_dir(&policies).unwrap();
    fs::write(policies.join("default-deny.yaml"), DEFAULT_DENY).unwrap();
    fs::write(policies.join("kustomization.yaml"), "resources:\n  - default-deny.yaml\n").unwrap();
    fs::write(&expected, EXPECTED).unwrap();
    let (apply, check) = (
        format!("apply -n=shop -k={}", policies.display()),
        format!("check --expect {}", expected.display()),
    );
    user.kubectl(&apply).unwrap();
    await_equal(working, &[false; 3]);
    assert!(!connects("deployment/stranger", "api 80"));
    assert_eq!(user.plugin(&check).output().unwrap().status.code(), Some(1));

    let rows = run(&mut user.plugin("violations -n shop --no-headers --read-secret")).unwrap();
    let id = |[client, server]: [&str; 2]| {
        let is_call =
            |row: &&str| row.split_once(client).is_some_and(|(_, rest)| rest.contains(server));
        let row = rows.lines().find(is_call).unwrap_or_else(|| panic!("{rows}"));
        assert!(row.contains("default-deny"), "{rows}");
        row.split_whitespace().next().unwrap()
    };
    id(["/stranger ", "/api "]);
    let ids = CALLS.map(|(.., ends)| id(ends)).join(" ");
    let patch = run(&mut user
        .plugin(&format!("allow {ids} -n shop --read-secret --into {}", policies.display())))
    .unwrap();
    println!("{rows}{patch}");
    assert!(patch.ends_with("this allows nothing else\n"), "{patch}");
    assert_eq!(fs::read_to_string(policies.join("default-deny.yaml")).unwrap(), DEFAULT_DENY);

    user.kubectl(&apply).unwrap();
    wait("the application works", || working() == [true; 3]);
    assert!(!connects("deployment/stranger", "api 80") && !connects("deployment/web", "db 5432"));
    run(&mut user.plugin(&check)).unwrap();
    assert!(!user.kubectl("get crds -o=name").unwrap().contains("kubewarden"));
}
