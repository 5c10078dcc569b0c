//! Lists objects page by page.

use futures_util::FutureExt as _;
use futures_util::future::RemoteHandle;
use kube::api::ListParams;
use kube::core::{ListMeta, Request};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Deserialize;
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
}

/// A part of a list. The items are parsed later, so that an invalid one does not affect others.
#[derive(Deserialize)]
pub(crate) struct Page<'a> {
    metadata: ListMeta,
    #[serde(borrow)]
    pub(crate) items: Vec<&'a RawValue>,
    /// The whole answer.
    #[serde(skip)]
    pub(crate) text: &'a str,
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
        let (client, request) = (connection.client(), self.requests.list(&parameters));
        let send =
            async move { client.request_text(request.map_err(kube::Error::BuildRequest)?).await };
        let (task, answer) = send.remote_handle();
        connection.runtime().spawn(task);
        answer
    }
}

#[cfg(test)]
mod tests;
