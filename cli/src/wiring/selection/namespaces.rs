//! The arguments that select whole namespaces.

use clap::Arg;
use clap::builder::Resettable;
use netenf_objects::Index;
use netenf_policy::Selector;
use netenf_store::Stored;
use netenf_workflow::StoreView as _;
use netenf_workspace::Session;
use netenf_workspace::step::{self, Targets};

use super::{Selection, SelectorFlag, parse_namespace};
use crate::args::GlobalArgs;
use crate::error::CommandError;

/// Gives the names their help for a verb that takes several namespaces.
pub(crate) fn describe_namespaces(names: Arg) -> Arg {
    names.help("Workloads (KIND/NAME or NAMESPACE/KIND/NAME), names of proposals and policies, one or more namespace/NAME, or the word namespaces with -l or -A")
}

/// Lets `--selector` stand beside the word `namespaces`. [`Selection::namespaces`] refuses it beside
/// other names.
pub(crate) fn allow_namespaces(selector: Arg) -> Arg {
    selector.conflicts_with(Resettable::<clap::Id>::Reset).help(
        "Select by the labels of the objects and of their pod selectors, such as app=web; after the word namespaces, by the labels of namespaces",
    )
}

impl Selection {
    /// The namespaces of `namespace/NAME`, or of `namespaces` with `-l` or `-A`; `None` for workloads.
    pub(crate) fn namespaces(&self, global: &GlobalArgs) -> Result<Option<Targets>, CommandError> {
        if self.has_word_namespaces() {
            return match &self.selector {
                Some(SelectorFlag { selector, .. }) if !selector.is_empty() => {
                    Ok(Some(Targets::Selected(selector.clone())))
                }
                None if global.all_namespaces => Ok(Some(Targets::Selected(Selector::default()))),
                // An empty variable in a script must not select the whole cluster.
                Some(_) | None => Err(CommandError::usage("no namespaces are selected")
                    .with_hint("add -l SELECTOR or -A, or write namespace/NAME")),
            };
        }
        if self.selector.is_some() && !self.names.is_empty() {
            return Err(CommandError::usage("--selector cannot be used with names")
                .with_hint("give one of them; namespaces -l SELECTOR selects whole namespaces"));
        }

        let names: Vec<_> = self.names.iter().filter_map(|name| parse_namespace(name)).collect();
        match names.first() {
            None => Ok(None),
            Some(name) if names.len() < self.names.len() => {
                Err(CommandError::usage(format!("namespace/{name} stands for all its workloads"))
                    .with_hint("name only namespaces, or only workloads"))
            }
            Some(_) => Ok(Some(Targets::named(names))),
        }
    }

    /// The global flags with a store, in the one selected namespace or in all.
    pub(crate) fn with_store(&self, global: &GlobalArgs) -> Result<GlobalArgs, CommandError> {
        // A message that several namespaces cause is reported once.
        let global = GlobalArgs { reporter: global.reporter.without_repeats(), ..global.clone() };
        match self.namespaces(&global)? {
            None => global.with_store(),
            Some(Targets::Named(names)) if names.len() == 1 => {
                global.in_namespace(names.first().map_or("", String::as_str)).with_store()
            }
            Some(_) => GlobalArgs { all_namespaces: true, ..global }.with_store(),
        }
    }

    /// The arguments again, for a suggested command. `has_all` says whether `--all` is among them.
    pub(crate) fn words(&self, global: &GlobalArgs, has_all: bool) -> Vec<String> {
        let mut words = self.names.clone();
        if has_all {
            words.push("--all".to_owned());
        }
        match &self.selector {
            Some(SelectorFlag { text, .. }) => words.extend(["-l".to_owned(), text.clone()]),
            None if self.has_word_namespaces() => words.push("-A".to_owned()),
            None => {}
        }

        let is_whole = self.namespaces(global).is_ok_and(|namespaces| namespaces.is_some());
        if is_whole {
            return words;
        }
        if let Some(direction) = self.direction {
            words.extend(["--direction".to_owned(), direction.direction().as_str().to_lowercase()]);
        }
        // A printed command gets its -n with the store.
        if global.selected_namespace().is_none() && global.cluster.is_some() {
            words.push("-A".to_owned());
        }
        words
    }

    /// Like [`Self::find`], and also for the word `namespaces`. `index` has their labels.
    pub(crate) fn find_with_namespaces<'a>(
        &self,
        session: &'a Session,
        global: &GlobalArgs,
        index: &Index,
    ) -> Result<Vec<&'a Stored>, CommandError> {
        let Some(Targets::Selected(selector)) = self.namespaces(global)? else {
            return self.find(session, global);
        };
        let all = session.objects().iter();
        let mut names = all.clone().map(|stored| stored.object.key().namespace).collect();
        if !selector.is_empty() {
            step::retain_matching(&mut names, &selector, index)?;
        }
        if names.is_empty() {
            return Err(CommandError::negative("no selected namespace has a proposal or policy")
                .with_hint("kubectl get namespaces --show-labels shows the labels"));
        }

        let selected = all.filter(|stored| names.contains(&stored.object.key().namespace));
        Ok(selected.filter(|stored| self.has_direction(stored)).collect())
    }

    /// Whether the names are only the word that selects namespaces with `-l` or `-A`.
    pub(crate) fn has_word_namespaces(&self) -> bool {
        matches!(&*self.names, [word] if ["namespace", "namespaces", "ns"].contains(&&**word))
    }
}
