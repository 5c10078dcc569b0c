//! What protecting a namespace does to the pods that were not monitored.

use std::collections::BTreeSet;

use netenf_analysis::recorded_traffic::{RecordedTraffic, subject};
use netenf_api::{Backend, Mode};
use netenf_learn::wording::list_some;
use netenf_proposals::advice;
use netenf_proposals::lifecycle::{self, Resource, Stored};
use netenf_proposals::protection::Scopes;
use netenf_proposals::text::{self, Subcommand, pluralize};

use super::{MissingPolicies, summary};
use crate::message::{Level, RequestError, UserMessage};
use crate::new_policy::{self, Infrastructure};
use crate::own_policy::pods_of;
use crate::promote::PromoteRequest;
use crate::store_view::StoreView;
use crate::table::workload_of;
use crate::{boundary, default_deny, migrate};

/// The policies that a promotion adds.
#[derive(Default)]
pub(super) struct Closing {
    /// Those of Jobs and of a release's new workloads. Monitor mode would show nothing about them.
    pub(super) policies: Vec<Resource>,
    /// The default-deny, if it changes.
    pub(super) default_deny: Vec<Resource>,
    /// What stays open, and what only the default-deny closes.
    pub(super) effects: Vec<UserMessage>,
}

impl Closing {
    /// Fails if an open workload has to be monitored first. Removes the proposals of the closed ones
    /// from `stored`.
    pub(super) fn new(
        store: &impl StoreView,
        namespace: &str,
        request: &PromoteRequest,
        traffic: &RecordedTraffic,
        scopes: Scopes,
        stored: &mut Vec<&Stored>,
    ) -> Result<Self, RequestError> {
        let MissingPolicies { policies: mut missing, mut without_policy, mut effects, backend } =
            MissingPolicies::find(store, traffic, namespace, scopes)?;
        let name = |object: &Resource| text::peer(&subject(object));
        let protection = store.protection(namespace);
        let is_closed = |object: &Resource| protection.denies_pods_of(object);
        let proposals = stored.extract_if(.., |stored| {
            stored.object.as_proposal().is_some() && is_closed(&stored.object)
        });
        without_policy.extend(proposals.map(|stored| name(&stored.object)));
        without_policy
            .extend(missing.extract_if(.., |policy| is_closed(policy)).map(|policy| name(&policy)));

        let has_workloads = stored.iter().any(|stored| !boundary::is_member(&stored.object));
        let is_idle = |policy: &mut Resource| {
            workload_of(&subject(policy)).is_some_and(|workload| {
                let is_future = traffic
                    .release
                    .as_ref()
                    .is_some_and(|release| release.workloads.get(&workload) == Some(&None));
                has_workloads && (is_future || &*workload.kind == "Job")
            })
        };
        let mut policies: Vec<_> = missing
            .extract_if(.., is_idle)
            .map(|policy| new_policy::in_mode(policy, Mode::Protect))
            .collect();
        require_monitored(store, namespace, stored, &missing, request)?;
        for policy in &mut policies {
            lifecycle::set_time_limit(policy, request.revert_after);
        }
        effects.extend(summary::shared_labels(store, &traffic.index, &policies));

        // On Istio, only a person who names the scope gets a default-deny.
        let closes = !request.skips_default_deny
            && (backend == Backend::Kubernetes || scopes.are_chosen)
            && has_workloads;
        if !without_policy.is_empty() {
            let effect = if closes {
                "so the default-deny allows them only DNS"
            } else {
                "so they are open without a default-deny"
            };
            let text = format!(
                "these have no policies of their own, {effect}: {}",
                list_some(without_policy, 10)
            );
            effects.push(Level::Info.message(text));
        }
        let ignored = |direction| {
            let own = store
                .objects_in(namespace)
                .filter(|object| object.is_ignored() && object.direction() == Some(direction));
            own.filter(|object| !is_closed(object))
                .map(|object| (object.key().name, pods_of(object)))
                .collect()
        };
        let default_deny = if closes {
            migrate::refuse_added_rules(store, namespace)?;
            default_deny::changed(
                store,
                namespace,
                (backend, scopes),
                &Infrastructure::new(store, &traffic.index),
                request.revert_after,
                ignored,
            )
        } else {
            Vec::new()
        };
        Ok(Self { policies, default_deny, effects })
    }
}

/// Fails unless every workload and direction has a policy.
fn require_monitored(
    store: &impl StoreView,
    namespace: &str,
    stored: &[&Stored],
    missing: &[Resource],
    request: &PromoteRequest,
) -> Result<(), RequestError> {
    let objects = stored.iter().map(|stored| &stored.object);
    let unmonitored = objects.filter(|object| object.as_proposal().is_some()).chain(missing);
    let names: BTreeSet<String> = unmonitored.map(|object| object.key().name).collect();
    if names.is_empty() {
        return Ok(());
    }
    let command = Subcommand::Promote.with([format!("namespace/{namespace}")]);
    let command = request.with_objects(request.with_scope(command));
    let wait = if store.is_cluster() { ", and let the agent watch them" } else { "" };
    Err(RequestError::new(
        format!(
            "namespace {namespace} has {} without a monitoring policy: {}",
            pluralize(names.len(), "direction"),
            list_some(names, 3)
        ),
        advice!["run ", command, format!(" first{wait}")],
    ))
}
