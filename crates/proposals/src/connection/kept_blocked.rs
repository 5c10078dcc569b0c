//! The connections that a person keeps blocked, at whichever end and in whichever list.

use std::collections::{BTreeMap, BTreeSet};

use netenf_api::metadata::KEPT_BLOCKED_ANNOTATION;
use netenf_api::{Mode, RuleEvidence, Violation};
use netenf_learn::Note;

use super::{ConnectionKey, End, is_hidden, namespace_in_name};
use crate::lifecycle::peer::{is_added_for_network, violation_peer};
use crate::lifecycle::{Resource, boundary};

/// The decisions by `ack` and `--deny-uncovered`. Every list asks it what to leave out.
#[derive(Debug, Clone, Default)]
pub struct KeptBlocked {
    decided: BTreeSet<ConnectionKey>,
    /// Those with a drop that may be an outage. No decision in another place hides it.
    failing: BTreeSet<ConnectionKey>,
    /// The names of those that are decided in an annotation, or for another run of their Job.
    by_name: BTreeSet<String>,
    /// For each run of a Job, the end that stands for all of its runs.
    runs: BTreeMap<End, End>,
    /// For each pod of a group, such as one for each user, the end that stands for all.
    groups: BTreeMap<End, End>,
    /// The names of the connections of groups that are decided for one of their pods.
    decided_for_member: BTreeSet<String>,
}

/// Whether one of `rules` allows the dropped connection, or may because the source hides its address.
pub fn is_meant_to_pass(rules: &[RuleEvidence], violation: &Violation) -> bool {
    let peer = violation_peer(violation);
    let is_for_it = |rule: &RuleEvidence| {
        (rule.port, rule.protocol) == (violation.dst_port, violation.protocol)
            && is_added_for_network(rule, peer)
    };
    violation.is_unexpected()
        || (violation.action == Mode::Protect && is_hidden(peer) && rules.iter().any(is_for_it))
}

impl KeptBlocked {
    /// The decisions in `objects`.
    pub fn of<'a>(objects: impl IntoIterator<Item = &'a Resource>) -> Self {
        let mut all = Self::default();
        for object in objects {
            all.add(object);
        }
        all
    }

    /// Adds the decisions in `object`.
    pub fn add(&mut self, object: &Resource) {
        let key = |violation| ConnectionKey::of_call(object, violation);
        let items = object.uncovered().iter().filter(|item| item.accepted);
        self.decided.extend(items.filter_map(|item| ConnectionKey::of_item(object, item)));
        self.decided.extend(object.acknowledged().iter().map(|entry| key(&entry.violation)));
        let failing = object
            .violations()
            .iter()
            .filter(|violation| is_meant_to_pass(object.evidence(), violation));
        self.failing.extend(failing.flat_map(|violation| {
            [key(violation), ConnectionKey::of_violation(object, violation)]
        }));
        self.by_name.extend(Self::annotated(object).into_keys());
    }

    /// The decisions of `object` about other workloads than its own: the reason for each connection.
    pub fn annotated(object: &Resource) -> BTreeMap<String, String> {
        let text = object.annotation(KEPT_BLOCKED_ANNOTATION);
        text.and_then(|text| serde_json::from_str(text).ok()).unwrap_or_default()
    }

    /// Stores such a decision, or without a `reason` removes it.
    pub fn annotate(object: &mut Resource, connection: &ConnectionKey, reason: Option<&str>) {
        let mut all = Self::annotated(object);
        match reason {
            Some(reason) => all.insert(connection.to_string(), reason.to_owned()),
            None => all.remove(&connection.to_string()),
        };
        Self::set_annotated(object, &all);
    }

    /// Removes those about the calls from the namespace `client` to the namespace `server` on a port.
    pub fn remove_between(object: &mut Resource, [client, server]: [&str; 2], port_name: &str) {
        let is_in = |end: &str, namespace: &str| namespace_in_name(end) == Some(namespace);
        let mut all = Self::annotated(object);
        all.retain(|name, _| match name.split(' ').collect::<Vec<_>>()[..] {
            [from, _, to, port] => !(is_in(from, client) && is_in(to, server) && port == port_name),
            _ => true,
        });
        Self::set_annotated(object, &all);
    }

    /// Adds all decisions of `source` to the annotation of `object`.
    pub fn copy(source: &Resource, object: &mut Resource) {
        let mut all = Self::reasons(source);
        all.extend(Self::annotated(object));
        Self::set_annotated(object, &all);
    }

    /// Replaces the decisions in the annotation of `object`.
    pub fn set_annotated(object: &mut Resource, reasons: &BTreeMap<String, String>) {
        let text = serde_json::to_string(reasons).ok().filter(|_| !reasons.is_empty());
        object.set_annotation(KEPT_BLOCKED_ANNOTATION, text);
    }

    /// All decisions of `source`: the reason for each connection.
    pub fn reasons(source: &Resource) -> BTreeMap<String, String> {
        let items = source.uncovered().iter().filter(|item| item.accepted).filter_map(|item| {
            let reason = Note::all(&item.notes).find_map(Note::reason_for_blocking);
            Some((ConnectionKey::of_item(source, item)?, reason.unwrap_or("unwanted")))
        });
        let violations = source
            .acknowledged()
            .iter()
            .map(|entry| (ConnectionKey::of_call(source, &entry.violation), &*entry.reason));

        let listed =
            items.chain(violations).map(|(key, reason)| (key.to_string(), reason.to_owned()));
        let mut all: BTreeMap<_, _> = listed.collect();
        all.extend(Self::annotated(source));
        all
    }

    /// Lets the decisions so far hold for all `runs` of a Job, each with the end that stands for it.
    pub fn join_runs(&mut self, runs: BTreeMap<End, End>) {
        let first: BTreeMap<_, _> =
            runs.iter().map(|(run, first)| (run.to_string(), first)).collect();
        let names = self.decided.iter().map(ToString::to_string).chain(self.by_name.clone());
        self.by_name.extend(names.filter_map(|name| {
            let (client, rest) = name.split_once(' ')?;
            Some(format!("{} {rest}", first.get(client)?))
        }));
        self.runs = runs;
    }

    /// The key that all runs of its client have in common.
    pub fn for_any_run(&self, key: &ConnectionKey) -> ConnectionKey {
        let client = self.runs.get(&key.client).unwrap_or(&key.client).clone();
        ConnectionKey { client, server: key.server.clone(), ..*key }
    }

    /// Lets a decision about one of the `groups` hold for its pods. One about a pod holds only for it.
    pub fn join_pods(&mut self, groups: BTreeMap<End, End>) {
        let by_name: BTreeMap<String, String> =
            groups.iter().map(|(pod, group)| (pod.to_string(), group.to_string())).collect();
        let names = self.decided.iter().map(ToString::to_string).chain(self.by_name.clone());
        let of_groups = names.filter_map(|name| {
            let words = name.split(' ').map(|word| by_name.get(word).map_or(word, String::as_str));
            let common = words.collect::<Vec<_>>().join(" ");
            (common != name).then_some(common)
        });
        self.decided_for_member = of_groups.collect();
        self.groups = groups;
    }

    /// The connection with groups in place of their pods. It is `None` if no end is in a group, or if
    /// a rule for the group would open what a person keeps blocked for one pod.
    pub fn for_group(&self, key: &ConnectionKey) -> Option<ConnectionKey> {
        let client = self.groups.get(&key.client);
        let server = self.groups.get(&key.server);
        client.or(server)?;

        let common = ConnectionKey {
            client: client.unwrap_or(&key.client).clone(),
            server: server.unwrap_or(&key.server).clone(),
            ..*key
        };
        let is_split = self.decided_for_member.contains(&common.to_string()) && !self.has(&common);
        (!is_split).then_some(common)
    }

    /// Whether the connection of a violation stays blocked.
    pub fn contains_violation(&self, policy: &Resource, violation: &Violation) -> bool {
        self.contains_denied_by(policy, &ConnectionKey::of_call(policy, violation))
    }

    /// Whether a call that `policy` denies stays blocked. A decision that names only two namespaces
    /// holds for what their boundary denies, and so never for a client that it admits.
    pub fn contains_denied_by(&self, policy: &Resource, call: &ConnectionKey) -> bool {
        let namespaces = call.for_namespaces().filter(|_| boundary::is_member(policy));
        self.contains(call) || namespaces.is_some_and(|common| self.contains(&common))
    }

    /// Whether the connection stays blocked. A decision about `world` holds for each outside client.
    pub fn contains(&self, key: &ConnectionKey) -> bool {
        let is_decided = self.has(key)
            || (matches!(key.client, End::Outside(_)) && self.has(&key.for_world()))
            || self.for_group(key).is_some_and(|common| self.has(&common));
        is_decided && !self.failing.contains(key)
    }

    fn has(&self, key: &ConnectionKey) -> bool {
        self.decided.contains(key)
            || (!self.by_name.is_empty()
                && self.by_name.contains(&self.for_any_run(key).to_string()))
    }

    /// The connections whose decisions a status has.
    pub fn listed(&self) -> impl Iterator<Item = &ConnectionKey> {
        self.decided.iter()
    }
}
