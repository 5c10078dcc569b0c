//! Finds similar names, for "did you mean".

/// Up to three of `names` that are most similar to `wanted`, the best first.
pub fn similar_names<'a>(wanted: &str, names: impl Iterator<Item = &'a str>) -> Vec<&'a str> {
    let last = |name: &'a str| name.rsplit('/').next().unwrap_or_default();
    let own = wanted.rsplit('/').next().unwrap_or_default();
    // Many names share their kind and namespace, so the name itself must be similar.
    let limit = own.chars().count() / 3 + 1;
    let mut near: Vec<(usize, &str)> = names
        .filter_map(|name| {
            let is_part = !wanted.is_empty() && name.contains(wanted) || last(name) == own;
            let distance = if is_part { 0 } else { strsim::levenshtein(wanted, name) };
            (distance <= limit).then_some((distance, name))
        })
        .collect();
    near.sort_unstable();
    near.dedup();
    near.truncate(3);
    near.into_iter().map(|(_, name)| name).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_names_with_small_differences() {
        let names = ["shop/deployment/web", "shop/deployment/api", "shop/statefulset/db"];
        let of = |wanted: &str| similar_names(wanted, names.into_iter());
        assert_eq!(of("shop/deployment/wbe")[0], "shop/deployment/web");
        assert_eq!(of("store/deployment/web")[0], "shop/deployment/web");
        assert_eq!(of("web"), ["shop/deployment/web"]);
        assert_eq!(of("nothing-like-it"), [] as [&str; 0]);
        assert_eq!(of("shop/deployment/nothere"), [] as [&str; 0]);
    }
}
