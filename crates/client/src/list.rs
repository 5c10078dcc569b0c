//! Lists objects page by page.

use futures_util::FutureExt as _;
use futures_util::future::RemoteHandle;
use kube::api::ListParams;
use kube::core::{ListMeta, ObjectList, ObjectMeta, Request};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;

use crate::connection::Connection;
use crate::error::ClientError;

/// The number of objects in a page, as for kubectl.
const PAGE_SIZE: u32 = 500;

/// Characters that no valid namespace has.
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-');

/// The objects of one resource, in a namespace or in all.
#[derive(Debug, Clone)]
pub(crate) struct Collection {
    pub(crate) requests: Request,
    /// The name for messages.
    pub(crate) name: String,
    /// The name of its objects, unless it has all.
    object_name: Option<String>,
    /// Whether lists leave out all but the metadata.
    is_metadata_only: bool,
}

/// A part of a list. The items are parsed later, so that an invalid one does not affect others.
#[derive(Deserialize)]
pub(crate) struct Page<'a> {
    metadata: ListMeta,
    #[serde(borrow, deserialize_with = "null_as_empty")]
    pub(crate) items: Vec<&'a RawValue>,
    /// The whole answer.
    #[serde(skip)]
    pub(crate) text: &'a str,
}

/// Any object in a list.
#[derive(Clone, Deserialize)]
struct Item {
    metadata: ObjectMeta,
}

// === impl Collection ===

impl Collection {
    pub(crate) fn new(api_version: &str, resource: &str, namespace: Option<&str>) -> Self {
        let root = if api_version == "v1" { "api" } else { "apis" };
        let (path, name) = match namespace {
            Some(namespace) => {
                let segment = utf8_percent_encode(namespace, RESERVED);
                let name = format!("{resource} in namespace {namespace}");
                (format!("namespaces/{segment}/{resource}"), name)
            }
            None => (resource.to_owned(), resource.to_owned()),
        };
        Self {
            requests: Request::new(format!("/{root}/{api_version}/{path}")),
            name,
            object_name: None,
            is_metadata_only: false,
        }
    }

    /// Only the objects with this name.
    pub(crate) fn named(self, name: &str) -> Self {
        Self { object_name: Some(name.to_owned()), ..self }
    }

    /// One of our custom resources.
    pub(crate) fn ours(resource: &str, namespace: Option<&str>) -> Self {
        Self::new(&format!("{}/{}", netenf_api::GROUP, netenf_api::VERSION), resource, namespace)
    }

    /// The number of objects, from a page with one of them. The API server need not report it.
    pub(crate) fn count(&self, connection: &Connection) -> Result<Option<usize>, ClientError> {
        let answer = async {
            let request = self.requests.list_metadata(&ListParams::default().limit(1));
            let request = request.map_err(kube::Error::BuildRequest)?;
            connection.client().request::<ObjectList<Item>>(request).await
        };
        let operation = format!("count {}", self.name);
        let page = connection.block_on(connection.request(&operation, answer))?;
        let is_last = page.metadata.continue_.is_none_or(|token| token.is_empty());
        let remaining = if is_last { Some(0) } else { page.metadata.remaining_item_count };
        Ok(remaining.and_then(|count| Some(usize::try_from(count).ok()? + page.items.len())))
    }

    /// The metadata of all objects, without managed fields.
    pub(crate) fn metadata(self, connection: &Connection) -> Result<Vec<ObjectMeta>, ClientError> {
        let mut found = Vec::new();
        let add = |page: &Page<'_>| {
            let items = page.items.iter().filter_map(|item| serde_json::from_str(item.get()).ok());
            found.extend(
                items.map(|Item { metadata }| ObjectMeta { managed_fields: None, ..metadata }),
            );
        };
        connection.block_on(Self { is_metadata_only: true, ..self }.list(connection, add))?;
        Ok(found)
    }

    /// Passes each page to `add`, and returns the version from which a watch continues.
    pub(crate) async fn list(
        &self,
        connection: &Connection,
        mut add: impl FnMut(&Page<'_>),
    ) -> Result<String, ClientError> {
        let operation = format!("list {}", self.name);
        let mut answer = self.request_page(connection, None);
        loop {
            let last_version = async {
                let text = (&mut answer).await?;
                let page: Page<'_> =
                    serde_json::from_str(&text).map_err(kube::Error::SerdeError)?;
                let page = Page { text: &text, ..page };
                let token = page.metadata.continue_.clone().filter(|token| !token.is_empty());
                let is_last = token.is_none();
                if !is_last {
                    // The API server prepares the next page while this one is parsed.
                    answer = self.request_page(connection, token);
                }
                add(&page);
                Ok(is_last.then(|| page.metadata.resource_version.unwrap_or_default()))
            };
            if let Some(version) = connection.request(&operation, last_version).await? {
                return Ok(version);
            }
        }
    }

    /// Requests a page in the background, until the result is dropped.
    fn request_page(
        &self,
        connection: &Connection,
        continue_token: Option<String>,
    ) -> RemoteHandle<kube::Result<String>> {
        let field_selector = self.object_name.as_ref().map(|name| format!("metadata.name={name}"));
        let parameters =
            ListParams { field_selector, continue_token, ..ListParams::default().limit(PAGE_SIZE) };
        let request = if self.is_metadata_only {
            self.requests.list_metadata(&parameters)
        } else {
            self.requests.list(&parameters)
        };
        let client = connection.client();
        let send =
            async move { client.request_text(request.map_err(kube::Error::BuildRequest)?).await };
        let (task, answer) = send.remote_handle();
        connection.runtime().spawn(task);
        answer
    }
}

/// An empty list of metadata has `null` as its items.
fn null_as_empty<'de, D: Deserializer<'de>>(items: D) -> Result<Vec<&'de RawValue>, D::Error> {
    Option::deserialize(items).map(Option::unwrap_or_default)
}

#[cfg(test)]
mod tests;
