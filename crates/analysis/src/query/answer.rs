//! The answer to a query.

use netenf_policy::{Doubt, Endpoint, Explanation};

use crate::evaluator::connection::Verdict;
use crate::evaluator::connection::lookup::Lookup;
use crate::evaluator::reachability::{Answer, Outcome};

/// Whether a connection is allowed, and why.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct QueryAnswer {
    /// The verdict for all pairs of endpoints.
    pub verdict: Verdict,
    /// The explanation for a denied pair, or else for any pair.
    pub explanation: Explanation,
    /// The pair that the explanation is about.
    pub endpoints: (Endpoint, Endpoint),
    /// Number of pairs that policies can treat differently.
    pub pairs: usize,
    /// Number of them for which the connection is denied.
    pub denied: usize,
    /// A pair for which it is allowed, if it is denied for others. A pod and itself do not count.
    pub allowed_pair: Option<[Endpoint; 2]>,
    /// The verdicts of the address families, if these differ.
    pub families: Option<FamilyVerdicts>,
    /// The lookup of the server's name, if the client needs one and the connection is not denied.
    pub lookup: Option<Lookup>,
    /// What else decides whether the connection works, in words.
    pub remarks: Vec<String>,
    /// How the endpoints were found, in words.
    pub notes: Vec<String>,
}

/// Whether a connection is allowed over IPv4 and over IPv6.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FamilyVerdicts {
    /// Whether it is allowed over IPv4.
    pub ipv4: bool,
    /// Whether it is allowed over IPv6.
    pub ipv6: bool,
}

impl QueryAnswer {
    /// An answer with the verdict that follows from its pairs.
    pub(super) fn new(answer: Answer, notes: Vec<String>) -> Self {
        let verdict = match answer.outcome() {
            Outcome::Works => Verdict::Allowed,
            Outcome::WorksForSome | Outcome::Fails => Verdict::Denied,
            Outcome::Unknown => Verdict::Unknown,
        };
        let Answer {
            explanation,
            endpoints,
            ports,
            pairs,
            denied,
            doubt,
            depends_on_address,
            narrowing,
        } = answer;
        let narrowed =
            narrowing.iter().map(|rule| format!("allowed, narrowed by HTTP rules: {rule}"));
        let describe =
            |doubt: Doubt| if depends_on_address { doubt.reason } else { doubt.to_string() };
        let mut remarks: Vec<String> = doubt.into_iter().map(describe).chain(narrowed).collect();
        remarks.dedup();
        if denied > 0 {
            remarks.extend(ports.detour.as_ref().map(ToString::to_string));
        }
        Self {
            verdict,
            explanation,
            endpoints,
            pairs,
            denied,
            allowed_pair: None,
            families: None,
            lookup: None,
            remarks,
            notes,
        }
    }
}

impl std::fmt::Display for FamilyVerdicts {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let word = |is_allowed| if is_allowed { "allowed" } else { "denied" };
        write!(formatter, "IPv4 {}, IPv6 {}", word(self.ipv4), word(self.ipv6))
    }
}
