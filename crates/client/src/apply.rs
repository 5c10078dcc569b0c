//! Server-side apply for objects of any kind.

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::APIResource;
use kube::api::{GetParams, Patch, PatchParams, PostParams};
use kube::core::Request;
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use serde_json::{Value, json};

use crate::connection::Connection;
use crate::error::ClientError;
use crate::list::Collection;
use crate::resource::send;

mod ownership;

/// How often fields are taken over while controllers write the object.
const MAX_ATTEMPTS: usize = 10;

/// With kubectl's name, both commands can apply the same objects in turn without conflicts.
const FIELD_MANAGER: &str = "kubectl";

/// Characters that would end a name in a path.
const RESERVED: &AsciiSet = &CONTROLS.add(b' ').add(b'#').add(b'%').add(b'/').add(b'?');

/// Applies objects, and remembers the resources that the API server has.
#[derive(Debug)]
pub struct Applier {
    connection: Connection,
    options: ApplyOptions,
    /// By API version.
    resources: BTreeMap<String, Vec<APIResource>>,
}

/// How objects are applied.
#[derive(Debug, Clone, Copy)]
pub struct ApplyOptions {
    /// What happens to fields that others own.
    pub conflicts: Conflicts,
    /// Whether the API server only checks the objects.
    pub is_dry_run: bool,
}

/// What happens to fields that another manager set to another value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Conflicts {
    /// The object is refused.
    Fail,
    /// They are replaced.
    Force,
}

/// An applied object.
#[derive(Debug)]
pub struct Applied {
    /// The object as the API server returned it last.
    pub object: Value,
    requests: Request,
}

// === impl Applier ===

impl Applier {
    /// Creates it without sending a request.
    pub fn new(connection: Connection, options: ApplyOptions) -> Self {
        Self { connection, options, resources: BTreeMap::new() }
    }

    /// Applies an object, in `namespace` if its kind has namespaces. One with `generateName` is
    /// created. What an earlier apply has set and the object lacks is removed.
    pub fn apply(&mut self, object: &Value, namespace: &str) -> Result<Applied, ClientError> {
        let mut applied = self.write(object, namespace)?;
        for attempt in 1..=MAX_ATTEMPTS {
            let Some(patch) = ownership::take_over(&applied.object) else { break };
            if self.options.is_dry_run || object["metadata"]["name"].is_null() {
                return Ok(applied);
            }
            match self.merge(&mut applied, &patch) {
                Err(error) if error.code() != Some(409) || attempt == MAX_ATTEMPTS => {
                    return Err(error);
                }
                Ok(()) | Err(_) => applied = self.write(object, namespace)?,
            }
        }
        for field in ownership::remaining_rules(object, &applied.object) {
            if self.options.conflicts == Conflicts::Fail {
                let message =
                    format!("it keeps the rules in spec.{field}, which another tool has set");
                return Err(ClientError::Refused {
                    operation: operation(object),
                    code: 409,
                    message,
                });
            }
            self.merge(&mut applied, &json!({"spec": {field: null}}))?;
        }
        Ok(applied)
    }

    fn merge(&self, applied: &mut Applied, patch: &Value) -> Result<(), ClientError> {
        let name = encode(applied.object["metadata"]["name"].as_str().unwrap_or_default());
        let parameters = PatchParams { dry_run: self.options.is_dry_run, ..PatchParams::default() };
        let request = applied.requests.patch(&name, &parameters, &Patch::Merge(patch));
        applied.object = send(&self.connection, &operation(&applied.object), request)?;
        Ok(())
    }

    fn write(&mut self, object: &Value, namespace: &str) -> Result<Applied, ClientError> {
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let (version, kind, name) =
            (text(&object["apiVersion"]), text(&object["kind"]), text(&object["metadata"]["name"]));
        let operation = operation(object);
        let resource = self.resource(&operation, &version, &kind)?;
        let requests =
            Collection::new(&version, &resource.name, resource.namespaced.then_some(namespace))
                .requests;
        let ApplyOptions { conflicts, is_dry_run: dry_run } = self.options;
        let request = if name.is_empty() {
            let parameters = PostParams { dry_run, field_manager: Some(FIELD_MANAGER.to_owned()) };
            requests.create(&parameters, object.to_string().into_bytes())
        } else {
            let parameters = PatchParams::apply(FIELD_MANAGER).validation_strict();
            let parameters =
                PatchParams { dry_run, force: conflicts == Conflicts::Force, ..parameters };
            requests.patch(&encode(&name), &parameters, &Patch::Apply(object))
        };
        match send(&self.connection, &operation, request) {
            // These messages may quote a value.
            Err(ClientError::Refused { operation, code: code @ (400 | 422 | 500), .. })
                if kind == "Secret" =>
            {
                let message = "the API server refused it; kubectl apply --dry-run=server shows why"
                    .to_owned();
                Err(ClientError::Refused { operation, code, message })
            }
            other => Ok(Applied { object: other?, requests }),
        }
    }

    /// Whether the cluster has an object of this kind and name.
    pub fn exists(&mut self, object: &Value, namespace: &str) -> Result<bool, ClientError> {
        let [version, kind, name] =
            [&object["apiVersion"], &object["kind"], &object["metadata"]["name"]]
                .map(|field| field.as_str().unwrap_or_default());
        let operation = format!("read {}/{name}", kind.to_lowercase());
        let resource = self.resource(&operation, version, kind)?;
        let collection =
            Collection::new(version, &resource.name, resource.namespaced.then_some(namespace));
        let request = collection.requests.get_metadata(&encode(name), &GetParams::default());
        match send(&self.connection, &operation, request) {
            Err(error) if error.code() == Some(404) => Ok(false),
            answer => answer.map(|_: Value| true),
        }
    }

    /// Reads an object again.
    pub fn refresh(&self, applied: &mut Applied) -> Result<(), ClientError> {
        let name = applied.object["metadata"]["name"].as_str().unwrap_or_default();
        let request = applied.requests.get(&encode(name), &GetParams::default());
        applied.object = send(&self.connection, &format!("read {name}"), request)?;
        Ok(())
    }

    /// Asks the API server again if the kind is unknown, since its CRD may be new.
    fn resource(
        &mut self,
        operation: &str,
        version: &str,
        kind: &str,
    ) -> Result<APIResource, ClientError> {
        let find = |all: &[APIResource]| {
            all.iter().find(|it| it.kind == kind && !it.name.contains('/')).cloned()
        };
        if let Some(known) = self.resources.get(version).and_then(|all| find(all)) {
            return Ok(known);
        }
        let is_part = |part: &str| {
            part.starts_with(char::is_alphanumeric)
                && part.chars().all(|c| c.is_ascii_alphanumeric() || "-.".contains(c))
        };
        let client = self.connection.client();
        let list = async {
            match version {
                "v1" => client.list_core_api_resources(version).await,
                _ => client.list_api_group_resources(version).await,
            }
        };
        let is_valid = version == "v1"
            || version
                .split_once('/')
                .is_some_and(|(group, version)| is_part(group) && is_part(version));
        let resources = match is_valid
            .then(|| self.connection.block_on(self.connection.request(operation, list)))
        {
            Some(Ok(list)) => list.resources,
            Some(Err(error)) if error.code() != Some(404) => return Err(error),
            Some(Err(_)) | None => Vec::new(),
        };
        let found = find(&resources);
        self.resources.insert(version.to_owned(), resources);
        let message = format!("the cluster has no kind {kind} in {version:?}");
        found.ok_or_else(|| ClientError::Refused {
            operation: operation.to_owned(),
            code: 404,
            message,
        })
    }
}

fn operation(object: &Value) -> String {
    let [kind, name] = [&object["kind"], &object["metadata"]["name"]]
        .map(|field| field.as_str().unwrap_or_default());
    format!("apply {}/{name}", kind.to_lowercase())
}

fn encode(name: &str) -> String {
    utf8_percent_encode(name, RESERVED).to_string()
}
