//! Sets of rules, stored as bits.
//!
//! The bit number of a rule is its position in the `RuleTable`. Only words with bits are stored.
//! For each block of 64 words, a summary has a bit for each word that is stored, so that a search
//! can skip 64 empty words with one comparison.

/// A set of rules. `data` begins with two numbers for each block: its summary, and the index of its
/// first word. The words follow. Everything is in one allocation, which makes the search faster.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct RuleSet {
    data: Box<[u64]>,
    blocks: u32,
}

/// A borrowed [`RuleSet`].
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct RuleSetView<'a> {
    data: &'a [u64],
    blocks: u32,
}

/// Many rule sets in one allocation.
#[derive(Debug, Clone, Default)]
pub(super) struct PackedRuleSets {
    data: Vec<u64>,
    /// The start of each rule set in `data`, and its number of blocks.
    rule_sets: Vec<(usize, u32)>,
}

/// Builds the union of rule sets. It is reused, because it needs space for all rules.
#[derive(Debug, Default)]
pub(super) struct RuleSetUnion {
    words: Vec<u64>,
    /// The summary of each block.
    summaries: Vec<u64>,
}

// === impl RuleSet ===

impl RuleSet {
    /// The number of blocks; later blocks are empty.
    pub(super) fn blocks(&self) -> usize {
        self.blocks as usize
    }

    /// The words of a block that have bits.
    pub(super) fn summary(&self, block: usize) -> u64 {
        self.view().summary(block)
    }

    /// The bits of a word.
    pub(super) fn word(&self, word: usize) -> u64 {
        self.view().word(word)
    }

    pub(super) fn view(&self) -> RuleSetView<'_> {
        RuleSetView { data: &self.data, blocks: self.blocks }
    }

    /// Builds the set of these positions, in any order.
    pub(super) fn from_positions(positions: &[u32]) -> Self {
        if !positions.is_sorted() {
            let mut sorted = positions.to_vec();
            sorted.sort_unstable();
            return Self::from_positions(&sorted);
        }
        Self::of_words(|| words_of(positions))
    }

    /// Builds the set from words in ascending order. The iterator is created twice.
    fn of_words<I: Iterator<Item = (usize, u64)>>(words: impl Fn() -> I) -> Self {
        let (blocks, length) = size(words());
        let mut data = vec![0; length].into_boxed_slice();
        fill(&mut data, blocks, words());
        Self { data, blocks: u32::try_from(blocks).unwrap_or(u32::MAX) }
    }

    /// The words that have bits, each with its index.
    pub(super) fn stored(&self) -> impl Iterator<Item = (usize, u64)> {
        let words = (0..self.blocks())
            .flat_map(|block| Bits(self.summary(block)).map(move |bit| block * 64 + bit));
        words.zip(self.data.iter().skip(self.blocks() * 2).copied())
    }
}

/// The words of sorted positions.
fn words_of(positions: &[u32]) -> impl Iterator<Item = (usize, u64)> {
    let word = |position: &u32| *position as usize / 64;
    let bits = |of_word: &[u32]| of_word.iter().fold(0, |bits, one| bits | 1 << (one % 64));
    let words = positions.chunk_by(move |one, next| word(one) == word(next));
    words.map(move |of_word| (word(&of_word[0]), bits(of_word)))
}

/// The number of blocks for these words, and the length of the data.
fn size(words: impl Iterator<Item = (usize, u64)>) -> (usize, usize) {
    let (count, blocks) = words.fold((0, 0), |(count, _), (word, _)| (count + 1, word / 64 + 1));
    (blocks, blocks * 2 + count)
}

/// Writes words in ascending order to `data`, which must be zero.
fn fill(data: &mut [u64], blocks: usize, words: impl Iterator<Item = (usize, u64)>) {
    for (index, (word, bits)) in (blocks * 2..).zip(words) {
        let block = word / 64 * 2;
        if data[block] == 0 {
            data[block + 1] = index as u64;
        }
        data[block] |= 1 << (word % 64);
        data[index] = bits;
    }
}

// === impl RuleSetView ===

impl RuleSetView<'_> {
    /// The number of blocks; later blocks are empty.
    pub(super) fn blocks(self) -> usize {
        self.blocks as usize
    }

    /// The words of a block that have bits.
    pub(super) fn summary(self, block: usize) -> u64 {
        if block < self.blocks as usize { self.data[block * 2] } else { 0 }
    }

    /// The bits of a word.
    pub(super) fn word(self, word: usize) -> u64 {
        let (block, bit) = (word / 64, 1 << (word % 64));
        let summary = self.summary(block);
        if summary & bit == 0 {
            return 0;
        }
        let before = (summary & (bit - 1)).count_ones() as usize;
        // The number was made from an index of this slice.
        let first = usize::try_from(self.data[block * 2 + 1]).unwrap_or(usize::MAX);
        self.data.get(first.saturating_add(before)).copied().unwrap_or_default()
    }
}

/// The words of a block that have bits in any of the sets.
pub(super) fn summary(rule_sets: &[RuleSetView<'_>], block: usize) -> u64 {
    rule_sets.iter().fold(0, |bits, rule_set| bits | rule_set.summary(block))
}

/// The bits of a word in the union of the sets.
pub(super) fn word(rule_sets: &[RuleSetView<'_>], word: usize) -> u64 {
    rule_sets.iter().fold(0, |bits, rule_set| bits | rule_set.word(word))
}

// === impl PackedRuleSets ===

impl PackedRuleSets {
    /// Adds the set of these sorted positions.
    pub(super) fn push(&mut self, positions: &[u32]) {
        let (blocks, length) = size(words_of(positions));
        let start = self.data.len();
        self.data.resize(start + length, 0);
        fill(&mut self.data[start..], blocks, words_of(positions));
        self.rule_sets.push((start, u32::try_from(blocks).unwrap_or(u32::MAX)));
    }

    /// The rule set that was added as number `index`.
    pub(super) fn rule_set(&self, index: usize) -> Option<RuleSetView<'_>> {
        let (start, blocks) = *self.rule_sets.get(index)?;
        Some(RuleSetView { data: &self.data[start..], blocks })
    }

    /// Releases unused memory.
    pub(super) fn shrink_to_fit(&mut self) {
        self.data.shrink_to_fit();
        self.rule_sets.shrink_to_fit();
    }
}

// === impl RuleSetUnion ===

impl RuleSetUnion {
    /// Adds the rules of a set.
    pub(super) fn add(&mut self, rule_set: &RuleSet) {
        self.reserve(rule_set.blocks());
        for (block, summary) in self.summaries.iter_mut().enumerate().take(rule_set.blocks()) {
            *summary |= rule_set.summary(block);
        }
        for (word, bits) in rule_set.stored() {
            self.words[word] |= bits;
        }
    }

    /// Adds the rules of several sets.
    pub(super) fn extend<'a>(&mut self, rule_sets: impl IntoIterator<Item = &'a RuleSet>) {
        for rule_set in rule_sets {
            self.add(rule_set);
        }
    }

    /// Adds the rules of a set that is given by the summary of each block and the bits of each word.
    pub(super) fn add_words(
        &mut self,
        blocks: usize,
        summary: impl Fn(usize) -> u64,
        bits: impl Fn(usize) -> u64,
    ) {
        for block in 0..blocks {
            for bit in Bits(summary(block)) {
                self.reserve(block + 1);
                self.summaries[block] |= 1 << bit;
                self.words[block * 64 + bit] |= bits(block * 64 + bit);
            }
        }
    }

    fn reserve(&mut self, blocks: usize) {
        if self.summaries.len() < blocks {
            self.summaries.resize(blocks, 0);
            self.words.resize(blocks * 64, 0);
        }
    }

    /// Returns the union, and clears it.
    pub(super) fn take(&mut self) -> RuleSet {
        let rule_set = RuleSet::of_words(|| {
            word_indexes(&self.summaries).map(|word| (word, self.words[word]))
        });
        for word in word_indexes(&self.summaries) {
            self.words[word] = 0;
        }
        self.summaries.fill(0);
        rule_set
    }
}

/// The indexes of the words that have bits, from the summaries of their blocks.
fn word_indexes(summaries: &[u64]) -> impl Iterator<Item = usize> {
    let blocks = summaries.iter().enumerate();
    blocks.flat_map(|(block, summary)| Bits(*summary).map(move |bit| block * 64 + bit))
}

/// Iterates over the bits of a word that are set.
pub(super) struct Bits(pub(super) u64);

impl Iterator for Bits {
    type Item = usize;

    fn next(&mut self) -> Option<usize> {
        let bit = (self.0 != 0).then(|| self.0.trailing_zeros() as usize);
        self.0 &= self.0.wrapping_sub(1);
        bit
    }
}

#[cfg(test)]
mod tests;
