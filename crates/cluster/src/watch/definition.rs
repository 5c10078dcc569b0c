//! Watches custom resource definitions, so that a kind is watched soon after its definition is
//! installed.

use std::pin::pin;

use futures_util::StreamExt as _;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::core::PartialObjectMeta;
use kube::runtime::WatchStreamExt as _;
use kube::runtime::watcher::{self, Event, watcher};
use kube::{Api, Client};
use tokio::sync::watch;

use crate::kind::Kind;

/// Notifies `sender` when the definition of a watched kind changes.
///
/// Without the permission to read definitions, new kinds are still found: each watch tries again
/// from time to time.
pub(super) async fn notify_changes(client: Client, sender: watch::Sender<()>) {
    let api = Api::<PartialObjectMeta<CustomResourceDefinition>>::all(client);
    let mut events = pin!(watcher(api, watcher::Config::default()).default_backoff());
    while let Some(event) = events.next().await {
        match event {
            Ok(
                Event::Apply(definition) | Event::InitApply(definition) | Event::Delete(definition),
            ) => {
                let name = definition.metadata.name.as_deref().unwrap_or_default();
                if Kind::all().any(|kind| kind.resources().contains(&name)) {
                    sender.send_replace(());
                }
            }
            Ok(Event::Init | Event::InitDone) => {}
            Err(error) => tracing::debug!(%error, "cannot watch custom resource definitions"),
        }
    }
}
