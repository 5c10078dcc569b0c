//! Prints the rules that apply to a workload in one direction, in the order of evaluation.

use netenf_analysis::reachability::{ApplyingPolicies, ApplyingPolicy, Isolation};
use netenf_api::Mode;
use netenf_policy::{Action, Direction, Policy, Rule, RuleId};
use serde::Serialize;

use crate::commands::check::json::{PolicyJson, RuleJson};
use crate::output::{self, Table};

/// The policies of the network layer for a workload in one direction.
pub(super) struct DirectionRules {
    pub(super) direction: Direction,
    pub(super) applying: ApplyingPolicies,
}

/// A policy for Istio that selects a workload. It restricts TCP connections to its pods, beside
/// the network policies.
pub(super) struct MeshRules {
    pub(super) applying: ApplyingPolicy,
    pub(super) mode: Mode,
}

/// [`DirectionRules`] as JSON.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct RulesJson {
    isolated_by: Vec<PolicyJson>,
    default: &'static str,
    rules: Vec<NetworkRuleJson>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct NetworkRuleJson {
    #[serde(flatten)]
    place: RuleJson,
    action: String,
    peers: Vec<String>,
    ports: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    restriction: Option<String>,
    all_pods: bool,
    asked: bool,
}

/// [`MeshRules`] as JSON.
#[derive(Serialize)]
pub(super) struct MeshPolicyJson {
    policy: String,
    mode: Mode,
    rules: Vec<MeshRuleJson>,
}

#[derive(Serialize)]
struct MeshRuleJson {
    peers: Vec<String>,
    ports: Vec<String>,
    #[serde(flatten)]
    details: Option<MeshDetailsJson>,
}

#[derive(Serialize)]
struct MeshDetailsJson {
    action: String,
    restriction: Option<String>,
}

impl DirectionRules {
    pub(super) fn text(&self) -> String {
        let name = self.direction.name();
        let isolated = format!("isolated by {}: denied unless a rule allows it", self.isolating());
        let isolation = match self.applying.isolation {
            Isolation::HostNetwork => {
                "on the host network: policies for pods do not apply".to_owned()
            }
            Isolation::NoPod => "not isolated: allowed unless a rule denies it".to_owned(),
            Isolation::SomePods => format!("some pods {isolated}"),
            Isolation::AllPods => isolated,
        };
        format!("{name}  {isolation}\n{}", table(self.rules(), "  "))
    }

    /// Describes policies in monitor mode: what they would do if they protected.
    pub(super) fn monitoring_text(&self) -> String {
        let pods = match self.applying.isolation {
            Isolation::HostNetwork | Isolation::NoPod => return String::new(),
            Isolation::SomePods => " of some pods",
            Isolation::AllPods => "",
        };
        let verb =
            if self.applying.isolating().count() == 1 { "only monitors" } else { "only monitor" };
        let others = if self.rules().next().is_none() { "" } else { " but these" };
        format!(
            "  {} {verb}; protect mode would deny all connections{pods}{others}\n{}",
            self.isolating(),
            table(self.rules(), "    ")
        )
    }

    /// Policies in monitor mode, with what they would do if they protected; null without any.
    pub(super) fn monitoring_json(&self) -> Option<RulesJson> {
        match self.applying.isolation {
            Isolation::HostNetwork | Isolation::NoPod => None,
            Isolation::SomePods | Isolation::AllPods => Some(self.json()),
        }
    }

    pub(super) fn json(&self) -> RulesJson {
        let rules = self.rules().map(|(applying, id, rule)| NetworkRuleJson {
            place: RuleJson::new(&id),
            action: format!("{:?}", rule.action),
            peers: output::peers(rule),
            ports: output::ports(rule),
            restriction: output::restriction(rule),
            all_pods: applying.selects_all,
            asked: applying.is_evaluated,
        });
        let default = match self.applying.isolation {
            Isolation::HostNetwork | Isolation::NoPod => "allow",
            Isolation::SomePods => "partly",
            Isolation::AllPods => "deny",
        };
        let isolated_by = self.applying.isolating().map(PolicyJson::new).collect();
        RulesJson { isolated_by, default, rules: rules.collect() }
    }

    fn rules(&self) -> impl Iterator<Item = Line<'_>> {
        self.applying.policies.iter().flat_map(|applying| lines(applying, self.direction))
    }

    fn isolating(&self) -> String {
        self.applying.isolating().map(ToString::to_string).collect::<Vec<_>>().join(", ")
    }
}

impl MeshRules {
    pub(super) fn text(&self) -> String {
        if !self.applying.policy.tier.isolates() {
            let object = &self.applying.policy.object;
            return format!(
                "  {object} comes before the policies that allow (Istio)\n{}",
                table(self.rules(), "    ")
            );
        }
        let effect = match self.mode {
            Mode::Monitor => "only monitors; protect mode would deny",
            Mode::Protect => "denies",
        };
        let others = if self.rules().next().is_none() { "" } else { " but these" };
        let object = &self.applying.policy.object;
        format!(
            "  {object} {effect} all TCP connections{others} (Istio)\n{}",
            table(self.rules(), "    ")
        )
    }

    pub(super) fn json(&self) -> MeshPolicyJson {
        let rules = self.rules().map(|(.., rule)| MeshRuleJson {
            peers: output::peers(rule),
            ports: output::ports(rule),
            details: rule.details.as_ref().map(|_| MeshDetailsJson {
                action: format!("{:?}", rule.action),
                restriction: output::restriction(rule),
            }),
        });
        let policy = self.applying.policy.object.to_string();
        MeshPolicyJson { policy, mode: self.mode, rules: rules.collect() }
    }

    fn rules(&self) -> impl Iterator<Item = Line<'_>> {
        lines(&self.applying, Direction::Ingress)
    }
}

/// A rule with its policy.
type Line<'a> = (&'a ApplyingPolicy, RuleId, &'a Rule);

fn lines(applying: &ApplyingPolicy, direction: Direction) -> impl Iterator<Item = Line<'_>> {
    let policy: &Policy = &applying.policy;
    let rules = policy.rules(direction).into_iter().flatten().enumerate();
    rules.map(move |(index, rule)| (applying, RuleId::written(policy, index, rule), rule))
}

/// The rules, one on a line.
fn table<'a>(lines: impl Iterator<Item = Line<'a>>, indent: &str) -> String {
    let mut table = Table::new(&["", "", "", "", ""]);
    for (applying, id, rule) in lines {
        let action = match rule.action {
            Action::Accept => "allow",
            Action::Deny => "deny",
            Action::Pass => "pass",
        };
        let note = match (applying.is_evaluated, applying.selects_all) {
            (false, _) => "(no effect: isolated)",
            (true, false) => "(some pods)",
            (true, true) => "",
        };
        let (peers, ports) = (output::peers(rule).join(" or "), output::ports(rule).join(", "));
        table.row(vec![
            action.to_owned(),
            peers,
            format!("on {ports}"),
            id.to_string(),
            output::restriction(rule).map_or_else(
                || note.to_owned(),
                |restriction| format!("({restriction}) {note}").trim_end().to_owned(),
            ),
        ]);
    }
    let mut text = String::new();
    for line in table.text(false).lines() {
        text.push_str(&format!("{indent}{}\n", line.trim_end_matches("<none>").trim_end()));
    }
    text
}
