//! Lists the violations for which the statuses had no room.

use std::borrow::Cow;

use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_analysis::violation_list::ListedViolation;

use netenf_store::Stored;
use netenf_workflow::{CutViolations, StoreView as _};
use netenf_workspace::Session;

use super::{Args, Format};
use crate::output::{escaped, pluralize, report};

impl Args {
    /// The undecided violations that the policies among `objects` have cut, and whether some are missing.
    pub(super) fn cut_violations<'a>(
        &self,
        session: &Session,
        objects: &[&'a Stored],
    ) -> (Vec<ListedViolation<'a>>, bool) {
        let mut full = objects.to_vec();
        full.retain(|policy| policy.object.cut_violations() > 0);
        // The other formats print the IDs of violations, which `allow` and `ack` find only in a status.
        let is_needed = self.output == Format::Table && !full.is_empty();
        let traffic = is_needed.then(|| session.recorded_traffic(&self.recording.state));
        let Some(Ok(RecordedTraffic { index, edges, denied, table_gaps, .. })) = &traffic else {
            for policy in &full {
                report_missing(policy, 0);
            }
            return (Vec::new(), !full.is_empty());
        };
        let stored = session.objects().iter().map(|stored| &stored.object);
        let folder = session.state().ok().filter(|_| !session.is_cluster());
        let mut entries = Vec::new();
        let mut is_incomplete = false;
        for policy in full {
            let cut = CutViolations { index, passed: edges, denied }.of(&policy.object, &stored);
            let has_whole_table = match &folder {
                Some(state) => state.has_all_violations(policy.object.mode()),
                None => table_gaps.get(&policy.object.key().namespace).is_some_and(Vec::is_empty),
            };
            if !has_whole_table || !CutViolations::can_find_all(&policy.object) {
                is_incomplete |= report_missing(policy, cut.len());
            }

            entries.extend(cut.into_iter().map(|violation| ListedViolation {
                policy,
                violation: Cow::Owned(violation),
                acknowledged: None,
            }));
        }
        (entries, is_incomplete)
    }
}

/// Returns whether more were cut than `found`.
fn report_missing(Stored { object, .. }: &Stored, found: usize) -> bool {
    let count = object.cut_violations().saturating_sub(found);
    if count > 0 {
        let missing = pluralize(count, "older violation");
        report(&escaped(&format!("the list of {} is full and lacks {missing}", object.key())));
    }
    count > 0
}
