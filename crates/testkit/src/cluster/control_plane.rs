//! The control plane of a cluster with nodes. Its flags override those of one without nodes.

use std::fs;
use std::path::{Path, PathBuf};

use super::daemon::Daemon;
use super::features;
use super::network::{self, API_SERVER};
use super::options::Options;
use super::sandbox::Sandbox;
use crate::command::run;
use crate::control_plane::argument::{self, file_flags};
use crate::control_plane::certificate::{Authority, Pair, Subject};
use crate::control_plane::client::{Client, Credential, Server};
use crate::control_plane::secrets::Secrets;

const ETCD_PORTS: [u16; 2] = [2379, 2380];

/// Starts the control plane, and returns the authority of its certificates. Clients on the machine
/// reach it at the loopback `port`.
pub(super) fn start(sandbox: &Sandbox, options: Options, port: u16) -> anyhow::Result<Authority> {
    add_addresses(sandbox, options)?;
    let pki = sandbox.folder().join("pki");
    let names = ["127.0.0.1", &API_SERVER.ip().to_string(), "10.96.0.1", "kubernetes.default.svc"];
    let secrets = Secrets::create(&pki, &names)?;
    let authority = &secrets.cluster;
    let admin =
        authority.client("admin", &Subject { user: "admin", group: Some("system:masters") })?;
    let server = Server { host: "127.0.0.1", port, authority: &authority.certificate };
    Client::create(kubeconfig(sandbox), &server, Credential::Certificate(admin.clone()))?;
    for name in ["kube-controller-manager", "kube-scheduler", "kube-proxy"] {
        let subject = Subject { user: &format!("system:{name}"), group: None };
        write_kubeconfig(authority, &subject, pki.join(format!("{name}.kubeconfig")))?;
    }

    let start = |name, arguments: &[String]| Daemon::new(sandbox, name).start(name, arguments);
    start("etcd", &argument::etcd(sandbox.folder(), ETCD_PORTS))?;
    start("kube-apiserver", &api_server_arguments(&secrets, &admin, options))?;
    await_api_server(sandbox)?;
    let mut arguments =
        argument::controller_manager(&secrets, Path::new("pki/kube-controller-manager.kubeconfig"));
    // The default folder for volume plugins would be created on the machine.
    arguments
        .extend(["--controllers=*", "--flex-volume-plugin-dir=volume-plugins"].map(String::from));
    start("kube-controller-manager", &arguments)?;
    let arguments =
        ["--kubeconfig=pki/kube-scheduler.kubeconfig", "--leader-elect=false", "--secure-port=0"];
    start("kube-scheduler", &arguments.map(String::from))?;
    Ok(secrets.cluster)
}

/// The client with all permissions, for use on the machine.
pub(super) fn admin(sandbox: &Sandbox) -> Client {
    let pair = Pair::at(&sandbox.folder().join("pki"), "admin");
    Client::open(kubeconfig(sandbox), Credential::Certificate(pair))
}

/// Writes a kubeconfig for use inside the cluster.
pub(super) fn write_kubeconfig(
    authority: &Authority,
    subject: &Subject<'_>,
    path: PathBuf,
) -> anyhow::Result<()> {
    let pair = authority.client(&subject.user.replace(':', "-"), subject)?;
    let (host, port) = (&API_SERVER.ip().to_string(), API_SERVER.port());
    let server = Server { host, port, authority: &authority.certificate };
    Client::create(path, &server, Credential::Certificate(pair)).map(drop)
}

pub(super) fn api_server(sandbox: &Sandbox) -> Daemon<'_> {
    Daemon::new(sandbox, "kube-apiserver")
}

pub(super) fn await_api_server(sandbox: &Sandbox) -> anyhow::Result<()> {
    api_server(sandbox).await_ready(|_| admin(sandbox).is_server_ready())
}

fn kubeconfig(sandbox: &Sandbox) -> PathBuf {
    sandbox.folder().join("kubeconfig")
}

/// Gives the bridge between the nodes its addresses, and routes to all pods.
fn add_addresses(sandbox: &Sandbox, options: Options) -> anyhow::Result<()> {
    let commands = network::each(options.ip_family, |ranges| {
        let routes = ranges.routes(1..=options.nodes);
        format!("address add {}/{} dev nodes\n{routes}", ranges.gateway, ranges.prefix_length)
    });
    fs::write(sandbox.folder().join("network"), commands.concat())?;
    run(sandbox.command("ip").args(["-batch", "network"])).map(drop)
}

fn api_server_arguments(secrets: &Secrets, admin: &Pair, options: Options) -> Vec<String> {
    let services = network::each(options.ip_family, |ranges| ranges.services).join(",");
    let mut arguments = argument::api_server(secrets, ETCD_PORTS[0], API_SERVER.port());
    arguments.extend([
        format!("--bind-address={}", API_SERVER.ip()),
        format!("--advertise-address={}", API_SERVER.ip()),
        format!("--service-cluster-ip-range={services}"),
        "--endpoint-reconciler-type=lease".into(),
        "--kubelet-preferred-address-types=InternalIP".into(),
    ]);
    arguments.extend(features::api_server_flags().iter().map(ToString::to_string));
    arguments.extend(file_flags(&[
        ("--kubelet-certificate-authority", &secrets.cluster.certificate),
        ("--kubelet-client-certificate", &admin.certificate),
        ("--kubelet-client-key", &admin.key),
    ]));
    arguments
}
