//! The map as one HTML file, which loads nothing else.

use base64::Engine as _;
use netenf_overview::Overview;
use netenf_proposals::text::{escaped_json, pluralize};
use sha2::{Digest as _, Sha256};

use crate::layout::Layout;
use crate::wording::{self, EMPTY, xml};
use crate::{drawing, style};

mod data;

const SCRIPT: &str = include_str!("page/script.js");
const STYLE: &str = include_str!("page/page.css");

/// The page. Its content security policy allows its own script and style, and nothing else.
pub fn html(overview: &Overview) -> String {
    let layout = Layout::new(overview);
    let style = style::with_variables(&[style::DRAWING, STYLE].concat());
    let hash = |text: &str| base64::engine::general_purpose::STANDARD.encode(Sha256::digest(text));
    let policy = format!(
        "default-src 'none'; script-src 'sha256-{}'; style-src 'sha256-{}'; base-uri 'none'; form-action 'none'",
        hash(SCRIPT),
        hash(&style)
    );
    // Without `<`, no text in the data can end its element.
    let data = escaped_json(&data::json(overview, &layout)).replace('<', "\\u003c");
    let (width, height) = layout.size();
    let empty = if overview.nodes.is_empty() {
        format!("<p id=\"empty\">{EMPTY}</p>")
    } else {
        String::new()
    };
    format!(
        r#"<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="{policy}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Network map</title>
<style>{style}</style>
</head>
<body>
<header>
<h1>Network map</h1>
<p>{summary}</p>
<input id="search" type="search" placeholder="Search workloads, names, ports  ( / )" aria-label="Search" autocomplete="off">
</header>
{unread}<main>
<div id="tools" role="toolbar" aria-label="View">
<button id="fold" type="button">Fold all</button><button id="unfold" type="button">Unfold all</button>
<button id="smaller" type="button" aria-label="Zoom out">−</button><button id="larger" type="button" aria-label="Zoom in">+</button><button id="fit" type="button">Fit</button>
</div>
{empty}<p id="hint" role="status" hidden></p>
<svg id="map" viewBox="0 0 {width} {height}" tabindex="0" role="group" aria-label="Map. Arrow keys move it, plus and minus zoom, 0 fits.">
{definitions}
<g id="scene">
{scene}</g>
</svg>
</main>
<aside id="panel" tabindex="-1" aria-label="Details"><noscript>Details, search and folding need JavaScript.</noscript></aside>
<footer>
{legend}</footer>
<script id="data" type="application/json">{data}</script>
<script type="module">{SCRIPT}</script>
</body>
</html>
"#,
        summary = xml(&wording::summary(overview)),
        unread = unread(overview),
        definitions = drawing::definitions(),
        scene = drawing::scene(overview, &layout, true).svg,
        legend = legend(overview),
    )
}

fn unread(overview: &Overview) -> String {
    if overview.unread.is_empty() {
        return String::new();
    }
    let items: String =
        overview.unread.iter().map(|text| format!("<li>{}</li>", xml(text))).collect();
    format!(
        "<details id=\"unread\"{}><summary>Incomplete: {} could not be read or evaluated, so this map may be wrong</summary><ul>{items}</ul></details>\n",
        if overview.unread.len() <= 3 { " open" } else { "" },
        pluralize(overview.unread.len(), "part")
    )
}

/// The postures, and a switch for the edges of each state.
fn legend(overview: &Overview) -> String {
    let postures = wording::used_postures(overview).map(|posture| {
        format!(
            "<span><svg width=\"14\" height=\"14\" aria-hidden=\"true\"><use href=\"#{}\" x=\"7\" y=\"7\"/></svg>{}</span>\n",
            posture.name(),
            wording::posture_title(posture)
        )
    });
    let states = wording::used_states(overview).map(|(state, count)| {
        format!(
            "<label><input type=\"checkbox\" value=\"{0}\" checked><svg width=\"38\" height=\"14\" class=\"{0}\" aria-hidden=\"true\"><path class=\"line\" d=\"M1 7H36\"/></svg>{1} <b>{count}</b></label>\n",
            state.name(),
            wording::state_title(state, overview)
        )
    });
    postures.chain(states).collect()
}
