//! Saves and restores all domain names, for the next agent.
//!
//! Those that count for their TTL follow the text of [`Names`](crate::Names), in lines
//! `NAMESPACE/POD ADDRESS EXPIRY NAME`.

use std::fmt::Write as _;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use netenf_policy::Engine;
use netenf_policy::dns::{CacheEntry, DnsClient, DomainName};

use super::{Enforcer, lock};

impl Enforcer {
    /// The text for [`Self::restore_names`].
    pub fn saved_names(&self) -> String {
        let (now, start) = self.times();
        let names = self.shared.view().names.clone();
        let mut text = names.to_text();
        for (address, CacheEntry { name, client, expires }) in
            lock(&self.shared.engine).cluster().dns.valid_entries(now)
        {
            if let DnsClient::Pod(namespace, pod) = client {
                let _ = writeln!(
                    text,
                    "{namespace}/{pod} {address} {} {}",
                    (start + expires).as_secs(),
                    name.as_str()
                );
            }
        }
        text
    }

    /// Adds saved names. Counts the damaged lines, and returns their number.
    pub fn restore_names(&self, text: &str) -> usize {
        let (mut engine, times) = (lock(&self.shared.engine), self.times());
        let rest: String = text
            .split_inclusive('\n')
            .filter(|line| restore(&mut engine, line, times).is_none())
            .collect();
        let snapshot = engine.publish();
        self.shared.view_mut().snapshot = snapshot;
        let damaged = self.shared.view().names.restore(&rest, SystemTime::now());
        self.shared.metrics.count_damaged_names(damaged);
        damaged
    }

    /// Whether the last agent may still save names. Packets that lack one wait meanwhile.
    pub fn awaits_names(&self) -> bool {
        self.shared.started.elapsed() < self.shared.view().names_due
    }

    /// The engine's time, and its start since 1970.
    fn times(&self) -> (Duration, Duration) {
        let now = self.shared.started.elapsed();
        (now, UNIX_EPOCH.elapsed().unwrap_or_default().saturating_sub(now))
    }
}

fn restore(engine: &mut Engine, line: &str, (now, start): (Duration, Duration)) -> Option<()> {
    let words: Vec<_> = line.strip_suffix('\n')?.split(' ').collect();
    let [pod, address, expires, name] = *words else { return None };
    let (namespace, pod) = pod.split_once('/')?;
    let entry = CacheEntry {
        name: &DomainName::parse(name)?,
        client: &DnsClient::Pod(namespace.into(), pod.into()),
        expires: Duration::from_secs(expires.parse().ok()?).saturating_sub(start),
    };
    let address = address.parse().ok()?;
    if now < entry.expires {
        engine.restore_name(address, &entry, now);
    }
    Some(())
}
