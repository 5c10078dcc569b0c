//! A Kubernetes cluster with real kubelets, containerd and pods, in namespaces of this machine. See
//! `docs/local-cluster.md`.
//!
//! The cluster has its own network, mounts and processes. Of the machine it uses a folder, a
//! loopback port and cgroups. It ends with the process that started it, even if that process is
//! killed.

use std::ffi::OsStr;
use std::fs;
use std::net::{SocketAddr, TcpStream};
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;

use anyhow::Context as _;
use netenf_image::{Compression, Image};

use crate::binary::peer_program;
use crate::control_plane::Client;
use forward::Forwarder;
use sandbox::Sandbox;

pub use node::Node;
pub use options::{Dns, Enforcer, IpFamily, Name, Network, Options};

mod addon;
pub mod cilium;
mod control_plane;
mod daemon;
mod features;
mod flannel;
mod forward;
pub mod host;
pub mod image;
mod network;
mod node;
mod options;
pub mod release;
mod sandbox;

/// The file with the options of a cluster. It is written last, when the cluster is ready.
const OPTIONS: &str = "options.json";

/// A running cluster. If this value started it, it ends when the value is dropped.
pub struct Cluster {
    options: Options,
    admin: Client,
    _forwarder: Option<Forwarder>,
    sandbox: Sandbox,
}

// === impl Cluster ===

impl Cluster {
    /// The dual-stack cluster with two nodes that all tests of a process share. If the variable
    /// `NETENF_TEST_CLUSTER` is set, it is the running cluster of that name.
    ///
    /// # Panics
    /// If it cannot be started.
    pub fn shared() -> &'static Self {
        Self::shared_with(Enforcer::default())
    }

    /// [`Self::shared`] with another enforcer. `enforcer` counts only if this call starts the cluster.
    ///
    /// # Panics
    /// If it cannot be started.
    pub fn shared_with(enforcer: Enforcer) -> &'static Self {
        static SHARED: OnceLock<Cluster> = OnceLock::new();
        SHARED.get_or_init(|| {
            let options = Options { ip_family: IpFamily::Dual, enforcer, ..Options::default() };
            match std::env::var("NETENF_TEST_CLUSTER") {
                Ok(name) => name.parse().and_then(|name| Cluster::open(&name)),
                Err(_) => Cluster::start(&Name::unique(), options),
            }
            .expect("the shared cluster starts")
        })
    }

    /// Starts a cluster, and returns when its nodes, DNS and enforcer are ready.
    ///
    /// # Errors
    /// If the machine lacks something, or a part does not start. Nothing of the cluster is left then.
    pub fn start(name: &Name, options: Options) -> anyhow::Result<Self> {
        anyhow::ensure!(
            options.enforcer != Enforcer::Cilium
                || (options.network, options.dns) == Default::default(),
            "Cilium has its own network; leave out POD_NETWORK and POD_DNS"
        );
        host::check()?;
        let programs = programs();
        let sandbox = Sandbox::create(name)?;
        for program in programs {
            let link = sandbox.folder().join("bin").join(program.file_name().unwrap_or_default());
            symlink(program, link)?;
        }
        let forwarder = Forwarder::start(sandbox.network()?, network::API_SERVER)?;
        let authority = control_plane::start(&sandbox, options, forwarder.port())?;
        let admin = control_plane::admin(&sandbox);
        let cluster = Self { options, admin, _forwarder: Some(forwarder), sandbox };
        cluster.nodes().try_for_each(|node| node.create(&authority, &cluster.admin, options))?;
        cluster.nodes().try_for_each(|node| node.await_ready())?;
        addon::install(&cluster)?;
        fs::write(cluster.folder().join(OPTIONS), serde_json::to_vec(&options)?)?;
        Ok(cluster)
    }

    /// Opens a cluster that another process started.
    pub fn open(name: &Name) -> anyhow::Result<Self> {
        let sandbox = Sandbox::open(name)?.with_context(|| {
            format!("the cluster {name} is not running; run `make cluster CLUSTER={name}`")
        })?;
        let options = fs::read(sandbox.folder().join(OPTIONS)).ok();
        let options = options.with_context(|| format!("the cluster {name} is still starting"))?;
        let (options, admin) = (serde_json::from_slice(&options)?, control_plane::admin(&sandbox));
        Ok(Self { options, admin, _forwarder: None, sandbox })
    }

    /// Ends a cluster and removes its files. Returns whether it was running.
    pub fn remove(name: &Name) -> anyhow::Result<bool> {
        Sandbox::remove(name)
    }

    /// Blocks until another process removes the cluster.
    pub fn await_removal(self) -> anyhow::Result<()> {
        self.sandbox.await_removal()
    }

    /// Checks that the control plane and all nodes still run.
    pub fn check(&self) -> anyhow::Result<()> {
        daemon::check_all(&self.sandbox)
    }

    /// The options that it was started with.
    pub fn options(&self) -> Options {
        self.options
    }

    /// A client with all permissions.
    pub fn admin(&self) -> &Client {
        &self.admin
    }

    /// The folder of all its files. `log` has the logs, and `bin` has kubectl and Helm.
    pub fn folder(&self) -> &Path {
        self.sandbox.folder()
    }

    /// The nodes: `node-1`, `node-2` and so on.
    pub fn nodes(&self) -> impl Iterator<Item = Node<'_>> {
        (1..=self.options.nodes).map(|number| Node::new(&self.sandbox, number))
    }

    /// A command on this machine, with the cluster's kubectl and Helm and the admin's kubeconfig.
    pub fn command(&self, program: impl AsRef<OsStr>) -> Command {
        let mut command = Command::new(program);
        self.sandbox.set_environment(&mut command);
        command.env("KUBECONFIG", self.admin.kubeconfig());
        command
    }

    /// A command that runs on the gateway of the nodes, which is a host outside the pod network.
    pub fn gateway_command(&self, program: impl AsRef<OsStr>) -> Command {
        self.sandbox.command(program)
    }

    /// Connects to a pod or a node from outside the cluster.
    pub fn connect(&self, address: SocketAddr) -> anyhow::Result<TcpStream> {
        forward::connect(&self.sandbox.network()?, address)
    }

    /// Applies a manifest.
    pub fn apply(&self, manifest: &str) -> anyhow::Result<()> {
        self.admin.kubectl_with_input(manifest, &["apply", "--server-side", "-f=-"]).map(drop)
    }

    /// Waits until each Deployment, StatefulSet and DaemonSet of a namespace is rolled out.
    ///
    /// # Errors
    /// After three minutes; the error has the pods and warnings of the namespace.
    pub fn await_workloads(&self, namespace: &str) -> anyhow::Result<()> {
        let kubectl = |words: &[&str]| self.admin.kubectl(&[words, &["-n", namespace]].concat());
        let kinds = "deployment,statefulset,daemonset";
        kubectl(&["rollout", "status", kinds, "--timeout=6m"]).map(drop).with_context(|| {
            let pods = kubectl(&["get", "pods", "-o=wide"]).unwrap_or_default();
            let warnings = kubectl(&["events", "--types=Warning"]).unwrap_or_default();
            format!("the workloads in {namespace} are not ready:\n{pods}{warnings}")
        })
    }

    /// Loads an image into all nodes.
    pub fn load(&self, image: &Image) -> anyhow::Result<()> {
        let archive = tempfile::NamedTempFile::new_in(self.folder())?;
        fs::write(&archive, image.pack(Compression::None)?.bytes)?;
        self.load_archive(archive.path())
    }

    /// Loads an OCI or Docker archive into all nodes.
    pub fn load_archive(&self, archive: &Path) -> anyhow::Result<()> {
        self.nodes().try_for_each(|node| node.import(archive))
    }

    /// Kills the API server, runs `meanwhile`, and starts it again. Returns when it is ready.
    pub fn without_api_server(&self, meanwhile: impl FnOnce()) -> anyhow::Result<()> {
        let api_server = control_plane::api_server(&self.sandbox);
        api_server.kill()?;
        meanwhile();
        api_server.restart()?;
        control_plane::await_api_server(&self.sandbox)
    }
}

/// The paths of the programs of a cluster.
fn programs() -> Vec<PathBuf> {
    let [plane, node, addons] = ["control-plane", "node", "addons"].map(peer_program);
    let mut programs = Vec::from(["etcd", "kubectl", "helm"].map(peer_program));
    programs.extend(
        ["kube-apiserver", "kube-controller-manager", "kube-scheduler"]
            .map(|name| plane.join(name)),
    );
    programs.extend(["kubelet", "kube-proxy"].map(|name| node.join(name)));
    programs.extend(["coredns", "kube-router"].map(|name| addons.join(name)));
    programs
}
