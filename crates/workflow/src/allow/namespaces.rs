//! Allows whole namespaces as the peer of a workload, with the pods that they get later.

use std::collections::BTreeSet;

use k8s_openapi::api::networking::v1::NetworkPolicyPeer;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use netenf_analysis::endpoint::EndpointPattern;
use netenf_api::{Backend, Direction, Mode, PeerRef, Provenance, RuleEvidence};
use netenf_learn::ClusterLookup as _;
use netenf_objects::Index;
use netenf_policy::{Labels, Protocol, Selector};
use netenf_proposals::backend::port;
use netenf_proposals::boundary::{all_pods_in, is_member, namespace_peer, whole_namespace};
use netenf_proposals::default_deny::is_default_deny;
use netenf_proposals::lifecycle::peer::has_pods;
use netenf_proposals::lifecycle::{
    AllowedPeer, Resource, ResourceKey, RuleWithEvidence, SingleRule, rules_with_evidence,
};
use netenf_proposals::{render, text};

use super::{AllowBy, Allowing, new_workload};
use crate::boundary::{self, add_evidence};
use crate::message::{Level, RequestError};
use crate::selection::typed_peer;
use crate::store_view::StoreView;
use crate::table::{Listing, Row, Table, workload_of};
use crate::timing::date_new_rules;
use crate::{own_policy, unlisted};

/// A rule whose peer is every pod of some namespaces.
#[derive(Debug, Clone, PartialEq)]
pub struct NamespaceRule {
    /// The workload that gets the rule, or a namespace without workloads.
    pub subject: EndpointPattern,
    /// Whether the namespaces are its clients or its servers.
    pub direction: Direction,
    /// The namespaces.
    pub peers: PeerNamespaces,
    /// The protocol, and the port of the server's pods.
    pub transport: (Protocol, u16),
}

/// The namespaces that a rule admits.
#[derive(Debug, Clone, PartialEq)]
pub enum PeerNamespaces {
    /// One, by its name.
    Named(String),
    /// All with these labels, including later ones.
    Labeled(Selector),
}

impl PeerNamespaces {
    fn contains(&self, peer: &PeerRef, index: &Index) -> bool {
        let Some(namespace) = peer.namespace.as_deref().filter(|_| has_pods(peer)) else {
            return false;
        };
        match self {
            Self::Named(name) => name == namespace,
            Self::Labeled(selector) => selector.matches(&index.namespace_labels(namespace)),
        }
    }

    /// The peer of a rule in `object`. A mesh takes its trust domain from the identity `like`.
    fn peer_for(&self, object: &Resource, like: Option<&str>) -> Result<AllowedPeer, RequestError> {
        match (self, object.backend()) {
            (Self::Named(name), _) => Ok(all_pods_in(name, object, like)),
            (Self::Labeled(selector), Backend::Kubernetes) => {
                Ok(AllowedPeer::Peer(NetworkPolicyPeer {
                    namespace_selector: Some(label_selector(selector)),
                    ..NetworkPolicyPeer::default()
                }))
            }
            (Self::Labeled(_), Backend::Istio) => Err(RequestError::new(
                "Istio's policies cannot select namespaces by their labels",
                "name each one with --from namespace/NAME",
            )),
        }
    }

    /// Says who else can use the rule.
    fn warning(&self, store: &impl StoreView, index: &Index) -> Option<String> {
        match self {
            Self::Named(name) if !store.may_read(name) || index.has_namespace(name) => None,
            Self::Named(name) => Some(format!(
                "the namespace {name} is not known; whoever creates it gets this rule"
            )),
            Self::Labeled(selector) => Some(format!(
                "whoever can label a namespace with {} can add its pods to this rule",
                text::selector_text(&label_selector(selector))
            )),
        }
    }
}

impl NamespaceRule {
    /// Whether `row` has its port, and a peer in its namespaces.
    fn has_peer_of(&self, row: &Row, index: &Index) -> bool {
        let (protocol, port) = self.transport;
        (row.protocol, row.port) == (render::protocol(protocol), Some(port))
            && self.peers.contains(row.subject_and_peer(self.direction).1, index)
    }

    fn row(&self, subject: &PeerRef) -> Row {
        let peer = match &self.peers {
            PeerNamespaces::Named(name) => namespace_peer(name),
            PeerNamespaces::Labeled(_) => PeerRef::default(),
        };
        let ends =
            render::learned_direction(self.direction).subject_and_peer(subject.clone(), peer);
        Row::new(ends.into(), render::protocol(self.transport.0), Some(self.transport.1))
    }
}

impl<S: StoreView> Allowing<'_, S> {
    /// Adds `rule` to each policy that decides about its subject, and clears what it answers in `table`.
    pub(super) fn add_namespace_rule(
        &mut self,
        rule: &NamespaceRule,
        table: &Table,
    ) -> Result<(), S::Error> {
        let (store, index) = (self.writer.store, self.writer.index);
        if !matches!(self.writer.by, AllowBy::Narrowest | AllowBy::Peer) {
            let message = "no address or name stands for a namespace";
            let hint = "allow it without --addresses, --any, --cidr and --name";
            return Err(RequestError::new(message, hint).into());
        }

        if let PeerNamespaces::Labeled(selector) = &rule.peers
            && selector.matches(&Labels::default())
        {
            let message = "the selector matches every namespace without labels, also later ones";
            let hint = "require a label too, as in env,env!=production";
            return Err(RequestError::new(message, hint).into());
        }

        let subject = match &rule.subject {
            EndpointPattern::Namespace(name) => namespace_peer(name),
            pattern => typed_peer(store, index, pattern, rule.direction, rule.transport)?,
        };
        let holders = self.find_holders(rule, &subject)?;
        if holders.is_empty() && matches!(rule.peers, PeerNamespaces::Labeled(_)) {
            let name = text::peer(&subject);
            self.add_note(format!(
                "nothing to change: none of your netenf policies applies to {name}"
            ));
        }

        for key in &holders {
            self.write_namespace_rule(rule, &subject, key)?;
        }
        if !holders.is_empty() {
            self.clear_answered(rule, &subject, table)?;
        }
        Ok(())
    }

    /// Removes the entries of `row` that `rules` have answered. Returns whether there were any.
    pub(super) fn remove_admitted(&self, rules: &[NamespaceRule], row: &mut Row) -> bool {
        let (store, index) = (self.writer.store, self.writer.index);
        let covering = rules.iter().filter(|rule| rule.has_peer_of(row, index));
        let directions: BTreeSet<_> = covering.map(|rule| rule.direction).collect();

        row.entries.retain(|entry| {
            let direction = self.changes.get(store, &entry.object).and_then(Resource::direction);
            let is_answered = direction.is_some_and(|direction| directions.contains(&direction));
            !is_answered || !store.may_change(&entry.object.namespace)
        });
        !directions.is_empty()
    }

    /// The proposals and policies that get the rule. A workload under a default-deny gets new ones.
    fn find_holders(
        &mut self,
        rule: &NamespaceRule,
        subject: &PeerRef,
    ) -> Result<BTreeSet<ResourceKey>, S::Error> {
        let (store, index) = (self.writer.store, self.writer.index);
        let namespace = subject.namespace.as_deref().filter(|_| has_pods(subject));
        let Some(namespace) = namespace.filter(|name| store.may_change(name)) else {
            return Ok(BTreeSet::new());
        };

        let mut row = rule.row(subject);
        unlisted::add_entries(store, &self.changes, index, &mut row);
        row.entries.retain(|entry| {
            let object = self.changes.get(store, &entry.object);
            object.and_then(Resource::direction) == Some(rule.direction)
        });
        new_workload::move_entries(store, index, &mut row, &mut self.changes, &mut self.plan)?;

        let own = own_policy::find(self.changes.objects(store), index, subject, rule.direction);
        let is_protected = own.is_some_and(|own| own.mode_in_force() == Some(Mode::Protect));
        let mut holders: BTreeSet<_> = own.map(Resource::key).into_iter().collect();

        // The exception keeps the rule for a protected workload that returns to the boundary.
        let boundary = boundary::key(namespace, rule.direction);
        if row.entries.iter().any(|entry| entry.object == boundary) && is_protected {
            holders.insert(self.find_or_create_exception(&boundary, subject, rule.direction)?);
        } else if store.find(&boundary).is_some() && !is_protected {
            holders.insert(boundary);
        }
        Ok(holders)
    }

    fn write_namespace_rule(
        &mut self,
        rule: &NamespaceRule,
        subject: &PeerRef,
        key: &ResourceKey,
    ) -> Result<(), S::Error> {
        let (store, index) = (self.writer.store, self.writer.index);
        let before = self.changes.get_mut(store, key)?.after.clone();
        let mut after = before.clone();

        let row = rule.row(subject);
        for single in self.single_rules(rule, subject, &before)? {
            single.add_to(&mut after, &[]);
            if let PeerNamespaces::Named(name) = &rule.peers
                && single.port_number() == row.port
            {
                let peer = namespace_peer(name);
                let evidence = RuleEvidence::new(peer, row.port, row.protocol, Provenance::Manual);
                add_evidence(&mut after, name, &single, &[evidence]);
            }
            self.add_note(describe(&single, subject, &before));
        }
        date_new_rules(store, &before, &mut after, None);

        if !after.has_same_spec(&before) {
            let peers = rule.peers.peer_for(&before, None)?.describe();
            self.changes.get_mut(store, key)?.add_connection(&peers);
        }
        let warning = rule.peers.warning(store, index).map(|text| Level::Note.message(text));
        self.plan.warnings.extend(warning.filter(|new| !self.plan.warnings.contains(new)));
        self.changes.get_mut(store, key)?.after = after;
        Ok(())
    }

    /// The rule for `object`, and those for the tunnels that today's pods of the namespaces use.
    fn single_rules(
        &self,
        rule: &NamespaceRule,
        subject: &PeerRef,
        object: &Resource,
    ) -> Result<Vec<SingleRule>, RequestError> {
        let index = self.writer.index;
        let (direction, Row { protocol, port: number, .. }) = (rule.direction, rule.row(subject));
        let own_identity = workload_of(subject).and_then(|own| index.mesh_identity(&own));
        let peer = rule.peers.peer_for(object, own_identity.as_deref().or(index.trust_domain()))?;
        let mut rules = vec![SingleRule {
            direction,
            peer: peer.clone(),
            port: Some(port(protocol, number, None)),
        }];

        let members = index
            .top_workloads()
            .map(own_policy::peer_of)
            .filter(|own| rule.peers.contains(own, index));
        for member in members {
            let call = RuleEvidence::new(member.clone(), number, protocol, Provenance::Manual);
            let Some(narrow) = self.admissions.rules_of_call(object, subject, call) else {
                continue;
            };
            for RuleWithEvidence { peer: named, port, .. } in rules_with_evidence(&narrow) {
                let is_member = named.namespace() == member.namespace.as_deref();
                let single = SingleRule {
                    direction,
                    peer: if is_member { peer.clone() } else { named },
                    port,
                };
                if !rules.contains(&single) {
                    rules.push(single);
                }
            }
        }
        Ok(rules)
    }

    /// Removes the violations, uncovered items and decisions of the calls that `rule` allows.
    fn clear_answered(
        &mut self,
        rule: &NamespaceRule,
        subject: &PeerRef,
        table: &Table,
    ) -> Result<(), S::Error> {
        let (store, index) = (self.writer.store, self.writer.index);
        let is_of_subject = |row: &&Row| {
            let own = row.subject_and_peer(rule.direction).0;
            let is_whole = [own, subject].into_iter().any(|end| whole_namespace(end).is_some());
            own.namespace == subject.namespace
                && (is_whole || text::peer(own) == text::peer(subject))
        };

        let rows = table.rows().values().filter(|row| rule.has_peer_of(row, index));
        for entry in rows.filter(is_of_subject).flat_map(|row| &row.entries) {
            let Some(object) = self.changes.get(store, &entry.object) else { continue };
            let has_rule = SingleRule {
                direction: rule.direction,
                peer: rule.peers.peer_for(object, entry.item.peer.identity.as_deref())?,
                port: Some(port(entry.item.protocol, entry.item.port, None)),
            };
            let is_answered = is_default_deny(object) || has_rule.is_in(object);
            if is_answered
                && entry.listing != Listing::Missing
                && object.direction() == Some(rule.direction)
            {
                let object = &mut self.changes.get_mut(store, &entry.object)?.after;
                object.remove_entry(&entry.item.id);
                entry.remove_annotation(object);
            }
        }
        Ok(())
    }
}

/// The selector as a person would write it: `matchLabels` for each label with one value.
fn label_selector(selector: &Selector) -> LabelSelector {
    let mut written = render::selector(selector);
    let mut labels = written.match_labels.take().unwrap_or_default();
    let mut expressions = written.match_expressions.take().unwrap_or_default();
    expressions.retain(|expression| match expression.values.as_deref() {
        Some([value]) if expression.operator == "In" && !labels.contains_key(&expression.key) => {
            labels.insert(expression.key.clone(), value.clone());
            false
        }
        _ => true,
    });

    LabelSelector {
        match_labels: Some(labels).filter(|labels| !labels.is_empty()),
        match_expressions: Some(expressions).filter(|expressions| !expressions.is_empty()),
    }
}

/// Says what `rule` allows in `object`, which is for `subject` or for its whole namespace.
fn describe(rule: &SingleRule, subject: &PeerRef, object: &Resource) -> String {
    let is_boundary = is_member(object) && object.target_ref().is_none();
    let own = if is_boundary {
        format!("every pod of {}", object.key().namespace)
    } else {
        text::peer(subject)
    };

    let (client, server) =
        render::learned_direction(rule.direction).subject_and_peer(own, rule.peer.describe());
    format!("{client} may call {server} on {}, including later pods", rule.describe_port())
}
