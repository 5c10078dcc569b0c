//! Applies the chart of the running workloads, with the policies that are derived from it.

use netenf_derive::{DefaultDeny, Documents, Language, Options, Scope, backend};
use netenf_objects::object::Detail;
use netenf_workspace::step;

use super::Life;
use crate::person::stands_for;
use crate::world::{Call, DEPLOYMENTS, Host, NAMESPACE, Plugin};

impl Life {
    /// `apply` names each working call that it would cut, and no other. The person leaves it at that.
    pub(super) fn try_apply(&mut self, scope: Scope) {
        if self.setup.is_folder || self.setup.plugin == Plugin::Istio {
            return;
        }
        // `derive` writes no boundary beside policies in force, which the world's objects lack.
        if scope == Scope::Application && !self.store.native.is_empty() {
            return;
        }
        self.wait(10);

        let names = DEPLOYMENTS.into_iter().chain(["backup", "queue"]);
        let objects = names.flat_map(|name| self.world.manifests(name));
        let manifests = read(&objects.map(|object| format!("---\n{object}\n")).collect::<String>());
        let cluster = read(&self.world.state());
        let default_deny = match scope {
            Scope::Application => DefaultDeny::Ingress,
            Scope::Workload => DefaultDeny::Both,
        };
        let options = Options { scope, default_deny, ..Options::default() };
        let derivation = netenf_derive::derive(&manifests, &cluster.objects, &options).unwrap();
        let policies = derivation.policies(Language::NetworkPolicy);
        let written = backend::native_policies(&derivation, &policies, Language::NetworkPolicy);

        let session = self.command().session;
        let rows = step::undecided_if_applied(&session, &derivation, &written).unwrap();
        self.rows_of_apply += rows.len();

        let network = self.store.network.with(written, self.store.now);
        let is_denied = |call| network.denial(call, i64::MAX).is_some();
        for call in self.working_calls().into_iter().filter(|call| is_denied(*call)) {
            // The Jobs of two hooks have the same labels, and share a row.
            let mut alike = vec![call];
            if matches!(call.client, Host::Pod("seed-1" | "seed-2")) {
                let hooks = ["seed-1", "seed-2"];
                alike.extend(hooks.map(|name| Call { client: Host::Pod(name), ..call }));
            }
            let is_named = rows.iter().any(|row| alike.iter().any(|call| stands_for(row, *call)));
            // Manifests replace what the running workloads declare, such as an idle pool.
            let is_recorded = self.passed.contains(&call);
            assert!(
                is_named || !is_recorded || self.has_blocked(call),
                "asked before cut: apply cuts {call:?}"
            );
        }

        // A rule that only another policy has, such as that of a hook, does not count for `apply`.
        for row in rows.iter().filter(|_| self.store.native.is_empty()) {
            let mut calls = self.person.known.iter().copied();
            let is_true = calls.any(|call| stands_for(row, call) && is_denied(call));
            assert!(is_true, "no false alarm: apply does not cut {row}");
        }
    }
}

fn read(text: &str) -> Documents {
    let mut documents = Documents::default();
    documents.read("chart.yaml", text.as_bytes(), Detail::All, NAMESPACE).unwrap();
    documents
}
