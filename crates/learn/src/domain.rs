//! Which observed domain names can be in a rule, and which patterns could replace several.
//!
//! Anybody can choose a name, so an observed one is only ever an exact name.

use std::collections::{BTreeMap, BTreeSet};
use std::iter::successors;

use netenf_policy::DomainPattern;
use netenf_policy::dns::DomainName;

/// How many names under one domain lead to a suggested pattern.
const MIN_NAMES_OF_PATTERN: usize = 3;

/// The names among `observed` that a rule can have: valid ones, without those that a resolver made
/// of another by adding a search domain. They are sorted.
pub fn rule_names<'a>(observed: impl IntoIterator<Item = &'a str>) -> Vec<DomainPattern> {
    let valid: BTreeSet<DomainName> =
        observed.into_iter().filter_map(DomainName::parse).filter(is_host_name).collect();
    let is_expansion = |name: &DomainName| {
        let extends = |asked: &DomainName| {
            name.as_str().strip_prefix(asked.as_str()).is_some_and(|rest| rest.starts_with('.'))
                // The name of a pod, such as `db-0.db`, resolves only with its search domain.
                && public_domain(asked.as_str()).is_some()
        };
        valid.iter().any(extends) && public_domain(name.as_str()).is_none()
    };
    let asked = valid.iter().filter(|name| !is_expansion(name));
    asked.map(|name| DomainPattern { name: name.clone(), is_wildcard: false }).collect()
}

/// For each domain of one owner with several of `names` below it: the narrowest pattern for them,
/// and the names.
pub fn common_patterns(names: &BTreeSet<DomainName>) -> Vec<(DomainPattern, Vec<&DomainName>)> {
    let mut by_owner: BTreeMap<&str, Vec<&DomainName>> = BTreeMap::new();
    for name in names {
        if let Some(domain) = public_domain(name.as_str()).filter(|own| *own != name.as_str()) {
            by_owner.entry(domain).or_default().push(name);
        }
    }
    let groups = by_owner.into_values().filter(|names| names.len() >= MIN_NAMES_OF_PATTERN);
    let patterns = groups.filter_map(|names| {
        let pattern = successors(names[0].parent(), DomainName::parent)
            .map(|name| DomainPattern { name, is_wildcard: true })
            .find(|pattern| names.iter().all(|name| pattern.matches(name)))?;
        has_one_owner(&pattern.name).then_some((pattern, names))
    });
    patterns.collect()
}

/// Whether it has several labels, and is no address.
fn is_host_name(name: &DomainName) -> bool {
    let is_number = |label: &str| label.bytes().all(|byte| byte.is_ascii_digit());
    name.labels().count() >= 2 && !name.labels().next().is_some_and(is_number)
}

/// The domain that its owner registered; `None` if the name is not under a public suffix.
fn public_domain(name: &str) -> Option<&str> {
    psl::suffix(name.as_bytes()).filter(psl::Suffix::is_known)?;
    psl::domain_str(name)
}

/// Whether no public suffix is known at or below `domain`.
fn has_one_owner(domain: &DomainName) -> bool {
    // The list is a tree. A search asks for a label beyond the domain only if entries are below it.
    let mut has_entries_below = false;
    let end = std::iter::from_fn(|| {
        has_entries_below = true;
        None
    });
    psl::Psl::find(&psl::List, domain.as_str().rsplit('.').map(str::as_bytes).chain(end));
    public_domain(domain.as_str()).is_some() && !has_entries_below
}

#[cfg(test)]
mod tests;
