//! `get --watch` and `violations --watch` in a pipe.

use std::io::{BufRead as _, BufReader};
use std::process::{Child, Stdio};
use std::sync::mpsc::{Receiver, channel};

use netenf_testkit::background::Background;
use netenf_testkit::control_plane::Options;
use netenf_testkit::deadline::wait_for;
use rustix::process::Signal;
use serde_json::{Value, json};

use super::user::User;
use crate::kubectl::{Kubectl, TIMEOUT};
use crate::namespace::{NAME, POLICY};
use crate::objects::{policy, violation};
use crate::{admin, new_plane};

/// A command whose first lines are read, as by `head`.
struct Head {
    child: Child,
    lines: Receiver<String>,
}

impl Head {
    fn start(user: User<'_>, words: &str, count: usize) -> Self {
        let mut child =
            user.command(words).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
        let (output, (sender, lines)) = (BufReader::new(child.stdout.take().unwrap()), channel());
        let mut first = output.lines().map_while(Result::ok).take(count);
        std::thread::spawn(move || first.try_for_each(|line| sender.send(line)));
        Self { child, lines }
    }

    fn line(&self) -> String {
        self.lines.recv_timeout(TIMEOUT).unwrap()
    }

    fn port(&self) -> Value {
        serde_json::from_str::<Value>(&self.line()).unwrap()["dstPort"].take()
    }
}

impl Drop for Head {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

#[test]
fn each_change_is_printed_once_although_the_server_restarts_and_forgets_its_history() {
    let mut plane = new_plane(Options::default());
    let admin = plane.user("ada", Some("system:masters")).unwrap();
    let (kubectl, user) =
        (Kubectl::in_new_namespace(&admin, "shop"), User { client: &admin, namespace: "shop" });
    let report = |last: u16| {
        let violations: Vec<Value> = (1..=last).map(violation).collect();
        kubectl.patch_status(POLICY, &json!({"status": {"violations": violations}}));
    };
    kubectl.apply(&policy(NAME, "monitor"));
    report(1);
    let mut violations = Head::start(user, "violations --watch -o json", 3);
    let table = Head::start(user, "get -w", 3);
    let modes = Head::start(user, r#"get -w -o jsonpath={.spec.mode}{"\n"}"#, 2);
    assert_eq!(modes.line(), user.run(&format!("get {NAME} -o jsonpath={{.spec.mode}}")));
    let (titles, row) = (table.line(), table.line());
    assert_eq!((violations.port(), titles.find("STATE")), (json!(1), row.find("monitor")));
    kubectl.apply(&policy(NAME, "protect"));
    let changed = row.replace("monitor", "protect(not-enforced)");
    assert!(table.line().split_whitespace().take(3).eq(changed.split_whitespace().take(3)));

    assert_eq!(modes.line(), "protect");

    report(2);
    assert_eq!(violations.port(), 2);
    plane.forget_history().unwrap();
    report(3);
    assert_eq!(violations.port(), 3);

    report(4);
    let status = wait_for(TIMEOUT, "the command ends", || Ok(violations.child.try_wait()?));
    assert_eq!(status.unwrap().code(), Some(0));
}

#[test]
fn a_command_lists_the_policies_once() {
    Kubectl::in_new_namespace(admin(), "one-list").apply(&policy(NAME, "monitor"));
    let user = User { client: admin(), namespace: "one-list" };
    for (words, end) in [
        ("get -w", "watch=true"),
        ("violations -w", "watch=true"),
        ("diff --connectivity -o json", "leftOut"),
    ] {
        let command = Background::start(user.command(&format!("{words} -v=6")));
        command.expect(end);
        let log = command.stop(Signal::TERM);
        let is_list =
            |line: &&str| line.contains("/workloadnetworkpolicies?") && line.contains("limit=");
        assert_eq!(log.lines().filter(is_list).count(), 1, "{words}\n{log}");
    }
}
