# The chart replaces NAMESPACE with that of the release.
groups:
- name: netenf
  rules:
  - alert: NetenfUnexpectedDenials
    expr: max by (namespace) (netenf_policy_problems{namespace="NAMESPACE", reason="UnexpectedDenials"}) > 0
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: The enforcer denies connections that a policy allows
      description: kubectl netenf violations -A lists them, and kubectl netenf demote --suspend ends the blocking.
  - alert: NetenfConnectionsBlocked
    expr: max by (namespace) (netenf_violations{namespace="NAMESPACE", mode="protect"}) > 0
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: Policies block connections that nobody has decided
      description: kubectl netenf violations -A lists them. Allow or acknowledge each to end the alert.
  - alert: NetenfSourceSilent
    expr: >-
      sum by (namespace) (changes(netenf_flows_received{namespace="NAMESPACE"}[10m])) == 0
      or absent(netenf_flows_received{namespace="NAMESPACE"})
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: No flows arrive, so violations go unnoticed
      description: kubectl netenf status shows the agent and its source.
  - alert: NetenfPoliciesStale
    expr: max by (namespace) (netenf_policy_problems{namespace="NAMESPACE", reason="StaleRules"}) > 0
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: Rules in protect mode no longer fit the cluster
      description: kubectl netenf promote --all -A --protect --dry-run names them.
  - alert: NetenfPoliciesSuspended
    expr: max by (namespace) (netenf_policies{namespace="NAMESPACE", state="suspended"}) > 0
    for: 1h
    labels: {severity: warning}
    annotations:
      summary: Policies are suspended, and block nothing
      description: kubectl netenf get -A --state suspended lists them, and kubectl netenf promote --resume enforces them again.
