use super::page::{PAGE, README, section, with_headlines, write_section};
use super::*;

fn read(root: &Path, file: &str) -> String {
    fs::read_to_string(root.join(file)).unwrap()
}

#[test]
fn the_page_has_every_section_and_no_trial() {
    let page = read(root(), PAGE);
    for (name, _) in DEFAULT_SECTIONS.iter().chain(&OTHER_SECTIONS) {
        let tables = &page[section(&page, name).unwrap()];
        assert!(!tables.contains(TRIAL), "the section {name} has the figures of a trial");
    }
    assert_eq!(page.matches("<!-- bench ").count(), DEFAULT_SECTIONS.len() + OTHER_SECTIONS.len());
}

#[test]
fn the_readme_has_the_figures_of_the_page() {
    let readme = read(root(), README);
    assert_eq!(readme, with_headlines(&readme, &read(root(), PAGE)).unwrap());
}

#[test]
fn writing_a_section_changes_only_its_tables_and_its_headline() {
    let copy = tempfile::tempdir().unwrap();
    fs::create_dir(copy.path().join("docs")).unwrap();
    for file in [PAGE, README] {
        fs::copy(root().join(file), copy.path().join(file)).unwrap();
    }
    let tables = "| command | CPU s beside few | beside many |\n| `violations` | 77 | 88 |";
    write_section(copy.path(), "verdicts", tables).unwrap();

    let old = read(root(), PAGE);
    let old_tables = old[section(&old, "verdicts").unwrap()].trim();
    assert_eq!(read(copy.path(), PAGE), old.replace(old_tables, tables));
    let (old, new) = (read(root(), README), read(copy.path(), README));
    let changed: Vec<_> = old.lines().zip(new.lines()).filter(|(old, new)| old != new).collect();
    assert!(matches!(changed[..], [(_, line)] if line.contains("| 77 and 88 CPU s")));
}

#[test]
fn a_section_without_its_end_marker_is_refused() {
    let page = "<!-- bench a -->\ntext\n<!-- bench b -->\n<!-- end -->";
    assert_eq!(section(page, "a").unwrap_err().to_string(), "<!-- bench a --> lacks <!-- end -->");
}

#[test]
fn a_failing_section_fails_the_run_after_the_others() {
    let mut measured = Vec::new();
    let result = run_each(&select(&["folder", "derive", "node"]).unwrap(), |name, _| {
        ensure!(name != "derive", "no peer");
        measured.push(name.to_owned());
        Ok(())
    });
    assert_eq!(result.unwrap_err().to_string(), "these sections failed: derive");
    assert_eq!(measured, ["folder", "node"]);
}

#[test]
fn the_page_gets_a_figure_without_its_target() {
    use netenf_testkit::benchmark::{at_most, targets};

    let tables = targets([at_most("time", 3.0, 2.0)]) + "| a | b | c |";
    assert_eq!(
        page::without_targets(&tables),
        "| figure | measured |\n|---|---|\n| time | 3.00 |\n\n| a | b | c |"
    );
}
