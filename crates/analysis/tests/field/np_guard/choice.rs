//! Differences in how np-guard reads its input.

/// How np-guard reads an input differently. The input is changed accordingly, so that all of it can be compared.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Choice {
    /// np-guard applies policies to pods on the host network. In Kubernetes this is undefined ("NetworkPolicy behaviour
    /// for hostNetwork pods is undefined"). We treat them like most plugins: as traffic of the node, which no policy
    /// selects and only IP blocks match.
    HostNetwork,
    /// np-guard reads an owner without a kind as a pod. The API requires a kind, so no cluster contains such an owner; we
    /// ignore it.
    OwnerWithoutKind,
}

// === impl Choice ===

impl Choice {
    pub(super) const ALL: [Self; 2] = [Self::HostNetwork, Self::OwnerWithoutKind];

    pub(super) fn of(folder: &str) -> Option<Self> {
        match folder {
            "ipblockstest" | "ipblockstest_2" => Some(Self::HostNetwork),
            "example_pods_w_same_owner_and_labels_gap_no_policy" => Some(Self::OwnerWithoutKind),
            _ => None,
        }
    }

    /// Changes a text of `folder` to what np-guard reads.
    pub(super) fn taken(folder: &str, text: String) -> String {
        match Self::of(folder) {
            Some(Self::HostNetwork) => text.replace("hostNetwork: true", "hostNetwork: false"),
            Some(Self::OwnerWithoutKind) => text
                .replace("- name: internal-security", "- kind: Pod\n      name: internal-security"),
            None => text,
        }
    }
}
