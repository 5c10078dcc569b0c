//! The plugin connects and logs in as kubectl does, and its errors show no secrets.

use std::fs;
use std::io::{self, BufRead as _, BufReader, Read as _, Write as _};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::os::unix::fs::symlink;

use netenf_testkit::background::Background;
use netenf_testkit::binary::peer_program;
use netenf_testkit::tmux::Tmux;
use rstest::rstest;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::admin;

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
        let mut command = admin().plugin(words);
        command.current_dir(&self.folder).env("PATH", self.folder.path());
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
fn logs_in_with_a_certificate_of_version_1() {
    let mut home = Home::new();
    let authority = home.cluster()["certificate-authority"].as_str().unwrap().to_owned();
    // OpenSSL 3.2 needs the flag, which earlier versions lack.
    let script = r#"set -e
        openssl req -new -newkey rsa:2048 -nodes -keyout old.key -subj /CN=old -out old.csr
        sign="-in old.csr -CA $0 -CAkey ${0%.crt}.key -set_serial 7 -days 1 -out old.crt"
        openssl req -x509v1 $sign || openssl x509 -req $sign
        openssl x509 -in old.crt -noout -text | grep 'Version: 1'"#;
    let mut openssl = std::process::Command::new("sh");
    let output =
        openssl.args(["-c", script, &authority]).current_dir(&home.folder).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    *home.user() = json!({"client-certificate": "old.crt", "client-key": "old.key"});
    home.check("status", 0, &["user        old"]);
    home.check("status --tls-server-name other.test", 3, &["certificate"]);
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
    home.set_plugin("exec /bin/sleep 600", &Value::Null);
    home.check("status --request-timeout 100ms", 3, &["no answer in 100ms"]);
    *home.user() = json!({"exec": {"command": "./missing", "installHint": "see the wiki"}});
    home.check("status", 3, &["does not start", "hint: see the wiki"]);
}

#[test]
fn reads_a_token_file() {
    let mut home = Home::new();
    home.write("token", &format!("{}\n", token()));
    *home.user() = json!({"tokenFile": "token"});
    home.check("status", 0, &[ACCOUNT]);
}

#[test]
fn renews_an_oidc_token_and_keeps_the_next_refresh_token() {
    let issuer = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", issuer.local_addr().unwrap());
    let mut home = Home::new();
    *home.user() = json!({"auth-provider": {"name": "oidc", "config": {
        "idp-issuer-url": url, "client-id": "a", "id-token": "e30.eyJleHAiOjF9.SECRET", "refresh-token": "SECRET1",
    }}});
    home.check("status", 3, &["kubectl did not renew it", "log in again"]);

    let tokens = json!({"access_token": "a", "id_token": token(), "refresh_token": "SECRET2"});
    std::thread::spawn(move || {
        for answer in [json!({"token_endpoint": url}), tokens] {
            let mut client = issuer.accept().unwrap().0;
            read_head(&client);
            write!(client, "HTTP/1.0 200 OK\r\nContent-Type: application/json\r\n\r\n{answer}")
                .unwrap();
            client.shutdown(Shutdown::Write).unwrap();
            io::copy(&mut client, &mut io::sink()).unwrap();
        }
    });
    symlink(peer_program("kubectl"), home.folder.path().join("kubectl")).unwrap();
    home.check("status --kubeconfig config", 0, &[ACCOUNT]);
    assert!(fs::read_to_string(home.folder.path().join("config")).unwrap().contains("SECRET2"));
}

#[test]
fn a_login_plugin_gets_the_terminal_before_the_review() {
    let Some(tmux) = Tmux::with_plugin(admin(), 160, 30) else { return };
    let mut home = Home::new();
    let script = r#"echo Password: >&2; read answer; [ "$answer" = right ] && printf %s "$OUTPUT""#;
    home.set_plugin(script, &json!({"token": token()}));
    fs::write(tmux.home().join(".kube/config"), home.config.to_string()).unwrap();
    tmux.run("netenf review");
    tmux.await_text("Password:");
    tmux.enter("right");
    tmux.await_text("system:serviceaccount:default:default");
    tmux.press("C-c");
    tmux.await_exit(0);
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

#[rstest]
#[case::http("http://jane:SECRET@", accept_connect)]
#[case::socks("socks5://", accept_socks)]
fn connects_through_a_proxy(
    #[case] prefix: &str,
    #[case] accept: fn(TcpStream) -> io::Result<TcpStream>,
) {
    let mut home = Home::new();
    let server = home.cluster()["server"].as_str().unwrap().replace("https://", "");
    let proxy = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = proxy.local_addr().unwrap();
    home.cluster()["proxy-url"] = json!(format!("{prefix}{address}"));
    // The proxy speaks no TLS, so this address works only through the tunnel.
    home.cluster()["server"] = json!(format!("https://{address}"));
    std::thread::spawn(move || {
        proxy.incoming().try_for_each(|client| tunnel(accept(client?)?, &server))
    });
    home.check("status -v 1", 0, &[ADMIN, "through the proxy"]);
}

fn read_head(client: &TcpStream) -> String {
    let lines = BufReader::new(client).lines().map_while(Result::ok);
    lines.take_while(|line| !line.is_empty()).collect()
}

fn accept_connect(mut client: TcpStream) -> io::Result<TcpStream> {
    let head = read_head(&client);
    assert!(head.starts_with("CONNECT") && head.contains("Basic amFuZTpTRUNSRVQ="), "{head}");
    client.write_all(b"HTTP/1.1 200 OK\r\n\r\n")?;
    Ok(client)
}

/// Accepts a request for an IPv4 address without authentication (RFC 1928).
fn accept_socks(mut client: TcpStream) -> io::Result<TcpStream> {
    client.read_exact(&mut [0; 3])?;
    client.write_all(&[5, 0])?;
    client.read_exact(&mut [0; 10])?;
    client.write_all(&[5, 0, 0, 1, 0, 0, 0, 0, 0, 0])?;
    Ok(client)
}

fn tunnel(client: TcpStream, server: &str) -> io::Result<()> {
    let server = TcpStream::connect(server)?;
    for (mut from, mut to) in [(client.try_clone()?, server.try_clone()?), (server, client)] {
        std::thread::spawn(move || io::copy(&mut from, &mut to));
    }
    Ok(())
}
