//! Gets credentials from a login plugin, an OIDC provider or a token file.
//!
//! kube can run plugins too, but it does so three times for one client, without a time limit, and its
//! errors quote their output.
//!
//! <https://kubernetes.io/docs/reference/access-authn-authz/authentication/#client-go-credential-plugins>

use std::io::{self, IsTerminal as _};
use std::process::{Command, Stdio};
use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::config::{AuthInfo, ExecConfig, ExecInteractiveMode};
use serde::Deserialize;
use serde_json::json;

use super::kubeconfig::VIEW;
use super::oidc;
use super::options::Options;
use super::process::wait;
use crate::error::ClientError;

/// The time that a person has to log in, for example in a browser.
const ATTENDED_TIMEOUT: Duration = Duration::from_mins(5);

/// How long a token from a file is used before the file is read again.
const FILE_LIFETIME: SignedDuration = SignedDuration::from_mins(1);

#[derive(Deserialize)]
struct ExecCredential {
    status: Credentials,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Credentials {
    token: Option<String>,
    client_certificate_data: Option<String>,
    client_key_data: Option<String>,
    expiration_timestamp: Option<Time>,
}

/// Replaces the plugin, provider or token file of `user` with its credentials. Returns when they expire.
pub(super) fn log_in(
    user: &mut AuthInfo,
    options: &Options,
) -> Result<Option<Timestamp>, ClientError> {
    let mut token = json!(user)["token"].as_str().unwrap_or_default().to_owned();
    let mut expiry = None;
    if let Some(path) = user.token_file.take() {
        token = std::fs::read_to_string(&path).map_err(|error| {
            ClientError::login(format!("cannot read the token file {path}: {error}"), VIEW)
        })?;
        expiry = Some(Timestamp::now() + FILE_LIFETIME);
    }
    if user.auth_provider.take_if(|provider| provider.name == "oidc").is_some() {
        let current = oidc::id_token(options)?;
        (token, expiry) = (current.text, Some(current.expiry));
    }
    if let Some(plugin) = user.exec.take().filter(|_| token.is_empty()) {
        let credentials = run(&plugin, options)?;
        token = credentials.token.unwrap_or_default();
        expiry = credentials.expiration_timestamp.map(|time| time.0);
        if let Some(key) = credentials.client_key_data.filter(|key| !key.is_empty()) {
            user.client_certificate_data =
                credentials.client_certificate_data.map(|it| BASE64_STANDARD.encode(it));
            user.client_key_data = Some(BASE64_STANDARD.encode(key).into());
        }
    }
    let token = token.trim();
    if token.contains(char::is_control) {
        return Err(ClientError::login(
            "the token has a line break or control character",
            "give the token as one line",
        ));
    }
    user.token = (!token.is_empty()).then(|| token.into());
    Ok(expiry)
}

fn run(plugin: &ExecConfig, options: &Options) -> Result<Credentials, ClientError> {
    let program = plugin.command.as_deref().unwrap_or_default();
    // The arguments are not shown, since they may hold a client secret.
    let failure = |what: &str| {
        ClientError::login(
            format!("the login plugin {program} {what}"),
            format!("{}, and check it with kubectl auth whoami", login_hint(program)),
        )
    };
    let is_interactive = !options.is_unattended
        && plugin.interactive_mode != Some(ExecInteractiveMode::Never)
        && io::stdin().is_terminal();
    if !is_interactive && plugin.interactive_mode == Some(ExecInteractiveMode::Always) {
        return Err(failure("needs a terminal"));
    }
    let child = command(plugin, is_interactive, options).spawn().map_err(|error| {
        ClientError::login(
            format!("the login plugin {program} does not start: {error}"),
            plugin
                .install_hint
                .as_deref()
                .unwrap_or("install it, or add its folder to PATH")
                .trim(),
        )
    })?;
    let is_limited = options.is_unattended || (!is_interactive && options.timeout.is_some());
    let limit = if is_limited { options.request_timeout() } else { ATTENDED_TIMEOUT };
    let (status, output) =
        wait(child, limit).map_err(|error| failure(&format!("failed: {error}")))?;
    if !status.success() {
        return Err(failure(&format!("failed ({status})")));
    }
    let credentials = serde_json::from_slice::<ExecCredential>(&output).ok().map(|it| it.status);
    credentials
        .filter(|it| it.token.is_some() || it.client_key_data.is_some())
        .ok_or_else(|| failure("returned no credentials"))
}

fn command(plugin: &ExecConfig, is_interactive: bool, options: &Options) -> Command {
    let request = json!({
        "apiVersion": plugin.api_version,
        "kind": "ExecCredential",
        "spec": {"interactive": is_interactive, "cluster": plugin.cluster},
    });
    let mut command = Command::new(plugin.command.as_deref().unwrap_or_default());
    command
        .args(plugin.args.iter().flatten())
        .envs(plugin.env.iter().flatten().filter_map(|it| it.get("name").zip(it.get("value"))))
        .env("KUBERNETES_EXEC_INFO", request.to_string())
        .stdin(if is_interactive { Stdio::inherit() } else { Stdio::null() })
        .stdout(Stdio::piped())
        .stderr(if options.is_unattended { Stdio::null() } else { Stdio::inherit() });
    command
}

fn login_hint(program: &str) -> &'static str {
    match std::path::Path::new(program).file_stem().and_then(|name| name.to_str()) {
        Some("aws" | "aws-iam-authenticator") => "log in again, for example with aws sso login",
        Some("gke-gcloud-auth-plugin") => "log in again with gcloud auth login",
        Some("tsh") => "log in again with tsh login",
        _ => "log in again",
    }
}
