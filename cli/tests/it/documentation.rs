//! The pages under docs/ match what the commands print.

use std::fmt::Write as _;

use serde_json::Value;

use crate::environment::{Environment, repository};

fn output_page() -> String {
    std::fs::read_to_string(repository().join("docs/reference/output.md")).unwrap()
}

/// Runs the commands in the console blocks of a page, and returns the page with their real output.
fn with_real_output(page: &str) -> String {
    let environment = Environment::of_whole_demo();
    let mut result = String::new();
    let mut is_console = false;
    for line in page.lines() {
        if line.starts_with("```") {
            is_console = line == "```console";
        }
        if !is_console || line == "```console" {
            let _ = writeln!(result, "{line}");
        } else if let Some(command) = line.strip_prefix("$ ") {
            let _ =
                write!(result, "{line}\n{}", terminal_output(&environment, command, "policies"));
        }
    }
    result
}

/// Standard output and error of a command, in the order in which a terminal shows them.
fn terminal_output(environment: &Environment, command: &str, folder: &str) -> String {
    let arguments: Vec<&str> =
        command.strip_prefix("kubectl netenf ").unwrap().split(' ').collect();
    let file = std::fs::File::create(environment.path("../terminal")).unwrap();
    let mut process = environment.command(&arguments);
    process.env("NETENF_DIR", folder).stdout(file.try_clone().unwrap()).stderr(file);
    let code = process.status().unwrap().code();
    let output = environment.read("../terminal");
    assert!(matches!(code, Some(0 | 1)), "{command}\n{output}");
    output
}

#[test]
fn the_tutorial_shows_the_real_output() {
    let path = repository().join("docs/tutorial.md");
    let page = std::fs::read_to_string(&path).unwrap();
    assert!(page.contains("```console\n$ "), "the page has no commands");
    let expected = with_real_output(&page);
    assert!(
        !expected.contains("\nwarning:") && !expected.contains("PREFLIGHT  warn"),
        "{expected}"
    );
    if std::env::var_os("UPDATE_EXPECTED").is_some() {
        return std::fs::write(path, expected).unwrap();
    }
    assert!(page == expected, "run this test with UPDATE_EXPECTED=1 to write:\n{expected}");
}

/// The README's commands are for a cluster, for which the demo's files stand in.
#[test]
fn the_readme_shows_lines_of_the_real_output() {
    const OWN: &str = "--cluster-state state.yaml --cluster-state deploy";
    let environment = Environment::of_whole_demo();
    environment
        .run_ok("learn -n shop --input-file flows.jsonl --cluster-state state.yaml --dir policies");
    let page = std::fs::read_to_string(repository().join("README.md")).unwrap();
    let blocks = page.split("```console").skip(1).map(|rest| rest.split("```").next().unwrap());
    let steps: Vec<&str> = blocks.flat_map(|block| block.split("\n$ ").skip(1)).collect();
    assert!(steps.len() > 5, "{steps:?}");
    for step in steps {
        let mut shown = step.lines();
        let command = shown.next().unwrap();
        let (flags, folder) = if command.contains(" audit ") {
            (format!(" {OWN} --input-file flows.jsonl"), "")
        } else if command.contains(" violations ") || command.contains(" --into ") {
            (format!(" {OWN} --input-file dropped.jsonl"), "")
        } else {
            (String::new(), "policies")
        };
        let output = terminal_output(&environment, &format!("{command}{flags}"), folder);
        let mut real = output.lines();
        for line in shown {
            assert!(real.any(|printed| printed == line), "{command} lacks {line:?}:\n{output}");
        }
    }
}

/// The path of the first field that `shown` has and `real` lacks.
fn missing_field(shown: &Value, real: &Value, place: &str) -> Option<String> {
    match (shown, real) {
        (Value::Object(shown), Value::Object(real)) => shown.iter().find_map(|(name, value)| {
            let place = format!("{place}.{name}");
            match real.get(name) {
                Some(real) => missing_field(value, real, &place),
                None => Some(place),
            }
        }),
        (Value::Array(shown), Value::Array(real)) => shown.iter().find_map(|value| {
            let all: Vec<Option<String>> =
                real.iter().map(|real| missing_field(value, real, &format!("{place}[]"))).collect();
            if all.contains(&None) {
                None
            } else {
                all.into_iter().next().flatten().or(Some(place.to_owned()))
            }
        }),
        (Value::Object(_) | Value::Array(_), _) | (_, Value::Object(_) | Value::Array(_)) => {
            Some(place.to_owned())
        }
        (Value::Null, _) | (_, Value::Null) => None,
        (shown, real) => (std::mem::discriminant(shown) != std::mem::discriminant(real))
            .then(|| place.to_owned()),
    }
}

#[test]
fn json_examples_match_the_output() {
    let environment = Environment::with_proposals();
    environment.run_ok("promote deployment/web -n shop --direction egress --dir policies");
    environment.run_ok("learn --input-file later.jsonl --cluster-state state.yaml --dir policies");
    let text = output_page();
    let mut examples = 0;
    for section in text.split("\n## ").skip(1) {
        let Some((before, after)) = section.split_once("```json\n") else { continue };
        let shown: Value = serde_json::from_str(after.split("```").next().unwrap()).unwrap();
        let command = before.rsplit("`kubectl netenf ").next().unwrap().split('`').next().unwrap();
        let run = environment.run(command);
        assert!(run.code <= 1, "{command}\n{run}");
        let stream = serde_json::Deserializer::from_str(&run.stdout).into_iter::<Value>();
        let real: Vec<Value> = stream.collect::<Result<_, _>>().unwrap();
        let fits = real.iter().any(|real| missing_field(&shown, real, "").is_none());
        assert!(fits, "{command} prints no {:?}\n{run}", missing_field(&shown, &real[0], ""));
        examples += 1;
    }
    assert!(examples >= 10, "only {examples} examples are shown");
}

#[test]
fn lists_every_command_with_json_output() {
    let text = output_page();
    let environment = Environment::new();
    for command in crate::help::commands() {
        let help = environment.run_ok(&format!("{command} --help"));
        let output = help.lines().find(|line| line.contains("--output <"));
        if output.is_some() {
            assert!(text.contains(&format!("`kubectl netenf {command}")), "{command}");
        }
    }
}

#[test]
fn lists_every_environment_variable() {
    let text = output_page();
    for name in ["NETENF_DIR", "NETENF_AUTHOR", "USER", "LOGNAME", "NO_COLOR", "TERM"] {
        assert!(text.contains(&format!("`{name}`")), "{name}");
    }
}

/// The names in the first cells of table rows.
fn first_cells(text: &str) -> Vec<&str> {
    let rows = text.lines().filter_map(|line| line.strip_prefix("| ")?.split(" |").next());
    rows.flat_map(|cell| cell.split(", ")).collect()
}

#[test]
fn explains_every_skip_reason() {
    let text = std::fs::read_to_string(repository().join("docs/reference/reasons.md")).unwrap();
    let explained = first_cells(&text);
    let source =
        std::fs::read_to_string(repository().join("crates/learn/src/classify.rs")).unwrap();
    let variants =
        source.split("pub enum SkipReason {").nth(1).unwrap().split("\n}").next().unwrap();
    let variants = variants.lines().map(str::trim).filter(|line| !line.starts_with("///"));
    let skipped: Vec<&str> = variants.filter_map(|line| line.strip_suffix(',')).collect();
    assert!(skipped.len() > 20, "{skipped:?}");
    let words =
        std::fs::read_to_string(repository().join("cli/src/output/skip_reason.rs")).unwrap();
    for reason in &skipped {
        let (_, rest) = words.split_once(&format!("(\"{reason}\", \"")).expect(reason);
        let plain = rest.split('"').next().unwrap();
        assert!(text.contains(plain), "the page lacks the words of {reason}: {plain}");
    }
    let uncovered: Vec<String> =
        netenf_api::UncoveredReason::ALL.iter().map(ToString::to_string).collect();
    for reason in skipped.into_iter().chain(uncovered.iter().map(String::as_str)) {
        assert!(explained.contains(&reason), "{reason} is not explained");
    }
}

#[test]
fn one_command_gets_the_objects_everywhere() {
    let command = &netenf_objects::resource::GetState.to_string();
    for place in ["docs/guides/folder.md", "docs/demo/state.yaml"] {
        let text = std::fs::read_to_string(repository().join(place)).unwrap();
        let shown: Vec<&str> =
            text.lines().filter_map(|line| Some(&line[line.find("kubectl get ")?..])).collect();
        assert!(!shown.is_empty(), "{place}");
        for line in shown {
            assert!(line.starts_with(command), "{place}: {line}");
        }
    }
}
