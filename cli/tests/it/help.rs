use crate::environment::Environment;

/// The names of the commands that `--help` lists.
pub(crate) fn commands() -> Vec<String> {
    let help = Environment::new().run_ok("--help");
    let list = help.split("Commands:\n").nth(1).unwrap().split("\n\n").next().unwrap();
    let names = list.lines().filter(|line| !line.starts_with("   "));
    names
        .map(|line| line.split_whitespace().next().unwrap().to_owned())
        .filter(|name| name != "help")
        .collect()
}

#[test]
fn short_texts_follow_the_conventions_of_kubectl() {
    let environment = Environment::new();
    for command in commands() {
        let help = environment.run_ok(&format!("{command} -h"));
        let short = help.lines().next().unwrap();
        assert!(short.chars().next().unwrap().is_uppercase(), "{command}: {short}");
        assert!(!short.ends_with('.'), "{command}: {short}");
        let flags = help.lines().filter(|line| line.trim_start().starts_with('-'));
        let texts = flags.filter_map(|line| line.trim_start().split_once("  "));
        for (flag, text) in texts {
            let text = text.trim();
            let first = text.chars().next().unwrap();
            assert!(!first.is_lowercase(), "{command} {flag}: {text}");
            assert!(!text.ends_with('.'), "{command} {flag}: {text}");
        }
    }
}

#[test]
fn help_of_every_command() {
    let environment = Environment::new();
    insta::assert_snapshot!("main", environment.run("--help"));
    for command in commands() {
        insta::assert_snapshot!(command.as_str(), environment.run(&format!("{command} --help")));
    }
}

#[test]
fn shows_the_help_without_a_command() {
    let environment = Environment::new();
    let run = environment.run("");
    assert_eq!((run.code, run.stdout.as_str()), (2, ""));
    assert!(run.stderr.contains("Usage: kubectl netenf"), "{run}");
}
