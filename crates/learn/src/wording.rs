//! Text helpers for messages.

/// A number with its noun: `1 object`, `2 objects`.
pub fn pluralize(number: usize, noun: &str) -> String {
    match number {
        1 => format!("1 {noun}"),
        number => format!("{number} {noun}s"),
    }
}

/// The first `shown` items, and the number of the others: `a, b and 3 more`.
pub fn list_some(items: impl IntoIterator<Item: ToString>, shown: usize) -> String {
    let mut items = items.into_iter();
    let first: Vec<String> = items.by_ref().take(shown).map(|item| item.to_string()).collect();
    match items.count() {
        0 => first.join(", "),
        more => format!("{} and {more} more", first.join(", ")),
    }
}
