//! Clients of a control plane: a kubeconfig, and kubectl that uses it.

use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::LazyLock;

use anyhow::{Context as _, bail};
use serde_json::Value;

use super::START_TIMEOUT;
use super::certificate::Pair;
use crate::binary::{SHORT_LIVED_GO_PROGRAM, peer_program, workspace_program};
use crate::deadline::wait_for;

static KUBECTL: LazyLock<PathBuf> = LazyLock::new(|| peer_program("kubectl"));

/// A user, component or service account with its kubeconfig.
pub struct Client {
    kubeconfig: PathBuf,
    pub(super) credential: Credential,
}

/// How a client authenticates.
#[derive(Clone)]
pub(crate) enum Credential {
    Certificate(Pair),
    Token(String),
}

/// The address of a server, and the authority that signed its certificate.
pub(crate) struct Server<'a> {
    pub(crate) host: &'a str,
    pub(crate) port: u16,
    pub(crate) authority: &'a Path,
}

// === impl Client ===

impl Client {
    pub(crate) fn create(
        kubeconfig: PathBuf,
        server: &Server<'_>,
        credential: Credential,
    ) -> anyhow::Result<Self> {
        fs::write(&kubeconfig, kubeconfig_yaml(server, &credential))
            .with_context(|| format!("cannot write {}", kubeconfig.display()))?;
        Ok(Self { kubeconfig, credential })
    }

    /// A client whose kubeconfig exists.
    pub(crate) fn open(kubeconfig: PathBuf, credential: Credential) -> Self {
        Self { kubeconfig, credential }
    }

    /// The client of a control plane that another process started, with a certificate.
    ///
    /// # Errors
    /// If the kubeconfig cannot be read.
    pub fn from_kubeconfig(kubeconfig: PathBuf) -> anyhow::Result<Self> {
        let content: Value = serde_saphyr::from_str(&fs::read_to_string(&kubeconfig)?)?;
        let path = |field| content["users"][0]["user"][field].as_str().unwrap_or_default().into();
        let pair = Pair { certificate: path("client-certificate"), key: path("client-key") };
        Ok(Self::open(kubeconfig, Credential::Certificate(pair)))
    }

    /// The same client for another server.
    pub(super) fn for_server(&self, server: &Server<'_>) -> anyhow::Result<Self> {
        let kubeconfig = self.kubeconfig.with_extension(format!("{}.kubeconfig", server.port));
        Self::create(kubeconfig, server, self.credential.clone())
    }

    /// Whether it authenticates by a token.
    pub(super) fn has_token(&self) -> bool {
        matches!(self.credential, Credential::Token(_))
    }

    /// The path of its kubeconfig.
    pub fn kubeconfig(&self) -> &Path {
        &self.kubeconfig
    }

    /// The command `kubectl netenf WORDS` as this client, without the environment of the machine.
    pub fn plugin(&self, words: &str) -> Command {
        let mut command = Command::new(workspace_program("kubectl-netenf"));
        command.args(words.split(' ')).env_clear().env("KUBECONFIG", &self.kubeconfig);
        command
    }

    /// Runs kubectl as this client, and returns its standard output.
    ///
    /// # Errors
    /// If kubectl fails; the error contains its standard error.
    pub fn kubectl(&self, arguments: &[&str]) -> anyhow::Result<String> {
        self.kubectl_with_input("", arguments)
    }

    /// Runs [`Self::kubectl`] with `input` on standard input, for `-f -`.
    ///
    /// # Errors
    /// As for [`Self::kubectl`].
    pub fn kubectl_with_input(&self, input: &str, arguments: &[&str]) -> anyhow::Result<String> {
        let mut child = self
            .command(arguments)
            .spawn()
            .with_context(|| format!("cannot start {}", KUBECTL.display()))?;
        let pipe = child.stdin.take();
        // Writing fails if kubectl ends early; its own error is reported below.
        let _ = pipe.map(|mut pipe| pipe.write_all(input.as_bytes()));
        let output = child.wait_with_output()?;
        if !output.status.success() {
            let message = String::from_utf8_lossy(&output.stderr);
            bail!("kubectl {}: {}", arguments.join(" "), message.trim_end());
        }
        Ok(String::from_utf8(output.stdout)?)
    }

    /// Waits until the objects of all custom resource definitions can be listed.
    ///
    /// `kubectl wait --for=condition=Established` does not do: it fails for a definition without
    /// conditions, and may return before the API discovery has the kind.
    pub fn await_definitions(&self) -> anyhow::Result<()> {
        let get = |path: &str| self.request("GET", path, &Value::Null);
        let list = get("/apis/apiextensions.k8s.io/v1/customresourcedefinitions")?;
        for definition in list["items"].as_array().into_iter().flatten() {
            let text = |pointer| definition.pointer(pointer).and_then(Value::as_str);
            let [group, version, plural] =
                ["/spec/group", "/spec/versions/0/name", "/spec/names/plural"]
                    .map(|pointer| text(pointer).unwrap_or_default());
            let path = format!("/apis/{group}/{version}");
            wait_for(START_TIMEOUT, &format!("{plural}.{group} are served"), || {
                let resources = get(&path).unwrap_or_default()["resources"].take();
                let mut resources = resources.as_array().into_iter().flatten();
                let is_served = resources.any(|resource| resource["name"] == plural)
                    && get("/apis")?.to_string().contains(&format!("\"{group}/{version}\""))
                    && get(&format!("{path}/{plural}")).is_ok_and(|list| list.is_object());
                Ok(is_served.then_some(()))
            })?;
        }
        Ok(())
    }

    /// Whether the API server is ready. Its certificate is checked, so another server on the same
    /// port is not mistaken for it.
    pub(crate) fn is_server_ready(&self) -> bool {
        self.request("GET", "/readyz", &Value::Null).is_ok_and(|answer| answer == "ok")
    }

    /// Runs kubectl without the configuration of the machine, and with its cache beside the
    /// kubeconfig.
    fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(&*KUBECTL);
        command.args(arguments).env_clear().env("KUBECONFIG", &self.kubeconfig);
        command.envs(SHORT_LIVED_GO_PROGRAM);
        command.env("KUBECACHEDIR", self.kubeconfig.with_extension("cache"));
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        command
    }
}

fn kubeconfig_yaml(server: &Server<'_>, credential: &Credential) -> String {
    let Server { host, port, authority } = server;
    let user = match credential {
        Credential::Certificate(Pair { certificate, key }) => {
            format!("client-certificate: {}, client-key: {}", certificate.display(), key.display())
        }
        Credential::Token(token) => format!("token: {token}"),
    };
    format!(
        "apiVersion: v1
kind: Config
current-context: plane
clusters:
- name: plane
  cluster: {{server: 'https://{host}:{port}', certificate-authority: {authority}}}
contexts:
- name: plane
  context: {{cluster: plane, user: client}}
users:
- name: client
  user: {{{user}}}
",
        authority = authority.display()
    )
}
