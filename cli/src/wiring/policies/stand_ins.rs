//! Adds pods that the files do not show: those of operators, and those that a question is about.

use netenf_analysis::connection::Verdict;
use netenf_analysis::query::{Query, QueryAnswer};
use netenf_analysis::reachability::unseen::{PossibleEnd, Question, UnseenPods};
use netenf_derive::declared::Declarations;
use netenf_learn::Workload;
use netenf_loader::ClusterObjects;
use netenf_objects::{Index, Object};
use netenf_policy::{Direction, Endpoint, Labels, PodEndpoint, TransportSet};

use super::{LoadedPolicies, report_note};

/// The kinds of the workloads that [`add`] makes up.
const KINDS: [&str; 4] = ["Application", "HelmChart", "HelmRelease", "Service"];

/// Adds the pods of custom resources, and those of the releases and Services among `ends`.
pub(super) fn add(objects: &mut ClusterObjects, namespace: Option<&str>, ends: &[String]) {
    let mut declarations = Declarations::new(namespace);
    for object in &objects.policies {
        if let Object::Other(document) = object {
            declarations.add(document.clone());
        }
    }
    let releases: Vec<Workload> = declarations.releases().collect();
    let index = &mut objects.index;
    for (workload, pod) in declarations.into_operands(index) {
        index.expect_workload(workload, &pod);
    }
    // Among a cluster's objects, what has no pods does not run.
    if ends.is_empty() || !index.current_addresses().is_empty() {
        return;
    }
    for end in ends {
        let Some((workload, labels)) = stand_in(index, &releases, end, namespace) else { continue };
        let listed: Vec<_> = labels.iter().map(|(key, value)| format!("{key}={value}")).collect();
        report_note(&format!(
            "the files show no pod of {end}; assuming that they have the labels {}",
            listed.join(",")
        ));
        let pod = PodEndpoint { labels, ..index.pod_in(&workload.namespace) };
        index.expect_workload(workload, &pod);
    }
}

impl LoadedPolicies {
    /// Makes an answer unknown if it depends on further labels of pods that the files do not show.
    pub(crate) fn doubt_stand_ins(&self, query: &Query, answer: &mut QueryAnswer) {
        let is_stand_in = |pod: &PodEndpoint| {
            let mut workloads = self.index.workload_labels(&pod.namespace);
            workloads
                .any(|(workload, labels)| KINDS.contains(&&*workload.kind) && *labels == pod.labels)
        };
        let end = |endpoint: &Endpoint| match endpoint.as_pod() {
            Some(pod) if is_stand_in(pod) => PossibleEnd::Partial(pod.clone()),
            Some(pod) => PossibleEnd::Known(pod.clone()),
            None => PossibleEnd::Outside,
        };
        let (client, server) = (end(&answer.endpoints.0), end(&answer.endpoints.1));
        if ![&client, &server].iter().any(|end| matches!(end, PossibleEnd::Partial(_))) {
            return;
        }
        let (unseen, ports) =
            (UnseenPods::new(&self.index, &self.policies), &mut TransportSet::default());
        // A Service may lead to any port.
        let is_to_service = query.to.contains("svc/") || query.to.contains("service/");
        ports.insert(
            query.protocol,
            if is_to_service { 1..=u16::MAX } else { query.port..=query.port },
        );
        let sides = Direction::BOTH.map(|direction| {
            let (decision, _) =
                direction.subject_and_peer(&answer.explanation.egress, &answer.explanation.ingress);
            let (subject, peer) = direction.subject_and_peer(&client, &server);
            (
                decision.is_allowed,
                unseen.may_change(decision, Question { direction, subject, peer, ports }),
            )
        });
        let is_denied_anyway = sides.contains(&(false, false));
        if !is_denied_anyway && sides.iter().any(|(_, may_change)| *may_change) {
            answer.verdict = Verdict::Unknown;
            answer.remarks.push("a policy asks for further labels, which the pods may have; add --fetch-charts or --cluster-state".to_owned());
        }
    }
}

/// The pods of `[NAMESPACE/]KIND/NAME`, if that is a release or a Service that selects no known pod.
fn stand_in(
    index: &Index,
    releases: &[Workload],
    end: &str,
    namespace: Option<&str>,
) -> Option<(Workload, Labels)> {
    let (namespace, kind, name) = match end.split('/').collect::<Vec<_>>()[..] {
        [kind, name] => (namespace, kind, name),
        [namespace, kind, name] => (Some(namespace), kind, name),
        _ => return None,
    };
    if ["svc", "service"].contains(&kind) {
        let namespace = namespace.unwrap_or("default");
        let labels = index.selector_of_service(namespace, name)?.clone();
        let has_pods =
            index.workload_labels(&namespace.into()).any(|(_, own)| own.contains_all(&labels));
        return (!has_pods).then(|| (Workload::new(namespace, "Service", name), labels));
    }
    let release = releases.iter().find(|release| {
        release.kind.eq_ignore_ascii_case(kind)
            && *release.name == *name
            && namespace.is_none_or(|own| *own == *release.namespace)
    })?;
    let policies: Vec<_> = index.policies().cloned().collect();
    let named = UnseenPods::new(index, &policies).labels_of_name(&release.namespace, name);
    // Helm's conventions.
    let usual = [("app.kubernetes.io/instance", name), ("app.kubernetes.io/name", name)];
    Some((release.clone(), named.iter().chain(usual).collect()))
}
