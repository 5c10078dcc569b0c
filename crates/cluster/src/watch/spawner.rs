//! Starts the watch of each kind, with its API versions and the function that trims its objects.

use std::fmt::Debug;

use kube::core::{ApiResource, DynamicObject, GroupVersionKind};
use kube::{Api, Client, Resource};
use netenf_api::WorkloadNetworkPolicy;
use netenf_objects::Object;
use netenf_objects::object::{self, PolicyDocument};
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::task::JoinSet;

use super::kind_watch::{KindWatch, ParseError, WatchContext};
use super::raw_object::RawObject;
use super::trim;
use crate::kind::Kind;

pub(super) struct Spawner {
    pub(super) client: Client,
    pub(super) context: WatchContext,
    pub(super) tasks: JoinSet<()>,
}

// === impl Spawner ===

impl Spawner {
    pub(super) fn start(&mut self, kind: Kind) {
        match kind {
            Kind::Namespace => self.native(kind, trim::namespace),
            Kind::Node => self.native(kind, trim::node),
            Kind::Pod => self.native(kind, trim::pod),
            Kind::ReplicaSet => self.native(kind, trim::replica_set),
            Kind::Deployment => self.native(kind, trim::deployment),
            Kind::StatefulSet => self.native(kind, trim::stateful_set),
            Kind::DaemonSet => self.native(kind, trim::daemon_set),
            Kind::Job => self.native(kind, trim::job),
            Kind::CronJob => self.native(kind, trim::cron_job),
            Kind::Service => self.native(kind, trim::service),
            Kind::EndpointSlice => self.native(kind, trim::endpoint_slice),
            Kind::NetworkPolicy => self.native(kind, trim::network_policy),
            Kind::AutoModeSettings | Kind::CiliumSettings => self.native(kind, trim::settings),
            Kind::ServiceAccount => self.native(kind, trim::service_account),
            Kind::Proposal => self.guarded(kind, trim::proposal),
            Kind::Policy => self.guarded(kind, trim::policy),
            Kind::Evaluated(policy_kind) => {
                self.dynamic(
                    kind,
                    &policy_kind.api_versions().collect::<Vec<_>>(),
                    move |document| {
                        Object::PolicyDocument(PolicyDocument { kind: policy_kind, document })
                    },
                );
            }
            Kind::AuthorizationPolicy => {
                let versions =
                    ["v1", "v1beta1"].map(|version| format!("security.istio.io/{version}"));
                self.dynamic(kind, &versions, Object::Other);
            }
        }
    }

    /// Watches a built-in kind. Its type can parse everything that the API server serves.
    fn native<K>(&mut self, kind: Kind, trim: fn(K) -> Object)
    where
        K: Resource<DynamicType = ()> + Clone + Debug + DeserializeOwned + Send + Sync + 'static,
    {
        let apis = vec![Api::all(self.client.clone())];
        self.spawn(kind, apis, move |object| Ok(trim(object)));
    }

    /// Watches one of our custom resources. Another version of the agent may have written objects
    /// that this one cannot parse; they must not affect the others.
    fn guarded<K>(&mut self, kind: Kind, trim: fn(K) -> Object)
    where
        K: Resource<DynamicType = ()> + Clone + Debug + DeserializeOwned + Send + Sync + 'static,
    {
        // kube's own `DeserializeGuard` keeps only the metadata of such objects, but their status is
        // needed to add a condition to it.
        let apis = vec![Api::<RawObject<K>>::all(self.client.clone())];
        self.spawn(kind, apis, move |mut object| {
            trim::keep_own_managed_fields(&mut object);
            let document = object.into_document();
            K::deserialize(&document).map(trim).or_else(|error| {
                if kind == Kind::Policy
                    && let Some(policy) =
                        WorkloadNetworkPolicy::without_unreadable_status(&document)
                {
                    let (namespace, name) = (&policy.metadata.namespace, &policy.metadata.name);
                    tracing::warn!(namespace, name, %error, "ignoring a part of a policy's status");
                    return Ok(trim::policy(policy));
                }
                Err(ParseError { message: error.to_string(), document })
            })
        });
    }

    /// Watches a kind without a Rust type, in the first `GROUP/VERSION` that is served.
    fn dynamic(
        &mut self,
        kind: Kind,
        versions: &[String],
        trim: impl Fn(Value) -> Object + Copy + Send + Sync + 'static,
    ) {
        let (plural, _) = kind.resource().split_once('.').unwrap_or((kind.resource(), ""));
        let resources = versions.iter().map(|version| {
            let (group, version) = version.split_once('/').unwrap_or_default();
            let identity = GroupVersionKind::gvk(group, version, object::Kind::from(kind).name());
            ApiResource::from_gvk_with_plural(&identity, plural)
        });
        let apis = resources
            .map(|resource| Api::<DynamicObject>::all_with(self.client.clone(), &resource));
        self.spawn(kind, apis.collect(), move |mut object| {
            trim::keep_own_managed_fields(&mut object);
            serde_json::to_value(object)
                .map(trim)
                .map_err(|error| ParseError { message: error.to_string(), document: Value::Null })
        });
    }

    fn spawn<K>(
        &mut self,
        kind: Kind,
        apis: Vec<Api<K>>,
        read: impl Fn(K) -> Result<Object, ParseError> + Send + Sync + 'static,
    ) where
        K: Resource + Clone + Debug + DeserializeOwned + Send + Sync + 'static,
        K::DynamicType: Clone,
    {
        let watch = KindWatch { kind, apis, read, context: self.context.clone() };
        self.tasks.spawn(watch.run());
    }
}
