//! Blocks connections that have rules: removes these at both ends, and stores the decision.

use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_api::{Mode, Provenance, RuleEvidence};
use netenf_learn::wording::list_some;
use netenf_proposals::advice;
use netenf_proposals::connection::peer_name;
use netenf_proposals::lifecycle::peer::is_for_peer;
use netenf_proposals::lifecycle::{self, Resource, RuleKey};
use netenf_proposals::text::Subcommand;

use super::Deciding;
use crate::message::{Level, RequestError, UserMessage};
use crate::new_policy::DIRECTIONS;
use crate::plan::Plan;
use crate::selection::{ConnectionRef, Selection};
use crate::store_view::StoreView;
use crate::table::{Entry, Listing, Row, rows_of_rules};
use crate::{own_policy, unlisted};

/// Keeps connections blocked as [`acknowledge`](super::acknowledge) does, after removing the rules
/// that are only for them. Learning does not add these again. Fails if a wider rule allows one.
pub fn block(
    store: &impl StoreView,
    traffic: &RecordedTraffic,
    connections: &[ConnectionRef],
    reason: &str,
) -> Result<Plan, RequestError> {
    let mut selection = Selection::new(store, &traffic.index, Some(traffic))?;
    selection.add_rules();
    let mut deciding = Deciding::new(store, Some(reason));
    deciding.changes = selection.changes.clone();
    let mut warnings = Vec::new();
    for connection in connections {
        let (id, mut rows) = selection.find(connection)?;
        unlisted::retain_denying(store, &selection.changes, traffic, &mut rows);
        // The ID of a scan also stands for the ports that are needed.
        if let [row] = &mut rows[..] {
            deciding.remove_rules(traffic, row, &mut warnings)?;
        }
        if rows.iter().all(|row| row.entries.is_empty()) && rows[0].client.namespace.is_some() {
            let (client, server) = rows[0].names();
            return Err(RequestError::new(
                format!("no rule is only for {client} -> {server}"),
                advice![Subcommand::Explain, " shows what allows it; change that rule"],
            ));
        }
        deciding.decide_rows(&id, rows, &selection)?;
    }
    let mut plan = deciding.into_plan();
    plan.warnings.extend(warnings);
    Ok(plan)
}

impl<S: StoreView> Deciding<'_, S> {
    /// Refuses the rules for `row`, and gives it an entry for each end that had one.
    fn remove_rules(
        &mut self,
        traffic: &RecordedTraffic,
        row: &mut Row,
        warnings: &mut Vec<UserMessage>,
    ) -> Result<(), RequestError> {
        let (store, index) = (self.store, &traffic.index);
        for direction in DIRECTIONS {
            let (subject, peer) = row.subject_and_peer(direction);
            let own = own_policy::find(self.changes.objects(store), index, subject, direction);
            let Some(before) = own.filter(|own| store.may_change(&own.key().namespace)).cloned()
            else {
                continue;
            };
            let is_for_row = |(own, rule): &(Row, &RuleEvidence)| {
                own.key() == row.key()
                    || ((own.protocol, own.port) == (row.protocol, row.port)
                        && is_for_peer(rule, peer))
            };
            let mut after = before.clone();
            for (_, rule) in rows_of_rules(&before).filter(is_for_row) {
                after = lifecycle::refuse(&after, &RuleKey::of(rule))?;
                warnings.extend(side_effects(&before, rule));
            }
            if after == before {
                continue;
            }
            if unlisted::denies(store, index, &after, row) == Some(false) {
                return Err(RequestError::new(
                    format!("another rule of the {} allows {} too", after.key(), row.key()),
                    advice![Subcommand::Explain, " shows it; change that rule first"],
                ));
            }
            if after.mode_in_force() == Some(Mode::Protect) {
                let text = format!("the {} blocks {} at once", after.key(), row.key());
                warnings.push(Level::Note.message(text));
            }
            row.entries
                .retain(|entry| entry.object != after.key() || entry.listing != Listing::Missing);
            if row.entries.iter().all(|entry| entry.object != after.key()) {
                row.entries.extend(Entry::unlisted(&after, row, index));
            }
            self.changes.set(store, after);
        }
        Ok(())
    }
}

/// What else stops working without this `rule` of `object`.
fn side_effects(object: &Resource, rule: &RuleEvidence) -> Option<UserMessage> {
    let (key, name) = (object.key(), RuleKey::of(rule));
    if rule.provenance == Provenance::Infrastructure {
        return Some(Level::Note.message(format!("the pods of the {key} need {name} to run")));
    }
    let sharing = object.evidence().iter().filter(|other| {
        !other.refused
            && other.peer != rule.peer
            && other.selector.is_some()
            && (&other.selector, &other.peer.namespace) == (&rule.selector, &rule.peer.namespace)
            && (other.protocol, other.port, other.end_port) == (rule.protocol, rule.port, None)
    });
    let names: Vec<String> = sharing.map(|other| peer_name(&other.peer)).collect();
    names.first()?;
    let names = list_some(names, 3);
    let text =
        format!("the rule of the {key} for {name} is also that for {names}, with the same labels");
    Some(Level::Note.message(text))
}
