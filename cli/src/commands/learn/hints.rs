//! Explains why traffic of a recording got no proposal.

use std::collections::BTreeSet;
use std::sync::Arc;

use netenf_learn::classify::SkipReason;
use netenf_learn::proposal::{LearningResult, Peer, Unassigned};
use netenf_learn::{Learner, PeerType, Subjects, Workload};
use netenf_objects::Index;
use netenf_policy::ExtendedSupport;
use netenf_proposals::text::{Advice, Subcommand};
use netenf_proposals::{advice, render};

use super::{Args, SubjectsName};
use crate::output::{self, escaped, report};
use crate::wiring;

// === impl Args ===

impl Args {
    /// Reports traffic that got no proposal, and hints at the flags that help. `learn_again` is added to
    /// the suggestion to learn the same recording again.
    pub(super) fn report_hints(
        &self,
        outcome: &LearningResult,
        learner: &Learner<Arc<Index>>,
        index: &Index,
        learn_again: &str,
    ) {
        report_unassigned(outcome);
        let servers = outcome
            .edges
            .iter()
            .filter(|edge| edge.source.labels.is_some())
            .map(|edge| &edge.destination.peer);
        let unnamed = servers.filter(|peer| {
            PeerType::from(&peer.kind) == PeerType::External && peer.names.is_empty()
        });
        report_missing_names(
            unnamed.filter_map(|peer| peer.address).collect::<BTreeSet<_>>().len(),
            learner.extended_support(),
            advice![Subcommand::Export.with(["--dns-proxy"]), " | kubectl apply -f -"],
        );
        let (unknown_pods, missing_owners) =
            (unknown_pods(outcome, learner), index.missing_owners());
        let of_other_kinds: BTreeSet<&str> = outcome
            .unassigned
            .iter()
            .filter(|unassigned| pod(unassigned).is_none_or(|pod| !unknown_pods.contains(&pod)))
            .filter_map(|unassigned| unassigned.subject.kind.as_deref())
            .filter(|kind| Subjects::All.cover(kind) && !Subjects::Standard.cover(kind))
            // The workload is probably the missing owner.
            .filter(|kind| !missing_owners.contains(*kind))
            .collect();
        if !of_other_kinds.is_empty() && self.subjects == SubjectsName::Standard {
            let kinds = of_other_kinds.into_iter().collect::<Vec<_>>().join(", ");
            report(&format!(
                "hint: --subjects all also creates proposals for these kinds: {kinds}"
            ));
        }
        let lacks_workload = |unassigned: &Unassigned| {
            let kind = unassigned.subject.kind.as_deref();
            kind.is_none_or(|kind| kind == "Pods" || kind == "Pod")
        };
        // Without labels, even a known workload gets no proposal.
        let has_no_result = outcome.proposal_count == 0 && outcome.funnel.uncovered > 0;
        let lacks_labels =
            has_no_result && outcome.edges.iter().all(|edge| edge.source.labels.is_none());
        if index.is_empty() && (lacks_labels || outcome.unassigned.iter().any(lacks_workload)) {
            report(&format!(
                "hint: the recording lacks the workload or the labels of some pods; export the cluster's objects:\n      \
                 {} > state.yaml\n      and learn again with --cluster-state state.yaml{learn_again}",
                wiring::GetState
            ));
        } else if let Some(pod) =
            unknown_pods.first().filter(|_| !self.recording.state.has_files() && !index.is_empty())
        {
            report(&escaped(&format!(
                "hint: the cluster no longer has {} of these flows, such as {}/pod/{}; \
                 learn with --for while they run",
                output::pluralize(unknown_pods.len(), "pod"),
                pod.namespace,
                pod.name
            )));
        } else if let Some(pod) = unknown_pods.first().filter(|_| !index.is_empty()) {
            report(&escaped(&format!(
                "hint: --cluster-state lacks {} of this recording, such as {}/pod/{}; \
                 export the objects while these pods exist",
                output::pluralize(unknown_pods.len(), "pod"),
                pod.namespace,
                pod.name
            )));
        } else if outcome.proposal_count == 0
            && outcome.funnel.skipped.contains_key(SkipReason::ClusterDns.name())
        {
            report("hint: the cluster's DNS gets no ingress policy, since every workload needs it");
        } else if outcome.proposal_count == 0 && outcome.funnel.violations == 0 {
            report(hint_without_proposals(outcome));
        }
    }
}

/// Says how to turn on names for `count` outside servers without one, where rules can have names.
/// `dns_proxy` is the command for Cilium.
pub(super) fn report_missing_names(
    count: usize,
    support: Option<ExtendedSupport>,
    dns_proxy: Advice,
) {
    let how = match support.filter(|_| count > 0) {
        Some(ExtendedSupport::Cilium) => advice!["Hubble reports names after ", dns_proxy],
        Some(ExtendedSupport::NodeAgent) => {
            let command = Subcommand::Install.with(["--set", "nodeAgent.dnsNames=true"]);
            advice!["node agents report names after ", command]
        }
        Some(ExtendedSupport::Unsupported | ExtendedSupport::Gke | ExtendedSupport::Eks) | None => {
            return;
        }
    };
    let servers = output::pluralize(count, "outside server");
    output::report_advice(advice![format!("hint: no domain name is known of {servers}; "), how]);
}

fn hint_without_proposals(outcome: &LearningResult) -> &'static str {
    let has = |reason: SkipReason| outcome.funnel.skipped.contains_key(reason.name());
    if has(SkipReason::Denied) && !has(SkipReason::OutOfScope) && !has(SkipReason::NotSubject) {
        "hint: denied connections get no rule; to list them, give the same input to the command violations, without --dir"
    } else {
        "hint: no selected workload was seen; check the reasons above, and -n, --subjects and --exclude-workload"
    }
}

fn report_unassigned(outcome: &LearningResult) {
    for (what, count) in &outcome.entries_over_limit {
        let reports = output::pluralize(usize::try_from(*count).unwrap_or(usize::MAX), "report");
        report(&format!("too many distinct {what}: those of {reports} were left out"));
    }
    let name = |unassigned: &Unassigned| output::peer(&render::peer(&unassigned.subject));
    let names: BTreeSet<String> = outcome.unassigned.iter().map(name).collect();
    if !names.is_empty() {
        report(&escaped(&format!("seen, but without a proposal: {}", output::list_some(names, 3))));
    }
}

/// The pod that got no proposal; `None` for other endpoints.
fn pod(unassigned: &Unassigned) -> Option<Workload> {
    let Peer { kind, namespace, name, .. } = &unassigned.subject;
    let kind = kind.clone().filter(|kind| &**kind == "Pod")?;
    Some(Workload::new(namespace.clone()?, kind, name.clone()?))
}

/// The pods of the recording of which neither the recording nor the cluster's objects show the
/// workload. They get no proposal with any flag.
fn unknown_pods(outcome: &LearningResult, learner: &Learner<Arc<Index>>) -> BTreeSet<Workload> {
    let mut pods: BTreeSet<Workload> = outcome.unassigned.iter().filter_map(pod).collect();
    for known in learner.workloads() {
        pods.remove(known);
    }
    pods
}
