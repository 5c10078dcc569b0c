//! Finds the line of a finding in its file.

use std::collections::BTreeMap;

use netenf_loader::object_source;
use netenf_overview::{Finding, ObjectName};
use serde::Deserialize;
use serde_saphyr::Spanned;

/// Reads each file once.
pub(super) struct Lines<'a> {
    namespace: Option<&'a str>,
    files: BTreeMap<String, File>,
}

struct File {
    starts: BTreeMap<ObjectName, usize>,
    lines: Vec<String>,
}

/// The fields on the way to a rule, in all languages.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Part {
    #[serde(alias = "kubernetes", alias = "istio")]
    spec: Option<Box<Self>>,
    #[serde(alias = "specs")]
    rules: Vec<Spanned<Self>>,
    ingress: Vec<Spanned<Self>>,
    ingress_deny: Vec<Spanned<Self>>,
    egress: Vec<Spanned<Self>>,
    egress_deny: Vec<Spanned<Self>>,
}

impl<'a> Lines<'a> {
    /// Objects without a namespace belong to `namespace`.
    pub(super) const fn new(namespace: Option<&'a str>) -> Self {
        Self { namespace, files: BTreeMap::new() }
    }

    /// The line of its rule; in a List or without a rule, that of its object.
    pub(super) fn find(&mut self, finding: &Finding) -> Option<usize> {
        let file = self.files.entry(finding.file.clone()?).or_insert_with_key(|path| {
            let starts = object_source::lines(path, self.namespace);
            let text = if starts.is_empty() {
                String::new()
            } else {
                std::fs::read_to_string(path).unwrap_or_default()
            };
            File { starts, lines: text.lines().map(str::to_owned).collect() }
        });
        // A kustomization may set the namespace, and add to the name.
        let similar = file.starts.iter().filter(|(object, _)| {
            object.kind == finding.object.kind && finding.object.name.contains(&object.name)
        });
        let start = *file
            .starts
            .get(&finding.object)
            .or_else(|| Some(similar.max_by_key(|(object, _)| object.name.len())?.1))?;
        let in_object = || {
            let end = file
                .starts
                .values()
                .filter(|next| **next > start)
                .min()
                .map_or(file.lines.len(), |next| next - 1);
            let lines = file.lines.get(start.checked_sub(1)?..end)?;
            let length = lines.iter().skip(1).take_while(|line| !line.starts_with("---")).count();
            rule_line(&lines.get(..=length)?.join("\n"), finding.rule.as_ref()?)?.checked_sub(1)
        };
        Some(start + in_object().unwrap_or(0))
    }
}

fn rule_line(document: &str, path: &str) -> Option<usize> {
    let root: Part = serde_saphyr::from_str_with_options(
        document,
        netenf_objects::object::yaml_options(document),
    )
    .ok()?;
    let (mut part, mut line) = (&root, 0);
    for step in path.split('.') {
        let Some((field, index)) = step.trim_end_matches(']').split_once('[') else {
            part = part.spec.as_ref()?;
            continue;
        };
        let list = match field {
            "ingress" => &part.ingress,
            "ingressDeny" => &part.ingress_deny,
            "egress" => &part.egress,
            "egressDeny" => &part.egress_deny,
            _ => &part.rules,
        };
        let item = list.get(index.parse::<usize>().ok()?)?;
        (part, line) = (&item.value, item.referenced.line());
    }
    line.try_into().ok()
}
