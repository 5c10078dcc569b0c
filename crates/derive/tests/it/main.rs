//! Derives policies from manifests in YAML. `manifest` is a helper; the other modules are tests.
#![expect(clippy::panic, clippy::unwrap_used, reason = "helpers of tests fail as tests do")]
#![expect(clippy::disallowed_types, reason = "the interpreter is the independent judge")]

mod backends;
mod cilium;
mod connections;
mod exposure;
mod gaps;
mod infrastructure;
mod intents;
mod manifest;
mod operands;
mod order;
mod properties;
mod proposals;
mod reports;
mod score;
mod unrendered;

/// The evaluator of these policies, without any other object.
fn evaluator(
    policies: &[netenf_policy::Policy],
) -> netenf_analysis::expected_pods::ExpectedPods<'static> {
    let policies: Vec<_> = policies.iter().cloned().map(Into::into).collect();
    netenf_analysis::expected_pods::ExpectedPods::new(Box::leak(Box::default()), policies.leak())
}
