//! Counts uncovered connections, one object at a time.

use std::collections::BTreeSet;

use netenf_api::UncoveredPeer;
use netenf_proposals::connection::{
    ConnectionKey, KeptBlocked, group_by_connection, join_outside_clients,
};
use netenf_proposals::lifecycle::Resource;

/// The uncovered connections that nobody has decided.
///
/// It keeps only their keys, because `learn` does not hold all proposals in memory.
#[derive(Debug, Default)]
pub struct UncoveredConnections {
    listed: BTreeSet<ConnectionKey>,
    kept_blocked: KeptBlocked,
}

impl UncoveredConnections {
    /// Those that `objects` list.
    pub fn of<'a>(objects: impl IntoIterator<Item = &'a Resource>) -> Self {
        let mut connections = Self::default();
        for object in objects {
            connections.add(object, object.uncovered());
        }
        connections
    }

    /// Adds these uncovered `items` of `object`.
    pub fn add<'a>(
        &mut self,
        object: &Resource,
        items: impl IntoIterator<Item = &'a UncoveredPeer>,
    ) {
        let keys = items.into_iter().filter_map(|item| ConnectionKey::of_item(object, item));
        self.listed.extend(keys);
        self.kept_blocked.add(object);
    }

    /// The number of questions that a promotion asks about them.
    pub fn count(&self) -> usize {
        let undecided = self.listed.iter().filter(|key| !self.kept_blocked.contains(key));
        group_by_connection(join_outside_clients(undecided.map(|key| (key.clone(), ())))).len()
    }
}

#[cfg(test)]
mod tests {
    use std::ops::RangeInclusive;

    use netenf_api::{Direction, PeerRef};
    use netenf_objects::Index;
    use netenf_proposals::fixture;
    use rstest::rstest;

    use super::*;
    use crate::table::Table;

    /// One end of connections from `shop/web` to these `ports` of `shop/db`.
    fn end(direction: Direction, ports: RangeInclusive<u16>, blocked: &[u16]) -> Resource {
        let (subject, peer) = match direction {
            Direction::Egress => ("web", "db"),
            Direction::Ingress => ("db", "web"),
        };
        let mut proposal = fixture::proposal();
        proposal.metadata.name = Some(subject.to_owned());
        proposal.spec.direction = Some(direction);
        subject.clone_into(&mut proposal.spec.target_ref.as_mut().unwrap().name);
        let status = proposal.status.as_mut().unwrap();
        let item = |port| UncoveredPeer {
            peer: PeerRef {
                kind: Some("Deployment".to_owned()),
                namespace: Some("shop".to_owned()),
                name: Some(peer.to_owned()),
                ..PeerRef::default()
            },
            port: Some(port),
            accepted: blocked.contains(&port),
            ..status.uncovered[0].clone()
        };
        status.uncovered = ports.map(item).collect();
        proposal.into()
    }

    #[rstest]
    #[case::both_ends_list_them(1..=3, &[], &[], 3)]
    #[case::the_client_keeps_one_blocked(1..=3, &[1], &[], 2)]
    #[case::the_server_keeps_one_blocked(1..=3, &[], &[1], 2)]
    #[case::each_keeps_another_blocked(1..=3, &[1], &[2], 1)]
    #[case::a_scan(1..=25, &[], &[], 1)]
    #[case::too_few_are_left_for_a_scan(1..=10, &[], &[1], 9)]
    fn counts_what_a_promotion_asks_about(
        #[case] ports: RangeInclusive<u16>,
        #[case] blocked_by_client: &[u16],
        #[case] blocked_by_server: &[u16],
        #[case] expected: usize,
    ) {
        let ends = [
            end(Direction::Egress, ports.clone(), blocked_by_client),
            end(Direction::Ingress, ports, blocked_by_server),
        ];
        assert_eq!(UncoveredConnections::of(&ends).count(), expected);
        assert_eq!(Table::listed(&ends, &Index::default()).questions().len(), expected);
    }
}
