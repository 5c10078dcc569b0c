//! Valid files that are rare, and the messages about invalid ones.

use rstest::rstest;

use super::{DENY, WEB, repository};
use crate::environment::{Environment, Run};

const POLICY: &str = "apiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\nmetadata: {name: web}\n\
    spec:\n  podSelector: {matchLabels: {app: web}}\n  ingress:";

fn run(environment: &Environment, words: &str) -> Run {
    environment.run_command(&mut environment.command(&words.split(' ').collect::<Vec<_>>()), b"")
}

fn allow(environment: &Environment) -> Run {
    run(environment, "allow --into repo --from 192.0.2.1 --to default/deployment/web:80")
}

#[rstest]
#[case::many_comments(format!("\n{}  - ports: [{{port: 1}}]\n", "  # why\n".repeat(40)))]
#[case::comment_before_an_empty_list(" # why\n    []\n".to_owned())]
#[case::many_documents(format!(" []\n{}", "---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}\n".repeat(1100)))]
fn a_policy_gets_its_rule_and_keeps_its_comments(#[case] rest: String) {
    let environment = repository("web.yaml WEB");
    environment.write("repo/p.yaml", format!("{POLICY}{rest}"));
    environment.write(
        "repo/kustomization.yaml",
        format!("resources:\n{}- web.yaml\n- p.yaml\n", "# off\n".repeat(40)),
    );
    let run = allow(&environment);
    let text = std::fs::read_to_string(environment.path("repo/p.yaml")).unwrap();
    assert!(run.code == 0 && text.contains("192.0.2.1/32"), "{run}");
    assert_eq!(text.matches("# why").count(), rest.matches("# why").count());
}

#[test]
fn an_encrypted_file_fails_the_audit_and_no_patch() {
    let environment = repository("web.yaml WEB\n deny.yaml DENY");
    environment.write("repo/secret.yaml", b"\0GITCRYPT\0\xff\x01\x02");
    for (run, code) in [(run(&environment, "audit -f repo"), 3), (allow(&environment), 0)] {
        assert!(run.code == code && run.to_string().contains("git-crypt"), "{run}");
    }
}

#[rstest]
#[case::duplicate_key(
    "a.yaml {apiVersion: v1, kind: Pod, kind: Pod}",
    "kind is given twice: put --- between two objects\n"
)]
#[case::path("a;b/kustomization.yaml namespace: a", "-k 'repo/a;b'")]
fn messages_are_for_users(#[case] file: &str, #[case] text: &str) {
    let run = run(&repository(file), "check --all -f repo");
    assert!(run.to_string().contains(text), "{run}");
}

#[rstest]
#[case::property("var target = click.target;", 0)]
#[case::address("var target = 'http://click.target';", 1)]
fn a_property_in_a_script_is_no_certain_call(#[case] line: &str, #[case] code: i32) {
    let web = WEB.replace("main}]", "main, volumeMounts: [{name: a, mountPath: /a}]}], volumes: [{name: a, configMap: {name: a}}]");
    let policy = DENY.replace("{}", "{}, policyTypes: [Egress], egress: [{to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}}], ports: [{port: 53, protocol: UDP}, {port: 53}]}]");
    let map = format!(
        r#"{{apiVersion: v1, kind: ConfigMap, metadata: {{name: a}}, data: {{a.js: "f();\n{line}\n"}}}}"#
    );
    let environment = repository(&format!("web.yaml {web}\n p.yaml {policy}\n a.yaml {map}"));
    let run = run(&environment, "audit -f repo --fail-on medium");
    assert_eq!(run.code, code, "{run}");
}
