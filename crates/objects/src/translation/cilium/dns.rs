//! Domain names in Cilium's rules. A name only matches if Cilium's proxy saw its lookup, which needs
//! a DNS rule for that name in any policy of the pod.

use std::collections::BTreeMap;
use std::sync::Arc;

use netenf_learn::Timestamp;
use netenf_learn::wording::list_some;
use netenf_policy::dns::{DomainName, DomainPattern};
use netenf_policy::{Condition, Endpoint, NameGlob, Peer, Truth};

use super::peer::Peers;
use super::{Settings, Translator, selector, specs};
use crate::translation::field::{Field, Problem};
use crate::translation::{PolicyDocument, condition};

/// The pods that have DNS rules: by the namespace of the policy, and by the sorted names that they allow.
#[derive(Debug, Default)]
pub(crate) struct DnsRules {
    pods: BTreeMap<Option<Arc<str>>, PodsByNames>,
    /// When each policy was created, with its pods.
    created: Vec<(Timestamp, Condition)>,
}

type PodsByNames = BTreeMap<Vec<NameGlob>, Vec<Condition>>;

impl DnsRules {
    /// Adds the rules of a valid policy.
    pub(super) fn add(&mut self, document: &PolicyDocument, settings: &Settings) {
        let namespace = document.object().namespace;
        for spec in specs(document).unwrap_or_default() {
            let mut globs: Vec<NameGlob> = entries(&spec)
                .iter()
                .filter_map(|entry| Some(settings.pattern(glob(entry).ok()?)))
                .collect();
            globs.sort();
            if globs.iter().any(NameGlob::matches_all) {
                globs = NameGlob::parse("*").into_iter().collect();
            }
            if let Some(pods) = spec.member("endpointSelector").filter(|_| !globs.is_empty())
                && let Ok(subject) = selector::subject(&pods, namespace.as_deref(), settings)
            {
                let created = document.document["metadata"]["creationTimestamp"]
                    .as_str()
                    .and_then(|text| text.parse::<jiff::Timestamp>().ok());
                self.created.extend(
                    created
                        .map(|time| (Timestamp::from_seconds(time.as_second()), subject.clone())),
                );
                self.pods
                    .entry(namespace.clone())
                    .or_default()
                    .entry(globs)
                    .or_default()
                    .push(subject);
            }
        }
    }

    /// The names that a pod's DNS rules allow; none if it has no such rules.
    pub(crate) fn names_of(&self, pod: &Endpoint) -> Vec<&NameGlob> {
        let rules = self.reaching(pod.as_pod().map(|pod| &*pod.namespace));
        let selects = |subject: &Condition| subject.evaluate(pod) == Truth::Yes;
        rules.filter(|(_, pods)| pods.iter().any(selects)).flat_map(|(names, _)| names).collect()
    }

    /// Since when the proxy sees the lookups of a pod.
    pub(crate) fn proxied_since(&self, pod: &Endpoint) -> Option<Timestamp> {
        self.created
            .iter()
            .filter(|(_, subject)| subject.evaluate(pod) == Truth::Yes)
            .map(|(time, _)| *time)
            .min()
    }

    /// Whether `glob` is one name, and no pod of a policy of this namespace has a rule for it.
    fn lacks(&self, namespace: Option<&str>, glob: &NameGlob) -> bool {
        let lists = || self.reaching(namespace).map(|(names, _)| names);
        if lists().any(|names| names.binary_search(glob).is_ok()) {
            return false;
        }
        let text = glob.to_string();
        let name = DomainName::parse(&text).filter(|_| !text.contains('*'));
        name.is_some_and(|name| !lists().flatten().any(|allowed| allowed.matches(&name)))
    }

    /// The rules that may apply to the pods of a policy of this namespace.
    fn reaching(
        &self,
        namespace: Option<&str>,
    ) -> impl Iterator<Item = (&Vec<NameGlob>, &Vec<Condition>)> {
        let reaches =
            move |own: Option<&str>| own.is_none() || namespace.is_none() || own == namespace;
        self.pods
            .iter()
            .filter(move |(own, _)| reaches(own.as_deref()))
            .flat_map(|(_, rules)| rules)
    }
}

/// Whether a policy has DNS rules.
pub(super) fn has_rules(document: &PolicyDocument) -> bool {
    specs(document).unwrap_or_default().iter().any(|spec| !entries(spec).is_empty())
}

/// Translates `toFQDNs`.
pub(super) fn names(
    translator: &mut Translator<'_>,
    items: &[Field<'_>],
) -> Result<Vec<Peers>, Problem> {
    let globs = items
        .iter()
        .map(|item| Ok(translator.context.settings.pattern(glob(item)?)))
        .collect::<Result<Vec<_>, Problem>>()?;
    let any_of = |globs: &[NameGlob]| Condition::any(globs.iter().cloned().map(Condition::Name));
    if translator.nodes.is_some() {
        let unknown = translator.findings.unknown(items[0].problem("has names for nodes"));
        let names = Condition::all([any_of(&globs), unknown]);
        return Ok(vec![Peers::for_all_pods(condition::peers(names))]);
    }
    let mut alternatives = Vec::new();
    for (resolved, subjects) in translator.context.dns.reaching(translator.namespace) {
        let covers_all =
            |subject: &Condition| *subject == translator.subject || *subject == Condition::ALWAYS;
        let is_for_all_pods = subjects.iter().any(covers_all);
        let resolves_all = resolved.iter().any(NameGlob::matches_all)
            || globs.iter().all(|glob| resolved.binary_search(glob).is_ok());
        let peers = if resolves_all {
            plain(&globs)
        } else {
            condition::peers(Condition::all([any_of(&globs), any_of(resolved)]))
        };
        if is_for_all_pods && resolves_all {
            return Ok(vec![Peers::for_all_pods(peers)]);
        }
        let subject = if is_for_all_pods {
            Condition::ALWAYS
        } else {
            Condition::any(subjects.iter().cloned())
        };
        alternatives.push(Peers { subject, peers });
    }
    let dns = &translator.context.dns;
    let unlisted: Vec<_> = items
        .iter()
        .zip(&globs)
        .filter(|(_, glob)| dns.lacks(translator.namespace, glob))
        .collect();
    if alternatives.is_empty() {
        let problem =
            items[0].problem("needs a rule with rules.dns for the DNS pods, and no policy has one");
        translator.findings.report_idle_names(problem);
    } else if let Some((item, _)) = unlisted.first() {
        let names = list_some(unlisted.iter().map(|(_, glob)| glob), 3);
        let problem = item.problem(format!("needs a rule with rules.dns for {names}"));
        translator.findings.report_idle_names(problem);
    }
    Ok(alternatives)
}

/// Reads `matchName` or `matchPattern`.
pub(super) fn glob(item: &Field<'_>) -> Result<NameGlob, Problem> {
    item.reject_unknown_members(&["matchName", "matchPattern"])?;
    let (name, pattern) = (item.text_of("matchName")?, item.text_of("matchPattern")?);
    if !name.is_empty() && !pattern.is_empty() {
        return Err(item.problem("has both matchName and matchPattern"));
    }
    let glob = NameGlob::parse(if name.is_empty() { pattern } else { name });
    glob.filter(|_| !name.contains('*')).ok_or_else(|| {
        item.problem("is longer than 255 characters, or has one that names cannot have")
    })
}

/// The names of one of our policies, as Cilium reads them in its companion.
pub(super) fn of_companion(patterns: Vec<DomainPattern>, settings: &Settings) -> Vec<Peer> {
    let peers = |pattern: DomainPattern| {
        if !(pattern.is_wildcard && settings.lacks_deep_patterns()) {
            return vec![Peer::Domains(vec![pattern])];
        }
        let globs: Vec<_> = pattern.by_depth().filter_map(|text| NameGlob::parse(&text)).collect();
        plain(&globs)
    };
    patterns.into_iter().filter(|_| settings.has_proxy()).flat_map(peers).collect()
}

fn plain(globs: &[NameGlob]) -> Vec<Peer> {
    let peer = |glob: &NameGlob| match glob.to_pattern().filter(|pattern| !pattern.is_wildcard) {
        Some(pattern) => Peer::Domains(vec![pattern]),
        None => Peer::Matching(Condition::Name(glob.clone()).into()),
    };
    globs.iter().map(peer).collect()
}

/// The entries of all DNS rules of a spec.
fn entries<'a>(spec: &Field<'a>) -> Vec<Field<'a>> {
    let rules = spec.list("egress").unwrap_or_default().into_iter();
    let ports = rules.flat_map(|rule| rule.list("toPorts").unwrap_or_default());
    ports
        .flat_map(|ports| {
            ports.member("rules").and_then(|rules| rules.list("dns").ok()).unwrap_or_default()
        })
        .collect()
}
