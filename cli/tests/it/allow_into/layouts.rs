//! Files as people save them keep all their lines, or stay as they are.

use rstest::rstest;

use super::{
    API, DENY_ALL, WEB_TO_API, allow, changed_lines, deployment, is_allowed, mend, policy, refuse,
    shop,
};

const SELECTOR: &str = "  podSelector: {matchLabels: {app: api}}\n";

/// Whether `new` is `old` with some more lines.
pub(super) fn has_only_new_lines(old: &str, new: &str) -> bool {
    let mut lines = new.lines();
    old.lines().all(|line| lines.any(|other| other == line))
}

#[rstest]
fn only_lines_are_added(
    #[values(API, DENY_ALL)] text: &str,
    #[values("--to shop/deploy/api:8080", "--to shop/deploy/api:9090")] to: &str,
    #[values(
        |text: &str| text.replace('\n', "\r\n"),
        |text: &str| format!("\u{feff}{text}"),
        |text: &str| text.trim_end().to_owned(),
        |text: &str| format!("# Grüße\n---\n---\n{text}        # inner\n\n# last\n...\n"),
        |text: &str| format!("---\n# nothing\n---\n{text}---\napiVersion: v1\nkind: ConfigMap\nmetadata: {{name: a}}\ndata:\n  a: |\n    ---\n---\n"),
        |text: &str| text.replace("  name: ", "  annotations: {a: &name b, c: *name}\n  name: "),
        |text: &str| format!("apiVersion: v1\nkind: List\nitems:\n- {}\n", text.trim_end().replace('\n', "\n  "))
    )]
    save: fn(&str) -> String,
) {
    let (environment, old) = (shop(), save(text));
    environment.write("own.yaml", &old);
    mend(&environment, &format!("--from shop/deploy/web {to}"), "own.yaml");
    let new = environment.read("own.yaml");
    assert!(has_only_new_lines(&old, &new), "{new}");
    assert!(
        !old.contains('\r') || new.matches('\n').count() == new.matches("\r\n").count(),
        "{new:?}"
    );
}

#[rstest]
#[case::no_list("", "+  ingress:\n+  - from:")]
#[case::empty("  ingress: [] # none", "-  ingress: [] # none\n+  ingress: # none\n+  - from:")]
#[case::no_value("  ingress:\n  policyTypes: [Ingress]", "+  - from:")]
#[case::null("  ingress: ~", "-  ingress: ~\n+  ingress:\n+  - from:")]
#[case::flow_items(
    "  ingress:\n  - {from: [{ipBlock: {cidr: 192.0.2.0/24}}]}",
    "+  - {from: [{podSelector: {matchLabels: {app: web}}}], ports: [{port: 8080, protocol: TCP}]}"
)]
#[case::flow_list(
    "  ingress:\n  - from: [{podSelector: {matchLabels: {app: web}}}]\n    ports: [{port: 1}] # one",
    "-    ports: [{port: 1}] # one\n+    ports: [{port: 1}, {port: 8080, protocol: TCP}] # one"
)]
#[case::shared_ports(
    "  ingress:\n  - from: [{podSelector: {matchLabels: {app: web}}}]\n    ports: &ports [{port: 1}]\n  - from: [{podSelector: {}}]\n    ports: *ports",
    "+  - from:"
)]
fn a_list_keeps_its_style(#[case] rules: &str, #[case] start: &str) {
    let environment = shop();
    environment.write("own.yaml", policy("NetworkPolicy", &format!("{SELECTOR}{rules}")));
    let run = mend(&environment, WEB_TO_API, "own.yaml");
    assert!(
        changed_lines(&run).starts_with(start) && run.stdout.ends_with("nothing else\n"),
        "{run}"
    );
}

#[test]
fn json_stays_json() {
    let environment = shop();
    let object: serde_json::Value = serde_saphyr::from_str(API).unwrap();
    environment.write("own.json", format!("{object:#}\n"));
    mend(&environment, WEB_TO_API, "own.json");
    assert!(environment.read("own.json").parse::<serde_json::Value>().is_ok());
}

#[rstest]
fn labels_stay_text(
    #[values("no", "On", "1.0", "0x1F", "1e3", "null", "a: b #c", "\\u001b[2J\\n---")] value: &str,
) {
    let environment = shop();
    let client = deployment("shop", "odd", &format!("app: \"{value}\""));
    environment.write("state.yaml", environment.read("state.yaml") + &client);
    environment.write("own.yaml", API);
    let run = allow(&environment, "--from shop/deploy/odd --to shop/deploy/api:8080", "own.yaml");
    assert!(run.stdout.contains(&format!("app: \"{value}\"\n")), "{run}");
}

#[rstest]
#[case::alias(
    policy("CiliumNetworkPolicy", "- {endpointSelector: {matchLabels: {app: api}}, ingress: &rules [{fromEntities: [host]}]}\n- {endpointSelector: {matchLabels: {app: report}}, ingress: *rules}").replace("spec:", "specs:").into_bytes(),
    "anchors or aliases"
)]
#[case::encrypted(format!("{API}sops:\n  mac: ENC[AES256_GCM,data:c2VjcmV0,type:str]\n").into_bytes(), "encrypted values")]
#[case::utf16([0xff, 0xfe].into_iter().chain(API.encode_utf16().flat_map(u16::to_le_bytes)).collect(), "not in UTF-8")]
fn a_file_that_cannot_be_changed_safely_stays(
    #[case] content: Vec<u8>,
    #[case] reason: &str,
    #[values("deploy", "deploy/own.yaml")] path: &str,
) {
    let environment = shop();
    environment.write(
        "state.yaml",
        format!("{}---\n{API}", environment.read("state.yaml"))
            .replace("name: api\n", "name: deployed\n"),
    );
    environment.write("deploy/own.yaml", content);
    let run = refuse(&environment, WEB_TO_API, path);
    assert!(run.stdout.contains(reason) && run.stdout.contains("app: web"), "{run}");
}

#[cfg(unix)]
#[rstest]
#[case::inside("repo/base/api.yaml", 0)]
#[case::outside("elsewhere/api.yaml", 1)]
fn a_link_is_followed_only_within_the_repository(
    #[case] target: &str,
    #[case] code: i32,
    #[values("repo/deploy", "repo/deploy/api.yaml")] path: &str,
) {
    let environment = shop();
    environment.write(target, API);
    environment.write("repo/.git/HEAD", "");
    environment.write("repo/deploy/README", "");
    let link = environment.path("repo/deploy/api.yaml");
    std::os::unix::fs::symlink(environment.path(target), &link).unwrap();
    let run = allow(&environment, WEB_TO_API, path);
    assert!(run.code == code && link.is_symlink() && run.stdout.contains("app: web"), "{run}");
    assert_eq!(is_allowed(&environment, WEB_TO_API, target), code == 0);
}

#[rstest]
fn the_diff_shows_no_line_of_another_object(#[values("Secret", "ConfigMap")] kind: &str) {
    let environment = shop();
    let secret =
        "apiVersion: v1\nkind: Secret\nmetadata: {name: a}\nstringData:\n  password: hunter2";
    environment.write("own.yaml", format!("{DENY_ALL}---\n{}", secret.replace("Secret", kind)));
    let run = mend(&environment, WEB_TO_API, "own.yaml");
    assert!(!run.to_string().contains("hunter2"), "{run}");
}
