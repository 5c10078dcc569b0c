//! The two scopes, and the changes between them.

use netenf_analysis::preflight::CheckName;
use netenf_api::{Direction, Mode};
use netenf_loader::StateArgs;
use netenf_proposals::boundary;
use netenf_proposals::default_deny::is_for_all_pods;
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::protection::{Protection, Scope, Scopes};
use netenf_proposals::render::learned_direction;
use netenf_workflow::PromoteRequest;
use netenf_workspace::step::{self, Promotion, Targets};

use super::Life;
use super::closed::is_for;
use crate::world::{CALLS, CROSSING_CALLS, Call, Host, NAMESPACE, Plugin, workload};

/// After these seconds, a boundary has let go of the pods that narrower policies protect.
pub(super) const OVERLAP: i64 = 31;

const DIRECTIONS: [Direction; 2] = [Direction::Egress, Direction::Ingress];

impl Life {
    pub(super) fn choose(&mut self, scope: Scope, direction: Option<Direction>) {
        self.learn_last_recording();

        let is_istio = self.setup.plugin == Plugin::Istio;
        let (command, objects) = (self.command(), StateArgs::default());
        let mut request =
            PromoteRequest { scope: Some(scope), direction, ..PromoteRequest::default() };
        // A boundary needs no flag but that for egress, unless the namespace has policies.
        if scope == Scope::Namespace && direction.is_some() && self.policies().next().is_none() {
            request.scope = None;
            request.direction.take_if(|direction| *direction == Direction::Ingress);
        }
        let promotion = Promotion::new(NAMESPACE, &objects, request);
        let outcome = match step::only(step::monitor(&command.session, &promotion).unwrap()) {
            Ok(outcome) => outcome,
            Err(error) => {
                let text = error.text();
                let is_expected = text.contains("Istio") || text.contains("close them unchecked");
                return assert!(is_expected, "advice ends: {text}");
            }
        };

        let before = self.verdicts_across();
        let working = self.working_calls();
        let chosen = DIRECTIONS.map(|own| {
            let earlier = self.chosen.map(|_| self.scope(own));
            match (direction, earlier) {
                _ if is_istio && own == Direction::Egress => Scope::Open,
                (Some(named), _) if named == own => scope,
                (None, None | Some(Scope::Namespace | Scope::Workload)) => scope,
                (_, Some(earlier)) => earlier,
                (Some(_), None) if self.has_default_deny(own) => Scope::Workload,
                (Some(_), None) => Scope::Open,
            }
        });
        self.chosen = Some(chosen);

        // A boundary asks about no call inside it, and the other end has learned that call.
        let unasked =
            self.asked_at_one_end.iter().filter(|(_, side)| self.scope(*side) == Scope::Namespace);
        let unasked: Vec<_> = unasked.map(|(call, _)| *call).collect();
        self.learned.extend(unasked);

        let goes_back = outcome.goes_back;
        self.write(command, outcome.plan);

        for call in working.into_iter().filter(|call| call.is_needed) {
            assert!(!self.is_denied(call), "a choice cuts nothing: {call:?}");
        }
        for ((call, was_denied), (_, is_denied)) in before.into_iter().zip(self.verdicts_across()) {
            let may_open = goes_back && !self.is_unwanted_port(call);
            assert!(is_denied || !was_denied || may_open, "tightening never opens: {call:?}");
        }
    }

    /// A folder judges a recording by its present policies, so the person learns the last one before
    /// a boundary changes.
    pub(super) fn learn_last_recording(&mut self) {
        if self.setup.is_folder {
            self.wait(0);
        }
    }

    /// The workload keeps what it has used, and loses the rest of the namespace.
    pub(super) fn narrow(&mut self, name: &'static str) {
        let direction = Direction::Ingress;
        let is_inside =
            self.scope(direction) == Scope::Namespace && self.has_boundary_in_force(direction);
        if !is_inside || self.setup.plugin == Plugin::Istio {
            return;
        }

        self.wait(200);
        let command = self.command();
        let mut selected = command.objects();
        selected.retain(|stored| {
            let object = &stored.object;
            is_for(object, name) && object.direction() == Some(direction) && object.mode().is_none()
        });
        if selected.is_empty() {
            return;
        }
        let targets = Targets::objects(selected.iter().map(|stored| stored.object.key()));
        let mut request = PromoteRequest { revert_after: Some(0), ..PromoteRequest::default() };
        request.requirements.accept = vec![CheckName::Monitor, CheckName::Unseen];
        let objects = StateArgs::default();
        let outcomes = step::protect(&command.session, &Promotion::new(targets, &objects, request));
        let outcome = step::only(outcomes.unwrap());
        let Some(outcome) = outcome.ok().filter(|outcome| !outcome.is_refused()) else { return };
        self.write(command, outcome.plan);
        self.wait(OVERLAP);

        let unseen = Call::unwanted(Host::Pod("debug"), Host::Pod(name), 1);
        let is_protected = self.has_own_policy_in_force(name, direction);
        assert_eq!(self.is_denied(unseen), is_protected, "a narrower policy narrows");
    }

    /// The scopes that the objects remember.
    pub(super) fn scopes(&self) -> Scopes {
        Protection::of(NAMESPACE, self.store.objects.values()).goals()
    }

    /// The scope that the person wants for a direction.
    pub(super) fn scope(&self, direction: Direction) -> Scope {
        self.chosen
            .map_or(Scope::Workload, |both| both[usize::from(direction == Direction::Ingress)])
    }

    pub(super) fn has_boundary_in_force(&self, direction: Direction) -> bool {
        let policy = self.store.named(boundary::name(direction))[1];
        policy.and_then(Resource::mode_in_force) == Some(Mode::Protect)
    }

    /// Whether the scopes block the call unless a rule names it.
    pub(super) fn is_in_scope(&self, call: Call) -> bool {
        let is_inside = is_member(call.client) && is_member(call.server);
        DIRECTIONS.into_iter().filter(|side| is_member(subject(call, *side))).any(|side| match self
            .scope(side)
        {
            Scope::Open => false,
            Scope::Namespace => !is_inside,
            Scope::Workload => true,
        })
    }

    /// Whether the call of a new pod needs a rule that names this pod.
    pub(super) fn needs_own_rule(&self, call: Call) -> bool {
        let is_outside = |host| matches!(host, Host::Outside(_));
        is_outside(call.client)
            || is_outside(call.server)
            || DIRECTIONS.into_iter().any(|side| self.scope(side) == Scope::Workload)
            || self
                .policies()
                .any(|own| own.mode() == Some(Mode::Protect) && !boundary::is_member(own))
    }

    /// Remembers the call if an end in the namespace has no policy yet, and so learns it.
    pub(super) fn learn(&mut self, call: Call) {
        let is_inside = self.chosen.is_some() && is_member(call.client) && is_member(call.server);
        let is_asked = |side: &Direction| {
            let side = *side;
            let Host::Pod(name) = subject(call, side) else { return false };
            let has_policy = self.policies().any(|policy| {
                policy.direction() == Some(side)
                    && (is_for(policy, name) || (is_for_all_pods(policy) && !is_inside))
            });
            has_policy && is_member(Host::Pod(name))
        };

        match DIRECTIONS.into_iter().filter(is_asked).collect::<Vec<_>>()[..] {
            [] => drop(self.learned.insert(call)),
            [side] if is_inside => drop(self.asked_at_one_end.insert((call, side))),
            _ => {}
        }
    }

    /// The namespace remembers its scopes, and a boundary lets its pods call each other.
    pub(super) fn check_scopes(&self) {
        let scopes = self.scopes();
        assert_eq!(
            scopes
                .are_chosen
                .then_some([scopes.egress, scopes.ingress])
                .map(|both| self.covered(both)),
            self.chosen,
            "only a person changes a scope"
        );

        if DIRECTIONS.into_iter().all(|side| self.scope(side) != Scope::Workload) {
            let later = Call::needed(Host::Pod("debug"), Host::Pod("search"), 1);
            let is_narrowed = self.has_own_policy_in_force("search", Direction::Ingress);
            assert!(!self.is_denied(later) || is_narrowed, "a boundary allows the inside");
        }
    }

    fn covered(&self, [egress, ingress]: [Scope; 2]) -> [Scope; 2] {
        [if self.setup.plugin == Plugin::Istio { Scope::Open } else { egress }, ingress]
    }

    fn has_default_deny(&self, direction: Direction) -> bool {
        let policy = self.store.named(netenf_proposals::default_deny::name(direction))[1];
        policy.and_then(Resource::mode) == Some(Mode::Protect)
    }

    fn has_own_policy_in_force(&self, name: &str, direction: Direction) -> bool {
        self.policies().any(|policy| {
            is_for(policy, name)
                && policy.direction() == Some(direction)
                && policy.mode_in_force() == Some(Mode::Protect)
        })
    }

    /// Whether no wanted or learned call has the port of this one.
    fn is_unwanted_port(&self, call: Call) -> bool {
        let wanted = self.person.known.iter().filter(|known| known.is_needed).chain(&self.learned);
        let mut across = wanted.filter(|known| is_member(known.client) == is_member(call.client));
        across.all(|known| known.port != call.port)
    }

    /// The calls that cross the boundary, and whether each is denied.
    fn verdicts_across(&self) -> Vec<(Call, bool)> {
        let calls = CALLS.iter().chain(&CROSSING_CALLS).copied();
        let across = calls.filter(|call| is_member(call.client) != is_member(call.server));
        across.map(|call| (call, self.is_denied(call))).collect()
    }
}

fn subject(call: Call, direction: Direction) -> Host {
    learned_direction(direction).subject_and_peer(call.client, call.server).0
}

fn is_member(host: Host) -> bool {
    matches!(host, Host::Pod(name) if *workload(name).namespace == *NAMESPACE)
}
