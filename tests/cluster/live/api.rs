//! Requests to an API server without kubectl, which is too slow to be called while a test waits.

use std::fmt::Debug;
use std::sync::LazyLock;

use http::Request;
use netenf_testkit::control_plane::ControlPlane;
use netenf_testkit::deadline::wait_for;
use serde_json::{Value, json};
use tokio::runtime::Runtime;

use crate::connect;
use crate::kubectl::TIMEOUT;

/// The path of our custom resources.
pub(super) const GROUP: &str = "/apis/networkenforcer.kubewarden.io/v1alpha1";

pub(super) static RUNTIME: LazyLock<Runtime> = LazyLock::new(|| Runtime::new().unwrap());

/// The administrator of a control plane.
pub(super) struct Api(pub(super) kube::Client);

/// Waits until `actual` returns `expected`. A failure shows the last value.
#[track_caller]
pub(super) fn await_eq<A: PartialEq<E> + Debug, E: Debug>(actual: impl Fn() -> A, expected: &E) {
    if wait_for(TIMEOUT, "the value", || Ok((actual() == *expected).then_some(()))).is_err() {
        assert_eq!(actual(), *expected, "after {TIMEOUT:?}");
    }
}

/// Waits until `holds` returns true.
#[track_caller]
pub(super) fn await_that(what: &str, holds: impl Fn() -> bool) {
    wait_for(TIMEOUT, what, || Ok(holds().then_some(()))).unwrap();
}

/// The elements of an array that may be missing.
pub(super) fn elements(array: &Value) -> impl Iterator<Item = &Value> {
    array.as_array().into_iter().flatten()
}

/// The given fields of each element, sorted. A field is a JSON pointer without its first slash.
pub(super) fn columns(array: &Value, fields: &[&str]) -> Value {
    let row = |one: &Value| fields.iter().map(|it| json!(one.pointer(&format!("/{it}")))).collect();
    let mut rows: Vec<Value> = elements(array).map(row).collect();
    rows.sort_by_key(Value::to_string);
    rows.into()
}

// === impl Api ===

impl Api {
    pub(super) fn of(plane: &ControlPlane) -> Self {
        Self(RUNTIME.block_on(connect(plane.admin())))
    }

    /// The object or list at a path; null if it does not exist.
    pub(super) fn get(&self, path: &str) -> Value {
        match RUNTIME.block_on(self.0.request(Request::get(path).body(Vec::new()).unwrap())) {
            Err(kube::Error::Api(status)) if status.code == 404 => Value::Null,
            result => result.unwrap(),
        }
    }

    /// Creates an object in the collection at `path`, and returns it.
    pub(super) fn create(&self, path: &str, object: &Value) -> Value {
        let request = Request::post(path).header("Content-Type", "application/json");
        RUNTIME.block_on(self.0.request(request.body(object.to_string().into()).unwrap())).unwrap()
    }

    /// Merges `status` into that of the object at `path`.
    pub(super) fn set_status(&self, path: &str, status: &Value) {
        let request = Request::patch(format!("{path}/status"))
            .header("Content-Type", "application/merge-patch+json");
        RUNTIME
            .block_on(
                self.0.request_text(
                    request.body(json!({"status": status}).to_string().into()).unwrap(),
                ),
            )
            .unwrap();
    }

    /// Deletes all proposals, and the position and counts of the agent in `netenf`.
    pub(super) fn delete_learned(&self) {
        let namespaces = self.get("/api/v1/namespaces");
        let names = elements(&namespaces["items"]).filter_map(|it| it["metadata"]["name"].as_str());
        let proposals =
            names.map(|name| format!("{GROUP}/namespaces/{name}/workloadnetworkpolicyproposals"));
        let own = [
            "/apis/coordination.k8s.io/v1/namespaces/netenf/leases",
            "/api/v1/namespaces/netenf/configmaps",
        ];
        for path in proposals.chain(own.map(str::to_owned)) {
            let request = Request::delete(path).body(Vec::new()).unwrap();
            RUNTIME.block_on(self.0.request_text(request)).unwrap();
        }
    }

    /// Creates a namespace if it is missing, and waits until it accepts pods.
    pub(super) fn ensure_namespace(&self, name: &str) {
        if self.get(&format!("/api/v1/namespaces/{name}")).is_null() {
            self.create("/api/v1/namespaces", &json!({"metadata": {"name": name}}));
        }
        let account = format!("/api/v1/namespaces/{name}/serviceaccounts/default");
        await_that("the default account exists", || !self.get(&account).is_null());
    }

    /// Creates a workload, given as `KIND/NAME`, with one pod.
    pub(super) fn create_workload(
        &self,
        namespace: &str,
        workload: &str,
        pod: &str,
        labels: &Value,
    ) {
        let pod_spec = json!({"containers": [{"name": "main", "image": "example.com/main:1"}]});
        let template = json!({"metadata": {"labels": labels}, "spec": pod_spec});
        let spec = json!({"selector": {"matchLabels": labels}, "template": template});
        let mut owners = Value::Null;
        let mut create = |group: &str, kind: &str, name: &str, spec: &Value| {
            let mut metadata = json!({"name": name, "labels": labels, "ownerReferences": owners});
            if let ("Pod", Some(owner)) = (kind, owners[0]["name"].as_str()) {
                metadata["generateName"] = json!(format!("{owner}-"));
            }
            let path = format!("{group}/namespaces/{namespace}/{}s", kind.to_lowercase());
            let created = self.create(&path, &json!({"metadata": metadata, "spec": spec}));
            let uid = &created["metadata"]["uid"];
            owners = json!([{"apiVersion": "apps/v1", "kind": kind, "name": name, "uid": uid, "controller": true}]);
        };
        let (kind, name) = workload.split_once('/').unwrap();
        create("/apis/apps/v1", kind, name, &spec);
        if kind == "Deployment" {
            create(
                "/apis/apps/v1",
                "ReplicaSet",
                pod.rsplit_once('-').map_or(name, |(prefix, _)| prefix),
                &spec,
            );
        }
        create("/api/v1", "Pod", pod, &pod_spec);
    }
}
