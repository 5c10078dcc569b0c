//! Guesses connections from optional keys that are not set: a program that reads `redis.server`
//! has a default for it, which is often the Service whose name ends with `redis`.

use crate::compiler::Compiler;
use crate::edge::{Evidence, Rule};
use crate::finding::FindingKind;
use crate::key::{Key, is_address_word};
use crate::peer::EdgeEnd;
use crate::service::{PortChoice, Service};
use crate::setting::Missing;
use crate::workload::Workload;

pub(super) fn add<'a>(
    compiler: &mut Compiler<'a, '_>,
    workload: &Workload<'a>,
    optional: &[Missing<'a>],
) {
    let Some(services) = compiler.inventory.services.get(&workload.id.namespace) else { return };
    let source = EdgeEnd::Workload(workload.id.clone());
    for (missing, key) in optional.iter().filter_map(|missing| Some((missing, missing.key?))) {
        let named = |phrase: &String| -> Option<Vec<&Service<'a>>> {
            let ending = format!("-{phrase}");
            let found =
                services.values().filter(|it| it.name == *phrase || it.name.ends_with(&ending));
            Some(found.collect::<Vec<_>>()).filter(|found| !found.is_empty())
        };
        let evidence = Evidence::new(Rule::Address, workload.document, &missing.path).into_hint();
        let evidence = Evidence { key: key.to_owned(), ..evidence };
        match phrases(&Key::new(key)).iter().find_map(named).as_deref() {
            None => {}
            Some([service]) if service.backends.contains(&workload.id) => {}
            Some([service]) => {
                let evidence = evidence.matching(service.describe());
                for port in service.ports.iter().filter(|port| !port.name.contains("metrics")) {
                    compiler.connect(&source, service, PortChoice::Exact(port.port), &evidence);
                }
            }
            Some(several) => {
                let names: Vec<&str> =
                    several.iter().map(|service| service.name.as_str()).collect();
                let message = format!(
                    "the key {key} is not set and could mean {}; set it",
                    names.join(" or ")
                );
                compiler.report(FindingKind::Ambiguous, &source, message);
            }
        }
    }
}

/// The endings of Service names that a key may mean, the longest first: the words before a word
/// such as `server`, with and without it.
fn phrases(key: &Key) -> Vec<String> {
    let words = key.words();
    let Some(end) =
        words.iter().rposition(|word| is_address_word(word)).filter(|_| !key.is_not_dialed())
    else {
        return Vec::new();
    };
    let starts = (0..end).filter(|start| !is_address_word(&words[*start]));
    starts.flat_map(|start| [words[start..=end].join("-"), words[start..end].join("-")]).collect()
}
