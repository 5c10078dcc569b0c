//! Completion candidates, as our completion program and the real kubectl print them.
//!
//! The test crates `it` and `interop` both include this file.

/// Checks what `complete` prints in a folder with the demo's proposals in `policies`.
pub(crate) fn assert_candidates(complete: impl Fn(&[&str]) -> String) {
    insta::assert_snapshot!(complete(&["pro"]), @"
    promote	Give a namespace or a workload policies that monitor, and then protect
    :4
    ");
    insta::assert_snapshot!(complete(&["promote", "--dir", "policies", ""]), @"
    deployment/api
    deployment/web
    statefulset/db
    statefulset/prometheus
    :4
    ");
    insta::assert_snapshot!(complete(&["get", "--dir", "policies", "-n", ""]), @"
    monitoring
    shop
    :4
    ");
    insta::assert_snapshot!(complete(&["diff", "--output=m"]), @"
    --output=markdown
    :4
    ");
    insta::assert_snapshot!(complete(&["promote", "--accept"]), @"
    --accept	Preflight checks to accept if they fail
    :4
    ");
    insta::assert_snapshot!(complete(&["learn", "--input-file", ""]), @":0");
    insta::assert_snapshot!(complete(&["get", "--dir", "nothere", ""]), @":4");
}
