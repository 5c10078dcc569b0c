//! The images and pods that every cluster has.

use netenf_image::agent;

use super::options::{Dns, Enforcer, IpFamily};
use super::{Cluster, cilium, image, network};
use crate::binary::workspace_program;

/// Installs DNS and the enforcer, and returns when they and all nodes are ready.
pub(super) fn install(cluster: &Cluster) -> anyhow::Result<()> {
    let programs = cluster.folder().join("bin");
    cluster.load(&image::pause(cluster.folder())?)?;
    cluster.load(&image::agnhost()?)?;
    cluster.load(&image::of_program("coredns", &programs.join("coredns"))?)?;
    if cluster.options().enforcer == Enforcer::Cilium {
        cilium::install(cluster)?;
    }
    cluster.admin().kubectl(&[
        "wait",
        "--for=condition=Ready",
        "nodes",
        "--all",
        "--timeout=4m",
    ])?;
    cluster.apply(include_str!("files/addon-rbac.yaml"))?;
    cluster.apply(include_str!("files/coredns.yaml"))?;
    if cluster.options().dns == Dns::NodeLocal {
        cluster.apply(include_str!("files/dns-cache.yaml"))?;
    }
    match cluster.options().enforcer {
        Enforcer::KubeRouter => {
            let image = image::of_program("kube-router", &programs.join("kube-router"))?;
            cluster.load(&image::with_machine_programs(image))?;
            cluster.apply(&kube_router(cluster.options().ip_family))?;
        }
        Enforcer::Netenf => {
            cluster.load(&image::debug_agent(&workspace_program("netenf-agent"))?)?;
            let rules = include_str!(
                "../../../../charts/network-enforcer/generated/node-enforcer-rules.yaml"
            );
            let manifest = include_str!("files/netenf.yaml").replace("$IMAGE", agent::NAME);
            cluster.apply(&(manifest + rules))?;
        }
        Enforcer::Cilium | Enforcer::None => {}
    }
    cluster.await_workloads("kube-system")
}

fn kube_router(family: IpFamily) -> String {
    include_str!("files/kube-router.yaml")
        .replace("$IPV6", &(family == IpFamily::Dual).to_string())
        .replace("$SERVICES", &network::each(family, |ranges| ranges.services).join(","))
}
