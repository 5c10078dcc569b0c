//! Keeps the meaning of the violations and the connection tables that versions up to 0.4 stored.

use netenf_api::{Backend, PeerRef, TargetRef, Violation};
use netenf_learn::PeerType;
use netenf_learn::proposal::ObservedEdge;
use netenf_proposals::lifecycle::peer::{is_target, violation_subject};

/// The listed violations of workloads other than a policy's target.
///
/// In these versions, all workloads of a policy shared one ID for a peer and a port. That ID and its
/// acknowledgement stay with the workload that the stored violation names.
#[derive(Debug, Clone, Default)]
pub(crate) struct SharedIds(Vec<(String, PeerRef)>);

impl SharedIds {
    pub(crate) fn new<'a>(
        target: Option<&TargetRef>,
        violations: impl IntoIterator<Item = &'a Violation>,
    ) -> Self {
        let mut listed = Vec::new();
        for violation in violations {
            let subject = violation_subject(violation);
            if !target.is_some_and(|target| is_target(target, subject)) {
                listed.push((violation.id.clone(), subject.clone()));
            }
        }
        Self(listed)
    }

    /// The workload that keeps an ID. Most policies list none, so the ID is computed only if needed.
    pub(crate) fn owner(&self, shared_id: impl FnOnce() -> String) -> Option<&PeerRef> {
        if self.0.is_empty() {
            return None;
        }
        let shared_id = shared_id();
        self.0.iter().find(|(id, _)| *id == shared_id).map(|(_, workload)| workload)
    }
}

/// Whether a row can be one of `backend`. These versions did not store the backend of a table, so it
/// may have rows of both.
pub(crate) fn fits_backend(row: &ObservedEdge, backend: Backend) -> bool {
    backend != Backend::Kubernetes
        || PeerType::from(&row.source.peer.kind) != PeerType::ServiceAccount
}
