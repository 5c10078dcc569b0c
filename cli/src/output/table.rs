//! Tables in the style of kubectl: upper-case titles and three spaces between columns.

use super::escaped_line;

/// A table with titles and rows.
#[derive(Debug)]
pub(crate) struct Table {
    titles: Vec<&'static str>,
    rows: Vec<Vec<String>>,
}

// === impl Table ===

impl Table {
    /// Creates an empty table with these column titles.
    pub(crate) fn new(titles: &[&'static str]) -> Self {
        Self { titles: titles.to_vec(), rows: Vec::new() }
    }

    /// Adds a row; an empty cell shows as `<none>`.
    pub(crate) fn row(&mut self, cells: Vec<String>) {
        let cell = |cell: String| {
            if cell.is_empty() { "<none>".to_owned() } else { escaped_line(&cell) }
        };
        self.rows.push(cells.into_iter().map(cell).collect());
    }

    /// Whether there is no row.
    pub(crate) fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    /// The table as text, with or without the line of titles.
    pub(crate) fn text(&self, titles: bool) -> String {
        self.render(titles, &mut Vec::new())
    }

    /// The next rows of a table that is printed in parts. `widths` are those of the columns so far,
    /// and empty before the first row.
    pub(crate) fn next_rows(&self, titles: bool, widths: &mut Vec<usize>) -> String {
        if self.is_empty() {
            String::new()
        } else {
            self.render(titles && widths.is_empty(), widths)
        }
    }

    fn render(&self, titles: bool, widths: &mut Vec<usize>) -> String {
        widths.resize(self.titles.len(), 0);
        let width = |column: usize| {
            let cells = self.rows.iter().filter_map(|row| row.get(column));
            let title = if titles { self.titles[column].len() } else { widths[column] };
            cells.map(|cell| cell.chars().count()).max().unwrap_or(0).max(title)
        };
        *widths = (0..self.titles.len()).map(width).collect();
        let mut text = String::new();
        if titles {
            push_line(&mut text, self.titles.iter().copied(), widths);
        }
        for row in &self.rows {
            push_line(&mut text, row.iter().map(String::as_str), widths);
        }
        text
    }
}

fn push_line<'a>(text: &mut String, cells: impl Iterator<Item = &'a str>, widths: &[usize]) {
    let cells: Vec<String> =
        cells.zip(widths).map(|(cell, &width)| format!("{cell:width$}")).collect();
    text.push_str(cells.join("   ").trim_end());
    text.push('\n');
}

#[cfg(test)]
mod tests;
