//! Writes the template of the Helm form into a chart. It changes no other file.

use std::path::Path;

use netenf_form::Template;
use netenf_objects::object::from_yaml;
use netenf_store::PlainFolder;

use super::checksum::{Author, Syntax};
use super::folder::{edited, not_generated};
use crate::error::CommandError;
use crate::output::{escaped, pluralize, report};

/// The name of the template.
const TEMPLATE: &str = "network-policies.yaml";

/// Writes the template for the chart at `path`, or into a folder of its templates.
pub(super) fn update(path: &Path, template: &Template) -> Result<(), CommandError> {
    let is_chart = |folder: &&Path| folder.join("Chart.yaml").is_file();
    let chart = path.ancestors().find(is_chart);
    let (chart, templates) = match chart {
        Some(chart) if chart == path => (chart, chart.join("templates")),
        Some(chart) if path.starts_with(chart.join("templates")) => (chart, path.to_owned()),
        Some(_) | None => {
            let message = format!("nothing was written: {} has no Chart.yaml", path.display());
            return Err(CommandError::usage(message)
                .with_hint("give the folder of the chart with --output-dir"));
        }
    };

    if is_turned_off(chart) {
        let message = "nothing was written: values.yaml sets networkPolicy.enabled to false";
        return Err(CommandError::negative(message)
            .with_hint("set it to true, or the template has no effect"));
    }

    let folder = PlainFolder::new(&templates)?;
    match folder.read(TEMPLATE)?.map(|text| Syntax::Template.author(&text)) {
        Some(Author::User) => return Err(not_generated(&templates, TEMPLATE)),
        Some(Author::Both) => return Err(edited(&templates, TEMPLATE)),
        Some(Author::Export) | None => {}
    }
    folder.remove_leftovers()?;
    folder.write(TEMPLATE, &Syntax::Template.with_header(&template.text))?;

    let objects = pluralize(template.count, "object");
    report(&escaped(&format!("{objects} written to {}", templates.join(TEMPLATE).display())));
    Ok(())
}

fn is_turned_off(chart: &Path) -> bool {
    let text = std::fs::read_to_string(chart.join("values.yaml")).unwrap_or_default();
    from_yaml(&text).is_ok_and(|values| values["networkPolicy"]["enabled"] == false)
}
