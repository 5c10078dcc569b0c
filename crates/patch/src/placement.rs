//! Chooses the policy that gets a rule. One that other workloads share is never widened: the rule goes
//! into a new policy beside it.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use netenf_analysis::query::{MissingRule, SelectingPolicy};
use netenf_policy::{Layer, PolicyObject, WrittenAs};
use serde_json::{Value, json};

use crate::extension::additions;
use crate::files::{FileChange, Files, Folder};
use crate::manual::{ManualRule, foreign_rule};
use crate::rule::{Kind, with_expressions};
use crate::yaml::{self, EditError, Place};

/// The changes that add some rules.
#[derive(Debug, Default)]
pub struct Patch {
    /// The changed and the new files.
    pub files: BTreeMap<PathBuf, FileChange>,
    /// The rules that are not in these files.
    pub manual: Vec<ManualRule>,
    /// The policies that are new in these files, each with its first rule.
    created: Vec<(MissingRule, OwnPolicy)>,
}

/// A policy in the files that is only for the subject of a rule.
#[derive(Debug, Clone)]
struct OwnPolicy {
    kind: Kind,
    object: PolicyObject,
    file: PathBuf,
    /// The path of one of its rules.
    rule_path: Option<String>,
}

/// The file beside which a new policy goes, and the policy in it whose language it gets.
struct Neighbour<'a> {
    file: &'a Path,
    object: Option<&'a PolicyObject>,
}

impl Patch {
    /// Places each of `rules`.
    pub fn new(files: &impl Files, rules: &[MissingRule]) -> Self {
        let (mut patch, adds_labels) = (Self::default(), files.adds_labels());
        for rule in rules {
            let written = if adds_labels { with_expressions(rule) } else { rule.clone() };
            if let Err(manual) = patch.add(files, &written) {
                patch.manual.push(ManualRule { rule: rule.clone(), ..*manual });
            }
        }
        patch
    }

    /// Changes no file, and has each of `rules` as a whole policy, with the `reason` for that.
    pub fn only_manual(files: &impl Files, rules: &[MissingRule], reason: &str) -> Self {
        let adds_labels = files.adds_labels();
        let manual = rules.iter().map(|rule| match first_kind(rule) {
            Some(kind) => {
                let written = if adds_labels { with_expressions(rule) } else { rule.clone() };
                let name = Self::default().unused_name(files, rule);
                ManualRule { rule: rule.clone(), ..whole_policy(&written, kind, &name, reason) }
            }
            None => for_other_kind(files, rule),
        });
        Self { manual: manual.collect(), ..Self::default() }
    }

    fn add(&mut self, files: &impl Files, rule: &MissingRule) -> Result<(), Box<ManualRule>> {
        let Some(kind) = first_kind(rule) else { return Err(for_other_kind(files, rule).into()) };
        if let Some(policy) = self.own_policy(files, rule) {
            return self.extend(files, &policy, rule).map_err(|reason| {
                let OwnPolicy { kind, object, file, .. } = &policy;
                let advice = format!(
                    "{} is not changed: {reason}. Add this to {object} there",
                    file.display()
                );
                ManualRule::new(rule, advice, &json!({rule.direction.name(): [kind.rule(rule)]}))
                    .into()
            });
        }
        let name = self.unused_name(files, rule);
        let Some(neighbour) = neighbour(files, rule) else {
            let namespace = &rule.subject.namespace;
            let reason = format!("the files have no object of the namespace {namespace}");
            return Err(whole_policy(rule, kind, &name, &reason).into());
        };
        let kind = neighbour.object.and_then(Kind::of).unwrap_or(kind).for_rule(rule);
        self.create(files, &neighbour, (kind, &name), rule).map_err(|reason| {
            let reason = format!("nothing is added beside {}: {reason}", neighbour.file.display());
            whole_policy(rule, kind, &name, &reason).into()
        })
    }

    fn own_policy(&self, files: &impl Files, rule: &MissingRule) -> Option<OwnPolicy> {
        let in_files = files.policies();
        let known = rule.policies.iter().filter(|policy| !policy.is_shared).filter_map(|policy| {
            let SelectingPolicy { object, rule_path, .. } = policy;
            let (_, file) =
                in_files.iter().find(|(own, file)| *own == object && files.contains(file))?;
            let rule_path = rule_path.as_deref().map(str::to_owned);
            Some(OwnPolicy {
                kind: Kind::of(object)?,
                object: object.clone(),
                file: file.to_path_buf(),
                rule_path,
            })
        });
        let created = self.created.iter().filter(|(first, _)| {
            (&first.subject, first.direction) == (&rule.subject, rule.direction)
        });
        known
            .chain(created.map(|(_, policy)| policy.clone()))
            .find(|policy| policy.kind.for_rule(rule) == policy.kind)
    }

    fn extend(
        &mut self,
        files: &impl Files,
        policy: &OwnPolicy,
        rule: &MissingRule,
    ) -> Result<(), String> {
        let text = self.text(files, &policy.file)?;
        let (place, document) = find_document(&text, &policy.object)?;
        let path = spec_path(&document, policy.rule_path.as_deref())
            .ok_or("it is unclear which of its specs is meant")?;
        let spec = document.pointer(&path).unwrap_or(&Value::Null);
        let mut error = EditError::Layout;
        for addition in additions(policy.kind, spec, rule) {
            match yaml::append(&text, &place.join(&path).join(&addition.list), &addition.items) {
                Ok(new) => {
                    self.set(&policy.file, Some(text), new);
                    return Ok(());
                }
                Err(own) => error = own,
            }
        }
        Err(error.to_string())
    }

    fn create(
        &mut self,
        files: &impl Files,
        neighbour: &Neighbour<'_>,
        (kind, name): (Kind, &str),
        rule: &MissingRule,
    ) -> Result<(), String> {
        let is_inside = files.contains(neighbour.file);
        let beside = if is_inside { self.text(files, neighbour.file)? } else { String::new() };
        let namespace = &*rule.subject.namespace;
        // A file that names no namespace is applied to whichever its kustomization or its user chooses.
        let is_portable =
            neighbour.object.filter(|object| object.namespace.is_some()).is_some_and(|object| {
                find_document(&beside, object)
                    .is_ok_and(|(_, document)| document["metadata"]["namespace"].is_null())
            });
        let policy = kind.policy(rule, name, Some(namespace).filter(|_| !is_portable));
        let text = yaml::document(&policy, &beside);
        let folder = files.folder_beside(neighbour.file);
        let file = match folder.and_then(|folder| self.add_file(files, &folder, name, &text)) {
            Some(file) => file,
            None if is_inside => {
                let new =
                    yaml::append_document(&beside, &text).map_err(|error| error.to_string())?;
                self.set(neighbour.file, Some(beside), new);
                neighbour.file.to_owned()
            }
            None => {
                return Err(
                    "it is outside the given folder, or other environments share it".to_owned()
                );
            }
        };
        let object = PolicyObject::namespaced(kind.name(), namespace, name);
        self.created.push((rule.clone(), OwnPolicy { kind, object, file, rule_path: None }));
        Ok(())
    }

    /// Adds a file and lists it. Changes nothing if it exists, or if a kustomization cannot be changed.
    fn add_file(
        &mut self,
        files: &impl Files,
        folder: &Folder,
        name: &str,
        text: &str,
    ) -> Option<PathBuf> {
        let name = format!("{name}.yaml");
        let file = folder.path.join(&name);
        if files.exists(&file) || self.files.contains_key(&file) {
            return None;
        }
        let mut changes = Vec::new();
        for listing in &folder.listings {
            let old = self.text(files, &listing.kustomization).ok()?;
            let entry = json!(format!("{}{name}", listing.prefix));
            let new = yaml::append(&old, &Place::document(0).join("/resources"), &[entry]).ok()?;
            changes.push((&listing.kustomization, old, new));
        }
        for (kustomization, old, new) in changes {
            self.set(kustomization, Some(old), new);
        }
        self.set(&file, None, text.to_owned());
        Some(file)
    }

    fn unused_name(&self, files: &impl Files, rule: &MissingRule) -> String {
        let namespace = &*rule.subject.namespace;
        let is_new = |name: &String| {
            self.created.iter().all(|(_, policy)| policy.object.key() != (namespace, name))
        };
        names(rule)
            .find(|name| is_new(name) && !files.has_policy(namespace, name))
            .unwrap_or_default()
    }

    fn text(&self, files: &impl Files, file: &Path) -> Result<String, String> {
        self.files.get(file).map_or_else(|| files.read(file), |change| Ok(change.new.clone()))
    }

    fn set(&mut self, file: &Path, old: Option<String>, new: String) {
        self.files.entry(file.to_owned()).or_insert(FileChange { old, new: String::new() }).new =
            new;
    }
}

/// The kind for a new policy beside the first one that we can write; `None` if there is no such one.
fn first_kind(rule: &MissingRule) -> Option<Kind> {
    // Settings, such as Cilium's enforcement mode, isolate pods without a written policy.
    let is_setting = |policy: &SelectingPolicy| policy.object.written_as() == WrittenAs::Setting;
    let is_ours = |policy: &SelectingPolicy| policy.object.written_as() == WrittenAs::Netenf;
    let kind = rule.policies.iter().find_map(|policy| Kind::of(&policy.object)).or_else(|| {
        rule.policies
            .iter()
            .all(|policy| is_setting(policy) || is_ours(policy))
            .then_some(Kind::NetworkPolicy)
    });
    // A namespace's team cannot create cluster-wide policies, unless its files have some.
    let kind = kind.map(|kind| if kind == Kind::CiliumClusterwide { Kind::Cilium } else { kind });
    kind.filter(|_| rule.layer == Layer::Network).map(|kind| kind.for_rule(rule))
}

/// A file with a policy that isolates the subject, or else with an object of its namespace.
fn neighbour<'a>(files: &'a impl Files, rule: &MissingRule) -> Option<Neighbour<'a>> {
    let namespace = &*rule.subject.namespace;
    let selects =
        |object: &PolicyObject| rule.policies.iter().any(|policy| policy.object == *object);
    let is_near = |object: &PolicyObject| object.namespace.as_deref() == Some(namespace);
    let policies = files.policies().into_iter();
    let policies = policies
        .filter(|(object, _)| Kind::of(object).is_some() && (selects(object) || is_near(object)));
    let best = policies
        .min_by_key(|(object, file)| (!files.contains(file), !is_near(object), !selects(object)));
    match best {
        Some((object, file)) => Some(Neighbour { file, object: Some(object) }),
        None => Some(Neighbour { file: files.file_of_namespace(namespace)?, object: None }),
    }
}

/// The names for a new policy, the best first.
fn names(rule: &MissingRule) -> impl Iterator<Item = String> {
    let plain = rule.subject.name.chars().map(|letter| {
        if letter.is_ascii_alphanumeric() { letter.to_ascii_lowercase() } else { '-' }
    });
    let workload: String = plain.take(200).collect();
    let first = format!("{}-{}", workload.trim_matches('-'), rule.direction.name());
    (1..u16::MAX)
        .map(move |number| if number == 1 { first.clone() } else { format!("{first}-{number}") })
}

fn whole_policy(rule: &MissingRule, kind: Kind, name: &str, reason: &str) -> ManualRule {
    let advice = format!("{reason}. The owner of {} can add this policy", rule.subject.title);
    ManualRule::new(rule, advice, &kind.policy(rule, name, Some(&rule.subject.namespace)))
}

/// The rule for a policy of Calico or Istio.
fn for_other_kind(files: &impl Files, rule: &MissingRule) -> ManualRule {
    let written =
        rule.policies.iter().filter(|policy| policy.object.written_as() != WrittenAs::Setting);
    let place = written.min_by_key(|policy| policy.is_shared).map(|policy| {
        let file = files.policies().into_iter().find(|(object, _)| **object == policy.object);
        let file = file.map(|(_, file)| format!(" in {}", file.display())).unwrap_or_default();
        if policy.is_shared && rule.layer == Layer::Mesh {
            format!("a new policy for {} beside {}{file}", rule.subject.title, policy.object)
        } else {
            format!("{}{file}", policy.object)
        }
    });
    let place = place.unwrap_or_else(|| format!("a policy for {}", rule.subject.title));
    let advice = format!("policies of Calico and Istio are not changed. Add this to {place}");
    ManualRule::new(rule, advice, &foreign_rule(rule))
}

/// The source of `object`. A kustomization may have added a prefix or a suffix to its name.
fn find_document(text: &str, object: &PolicyObject) -> Result<(Place, Value), String> {
    let mut candidates = yaml::objects(text).map_err(|error| error.to_string())?;
    candidates.retain(|(_, document)| document["kind"] == *object.kind);
    let rank = |(_, document): &(Place, Value)| {
        let name = document["metadata"]["name"].as_str().unwrap_or_default();
        let has_namespace =
            document["metadata"]["namespace"].as_str() == object.namespace.as_deref();
        (object.name.contains(name), name.len(), has_namespace)
    };
    candidates.into_iter().max_by_key(rank).ok_or_else(|| "the policy is generated".to_owned())
}

/// The JSON pointer of the spec that has the rule with this path.
fn spec_path(document: &Value, rule_path: Option<&str>) -> Option<String> {
    if let Some((position, _)) =
        rule_path.and_then(|path| path.strip_prefix("specs[")?.split_once(']'))
    {
        return Some(format!("/specs/{position}"));
    }
    match (document["spec"].is_object(), document["specs"].as_array().map_or(0, Vec::len)) {
        (true, count) if count == 0 || rule_path.is_some() => Some("/spec".to_owned()),
        (false, 1) => Some("/specs/0".to_owned()),
        _ => None,
    }
}
