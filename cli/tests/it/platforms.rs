//! Managed platforms, as their documents describe them. Web calls api, and only api may call db.

use rstest::rstest;
use serde_json::Value;

use crate::environment::{Environment, Run};

struct Platform {
    environment: Environment,
    flags: String,
}

impl Platform {
    /// `files` is a state, and then a variant of the application or policies.
    fn new(files: &str) -> Self {
        let (state, rest) = files.split_once(' ').unwrap_or((files, ""));
        let (application, policies) =
            if rest.starts_with("app") { (rest, "") } else { ("app", rest) };
        let policies = policies.split_whitespace().map(|name| format!("policies/{name}"));
        let files = [application.to_owned(), format!("states/{state}")].into_iter().chain(policies);
        let flags =
            files.map(|file| format!("--cluster-state {file}.yaml")).collect::<Vec<_>>().join(" ");
        Self { environment: Environment::with_testdata("platforms"), flags }
    }

    fn run(&self, command: &str) -> Run {
        self.environment.run(&format!("{command} {}", self.flags))
    }

    #[track_caller]
    fn run_ok(&self, command: &str) -> String {
        self.environment.run_ok(&format!("{command} {}", self.flags))
    }

    /// `connection` is `CLIENT SERVER:PORT [FLAGS]`.
    #[track_caller]
    fn expect(&self, connection: &str, verdict: &str) {
        let run =
            self.run(&format!("check -n shop --from {}", connection.replacen(' ', " --to ", 1)));
        assert!(run.stdout.starts_with(verdict), "{connection}: {run}");
    }

    fn learn(&self, input: &str) {
        self.run_ok(&format!("learn --dir learned --input-file {input}"));
    }

    /// Learns calls of web, each `SERVER,PORT,PROTOCOL`.
    fn learn_calls(&self, day: u8, calls: &str, flags: &str) {
        let rows: Vec<_> = calls
            .split(' ')
            .map(|call| format!("2026-12-0{day}T08:00:00Z,10.244.1.10,{call}"))
            .collect();
        self.environment
            .write("calls.csv", format!("time,client,server,port,protocol\n{}\n", rows.join("\n")));
        self.learn(&format!("calls.csv {flags}"));
    }

    fn protect(&self) -> Run {
        self.run("promote --all -A --dir learned --protect --accept monitor,unseen --min-window 0s --quiet-period 0s")
    }
}

#[rstest]
#[case(
    "openshift from-router",
    "openshift-ingress/deploy/router-default deploy/web:8080",
    "allowed"
)]
#[case("openshift from-router", "deploy/api deploy/web:8080", "denied")]
#[case("eks web-egress", "deploy/web service/api:80", "denied")]
#[case("eks web-egress", "deploy/web deploy/api:8080", "allowed")]
#[case("gke web-egress", "deploy/web service/api:80", "allowed")]
#[case("openshift from-router", "10.244.2.2 deploy/web:8080", "allowed")]
#[case("eks-strict", "deploy/web deploy/api:8080", "denied")]
#[case("rke2 app-linkerd", "deploy/web deploy/api:8080", "unknown")]
#[case("aks app-istio-aks", "deploy/web deploy/api:8080", "denied")]
#[case("gke gke-name web-egress", "deploy/web pay.example.com:443", "allowed")]
#[case("gke gke-name", "deploy/web deploy/api:8080", "denied")]
#[case("eks-auto eks-name", "deploy/web deploy/api:8080", "denied")]
#[case("openshift firewall", "deploy/web 198.51.100.1:443", "denied")]
#[case("openshift firewall", "deploy/web deploy/api:8080", "allowed")]
fn verdicts_are_those_of_the_platform(
    #[case] files: &str,
    #[case] connection: &str,
    #[case] verdict: &str,
) {
    Platform::new(files).expect(connection, verdict);
}

#[rstest]
#[case("eks", "flows/node.jsonl", "deploy/web service/api:80", "deploy/web service/db:5432")]
#[case(
    "gke-cache",
    "flows/hubble-cache.jsonl",
    "deploy/api kube-system/daemonset/node-local-dns:53",
    "deploy/api kube-system/daemonset/node-local-dns:80"
)]
#[case(
    "gke",
    "flows/hubble-cloud-dns.jsonl",
    "deploy/api 169.254.169.254:53",
    "deploy/api 169.254.169.254:80"
)]
#[case("aks", "flows/hubble-local-dns.jsonl", "deploy/api node/n2:53", "deploy/api node/n2:80")]
#[case(
    "eks-auto",
    "flows/node-auto-dns.jsonl",
    "deploy/api 10.96.0.10:53",
    "deploy/api 10.96.0.10:80"
)]
#[case(
    "rke2 app-istio",
    "flows/node.jsonl",
    "deploy/web istio-system/deploy/istiod:15012",
    "deploy/web istio-system/deploy/istiod:80"
)]
#[case(
    "rke2 app-istio",
    "flows/node.jsonl --backend istio",
    "deploy/web deploy/api:8080",
    "statefulset/db deploy/api:8080"
)]
#[case(
    "rke2 app-istio",
    "logs/envoy.log --backend istio",
    "deploy/web deploy/api:8080",
    "statefulset/db deploy/api:8080"
)]
fn learned_policies_work_there(
    #[case] files: &str,
    #[case] input: &str,
    #[case] allowed: &str,
    #[case] denied: &str,
) {
    let platform = Platform::new(files);
    platform.learn(input);
    let run = platform.protect();
    assert_eq!(run.code, 0, "{run}");
    platform.expect(&format!("{allowed} --dir learned"), "allowed");
    platform.expect(&format!("{denied} --dir learned"), "denied");
}

#[rstest]
#[case("eks", "deploy/web service/api:80")]
#[case("gke-cache", "deploy/api kube-system/daemonset/node-local-dns:53")]
#[case("eks-auto", "deploy/api 10.96.0.10:53")]
fn derived_policies_work_there(
    #[case] state: &str,
    #[case] connection: &str,
    #[values("workload", "application")] scope: &str,
) {
    let platform = Platform::new(state);
    let declared = "image: web, env: [{name: API_URL, value: 'http://api'}],";
    platform
        .environment
        .write("app.yaml", platform.environment.read("app.yaml").replace("image: web,", declared));
    platform.environment.write(
        "derived.yaml",
        platform.run_ok(&format!(
            "derive -f app.yaml --scope {scope} --direction egress --accept uncovered"
        )),
    );
    platform.expect(&format!("{connection} -f derived.yaml"), "allowed");
    platform.expect("deploy/api 192.0.2.1:443 -f derived.yaml", "denied");
}

#[rstest]
fn nothing_counts_as_protected_without_an_enforcer(
    #[values(
        "eks-fargate",
        "aks-windows",
        "gke-idle-calico",
        "gke-off",
        "aks-retina",
        "eks-off",
        "talos"
    )]
    state: &str,
) {
    let platform = Platform::new(state);
    let audit: Value = serde_json::from_str(&platform.run_ok("audit -n shop -o json")).unwrap();
    assert!(
        audit["namespaces"][0]["ingress"]["protected"] == 0
            && audit["findings"][0]["check"] == "not-enforced",
        "{audit}"
    );
    let check = platform.run("check -n shop --from deploy/web --to statefulset/db:5432");
    assert!(check.to_string().contains("nothing enforces"), "{check}");
    platform.learn("flows/node.jsonl");
    assert_fails(&platform.protect(), "enforce");
}

#[track_caller]
fn assert_fails(run: &Run, check: &str) {
    let failures = run.stderr.split_once("Checks that fail:").unwrap_or_default().1;
    assert_eq!(run.code, 1, "{run}");
    assert!(failures.contains(check), "{run}");
}

#[rstest]
fn names_fail_the_preflight_where_nothing_enforces_them(
    #[values("aks", "gke", "openshift", "eks-auto", "eks eks-definition")] state: &str,
) {
    let platform = Platform::new(state);
    platform.learn("flows/hubble-name.jsonl --external names");
    assert_fails(
        &platform.protect(),
        if state == "aks" { "would refuse" } else { "cannot enforce" },
    );
}

#[rstest]
#[case("openshift from-router", "empty-peer", false)]
#[case("gke-cache web-egress", "no-dns", true)]
#[case("eks-auto web-egress", "no-dns", true)]
#[case("gke web-egress", "no-dns", false)]
fn the_audit_knows_the_platform(#[case] files: &str, #[case] check: &str, #[case] is_found: bool) {
    let audit = Platform::new(files).run_ok("audit -n shop --all");
    assert_eq!(audit.contains(check), is_found, "{audit}");
}

#[test]
fn the_audit_begins_with_what_was_recognized() {
    let states = "aks aks-acns aks-retina aks-windows eks eks-auto eks-fargate eks-off eks-strict gke gke-cache gke-idle-calico gke-off k3s kind openshift rke2 talos";
    let line = |state| {
        format!(
            "{state:16} {}",
            Platform::new(state).run_ok("audit -n shop").lines().next().unwrap()
        )
    };
    insta::assert_snapshot!(states.split(' ').map(line).collect::<Vec<_>>().join("\n"));
}

#[test]
fn the_router_of_openshift_is_a_node_and_is_allowed_by_a_namespace() {
    let platform = Platform::new("openshift");
    platform.learn("flows/node-router.jsonl");
    platform.environment.run_ok("allow u986z0k --dir learned");
    platform.learn("flows/node-router.jsonl");
    let run = platform.protect();
    assert_eq!(run.code, 0, "{run}");
    platform
        .expect("openshift-ingress/deploy/router-default deploy/web:8080 --dir learned", "allowed");
    let export = platform.run_ok("export --form native --dir learned --assume-protect");
    assert!(
        export.contains("openshift-host-network") && !export.contains("10.244.2.2"),
        "{export}"
    );
}

#[rstest]
#[case("eks", "10.96.0.1,443,TCP", "", "cidr: 10.96.0.1/32")]
#[case("aks", "169.254.10.10,53,UDP", "", "- host")]
#[case(
    "rke2 app-istio",
    "10.96.1.2,80,TCP shop/deployment/api,8125,UDP shop/deployment/api,15020,TCP",
    "--backend istio",
    "/sa/web"
)]
fn calls_get_the_rule_that_the_platform_needs(
    #[case] files: &str,
    #[case] calls: &str,
    #[case] flags: &str,
    #[case] rule: &str,
) {
    let platform = Platform::new(files);
    platform.learn_calls(1, calls, flags);
    let run = platform.protect();
    let export = platform.run_ok("export --form native --dir learned").replace('"', "");
    assert!(export.contains(rule) && !export.contains("15020"), "{run}{export}");
}

#[rstest]
#[case(24, 0)]
#[case(25, 1)]
fn a_peer_has_a_limit_of_ports_on_eks(#[case] count: u16, #[case] code: i32) {
    let platform = Platform::new("eks");
    let calls: Vec<_> =
        (0..count).map(|port| format!("shop/deployment/api,{},TCP", 7000 + port * 2)).collect();
    platform.learn_calls(1, &calls.join(" "), "");
    let run = platform.protect();
    assert_eq!(run.code, code, "{run}");
}

#[test]
fn an_allowed_violation_whose_service_stays_closed_fails_the_preflight() {
    let platform = Platform::new("eks");
    platform.learn_calls(1, "10.96.0.1,443,TCP", "");
    platform.environment.run_ok("promote --all -A --dir learned");
    platform.learn_calls(2, "10.96.1.2,80,TCP", "");
    platform.environment.forget_objects("learned");
    platform.environment.run_ok("allow vc8e08a24 --dir learned");
    let run = platform.protect();
    assert_eq!(run.code, 1, "{run}");
    assert!(run.stderr.contains("behind the Service shop/api"), "{run}");
}

#[test]
fn only_pods_with_a_sidecar_are_protected_by_istio() {
    let platform = Platform::new("rke2 app-istio");
    platform.learn("flows/node.jsonl --backend istio");
    platform.run_ok("audit --dir learned --fail-on high");
    platform.learn_calls(
        2,
        "istio-system/deployment/istiod,15012,TCP",
        "--backend istio -n istio-system",
    );
    assert_fails(&platform.protect(), "outside the mesh");
}

#[rstest]
#[case("gke gke-definition", "FQDNNetworkPolicy", "denied")]
#[case("eks-auto eks-definition", "ApplicationNetworkPolicy", "allowed")]
fn names_are_written_in_the_kind_of_the_platform(
    #[case] files: &str,
    #[case] kind: &str,
    #[case] deep: &str,
) {
    let platform = Platform::new(files);
    platform.learn("flows/hubble-name.jsonl --external names");
    let run = platform.protect();
    assert_eq!(run.code, 0, "{run}");
    let (environment, file) =
        (&platform.environment, "learned/shop/deployment-web-egress.policy.yaml");
    environment.write(
        file,
        environment
            .read(file)
            .replace("domainName: pay.example.com", "domainName: '*.example.com'"),
    );
    // The folder remembers the kind.
    let export =
        environment.run_ok("export --form native deployment-web-egress -n shop --dir learned");
    let kinds: Vec<_> = export.lines().filter_map(|line| line.strip_prefix("kind: ")).collect();
    assert_eq!(kinds, ["NetworkPolicy", kind]);
    environment.write("export.yaml", export);
    let compact = "export deployment-web-egress -n shop --dir learned --form compact";
    environment.write("compact.yaml", environment.run_ok(compact));
    for source in ["--dir learned", "-f export.yaml", "-f compact.yaml"] {
        for (server, verdict) in [
            ("pay.example.com:443", "allowed"),
            ("a.eu.example.com:443", "allowed"),
            ("a.b.c.d.e.example.com:443", deep),
            ("example.com:443", "denied"),
            ("pay.example.com:80", "denied"),
        ] {
            platform.expect(&format!("deploy/web {server} {source}"), verdict);
        }
    }
}

#[rstest]
fn a_resolver_counts_for_all_recordings(
    #[values(("gke", "169.254.169.254"), ("aks", "169.254.10.10"))] place: (&str, &str),
) {
    let platform = Platform::new(place.0);
    platform.learn("flows/node.jsonl");
    platform.learn_calls(1, &format!("{},53,UDP", place.1), "");
    assert_fails(&platform.protect(), "DNS is not allowed");
    platform.learn("flows/node.jsonl");
    let run = platform.protect();
    assert_eq!(run.code, 0, "{run}");
}

#[test]
fn nothing_is_suspended_where_pods_without_a_policy_are_denied() {
    let platform = Platform::new("eks-strict");
    platform.learn("flows/node.jsonl");
    let protect = platform
        .run("promote --all -A --dir learned --protect --accept monitor,blocked,window,new-rules");
    assert_eq!(protect.code, 0, "{protect}");
    let run = platform.run("demote --suspend --all -A --dir learned");
    assert!(run.code == 1 && run.stdout.is_empty() && run.stderr.contains("strict-mode"), "{run}");
}
