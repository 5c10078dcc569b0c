use rstest::rstest;

use super::*;
use crate::object;

const OURS: &str = "{apiVersion: networkenforcer.kubewarden.io/v1alpha1, kind: WorkloadNetworkPolicy, name: web, uid: u, controller: true}";

fn native(owner: &str) -> object::Object {
    let text = format!(
        "{{kind: NetworkPolicy, metadata: {{name: web, namespace: shop, ownerReferences: [{owner}]}}, spec: {{podSelector: {{}}}}}}"
    );
    object::parse_objects("test", &text).0.remove(0)
}

fn ours((namespace, name): (&str, &str)) -> Arc<Policy> {
    let spec = k8s_openapi::api::networking::v1::NetworkPolicySpec::default();
    crate::translation::network_policy("WorkloadNetworkPolicy", namespace, name, &spec).0.into()
}

/// The names of the native policies that decide together with the one of ours that has this key.
fn names(index: &Index, key: (&str, &str)) -> Vec<String> {
    let mut policies = index.policies_with([&ours(key)]);
    assert_eq!(policies.pop(), Some(ours(key)));
    policies.iter().map(|policy| policy.object.name.to_string()).collect()
}

#[rstest]
#[case::controlled_by_ours(OURS, ("shop", "web"), &[], &[])]
#[case::controlled_by_one_that_is_not_given(OURS, ("shop", "api"), &["web"], &[])]
#[case::same_name_in_another_namespace(OURS, ("other", "web"), &["web"], &[])]
#[case::without_an_owner("", ("shop", "web"), &["web"], &["NetworkPolicy shop/web"])]
#[case::owner_without_control(&OURS.replace("true", "false"), ("shop", "web"), &["web"], &["NetworkPolicy shop/web"])]
#[case::controlled_by_another_of_ours(&OURS.replace("name: web", "name: api"), ("shop", "web"), &["web"], &["NetworkPolicy shop/web"])]
#[case::kind_of_another_group(&OURS.replace("kubewarden.io", "other.io"), ("shop", "web"), &["web"], &["NetworkPolicy shop/web"])]
#[case::controlled_by_a_proposal(&OURS.replace("kind: WorkloadNetworkPolicy", "kind: WorkloadNetworkPolicyProposal"), ("shop", "web"), &["web"], &["NetworkPolicy shop/web"])]
#[case::other_name("", ("shop", "api"), &["web"], &[])]
fn leaves_out_native_policies_that_ours_control(
    #[case] owner: &str,
    #[case] ours: (&str, &str),
    #[case] others: &[&str],
    #[case] conflicts: &[&str],
) {
    let index = Index::of([native(owner)]);
    let locations: Vec<String> =
        index.conflicts([&self::ours(ours)]).into_iter().map(|it| it.location).collect();
    assert_eq!(names(&index, ours), others);
    assert_eq!(locations, conflicts);
}

#[rstest]
#[case::released([OURS, ""], &["web"])]
#[case::taken_over(["", OURS], &[])]
fn follows_a_change_of_the_controller(#[case] owners: [&str; 2], #[case] expected: &[&str]) {
    let index = Index::of(owners.map(native));
    assert_eq!(names(&index, ("shop", "web")), expected);
}

fn exported(name: &str, label: &str, selector: &str, types: &str) -> object::Object {
    let text = format!(
        "{{kind: NetworkPolicy, metadata: {{name: {name}, namespace: shop, labels: {{{label}}}}}, spec: {{podSelector: {{{selector}}}, policyTypes: [{types}]}}}}"
    );
    object::parse_objects("test", &text).0.remove(0)
}

const WEB: &str = "matchLabels: {app: web}";
const DERIVED: &str = "networkenforcer.kubewarden.io/derived: 'true'";

/// Exported objects are the policies of the folder, which callers evaluate instead.
#[rstest]
#[case::by_its_label("web", "networkenforcer.kubewarden.io/exported: 'true'", WEB, "Ingress", true)]
#[case::derived("deployment-web-egress", DERIVED, WEB, "Egress", true)]
#[case::derived_for_all_pods("default-deny", DERIVED, "", "Egress", false)]
#[case::name_of_a_learned_policy("deployment-web-egress", "", WEB, "Egress", false)]
#[case::similar_name("allow-web-ingress", "", WEB, "Ingress", false)]
#[case::other_label("web", "team: payments", WEB, "Ingress", false)]
fn recognizes_exported_policies(
    #[case] name: &str,
    #[case] label: &str,
    #[case] selector: &str,
    #[case] types: &str,
    #[case] is_ours: bool,
) {
    let index = Index::of([exported(name, label, selector, types)]);
    assert_eq!(names(&index, ("shop", name)).is_empty(), is_ours);
    assert_eq!(index.conflicts([&self::ours(("shop", name))]).len(), usize::from(!is_ours));
    assert_eq!(names(&index, ("shop", "other")), [name]);
}
