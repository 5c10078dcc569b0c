//! The map in the languages of Mermaid and Graphviz, which do their own layout.

use std::collections::BTreeMap;

use netenf_overview::{Edge, EdgeState, Node, Overview};
use netenf_proposals::text::escaped_line;

use crate::wording::{EMPTY, drawn_nodes, edge_label, state_title, subtitle};

/// The most edges and characters that Mermaid 11 draws, unless its host allows more.
const MERMAID_LIMITS: (usize, usize) = (500, 50_000);

/// With more edges, Graphviz's default layout takes minutes or fails.
const MANY_EDGES: usize = 300;

/// Whether a host with Mermaid's default limits refuses `text`, the flowchart of `overview`.
pub fn is_too_large_for_mermaid(overview: &Overview, text: &str) -> bool {
    drawn_edges(overview).count() > MERMAID_LIMITS.0 || text.chars().count() > MERMAID_LIMITS.1
}

/// The map as a flowchart of Mermaid.
pub fn mermaid(overview: &Overview) -> String {
    let mut text = "flowchart LR\n".to_owned();
    for (number, note) in notes(overview).iter().enumerate() {
        text.push_str(&format!("  note{number}>\"{}\"]\n", mermaid_text(note)));
    }
    for (number, (namespace, nodes)) in by_namespace(overview).into_iter().enumerate() {
        let line = |(position, node): &(usize, &Node)| {
            let label =
                format!("\"{}<br>{}\"", mermaid_text(&node.name), mermaid_text(&subtitle(node)));
            match namespace {
                Some(_) => format!("    n{position}[{label}]\n"),
                None => format!("  n{position}([{label}])\n"),
            }
        };
        let lines: String = nodes.iter().map(line).collect();
        text.push_str(&match namespace {
            Some(name) => {
                format!("  subgraph namespace{number}[\"{}\"]\n{lines}  end\n", mermaid_text(name))
            }
            None => lines,
        });
    }
    let mut styles: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for (number, edge) in drawn_edges(overview).enumerate() {
        let arrow = match edge.state {
            EdgeState::Allowed => "-->",
            EdgeState::Denied => "==x",
            EdgeState::WouldDeny => "==>",
            EdgeState::Declared | EdgeState::Unused | EdgeState::Unknown => "-.->",
        };
        let label = mermaid_text(&label(edge, overview));
        text.push_str(&format!("  n{} {arrow}|\"{label}\"| n{}\n", edge.from, edge.to));
        styles.entry(color(edge.state)).or_default().push(number.to_string());
    }
    text.extend(
        styles
            .iter()
            .map(|(color, edges)| format!("  linkStyle {} stroke:{color}\n", edges.join(","))),
    );
    text
}

/// The map as a graph for Graphviz.
pub fn dot(overview: &Overview) -> String {
    let mut text =
        "digraph netenf {\n  rankdir=LR;\n  node [shape=box, style=rounded];\n".to_owned();
    if drawn_edges(overview).count() > MANY_EDGES {
        text.push_str("  newrank=true;\n  nslimit=1;\n  splines=line;\n");
    }
    for (number, note) in notes(overview).iter().enumerate() {
        text.push_str(&format!("  note{number} [shape=note, label=\"{}\"];\n", dot_text(note)));
    }
    for (number, (namespace, nodes)) in by_namespace(overview).into_iter().enumerate() {
        let line = |(position, node): &(usize, &Node)| {
            let label =
                format!("label=\"{}\\n{}\"", dot_text(&node.name), dot_text(&subtitle(node)));
            match namespace {
                Some(_) => format!("    n{position} [{label}];\n"),
                None => format!("  n{position} [{label}, shape=ellipse];\n"),
            }
        };
        let lines: String = nodes.iter().map(line).collect();
        text.push_str(&match namespace {
            Some(name) => format!(
                "  subgraph cluster_{number} {{\n    label=\"{}\";\n{lines}  }}\n",
                dot_text(name)
            ),
            None => lines,
        });
    }
    for edge in drawn_edges(overview) {
        let style = match edge.state {
            EdgeState::Allowed => "solid",
            EdgeState::Denied => "bold",
            EdgeState::WouldDeny | EdgeState::Declared | EdgeState::Unknown => "dashed",
            EdgeState::Unused => "dotted",
        };
        let (label, color) = (dot_text(&label(edge, overview)), color(edge.state));
        text.push_str(&format!(
            "  n{} -> n{} [label=\"{label}\", style={style}, color=\"{color}\"];\n",
            edge.from, edge.to
        ));
    }
    text + "}\n"
}

fn drawn_edges(overview: &Overview) -> impl Iterator<Item = &Edge> {
    overview.edges.iter().filter(|edge| !edge.folded)
}

/// What the diagram must say besides its nodes.
fn notes(overview: &Overview) -> Vec<String> {
    let unread = overview.unread.iter().map(|text| format!("Not read or not evaluated: {text}"));
    unread.chain(overview.nodes.is_empty().then(|| EMPTY.to_owned())).collect()
}

fn by_namespace(overview: &Overview) -> BTreeMap<Option<&str>, Vec<(usize, &Node)>> {
    let is_drawn = drawn_nodes(overview);
    let mut groups: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (position, node) in
        overview.nodes.iter().enumerate().filter(|(position, _)| is_drawn[*position])
    {
        groups.entry(node.namespace.as_deref()).or_default().push((position, node));
    }
    groups
}

/// These diagrams have no legend, so an edge names its state.
fn label(edge: &Edge, overview: &Overview) -> String {
    match edge.state {
        EdgeState::Allowed => edge_label(edge),
        state => format!("{} {}", edge_label(edge), state_title(state, overview)),
    }
}

fn color(state: EdgeState) -> &'static str {
    match state {
        EdgeState::Allowed => "#0f8a6a",
        EdgeState::Declared => "#3b74d9",
        EdgeState::Unused => "#8590a2",
        EdgeState::Unknown => "#8b5cd6",
        EdgeState::WouldDeny => "#c76a00",
        EdgeState::Denied => "#d92d3a",
    }
}

/// Mermaid reads HTML, Markdown and directives in labels, so all but plain characters are entities.
fn mermaid_text(text: &str) -> String {
    let entity = |letter: char| {
        if letter.is_alphanumeric() || " -./,".contains(letter) {
            letter.to_string()
        } else {
            format!("#{};", u32::from(letter))
        }
    };
    let escaped: String = escaped_line(text).chars().map(entity).collect();
    // Before a space this word is a statement, even in a label.
    escaped.replace("direction ", "direction#32;")
}

/// Graphviz reads escapes and the entities of HTML in labels.
fn dot_text(text: &str) -> String {
    // Its SVG would have these two characters, which XML lacks.
    let text = escaped_line(text).replace(['\u{fffe}', '\u{ffff}'], "\u{fffd}");
    text.replace('\\', "\\\\").replace('"', "\\\"").replace('&', "&amp;")
}
