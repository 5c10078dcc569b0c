//! The headings under which the help lists the flags of a verb, by task.

use clap::{Arg, Command};

/// The verbs, or none for all; the heading; and the flags. The first row with a flag counts.
const GROUPS: [(&str, &str, &str); 19] = [
    ("allow", "Changing your own files", "into input-file provider strict exclude environment"),
    ("diff", "Comparing two folders", "base assume-protect"),
    ("diff", "Showing the effect of protect mode", "connectivity"),
    ("diff", "Trying a draft", "draft delete fail-on input-file provider strict"),
    ("promote", "Mode", "monitor protect revert-after resume"),
    ("promote", "Preflight", "min-window quiet-period accept all-checks deny-uncovered"),
    ("promote demote prune", "Selection", "all"),
    ("promote demote prune diff export violations", "Selection", "selector direction"),
    ("violations", "Selection", "since from to acknowledged"),
    ("learn", "Selection", "exclude-namespace exclude-workload subjects since until"),
    (
        "learn violations",
        "Rules",
        "backend ignore-labels selector-labels external peer-scope max-peers max-ports ambient-probe-prefix",
    ),
    ("learn violations flows audit map", "Recorded flows", "input-file provider strict"),
    ("export", "Moving to another environment", "portable map-namespace map-label"),
    (
        "derive apply",
        "Rules",
        "scope direction internet default-deny unknown-clients allow-hints namespaces form accept",
    ),
    (
        "derive apply",
        "Peers that manifests do not describe (NAMESPACE/KEY=VALUE, namespace/NAME, CIDR, world; repeatable)",
        "dns api-server webhook-clients nodes monitoring ingress-controller node-port-clients internal-clients",
    ),
    ("apply", "Rollout", "settle wait scheduling-gates force-conflicts"),
    ("install", "Chart", "image values set"),
    (
        "",
        "Objects",
        "filename cluster-state enforcer cluster-domain running from-cluster read-secrets",
    ),
    (
        "",
        "Kustomize, Helm and repositories",
        "kustomize chart release chart-version values set render exclude environment",
    ),
];

/// Gives the flags of a verb their headings. Clap's attributes cannot, since verbs share flags.
pub(super) fn group_flags(verb: Command) -> Command {
    let name = verb.get_name().to_owned();
    let has = |words: &str, word: &str| words.split(' ').any(|listed| listed == word);
    verb.mut_args(|flag: Arg| {
        let mut groups = GROUPS.iter().filter(|(verbs, ..)| verbs.is_empty() || has(verbs, &name));
        match groups.find(|(.., flags)| flag.get_long().is_some_and(|long| has(flags, long))) {
            Some((_, heading, _)) => flag.help_heading(*heading),
            None => flag,
        }
    })
}
