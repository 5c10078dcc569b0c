use clap::CommandFactory as _;

use super::{Cli, normalize_arguments};

fn normalized(line: &str) -> String {
    let args = line.split(' ').map(Into::into);
    let out: Vec<String> =
        normalize_arguments(args).into_iter().map(|arg| arg.into_string().unwrap()).collect();
    out.join(" ")
}

#[test]
fn clap_accepts_the_definition_of_the_command_line() {
    Cli::command().debug_assert();
}

#[test]
fn not_negates_the_next_filter() {
    let flows = |arguments: &str| normalized(&format!("netenf flows {arguments}"));
    assert_eq!(flows("--not --peer host"), "netenf flows --not-peer host");
    assert_eq!(flows("--not --peer=host --port 80"), "netenf flows --not-peer=host --port 80");
    assert_eq!(flows("--not web"), "netenf flows --not web", "the command reports the error");
    assert_eq!(flows("--not --dir x"), "netenf flows --not --dir x", "no filter follows");
}

#[test]
fn usage_lines_start_with_kubectl_unless_called_as_netenf() {
    assert_eq!(normalized("/usr/bin/kubectl-netenf get"), "kubectl netenf get");
    assert_eq!(normalized("./netenf get"), "netenf get");
}

#[test]
fn as_names_a_form_only_for_export() {
    assert_eq!(
        normalized("netenf export --as wnp --as jane"),
        "netenf export --form wnp --as jane"
    );
    assert_eq!(normalized("netenf export --as=native"), "netenf export --form=native");
    assert_eq!(normalized("netenf get -n export --as wnp"), "netenf get -n export --as wnp");
}
