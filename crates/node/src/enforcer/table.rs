//! Keeps the table `inet netenf` up to date, with one transaction for each change.

use std::collections::BTreeSet;
use std::io;
use std::net::IpAddr;
use std::sync::Arc;

use netenf_policy::{Packet, Transport};

use super::header::number_of;
use super::mark::Generation;
use super::queue_plan::QueuePlan;
use super::ruleset::{self, GENERATION_SET, QueueStatement, Sets};
use super::view::{Diverted, View};
use super::{Config, Error};
use crate::netlink::array;
use crate::nftables::{
    Batch, Chain, Family, Field, Rule, Set, count_rules, delete_table, read_set,
};

const NAME: &str = "netenf";

/// The table of the self-test. It has no hook, and is removed in the transaction that creates it.
const PROBE: &str = "netenf-self-test";

pub(super) struct Table {
    config: Config,
    statement: QueueStatement,
    /// `None` if it is unknown what the kernel has.
    installed: Option<Installed>,
}

/// Who has last written the table, and what.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Stamp {
    pub(super) generation: Generation,
    /// The agent's queue for DNS answers.
    pub(super) writer: u16,
}

struct Installed {
    stamp: Stamp,
    chains: Vec<Chain>,
    diverted: Arc<Diverted>,
}

/// `None` if there is no table.
pub(super) fn read_stamp() -> Option<Stamp> {
    let key = u32::from_ne_bytes(array(read_set(NAME, GENERATION_SET.name).ok()?.first()?, 0)?);
    let writer = u16::try_from(key & 0xffff).ok()?;
    Some(Stamp { generation: Generation::of(key), writer })
}

pub(super) fn remove() -> Result<(), Error> {
    delete_table(NAME).map_err(|error| match error.kind() {
        io::ErrorKind::PermissionDenied => Error::Privilege,
        _ => Error::Table(error),
    })
}

impl Table {
    /// Tests the features of the kernel.
    pub(super) fn open(config: &Config) -> Result<Self, Error> {
        require("nftables (CONFIG_NF_TABLES_INET)", Rule::of(Family::V4))?;
        let marking = Rule::default().mark_connection(0, 0);
        require("marks of connections (CONFIG_NFT_CT, CONFIG_NF_CONNTRACK_MARK)", marking)?;
        require("route lookups (CONFIG_NFT_FIB_INET)", Rule::default().has_local_source())?;
        let rates = Sets::of(Family::V4).source_rates;
        let metering =
            Rule::of(Family::V4).exceeds_rate(&[Field::Source(Family::V4)], rates.name, 1);
        require_with_set("limits of rates (CONFIG_NFT_LIMIT)", metering, Some(&rates))?;
        let queueing = |statement: QueueStatement| {
            let feature = "queues (CONFIG_NFT_QUEUE, or CONFIG_NFT_COMPAT with the target NFQUEUE)";
            require(feature, statement.rule(&(0..1), 0)).map(|()| statement)
        };
        let statement =
            queueing(QueueStatement::Native).or_else(|_| queueing(QueueStatement::Compatible))?;
        tracing::debug!(?statement, "the kernel passed the self-test");
        Ok(Self { config: config.clone(), statement, installed: None })
    }

    /// The stamp of the last update.
    pub(super) fn written(&self) -> Option<Stamp> {
        self.installed.as_ref().map(|installed| installed.stamp)
    }

    /// Lets the next update write everything.
    pub(super) fn forget(&mut self) {
        self.installed = None;
    }

    /// Writes what differs from the last update, and removes the `revoked` tuples; all without a list.
    pub(super) fn update(
        &mut self,
        view: &View,
        queues: &QueuePlan,
        revoked: Option<&[Packet]>,
    ) -> io::Result<()> {
        let before = self.installed.take();
        let mut batch = Batch::new(NAME);
        let chains = ruleset::chains(view, &self.config, queues, self.statement);
        if before.is_none() {
            create(&mut batch, &chains);
        }
        for (position, chain) in chains.iter().enumerate() {
            if before.as_ref().is_none_or(|before| before.chains[position].rules != chain.rules) {
                batch.replace_rules(chain.name, &chain.rules);
            }
        }
        for family in Family::BOTH {
            let earlier = before.as_ref().map(|before| address_sets(&before.diverted, family));
            for (position, (set, keys)) in address_sets(&view.diverted, family).iter().enumerate() {
                let earlier = earlier.as_ref().map(|sets| &sets[position].1);
                update_set(&mut batch, set, earlier, keys);
            }
            revoke(&mut batch, family, revoked);
        }
        batch.flush_set(GENERATION_SET.name);
        let key = view.generation.bits() | u32::from(queues.answers());
        batch.add_elements(GENERATION_SET.name, &[key.to_ne_bytes().into()]);
        batch.commit()?;
        let stamp = Stamp { generation: view.generation, writer: queues.answers() };
        self.installed = Some(Installed { stamp, chains, diverted: Arc::clone(&view.diverted) });
        Ok(())
    }

    /// Whether the kernel still has as many rules as were written, and the same addresses.
    pub(super) fn is_intact(&self) -> bool {
        let Some(Installed { chains, diverted, .. }) = &self.installed else { return false };
        let mut sets = Family::BOTH.into_iter().flat_map(|family| address_sets(diverted, family));
        count_rules(NAME)
            .is_ok_and(|count| count == chains.iter().map(|chain| chain.rules.len()).sum::<usize>())
            && sets.all(|(set, keys)| {
                read_set(NAME, set).is_ok_and(|found| BTreeSet::from_iter(found) == keys)
            })
    }
}

/// Fails if the kernel refuses the rule.
fn require(feature: &'static str, rule: Rule) -> Result<(), Error> {
    require_with_set(feature, rule, None)
}

fn require_with_set(feature: &'static str, rule: Rule, set: Option<&Set>) -> Result<(), Error> {
    let mut batch = Batch::new(PROBE);
    batch.add_chain("test", None);
    if let Some(set) = set {
        batch.add_set(set);
    }
    batch.replace_rules("test", &[rule]);
    batch.delete_table();
    batch.commit().map_err(|error| match error.kind() {
        io::ErrorKind::PermissionDenied => Error::Privilege,
        _ => Error::MissingFeature(feature),
    })
}

/// Creates the chains and sets that are missing, and deletes all rules.
fn create(batch: &mut Batch, chains: &[Chain]) {
    batch.flush_table();
    for chain in chains {
        batch.add_chain(chain.name, chain.hook);
    }
    batch.add_set(&GENERATION_SET);
    for sets in Family::BOTH.map(Sets::of) {
        let Sets { pods, egress, ingress, tuples, tuple_rates, source_rates } = sets;
        for set in [pods, egress, ingress, tuples, tuple_rates, source_rates] {
            batch.add_set(&set);
        }
    }
}

/// The name and the keys of each set of addresses.
fn address_sets(diverted: &Diverted, family: Family) -> [(&'static str, BTreeSet<Vec<u8>>); 3] {
    let keys = |addresses: &BTreeSet<IpAddr>| {
        let own = addresses.iter().filter(|address| Family::of(**address) == family);
        own.copied().map(Family::octets).collect()
    };
    let Sets { pods, egress, ingress, .. } = Sets::of(family);
    [
        (pods.name, keys(&diverted.pods)),
        (egress.name, keys(&diverted.egress)),
        (ingress.name, keys(&diverted.ingress)),
    ]
}

fn update_set(
    batch: &mut Batch,
    set: &str,
    earlier: Option<&BTreeSet<Vec<u8>>>,
    keys: &BTreeSet<Vec<u8>>,
) {
    let Some(earlier) = earlier else {
        // A packet that meets the transaction could miss an element that is deleted and added again.
        let mut others = read_set(NAME, set).unwrap_or_default();
        others.retain(|key| !keys.contains(key));
        batch.delete_elements(set, &others);
        return batch.add_elements(set, &keys.iter().cloned().collect::<Vec<_>>());
    };
    batch.delete_elements(set, &earlier.difference(keys).cloned().collect::<Vec<_>>());
    batch.add_elements(set, &keys.difference(earlier).cloned().collect::<Vec<_>>());
}

fn revoke(batch: &mut Batch, family: Family, revoked: Option<&[Packet]>) {
    let set = Sets::of(family).tuples.name;
    let Some(tuples) = revoked else { return batch.flush_set(set) };
    let own = tuples.iter().filter(|tuple| Family::of(tuple.source) == family);
    batch.delete_elements(set, &own.filter_map(tuple_key).collect::<Vec<_>>());
}

/// Each part of a key fills registers of four bytes.
fn tuple_key(tuple: &Packet) -> Option<Vec<u8>> {
    let Transport::Port(protocol, port) = tuple.transport else { return None };
    let [source, destination] = [tuple.source, tuple.destination].map(Family::octets);
    let [high, low] = port.to_be_bytes();
    Some([source, destination, vec![number_of(protocol), 0, 0, 0, high, low, 0, 0]].concat())
}
