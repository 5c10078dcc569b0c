//! Writes the reports of a node agent as a recording.

use netenf_learn::Timestamp;
use netenf_proto::netenf::v1;

use super::convert::Converter;
use crate::Record;
use crate::netenf::{encode_flow, encode_loss};

/// The lines of a report, with the same flows that a controller would get. A problem of the node
/// becomes a loss of unknown size, and so a gap of the proposals.
///
/// # Errors
/// If the report has too many edges or losses.
pub fn recording_lines(
    mut report: v1::ReportEdgesRequest,
    now: Timestamp,
) -> Result<String, String> {
    if !report.problem.is_empty() {
        report.losses.push(v1::Loss { reason: report.problem.clone(), ..v1::Loss::default() });
    }
    let lines =
        Converter::default().report(&report, now)?.into_iter().filter_map(|record| match record {
            Record::Flow(flow) => Some(encode_flow(flow) + "\n"),
            Record::Lost(lost) => Some(encode_loss(lost) + "\n"),
            Record::NodeStatus(_) => None,
        });
    Ok(lines.collect())
}
