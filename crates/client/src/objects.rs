//! Reads the objects of a cluster that policies are evaluated with.

use k8s_openapi::api::core::v1::Namespace;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::APIResource;
use kube::api::ListParams;
use netenf_api::FlowSource;

use crate::connection::Connection;
use crate::error::ClientError;
use crate::list::{Collection, Page};

/// The outcome of a request for a list.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Listed {
    /// All objects were read.
    Read,
    /// The user may not list them.
    Forbidden,
    /// The API version has no such resource.
    NotServed,
}

// === impl Connection ===

impl Connection {
    /// Passes the objects of a resource to `add`, as JSON lists: those of a namespace, or of all.
    pub fn list_resource(
        &self,
        api_version: &str,
        plural: &str,
        namespace: Option<&str>,
        mut add: impl FnMut(&str),
    ) -> Result<Listed, ClientError> {
        self.list_collection(&Collection::new(api_version, plural, namespace), &mut add)
    }

    /// The plural names of the resources of a `GROUP/VERSION`.
    pub fn served_resources(&self, api_version: &str) -> Result<Vec<String>, ClientError> {
        Ok(self.resources(api_version)?.into_iter().map(|resource| resource.name).collect())
    }

    /// The resource of a `GROUP/VERSION` whose objects have this kind.
    pub fn resource_of_kind(
        &self,
        api_version: &str,
        kind: &str,
    ) -> Result<Option<APIResource>, ClientError> {
        let mut resources = self.resources(api_version)?.into_iter();
        // A subresource, such as `status`, has the kind of its resource.
        Ok(resources.find(|resource| resource.kind == kind && !resource.name.contains('/')))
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
        let collection = Collection::new("v1", "configmaps", namespace).named(name);
        Ok(self.list_collection(&collection, &mut add)? != Listed::Forbidden)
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

    /// All `GROUP/VERSION`s of the cluster. Within a group, the preferred one comes first.
    pub fn served_versions(&self) -> Result<Vec<String>, ClientError> {
        let client = self.client();
        let groups = self.block_on(self.request("list API groups", client.list_api_groups()))?;
        let versions = groups.groups.into_iter().flat_map(|group| group.versions);
        Ok(versions.map(|version| version.group_version).chain(["v1".to_owned()]).collect())
    }

    /// Each served `GROUP/VERSION` and `GROUP/VERSION/KIND`. As in Helm, a group that does not
    /// answer has no kinds.
    pub fn served_apis(&self) -> Result<Vec<String>, ClientError> {
        let (client, mut apis) = (self.client(), self.served_versions()?);
        let requests = apis.iter().filter(|version| *version != "v1").map(|version| {
            self.request("list API resources", client.list_api_group_resources(version))
        });
        let lists = self.block_on(futures_util::future::join_all(requests));
        for list in lists.into_iter().flatten() {
            let version = list.group_version;
            apis.extend(
                list.resources.iter().map(|resource| format!("{version}/{}", resource.kind)),
            );
        }
        Ok(apis)
    }

    /// The version of the API server, such as `v1.33.1`.
    pub fn server_version(&self) -> Result<String, ClientError> {
        let client = self.client();
        Ok(self.block_on(self.request("read the version", client.apiserver_version()))?.git_version)
    }

    fn resources(&self, api_version: &str) -> Result<Vec<APIResource>, ClientError> {
        let client = self.client();
        let request = client.list_api_group_resources(api_version);
        Ok(self.block_on(self.request("list API resources", request))?.resources)
    }

    fn list_collection(
        &self,
        collection: &Collection,
        add: &mut impl FnMut(&str),
    ) -> Result<Listed, ClientError> {
        match self.block_on(collection.list(self, |page: &Page<'_>| add(page.text))) {
            Ok(_) => Ok(Listed::Read),
            Err(error) if error.code() == Some(403) => Ok(Listed::Forbidden),
            Err(error) if error.code() == Some(404) => Ok(Listed::NotServed),
            Err(error) => Err(error),
        }
    }
}
