use super::*;

fn chart_values(image: Option<&str>) -> Value {
    let folder = unpack(&json!({}), image).unwrap();
    let text = fs::read_to_string(folder.path().join(CHART_NAME).join("values.yaml")).unwrap();
    serde_saphyr::from_str(&text).unwrap()
}

#[test]
fn the_image_of_a_release_changes_only_the_default_repository() {
    let image = "registry.example.com:5000/team/netenf-agent";
    let mut expected = chart_values(None);
    expected["controller"]["image"]["repository"] = image.into();
    assert_eq!(chart_values(Some(image)), expected);
}
