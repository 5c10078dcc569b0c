use crate::environment::Environment;

const POLICIES: &str = "
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: db, namespace: shop}
spec:
  podSelector: {matchLabels: {app: db}}
  policyTypes: [Ingress]
  ingress:
  - from:
    - podSelector: {matchExpressions: [{key: app, operator: In, values: [api, web]}]}
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}
    ports: [{port: 5432}, {port: metrics}]
  - from: [{ipBlock: {cidr: 203.0.113.0/24, except: [203.0.113.128/25]}}]
    ports: [{port: 5000, endPort: 6000}]
---
apiVersion: policy.networking.k8s.io/v1beta1
kind: ClusterNetworkPolicy
metadata: {name: guard}
spec:
  tier: Admin
  priority: 5
  subject: {namespaces: {}}
  ingress:
  - name: watch
    action: Pass
    from: [{namespaces: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
    protocols: [{tcp: {destinationPort: {number: 9100}}}, {destinationNamedPort: web}]
  egress:
  - action: Deny
    to: [{networks: [198.51.100.0/24]}, {nodes: {matchLabels: {zone: a}}}]
";

#[test]
fn explains_a_workload() {
    let environment = Environment::new();
    environment.write("policies.yaml", POLICIES);
    insta::assert_snapshot!(environment.run("explain sts/db -n shop -f policies.yaml --cluster-state state.yaml"), @r#"
    exit 0
    ----- stdout -----
    shop/statefulset/db
    ingress  isolated by NetworkPolicy shop/db: denied unless a rule allows it
      pass    all pods in monitoring                                    on 9100/TCP, port web      ClusterNetworkPolicy guard rule 0 "watch", Admin tier
      allow   pods app in (api,web) in shop or all pods in monitoring   on 5432/TCP, metrics/TCP   NetworkPolicy shop/db rule 0
      allow   203.0.113.0/24 except 203.0.113.128/25                    on 5000-6000/TCP           NetworkPolicy shop/db rule 1
      effect:
        from   monitoring/statefulset/prometheus   5432/TCP
        from   shop/deployment/api                 5432/TCP
        from   shop/deployment/web                 5432/TCP
        from   nodes(n1,n2)                        everything (some pods, such as those on the same node)
        from   world(203.0.113.0/25)               5000-6000/TCP
    egress  not isolated: allowed unless a rule denies it
      deny   198.51.100.0/24 or nodes zone=a   on every port   ClusterNetworkPolicy guard rule 0, Admin tier
      effect:
        to   kube-system/deployment/coredns             everything
        to   monitoring/statefulset/prometheus          everything
        to   shop/cronjob/report                        everything
        to   shop/deployment/api                        everything
        to   shop/deployment/cache                      everything
        to   shop/deployment/web                        everything
        to   nodes(n1,n2)                               everything
        to   world(0.0.0.0/0 without 198.51.100.0/24)   everything
    "#);
}

#[test]
fn explains_several_workloads_in_order() {
    let environment = Environment::with_proposals();
    environment.forget_objects("policies");
    insta::assert_snapshot!(environment.run("explain deploy/web deploy/api -n shop --dir policies --assume-protect"), @"
    exit 0
    ----- stdout -----
    shop/deployment/api
    ingress  isolated by WorkloadNetworkPolicyProposal shop/deployment-api-ingress: denied unless a rule allows it
      allow   pods app=prometheus in monitoring   on 9102/TCP   WorkloadNetworkPolicyProposal shop/deployment-api-ingress rule 0
      allow   pods app=web in shop                on 8080/TCP   WorkloadNetworkPolicyProposal shop/deployment-api-ingress rule 1
      effect:
        from   monitoring/statefulset/prometheus   9102/TCP
        from   shop/deployment/web                 8080/TCP
    egress  isolated by WorkloadNetworkPolicyProposal shop/deployment-api-egress: denied unless a rule allows it
      allow   pods k8s-app=kube-dns in kube-system   on 53/TCP, 53/UDP   WorkloadNetworkPolicyProposal shop/deployment-api-egress rule 0
      allow   pods app=db in shop                    on 5432/TCP         WorkloadNetworkPolicyProposal shop/deployment-api-egress rule 1
      effect:
        to   shop/statefulset/db   5432/TCP

    shop/deployment/web
    ingress  isolated by WorkloadNetworkPolicyProposal shop/deployment-web-ingress: denied unless a rule allows it
      effect:
        no known peer is allowed
    egress  isolated by WorkloadNetworkPolicyProposal shop/deployment-web-egress: denied unless a rule allows it
      allow   pods k8s-app=kube-dns in kube-system   on 53/TCP, 53/UDP   WorkloadNetworkPolicyProposal shop/deployment-web-egress rule 0
      allow   pods app=api in shop                   on 8080/TCP         WorkloadNetworkPolicyProposal shop/deployment-web-egress rule 1
      effect:
        to   shop/deployment/api   8080/TCP
    ");
}

#[test]
fn lists_all_connections_without_a_workload() {
    let environment = Environment::with_proposals();
    environment.forget_objects("policies");
    insta::assert_snapshot!(environment.run("explain --dir policies --cluster-state state.yaml --assume-protect -n shop"), @"
    exit 0
    ----- stdout -----
    FROM                                                            TO                                                                 PORTS
    kube-system/deployment/coredns,shop/cronjob/report,+2           shop/cronjob/report,shop/deployment/cache                          everything
    monitoring/statefulset/prometheus                               shop/deployment/api                                                9102/TCP
    shop/cronjob/report,shop/deployment/api                         shop/statefulset/db                                                5432/TCP
    shop/cronjob/report,shop/deployment/cache,shop/statefulset/db   kube-system/deployment/coredns,monitoring/statefulset/prometheus   everything
    shop/cronjob/report,shop/deployment/cache,shop/statefulset/db   nodes(n1,n2)                                                       everything
    shop/cronjob/report,shop/deployment/cache,shop/statefulset/db   world(0.0.0.0/0)                                                   everything
    shop/deployment/api,shop/deployment/web                         kube-system/deployment/coredns                                     53/TCP,53/UDP
    shop/deployment/web                                             shop/deployment/api                                                8080/TCP
    nodes(n1,n2)                                                    shop/cronjob/report,shop/deployment/cache                          everything
    world(0.0.0.0/0)                                                shop/cronjob/report,shop/deployment/cache                          everything
    ----- stderr -----
    +N stands for N more; -o json names all, and explain WORKLOAD the peers of one
    ");
    insta::assert_snapshot!(environment.run("explain --dir policies"), @"
    exit 0
    ----- stdout -----
    FROM               TO                 PORTS
    all workloads      all workloads      everything
    all workloads      world(0.0.0.0/0)   everything
    world(0.0.0.0/0)   all workloads      everything
    ");
}

/// Two pods, a NetworkPolicy that isolates one of them, and a Baseline rule for all pods.
const PARTIAL_ISOLATION: &str = "
{kind: Pod, metadata: {name: db-0, namespace: shop, labels: {app: db, pod: db-0}, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: db, uid: u, controller: true}]}}
---
{kind: Pod, metadata: {name: db-1, namespace: shop, labels: {app: db, pod: db-1}, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: db, uid: u, controller: true}]}}
---
{kind: Pod, metadata: {name: done, namespace: shop, ownerReferences: [{apiVersion: batch/v1, kind: Job, name: run, uid: u, controller: true}]}, status: {phase: Succeeded}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: first, namespace: shop}
spec: {podSelector: {matchLabels: {pod: db-0}}, policyTypes: [Ingress]}
---
apiVersion: policy.networking.k8s.io/v1alpha2
kind: ClusterNetworkPolicy
metadata: {name: last}
spec:
  tier: Baseline
  priority: 5
  subject: {namespaces: {}}
  ingress: [{action: Deny, from: [{namespaces: {}}]}]
";

#[test]
fn shows_that_only_some_pods_are_isolated() {
    let environment = Environment::new();
    environment.write("partly.yaml", PARTIAL_ISOLATION);
    insta::assert_snapshot!(environment.run("explain shop/sts/db --cluster-state partly.yaml"), @"
    exit 0
    ----- stdout -----
    shop/statefulset/db
    ingress  some pods isolated by NetworkPolicy shop/first: denied unless a rule allows it
      deny   all pods in all namespaces   on every port   ClusterNetworkPolicy last rule 0, Baseline tier
      effect:
        from   world(0.0.0.0/0)   everything (only for some pods)
    egress  not isolated: allowed unless a rule denies it
      effect:
        to   world(0.0.0.0/0)   everything
    ");
    insta::assert_snapshot!(environment.run("explain shop/pod/db-0 --cluster-state partly.yaml"), @"
    exit 0
    ----- stdout -----
    shop/pod/db-0
    ingress  isolated by NetworkPolicy shop/first: denied unless a rule allows it
      deny   all pods in all namespaces   on every port   ClusterNetworkPolicy last rule 0, Baseline tier   (no effect: isolated)
      effect:
        from   shop/statefulset/db   everything (only for some pods)
    egress  not isolated: allowed unless a rule denies it
      effect:
        to   shop/statefulset/db   everything (only for some pods)
        to   world(0.0.0.0/0)      everything
    ");
}

#[test]
fn a_finished_job_is_its_template() {
    let environment = Environment::new();
    environment.write("partly.yaml", PARTIAL_ISOLATION);
    let text = environment.run_ok("explain shop/job/run --cluster-state partly.yaml");
    assert!(text.starts_with("shop/job/run\ningress "), "{text}");
}

#[test]
fn rejects_unknown_workloads() {
    let environment = Environment::with_proposals();
    environment.forget_objects("policies");
    insta::assert_snapshot!(environment.run("explain world --dir policies"), @r#"
    exit 2
    ----- stderr -----
    error: "world" is not a workload
    hint: write KIND/NAME or NAMESPACE/KIND/NAME, for example deployment/web or shop/sts/db
    "#);
    insta::assert_snapshot!(environment.run("explain shop/deploy/wbe --dir policies"), @"
    exit 3
    ----- stderr -----
    error: shop/deployment/wbe not found
    hint: did you mean shop/deployment/web?
    hint: give the cluster's objects with --cluster-state
    ");
    insta::assert_snapshot!(environment.run("explain deploy/web"), @"
    exit 2
    ----- stderr -----
    error: no cluster is configured
    hint: set KUBECONFIG, or name a policy folder with --dir DIR or NETENF_DIR
    hint: for manifests, add -f DIR; for a saved cluster state, add --cluster-state FILE
    ");
}

#[test]
fn json_has_rules_and_peers() {
    let environment = Environment::with_proposals();
    environment.forget_objects("policies");
    insta::assert_snapshot!(environment.run("explain deploy/api -n shop --dir policies --assume-protect -o json"), @r#"
    exit 0
    ----- stdout -----
    {
      "items": [
        {
          "workload": {
            "kind": "Deployment",
            "namespace": "shop",
            "name": "api"
          },
          "istio": [],
          "ingress": {
            "isolatedBy": [
              {
                "kind": "WorkloadNetworkPolicyProposal",
                "namespace": "shop",
                "name": "deployment-api-ingress"
              }
            ],
            "default": "deny",
            "rules": [
              {
                "tier": "NetworkPolicy",
                "policy": {
                  "kind": "WorkloadNetworkPolicyProposal",
                  "namespace": "shop",
                  "name": "deployment-api-ingress"
                },
                "rule": 0,
                "action": "Accept",
                "peers": [
                  "pods app=prometheus in monitoring"
                ],
                "ports": [
                  "9102/TCP"
                ],
                "allPods": true,
                "asked": true
              },
              {
                "tier": "NetworkPolicy",
                "policy": {
                  "kind": "WorkloadNetworkPolicyProposal",
                  "namespace": "shop",
                  "name": "deployment-api-ingress"
                },
                "rule": 1,
                "action": "Accept",
                "peers": [
                  "pods app=web in shop"
                ],
                "ports": [
                  "8080/TCP"
                ],
                "allPods": true,
                "asked": true
              }
            ],
            "monitoring": null,
            "peers": [
              {
                "kind": "StatefulSet",
                "namespace": "monitoring",
                "name": "prometheus",
                "ports": [
                  {
                    "protocol": "TCP",
                    "port": 9102
                  }
                ],
                "allPods": true
              },
              {
                "kind": "Deployment",
                "namespace": "shop",
                "name": "web",
                "ports": [
                  {
                    "protocol": "TCP",
                    "port": 8080
                  }
                ],
                "allPods": true
              }
            ],
            "unknownPeers": []
          },
          "egress": {
            "isolatedBy": [
              {
                "kind": "WorkloadNetworkPolicyProposal",
                "namespace": "shop",
                "name": "deployment-api-egress"
              }
            ],
            "default": "deny",
            "rules": [
              {
                "tier": "NetworkPolicy",
                "policy": {
                  "kind": "WorkloadNetworkPolicyProposal",
                  "namespace": "shop",
                  "name": "deployment-api-egress"
                },
                "rule": 0,
                "action": "Accept",
                "peers": [
                  "pods k8s-app=kube-dns in kube-system"
                ],
                "ports": [
                  "53/TCP",
                  "53/UDP"
                ],
                "allPods": true,
                "asked": true
              },
              {
                "tier": "NetworkPolicy",
                "policy": {
                  "kind": "WorkloadNetworkPolicyProposal",
                  "namespace": "shop",
                  "name": "deployment-api-egress"
                },
                "rule": 1,
                "action": "Accept",
                "peers": [
                  "pods app=db in shop"
                ],
                "ports": [
                  "5432/TCP"
                ],
                "allPods": true,
                "asked": true
              }
            ],
            "monitoring": null,
            "peers": [
              {
                "kind": "StatefulSet",
                "namespace": "shop",
                "name": "db",
                "ports": [
                  {
                    "protocol": "TCP",
                    "port": 5432
                  }
                ],
                "allPods": true
              }
            ],
            "unknownPeers": []
          }
        }
      ],
      "leftOut": []
    }
    "#);
}
