//! The plugin connects and logs in as kubectl does, and its errors show no secrets.

use std::fs;
use std::io::{self, BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};
use std::process::Command;

use netenf_testkit::binary::workspace_program;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::admin;
use crate::background::Background;

const ADMIN: &str = "user        admin";
const ACCOUNT: &str = "user        system:serviceaccount:default:default";

/// A folder with a kubeconfig for the shared control plane.
struct Home {
    folder: TempDir,
    config: Value,
}

impl Home {
    fn new() -> Self {
        let config =
            serde_saphyr::from_str(&fs::read_to_string(admin().kubeconfig()).unwrap()).unwrap();
        Self { folder: TempDir::new().unwrap(), config }
    }

    fn user(&mut self) -> &mut Value {
        &mut self.config["users"][0]["user"]
    }

    fn cluster(&mut self) -> &mut Value {
        &mut self.config["clusters"][0]["cluster"]
    }

    fn set_plugin(&mut self, script: &str, status: &Value) {
        let env = json!([{"name": "OUTPUT", "value": json!({"status": status}).to_string()}]);
        *self.user() = json!({"exec": {"command": "/bin/sh", "args": ["-c", script], "env": env}});
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.folder.path().join(name), text).unwrap();
    }

    #[track_caller]
    fn check(&self, words: &str, code: i32, parts: &[&str]) {
        self.write("config", &self.config.to_string());
        let mut command = Command::new(workspace_program("kubectl-netenf"));
        command.args(words.split(' ')).current_dir(&self.folder).env_clear();
        command.env("KUBECONFIG", "missing::first:config").env("NO_PROXY", "a.test,");
        let text = Background::start(command).ends(code, parts);
        // Every JWT starts with eyJ.
        assert!(!text.contains("SECRET") && !text.contains("eyJ"), "{text}");
    }
}

fn token() -> String {
    admin().kubectl(&["create", "token", "default"]).unwrap()
}

#[test]
fn merges_files_and_flags() {
    let mut home = Home::new();
    home.write("first", "{current-context: '', contexts: [{name: other, context: {cluster: plane, user: client, namespace: team}}]}");
    home.check("status", 0, &["context     plane", ADMIN, "promote yes"]);
    home.check("--context other status -v=6", 0, &["namespace   team", "200 OK in"]);
    home.check(
        "--as jane status --as-group a --as-uid 7 --as-user-extra a=b",
        0,
        &["user        jane", "view no"],
    );
    home.check("get --as jane", 3, &["jane", "network-enforcer-viewer"]);
    home.check("status --as-group a", 3, &["add --as USER"]);
    for kind in ["context", "cluster", "user"] {
        home.check(&format!("status --{kind} typo"), 3, &[&format!("config get-{kind}s")]);
    }
    home.check("status --kubeconfig missing", 3, &["cannot read the kubeconfig missing"]);
    home.check("status --kubeconfig first", 3, &["use-context"]);
    let server = home.cluster()["server"].as_str().unwrap().to_owned();
    home.config = json!({});
    home.check("status", 2, &["no cluster is configured"]);
    home.check(
        &format!("status -s {server} --insecure-skip-tls-verify --token {}", token()),
        0,
        &[ACCOUNT],
    );
    home.write("first", "users:\n- name: a\n  user: {token: SECRET\n- ]");
    home.check("status", 3, &["kubeconfig first", "line "]);
    home.check("version", 0, &["kubectl-netenf"]);
}

#[test]
fn accepts_every_option_of_kubectl() {
    let options = admin().kubectl(&["options"]).unwrap();
    let flags = options.split_whitespace().filter(|it| it.starts_with("--") && it.ends_with(':'));
    let flags: Vec<String> = flags
        .map(|it| {
            it.trim_end_matches(':').replace("[]", "a=b").replace("''", "x").replace('\'', "")
        })
        .collect();
    assert!(flags.len() > 20, "{options}");
    let home = Home::new();
    home.check(&format!("{} version", flags.join(" ")), 0, &[]);
    home.check(&format!("options {}", flags.join(" ")), 0, &["--as-group"]);
}

#[test]
fn runs_a_login_plugin_once_until_its_credentials_expire() {
    let mut home = Home::new();
    let [certificate, key] = ["client-certificate", "client-key"]
        .map(|it| fs::read_to_string(home.user()[it].as_str().unwrap()).unwrap());
    let once = r#"[ ! -e ran ] && : >ran && printf %s "$OUTPUT""#;
    for (status, code, text) in [
        (json!({"clientCertificateData": certificate, "clientKeyData": key}), 0, ADMIN),
        (json!({"token": token(), "expirationTimestamp": "2999-01-01T00:00:00Z"}), 0, ACCOUNT),
        (json!({"token": token(), "expirationTimestamp": "2001-01-01T00:00:00Z"}), 3, "sh failed"),
        (json!({"token": "SECRET"}), 3, "log in again"),
        (json!({"token": "SECRET\nSECRET"}), 3, "line break"),
        (json!("SECRET"), 3, "returned no credentials"),
    ] {
        home.set_plugin(once, &status);
        home.check("status -v 9", code, &[text]);
        fs::remove_file(home.folder.path().join("ran")).unwrap();
    }
    home.set_plugin("echo SECRET; echo open the browser >&2; exit 7", &Value::Null);
    home.check("status", 3, &["open the browser", "exit status: 7", "kubectl auth whoami"]);
    home.set_plugin("exec sleep 600", &Value::Null);
    home.check("status --request-timeout 100ms", 3, &["no answer in 100ms"]);
    *home.user() = json!({"exec": {"command": "./missing", "installHint": "see the wiki"}});
    home.check("status", 3, &["does not start", "hint: see the wiki"]);
}

#[test]
fn reads_token_files_and_oidc_tokens() {
    let mut home = Home::new();
    home.write("token", &format!("{}\n", token()));
    *home.user() = json!({"tokenFile": "token"});
    home.check("status", 0, &[ACCOUNT]);
    let expired = "e30.eyJleHAiOjF9.SECRET".to_owned();
    for (token, code, text) in [(token(), 0, ACCOUNT), (expired, 3, "renew it with kubectl")] {
        *home.user() = json!({"auth-provider": {"name": "oidc", "config": {"id-token": token}}});
        home.check("status", code, &[text]);
    }
}

#[test]
fn names_the_cause_of_a_failed_connection() {
    let home = Home::new();
    home.check("status --tls-server-name localhost", 0, &[ADMIN]);
    home.check("status --tls-server-name other.test", 3, &["other.test", "certificate-authority"]);
    home.check("status --certificate-authority config", 3, &["not a PEM certificate"]);
    let socket = tokio::net::TcpSocket::new_v4().unwrap();
    socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
    let closed = socket.local_addr().unwrap().to_string();
    home.check(&format!("status -s {closed}"), 3, &[&closed, "refused"]);
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let words = format!("status --request-timeout 200ms -s {}", silent.local_addr().unwrap());
    home.check(&words, 3, &["no answer from", "--request-timeout"]);
}

#[test]
fn connects_through_a_proxy() {
    let mut home = Home::new();
    let server = home.cluster()["server"].as_str().unwrap().replace("https://", "");
    let proxy = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = proxy.local_addr().unwrap();
    home.cluster()["proxy-url"] = json!(format!("http://jane:SECRET@{address}"));
    // The proxy speaks no TLS, so this address works only through the tunnel.
    home.cluster()["server"] = json!(format!("https://{address}"));
    std::thread::spawn(move || proxy.incoming().try_for_each(|client| tunnel(client?, &server)));
    home.check("status -v 1", 0, &[ADMIN, "through the proxy"]);
}

/// Answers a CONNECT request with a tunnel to `server`.
fn tunnel(mut client: TcpStream, server: &str) -> io::Result<()> {
    let lines = BufReader::new(&client).lines().map_while(Result::ok);
    let head: String = lines.take_while(|line| !line.is_empty()).collect();
    assert!(head.starts_with("CONNECT") && head.contains("Basic amFuZTpTRUNSRVQ="), "{head}");
    client.write_all(b"HTTP/1.1 200 OK\r\n\r\n")?;
    let server = TcpStream::connect(server)?;
    for (mut from, mut to) in [(client.try_clone()?, server.try_clone()?), (server, client)] {
        std::thread::spawn(move || io::copy(&mut from, &mut to));
    }
    Ok(())
}
