//! The commands that an overview suggests.

/// `kubectl netenf` with these arguments, quoted so that a shell takes names as text.
pub(crate) fn command(words: &[&str], flags: &[&[String]]) -> String {
    let flags = flags.iter().flat_map(|flags| flags.iter().map(String::as_str));
    let words: Vec<String> = words.iter().copied().chain(flags).map(quoted).collect();
    format!("kubectl netenf {}", words.join(" "))
}

fn quoted(word: &str) -> String {
    let is_plain = |letter: char| letter.is_ascii_alphanumeric() || "-_./:=@,+".contains(letter);
    if !word.is_empty() && word.chars().all(is_plain) {
        word.to_owned()
    } else {
        format!("'{}'", word.replace('\'', r"'\''"))
    }
}
