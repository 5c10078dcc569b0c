//! Policies that people wrote.

use super::*;

/// The files that their enforcers refuse, each with a part of the reason.
const REFUSED: &[(&str, &str)] = &[
    ("cilium-requires-rule", "was removed in Cilium 1.19"),
    ("tigera-allow-cluster-ips", "nets[0]: is not a CIDR"),
    ("tigera-allow-host-unreachable", "icmp.code: is not an integer"),
    ("tigera-allow-ping-in-cluster", "icmp.type: is not an integer"),
    ("tigera-allow-to-pods", "nets[0]: is not a CIDR"),
    ("tigera-allow-traffic-hostendpoints", "types[1]: is not a string"),
    ("tigera-foo-and-bar", "needs the protocol TCP, UDP or SCTP"),
];

#[test]
#[ignore = "needs ../shared; `make test-all` runs it"]
fn every_policy_is_read_or_refused_for_the_reason_of_its_enforcer() {
    let Some(shared) = netenf_testkit::shared() else { return };
    let (mut count, mut refused) = (0, Vec::new());
    for language in ["calico", "cilium", "istio"] {
        for entry in std::fs::read_dir(shared.join("corpora/policies").join(language)).unwrap() {
            let path = entry.unwrap().path();
            let Some(name) = path.file_name().unwrap().to_str().unwrap().strip_suffix(".yaml")
            else {
                continue;
            };
            let index = index(&[std::fs::read_to_string(&path).unwrap()]);
            for diagnostic in diagnostics(&index) {
                assert!(
                    !diagnostic.contains("is not known")
                        || name.starts_with("tigera-")
                        || name.starts_with("azure-"),
                    "{name}: {diagnostic}"
                );
                if diagnostic.contains("refused") {
                    refused.push((name.to_owned(), diagnostic));
                }
            }
            let answer = answer(&index, PolicyScope::AssumeProtect, "web", "api:8080");
            assert_eq!(
                answer.explanation.is_allowed(),
                answer.verdict == Verdict::Allowed,
                "{name}"
            );
            count += 1;
        }
    }
    assert_eq!(count, 185);
    refused.sort();
    let is_expected =
        |((name, diagnostic), (expected, reason)): (&(String, String), &(&str, &str))| {
            name == expected && diagnostic.contains(reason)
        };
    assert!(
        refused.len() == REFUSED.len() && refused.iter().zip(REFUSED).all(is_expected),
        "{refused:#?}"
    );
}
