//! Exports policies for another environment, and names what does not fit there.

use std::collections::{BTreeMap, BTreeSet};

use netenf_analysis::fit::{Misfit, find_misfits, private_addresses};
use netenf_api::{Backend, WorkloadNetworkPolicy};
use netenf_learn::name::{is_label, is_namespace_name};
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::Index;
use netenf_proposals::lifecycle::{Mapping, bind_to_cluster, make_relative};
use netenf_proposals::text::shell_word;
use netenf_store::{Resource, ResourceKey};

use crate::error::CommandError;
use crate::output::{self, escaped, report};

/// The flags for another environment.
#[derive(Debug, clap::Args)]
#[group(conflicts_with_all = ["dns_proxy"])]
pub(super) struct PortableArgs {
    /// Write policies that can move to another namespace, with the DNS and API server of --cluster-state; fails
    /// if a selector matches nothing there, or the namespace has no workload there
    #[arg(long)]
    portable: bool,
    /// Rename a namespace, and put manifests without one into the new one; implies --portable (repeatable)
    #[arg(long, value_name = "OLD=NEW", value_delimiter = ',', value_parser = |text: &str| pair(text, is_namespace_name))]
    map_namespace: Vec<(String, String)>,
    /// Replace a value of all labels, or of one; implies --portable (repeatable)
    #[arg(long, value_name = "[KEY:]OLD=NEW", value_delimiter = ',', value_parser = |text: &str| pair(text, |value| is_label("key", value)))]
    map_label: Vec<(String, String)>,
}

/// Adapts one policy after the other, and collects what does not fit.
pub(super) struct Target<'a> {
    index: &'a Index,
    is_portable: bool,
    /// Whether `index` is from files or a cluster, against which the selectors are to be checked.
    has_objects: bool,
    pub(super) mapping: Mapping,
    /// Each finding, with its policies.
    findings: BTreeMap<String, Vec<String>>,
    keys: BTreeSet<ResourceKey>,
    /// Those among them that stop the export.
    misfits: BTreeSet<String>,
}

impl PortableArgs {
    /// Whether the policies are for another place than they were learned in.
    pub(super) const fn is_given(&self) -> bool {
        self.portable || !self.map_namespace.is_empty() || !self.map_label.is_empty()
    }

    /// The new name of the `selected` namespace, or else of the only one that is renamed.
    pub(super) fn new_namespace(&self, selected: Option<&str>) -> Option<&str> {
        let pair = match (selected, &self.map_namespace[..]) {
            (Some(selected), pairs) => pairs.iter().rfind(|(old, _)| old == selected),
            (None, [only]) => Some(only),
            (None, _) => None,
        };
        pair.map(|(_, new)| new.as_str())
    }
}

impl<'a> Target<'a> {
    pub(super) fn new(args: &PortableArgs, index: &'a Index, has_objects: bool) -> Self {
        let [namespaces, labels] = [&args.map_namespace, &args.map_label]
            .map(|pairs| pairs.iter().cloned().collect::<BTreeMap<_, _>>());
        Self {
            index,
            is_portable: args.is_given(),
            has_objects,
            mapping: Mapping { namespaces, labels, used: BTreeSet::new() },
            findings: BTreeMap::new(),
            keys: BTreeSet::new(),
            misfits: BTreeSet::new(),
        }
    }

    pub(super) fn adapt(
        &mut self,
        policy: WorkloadNetworkPolicy,
    ) -> Result<Resource, CommandError> {
        let mut object = Resource::from(policy);
        let mut findings = Vec::new();
        if self.is_portable {
            object = self
                .mapping
                .apply(&object)
                .map_err(|error| CommandError::failed(error.to_string()))?;
            if !self.keys.insert(object.key()) && !self.mapping.namespaces.is_empty() {
                return Err(CommandError::usage(format!(
                    "two objects would become the {}",
                    object.key()
                ))
                .with_hint("select one namespace with -n"));
            }
            findings
                .extend(bind_to_cluster(&mut object, self.index).into_iter().map(str::to_owned));
            findings.extend(private_addresses(self.index, &object).iter().map(|block| {
                format!("the private address {block} stays; check that it is right for the target")
            }));
            if object.backend() == Backend::Istio && self.mapping.namespaces.is_empty() {
                findings.push(
                    "principals name their namespace, so moving them needs --map-namespace"
                        .to_owned(),
                );
            }
            make_relative(&mut object);
        }
        let mut misfits =
            if self.index.is_empty() { BTreeSet::new() } else { find_misfits(self.index, &object) };
        // In the cluster of the recording, the preflight has named the workloads that are gone.
        misfits.retain(|misfit| {
            self.is_portable || matches!(misfit, Misfit::Namespace(_) | Misfit::Label { .. })
        });
        let namespace = object.key().namespace;
        let is_unchecked = self.is_portable
            && self.index.workload_labels(&namespace.as_str().into()).next().is_none()
            && !misfits.contains(&Misfit::Namespace(namespace.clone()));
        if is_unchecked && self.has_objects {
            let text = format!(
                "no selector was checked, because the objects have no workload in {namespace}; add its manifests with -f, or name the target's namespace with --map-namespace"
            );
            self.misfits.insert(text.clone());
            findings.push(text);
        } else if is_unchecked {
            findings.push(
                "no selector was checked; give the target's objects with --cluster-state"
                    .to_owned(),
            );
        }
        let workload = object
            .target_ref()
            .map(|own| Workload::new(object.key().namespace, own.workload_kind(), &*own.name));
        if self.is_portable
            && workload.is_some_and(|own| {
                self.index.has_objects_in(&own.namespace) && !self.index.has_workload(&own)
            })
        {
            findings.push("no workload has the name in spec.targetRef there".to_owned());
        }
        if self.is_portable {
            self.misfits.extend(misfits.iter().map(describe));
        }
        for finding in misfits.iter().map(describe).chain(findings) {
            self.findings
                .entry(finding)
                .or_default()
                .push(output::policy_name(&object.key(), true));
        }
        Ok(object)
    }

    /// Reports the findings. Fails if a policy does not fit.
    pub(super) fn finish(&self) -> Result<(), CommandError> {
        for (finding, policies) in &self.findings {
            let level = if self.misfits.contains(finding) { "error" } else { "note" };
            let policies = output::list_some(policies, 3);
            report(&escaped(&format!("{level}: {finding}\n  in {policies}")));
        }
        if !self.misfits.is_empty() {
            return Err(CommandError::negative(
                "nothing was exported: the policies do not fit the target",
            )
            .with_hint("follow the steps above, and repeat the command"));
        }

        let Mapping { namespaces, labels, used } = &self.mapping;
        for old in namespaces.keys().chain(labels.keys()).filter(|old| !used.contains(*old)) {
            let text =
                format!("note: no exported policy has {old}, so its mapping changed nothing");
            report(&escaped(&text));
        }
        Ok(())
    }
}

fn describe(misfit: &Misfit) -> String {
    match misfit {
        Misfit::Namespace(name) => format!(
            "the objects have no namespace {name}; rename it with --map-namespace {name}=NEW"
        ),
        Misfit::Label { key, old, new } => format!(
            "a workload has {key}={new} there; add --map-label {}",
            shell_word(&format!("{key}:{old}={new}"))
        ),
        Misfit::Principal(name) => format!("no workload runs as {name}; change the principal"),
        Misfit::Isolated(name) => format!(
            "the default-deny would cut off {name}; protect it first, or leave the policy out"
        ),
        Misfit::Pods(namespace, labels) => {
            format!("no workload in {namespace} has {labels}; replace a value with --map-label")
        }
    }
}

fn pair(text: &str, is_valid: fn(&str) -> bool) -> Result<(String, String), &'static str> {
    let (old, new) = text
        .split_once('=')
        .filter(|(old, new)| !old.is_empty() && !new.is_empty() && is_valid(new))
        .ok_or("write the old and a valid new name, such as shop-staging=shop-prod")?;
    Ok((old.to_owned(), new.to_owned()))
}
