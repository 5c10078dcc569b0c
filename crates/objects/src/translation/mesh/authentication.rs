//! `PeerAuthentications`. The mode STRICT refuses clients without an identity.
//!
//! The policies are ordered from the narrowest to the widest, and among equals from the oldest.
//! Each decides about all ports, by denying or by passing on to the `AuthorizationPolicies`.

use std::collections::BTreeMap;

use netenf_policy::{
    Action, Condition, DefaultAction, Layer, MeshMode, Policy, Port, Protocol, Rule, Tier,
};

use super::{selected_pods, source, workload_selector};
use crate::translation::field::{Field, Problem};
use crate::translation::lookup::Lookup;
use crate::translation::output::{Findings, Output, for_subject, rule};
use crate::translation::{PolicyDocument, condition};

const TIER: Tier = Tier::named(Layer::Mesh, 1_000, "Authentication", DefaultAction::Pass);

/// What a policy is for, the widest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Scope {
    Mesh,
    Namespace,
    Workload,
}

/// A mode of mutual TLS, after `UNSET` was resolved.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Mode {
    Strict,
    Permissive,
    Disabled,
}

pub(super) fn translate(documents: &[&PolicyDocument], lookup: &dyn Lookup, output: &mut Output) {
    let scope = |document: &PolicyDocument| {
        let has_selector = workload_selector(&Field::of(&document.document, "spec"))
            .is_ok_and(|selector| !selector.is_empty());
        match (has_selector, lookup.is_root_namespace(document.object().key().0)) {
            (true, _) => Scope::Workload,
            (false, false) => Scope::Namespace,
            (false, true) => Scope::Mesh,
        }
    };
    let mut sorted: Vec<_> =
        documents.iter().map(|document| (scope(document), *document)).collect();
    // An object without a time is not in the cluster yet, so it is the newest.
    sorted.sort_by_key(|(scope, document)| {
        (*scope, document.document["metadata"]["creationTimestamp"].as_str().unwrap_or("~"))
    });
    let (mut of_mesh, mut of_namespaces) = (None, BTreeMap::new());
    let count = i32::try_from(sorted.len()).unwrap_or(0);
    for (position, (scope, document)) in (0..).zip(sorted) {
        output.add(document, |findings| {
            let (spec, object) = (Field::of(&document.document, "spec"), document.object());
            let namespace = object.key().0;
            let subject = selected_pods(&spec, namespace, lookup)?;
            let inherited =
                of_namespaces.get(namespace).copied().or(of_mesh).unwrap_or(Mode::Permissive);
            let own =
                spec.member("mtls").map_or(Ok(inherited), |settings| mode(&settings, inherited))?;
            let rules = rules(&spec, scope, (inherited, own), findings)?;
            match scope {
                Scope::Mesh => of_mesh = of_mesh.or(Some(own)),
                Scope::Namespace => drop(of_namespaces.entry(namespace.to_owned()).or_insert(own)),
                Scope::Workload if lookup.is_root_namespace(namespace) => {
                    findings.report(
                        spec.problem("has a selector in the root namespace"),
                        "Istio ignores the policy",
                    );
                    return Ok(Vec::new());
                }
                Scope::Workload => {}
            }
            let priority = position - scope as i32 * count;
            Ok(vec![Policy {
                priority,
                ingress: Some(rules),
                ..condition::policy(object.clone(), TIER, subject)
            }])
        });
    }
}

fn rules(
    spec: &Field<'_>,
    scope: Scope,
    (inherited, own): (Mode, Mode),
    findings: &mut Findings,
) -> Result<Vec<Rule>, Problem> {
    if !spec.value().is_null() {
        findings.ignore_members(spec, &["mtls", "portLevelMtls", "selector"])?;
    }
    let mut modes = Vec::new();
    for (key, settings) in
        spec.member("portLevelMtls").map_or(Ok(Vec::new()), |ports| ports.members())?
    {
        if scope != Scope::Workload {
            return Err(settings.problem("needs a selector"));
        }
        let port = key
            .parse()
            .ok()
            .filter(|port| *port > 0)
            .ok_or_else(|| settings.problem("is not a port"))?;
        modes.push((
            settings.path().to_owned(),
            mode(&settings, own)?,
            Some(vec![Port::numbers(Protocol::Tcp, port, port)]),
        ));
    }
    modes.push(("spec.mtls".to_owned(), own, None));
    let is_unset = spec.value()["mtls"]["mode"].as_str().is_none_or(|mode| mode == "UNSET");
    let mut rules = Vec::new();
    for (index, (path, mode, ports)) in modes.into_iter().enumerate() {
        let with = |action, clients| {
            rule((index, &path), action, condition::peers(clients), ports.clone())
        };
        let [mut ambient, sidecar] = [MeshMode::Ambient, MeshMode::Sidecar].map(Condition::Mesh);
        // Measured with Istio 1.30: in these two cases ztunnel ignores the mode of a port.
        let may_be_ignored = inherited == Mode::Strict
            && ((mode == Mode::Disabled && is_unset)
                || (mode == Mode::Strict && own == Mode::Permissive));
        if may_be_ignored {
            let reason = "below a STRICT policy, some versions of ztunnel ignore this port's mode";
            let pods = Condition::all([ambient, Condition::Unknown(reason.into())]);
            rules.push(for_subject(with(Action::Deny, source::has_identity().negated()), pods));
            ambient = Condition::NEVER;
        }
        match mode {
            Mode::Strict => rules.push(for_subject(
                with(Action::Deny, source::has_identity().negated()),
                Condition::any([ambient, sidecar]),
            )),
            Mode::Disabled => {
                let problem =
                    Problem { path: path.clone(), what: "turns mutual TLS off".to_owned() };
                findings.skip(
                    problem,
                    "sidecars then see no identities, and answers take clients to have theirs",
                );
            }
            Mode::Permissive => {}
        }
        rules.push(with(Action::Pass, Condition::ALWAYS));
    }
    Ok(rules)
}

fn mode(settings: &Field<'_>, inherited: Mode) -> Result<Mode, Problem> {
    settings.reject_unknown_members(&["mode"])?;
    match settings.text_of("mode")? {
        "" | "UNSET" => Ok(inherited),
        "STRICT" => Ok(Mode::Strict),
        "PERMISSIVE" => Ok(Mode::Permissive),
        "DISABLE" => Ok(Mode::Disabled),
        other => Err(settings.problem(format!("has the mode {other:?}"))),
    }
}
