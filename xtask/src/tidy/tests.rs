use std::collections::BTreeMap;
use std::path::PathBuf;

use super::import_cycle::{Imports, groups, import_cycles, imported};
use super::{dependencies, forbidden_dependencies};

#[test]
fn crates_only_have_allowed_dependencies() {
    let found = dependencies(crate::root()).unwrap();
    assert!(found.contains_key("netenf-learn"), "the workspace was not read: {found:?}");
    assert_eq!(forbidden_dependencies(&found), Vec::<String>::new());
}

#[test]
fn reports_each_dependency_that_is_not_allowed() {
    let found = BTreeMap::from([
        (
            "netenf-learn".to_owned(),
            vec!["netenf-objects".to_owned(), "serde".to_owned(), "sha2".to_owned()],
        ),
        ("netenf-new".to_owned(), Vec::new()),
    ]);
    assert_eq!(
        forbidden_dependencies(&found),
        [
            "netenf-learn must not depend on netenf-objects",
            "netenf-learn must not depend on serde",
            "netenf-new is not listed: add it to ARCHITECTURE.md and xtask/src/tidy.rs",
        ]
    );
}

#[test]
fn no_modules_import_each_other() {
    let crates = std::fs::read_dir(crate::root().join("crates")).unwrap();
    let mut folders: Vec<_> = crates.map(|entry| entry.unwrap().path()).collect();
    folders.extend(["agent", "cli", "xtask"].map(|name| crate::root().join(name)));
    assert!(folders.len() > 10, "{folders:?}");
    let mut folders: Vec<_> = folders.iter().map(|folder| folder.join("src")).collect();
    let nested = ["crates/objects/src/translation", "crates/analysis/src/evaluator"];
    folders.extend(nested.map(|folder| crate::root().join(folder)));
    let found = |folder: &PathBuf| {
        let cycles = import_cycles(folder).unwrap();
        (!cycles.is_empty()).then(|| (folder.clone(), cycles))
    };
    assert_eq!(folders.iter().filter_map(found).collect::<Vec<_>>(), []);
}

#[test]
fn finds_the_modules_that_a_file_imports() {
    let text = "//! See crate::no.\nuse crate::{a::{x, y}, b};\nfn f() { crate::c::g(crate::D) }";
    assert_eq!(imported(text, "super::"), ["D", "a", "b", "c"].map(str::to_owned).into());
    assert_eq!(imported("use super::a::b;", "super::"), ["a".to_owned()].into());
    assert_eq!(
        imported("use super::super::{a, b};", "super::super::"),
        ["a", "b"].map(str::to_owned).into()
    );
}

#[test]
fn finds_modules_that_import_each_other_through_others() {
    let imports: Imports = [("a", "b"), ("b", "c"), ("c", "a"), ("d", "a"), ("e", "f")]
        .map(|(from, to)| (from.to_owned(), [to.to_owned()].into()))
        .into();
    assert_eq!(groups(&imports), [["a", "b", "c"].map(str::to_owned).to_vec()].into());
}

#[test]
fn modules_are_named_after_what_they_contain() {
    let mut wrong = Vec::new();
    let mut folders: Vec<_> =
        ["crates", "cli", "tests", "xtask"].map(|folder| crate::root().join(folder)).into();
    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(&folder).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                folders.push(path);
                continue;
            }
            let name = path.file_name().unwrap().to_string_lossy().into_owned();
            if ["mod.rs", "utils.rs", "helpers.rs", "common.rs", "manager.rs"]
                .contains(&name.as_str())
            {
                wrong.push(path);
            }
        }
    }
    assert!(wrong.is_empty(), "name modules for what they hold: {wrong:?}");
}
