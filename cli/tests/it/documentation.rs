//! The pages under docs/ match what the commands print.

use netenf_testkit::guide::Shell;
use rstest::rstest;
use serde_json::Value;

use crate::environment::{Environment, NOW, repository};

/// Leaves the folder `policies` as the tutorial does, whose commands these are.
const PROTECT: &str = concat!(
    "export NETENF_DIR=policies; sed -n '/netenf export /q; s/^\\$ kubectl/kubectl/p' ",
    env!("CARGO_MANIFEST_DIR"),
    "/../docs/tutorial.md >~/steps; source ~/steps; test -d policies",
);

/// Gives the database of the tutorial a policy of its own.
const PROTECT_DATABASE: &str = "export NETENF_DIR=policies; \
    kubectl netenf learn --input-file flows.jsonl --cluster-state state.yaml; \
    kubectl netenf promote sts/db -n shop; kubectl netenf promote sts/db -n shop --protect --deny-uncovered all";

fn output_page() -> String {
    std::fs::read_to_string(repository().join("docs/reference/output.md")).unwrap()
}

/// `tests/cluster/guide.rs` runs the pages that need a cluster or Helm.
#[rstest]
#[case::tutorial("docs/tutorial.md", "cd ../..")]
#[case::concepts("docs/concepts.md", PROTECT_DATABASE)]
#[case::export("docs/guides/export.md", PROTECT)]
#[case::folder("docs/guides/folder.md", "")]
#[case::maintain("docs/guides/maintain.md", PROTECT)]
#[case::own_policies("docs/guides/own-policies.md", "")]
#[case::repository("docs/guides/repository.md", "")]
fn a_page_shows_the_real_output(#[case] page: &str, #[case] preparation: &str) {
    let shell = Shell::new(env!("CARGO_BIN_EXE_kubectl-netenf").as_ref());
    shell.set("NETENF_TEST_NOW", NOW);
    shell.run_ok(preparation);
    shell.follow(page, |kind, _| panic!("{kind} needs a cluster"));
}

#[test]
fn the_tutorial_has_no_warning_and_no_override() {
    let page = include_str!("../../../docs/tutorial.md");
    assert!(!page.contains("warning:"));
    assert!(!page.contains("--accept"));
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
    for place in ["docs/reference/folder.md", "docs/demo/state.yaml"] {
        let text = std::fs::read_to_string(repository().join(place)).unwrap();
        let shown: Vec<&str> =
            text.lines().filter_map(|line| Some(&line[line.find("kubectl get ")?..])).collect();
        assert!(!shown.is_empty(), "{place}");
        for line in shown {
            assert!(line.starts_with(command), "{place}: {line}");
        }
    }
}
