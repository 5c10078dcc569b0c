//! Gives a group of pods one rule, instead of one for each member that a policy lists.

use netenf_analysis::recorded_traffic::subject;
use netenf_learn::{PeerType, Workload};
use netenf_objects::Index;
use netenf_proposals::{render, text};

use crate::changes::Changes;
use crate::message::{Level, UserMessage};
use crate::own_policy::pods_of;
use crate::store_view::StoreView;
use crate::table::{Entry, Listing, Row, workload_of};

/// Replaces the entries of `row` whose peer is one pod of a group by an entry for the group.
pub(super) fn widen_entries<S: StoreView>(
    store: &S,
    index: &Index,
    row: &mut Row,
    changes: &mut Changes,
) -> Result<(), S::Error> {
    let ends = [&row.client, &row.server].map(workload_of);
    let is_for_member = |entry: &mut Entry| {
        let group = workload_of(&entry.item.peer).and_then(|peer| index.pod_group_of(&peer));
        group.is_some_and(|group| ends.iter().flatten().any(|end| end == group))
            && store.may_change(&entry.object.namespace)
    };
    let replaced: Vec<Entry> = row.entries.extract_if(.., is_for_member).collect();

    for entry in replaced {
        let object = &mut changes.get_mut(store, &entry.object)?.after;
        if entry.listing != Listing::Missing {
            object.remove_entry(&entry.item.id);
        }
        if row.entries.iter().all(|other| other.object != entry.object) {
            let wide = Entry::unlisted(object, row, index);
            row.entries.extend(wide);
        }
    }
    Ok(())
}

/// Warns if the rule for one pod of `row` goes into the policy of its whole group.
pub(super) fn warn_of_shared_policy(
    store: &impl StoreView,
    row: &Row,
    changes: &Changes,
) -> Option<UserMessage> {
    row.entries.iter().find_map(|entry| {
        let policy = changes.get(store, &entry.object)?;
        workload_of(&subject(policy)).filter(Workload::is_pod_group)?;
        let (pod, _) = row.subject_and_peer(policy.direction()?);
        if PeerType::from(&pod.kind) == PeerType::Pods {
            return None;
        }

        Some(Level::Note.message(format!(
            "{} shares its policy with all pods that have {}, so these get the rule too",
            text::peer(pod),
            text::selector_text(&render::selector(&pods_of(policy)))
        )))
    })
}
