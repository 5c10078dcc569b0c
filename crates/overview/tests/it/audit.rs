//! Which findings the audit has, and how severe they are.

use netenf_analysis::preflight::{Certainty, DeclaredConnection};
use netenf_overview::{Check, Completeness, Severity, audit};
use rstest::rstest;

use crate::shop::{OPEN, call_to_db, db_allows, with_input};

fn findings(
    policy: &str,
    declared: &[DeclaredConnection],
    completeness: Completeness,
) -> Vec<(Check, Severity)> {
    let overview = with_input(policy, declared, completeness, audit);
    // No policy here restricts egress, so the metadata service is always reachable.
    let others = overview.findings.iter().filter(|finding| finding.check != Check::Metadata);
    others.map(|finding| (finding.check, finding.severity)).collect()
}

#[rstest]
#[case(Certainty::Certain, Severity::High)]
#[case(Certainty::Likely, Severity::Medium)]
#[case(Certainty::Possible, Severity::Low)]
fn a_denied_call_is_as_severe_as_it_is_certain(
    #[case] certainty: Certainty,
    #[case] expected: Severity,
) {
    let call = DeclaredConnection { certainty, ..call_to_db() };
    assert_eq!(
        findings(&db_allows("web", 9000), &[call], Completeness::Cluster),
        [(Check::DeniedConnection, expected)]
    );
}

#[rstest]
#[case::no_policy(OPEN, &[])]
#[case::port_of_the_pods(&db_allows("web", 5432), &[])]
#[case::port_of_the_service(&db_allows("web", 80), &[(Check::ServicePort, Severity::High)])]
fn the_port_of_a_service_is_reported_instead_of_the_denial(
    #[case] policy: &str,
    #[case] expected: &[(Check, Severity)],
) {
    assert_eq!(findings(policy, &[call_to_db()], Completeness::Cluster), expected);
}

#[rstest]
#[case(Completeness::Cluster, Severity::Medium)]
#[case(Completeness::Manifests, Severity::Low)]
fn a_peer_without_pods_is_low_if_files_may_lack_them(
    #[case] completeness: Completeness,
    #[case] expected: Severity,
) {
    assert_eq!(
        findings(&db_allows("frontend", 5432), &[], completeness),
        [(Check::EmptyPeer, expected)]
    );
}
