//! Collects the workloads of the manifests and the cluster, each of them once.

use std::collections::{BTreeMap, BTreeSet};

use netenf_api::GROUP;
use netenf_learn::label;
use netenf_policy::{Labels, Operator, Requirement};

use super::{Inventory, insert_service};
use crate::cilium;
use crate::document::Document;
use crate::finding::{Finding, FindingKind};
use crate::json::Fields as _;
use crate::peer::{WorkloadId, describe, describe_labels};
use crate::workload::{Origin, Workload};

impl<'a> Inventory<'a> {
    pub(super) fn add_workloads(&mut self) {
        let manifests: Vec<&Document> = self.manifests().collect();
        for document in &manifests {
            self.add_operands(document);
        }
        let declared = manifests.into_iter().map(|document| (document, Origin::Manifest));
        let all =
            declared.chain(self.cluster.values().map(|document| (*document, Origin::Cluster)));
        let all = all.filter(|(document, _)| !self.has_known_owner(document));
        let (owned, own): (Vec<_>, Vec<_>) = all
            .filter_map(|(document, origin)| Workload::read(document, origin))
            .partition(is_owned);
        let mut live_labels = BTreeMap::new();
        for workload in own.into_iter().chain(owned) {
            let is_live = workload.origin == Origin::Cluster;
            live_labels.extend(is_live.then(|| (workload.id.clone(), workload.labels.clone())));
            let id = self.same_workload(&workload).unwrap_or(&workload.id).clone();
            self.workloads.entry(id).or_insert(workload).is_running |= is_live;
        }
        self.narrow_selectors(&live_labels);
        self.select_jobs_by_name();
        self.remove_mixed_tests();
        self.select_jobs_without_labels();
    }

    /// Removes the labels that Cilium ignores from selectors, which would match no pod with them.
    pub(crate) fn remove_ignored_labels(&mut self) {
        for workload in self.workloads.values_mut() {
            let labels = &workload.selector.labels;
            let ignored = labels.filtered(cilium::ignores_label);
            if ignored.is_empty() {
                continue;
            }
            workload.selector.labels = labels.filtered(|key| !cilium::ignores_label(key));
            workload.is_managed &= !workload.selector.is_empty();
            if workload.origin != Origin::Cluster && !workload.selector.is_empty() {
                let message = format!(
                    "Cilium ignores the label {}, so its rules select all pods with its other labels",
                    describe_labels(&ignored)
                );
                self.findings.insert(Finding::new(
                    FindingKind::Broad,
                    describe(&workload.id),
                    message,
                ));
            }
        }
    }

    /// Adds the label with its name to a Job whose labels other workloads have too. A name that ends
    /// in a number or a hash changes with the next release.
    fn select_jobs_by_name(&mut self) {
        let is_lasting = |name: &str| {
            name.rsplit('-')
                .next()
                .is_none_or(|last| !last.contains(|letter: char| letter.is_ascii_digit()))
        };
        let jobs = self.workloads.values().filter(|workload| {
            workload.document.is("batch", "Job")
                && workload.document.value.text("metadata.name").is_some_and(is_lasting)
                && workload.document.value.at("spec.manualSelector") != true
                && self.selects_others(workload)
        });
        for id in jobs.map(|job| job.id.clone()).collect::<Vec<_>>() {
            let Some(job) = self.workloads.get_mut(&id) else { continue };
            for labels in [&mut job.labels, &mut job.selector.labels] {
                *labels = labels.iter().chain([("job-name", &*id.name)]).collect();
            }
        }
    }

    /// Selects the pods of a `CronJob` without labels as those of Jobs that lack the labels of the others.
    fn select_jobs_without_labels(&mut self) {
        let is_job = |workload: &&Workload<'_>| workload.document.group() == "batch";
        let bare = self.declared_workloads().filter(is_job).filter(|job| job.selector.is_empty());
        let selectors = bare.map(|job| {
            let others = self.workloads_in(&job.id.namespace).filter_map(|other| {
                let (key, value) = other
                    .selector
                    .labels
                    .iter()
                    .find(|(key, _)| job.labels.value(key).is_none())?;
                let operator = if key == "job-name" {
                    Operator::NotIn(vec![value.into()])
                } else {
                    Operator::DoesNotExist
                };
                Some(Requirement { key: key.into(), operator })
            });
            let own = Requirement { key: "job-name".into(), operator: Operator::Exists };
            (job.id.clone(), others.chain([own]).collect::<BTreeSet<_>>())
        });
        for (id, requirements) in selectors.collect::<Vec<_>>() {
            let Some(job) = self.workloads.get_mut(&id) else { continue };
            job.selector.requirements.extend(requirements);
            job.labels = job.labels.iter().chain([("job-name", &*id.name)]).collect();
            let message = "its pods have no lasting label, so its rules apply to each Job that lacks the labels of the other workloads";
            self.findings.insert(Finding::new(FindingKind::Broad, describe(&id), message));
        }
    }

    /// Removes the pods of `helm test` that no selector tells from other pods, which would get their
    /// rules.
    fn remove_mixed_tests(&mut self) {
        let tests = self.workloads.values().filter(|workload| {
            workload.origin == Origin::Manifest
                && workload.document.is_test()
                && (workload.selector.is_empty() || self.selects_others(workload))
        });
        for id in tests.map(|test| test.id.clone()).collect::<Vec<_>>() {
            self.workloads.remove(&id);
            let message =
                "it has no label of its own and gets no rules, so helm test may fail; add one";
            self.findings.insert(Finding::new(FindingKind::Foreign, describe(&id), message));
        }
    }

    /// Whether its selector matches another workload. Tests may share their rules.
    fn selects_others(&self, workload: &Workload<'a>) -> bool {
        self.workloads_in(&workload.id.namespace).any(|other| {
            other.id != workload.id
                && !other.document.is_test()
                && workload.selector.matches(&other.labels)
        })
    }

    /// Adds the pods that operators create, and those that an intent describes.
    fn add_operands(&mut self, document: &'a Document) {
        for (pods, workload) in
            self.operands.find(document).iter().flat_map(|it| it.workloads(document))
        {
            for service in pods.services(&workload) {
                insert_service(&mut self.services, service);
            }
            self.workloads.insert(workload.id.clone(), workload);
        }
        let labels = document.value.labels("spec.podLabels");
        if document.is(GROUP, "NetworkIntent") && !labels.is_empty() {
            let workload = Workload::of_labels(document, Origin::Operand, labels);
            self.workloads.insert(workload.id.clone(), workload);
        }
    }

    /// Whether the owner of an object is a known workload, which then stands for it.
    fn has_known_owner(&self, document: &'a Document) -> bool {
        document.value.items("metadata.ownerReferences").iter().any(|owner| {
            let group = owner
                .text("apiVersion")
                .and_then(|it| it.split_once('/'))
                .map_or("", |(group, _)| group);
            let key = (
                owner.text("kind").unwrap_or_default(),
                &*document.namespace,
                owner.text("name").unwrap_or_default(),
                group,
            );
            let known = self.manifests.get(&key).or(self.cluster.get(&key));
            known.is_some_and(|owner| Workload::read(owner, Origin::Cluster).is_some())
        })
    }

    /// The known workload that a running or owned one is a part of.
    fn same_workload(&self, workload: &Workload<'a>) -> Option<&WorkloadId> {
        let is_same = |known: &&Workload<'_>| {
            let may_own = is_owned(workload)
                || (known.origin == Origin::Operand && workload.origin == Origin::Cluster);
            may_own && !known.selector.is_empty() && known.selector.matches(&workload.labels)
        };
        let same = self
            .workloads
            .get(&workload.id)
            .or_else(|| self.workloads_in(&workload.id.namespace).find(is_same));
        same.map(|known| &known.id)
    }

    /// Adds lasting labels of the template to a selector that also matches other workloads. Of a
    /// running workload, only labels count that its pods have already.
    fn narrow_selectors(&mut self, live_labels: &BTreeMap<WorkloadId, Labels>) {
        let mut changes = Vec::new();
        for workload in self.workloads.values().filter(|it| !it.selector.is_empty()) {
            let mut selector = workload.selector.clone();
            let live = live_labels.get(&workload.id).unwrap_or(&workload.labels);
            let own = label::stable(&workload.labels.intersection(live));
            let others = || self.workloads_in(&workload.id.namespace);
            for other in others().filter(|_| workload.template_path.is_some()) {
                if selector.matches(&other.labels) {
                    let differing =
                        own.iter().find(|(key, value)| other.labels.value(key) != Some(value));
                    selector.labels = selector.labels.iter().chain(differing).collect();
                }
            }
            let selects_running_pods =
                others().any(|other| other.is_running && selector.matches(&other.labels));
            changes.push((workload.id.clone(), selector, selects_running_pods));
        }
        for (id, selector, selects_running_pods) in changes {
            self.workloads.entry(id).and_modify(|workload| {
                workload.selector = selector;
                workload.is_running |= selects_running_pods;
            });
        }
    }
}

/// Whether it is a part of something else. An operator's Deployment is a workload of its own.
fn is_owned(workload: &Workload<'_>) -> bool {
    matches!(&*workload.id.kind, "Pod" | "ReplicaSet")
        && !workload.document.value.items("metadata.ownerReferences").is_empty()
}
