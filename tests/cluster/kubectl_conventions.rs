//! The real kubectl completes the plugin from a cluster, and prints templates as the plugin does.

use std::fs;
use std::net::TcpListener;
use std::os::unix::fs::symlink;
use std::path::PathBuf;
use std::process::{Command, Output};
use std::sync::LazyLock;
use std::thread;

use netenf_testkit::binary::{peer_program, workspace_program};
use netenf_testkit::deadline::wait_for;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::kubectl::TIMEOUT;
use crate::{admin, apply, create_namespace, repository};

const FORMATS: &[&str] = &[
    "jsonpath={.items[*].metadata.name}",
    "jsonpath=kind: {$.kind}, {@.apiVersion}{.missing.field} { .items[-1].spec }",
    "jsonpath={.items[1:3].metadata.name}|{.items[-2:].kind}|{.items[::2].metadata.name}",
    "jsonpath={.items[0,2]['metadata.name', 'kind']}|{.items.*.kind}|{.items[].kind}",
    r"jsonpath={.items[0].spec..port} {.items[0].spec..matchLabels.kubernetes\.io/metadata\.name}",
    r#"jsonpath={range .items[*]}{.kind}{"\t"}{range .status.rules[*]}[{.port}]{end}{'\n'}{end}."#,
    r#"jsonpath={.items[?(@.spec.targetRef.name=="web")].metadata.name}"#,
    "jsonpath={.items[?(@.spec.targetRef.name != 'web')].status.rules[?(@.port>=5432)].port}",
    "jsonpath={.items[?(@.status.uncovered)].metadata.name}",
    r#"go-template={{range $i, $o := .items}}{{printf "%2d %-30s\n" $i $o.metadata.name}}{{end}}"#,
    "go-template={{len .items}} {{.missing}} {{(index .items 0).spec.targetRef}}",
    "go-template={{range .items}}{{range .status.rules -}} {{if gt .port 53}}{{.port}}{{else}}-{{end}}{{end}}{{end}}",
    "custom-columns=G:.metadata.generation,NAME:metadata.name,X:{.missing},PORTS:.status.rules[*].port",
    "custom-columns=TARGET:.spec.targetRef,TYPES:.spec..policyTypes",
];

const INVALID_FORMATS: &[&str] = &[
    "jsonpath={.items[99]}",
    "jsonpath={.kind[0]}",
    "jsonpath={.items[?(@.kind==1)]}",
    "jsonpath={.items[?(@.kind=~/W/)]}",
    "jsonpath={kind}",
    "go-template={{range .items}}",
    "custom-columns=NAME",
];

/// A home folder with a kubeconfig, the plugin and its completion.
struct Home(TempDir);

impl Home {
    fn new(kubeconfig: &str) -> Self {
        let home = Self(tempfile::tempdir().unwrap());
        fs::write(home.0.path().join("config"), kubeconfig).unwrap();
        symlink(workspace_program("kubectl-netenf"), home.0.path().join("kubectl-netenf")).unwrap();
        home.stdout("netenf completion install", &[]);
        home
    }

    /// The context's namespace is a new one with the proposals of the demo.
    fn with_proposals(namespace: &str) -> Self {
        create_namespace(namespace);
        let home = Self::new(&admin().kubectl(&["config", "view", "--flatten"]).unwrap());
        home.stdout("config set-context --current --namespace", &[namespace]);
        symlink(repository().join("docs/demo"), home.0.path().join("demo")).unwrap();
        let inputs = ["--input-file=demo/flows.jsonl", "--cluster-state=demo/state.yaml"];
        home.stdout("netenf learn --dir policies", &inputs);
        let list = home.stdout("netenf get --dir policies -n shop -o json", &[]);
        let mut list: Value = list.parse().unwrap();
        for item in list["items"].as_array_mut().unwrap() {
            item["metadata"]["namespace"] = namespace.into();
        }
        apply(&list.to_string());
        let apply_status = ["apply", "--server-side", "--subresource=status", "-f", "-"];
        admin().kubectl_with_input(&list.to_string(), &apply_status).unwrap();
        home
    }

    fn kubectl(&self, line: &str, more: &[&str]) -> Output {
        static KUBECTL: LazyLock<PathBuf> = LazyLock::new(|| peer_program("kubectl"));
        let (mut command, home) = (Command::new(&*KUBECTL), self.0.path());
        command.args(line.split(' ')).args(more).current_dir(home).env_clear();
        command.env("HOME", home).env("PATH", home).env("KUBECONFIG", home.join("config"));
        command.output().unwrap()
    }

    #[track_caller]
    fn stdout(&self, line: &str, more: &[&str]) -> String {
        let output = self.kubectl(line, more);
        assert!(output.status.success(), "{line} {more:?}: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    /// Expects a candidate. On a busy machine, an attempt can exceed the time limit of completion.
    #[track_caller]
    fn assert_completes(&self, line: &str, expected: &str) {
        let mut attempts = (0..5).map(|_| self.stdout(&format!("__complete netenf {line}"), &[]));
        let answer = attempts.find(|answer| answer != ":4\n");
        assert_eq!(answer, Some(format!("{expected}\n:4\n")), "{line}");
    }
}

#[test]
fn templates_print_the_same_as_in_kubectl() {
    let home = Home::with_proposals("templates");
    for format in FORMATS {
        let expected = home.stdout("get wnpp -o", &[format]);
        assert!(!expected.trim().is_empty(), "{format}");
        assert_eq!(home.stdout("netenf get -o", &[format]), expected, "{format}");
    }
    for format in INVALID_FORMATS {
        assert!(!home.kubectl("get wnpp -o", &[format]).status.success(), "{format}");
        let ours = home.kubectl("netenf get -o", &[format]);
        assert!(matches!(ours.status.code(), Some(2 | 3)), "{format}: {ours:?}");
    }
}

#[test]
fn kubectl_completes_names_from_the_cluster() {
    let home = Home::with_proposals("completed");
    home.assert_completes("promote ", "deployment/api\ndeployment/web\nstatefulset/db");
    home.assert_completes("flows --from s", "statefulset/db");
    home.assert_completes("allow ug", "ugjtth2\tstatefulset-db-ingress");
    home.assert_completes("get -n complete", "completed");
    let context = home.stdout("config current-context", &[]);
    home.assert_completes("--context ", context.trim());
    home.stdout("config set-context --current --namespace other", &[]);
    home.assert_completes("-ncompleted get s", "statefulset/db");
    for flag in ["--as=nobody", "--context=missing", "--namespace=other"] {
        assert_eq!(
            home.stdout("__complete netenf get -n completed", &[flag, ""]),
            ":4\n",
            "{flag}"
        );
    }
}

#[test]
fn completion_neither_prompts_nor_waits_for_a_silent_server() {
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let server = format!("https://{}", silent.local_addr().unwrap());
    let script = r#"echo Password: >&2; echo "$KUBERNETES_EXEC_INFO" >request; echo '{"status":{"token":"t"}}'"#;
    let login = json!({
        "apiVersion": "client.authentication.k8s.io/v1beta1",
        "command": "/bin/sh",
        "args": ["-c", script],
    });
    let kubeconfig = json!({
        "current-context": "test",
        "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
        "clusters": [{"name": "test", "cluster": {"server": server, "insecure-skip-tls-verify": true}}],
        "users": [{"name": "test", "user": {"exec": login}}],
    });
    let home = Home::new(&kubeconfig.to_string());
    let completion =
        thread::spawn(|| (home.kubectl("__complete netenf get --request-timeout=1h ", &[]), home));
    wait_for(TIMEOUT, "the completion ends", || Ok(completion.is_finished().then_some(())))
        .unwrap();
    let (output, home) = completion.join().unwrap();
    assert_eq!(output.stdout, b":4\n");
    assert!(!String::from_utf8_lossy(&output.stderr).contains("Password"), "{output:?}");
    let request = fs::read_to_string(home.0.path().join("request")).unwrap();
    assert!(request.contains(r#""interactive":false"#), "{request}");
}
