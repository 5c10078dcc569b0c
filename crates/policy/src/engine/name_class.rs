//! Groups domain names that have the same rules.
//!
//! The names directly below a domain match the same wildcards, whatever policies there are. They are
//! one class, except a name that a rule contains itself: it has its own. Addresses refer to classes.
//! So a changed policy changes the rules of classes, and addresses only if a name itself was added to
//! all rules or removed from them.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::dns::{DomainName, DomainPattern, DomainTree};

use super::copy_on_write::ChunkedVec;
use super::rule_set::{RuleSet, RuleSetUnion};

/// The classes of the resolved names, and of the patterns in policies.
#[derive(Debug, Default)]
pub(super) struct NameClasses {
    classes: Vec<Option<Class>>,
    free: Vec<u32>,
    tree: DomainTree<AtName>,
    /// The rules of each class. Snapshots copy them.
    pub(super) rule_sets: ChunkedVec<Arc<RuleSet>>,
}

/// The class of a name itself, and the class of the names below it.
#[derive(Debug, Default)]
struct AtName {
    exact: Option<u32>,
    below: Option<u32>,
}

/// A class: the names that this pattern matches, and no longer one.
#[derive(Debug)]
struct Class {
    pattern: DomainPattern,
    /// The rules that contain the pattern; `None` if there are none.
    rules: Option<RuleSet>,
    /// How many addresses refer to it.
    uses: u32,
}

impl NameClasses {
    /// The class of a name.
    pub(super) fn class(&mut self, name: &DomainName) -> u32 {
        let own = self.tree.value(name).and_then(|at| at.exact);
        if let Some(own) = own.filter(|own| self.has_rules(*own)) {
            return own;
        }
        match name.parent() {
            Some(name) => self.add(DomainPattern { name, is_wildcard: true }),
            None => self.add(DomainPattern { name: name.clone(), is_wildcard: false }),
        }
    }

    /// Counts an address that refers to a class.
    pub(super) fn retain(&mut self, class: u32) {
        if let Some(Some(class)) = self.classes.get_mut(class as usize) {
            class.uses += 1;
        }
    }

    /// Forgets an address that referred to a class.
    pub(super) fn release(&mut self, class: u32) {
        if let Some(Some(known)) = self.classes.get_mut(class as usize) {
            known.uses = known.uses.saturating_sub(1);
            self.remove_unused(class);
        }
    }

    /// Replaces the rules of all patterns. Returns the names that are no longer in any rule, or were
    /// in none: they have another class now.
    pub(super) fn rebuild(
        &mut self,
        rules: &BTreeMap<DomainPattern, RuleSet>,
    ) -> Vec<DomainPattern> {
        let mut changed = Vec::new();
        for number in 0..self.classes.len() {
            let Some(class) = &mut self.classes[number] else { continue };
            if class.rules.is_some() && !rules.contains_key(&class.pattern) {
                class.rules = None;
                changed.push(class.pattern.clone());
                self.remove_unused(u32::try_from(number).unwrap_or(u32::MAX));
            }
        }
        for (pattern, rules) in rules {
            let number = self.add(pattern.clone());
            if let Some(Some(class)) = self.classes.get_mut(number as usize)
                && class.rules.replace(rules.clone()).is_none()
            {
                changed.push(pattern.clone());
            }
        }
        self.combine();
        changed.retain(|pattern| !pattern.is_wildcard);
        changed
    }

    /// Sets the rules of each class: those of its pattern and of the wildcards above it.
    fn combine(&mut self) {
        let mut scratch = RuleSetUnion::default();
        let Self { classes, tree, rule_sets, .. } = self;
        let mut set = |class: Option<u32>, above: &Arc<RuleSet>| {
            let number = class?;
            let own = classes.get(number as usize)?.as_ref()?.rules.as_ref();
            let rules = own.map_or_else(
                || above.clone(),
                |own| {
                    scratch.add(above);
                    scratch.add(own);
                    Arc::new(scratch.take())
                },
            );
            rule_sets.set(number, &rules);
            Some(rules)
        };
        tree.descend(&Arc::default(), &mut |at, above| {
            set(at.exact, above);
            set(at.below, above)
        });
    }

    /// The class of a pattern, added if it is missing.
    fn add(&mut self, pattern: DomainPattern) -> u32 {
        let known = self.tree.value(&pattern.name);
        let known = known.and_then(|at| if pattern.is_wildcard { at.below } else { at.exact });
        if let Some(known) = known {
            return known;
        }
        let above = self.tree.path(&pattern.name).filter_map(|at| at.below).last();
        let above = above.and_then(|class| self.rule_sets.value(class)).cloned();
        let number = self.free.pop().unwrap_or_else(|| {
            self.classes.push(None);
            u32::try_from(self.classes.len() - 1).unwrap_or(u32::MAX)
        });
        self.rule_sets.set(number, &above.unwrap_or_default());
        let at = self.tree.value_or_default(&pattern.name);
        *(if pattern.is_wildcard { &mut at.below } else { &mut at.exact }) = Some(number);
        self.classes[number as usize] = Some(Class { pattern, rules: None, uses: 0 });
        number
    }

    fn has_rules(&self, class: u32) -> bool {
        let class = self.classes.get(class as usize).and_then(Option::as_ref);
        class.is_some_and(|class| class.rules.is_some())
    }

    /// Removes a class without rules and addresses.
    fn remove_unused(&mut self, number: u32) {
        let unused = |class: &mut Class| class.uses == 0 && class.rules.is_none();
        let slot = self.classes.get_mut(number as usize);
        let Some(Class { pattern, .. }) = slot.and_then(|slot| slot.take_if(unused)) else {
            return;
        };
        self.free.push(number);
        let at = self.tree.value_or_default(&pattern.name);
        *(if pattern.is_wildcard { &mut at.below } else { &mut at.exact }) = None;
        if at.exact.is_none() && at.below.is_none() {
            self.tree.remove(&pattern.name);
        }
    }
}

#[cfg(test)]
mod tests;
