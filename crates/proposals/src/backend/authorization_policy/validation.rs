//! The body for the istio backend, checked like Istio's validation of an `AuthorizationPolicy`.

use std::num::NonZeroU16;

use netenf_api::IstioPolicySpec;

use crate::backend::findings::{Findings, quoted};

pub(crate) fn validate(spec: &IstioPolicySpec, path: &str, findings: &mut Findings) {
    findings.selector(&format!("{path}.selector"), &spec.selector);
    for (index, rule) in spec.rules.iter().enumerate() {
        let path = format!("{path}.rules[{index}]");
        for (index, from) in rule.from.iter().enumerate() {
            let path = format!("{path}.from[{index}].source.principals");
            if from.source.principals.is_empty() {
                findings.error(path, "empty", "at least one identity");
                continue;
            }
            for (index, principal) in from.source.principals.iter().enumerate() {
                if principal.is_empty() {
                    let expected = "an identity such as cluster.local/ns/shop/sa/web";
                    findings.error(format!("{path}[{index}]"), quoted(principal), expected);
                }
            }
        }
        for (index, to) in rule.to.iter().enumerate() {
            let path = format!("{path}.to[{index}].operation.ports");
            if to.operation.ports.is_empty() {
                findings.error(path, "empty", "at least one port");
                continue;
            }
            for (index, port) in to.operation.ports.iter().enumerate() {
                if port.parse::<NonZeroU16>().is_err() {
                    let expected =
                        "a port number from 1 to 65535: Istio has neither ranges nor names";
                    findings.error(format!("{path}[{index}]"), quoted(port), expected);
                }
            }
        }
    }
}
