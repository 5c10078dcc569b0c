//! Reads the objects of a cluster that policies are evaluated with.

use k8s_openapi::api::core::v1::Namespace;
use kube::api::ListParams;
use netenf_api::FlowSource;

use crate::connection::Connection;
use crate::error::ClientError;
use crate::list::{Collection, Page};

/// Resources with the API versions that may serve them, the preferred one first.
type Resources = &'static [(&'static str, &'static [&'static str])];

const CLUSTER_WIDE: Resources = &[
    ("namespaces", &["v1"]),
    ("nodes", &["v1"]),
    ("adminnetworkpolicies", &["policy.networking.k8s.io/v1alpha1"]),
    ("baselineadminnetworkpolicies", &["policy.networking.k8s.io/v1alpha1"]),
    (
        "clusternetworkpolicies",
        &["policy.networking.k8s.io/v1beta1", "policy.networking.k8s.io/v1alpha2"],
    ),
    ("ciliumclusterwidenetworkpolicies", &["cilium.io/v2"]),
    ("globalnetworkpolicies", &["crd.projectcalico.org/v1"]),
];

const NAMESPACED: Resources = &[
    ("pods", &["v1"]),
    ("services", &["v1"]),
    ("daemonsets", &["apps/v1"]),
    ("deployments", &["apps/v1"]),
    ("replicasets", &["apps/v1"]),
    ("statefulsets", &["apps/v1"]),
    ("cronjobs", &["batch/v1"]),
    ("jobs", &["batch/v1"]),
    ("endpointslices", &["discovery.k8s.io/v1"]),
    ("networkpolicies", &["networking.k8s.io/v1"]),
    ("authorizationpolicies", &["security.istio.io/v1", "security.istio.io/v1beta1"]),
    ("ciliumnetworkpolicies", &["cilium.io/v2"]),
    ("networkpolicies", &["crd.projectcalico.org/v1"]),
];

const ROUTE_CLASSES: Resources = &[
    ("ingressclasses", &["networking.k8s.io/v1"]),
    ("gatewayclasses", &["gateway.networking.k8s.io/v1"]),
    ("gateways", &["gateway.networking.k8s.io/v1"]),
    ("referencegrants", &["gateway.networking.k8s.io/v1beta1"]),
    ("gateways", &["networking.istio.io/v1", "networking.istio.io/v1beta1"]),
];

// === impl Connection ===

impl Connection {
    /// Passes workloads, Services, nodes and the policies of others to `add`, as JSON lists.
    ///
    /// Returns the resources that the user may not list in the whole cluster. Those of `namespace`
    /// are read instead, if that is allowed.
    pub fn list_objects(
        &self,
        namespace: Option<&str>,
        mut add: impl FnMut(&str),
    ) -> Result<Vec<&'static str>, ClientError> {
        self.list_resources(&[(CLUSTER_WIDE, None), (NAMESPACED, namespace)], &mut add)
    }

    /// Passes the classes and gateways that routes refer to, as far as the user may list them.
    pub fn list_route_classes(&self, mut add: impl FnMut(&str)) -> Result<(), ClientError> {
        self.list_resources(&[(ROUTE_CLASSES, None)], &mut add).map(drop)
    }

    /// The names of all namespaces.
    pub fn namespaces(&self) -> Result<Vec<String>, ClientError> {
        let (api, all) = (kube::Api::<Namespace>::all(self.client()), ListParams::default());
        let list = self.block_on(self.request("list namespaces", api.list_metadata(&all)))?;
        Ok(list.into_iter().filter_map(|namespace| namespace.metadata.name).collect())
    }

    /// The time of the newest flow that an agent received, if the user may read it.
    pub fn last_flow(&self) -> Option<jiff::Timestamp> {
        let (sources, all) = (kube::Api::<FlowSource>::all(self.client()), ListParams::default());
        let sources = self.block_on(self.request("list flowsources", sources.list(&all))).ok()?;
        sources.into_iter().filter_map(|source| Some(source.status?.last_flow?.0)).max()
    }

    /// Lists each group of resources, or where that is forbidden, those of the group's namespace.
    fn list_resources(
        &self,
        groups: &[(Resources, Option<&str>)],
        add: &mut impl FnMut(&str),
    ) -> Result<Vec<&'static str>, ClientError> {
        let served = self.served_versions()?;
        let mut forbidden = Vec::new();
        for (resources, fallback) in groups {
            for (resource, versions) in *resources {
                let is_served = |version: &&&str| served.iter().any(|known| known == **version);
                let Some(version) = versions.iter().find(is_served) else { continue };
                let mut list = |namespace| {
                    self.list_if_allowed(&Collection::new(version, resource, namespace), add)
                };
                if !list(None)? {
                    forbidden.push(*resource);
                    fallback.map(|namespace| list(Some(namespace))).transpose()?;
                }
            }
        }
        Ok(forbidden)
    }

    /// A request for a resource that does not exist is forbidden too, so discovery comes first.
    fn served_versions(&self) -> Result<Vec<String>, ClientError> {
        let client = self.client();
        let groups = self.block_on(self.request("list API groups", client.list_api_groups()))?;
        let versions = groups.groups.into_iter().flat_map(|group| group.versions);
        Ok(versions.map(|version| version.group_version).chain(["v1".to_owned()]).collect())
    }

    /// Returns false if the user may not list the collection.
    fn list_if_allowed(
        &self,
        collection: &Collection,
        add: &mut impl FnMut(&str),
    ) -> Result<bool, ClientError> {
        match self.block_on(collection.list(self, |page: &Page<'_>| add(page.text))) {
            Err(error) if error.code() == Some(403) => Ok(false),
            Err(error) if error.code() != Some(404) => Err(error),
            Ok(_) | Err(_) => Ok(true),
        }
    }
}
