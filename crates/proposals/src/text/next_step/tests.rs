use rstest::rstest;
use serde_json::{Value, json};

use super::*;
use crate::lifecycle::{AllowScope, Selection, ServerBehindPort, accept_uncovered, allow};
use crate::text::Place;

fn object(direction: &str, item: &Value) -> Resource {
    let body = json!({"podSelector": {"matchLabels": {"app": "web"}}, "policyTypes": [direction]});
    let object = json!({
        "apiVersion": "networkenforcer.kubewarden.io/v1alpha1",
        "kind": "WorkloadNetworkPolicyProposal",
        "metadata": {"namespace": "shop", "name": "web"},
        "spec": {"backend": "kubernetes", "direction": direction, "kubernetes": body},
        "status": {"uncovered": [item]},
    });
    serde_json::from_value(object).unwrap()
}

/// The items that learning and `derive` list with a reason. A new reason does not compile without one.
fn items(reason: UncoveredReason) -> Vec<Value> {
    use UncoveredReason as Reason;
    let of = |peer: Value| json!({"peer": peer, "port": 80});
    let address = |kind: &str| of(json!({"kind": kind, "address": "203.0.113.7"}));
    let workload = |kind: &str| json!({"kind": kind, "namespace": "shop", "name": "db"});
    let pods = json!({"peer": workload("Deployment"), "port": 80, "selector": {"matchLabels": {"app": "db"}}});
    match reason {
        Reason::External => vec![
            address("External"),
            of(json!({"kind": "External", "names": ["example.com"]})),
            of(workload("Remote")),
        ],
        Reason::Node => vec![address("Node"), of(json!({"kind": "Node", "name": "n1"}))],
        Reason::NodePort => vec![of(json!({"kind": "NodePort", "service": "shop/db"}))],
        Reason::HostNetwork => {
            vec![of(
                json!({"kind": "Node", "namespace": "shop", "name": "n1", "addresses": ["10.0.0.4"]}),
            )]
        }
        Reason::ApiServer => vec![address("ApiServer"), of(json!({"kind": "ApiServer"}))],
        Reason::Dns | Reason::Monitoring => {
            vec![of(json!({"kind": reason.as_str()})), json!({"peer": {"kind": reason.as_str()}})]
        }
        Reason::LinkLocal => vec![address("External")],
        Reason::Unmanaged => vec![address("Unmanaged")],
        Reason::UnknownOwner | Reason::NoSelector => {
            vec![of(workload("Pod")), of(workload("CronJob")), pods]
        }
        Reason::NoAddress => ["pub", "pvt"]
            .map(|name| of(json!({"kind": "Network", "name": name})))
            .into_iter()
            .chain([of(workload("NetworkSet")), of(json!({"kind": "Unknown"}))])
            .collect(),
        Reason::Ambiguous | Reason::Unanswered | Reason::Late => vec![address("External"), pods],
        Reason::Truncated => vec![json!({"peer": {}, "protocol": "Other"}), pods],
        Reason::Protocol => vec![json!({"peer": workload("Deployment"), "protocol": "ICMP"})],
    }
}

/// Does what the command does, with the pods behind a node port that the store would find.
fn run(object: &Resource, command: &str) -> Resource {
    let scope = match command.split(' ').collect::<Vec<_>>()[..] {
        ["promote", "web", "--protect", "--deny-uncovered", id, "-n", "shop"] => {
            return accept_uncovered(object, Selection::Ids(&[id.to_owned()])).unwrap();
        }
        ["allow", "u1234", "--any"] => AllowScope::Any { except: Vec::new() },
        ["allow", "u1234", "--cidr", "NETWORK"] => {
            AllowScope::Networks(vec!["10.0.0.0/8".parse().unwrap()])
        }
        _ => {
            assert_eq!(command, "allow u1234");
            let peer = PeerRef { namespace: Some("shop".to_owned()), ..PeerRef::default() };
            let server =
                ServerBehindPort { peer, selector: object.selector().unwrap().clone(), port: 8080 };
            match AllowScope::narrowest(object, "u1234") {
                AllowScope::NodePort(_) => AllowScope::NodePort(vec![server]),
                other => other,
            }
        }
    };
    allow(object, "u1234", &scope).unwrap().object
}

#[rstest]
fn the_command_for_every_reason_decides_its_item(#[values("Ingress", "Egress")] direction: &str) {
    for reason in UncoveredReason::ALL {
        for mut item in items(*reason) {
            (item["id"], item["reason"]) = (json!("u1234"), json!(reason));
            item["protocol"] = json!(item["protocol"].as_str().unwrap_or("TCP"));
            let object = object(direction, &item);
            let step = NextStep::with_id(&object, &object.uncovered()[0], "u1234");
            let decided = run(&object, &step.command.words(&Place::default()).join(" "));
            assert!(decided.uncovered().iter().all(|item| item.accepted), "{item}: {step}");
            let alone = allow(&object, "u1234", &AllowScope::narrowest(&object, "u1234"));
            assert_eq!(step.can_allow, alone.is_ok(), "{item}: {step}");
            let everything = ["0.0.0.0/0", "::/0"].map(|network| network.parse().unwrap());
            let by_network = allow(&object, "u1234", &AllowScope::Networks(everything.into()));
            assert_eq!(step.takes_networks, by_network.is_ok(), "{item}: {step}");
        }
    }
}

#[test]
fn a_cron_job_without_labels_gets_the_label_and_its_place() {
    let peer = json!({"kind": "CronJob", "namespace": "shop", "name": "backup"});
    let item =
        json!({"id": "u1234", "peer": peer, "port": 80, "protocol": "TCP", "reason": "NoSelector"});
    let object = object("Ingress", &item);
    let advice = NextStep::of(&object, &object.uncovered()[0]).advice;
    let change = "add app.kubernetes.io/name: backup to spec.jobTemplate.spec.template.metadata.labels \
                  of shop/cronjob/backup";
    assert!(advice.contains(change), "{advice}");
}
