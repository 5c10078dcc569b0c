//! The kinds of objects that the agent watches.

use std::fmt;

use netenf_objects::object;
use netenf_objects::object::PolicyKind;
use netenf_objects::platform::AUTO_MODE_SETTINGS;
use netenf_objects::translation::CILIUM_SETTINGS;

/// A kind that is watched. It is displayed as the name of its resource, as in `kubectl get` and
/// RBAC rules.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Kind {
    /// Namespaces.
    Namespace,
    /// Nodes.
    Node,
    /// Pods.
    Pod,
    /// `ReplicaSets`.
    ReplicaSet,
    /// Deployments.
    Deployment,
    /// `StatefulSets`.
    StatefulSet,
    /// `DaemonSets`.
    DaemonSet,
    /// Jobs.
    Job,
    /// `CronJobs`.
    CronJob,
    /// Services.
    Service,
    /// `EndpointSlices`.
    EndpointSlice,
    /// Native policies.
    NetworkPolicy,
    /// Our proposals.
    Proposal,
    /// Our policies.
    Policy,
    /// Policies of others that are evaluated.
    Evaluated(PolicyKind),
    /// Istio's policies.
    AuthorizationPolicy,
    /// The `ConfigMap` with Cilium's settings, and no other.
    CiliumSettings,
    /// The `ConfigMap` that turns on policies in EKS Auto Mode.
    AutoModeSettings,
    /// `ServiceAccounts`, whose labels Calico's policies match.
    ServiceAccount,
}

/// Whether every cluster must serve a kind.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Presence {
    /// The agent needs it.
    Required,
    /// Its custom resource definition may be missing, or installed later.
    Optional,
    /// It may also be forbidden, because the rights of earlier releases lack it. Only the policies of
    /// network plugins and meshes need it.
    Supplementary,
}

// === impl Kind ===

impl Kind {
    /// The kinds that every cluster serves.
    const REQUIRED: [Self; 14] = [
        Self::Namespace,
        Self::Node,
        Self::Pod,
        Self::ReplicaSet,
        Self::Deployment,
        Self::StatefulSet,
        Self::DaemonSet,
        Self::Job,
        Self::CronJob,
        Self::Service,
        Self::EndpointSlice,
        Self::NetworkPolicy,
        Self::Proposal,
        Self::Policy,
    ];

    /// Every kind.
    pub fn all() -> impl Iterator<Item = Self> {
        let evaluated =
            PolicyKind::all().filter(|kind| !kind.is_also_written()).map(Self::Evaluated);
        let others = [
            Self::AuthorizationPolicy,
            Self::CiliumSettings,
            Self::AutoModeSettings,
            Self::ServiceAccount,
        ];
        Self::REQUIRED.into_iter().chain(evaluated).chain(others)
    }

    /// The kinds that a node agent needs to enforce policies. `DaemonSets` show other enforcers.
    pub fn for_enforcing() -> impl Iterator<Item = Self> {
        let required =
            [Self::Namespace, Self::Node, Self::Pod, Self::DaemonSet, Self::NetworkPolicy];
        required.into_iter().chain(PolicyKind::of_kubernetes().map(Self::Evaluated))
    }

    /// The name of its resource and group. It is also the name of its custom resource definition,
    /// if it has one.
    pub fn resource(self) -> &'static str {
        match self {
            Self::Namespace => "namespaces",
            Self::Node => "nodes",
            Self::Pod => "pods",
            Self::ReplicaSet => "replicasets.apps",
            Self::Deployment => "deployments.apps",
            Self::StatefulSet => "statefulsets.apps",
            Self::DaemonSet => "daemonsets.apps",
            Self::Job => "jobs.batch",
            Self::CronJob => "cronjobs.batch",
            Self::Service => "services",
            Self::EndpointSlice => "endpointslices.discovery.k8s.io",
            Self::NetworkPolicy => "networkpolicies.networking.k8s.io",
            Self::Proposal => "workloadnetworkpolicyproposals.networkenforcer.kubewarden.io",
            Self::Policy => "workloadnetworkpolicies.networkenforcer.kubewarden.io",
            Self::Evaluated(kind) => kind.resource(),
            Self::AuthorizationPolicy => "authorizationpolicies.security.istio.io",
            Self::AutoModeSettings | Self::CiliumSettings => "configmaps",
            Self::ServiceAccount => "serviceaccounts",
        }
    }

    /// The name of the watched objects, unless all are watched.
    pub fn object_name(self) -> Option<&'static str> {
        (self == Self::CiliumSettings)
            .then_some(CILIUM_SETTINGS)
            .or((self == Self::AutoModeSettings).then_some(AUTO_MODE_SETTINGS))
    }

    /// Its resource in each API group that may serve it.
    pub fn resources(self) -> Vec<&'static str> {
        if let Self::Evaluated(kind) = self {
            kind.resources().collect()
        } else {
            vec![self.resource()]
        }
    }

    /// Whether every cluster must serve it.
    pub fn presence(self) -> Presence {
        match self {
            Self::Namespace
            | Self::Node
            | Self::Pod
            | Self::ReplicaSet
            | Self::Deployment
            | Self::StatefulSet
            | Self::DaemonSet
            | Self::Job
            | Self::CronJob
            | Self::Service
            | Self::EndpointSlice
            | Self::NetworkPolicy
            | Self::Proposal
            | Self::Policy => Presence::Required,
            Self::Evaluated(kind) if PolicyKind::of_kubernetes().any(|own| own == kind) => {
                Presence::Optional
            }
            Self::AuthorizationPolicy => Presence::Optional,
            Self::Evaluated(_)
            | Self::CiliumSettings
            | Self::AutoModeSettings
            | Self::ServiceAccount => Presence::Supplementary,
        }
    }
}

impl From<Kind> for object::Kind {
    fn from(kind: Kind) -> Self {
        match kind {
            Kind::Namespace => Self::Namespace,
            Kind::Node => Self::Node,
            Kind::Pod => Self::Pod,
            Kind::ReplicaSet => Self::ReplicaSet,
            Kind::Deployment => Self::Deployment,
            Kind::StatefulSet => Self::StatefulSet,
            Kind::DaemonSet => Self::DaemonSet,
            Kind::Job => Self::Job,
            Kind::CronJob => Self::CronJob,
            Kind::Service => Self::Service,
            Kind::EndpointSlice => Self::EndpointSlice,
            Kind::NetworkPolicy => Self::NetworkPolicy,
            Kind::Proposal => Self::Proposal,
            Kind::Policy => Self::Policy,
            Kind::Evaluated(kind) => Self::PolicyDocument(kind),
            Kind::AuthorizationPolicy => Self::Other("AuthorizationPolicy".into()),
            Kind::AutoModeSettings | Kind::CiliumSettings => Self::Other("ConfigMap".into()),
            Kind::ServiceAccount => Self::Other("ServiceAccount".into()),
        }
    }
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.resource())?;
        // Metrics must tell the two `ConfigMaps` apart.
        if *self == Self::AutoModeSettings {
            write!(f, "/{AUTO_MODE_SETTINGS}")?;
        }
        Ok(())
    }
}
