//! The arguments that select several whole namespaces.

use clap::Arg;
use clap::builder::Resettable;
use netenf_policy::Selector;
use netenf_workspace::step::NamespaceSet;

use super::{Selection, SelectorFlag, parse_namespace};
use crate::args::GlobalArgs;
use crate::error::CommandError;
use crate::wiring::several_namespaces::SeveralNamespaces;

/// Gives the names their help for a verb that takes several namespaces.
pub(crate) fn describe_namespaces(names: Arg) -> Arg {
    names.help("Workloads (KIND/NAME or NAMESPACE/KIND/NAME), names of proposals and policies, one or more namespace/NAME, or the word namespaces with -l or -A")
}

/// Lets `--selector` stand beside the word `namespaces`. [`Selection::several_namespaces`] refuses it
/// beside other names.
pub(crate) fn allow_namespaces(selector: Arg) -> Arg {
    selector.conflicts_with(Resettable::<clap::Id>::Reset).help(
        "Select by the labels of the objects and of their pod selectors, such as app=web; after the word namespaces, by the labels of namespaces",
    )
}

impl Selection {
    /// The namespaces of several `namespace/NAME`, or of `namespaces` with `-l` or `-A`.
    pub(crate) fn several_namespaces(
        &self,
        global: &GlobalArgs,
    ) -> Result<Option<SeveralNamespaces>, CommandError> {
        if matches!(&*self.names, [word] if ["namespace", "namespaces", "ns"].contains(&&**word)) {
            let (selector, flags) = match &self.selector {
                Some(SelectorFlag { selector, text }) if !selector.is_empty() => {
                    (selector.clone(), vec!["-l", text])
                }
                None if global.all_namespaces => (Selector::default(), vec!["-A"]),
                // An empty variable in a script must not select the whole cluster.
                Some(_) | None => {
                    return Err(CommandError::usage("no namespaces are selected")
                        .with_hint("add -l SELECTOR or -A, or write namespace/NAME"));
                }
            };
            let words = ["namespaces"].into_iter().chain(flags).map(str::to_owned).collect();
            return Ok(Some(SeveralNamespaces { set: NamespaceSet::Selected(selector), words }));
        }
        if self.selector.is_some() && !self.names.is_empty() {
            return Err(CommandError::usage("--selector cannot be used with names")
                .with_hint("give one of them; namespaces -l SELECTOR selects whole namespaces"));
        }

        let names: Option<Vec<_>> = self.names.iter().map(|name| parse_namespace(name)).collect();
        Ok(names.filter(|names| names.len() > 1).map(|names| SeveralNamespaces {
            words: names.iter().map(|name| format!("namespace/{name}")).collect(),
            set: NamespaceSet::named(names),
        }))
    }

    /// The same for a verb that takes no `--direction` with them.
    pub(crate) fn several_whole_namespaces(
        &self,
        global: &GlobalArgs,
    ) -> Result<Option<SeveralNamespaces>, CommandError> {
        let namespaces = self.several_namespaces(global)?;
        if namespaces.is_some() && self.direction.is_some() {
            return Err(CommandError::usage(
                "this command does not take --direction with whole namespaces",
            )
            .with_hint(
                "for one direction of the workloads, write --all -n NAMESPACE --direction ...",
            ));
        }
        Ok(namespaces)
    }
}
