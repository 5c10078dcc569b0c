//! A node: containerd, kubelet and kube-proxy in namespaces of their own (`files/node.sh`).

use std::ffi::OsStr;
use std::fs::{self, File};
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Context as _;
use serde_json::{Value, json};

use super::daemon::Daemon;
use super::options::{Dns, Enforcer, Network, Options};
use super::sandbox::Sandbox;
use super::{cilium, control_plane, features, flannel, host, network};
use crate::command::run;
use crate::control_plane::certificate::{Authority, Subject};
use crate::control_plane::{Client, START_TIMEOUT};
use crate::deadline::wait_for;

/// A node of a cluster.
pub struct Node<'a> {
    daemon: Daemon<'a>,
    number: u8,
}

// === impl Node ===

impl<'a> Node<'a> {
    pub(super) fn new(sandbox: &'a Sandbox, number: u8) -> Self {
        Self { daemon: Daemon::new(sandbox, &format!("node-{number}")), number }
    }

    /// The name of its Node object.
    pub fn name(&self) -> &str {
        &self.daemon.name
    }

    /// A command that runs on the node. It sees the programs and most files of the machine.
    pub fn command(&self, program: impl AsRef<OsStr>) -> anyhow::Result<Command> {
        let init = fs::read_to_string(self.file("pid"))?;
        let mut command = self.daemon.sandbox.command("nsenter");
        command.args(["--all", "--target", init.trim(), "--"]).arg(program);
        Ok(command)
    }

    /// Ends the node like a power failure: its peers get no packet that closes their connections.
    pub fn kill(&self) -> anyhow::Result<()> {
        let sandbox = self.daemon.sandbox;
        run(sandbox.command("ip").args(["link", "delete", self.name()]))?;
        self.daemon.kill()?;
        wait_for(START_TIMEOUT, "all processes of the node have ended", || {
            Ok((!sandbox.is_running(&self.file("pid"))).then_some(()))
        })
    }

    /// Starts a killed node with its images and files, and returns when its kubelet runs.
    pub fn restart(&self) -> anyhow::Result<()> {
        self.daemon.restart()?;
        self.await_ready()
    }

    /// Registers and starts the node.
    pub(super) fn create(
        &self,
        authority: &Authority,
        admin: &Client,
        options: Options,
    ) -> anyhow::Result<()> {
        let name = self.name();
        let addresses = network::each(options.ip_family, |ranges| ranges.node(self.number));
        self.write_configuration(options)?;
        authority.server(name, &[&addresses[0]])?;
        let subject = Subject { user: &format!("system:node:{name}"), group: Some("system:nodes") };
        control_plane::write_kubeconfig(authority, &subject, self.file("kubelet.kubeconfig"))?;
        let pods = network::each(options.ip_family, |ranges| ranges.pods_of_node(self.number));
        let mut object = json!({
            "apiVersion": "v1", "kind": "Node", "metadata": {"name": name}, "spec": {"podCIDRs": pods},
        });
        if options.network == Network::Vxlan {
            object["metadata"]["annotations"] = json!({flannel::ANNOTATION: "vxlan"});
        }
        admin.kubectl_with_input(&object.to_string(), &["create", "-f=-"])?;
        self.daemon.start("bash", &[format!("{name}/node.sh"), name.into(), addresses.join(",")])
    }

    pub(super) fn await_ready(&self) -> anyhow::Result<()> {
        let admin = control_plane::admin(self.daemon.sandbox);
        let health = format!("/api/v1/nodes/{}/proxy/healthz", self.name());
        self.daemon.await_ready(|log| {
            log.contains("Started kubelet")
                && admin.request("GET", &health, &Value::Null).is_ok_and(|answer| answer == "ok")
        })
    }

    pub(super) fn import(&self, archive: &Path) -> anyhow::Result<()> {
        let failure = || format!("cannot load {} into {}", archive.display(), self.name());
        let mut import = self.command("sh")?;
        import.args(["-c", "gzip -cdf | ctr --namespace=k8s.io images import -"]);
        run(import.stdin(File::open(archive).with_context(failure)?))
            .map(drop)
            .with_context(failure)
    }

    fn write_configuration(&self, options: Options) -> anyhow::Result<()> {
        let pods = network::each(options.ip_family, |ranges| ranges.pods).join(",");
        let (dns, cache) = match options.dns {
            Dns::Service => ("10.96.0.10", ""),
            Dns::NodeLocal => ("169.254.20.10", include_str!("files/dns-cache.sh")),
        };
        let overlay = match options.network {
            Network::Routed => String::new(),
            Network::Vxlan => flannel::script(self.number, options),
        };
        let kubelet =
            include_str!("files/kubelet.yaml").replace("$NODE", self.name()).replace("$DNS", dns);
        let proxy = include_str!("files/kube-proxy.yaml").replace("$PODS", &pods);
        fs::create_dir(self.file(""))?;
        if options.enforcer == Enforcer::Cilium {
            cilium::prepare_node(&self.file(""))?;
        } else {
            symlink(host::cni_plugins()?, self.file("cni-plugins"))?;
            fs::write(self.file("cni.conflist"), self.cni_configuration(options).to_string())?;
        }
        for (name, content) in [
            ("node.sh", include_str!("files/node.sh")),
            ("containerd.toml", include_str!("files/containerd.toml")),
            ("kubelet.yaml", &(kubelet + features::kubelet_settings())),
            ("kube-proxy.yaml", &(proxy + features::kube_proxy_settings())),
            ("overlay.sh", &overlay),
            ("dns-cache.sh", cache),
            ("network", &self.ip_commands(options)),
        ] {
            fs::write(self.file(name), content)?;
        }
        Ok(())
    }

    fn cni_configuration(&self, options: Options) -> Value {
        let family = options.ip_family;
        let mtu = if options.network == Network::Vxlan { flannel::MTU } else { 1500 };
        let ipam = json!({
            "type": "host-local",
            "ranges": network::each(family, |it| json!([{"subnet": it.pods_of_node(self.number)}])),
            "routes": network::each(family, |it| json!({"dst": it.all})),
        });
        json!({"cniVersion": "1.0.0", "name": "pods", "plugins": [
            {"type": "bridge", "isGateway": true, "hairpinMode": true, "mtu": mtu, "ipam": ipam},
            {"type": "portmap", "capabilities": {"portMappings": true}},
        ]})
    }

    fn ip_commands(&self, options: Options) -> String {
        let commands = network::each(options.ip_family, |ranges| {
            let address = format!("{}/{}", ranges.node(self.number), ranges.prefix_length);
            // Cilium reaches the other nodes through its tunnel.
            let is_routed = |node: &u8| {
                *node != self.number
                    && options.enforcer != Enforcer::Cilium
                    && options.network == Network::Routed
            };
            let routes = ranges.routes((1..=options.nodes).filter(is_routed));
            format!(
                "address add {address} dev eth0\nroute add {} via {}\n{routes}",
                ranges.all, ranges.gateway
            )
        });
        commands.concat()
    }

    fn file(&self, name: &str) -> PathBuf {
        self.daemon.sandbox.folder().join(self.name()).join(name)
    }
}
