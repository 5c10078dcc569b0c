//! `review` without a terminal. The modules run it in tmux.

use crate::environment::Environment;

#[cfg(unix)]
mod guide;
#[cfg(unix)]
mod terminal;

const PLAIN: &str = "review --plain --dir policies --filter deployment/web";
const DIFF: &str = "diff deployment-web-egress --dir policies";

#[test]
fn needs_a_terminal_unless_it_prints_once() {
    let environment = Environment::with_proposals();
    let run = environment.run("review --dir policies");
    assert!(
        run.code == 2 && run.stderr.contains("use kubectl netenf diff --dir policies"),
        "{run}"
    );
    let screen = environment.run_ok("review --dir policies --once --ascii --readonly --filter db");
    assert!(screen.is_ascii() && screen.contains("read-only"), "{screen}");
    assert!(screen.contains("> shop/statefulset/db"), "{screen}");
}

#[test]
fn names_the_file_of_a_wrong_configuration() {
    let environment = Environment::with_proposals();
    environment.write("../.config/netenf/review.toml", "[keys]\nwrite = ['p']");
    let run = environment.run("review --dir policies --once");
    assert!(run.code == 3 && run.stderr.contains("$TEMP/.config/netenf/review.toml"), "{run}");
    assert!(run.stderr.contains("both write and promote"), "{run}");
}

#[test]
fn plain_decisions_are_written_and_stay_after_learning() {
    let environment = Environment::with_proposals();
    let answers = b"note checked\nedit 8000-8100\nrefuse\ndone\nyes\n";
    let run = environment.run_with_input(PLAIN, answers);
    assert!(run.code == 0 && run.stderr.contains("! widens"), "{run}");
    environment.run_ok("learn --input-file later.jsonl --cluster-state state.yaml --dir policies");
    let diff = environment.run(DIFF).stdout;
    assert!(["refused", "8000-8100/TCP", "checked"].iter().all(|it| diff.contains(it)), "{diff}");
    let history = environment.run_ok("history deployment-web-egress --dir policies");
    assert!(history.contains("review"), "{history}");
}

#[test]
fn plain_keeps_decisions_that_are_not_confirmed() {
    let environment = Environment::with_proposals();
    let before = environment.files("policies");
    assert_eq!(environment.run_with_input(PLAIN, b"refuse\n").code, 1);
    assert_eq!(environment.run_with_input(PLAIN, b"typo\ndone\nyes\n").code, 1);
    assert_eq!(environment.run_with_input(&format!("{PLAIN} --readonly"), b"done\nyes\n").code, 1);
    assert_eq!(environment.files("policies"), before);
    assert_eq!(environment.run_with_input(PLAIN, b"done\nyes\n").code, 0);
    assert!(environment.run(DIFF).stdout.contains("refused"));
    assert_eq!(environment.run_with_input(PLAIN, b"accept\ndone\nyes\n").code, 0);
    assert!(!environment.run(DIFF).stdout.contains("refused"));
}
