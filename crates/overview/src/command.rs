//! The commands that an overview suggests.

use netenf_proposals::text::shell_word;

/// `kubectl netenf` with these arguments, quoted so that a shell takes names as text.
pub(crate) fn command(words: &[&str], flags: &[&[String]]) -> String {
    let flags = flags.iter().flat_map(|flags| flags.iter().map(String::as_str));
    let words: Vec<String> = words.iter().copied().chain(flags).map(shell_word).collect();
    format!("kubectl netenf {}", words.join(" "))
}
