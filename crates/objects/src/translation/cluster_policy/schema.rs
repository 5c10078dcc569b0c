//! Where the schemas of the three kinds differ.

/// The schema by which a policy is read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Schema {
    /// AdminNetworkPolicy of v1alpha1.
    Admin,
    /// BaselineAdminNetworkPolicy of v1alpha1.
    Baseline,
    /// ClusterNetworkPolicy of v1alpha2 and v1beta1.
    Cluster,
}

impl Schema {
    /// The fields of a spec.
    pub(super) fn fields(self) -> &'static [&'static str] {
        match self {
            Self::Admin => &["priority", "subject", "ingress", "egress"],
            Self::Baseline => &["subject", "ingress", "egress"],
            Self::Cluster => &["tier", "priority", "subject", "ingress", "egress"],
        }
    }

    /// The field of a rule that lists its ports.
    pub(super) fn ports_field(self) -> &'static str {
        match self {
            Self::Admin | Self::Baseline => "ports",
            Self::Cluster => "protocols",
        }
    }

    /// The most rules of a direction, peers of a rule and ports of a rule.
    pub(super) fn max_items(self) -> usize {
        match self {
            Self::Admin | Self::Baseline => 100,
            Self::Cluster => 25,
        }
    }
}
