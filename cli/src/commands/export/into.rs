//! Adds rules to the file of `--into`, which a person keeps. Lines are only inserted, so that its
//! comments and its order stay.

use std::path::Path;

use netenf_patch::yaml::{self, Place};
use netenf_proposals::native_policy::manual::{self, ManualError};
use netenf_store::{PlainFolder, Resource};
use serde_json::Value;

use crate::error::CommandError;
use crate::output::{escaped, pluralize, report};

/// Adds what the file lacks of `objects`. It is written only if all of them can be added.
pub(super) fn update(path: &Path, objects: &[Resource]) -> Result<(), CommandError> {
    let refusal = |cause: String| {
        CommandError::negative(format!("nothing was added to {}: {cause}", path.display()))
    };
    let parent = path.parent().filter(|parent| !parent.as_os_str().is_empty());
    let folder = PlainFolder::new(parent.unwrap_or(Path::new(".")))?;
    let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    let Some(old) = folder.read(name)? else {
        return Err(refusal("it does not exist".to_owned())
            .with_hint("export without --into writes new objects"));
    };
    let parse = |text: &str| {
        let objects = yaml::objects(text).map_err(|error| refusal(error.to_string()))?;
        Ok::<(Vec<Place>, Vec<Value>), CommandError>(objects.into_iter().unzip())
    };
    // A document without a namespace must not get the rules of several.
    let first = objects.first().map(|object| object.key().namespace);
    let namespace =
        first.filter(|first| objects.iter().all(|object| object.key().namespace == *first));
    let (mut new, mut count) = (old.clone(), 0);
    for object in objects {
        let (places, documents) = parse(&new)?;
        let (position, additions) =
            manual::find_additions(&documents, object, namespace.as_deref()).map_err(|error| {
                refusal(format!("{}: {error}", object.key())).with_hint(next_step(error))
            })?;
        count += additions
            .iter()
            .filter(|(list, _)| *list != "policyTypes")
            .map(|(_, rules)| rules.len())
            .sum::<usize>();
        for (list, items) in &additions {
            let place = places[position].join(&format!("/spec/{list}"));
            new = yaml::append(&new, &place, items).map_err(|error| {
                refusal(format!("{}: {error}", object.key()))
                    .with_hint("write its spec in YAML's block style, without aliases")
            })?;
        }
    }
    if new != old {
        folder.write(name, &new)?;
    }
    report(&escaped(&format!("{} added to {}", pluralize(count, "rule"), path.display())));
    Ok(())
}

const fn next_step(error: ManualError) -> &'static str {
    match error {
        ManualError::NoDocument => {
            "name the workloads that the file is for, or give its policy the same pod selector"
        }
        ManualError::ExtendedRules => {
            "add a CiliumNetworkPolicy for these pods to the file, or export without --into"
        }
        ManualError::LimitedLookups => {
            "give its rule for DNS the servers, ports and names that export prints without --into"
        }
        ManualError::DormantRules => "remove these rules, or add the direction to policyTypes",
        ManualError::Unsupported => "export without --into",
    }
}
