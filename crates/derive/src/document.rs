//! The objects of manifests, with the places where they stand.

use std::collections::BTreeSet;
use std::fmt;
use std::io::{self, BufRead};
use std::sync::Arc;

use netenf_objects::object::{
    Detail, RawEntry, read_documents, read_documents_with_declared, take_items,
};
use serde_json::Value;

use crate::finding::{Finding, FindingKind};
use crate::json::Fields as _;

mod spelling;

/// An object of any kind.
#[derive(Debug, Clone, PartialEq)]
pub struct Document {
    /// The file that it stands in.
    pub file: Arc<str>,
    /// The line on which it begins, from 1.
    pub line: usize,
    /// Its own namespace, or else the default one.
    pub namespace: Arc<str>,
    /// Its content.
    pub value: Value,
}

/// The objects of several files.
#[derive(Debug, Clone, Default)]
pub struct Documents {
    /// The objects, in the order in which they were read.
    pub objects: Vec<Document>,
    /// The texts that could not be read.
    pub findings: Vec<Finding>,
    /// The number of documents that are no Kubernetes objects, such as the values of a chart.
    pub foreign: usize,
}

// === impl Documents ===

impl Documents {
    /// Adds the objects of a file. Those without a namespace belong to `namespace`.
    pub fn read(
        &mut self,
        file: &str,
        text: impl BufRead,
        detail: Detail,
        namespace: &str,
    ) -> io::Result<()> {
        let name = Arc::from(file);
        read_documents(file, text, detail, &mut |entry| self.add_entry(&name, entry, namespace))
    }

    /// Adds the objects of a cluster, and passes those that may declare connections to `declare` too.
    pub fn read_existing(
        &mut self,
        file: &str,
        text: impl BufRead,
        namespace: &str,
        declare: &mut dyn FnMut(Value),
    ) -> io::Result<()> {
        let name = Arc::from(file);
        read_documents_with_declared(
            file,
            text,
            &mut |entry| self.add_entry(&name, entry, namespace),
            declare,
        )
    }

    fn add_entry(&mut self, file: &Arc<str>, entry: RawEntry, namespace: &str) {
        match entry {
            RawEntry::Document { line, value } => self.add(file, line, value, namespace),
            RawEntry::Broken(problem) => {
                self.findings.push(Finding::new(
                    FindingKind::Invalid,
                    problem.location,
                    problem.message,
                ));
            }
            RawEntry::Ignored(_) => self.foreign += 1,
        }
    }

    /// Adds the objects of a cluster, except those that the files would replace.
    pub fn add_running(&mut self, mut running: Self) {
        let key = |object: &Document| (object.describe(), object.group().to_owned());
        let given: BTreeSet<_> = self.objects.iter().map(key).collect();
        running.objects.retain(|object| !given.contains(&key(object)));
        self.objects.append(&mut running.objects);
        self.findings.append(&mut running.findings);
    }

    fn add(&mut self, file: &Arc<str>, line: usize, mut value: Value, namespace: &str) {
        if let Some(items) = take_items(&mut value) {
            return items.into_iter().for_each(|item| self.add(file, line, item, namespace));
        }
        let namespace = value.text("metadata.namespace").unwrap_or(namespace).into();
        let document = Document { file: Arc::clone(file), line, namespace, value };
        let is_object = document.value["metadata"].is_object();
        let missing = match (document.kind(), document.name()) {
            ("", _) if is_object && document.value.text("apiVersion").is_some() => "kind",
            _ if document.kind().is_empty() || document.group() == "kustomize.config.k8s.io" => {
                self.foreign += 1;
                return;
            }
            (_, "") if document.value.text("metadata.generateName").is_none() => "metadata.name",
            _ => {
                return match spelling::check(&document) {
                    Some(message) => self.report(&document, message),
                    None => self.objects.push(document),
                };
            }
        };
        self.report(&document, format!("the object has no {missing} and was left out"));
    }

    fn report(&mut self, document: &Document, message: String) {
        self.findings.push(Finding::new(FindingKind::Invalid, document.place(), message));
    }
}

// === impl Document ===

impl Document {
    /// Its kind.
    pub fn kind(&self) -> &str {
        self.value["kind"].as_str().unwrap_or_default()
    }

    /// Its API group; empty for the core group.
    pub fn group(&self) -> &str {
        let version = self.value["apiVersion"].as_str().unwrap_or_default();
        version.split_once('/').map_or("", |(group, _)| group)
    }

    /// Its name, or the prefix from which the API server generates one.
    pub fn name(&self) -> &str {
        let prefix = || Some(self.value.text("metadata.generateName")?.trim_end_matches('-'));
        self.value.text("metadata.name").or_else(prefix).unwrap_or_default()
    }

    /// The object as `NAMESPACE/KIND/NAME`.
    pub fn describe(&self) -> String {
        format!("{}/{self}", self.namespace)
    }

    /// The file and the line.
    pub fn place(&self) -> String {
        format!("{}, line {}", self.file, self.line)
    }

    /// Whether it has this kind and group. An object without `apiVersion` belongs to every group.
    pub fn is(&self, group: &str, kind: &str) -> bool {
        self.kind() == kind && (self.group() == group || self.value["apiVersion"].is_null())
    }

    /// Whether it is a hook that only `helm test` runs.
    pub(crate) fn is_test(&self) -> bool {
        self.annotation("helm.sh/hook")
            .is_some_and(|events| events.split(',').all(|event| event.trim().starts_with("test")))
    }

    /// The value of an annotation.
    pub fn annotation(&self, name: &str) -> Option<&str> {
        self.value["metadata"]["annotations"][name].as_str()
    }
}

impl fmt::Display for Document {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}/{}", self.kind().to_lowercase(), self.name())
    }
}
