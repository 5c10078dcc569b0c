//! Watches one Secret or `ConfigMap`.
//!
//! The request selects the object by its name, so a Role that names the object is enough.

use std::collections::BTreeMap;
use std::fmt;
use std::pin::pin;
use std::str::FromStr;

use futures_util::StreamExt as _;
use k8s_openapi::NamespaceResourceScope;
use k8s_openapi::api::core::v1::{ConfigMap, Secret};
use kube::runtime::WatchStreamExt as _;
use kube::runtime::watcher::{self, watch_object};
use kube::{Api, Client, Resource};
use serde::de::DeserializeOwned;
use tokio::sync::watch;

/// Namespace and name of an object, written as `NAMESPACE/NAME`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ObjectName {
    /// Its namespace.
    pub namespace: String,
    /// Its name.
    pub name: String,
}

/// The content of an object, by key.
pub type Data = BTreeMap<String, Vec<u8>>;

/// An object as it was last read.
#[derive(Clone, PartialEq, Eq)]
pub enum Content {
    /// It exists.
    Found(Data),
    /// It cannot be read; contains the cause.
    Missing(String),
}

/// Watches a Secret until the receiver is dropped.
pub fn watch_secret(client: Client, name: ObjectName) -> watch::Receiver<Content> {
    let data = |secret: Secret| {
        secret.data.into_iter().flatten().map(|(key, value)| (key, value.0)).collect()
    };
    start(client, name, data)
}

/// Watches a `ConfigMap` until the receiver is dropped.
pub fn watch_config_map(client: Client, name: ObjectName) -> watch::Receiver<Content> {
    let data = |map: ConfigMap| {
        let texts = map.data.into_iter().flatten().map(|(key, text)| (key, text.into_bytes()));
        let bytes = map.binary_data.into_iter().flatten().map(|(key, value)| (key, value.0));
        texts.chain(bytes).collect()
    };
    start(client, name, data)
}

fn start<K>(client: Client, name: ObjectName, data: fn(K) -> Data) -> watch::Receiver<Content>
where
    K: Resource<DynamicType = (), Scope = NamespaceResourceScope>,
    K: Clone + fmt::Debug + DeserializeOwned + Send + 'static,
{
    let what = format!("the {} {name}", K::kind(&()));
    let (sender, content) = watch::channel(Content::Missing(format!("{what} was not read yet")));
    tokio::spawn(async move {
        let api = Api::<K>::namespaced(client, &name.namespace);
        let mut objects = pin!(watch_object(api, &name.name).default_backoff());
        loop {
            let object = tokio::select! {
                object = objects.next() => object,
                () = sender.closed() => return,
            };
            let content = match object {
                Some(Ok(Some(object))) => Content::Found(data(object)),
                Some(Ok(None)) => Content::Missing(format!("{what} does not exist")),
                // An object that was read before does not change because a watch fails.
                Some(Err(error)) => {
                    tracing::warn!(%error, "cannot watch {what}; retrying");
                    if matches!(*sender.borrow(), Content::Found(_)) {
                        continue;
                    }
                    Content::Missing(format!("cannot read {what}: {}", cause(&error)))
                }
                None => return,
            };
            sender.send_if_modified(|known| {
                let is_new = *known != content;
                *known = content;
                is_new
            });
        }
    });
    content
}

// === impl ObjectName ===

impl FromStr for ObjectName {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text.split_once('/') {
            Some((namespace, name))
                if !namespace.is_empty() && !name.is_empty() && !name.contains('/') =>
            {
                Ok(Self { namespace: namespace.to_owned(), name: name.to_owned() })
            }
            _ => Err("use NAMESPACE/NAME".to_owned()),
        }
    }
}

impl fmt::Display for ObjectName {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}/{}", self.namespace, self.name)
    }
}

/// The API server's message alone, if there is one: the error's text has the whole answer.
fn cause(error: &watcher::Error) -> String {
    match error {
        watcher::Error::InitialListFailed(kube::Error::Api(status)) => status.message.clone(),
        other => other.to_string(),
    }
}

#[cfg(test)]
mod tests;
