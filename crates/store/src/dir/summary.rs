//! Lists a folder without the rules of its proposals, which need most of the memory.

use std::collections::BTreeSet;
use std::sync::Arc;

use netenf_proposals::lifecycle::Resource;

use super::parse::{Content, Document};
use super::source::Extent;
use super::{DirStore, collect};
use crate::error::StoreError;
use crate::store::{Listing, Scope};

impl DirStore {
    /// Lists all objects for a caller that neither evaluates nor writes proposals. These lack their
    /// rules and the evidence without a mesh identity, unless a policy has their name, or has their
    /// workload as a peer.
    pub fn list_summaries(&self) -> Result<Listing, StoreError> {
        let (mut peers, mut namesakes) = (BTreeSet::new(), BTreeSet::new());
        self.cache.keep(&[]);
        let collection =
            collect::collect_visiting(self, Extent::Summaries, &mut |object| {
                if object.as_policy().is_some() {
                    peers.extend(object.evidence().iter().filter_map(|rule| {
                        rule.peer.namespace.clone().zip(rule.peer.name.clone())
                    }));
                    namesakes.insert(object.key().counterpart());
                }
            });
        self.cache.keep(&[]);
        let mut collection = collection?;
        let is_needed = |object: &Resource| {
            let key = object.key();
            namesakes.contains(&key)
                || object
                    .target_ref()
                    .is_some_and(|target| peers.contains(&(key.namespace, target.name.clone())))
        };
        for source in &mut collection.sources {
            if let [
                Document {
                    content: Content::Ours { object: object @ Resource::Proposal(_), .. },
                    ..
                },
            ] = &**source.documents
                && is_needed(object)
            {
                source.documents = Arc::new(super::parse::parse(&source.reload()?.0));
            }
        }
        Ok(collection.into_listing(Scope::All))
    }
}

/// Removes the rules of a proposal that has a file of its own, and names its direction.
pub(super) fn summarize(documents: &mut [Document]) {
    let [Document { content: Content::Ours { object: Resource::Proposal(proposal), .. }, .. }] =
        documents
    else {
        return;
    };
    let proposal = Arc::make_mut(proposal);
    if let Some(spec) = proposal.spec.direction.and(proposal.spec.kubernetes.as_mut()) {
        (spec.ingress, spec.egress) = (None, None);
    }
    if let Some(status) = &mut proposal.status {
        status.rules.retain(|rule| rule.peer.identity.is_some());
        status.rules.shrink_to_fit();
    }
}
