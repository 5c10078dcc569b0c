use netenf_testkit::tmux::Tmux;

use super::*;

/// Set for the copy of the test that runs in the terminal.
const INNER: &str = "NETENF_TEST_PANIC";

#[test]
#[ignore = "needs tmux; `make test-all` runs it"]
fn a_panic_on_another_thread_restores_the_terminal() {
    if std::env::var_os(INNER).is_some() {
        install_panic_hook();
        let _screen = Screen::enter(&"mouse = true".parse().unwrap()).unwrap();
        std::thread::spawn(|| panic!("on purpose")).join().unwrap();
    }
    let Some(tmux) = Tmux::start(160, 24) else { return };
    let test = std::env::current_exe().unwrap();
    tmux.run(&format!("{INNER}=1 '{}' --ignored a_panic_on_another_thread", test.display()));
    tmux.await_exit(101);
    tmux.await_text("on purpose\nhint: please report this bug with");
    assert!(tmux.home().join(".local/state/netenf/review-panic.log").exists());
}
