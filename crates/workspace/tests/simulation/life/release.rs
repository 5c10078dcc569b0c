//! Releases into a namespace that has been protected. A person may have demoted it since.

use std::collections::BTreeMap;

use netenf_analysis::preflight::CheckName;
use netenf_api::Mode;
use netenf_learn::Direction;
use netenf_loader::StateArgs;
use netenf_proposals::lifecycle::ResourceKey;
use netenf_workflow::{NamespacePlan, PromoteRequest};
use netenf_workspace::step::{self, Promotion};
use serde_json::json;
use tempfile::NamedTempFile;

use super::{Command, Life};
use crate::world::{
    Call, DEPLOYMENTS, Host, NAMESPACE, NEW_ACCOUNT, Plugin, RENAMES, SECOND_REPLICA,
};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Release {
    /// A Job with this name, and with only the labels of its release, calls the database.
    Hook(&'static str),
    /// `web` calls the new `search`, which calls the database.
    Component,
    /// A Deployment gets another name and other labels. No manifest declares its calls.
    Rename(&'static str, &'static str),
    /// A StatefulSet gets a second replica, which calls the first.
    Scale,
    /// `worker` gets another service account. No manifest declares its calls.
    Account,
    /// It has a custom resource whose kind netenf does not know.
    UnknownResource,
}

/// Which workloads the manifests have.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Extent {
    /// All of the chart.
    Whole,
    /// Only those that change.
    Partial,
}

impl Release {
    /// The pod that it starts.
    const fn pod(self) -> &'static str {
        match self {
            Self::Hook(name) | Self::Rename(_, name) => name,
            Self::Component => "search",
            Self::Scale => SECOND_REPLICA,
            Self::Account => NEW_ACCOUNT,
            Self::UnknownResource => "web",
        }
    }

    /// The workloads whose manifests change.
    fn workloads(self) -> Vec<&'static str> {
        match self {
            Self::Hook(name) | Self::Rename(_, name) => vec![name],
            Self::Component => vec!["web", "search"],
            Self::Scale => vec!["queue"],
            Self::Account => vec!["worker"],
            Self::UnknownResource => vec!["web"],
        }
    }

    fn new_calls(self) -> Vec<Call> {
        let call = |client, server, port| Call::needed(Host::Pod(client), Host::Pod(server), port);
        match self {
            Self::Hook(name) => vec![call(name, "db", 5432)],
            Self::Component => vec![call("web", "search", 9200), call("search", "db", 5432)],
            Self::Rename(..) | Self::Account | Self::UnknownResource => Vec::new(),
            Self::Scale => vec![call(SECOND_REPLICA, "queue", 7800)],
        }
    }
}

impl Life {
    pub(super) fn deploy(&mut self, release: Release, extent: Extent) {
        // Only a mesh tells the two accounts apart, and only while the chart has that workload.
        let has_worker = self.setup.plugin == Plugin::Istio && !self.world.is_running("runner");
        if release == Release::Account && !has_worker {
            return;
        }

        self.follow_until(|life| life.has_protected);
        let working = self.working_calls();
        let mut calls = release.new_calls();
        calls.extend(working.iter().filter_map(|call| self.renamed(*call, release)));
        self.person.known.extend(&calls);
        // A dropped call that the person allows now has a successor too.
        let undecided = self.seen.iter().filter(|call| call.is_needed && !self.has_blocked(**call));
        let mut unmade: Vec<_> =
            undecided.filter_map(|call| self.renamed(*call, release)).collect();
        unmade.retain(|call| self.person.known.insert(*call));
        let inherited = self.learned.iter().filter_map(|call| self.renamed(*call, release));
        self.learned.extend(inherited.collect::<Vec<_>>());

        let modes = self.modes();
        let scopes = self.closes_later_pods();
        // Only a call that crosses a boundary in a new way needs a command.
        if calls.iter().any(|call| self.needs_own_rule(*call)) || self.chosen.is_none() {
            self.prepare(release, &self.manifests(release, extent));
        }
        // Without a question, nothing shows such a call to netenf.
        unmade.retain(|call| !self.person.has_answered(*call));
        self.person.known.retain(|call| !unmade.contains(call));

        assert_eq!(self.closes_later_pods(), scopes, "only a person changes a scope");
        let mut after = self.modes();
        after.retain(|key, _| modes.contains_key(key));
        assert_eq!(after, modes, "only a person changes a mode");
        for call in calls.iter().filter(|call| call.is_needed).chain(&working) {
            assert!(!self.is_denied(*call), "a release is asked about before it runs: {call:?}");
        }

        self.store.now += self.setup.loading_time;
        self.start_pod(release.pod());
        for call in calls {
            self.call(call);
        }
        self.wait(10);
    }

    /// Runs the release check, answers its questions, and runs it again.
    fn prepare(&mut self, release: Release, manifests: &StateArgs) {
        let (_, first) = self.check(manifests, Vec::new());
        for connection in &first.undecided {
            self.answer(connection, manifests);
        }
        // The successor of a call is asked about once that call is allowed.
        if matches!(release, Release::Rename(..) | Release::Account) {
            let successors = self.check(manifests, Vec::new()).1.undecided;
            for connection in &successors {
                self.answer(connection, manifests);
            }
        }

        let is_unknown = release == Release::UnknownResource;
        let is_named =
            first.release.not_judged.iter().any(|change| change.object.ends_with("/sink"));
        assert_eq!(is_named, is_unknown, "judged or named");
        let is_stopped = !first.release.unaccepted_kinds.is_empty();
        assert_eq!(is_stopped, is_unknown && !self.person.has_accepted_kind, "asked once");
        self.person.has_accepted_kind |= is_stopped;

        let accepted = if is_stopped { vec![CheckName::NewKinds] } else { Vec::new() };
        let (command, outcome) = self.check(manifests, accepted);
        assert!(!outcome.is_refused(), "advice ends: {outcome:?}");
        self.write(command, outcome.plan);
    }

    fn check(&self, manifests: &StateArgs, accept: Vec<CheckName>) -> (Command, NamespacePlan) {
        let command = self.command();
        let mut request = PromoteRequest::default();
        request.requirements.accept = accept;
        let promotion = Promotion::new(NAMESPACE, manifests, request);
        let outcome = step::only(step::protect(&command.session, &promotion).unwrap()).unwrap();
        assert!(outcome.is_release, "only a person changes a mode: the release protects");
        (command, outcome)
    }

    /// Renders the release, and reads it as `-f` does.
    fn manifests(&self, release: Release, extent: Extent) -> StateArgs {
        let mut next = self.world.clone();
        next.start_pod(release.pod(), self.store.now);
        let mut names = release.workloads();
        if extent == Extent::Whole {
            let renamed =
                |name| RENAMES.into_iter().find(|(old, new)| *old == name && next.is_running(new));
            names.extend(DEPLOYMENTS.map(|name| renamed(name).map_or(name, |(_, new)| new)));
            names.extend(["backup", "queue"]);
            if next.is_running("search") {
                names.push("search");
            }
        }
        names.sort_unstable();
        names.dedup();

        let mut objects: Vec<_> = names.into_iter().flat_map(|name| next.manifests(name)).collect();
        if release == Release::UnknownResource {
            let metadata = json!({"name": "sink"});
            objects.push(
                json!({"apiVersion": "example.test/v1", "kind": "Connector", "metadata": metadata}),
            );
        }
        let file = NamedTempFile::new().unwrap();
        std::fs::write(
            &file,
            objects.iter().map(|object| format!("---\n{object}\n")).collect::<String>(),
        )
        .unwrap();
        let mut state = StateArgs::default();
        state.read_manifests(&[file.path().to_owned()], NAMESPACE, |_| ()).unwrap();
        state
    }

    /// The call that the renamed workload takes over.
    fn renamed(&self, call: Call, release: Release) -> Option<Call> {
        let (old, new) = match release {
            Release::Rename(old, new) => (old, new),
            Release::Account => ("worker", NEW_ACCOUNT),
            _ => return None,
        };
        let ends = [call.client, call.server];
        let runs = |host: &Host| matches!(host, Host::Pod(name) if self.world.is_running(name));
        if self.world.is_running(new) || !ends.contains(&Host::Pod(old)) || !ends.iter().all(runs) {
            return None;
        }
        let [client, server] =
            ends.map(|host| if host == Host::Pod(old) { Host::Pod(new) } else { host });
        Some(Call { client, server, ..call })
    }

    fn closes_later_pods(&self) -> [bool; 2] {
        Direction::BOTH.map(|direction| self.store.network.isolates("debug", direction))
    }

    fn modes(&self) -> BTreeMap<ResourceKey, Option<Mode>> {
        self.policies().map(|policy| (policy.key(), policy.mode_in_force())).collect()
    }
}
