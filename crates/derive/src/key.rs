//! What the name of a variable, flag or key says about its value. The words stand in
//! `data/keys.yaml`.

use std::sync::LazyLock;

use serde::Deserialize;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Words {
    address: Vec<String>,
    weak_address: Vec<String>,
    not_dialed: Vec<String>,
    not_dialed_last: Vec<String>,
    doubtful: Vec<String>,
    common_names: Vec<String>,
    members: Vec<String>,
    metrics: Vec<String>,
    side_ports: Vec<String>,
    repositories: Vec<String>,
    diagnostics: Vec<String>,
    links: Vec<String>,
}

#[expect(clippy::expect_used, reason = "every test reads the list")]
static WORDS: LazyLock<Words> = LazyLock::new(|| {
    serde_saphyr::from_str(include_str!("../data/keys.yaml")).expect("a valid list")
});

/// A name as lower-case words: `dbHost`, `DB_HOST` and `--db-host` are the same.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Key(Vec<String>);

// === impl Key ===

impl Key {
    pub(crate) fn new(name: &str) -> Self {
        let mut spaced = String::with_capacity(name.len() + 4);
        let mut previous = ' ';
        for character in name.chars() {
            if previous.is_ascii_lowercase() && character.is_ascii_uppercase() {
                spaced.push(' ');
            }
            spaced.push(character.to_ascii_lowercase());
            previous = character;
        }
        let words =
            spaced.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
        Self(words.map(str::to_owned).collect())
    }

    pub(crate) fn words(&self) -> &[String] {
        &self.0
    }

    /// Whether the value is not something that its reader connects to.
    pub(crate) fn is_not_dialed(&self) -> bool {
        self.has_phrase(&WORDS.not_dialed)
            || self.0.last().is_some_and(|last| WORDS.not_dialed_last.contains(last))
    }

    /// Whether only some programs connect to the value.
    pub(crate) fn is_doubtful(&self) -> bool {
        self.has_phrase(&WORDS.doubtful)
    }

    /// Whether the value can be nothing but an address.
    pub(crate) fn is_certainly_address(&self) -> bool {
        self.last_word().is_some_and(|word| is_address_word(word))
    }

    /// Whether the value is an address. Numbers may follow the deciding word, as in `HOST_2`.
    pub(crate) fn is_address(&self) -> bool {
        self.is_certainly_address()
            || self.last_word().is_some_and(|word| WORDS.weak_address.contains(word))
            || self.0.iter().any(|word| word == "connection")
    }

    /// Whether a value that is just `name` means the Service of this name. A short or common name
    /// needs a key that leaves no doubt, or that repeats it.
    pub(crate) fn means_service(&self, name: &str) -> bool {
        let is_common = name.len() <= 2 || WORDS.common_names.iter().any(|common| common == name);
        self.is_address()
            && (!is_common || self.0.iter().any(|word| word == name) || self.is_certainly_address())
    }

    /// Whether this is the key of the port for the host under `host`: `DB_PORT` for `DB_HOST`.
    pub(crate) fn is_port_of(&self, host: &Self) -> bool {
        let (Some((last, prefix)), Some((_, other))) = (self.0.split_last(), host.0.split_last())
        else {
            return false;
        };
        // Words may be joined, as in `PGHOST` and `PGPORT`.
        let joined = host.0.last().and_then(|word| word.strip_suffix("host")).unwrap_or_default();
        prefix == other && last.strip_suffix("port") == Some(joined)
    }

    /// Whether this may be the key of a further port of that host: `DB_ADMIN_PORT` for `DB_HOST`.
    pub(crate) fn is_related_port_of(&self, host: &Self) -> bool {
        let prefix =
            host.0.split_last().map(|(_, prefix)| prefix).filter(|prefix| !prefix.is_empty());
        let rest =
            prefix.and_then(|prefix| self.0.strip_prefix(prefix)).map(|rest| Self(rest.to_vec()));
        rest.is_some_and(|rest| {
            rest.has_word("port") && !rest.is_for_metrics() && !rest.is_not_dialed()
        })
    }

    /// Whether a port under it is used beside the main port of the host, as `DB_ADMIN_PORT` is.
    pub(crate) fn is_side_port_of(&self, host: &Self) -> bool {
        let own = self.0.iter().filter(|word| !host.0.contains(word));
        Self(own.cloned().collect()).has_phrase(&WORDS.side_ports)
    }

    /// Whether it is about the members of a cluster.
    pub(crate) fn is_for_members(&self) -> bool {
        self.has_phrase(&WORDS.members)
    }

    pub(crate) fn is_for_metrics(&self) -> bool {
        self.has_phrase(&WORDS.metrics)
    }

    pub(crate) fn is_for_diagnostics(&self) -> bool {
        self.has_phrase(&WORDS.diagnostics)
    }

    pub(crate) fn is_link(&self) -> bool {
        self.has_phrase(&WORDS.links)
    }

    /// Whether this turns the feature of `other` on and off: `MAIL_ENABLED` for `MAIL_HOST`.
    pub(crate) fn is_switch_of(&self, other: &Self) -> bool {
        let feature: Vec<_> =
            self.0.iter().filter(|word| !word.starts_with("enable")).cloned().collect();
        (1..self.0.len()).contains(&feature.len()) && other.0.starts_with(&feature)
    }

    /// Whether the value is a place that its reader downloads from. Nodes download the images.
    pub(crate) fn is_repository(&self) -> bool {
        self.last_word().is_some_and(|word| WORDS.repositories.contains(word))
            && !self.0.iter().any(|word| word.starts_with("image"))
    }

    pub(crate) fn has_word(&self, wanted: &str) -> bool {
        self.0.iter().any(|word| word == wanted)
    }

    fn has_phrase(&self, phrases: &[String]) -> bool {
        let starts = |phrase: &str, words: &[String]| {
            let mut words = words.iter();
            phrase.split(' ').all(|part| words.next().is_some_and(|word| word == part))
        };
        (0..self.0.len()).any(|start| phrases.iter().any(|phrase| starts(phrase, &self.0[start..])))
    }

    fn last_word(&self) -> Option<&String> {
        self.0.iter().rfind(|word| !word.bytes().all(|byte| byte.is_ascii_digit()))
    }
}

/// Whether a word always names an address, also at the end of another as in `PGHOST`.
pub(crate) fn is_address_word(word: &str) -> bool {
    WORDS.address.iter().any(|known| word.ends_with(known.as_str()))
}

#[cfg(test)]
mod tests;
