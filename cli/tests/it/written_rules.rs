//! On generated clusters, the rules of `derive`, `allow` and the preflight's hints let their call pass.

use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::{Config, RngSeed};
use serde_json::{Value, json};

use crate::advice::add_rules;
use crate::environment::Environment;

/// The cases whose objects are varied.
const NETWORKS: [&str; 6] = [
    "control-allowed",
    "ambient-app-port",
    "waypoint-hop",
    "linkerd-opaque-port",
    "host-network-client",
    "sidecar-istiod",
];

/// A cluster in which `web` calls the Service `api`.
#[derive(Debug, Clone)]
struct Cluster {
    network: &'static str,
    enforcer: &'static str,
    /// The ports of the Service, which all lead to the same one. The last is called.
    ports: &'static [u16],
    /// Whether the Service selects by another label than the workload does.
    has_own_selector: bool,
    has_tunnels: bool,
}

fn clusters() -> impl Strategy<Value = Cluster> {
    let enforcers = select(&["calico", "aws-vpc-cni", "kube-router"][..]);
    let ports = select(vec![&[80][..], &[8080], &[80, 443]]);
    (select(&NETWORKS[..]), enforcers, ports, any::<[bool; 2]>()).prop_map(
        |(network, enforcer, ports, [has_own_selector, has_tunnels])| Cluster {
            network,
            enforcer,
            ports,
            has_own_selector,
            has_tunnels,
        },
    )
}

proptest! {
    #![proptest_config(Config { cases: 48, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() })]

    #[test]
    #[ignore = "slow; `make test-slow` runs it"]
    fn derived_policies_allow_the_call(cluster in clusters(), form in select(&["native", "protect"][..])) {
        let environment = cluster.write();
        let command = format!("derive -f objects.json --namespaces shop --scope workload --accept uncovered --form {form} --enforcer {}", cluster.enforcer);
        environment.write("derived.yaml", environment.run_ok(&command));
        cluster.assert_allowed(&environment, "-f derived.yaml");
    }

    #[test]
    #[ignore = "slow; `make test-slow` runs it"]
    fn a_hint_ends_the_failure_that_printed_it(cluster in clusters(), is_egress: bool) {
        let environment = cluster.write();
        write_closed_proposal(&environment, is_egress);
        for hint in cluster.hints(&environment) {
            hint.split("; ").for_each(|step| add_rules(&environment, "closed", step));
        }
        prop_assert_eq!(cluster.hints(&environment), [""; 0]);
        cluster.assert_allowed(&environment, "--dir policies --assume-protect");
    }

    #[test]
    #[ignore = "slow; `make test-slow` runs it"]
    fn an_allowed_violation_passes(cluster in clusters(), is_egress: bool) {
        let environment = cluster.write();
        write_closed_proposal(&environment, is_egress);
        environment.run_ok("promote closed -n shop --dir policies");
        let client = if cluster.network == "host-network-client" { "10.0.0.1" } else { "shop/StatefulSet/web" };
        environment.write("log", format!("time,client,server,port,protocol\n1788220800,{client},shop/StatefulSet/api,8080,TCP"));
        environment.run(&format!("learn --input-file log --dir policies {}", cluster.flags()));
        for id in environment.run_ok("violations -o name --dir policies").lines() {
            environment.run_ok(&format!("allow {id} --dir policies"));
        }
        environment.write("allowed.yaml", environment.run_ok("export --form native closed -n shop --assume-protect --accept window,new-rules,dns,linkerd,sidecar,ambient,enforcer,host-network --dir policies"));
        cluster.assert_allowed(&environment, "-f allowed.yaml");
    }
}

#[test]
fn derived_policies_pass_the_audit_in_a_mesh() {
    let environment = Environment::with_testdata("derive/ambient");
    let command = "derive -f store.yaml -f front.yaml --enforcer kube-router --scope workload --accept uncovered";
    let policies = environment.run_ok(command);
    assert!(policies.contains("169.254.7.127/32"), "probes have no rule: {policies}");
    environment.write("derived.yaml", policies);
    assert_no_call_is_denied(&environment);
}

#[test]
fn a_caller_among_the_objects_of_the_cluster_gets_a_rule() {
    let environment = Environment::with_testdata("derive/ambient");
    let command = "derive -f store.yaml --enforcer kube-router";
    environment.write(
        "derived.yaml",
        environment.run_ok(&format!("{command} --cluster-state front.yaml")),
    );
    assert_no_call_is_denied(&environment);
}

fn assert_no_call_is_denied(environment: &Environment) {
    let audit = environment.run_ok("audit -f store.yaml -f front.yaml -f derived.yaml --all");
    assert!(audit.contains("protected"), "{audit}");
    assert!(!audit.contains("denied-connection"), "{audit}");
}

#[test]
fn a_call_that_no_rule_can_allow_is_named() {
    let cluster = Cluster {
        network: NETWORKS[0],
        enforcer: "aws-vpc-cni",
        ports: &[80, 443],
        has_own_selector: false,
        has_tunnels: false,
    };
    let environment = cluster.write();
    environment.write("objects.json", environment.read("objects.json").replace("10.96.0.20", ""));
    let run = environment.run("derive -f objects.json --enforcer aws-vpc-cni --scope workload");
    assert!(
        run.code == 1
            && run.stderr.contains("policies deny: shop/statefulset/web -> shop/statefulset/api"),
        "{run}"
    );
}

#[rstest::rstest]
#[case::linkerd("annotations: {linkerd.io/inject: enabled}", &["4143", "8086"])]
#[case::sidecar("labels: {istio-injection: enabled}", &["15012"])]
#[case::ambient("labels: {istio.io/dataplane-mode: ambient}", &["15008"])]
fn the_pods_of_an_operator_are_in_the_mesh_of_their_namespace(
    #[case] mark: &str,
    #[case] ports: &[&str],
) {
    let manifests = format!(
        "{{apiVersion: v1, kind: Namespace, metadata: {{name: shop, {mark}}}}}\n---\n\
         {{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, metadata: {{name: db, namespace: shop}}}}"
    );
    let run = Environment::new().run_with_input(
        "derive -f - --enforcer calico --scope workload --accept uncovered",
        manifests.as_bytes(),
    );
    assert!(run.code == 0 && ports.iter().all(|port| run.stdout.contains(port)), "{run}");
}

impl Cluster {
    fn write(&self) -> Environment {
        let environment = Environment::with_testdata(&format!("agreement/{}", self.network));
        let mut list: Value = serde_saphyr::from_str(&environment.read("objects.yaml")).unwrap();
        for (number, object) in list["items"].as_array_mut().unwrap().iter_mut().enumerate() {
            self.vary(object, number);
        }
        environment.write("objects.json", list.to_string());
        environment
    }

    fn vary(&self, object: &mut Value, number: usize) {
        if object["kind"] == "Node" && self.has_tunnels {
            object["metadata"]["annotations"] =
                json!({"projectcalico.org/IPv4VXLANTunnelAddr": format!("10.244.9.{number}")});
        }
        if object["kind"] == "Service" && object["metadata"]["name"] == "api" {
            object["spec"]["ports"] =
                self.ports.iter().map(|port| json!({"port": port, "targetPort": 8080})).collect();
            if self.has_own_selector {
                object["spec"]["selector"] = json!({"serves": "api"});
            }
        }
        let path = if object["kind"] == "Pod" { "" } else { "/spec/template" };
        let Some(pod) = object.pointer_mut(path) else { return };
        if pod["metadata"]["labels"]["app"] == "api" {
            pod["metadata"]["labels"]["serves"] = "api".into();
        } else if pod["metadata"]["labels"]["app"] == "web" {
            pod["spec"]["containers"][0]["env"][0]["value"] =
                format!("http://api:{}", self.ports.last().unwrap()).into();
        }
    }

    fn flags(&self) -> String {
        format!("--cluster-state objects.json --enforcer {}", self.enforcer)
    }

    fn assert_allowed(&self, environment: &Environment, policies: &str) {
        let port = self.ports.last().unwrap();
        let run = environment.run(&format!(
            "check --from shop/sts/web --to shop/svc/api:{port} {policies} {} -o json",
            self.flags()
        ));
        assert_eq!(run.stdout.parse::<Value>().unwrap()["verdict"], "allow", "{run}");
    }

    /// The hints of the checks about calls.
    fn hints(&self, environment: &Environment) -> Vec<String> {
        let run = environment.run(&format!(
            "promote closed -n shop --protect --accept monitor --dry-run --dir policies {} -o json",
            self.flags()
        ));
        let output: Value = run.stdout.parse().unwrap();
        let checks = output["items"][0]["preflight"].as_array().unwrap().iter();
        let about_calls =
            checks.filter(|check| check["item"] == "declared" || check["item"] == "sidecar");
        about_calls.map(|check| check["hint"].as_str().unwrap().to_owned()).collect()
    }
}

/// Stores a proposal without rules for one end of the call.
fn write_closed_proposal(environment: &Environment, is_egress: bool) {
    let (name, direction) = if is_egress { ("web", "Egress") } else { ("api", "Ingress") };
    let proposal = json!({
        "apiVersion": "networkenforcer.kubewarden.io/v1alpha1", "kind": "WorkloadNetworkPolicyProposal",
        "metadata": {"name": "closed", "namespace": "shop"},
        "spec": {
            "backend": "kubernetes", "direction": direction, "targetRef": {"kind": "StatefulSet", "name": name},
            "kubernetes": {"podSelector": {"matchLabels": {"app": name}}, "policyTypes": [direction]},
        },
    });
    environment.write("policies/shop/closed.proposal.yaml", proposal.to_string());
}
