//! Releases into the protected namespace.

use netenf_analysis::endpoint::EndpointPattern;
use netenf_analysis::preflight::{Certainty, DeclaredConnection, Host as DeclaredHost};
use netenf_analysis::recorded_traffic::Overlay;
use netenf_policy::Protocol;
use netenf_workflow::{self as workflow, NamespacePlan, PromoteRequest, StoreView as _};

use super::Life;
use crate::store::View;
use crate::world::{Call, Host, NAMESPACE, manifest, workload};

#[derive(Debug, Clone, Copy)]
pub(crate) enum Release {
    /// A Job with this name, and with only the labels of its release, calls the database.
    Hook(&'static str),
    /// `web` calls the new `search`, which calls the database.
    Component,
    /// A Deployment gets another name and other labels. No manifest declares its calls.
    Rename(&'static str, &'static str),
}

impl Release {
    const fn workload(self) -> &'static str {
        match self {
            Self::Hook(name) | Self::Rename(_, name) => name,
            Self::Component => "search",
        }
    }

    fn declared(self) -> Vec<(&'static str, &'static str, u16)> {
        match self {
            Self::Hook(name) => vec![(name, "db", 5432)],
            Self::Component => vec![("web", "search", 9200), ("search", "db", 5432)],
            Self::Rename(..) => Vec::new(),
        }
    }
}

impl Life {
    pub(super) fn deploy(&mut self, release: Release) {
        self.follow_until(Self::is_protected);
        let working: Vec<_> =
            self.seen.iter().copied().filter(|call| !self.is_denied(*call)).collect();
        let declared = release
            .declared()
            .into_iter()
            .map(|(client, server, port)| Call::needed(Host::Pod(client), Host::Pod(server), port));
        let calls: Vec<_> = declared
            .chain(working.iter().filter_map(|call| self.renamed(*call, release)))
            .collect();
        self.person.known.extend(&calls);

        for connection in self.prepare(release).undecided {
            let answer = self.person.answer(&self.view_with(release), &connection);
            self.write(answer);
        }
        let NamespacePlan { plan, undecided, .. } = self.prepare(release);
        assert!(
            undecided.is_empty() && !plan.has_errors(),
            "advice ends: {undecided:?} {:?}",
            plan.checks
        );
        self.write(plan);
        for call in calls.iter().filter(|call| call.is_needed).chain(&working) {
            assert!(!self.is_denied(*call), "a release is asked about before it runs: {call:?}");
        }

        self.store.now += self.setup.loading_time;
        self.start_pod(release.workload());
        for call in calls {
            self.call(call);
        }
        self.wait(10);
    }

    /// The call that the renamed workload takes over.
    fn renamed(&self, call: Call, release: Release) -> Option<Call> {
        let Release::Rename(old, new) = release else { return None };
        let ends = [call.client, call.server];
        let runs = |host: &Host| matches!(host, Host::Pod(name) if self.world.is_running(name));
        let [client, server] =
            ends.map(|host| if host == Host::Pod(old) { Host::Pod(new) } else { host });
        (ends != [client, server] && ends.iter().all(runs)).then_some(Call {
            client,
            server,
            ..call
        })
    }

    fn prepare(&self, release: Release) -> NamespacePlan {
        let view = self.view_with(release);
        workflow::protect_namespace(&view, NAMESPACE, &PromoteRequest::default(), &view.traffic)
            .unwrap()
    }

    fn view_with(&self, release: Release) -> View {
        let declare = |(client, server, port)| DeclaredConnection {
            client: EndpointPattern::from_workload(&workload(client)),
            server: EndpointPattern::from_workload(&workload(server)),
            transport: (Protocol::Tcp, port),
            host: DeclaredHost::Address,
            place: "URL".to_owned(),
            certainty: Certainty::Certain,
            is_port_guessed: false,
        };
        let mut overlay = Overlay {
            workloads: [workload(release.workload())].into(),
            declared: release.declared().into_iter().map(declare).collect(),
            ..Overlay::default()
        };
        if let Release::Rename(old, new) = release {
            overlay.renamed.insert((workload(old), workload(new)));
        }
        let mut view = self.view();
        let stored = view.objects().to_vec();
        view.traffic.add_release(NAMESPACE, &stored, |index| {
            index.apply(manifest(release.workload()));
            overlay
        });
        view
    }
}
