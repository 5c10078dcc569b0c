//! The next step in a namespace whose pods run. Their traffic shows what they need, and a policy that
//! is derived from manifests may miss some of that.

use std::collections::BTreeSet;

use netenf_api::{Backend, Mode};
use netenf_learn::ClusterLookup as _;
use netenf_policy::Direction;
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::protection::Protection;
use netenf_proposals::render;
use netenf_proposals::text::Subcommand;

use super::{WITHOUT_PROPOSAL, direction_flags};
use crate::cluster::{Cluster, Member};
use crate::command::command;
use crate::input::Input;
use crate::report::{NextStep, Posture};

/// The namespaces that have running pods, and that can be protected as a whole.
pub(super) struct Running<'a> {
    input: &'a Input<'a>,
    namespaces: BTreeSet<&'a str>,
    /// That of our proposals and policies; `None` if there are none.
    backend: Option<Backend>,
}

impl<'a> Running<'a> {
    pub(super) fn new(cluster: &'a Cluster<'a>) -> Self {
        let (input, dns) = (cluster.input, cluster.index.dns());
        let workloads = cluster.members.iter().map(|member| &member.id);
        let running = workloads.filter(|workload| !cluster.index.nodes_of(workload).is_empty());
        let mut namespaces: BTreeSet<&str> = running.map(|workload| &*workload.namespace).collect();
        namespaces.retain(|name| {
            !name.starts_with("kube-") && dns.as_ref().is_none_or(|dns| *dns.namespace != **name)
        });
        Self { input, namespaces, backend: input.context.resources.first().map(Resource::backend) }
    }

    /// The step for an open direction with this `resource`; `None` if it is not one for its namespace.
    pub(super) fn next_step(
        &self,
        member: &Member<'_>,
        direction: Direction,
        resource: Option<&Resource>,
    ) -> Option<NextStep> {
        let namespace = &*member.id.namespace;
        let stays_open =
            &*member.id.kind == "Pod" || member.resources.iter().any(|own| own.is_ignored());
        if stays_open || !self.namespaces.contains(namespace) {
            return None;
        }
        let promote = |flags| self.promotion(namespace, flags);
        let install = |flags| command(Subcommand::Install, flags, &[]);
        let (rank, state, command) = match (resource, self.backend) {
            (Some(policy), _) if policy.suspension().is_some() => {
                (0, "is suspended", promote(&["--resume"][..]))
            }
            (Some(object), _) => match object.mode() {
                None => (1, "has a proposal", promote(direction_flags(direction))),
                Some(Mode::Monitor) => (2, "is monitored", promote(&["--protect"])),
                Some(Mode::Protect) => return None,
            },
            (None, Some(Backend::Istio)) if direction == Direction::Egress => {
                (WITHOUT_PROPOSAL, "cannot be closed by Istio", install(&["--provider", "node"]))
            }
            (None, Some(_)) => (1, "has no policy", promote(direction_flags(direction))),
            (None, None) => {
                let next = if self.input.is_installed {
                    command(Subcommand::Status, &[], &[&self.input.store_flags])
                } else {
                    install(&["--image", "IMAGE"])
                };
                (WITHOUT_PROPOSAL, "has no policy, and nothing was learned", next)
            }
        };
        let reason = format!("{} {state}", direction.name());
        Some(NextStep { workload: member.short_name(), reason, command, rank })
    }

    /// The step for a direction whose boundary is not in force.
    pub(super) fn boundary_step(
        &self,
        member: &Member<'_>,
        direction: Direction,
        posture: Posture,
    ) -> Option<NextStep> {
        if matches!(posture, Posture::Protected | Posture::HostNetwork) {
            return None;
        }

        let namespace = &*member.id.namespace;
        let protection = Protection::of(namespace, self.input.context.resources);
        let policy = protection.boundary(render::direction(direction))?.policy;
        let (rank, state, flag) = match (policy.suspension(), policy.spec.mode) {
            (Some(_), _) => (0, "suspended", "--resume"),
            (None, Mode::Monitor) => (2, "monitored", "--protect"),
            (None, Mode::Protect) => return None,
        };
        let reason = format!("the boundary for {} is {state}", direction.name());
        let command = self.promotion(namespace, &[flag]);
        Some(NextStep { workload: member.short_name(), reason, command, rank })
    }

    pub(super) fn promotion(&self, namespace: &str, flags: &[&str]) -> String {
        let target = format!("namespace/{namespace}");
        let objects = self.input.object_flags(Some("--cluster-state"));
        let words = [&[&*target], flags].concat();
        command(Subcommand::Promote, &words, &[&self.input.store_flags, &objects])
    }
}
