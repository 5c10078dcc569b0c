//! Works in one namespace, mostly with kubectl as a user does.

use std::time::Duration;

use k8s_openapi::jiff::Timestamp;
use netenf_testkit::control_plane::Client;
use netenf_testkit::deadline::wait_for;
use serde_json::{Value, json};

/// Time limit for reactions of the agent.
pub(crate) const TIMEOUT: Duration = Duration::from_mins(1);

/// Runs kubectl as `client`, in `namespace`.
#[derive(Clone, Copy)]
pub(crate) struct Kubectl<'a> {
    client: &'a Client,
    namespace: &'a str,
}

impl<'a> Kubectl<'a> {
    pub(crate) fn new(client: &'a Client, namespace: &'a str) -> Self {
        Self { client, namespace }
    }

    /// Creates the namespace first.
    pub(crate) fn in_new_namespace(client: &'a Client, namespace: &'a str) -> Self {
        let object = json!({"metadata": {"name": namespace}});
        client.request("POST", "/api/v1/namespaces", &object).unwrap();
        Self::new(client, namespace)
    }

    pub(crate) fn apply(&self, object: &Value) {
        self.try_apply(object).unwrap();
    }

    pub(crate) fn try_apply(&self, object: &Value) -> anyhow::Result<String> {
        self.run_with_input(object, "apply -f -")
    }

    /// Runs kubectl with the object on standard input.
    pub(crate) fn run_with_input(&self, object: &Value, words: &str) -> anyhow::Result<String> {
        let words: Vec<&str> = words.split(' ').chain(["-n", self.namespace]).collect();
        self.client.kubectl_with_input(&object.to_string(), &words)
    }

    pub(crate) fn run(&self, words: &str) -> String {
        self.try_run(words).unwrap()
    }

    pub(crate) fn try_run(&self, words: &str) -> anyhow::Result<String> {
        let words: Vec<&str> = words.split(' ').chain(["-n", self.namespace]).collect();
        self.client.kubectl(&words)
    }

    /// Applies a merge patch.
    pub(crate) fn patch(&self, object: &str, patch: &Value) {
        self.client.patch(self.namespace, object, patch).unwrap();
    }

    /// Applies a merge patch to the status.
    pub(crate) fn patch_status(&self, object: &str, patch: &Value) {
        self.patch(&format!("{object}/status"), patch);
    }

    /// Adds an admission policy that answers "frozen" to each write of netenf's `resource` in the
    /// namespace. The `action` is `Warn` or `Deny`. The API server needs a moment to apply it.
    pub(crate) fn freeze(&self, resource: &str, action: &str) {
        let apply = |kind: &str, spec: Value| {
            self.apply(&json!({
                "apiVersion": "admissionregistration.k8s.io/v1", "kind": kind,
                "metadata": {"name": self.namespace}, "spec": spec,
            }));
        };
        let rule = json!({
            "apiGroups": [netenf_api::GROUP], "apiVersions": ["*"],
            "operations": ["*"], "resources": [resource],
        });
        let selector = json!({"matchLabels": {"kubernetes.io/metadata.name": self.namespace}});
        let policy = json!({
            "matchConstraints": {"resourceRules": [rule], "namespaceSelector": selector},
            "validations": [{"expression": "false", "message": "frozen"}],
        });
        let binding = json!({"policyName": self.namespace, "validationActions": [action]});

        apply("ValidatingAdmissionPolicy", policy);
        apply("ValidatingAdmissionPolicyBinding", binding);
    }

    /// Removes the admission policy of [`Self::freeze`].
    pub(crate) fn unfreeze(&self) {
        let kinds = "validatingadmissionpolicy,validatingadmissionpolicybinding";
        self.run(&format!("delete {kinds} {}", self.namespace));
    }

    /// The object; `None` if it does not exist.
    pub(crate) fn get(&self, object: &str) -> Option<Value> {
        let object = self.client.get(&format!("-n={} {object}", self.namespace)).unwrap();
        Some(object).filter(Value::is_object)
    }

    /// Waits until `holds` returns true.
    #[track_caller]
    pub(crate) fn wait(&self, what: &str, holds: impl Fn(&Self) -> bool) {
        wait_for(TIMEOUT, what, || Ok(holds(self).then_some(()))).unwrap();
    }

    /// The condition of this type in the status of the object.
    pub(crate) fn condition(&self, object: &str, kind: &str) -> Option<Value> {
        let object = self.get(object)?;
        let all = object.pointer("/status/conditions")?.as_array()?.clone();
        all.into_iter().find(|one| one["type"] == kind)
    }

    /// Whether the object has a condition with this status and reason.
    pub(crate) fn has_condition(
        &self,
        object: &str,
        kind: &str,
        status: &str,
        reason: &str,
    ) -> bool {
        let condition = self.condition(object, kind);
        condition.is_some_and(|it| it["status"] == status && it["reason"] == reason)
    }

    /// Waits until the object has a condition with this status and reason.
    #[track_caller]
    pub(crate) fn wait_for_condition(&self, object: &str, kind: &str, status: &str, reason: &str) {
        let result = wait_for(TIMEOUT, "the condition", || {
            Ok(self.has_condition(object, kind, status, reason).then_some(()))
        });
        if result.is_err() {
            let found = self.get(object).map(|it| it["status"]["conditions"].clone());
            panic!(
                "{object} in {} does not have the condition {kind}={status}/{reason}: {found:#?}",
                self.namespace
            );
        }
    }

    /// Whether the object was created before the current second. Creation times have no fractions
    /// of a second.
    pub(crate) fn was_created_earlier(&self, object: &str) -> bool {
        let created = self.get(object).map(|it| it["metadata"]["creationTimestamp"].clone());
        let now = Timestamp::now().to_string();
        created.is_some_and(|created| created.as_str().is_some_and(|at| at[..19] < now[..19]))
    }

    /// The Events of the namespace, one per line: type, reason, object and note.
    pub(crate) fn events(&self) -> String {
        let path =
            "-o=jsonpath={range .items[*]}{.type} {.reason} {.regarding.name}: {.note}{'\\n'}{end}";
        let words = ["get", "events.events.k8s.io", "-n", self.namespace, path];
        self.client.kubectl(&words).unwrap()
    }
}
