//! `allow --into`: adds rules to the user's own files. They are evaluated with the change before any of
//! them is written, and the cluster is only read.

use std::path::{Path, PathBuf};

use netenf_analysis::query::{MissingRule, Opening, Query, Verdict};
use netenf_analysis::reachability::ReachabilitySnapshot;
use netenf_api::Violation;
use netenf_client::{ClientError, Connection};
use netenf_loader::{Editable, RepositoryArgs, plugin_parser};
use netenf_objects::Plugin;
use netenf_patch::Patch;
use netenf_policy::WrittenAs;
use netenf_store::PlainFolder;

use super::Args;
use super::effect::{SideEffects, diff};
use super::request::Request;
use crate::args::{DryRun, GlobalArgs};
use crate::error::{CommandError, Exit};
use crate::output::{escaped, list_some, pluralize, print, report};
use crate::wiring::policies::overview::{Declaring, Inventory};
use crate::wiring::policies::{PolicyInput, report_note};
use crate::wiring::recording::Recording;
use crate::wiring::{FlowInput, direct_flows, drops};

/// The most problems of the objects that are shown; `audit` lists all.
const MAX_PROBLEMS: usize = 5;

/// The flags for a change of the user's files.
#[derive(Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("for_files").multiple(true).requires("into")
    .args(["files", "provider", "strict", "enforcer", "cluster_domain", "render", "exclude", "environment"]))]
#[command(mut_arg("render", |flag| flag.hide(true)))]
pub(super) struct IntoArgs {
    /// File or repository with your own policies, which gets the rules
    #[arg(id = "into", long = "into", value_name = "PATH", conflicts_with_all = ["any", "except", "peer"])]
    pub(super) path: Option<PathBuf>,
    #[command(flatten)]
    flows: FlowInput,
    #[command(flatten)]
    repository: RepositoryArgs,
    /// The network plugin that enforces the policies; by default it is found among the objects
    #[arg(long, value_name = "NAME", ignore_case = true, value_parser = plugin_parser())]
    enforcer: Option<Plugin>,
    /// DNS domain of the cluster; by default cluster.local
    #[arg(long, value_name = "DOMAIN")]
    cluster_domain: Option<String>,
}

/// The objects and the files, and the connections to allow.
struct Job {
    global: GlobalArgs,
    place: Editable,
    inventory: Inventory,
    requests: Vec<Request>,
}

impl Args {
    pub(super) fn allow_into(
        &self,
        global: &GlobalArgs,
        path: &Path,
    ) -> Result<Exit, CommandError> {
        let named = self.named_request()?;
        let place = Editable::new(path, &self.into.repository)?;
        let global = self.with_source_of_objects(global)?;
        let mut input = PolicyInput { state: self.objects.state(), ..PolicyInput::default() };
        (input.state.enforcer, input.state.rendered.repository) =
            (self.into.enforcer, place.args().clone());
        input.state.cluster_domain.clone_from(&self.into.cluster_domain);
        // Only the cluster shows what a single template or an encrypted file deploys.
        let has_objects = global.cluster.is_some() || input.state.has_files();
        if path.is_dir() || !has_objects || !place.is_opaque(path) {
            input.filename.push(path.to_owned());
        }
        let mut inventory = Inventory::read(&input, &self.into.flows, &global, Declaring::Once)?;
        inventory.add_recorded_workloads()?;
        for problem in inventory.problems().take(MAX_PROBLEMS) {
            report(&escaped(&format!("warning: {problem}")));
        }
        let requests = match named {
            Some(request) => vec![request],
            None => self.dropped_requests(&Self::drops(&global, &inventory)?, &inventory)?,
        };
        let mut job = Job { global, place, inventory, requests };
        let (patch, effects, queries) = job.plan()?;
        // The policy that denies the connection may be among what is missing.
        if patch.files.is_empty() && patch.manual.is_empty() && !job.inventory.is_complete() {
            return Err(CommandError::failed("no policy that could be read denies the connection")
                .with_hint("correct what the warnings name"));
        }
        if self.dry_run.mode.is_none() {
            job.write(&patch)?;
        }
        job.show(&patch, &effects, &queries, self.dry_run.mode)?;
        Ok(if patch.manual.is_empty() {
            job.inventory.fail_if_unread(Exit::Done)
        } else {
            Exit::Negative
        })
    }

    /// The flags with the cluster of the kubeconfig, unless files stand for it or there is none.
    fn with_source_of_objects(&self, global: &GlobalArgs) -> Result<GlobalArgs, CommandError> {
        let has_files = self.objects.state().has_files()
            || !self.into.flows.files.is_empty()
            || global.folder().is_some();
        if has_files
            || matches!(Connection::open(&global.kube.options()), Err(ClientError::NoCluster))
        {
            return Ok(global.clone());
        }
        let on_cluster = global.with_store()?;
        let is_reachable =
            on_cluster.cluster.as_ref().map_or(Ok(true), Connection::serves_our_resources);
        is_reachable.map_err(|error| {
            CommandError::from(error).with_hint(
                "to work without the cluster, give its objects or your files to --cluster-state",
            )
        })?;
        Ok(on_cluster)
    }

    fn drops(global: &GlobalArgs, inventory: &Inventory) -> Result<Vec<Violation>, CommandError> {
        if direct_flows::lacks_agent(global) {
            let recent = direct_flows::recent(global, &Recording::default())?;
            return Ok(drops::find(&[], &recent.learned, &recent.index));
        }
        Ok(inventory.denials().to_vec())
    }
}

impl Job {
    /// Finds the patch. If the files do not have the wanted effect with it, it changes none.
    fn plan(&mut self) -> Result<(Patch, SideEffects, Vec<Query>), CommandError> {
        let before = self.inventory.policies();
        let (reach, context) = (before.reachability(), before.query_context(&self.global));
        let workloads = context.workloads_with_endpoints();
        let evaluated = self.requests.iter().map(|request| request.evaluate(&context, &reach));
        let (queries, openings): (Vec<_>, Vec<_>) = evaluated.collect::<Result<_, _>>()?;
        drop(before);
        let rules = missing_rules(&queries, &openings)?;
        let patch = Patch::new(&self.inventory.user_files(&self.place), &rules);
        if patch.files.is_empty() {
            return Ok((patch, SideEffects::default(), queries));
        }
        let problem =
            self.inventory.read_patched(&self.place, &patch, self.global.selected_namespace())?;
        let after = self.inventory.policies();
        let (new_reach, context) = (after.reachability(), after.query_context(&self.global));
        let snapshots = [&reach, &new_reach].map(|reach| ReachabilitySnapshot {
            reach,
            index: &after.index,
            workloads: &workloads,
        });
        let effects = SideEffects::new(snapshots, &openings);
        let mut failure =
            problem.map(|problem| format!("the change would cause a problem: {problem}"));
        failure = failure
            .or_else(|| Some(format!("the change would block {}", effects.closed.as_ref()?)));
        for request in &self.requests {
            let (_, opening) = request.evaluate(&context, &new_reach)?;
            let is_printed = |rule: &MissingRule| {
                patch.manual.iter().any(|manual| manual.rule.has_same_ends(rule))
            };
            if !opening.obstacles.is_empty() || !opening.rules.iter().all(is_printed) {
                failure.get_or_insert_with(|| "the change has no effect on what the files deploy; a patch or labels of a kustomization may undo it".to_owned());
            }
        }
        Ok(match failure {
            None => (patch, effects, queries),
            Some(failure) => {
                let reason = format!("no file is changed, since {failure}");
                let patch =
                    Patch::only_manual(&self.inventory.user_files(&self.place), &rules, &reason);
                (patch, SideEffects::default(), queries)
            }
        })
    }

    /// Writes new files first, so that no kustomization ever lists a missing one.
    fn write(&self, patch: &Patch) -> Result<(), CommandError> {
        let mut files: Vec<_> = patch.files.iter().collect();
        files.sort_by_key(|(_, change)| change.old.is_some());
        for (file, change) in files {
            let failed =
                |reason| CommandError::failed(format!("cannot write {}: {reason}", file.display()));
            let target = self.place.target(file).map_err(failed)?;
            let name = target.file_name().and_then(|name| name.to_str());
            let (folder, name) = target
                .parent()
                .zip(name)
                .ok_or_else(|| failed("its name is not UTF-8".to_owned()))?;
            PlainFolder::new(folder)?.write(name, &change.new)?;
        }
        Ok(())
    }

    fn show(
        &self,
        patch: &Patch,
        effects: &SideEffects,
        queries: &[Query],
        dry_run: Option<DryRun>,
    ) -> Result<(), CommandError> {
        let mut text: String =
            patch.files.iter().map(|(file, change)| diff(file, change)).collect();
        for manual in &patch.manual {
            let advice = escaped(&manual.advice).replace('\n', " ");
            text.push_str(&format!("---\n# {advice}:\n{}", escaped(&manual.yaml)));
        }
        let state = if patch.files.is_empty() { "allowed already" } else { "allowed" };
        for query in queries.iter().filter(|_| patch.manual.is_empty()) {
            text.push_str(&escaped(&format!("{state}: {}\n", describe(query))));
        }
        if !patch.files.is_empty() {
            text.push_str(&effects.text());
        }
        print(&text)?;
        self.report_remarks(patch)?;
        if !patch.files.is_empty() {
            let files = pluralize(patch.files.len(), "file");
            report(&match dry_run {
                None => format!("{files} changed; apply or commit the change"),
                Some(_) => format!("{files} would change; run the command without --dry-run"),
            });
        } else if patch.manual.is_empty() {
            report(
                "no file changed, because the files or other policies allow this; if it is blocked, apply the files",
            );
        }
        if !patch.manual.is_empty() {
            report("error: the connection stays blocked until what is printed above is added");
        }
        Ok(())
    }

    /// Reports what else decides whether the connections work, and where else the files are deployed.
    fn report_remarks(&self, patch: &Patch) -> Result<(), CommandError> {
        let loaded = self.inventory.policies();
        let (reach, context) = (loaded.reachability(), loaded.query_context(&self.global));
        let mut notes = std::collections::BTreeSet::new();
        for request in self.requests.iter().filter(|_| patch.manual.is_empty()) {
            let (query, opening) = request.evaluate(&context, &reach)?;
            notes.extend(opening.notes);
            // A query needs the addresses of nodes, which a rule of Cilium does not.
            if let Ok(answer) = query.evaluate(&context, &reach)
                && answer.verdict != Verdict::Denied
            {
                notes.extend(answer.remarks);
            }
        }
        for file in patch.files.keys() {
            let others = self.place.other_environments(file);
            if !others.is_empty() {
                notes.insert(format!(
                    "{} is also deployed to {}",
                    file.display(),
                    list_some(others, 5)
                ));
            }
        }
        for note in notes {
            report_note(&note);
        }
        Ok(())
    }
}

/// The rules of all connections, each once. Fails if no added rule can allow one of them.
fn missing_rules(
    queries: &[Query],
    openings: &[Opening],
) -> Result<Vec<MissingRule>, CommandError> {
    let mut rules: Vec<MissingRule> = Vec::new();
    for (query, opening) in queries.iter().zip(openings) {
        let refusal = |cause: &str| {
            CommandError::negative(format!("cannot allow {}: {cause}", describe(query)))
        };
        if let Some(obstacle) = opening.obstacles.first() {
            return Err(refusal(obstacle).with_hint("no file was changed"));
        }
        for rule in &opening.rules {
            let mut policies = rule.policies.iter().map(|policy| &policy.object);
            if let Some(first) = policies.clone().next()
                && policies.all(|object| object.written_as() == WrittenAs::Netenf)
            {
                return Err(refusal(&format!("netenf's own {first} denies it")).with_hint(
                    "run the command without --into; that changes only netenf's policies",
                ));
            }
            let is_known = |port: &_| {
                rules.iter().any(|known| {
                    known.has_same_ends(rule)
                        && known.lookups == rule.lookups
                        && known.ports.contains(port)
                })
            };
            let ports: Vec<_> = rule.ports.iter().copied().filter(|port| !is_known(port)).collect();
            if !ports.is_empty() {
                rules.push(MissingRule { ports, ..rule.clone() });
            }
        }
    }
    Ok(rules)
}

fn describe(query: &Query) -> String {
    format!("{} -> {} {}/{}", query.from, query.to, query.port, query.protocol.name())
}
