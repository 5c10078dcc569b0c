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

use crate::error::{CommandError, Exit};
use crate::output::{self, escaped, report};

/// The flags for another environment.
#[derive(Debug, clap::Args)]
#[group(conflicts_with_all = ["into", "dns_proxy"])]
pub(super) struct PortableArgs {
    /// Write policies that can move to another namespace, with the DNS and API server of --cluster-state; exit
    /// with 1 if a selector matches nothing there, or the namespace has no workload there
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
    /// Each warning, with its policies.
    warnings: BTreeMap<String, Vec<String>>,
    keys: BTreeSet<ResourceKey>,
    has_misfit: bool,
}

impl PortableArgs {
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
        let is_portable = args.portable || !namespaces.is_empty() || !labels.is_empty();
        Self {
            index,
            is_portable,
            has_objects,
            mapping: Mapping { namespaces, labels, used: BTreeSet::new() },
            warnings: BTreeMap::new(),
            keys: BTreeSet::new(),
            has_misfit: false,
        }
    }

    pub(super) fn adapt(
        &mut self,
        policy: WorkloadNetworkPolicy,
    ) -> Result<Resource, CommandError> {
        let (mut object, mut warnings) = (Resource::from(policy), Vec::new());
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
            warnings
                .extend(bind_to_cluster(&mut object, self.index).into_iter().map(str::to_owned));
            warnings.extend(private_addresses(self.index, &object).iter().map(|block| {
                format!("the private address {block} stays; check that it is right for the target")
            }));
            if object.backend() == Backend::Istio && self.mapping.namespaces.is_empty() {
                warnings.push(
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
            self.has_misfit = true;
            warnings.push(format!("no selector was checked, because the objects have no workload in {namespace}; add its manifests with -f, or name the target's namespace with --map-namespace"));
        } else if is_unchecked {
            warnings.push(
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
            warnings.push("no workload has the name in spec.targetRef there".to_owned());
        }
        self.has_misfit |= !misfits.is_empty();
        for warning in misfits.iter().map(describe).chain(warnings) {
            self.warnings
                .entry(warning)
                .or_default()
                .push(output::policy_name(&object.key(), true));
        }
        Ok(object)
    }

    /// Prints the warnings.
    pub(super) fn finish(self) -> Exit {
        for (warning, policies) in self.warnings {
            report(&escaped(&format!(
                "warning: {warning}\n  in {}",
                output::list_some(policies, 3)
            )));
        }
        let Mapping { namespaces, labels, used } = &self.mapping;
        for old in namespaces.keys().chain(labels.keys()).filter(|old| !used.contains(*old)) {
            report(&escaped(&format!(
                "warning: no exported policy has {old}, so its mapping changed nothing"
            )));
        }
        if self.is_portable && self.has_misfit { Exit::Negative } else { Exit::Done }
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
