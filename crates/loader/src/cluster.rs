//! Lists the resources of the table on a cluster, and notes those that cannot be read.

use std::collections::BTreeMap;

use netenf_client::{ClientError, Connection, Listed};
use netenf_objects::resource::{ApiResource, Purpose};
use netenf_objects::translation::Scope;

/// The location of problems with the objects of a cluster.
pub const CLUSTER: &str = "the cluster";

/// The resources of a cluster that were not read in all namespaces.
#[derive(Debug, Clone, Default)]
pub struct Unread {
    forbidden: Vec<ApiResource>,
    /// The errors of the API server for resources that verdicts do not need.
    failures: Vec<String>,
}

/// Where objects are listed.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Namespaces<'a> {
    /// In all, or in this one if that is forbidden.
    AllOr(Option<&'a str>),
    Only(&'a str),
}

pub(crate) struct Lister<'a> {
    cluster: &'a Connection,
    versions: Vec<String>,
    /// The resources of each API version that was asked about; `None` if they are unknown.
    served: BTreeMap<String, Option<Vec<String>>>,
    pub(crate) unread: Unread,
}

impl Unread {
    /// The plural names of the forbidden resources without which verdicts may be wrong.
    pub fn required(&self) -> Vec<&'static str> {
        let required = self.forbidden.iter().filter(|resource| resource.purpose.is_required());
        required.map(|resource| resource.plural_and_group().0).collect()
    }

    /// Whether the ConfigMaps of some namespaces are forbidden.
    pub(crate) fn lacks_settings(&self) -> bool {
        self.forbidden.iter().any(|resource| resource.purpose == Purpose::Settings)
    }

    /// A line that names the other missing rights, and one for each request that failed.
    pub fn notes(&self) -> Vec<String> {
        let optional = self.forbidden.iter().filter(|resource| !resource.purpose.is_required());
        let names: Vec<&str> = optional.clone().map(|resource| resource.name).collect();
        let mut notes = self.failures.clone();
        if !names.is_empty() {
            let has_policies = optional
                .into_iter()
                .any(|resource| matches!(resource.purpose, Purpose::Unevaluated(_)));
            let effect = if has_policies {
                "what they declare or deny is"
            } else {
                "the connections that they declare are"
            };
            notes.push(format!(
                "you may not list {}, so {effect} unknown; ask for that right",
                names.join(", ")
            ));
        }
        notes
    }
}

impl<'a> Lister<'a> {
    pub(crate) fn new(cluster: &'a Connection) -> Result<Self, ClientError> {
        Ok(Self {
            cluster,
            versions: cluster.served_versions()?,
            served: BTreeMap::new(),
            unread: Unread::default(),
        })
    }

    /// Passes the objects of the wanted resources to `add`, as JSON lists.
    pub(crate) fn list(
        &mut self,
        namespaces: Namespaces<'_>,
        is_wanted: impl Fn(&ApiResource) -> bool,
        mut add: impl FnMut(Purpose, &str),
    ) -> Result<(), ClientError> {
        for resource in ApiResource::all().filter(is_wanted) {
            match self.list_resource(resource, namespaces, &mut |list| add(resource.purpose, list))
            {
                Ok(Listed::Forbidden) if !self.unread.forbidden.contains(&resource) => {
                    self.unread.forbidden.push(resource);
                }
                Ok(Listed::Read | Listed::NotServed | Listed::Forbidden) => {}
                // The conversion webhook of one operator may be down.
                Err(error) if !resource.purpose.is_required() && error.code().is_some() => {
                    self.unread.failures.push(error.to_string());
                }
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    fn list_resource(
        &mut self,
        resource: ApiResource,
        namespaces: Namespaces<'_>,
        add: &mut dyn FnMut(&str),
    ) -> Result<Listed, ClientError> {
        let (first, fallback) = match (resource.scope, namespaces) {
            (Scope::Cluster, _) => (None, None),
            (Scope::Namespace, Namespaces::AllOr(fallback)) => (None, fallback),
            (Scope::Namespace, Namespaces::Only(namespace)) => (Some(namespace), None),
        };
        let (plural, _) = resource.plural_and_group();
        for version in resource.versions_among(&self.versions) {
            match self.cluster.list_resource(&version, plural, first, &mut *add)? {
                Listed::Read => return Ok(Listed::Read),
                // A request for a resource that does not exist is forbidden too.
                Listed::Forbidden if self.may_serve(&version, plural) => {
                    if fallback.is_some() {
                        self.cluster.list_resource(&version, plural, fallback, add)?;
                    }
                    return Ok(Listed::Forbidden);
                }
                Listed::Forbidden | Listed::NotServed => {}
            }
        }
        Ok(Listed::NotServed)
    }

    fn may_serve(&mut self, version: &str, plural: &str) -> bool {
        if version == "v1" {
            return true;
        }
        let served = self
            .served
            .entry(version.to_owned())
            .or_insert_with(|| self.cluster.served_resources(version).ok());
        served.as_ref().is_none_or(|names| names.iter().any(|name| name == plural))
    }
}
