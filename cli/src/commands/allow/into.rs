//! `allow --into`: adds rules to the user's own files. They are evaluated with the change before any of
//! them is written, and the cluster is only read.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use netenf_analysis::query::{MissingRule, Verdict};
use netenf_api::Violation;
use netenf_client::{ClientError, Connection};
use netenf_loader::{Editable, RepositoryArgs, plugin_parser};
use netenf_objects::Plugin;
use netenf_patch::{Files as _, Patch};
use netenf_proposals::text::shell_word;
use netenf_store::PlainFolder;

use super::Args;
use super::effect::{SideEffects, diff};
use super::plan::{Job, OwnPolicies, Wanted};
use super::request::Request;
use crate::args::{DryRun, GlobalArgs};
use crate::error::{CommandError, Exit};
use crate::output::{escaped, list_some, pluralize, print, report, report_error};
use crate::wiring::policies::overview::{Declaring, Inventory};
use crate::wiring::policies::{PolicyInput, report_note};
use crate::wiring::recording::Recording;
use crate::wiring::{FlowInput, direct_flows, drops};

/// The most problems of the objects that are shown; `audit` lists all.
const MAX_PROBLEMS: usize = 5;

/// The flags for a change of the user's files.
#[derive(Debug, Clone, clap::Args)]
#[command(group = clap::ArgGroup::new("for_files").multiple(true).requires("into")
    .args(["files", "provider", "strict", "enforcer", "cluster_domain", "render", "exclude", "environment"]))]
#[command(mut_arg("render", |flag| flag.hide(true)))]
pub(super) struct IntoArgs {
    /// File or repository with your own policies, which gets the rules
    #[arg(id = "into", long = "into", value_name = "PATH", conflicts_with_all = ["except", "peer", "filename", "output_dir"])]
    pub(super) path: Option<PathBuf>,
    #[command(flatten)]
    flows: FlowInput,
    #[command(flatten)]
    pub(super) repository: RepositoryArgs,
    /// Whether netenf's own manifests have got their rules, and said so.
    #[arg(skip)]
    pub(super) follows_manifests: bool,
    /// The network plugin that enforces the policies; by default it is found among the objects
    #[arg(long, value_name = "NAME", ignore_case = true, value_parser = plugin_parser())]
    enforcer: Option<Plugin>,
    /// DNS domain of the cluster; by default cluster.local
    #[arg(long, value_name = "DOMAIN")]
    cluster_domain: Option<String>,
}

impl Args {
    pub(super) fn allow_into(
        &self,
        global: &GlobalArgs,
        path: &Path,
    ) -> Result<Exit, CommandError> {
        let named = self.named_request()?;
        let place = Editable::new(path, &self.into.repository)?;
        let _lock = place.lock();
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
        inventory.add_stand_ins(&self.named_ends()?, global.selected_namespace());
        for problem in inventory.problems().take(MAX_PROBLEMS) {
            report(&escaped(&format!("warning: {problem}")));
        }
        let mut job = Job::new(global, place, inventory);
        let (wanted, refusal) = match named {
            Some(request) => (self.wanted(&job, vec![request])?, None),
            None => self.wanted_by_ids(&job)?,
        };
        if let Some(exit) = refusal.filter(|_| wanted.is_empty()) {
            return Ok(exit);
        }
        if self.into.follows_manifests && rules(&wanted).next().is_none() {
            return Ok(Exit::Done);
        }
        if self.any && !rules(&wanted).any(MissingRule::is_for_every_client) {
            return Err(CommandError::usage(
                "with --into, --any is only for a client outside the mesh",
            )
            .with_hint("leave it out, or give world to --from or --to"));
        }
        let (patch, effects) = job.plan(&wanted)?;
        if self.dry_run.mode.is_none() {
            job.write(&patch)?;
        }
        job.show(&patch, &effects, &wanted, self.dry_run.mode)?;
        // The policies that lacked the rules could be read.
        job.inventory.skip_encrypted();
        let exit = if wanted.iter().any(|connection| connection.doubt.is_some()) {
            Exit::Failed
        } else if patch.manual.is_empty() {
            job.inventory.fail_if_unread(Exit::Done)
        } else {
            Exit::Negative
        };
        Ok(refusal.filter(|_| exit != Exit::Failed).unwrap_or(exit))
    }

    /// What the connections of `--from` or of one ID lack.
    fn wanted(&self, job: &Job, requests: Vec<Request>) -> Result<Vec<Wanted>, CommandError> {
        let is_planned = self.into.follows_manifests && self.dry_run.mode.is_some();
        let own_policies = if is_planned { OwnPolicies::Planned } else { OwnPolicies::AsRead };
        let wanted = job.evaluate(requests, own_policies)?;
        // The policy that denies the connection may be among what is missing.
        if rules(&wanted).next().is_none() && !job.inventory.is_complete() {
            return Err(CommandError::failed("no policy that could be read denies the connection")
                .with_hint("correct what the warnings name"));
        }
        if let Some(rule) = rules(&wanted).find(|rule| rule.is_for_every_client() && !self.any) {
            let server = &rule.subject.title;
            let cause = format!(
                "the client has no identity in the mesh, so its rule opens {server} to every client"
            );
            return Err(CommandError::negative(cause)
                .with_hint("add the client to the mesh, or allow that with --any"));
        }
        Ok(wanted)
    }

    /// What the connections of the IDs lack. Reports each ID that gets no rule, and returns the exit code
    /// for these.
    fn wanted_by_ids(&self, job: &Job) -> Result<(Vec<Wanted>, Option<Exit>), CommandError> {
        let drops = self.drops(job)?;
        let (mut all, mut refusal) = (Vec::new(), None);
        for id in &self.ids {
            let requests = self.dropped_requests(id, &drops, &job.inventory);
            match requests.and_then(|requests| self.wanted(job, requests)).and_then(require_rule) {
                Ok(wanted) => all.extend(wanted),
                Err(error) => {
                    if refusal != Some(Exit::Failed) {
                        refusal = Some(error.exit());
                    }
                    report_error(&error.about(id));
                }
            }
        }
        Ok((all, refusal))
    }

    /// The drops that may have the IDs. Without an agent, those that were listed need no source of flows.
    fn drops(&self, job: &Job) -> Result<Vec<Violation>, CommandError> {
        let Some(cluster) =
            job.global.cluster.as_ref().filter(|_| job.global.workspace().lacks_agent())
        else {
            return Ok(job.inventory.denials().to_vec());
        };
        let mut known = direct_flows::listed_drops::load(cluster);
        if self.ids.iter().any(|id| matches!(drops::with_id(&known, id), Ok(None))) {
            let recent = direct_flows::recent(&job.global, &Recording::default())?;
            known.extend(drops::find(&[], &recent.learned, &recent.index));
        }
        Ok(known)
    }

    /// The flags with the cluster of the kubeconfig, unless files stand for it or there is none.
    pub(super) fn with_source_of_objects(
        &self,
        global: &GlobalArgs,
    ) -> Result<GlobalArgs, CommandError> {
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
}

impl Job {
    /// Writes new files first, so that no kustomization ever lists a missing one. Writes none if
    /// another program has changed one since it was read.
    fn write(&self, patch: &Patch) -> Result<(), CommandError> {
        for (file, change) in &patch.files {
            if self.place.read(file).ok() != change.old {
                let cause =
                    format!("nothing was written: {} was changed meanwhile", file.display());
                return Err(CommandError::failed(cause).with_hint("run the command again"));
            }
        }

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
        &mut self,
        patch: &Patch,
        effects: &SideEffects,
        wanted: &[Wanted],
        dry_run: Option<DryRun>,
    ) -> Result<(), CommandError> {
        let (allowed, mut notes) = self.outcome(wanted)?;
        notes.extend(self.shared_policy_notes(patch, wanted));
        let mut text: String =
            patch.files.iter().map(|(file, change)| diff(file, change)).collect();
        let state = if patch.files.is_empty() { "allowed already" } else { "allowed" };
        for title in allowed.iter().filter(|_| patch.manual.is_empty() || !patch.files.is_empty()) {
            let doubt =
                wanted.iter().find(|own| own.title == *title).and_then(|own| own.doubt.as_ref());
            text.push_str(&escaped(&match doubt {
                Some(doubt) => format!("unknown: {title}: {doubt}\n"),
                None => format!("{state}: {title}\n"),
            }));
        }
        if !patch.files.is_empty() {
            text.push_str(&self.effects_text(patch, effects));
        }
        for manual in &patch.manual {
            let advice = escaped(&manual.advice).replace('\n', " ");
            text.push_str(&format!("---\n# {advice}:\n{}", escaped(&manual.yaml)));
        }
        text.push_str(&self.evaluate_printed(patch, wanted)?);
        print(&text)?;
        for note in notes {
            report_note(&note);
        }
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
        for Wanted { title, opening, .. } in
            wanted.iter().filter(|connection| !allowed.contains(&&*connection.title))
        {
            let state = if opening.rules.iter().all(MissingRule::is_staged) {
                "is denied by a staged policy"
            } else {
                "stays blocked"
            };
            report(&escaped(&format!(
                "error: {title} {state} until what is printed above is added"
            )));
        }
        Ok(())
    }

    /// The connections that the files allow, and what else decides whether they work.
    fn outcome<'a>(
        &self,
        wanted: &'a [Wanted],
    ) -> Result<(Vec<&'a str>, BTreeSet<String>), CommandError> {
        let loaded = self.inventory.policies();
        let (stages, context) = (loaded.stages(), loaded.query_context(&self.global));
        let (mut allowed, mut notes) = (Vec::new(), BTreeSet::new());
        for Wanted { request, title, .. } in wanted {
            let (_, opening) = request.evaluate(&context, &stages)?;
            notes.extend(opening.notes.into_iter().chain(opening.staged_denials));
            if !opening.rules.is_empty() {
                continue;
            }
            allowed.push(title.as_str());
            // A query needs the addresses of nodes, which a rule of Cilium does not.
            if let Some(query) = request.query(&context)?
                && let Ok(answer) = query.evaluate(&context, &stages[0])
                && answer.verdict != Verdict::Denied
            {
                notes.extend(answer.remarks);
            }
        }
        Ok((allowed, notes))
    }

    /// What else the patch allows, and which other environments get it.
    fn effects_text(&self, patch: &Patch, effects: &SideEffects) -> String {
        let shared = patch.files.keys().filter_map(|file| {
            let names = self.other_environments(file)?;
            Some(format!("this also changes {names}, where {} is deployed too\n", file.display()))
        });
        let shared: String = shared.collect();
        match self.place.args().environment.as_ref().filter(|_| !shared.is_empty()) {
            Some(chosen) => {
                format!("in {}, {}{}", escaped(chosen), effects.text(), escaped(&shared))
            }
            None => effects.text(),
        }
    }

    fn other_environments(&self, file: &Path) -> Option<String> {
        let names = self.place.other_environments(file);
        (!names.is_empty()).then(|| list_some(names, 5))
    }

    /// Says how to change the policies that were left alone because other environments share them.
    fn shared_policy_notes(&self, patch: &Patch, wanted: &[Wanted]) -> Vec<String> {
        let word = |path: &Path| shell_word(&path.to_string_lossy());
        // A base lacks the namespace and the workloads that its overlays add.
        let source = match self.global.cluster {
            Some(_) => "and without --environment".to_owned(),
            None => format!("--cluster-state {}", word(self.place.path())),
        };
        let mut notes = Vec::new();
        let files = self.inventory.user_files(&self.place);
        for (object, file) in files.policies() {
            let is_own = rules(wanted)
                .flat_map(|rule| &rule.policies)
                .any(|policy| policy.object == *object && !policy.is_shared);
            if is_own
                && !patch.files.contains_key(file)
                && self.place.overlay_of(file).is_some()
                && self.place.read(file).is_ok()
                && let Some((names, base)) = self.other_environments(file).zip(file.parent())
            {
                let namespace = object
                    .namespace
                    .as_deref()
                    .filter(|own| self.global.selected_namespace() != Some(*own));
                let namespace = namespace.map_or_default(|own| format!("-n {} ", shell_word(own)));
                notes.push(format!("{object} is shared with {names}; to change it for all, discard this change and run the command with {namespace}--into {} {source}", word(base)));
            }
        }
        notes
    }
}

fn rules(wanted: &[Wanted]) -> impl Iterator<Item = &MissingRule> {
    wanted.iter().flat_map(|connection| &connection.opening.rules)
}

/// Fails if no rule is missing for a drop, since its cause is then not among these policies.
fn require_rule(wanted: Vec<Wanted>) -> Result<Vec<Wanted>, CommandError> {
    if rules(&wanted).next().is_some() {
        return Ok(wanted);
    }
    let titles = list_some(wanted.iter().map(|connection| &connection.title), 3);
    let otherwise =
        "otherwise add the cluster's policies with --cluster-state, or try --addresses or --cidr";
    Err(CommandError::negative(format!("these policies do not explain the drop of {titles}"))
        .with_hint("if the files have changed since, apply them")
        .with_hint(otherwise))
}
