//! Cilium as the network plugin: its unmodified programs, and its chart without the parts that would
//! change the machine.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;

use anyhow::Context as _;
use netenf_image::{Image, ImageFile};
use serde_json::{Value, json};

use super::{Cluster, IpFamily, host, image};
use crate::binary::peer_program;
use crate::command::run;

/// Cilium compiles its datapath when it starts.
const COMPILER: &str = "clang-19";

/// The settings of the whole machine that the agent writes. In its pod they are plain files.
pub const MACHINE_SETTINGS: [&str; 3] =
    ["kernel/unprivileged_bpf_disabled", "kernel/timer_migration", "net/core/bpf_jit_enable"];

/// The chart's volumes that lead out of a node.
const MACHINE_VOLUMES: [&str; 5] =
    ["cilium-cgroup", "cni-path", "host-proc-sys-kernel", "host-proc-sys-net", "lib-modules"];

/// Adds the programs and the CNI plugins to the folder of a node.
pub(super) fn prepare_node(folder: &Path) -> anyhow::Result<()> {
    let (programs, plugins) = (peer_program("cilium"), folder.join("cni-plugins"));
    fs::create_dir(&plugins)?;
    symlink(programs.join("cilium-cni"), plugins.join("cilium-cni"))?;
    symlink(host::cni_plugins()?.join("loopback"), plugins.join("loopback"))?;
    // The agent adds headers to the sources of its datapath.
    run(Command::new("cp").arg("-r").arg(programs.join("data/bpf")).arg(folder))?;
    Ok(symlink(programs, folder.join("cilium"))?)
}

/// Installs the chart, with Hubble Relay behind mutual TLS.
pub(super) fn install(cluster: &Cluster) -> anyhow::Result<()> {
    let programs = peer_program("cilium");
    cluster.load(&agent_image(&programs)?)?;
    cluster.load(&on_path("cilium-operator-generic", &programs.join("operator"))?)?;
    cluster
        .load(&on_path("hubble-relay", &peer_program("hubble").with_file_name("hubble-relay"))?)?;
    let values = cluster.folder().join("cilium.yaml");
    fs::write(&values, include_str!("files/cilium.yaml"))?;
    let mut helm = cluster.command("helm");
    helm.args(["template", "cilium", "-n=kube-system", "-f"])
        .args([values, programs.join("data/cilium")]);
    helm.arg(format!("--set=ipv6.enabled={}", cluster.options().ip_family == IpFamily::Dual));
    let mut objects: Vec<Value> = serde_saphyr::from_multiple(&run(&mut helm)?)?;
    for agent in objects.iter_mut().filter(|object| object["kind"] == "DaemonSet") {
        confine(&mut agent["spec"]["template"]["spec"]).context("the pod of Cilium has changed")?;
    }
    cluster.apply(&json!({"apiVersion": "v1", "kind": "List", "items": objects}).to_string())
}

fn confine(pod: &mut Value) -> Option<()> {
    let is_inside = |volume: &Value| MACHINE_VOLUMES.iter().all(|name| volume["name"] != *name);
    pod["securityContext"].as_object_mut()?.remove("appArmorProfile");
    pod["initContainers"].as_array_mut()?.retain(|container| container["name"] == "config");
    pod["volumes"].as_array_mut()?.retain(is_inside);
    pod["containers"][0]["volumeMounts"].as_array_mut()?.retain(is_inside);
    pod["containers"][0].as_object_mut()?.remove("lifecycle");
    Some(())
}

/// The large programs are links into a volume.
fn agent_image(programs: &Path) -> anyhow::Result<Image> {
    let compiler = host::find(COMPILER, &host::path())
        .with_context(|| format!("{COMPILER} is missing; run `make deps ENFORCER=cilium`"))?;
    let mut image = image::with_machine_programs(on_path(
        "cilium-health-responder",
        &programs.join("responder"),
    )?);
    let links = [
        ("bin/cilium-agent", "/programs/daemon"),
        ("bin/cilium-dbg", "/programs/cilium-dbg"),
        ("var/run", "/run"),
    ];
    image.files.extend(links.map(|(link, target)| (link.into(), ImageFile::Link(target.into()))));
    image.files.insert("bin/clang".into(), ImageFile::Link(compiler.canonicalize()?));
    for setting in MACHINE_SETTINGS {
        image.files.insert(Path::new("host/proc/sys").join(setting), ImageFile::Data("0".into()));
    }
    Ok(image)
}

fn on_path(name: &str, program: &Path) -> anyhow::Result<Image> {
    let mut image = image::of_program(name, program)?;
    image.files.insert(Path::new("bin").join(name), ImageFile::Link(Path::new("/").join(name)));
    Ok(image)
}
