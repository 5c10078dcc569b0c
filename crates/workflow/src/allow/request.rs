//! Asks the owner of an end that the user may not change.
//!
//! A request is a rule for the two workloads at the user's own end. If that end is open or behind a
//! boundary, the rule goes into the proposal of the workload, where it changes no verdict.

use netenf_api::{
    Backend, Direction, PeerRef, Provenance, RuleEvidence, WorkloadNetworkPolicyProposal,
    WorkloadNetworkPolicyProposalStatus,
};
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_proposals::backend::port;
use netenf_proposals::lifecycle::peer::{has_pods, is_for_peer};
use netenf_proposals::lifecycle::{AllowedPeer, Resource, ResourceKey, SingleRule};
use netenf_proposals::{advice, render};

use super::{Allowing, allow_between, new_workload};
use crate::message::Level;
use crate::new_policy::{self, DIRECTIONS, Infrastructure};
use crate::own_policy;
use crate::store_view::StoreView;
use crate::table::{Row, workload_of};

impl<S: StoreView> Allowing<'_, S> {
    /// Sends a request to each end of `row` that denies it and that the user may not change. Returns
    /// whether there was one.
    pub(super) fn ask_other_end(&mut self, row: &Row) -> Result<bool, S::Error> {
        let store = self.writer.store;
        let mut has_asked = false;
        for direction in DIRECTIONS {
            let (own, peer) = row.subject_and_peer(direction);
            let Some(owner) = peer.namespace.as_deref().filter(|_| has_pods(peer)) else {
                continue;
            };
            if store.may_change(owner) {
                continue;
            }

            let is_denied = row.entries.iter().any(|entry| entry.object.namespace == owner);
            let is_known = store.is_cluster() && !store.writes_manifests() && store.may_read(owner);
            if is_known && !is_denied {
                continue;
            }

            let may_request =
                is_known && own.namespace.as_ref().is_some_and(|name| store.may_change(name));
            if may_request && self.request_calls(row, direction)? {
                has_asked = true;
            } else {
                self.advise_command(row, owner);
            }
        }
        Ok(has_asked)
    }

    /// Writes the request for each call of `row`. Returns false if no rule can name one of them.
    fn request_calls(&mut self, row: &Row, direction: Direction) -> Result<bool, S::Error> {
        let mut calls: Vec<_> = row.calls.iter().cloned().collect();
        if calls.is_empty() {
            calls.push([row.client.clone(), row.server.clone()]);
        }

        let mut has_all = true;
        for ends in calls {
            has_all &= self.request(&Row::new(ends, row.protocol, row.port), direction)?;
        }
        Ok(has_all)
    }

    fn request(&mut self, call: &Row, direction: Direction) -> Result<bool, S::Error> {
        let (store, index) = (self.writer.store, self.writer.index);
        let (own, peer) = call.subject_and_peer(direction);
        let (Some(workload), Some(other)) = (workload_of(own), workload_of(peer)) else {
            return Ok(false);
        };
        let backend = store.objects_in(&other.namespace).next().map(Resource::backend);
        let pods = own_policy::selector(index, &other).map(|pods| render::selector(&pods));
        // A mesh has no rules for egress.
        let (Some(pods), Some(Backend::Kubernetes)) = (pods, backend) else { return Ok(false) };

        let key = self.find_or_create_holder(&workload, own, direction)?;
        let changed = self.changes.get_mut(store, &key)?;
        let before = changed.after.clone();
        let rule = SingleRule {
            direction,
            peer: AllowedPeer::pods(&other.namespace, pods.clone()),
            port: Some(port(call.protocol, call.port, None)),
        };
        rule.add_to(&mut changed.after, &[]);

        let evidence =
            RuleEvidence::new(peer.clone(), call.port, call.protocol, Provenance::Manual);
        mark_as_request(&mut changed.after, RuleEvidence { selector: Some(pods), ..evidence });
        if changed.after != before {
            changed.add_connection(&call.key().id());
        }

        self.add_note(format!("asked {} to allow {}", other.namespace, call.key()));
        Ok(true)
    }

    /// The policy or proposal for the present labels of a workload.
    fn find_or_create_holder(
        &mut self,
        workload: &Workload,
        subject: &PeerRef,
        direction: Direction,
    ) -> Result<ResourceKey, S::Error> {
        let (store, index) = (self.writer.store, self.writer.index);
        let labels = index.labels(workload);
        let selecting = self.changes.objects(store).filter(|object| {
            labels.as_ref().is_none_or(|labels| own_policy::pods_of(object).matches(labels))
        });
        if let Some(own) = own_policy::find(selecting, index, subject, direction) {
            return Ok(own.key());
        }

        let mut policy =
            new_workload::blank_policy(store, index, subject, Backend::Kubernetes, direction)?;
        // The objects for the former labels of the workload stay.
        if store.find(&policy.key()).or(store.find(&policy.key().counterpart())).is_some() {
            new_policy::name_by_labels(workload, &mut policy);
        }
        Infrastructure::new(store, index).add_to(&mut policy);

        let proposal = to_proposal(&policy);
        let key = proposal.key();
        self.changes.set(store, proposal);
        Ok(key)
    }

    /// Prints the command for the owner, since no request can reach them.
    fn advise_command(&mut self, row: &Row, owner: &str) {
        let (client, server) = row.names();
        let port = row.key().port_name();
        let command = allow_between(&client, &server, &port).in_namespace(owner);
        let text = format!("you may not change the policies of {owner}, which may deny it too");
        let warning =
            Level::Note.message(text).with_hint(advice!["ask its owner to run ", command]);
        self.plan.warnings.push(warning);
    }
}

/// Makes the evidence of a rule that of a person. A learned rule would be no request.
fn mark_as_request(object: &mut Resource, new: RuleEvidence) {
    let is_same = |known: &&mut RuleEvidence| {
        (known.protocol, known.port) == (new.protocol, new.port) && is_for_peer(known, &new.peer)
    };
    match object.evidence_mut().iter_mut().find(is_same) {
        Some(known) => {
            known.provenance = Provenance::Manual;
            known.refused = false;
            known.selector = new.selector;
        }
        None => object.evidence_mut().push(new),
    }
}

fn to_proposal(policy: &Resource) -> Resource {
    let Some(own) = policy.as_policy() else { return policy.clone() };
    let status = WorkloadNetworkPolicyProposalStatus {
        rules: policy.evidence().to_vec(),
        ..Default::default()
    };
    let spec = own.spec.to_proposal_spec();
    WorkloadNetworkPolicyProposal { metadata: own.metadata.clone(), spec, status: Some(status) }
        .into()
}
