//! Groups parts into environments, so that alternatives are never evaluated together.
//!
//! A *variant* is a name on the way to a part that stands for one of several choices: it is known to,
//! as `staging` is, or it is where the ways to two parts with the same object split. An environment is
//! a set of variants, and has the parts that need no others.

use std::collections::{BTreeMap, BTreeSet};

use super::part::Part;

/// Each folder in one of these is a variant.
const PARENTS: [&str; 6] = ["clusters", "env", "environments", "envs", "overlays", "stages"];

/// Except for these.
const SHARED: [&str; 3] = ["base", "common", "shared"];

/// The usual names of environments, with their synonyms. Production is first.
const NAMES: [&[&str]; 7] = [
    &["production", "prod", "prd"],
    &["development", "dev"],
    &["staging", "stage", "stg"],
    &["preprod"],
    &["qa"],
    &["test"],
    &["uat"],
];

/// Ends every route, so that two differ even if one continues the other.
const END: &str = "";

/// The variants that a route has by convention.
pub(super) fn known_variants(route: &[String]) -> BTreeSet<String> {
    let below_parent = route
        .windows(2)
        .filter(|pair| PARENTS.contains(&&*pair[0]) && !SHARED.contains(&&*pair[1]));
    below_parent
        .map(|pair| &pair[1])
        .chain(route.iter().filter(|name| NAMES.iter().any(|names| names.contains(&name.as_str()))))
        .cloned()
        .collect()
}

pub(super) fn is_for_testing(name: &str) -> bool {
    ["ci", "example", "local"].contains(&name)
        || NAMES[1..].iter().any(|names| names.contains(&name))
}

/// Gives variants such as `prod` and `production` one name.
pub(super) fn join_synonyms(parts: &mut [Part]) {
    for names in NAMES {
        let Some(chosen) =
            names.iter().find(|name| parts.iter().any(|part| part.variants.contains(**name)))
        else {
            continue;
        };
        for part in parts.iter_mut() {
            if names.iter().filter(|name| part.variants.remove(**name)).count() > 0 {
                part.variants.insert((*chosen).to_owned());
            }
        }
    }
}

/// Whether a namespace has objects of two known variants, or of an example and the rest.
pub(super) fn share_a_namespace(parts: &[Part]) -> bool {
    let mut users = BTreeMap::<_, (BTreeSet<_>, BTreeSet<_>)>::new();
    for part in parts {
        for claim in part.claims.keys() {
            let (variants, sides) = users.entry(claim.split(['/', ' ']).next()).or_default();
            variants.extend(Some(&part.variants).filter(|own| !own.is_empty()));
            sides.insert(part.is_aside);
        }
    }
    users.values().any(|(variants, sides)| variants.len() > 1 || sides.len() > 1)
}

/// The positions of the parts of each environment. Each part is in at least one.
pub(super) fn group(parts: &[Part]) -> BTreeMap<String, Vec<usize>> {
    let mut environments = BTreeMap::new();
    for is_aside in [false, true] {
        let own: Vec<_> =
            parts.iter().enumerate().filter(|(_, part)| part.is_aside == is_aside).collect();
        for (variants, positions) in split(&own) {
            let words: Vec<_> = is_aside.then_some("other").into_iter().chain(variants).collect();
            let name = if words.is_empty() { "default".to_owned() } else { words.join("+") };
            let (mut unique, mut number) = (name.clone(), 1);
            while environments.contains_key(&unique) {
                number += 1;
                unique = format!("{name}-{number}");
            }
            environments.insert(unique, positions);
        }
    }
    environments
}

fn split<'a>(parts: &[(usize, &'a Part)]) -> Vec<(BTreeSet<&'a str>, Vec<usize>)> {
    let found = splitting_names(parts);
    let variants = |part: &'a Part| {
        part.route
            .iter()
            .filter(|name| found.contains(name.as_str()))
            .chain(&part.variants)
            .map(String::as_str)
            .collect()
    };
    let mut all: Vec<(BTreeSet<&str>, usize, &Part)> =
        parts.iter().map(|(position, part)| (variants(part), *position, *part)).collect();
    all.sort_by_key(|(variants, ..)| std::cmp::Reverse(variants.len()));
    let (mut environments, mut placed) = (Vec::new(), BTreeSet::new());
    for (wanted, position, first) in &all {
        if placed.contains(position) {
            continue;
        }
        let mut fitting: Vec<_> =
            all.iter().filter(|(variants, ..)| variants.is_subset(wanted)).collect();
        // The objects that deploy to another cluster show what is missing there.
        fitting.retain(|(.., part)| {
            first.cluster.is_none() || part.cluster == first.cluster || !part.followed.is_empty()
        });
        fitting.sort_by_key(|(_, other, _)| (other != position, placed.contains(other)));
        let (mut claims, mut members) = (BTreeMap::new(), Vec::new());
        for (_, position, part) in fitting {
            if !part.claims.iter().any(|(claim, hash)| {
                claims.get(claim).is_some_and(|taken| excludes(hash.as_deref(), *taken))
            }) {
                claims.extend(part.claims.iter().map(|(claim, hash)| (claim, hash.as_deref())));
                members.push(*position);
            }
        }
        members.sort_unstable();
        placed.extend(members.iter().copied());
        environments.push((wanted.clone(), members));
    }
    environments
}

/// The names at which the routes of conflicting parts split, unless known variants part them.
fn splitting_names<'a>(parts: &[(usize, &'a Part)]) -> BTreeSet<&'a str> {
    let (mut names, mut previous) = (BTreeSet::new(), BTreeMap::<&str, &Part>::new());
    let route = |part: &'a Part| part.route.iter().map(String::as_str).chain([END]);
    for (_, part) in parts {
        for (claim, hash) in &part.claims {
            let Some(other) = previous.insert(claim, part) else { continue };
            let may_meet = part.variants.is_subset(&other.variants)
                || other.variants.is_subset(&part.variants);
            if may_meet && excludes(hash.as_deref(), other.claims[claim].as_deref()) {
                names.extend(
                    route(part)
                        .zip(route(other))
                        .find(|(own, other)| own != other)
                        .into_iter()
                        .flat_map(<[&str; 2]>::from),
                );
            }
        }
    }
    names
}

fn excludes(hash: Option<&str>, other: Option<&str>) -> bool {
    hash.is_none() || hash != other
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;
    use rstest::rstest;

    use super::*;

    /// `PATH:WORKLOADS`, with a letter for each workload.
    fn part(text: &str) -> Part {
        let (path, workloads) = text.split_once(':').unwrap();
        let route: Vec<String> = path.split('/').map(str::to_owned).collect();
        let claims = workloads.chars().map(|name| (name.to_string(), None)).collect();
        Part { variants: known_variants(&route), route, claims, ..Part::default() }
    }

    #[rstest]
    #[case::one("web:a db:b", r#"{"default": [0, 1]}"#)]
    #[case::overlays(
        "web/overlays/eu:a web/overlays/us:a db/overlays/eu:b dns:c",
        r#"{"eu": [0, 2, 3], "us": [1, 3]}"#
    )]
    #[case::by_name("apps/prod:a policies/staging:", r#"{"prod": [0], "staging": [1]}"#)]
    #[case::by_conflict("eu/apps:a eu/policies: us/apps:a", r#"{"eu": [0, 1], "us": [2]}"#)]
    #[case::nested("web:a web/ha:a db:b", r#"{"default": [0, 2], "ha": [1, 2]}"#)]
    fn alternatives_are_apart(#[case] parts: &str, #[case] expected: &str) {
        assert_eq!(
            format!("{:?}", group(&parts.split(' ').map(part).collect::<Vec<_>>())),
            expected
        );
    }

    proptest! {
        #[test]
        fn each_part_is_judged_and_no_workload_is_twice_in_an_environment(texts in vec("(x|y|dev)(/(x|y|prod)){0,2}:[a-d]{0,2}", 1..8)) {
            let parts: Vec<_> = texts.iter().map(|text| part(text)).collect();
            let environments = group(&parts);
            prop_assert_eq!(environments.values().flatten().collect::<BTreeSet<_>>().len(), parts.len());
            for members in environments.values() {
                let claims: Vec<_> = members.iter().flat_map(|position| parts[*position].claims.keys()).collect();
                prop_assert_eq!(BTreeSet::from_iter(&claims).len(), claims.len());
            }
        }
    }
}
