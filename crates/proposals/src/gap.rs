//! Merges gaps: times, nodes and events that learning did not see.

use netenf_api::Gap;
use netenf_learn as learn;
use netenf_learn::proposal::Proposal;
use netenf_learn::{GapKind, INTERRUPTED, Timestamp, join_outages};
use netenf_objects::time::{api_time, earlier, later};

/// The most gaps in a status, besides outages. Nodes are replaced over time, and each may report
/// its own losses.
const MAX_LISTED: usize = 20;

/// The reason of the gap that stands for all gaps over the limit.
const UNLISTED: &str = "over the limit of 20 gaps, and not listed";

/// The first and the last second of an outage of the whole source; `None` for other gaps.
pub fn outage(gap: &Gap) -> Option<(i64, i64)> {
    let period = (gap.since.as_ref()?.0.as_second(), gap.until.as_ref()?.0.as_second());
    (gap.node.is_none() && GapKind::of(&gap.reason) == GapKind::Interrupted).then_some(period)
}

/// Merges the gaps of `fresh` into the known ones. The gap of a node that reports again is ended.
pub(crate) fn update(known: Vec<Gap>, fresh: &Proposal) -> Vec<Gap> {
    let is_unreported = |gap: &Gap| GapKind::of(&gap.reason) == GapKind::Unreported;
    let had_log =
        known.iter().any(|gap| matches!(GapKind::of(&gap.reason), GapKind::Incomplete(_)));
    let had_own_lines = had_log && !known.iter().any(is_unreported);
    let new = gaps(fresh);
    let mut gaps = merge(known, new.clone());
    // The logs of the two ends may be learned one after the other, in either order.
    let has_own_lines =
        !new.iter().any(is_unreported) && fresh.evidence.iter().any(|rule| rule.count > 0);
    if had_own_lines || has_own_lines {
        gaps.retain(|gap| !is_unreported(gap));
    }
    for gap in gaps.iter_mut().filter(|gap| is_ongoing(gap)) {
        if GapKind::of(&gap.reason) == GapKind::Silent
            && new.iter().all(|other| key(other) != key(gap))
        {
            let last = fresh.evidence.iter().map(|rule| rule.last).max().flatten();
            gap.until = later(gap.since.clone(), last.or(fresh.learned_since).and_then(api_time));
        }
        let reports = |node: &str| {
            let place = fresh.reporting.binary_search_by(|(one, _)| (**one).cmp(node));
            place.ok().map(|place| fresh.reporting[place].1)
        };
        if let Some(since) = gap.node.as_deref().and_then(reports) {
            gap.until = later(gap.since.clone(), since.and_then(api_time));
        }
    }
    gaps
}

/// Merges two lists of gaps. Outages of the whole source stay separate, and come first.
pub(super) fn merge(mut known: Vec<Gap>, mut fresh: Vec<Gap>) -> Vec<Gap> {
    let outages = known.iter().chain(&fresh).filter_map(outage);
    let mut outages =
        outages.map(|(since, until)| [since, until].map(Timestamp::from_seconds).into()).collect();
    join_outages(&mut outages);
    let outages = outages.into_iter().map(|(since, until)| Gap {
        node: None,
        reason: INTERRUPTED.to_owned(),
        since: api_time(since),
        until: api_time(until),
        lost: None,
    });
    known.retain(|gap| outage(gap).is_none());
    fresh.retain(|gap| outage(gap).is_none());
    outages.chain(merge_by_node(known, fresh)).collect()
}

/// Merges gaps with the same node and reason. Over the limit, ongoing gaps are preferred to ended
/// ones, and then known gaps to new ones, so that the list stays stable.
fn merge_by_node(known: Vec<Gap>, fresh: Vec<Gap>) -> Vec<Gap> {
    let (mut unlisted, mut all): (Vec<Gap>, Vec<Gap>) = known.into_iter().partition(is_unlisted);
    let before = all.len();
    for gap in fresh {
        match all.iter_mut().find(|one| (&one.node, &one.reason) == (&gap.node, &gap.reason)) {
            Some(one) => update_gap(one, gap),
            None => all.push(gap),
        }
    }
    let mut ranked: Vec<(bool, bool, Gap)> = all
        .into_iter()
        .enumerate()
        .map(|(at, gap)| (!is_ongoing(&gap), at >= before, gap))
        .collect();
    ranked.sort_by(|a, b| (a.0, a.1, key(&a.2)).cmp(&(b.0, b.1, key(&b.2))));
    let mut listed: Vec<Gap> = ranked.into_iter().map(|(_, _, gap)| gap).collect();
    let over = listed.split_off(listed.len().min(MAX_LISTED));
    listed.sort_by(|a, b| key(a).cmp(&key(b)));
    if let Some(combined) = combine(over) {
        match unlisted.first_mut() {
            Some(one) => extend(one, combined),
            None => unlisted.push(combined),
        }
    }
    listed.extend(unlisted);
    listed
}

/// Whether it is the gap of a node that still does not report.
pub fn is_ongoing(gap: &Gap) -> bool {
    gap.lost.is_none() && gap.until.is_none()
}

fn is_unlisted(gap: &Gap) -> bool {
    gap.node.is_none() && gap.reason == UNLISTED
}

fn key(gap: &Gap) -> (&Option<String>, &String) {
    (&gap.node, &gap.reason)
}

/// Updates a gap. Lost events are counted from the start of learning, so the larger number is kept.
fn update_gap(known: &mut Gap, fresh: Gap) {
    let is_open = is_ongoing(&fresh);
    extend(known, fresh);
    if is_open {
        known.until = None;
    }
}

/// Extends a gap to include the other one.
fn extend(known: &mut Gap, gap: Gap) {
    known.since = earlier(known.since.take(), gap.since);
    known.until = later(known.until.take(), gap.until);
    known.lost = known.lost.max(gap.lost);
}

/// One gap for all of them. It contains nothing that changes when the same gaps are reported again.
fn combine(gaps: Vec<Gap>) -> Option<Gap> {
    let lost = gaps.iter().filter_map(|gap| gap.lost).reduce(i64::saturating_add);
    let mut gaps = gaps.into_iter();
    let first = gaps.next()?;
    let mut all = Gap { node: None, reason: UNLISTED.to_owned(), ..first };
    gaps.for_each(|gap| extend(&mut all, gap));
    all.lost = lost;
    Some(all)
}

/// Converts the gaps of a proposal to the API's type.
fn gaps(proposal: &Proposal) -> Vec<Gap> {
    proposal.gaps.iter().map(gap).collect()
}

fn gap(gap: &learn::proposal::Gap) -> Gap {
    Gap {
        node: gap.node.as_deref().map(str::to_owned),
        reason: gap.reason.clone(),
        since: gap.since.and_then(api_time),
        until: gap.until.and_then(api_time),
        lost: gap.lost.and_then(|lost| i64::try_from(lost).ok()),
    }
}

#[cfg(test)]
mod tests;
