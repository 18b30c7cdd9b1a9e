//! Synthetic chat text for the search benchmark.
//!
//! Owns: the vocabulary, the word frequencies, and which messages a query must match.
//! Must not know: the cluster.
//! Invariants: a word's frequency follows Zipf's law with exponent 1; different ranks have different spellings; a message's words
//! depend only on its number.

/// The number of different words.
const VOCABULARY: u16 = 50_000;
const CONSONANTS: &[u8] = b"bcdfghklmnprstvz";
const VOWELS: &[u8] = b"aeiou";
/// The fewest and the most words of a message.
const WORDS: (u64, u64) = (4, 20);

/// A word, by its rank; 0 is the most frequent.
pub(super) type Word = u16;

/// Draws the words of messages.
pub(super) struct Corpus {
    /// The sum of the weights up to each rank.
    cumulative: Vec<f64>,
}

impl Default for Corpus {
    fn default() -> Self {
        let sums = (1..=VOCABULARY).scan(0.0, |sum, rank| {
            *sum += 1.0 / f64::from(rank);
            Some(*sum)
        });
        Self { cumulative: sums.collect() }
    }
}

impl Corpus {
    /// The words of the message with this number.
    pub(super) fn words(&self, number: u64) -> Vec<Word> {
        use rand::{RngExt, SeedableRng};
        let mut random = rand::rngs::SmallRng::seed_from_u64(number);
        let total = self.cumulative[self.cumulative.len() - 1];
        let count = random.random_range(WORDS.0..=WORDS.1);
        let word = |_| {
            let drawn = random.random_range(0.0..total);
            self.cumulative.partition_point(|sum| *sum < drawn) as Word
        };
        (0..count).map(word).collect()
    }
}

/// Two or three syllables.
pub(super) fn spelling(word: Word) -> String {
    let syllables = CONSONANTS.len() * VOWELS.len();
    let (mut text, mut rest) = (String::new(), usize::from(word));
    while rest > 0 || text.len() < 4 {
        let syllable = rest % syllables;
        text.extend([CONSONANTS[syllable / VOWELS.len()], VOWELS[syllable % VOWELS.len()]].map(char::from));
        rest /= syllables;
    }
    text
}

/// The text of a message.
pub(super) fn text(words: &[Word]) -> String {
    words.iter().copied().map(spelling).collect::<Vec<_>>().join(" ")
}

/// A query.
pub(super) enum Terms {
    /// All of these words, in any order.
    All(Vec<Word>),
    Phrase([Word; 2]),
    /// A prefix, and the words that start with it in ascending order.
    Prefix(String, Vec<Word>),
}

impl Terms {
    /// The first three letters of a word, which about 40 words share.
    pub(super) fn prefix_of(word: Word) -> Self {
        let prefix = spelling(word)[..3].to_owned();
        // Words with the same first syllable are a constant number of ranks apart.
        let syllables = (CONSONANTS.len() * VOWELS.len()) as Word;
        let related = (word % syllables..VOCABULARY).step_by(syllables.into());
        let words = related.filter(|other| spelling(*other).starts_with(&prefix)).collect();
        Self::Prefix(prefix, words)
    }

    /// The `q` parameter.
    pub(super) fn query(&self) -> String {
        match self {
            Self::All(words) => text(words),
            Self::Phrase(words) => format!("\"{}\"", text(words)),
            Self::Prefix(prefix, _) => format!("{prefix}*"),
        }
    }

    pub(super) fn matches(&self, message: &[Word]) -> bool {
        match self {
            Self::All(words) => words.iter().all(|word| message.contains(word)),
            Self::Phrase(words) => message.windows(2).any(|pair| pair == words),
            Self::Prefix(_, words) => message.iter().any(|word| words.binary_search(word).is_ok()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn words_differ_and_follow_zipfs_law() {
        assert_eq!((0..VOCABULARY).map(spelling).collect::<BTreeSet<_>>().len(), usize::from(VOCABULARY));
        let corpus = Corpus::default();
        assert_eq!(corpus.words(7), corpus.words(7));
        let words: Vec<Word> = (0..10_000).flat_map(|number| corpus.words(number)).collect();
        let count = |rank: Word| words.iter().filter(|word| **word == rank).count() as f64;
        assert!((8.0..12.0).contains(&(count(0) / count(9))), "{} and {}", count(0), count(9));
    }

    #[test]
    fn queries_match_as_the_search_syntax_defines() {
        assert!(Terms::All(vec![3, 1]).matches(&[1, 2, 3]) && !Terms::All(vec![3, 4]).matches(&[1, 2, 3]));
        assert!(Terms::Phrase([2, 3]).matches(&[1, 2, 3]) && !Terms::Phrase([1, 3]).matches(&[1, 2, 3]));
        let prefix = Terms::prefix_of(12_345);
        let query = prefix.query();
        for word in 0..VOCABULARY {
            assert_eq!(prefix.matches(&[word]), spelling(word).starts_with(query.trim_end_matches('*')));
        }
    }
}
