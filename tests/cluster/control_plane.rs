//! Checks of the control plane itself: RBAC, admission, garbage collection and aggregation.

use std::time::Duration;

use netenf_testkit::binary::peer_program;
use netenf_testkit::control_plane::{ControlPlane, Options};
use netenf_testkit::deadline::wait_for;
use serde_json::json;

use crate::kubectl::Kubectl;
use crate::{admin, apply, create_namespace, refusal};

const TIMEOUT: Duration = Duration::from_mins(1);

#[test]
fn server_and_kubectl_have_the_expected_versions() {
    let versions = admin().kubectl(&["version"]).unwrap();
    let versions: Vec<&str> = versions.lines().collect();
    let is_packaged = peer_program("control-plane").ends_with("kubernetes-server-1.34.3");
    let expected = if is_packaged {
        ["Client Version: v1.34.3", "Kustomize Version: v5.7.1", "Server Version: v1.34.3"]
    } else {
        ["Client Version: v1.36.4", "Kustomize Version: v5.8.1", "Server Version: v1.36.3"]
    };
    assert_eq!(versions, expected);
}

/// Options that no other test has, so that none of them takes the control plane.
#[test]
fn a_borrowed_control_plane_is_reused_only_as_a_new_one() {
    let options = Options { schemaless_kinds: vec!["Issuer"], ..Options::default() };
    let borrow = || ControlPlane::borrow(&options).unwrap();
    let first = borrow();
    let folder = first.folder().to_owned();
    let shop = Kubectl::in_new_namespace(first.admin(), "shop");
    shop.run("create configmap settings");
    shop.patch("configmap/settings", &json!({"metadata": {"finalizers": ["example.com/never"]}}));
    std::fs::write(folder.join("left"), "").unwrap();
    drop(first);

    let second = borrow();
    assert_eq!((second.folder(), folder.join("left").exists()), (&*folder, false));
    assert_eq!(Kubectl::in_new_namespace(second.admin(), "shop").get("configmap/settings"), None);
    second.admin().kubectl(&["label", "namespace/default", "changed=yes"]).unwrap();
    drop(second);

    assert_ne!(borrow().folder(), folder);
}

#[test]
fn a_role_applies_to_the_members_of_its_group() {
    create_namespace("bound");
    let plane = ControlPlane::shared();
    let non_member = plane.user("jane", None).unwrap();
    let member = plane.user("joe", Some("watchers")).unwrap();
    let list = ["get", "wnp", "-n", "bound", "-o", "name"];
    apply(
        "apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: watch, namespace: bound}
rules: [{apiGroups: [networkenforcer.kubewarden.io], resources: [workloadnetworkpolicies], verbs: [list]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: watch, namespace: bound}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: watch}
subjects: [{apiGroup: rbac.authorization.k8s.io, kind: Group, name: watchers}]
",
    );
    let allowed =
        wait_for(TIMEOUT, "the role is bound", || Ok(member.kubectl(&list).ok())).unwrap();
    assert_eq!(allowed, "");
    assert_eq!(
        refusal(non_member.kubectl(&list)),
        "kubectl get wnp -n bound -o name: Error from server (Forbidden): \
         workloadnetworkpolicies.networkenforcer.kubewarden.io is forbidden: User \"jane\" cannot list \
         resource \"workloadnetworkpolicies\" in API group \"networkenforcer.kubewarden.io\" in the \
         namespace \"bound\""
    );
}

#[test]
fn a_service_account_authenticates_with_its_token() {
    let account = ControlPlane::shared().service_account("default", "default").unwrap();
    let whoami = ["auth", "whoami", "-o", "jsonpath={.status.userInfo.username}"];
    assert_eq!(account.kubectl(&whoami).unwrap(), "system:serviceaccount:default:default");
}

/// The garbage collector looks for new kinds every 30 seconds. It must know ours from its start.
#[test]
fn deletes_objects_with_their_owner() {
    create_namespace("owner");
    apply("{apiVersion: v1, kind: ConfigMap, metadata: {name: owner, namespace: owner}}");
    let identity =
        admin().kubectl(&["get", "configmap/owner", "-n=owner", "-o=jsonpath={.metadata.uid}"]);
    apply(&format!(
        "apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicy
metadata:
  name: owned
  namespace: owner
  ownerReferences: [{{apiVersion: v1, kind: ConfigMap, name: owner, uid: {}}}]
spec: {{backend: kubernetes, kubernetes: {{podSelector: {{matchLabels: {{app: web}}}}}}}}
",
        identity.unwrap()
    ));
    admin().kubectl(&["delete", "configmap/owner", "-n=owner"]).unwrap();
    admin().kubectl(&["wait", "--for=delete", "wnp/owned", "-n=owner", "--timeout=20s"]).unwrap();
}

#[test]
fn enforces_admission_policies() {
    create_namespace("admission");
    apply(
        "apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: no-data}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [''], apiVersions: [v1], resources: [configmaps], operations: [CREATE]}]
  validations: [{expression: '!has(object.data)', message: no data here}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: no-data}
spec:
  policyName: no-data
  validationActions: [Deny]
  matchResources: {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: admission}}}
",
    );
    let create = ["create", "configmap", "full", "--from-literal=a=b", "-n=admission"];
    let create = [&create[..], &["--dry-run=server"]].concat();
    let refused =
        wait_for(TIMEOUT, "the policy is in force", || Ok(admin().kubectl(&create).err())).unwrap();
    assert!(refused.to_string().ends_with("denied request: no data here"), "{refused}");
}

/// The aggregation layer answers 503 for a registered server that does not respond. Without the
/// layer, the answer would be 404.
#[test]
fn forwards_requests_to_aggregated_servers() {
    apply(
        "apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1.absent.netenf.example}
spec:
  group: absent.netenf.example
  version: v1
  groupPriorityMinimum: 100
  versionPriority: 100
  insecureSkipTLSVerify: true
  service: {namespace: default, name: absent}
",
    );
    let request = ["get", "--raw=/apis/absent.netenf.example/v1"];
    let answer = wait_for(TIMEOUT, "the group is registered", || {
        let refused = refusal(admin().kubectl(&request));
        Ok((!refused.contains("(NotFound)")).then_some(refused))
    });
    admin().kubectl(&["delete", "apiservice/v1.absent.netenf.example"]).unwrap();
    assert_eq!(
        answer.unwrap(),
        "kubectl get --raw=/apis/absent.netenf.example/v1: Error from server (ServiceUnavailable): \
         the server is currently unable to handle the request"
    );
}
