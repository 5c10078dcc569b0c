//! The scope that each direction has, and the one that a person has chosen for it.

use std::fmt;

use netenf_api::metadata::SCOPE_ANNOTATION;
use netenf_api::{Direction, Mode};

use super::{DIRECTIONS, Protection, annotation};
use crate::lifecycle::Resource;
use crate::lifecycle::boundary;
use crate::lifecycle::default_deny::is_default_deny;

/// How strictly one direction of a namespace is closed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Scope {
    /// A pod without a policy of its own is open.
    Open,
    /// The boundary: the pods of the namespace may call each other.
    Namespace,
    /// A pod may do only what its own policy allows.
    Workload,
}

/// A scope for each direction.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Scopes {
    /// That of egress.
    pub egress: Scope,
    /// That of ingress.
    pub ingress: Scope,
    /// Whether a person has chosen them. Otherwise the goal is `Workload` for both directions.
    pub are_chosen: bool,
}

impl Protection<'_> {
    /// The scope that a direction has, unless it is suspended.
    pub fn scope(&self, direction: Direction) -> Scope {
        let boundary = self.boundary(direction).map(|boundary| boundary.policy.spec.mode);
        let has_boundary = boundary == Some(Mode::Protect);
        let has_default_deny = self.protecting_default_deny(direction).is_some();
        if has_default_deny && (!has_boundary || self.is_boundary_replaced(direction)) {
            Scope::Workload
        } else if has_boundary {
            Scope::Namespace
        } else {
            Scope::Open
        }
    }

    /// The scopes to which the steps of the namespace lead.
    pub fn goals(&self) -> Scopes {
        self.goals_with(|_| None)
    }

    /// The goals after a command that names a `scope`, a `direction`, both or neither. What it does not
    /// name stays as it was chosen. A namespace without policies gets a boundary, by default for ingress.
    pub fn choose(&self, scope: Option<Scope>, direction: Option<Direction>) -> Scopes {
        if scope.is_none() && self.all_policies().next().is_none() {
            return self.choose(Some(Scope::Namespace), direction.or(Some(Direction::Ingress)));
        }

        let chosen = DIRECTIONS.into_iter().find_map(|direction| self.chosen(direction));
        self.goals_with(|own| match direction {
            Some(named) if named == own => {
                scope.or(self.chosen(own)).or(chosen).or(Some(Scope::Workload))
            }
            Some(_) => None,
            None => scope.filter(|_| chosen.is_none() || self.chosen(own).is_some()),
        })
    }

    /// Whether the namespace is on its way to enforcing `object`, or a person has promoted it.
    pub fn is_planned(&self, object: &Resource) -> bool {
        let is_waiting = object.as_proposal().is_some()
            || (is_default_deny(object) && object.mode() == Some(Mode::Monitor));
        !is_waiting || self.goals().of_policy(object.direction()) == Scope::Workload
    }

    fn goals_with(&self, requested: impl Fn(Direction) -> Option<Scope>) -> Scopes {
        let chosen = |direction| requested(direction).or_else(|| self.chosen(direction));
        let are_chosen = DIRECTIONS.into_iter().any(|direction| chosen(direction).is_some());
        let goal = |direction| {
            let stays_closed = self.protecting_default_deny(direction).is_some();
            let otherwise = if stays_closed || !are_chosen { Scope::Workload } else { Scope::Open };
            chosen(direction).unwrap_or(otherwise)
        };
        Scopes { egress: goal(Direction::Egress), ingress: goal(Direction::Ingress), are_chosen }
    }

    fn chosen(&self, direction: Direction) -> Option<Scope> {
        let default_deny = self.side(direction).default_deny;
        let marked = default_deny.and_then(|own| annotation(own.policy, SCOPE_ANNOTATION));
        if marked == Some(Scope::Workload.name()) {
            return Some(Scope::Workload);
        }
        self.boundary(direction).map(|_| Scope::Namespace)
    }
}

impl Scope {
    /// The scope in one word.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Open => "open",
            Self::Namespace => "namespace",
            Self::Workload => "workload",
        }
    }
}

impl Scopes {
    /// The scope of a direction.
    pub const fn of(self, direction: Direction) -> Scope {
        match direction {
            Direction::Egress => self.egress,
            Direction::Ingress => self.ingress,
        }
    }

    /// The scope for a policy. One for both directions counts as ingress.
    pub fn of_policy(self, direction: Option<Direction>) -> Scope {
        self.of(direction.unwrap_or(Direction::Ingress))
    }

    /// The directions with this scope.
    pub fn directions(self, scope: Scope) -> impl Iterator<Item = Direction> + Clone {
        DIRECTIONS.into_iter().rev().filter(move |direction| self.of(*direction) == scope)
    }

    /// Whether `object` is in protect mode, or has to get there for these scopes.
    pub fn includes(self, object: &Resource) -> bool {
        let needed = if boundary::is_member(object) { Scope::Namespace } else { Scope::Workload };
        object.mode() == Some(Mode::Protect) || self.of_policy(object.direction()) == needed
    }
}

/// Names the directions that are not open, such as `namespace (ingress)`.
impl fmt::Display for Scopes {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (ingress, egress) = (self.ingress.name(), self.egress.name());
        match (self.ingress, self.egress) {
            _ if ingress == egress => formatter.write_str(ingress),
            (_, Scope::Open) => write!(formatter, "{ingress} (ingress)"),
            (Scope::Open, _) => write!(formatter, "{egress} (egress)"),
            (_, _) => write!(formatter, "{ingress} (ingress), {egress} (egress)"),
        }
    }
}
