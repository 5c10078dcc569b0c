//! The row of a connection that has no rule, and the ways to allow it.

use netenf_api::UncoveredPeer;
use netenf_proposals::advice;
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::lifecycle::peer::address_blocks;
use netenf_proposals::text::{Advice, NextStep, Subcommand, uncovered_reason};
use netenf_workflow::{ConnectionGroup, ConnectionKey, Opening, group_by_connection};

use super::{Cell, Item, Row, detail, peer_name, port_name, port_range, rule};
use crate::line::Tone;

/// The uncovered items of one object that belong to one connection.
pub(crate) type Connection<'a> = ConnectionGroup<&'a UncoveredPeer>;

/// The ways in which a connection can be allowed.
#[derive(Debug, Default)]
pub(crate) struct Ways {
    /// `allow` needs no flag.
    pub(crate) is_allowable: bool,
    /// Its rule has a domain name, unless the user chooses the addresses.
    pub(crate) is_by_name: bool,
    pub(crate) takes_networks: bool,
    /// What to do; `None` if it is blocked on purpose.
    pub(crate) advice: Option<Advice>,
}

/// The connections without a rule: first the undecided ones, then those blocked on purpose.
pub(crate) fn connections(object: &Resource) -> Vec<Connection<'_>> {
    let mut all = grouped(object, |item| !item.accepted);
    all.extend(grouped(object, |item| item.accepted));
    all
}

pub(super) fn count_undecided(object: &Resource) -> usize {
    grouped(object, |item| !item.accepted).len()
}

/// The ways to allow the connection of `row`; `None` for other rows.
pub(crate) fn ways(object: &Resource, row: &Row) -> Option<Ways> {
    let Item::Uncovered { id, is_denied } = row.item()? else { return None };
    let all = grouped(object, |item| item.accepted == *is_denied);
    Some(Ways::of(object, all.iter().find(|connection| connection.id == *id)?))
}

pub(super) fn row(object: &Resource, connection: &Connection<'_>) -> Row {
    let (items, shown) = (&connection.members, shown_item(connection));
    let (state, tone) =
        if shown.accepted { ("denied", Tone::Faint) } else { ("uncovered", Tone::Warning) };
    // A hidden network and the addresses in it count the same connections.
    let counted = items.iter().filter(|item| item.peer.kind == shown.peer.kind);
    let cells = [
        Cell::text(connection.describe_ports()),
        Cell::Count(counted.map(|item| item.count).fold(0, i64::saturating_add)),
        Cell::Age(items.iter().filter_map(|item| Some(item.last_seen.as_ref()?.0)).max()),
        Cell::text(uncovered_reason(shown.reason)),
    ];
    let item = Item::Uncovered { id: connection.id.clone(), is_denied: shown.accepted };
    let mut row = rule::row(item, state, tone, peer_name(&shown.peer), cells);
    row.fields.ports.extend(items.iter().filter_map(|item| port_range(item.port, None)));
    row.details.push(detail("ID", &connection.id));
    let addresses = items.iter().flat_map(|item| address_blocks(&item.peer));
    let notes = items.iter().flat_map(|item| &item.notes).map(|note| detail("NOTE", note));
    for line in addresses.map(|block| detail("ADDRESS", block)).chain(notes) {
        if !row.details.contains(&line) {
            row.details.push(line);
        }
    }
    row.details.extend(Ways::of(object, connection).advice.map(|advice| detail("NEXT", advice)));
    row
}

impl Ways {
    fn of(object: &Resource, connection: &Connection<'_>) -> Self {
        let item = shown_item(connection);
        if connection.is_scan() {
            let block = Subcommand::Ack.with([&connection.id, "--reason", "scan"]);
            let advice = advice![
                "allow each needed port with --from and --to. To keep the others blocked: ",
                block
            ];
            return Self { advice: (!item.accepted).then_some(advice), ..Self::default() };
        }
        let step = NextStep::of(object, item);
        Self {
            is_allowable: step.opening.flags() == Some(&[]),
            is_by_name: step.opening == Opening::Name,
            takes_networks: step.takes_networks,
            advice: (!item.accepted).then(|| step.into()),
        }
    }
}

fn grouped(object: &Resource, is_wanted: impl Fn(&UncoveredPeer) -> bool) -> Vec<Connection<'_>> {
    let (mut keyed, mut single) = (Vec::new(), Vec::new());
    for item in object.uncovered().iter().filter(|item| is_wanted(item)) {
        match ConnectionKey::of_item(object, item) {
            Some(key) => keyed.push((key, item)),
            // Without a direction its ends are not known, and it must still be seen.
            None => single.push(ConnectionGroup {
                id: item.id.clone(),
                client: String::new(),
                server: String::new(),
                ports: vec![port_name(item.port, None, item.protocol)],
                members: vec![item],
            }),
        }
    }
    [group_by_connection(keyed), single].concat()
}

/// A known address says more than the hidden network that it is in.
fn shown_item<'a>(connection: &Connection<'a>) -> &'a UncoveredPeer {
    let with_address = connection.members.iter().find(|item| item.peer.address.is_some());
    with_address.unwrap_or(&connection.members[0])
}
