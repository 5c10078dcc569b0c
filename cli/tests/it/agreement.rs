//! All commands give the same answer about one call: `works`, `fails` or `unknown`. The cases are
//! in `tests/testdata/agreement`.

use rstest::rstest;
use serde_json::{Value, json};

use crate::environment::Environment;

mod changed_objects;
mod generated;
mod networks;
mod other_policies;
mod recordings;
mod unproxied_ports;

/// A case in a working directory.
struct Case {
    environment: Environment,
    /// The fields of `case.yaml`.
    fields: Value,
}

#[rstest]
#[case::ambient_app_port("ambient-app-port")]
#[case::ambient_tunnel_port("ambient-tunnel-port")]
#[case::aws_service_port("aws-service-port")]
#[case::cilium_dns_rule("cilium-dns-rule")]
#[case::cluster_domain("cluster-domain")]
#[case::control_allowed("control-allowed")]
#[case::control_service_port("control-service-port")]
#[case::dns_by_other_policy("dns-by-other-policy")]
#[case::dns_egress("dns-egress")]
#[case::dns_ingress("dns-ingress")]
#[case::host_network_client("host-network-client")]
#[case::linkerd_opaque_port("linkerd-opaque-port")]
#[case::name_except("name-except")]
#[case::name_in_block("name-in-block")]
#[case::pod_network("pod-network")]
#[case::principal("principal")]
#[case::rollout("rollout")]
#[case::second_replica("second-replica")]
#[case::sidecar_istiod("sidecar-istiod")]
#[case::waypoint_hop("waypoint-hop")]
fn the_commands_agree(#[case] name: &str) {
    let environment = Environment::with_testdata(&format!("agreement/{name}"));
    let fields = serde_saphyr::from_str(&environment.read("case.yaml")).unwrap();
    let case = Case { environment, fields };
    let has_flows = netenf_testkit::testdata(&format!("agreement/{name}/flows.jsonl")).exists();
    let mut answers = vec![
        ("check", Some(case.check())),
        ("explain", case.explain()),
        ("map", Some(case.map(""))),
        ("draft", Some(case.draft(""))),
        ("audit", case.audit()),
    ];
    let monitored = case.add_monitored_policy();
    if has_flows {
        for folder in ["learned", "monitored"] {
            case.json(&format!("learn --input-file flows.jsonl --dir {folder}"));
        }
        answers.push(("map+flows", Some(case.map("--dir learned"))));
        answers.push(("draft+flows", Some(case.draft("--dir learned"))));
        answers.push(("map+recording", Some(case.map("--input-file flows.jsonl"))));
        answers.push(("draft+recording", Some(case.draft("--input-file flows.jsonl"))));
        answers.push(("monitor", monitored.as_ref().map(|_| case.monitor())));
    }
    answers.push(("preflight", monitored.map(|name| case.preflight(&name))));
    let differences = answers.into_iter().filter_map(|(command, answer)| {
        answer
            .filter(|answer| case.fields["right"] != *answer)
            .map(|answer| format!("{command} {answer}"))
    });
    assert_eq!(differences.collect::<Vec<_>>().join(", "), "", "{name}");
}

#[rstest]
#[case("audit -f", "use -k")]
#[case("map -f", "use -k")]
#[case("explain -f", "use -k")]
#[case("check --all -f", "use -k")]
#[case("learn --input-file flows.jsonl --cluster-state", "to --cluster-state -")]
#[case("export --dns-proxy -n shop -f", "to --cluster-state -")]
#[case("diff --cluster-state state.yaml --draft", "to --draft -")]
fn a_kustomization_is_not_read_as_loose_files(#[case] command: &str, #[case] hint: &str) {
    let overlay = netenf_testkit::testdata("agreement/overlay");
    let arguments: Vec<&str> = command.split(' ').chain(overlay.to_str()).collect();
    let run = Environment::new().run_args(&arguments);
    assert!(run.code == 2 && run.stderr.contains(hint), "{run}");
}

#[test]
fn the_port_of_a_service_is_a_fault_on_eks_too() {
    let environment = Environment::with_testdata("agreement/aws-service-port");
    environment.write("policy.yaml", environment.read("policy.yaml").replace("8080", "80"));
    let case = Case { environment, fields: json!({"to": "shop/svc/api:80", "right": "works"}) };
    assert_eq!([case.check(), case.map(""), case.draft(""), case.audit().unwrap()], ["fails"; 4]);
}

fn items(list: &Value) -> impl Iterator<Item = &Value> + Clone {
    list.as_array().unwrap().iter()
}

fn answer(fails: bool, is_unknown: bool) -> &'static str {
    match (fails, is_unknown) {
        (true, _) => "fails",
        (false, true) => "unknown",
        (false, false) => "works",
    }
}

impl Case {
    fn run(&self, command: &str) -> (i32, Value) {
        let flags = self.fields["flags"].as_str().unwrap_or_default();
        let run = self
            .environment
            .run(&format!("{command} --cluster-state objects.yaml -o json {flags}"));
        assert!(!run.stdout.is_empty(), "{command}\n{run}");
        (run.code, run.stdout.parse().unwrap())
    }

    fn replace(&self, file: &str, old: &str, new: &str) {
        let text = self.environment.read(file);
        assert!(text.contains(old), "{text}");
        self.environment.write(file, text.replace(old, new));
    }

    fn add_object(&self, object: &str) {
        self.replace("objects.yaml", "items:\n", &format!("items:\n- {object}\n"));
    }

    fn json(&self, command: &str) -> Value {
        self.run(command).1
    }

    /// The answers of the commands that need no traffic.
    fn answers(&self) -> Vec<(&'static str, &'static str)> {
        let mut answers =
            vec![("check", self.check()), ("map", self.map("")), ("draft", self.draft(""))];
        answers.extend(self.explain().map(|answer| ("explain", answer)));
        answers
            .extend(self.add_monitored_policy().map(|name| ("preflight", self.preflight(&name))));
        answers
    }

    fn check(&self) -> &'static str {
        let to = self.fields["to"].as_str().unwrap();
        let output = self.json(&format!("check --from shop/sts/web --to {to} -f policy.yaml"));
        let verdicts = [&output["verdict"], &output["lookup"]["verdict"]];
        let has = |verdict| verdicts.contains(&&json!(verdict));
        answer(
            has("deny") || output["remarks"].to_string().contains("does not start"),
            has("unknown"),
        )
    }

    /// It lists the connections between pods, so it is not asked about Services and lookups.
    fn explain(&self) -> Option<&'static str> {
        let port = self.fields["port"].as_u64().filter(|_| self.fields["needs"].is_null())?;
        let output = self.json("explain shop/sts/api -f policy.yaml");
        let is_in = |list: &str| {
            let peers = items(&output["items"][0]["ingress"][list]);
            let mut ports =
                peers.filter(|peer| peer["name"] == "web").flat_map(|peer| items(&peer["ports"]));
            ports.any(|range| {
                let has_port =
                    |first| (first..=range["endPort"].as_u64().unwrap_or(first)).contains(&port);
                range["protocol"] == "TCP"
                    && range["allPods"] != false
                    && range["port"].as_u64().is_none_or(has_port)
            })
        };
        Some(answer(!is_in("peers") && !is_in("unknownPeers"), is_in("unknownPeers")))
    }

    fn map(&self, store: &str) -> &'static str {
        let output = self.json(&format!("map -f policy.yaml --output-file - {store}"));
        let edges = items(&output["edges"]).filter(|edge| {
            let client = output.pointer(&format!("/nodes/{}/name", edge["from"])).unwrap();
            client == "web" || client == "waypoint"
        });
        let has = |state| edges.clone().any(|edge| edge["state"] == state);
        answer(has("would-deny"), has("unknown"))
    }

    fn draft(&self, store: &str) -> &'static str {
        let (code, output) = self.run(&format!("diff --draft policy.yaml {store}"));
        let mut listed = items(&output["denied"]).chain(items(&output["declared"]));
        answer(listed.any(|connection| connection["verdict"] == "deny"), code != 0)
    }

    /// It is asked about DNS, and for false alarms.
    fn audit(&self) -> Option<&'static str> {
        let output = self.json("audit -f policy.yaml");
        let has = |check| items(&output["findings"]).any(|finding| finding["check"] == check);
        let fails = ["no-dns", "service-port", "one-sided"].into_iter().any(has);
        (self.fields["needs"] == "DNS" || self.fields["right"] == "works")
            .then(|| answer(fails, false))
    }

    /// Stores the new policy as one of ours, if it is a NetworkPolicy of the shop. Returns its name.
    fn add_monitored_policy(&self) -> Option<String> {
        let native: Value = serde_saphyr::from_str(&self.environment.read("policy.yaml")).unwrap();
        if native["kind"] != "NetworkPolicy" || native["metadata"]["namespace"] != "shop" {
            return None;
        }
        let policy = json!({
            "apiVersion": "networkenforcer.kubewarden.io/v1alpha1", "kind": "WorkloadNetworkPolicy",
            "metadata": native["metadata"],
            "spec": {"backend": "kubernetes", "mode": "monitor", "kubernetes": native["spec"], "direction": native["spec"]["policyTypes"][0]},
        });
        let name = native["metadata"]["name"].as_str()?;
        self.environment.write(&format!("monitored/shop/{name}.policy.yaml"), policy.to_string());
        Some(name.to_owned())
    }

    fn monitor(&self) -> &'static str {
        let output = self.json("violations --input-file flows.jsonl --dir monitored");
        answer(items(&output["items"]).next().is_some(), false)
    }

    fn preflight(&self, name: &str) -> &'static str {
        let output = self.json(&format!(
            "promote {name} -n shop --protect --accept monitor --dry-run --dir monitored"
        ));
        let checks =
            items(&output["items"][0]["preflight"]).filter(|check| check["result"] != "pass");
        let has = |item| checks.clone().any(|check| check["item"] == item);
        // The check `ambient` is about all rules, also those for other calls.
        let about_calls =
            ["blocked", "declared", "dns", "endpoints", "linkerd", "selectors", "sidecar"];
        // The check `traffic` also fails if nothing was recorded.
        let denies_traffic = checks.clone().any(|check| {
            check["item"] == "traffic" && !check["message"].to_string().contains("none recorded")
        });
        answer(
            !has("unknown") && (denies_traffic || about_calls.into_iter().any(has)),
            has("unknown"),
        )
    }
}
