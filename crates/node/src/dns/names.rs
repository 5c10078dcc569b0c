//! Remembers under which names each client looked up an address.
//!
//! Names are kept by client: many names share the addresses of a CDN, and a pod must not name the
//! peers of another.

use std::net::IpAddr;
use std::sync::Arc;

use simple_dns::Packet;

use super::message::{address_of, answered_name};
use crate::generations::Generations;

/// At most twice as many pairs of a client and an address are kept. TTLs are not used, since
/// programs keep addresses for longer.
const MAX_PAIRS: usize = 3_500;

/// The most names of one pair; the latest are kept.
const MAX_NAMES: usize = 4;

/// The most addresses that are read from one answer.
const MAX_ADDRESSES: usize = 64;

pub(crate) struct Names {
    by_pair: Generations<(IpAddr, IpAddr), Vec<Arc<str>>>,
    /// The end of the names of Services, which would only crowd out others.
    service_suffix: String,
}

// === impl Names ===

impl Names {
    pub(crate) fn new(cluster_domain: &str) -> Self {
        Self {
            by_pair: Generations::new(MAX_PAIRS),
            service_suffix: format!(".svc.{cluster_domain}"),
        }
    }

    /// Adds a DNS message to `client`. Anything but an answer about an outside name is left out.
    pub(crate) fn add(&mut self, client: IpAddr, message: &[u8]) {
        let Ok(answer) = Packet::parse(message) else { return };
        let Some(name) = asked_name(&answer).filter(|it| !it.ends_with(&self.service_suffix))
        else {
            return;
        };
        for address in answer.answers.iter().filter_map(address_of).take(MAX_ADDRESSES) {
            let mut names = self.by_pair.remove(&(client, address)).unwrap_or_default();
            names.retain(|known| *known != name);
            names.truncate(MAX_NAMES - 1);
            names.insert(0, Arc::clone(&name));
            self.by_pair.insert((client, address), names, drop);
        }
    }

    /// The names of `address` for `client`, sorted.
    pub(crate) fn get(&self, client: IpAddr, address: IpAddr) -> Box<[Arc<str>]> {
        let mut names = self.by_pair.get(&(client, address)).cloned().unwrap_or_default();
        names.sort();
        names.into()
    }
}

/// The name that was asked for, in lower case, if it is valid and has records.
fn asked_name(answer: &Packet<'_>) -> Option<Arc<str>> {
    let name = answered_name(answer).filter(|_| !answer.answers.is_empty())?.to_ascii_lowercase();
    let is_valid = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte));
    (is_valid && !name.is_empty()).then(|| name.into())
}

#[cfg(test)]
mod tests;
