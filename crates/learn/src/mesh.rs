//! The ports that service meshes use besides those of applications.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use netenf_policy::Labels;

/// The port of the tunnel (HBONE) between pods in Istio's ambient mode.
pub const AMBIENT_TUNNEL_PORT: u16 = 15008;

/// The addresses from which the kubelet's probes reach pods under Istio ambient.
pub const AMBIENT_PROBES: [IpAddr; 2] = [
    IpAddr::V4(Ipv4Addr::new(169, 254, 7, 127)),
    IpAddr::V6(Ipv6Addr::new(0xfd16, 0x9254, 0x7127, 0x1337, 0xffff, 0xffff, 0xffff, 0xffff)),
];

/// The note on rules for the tunnel's port, and on uncovered connections whose rule will need it.
/// The tunnel hides the port of the connection from the network plugin.
pub const AMBIENT_TUNNEL_NOTE: &str = "Istio ambient: the connection arrives through a tunnel, which leads to every port of the pod; \
     limit ports with an AuthorizationPolicy";

/// The note on calls from the mesh to a server for which no policy of the mesh is enforced.
pub(crate) const SERVER_OUTSIDE_NOTE: &str = "no mesh identity: this server is outside the mesh";

/// The label that Linkerd adds to pods with its proxy: the namespace of the control plane.
pub const LINKERD_LABEL: &str = "linkerd.io/control-plane-ns";

/// The label of the pods of Linkerd's control plane.
pub const LINKERD_COMPONENT_LABEL: &str = "linkerd.io/control-plane-component";

/// The components and TCP ports from which Linkerd's proxy gets its certificate, endpoints and
/// policies. It does not start without them.
pub const LINKERD_CONTROL_PLANE: [(&str, u16); 3] =
    [("identity", 8080), ("destination", 8086), ("destination", 8090)];

/// The annotation by which a pod or namespace asks for Linkerd's proxy, or refuses it.
pub const LINKERD_INJECT: &str = "linkerd.io/inject";

/// The label or annotation by which a pod asks for Istio's sidecar, or refuses it.
pub const ISTIO_INJECT: &str = "sidecar.istio.io/inject";

/// The TCP port of istiod from which a sidecar gets its certificate and its configuration.
pub const ISTIOD_PORT: u16 = 15012;

/// The labels that the pods of all revisions of istiod have.
pub fn istiod_labels() -> Labels {
    Labels::from_iter([("app", "istiod")])
}

/// The namespace and name of the service account in a mesh identity.
pub fn parse_service_account(identity: &str) -> Option<(&str, &str)> {
    let mut parts = identity.split('/').skip(1);
    match [parts.next()?, parts.next()?, parts.next()?, parts.next()?] {
        ["ns", namespace, "sa", name] if parts.next().is_none() => Some((namespace, name)),
        _ => None,
    }
}

/// Decides as the injection webhook of Istio does. The annotation can only refuse a sidecar.
pub fn gets_istio_sidecar(
    pod: &Labels,
    namespace: &Labels,
    annotation_refuses: impl FnOnce() -> bool,
) -> bool {
    let has_revision =
        || [pod, namespace].iter().any(|labels| labels.value("istio.io/rev").is_some());
    match (namespace.value("istio-injection"), pod.value(ISTIO_INJECT)) {
        (Some("disabled"), _) | (_, Some("false")) => false,
        (_, Some("true")) => true,
        (injection, _) => (injection == Some("enabled") || has_revision()) && !annotation_refuses(),
    }
}

/// How a mesh sends TCP connections between its pods to a port of its own.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Tunnel {
    /// Istio's ambient mode.
    Ambient,
    /// Linkerd's proxy: for opaque ports, and for all ports in recent versions.
    Linkerd,
}

/// The namespace of Linkerd's control plane, if a pod with these labels has the proxy.
pub fn linkerd_namespace(labels: &Labels) -> Option<&str> {
    labels.value(LINKERD_LABEL)
}

/// The component, the labels of the pods and the TCP port of each server that Linkerd's proxy needs.
pub fn linkerd_control_plane() -> impl Iterator<Item = (&'static str, Labels, u16)> {
    LINKERD_CONTROL_PLANE.into_iter().map(|(component, port)| {
        (component, Labels::from_iter([(LINKERD_COMPONENT_LABEL, component)]), port)
    })
}

impl Tunnel {
    /// The port on which connections arrive.
    pub const fn port(self) -> u16 {
        match self {
            Self::Ambient => AMBIENT_TUNNEL_PORT,
            Self::Linkerd => 4143,
        }
    }

    /// Whether connections to this port of a pod use the tunnel. Those to the proxy itself do not.
    pub fn carries(self, port: u16) -> bool {
        !self.proxy_ports().contains(&port)
    }

    /// The ports of the proxy itself.
    pub const fn proxy_ports(self) -> &'static [u16] {
        match self {
            Self::Ambient => &[AMBIENT_TUNNEL_PORT],
            Self::Linkerd => &[4143, 4190, 4191],
        }
    }

    /// The note on rules for its port, and on uncovered connections whose rule will need it.
    pub const fn note(self) -> &'static str {
        match self {
            Self::Ambient => AMBIENT_TUNNEL_NOTE,
            Self::Linkerd => {
                "Linkerd: the connection can arrive on the proxy's port 4143, which leads to every port of the pod; \
                 limit ports with a Server"
            }
        }
    }
}
