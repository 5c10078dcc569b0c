//! What a DNS cache on each node and a tunnel between the nodes mean for policies.

use netenf_testkit::background::Background;
use netenf_testkit::command::run;

use super::User;
use crate::wait;

pub(super) const CACHE: &str = "169.254.20.10";

const ONLY_DNS_PODS: &str = "
apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicy
metadata: {name: only-dns-pods}
spec:
  mode: monitor
  backend: kubernetes
  kubernetes:
    podSelector: {matchLabels: {app: db}}
    policyTypes: [Egress]
    egress: [{to: [{namespaceSelector: {}, podSelector: {matchLabels: {k8s-app: kube-dns}}}]}]";

const FROM_NODES: &str = "
apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicy
metadata: {name: from-nodes}
spec:
  mode: protect
  backend: kubernetes
  kubernetes: {podSelector: {matchLabels: {app: db}}, policyTypes: [Ingress]}
  extendedRules: [{peer: {entity: Nodes}, ports: [{protocol: TCP, port: 8080}]}]";

/// A learned policy allows the cache, and one without that rule fails the preflight.
pub(super) fn protect_egress(user: &User) {
    run(&mut user.plugin("promote deployment-web-egress")).unwrap();
    let protect = |name| {
        user.plugin(&format!(
            "promote {name} --protect --accept=window,new-rules,restart,monitor --revert-after=0"
        ))
    };
    wait("the preflight passes", || run(&mut protect("deployment-web-egress")).is_ok());
    user.connect("web", "db:8080", "20s").unwrap();

    user.0.apply(ONLY_DNS_PODS).unwrap();
    Background::start(protect("only-dns-pods")).ends(1, &["DNS is not allowed", CACHE]);
}

/// The other node calls from the address of its tunnel.
pub(super) fn admit_nodes(user: &User) {
    let address = user.kubectl("get service/db -o=jsonpath={.spec.clusterIP}").unwrap();
    let node = user.0.nodes().last().unwrap();
    let connects = || {
        run(node.command("busybox").unwrap().args([
            "nc",
            "-w3",
            address.trim(),
            "8080",
            "-e",
            "true",
        ]))
        .is_ok()
    };
    assert!(!connects());
    user.0.apply(FROM_NODES).unwrap();
    wait("the node is allowed", connects);
}
