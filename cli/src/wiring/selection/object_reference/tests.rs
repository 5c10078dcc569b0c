use netenf_api::TargetRef;
use netenf_store::ResourceKind;

use super::{ObjectReference, Target};
use crate::error::Exit;

/// The namespace and the target of a reference.
fn parse(text: &str, namespace: Option<&str>) -> (Option<String>, Target) {
    let reference = ObjectReference::parse(text, namespace).unwrap();
    (reference.namespace, reference.target)
}

#[test]
fn a_word_is_the_name_of_an_object() {
    let target = Target::Object(None, "deployment-web-egress".to_owned());
    assert_eq!(parse("deployment-web-egress", Some("shop")), (Some("shop".to_owned()), target));
}

#[test]
fn parses_the_names_that_the_output_format_name_prints() {
    let group = "networkenforcer.kubewarden.io";
    for (text, kind) in [
        (format!("workloadnetworkpolicy.{group}/a"), ResourceKind::Policy),
        (format!("workloadnetworkpolicyproposal.{group}/a"), ResourceKind::Proposal),
        ("wnp/a".to_owned(), ResourceKind::Policy),
        ("wnpp/a".to_owned(), ResourceKind::Proposal),
    ] {
        let target = Target::Object(Some(kind), "a".to_owned());
        assert_eq!(parse(&text, None), (None, target), "{text}");
    }
    let target = Target::Object(Some(ResourceKind::Policy), "a".to_owned());
    let text = format!("shop/workloadnetworkpolicy.{group}/a");
    assert_eq!(parse(&text, None), (Some("shop".to_owned()), target));
}

#[test]
fn a_workload_is_a_kind_and_a_name() {
    let web = || Target::Workload(TargetRef::new("Deployment", "web"));
    for text in ["deployment/web", "deploy/web", "Deployments/web"] {
        assert_eq!(parse(text, None), (None, web()), "{text}");
    }
    let expected = (Some("prod".to_owned()), web());
    assert_eq!(parse("prod/deploy/web", Some("shop")), expected, "the name overrides -n");
}

#[test]
fn an_invalid_name_is_a_usage_error() {
    for text in ["thing/web", "a/b/c/d", "deployment/", "/web", "a/thing/web"] {
        assert_eq!(ObjectReference::parse(text, None).unwrap_err().exit(), Exit::Usage, "{text}");
    }
}
