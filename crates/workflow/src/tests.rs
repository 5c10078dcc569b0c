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

    /// Runs `step` for all objects, as single workloads.
    fn run<T>(&self, step: impl FnOnce(Target<'_>, &RecordedTraffic) -> T) -> T {
        let names = self.objects.iter().map(|stored| stored.object.key().name).collect();
        step(Target { namespace: "shop", names: Some(&names) }, &self.traffic().unwrap())
    }

    fn promote(&self, mode: Mode, request: &PromoteRequest) -> Result<Plan, RequestError> {
        request.check_ids(&self.all())?;
        request.refuse_new_violations(self)?;
        let mut plans = self.run(|target, traffic| match mode {
            Mode::Monitor => monitor(self, &[target], request, traffic),
            Mode::Protect => protect(self, &[target], request, traffic),
        });
        Ok(plans.remove("shop").unwrap()?.plan)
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

/// A request that accepts these checks and uncovered items.
fn accepting(checks: &[CheckName], uncovered: &str) -> PromoteRequest {
    PromoteRequest {
        requirements: Requirements { accept: checks.to_vec(), ..Requirements::default() },
        accept_uncovered: words(uncovered),
        ..PromoteRequest::default()
    }
}

fn accepting_all() -> PromoteRequest {
    accepting(&CheckName::ACCEPTED_BY_NAME, "all")
}

/// A policy in monitor mode whose violations are decided.
fn decided_policy() -> Resource {
    let mut decided = fixture::policy();
    decided.status.as_mut().unwrap().violations.clear();
    decided.into()
}

#[rstest]
#[case::to_monitor(
    proposal(),
    Mode::Monitor,
    PromoteRequest::default(),
    "convert to monitor | [to monitor] | promoted (monitor) | undo with demote --to proposal web -n shop"
)]
#[case::already_monitors(policy(Mode::Monitor), Mode::Monitor, PromoteRequest::default(), "")]
#[case::failed_checks(proposal(), Mode::Protect, accepting(&[], ""), "FAIL window | FAIL uncovered | FAIL unseen | FAIL monitor")]
#[case::some_are_accepted(proposal(), Mode::Protect, accepting(&[CheckName::Window, CheckName::Unseen, CheckName::Monitor], "u3f9k"), "FAIL uncovered")]
#[case::items_are_not_accepted_by_name(proposal(), Mode::Protect,
    accepting(&[CheckName::Window, CheckName::Unseen, CheckName::Monitor, CheckName::Uncovered], ""), "FAIL uncovered")]
#[case::all_are_accepted(
    proposal(),
    Mode::Protect,
    accepting_all(),
    "convert to protect | [to protect] | promoted (protect) | undo with demote --to proposal web -n shop"
)]
#[case::violations_cannot_be_accepted(policy(Mode::Monitor), Mode::Protect, accepting_all(), "")]
#[case::from_monitor(
    decided_policy(),
    Mode::Protect,
    accepting_all(),
    "replace protect | [to protect] | promoted (protect) | undo with demote web -n shop"
)]
#[case::no_rules(
    without_rules(decided_policy()),
    Mode::Protect,
    accepting_all(),
    "replace protect | [to protect] | promoted (protect) | undo with demote web -n shop"
)]
#[case::unknown_item(proposal(), Mode::Protect, accepting(&[], "u0000"),
    "refused: the selected policies have no uncovered connection with the id \"u0000\"")]
fn plans_a_promotion(
    #[case] object: Resource,
    #[case] mode: Mode,
    #[case] request: PromoteRequest,
    #[case] expected: &str,
) {
    assert_eq!(described(MemoryStore::with([object]).promote(mode, &request)), expected);
}

#[rstest]
fn an_unknown_field_stops_the_whole_promotion(#[values(Mode::Monitor, Mode::Protect)] mode: Mode) {
    let mut store = MemoryStore::with([proposal(), named("other", proposal())]);
    store.objects[0].unknown_fields = words("spec.kubernetes.podSelektor");
    assert_eq!(
        described(store.promote(mode, &accepting_all())),
        "refused: proposal shop/web has the unknown field spec.kubernetes.podSelektor"
    );
}

#[test]
fn accepted_checks_do_not_cover_violations_after_the_review() {
    let mut seen = fixture::policy();
    seen.status.as_mut().unwrap().violations.pop();
    let request = PromoteRequest { reviewed: vec![seen.into()], ..accepting_all() };
    let plan = MemoryStore::with([policy(Mode::Monitor)]).promote(Mode::Protect, &request);
    assert_eq!(described(plan), "refused: policy shop/web has the new violation c074ee3d8");
}

#[test]
fn a_proposal_is_ignored_until_a_person_undoes_that() {
    let store = MemoryStore::with([proposal()]);
    let store = MemoryStore::with(ignore(&store, &store.all()).objects().cloned());
    assert_eq!(described(Ok(ignore(&store, &store.all()))), "ignored");
    let plan = unignore(&store, &store.all());
    assert_eq!(described(Ok(plan)), "replace proposal | [no longer ignored] | no longer ignored");
}

#[rstest]
#[case::to_monitor(vec![policy(Mode::Protect)], DemotionTarget::Monitor,
    "replace monitor | [protect to monitor] | demoted (monitor) | undo with promote --protect web -n shop")]
#[case::again(vec![policy(Mode::Monitor)], DemotionTarget::Monitor,
    "note: the policies are in monitor mode already; --to proposal turns them into proposals")]
#[case::from_monitor(vec![policy(Mode::Monitor)], DemotionTarget::Proposal,
    "convert to proposal | [policy to proposal] | demoted (proposal) | undo with promote web -n shop")]
#[case::two_steps(vec![policy(Mode::Protect)], DemotionTarget::Proposal,
    "convert to proposal | [policy to proposal] | demoted (proposal) | undo with promote web -n shop")]
#[case::over_a_leftover(vec![leftover(), policy(Mode::Monitor)], DemotionTarget::Proposal,
    "replace proposal | delete policy | [policy to proposal] | demoted (proposal) | undo with promote web -n shop")]
#[case::a_proposal(vec![proposal()], DemotionTarget::Monitor, "refused: no policy is selected; proposals cannot be demoted")]
fn plans_a_demotion(
    #[case] objects: Vec<Resource>,
    #[case] target: DemotionTarget,
    #[case] expected: &str,
) {
    let store = MemoryStore::with(objects);
    assert_eq!(described(demote(&store, &[store.all()], target).remove(0)), expected);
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
    "refused: no selected policy of shop is in protect mode; its trial may have ended"
)]
fn plans_a_confirmation(#[case] mode: Mode, #[case] limit: Option<i64>, #[case] expected: &str) {
    let mut policy = fixture::policy();
    policy.status = None;
    let mut object = crate::new_policy::in_mode(policy.into(), mode);
    lifecycle::set_time_limit(&mut object, limit);
    let store = MemoryStore { is_cluster: true, ..MemoryStore::with([object]) };
    let requirements = accepting_all().requirements;
    let outcome = store.run(|target, traffic| confirm(&store, target, &requirements, traffic));
    assert_eq!(described(outcome.map(|outcome| outcome.plan)), expected);
}

#[test]
fn a_refused_request_is_an_error_without_its_hint() {
    let error: Box<dyn std::error::Error> =
        crate::RequestError::new("no policy", "list them").into();
    assert_eq!(error.to_string(), "no policy");
}
