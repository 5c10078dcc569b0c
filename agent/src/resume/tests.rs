use super::*;

#[test]
fn an_annotation_is_valid_for_its_source_only() {
    let until = Timestamp(1_790_000_000_123_456_789);
    let text = format_annotation("replay:/a folder/flows", until);
    assert_eq!(parse_annotation(&text, "replay:/a folder/flows"), Some(until));
    assert_eq!(parse_annotation(&text, "replay:/a"), None);
    for text in ["", "replay:/a", "replay:/a yesterday", " ", "replay:/a 2026-13-01T00:00:00Z"] {
        assert_eq!(parse_annotation(text, "replay:/a"), None, "{text:?}");
    }
}
