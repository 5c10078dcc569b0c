//! Small objects for the tests of this crate and of its users (feature `fixtures`).

#![expect(
    clippy::unwrap_used,
    clippy::missing_panics_doc,
    reason = "the texts below are valid objects, and tests may panic"
)]

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_api::{WorkloadNetworkPolicy, WorkloadNetworkPolicyProposal};
use netenf_learn::proposal::{Evidence, Peer, Proposal, Provenance, RulePeer};
use netenf_learn::{Direction, SelectorOrigin, Timestamp, Workload, WorkloadSelector};
use netenf_policy::{Labels, Protocol, Selector};

/// A proposal for the egress of `web`, with rules, uncovered items and a suggestion.
pub fn proposal() -> WorkloadNetworkPolicyProposal {
    serde_saphyr::from_str(PROPOSAL).unwrap()
}

/// A proposal for the ingress of `web`, for the istio backend.
pub fn istio_proposal() -> WorkloadNetworkPolicyProposal {
    serde_saphyr::from_str(ISTIO).unwrap()
}

/// A policy for the egress of `web` in monitor mode, with active and acknowledged violations.
pub fn policy() -> WorkloadNetworkPolicy {
    serde_saphyr::from_str(POLICY).unwrap()
}

/// Parses a time.
pub fn time(text: &str) -> Time {
    Time(text.parse().unwrap())
}

/// A learned proposal for egress of `shop/web` to each workload `name:port`, whose pods have the
/// label `app=name`.
pub fn learned(rules: &str) -> Proposal {
    let evidence: Vec<Evidence> = rules.split_whitespace().map(evidence).collect();
    let mut proposal = Proposal {
        subject: Workload::new("shop", "Deployment", "web"),
        direction: Direction::Egress,
        backend: netenf_learn::Capabilities::NETWORK_POLICY,
        selector: WorkloadSelector {
            selector: labels("app=web"),
            origin: SelectorOrigin::Object,
            also_selected: Vec::new(),
            left_out: netenf_learn::label::Keys::new(),
        },
        rules: std::collections::BTreeMap::new(),
        evidence: Vec::new(),
        uncovered: Vec::new(),
        suggestions: Vec::new(),
        denials: Vec::new(),
        gaps: Vec::new(),
        reporting: std::sync::Arc::default(),
        truncated: None,
        learned_since: Some(Timestamp::from_seconds(100)),
        last_new_rule: Some(Timestamp::from_seconds(100)),
    };
    for one in evidence {
        proposal.rules.entry(one.rule.clone()).or_default().push((one.protocol, one.port));
        proposal.evidence.push(one);
    }
    proposal
}

/// A selector of the labels `key=value,…`.
pub fn labels(text: &str) -> Selector {
    let pairs = text.split(',').filter_map(|pair| pair.split_once('='));
    Selector::of_labels(pairs.collect::<Labels>())
}

/// Evidence for the workload and port `name:port`.
pub fn evidence(text: &str) -> Evidence {
    let (name, port) = text.split_once(':').unwrap();
    let peer = Peer {
        kind: Some("Deployment".into()),
        namespace: Some("shop".into()),
        name: Some(name.into()),
        ..Peer::default()
    };
    Evidence {
        rule: RulePeer::Pods { namespace: "shop".into(), selector: labels(&format!("app={name}")) },
        peer,
        protocol: Protocol::Tcp,
        port: port.parse().unwrap(),
        provenance: Provenance::Observed,
        count: 1,
        first: Some(Timestamp::from_seconds(100)),
        last: Some(Timestamp::from_seconds(200)),
        services: vec!["direct".into()],
        notes: Vec::new(),
        example: None,
    }
}

const PROPOSAL: &str = "
apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicyProposal
metadata:
  name: deployment-web-egress
  namespace: shop
  labels: {team: payments, networkenforcer.kubewarden.io/promote: protect}
  annotations:
    note: ours
    kubectl.kubernetes.io/last-applied-configuration: '{}'
    argocd.argoproj.io/tracking-id: shop:x
spec:
  backend: kubernetes
  targetRef: {kind: Deployment, name: web}
  direction: Egress
  kubernetes:
    podSelector: {matchLabels: {app: web}}
    policyTypes: [Egress]
    egress:
    - to:
      - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}
        podSelector: {matchLabels: {k8s-app: kube-dns}}
      ports: [{protocol: TCP, port: 53}, {protocol: UDP, port: 53}]
    - to:
      - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: shop}}
        podSelector: {matchLabels: {app: db}}
      ports: [{protocol: TCP, port: 5432}]
    - to:
      - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: shop}}
        podSelector: {matchLabels: {app: ftp}}
      ports: [{protocol: TCP, port: 21}, {protocol: TCP, port: 30000}, {protocol: TCP, port: 30037}]
status:
  learnedSince: 2026-09-01T10:00:00Z
  lastNewRule: 2026-09-01T10:03:00Z
  ruleCount: 5
  uncoveredCount: 9
  rules:
  - {peer: {kind: Dns, namespace: kube-system, name: kube-dns}, port: 53, protocol: UDP, provenance: infrastructure}
  - {peer: {kind: StatefulSet, namespace: shop, name: db}, port: 5432, protocol: TCP, provenance: observed, count: 812,
     firstSeen: 2026-09-01T10:00:00Z, lastSeen: 2026-09-02T10:00:00Z}
  - {peer: {kind: StatefulSet, namespace: shop, name: ftp}, port: 21, protocol: TCP, provenance: observed, count: 4}
  - {peer: {kind: StatefulSet, namespace: shop, name: ftp}, port: 30000, protocol: TCP, provenance: observed, count: 1,
     firstSeen: 2026-09-01T10:02:00Z, lastSeen: 2026-09-01T10:02:00Z}
  - {peer: {kind: StatefulSet, namespace: shop, name: ftp}, port: 30037, protocol: TCP, provenance: observed, count: 2,
     firstSeen: 2026-09-01T10:01:00Z, lastSeen: 2026-09-01T10:05:00Z}
  - {peer: {kind: Deployment, namespace: shop, name: old}, port: 80, protocol: TCP, provenance: observed, count: 3,
     refused: true}
  uncovered:
  - {id: u3f9k, peer: {kind: External, address: 203.0.113.7, names: [api.example.com]}, port: 443, protocol: TCP,
     reason: External, count: 97, firstSeen: 2026-09-01T10:00:00Z, lastSeen: 2026-09-02T10:00:00Z}
  - {id: u3f9x, peer: {kind: External, address: '2001:db8::9', addresses: ['2001:db8::9', 198.51.100.3]}, port: 443,
     protocol: TCP, reason: External, count: 3, firstSeen: 2026-08-01T10:00:00Z, lastSeen: 2026-09-03T10:00:00Z}
  - {id: u7vm, peer: {kind: External, address: 10.0.0.200}, port: 443, protocol: TCP, reason: External, count: 5}
  - {id: u8node, peer: {kind: Node, name: n1, address: 10.0.0.4}, port: 9100, protocol: TCP, reason: Node, count: 1}
  - {id: u9icmp, peer: {kind: External, address: 192.0.2.1}, protocol: ICMP, reason: Protocol, count: 1}
  - {id: uanp, peer: {kind: Node, address: 10.0.0.5}, port: 30080, protocol: TCP, reason: NodePort, count: 1}
  - {id: ubno, peer: {names: [x.example.com]}, port: 80, protocol: TCP, reason: NoAddress, count: 1}
  - {id: ucron, peer: {kind: CronJob, namespace: jobs, name: nightly}, port: 8080, protocol: TCP, reason: UnknownOwner,
     count: 2, selector: {matchLabels: {job: nightly}}}
  - {id: udark, peer: {kind: Pod, namespace: jobs, name: dark}, port: 8080, protocol: TCP, reason: NoSelector, count: 2}
  suggestions:
  - {id: s1range, peer: {kind: StatefulSet, namespace: shop, name: ftp}, protocol: TCP, port: 30000, endPort: 31500,
     portCount: 2, reason: PortRange}
";

const ISTIO: &str = "
apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicyProposal
metadata: {name: deployment-web-ingress, namespace: shop}
spec:
  backend: istio
  istio:
    selector: {matchLabels: {app: web}}
    rules:
    - from: [{source: {principals: [cluster.local/ns/shop/sa/front]}}]
      to: [{operation: {ports: ['8080']}}]
status:
  ruleCount: 1
  rules:
  - {peer: {identity: cluster.local/ns/shop/sa/front}, port: 8080, protocol: TCP, provenance: observed, count: 9}
  uncovered:
  - {id: ufront, peer: {identity: cluster.local/ns/shop/sa/front}, port: 9090, protocol: TCP, reason: Unanswered, count: 1}
  - {id: ubatch, peer: {identity: cluster.local/ns/jobs/sa/batch}, port: 8080, protocol: TCP, reason: Unanswered, count: 1}
  - {id: uplain, peer: {kind: External, address: 203.0.113.7}, port: 8080, protocol: TCP, reason: Unmanaged, count: 1}
";

const POLICY: &str = "
apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicy
metadata:
  name: deployment-web-egress
  namespace: shop
  labels: {team: payments, networkenforcer.kubewarden.io/promoted-from: deployment-web-egress}
spec:
  mode: monitor
  backend: kubernetes
  targetRef: {kind: Deployment, name: web}
  direction: Egress
  kubernetes:
    podSelector: {matchLabels: {app: web}}
    policyTypes: [Egress]
    egress:
    - to:
      - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: shop}}
        podSelector: {matchLabels: {app: db}}
      ports: [{protocol: TCP, port: 5432}]
status:
  violationCount: 20
  activeViolationCount: 3
  violations:
  - {id: k7m2q9x4, direction: Egress, source: {kind: Deployment, namespace: shop, name: web},
     dest: {kind: StatefulSet, namespace: shop, name: db}, protocol: TCP, dstPort: 6379, action: monitor, reason: NoRule,
     count: 14, firstSeen: 2026-09-01T10:00:00Z, lastSeen: 2026-09-03T10:00:00Z}
  - {id: k7m2side, direction: Egress, source: {kind: Deployment, namespace: shop, name: web},
     dest: {kind: External, address: 203.0.113.7}, protocol: TCP, dstPort: 443, action: monitor, reason: NoRule,
     count: 5, firstSeen: 2026-09-01T10:00:00Z, lastSeen: 2026-09-02T10:00:00Z}
  - {id: m1admin, direction: Egress, source: {kind: Deployment, namespace: shop, name: web},
     dest: {kind: External, address: 192.0.2.9}, protocol: UDP, dstPort: 123, action: monitor, reason: DeniedByPolicy,
     decidedBy: {tier: Admin, kind: ClusterNetworkPolicy, name: no-outside}, count: 1,
     firstSeen: 2026-09-01T10:00:00Z, lastSeen: 2026-09-01T10:00:00Z}
  acknowledgedViolations:
  - violation: {id: p2w8r5t1, direction: Egress, source: {kind: Deployment, namespace: shop, name: web},
      dest: {kind: Deployment, namespace: shop, name: cache}, protocol: TCP, dstPort: 7000, action: monitor,
      reason: NoRule, count: 3, firstSeen: 2026-09-01T10:00:00Z, lastSeen: 2026-09-02T12:00:00Z}
    reason: cache migration
    acknowledgedAt: 2026-09-02T13:00:00Z
    acknowledgedBy: anna
  rules:
  - {peer: {kind: StatefulSet, namespace: shop, name: db}, port: 5432, protocol: TCP, provenance: observed, count: 812}
  - {peer: {kind: Deployment, namespace: shop, name: old}, port: 80, protocol: TCP, provenance: observed, count: 3,
     refused: true}
  uncovered:
  - {id: u3f9k, peer: {kind: External, address: 203.0.113.7, names: [api.example.com]}, port: 443, protocol: TCP,
     reason: External, count: 97, firstSeen: 2026-09-01T10:00:00Z, lastSeen: 2026-09-02T10:00:00Z}
  learnedSince: 2026-09-01T10:00:00Z
  lastNewRule: 2026-09-01T10:03:00Z
";
