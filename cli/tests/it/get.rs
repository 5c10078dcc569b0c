use crate::environment::Environment;

#[test]
fn lists_all_namespaces_by_default() {
    let environment = Environment::with_proposals();
    insta::assert_snapshot!(environment.run("get --dir policies"), @"
    exit 0
    ----- stdout -----
    NAMESPACE    NAME                            STATE      RULES   UNCOVERED   NEW   LAST-SEEN   AGE
    monitoring   statefulset-prometheus-egress   stable     3       0           0     3h          28h
    shop         deployment-api-egress           stable     3       0           0     3h          28h
    shop         deployment-api-ingress          stable     2       0           0     3h          28h
    shop         deployment-web-egress           stable     3       2           0     3h          28h
    shop         deployment-web-ingress          learning   0       1           0     8h          28h
    shop         statefulset-db-ingress          stable     2       1           0     3h          28h
    ");
    insta::assert_snapshot!(environment.run("get --dir policies -n shop"), @"
    exit 0
    ----- stdout -----
    NAME                     STATE      RULES   UNCOVERED   NEW   LAST-SEEN   AGE
    deployment-api-egress    stable     3       0           0     3h          28h
    deployment-api-ingress   stable     2       0           0     3h          28h
    deployment-web-egress    stable     3       2           0     3h          28h
    deployment-web-ingress   learning   0       1           0     8h          28h
    statefulset-db-ingress   stable     2       1           0     3h          28h
    ");
    let all = environment.run_ok("get --dir policies");
    assert_eq!(environment.run_ok("get --dir policies -n shop -A"), all);
}

#[test]
fn wide_has_more_columns() {
    let environment = Environment::with_proposals();
    insta::assert_snapshot!(environment.run("get deploy/web -n shop -o wide --dir policies"), @"
    exit 0
    ----- stdout -----
    NAME                     STATE      RULES   UNCOVERED   NEW   LAST-SEEN   AGE   WORKLOAD         DIRECTION   BACKEND      VIOLATIONS   GAPS
    deployment-web-egress    stable     3       2           0     3h          28h   deployment/web   egress      kubernetes   <none>       0
    deployment-web-ingress   learning   0       1           0     8h          28h   deployment/web   ingress     kubernetes   <none>       0
    ");
}

#[test]
fn new_counts_rules_of_the_last_hour() {
    let environment = Environment::with_proposals();
    environment.run_ok("learn --input-file later.jsonl --cluster-state state.yaml --dir policies");
    insta::assert_snapshot!(environment.run("get --dir policies -n shop"), @"
    exit 0
    ----- stdout -----
    NAME                       STATE      RULES   UNCOVERED   NEW   LAST-SEEN   AGE
    deployment-api-egress      stable     3       0           0     3h          28h
    deployment-api-ingress     stable     2       0           0     27m         28h
    deployment-cache-ingress   learning   1       0           +1    28m         30m
    deployment-web-egress      learning   4       2           +1    27m         28h
    deployment-web-ingress     learning   0       1           0     8h          28h
    statefulset-db-ingress     stable     2       1           0     3h          28h
    ");
}

#[test]
fn filters_by_state() {
    let environment = Environment::with_proposals();
    environment.run_ok("promote statefulset/db -n shop --dir policies");
    insta::assert_snapshot!(environment.run("get --state monitor --state learning --dir policies"), @"
    exit 0
    ----- stdout -----
    NAMESPACE   NAME                     STATE      RULES   UNCOVERED   NEW   LAST-SEEN   AGE
    shop        deployment-web-ingress   learning   0       1           0     8h          28h
    shop        statefulset-db-ingress   monitor    2       1           0     3h          28h
    ");
    insta::assert_snapshot!(environment.run("get --state protect --dir policies"), @"
    exit 0
    ----- stderr -----
    nothing found; kubectl netenf learn --dir policies creates proposals, kubectl netenf status --dir policies shows what was seen
    ");
}

#[test]
fn prints_names_and_tables_without_headers() {
    let environment = Environment::with_proposals();
    insta::assert_snapshot!(environment.run("get -n monitoring --no-headers --dir policies"), @"
    exit 0
    ----- stdout -----
    statefulset-prometheus-egress   stable   3   0   0   3h   28h
    ");
    insta::assert_snapshot!(environment.run("get -n monitoring -o name --dir policies"), @"
    exit 0
    ----- stdout -----
    workloadnetworkpolicyproposal.networkenforcer.kubewarden.io/statefulset-prometheus-egress
    ");
    let name = environment.run_ok("get -n monitoring -A -o name --dir policies");
    let first = name.lines().next().unwrap();
    assert_eq!(
        environment.run_ok(&format!("get {first} -o name --dir policies")).trim(),
        first,
        "what -o name prints names the object"
    );
}

#[test]
fn json_is_a_list_of_api_objects() {
    let environment = Environment::with_proposals();
    let list = environment.run_ok("get -n monitoring -o json --dir policies");
    insta::assert_snapshot!(list, @r#"
    {
      "apiVersion": "v1",
      "kind": "List",
      "metadata": {},
      "items": [
        {
          "apiVersion": "networkenforcer.kubewarden.io/v1alpha1",
          "kind": "WorkloadNetworkPolicyProposal",
          "metadata": {
            "name": "statefulset-prometheus-egress",
            "namespace": "monitoring"
          },
          "spec": {
            "backend": "kubernetes",
            "targetRef": {
              "kind": "StatefulSet",
              "name": "prometheus"
            },
            "direction": "Egress",
            "kubernetes": {
              "egress": [
                {
                  "ports": [
                    {
                      "port": 53,
                      "protocol": "TCP"
                    },
                    {
                      "port": 53,
                      "protocol": "UDP"
                    }
                  ],
                  "to": [
                    {
                      "namespaceSelector": {
                        "matchLabels": {
                          "kubernetes.io/metadata.name": "kube-system"
                        }
                      },
                      "podSelector": {
                        "matchLabels": {
                          "k8s-app": "kube-dns"
                        }
                      }
                    }
                  ]
                },
                {
                  "ports": [
                    {
                      "port": 9102,
                      "protocol": "TCP"
                    }
                  ],
                  "to": [
                    {
                      "namespaceSelector": {
                        "matchLabels": {
                          "kubernetes.io/metadata.name": "shop"
                        }
                      },
                      "podSelector": {
                        "matchLabels": {
                          "app": "api"
                        }
                      }
                    }
                  ]
                }
              ],
              "podSelector": {
                "matchLabels": {
                  "app": "prometheus"
                }
              },
              "policyTypes": [
                "Egress"
              ]
            }
          },
          "status": {
            "conditions": [
              {
                "lastTransitionTime": "2026-09-02T09:21:05Z",
                "message": "3 rules, 0 uncovered",
                "reason": "NothingNew",
                "status": "True",
                "type": "Stable"
              }
            ],
            "selector": {
              "matchLabels": {
                "app": "prometheus"
              }
            },
            "ruleCount": 3,
            "rules": [
              {
                "peer": {
                  "kind": "Deployment",
                  "namespace": "shop",
                  "name": "api"
                },
                "port": 9102,
                "protocol": "TCP",
                "selector": {
                  "matchLabels": {
                    "app": "api"
                  }
                },
                "provenance": "observed",
                "count": 14,
                "firstSeen": "2026-09-01T08:00:04Z",
                "lastSeen": "2026-09-02T09:21:04Z",
                "services": [
                  "direct"
                ],
                "example": {
                  "source": "prometheus-0",
                  "destination": "api-6f5d9c7d8-4tsvd"
                }
              },
              {
                "peer": {
                  "kind": "Dns",
                  "namespace": "kube-system"
                },
                "port": 53,
                "protocol": "TCP",
                "selector": {
                  "matchLabels": {
                    "k8s-app": "kube-dns"
                  }
                },
                "provenance": "infrastructure",
                "count": 0
              },
              {
                "peer": {
                  "kind": "Dns",
                  "namespace": "kube-system"
                },
                "port": 53,
                "protocol": "UDP",
                "selector": {
                  "matchLabels": {
                    "k8s-app": "kube-dns"
                  }
                },
                "provenance": "infrastructure",
                "count": 0
              }
            ],
            "uncoveredCount": 0,
            "learnedSince": "2026-09-01T08:00:00Z",
            "lastNewRule": "2026-09-01T08:00:04Z"
          }
        }
      ]
    }
    "#);
    let empty = environment.run_ok("get -n nowhere -o json --dir policies");
    let empty: serde_json::Value = serde_json::from_str(&empty).unwrap();
    assert_eq!(empty["items"], serde_json::json!([]));
}

#[test]
fn yaml_equals_the_files() {
    let environment = Environment::with_proposals();
    let yaml = environment.run_ok("get deployment-api-ingress -o yaml --dir policies");
    assert_eq!(yaml, environment.read("policies/shop/deployment-api-ingress.proposal.yaml"));
    let all = environment.run_ok("get -n shop -o yaml --dir policies");
    assert_eq!(all.split("---\n").count(), 5);
}

#[test]
fn fails_if_a_named_workload_is_not_found() {
    let environment = Environment::with_proposals();
    insta::assert_snapshot!(environment.run("get -n nowhere --dir policies"), @"
    exit 0
    ----- stderr -----
    note: the folder has no proposals or policies in namespace nowhere
    nothing found; kubectl netenf learn -n nowhere --dir policies creates proposals, kubectl netenf status -n nowhere --dir policies shows what was seen
    ");
    insta::assert_snapshot!(environment.run("get deployment/nope --dir policies"), @r#"
    exit 1
    ----- stderr -----
    error: "deployment/nope" not found in the folder
    hint: list all objects with kubectl netenf get -A --dir policies
    "#);
    insta::assert_snapshot!(environment.run("get deployment/web -n monitoring --dir policies"), @r#"
    exit 1
    ----- stderr -----
    error: "deployment/web" not found in namespace monitoring
    hint: did you mean deployment/web -n shop?
    "#);
    insta::assert_snapshot!(environment.run("get thing/web --dir policies"), @r#"
    exit 2
    ----- stderr -----
    error: "thing/web" is not a workload
    hint: write KIND/NAME or NAMESPACE/KIND/NAME, for example deployment/web or shop/sts/db
    "#);
}

#[test]
fn rejects_a_kind_without_a_name() {
    let environment = Environment::with_proposals();
    for words in ["proposals", "wnp", "sts db"] {
        let run = environment.run(&format!("get {words} --dir policies"));
        assert_eq!(run.code, 1, "{run}");
        assert!(run.stderr.contains("write KIND/NAME"), "{run}");
    }
}

#[test]
fn shows_found_workloads_beside_an_error() {
    let environment = Environment::with_proposals();
    for verb in ["get", "diff"] {
        let good = environment.run(&format!("{verb} statefulset/prometheus --dir policies"));
        let run = environment
            .run(&format!("{verb} statefulset/prometheus deployment/wbe --dir policies"));
        assert_eq!((run.code, &run.stdout), (1, &good.stdout), "{run}");
        assert!(run.stderr.contains("did you mean deployment/web?"), "{run}");
    }
}

#[test]
fn hints_at_the_other_direction() {
    let environment = Environment::with_proposals();
    insta::assert_snapshot!(environment.run("get statefulset/db --direction egress --dir policies"), @r#"
    exit 1
    ----- stderr -----
    error: "statefulset/db" has no proposal or policy for egress
    hint: run without --direction to get the proposal shop/statefulset-db-ingress
    "#);
}
