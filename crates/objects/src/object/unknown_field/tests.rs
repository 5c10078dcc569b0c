use k8s_openapi::api::networking::v1::NetworkPolicySpec;
use k8s_openapi::schemars::generate::SchemaSettings;
use rstest::rstest;
use serde_json::json;

use super::*;

fn assert_same_fields(schema: &Value, fields: &Fields) {
    let properties = schema.get("items").unwrap_or(schema)["properties"].as_object();
    let Only(fields) = fields else { return assert_eq!(properties, None) };
    let properties = properties.unwrap();
    assert_eq!(properties.len(), fields.len(), "{fields:?}");
    for (name, fields) in *fields {
        assert_same_fields(&properties[*name], fields);
    }
}

#[test]
fn the_known_fields_are_those_of_the_api() {
    let settings = SchemaSettings::default().with(|settings| settings.inline_subschemas = true);
    let schema = settings.into_generator().into_root_schema_for::<NetworkPolicySpec>();
    assert_same_fields(schema.as_value(), &SPEC);
}

#[rstest]
#[case::beside_the_spec(json!({"ingress": [], "status": {"any": 1}}), &["ingress"])]
#[case::null(json!({"ingress": null, "spec": {"other": null}}), &[])]
#[case::label(json!({"spec": {"podSelector": {"matchLabels": {"app": "db"}}}}), &[])]
#[case::bare_label(json!({"spec": {"podSelector": {"app": "db"}}}), &["spec.podSelector.app"])]
#[case::other_direction(json!({"spec": {"egress": [{}, {"from": []}]}}), &["spec.egress[1].from"])]
fn unknown_fields_are_named_by_their_path(#[case] document: Value, #[case] expected: &[&str]) {
    assert_eq!(find(&document), expected);
}
