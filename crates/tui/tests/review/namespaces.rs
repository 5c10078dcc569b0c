use netenf_analysis::preflight::CheckName;
use netenf_proposals::fixture;
use netenf_proposals::protection::{Scope, Scopes};
use netenf_tui::{
    Effect, Job, Message, NamespaceEvent, NamespaceQuery, Outcome, Pending, Settings, Start,
    StoreEvent, screenshot,
};
use netenf_workflow::{
    ConnectionState, ConnectionStatus, NamespaceState, NamespaceStatus, NamespaceStep, Opening,
};
use ratatui::crossterm::event::{Event, KeyCode};
use rstest::rstest;

use crate::driver::{Driver, outcome, settings};

const NOTHING: [&str; 0] = [];

fn status(name: &str, state: NamespaceState, step: Option<NamespaceStep>) -> NamespaceStatus {
    let undecided = Some(if name == "shop" { 2 } else { 0 });
    let is_closed = matches!(state, NamespaceState::Trial(_) | NamespaceState::Protected);
    let open_pods = Some(if is_closed { 0 } else { 3 });
    NamespaceStatus { scopes: None, name: name.to_owned(), state, undecided, open_pods, step }
}

fn statuses() -> Vec<NamespaceStatus> {
    use NamespaceState as State;
    use NamespaceStep as Step;
    let time = |text: &str| text.parse().ok();
    let monitoring = State::Monitoring { missing_time: 7200, until: time("2026-09-03T14:00:00Z") };
    vec![
        status("blog", State::Open, Some(Step::Monitor)),
        status("chat", monitoring, Some(Step::Protect)),
        status("mail", State::Trial(time("2026-09-03T12:09:00Z")), Some(Step::Confirm)),
        status("pay", State::Protected, None),
        status("shop", State::Ready, Some(Step::Protect)),
        NamespaceStatus::forbidden("vault"),
        status("wiki", State::Suspended, Some(Step::Resume)),
    ]
}

pub(crate) fn connection(port: u16, state: ConnectionState) -> ConnectionStatus {
    ConnectionStatus {
        id: format!("c{port}"),
        client: "shop/deployment/web".to_owned(),
        server: "shop/statefulset/db".to_owned(),
        ports: format!("{port}/TCP"),
        state,
        evidence: "seen 3 times".to_owned(),
        is_guess: false,
        is_essential: false,
        opening: Opening::Narrowest,
    }
}

fn connections() -> Vec<ConnectionStatus> {
    use ConnectionState::{Allowed, KeptBlocked, Undecided};
    let all = [(81, Undecided), (82, Undecided), (83, KeptBlocked), (84, Allowed)];
    all.map(|(port, state)| connection(port, state)).into()
}

fn listed() -> Driver {
    let settings = Settings { start: Start::Namespaces, ..settings("") };
    let mut review = Driver::loading(settings, Pending::new());
    review.event(Event::Resize(80, 14)).list();
    review.send(Message::Namespaces(NamespaceEvent::Listed(statuses())));
    review
}

pub(crate) fn opened() -> Driver {
    let mut review = listed();
    review.press("enter").connections(connections());
    review
}

impl Driver {
    pub(crate) fn connections(&mut self, all: Vec<ConnectionStatus>) -> &mut Self {
        self.send(Message::Namespaces(NamespaceEvent::Connections("shop".to_owned(), all)))
    }

    /// Ends the last dry run with a change, which has to wait for these seconds.
    fn planned(&mut self, wait: i64) -> &mut Self {
        let planned =
            Outcome { objects: vec![fixture::policy().into()], wait, ..outcome(true, "") };
        self.send(Message::Checked(self.last_dry_run().unwrap(), planned))
    }
}

#[test]
fn pictures() {
    insta::assert_snapshot!([listed(), opened()].map(|review| screenshot(&review.model)).concat());
}

#[rstest]
#[case("g p", "promote namespace/blog")]
#[case("p", "promote --protect namespace/shop")]
#[case("k k p", "confirm namespace/mail")]
#[case("G p", "promote --resume namespace/wiki")]
#[case("B i", "promote namespace/shop --scope=namespace --direction=ingress")]
#[case("B e", "promote namespace/shop --scope=namespace --direction=egress")]
#[case("k B i", "promote --protect namespace/pay --scope=namespace --direction=ingress")]
#[case("B w", "promote namespace/shop --scope=workload")]
#[case("k X", "demote --suspend namespace/pay")]
#[case("3 X", "demote --suspend namespace/shop")]
fn a_step_runs_the_command_that_it_shows(#[case] keys: &str, #[case] command: &str) {
    let mut review = listed();
    review.event(Event::Resize(120, 14));
    review.press(keys).planned(0).shows(&format!("$ kubectl netenf {command} --context staging"));
    assert_eq!(review.press("y").started(), [command]);
}

#[rstest]
#[case("a", "allow c81 -n shop")]
#[case("j j a", "allow c83 -n shop")]
#[case("v G a", "allow c81 c82 c83 -n shop")]
#[case("b", "ack c81 --reason=unwanted -n shop")]
#[case("A old enter", "ack c81 --reason=old -n shop")]
#[case("G b", "ack --remove-rules c84 --reason=unwanted -n shop")]
fn a_decision_runs_the_command_that_it_shows(#[case] keys: &str, #[case] command: &str) {
    let mut review = opened();
    review.press(keys).planned(0).shows(&format!("$ kubectl netenf {command}"));
    assert_eq!(review.press("y").started(), [command]);
}

#[rstest]
#[case::among_others("v G a", "allow c82 c83 -n shop")]
#[case::alone("a", "allow c81 -n shop")]
fn a_guess_is_marked_and_only_allowed_alone(#[case] keys: &str, #[case] command: &str) {
    let mut all = connections();
    all[0].is_guess = true;
    let mut review = listed();
    review.press("enter").connections(all).shows("guessed");
    assert_eq!(review.press(keys).planned(0).press("y").started(), [command]);
}

#[rstest]
#[case::all_marked("* b", "ack c81 c82 --reason=unwanted -n shop")]
#[case::in_a_range("v G b", "ack c81 c82 --reason=unwanted -n shop")]
#[case::with_a_reason("* A old enter", "ack c81 c82 --reason=old -n shop")]
#[case::alone("G b", "ack --remove-rules c84 --reason=unwanted -n shop")]
fn an_essential_connection_is_only_blocked_alone(#[case] keys: &str, #[case] command: &str) {
    let mut all = connections();
    all[3].is_essential = true;
    let mut review = listed();
    review.press("enter").connections(all);
    assert_eq!(review.press(keys).planned(0).press("y").started(), [command]);
}

#[test]
fn marking_only_essential_connections_blocks_nothing() {
    let mut all = connections();
    all[0].is_essential = true;
    let mut review = listed();
    review.press("enter").connections(all);
    review.press("space b").shows("DNS and other infrastructure are left out");
    assert_eq!(review.last_dry_run(), None);
}

#[test]
fn a_chosen_scope_is_shown() {
    let mut all = statuses();
    let shop = all.iter_mut().find(|status| status.name == "shop").unwrap();
    shop.scopes = Some(Scopes { egress: Scope::Open, ingress: Scope::Namespace, are_chosen: true });
    let mut review = listed();
    review.event(Event::Resize(120, 14)).send(Message::Namespaces(NamespaceEvent::Listed(all)));
    review.shows("namespace (ingress)");
    review.press("B").shows("shop has the scope namespace (ingress).");
}

#[test]
fn a_decision_moves_the_cursor_to_the_next_undecided_connection() {
    let mut review = opened();
    review.press("a").planned(0).press("y").finished(true);
    assert_eq!(
        review.press("b").planned(0).press("y").started()[1],
        "ack c82 --reason=unwanted -n shop"
    );
}

#[test]
fn a_row_that_takes_the_place_of_the_shown_one_is_not_decided() {
    let mut review = opened();
    review.send(Message::Drawn).connections(connections().split_off(1));
    review.event(Event::Key(KeyCode::Char('a').into())).shows("the row has just changed");
    assert_eq!(review.last_dry_run(), None);
}

#[rstest]
#[case::selected("", 0)]
#[case::marked("space G", 0)]
#[case::in_a_range("v j j", 1)]
fn a_replaced_row_is_only_decided_after_time_to_see_it(#[case] keys: &str, #[case] gone: usize) {
    let mut left = connections();
    left.remove(gone);
    for (seconds, is_decided) in [(0, false), (1, true)] {
        let mut review = opened();
        review.press(keys).connections(left.clone()).wait(seconds).press("b");
        assert_eq!(review.last_dry_run().is_some(), is_decided);
    }
}

#[test]
fn a_suspended_namespace_asks_for_decisions_before_it_is_resumed() {
    let suspended = status("shop", NamespaceState::Suspended, Some(NamespaceStep::Resume));
    let event = NamespaceEvent::Listed(vec![suspended]);
    listed().send(Message::Namespaces(event)).shows("shop suspended 2 3 decide");
}

#[test]
fn missing_rights_in_one_namespace_do_not_stop_the_suspension_of_another() {
    let mut review = listed();
    review.store(StoreEvent::Forbidden).press("X").shows("the review is read-only");
    let started = review.press("k X").planned(0).press("y").started();
    assert_eq!(started, ["demote --suspend namespace/pay"]);
}

#[rstest]
fn a_suspension_follows_a_running_change_without_waiting_for_the_agent(
    #[values(true, false)] is_success: bool,
) {
    let mut review = listed();
    review.press("p").planned(0).press("y esc X");
    assert_eq!(review.effects.last(), Some(&Effect::StopWaiting));
    let started = review.finished(is_success).planned(0).press("y").started();
    assert_eq!(started, ["promote --protect namespace/shop", "demote --suspend namespace/shop"]);
}

#[test]
fn a_confirmation_keeps_the_plan_that_was_agreed_to() {
    let mut review = listed();
    review.press("k k p").planned(60).press("y");
    let other = Outcome { objects: vec![fixture::proposal().into()], ..outcome(true, "") };
    review.send(Message::Checked(review.last_dry_run().unwrap(), other)).wait(1);
    let Some(Effect::Start(Job::Run(command))) = review.effects.last() else { panic!("no job") };
    assert_eq!(command.results, [fixture::policy().into()]);
}

#[test]
fn the_cursor_and_the_preview_stay_with_their_connection() {
    let dropped = |port| connection(port, ConnectionState::Dropped);
    let mut review = opened();
    review.connections([vec![dropped(80)], connections()].concat()).press("a").planned(0);
    review.connections(vec![dropped(79)]).shows("db 81/TCP: seen 3 times");
    assert_eq!(review.press("y").started(), ["allow c81 -n shop"]);
}

#[test]
fn a_confirmation_waits_for_late_flows_and_can_be_cancelled() {
    let waiting = || {
        let mut review = listed();
        review.press("k k p").planned(60).press("y").planned(60).wait(59).shows("waiting 1s");
        review
    };
    assert_eq!(waiting().started(), NOTHING);
    assert_eq!(waiting().press("esc").wait(1).started(), NOTHING);
    assert_eq!(waiting().wait(1).started(), ["confirm namespace/mail"]);
}

#[test]
fn failed_checks_are_only_accepted_by_their_own_key() {
    let mut review = listed();
    assert_eq!(review.press("p").checked(&[CheckName::Window]).press("y").started(), NOTHING);
    let started = review.press("A").planned(0).press("y").started();
    assert_eq!(started, ["promote --protect namespace/shop --accept=window"]);
}

#[test]
fn only_what_is_shown_is_read() {
    let query = |open: Option<&str>| Some(NamespaceQuery { open: open.map(str::to_owned) });
    let mut review = listed();
    assert_eq!(review.press("j enter").shows("may not read").model.namespace_query(), query(None));
    assert_eq!(review.press("g enter").model.namespace_query(), query(Some("blog")));
    assert_eq!(review.effects, [Effect::Watch(Some("blog".to_owned()))]);
    review.connections(connections()).hides("81/TCP");
    assert_eq!(review.press("1").model.namespace_query(), None);
}

#[test]
fn read_only_mode_changes_no_namespace() {
    assert_eq!(opened().press("r a b A p X esc p X").effects, []);
}

#[test]
fn text_from_the_cluster_is_escaped() {
    let mut hostile = connection(81, ConnectionState::Undecided);
    (hostile.server, hostile.evidence) = ("a\u{1b}[2J".to_owned(), "b\u{7}\n".to_owned());
    let mut review = opened();
    for keys in ["", "a"] {
        review.connections(vec![hostile.clone()]).press(keys);
        if review.last_dry_run().is_some() {
            review.planned(0);
        }
        review.shows(r"a\u{1b}[2J 81/TCP: b\u{7}");
    }
}
