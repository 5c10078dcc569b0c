//! The sizes, medians and tables of benchmarks. `xtask bench` writes the tables to
//! docs/benchmarks.md.

use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::{env, fs};

/// The variable that names the folder of the measured programs.
pub const PROGRAMS_VARIABLE: &str = "NETENF_BENCH_PROGRAMS";

/// The variable that names the file for the tables of a benchmark that is a test.
pub const TABLES_VARIABLE: &str = "NETENF_BENCH_TABLES";

/// The folder with the programs of an earlier release, if this run compares with one.
pub fn release_folder() -> Option<PathBuf> {
    let repository = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    env::var_os("NETENF_BENCH_RELEASE").map(|folder| repository.join(folder))
}

/// The number by which a trial divides the sizes; `None` if this run is no trial.
///
/// # Panics
/// If `NETENF_BENCH_TRIAL` is not a positive number.
pub fn trial_divisor() -> Option<usize> {
    let divisor = env::var("NETENF_BENCH_TRIAL").ok()?.parse().ok().filter(|number| *number > 0);
    Some(divisor.expect("NETENF_BENCH_TRIAL is a positive number"))
}

/// The size of an input, which is smaller in a trial.
pub fn scaled(size: usize) -> usize {
    size.div_ceil(trial_divisor().unwrap_or(1))
}

/// The number of runs, which is one in a trial.
pub fn runs(count: usize) -> usize {
    if trial_divisor().is_some() { 1 } else { count }
}

/// The median, or the greater of the two values in the middle.
///
/// # Panics
/// If there are no values.
pub fn median(values: impl IntoIterator<Item = f64>) -> f64 {
    let mut sorted: Vec<f64> = values.into_iter().collect();
    sorted.sort_by(f64::total_cmp);
    sorted[sorted.len() / 2]
}

/// Rounds a number that is not negative, and separates the thousands with commas.
pub fn grouped(number: impl std::fmt::Display) -> String {
    let mut text = format!("{number:.0}");
    for position in (1..text.len()).rev().skip(2).step_by(3) {
        text.insert(position, ',');
    }
    text
}

/// A Markdown table and an empty line. In `header` and `rows`, ` | ` separates the cells.
pub fn table(header: &str, rows: impl IntoIterator<Item = String>) -> String {
    let rule = "|---".repeat(header.split('|').count());
    let rows: Vec<String> = rows.into_iter().map(|row| format!("| {row} |\n")).collect();
    format!("| {header} |\n{rule}|\n{}\n", rows.concat())
}

/// The table of rows from [`at_most`] and [`at_least`].
pub fn targets(rows: impl IntoIterator<Item = String>) -> String {
    table("figure | measured | target | met", rows)
}

/// The row of a figure with an upper limit.
pub fn at_most(figure: &str, measured: f64, limit: f64) -> String {
    target_row(figure, measured, &format!("at most {limit}"), measured <= limit)
}

/// The row of a figure with a lower limit.
pub fn at_least(figure: &str, measured: f64, limit: f64) -> String {
    target_row(figure, measured, &format!("at least {limit}"), measured >= limit)
}

/// Passes the tables of a benchmark that is a test to `xtask bench`, or prints them.
///
/// # Panics
/// If the file in [`TABLES_VARIABLE`] cannot be written.
pub fn publish(tables: &str) {
    match env::var_os(TABLES_VARIABLE) {
        Some(path) => fs::write(path, tables).expect("the file for the tables can be written"),
        None => drop(writeln!(io::stdout(), "\n{tables}")),
    }
}

fn target_row(figure: &str, measured: f64, target: &str, is_met: bool) -> String {
    let decimals = if measured < 10.0 { 2 } else { 0 };
    let verdict = if is_met { "yes" } else { "**no**" };
    format!("{figure} | {measured:.decimals$} | {target} | {verdict}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn thousands_are_separated() {
        assert_eq!([0, 999, 1_000, 250_000].map(grouped), ["0", "999", "1,000", "250,000"]);
        assert_eq!(grouped(1_234_567.8), "1,234,568");
    }

    #[test]
    fn a_target_is_met_up_to_its_limit() {
        let rows = [at_most("a", 2.0, 2.0), at_most("b", 2.01, 2.0), at_least("c", 19.0, 20.0)];
        assert_eq!(
            targets(rows),
            "| figure | measured | target | met |\n|---|---|---|---|\n\
             | a | 2.00 | at most 2 | yes |\n\
             | b | 2.01 | at most 2 | **no** |\n\
             | c | 19 | at least 20 | **no** |\n\n"
        );
    }
}
