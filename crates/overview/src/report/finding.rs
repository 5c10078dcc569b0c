//! What the audit finds.

use netenf_learn::wording::list_some;
use serde::Serialize;

use super::ObjectName;

/// The start of a fix that corrects a spelling.
pub(crate) const DID_YOU_MEAN: &str = "did you mean";

/// Something that is wrong with a policy, or wider than it needs to be.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Finding {
    /// The check that found it.
    pub check: Check,
    /// How grave it is.
    pub severity: Severity,
    /// The policy, or a Namespace.
    pub object: ObjectName,
    /// The path of the rule, unless it is about the whole object.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rule: Option<String>,
    /// What is wrong.
    pub message: String,
    /// What to do about it.
    pub fix: String,
    /// The rules to review in its place, as YAML.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub proposal: Option<String>,
    /// The ID of the connection, if a flow source reports that it is dropped or would be.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub connection: Option<String>,
    /// The reason in the annotation that accepts it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub accepted: Option<String>,
    /// The file of the object.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// The environments that have it, if several are audited.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub environments: Vec<String>,
    /// The positions of the workloads that it is about.
    #[serde(skip)]
    pub(crate) workloads: Vec<usize>,
    /// What stays the same when its rule moves or other workloads change: itself, and then its parts.
    #[serde(skip)]
    pub(crate) identity: Vec<String>,
}

/// How grave a finding is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Severity {
    /// The policies can be tidier or tighter.
    Low,
    /// A rule does not do what it seems to, or allows far more than is needed.
    Medium,
    /// Connections fail, or a workload is not protected although it seems to be.
    High,
}

/// What the audit looks for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
#[expect(missing_docs, reason = "`Check::description` says what each finds")]
pub enum Check {
    UnexpectedDenial,
    DeniedConnection,
    NotEnforced,
    NoPod,
    EmptyPeer,
    SplitPeer,
    ServicePort,
    NoDns,
    OneSided,
    AllowsEverything,
    AllowsBlocked,
    Metadata,
    Shadowed,
    WideRule,
    UnusedRule,
    OpenPort,
    DnsTcp,
    Opened,
    UndeclaredRule,
}

impl Finding {
    /// Whether its fix is another spelling. A typo is likely even where the files cannot prove it.
    pub(crate) fn is_about_typo(&self) -> bool {
        self.fix.starts_with(DID_YOU_MEAN)
    }

    /// The object, the rule and the environments.
    pub fn place(&self) -> String {
        let rule = self.rule.as_ref().map_or_default(|rule| format!(" {rule}"));
        match &self.environments[..] {
            [] => format!("{}{rule}", self.object),
            names => format!("{}{rule} in {}", self.object, list_some(names, 3)),
        }
    }
}

impl Severity {
    /// Its name in the output.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Low => "low",
            Self::Medium => "medium",
            Self::High => "high",
        }
    }
}

impl Check {
    /// All checks. New ones come last, so that the rules of SARIF keep their positions.
    pub const ALL: [Self; 19] = [
        Self::NotEnforced,
        Self::NoPod,
        Self::EmptyPeer,
        Self::SplitPeer,
        Self::ServicePort,
        Self::NoDns,
        Self::OneSided,
        Self::AllowsEverything,
        Self::Metadata,
        Self::Shadowed,
        Self::WideRule,
        Self::UnusedRule,
        Self::UnexpectedDenial,
        Self::DeniedConnection,
        Self::OpenPort,
        Self::DnsTcp,
        Self::AllowsBlocked,
        Self::Opened,
        Self::UndeclaredRule,
    ];

    /// Its name in the output and in annotations.
    pub const fn name(self) -> &'static str {
        self.texts().0
    }

    /// What it finds.
    pub const fn description(self) -> &'static str {
        self.texts().1
    }

    const fn texts(self) -> (&'static str, &'static str) {
        match self {
            Self::UnexpectedDenial => {
                ("unexpected-denial", "The enforcer denied what a rule allows")
            }
            Self::DeniedConnection => {
                ("denied-connection", "A declared or recorded connection is denied")
            }
            Self::OpenPort => ("open-port", "A rule with ports is wider than it looks"),
            Self::DnsTcp => ("dns-tcp", "DNS is allowed only by UDP"),
            Self::NotEnforced => ("not-enforced", "Nothing enforces a policy"),
            Self::NoPod => ("no-pod", "A policy selects no pod"),
            Self::EmptyPeer => ("empty-peer", "A peer selects no pod"),
            Self::SplitPeer => {
                ("split-peer", "Two peers stand where one with both selectors is meant")
            }
            Self::ServicePort => {
                ("service-port", "A rule has the port of a Service, not that of its pods")
            }
            Self::NoDns => ("no-dns", "Egress is allowed, but DNS is not"),
            Self::OneSided => ("one-sided", "One end allows what the other end denies"),
            Self::AllowsEverything => ("allows-everything", "A rule allows everything"),
            Self::AllowsBlocked => {
                ("allows-blocked", "A promotion made a rule from a blocked call")
            }
            Self::Opened => ("opened", "A change opens a workload that was protected"),
            Self::UndeclaredRule => {
                ("undeclared-rule", "No manifest declares a connection of a rule")
            }
            Self::Metadata => ("metadata", "Pods can reach the cloud's metadata address"),
            Self::Shadowed => ("shadowed", "Another rule decides all that a rule matches"),
            Self::WideRule => ("wide-rule", "A rule is far wider than its use"),
            Self::UnusedRule => ("unused-rule", "No recorded connection used a rule"),
        }
    }
}
