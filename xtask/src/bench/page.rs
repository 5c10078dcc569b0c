//! Writes the generated parts of docs/performance.md, and the README's figures that repeat them.
//!
//! The page's text is written by hand. The tables of a section are between two markers.

use std::fs;
use std::ops::Range;
use std::path::Path;

use anyhow::Context as _;

pub(super) const PAGE: &str = "docs/performance.md";
pub(super) const README: &str = "README.md";

const END_MARKER: &str = "<!-- end -->";

/// Replaces the tables of a section in the repository at `root`, and updates the README.
pub(super) fn write_section(root: &Path, name: &str, tables: &str) -> anyhow::Result<()> {
    let mut page = fs::read_to_string(root.join(PAGE))?;
    page.replace_range(section(&page, name)?, &format!("\n\n{}\n\n", without_targets(tables)));
    fs::write(root.join(PAGE), &page)?;
    let readme = with_headlines(&fs::read_to_string(root.join(README))?, &page)?;
    Ok(fs::write(root.join(README), readme)?)
}

/// Removes the last two columns of the tables with targets, which only the terminal shows.
pub(super) fn without_targets(tables: &str) -> String {
    let mut has_targets = false;
    let lines = tables.lines().map(|line| {
        has_targets = line.ends_with("| target | met |") || (has_targets && !line.is_empty());
        line.rmatch_indices('|')
            .nth(2)
            .filter(|_| has_targets)
            .map_or(line, |(end, _)| &line[..=end])
    });
    lines.collect::<Vec<_>>().join("\n")
}

/// The position of the text between the markers of a section.
pub(super) fn section(page: &str, name: &str) -> anyhow::Result<Range<usize>> {
    let marker = format!("<!-- bench {name} -->");
    let start = page.find(&marker).with_context(|| format!("{PAGE} lacks {marker}"))?;
    let start = start + marker.len();
    let rest = page[start..].split("<!-- bench ").next().unwrap_or_default();
    let length = rest.find(END_MARKER).with_context(|| format!("{marker} lacks {END_MARKER}"))?;
    Ok(start..start + length)
}

/// The README with the figures of the page.
pub(super) fn with_headlines(readme: &str, page: &str) -> anyhow::Result<String> {
    let mut readme = readme.to_owned();
    for (first_cell, [ours, theirs]) in headlines(page)? {
        let row = format!("| {first_cell} |");
        let start = readme.find(&row).with_context(|| format!("{README} lacks the row {row}"))?;
        let length = readme[start..].lines().next().unwrap_or_default().len();
        readme.replace_range(start..start + length, &format!("{row} {ours} | {theirs} |"));
    }
    Ok(readme)
}

/// The README's rows: the first cell, our figure, and that of the other tool.
fn headlines(page: &str) -> anyhow::Result<[(&'static str, [String; 2]); 3]> {
    let recording = |command: &str| {
        let [cpu, memory] = cells(page, "recording", command, ["CPU s", "peak memory MB"])?;
        anyhow::Ok(format!("{cpu} CPU s, {memory} MB"))
    };
    let node = |observer: &str| {
        let columns = ["observer's % of a core", "observer's MB"];
        let [cpu, memory] = cells(page, "node", &format!("1,000 | {observer}"), columns)?;
        anyhow::Ok(format!("{cpu} % of a core, {memory} MB"))
    };
    let columns = ["CPU s beside few", "beside many"];
    let [few, many] = cells(page, "verdicts", "`violations`", columns)?;
    Ok([
        (
            "Learning policies from 250,000 flows that Cilium recorded",
            [
                recording("`kubectl-netenf learn -o json`")?,
                format!(
                    "printing them with `hubble observe -o json`: {}",
                    recording("`hubble observe -o json`")?
                ),
            ],
        ),
        (
            "Checking 10,000 connections against 10 and against 1,000 cluster-wide policies",
            [
                format!("{few} and {many} CPU s, plus the time to read the policies"),
                "not measured".to_owned(),
            ],
        ),
        (
            "Observing 1,000 new connections a second on a node",
            [node("agent")?, format!("`conntrack -E`: {}", node("`conntrack -E`")?)],
        ),
    ])
}

/// Cells of the first row of a section's first table that starts with the cells in `row`.
fn cells<'a>(
    page: &'a str,
    name: &str,
    row: &str,
    columns: [&str; 2],
) -> anyhow::Result<[&'a str; 2]> {
    let mut lines = page[section(page, name)?].trim_start().lines();
    let header = lines.next().unwrap_or_default();
    let line = lines.find(|line| line.starts_with(&format!("| {row} |"))).unwrap_or_default();
    let [first, second] = columns.map(|column| {
        let mut cells = header.split('|').zip(line.split('|'));
        let cell = cells.find_map(|(title, cell)| (title.trim() == column).then(|| cell.trim()));
        cell.with_context(|| format!("the section {name} lacks {column:?} of {row}"))
    });
    Ok([first?, second?])
}
