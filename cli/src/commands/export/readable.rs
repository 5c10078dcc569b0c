//! Exports the compact form and the Helm form.

use std::collections::BTreeSet;

use netenf_api::metadata::EXPORTED_LABEL;
use netenf_api::{Mode, WorkloadNetworkPolicy};
use netenf_derive::backend::delivery::EARLY;
use netenf_form::{Chart, DirectionInName, Extent, Manifest, Source, Surroundings, Workload};
use netenf_objects::{Index, object};
use netenf_policy::{Policy, PolicyObject};
use netenf_store::Resource;
use serde_json::json;

use super::folder::{self, RemovalScope};
use super::portable::Target;
use super::{Args, File, SelectorForm, chart, native_objects};
use crate::args::GlobalArgs;
use crate::error::CommandError;
use crate::output::{escaped_line, print, report};
use crate::wiring::form;

/// The policies of one export.
pub(super) struct Export<'a> {
    pub(super) args: &'a Args,
    pub(super) global: &'a GlobalArgs,
    pub(super) index: &'a Index,
    /// The same objects, or those that the folder remembers.
    pub(super) known: &'a Index,
    pub(super) sources: Vec<Source>,
}

/// The native objects of a policy in protect mode, with the evidence of the `stored` object.
pub(super) fn sources(
    mut policy: WorkloadNetworkPolicy,
    stored: &Resource,
    target: &mut Target<'_>,
    index: &Index,
) -> Result<Vec<Source>, CommandError> {
    if policy.mode_in_force() != Mode::Protect {
        return Ok(Vec::new());
    }
    if policy.status.is_none() && !stored.evidence().is_empty() {
        policy.status.get_or_insert_default().rules = stored.evidence().to_vec();
    }
    let object = target.adapt(policy)?;
    let Some(policy) = object.as_policy() else { return Ok(Vec::new()) };

    let workload = object.target_ref().map(|own| {
        let kind = own.workload_kind();
        let id = netenf_learn::Workload::new(object.key().namespace, kind, &*own.name);
        let known = index.workload_labels(&id.namespace).find(|(other, _)| **other == id);
        let labels = known.map_or_default(|(_, labels)| labels.clone());
        Workload { kind: kind.to_owned(), name: own.name.clone(), labels }
    });

    let mut sources = Vec::new();
    for native in native_objects(policy, index)? {
        let mut source = Source::new(json!(native), workload.clone());
        source.add_evidence_of(&object);
        sources.push(source);
    }
    Ok(sources)
}

impl Export<'_> {
    /// Prints the compact form, or writes a file for each namespace.
    pub(super) fn write_compact(&self, scope: &RemovalScope) -> Result<(), CommandError> {
        let Args { selection, output_dir, .. } = self.args;
        let is_partial = selection.is_given() || selection.direction.is_some();
        let is_whole = |source: &Source| scope.whole.contains(source.object().key().0);
        let extent = if is_partial && !self.sources.iter().all(is_whole) {
            Extent::Part
        } else {
            Extent::Whole
        };
        if output_dir.is_some() && extent == Extent::Part {
            return Err(CommandError::usage(
                "nothing was written: a file of the compact form holds a whole namespace",
            )
            .with_hint("select namespace/NAME, or add --form native"));
        }

        let mut known = folder::Objects::default();
        if let Some(path) = output_dir {
            known = folder::objects(path, scope)?;
        }
        let adds_labels = self.args.selector_form() == SelectorForm::Expressions;
        let direction_in_name = match selection.direction {
            Some(_) => DirectionInName::Always,
            None => DirectionInName::IfNeeded,
        };
        let beside =
            Surroundings { objects: known.of_user, adds_labels, direction_in_name, extent };
        let manifests = self.with_free_names(beside, &known.exported)?;

        match output_dir {
            Some(path) => {
                let files: Vec<_> = manifests.iter().map(file).collect();
                folder::update(path, &files, scope)?;
            }
            None => print(&form::joined(&manifests))?,
        }

        // A part of a namespace may rely on the shared policy of the native form, and the other way.
        if extent == Extent::Whole {
            known.exported.extend(self.applied_objects());
            form::report_replaced(&known.exported, &manifests);
        }
        Ok(())
    }

    /// Prints the template, or writes it into a chart.
    pub(super) fn write_template(&self) -> Result<(), CommandError> {
        let Some(first) = self.sources.first().map(Source::object) else {
            return Err(CommandError::negative(
                "nothing was written: no policy is in protect mode",
            )
            .with_hint("promote the namespace with --protect, or add --assume-protect"));
        };

        let namespace = first.key().0.into();
        let pods: Vec<_> = self.index.workload_labels(&namespace).collect();

        // Policies do not show which workloads are hooks. Any Job or pod may be one.
        let of_policies = self.sources.iter().filter_map(Source::workload).map(|own| &*own.kind);
        let mut kinds = of_policies.chain(pods.iter().map(|(workload, _)| &*workload.kind));
        let may_have_hooks = kinds.any(|kind| matches!(kind, "Job" | "Pod"));
        let chart = Chart {
            release: self.args.state.rendered.release().map(str::to_owned),
            has_all_workloads: false,
            pods: pods.into_iter().map(|(_, labels)| labels.clone()).collect(),
            hook_weight: may_have_hooks.then_some(EARLY),
        };
        let template =
            netenf_form::helm(&self.sources, &chart).map_err(|error| form::error(&error))?;

        match &self.args.output_dir {
            Some(path) => chart::update(path, &template)?,
            None => print(&template.text)?,
        }
        form::report_template(&template);
        form::report_replaced_by_template(&self.applied_objects(), &template);
        Ok(())
    }

    /// The native form of the policies, in each namespace where the cluster has some of it. In a
    /// cluster with the agent, those objects are the agent's.
    fn applied_objects(&self) -> BTreeSet<PolicyObject> {
        if self.global.folder().is_none() {
            return BTreeSet::new();
        }
        let mut objects: BTreeSet<_> = self.sources.iter().map(Source::object).collect();
        let applied = self.index.policies().filter(|policy| objects.contains(&policy.object));
        let namespaces: BTreeSet<_> = applied.map(|policy| &policy.object.namespace).collect();
        objects.retain(|object| namespaces.contains(&object.namespace));
        objects
    }

    /// The compact form, without the name of a policy that a person has written. Its label, or a file
    /// that is `exported`, shows that a policy is ours.
    fn with_free_names(
        &self,
        mut beside: Surroundings,
        exported: &BTreeSet<PolicyObject>,
    ) -> Result<Vec<Manifest>, CommandError> {
        let compact = |sources: &[Source], beside: &Surroundings| {
            netenf_form::compact(sources, beside).map_err(|error| form::error(&error))
        };

        let foreign = self.known.foreign_policies();
        while !foreign.is_empty() {
            let manifests = compact(&self.sources, &beside)?;
            let new = Index::of(object::parse_objects("", &form::joined(&manifests)).0);
            let models = new.policies().chain(new.plugin_policies());
            let models: Vec<&Policy> = models.map(|policy| &**policy).collect();

            // An export without the label may be applied already, and then has the same rules.
            let taken =
                foreign.iter().filter(|old| !models.contains(old)).map(|old| old.object.whole());
            let taken = taken.filter(|object| {
                !exported.contains(object)
                    && !beside.objects.contains(object)
                    && manifests.iter().any(|manifest| manifest.objects.contains(object))
            });
            let taken: BTreeSet<_> = taken.collect();
            if taken.is_empty() {
                break;
            }

            for object in &taken {
                report(&escaped_line(&format!(
                    "note: {object} is not netenf's, so the export takes another name; both policies apply"
                )));
            }
            beside.objects.extend(taken);
        }

        let mut sources = self.sources.clone();
        for source in &mut sources {
            source.add_label(EXPORTED_LABEL, "true");
        }
        compact(&sources, &beside)
    }
}

fn file(manifest: &Manifest) -> File {
    File { name: folder::compact_name(&manifest.namespace), text: manifest.text.clone() }
}
