//! The sentence below the list of namespaces or connections, about the selected row.

use netenf_proposals::text::pluralize;
use netenf_workflow::{NamespaceState, NamespaceStatus, NamespaceStep};
use ratatui::layout::{Margin, Rect};

use super::canvas::Canvas;
use crate::action::Action;
use crate::line::{Tone, wrap};
use crate::model::{Model, Pane, Tab};

pub(super) fn draw(model: &Model, canvas: &mut Canvas<'_>, area: Rect) {
    let Some(row) = model.list(Pane::List).selected().filter(|_| !area.is_empty()) else { return };
    let lines = match model.current_status().filter(|_| model.tab == Tab::Namespaces) {
        Some(status) => vec![Tone::Plain.line(advice(model, status))],
        None => row.details.clone(),
    };
    let area = area.inner(Margin::new(1, 0));
    canvas.lines(area, &wrap(&lines, area.width));
}

/// The namespace in a few words, as the title of its connections.
pub(super) fn title(model: &Model) -> String {
    let name = model.namespaces.open.as_deref().unwrap_or_default();
    let Some(status) = model.current_status() else { return name.to_owned() };
    let parts = [
        Some(format!("{name}: {}", status.state.describe(model.now))),
        status.undecided.map(|count| format!("{count} undecided")),
        status.open_pods.map(|count| pluralize(count, "open pod")),
    ];
    parts.into_iter().flatten().collect::<Vec<_>>().join(", ")
}

/// Says what the state means, and what the user does next.
fn advice(model: &Model, status: &NamespaceStatus) -> String {
    let (name, keys) = (&status.name, &model.config().keys);
    let state = match status.state {
        NamespaceState::Open => format!("Some workloads of {name} have no policy."),
        NamespaceState::Monitoring { .. } => {
            format!("The policies of {name} block nothing yet, and need more time.")
        }
        NamespaceState::Ready => format!("The policies of {name} were watched long enough."),
        NamespaceState::Trial(_) => {
            format!("{name} returns to monitor mode unless you confirm. Test your application.")
        }
        NamespaceState::PartlyProtected { .. } => {
            format!("Some policies of {name} block what no rule allows.")
        }
        NamespaceState::Protected => format!("The policies of {name} block what no rule allows."),
        NamespaceState::Suspended => format!("Suspended policies of {name} block nothing."),
        NamespaceState::Forbidden => {
            return format!("You may not read the policies of {name}. Ask for the role viewer.");
        }
    };
    let (open, next) = (keys.hint(Action::Open), keys.hint(Action::Promote));
    let step = match (status.next(), status.step) {
        (Some("decide"), _) => {
            let count = pluralize(status.undecided.unwrap_or_default(), "connection");
            format!("Press {open} to decide on {count}.")
        }
        (Some("wait"), _) | (_, None | Some(NamespaceStep::Suspend)) => {
            format!("Press {open} to see its connections.")
        }
        (_, Some(NamespaceStep::Monitor)) => {
            format!("Press {next} to monitor it, which blocks nothing.")
        }
        (_, Some(NamespaceStep::Protect)) => format!("Press {next} to check and protect it."),
        (_, Some(NamespaceStep::Confirm)) => format!("Then press {next}."),
        (_, Some(NamespaceStep::Resume)) => format!("Press {next} to resume them."),
    };
    format!("{state} {step}")
}
