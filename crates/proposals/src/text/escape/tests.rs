use super::{escaped, escaped_json};

#[test]
fn escapes_control_characters_and_keeps_other_text() {
    assert_eq!(escaped("a\u{1b}[31mb\u{7}\r"), "a\\u{1b}[31mb\\u{7}\\u{d}");
    assert_eq!(escaped("pay\u{202e}gpj"), "pay\\u{202e}gpj");
    assert_eq!(escaped("line\nüber"), "line\nüber");
}

#[test]
fn escaped_json_has_the_same_value() {
    let text = "{\"a\": \"x\u{9b}y\u{202e}z\u{e0041}\"}\n";
    let safe = escaped_json(text);
    assert_eq!(safe, "{\"a\": \"x\\u009by\\u202ez\\udb40\\udc41\"}\n");
    let value = |text: &str| serde_json::from_str::<serde_json::Value>(text).unwrap();
    assert_eq!(value(&safe), value(text));
}
