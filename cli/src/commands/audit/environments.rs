//! Audits each environment of a repository by itself, and joins the results.

use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::path::PathBuf;

use netenf_overview::Overview;
use netenf_proposals::advice;
use netenf_proposals::text::Subcommand;

use super::{Args, undeployed};
use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::wiring::policies::PolicyInput;
use crate::wiring::policies::overview::{Declaring, Inventory};

/// Returns the audit, and whether all objects were read.
pub(super) fn audit(global: &GlobalArgs, args: &Args) -> Result<(Overview, bool), CommandError> {
    let read = |input: &PolicyInput| {
        let mut inventory = Inventory::read(input, &args.flows, global, Declaring::Once)?;
        inventory.unused_for = Some(args.unused_for);
        inventory.lists_undeclared = args.all;
        Ok::<_, CommandError>(inventory)
    };
    let environments =
        |input: &PolicyInput| input.environments(global).map_err(|error| with_command(error, args));
    let all = environments(&args.input)?;
    let base = (!args.base.is_empty()).then(|| args.input.with_base(&args.base)).transpose()?;
    let chosen = args.input.state.rendered.repository.environment.as_ref();
    let names = if all.is_empty() || chosen.is_some() {
        vec![chosen]
    } else {
        all.iter().map(Some).collect()
    };
    let (mut results, mut is_complete, mut unknown_namespace) = (Vec::new(), true, None);
    let mut compared = undeployed::Compared::new();
    let mut has_input = false;
    for name in &names {
        let mut inventory = read(&args.input.in_environment(*name))?;
        let mut before = Vec::new();
        if let Some(base) = &base {
            for own in names_in_base([&environments(base)?, &all], *name) {
                before.push((
                    own.clone().unwrap_or_default(),
                    read(&base.in_environment(own.as_ref()))?,
                ));
            }
        }
        for (_, old) in &before {
            compared.extend(old.policy_files().chain(inventory.policy_files()));
        }
        if let [(_, only)] = &before[..] {
            inventory.prune(only)?;
            inventory.add_former_pods(only);
        }
        let mut overview = match inventory.analyze(netenf_overview::audit) {
            Ok(overview) => overview,
            Err(error) => {
                unknown_namespace = Some(error);
                continue;
            }
        };
        if base.is_some() {
            compare(&mut overview, &inventory, &before, args);
        }
        // What the base lacks too is no fault of the change.
        let is_as_before = overview.unread.is_empty()
            && inventory.has_all_rights()
            && before.iter().any(|(_, old)| !old.is_complete());
        is_complete &= is_as_before || inventory.is_complete();
        has_input |= !overview.namespaces.is_empty()
            || !overview.unread.is_empty()
            || inventory.has_policies()
            || before.iter().any(|(_, old)| old.has_policies());
        if names.len() == 1 {
            require_input(has_input, args)?;
            // The process ends soon, and freeing thousands of objects takes long.
            std::mem::forget(inventory);
            undeployed::add(&mut overview, &compared, args);
            return Ok((overview, is_complete));
        }
        results.extend(name.map(|name| (name.clone(), overview)));
    }
    if let Some(error) = unknown_namespace.filter(|_| results.is_empty()) {
        return Err(error);
    }
    require_input(has_input, args)?;
    let mut overview = Overview::of_environments(results);
    undeployed::add(&mut overview, &compared, args);
    Ok((overview, is_complete))
}

/// Fails for `--fail-on` unless a workload or a policy was read.
fn require_input(has_input: bool, args: &Args) -> Result<(), CommandError> {
    if has_input || args.fail_on.is_none() {
        return Ok(());
    }
    Err(CommandError::nothing_checked("the objects have no workload and no policy")
        .with_hint("check -f and -n; the audit without --fail-on shows what was left out"))
}

/// The environments of the base for the one of this name. A new name is compared with those that are gone.
fn names_in_base([all, current]: [&[String]; 2], name: Option<&String>) -> Vec<Option<String>> {
    let is_known = |name: &String| {
        all.contains(name)
            || (!current.contains(name)
                && all.iter().any(|own| own.split('+').any(|word| word == name)))
    };
    if all.is_empty() || name.is_some_and(is_known) {
        return vec![name.cloned()];
    }
    all.iter().filter(|name| !current.contains(name)).cloned().map(Some).collect()
}

/// Leaves in `overview` what the change adds to the environments `before`.
fn compare(
    overview: &mut Overview,
    inventory: &Inventory,
    before: &[(String, Inventory)],
    args: &Args,
) {
    let audit = |base: &Inventory| Overview {
        releases: Some(base.releases),
        ..base.evaluate(&base.policies(), netenf_overview::audit)
    };
    let old = match before {
        [(_, only)] => audit(only),
        _ => Overview::of_environments(
            before.iter().map(|(name, base)| (name.clone(), audit(base))).collect(),
        ),
    };
    // An environment that is renamed keeps most of its policies.
    let former =
        before.iter().map(|(_, base)| base).max_by_key(|base| inventory.overlap_with(base));
    if former.is_none() {
        overview.notes.push("not compared: the policies of an environment that is new".to_owned());
    }
    let changes = former.map_or_default(|base| inventory.changes_since(base));
    let places = args.base.iter().chain(&args.input.filename);
    let mut places: Vec<String> =
        places.map(|place| place.to_string_lossy().trim_end_matches('/').to_owned()).collect();
    // `.base` begins with `.`.
    places.sort_by_key(|place| std::cmp::Reverse(place.len()));
    let used =
        std::cell::LazyCell::new(|| args.input.state.rendered.repository.used_kustomizations());
    overview.compare_with(old, changes, |message| {
        format!("{} {}", without_place(message, &places), content_hash(message, &used))
    });
    inventory.add_files(overview);
}

/// A hash of the file or folder that a message begins with. What a change has touched must be readable.
/// Subfolders among `used` are, since another kustomization has rendered them.
fn content_hash(message: &str, used: &BTreeSet<PathBuf>) -> u64 {
    let mut hasher = DefaultHasher::new();
    let mut open = Vec::from_iter(
        message
            .split([',', ':'])
            .next()
            .map(|path| PathBuf::from(path.trim_end_matches(" (rendered)"))),
    );
    while let Some(path) = open.pop() {
        if let Ok(entries) = path.read_dir() {
            // A link may lead in a circle, and the base may be in a hidden folder.
            let entries = entries
                .flatten()
                .filter(|entry| !entry.file_name().to_string_lossy().starts_with('.'));
            open.extend(
                entries
                    .map(|entry| entry.path())
                    .filter(|path| !path.is_symlink() && !used.contains(path))
                    .collect::<BTreeSet<_>>(),
            );
        } else if path.is_file() {
            std::fs::read(path).ok().hash(&mut hasher);
        }
    }
    hasher.finish()
}

/// A message without the places of both versions, and without the time and the process in a log line of kubectl.
fn without_place(message: &str, places: &[String]) -> String {
    let mut words: Vec<&str> = message.split_whitespace().collect();
    if let Some(end) = words.iter().position(|word| word.contains(".go:") && word.ends_with(']')) {
        words.drain(end.saturating_sub(3)..=end);
    }
    let words = words.into_iter().map(|word| {
        let rests = places.iter().filter_map(|place| word.strip_prefix(place));
        let rest = rests
            .into_iter()
            .find(|rest| rest.is_empty() || rest.starts_with(['/', ',', ':', ';']));
        rest.unwrap_or(word).trim_start_matches('/')
    });
    words.collect::<Vec<_>>().join(" ")
}

/// Adds the command that renders, if the error asks for that.
fn with_command(error: CommandError, args: &Args) -> CommandError {
    if error.exit() != Exit::Usage {
        return error;
    }
    let places = [("-f", &args.input.filename), ("--base", &args.base)];
    let places = places.into_iter().flat_map(|(flag, paths)| {
        paths.iter().flat_map(move |path| [flag.into(), path.to_string_lossy()])
    });
    let flags = args.input.state.other_flags().into_iter().filter(|flag| flag != "--render");
    let command = Subcommand::Audit.with(places).with(flags).with(["--render"]);
    error.with_hint(advice!["or render all with kubectl and helm: ", command])
}
