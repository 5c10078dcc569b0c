//! Reads the objects of a cluster that policies are evaluated with.

use k8s_openapi::api::core::v1::Namespace;
use kube::api::ListParams;
use netenf_api::FlowSource;

use crate::connection::Connection;
use crate::error::ClientError;
use crate::list::{Collection, Page};

/// Resources with the API versions that may serve them, the preferred one first.
type Resources = &'static [(&'static str, &'static [&'static str])];

/// A resource to list.
#[derive(Debug)]
pub struct ListedResource {
    /// Its plural name, without the group.
    pub plural: &'static str,
    /// The API versions that may serve it, the preferred one first.
    pub api_versions: Vec<String>,
    /// Whether its objects have a namespace.
    pub is_namespaced: bool,
}

const CLUSTER_WIDE: Resources = &[("namespaces", &["v1"]), ("nodes", &["v1"])];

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
    /// Passes workloads, Services, nodes, NetworkPolicies and `policies` to `add`, as JSON lists.
    ///
    /// Returns the resources that the user may not list in the whole cluster. Those of `namespace`
    /// are read instead, if that is allowed.
    pub fn list_objects(
        &self,
        namespace: Option<&str>,
        policies: impl IntoIterator<Item = ListedResource>,
        mut add: impl FnMut(&str),
    ) -> Result<Vec<&'static str>, ClientError> {
        let mut resources: Vec<_> =
            listed(CLUSTER_WIDE, false).chain(listed(NAMESPACED, true)).collect();
        resources.extend(policies);
        resources.sort_by_key(|resource| resource.is_namespaced);
        self.list_resources(resources, namespace, &mut add)
    }

    /// Passes the classes and gateways that routes refer to, as far as the user may list them.
    pub fn list_route_classes(&self, mut add: impl FnMut(&str)) -> Result<(), ClientError> {
        self.list_resources(listed(ROUTE_CLASSES, false), None, &mut add).map(drop)
    }

    /// Passes the objects of `resources` in a namespace, or without one those of the whole cluster.
    ///
    /// Returns the resources that the user may not list.
    pub fn list_in(
        &self,
        namespace: Option<&str>,
        resources: Resources,
        mut add: impl FnMut(&str),
    ) -> Result<Vec<&'static str>, ClientError> {
        let served = self.served_versions()?;
        let mut forbidden = Vec::new();
        for (plural, versions) in resources {
            let version = versions.iter().find(|version| served.iter().any(|own| own == *version));
            if let Some(version) = version
                && !self.list_if_allowed(&Collection::new(version, plural, namespace), &mut add)?
            {
                forbidden.push(*plural);
            }
        }
        Ok(forbidden)
    }

    /// Passes the `ConfigMaps` of a namespace, or of all, if the user may list them.
    pub fn list_config_maps(
        &self,
        namespace: Option<&str>,
        mut add: impl FnMut(&str),
    ) -> Result<(), ClientError> {
        self.list_if_allowed(&Collection::new("v1", "configmaps", namespace), &mut add).map(drop)
    }

    /// Whether the CRDs of netenf are installed. Every user may ask that.
    pub fn serves_our_resources(&self) -> Result<bool, ClientError> {
        let is_ours = |version: &String| version.split('/').next() == Some(netenf_api::GROUP);
        Ok(self.served_versions()?.iter().any(is_ours))
    }

    /// Passes the `ConfigMaps` with this name in a namespace, or in all. Returns false if the user may
    /// not list them.
    pub fn list_config_maps_named(
        &self,
        namespace: Option<&str>,
        name: &str,
        mut add: impl FnMut(&str),
    ) -> Result<bool, ClientError> {
        self.list_if_allowed(&Collection::new("v1", "configmaps", namespace).named(name), &mut add)
    }

    /// Passes all `ServiceAccounts`. Returns false if the user may not list them.
    pub fn list_service_accounts(&self, mut add: impl FnMut(&str)) -> Result<bool, ClientError> {
        self.list_if_allowed(&Collection::new("v1", "serviceaccounts", None), &mut add)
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

    /// Lists each resource, or where that is forbidden, its objects in `fallback`.
    fn list_resources(
        &self,
        resources: impl IntoIterator<Item = ListedResource>,
        fallback: Option<&str>,
        add: &mut impl FnMut(&str),
    ) -> Result<Vec<&'static str>, ClientError> {
        let served = self.served_versions()?;
        let mut forbidden = Vec::new();
        for ListedResource { plural, api_versions, is_namespaced } in resources {
            let Some(version) = api_versions.iter().find(|version| served.contains(version)) else {
                continue;
            };
            let mut list =
                |namespace| self.list_if_allowed(&Collection::new(version, plural, namespace), add);
            if !list(None)? {
                forbidden.push(plural);
                if is_namespaced && fallback.is_some() {
                    list(fallback)?;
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

fn listed(resources: Resources, is_namespaced: bool) -> impl Iterator<Item = ListedResource> {
    resources.iter().map(move |(plural, versions)| {
        let api_versions = versions.iter().map(ToString::to_string).collect();
        ListedResource { plural, api_versions, is_namespaced }
    })
}
