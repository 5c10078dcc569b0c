//! `get -o tree`: each workload with its proposals and policies, and their peers and ports.

use std::collections::BTreeMap;

use netenf_analysis::endpoint::parse_workload;
use netenf_api::{ConditionType, Direction, Mode};
use netenf_proposals::lifecycle::{MatchedEvidence, RuleWithEvidence, rules_with_evidence};
use netenf_proposals::native_policy::NativePolicyKind;
use netenf_proposals::text::{PeerNames, port_text};
use netenf_store::Resource;

use crate::error::CommandError;
use crate::output::{self, escaped_line};

/// Stands for the namespace if none is given; no real namespace has this name.
const ANY_NAMESPACE: &str = "*";

/// The filters of the tree. `--server` is taken: it is kubectl's flag for the API server.
#[derive(Debug, clap::Args)]
pub(super) struct TreeArgs {
    /// With -o tree, show only what was learned with this workload as the client
    #[arg(long, value_name = "WORKLOAD")]
    from: Option<String>,
    /// With -o tree, show only what was learned with this workload as the server
    #[arg(long, value_name = "WORKLOAD")]
    to: Option<String>,
}

/// The wanted client and server as `NAMESPACE/KIND/NAME`.
struct Filter {
    client: Option<String>,
    server: Option<String>,
}

struct TreeNode {
    label: String,
    children: Vec<TreeNode>,
}

// === impl TreeArgs ===

impl TreeArgs {
    pub(super) fn has_filter(&self) -> bool {
        self.from.is_some() || self.to.is_some()
    }

    /// Draws objects.
    pub(super) fn text<'a>(
        &self,
        objects: impl Iterator<Item = &'a Resource>,
        namespace: Option<&str>,
    ) -> Result<String, CommandError> {
        let parse = |text: &String| full_name(text, namespace);
        let filter = Filter {
            client: self.from.as_ref().map(parse).transpose()?,
            server: self.to.as_ref().map(parse).transpose()?,
        };
        let mut workloads: BTreeMap<String, Vec<TreeNode>> = BTreeMap::new();
        for object in objects {
            let key = object.key();
            let target = object.target_ref().map_or_else(|| "<none>".to_owned(), output::workload);
            let workload = format!("{}/{target}", key.namespace);
            let mut children = filter.allowed(object, &workload);
            children.extend(filter.uncovered(object, &workload));
            if !children.is_empty() || !self.has_filter() {
                children.extend(native_policy(object));
                let label = format!("{} ({})", key.name, super::state(object));
                workloads.entry(workload).or_default().push(TreeNode { label, children });
            }
        }
        if workloads.is_empty() && self.has_filter() {
            output::report("nothing matches --from and --to; -o tree alone shows all names");
        }
        Ok(workloads
            .into_iter()
            .map(|(label, children)| TreeNode { label, children }.text(""))
            .collect())
    }
}

// === impl Filter ===

impl Filter {
    /// One node for each peer of the spec.
    fn allowed(&self, object: &Resource, workload: &str) -> Vec<TreeNode> {
        let rules = rules_with_evidence(object);
        let names = PeerNames::new(rules.iter(), &object.key().namespace);
        let mut peers: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for rule in rules.iter().filter(|rule| self.matches(rule.direction, workload, &seen(rule)))
        {
            let peer = format!("{} {}", arrow(rule.direction), names.get(&rule.peer));
            peers.entry(peer).or_default().push(port_text(rule.port.as_ref()));
        }
        peers
            .iter()
            .map(|(peer, ports)| TreeNode::leaf(format!("{peer}  {}", ports.join(", "))))
            .collect()
    }

    fn uncovered(&self, object: &Resource, workload: &str) -> Vec<TreeNode> {
        let nodes = object.uncovered().iter().filter_map(|item| {
            let (direction, peer) = (object.direction()?, output::peer(&item.peer));
            let label = format!(
                "{} {peer}  uncovered: {} [{}]",
                arrow(direction),
                output::uncovered_reason(item.reason),
                item.id
            );
            self.matches(direction, workload, &[peer]).then(|| TreeNode::leaf(label))
        });
        nodes.collect()
    }

    fn matches(&self, direction: Direction, workload: &str, peers: &[String]) -> bool {
        let (own, other) = match direction {
            Direction::Egress => (&self.client, &self.server),
            Direction::Ingress => (&self.server, &self.client),
        };
        own.as_ref().is_none_or(|wanted| is_named(workload, wanted))
            && other.as_ref().is_none_or(|wanted| peers.iter().any(|peer| is_named(peer, wanted)))
    }
}

// === impl TreeNode ===

impl TreeNode {
    fn leaf(label: String) -> Self {
        Self { label, children: Vec::new() }
    }

    fn text(&self, indent: &str) -> String {
        let mut text = escaped_line(&self.label) + "\n";
        for (number, child) in (1..).zip(&self.children) {
            let (branch, below) = if number == self.children.len() {
                ("└─ ", "   ")
            } else {
                ("├─ ", "│  ")
            };
            text.extend([indent, branch, &child.text(&format!("{indent}{below}"))]);
        }
        text
    }
}

/// The object that enforces a policy in protect mode, with what the agent reports about it.
fn native_policy(object: &Resource) -> Option<TreeNode> {
    (object.mode_in_force() == Some(Mode::Protect)).then(|| {
        let kind = NativePolicyKind::of(object.backend()).as_str().to_lowercase();
        let reason = object
            .condition(ConditionType::Enforced.as_str())
            .map(|it| format!(" ({})", it.reason));
        TreeNode::leaf(format!("{kind}/{}{}", object.key().name, reason.unwrap_or_default()))
    })
}

fn full_name(text: &str, namespace: Option<&str>) -> Result<String, CommandError> {
    let workload = parse_workload(text, namespace.or(Some(ANY_NAMESPACE)))?;
    Ok(format!("{}/{}/{}", workload.namespace, workload.kind.to_lowercase(), workload.name))
}

fn is_named(workload: &str, wanted: &str) -> bool {
    wanted.strip_prefix(ANY_NAMESPACE).map_or(workload == wanted, |end| workload.ends_with(end))
}

/// The peers that were observed for a rule.
fn seen(rule: &RuleWithEvidence<'_>) -> Vec<String> {
    match &rule.evidence {
        MatchedEvidence::None => Vec::new(),
        MatchedEvidence::Certain(all) | MatchedEvidence::Possible(all) => {
            all.iter().map(|one| output::peer(&one.peer)).collect()
        }
    }
}

const fn arrow(direction: Direction) -> &'static str {
    match direction {
        Direction::Egress => "->",
        Direction::Ingress => "<-",
    }
}
