//! The row of a violation.

use netenf_api::{Mode, Violation};
use netenf_proposals::lifecycle::ResourceKey;

use super::{Cell, Columns, Row, RowId, detail, direction_name, peer_name, port_name, port_range};
use crate::filter::Fields;
use crate::line::Tone;

pub(crate) const COLUMNS: Columns = Columns {
    titles: &["FROM", "TO", "PORT", "MODE", "COUNT", "LAST", "DIR", "REASON", "ID"],
    required: 3,
};

/// Unexpected denials have the first ranks, then the latest violations.
pub(crate) fn row(policy: &ResourceKey, violation: &Violation) -> Row {
    let (source, destination) = (peer_name(&violation.source), peer_name(&violation.dest));
    let fields = Fields {
        direction: direction_name(Some(violation.direction)),
        state: violation.action.as_str(),
        peers: format!("{source} {destination}"),
        ports: port_range(violation.dst_port, None).into_iter().collect(),
        ..Fields::default()
    };
    let cells = vec![
        Cell::text(source),
        Cell::text(destination),
        Cell::text(port_name(violation.dst_port, None, violation.protocol)),
        Cell::text(fields.state),
        Cell::Count(violation.count),
        Cell::Age(Some(violation.last_seen.0)),
        Cell::text(fields.direction),
        Cell::text(if violation.is_unexpected() {
            "UnexpectedDenial"
        } else {
            violation.reason.as_str()
        }),
        Cell::text(&violation.id),
    ];
    let tone = match violation.action {
        Mode::Monitor => Tone::Warning,
        Mode::Protect => Tone::Bad,
    };
    let mut row =
        Row::new(RowId::Violation(policy.clone(), violation.id.clone()), tone, cells, fields);
    row.rank = -violation.last_seen.0.as_second();
    row.details = vec![detail("FIRST", violation.first_seen.0), detail("VIOLATES", policy)];
    if violation.is_unexpected() {
        row.rank += i64::MIN / 2;
        row.details.push(detail("CAUSE", "the enforcer denied it although a rule allows it"));
    }
    let denied_by = violation.decided_by.as_ref().and_then(|policy| policy.name.as_ref());
    row.details.extend(denied_by.map(|name| detail("DENIED-BY", name)));
    row
}
