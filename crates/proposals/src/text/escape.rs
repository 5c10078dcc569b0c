//! Escapes control characters, which could change what a terminal shows.

use std::fmt::Write as _;

/// Escapes control characters and invisible characters, except line breaks.
pub fn escaped(text: &str) -> String {
    replace_unsafe(text, |c, out| out.extend(c.escape_unicode()))
}

/// `text` on one line, with control characters escaped.
pub fn escaped_line(text: &str) -> String {
    escaped(text).replace('\n', " ")
}

/// Escapes the same characters as `\uXXXX`. The JSON or YAML document keeps its meaning.
pub fn escaped_json(text: &str) -> String {
    replace_unsafe(text, |c, out| {
        for unit in c.encode_utf16(&mut [0; 2]) {
            // Writing to a string cannot fail.
            let _ = write!(out, "\\u{unit:04x}");
        }
    })
}

fn replace_unsafe(text: &str, replace: impl Fn(char, &mut String)) -> String {
    if !text.contains(is_unsafe) {
        return text.to_owned();
    }
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        if is_unsafe(c) {
            replace(c, &mut out);
        } else {
            out.push(c);
        }
    }
    out
}

/// Whether `c` is a control character, changes the direction of text, or has no width.
fn is_unsafe(c: char) -> bool {
    let invisible = matches!(c,
        '\u{ad}' | '\u{61c}' | '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}'
        | '\u{2060}'..='\u{206f}' | '\u{feff}' | '\u{fff9}'..='\u{fffb}'
        | '\u{e0000}'..='\u{e007f}');
    (c.is_control() && c != '\n') || invisible
}

#[cfg(test)]
mod tests;
