//! The rows of namespaces, and of the connections of one.

use netenf_workflow::{
    ConnectionState, ConnectionStatus, NamespaceState, NamespaceStatus, Opening,
};

use super::{Cell, Columns, Row, RowId};
use crate::filter::Fields;
use crate::line::Tone;

pub(crate) const COLUMNS: Columns = Columns {
    titles: &["NAMESPACE", "STATE", "UNDECIDED", "OPEN-PODS", "NEXT"],
    optional: &["OPEN-PODS", "NEXT", "UNDECIDED"],
    sentence: None,
};

/// The columns once a person has chosen the scope of some namespace.
pub(crate) const COLUMNS_WITH_SCOPE: Columns = Columns {
    titles: &["NAMESPACE", "STATE", "UNDECIDED", "OPEN-PODS", "NEXT", "SCOPE"],
    optional: &["OPEN-PODS", "NEXT", "UNDECIDED", "SCOPE"],
    sentence: None,
};

pub(crate) const CONNECTION_COLUMNS: Columns = Columns {
    titles: &["STATE", "FROM", "TO", "PORT", "EVIDENCE", "ID"],
    optional: &["ID", "EVIDENCE"],
    sentence: Some("EVIDENCE"),
};

pub(crate) fn row(status: &NamespaceStatus) -> Row {
    let count = |count: Option<usize>| count.map_or_else(|| Cell::text("-"), Cell::count);
    let cells = vec![
        Cell::text(&status.name),
        Cell::State(status.state),
        count(status.undecided),
        count(status.open_pods),
        Cell::text(status.next().unwrap_or("-")),
        Cell::text(status.scopes.map_or_else(|| "-".to_owned(), |scopes| scopes.to_string())),
    ];
    let tone = match status.state {
        NamespaceState::Open | NamespaceState::Monitoring { .. } | NamespaceState::Ready => {
            Tone::Plain
        }
        NamespaceState::Trial(_) | NamespaceState::PartlyProtected { .. } => Tone::Warning,
        NamespaceState::Protected => Tone::Good,
        NamespaceState::Suspended => Tone::Bad,
        NamespaceState::Forbidden => Tone::Faint,
    };
    let fields = Fields { state: status.state.name(), ..Fields::default() };
    Row::new(RowId::Namespace(status.name.clone()), tone, cells, fields)
}

/// The row at this `position` of the table of `namespace`, whose name its ends leave out.
pub(crate) fn connection_row(
    connection: &ConnectionStatus,
    namespace: &str,
    position: usize,
) -> Row {
    let ConnectionStatus { id, client, server, ports, state, evidence, is_guess, opening, .. } =
        connection;
    // A narrow screen cuts the evidence.
    let shown_state = if *is_guess && state.is_undecided() { "guessed" } else { state.name() };
    let prefix = format!("{namespace}/");
    let short = |name: &str| Cell::text(name.trim_prefix(&prefix));
    let cells = vec![
        Cell::text(shown_state),
        short(client),
        short(server),
        Cell::text(ports),
        Cell::text(evidence),
        Cell::text(id),
    ];
    let port = ports.split('/').next().and_then(|port| port.parse().ok());
    let fields = Fields {
        state: state.name(),
        peers: format!("{client} {server}"),
        ports: Vec::from_iter(port.zip(port)),
        ..Fields::default()
    };
    let tone = match state {
        ConnectionState::Dropped => Tone::Bad,
        ConnectionState::Undecided | ConnectionState::OtherEnd => Tone::Warning,
        ConnectionState::KeptBlocked => Tone::Faint,
        ConnectionState::Allowed => Tone::Plain,
    };
    let mut row = Row::new(RowId::Connection(id.clone()), tone, cells, fields);
    row.rank = position.try_into().unwrap_or(i64::MAX);
    let effect = match (state, opening) {
        (ConnectionState::Allowed, _) => "No policy denies it.".to_owned(),
        (ConnectionState::KeptBlocked, _) => "It stays blocked on purpose.".to_owned(),
        (ConnectionState::OtherEnd, _) => "The other namespace has no rule for it.".to_owned(),
        (_, Opening::Impossible(advice)) => {
            format!("No rule can allow it: {}.", first_sentence(advice))
        }
        (_, Opening::Narrowest) => "No rule allows it yet.".to_owned(),
        (_, wider) => format!("A rule would allow {}.", wider.scope()),
    };
    row.details =
        vec![Tone::Plain.line(format!("{client} -> {server} {ports}: {evidence}. {effect}"))];
    row
}

/// The rest of the advice leads to a command, for which the review has a key.
fn first_sentence(advice: &str) -> &str {
    advice.rsplit_once(". To ").map_or(advice, |(first, _)| first)
}
