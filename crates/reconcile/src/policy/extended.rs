//! The extended rules of a policy: whether they can be enforced, and the companion that holds them.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use netenf_api::Mode;
use netenf_proposals::advice;
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::native_policy::{ExtendedEnforcer, NativePolicy, dns_proxy};
use netenf_proposals::text::Subcommand;

use super::{DesiredObject, PolicyState, StoredObject, native_policy, policy_key, render_native};
use crate::Step;

/// What the cluster shows about the enforcement of a policy's extended rules.
#[derive(Debug, Clone, Copy, Default)]
pub struct ExtendedState<'a> {
    /// What enforces them.
    pub enforcer: ExtendedEnforcer<'a>,
    /// The object with the kind and the name of the policy's companion, whoever created it.
    pub companion: Option<&'a NativePolicy>,
    /// Why the enforcer would refuse the companion of the spec.
    pub companion_refusal: Option<&'a str>,
    /// Whether the enforcer is a Cilium that can send the policy's lookups through its DNS proxy.
    pub has_dns_proxy: bool,
}

impl PolicyState<'_> {
    /// Why the extended rules cannot be enforced, with the next step. Without them, the
    /// `NetworkPolicy` would deny too much.
    pub(super) fn obstacle(&self) -> Option<String> {
        let rules = Some(&self.policy.spec.extended_rules).filter(|rules| !rules.is_empty())?;
        let ExtendedState { enforcer, companion, companion_refusal, .. } = self.extended;
        let of_enforcer = match enforcer.support {
            None => Some(
                advice![
                    "no enforcer of extended rules was found; they need Cilium, or ",
                    Subcommand::Install.with(["--enforce"])
                ]
                .to_string(),
            ),
            Some(support)
                if support.companion_kind().is_some()
                    && self.find(companion) == StoredObject::Foreign =>
            {
                let (key, kind) = (policy_key(self.policy), companion?.kind);
                Some(format!(
                    "{} {}/{}{} does not belong to this policy; rename or delete it",
                    kind.as_str(),
                    key.namespace,
                    key.name,
                    kind.name_suffix()
                ))
            }
            Some(_) => companion_refusal.map(str::to_owned),
        };
        of_enforcer.or_else(|| enforcer.obstacle(rules))
    }

    /// The companion of a policy in monitor mode, which only shows the names of its outside servers.
    pub(super) fn dns_proxy(&self) -> Option<NativePolicy> {
        // A suspension must leave nothing of the policy in the path of its traffic.
        if !self.extended.has_dns_proxy || self.policy.suspension().is_some() {
            return None;
        }
        let object = Resource::from(self.policy.clone());
        if !dns_proxy::is_requested(&object) || !dns_proxy::is_needed(&object) {
            return None;
        }
        let mut protecting = self.policy.clone();
        protecting.spec.mode = Mode::Protect;
        let native = render_native(&protecting, self.dry_run).ok()??;
        native.owned_by(self.policy).into_dns_proxy(&object)
    }

    /// The write that the companion needs, if any. `companion` is the one for `desired`.
    pub(super) fn companion_step(
        &self,
        desired: &DesiredObject,
        companion: Option<NativePolicy>,
    ) -> Option<Step> {
        let isolates = self.extended.companion.is_some_and(|stored| stored.kind.isolates());
        let desired = match (desired, companion) {
            (DesiredObject::KeepStored { .. }, _)
                if isolates && self.stored() == StoredObject::Absent =>
            {
                DesiredObject::Absent
            }

            // A finalizer may keep the `NetworkPolicy`, which denies too much alone.
            (DesiredObject::Absent, _)
                if !isolates && matches!(self.stored(), StoredObject::Own(_)) =>
            {
                return None;
            }
            (DesiredObject::Absent, Some(proxy)) => DesiredObject::Object(Box::new(proxy)),
            (DesiredObject::Object(_), _) if self.stored() == StoredObject::Foreign => {
                DesiredObject::Absent
            }
            (DesiredObject::Object(_), Some(companion)) => {
                DesiredObject::Object(Box::new(self.with_second_owner(companion)))
            }
            (DesiredObject::Object(_) | DesiredObject::Eased { .. }, _) => DesiredObject::Absent,
            (kept, _) => kept.clone(),
        };
        native_policy::write_step(
            &desired,
            self.find(self.extended.companion),
            self.policy.mode_in_force(),
        )
    }

    /// Makes the `NetworkPolicy` an owner too, so that the garbage collector deletes the companion
    /// after it.
    fn with_second_owner(&self, mut companion: NativePolicy) -> NativePolicy {
        if let StoredObject::Own(native) = self.stored()
            && !companion.kind.isolates()
            && let Some(uid) = native.metadata.uid.clone()
        {
            companion.metadata.owner_references.get_or_insert_default().push(OwnerReference {
                api_version: native.kind.api_version().to_owned(),
                kind: native.kind.as_str().to_owned(),
                name: native.metadata.name.clone().unwrap_or_default(),
                uid,
                ..OwnerReference::default()
            });
        }
        companion
    }
}

#[cfg(test)]
mod tests;
