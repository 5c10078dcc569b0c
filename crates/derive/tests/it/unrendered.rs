//! Input that does not show all workloads: sources that are not rendered, and misspelled kinds.

use rstest::rstest;

use crate::manifest::*;

const RELEASE: &str = "helm.toolkit.fluxcd.io/v2 HelmRelease r";
const FLUX: &str = "kustomize.toolkit.fluxcd.io/v1 Kustomization flux/k";

#[rstest]
#[case::release(RELEASE, "", "bank, !unrendered")]
#[case::release_elsewhere(RELEASE, "targetNamespace: bank", "shop, !unrendered")]
#[case::rendered_release(RELEASE, "releaseName: web", "bank shop, ")]
#[case::label_without_chart(RELEASE, "releaseName: photos", "bank, !unrendered")]
#[case::application(
    "argoproj.io/v1alpha1 Application argo/a",
    "destination: {namespace: shop}",
    "bank, !unrendered"
)]
#[case::template(
    "argoproj.io/v1alpha1 ApplicationSet argo/a",
    "template: {spec: {destination: {namespace: '{{x}}'}}}",
    ", !unrendered"
)]
#[case::flux(FLUX, "targetNamespace: bank", "shop, !unrendered")]
#[case::flux_for_any_namespace(FLUX, "path: apps", ", !unrendered")]
#[case::other_application("app.k8s.io/v1beta1 Application a", "", "bank shop, ")]
#[case::unknown_operator("example.com/v1 Cache c", "replicas: 3", "bank shop, !isolated")]
fn a_namespace_with_unknown_workloads_gets_no_default_deny(
    #[case] head: &str,
    #[case] spec: &str,
    #[case] expected: &str,
) {
    let labelled =
        |name, labels| with_metadata(&deployment(name, ""), &format!("labels: {{{labels}}}"));
    let web = labelled("web", "app.kubernetes.io/instance: web, helm.sh/chart: web-1.0.0")
        + &labelled("backup", "app.kubernetes.io/instance: photos");
    let manifests = object(head, &format!("spec: {{{spec}}}")) + &web + &deployment("bank/db", "");
    let found = with(&manifests, "", &CALICO, |derivation| {
        let denied: Vec<&str> = derivation.denied_namespaces().map(|name| &**name).collect();
        format!("{}, {}", denied.join(" "), summary(derivation))
    });
    assert_eq!(found, expected);
}

#[rstest]
#[case("apps/v1 Deploymnet", Some("Deployment"))]
#[case("apps/v1 statefulset", Some("StatefulSet"))]
#[case("v1 Servcie", Some("Service"))]
#[case("v1 Pods", Some("Pod"))]
#[case("networking.k8s.io/v1 Ingres", Some("Ingress"))]
#[case("networkenforcer.kubewarden.io/v1alpha1 NetworkIntend", Some("NetworkIntent"))]
#[case(
    "networkenforcer.kubewardn.io/v1alpha1 NetworkIntent",
    Some("networkenforcer.kubewarden.io/v1alpha1")
)]
#[case("apps/v1 Service", Some("v1"))]
#[case("v1 Node", None)]
#[case("v1 PersistentVolumeClaim", None)]
#[case("example.com/v1 Deployments", None)]
fn a_misspelled_kind_is_an_error(#[case] head: &str, #[case] expected: Option<&str>) {
    let documents = read(&object(&format!("{head} x"), "spec: {}"));
    let meant =
        documents.findings.first().map(|finding| finding.message.rsplit(' ').next().unwrap());
    assert_eq!((meant, documents.objects.is_empty()), (expected, expected.is_some()));
}

#[rstest]
fn an_error_of_the_parser_quotes_no_secret(
    #[values(
        "*leak",
        "{kind: leak, kind: leak}",
        "{<<: leak}",
        "\"leak",
        "[leak",
        "!!int leak",
        "leak: a: b",
        "@leak"
    )]
    value: &str,
) {
    let documents = read(&format!(
        "apiVersion: v1\nkind: Secret\nmetadata: {{name: s}}\nstringData:\n  a: {value}\n"
    ));
    assert_eq!(documents.findings.len(), 1);
    assert!(!documents.findings[0].message.contains("leak"), "{:?}", documents.findings);
}
