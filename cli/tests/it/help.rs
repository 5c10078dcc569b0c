use crate::environment::Environment;

/// The names of the commands in all groups of `--help`.
pub(crate) fn commands() -> Vec<String> {
    let help = Environment::new().run_ok("--help");
    let groups = help.split(" Commands:\n").skip(1).map(|rest| rest.split("\n\n").next().unwrap());
    let lines = groups.flat_map(str::lines);
    lines.map(|line| line.split_whitespace().next().unwrap().to_owned()).collect()
}

#[test]
fn every_visible_command_is_in_exactly_one_group() {
    let reference = Environment::new().run_ok("reference");
    let titles = reference.lines().filter_map(|line| line.strip_prefix("## "));
    let visible: Vec<&str> = titles.filter(|title| !title.contains(' ')).collect();
    assert!(visible.len() > 20, "{visible:?}");
    assert_eq!(commands(), visible);
}

#[test]
fn short_texts_follow_the_conventions_of_kubectl() {
    let environment = Environment::new();
    for command in commands() {
        let help = environment.run_ok(&format!("{command} --help"));
        let short = help.lines().next().unwrap();
        assert!(short.chars().next().unwrap().is_uppercase(), "{command}: {short}");
        assert!(!short.ends_with('.'), "{command}: {short}");
    }
    let reference = environment.run_ok("reference");
    for (flag, text) in reference.lines().filter_map(|line| line.split_once("`: ")) {
        assert!(!text.starts_with(char::is_lowercase) && !text.ends_with('.'), "{flag}: {text}");
    }
}

#[test]
fn the_short_help_fits_a_screen() {
    let environment = Environment::new();
    let main = environment.run_ok("-h");
    let mut all = vec![main.clone()];
    for command in commands() {
        assert!(main.split([' ', ',', '\n']).any(|word| word == command), "{command}");
        all.push(environment.run_ok(&format!("{command} -h")));
    }
    for help in &all {
        assert!(help.lines().count() <= 24, "{help}");
        assert!(help.lines().all(|line| line.chars().count() <= 80), "{help}");
    }
    insta::assert_snapshot!("short", all.join("-----\n"));
}

#[test]
fn the_long_help_has_all_flags() {
    let environment = Environment::new();
    let reference = environment.run_ok("reference");
    for section in reference.split("\n## ").skip(1) {
        let command = section.lines().next().unwrap();
        let help = environment.run_ok(&format!("{command} --help"));
        let names = section.lines().filter_map(|line| line.strip_prefix("- `")?.split('`').next());
        for flag in names.flat_map(|name| name.split([' ', '['])) {
            assert!(!flag.starts_with("--") || help.contains(flag), "{command} {flag}");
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

#[test]
fn a_removed_flag_is_a_usage_error_and_changes_nothing() {
    let learn = "learn --input-file flows.jsonl --fresh";
    let derive = "derive -f state.yaml --enforcer calico --save";
    let environment = Environment::with_proposals();
    let before = environment.files(".");

    for (command, removed) in [
        ("promote --all --protect", "--accept-uncovered all"),
        ("promote --all --protect", "--accept quiet"),
        ("promote --all", "--gitops out"),
        (learn, "--max-rules 1"),
        (learn, "--compat kindnet"),
        (learn, "--subjects workloads"),
        (learn, "--provider hubble"),
        (derive, "--accept-hints"),
        (derive, "--permissiveness cluster"),
        (derive, "--unknown-clients strict"),
        ("derive -f state.yaml", "--order-for argocd"),
        ("derive -f state.yaml", "--order-for flux"),
        ("status", "--check"),
        ("check --all", "--dry-run"),
        ("derive -f state.yaml", "--against policies"),
        ("diff", "--against-traffic"),
        ("diff", "-f policies"),
        ("diff", "--filename state.yaml"),
        ("diff", "--output md"),
        ("audit -f state.yaml", "--output md"),
        ("export --form native --output-dir out", "--filename state.yaml"),
        ("prune --all", "--filename state.yaml"),
        ("get -o tree", "--client deployment/web"),
        ("flows", "--watch"),
        ("install --dry-run", "-f values.yaml"),
        ("version", "--client"),
    ] {
        let run = environment.run(&format!("{command} --dir policies {removed}"));

        let flag = removed.split(' ').next().unwrap();
        let error = run.stderr.lines().next().unwrap_or_default();
        assert_eq!((run.code, run.stdout.as_str()), (2, ""), "{run}");
        assert!(error.contains(&format!("'{flag}")), "{run}");
        assert!(environment.files(".") == before, "{command} {removed} changed a file");
    }
}

#[test]
fn the_check_for_new_rules_is_accepted_by_the_name_in_its_hint() {
    let environment = Environment::with_proposals();
    let protect = "promote deploy/api -n shop --protect --accept monitor --quiet-period 9d --dry-run --dir policies";
    let failed = environment.run(protect);
    assert_eq!(failed.code, 1, "{failed}");
    assert!(failed.stderr.contains("--accept new-rules"), "{failed}");
    environment.run_ok(&format!("{protect} --accept new-rules"));
}
