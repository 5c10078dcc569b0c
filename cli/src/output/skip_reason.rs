//! Why flows were skipped, in plain words. JSON and metrics keep the names.

/// The name of each `SkipReason`, and what the flows with it are.
const WORDS: [(&str, &str); 23] = [
    ("Reply", "replies"),
    ("Rejected", "refused or reset"),
    ("Denied", "denied by a policy"),
    ("Unanswered", "timed out"),
    ("InvalidPort", "to port 0"),
    ("Incomplete", "without a port or protocol"),
    ("Icmp", "ICMP that needs no rule"),
    ("Socket", "socket events"),
    ("PolicyLog", "log lines of policies"),
    ("Opened", "counted when the connection ends"),
    ("OtherSide", "counted at the server"),
    ("UnknownVerdict", "with an unknown verdict"),
    ("NodeLocal", "from the pod's own node"),
    ("AmbientProbe", "probes of the kubelet"),
    ("Health", "health checks of Cilium"),
    ("SamePod", "from a pod to itself"),
    ("InconsistentEndpoint", "with contradictory pod and address"),
    ("TransientIdentity", "denied while a pod started"),
    ("DeletedPod", "with a deleted pod"),
    ("ClusterDns", "to the cluster's DNS"),
    ("NotSubject", "of kinds that get no proposals, such as Jobs"),
    ("OutOfScope", "of workloads that are not selected"),
    ("Limit", "over the limit of edges"),
];

/// Each reason with its number of flows, the most frequent first: `replies (130)`.
pub(crate) fn skip_reasons<'a, Name: AsRef<str> + 'a>(
    counts: impl IntoIterator<Item = (&'a Name, &'a u64)>,
) -> Vec<String> {
    let mut counts: Vec<_> = counts.into_iter().collect();
    counts.sort_by_key(|(_, count)| std::cmp::Reverse(**count));
    counts.iter().map(|(name, count)| format!("{} ({count})", words(name.as_ref()))).collect()
}

/// A newer agent may send a name that this version does not know.
fn words(name: &str) -> &str {
    WORDS.iter().find(|(known, _)| *known == name).map_or(name, |(_, words)| words)
}
