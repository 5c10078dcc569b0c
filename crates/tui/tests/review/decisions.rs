use netenf_api::Mode;
use netenf_proposals::fixture;
use netenf_proposals::lifecycle::{Resource, RuleKey, refuse};
use netenf_tui::{Decision, Effect, Job, Pending, StoreEvent};
use rstest::rstest;

use crate::driver::{Driver, objects, proposal, settings};

const REFUSE_DB: &str = "enter j b";

#[rstest]
#[case::refuse("j b", "- to shop/statefulset/db 5432/TCP")]
#[case::all_shown("/port:21 enter * b", "- to shop/statefulset/ftp 21/TCP")]
#[case::range("jj v j b", "- to shop/statefulset/ftp 30000/TCP")]
#[case::ports("j e 5432-5440 enter", "+ to shop/statefulset/db 5432-5440/TCP")]
#[case::note("j n legacy enter", "~ note on StatefulSet/shop/db 5432/TCP: legacy")]
#[case::suggestion("G a a", "+ to shop/statefulset/ftp 30000-31500/TCP")]
fn a_decision_is_written_after_its_diff(#[case] keys: &str, #[case] line: &str) {
    let mut review = Driver::new();
    review.press("enter ++").press(keys).press("w").shows(line);
    assert_eq!(review.has("! widens"), line.starts_with('+'));
    assert_eq!(review.started().len(), 0);
    assert_eq!(review.press("y").started().len(), 1);
    assert_eq!(review.finished(true).hides("pending").saved(), Pending::new());
}

#[rstest]
#[case("j e 70000 enter", "is not a port")]
#[case("j e 10.0.0.0/8 enter", "selects pods, not addresses")]
#[case("/example enter a c 10.0.0.0 enter", "is not a CIDR")]
#[case("/old enter a", "the exact peer of")]
#[case("/manual enter b", "rules written by hand")]
fn a_refused_decision_says_why(#[case] keys: &str, #[case] reason: &str) {
    assert_eq!(Driver::new().press("enter").press(keys).shows(reason).effects, []);
}

#[test]
fn undoes_and_redoes_whole_steps() {
    let mut review = Driver::new();
    review.press(REFUSE_DB).press("/ftp enter * b").shows("4 pending");
    review.press("z").shows("1 pending").press("z z").shows("nothing to undo");
    review.press("ctrl-r ctrl-r").shows("4 pending").press("* a").shows("1 pending");
}

#[test]
fn warns_before_removing_rules_in_protect_mode() {
    let mut policy = fixture::policy();
    policy.spec.mode = Mode::Protect;
    Driver::new()
        .change(policy)
        .press("2 enter b w")
        .shows("protect mode, and will deny everything");
}

#[test]
fn decisions_stay_when_rules_are_learned() {
    let mut earlier = proposal("api");
    earlier.status.as_mut().unwrap().rules.drain(3..5);
    let mut review = Driver::loading(settings(""), Pending::new());
    review.store(StoreEvent::Listed(vec![earlier.into()])).press(REFUSE_DB);
    review.change(proposal("api")).shows("+2 new since you opened").shows(">~refused");
}

#[test]
fn evidence_that_moves_to_a_new_policy_is_not_new() {
    let policy = objects().into_iter().find_map(|it| it.as_policy().cloned()).unwrap();
    let mut without_status = policy.clone();
    without_status.status = None;
    let mut review = Driver::new();
    review.press("2").change(without_status).change(policy).hides("new since you opened");
}

#[test]
fn decisions_that_no_longer_fit_are_named() {
    let object = Resource::from(proposal("api"));
    let mut review = Driver::new();
    review.press(REFUSE_DB).change(refuse(&object, &RuleKey::of(&object.evidence()[1])).unwrap());
    review.press("w").shows("! skipped \"refuse").press("esc");
    review.store(StoreEvent::Deleted(object.key())).press("w").shows("no longer exists");
}

#[test]
fn a_write_takes_new_counts_and_no_unseen_addresses() {
    // As an earlier release saved it.
    let saved = [(Resource::from(proposal("api")).key(), vec![Decision::Allow("u3f9k".into())])];
    let mut review = Driver::loading(settings(""), saved.into());
    review.list().press("w y");
    let Some(Job::Write(plan)) = review.model.running() else { panic!("nothing is written") };
    let mut newer = proposal("api");
    newer.status.as_mut().unwrap().rules[1].count = 900;
    assert_eq!(plan.writes[0].apply_to(&newer.clone().into()).unwrap().evidence()[1].count, 900);
    newer.status.as_mut().unwrap().uncovered[0].peer.addresses.push("192.0.2.8".to_owned());
    assert_eq!(plan.writes[0].apply_to(&newer.into()), None);
}

#[test]
fn decisions_survive_failures_and_a_restart() {
    let mut review = Driver::new();
    let saved = review.press(REFUSE_DB).saved();
    review
        .press("w y")
        .finished(false)
        .shows("Your decisions are kept")
        .press("d")
        .shows("Write (y)");
    review.press("esc").store(StoreEvent::Failed("timeout".into(), None));
    review.press("w").shows("cannot write without a connection").list().shows("~refused");
    Driver::loading(settings(""), saved).list().shows("~refused").press("z").hides("pending");
}

#[test]
fn decisions_in_other_namespaces_are_kept() {
    let mut review = Driver::new();
    review.press(REFUSE_DB).press(":ns space jobs enter").store(StoreEvent::Listed(Vec::new()));
    review.press("w").shows("no decisions to write").shows("1 pending");
}

#[rstest]
#[case::cancel("enter", &[])]
#[case::keep("y", &[Effect::Quit])]
#[case::discard("D", &[Effect::Save(Pending::new()), Effect::Quit])]
fn quitting_with_decisions_asks(#[case] key: &str, #[case] expected: &[Effect]) {
    assert_eq!(&Driver::new().press(REFUSE_DB).press("q").press(key).effects[1..], expected);
}

#[test]
fn a_refusal_that_was_written_without_an_answer_can_be_taken_back() {
    let mut api = proposal("api");
    let db = &mut api.status.as_mut().unwrap().rules[1];
    db.selector.get_or_insert_default().match_labels = Some([("app".into(), "db".into())].into());
    let key = RuleKey::of(db);
    let mut review = Driver::new();
    review.press(REFUSE_DB).change(refuse(&api.into(), &key).unwrap());
    review.press("w").shows("skips 1 decision").press("esc a w").shows("widens");
}

#[test]
fn marked_rules_for_dns_are_never_refused() {
    let mut review = Driver::new();
    review.press("enter ++ /!old enter * b").shows("refused shop/statefulset/db");
    review.shows("allowed kube-system/dns").shows("DNS and other infrastructure are left out");
    review.press("* a").hides("refused shop/statefulset/db").shows("allowed kube-system/dns");
    let mut review = Driver::new();
    review.press("enter ++ /port:53 enter * b").hides("pending");
    review.press("esc b").shows("refused kube-system/dns").press("a").hides("pending");
}

#[test]
fn blocking_all_rows_takes_the_connections_if_only_dns_has_a_rule() {
    let mut api = proposal("api");
    let status = api.status.as_mut().unwrap();
    status.rules.truncate(1);
    status.suggestions.clear();
    Driver::new().change(api).press("enter * b").shows("--reason=unwanted").hides("pending");
}
