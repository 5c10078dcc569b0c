//! Applies a draft of policies to what was loaded, without writing anything.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;

use netenf_analysis::suggestion::similar_names;
use netenf_api::Mode;
use netenf_derive::declared::Declarations;
use netenf_learn::Timestamp;
use netenf_loader::ClusterObjects;
use netenf_loader::object_source::origin;
use netenf_objects::index::is_written_by_us;
use netenf_objects::object::{Diagnostic, PolicyDocument};
use netenf_objects::{Index, Object};
use netenf_overview::draft::Drafted;
use netenf_policy::{Endpoint, PodEndpoint, PolicyObject};
use netenf_proposals::advice;
use netenf_proposals::text::Subcommand;
use serde_json::Value;

use super::{Inventory, repeated};
use crate::error::CommandError;

/// kubectl's short names of the kinds of policies.
const SHORT_NAMES: [(&str, &str); 7] = [
    ("anp", "AdminNetworkPolicy"),
    ("banp", "BaselineAdminNetworkPolicy"),
    ("ccnp", "CiliumClusterwideNetworkPolicy"),
    ("cnp", "CiliumNetworkPolicy"),
    ("gnp", "GlobalNetworkPolicy"),
    ("netpol", "NetworkPolicy"),
    ("wnp", OURS),
];

const OURS: &str = "WorkloadNetworkPolicy";

/// The flags that describe a change of policies.
#[derive(Debug, Clone, Default, clap::Args)]
#[group(multiple = true, conflicts_with_all = ["evaluation", "base", "selector", "direction"])]
pub(crate) struct Draft {
    /// File or folder with policies or other objects to try; each replaces the one of its name, and - is
    /// standard input (repeatable)
    #[arg(long, value_name = "PLACE")]
    pub(crate) draft: Vec<PathBuf>,
    /// Policy to try deleting, such as networkpolicy/db or shop/cnp/web (repeatable)
    #[arg(long, value_name = "[NAMESPACE/]KIND/NAME")]
    delete: Vec<String>,
}

impl Draft {
    pub(crate) fn is_empty(&self) -> bool {
        self.draft.is_empty() && self.delete.is_empty()
    }
}

impl Inventory {
    /// Changes the policies. No result of [`Self::policies`] may exist meanwhile.
    pub(crate) fn apply(&mut self, draft: &Draft) -> Result<Drafted, CommandError> {
        let of_context = self.global.cluster.as_ref().map(netenf_client::Connection::namespace);
        let namespace = self.global.namespace.as_deref().or(of_context);
        let sources = &mut self.sources;
        // The store's policies become ordinary objects, which a draft can replace.
        let stored = sources.session.take();
        let stored = stored.iter().flat_map(|session| &session.listing().objects);
        sources.policies.extend(
            stored.filter_map(|stored| stored.object.as_policy()).cloned().map(Object::Policy),
        );
        let index = Rc::get_mut(&mut sources.index)
            .ok_or_else(|| CommandError::failed("the objects are in use"))?;
        let reported: BTreeSet<Diagnostic> = index.diagnostics().cloned().collect();
        let mut changed = BTreeSet::new();
        for text in &draft.delete {
            let wanted = find(text, namespace, &sources.policies)?;
            let is_deleted = |object: &mut Object| {
                origin(object).is_some_and(|(own, _)| {
                    own == wanted
                        || (&*wanted.kind == OURS && own.key() == wanted.key() && is_ours(object))
                })
            };
            for object in sources.policies.extract_if(.., is_deleted) {
                index.delete(&object, Timestamp(0));
            }
            changed.insert(wanted);
        }
        let old_pods = namespace_pods(self.files.keys(), index);
        let deployed = index.deployed();
        let mut objects = ClusterObjects::default();
        objects.index = std::mem::take(index);
        objects.declarations = Some(Declarations::new(namespace));
        objects.origins = Some(Vec::new());
        objects.read(&draft.draft, ("--draft", None), namespace)?;
        self.notes.extend(repeated(&objects.policies));
        for object in &mut objects.policies {
            match object {
                Object::Policy(policy) => policy.spec.mode = Mode::Protect,
                Object::Proposal(_) => {
                    return Err(CommandError::usage(
                        "--draft has a proposal, which decides nothing",
                    )
                    .with_hint(advice![
                        "see what proposals would deny with ",
                        Subcommand::Promote.with(["namespace/NAME", "--protect", "--dry-run"])
                    ]));
                }
                _ => {}
            }
        }
        let old: BTreeMap<_, _> = sources.policies.iter().filter_map(written_rules).collect();
        let mut authenticating = Vec::new();
        for (name, specs) in objects.policies.iter().filter_map(written_rules) {
            let known = old.get(&name).copied().map_or_default(authenticating_rules);
            if authenticating_rules(specs).iter().any(|rule| !known.contains(rule)) {
                authenticating.push(name.clone());
            }
            if old.get(&name) != Some(&specs) {
                changed.insert(name);
            }
        }
        let given: BTreeSet<_> =
            objects.policies.iter().filter_map(origin).map(|(object, _)| object).collect();
        let is_of_draft =
            |problem: &Diagnostic| problem.object().is_some_and(|object| given.contains(object));
        // The faults of the replaced versions are gone.
        sources.diagnostics.retain(|problem| !is_of_draft(problem));
        sources.diagnostics.append(&mut objects.diagnostics);
        sources.diagnostics.extend(
            objects
                .policy_diagnostics()
                .filter(|problem| is_of_draft(problem) || !reported.contains(problem)),
        );
        let has_fault = sources.diagnostics.iter().any(is_of_draft);
        sources.policies.append(&mut objects.policies);
        *index = objects.index;
        let (workloads, mut sidecars) = (index.roll_out(deployed), Vec::new());
        let old_unroutable = std::mem::take(&mut self.declared.unroutable);
        if let Some((old, mut new)) = self.declarations.take().zip(objects.declarations)
            && !new.is_empty()
        {
            sidecars = new.changed_sidecars(&old);
            new.apply_to(old);
            self.declared = new.to_declared(index);
        }
        let drafted = objects.origins.iter().flatten().map(|(object, _)| object);
        let relabeled = namespace_pods(drafted, index).into_iter().filter_map(|(name, new)| {
            let old =
                old_pods.get(&name).cloned().unwrap_or_else(|| Index::default().pod_in(&name));
            (old != new).then(|| [old, new].map(Endpoint::Pod))
        });
        let relabeled = relabeled.collect();
        Ok(Drafted {
            objects: &given | &changed,
            changed,
            authenticating,
            relabeled,
            workloads,
            sidecars,
            unroutable: &self.declared.unroutable - &old_unroutable,
            has_fault,
        })
    }
}

/// A pod without labels in each of the Namespaces among `objects`.
fn namespace_pods<'a>(
    objects: impl Iterator<Item = &'a PolicyObject>,
    index: &Index,
) -> BTreeMap<Arc<str>, PodEndpoint> {
    let namespaces = objects.filter(|object| &*object.kind == "Namespace");
    namespaces.map(|object| (object.name.clone(), index.pod_in(&object.name))).collect()
}

/// A policy that is kept as a document, with the fields that hold its rules.
fn written_rules(object: &Object) -> Option<(PolicyObject, [&Value; 2])> {
    let (Object::PolicyDocument(PolicyDocument { document, .. }) | Object::Other(document)) =
        object
    else {
        return None;
    };
    Some((origin(object)?.0, [&document["spec"], &document["specs"]]))
}

/// The rules that require Cilium's mutual authentication.
fn authenticating_rules([spec, specs]: [&Value; 2]) -> Vec<&Value> {
    let specs = specs.as_array().into_iter().flatten().chain([spec]);
    let lists = specs.flat_map(|spec| [&spec["ingress"], &spec["egress"]]);
    let rules = lists.filter_map(Value::as_array).flatten();
    rules.filter(|rule| rule["authentication"]["mode"] == "required").collect()
}

/// Whether a native policy was written for the `WorkloadNetworkPolicy` of its name.
fn is_ours(object: &Object) -> bool {
    match object {
        Object::NetworkPolicy(policy) => {
            is_written_by_us(&serde_json::json!({"metadata": policy.metadata}))
        }
        Object::PolicyDocument(PolicyDocument { document, .. }) | Object::Other(document) => {
            is_written_by_us(document)
        }
        _ => false,
    }
}

/// The one policy that `[NAMESPACE/]KIND/NAME` names.
fn find(
    text: &str,
    namespace: Option<&str>,
    objects: &[Object],
) -> Result<PolicyObject, CommandError> {
    let (namespace, kind, name) = match text.split('/').collect::<Vec<_>>()[..] {
        [kind, name] => (namespace, kind, name),
        [namespace, kind, name] => (Some(namespace), kind, name),
        _ => {
            return Err(CommandError::usage(format!("{text:?} is not a policy")).with_hint(
                "write KIND/NAME or NAMESPACE/KIND/NAME, for example shop/networkpolicy/db",
            ));
        }
    };
    let short = SHORT_NAMES.iter().find(|(short, _)| short.eq_ignore_ascii_case(kind));
    let kind =
        short.map_or(kind, |(_, long)| long).to_ascii_lowercase().replace("policies", "policy");
    let mut known: Vec<PolicyObject> =
        objects.iter().filter_map(origin).map(|(object, _)| object).collect();
    known.sort();
    known.dedup();
    let is_meant = |object: &&PolicyObject| {
        object.kind.eq_ignore_ascii_case(&kind)
            && *object.name == *name
            && object.namespace.as_deref().zip(namespace).is_none_or(|(own, wanted)| own == wanted)
    };
    match known.iter().filter(is_meant).collect::<Vec<_>>()[..] {
        [found] => Ok(found.clone()),
        [] => {
            let similar = similar_names(name, known.iter().map(|object| &*object.name));
            let near =
                known.iter().filter(|object| similar.contains(&&*object.name)).map(|object| {
                    let namespace =
                        object.namespace.as_ref().map(|namespace| format!("{namespace}/"));
                    format!(
                        "{}{}/{}",
                        namespace.unwrap_or_default(),
                        object.kind.to_lowercase(),
                        object.name
                    )
                });
            let near: Vec<String> = near.take(3).collect();
            let error =
                CommandError::failed(format!("cannot delete {text}: there is no such policy"));
            Err(if near.is_empty() {
                error
            } else {
                error.with_hint(format!("did you mean {}?", near.join(" or ")))
            })
        }
        [..] => Err(CommandError::usage(format!("{text} is in several namespaces"))
            .with_hint("add -n, or write NAMESPACE/KIND/NAME")),
    }
}
