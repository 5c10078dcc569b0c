//! Templates, the tree and the external diff. Tests on a cluster compare templates with kubectl.

use rstest::rstest;

use crate::environment::Environment;

#[test]
fn templates_work_on_the_json_of_each_verb() {
    let environment = Environment::with_proposals();
    environment.run_ok("promote --all --dir policies");
    environment.run_ok("learn --input-file later.jsonl --cluster-state state.yaml --dir policies");
    environment.write("columns.txt", "\u{feff}ID POLICY\r\n.id .policy.name\r\n");
    for (line, expected) in [
        ("get sts/db --no-headers -o custom-columns=MODE:.spec.mode", "monitor\n"),
        ("violations -ojsonpath={.items[*].id}", "vf760ecfd"),
        (
            "violations -o custom-columns-file=columns.txt",
            "ID          POLICY\nvf760ecfd   deployment-web-egress\n",
        ),
        ("status --output=go-template={{.errors}}", "0"),
        ("get -o jsonpath=\u{1b}{'\\t'}", "\\u{1b}\t"),
    ] {
        assert_eq!(environment.run_ok(&format!("{line} --dir policies")), expected, "{line}");
    }
}

#[test]
fn a_stream_has_one_row_for_each_record_and_one_title() {
    let environment = Environment::new();
    let flows = |format| environment.run_ok(&format!("flows --input-file flows.jsonl -o {format}"));
    let table = flows("custom-columns=VERDICT:.flow.verdict");
    assert!(table.starts_with("VERDICT\nFORWARDED\n"), "{table}");
    assert_eq!(table.lines().count(), flows("json").lines().count() + 1);
}

#[rstest]
#[case("jsonpath", 2, "the template is empty")]
#[case("jsonpath={.items", 2, "expected \"}\" at the end")]
#[case("jsonpath={end}", 2, "{end} has no {range}")]
#[case("jsonpath={.items[?(@.a==1&&@.b==2)]}", 2, "a filter has at most one of")]
#[case("jsonpath={.items[::0]}", 2, "must be positive")]
#[case(&format!("jsonpath={{{}", "[?(".repeat(9999)), 2, "levels are nested")]
#[case("jsonpath={.items[-99]}", 3, "index -99 is outside")]
#[case("jsonpath-file=missing", 3, "cannot read the template missing")]
#[case("jsonpath-as-json={.kind}", 2, "jsonpath=, go-template=, custom-columns=")]
#[case("go-template={{.kind", 2, "cannot parse -o go-template")]
#[case("go-template={{base64decode .kind}}", 3, "base64decode")]
#[case(r#"go-template={{define "a"}}{{template "a"}}{{end}}{{template "a"}}"#, 3, "cannot apply")]
#[case("go-template={{range .items}}", 2, "exactly one {{end}}")]
#[case("go-template=a{{end}}b", 2, "exactly one {{end}}")]
#[case("custom-columns=NAME", 2, "is not TITLE:PATH")]
fn a_wrong_template_is_an_error(#[case] format: &str, #[case] code: i32, #[case] message: &str) {
    let run = Environment::with_proposals().run_args(&["get", "--dir", "policies", "-o", format]);
    assert!(run.code == code && run.stdout.is_empty() && run.stderr.contains(message), "{run}");
}

#[test]
fn the_tree_shows_the_peers_of_each_workload() {
    let environment = Environment::with_proposals();
    let tree = |flags| environment.run_ok(&format!("get --dir policies -o tree {flags}"));
    insta::assert_snapshot!(tree("deploy/web"), @"
    shop/deployment/web
    ├─ deployment-web-egress (stable)
    │  ├─ -> kube-system/dns  53/TCP, 53/UDP
    │  ├─ -> shop/deployment/api  8080/TCP
    │  ├─ -> external/api.example.com  uncovered: external [ujr958z]
    │  └─ -> shop/statefulset/db  uncovered: never answered [uv1v9c5]
    └─ deployment-web-ingress (learning)
       └─ <- node/n2  uncovered: never answered [u986z0k]
    ");
    insta::assert_snapshot!(tree("--from deploy/api --to shop/sts/db"), @"
    shop/deployment/api
    └─ deployment-api-egress (stable)
       └─ -> shop/statefulset/db  5432/TCP
    shop/statefulset/db
    └─ statefulset-db-ingress (stable)
       └─ <- shop/deployment/api  5432/TCP
    ");
    assert_eq!(tree("--from other/deploy/api"), "");
    for flags in ["--from deploy/api", "-o tree --to db", "-o tree --watch"] {
        assert_eq!(environment.run(&format!("get --dir policies {flags}")).code, 2, "{flags}");
    }
}

#[rstest]
#[case("diff -u", "yaml", 1, "/shop.statefulset-db-ingress.yaml")]
#[case("true", "yaml", 0, "no differences")]
#[case("true", "text", 1, "+ allow")]
#[case("", "yaml", 1, "+++ b/shop/statefulset-db-ingress")]
#[case("diff --wrong", "yaml", 3, "error: diff failed")]
#[case("missing", "yaml", 3, "error: cannot run missing")]
fn diff_runs_the_external_program(
    #[case] program: &str,
    #[case] format: &str,
    #[case] code: i32,
    #[case] text: &str,
) {
    let environment = Environment::with_proposals();
    let before = environment.files(".");
    let mut command = environment.command(&["diff", "sts/db", "--dir", "policies", "-o", format]);
    command.env("KUBECTL_EXTERNAL_DIFF", program).env("TMPDIR", environment.path("."));
    let run = environment.run_command(&mut command, b"");
    assert!(run.code == code && run.to_string().contains(text), "{run}");
    assert!(environment.files(".") == before, "temporary files are left");
}
