//! Selects namespaces by their labels.

use netenf_objects::Index;
use netenf_proposals::advice;
use netenf_proposals::text::Subcommand;
use netenf_store::Stored;
use netenf_workflow::Level;

use super::selection::SelectorFlag;
use crate::args::GlobalArgs;
use crate::error::CommandError;

/// The flag that selects namespaces.
#[derive(Debug, Clone, clap::Args)]
pub(crate) struct NamespaceSelection {
    /// Select all objects in the namespaces with these labels, such as team=shop
    #[arg(long, value_name = "SELECTOR", conflicts_with = "names", value_parser = SelectorFlag::parse)]
    namespace_selector: Option<SelectorFlag>,
}

impl NamespaceSelection {
    pub(crate) fn is_given(&self) -> bool {
        self.namespace_selector.is_some()
    }

    /// Points to the form of `verb` that takes each selected namespace as a whole.
    pub(crate) fn advise_whole_namespaces(&self, global: &GlobalArgs, verb: Subcommand) {
        let Some(SelectorFlag { text, .. }) = &self.namespace_selector else { return };
        global.reporter.send([Level::Note.message(advice![
            "--namespace-selector takes single policies; to take each namespace as a whole, like namespace/NAME, use ",
            verb.with(["namespaces", "-l", text])
        ])]);
    }

    /// The global flags with a store. With a selector, the namespace of the context does not count.
    pub(crate) fn with_store(&self, global: &GlobalArgs) -> Result<GlobalArgs, CommandError> {
        let all_namespaces =
            global.all_namespaces || (self.is_given() && global.selected_namespace().is_none());
        GlobalArgs { all_namespaces, ..global.clone() }.with_store()
    }

    /// Keeps the objects of the selected namespaces. Fails if none is left.
    pub(crate) fn retain(
        &self,
        objects: &mut Vec<&Stored>,
        index: &Index,
    ) -> Result<(), CommandError> {
        let Some(SelectorFlag { selector, .. }) = &self.namespace_selector else { return Ok(()) };
        if !objects.is_empty()
            && !objects.iter().any(|stored| index.has_namespace(&stored.object.key().namespace))
        {
            return Err(CommandError::usage("--namespace-selector needs the Namespaces")
                .with_hint(
                    "add the output of kubectl get namespaces -o yaml with --cluster-state",
                ));
        }
        objects.retain(|stored| {
            let name = stored.object.key().namespace;
            index.has_namespace(&name) && selector.matches(&index.namespace_labels(&name))
        });
        if objects.is_empty() {
            return Err(CommandError::negative(
                "no namespace with these labels has a selected object",
            )
            .with_hint("kubectl get namespaces --show-labels shows the labels"));
        }
        Ok(())
    }
}
