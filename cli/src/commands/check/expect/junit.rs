//! The output of `check --expect -o junit`, as GitLab, Jenkins and actions of GitHub read it.

use netenf_map::escaped_xml;

use super::{Checked, count_failed};
use crate::error::Exit;

/// The test case that keeps a report from passing if policies are missing.
const UNREAD: &str = r#"    <testcase name="all objects are read"><error message="some objects could not be read, so the result may be wrong"/></testcase>"#;

/// One suite for the file, with a test case for each entry.
pub(super) fn report(file: &str, all: &[Checked], exit: Exit) -> String {
    let (file, errors) = (escaped_xml(file), usize::from(exit == Exit::Failed));
    let counts = format!(
        r#"tests="{}" failures="{}" errors="{errors}""#,
        all.len() + errors,
        count_failed(all)
    );
    let mut lines = vec![
        r#"<?xml version="1.0" encoding="UTF-8"?>"#.to_owned(),
        format!("<testsuites {counts}>"),
        format!(r#"  <testsuite name="{file}" {counts}>"#),
    ];
    lines.extend(all.iter().map(|checked| test_case(&file, checked)));
    if errors > 0 {
        lines.push(UNREAD.to_owned());
    }
    lines.push("  </testsuite>\n</testsuites>\n".to_owned());
    lines.join("\n")
}

/// `file` is escaped already.
fn test_case(file: &str, checked: &Checked) -> String {
    let (name, line) = (escaped_xml(&checked.entry.to_string()), checked.entry.line);
    let start =
        format!(r#"    <testcase name="{name}" classname="{file}" file="{file}" line="{line}""#);
    let details: Vec<String> = checked.details().iter().map(|line| escaped_xml(line)).collect();
    let details = details.join("\n");
    let content = match checked.failure() {
        Some(message) => {
            format!(r#"<failure message="{}">{details}</failure>"#, escaped_xml(&message))
        }
        None if details.is_empty() => return start + "/>",
        None => format!("<system-out>{details}</system-out>"),
    };
    format!("{start}>\n      {content}\n    </testcase>")
}
