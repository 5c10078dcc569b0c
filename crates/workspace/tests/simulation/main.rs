//! Simulates the life of a namespace, from its first flow to protect mode and through its releases.
//!
//! The real learner, steps and reconcilers run on a clock of their own. `life.rs` has the events, and
//! the guarantees that hold after any sequence of them. `PROPTEST_CASES` sets the number of lives.
#![cfg(test)]

use netenf_api::Direction::{Egress, Ingress};
use netenf_proposals::protection::Scope::{Namespace, Workload};
use proptest::prelude::*;
use rstest::rstest;

use crate::life::Event::{
    Apply, Call, Choose, Demote, Deploy, Evaluate, Follow, Install, MoveServer, Narrow, Open,
    Protect, ProtectPart, Prune, Remove, RestartAgent, Rollout, Suspend, Visitors, Wait,
};
use crate::life::Extent::{Partial, Whole};
use crate::life::{Event, Extent, Life, Opening, Part, Release};
use crate::world::{
    BACKUP_TO_OUTSIDE, MIGRATION, WEB_TO_DIRECTORY, WEB_TO_OUTSIDE, WEB_TO_RECORDS, WEB_TO_STRANGER,
};
use crate::world::{CALLS, CROSSING_CALLS, DEPLOYMENTS, Plugin, Setup};
use crate::world::{INGRESS_TO_WEB, STRANGER_BESIDE_INGRESS, STRANGER_TO_QUEUE};

mod agent;
mod cluster;
mod life;
mod network;
mod person;
mod store;
mod world;

const CILIUM: Setup = Setup {
    plugin: Plugin::Cilium,
    is_folder: false,
    loading_time: 0,
    has_idle_pool: false,
    declares_name: false,
    wants_visitors: true,
};
const CALICO: Setup = Setup { plugin: Plugin::Calico, ..CILIUM };
const ISTIO: Setup = Setup { plugin: Plugin::Istio, ..CILIUM };
const FOLDER: Setup = Setup { is_folder: true, ..CILIUM };

const BOUNDARY: Event = Choose(Namespace, Some(Ingress));

const OPENINGS: [Opening; 3] = [Opening::Demote, Opening::Suspend, Opening::Git];
const RELEASES: [Release; 8] = [
    Release::Hook("seed-1"),
    Release::Hook("seed-2"),
    Release::Component,
    Release::Account,
    Release::Rename("records", "archive"),
    Release::Rename("worker", "runner"),
    Release::Scale,
    Release::UnknownResource,
];
const DERIVED_SCOPES: [netenf_derive::Scope; 2] =
    [netenf_derive::Scope::Application, netenf_derive::Scope::Workload];
const EXTENTS: [Extent; 2] = [Whole, Partial];

fn setup() -> impl Strategy<Value = Setup> {
    let plugin = prop::sample::select(&[Plugin::Cilium, Plugin::Calico, Plugin::Istio][..]);
    (plugin, prop::bool::weighted(0.25), 0..45_i64, any::<[bool; 3]>()).prop_map(
        |(plugin, is_folder, loading_time, [has_idle_pool, declares_name, wants_visitors])| Setup {
            plugin,
            is_folder,
            loading_time,
            has_idle_pool,
            // Cilium would get a rule for the name, and this network resolves none.
            declares_name: declares_name && plugin == Plugin::Calico,
            wants_visitors,
        },
    )
}

fn event() -> impl Strategy<Value = Event> {
    prop_oneof![
        40 => prop::sample::select(&CALLS[..]).prop_map(Call),
        20 => Just(Follow),
        16 => prop::sample::select(&[10, 30, 200, 700][..]).prop_map(Wait),
        8 => Just(Evaluate),
        8 => Just(Protect),
        4 => prop::sample::select(&DEPLOYMENTS[..]).prop_map(|name| ProtectPart(Part::Workload(name))),
        2 => Just(ProtectPart(Part::All)),
        4 => Just(RestartAgent),
        3 => prop::sample::select(&DEPLOYMENTS[..]).prop_map(Rollout),
        3 => Just(MoveServer),
        2 => Just(Demote),
        2 => Just(Suspend),
        2 => Just(Prune),
        2 => prop::sample::select(&DERIVED_SCOPES[..]).prop_map(Apply),
        4 => (prop::sample::select(&DEPLOYMENTS[..]), prop::sample::select(&OPENINGS[..]))
            .prop_map(|(name, opening)| Open(name, opening)),
        8 => (prop::sample::select(&RELEASES[..]), prop::sample::select(&EXTENTS[..])).prop_map(|(release, extent)| Deploy(release, extent)),
        2 => Just(Install),
        3 => prop::sample::select(&["db2", "search", "archive", "runner"][..]).prop_map(Remove),
        3 => prop_oneof![20 => 1..15_u16, 1 => Just(120)].prop_map(Visitors),
    ]
}

/// An event in the life of a namespace that has begun with a boundary.
fn event_with_scopes() -> impl Strategy<Value = Event> {
    let scope = prop::sample::select(&[Namespace, Workload][..]);
    let direction = prop::sample::select(&[None, Some(Ingress), Some(Egress)][..]);
    prop_oneof![
        20 => event(),
        8 => prop::sample::select(&CROSSING_CALLS[..]).prop_map(Call),
        3 => Just(Protect),
        4 => (scope, direction).prop_map(|(scope, direction)| Choose(scope, direction)),
        1 => prop::sample::select(&DEPLOYMENTS[..]).prop_map(Narrow),
    ]
}

fn config() -> ProptestConfig {
    let config = ProptestConfig { failure_persistence: None, ..ProptestConfig::default() };
    let is_chosen = std::env::var_os("PROPTEST_CASES").is_some();
    ProptestConfig {
        cases: if is_chosen { config.cases } else { 64 },
        max_shrink_iters: 256,
        ..config
    }
}

proptest! {
    #![proptest_config(config())]

    #[test]
    #[ignore = "slow; `make test-slow` runs it"]
    fn the_guarantees_hold_in_any_life(setup in setup(), events in prop::collection::vec(event(), 0..24)) {
        Life::run(setup, &events);
    }

    #[test]
    #[ignore = "slow; `make test-slow` runs it"]
    fn the_guarantees_hold_with_any_scopes(setup in setup(), events in prop::collection::vec(event_with_scopes(), 0..20)) {
        Life::run(setup, &[&[BOUNDARY], &events[..]].concat());
    }
}

#[rstest]
fn the_guarantees_hold_from_one_scope_to_the_other(
    #[values(CILIUM, CALICO, ISTIO, FOLDER, Setup { is_folder: true, ..ISTIO })] setup: Setup,
) {
    let mut events = vec![BOUNDARY, Call(CALLS[8]), Protect, Follow];
    events.extend(CROSSING_CALLS.map(Call));
    events.extend(RELEASES.map(|release| Deploy(release, Whole)));
    events.extend([
        Follow,
        Follow,
        Suspend,
        Narrow("db"),
        Choose(Namespace, Some(Egress)),
        Protect,
    ]);
    events.extend([Choose(Workload, None), Protect, Wait(700), Protect, Follow, Follow]);
    events.extend([Open("web", Opening::Demote), Protect, Follow, Choose(Namespace, None), Demote]);
    Life::run(setup, &events);
}

#[rstest]
fn the_guarantees_hold_while_pruning(#[values(CILIUM, CALICO, ISTIO, FOLDER)] setup: Setup) {
    let life = Life::run(setup, &[Call(WEB_TO_RECORDS), Wait(10), Prune]);
    assert_eq!(life.pruned_calls, 1);
}

#[rstest]
#[case::the_stranger(DERIVED_SCOPES[0], 1)]
#[case::the_stranger_and_the_database(DERIVED_SCOPES[1], 2)]
fn applying_is_stopped_by(
    #[values(CILIUM, CALICO)] setup: Setup,
    #[case] scope: netenf_derive::Scope,
    #[case] rows: usize,
) {
    let life = Life::run(setup, &[Call(CALLS[8]), Apply(scope)]);
    assert_eq!(life.rows_of_apply, rows);
}

#[rstest]
#[case::a_stranger_has_tried(&[Call(STRANGER_TO_QUEUE), Wait(10)])]
#[case::a_stranger_is_acknowledged(&[Call(STRANGER_TO_QUEUE), Wait(10), Follow])]
#[case::a_neighbor_of_an_allowed_client_is_acknowledged(&[Call(INGRESS_TO_WEB), Wait(10), Follow, Wait(10), Call(INGRESS_TO_WEB), Call(STRANGER_BESIDE_INGRESS), Wait(10), Follow])]
#[case::a_neighbor_of_an_acknowledged_client_is_allowed(&[Call(STRANGER_BESIDE_INGRESS), Wait(10), Follow, Call(INGRESS_TO_WEB), Wait(10), Follow])]
fn the_guarantees_hold_while_tightening_if(
    #[values(CILIUM, CALICO, ISTIO, FOLDER)] setup: Setup,
    #[case] events: &[Event],
) {
    Life::run(setup, &[&[BOUNDARY, Protect], events, &[Wait(10), Choose(Workload, None)]].concat());
}

#[rstest]
#[case::nothing_happens(CILIUM, &[])]
#[case::one_workload_is_protected_first(Setup { has_idle_pool: true, ..CILIUM }, &[Call(WEB_TO_OUTSIDE), ProtectPart(Part::Workload("web"))])]
#[case::all_proposals_are_protected_first(FOLDER, &[Call(WEB_TO_OUTSIDE), ProtectPart(Part::All)])]
#[case::a_stranger_calls_before_a_suspension(CALICO, &[Protect, Call(CALLS[8]), Wait(10), Suspend])]
#[case::a_job_ran_before_the_promotion(CILIUM, &[Call(BACKUP_TO_OUTSIDE), Wait(10)])]
#[case::a_job_has_gone(CILIUM, &[Follow, Call(MIGRATION), Wait(700), Wait(10)])]
#[case::a_pool_is_idle(Setup { has_idle_pool: true, ..CILIUM }, &[])]
#[case::a_declared_name_needs_a_network(Setup { declares_name: true, ..CALICO }, &[])]
#[case::many_clients_are_wanted(CILIUM, &[Follow, Visitors(120)])]
#[case::clients_exceed_every_list(CILIUM, &[Visitors(200), Wait(10), Visitors(300)])]
#[case::many_clients_are_unwanted(Setup { wants_visitors: false, ..CILIUM }, &[Follow, Visitors(120), Protect, Visitors(120)])]
#[case::a_flow_is_written_after_its_answer(CALICO, &[Follow, Call(WEB_TO_DIRECTORY), Wait(10), Call(WEB_TO_DIRECTORY), Evaluate, Follow])]
#[case::a_drop_arrives_after_its_answer(CALICO, &[Protect, Call(WEB_TO_DIRECTORY), Wait(10), Call(WEB_TO_DIRECTORY), Follow])]
#[case::a_rule_is_loaded_late(Setup { loading_time: 30, ..CALICO }, &[Protect, Wait(40), Call(WEB_TO_RECORDS), Wait(10), Follow, Wait(10), Call(WEB_TO_RECORDS)])]
#[case::a_server_moves_after_an_ack(CALICO, &[Call(WEB_TO_DIRECTORY), Protect, Call(WEB_TO_STRANGER), Wait(200), Call(WEB_TO_STRANGER), Wait(10), Follow, Follow, MoveServer])]
#[case::git_opens_one_of_two_databases(CILIUM, &[Protect, Install, Open("db", Opening::Git)])]
#[case::a_monitored_workload_is_removed(CILIUM, &[Install, Protect, Open("db2", Opening::Demote), Remove("db2")])]
#[case::a_hook_has_the_labels_of_a_suspended_workload(CILIUM, &[Deploy(RELEASES[0], Partial), Open("web", Opening::Suspend)])]
#[case::a_release_follows_a_demotion(CILIUM, &[Protect, Demote, Deploy(Release::Component, Whole)])]
#[case::a_release_follows_the_end_of_a_trial(CILIUM, &[Protect, Wait(700), Deploy(Release::Component, Partial)])]
#[case::a_boundary_hides_a_declared_server(Setup { declares_name: true, ..CALICO }, &[Choose(Namespace, Some(Egress)), Call(WEB_TO_OUTSIDE), Wait(10)])]
#[case::a_stranger_is_reported_after_the_tightening(FOLDER, &[BOUNDARY, Call(CALLS[8]), Follow, Choose(Workload, None)])]
#[case::a_boundary_resumes_beside_a_narrower_policy(Setup { has_idle_pool: true, ..CILIUM }, &[BOUNDARY, Follow, Follow, Narrow("db"), Suspend])]
#[case::a_recording_has_drops_from_before_their_rule(Setup { loading_time: 7, ..FOLDER }, &[BOUNDARY, Protect, Call(CROSSING_CALLS[0]), Wait(10), Choose(Namespace, Some(Egress)), Follow, Call(CROSSING_CALLS[0])])]
#[case::a_monitored_workload_is_renamed(ISTIO, &[Open("records", Opening::Git), Call(WEB_TO_RECORDS), Deploy(RELEASES[4], Whole)])]
#[case::a_boundary_gets_the_answers_of_the_other_scope(CILIUM, &[BOUNDARY, Call(WEB_TO_OUTSIDE), Protect, Choose(Namespace, Some(Egress)), Choose(Workload, Some(Egress)), Follow, Choose(Namespace, None)])]
#[case::a_job_was_allowed_at_one_end(FOLDER, &[Choose(Workload, Some(Ingress)), Protect, Call(MIGRATION), Wait(10), Follow, Wait(200), Wait(200), Choose(Workload, Some(Egress))])]
#[case::the_way_back_is_loaded_late(Setup { loading_time: 15, ..CILIUM }, &[BOUNDARY, Choose(Workload, None), Protect, Choose(Namespace, Some(Egress)), Choose(Namespace, None), Wait(10), Call(WEB_TO_RECORDS)])]
#[case::a_call_is_written_after_the_tightening(ISTIO, &[BOUNDARY, Protect, Call(CALLS[9]), Evaluate, Choose(Workload, None)])]
#[case::a_drop_arrives_after_the_way_back(CILIUM, &[BOUNDARY, Protect, Follow, Choose(Workload, None), Open("web", Opening::Demote), Call(MIGRATION), Choose(Namespace, None), Choose(Workload, None)])]
#[case::a_boundary_is_demoted_after_a_drop(FOLDER, &[BOUNDARY, Protect, Call(CALLS[8]), Wait(10), Demote, Choose(Workload, None)])]
#[case::a_hidden_drop_is_learned_after_its_answer(Setup { is_folder: true, ..CALICO }, &[Protect, Call(WEB_TO_DIRECTORY), Wait(10), Call(WEB_TO_DIRECTORY), Follow, Wait(10)])]
#[case::a_job_runs_after_a_hook(CILIUM, &[Deploy(RELEASES[0], Whole), Open("db", Opening::Demote), Wait(200), Call(BACKUP_TO_OUTSIDE)])]
#[case::an_unwanted_client_is_renamed(CILIUM, &[Follow, Call(CALLS[9]), Deploy(RELEASES[5], Whole)])]
#[case::a_server_is_renamed_after_a_drop(CILIUM, &[Protect, Call(WEB_TO_RECORDS), Deploy(RELEASES[4], Whole)])]
#[case::a_job_runs_on_the_way_back(Setup { loading_time: 14, ..FOLDER }, &[BOUNDARY, Choose(Workload, None), Protect, Choose(Namespace, None), Open("web", Opening::Demote), Call(MIGRATION), Choose(Workload, None)])]
#[case::a_rule_of_a_second_trial_is_loaded_late(Setup { loading_time: 38, ..CILIUM }, &[BOUNDARY, Choose(Namespace, Some(Egress)), Prune, Demote, Call(WEB_TO_OUTSIDE), Protect, Call(WEB_TO_OUTSIDE)])]
#[case::a_release_comes_while_tightening(ISTIO, &[BOUNDARY, Prune, Choose(Workload, None), Deploy(Release::Component, Whole)])]
#[case::a_call_follows_a_demotion(Setup { loading_time: 2, ..FOLDER }, &[BOUNDARY, Choose(Workload, Some(Egress)), Protect, Demote, Call(CROSSING_CALLS[1]), Choose(Namespace, None)])]
#[case::a_tightening_is_demoted(CILIUM, &[BOUNDARY, Prune, Choose(Workload, None), Protect, Demote])]
#[case::an_ingress_controller_is_admitted_late(Setup { loading_time: 20, ..CILIUM }, &[BOUNDARY, Protect, Wait(30), Call(INGRESS_TO_WEB), Wait(1), Follow, Call(INGRESS_TO_WEB)])]
#[case::a_folder_admits_an_ingress_controller_late(Setup { loading_time: 2, ..FOLDER }, &[BOUNDARY, Protect, Call(INGRESS_TO_WEB), Choose(Namespace, Some(Egress)), Follow, Call(INGRESS_TO_WEB)])]
#[case::a_boundary_follows_a_drop_and_a_demotion(CILIUM, &[Protect, Call(CROSSING_CALLS[1]), Wait(10), Demote, Choose(Namespace, None)])]
#[case::a_hidden_client_returns_before_the_tightening(CALICO, &[BOUNDARY, Protect, Visitors(1), Prune, Choose(Workload, None)])]
#[case::a_call_was_learned_at_the_end_that_stays_narrow(FOLDER, &[BOUNDARY, Choose(Namespace, Some(Egress)), Choose(Workload, Some(Ingress)), Call(CALLS[9]), Choose(Workload, None), Choose(Namespace, Some(Ingress))])]
#[case::a_folder_goes_back_after_a_drop(FOLDER, &[BOUNDARY, Choose(Workload, None), Protect, Call(CROSSING_CALLS[0]), Choose(Namespace, None), Demote])]
#[case::a_late_drop_is_followed_by_a_demotion(Setup { loading_time: 2, ..FOLDER }, &[BOUNDARY, Choose(Workload, None), Protect, Choose(Namespace, None), Call(CALLS[9]), Demote])]
#[case::two_hooks_ran_before_apply(CILIUM, &[Deploy(RELEASES[0], Whole), Deploy(RELEASES[1], Whole), Apply(DERIVED_SCOPES[1])])]
#[case::a_late_drop_is_followed_by_a_tightening(Setup { loading_time: 2, ..FOLDER }, &[BOUNDARY, Choose(Workload, None), Open("web", Opening::Suspend), Choose(Namespace, None), Call(WEB_TO_RECORDS), Demote, Choose(Workload, None)])]
fn the_guarantees_hold_if(#[case] setup: Setup, #[case] events: &[Event]) {
    Life::run(setup, events);
}

#[rstest]
#[ignore = "slow; `make test-slow` runs it"]
fn the_guarantees_hold_through_all_releases(
    #[values(CILIUM, ISTIO, FOLDER, Setup { is_folder: true, ..ISTIO })] setup: Setup,
    #[values(Whole, Partial)] extent: Extent,
) {
    let mut events = vec![Call(BACKUP_TO_OUTSIDE)];
    events.extend(RELEASES.map(|release| Deploy(release, extent)));
    events.extend([Protect, Demote, Deploy(Release::UnknownResource, extent)]);
    Life::run(Setup { has_idle_pool: true, ..setup }, &events);
}
