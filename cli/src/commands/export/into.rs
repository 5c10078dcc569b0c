//! Adds rules to the file of `--into`, which a person keeps. Lines are only inserted, so that its
//! comments and its order stay.

use std::path::Path;

use netenf_proposals::native_policy::manual::{self, Additions, ManualError};
use netenf_store::{PlainFolder, Resource};
use serde_json::{Value, json};

use crate::error::CommandError;
use crate::output::{self, escaped, pluralize, report};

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
    let mut texts = split_documents(&old);
    let documents = texts.iter().map(|text| parse(text)).collect::<Result<Vec<_>, _>>();
    let mut documents =
        documents.map_err(|error| refusal("it is not valid YAML".to_owned()).with_cause(error))?;
    // A document without a namespace must not get the rules of several.
    let first = objects.first().map(|object| object.key().namespace);
    let namespace =
        first.filter(|first| objects.iter().all(|object| object.key().namespace == *first));
    let mut count = 0;
    for object in objects {
        let (position, additions) =
            manual::find_additions(&documents, object, namespace.as_deref()).map_err(|error| {
                refusal(format!("{}: {error}", object.key())).with_hint(next_step(error))
            })?;
        count += additions
            .iter()
            .filter(|(list, _)| *list != "policyTypes")
            .map(|(_, rules)| rules.len())
            .sum::<usize>();
        (texts[position], documents[position]) =
            add(&texts[position], &documents[position], &additions).ok_or_else(|| {
                refusal(format!(
                    "the lists of the policy for {} cannot be extended line by line",
                    object.key()
                ))
                .with_hint("write its spec in YAML's block style, without anchors")
            })?;
    }
    let new = texts.concat();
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

/// The documents of a file, each with the line `---` before it.
fn split_documents(text: &str) -> Vec<String> {
    let mut documents = vec![String::new()];
    for line in text.split_inclusive('\n') {
        if line.split_whitespace().next() == Some("---") && line.starts_with('-') {
            documents.push(String::new());
        }
        if let Some(last) = documents.last_mut() {
            last.push_str(line);
        }
    }
    documents
}

fn parse(text: &str) -> Result<Value, serde_saphyr::Error> {
    Ok(serde_saphyr::from_multiple(text)?.pop().unwrap_or_default())
}

/// The text and the content of a document with the additions; `None` unless the new text has exactly
/// that content.
fn add(text: &str, document: &Value, additions: &Additions) -> Option<(String, Value)> {
    let (mut text, mut expected) = (text.to_owned(), document.clone());
    for (list, items) in additions {
        let spec = expected.get_mut("spec")?.as_object_mut()?;
        let known = spec.get(*list).and_then(Value::as_array).into_iter().flatten();
        let all: Value = known.chain(items).cloned().collect();
        spec.insert((*list).to_owned(), all);
        text = append(&text, list, items)?;
    }
    (parse(&text).ok()? == expected).then_some((text, expected))
}

/// Appends `items` to a list in the `spec` of a document, and creates the list if it is missing.
fn append(text: &str, list: &str, items: &[Value]) -> Option<String> {
    let ending = if text.contains("\r\n") { "\r\n" } else { "\n" };
    let mut lines: Vec<String> = text.lines().map(str::to_owned).collect();
    let spec = lines.iter().position(|line| line.starts_with("spec:"))?;
    let fields = nested_lines(&lines, spec);
    let depth = indentation(&lines[*fields.first()?]);
    let key = format!("{}{list}:", " ".repeat(depth));
    let at = fields.iter().copied().find(|at| lines[*at].starts_with(&key));
    let at = at.unwrap_or_else(|| {
        let end = fields.last().map_or(spec, |last| *last) + 1;
        lines.insert(end, key.clone());
        end
    });
    let value = lines[at][key.len()..].split(" #").next().unwrap_or_default().trim().to_owned();
    if let Some(inner) = value.strip_suffix(']').filter(|_| value != "[]") {
        let added =
            items.iter().map(|item| item.as_str().map_or_else(|| item.to_string(), str::to_owned));
        let all: Vec<String> = [inner.trim_end().to_owned()].into_iter().chain(added).collect();
        lines[at] = lines[at].replacen(&value, &format!("{}]", all.join(", ")), 1);
    } else {
        lines[at] = lines[at].replacen(" []", "", usize::from(value == "[]"));
        let known = nested_lines(&lines, at);
        let margin = " ".repeat(known.first().map_or(depth, |first| indentation(&lines[*first])));
        let written = output::yaml_value(&json!({ list: items })).ok()?;
        let own_margin = indentation(written.lines().nth(1)?);
        let added = written
            .lines()
            .skip(1)
            .map(|line| format!("{margin}{}", line.get(own_margin..).unwrap_or(line)));
        let end = known.last().map_or(at, |last| *last) + 1;
        lines.splice(end..end, added);
    }
    Some(lines.join(ending) + ending)
}

/// The numbers of the lines in the value of the key in line `key`, without comments and empty lines.
fn nested_lines(lines: &[String], key: usize) -> Vec<usize> {
    let depth = indentation(&lines[key]);
    let has_content = |at: &usize| lines[*at].trim_start().starts_with(|first| first != '#');
    let is_nested = |at: &usize| {
        let own = indentation(&lines[*at]);
        own > depth || (own == depth && lines[*at][own..].starts_with('-'))
    };
    (key + 1..lines.len()).filter(has_content).take_while(is_nested).collect()
}

fn indentation(line: &str) -> usize {
    line.len() - line.trim_start_matches(' ').len()
}
