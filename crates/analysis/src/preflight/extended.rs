//! Checks that the cluster's enforcer can enforce the extended rules. This cannot be accepted: the
//! connections of a rule that is not enforced would be denied.

use netenf_api::{ConditionReason, ConditionType};
use netenf_learn::ClusterLookup as _;
use netenf_learn::wording::list_some;
use netenf_objects::Enforcer;
use netenf_policy::{ExtendedSupport, ExtendedTarget};
use netenf_proposals::advice;
use netenf_proposals::backend::extended;
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::native_policy::{companion_refusal, unenforceable_targets};
use netenf_proposals::text::Subcommand;

use super::cluster::finding;
use super::{Check, CheckName, CheckResult, PreflightInput, failure, item};

const NAME: CheckName = CheckName::ExtendedRules;

/// How many addresses of one rule are listed.
const MAX_ADDRESSES: usize = 4;

pub(super) fn check(input: &PreflightInput<'_>) -> Option<Check> {
    let rules = Some(input.object.extended_rules()).filter(|rules| !rules.is_empty())?;
    let support = input.index.extended_support().or(input.enforcer.extended_support());
    let unenforceable = support.map(|support| unenforceable_targets(rules, support));
    let details = unenforceable.iter().flatten().map(|target| describe(input.object, target));
    let enforcer = match input.enforcer {
        Enforcer::Present { name }
            if support == input.enforcer.extended_support()
                || support != Some(ExtendedSupport::Unsupported) =>
        {
            name
        }
        Enforcer::Present { .. } => "one of the cluster's several enforcers",
        Enforcer::Absent { .. } | Enforcer::Unknown => "the cluster",
    };
    if let Some(check) =
        finding(NAME, &format!("rules that {enforcer} cannot enforce"), details.collect())
    {
        let hint = advice![
            "change each to a CIDR in ",
            Subcommand::Review,
            ", or roll back and allow the peer with --addresses or --cidr"
        ];
        return Some(Check { hint: Some(hint), ..check });
    }
    if let Some(refusal) = companion_refusal(input.index, input.object) {
        return Some(failure(
            NAME,
            refusal,
            advice![
                "change the rules in ",
                Subcommand::Review,
                ", or the settings in cilium-config"
            ],
        ));
    }
    // The agent also knows the versions of the node agents.
    let condition = input.object.condition(ConditionType::WouldDeny.as_str());
    if let Some(condition) = condition
        .filter(|own| input.is_live && own.reason == ConditionReason::Unenforceable.as_str())
    {
        let hint = "do what the agent says, and promote again";
        return Some(failure(NAME, format!("the agent reports: {}", condition.message), hint));
    }
    Some(match unenforceable {
        Some(_) => item(NAME, CheckResult::Pass, format!("{enforcer} enforces the extended rules")),
        None => {
            let message = "only Cilium and netenf's node agents enforce extended rules (for names, nodes or the API server), and the enforcer is unknown";
            Check::failed(CheckName::Unknown, message, "name the network plugin with --enforcer")
        }
    })
}

/// The peer of a rule, with the addresses that could take its place.
fn describe(object: &Resource, target: &ExtendedTarget) -> String {
    let own = object.evidence().iter().filter(|entry| {
        extended::of_rule(&entry.peer, entry.selector.as_ref())
            .is_some_and(|own| target.contains(&own))
    });
    let mut addresses: Vec<&String> = own.flat_map(|entry| &entry.peer.addresses).collect();
    addresses.sort();
    addresses.dedup();
    if addresses.is_empty() {
        return target.to_string();
    }
    format!("{target}, seen at {}", list_some(addresses, MAX_ADDRESSES))
}
