//! Runs the controllers on a simulated API server, with users who change objects and with
//! interrupted plans. Nothing may be lost, written twice or overwritten, and the controllers must
//! come to rest.

use std::collections::BTreeSet;

use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use netenf_api::{Backend, Mode, UncoveredReason, WorkloadNetworkPolicy, metadata};
use netenf_learn::{Limits, Timestamp};
use proptest::prelude::*;
use rstest::rstest;
use serde_json::json;

use super::*;
use crate::sample::{foreign, now};
use netenf_objects::enforcer::Enforcer;
use netenf_objects::istio::DryRunSupport;
use netenf_proposals::backend::Body;
use netenf_proposals::fixture::learned as fresh;
use netenf_proposals::lifecycle::{
    Demoted, DemotionTarget as LifecycleStep, DenyAll, ResourceKind, demote, promote,
};
use netenf_proposals::native_policy::NativePolicyKind;
use netenf_proposals::render;

mod server;

use server::{Server, Sort};

const PRESENT: Enforcer = Enforcer::Present { name: "Cilium" };

/// One of the controllers.
#[derive(Debug, Clone, Copy)]
enum Controller {
    Proposal,
    Policy,
    Acknowledge,
    /// Learns a connection to that port.
    Learn(u16),
}

/// A change by a user or another tool.
#[derive(Debug, Clone, Copy)]
enum Person {
    Label(Option<&'static str>),
    Refuse,
    SetMode(Mode),
    Spoil,
    WritePolicy,
    DeletePolicy,
    WriteForeign,
    DeleteForeign,
    EditNative,
    Annotate(&'static str),
}

/// A controller makes a plan, a user may change something, then the first steps are executed.
#[derive(Debug, Clone, Copy)]
struct Turn {
    controller: Controller,
    between: Option<Person>,
    steps: usize,
}

const VIOLATION: &str = "k7m2q9x4";

fn controller() -> impl Strategy<Value = Controller> {
    prop_oneof![
        Just(Controller::Proposal),
        Just(Controller::Policy),
        Just(Controller::Acknowledge),
        (1..5_u16).prop_map(Controller::Learn),
    ]
}

fn person() -> impl Strategy<Value = Person> {
    prop_oneof![
        Just(Person::Label(Some("monitor"))),
        Just(Person::Label(Some("protect"))),
        Just(Person::Label(Some("perhaps"))),
        Just(Person::Label(None)),
        Just(Person::Refuse),
        Just(Person::SetMode(Mode::Monitor)),
        Just(Person::SetMode(Mode::Protect)),
        Just(Person::Spoil),
        Just(Person::WritePolicy),
        Just(Person::DeletePolicy),
        Just(Person::WriteForeign),
        Just(Person::DeleteForeign),
        Just(Person::EditNative),
        Just(Person::Annotate(VIOLATION)),
        Just(Person::Annotate("none")),
    ]
}

fn turn() -> impl Strategy<Value = Turn> {
    let between = prop::option::weighted(0.4, person());
    (controller(), between, 0..6_usize).prop_map(|(controller, between, steps)| Turn {
        controller,
        between,
        steps,
    })
}

fn plan(server: &Server, controller: Controller) -> Vec<Step> {
    let now = server.now();
    let (stored, own, native) = (server.proposal(), server.policy(), server.native());
    match (controller, &stored, &own) {
        (Controller::Proposal, Some(stored), _) => reconcile_proposal(&ProposalState {
            proposal: stored,
            policy: own.as_ref(),
            refusal: None,
            now: &now,
        }),
        (Controller::Policy, _, Some(own)) => reconcile_policy(&PolicyState {
            policy: own,
            native: native.as_ref(),
            backend: Backend::Kubernetes,
            enforcer: PRESENT,
            dry_run: DryRunSupport::Unknown,
            reach: None,
            extended: crate::ExtendedState::default(),
            missed_pods: &[],
            bypassed_by: None,
            neighbors: crate::Neighbors::default(),
            nodes: None,
            refusal: None,
            now: &now,
        }),
        (Controller::Acknowledge, _, Some(own)) => reconcile_acknowledgements(own, &now),
        (Controller::Learn(port), _, _) => {
            let state = LearnedInput {
                proposal: stored.as_ref(),
                policy: own.as_ref(),
                violations: Vec::new(),
                successes: &crate::Successes::default(),
                learning: Learning {
                    learned: Some(&fresh(&format!("db:{port}"))),
                    limits: Limits::default(),
                    last_observation: Some(Timestamp::from_seconds(200)),
                },
            };
            reconcile_learned(&state).1
        }
        (Controller::Proposal | Controller::Policy | Controller::Acknowledge, _, _) => Vec::new(),
    }
}

fn act(server: &mut Server, person: Person) {
    match person {
        Person::Label(mode) => server.change_proposal(|proposal| {
            let labels = proposal.metadata.labels.get_or_insert_default();
            labels.remove(metadata::PROMOTE_LABEL);
            labels.extend(mode.map(|mode| (metadata::PROMOTE_LABEL.to_owned(), mode.to_owned())));
        }),
        Person::Refuse => server.change_proposal(|proposal| {
            if let Some(body) = &mut proposal.spec.kubernetes {
                body.egress = None;
            }
        }),
        Person::SetMode(mode) => server.change_policy(|policy| policy.spec.mode = mode),
        Person::Spoil => server.change_policy(|policy| {
            if let Some(body) = &mut policy.spec.kubernetes {
                body.policy_types = Some(vec!["Both".to_owned()]);
            }
        }),
        Person::WritePolicy => server.create(ManagedObject::CustomResource(hand_written().into())),
        Person::DeletePolicy => server.remove(Sort::Policy),
        Person::WriteForeign => server.create(ManagedObject::Native(Box::new(named_foreign()))),
        Person::DeleteForeign => server.remove(Sort::Native),
        Person::EditNative => {
            server.change_native(|native| native.spec = json!({"podSelector": {}}));
        }
        Person::Annotate(id) => server.change_policy(|policy| {
            let annotations = policy.metadata.annotations.get_or_insert_default();
            annotations.insert(metadata::acknowledge_annotation(id), "known".to_owned());
        }),
    }
}

fn learned_proposal() -> netenf_api::WorkloadNetworkPolicyProposal {
    render::proposal(&fresh("db:1"), Some(Timestamp::from_seconds(200)))
}

fn hand_written() -> WorkloadNetworkPolicy {
    let mut policy = promote(&learned_proposal(), Mode::Protect, None, DenyAll::Refuse).unwrap();
    policy.metadata.labels = None;
    policy
}

fn named_foreign() -> NativePolicy {
    let mut native = foreign(Backend::Kubernetes);
    native.metadata.name = learned_proposal().metadata.name;
    native
}

/// All ports in the proposal and policy: in rules, evidence and uncovered items.
fn ports(server: &Server) -> BTreeSet<u16> {
    let resources = [server.proposal().map(Resource::from), server.policy().map(Resource::from)];
    let resources: Vec<Resource> = resources.into_iter().flatten().collect();
    let rules = resources.iter().flat_map(Resource::evidence).filter_map(|rule| rule.port);
    let items = resources.iter().flat_map(Resource::uncovered).filter_map(|item| item.port);
    let written = resources.iter().filter_map(|object| match object.body()? {
        Body::NetworkPolicy(spec, _) => spec.egress.as_ref(),
        Body::AuthorizationPolicy(_) => None,
    });
    let written = written.flatten().flat_map(|rule| &rule.ports).flatten();
    let written = written.filter_map(|port| match port.port {
        Some(IntOrString::Int(number)) => u16::try_from(number).ok(),
        Some(IntOrString::String(_)) | None => None,
    });
    rules.chain(items).chain(written).collect()
}

/// Runs all controllers until none has a step left; returns whether that happened.
fn settle(server: &mut Server) -> bool {
    for _ in 0..6 {
        let mut is_still = true;
        for controller in [Controller::Proposal, Controller::Policy, Controller::Acknowledge] {
            let steps = plan(server, controller);
            is_still &= steps.is_empty();
            assert_eq!(server.execute(&steps, usize::MAX), steps.len(), "nothing is in the way");
        }
        if is_still {
            return true;
        }
    }
    false
}

/// Checks the final state.
fn check_settled(server: &Server) {
    let (proposal, policy, native) = (server.proposal(), server.policy(), server.native());
    if let Some(policy) = &policy {
        let wants = policy.spec.mode == Mode::Protect
            && policy::render_native(policy, DryRunSupport::Unknown).is_ok();
        assert!(!wants || native.is_some());
        let is_own = native.as_ref().is_some_and(|one| one.metadata.owner_references.is_some());
        assert!(policy.spec.mode == Mode::Protect || !is_own, "monitor blocks nothing");
        let annotations = policy.metadata.annotations.iter().flatten();
        assert_eq!(
            annotations
                .filter(|(name, _)| metadata::acknowledged_violation_id(name).is_some())
                .count(),
            0
        );
        let is_promoted = policy
            .metadata
            .labels
            .as_ref()
            .is_some_and(|all| all.contains_key(metadata::PROMOTED_FROM_LABEL));
        assert!(!(is_promoted && proposal.is_some()), "a promotion leaves nothing over");
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(600))]

    /// Nothing that was learned in between is lost.
    #[test]
    fn controllers_come_to_rest_and_lose_nothing(turns in prop::collection::vec(turn(), 1..14)) {
        let mut server = Server::default();
        let mut seen: BTreeSet<u16> = BTreeSet::new();
        for turn in turns {
            let steps = plan(&server, turn.controller);
            if let Some(person) = turn.between {
                act(&mut server, person);
                // Objects that a user deletes may be lost, and so may a promoted proposal that
                // remained beside a deleted policy.
                match person {
                    Person::DeletePolicy => seen.clear(),
                    Person::Refuse => seen = ports(&server),
                    _ => {}
                }
            }
            let others = server.foreign();
            let done = server.execute(&steps, turn.steps);
            prop_assert_eq!(server.foreign(), others, "a foreign object is as it was");
            if let Controller::Learn(port) = turn.controller
                && steps.iter().take(done).any(|step| matches!(step, Step::Create(_) | Step::Replace(_)))
            {
                seen.insert(port);
            }
            prop_assert!(seen.is_subset(&ports(&server)), "{:?} of {:?}", ports(&server), seen);
        }
        server.wait_for_an_hour();
        prop_assert!(settle(&mut server), "it comes to rest: {:?}", server);
        prop_assert!(seen.is_subset(&ports(&server)));
        check_settled(&server);
    }
}

/// An interrupted acknowledgement is stored once and exported at most once.
#[test]
fn an_interrupted_acknowledgement_counts_once() {
    for first in 0..4 {
        let mut server = Server::default();
        server.create(ManagedObject::CustomResource(hand_written().into()));
        let mut own = server.policy().unwrap();
        own.status.get_or_insert_default().violations =
            netenf_proposals::fixture::policy().status.unwrap().violations;
        server.execute(&[Step::ReplaceStatus(own.into())], 1);
        act(&mut server, Person::Annotate(VIOLATION));
        let steps = plan(&server, Controller::Acknowledge);
        server.execute(&steps, first);
        assert!(settle(&mut server));
        let status = server.policy().unwrap().status.unwrap();
        let ids: Vec<&str> =
            status.acknowledged_violations.iter().map(|one| &*one.violation.id).collect();
        assert_eq!(ids, [VIOLATION]);
        assert_eq!(server.exported.len(), usize::from(first != 1), "after {first} steps");
    }
}

/// An interrupted promotion is finished later, with all evidence.
#[test]
fn an_interrupted_promotion_is_finished() {
    for first in 0..5 {
        let mut server = Server::default();
        let steps = plan(&server, Controller::Learn(1));
        server.execute(&steps, usize::MAX);
        act(&mut server, Person::Label(Some("protect")));
        let steps = plan(&server, Controller::Proposal);
        server.execute(&steps, first);
        let steps = plan(&server, Controller::Learn(2));
        server.execute(&steps, usize::MAX);
        assert!(settle(&mut server));
        let policy = server.policy().unwrap();
        assert_eq!((server.proposal(), policy.spec.mode), (None, Mode::Protect));
        assert!(server.native().is_some_and(|one| one.kind == NativePolicyKind::NetworkPolicy));
        let rules = policy.status.unwrap().rules;
        // Rules are learned into the proposal before the promotion, and belong to the user after
        // it.
        assert_eq!(rules.len(), if first == 0 { 2 } else { 1 }, "after {first} steps");
    }
}

/// The proposal changed after it was read, and the agent that changed it may have stopped before it
/// wrote the status. The policy lists the additional rules.
#[rstest]
fn rules_learned_during_a_promotion_are_kept(#[values(1, 2)] written: usize) {
    let mut server = Server::default();
    let steps = plan(&server, Controller::Learn(1));
    server.execute(&steps, usize::MAX);
    act(&mut server, Person::Label(Some("monitor")));
    let promotion = plan(&server, Controller::Proposal);
    let steps = plan(&server, Controller::Learn(2));
    assert_eq!(server.execute(&steps, written), written);
    assert_eq!(server.execute(&promotion, usize::MAX), 2);
    assert!(server.proposal().is_some());
    assert!(settle(&mut server));
    let policy = server.policy().unwrap();
    assert_eq!(server.proposal(), None);
    assert_eq!(policy.spec, learned_proposal().spec.to_policy_spec(Mode::Monitor));
    let late = policy.status.iter().flat_map(|status| &status.uncovered);
    let late: Vec<_> = late.map(|item| (item.reason, item.port)).collect();
    assert_eq!(late, [(UncoveredReason::Late, Some(2))]);
}

/// A demotion creates the proposal before it deletes the policy. Controllers that run in between
/// keep both.
#[rstest]
#[case::done(true, (true, false))]
#[case::given_up(false, (false, true))]
fn a_demotion_does_not_look_like_an_unfinished_promotion(
    #[case] is_done: bool,
    #[case] expected: (bool, bool),
) {
    let mut server = Server::default();
    let policy = promote(&learned_proposal(), Mode::Protect, None, DenyAll::Refuse).unwrap();
    server.create(ManagedObject::CustomResource(policy.into()));
    let policy = server.policy().unwrap();
    let Ok(Demoted::Proposal(proposal)) = demote(&policy, LifecycleStep::Proposal, None) else {
        unreachable!()
    };
    server.create(ManagedObject::CustomResource(proposal.into()));
    assert!(settle(&mut server));
    assert!(server.proposal().is_some());
    if is_done {
        act(&mut server, Person::DeletePolicy);
    }
    server.wait_for_an_hour();
    assert!(settle(&mut server));
    assert_eq!((server.proposal().is_some(), server.policy().is_some()), expected);
}

/// Objects without any fields cause no panic.
#[test]
fn handles_empty_objects() {
    let mut policy_ = hand_written();
    policy_.metadata = k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta::default();
    policy_.spec.kubernetes = None;
    let state = PolicyState {
        policy: &policy_,
        native: None,
        backend: Backend::Kubernetes,
        enforcer: Enforcer::Unknown,
        dry_run: DryRunSupport::Unknown,
        reach: None,
        extended: crate::ExtendedState::default(),
        missed_pods: &[],
        bypassed_by: None,
        neighbors: crate::Neighbors::default(),
        nodes: None,
        refusal: None,
        now: &now(),
    };
    assert_eq!(reconcile_policy(&state).len(), 2);
    let mut proposal_ = learned_proposal();
    proposal_.metadata = policy_.metadata.clone();
    let state =
        ProposalState { proposal: &proposal_, policy: Some(&policy_), refusal: None, now: &now() };
    assert_eq!(reconcile_proposal(&state), []);
}
