//! Replaces references to variables as the kubelet and shells do: `$(NAME)`, `${NAME}`,
//! `${NAME:-DEFAULT}` and `$NAME`.

/// The longest value that is inserted, so that variables that repeat each other cannot grow without
/// limit. No list of addresses is longer.
const MAX_VALUE: usize = 4096;

/// A text that has grown by this much gets no more values.
const MAX_GROWTH: usize = 64 << 10;

/// What the OpenTelemetry Collector, Log4j, Keycloak and HOCON write before the name.
const ENVIRONMENT_PREFIXES: [&str; 3] = ["env:", "env.", "?"];

/// Replaces the references that `lookup` knows, and keeps the others.
pub(super) fn expand(text: &str, lookup: impl Fn(&str) -> Option<String>) -> String {
    let mut expanded = String::with_capacity(text.len());
    let mut rest = text;
    while let Some((before, after)) = rest.split_once('$') {
        expanded.push_str(before);
        let value = reference(after).and_then(|(name, default, length)| {
            let value = lookup(name).or(default.map(str::to_owned))?;
            (value.len() <= MAX_VALUE && expanded.len() <= text.len() + MAX_GROWTH)
                .then_some((value, length))
        });
        let (value, length) = value.unwrap_or(("$".to_owned(), 0));
        expanded.push_str(&value);
        rest = &after[length..];
    }
    expanded + rest
}

/// The name, the default and the length of the reference after a dollar sign.
fn reference(text: &str) -> Option<(&str, Option<&str>, usize)> {
    let name_length = |text: &str| {
        text.find(|c: char| !c.is_ascii_alphanumeric() && c != '_').unwrap_or(text.len())
    };
    let Some(inner) = text.strip_prefix(['(', '{']) else {
        let length = name_length(text);
        return Some((&text[..length], None, length));
    };
    let inner = &inner[..inner
        .find([')', '}', '$', '\n'])
        .filter(|end| inner[*end..].starts_with([')', '}']))?];
    let plain =
        ENVIRONMENT_PREFIXES.iter().find_map(|prefix| inner.strip_prefix(prefix)).unwrap_or(inner);
    let (name, rest) = plain.split_at(name_length(plain));
    // Spring writes `${NAME:DEFAULT}`.
    let default = [":-", ":=", ":"].iter().find_map(|mark| rest.strip_prefix(mark));
    (rest.is_empty() || default.is_some()).then_some((name, default, inner.len() + 2))
}
