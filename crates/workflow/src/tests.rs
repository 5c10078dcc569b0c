//! Plans for the fixtures: the egress of `shop/web` as a proposal, or as a policy with violations.

use std::sync::Arc;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_analysis::preflight::{CheckName, Requirements};
use netenf_analysis::recorded_traffic::{RecordedTraffic, Tables};
use netenf_api::{Mode, Violation};
use netenf_learn::proposal::ObservedEdge;
use netenf_objects::Index;
use netenf_proposals::fixture;
use netenf_proposals::lifecycle::{
    self, Change, DemotionTarget, DenyAll, Resource, ResourceKey, Revision, Stored, Verb, Version,
};
use rstest::rstest;

use crate::*;

/// A folder or a cluster in memory.
#[derive(Default)]
struct MemoryStore {
    objects: Vec<Stored>,
    revisions: Vec<Resource>,
    is_cluster: bool,
    is_dry_run: bool,
}

impl MemoryStore {
    fn with(objects: impl IntoIterator<Item = Resource>) -> Self {
        let stored = |object| Stored {
            object,
            version: Version::new("1"),
            location: "web.yaml".to_owned(),
            unknown_fields: Vec::new(),
        };
        let mut objects: Vec<Stored> = objects.into_iter().map(stored).collect();
        objects.sort_by_key(|stored| stored.object.key());
        Self { objects, ..Self::default() }
    }

    fn all(&self) -> Vec<&Stored> {
        self.objects.iter().collect()
    }

    fn promote(&self, request: &PromoteRequest) -> Result<Plan, RequestError> {
        promote(self, &self.all(), request, || self.traffic())
    }
}

impl StoreView for MemoryStore {
    type Error = RequestError;

    fn objects(&self) -> &[Stored] {
        &self.objects
    }

    fn is_cluster(&self) -> bool {
        self.is_cluster
    }

    fn is_dry_run(&self) -> bool {
        self.is_dry_run
    }

    fn now(&self) -> Time {
        fixture::time("2026-09-03T12:00:00Z")
    }

    fn author(&self) -> Option<String> {
        Some("jane".to_owned())
    }

    fn revisions(&self, _: &ResourceKey) -> Result<Vec<Revision>, RequestError> {
        let revision = |(number, object): (u64, &Resource)| Revision {
            number,
            time: self.now(),
            verb: Verb::Edit,
            author: None,
            summary: String::new(),
            object: object.clone(),
            is_by_reviewer: false,
        };
        Ok((1..).zip(&self.revisions).map(revision).collect())
    }

    fn traffic(&self) -> Result<RecordedTraffic, RequestError> {
        Ok(RecordedTraffic::of_cluster(&[], &Tables::new(), Index::default(), None))
    }

    fn edges(&self) -> Result<&[ObservedEdge], RequestError> {
        Ok(&[])
    }

    fn denied_by_others(&self) -> Result<Vec<Violation>, RequestError> {
        Ok(Vec::new())
    }
}

fn proposal() -> Resource {
    fixture::proposal().into()
}

fn policy(mode: Mode) -> Resource {
    lifecycle::set_mode(&fixture::policy(), mode, DenyAll::Accept).unwrap().into()
}

/// A proposal with the rules of the policy, as an interrupted promotion leaves it.
fn leftover() -> Resource {
    let mut proposal = fixture::proposal();
    proposal.spec = fixture::policy().spec.to_proposal_spec();
    proposal.into()
}

fn named(name: &str, mut object: Resource) -> Resource {
    object.metadata_mut().name = Some(name.to_owned());
    object
}

fn without_rules(mut object: Resource) -> Resource {
    let Resource::Policy(policy) = &mut object else { panic!("{object:?}") };
    Arc::make_mut(policy).spec.kubernetes.as_mut().unwrap().egress = None;
    object
}

fn by_id(ids: &str) -> Vec<ConnectionRef> {
    words(ids).into_iter().map(ConnectionRef::Id).collect()
}

fn words(text: &str) -> Vec<String> {
    text.split_whitespace().map(str::to_owned).collect()
}

/// A plan on one line: failed checks, warnings, operations, revisions, results and follow-ups.
fn described(plan: Result<Plan, RequestError>) -> String {
    let plan = match plan {
        Ok(plan) => plan,
        Err(error) => return format!("refused: {}", shortened(&error.message)),
    };
    let state =
        |object: &Resource| object.mode().map_or("proposal".to_owned(), |mode| mode.to_string());
    let operations = plan.operations.iter().map(|change| match change {
        Change::Create(object) => format!("create {}", state(object)),
        Change::Replace { object, .. } => format!("replace {}", state(object)),
        Change::Convert { object, .. } => format!("convert to {}", state(object)),
        Change::Delete { key, .. } => format!("delete {}", key.kind.word()),
    });
    let first_line = |message: &UserMessage| message.to_string().lines().next().unwrap().to_owned();
    let parts: Vec<String> =
        (plan.failed_checks().map(|(_, check)| format!("FAIL {}", check.name)))
            .chain(plan.notes.iter().chain(&plan.warnings).map(first_line))
            .chain(operations)
            .chain(plan.revisions.iter().map(|revision| format!("[{}]", revision.summary)))
            .chain(plan.results.iter().map(|result| result.text.clone()))
            .chain(plan.follow_ups.iter().map(first_line))
            .collect();
    shortened(&parts.join(" | "))
}

fn shortened(text: &str) -> String {
    text.replace("deployment-web-egress", "web").replace("kubectl netenf ", "")
}

/// A request to protect that accepts these checks and uncovered items.
fn protect(checks: &[CheckName], uncovered: &str) -> PromoteRequest {
    PromoteRequest {
        mode: Mode::Protect,
        requirements: Requirements { accept: checks.to_vec(), ..Requirements::default() },
        accept_uncovered: words(uncovered),
        ..PromoteRequest::default()
    }
}

fn protect_anyway() -> PromoteRequest {
    protect(&CheckName::ACCEPTED_BY_NAME, "all")
}

#[rstest]
#[case::to_monitor(
    proposal(),
    PromoteRequest::default(),
    "convert to monitor | [to monitor] | promoted (monitor) | undo with demote --to proposal web -n shop"
)]
#[case::already_monitors(
    policy(Mode::Monitor),
    PromoteRequest::default(),
    "policy shop/web is already in monitor mode; --protect makes it deny connections"
)]
#[case::failed_checks(proposal(), protect(&[], ""), "FAIL window | FAIL uncovered")]
#[case::some_are_accepted(proposal(), protect(&[CheckName::Window], "u3f9k"), "FAIL uncovered")]
#[case::items_are_not_accepted_by_name(proposal(), protect(&[CheckName::Window, CheckName::Uncovered], ""), "FAIL uncovered")]
#[case::all_are_accepted(
    proposal(),
    protect_anyway(),
    "convert to protect | [to protect] | promoted (protect) | undo with demote --to proposal web -n shop"
)]
#[case::from_monitor(
    policy(Mode::Monitor),
    protect_anyway(),
    "replace protect | [to protect] | promoted (protect) | undo with demote --to monitor web -n shop"
)]
#[case::no_rules(without_rules(policy(Mode::Monitor)), protect_anyway(), "FAIL rules")]
#[case::deny_all(without_rules(policy(Mode::Monitor)), PromoteRequest { deny_all: DenyAll::Accept, ..protect_anyway() },
    "replace protect | [to protect] | promoted (protect) | undo with demote --to monitor web -n shop")]
#[case::unknown_item(proposal(), protect(&[], "u0000"),
    "refused: the selected policies have no uncovered connection with the id \"u0000\"")]
fn plans_a_promotion(
    #[case] object: Resource,
    #[case] request: PromoteRequest,
    #[case] expected: &str,
) {
    assert_eq!(described(MemoryStore::with([object]).promote(&request)), expected);
}

#[rstest]
#[case::monitor(PromoteRequest::default(), 1)]
#[case::protect(protect_anyway(), 0)]
fn a_refused_object_only_stops_others_from_protecting(
    #[case] request: PromoteRequest,
    #[case] operations: usize,
) {
    let mut store = MemoryStore::with([proposal(), named("other", proposal())]);
    store.objects[0].unknown_fields = words("spec.kubernetes.podSelektor");
    let plan = store.promote(&request).unwrap();
    assert_eq!((plan.has_errors(), plan.operations.len()), (true, operations));
}

#[rstest]
#[case::cluster(true, false, true)]
#[case::intended(true, true, false)]
#[case::folder(false, false, false)]
fn skipping_monitor_mode_is_risky_on_a_cluster(
    #[case] is_cluster: bool,
    #[case] accepts_skipping_monitor: bool,
    #[case] is_risky: bool,
) {
    let store = MemoryStore { is_cluster, ..MemoryStore::with([proposal()]) };
    let plan =
        store.promote(&PromoteRequest { accepts_skipping_monitor, ..protect_anyway() }).unwrap();
    // Argo CD delivered the proposal, which is a warning of its own on a cluster.
    let warnings = usize::from(is_risky) + usize::from(is_cluster);
    assert_eq!((plan.skips_monitor_mode, plan.warnings.len()), (is_risky, warnings));
}

#[test]
fn accepted_checks_do_not_cover_violations_after_the_review() {
    let mut seen = fixture::policy();
    seen.status.as_mut().unwrap().violations.pop();
    let request = PromoteRequest { reviewed: vec![seen.into()], ..protect_anyway() };
    let plan = MemoryStore::with([policy(Mode::Monitor)]).promote(&request);
    assert_eq!(described(plan), "refused: policy shop/web has the new violation c074ee3d8");
}

#[test]
fn an_ignored_proposal_is_only_promoted_by_name() {
    let store = MemoryStore::with([proposal()]);
    let store = MemoryStore::with(ignore(&store, &store.all()).objects().cloned());
    let promoted = |is_by_name| {
        let plan = store.promote(&PromoteRequest { is_by_name, ..PromoteRequest::default() });
        plan.unwrap().operations.len()
    };
    assert_eq!((promoted(false), promoted(true)), (0, 1));
    assert_eq!(described(Ok(ignore(&store, &store.all()))), "ignored");
    let plan = unignore(&store, &store.all());
    assert_eq!(described(Ok(plan)), "replace proposal | [no longer ignored] | no longer ignored");
}

#[rstest]
#[case::one_step(vec![policy(Mode::Protect)], None,
    "replace monitor | [protect to monitor] | demoted (monitor) | undo with promote --protect web -n shop")]
#[case::from_monitor(vec![policy(Mode::Monitor)], None,
    "convert to proposal | [policy to proposal] | demoted (proposal) | undo with promote web -n shop")]
#[case::two_steps(vec![without_rules(policy(Mode::Protect))], Some(DemotionTarget::Proposal),
    "convert to proposal | [policy to proposal] | demoted (proposal) | undo with promote --protect --deny-all web -n shop")]
#[case::over_a_leftover(vec![leftover(), policy(Mode::Monitor)], None,
    "replace proposal | delete policy | [policy to proposal] | demoted (proposal) | undo with promote web -n shop")]
#[case::a_proposal(vec![proposal()], None, "refused: no policy is selected; proposals cannot be demoted")]
fn plans_a_demotion(
    #[case] objects: Vec<Resource>,
    #[case] target: Option<DemotionTarget>,
    #[case] expected: &str,
) {
    let store = MemoryStore::with(objects);
    assert_eq!(described(demote(&store, &store.all(), target)), expected);
}

#[rstest]
#[case::violation(
    "violation/k7m2q9x4",
    None,
    "replace monitor | [listed traffic of a recording] | [allowed k7m2q9x4] | allows k7m2q9x4"
)]
#[case::twice(
    "k7m2q k7m2q9",
    None,
    "replace monitor | [listed traffic of a recording] | [allowed k7m2q9x4] | allows k7m2q9x4 | allows k7m2q9x4"
)]
#[case::too_short("k7m", None, "refused: the id \"k7m\" is too short")]
#[case::other_namespace(
    "k7m2q9x4",
    Some("data"),
    "refused: no uncovered connection or violation has the id \"k7m2q9x4\""
)]
#[case::one_is_unknown(
    "k7m2q9x4 nothing",
    None,
    "refused: no uncovered connection or violation has the id \"nothing\""
)]
fn plans_new_rules(#[case] ids: &str, #[case] namespace: Option<&str>, #[case] expected: &str) {
    let mut db = fixture::proposal();
    db.spec.target_ref.as_mut().unwrap().kind = netenf_api::TargetKind::StatefulSet;
    "db".clone_into(&mut db.spec.target_ref.as_mut().unwrap().name);
    let store = MemoryStore::with([policy(Mode::Monitor), named("db", db.into())]);
    let request = AllowRequest {
        connections: &by_id(ids),
        namespace_rules: &[],
        by: AllowBy::Narrowest,
        namespace,
        reason: None,
    };
    assert_eq!(described(allow(&store, None, request)), expected);
}

#[rstest]
#[case::by_prefix(
    Some("k7m2q k7m2q9x4"),
    Some("old"),
    "replace monitor | [acknowledged k7m2q9x4: old] | acknowledged | undo with ack k7m2q9x4 --undo"
)]
#[case::one_is_unknown(
    Some("nothing m1admin"),
    Some("old"),
    "replace monitor | [acknowledged m1admin: old] | acknowledged | undo with ack m1admin --undo | error: no violation has the id \"nothing\""
)]
#[case::ambiguous(
    Some("k7m2"),
    Some("old"),
    "error: the id \"k7m2\" is ambiguous: it matches k7m2q9x4 of shop/web and k7m2side of shop/web"
)]
#[case::no_ids(Some(""), Some("old"), "")]
#[case::undo_all(
    None,
    None,
    "replace monitor | [no longer acknowledged: p2w8r5t1] | no longer acknowledged"
)]
#[case::nothing_to_undo(Some("m1admin"), None, "error: m1admin is not acknowledged")]
fn plans_acknowledgements(
    #[case] ids: Option<&str>,
    #[case] reason: Option<&str>,
    #[case] expected: &str,
) {
    let (store, ids) = (MemoryStore::with([policy(Mode::Monitor)]), ids.map(by_id));
    let request =
        AcknowledgeRequest { connections: ids.as_deref(), reason, ..AcknowledgeRequest::default() };
    assert_eq!(described(acknowledge(&store, None, &request)), expected);
}

#[rstest]
#[case::stays_in_monitor(
    Mode::Monitor,
    policy(Mode::Protect),
    "monitor",
    "the policy still only monitors; promote --protect makes it deny connections"
)]
#[case::stops_blocking(
    Mode::Protect,
    policy(Mode::Monitor),
    "monitor",
    "nothing would be blocked by this policy any more: the revision only monitors"
)]
#[case::loses_a_rule(
    Mode::Protect,
    without_rules(policy(Mode::Protect)),
    "protect",
    "rules removed from shop/web: to shop/statefulset/db on 5432/TCP; that traffic would be denied, unless another rule allows it"
)]
fn a_rollback_says_how_blocking_changes(
    #[case] current: Mode,
    #[case] earlier: Resource,
    #[case] mode: &str,
    #[case] note: &str,
) {
    let revisions = vec![earlier, policy(current)];
    let store = MemoryStore { revisions, is_dry_run: true, ..MemoryStore::with([policy(current)]) };
    let expected =
        format!("replace {mode} | [back to revision 1] | rolled back to revision 1 | {note}");
    assert_eq!(described(rollback(&store, &store.all(), None)), expected);
    let missing = "refused: policy shop/web has no revision 3; its revisions as a policy: 1, 2";
    assert_eq!(described(rollback(&store, &store.all(), Some(3))), missing);
}

#[rstest]
#[case::limited(
    Mode::Protect,
    Some(60),
    "replace protect | [confirmed protect] | confirmed (protect)"
)]
#[case::unlimited(
    Mode::Protect,
    None,
    "policy shop/web protects without a time limit | note: nothing was confirmed; if the limit of a prune has passed, its rules are back"
)]
#[case::reverted(
    Mode::Monitor,
    None,
    "refused: no selected policy is in protect mode; its time limit may have passed"
)]
fn plans_a_confirmation(#[case] mode: Mode, #[case] limit: Option<i64>, #[case] expected: &str) {
    let mut object = policy(mode);
    lifecycle::set_time_limit(&mut object, limit);
    let store = MemoryStore { is_cluster: true, ..MemoryStore::with([object]) };
    assert_eq!(described(confirm(&store, &store.all())), expected);
}

#[test]
fn a_refused_request_is_an_error_without_its_hint() {
    let error: Box<dyn std::error::Error> =
        crate::RequestError::new("no policy", "list them").into();
    assert_eq!(error.to_string(), "no policy");
}
