//! Completes the commands that messages suggest, so that they work where the typed one did.

use std::sync::OnceLock;

use netenf_proposals::text::shell_word;

const PROGRAM: &str = "kubectl netenf ";

/// The verbs that only show something. No other suggestion is widened to all namespaces.
const SHOWING: [&str; 8] =
    ["get", "diff", "violations", "status", "history", "review", "check", "flows"];

/// The other verbs that work on the store.
const CHANGING: [&str; 9] =
    ["learn", "promote", "demote", "confirm", "rollback", "allow", "ack", "prune", "export"];

static PLACE: OnceLock<Place> = OnceLock::new();

/// Where the user works. Each flag begins with a space.
struct Place {
    namespace: String,
    store: String,
}

/// Remembers the flags by which the user has named the namespace and the store.
pub(crate) fn set_place(namespace: &[String], store: &[String]) {
    let [namespace, store] = [namespace, store].map(|words| {
        words.iter().map(|word| format!(" {}", super::escaped(&shell_word(word)))).collect()
    });
    PLACE.get_or_init(|| Place { namespace, store });
}

/// Adds the namespace and the store to the commands in `text` that lack them.
pub(crate) fn complete_commands(text: &str) -> String {
    PLACE.get().map_or_else(|| text.to_owned(), |place| place.complete(text))
}

impl Place {
    fn complete(&self, text: &str) -> String {
        let parts = text.split(PROGRAM).enumerate().map(|(position, part)| {
            let (verb, rest) = part.split_at(
                part.find(|letter: char| !letter.is_ascii_lowercase()).unwrap_or(part.len()),
            );
            // The command in parentheses is that of the process which holds the lock, and the DNS
            // proxy is for the whole cluster.
            if position == 0
                || [")", " --dns-proxy"].iter().any(|start| rest.starts_with(start))
                || !(SHOWING.contains(&verb) || CHANGING.contains(&verb))
            {
                return part.to_owned();
            }
            let command = rest.split([';', '\n']).next().unwrap_or_default();
            let has =
                |flags: [&str; 2]| command.split([' ', ',']).any(|word| flags.contains(&word));
            let would_widen = self.namespace == " -A" && !SHOWING.contains(&verb);
            let namespace = if has(["-n", "-A"]) || would_widen { "" } else { &self.namespace };
            let store = if has(["--dir", "--context"]) || rest.contains(&self.store) {
                ""
            } else {
                &self.store
            };
            format!("{verb}{namespace}{store}{rest}")
        });
        parts.collect::<Vec<_>>().join(PROGRAM)
    }
}

#[cfg(test)]
mod tests;
