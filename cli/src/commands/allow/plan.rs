//! Finds the patch for some connections, and evaluates both the written and the printed rules.

use netenf_analysis::query::{MissingRule, Opening};
use netenf_analysis::reachability::{Reachability, ReachabilitySnapshot};
use netenf_loader::Editable;
use netenf_objects::Object;
use netenf_patch::Patch;
use netenf_policy::{PolicyObject, WrittenAs};
use netenf_proposals::backend::Target;

use super::effect::SideEffects;
use super::request::Request;
use crate::args::GlobalArgs;
use crate::error::CommandError;
use crate::output::escaped;
use crate::wiring::policies::overview::Inventory;

const IN_GIT: &str = "if netenf's policies are in Git, give only their folder to --into, \
    and that of the workloads to --cluster-state";

/// The objects and the files.
pub(super) struct Job {
    pub(super) global: GlobalArgs,
    pub(super) place: Editable,
    pub(super) inventory: Inventory,
    /// What the policies allow without a patch: now, and with the staged ones.
    before: Vec<Reachability>,
}

/// A connection that added rules can allow.
pub(super) struct Wanted {
    pub(super) request: Request,
    pub(super) title: String,
    /// What it lacks without a patch.
    pub(super) opening: Opening,
    /// Why its verdict is unknown, also with a patch.
    pub(super) doubt: Option<String>,
}

/// Whether the inventory shows netenf's own policies as they will be.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum OwnPolicies {
    AsRead,
    /// A dry run has found their rules, and has not written them.
    Planned,
}

/// A patch that the inventory has read.
struct Attempt {
    patch: Patch,
    new_policies: Vec<Object>,
    effects: SideEffects,
    /// Why it must not be written.
    failure: Option<String>,
}

impl Job {
    pub(super) fn new(global: GlobalArgs, place: Editable, inventory: Inventory) -> Self {
        let before = inventory.policies().stages();
        Self { global, place, inventory, before }
    }

    /// Finds what the connections lack. Fails if no added rule can allow one of them.
    pub(super) fn evaluate(
        &self,
        requests: Vec<Request>,
        own_policies: OwnPolicies,
    ) -> Result<Vec<Wanted>, CommandError> {
        let loaded = self.inventory.policies();
        let context = loaded.query_context(&self.global);
        let with_doubts = loaded.reachability_with_doubts();
        let evaluate = |request: Request| {
            let (title, mut opening) = request.evaluate(&context, &self.before)?;
            let refusal =
                |cause: &str| CommandError::negative(format!("cannot allow {title}: {cause}"));
            // A staged deny rule does not hold back the rules that are missing now.
            let staged = opening.staged_denials.first().filter(|_| opening.rules.is_empty());
            if let Some(obstacle) = opening.obstacles.first().or(staged) {
                return Err(refusal(obstacle).with_hint("no file was changed for it"));
            }
            if let Some(policy) = opening.rules.iter().find_map(own_policy) {
                if own_policies == OwnPolicies::AsRead {
                    return Err(refusal(&format!("netenf's own {policy} denies it"))
                        .with_hint("run the command without --into")
                        .with_hint(IN_GIT));
                }
                opening.rules.clear();
            }
            let doubt = with_doubts.as_ref().and_then(|reach| opening.doubt(reach));
            if let Some(doubt) = doubt.as_ref().filter(|_| opening.rules.is_empty()) {
                return Err(CommandError::failed(format!(
                    "the verdict for {title} is unknown: {doubt}"
                ))
                .with_hint(
                    "try the connection; on the cluster, check also reads the policies of releases",
                ));
            }
            Ok(Wanted { request, title, opening, doubt })
        };
        requests.into_iter().map(evaluate).collect()
    }

    /// Finds the patch, and leaves it in the inventory. The rules of a connection for which the files do
    /// not have the wanted effect are only printed.
    pub(super) fn plan(&mut self, wanted: &[Wanted]) -> Result<(Patch, SideEffects), CommandError> {
        let all = self.attempt(&Vec::from_iter(wanted))?;
        if all.failure.is_none() {
            return Ok((all.patch, all.effects));
        }
        self.revert(&all)?;
        let (mut working, mut failed) = (Vec::new(), Vec::new());
        for connection in wanted {
            working.push(connection);
            let attempt = self.attempt(&working)?;
            self.revert(&attempt)?;
            if let Some(failure) = attempt.failure {
                working.pop();
                failed.push((connection, failure));
            }
        }
        let Attempt { mut patch, effects, .. } = self.attempt(&working)?;
        for (connection, failure) in failed {
            let reason = format!("no file is changed for {}, since {failure}", connection.title);
            patch.add_manual(
                &self.inventory.user_files(&self.place),
                &missing_rules(&[connection]),
                &reason,
            );
        }
        Ok((patch, effects))
    }

    /// Adds the printed rules of `patch` to the inventory, and returns their effects as comments.
    pub(super) fn evaluate_printed(
        &mut self,
        patch: &Patch,
        wanted: &[Wanted],
    ) -> Result<String, CommandError> {
        if patch.manual.is_empty() {
            return Ok(String::new());
        }
        let (written, wanted) = (self.inventory.policies().stages(), Vec::from_iter(wanted));
        self.inventory.add_printed(patch)?;
        let (effects, left) = self.compare(&written, &wanted)?;
        let mut lines = Vec::new();
        if left.iter().all(|opening| opening.rules.is_empty()) {
            lines
                .extend(format!("once it is added, {}", effects.text()).lines().map(str::to_owned));
        } else {
            lines.push("what this allows is unknown; add it, and run the command again".to_owned());
        }
        for manual in patch.manual.iter().filter(|manual| manual.rule.is_for_every_client()) {
            lines.push(format!(
                "the mesh then admits every client of {} on these ports",
                escaped(&manual.rule.subject.title)
            ));
        }
        lines.extend(
            effects.closed.map(|pair| format!("as a new policy, it blocks {}", escaped(&pair))),
        );
        Ok(format!("# {}\n", lines.join("\n").replace('\n', "\n# ")))
    }

    fn attempt(&mut self, wanted: &[&Wanted]) -> Result<Attempt, CommandError> {
        let patch = Patch::new(&self.inventory.user_files(&self.place), &missing_rules(wanted));
        let (new_policies, problem) = if patch.files.is_empty() {
            (Vec::new(), None)
        } else {
            self.inventory.read_patched(&self.place, &patch, self.global.selected_namespace())?
        };
        let (effects, left) = self.compare(&self.before, wanted)?;
        let is_printed =
            |rule: &MissingRule| patch.manual.iter().any(|manual| covers(&manual.rule, rule));
        let failure = if let Some(problem) = problem {
            Some(format!("the change would cause a problem: {problem}"))
        } else if let Some(pair) = &effects.closed {
            Some(format!("the change would block {pair}"))
        } else if left
            .iter()
            .all(|opening| opening.obstacles.is_empty() && opening.rules.iter().all(is_printed))
        {
            None
        } else {
            Some("the change has no effect on what the files deploy; a patch or labels of a kustomization may undo it".to_owned())
        };
        Ok(Attempt { patch, new_policies, effects, failure })
    }

    fn revert(&mut self, attempt: &Attempt) -> Result<(), CommandError> {
        self.inventory.revert(
            &self.place,
            (&attempt.patch, &attempt.new_policies),
            self.global.selected_namespace(),
        )
    }

    /// What the inventory allows besides `wanted` and `before`, and what each connection still lacks.
    fn compare(
        &self,
        before: &[Reachability],
        wanted: &[&Wanted],
    ) -> Result<(SideEffects, Vec<Opening>), CommandError> {
        let loaded = self.inventory.policies();
        let (after, context) = (loaded.stages(), loaded.query_context(&self.global));
        let workloads = context.workloads_with_endpoints();
        let openings: Vec<_> = wanted.iter().map(|connection| &connection.opening).collect();
        let mut effects = SideEffects::default();
        for (old, new) in before.iter().zip(&after) {
            let snapshots = [old, new].map(|reach| ReachabilitySnapshot {
                reach,
                index: &loaded.index,
                workloads: &workloads,
            });
            effects.add(SideEffects::new(snapshots, &openings));
        }
        let mut left = Vec::new();
        for connection in wanted {
            left.push(connection.request.evaluate(&context, &after)?.1);
        }
        Ok((effects, left))
    }
}

/// The first policy that lacks the rule, if netenf has written all of these.
fn own_policy(rule: &MissingRule) -> Option<&PolicyObject> {
    let mut policies = rule.policies.iter().map(|policy| &policy.object);
    let first = policies.clone().next()?;
    policies.all(|object| object.written_as() == WrittenAs::Netenf).then_some(first)
}

/// The rules of all connections, each once.
fn missing_rules(wanted: &[&Wanted]) -> Vec<MissingRule> {
    let mut rules: Vec<MissingRule> = Vec::new();
    for rule in wanted.iter().flat_map(|connection| &connection.opening.rules) {
        let is_known = |port: &_| {
            rules.iter().any(|known| {
                covers(known, rule) && known.lookups == rule.lookups && known.ports.contains(port)
            })
        };
        let ports: Vec<_> = rule.ports.iter().copied().filter(|port| !is_known(port)).collect();
        if !ports.is_empty() {
            rules.push(MissingRule { ports, ..rule.clone() });
        }
    }
    rules
}

/// Whether `wide` is for the policy of `rule`, and for its peer or a network that contains it.
fn covers(wide: &MissingRule, rule: &MissingRule) -> bool {
    match (&wide.peer, &rule.peer) {
        (Target::Block(network), Target::Block(block)) if network.contains(block) => {
            wide.has_same_ends(&MissingRule { peer: wide.peer.clone(), ..rule.clone() })
        }
        _ => wide.has_same_ends(rule),
    }
}
