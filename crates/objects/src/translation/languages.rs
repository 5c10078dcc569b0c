//! Translates the policies of Cilium, Calico and Istio together, because the meaning of one depends
//! on others: on tiers, on sets of addresses, and on which plugin runs.
//!
//! A policy that its enforcer would refuse decides nothing. A field that cannot be evaluated
//! becomes [`Condition::Unknown`]. Both are reported.

use std::collections::BTreeMap;
use std::sync::Arc;

use netenf_policy::{Condition, Layer, Policy, PolicyObject};

use super::field::Field;
use super::kind::Family;
use super::lookup::{Answers, Lookup, RecordingLookup, RunningPlugin};
use super::output::Output;
use super::platform;
use super::{PolicyDocument, UnsupportedPolicy, calico, cilium, mesh};
use crate::platform::Sign;

/// The data of the `ConfigMaps` with Cilium's settings, by namespace.
pub(crate) type CiliumSettings = BTreeMap<Arc<str>, BTreeMap<String, String>>;

/// The policies of network plugins and meshes in the model.
#[derive(Debug, Default)]
pub(crate) struct Translation {
    pub(crate) output: Output,
    pub(crate) dns_rules: cilium::DnsRules,
    pub(crate) answers: Answers,
    dialect: Dialect,
}

/// How the network plugin evaluates Kubernetes' own policies.
#[derive(Debug, Default)]
enum Dialect {
    #[default]
    Kubernetes,
    Cilium(cilium::Settings),
    Calico(calico::Order),
}

impl Translation {
    /// Translates `documents` for the plugin that the cluster runs, or else that they are for.
    pub(crate) fn new(
        documents: &[&PolicyDocument],
        (settings, cilium_version): (&CiliumSettings, Option<u32>),
        cluster: &dyn Lookup,
    ) -> Self {
        let of = |family| -> Vec<&PolicyDocument> {
            documents.iter().copied().filter(|document| document.kind.family() == family).collect()
        };
        let (of_cilium, of_calico) = (of(Family::Cilium), of(Family::Calico));
        let lookup = RecordingLookup::new(cluster);
        let mut translation = Self::default();
        let plugin = match (lookup.running_plugin(), of_cilium.is_empty(), of_calico.is_empty()) {
            (RunningPlugin::Unknown, false, true) => RunningPlugin::Cilium("".into()),
            (RunningPlugin::Unknown, true, false) => RunningPlugin::Calico,
            (plugin, ..) => plugin,
        };
        let mut idle = Vec::new();
        match &plugin {
            RunningPlugin::Cilium(namespace) => {
                let any = settings.get("kube-system").or(settings.values().next());
                let any = any.filter(|_| namespace.is_empty());
                let mut settings = cilium::Settings::read(settings.get(namespace).or(any));
                settings.minor_version = cilium_version;
                translation.add_cilium(&of_cilium, settings, &lookup);
                idle = of_calico;
            }
            RunningPlugin::DataplaneV2 => {
                let (namespaced, others): (Vec<_>, Vec<_>) = of_cilium
                    .into_iter()
                    .partition(|document| document.kind.name() == "CiliumNetworkPolicy");
                let mut settings = cilium::Settings::read(None);
                settings.is_dataplane_v2 = true;
                translation.add_cilium(&others, settings, &lookup);
                idle = [namespaced, of_calico].concat();
            }
            RunningPlugin::Calico => {
                let order = calico::translate(&of_calico, &lookup, &mut translation.output);
                translation.dialect = Dialect::Calico(order);
                idle = of_cilium;
            }
            RunningPlugin::Other => idle = [of_cilium, of_calico].concat(),
            RunningPlugin::Unknown => {
                for document in of_cilium
                    .into_iter()
                    .chain(of_calico)
                    .filter(|document| document.kind.has_rules())
                {
                    translation.output.report(document, "is not evaluated: the objects do not show whether Cilium or Calico runs; add the DaemonSet of one");
                    translation.output.unevaluated.push(UnsupportedPolicy::of(document));
                }
            }
        }
        for document in idle.into_iter().filter(|document| document.kind.has_rules()) {
            translation.output.report_ignored(
                &document.object(),
                "the network plugin of the cluster does not enforce this kind",
            );
        }
        mesh::translate(&of(Family::Istio), &lookup, &mut translation.output);
        Self { answers: lookup.into_answers(), ..translation }
    }

    /// Adds the policies and defaults of a managed platform.
    pub(crate) fn add_platform<'a>(
        &mut self,
        documents: impl Iterator<Item = &'a PolicyDocument>,
        signs: &[&Sign],
    ) {
        let mut node_classes = Vec::new();
        for document in documents.filter(|document| document.kind.family() == Family::Platform) {
            let Some(translate) = document.kind.platform_translation() else {
                node_classes.push(&document.document);
                continue;
            };
            let policies =
                translate(&document.object(), &Field::of(&document.document, "spec"), signs).map(
                    |(policy, diagnostics)| {
                        self.output.diagnostics.extend(diagnostics);
                        Vec::from_iter(self.adapt(&policy.into()).map(Arc::unwrap_or_clone))
                    },
                );
            self.output.add(document, |_| policies);
        }
        self.output
            .policies
            .extend(platform::defaults(signs, &node_classes).into_iter().map(Arc::new));
    }

    fn add_cilium(
        &mut self,
        documents: &[&PolicyDocument],
        settings: cilium::Settings,
        lookup: &dyn Lookup,
    ) {
        self.dns_rules = cilium::translate(documents, &settings, lookup, &mut self.output);
        self.dialect = Dialect::Cilium(settings);
    }

    /// Whether Cilium evaluates the policies.
    pub(crate) fn is_for_cilium(&self) -> bool {
        matches!(self.dialect, Dialect::Cilium(_))
    }

    pub(crate) fn lacks_deep_patterns(&self) -> bool {
        matches!(&self.dialect, Dialect::Cilium(settings) if settings.lacks_deep_patterns())
    }

    /// Why Cilium refuses one of its policies, if it runs and does.
    pub(crate) fn refusal_by_cilium(
        &self,
        document: &PolicyDocument,
        lookup: &dyn Lookup,
    ) -> Option<String> {
        let Dialect::Cilium(settings) = &self.dialect else { return None };
        cilium::refusal(document, settings, lookup)
    }

    /// Whether a policy of Cilium can have rules without denying everything else.
    pub(crate) fn has_optional_isolation(&self) -> bool {
        matches!(&self.dialect, Dialect::Cilium(settings) if settings.has_optional_isolation())
    }

    /// Whether selectors do not see the label with this key.
    pub(crate) fn ignores_label(&self, key: &str) -> bool {
        matches!(&self.dialect, Dialect::Cilium(settings) if !settings.is_in_identity(key))
    }

    /// Whether blocks of addresses match `pods`, or `nodes`.
    pub(crate) fn matches_by_address(&self, endpoints: &str) -> bool {
        match &self.dialect {
            Dialect::Cilium(settings) => settings.matches_by_address(endpoints),
            Dialect::Kubernetes | Dialect::Calico(_) => true,
        }
    }

    /// One of Kubernetes' policies, or of ours, as the network plugin and the mesh evaluate it.
    /// `None` if the plugin ignores its kind.
    pub(crate) fn adapt(&self, policy: &Arc<Policy>) -> Option<Arc<Policy>> {
        match (policy.tier.layer, &self.dialect) {
            (Layer::Mesh, _) if self.output.has_waypoint_policies => {
                let condition = Some(Arc::new(Condition::Waypoint(None).negated()));
                Some(Arc::new(Policy { condition, ..Policy::clone(policy) }))
            }
            (Layer::Mesh, _) | (Layer::Network, Dialect::Kubernetes) => Some(policy.clone()),
            (Layer::Network, Dialect::Cilium(settings)) => {
                cilium::adapt(policy, settings).map(Arc::new)
            }
            (Layer::Network, Dialect::Calico(order)) => Some(Arc::new(order.adapt(policy))),
        }
    }
}

/// The policies as if the staged ones were in force. Each replaces the one that it is staged for.
pub fn with_staged_in_force(mut policies: Vec<Arc<Policy>>) -> Vec<Arc<Policy>> {
    let staged = policies.iter().filter(|policy| policy.is_staged);
    let replaced: std::collections::BTreeSet<PolicyObject> =
        staged.map(|policy| calico::staged_for(&policy.object)).collect();
    if !replaced.is_empty() {
        policies.retain(|policy| policy.is_staged || !replaced.contains(&policy.object.whole()));
    }
    for policy in policies.iter_mut().filter(|policy| policy.is_staged) {
        Arc::make_mut(policy).is_staged = false;
    }
    policies
}
