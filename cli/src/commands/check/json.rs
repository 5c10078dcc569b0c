//! The output of `check -o json`. `explain` names rules and policies in the same form.

use netenf_analysis::query::{Query, QueryAnswer, Verdict};
use netenf_api::Tier as ApiTier;
use netenf_objects::translation::api_tier;
use netenf_policy::{DecisionReason, ExplainedDecision, Layer, PolicyObject, RuleId, Tier};
use serde::Serialize;

use super::verdict_name;

/// The answer for one connection.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct AnswerJson<'a> {
    from: String,
    to: &'a str,
    port: u16,
    protocol: &'static str,
    verdict: &'static str,
    egress: DecisionJson,
    ingress: DecisionJson,
    pairs: usize,
    denied: usize,
    partly_allowed: bool,
    families: Option<FamiliesJson>,
    lookup: Option<LookupJson<'a>>,
    remarks: &'a [String],
    left_out: &'a [&'a str],
}

#[derive(Serialize)]
struct FamiliesJson {
    #[serde(rename = "IPv4")]
    ipv4: &'static str,
    #[serde(rename = "IPv6")]
    ipv6: &'static str,
}

#[derive(Serialize)]
struct LookupJson<'a> {
    name: &'a str,
    verdict: &'static str,
    reason: Option<&'a str>,
}

/// What the policies of one end decide.
#[derive(Serialize)]
pub(super) struct DecisionJson {
    verdict: &'static str,
    #[serde(flatten)]
    reason: ReasonJson,
    #[serde(skip_serializing_if = "Option::is_none")]
    nearest: Option<NearestJson>,
}

#[derive(Serialize)]
#[serde(tag = "reason")]
enum ReasonJson {
    NoPod,
    Itself,
    OwnNode,
    Default,
    Rule(RuleJson),
    NoRule { tier: ApiTier, policy: Option<PolicyJson>, policies: Vec<PolicyJson> },
}

/// The rule that comes closest to allowing a connection.
#[derive(Serialize)]
struct NearestJson {
    #[serde(flatten)]
    rule: RuleJson,
    lacked: Vec<String>,
}

/// Where a rule is written.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct RuleJson {
    tier: ApiTier,
    policy: PolicyJson,
    rule: usize,
    #[serde(skip_serializing_if = "Option::is_none")]
    rule_name: Option<String>,
    /// Set for a tier that Kubernetes does not define, such as one of Calico.
    #[serde(skip_serializing_if = "Option::is_none")]
    tier_name: Option<String>,
}

/// The object of a policy.
#[derive(Serialize)]
pub(crate) struct PolicyJson {
    kind: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    namespace: Option<String>,
    name: String,
}

impl<'a> AnswerJson<'a> {
    pub(super) fn new(query: &'a Query, answer: &'a QueryAnswer, left_out: &'a [&'a str]) -> Self {
        Self {
            from: query.from.to_string(),
            to: &query.to,
            port: query.port,
            protocol: query.protocol.name(),
            verdict: json_verdict(answer.verdict),
            egress: DecisionJson::new(&answer.explanation.egress),
            ingress: DecisionJson::new(&answer.explanation.ingress),
            pairs: answer.pairs,
            denied: answer.denied,
            partly_allowed: answer.allowed_pair.is_some(),
            families: answer.families.map(|families| FamiliesJson {
                ipv4: verdict_name(families.ipv4),
                ipv6: verdict_name(families.ipv6),
            }),
            lookup: answer.lookup.as_ref().map(|lookup| LookupJson {
                name: &lookup.name,
                verdict: json_verdict(lookup.verdict),
                reason: lookup.reason.as_deref(),
            }),
            remarks: &answer.remarks,
            left_out,
        }
    }
}

impl DecisionJson {
    pub(super) fn new(decision: &ExplainedDecision) -> Self {
        let reason = match &decision.reason {
            DecisionReason::NotAPod => ReasonJson::NoPod,
            DecisionReason::SamePod => ReasonJson::Itself,
            DecisionReason::OwnNode => ReasonJson::OwnNode,
            DecisionReason::Default => ReasonJson::Default,
            DecisionReason::Rule(rule) => ReasonJson::Rule(RuleJson::new(rule)),
            DecisionReason::Isolated(policies) => ReasonJson::NoRule {
                tier: ApiTier::NetworkPolicy,
                policy: policies.first().map(PolicyJson::new),
                policies: policies.iter().map(PolicyJson::new).collect(),
            },
        };
        let nearest = decision.nearest_rule.as_ref().map(|nearest| NearestJson {
            rule: RuleJson::new(&nearest.rule),
            lacked: nearest.mismatches.iter().map(|mismatch| format!("{mismatch:?}")).collect(),
        });
        Self { verdict: verdict_name(decision.is_allowed), reason, nearest }
    }
}

impl RuleJson {
    pub(crate) fn new(rule: &RuleId) -> Self {
        let is_standard = [Tier::ADMIN, Tier::NETWORK_POLICY, Tier::BASELINE]
            .iter()
            .any(|tier| tier.name == rule.tier.name);
        let has_own_name = rule.tier.layer == Layer::Network && !is_standard;
        Self {
            tier: api_tier(&rule.tier),
            policy: PolicyJson::new(&rule.policy),
            rule: rule.index,
            rule_name: rule.name.as_deref().map(str::to_owned),
            tier_name: if has_own_name { Some(rule.tier.name.to_string()) } else { None },
        }
    }
}

impl PolicyJson {
    pub(crate) fn new(object: &PolicyObject) -> Self {
        Self {
            kind: object.kind.to_string(),
            namespace: object.namespace.as_deref().map(str::to_owned),
            name: object.name.to_string(),
        }
    }
}

pub(super) fn json_verdict(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Allowed => verdict_name(true),
        Verdict::Denied => verdict_name(false),
        Verdict::Unknown => "unknown",
    }
}
