//! The fields of objects that are used.
//!
//! Other fields are skipped while reading. That is much faster than parsing them, and keeps the
//! values of environment variables out of memory. A test compares the index of whole objects with
//! the index of these fields.

/// The part of a value that is read.
#[derive(Debug)]
pub(super) enum Fields {
    /// The whole value.
    All,
    /// Only these keys of a mapping; in a list, of each of its mappings.
    Only(&'static [(&'static str, Fields)]),
    /// All keys of a mapping except these.
    Without(&'static [&'static str]),
}

use Fields::{All, Only, Without};

use crate::mesh_settings::LINKERD_DEFAULT_POLICY;

/// The annotation of `kubectl apply`. It repeats the whole object.
const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

const METADATA: Fields = Only(&[
    ("name", All),
    ("namespace", All),
    ("uid", All),
    ("creationTimestamp", All),
    ("deletionTimestamp", All),
    ("generateName", All),
    ("labels", All),
    ("annotations", Without(&[LAST_APPLIED])),
    ("ownerReferences", All),
]);

const CONTAINERS: Fields = Only(&[
    ("name", All),
    ("image", All),
    ("ports", All),
    ("restartPolicy", All),
    ("livenessProbe", PROBE),
    ("readinessProbe", PROBE),
    ("startupProbe", PROBE),
    ("lifecycle", Only(&[("postStart", PROBE), ("preStop", PROBE)])),
]);

const PORT: Fields = Only(&[("port", All)]);
const PROBE: Fields = Only(&[("httpGet", PORT), ("tcpSocket", PORT), ("grpc", PORT)]);

const POD_SPEC: Fields = Only(&[
    ("nodeName", All),
    ("hostNetwork", All),
    ("dnsPolicy", All),
    ("dnsConfig", Only(&[("nameservers", All)])),
    ("hostname", All),
    ("subdomain", All),
    ("serviceAccountName", All),
    ("containers", CONTAINERS),
    ("initContainers", CONTAINERS),
]);

static POD: Fields = Only(&[
    ("apiVersion", All),
    ("kind", All),
    ("metadata", METADATA),
    ("spec", POD_SPEC),
    (
        "status",
        Only(&[
            ("phase", All),
            ("startTime", All),
            ("podIP", All),
            ("podIPs", All),
            ("hostIP", All),
            ("hostIPs", All),
            ("conditions", Only(&[("type", All), ("status", All)])),
            ("containerStatuses", Only(&[("name", All), ("state", All)])),
        ]),
    ),
]);

static WORKLOAD: Fields = Only(&[
    ("apiVersion", All),
    ("kind", All),
    ("metadata", METADATA),
    (
        "spec",
        Only(&[
            ("selector", All),
            ("template", Only(&[("metadata", METADATA), ("spec", POD_SPEC)])),
        ]),
    ),
]);

static WITHOUT_STATUS: Fields = Without(&["status"]);

static NODE: Fields = Only(&[
    ("apiVersion", All),
    ("kind", All),
    ("metadata", METADATA),
    ("spec", All),
    ("status", Only(&[("addresses", All), ("nodeInfo", All)])),
]);

/// Objects that only count as existing. A Secret's content is never read.
static METADATA_ONLY: Fields = Only(&[("apiVersion", All), ("kind", All), ("metadata", METADATA)]);

/// The schemas of CRDs are most of the text of an operator's manifests.
static DEFINITION: Fields = Only(&[
    ("apiVersion", All),
    ("kind", All),
    ("metadata", METADATA),
    ("spec", Without(&["versions", "validation"])),
]);

static WHOLE: Fields = All;

/// An environment variable of istiod that is used. An object that names it is read whole.
const ISTIO_SETTING: &[u8] = b"AMBIENT_ENABLE_DRY_RUN_AUTHORIZATION_POLICY";

/// The fields of an object of `kind` that are used. `text` is the object.
pub(super) fn used_fields(kind: &str, text: &[u8]) -> &'static Fields {
    match kind {
        _ if memchr::memmem::find(text, ISTIO_SETTING).is_some() => &WHOLE,
        "Pod" if memchr::memmem::find(text, LINKERD_DEFAULT_POLICY.as_bytes()).is_some() => &WHOLE,
        "Pod" => &POD,
        "ReplicaSet" | "Deployment" | "StatefulSet" | "Job" => &WORKLOAD,
        "CronJob" => &WITHOUT_STATUS,
        "Node" => &NODE,
        "Event" | "Secret" => &METADATA_ONLY,
        // A DaemonSet shows the settings of a network plugin, and whether it runs.
        _ => &WHOLE,
    }
}

/// The fields of an object of `kind` that describe what runs.
pub(super) fn declared_fields(kind: &str) -> &'static Fields {
    match kind {
        "CustomResourceDefinition" => &DEFINITION,
        "Node" => &NODE,
        _ => &WITHOUT_STATUS,
    }
}

impl Fields {
    /// The part of the value of `key` that is read; `None` if none of it is.
    pub(super) fn of(&self, key: &str) -> Option<&Self> {
        match self {
            Self::All => Some(&WHOLE),
            Self::Only(fields) => {
                fields.iter().find(|(name, _)| *name == key).map(|(_, fields)| fields)
            }
            Self::Without(names) => (!names.contains(&key)).then_some(&WHOLE),
        }
    }
}
