//! Chooses the scope of each direction, and moves a namespace from one scope to the other.

use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_api::metadata::{SCOPE_ANNOTATION, SUSPENDED_ANNOTATION};
use netenf_api::{Backend, Direction, Mode};
use netenf_learn::wording::list_some;
use netenf_proposals::advice;
use netenf_proposals::lifecycle::{self, Resource, Stored, Verb};
use netenf_proposals::protection::{Scope, Scopes};
use netenf_proposals::text::{Command, Subcommand};

use super::missing_policy::workloads;
use crate::boundary::{self, Draft};
use crate::default_deny::{self, is_default_deny};
use crate::message::RequestError;
use crate::new_policy::{self, Infrastructure};
use crate::plan::Plan;
use crate::promote::PromoteRequest;
use crate::store_view::StoreView;

/// The scopes to which a command leads.
pub(super) struct Choice<'a, S> {
    store: &'a S,
    namespace: &'a str,
    pub(super) scopes: Scopes,
    backend: Backend,
}

impl<'a, S: StoreView> Choice<'a, S> {
    /// Takes from the namespace what the request does not name. Fails if the enforcer cannot give it.
    pub(super) fn new(
        store: &'a S,
        namespace: &'a str,
        request: &PromoteRequest,
        traffic: &RecordedTraffic,
    ) -> Result<Self, RequestError> {
        let first =
            store.objects_in(namespace).next().or_else(|| Some(&store.objects().first()?.object));
        let backend =
            first.map(Resource::backend).or(store.backend()).unwrap_or(Backend::Kubernetes);
        let scopes = store.protection(namespace).choose(request.scope, request.direction);

        let mut choice = Self { store, namespace, scopes, backend };
        if backend == Backend::Istio && scopes.are_chosen {
            choice.scopes.egress = Scope::Open;
            choice.refuse_on_istio(request, traffic)?;
        }
        Ok(choice)
    }

    /// Whether the command takes a direction from the scope `workload` back to its boundary.
    pub(super) fn goes_back(&self) -> bool {
        self.scopes.directions(Scope::Namespace).any(|direction| self.goes_back_in(direction))
    }

    /// Fails if a release names other scopes than the namespace has.
    pub(super) fn require_unchanged(&self) -> Result<(), RequestError> {
        let goals = self.store.protection(self.namespace).goals();
        let mut directions = new_policy::directions(self.backend).iter();
        if directions.all(|side| goals.of(*side) == self.scopes.of(*side)) {
            return Ok(());
        }
        Err(RequestError::new(
            format!("a release changes no scope, and {} has the scope {goals}", self.namespace),
            "change the scope without -f, or leave out --scope and --direction",
        ))
    }

    /// Fails unless each boundary is stored, so that its effect has been watched, and can end.
    pub(super) fn require_boundaries(&self, request: &PromoteRequest) -> Result<(), RequestError> {
        let mut directions = self.scopes.directions(Scope::Namespace);
        let protection = self.store.protection(self.namespace);
        let mut tightened = self.scopes.directions(Scope::Workload);
        if request.skips_default_deny && tightened.any(|side| protection.boundary(side).is_some()) {
            return Err(RequestError::new(
                format!("without a default-deny, the boundary of {} would stay", self.namespace),
                "leave out --no-default-deny",
            ));
        }

        let goals = protection.goals();
        if directions.all(|direction| goals.of(direction) == Scope::Namespace) {
            return Ok(());
        }
        Err(RequestError::new(
            format!("namespace {} has no boundary in monitor mode", self.namespace),
            advice!["run ", request.with_objects(request.with_scope(self.promotion())), " first"],
        ))
    }

    /// Stores the choice: creates the missing boundaries, and marks the default-denies.
    pub(super) fn write(
        &self,
        traffic: &RecordedTraffic,
        plan: &mut Plan,
    ) -> Result<(), RequestError> {
        if !self.scopes.are_chosen {
            return Ok(());
        }
        for direction in self.scopes.directions(Scope::Namespace) {
            if self.goes_back_in(direction) {
                self.go_back(traffic, direction, plan)?;
            } else {
                self.monitor_boundary(traffic, direction, plan)?;
            }
        }
        for direction in self.scopes.directions(Scope::Workload) {
            self.mark_default_deny(traffic, direction, plan);
        }
        Ok(())
    }

    fn goes_back_in(&self, direction: Direction) -> bool {
        self.default_deny(direction)
            .is_some_and(|stored| stored.object.mode() == Some(Mode::Protect))
            && self.store.protection(self.namespace).goals().of(direction) == Scope::Workload
    }

    fn monitor_boundary(
        &self,
        traffic: &RecordedTraffic,
        direction: Direction,
        plan: &mut Plan,
    ) -> Result<(), RequestError> {
        let Self { store, namespace, backend, .. } = *self;
        let stored = store.find(&boundary::key(namespace, direction));
        // While the goal was the scope `workload`, only the policies of the workloads got the answers.
        let is_outdated = stored
            .is_some_and(|stored| !store.protection(namespace).goals().includes(&stored.object));
        if stored.is_none() || is_outdated {
            workloads(store, &traffic.index, namespace)?;
            let mut draft = Draft::new(store, traffic, namespace, backend, direction);
            if is_outdated {
                draft.add_rules(store, |object| object.as_policy().is_some());
            } else {
                draft.add_learned(store, traffic);
            }

            for policy in draft.into_policies() {
                let verb = match store.find(&policy.key()) {
                    Some(stored) if stored.object == policy => continue,
                    Some(_) => "updated",
                    None => "created",
                };
                plan.add_result(policy.key(), format!("{verb} for the boundary (monitor)"));
                plan.write(store, policy, Verb::Promote, "to monitor");
            }
        }

        let marked = self.default_deny(direction);
        if let Some(stored) = marked.filter(|own| own.object.annotation(SCOPE_ANNOTATION).is_some())
        {
            self.end(stored, plan);
        }
        Ok(())
    }

    /// The boundary allows all that the policies of the workloads do, so it needs no preflight.
    fn go_back(
        &self,
        traffic: &RecordedTraffic,
        direction: Direction,
        plan: &mut Plan,
    ) -> Result<(), RequestError> {
        let Self { store, namespace, backend, .. } = *self;
        let protection = store.protection(namespace);
        let boundary = protection.boundary(direction);
        let is_in_force = boundary.is_some_and(|own| own.policy.mode_in_force() == Mode::Protect);
        if !is_in_force && !protection.is_boundary_replaced(direction) {
            let demotion = Subcommand::Demote.with([format!("namespace/{namespace}")]);
            return Err(RequestError::new(
                format!(
                    "some pods of {namespace} are open, and a boundary would close them unchecked"
                ),
                advice![
                    "protect or resume them first, or run ",
                    demotion,
                    " and repeat the command"
                ],
            ));
        }

        let mut draft = Draft::new(store, traffic, namespace, backend, direction);
        draft.add_rules(store, |object| object.mode() == Some(Mode::Protect));
        draft.protect();
        for policy in draft.into_policies() {
            if store.find(&policy.key()).is_none_or(|stored| stored.object != policy) {
                plan.warnings.extend(boundary::warn_of_opened(store, &policy));
                plan.add_result(policy.key(), "written for the boundary (protect)");
                plan.write(store, policy, Verb::Promote, "back to the boundary");
            }
        }

        let narrower = store.objects_in(namespace).filter(|object| {
            object.mode() == Some(Mode::Protect)
                && object.direction() == Some(direction)
                && !boundary::is_member(object)
        });
        let mut narrower: Vec<_> =
            narrower.filter_map(|object| store.find(&object.key())).collect();
        narrower.sort_by_key(|stored| !is_default_deny(&stored.object));
        for stored in narrower {
            self.end(stored, plan);
        }
        Ok(())
    }

    /// Returns a policy of the scope `workload` to monitor mode.
    fn end(&self, stored: &Stored, plan: &mut Plan) {
        let mut policy = new_policy::in_mode(stored.object.clone(), Mode::Monitor);
        lifecycle::set_time_limit(&mut policy, None);
        for name in [SCOPE_ANNOTATION, SUSPENDED_ANNOTATION] {
            policy.set_annotation(name, None);
        }

        plan.add_result(policy.key(), "demoted (monitor)");
        plan.replace(self.store, stored, policy, Verb::Demote, "back to the boundary");
    }

    fn mark_default_deny(&self, traffic: &RecordedTraffic, direction: Direction, plan: &mut Plan) {
        let stored = self.default_deny(direction).map(|stored| &stored.object);
        let mut policy = stored.cloned().unwrap_or_else(|| {
            let infrastructure = Infrastructure::new(self.store, &traffic.index);
            default_deny::new(self.namespace, self.backend, direction, &infrastructure)
        });
        default_deny::mark_as_chosen(&mut policy);

        if stored != Some(&policy) {
            plan.add_result(policy.key(), "written to remember the scope");
            plan.write(self.store, policy, Verb::Promote, "scope workload");
        }
    }

    fn refuse_on_istio(
        &self,
        request: &PromoteRequest,
        traffic: &RecordedTraffic,
    ) -> Result<(), RequestError> {
        let namespace = self.namespace;
        if request.direction == Some(Direction::Egress) {
            let command = Subcommand::Install.with(["--provider", "node"]);
            return Err(RequestError::new(
                "Istio's policies cannot restrict egress, because ztunnel checks only incoming connections",
                advice!["NetworkPolicies can; ", command, " says how to change to them"],
            ));
        }
        if traffic.index.is_istio_root_namespace(namespace) {
            return Err(RequestError::new(
                format!(
                    "{namespace} is Istio's root namespace, so a policy for all its pods would apply to the whole mesh"
                ),
                "leave out --scope and --direction",
            ));
        }

        let direction = Direction::Ingress;
        if self.scopes.ingress != Scope::Namespace || self.goes_back_in(direction) {
            return Ok(());
        }
        let protecting = self
            .store
            .objects_in(namespace)
            .filter(|object| object.mode() == Some(Mode::Protect) && !boundary::is_member(object));
        let names: Vec<_> = protecting.map(|policy| policy.key().name).collect();
        if names.is_empty() {
            return Ok(());
        }
        Err(RequestError::new(
            format!(
                "Istio cannot leave workloads out of a boundary, so it would widen these policies: {}",
                list_some(&names, 5)
            ),
            advice![
                "demote them first with ",
                Subcommand::Demote.with(names).in_namespace(namespace)
            ],
        ))
    }

    fn default_deny(&self, direction: Direction) -> Option<&'a Stored> {
        self.store.find(&default_deny::key(self.namespace, direction))
    }

    fn promotion(&self) -> Command {
        Subcommand::Promote.with([format!("namespace/{}", self.namespace)])
    }
}
