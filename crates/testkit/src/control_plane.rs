//! Starts a real Kubernetes control plane: etcd, kube-apiserver and kube-controller-manager on
//! loopback, with RBAC, admission, garbage collection and the aggregation layer. It has no nodes,
//! so pods are only objects.
//!
//! A control plane ends with the process that started it, even if that process is killed, and
//! leaves no processes and no files (`process_guard`). Any number of them can run at once.

use std::fs;
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::Duration;

use anyhow::Context as _;
use rustix::process::Signal;
use serde_json::json;

use crate::binary::peer_program;
use crate::foreign_crds;
use certificate::Subject;
use client::{Credential, Server};
use etcd::Etcd;
use process_guard::ProcessGuard;
use program::Program;
use secrets::Secrets;

pub use client::Client;
pub use pool::Loan;

pub(crate) mod argument;
pub(crate) mod certificate;
pub(crate) mod client;
mod etcd;
mod pool;
pub(crate) mod process_guard;
pub(crate) mod program;
pub mod proxy;
mod request;
pub(crate) mod secrets;

/// How often a start is tried. Another process may take one of the free ports before it is used.
pub(crate) const START_ATTEMPTS: usize = 5;

/// The text that a program logs if another process has its port.
pub(crate) const PORT_IN_USE: &str = "address already in use";

/// The time limit of each step of a start. On an idle machine a step needs far less.
pub(crate) const START_TIMEOUT: Duration = Duration::from_mins(2);

/// Options of a control plane.
#[derive(Clone, Default, PartialEq)]
pub struct Options {
    /// Files or folders of custom resource definitions. They are applied before the garbage
    /// collector starts, which looks for new kinds only every 30 seconds.
    pub definitions: Vec<PathBuf>,
    /// Kinds of other projects that get a [definition without a schema](foreign_crds::schemaless).
    pub schemaless_kinds: Vec<&'static str>,
    /// Additional admission plugins.
    pub admission: Vec<&'static str>,
    /// The Pod Security level of namespaces without a label.
    pub pod_security: Option<&'static str>,
    /// Whether to record the requests of service accounts, for [`ControlPlane::audit_events`].
    pub audit: bool,
}

/// A running control plane. It ends when this value is dropped.
pub struct ControlPlane {
    // Dropped in this order: each program ends before the one that it uses, and the folder is last.
    _controller_manager: Program,
    api_server: Program,
    etcd: Program,
    admin: Client,
    base: Base,
}

/// The ports, certificates and files of a control plane.
struct Base {
    api_server_port: u16,
    etcd: Etcd,
    secrets: Secrets,
    /// The number of clients so far, for the names of their files.
    clients: AtomicUsize,
    guard: ProcessGuard,
}

/// A paused API server. It continues when this value is dropped.
#[must_use = "the API server continues when this value is dropped"]
pub struct PausedApiServer<'a> {
    api_server: &'a Program,
}

// === impl ControlPlane ===

impl ControlPlane {
    /// The control plane that all tests of a process share, with netenf's custom resources. It ends
    /// with the process.
    ///
    /// # Panics
    /// If it cannot be started.
    pub fn shared() -> &'static Self {
        static SHARED: LazyLock<ControlPlane> = LazyLock::new(|| {
            let definitions = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../crds");
            let definitions = vec![definitions];
            ControlPlane::start(&Options { definitions, ..Options::default() })
                .expect("the shared control plane starts")
        });
        &SHARED
    }

    /// Starts a control plane, and returns when it is usable: the API server is ready and serves
    /// the definitions, and the `ServiceAccount` of the namespace `default` exists.
    ///
    /// # Errors
    /// If a program does not start or is not ready in time; the error holds the end of its log.
    ///
    /// # Panics
    /// If a program cannot be built.
    pub fn start(options: &Options) -> anyhow::Result<Self> {
        for _ in 1..START_ATTEMPTS {
            match Self::start_on(free_ports()?, options) {
                Err(error) if error.to_string().contains(PORT_IN_USE) => {}
                result => return result,
            }
        }
        Self::start_on(free_ports()?, options)
    }

    fn start_on(
        [etcd_port, etcd_peer_port, api_server_port]: [u16; 3],
        options: &Options,
    ) -> anyhow::Result<Self> {
        let programs = peer_program("control-plane");
        let guard = ProcessGuard::start()?;
        let secrets = Secrets::create(guard.folder(), &["127.0.0.1", "localhost"])?;
        let clients = AtomicUsize::new(0);
        let base =
            Base { api_server_port, etcd: Etcd { port: etcd_port }, secrets, clients, guard };
        let admin = base.client(&Subject { user: "admin", group: Some("system:masters") })?;

        // The API server starts only after etcd: if another control plane took the port of etcd,
        // the API server would write to that one.
        let mut etcd = base.run(
            &peer_program("etcd"),
            &argument::etcd(base.folder(), [etcd_port, etcd_peer_port]),
        )?;
        etcd.await_ready(|etcd| etcd.has_logged("ready to serve client requests"))?;
        let mut arguments = argument::api_server(&base.secrets, etcd_port, api_server_port);
        arguments.extend(options.admission.iter().map(|plugin| argument::admission(plugin)));
        if let Some(level) = options.pod_security {
            arguments.push(argument::pod_security(base.folder(), level)?);
        }
        if options.audit {
            arguments.extend(argument::audit(base.folder())?);
        }
        let mut api_server = base.run(&programs.join("kube-apiserver"), &arguments)?;
        api_server.await_ready(|_| admin.is_server_ready())?;
        define_kinds(&admin, options)?;

        let controller = Subject { user: "system:kube-controller-manager", group: None };
        let controller = base.client(&controller)?;
        let arguments = argument::controller_manager(&base.secrets, controller.kubeconfig());
        let mut controller_manager =
            base.run(&programs.join("kube-controller-manager"), &arguments)?;
        controller_manager.await_ready(|_| {
            admin.get("serviceaccount/default").is_ok_and(|found| found.is_object())
        })?;
        Ok(Self { _controller_manager: controller_manager, api_server, etcd, admin, base })
    }

    /// A client with all permissions.
    pub fn admin(&self) -> &Client {
        &self.admin
    }

    /// A user with a client certificate. Its permissions are those bound to the user or the group.
    ///
    /// # Errors
    /// If the files of the client cannot be written.
    pub fn user(&self, name: &str, group: Option<&str>) -> anyhow::Result<Client> {
        self.base.client(&Subject { user: name, group })
    }

    /// A client with the token of a service account, like a program in a pod.
    ///
    /// # Errors
    /// If the service account does not exist.
    pub fn service_account(&self, namespace: &str, name: &str) -> anyhow::Result<Client> {
        let path = format!("/api/v1/namespaces/{namespace}/serviceaccounts/{name}/token");
        // Nothing renews the token, and a benchmark takes longer than the default of an hour.
        let request = json!({"spec": {"expirationSeconds": 86_400}});
        let answer = self.admin.request("POST", &path, &request)?;
        let token = answer["status"]["token"].as_str().context("the answer has no token")?;
        self.base.client_with(Credential::Token(token.to_owned()))
    }

    /// Pauses the API server: connections stay open, but it answers nothing.
    ///
    /// # Errors
    /// If it is not running.
    pub fn pause_api_server(&self) -> anyhow::Result<PausedApiServer<'_>> {
        self.api_server.signal(Signal::STOP)?;
        Ok(PausedApiServer { api_server: &self.api_server })
    }

    /// Runs `work` while etcd answers only once in each `pause`, as with a slow disk.
    ///
    /// # Errors
    /// If etcd is not running.
    pub fn with_slow_etcd(&self, pause: Duration, work: impl FnOnce()) -> anyhow::Result<()> {
        std::thread::scope(|scope| {
            let (running, end) = channel::<()>();
            let pauses = scope.spawn(move || {
                loop {
                    self.etcd.signal(Signal::STOP)?;
                    let has_ended = end.recv_timeout(pause) != Err(RecvTimeoutError::Timeout);
                    self.etcd.signal(Signal::CONT)?;
                    if has_ended {
                        return Ok(());
                    }
                    // It answers this after the writes that have waited, however busy the machine is.
                    self.store([["/pause".to_owned(), String::new()]].into_iter())?;
                }
            });
            work();
            drop(running);
            pauses.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        })
    }

    /// Makes etcd refuse writes as it does at its quota, or accept them again.
    ///
    /// # Errors
    /// If etcd does not answer.
    pub fn set_etcd_full(&self, is_full: bool) -> anyhow::Result<()> {
        self.base.etcd.set_full(is_full)
    }

    /// Kills the API server and starts it again with the same port and data. Returns when it is
    /// ready.
    ///
    /// # Errors
    /// If it is not ready in time.
    pub fn restart_api_server(&mut self) -> anyhow::Result<()> {
        self.api_server.restart()?;
        self.api_server.await_ready(|_| self.admin.is_server_ready())
    }

    /// Writes keys and objects in JSON to etcd, which costs far less than requests to the API server.
    ///
    /// # Errors
    /// If etcd refuses them.
    pub fn store(&self, entries: impl Iterator<Item = [String; 2]>) -> anyhow::Result<()> {
        self.base.etcd.put(entries)
    }

    /// The number of all writes to etcd so far, and their bytes.
    ///
    /// # Errors
    /// If etcd does not answer.
    pub fn written(&self) -> anyhow::Result<[f64; 2]> {
        self.base.etcd.written()
    }

    /// Deletes all old versions of objects from etcd and the API server. A client that resumes an
    /// old watch then gets the error that its resource version is too old.
    ///
    /// # Errors
    /// If etcd refuses, or the API server is not ready in time.
    pub fn forget_history(&mut self) -> anyhow::Result<()> {
        self.base.etcd.compact()?;
        // The API server still has old versions in memory.
        self.restart_api_server()
    }

    /// The requests of service accounts so far, in the order of their answers, each as the JSON of
    /// an `audit.k8s.io` Event.
    ///
    /// # Errors
    /// If the control plane was started without [`Options::audit`].
    pub fn audit_events(&self) -> anyhow::Result<Vec<String>> {
        let log = self.folder().join(argument::AUDIT_LOG);
        let text = fs::read_to_string(log)
            .context("cannot read the audit log; start the control plane with Options::audit")?;
        Ok(text.lines().map(str::to_owned).collect())
    }

    /// The folder of all files of the control plane. It is removed with the control plane.
    pub fn folder(&self) -> &Path {
        self.base.guard.folder()
    }
}

// === impl Base ===

impl Base {
    fn folder(&self) -> &Path {
        self.guard.folder()
    }

    fn run(&self, program: &Path, arguments: &[String]) -> anyhow::Result<Program> {
        Program::start(program, arguments, self.folder(), self.guard.group())
    }

    fn client(&self, subject: &Subject<'_>) -> anyhow::Result<Client> {
        let pair = self.secrets.cluster.client(&self.next_name(), subject)?;
        self.client_with(Credential::Certificate(pair))
    }

    fn client_with(&self, credential: Credential) -> anyhow::Result<Client> {
        let kubeconfig = self.folder().join(format!("{}.kubeconfig", self.next_name()));
        Client::create(kubeconfig, &self.server(self.api_server_port), credential)
    }

    /// A server with the certificate of the API server: itself, or a proxy at another port.
    fn server(&self, port: u16) -> Server<'_> {
        Server { host: "127.0.0.1", port, authority: &self.secrets.cluster.certificate }
    }

    /// A file name for a new client. User names are not used: they may contain any character.
    fn next_name(&self) -> String {
        format!("client-{}", self.clients.fetch_add(1, Ordering::Relaxed))
    }
}

// === impl PausedApiServer ===

impl Drop for PausedApiServer<'_> {
    fn drop(&mut self) {
        let _ = self.api_server.signal(Signal::CONT);
    }
}

/// Creates the custom resource definitions of the options, and waits until they are served.
fn define_kinds(admin: &Client, options: &Options) -> anyhow::Result<()> {
    let schemaless = options.schemaless_kinds.iter();
    let input: String = schemaless.map(|kind| foreign_crds::schemaless(kind).to_string()).collect();
    let mut files: Vec<_> = options.definitions.iter().map(|path| path.to_string_lossy()).collect();
    if !input.is_empty() {
        files.push("-".into());
    }
    if files.is_empty() {
        return Ok(());
    }
    let mut apply = vec!["apply", "--server-side", "--validate=false"];
    apply.extend(files.iter().flat_map(|file| ["-f", file]));
    admin.kubectl_with_input(&input, &apply)?;
    admin.await_definitions()
}

/// Finds different free ports.
pub(crate) fn free_ports<const N: usize>() -> anyhow::Result<[u16; N]> {
    let mut ports = [0; N];
    // Kept open until all ports are found, so that they differ.
    let mut listeners = Vec::new();
    for port in &mut ports {
        let listener = TcpListener::bind(("127.0.0.1", 0)).context("cannot find a free port")?;
        *port = listener.local_addr()?.port();
        listeners.push(listener);
    }
    Ok(ports)
}
