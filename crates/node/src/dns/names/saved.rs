//! The text in which names outlast a restart of the agent.
//!
//! After the header, each line is `CLIENT ADDRESS EXPIRY NAME...`, with the expiry in seconds since
//! 1970.

use std::fmt::Write as _;
use std::net::IpAddr;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use super::{Entry, LIFETIME, MAX_NAMES, Names, is_valid, make_room};

const HEADER: &str = "netenf-names 1\n";

impl Names {
    /// The version in the first line of a saved text, if a later release has written it.
    pub fn newer_version(first_line: &str) -> Option<u32> {
        let (name, current) = HEADER.trim_end().split_once(' ')?;
        let version: u32 = first_line.strip_prefix(name)?.trim().parse().ok()?;
        (version > current.parse().ok()?).then_some(version)
    }

    /// The text for [`Self::restore`].
    pub(crate) fn to_text(&self) -> String {
        let mut text = HEADER.to_owned();
        for ((client, address), entry) in self.lock().iter().filter(|(_, entry)| entry.has_pod) {
            let expires = entry.expires.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
            let _ = writeln!(text, "{client} {address} {expires} {}", entry.names.join(" "));
        }
        text
    }

    /// Adds saved names. Returns the number of damaged lines.
    pub(crate) fn restore(&self, text: &str, now: SystemTime) -> usize {
        let Some(lines) = text.strip_prefix(HEADER) else { return text.lines().count() };
        let (mut pairs, mut damaged) = (self.lock(), 0);
        for line in lines.split_inclusive('\n') {
            match parse(line, now) {
                Some((pair, entry)) => {
                    make_room(&mut pairs, now);
                    pairs.entry(pair).and_modify(|known| known.add_saved(&entry)).or_insert(entry);
                }
                None => damaged += 1,
            }
        }
        damaged
    }
}

impl Entry {
    fn add_saved(&mut self, saved: &Self) {
        if self.has_pod {
            self.names.retain(|name| !saved.names.contains(name));
            self.names.splice(..0, saved.names.iter().cloned());
            self.names.truncate(MAX_NAMES);
            self.expires = self.expires.max(saved.expires);
        }
    }
}

fn parse(line: &str, now: SystemTime) -> Option<((IpAddr, IpAddr), Entry)> {
    // A line without its end may have only the start of a name.
    let words: Vec<_> = line.strip_suffix('\n')?.split(' ').collect();
    let [client, address, expires, names @ ..] = &*words else { return None };
    if !(1..=MAX_NAMES).contains(&names.len()) || !names.iter().copied().all(is_valid) {
        return None;
    }
    let expires = UNIX_EPOCH.checked_add(Duration::from_secs(expires.parse().ok()?))?;
    let entry = Entry {
        names: names.iter().copied().map(Into::into).collect(),
        expires: expires.min(now + LIFETIME),
        has_pod: true,
    };
    Some(((client.parse().ok()?, address.parse().ok()?), entry))
}
