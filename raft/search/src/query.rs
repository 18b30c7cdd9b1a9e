//! Queries: their syntax, their scores, and their matches in a text.
//!
//! Owns: parsing, the score formula, and highlights.
//! Must not know: the index.
//! Invariants: a parsed query has from one to [`TERMS_MAX`] terms. Highlights are sorted, do not overlap, and lie on character
//! boundaries.

use messenger_proto::message_search::{Highlight, QUERY_BYTES_MAX, SCORE_UNIT};
use messenger_text::{Analysis, Kind, Token};
use std::ops::Range;

/// The maximum number of tokens in a query.
const TERMS_MAX: usize = 64;
/// Further occurrences of a clause do not raise the score, and are not highlighted.
pub(crate) const OCCURRENCES_MAX: usize = 32;
/// BM25's `k1`: how quickly repetitions stop raising the score.
const SATURATION: f64 = 1.2;
/// BM25's `b`: how much the length of a message lowers the score.
const LENGTH_WEIGHT: f64 = 0.75;
/// The length in bytes that takes the place of BM25's average document length.
const TYPICAL_BYTES: f64 = 128.0;

/// Why a text is not a query. Each message completes a sentence about the parameter.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum QueryError {
    /// It has nothing to search for.
    #[error("must contain a letter, a digit or an emoji")]
    Empty,
    /// It has too many bytes.
    #[error("must be at most {QUERY_BYTES_MAX} bytes")]
    TooLong,
    /// It has too many tokens.
    #[error("must have at most {TERMS_MAX} words; in scripts without spaces, each character counts as a word")]
    TooManyTerms,
}

/// A folded token of a query, and its distance from the first token of its clause.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Term {
    pub(crate) text: String,
    pub(crate) offset: u32,
}

/// A word or a phrase.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Clause {
    /// The terms that must match exactly.
    pub(crate) exact: Vec<Term>,
    /// The last term, if only the start of a word must match it.
    pub(crate) prefix: Option<Term>,
}

/// A parsed query. A message matches if it contains every clause.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Query {
    pub(crate) clauses: Vec<Clause>,
}

/// How a text matches a query.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Match {
    /// The relevance, in units of 1/[`SCORE_UNIT`].
    pub score: u32,
    /// The parts of the text that match.
    pub highlights: Vec<Highlight>,
}

/// The characters that mark a prefix. Chinese and Japanese keyboards type the second.
const STARS: [char; 2] = ['*', '＊'];

impl Query {
    /// The query of a search that has only filters. It matches every text with a score of 0, so the newest message comes first.
    pub const ANY: Self = Self { clauses: Vec::new() };

    /// Parses words, `"phrases"` and `prefixes*`. A phrase without a closing quote extends to the end.
    ///
    /// # Errors
    /// [`QueryError`] when the query is empty or too large.
    pub fn parse(text: &str) -> Result<Self, QueryError> {
        if text.len() > QUERY_BYTES_MAX {
            return Err(QueryError::TooLong);
        }
        let mut clauses = Vec::new();
        let mut parts = text.split(['"', '“', '”', '„', '＂', '«', '»', '「', '」']).enumerate().peekable();
        while let Some((index, part)) = parts.next() {
            if index % 2 == 1 {
                let is_starred = parts.peek().is_some_and(|(_, next)| next.starts_with(STARS));
                clauses.extend(Clause::of(part, is_starred || part.trim_end().ends_with(STARS)));
            } else {
                let words = part.split(|char: char| char.is_whitespace() || matches!(char, '、' | '，' | '。'));
                clauses.extend(words.filter_map(|word| Clause::of(word, word.ends_with(STARS))));
            }
        }
        match clauses.iter().map(Clause::len).sum() {
            0_usize => Err(QueryError::Empty),
            1..=TERMS_MAX => Ok(Self { clauses }),
            _ => Err(QueryError::TooManyTerms),
        }
    }

    /// The score and the highlights of a text, or `None` if it does not match.
    #[must_use]
    pub fn find_in(&self, text: &str) -> Option<Match> {
        let analysis = Analysis::of(text);
        let (mut score, mut ranges) = (0, Vec::new());
        for clause in &self.clauses {
            let before = ranges.len();
            let found = analysis.tokens().iter().filter_map(|first| clause.match_at(&analysis, first));
            ranges.extend(found.take(OCCURRENCES_MAX));
            if ranges.len() == before {
                return None;
            }
            score += clause.score(ranges.len() - before, length_class(text));
        }
        Some(Match { score, highlights: highlights(text, ranges) })
    }
}

impl Clause {
    fn of(text: &str, is_starred: bool) -> Option<Self> {
        let analysis = Analysis::of(text);
        let tokens = || analysis.tokens().iter().filter(|token| !token.is_extra);
        let is_word = tokens().next_back()?.kind == Kind::Word;
        let term = |token: &Token| Term { text: analysis.text(token).to_owned(), offset: token.position };
        let mut exact: Vec<Term> = tokens().map(term).collect();
        let prefix = exact.pop_if(|_| is_starred && is_word);
        Some(Self { exact, prefix })
    }

    fn len(&self) -> usize {
        self.exact.len() + usize::from(self.prefix.is_some())
    }

    /// The bytes of the text that match, if the clause occurs from this token on.
    fn match_at(&self, analysis: &Analysis, first: &Token) -> Option<Range<usize>> {
        let is_match = |index: usize, term: &Term, token: &Token| {
            let text = analysis.text(token);
            if index < self.exact.len() { text == term.text } else { text.starts_with(&term.text) }
        };
        let mut terms = self.exact.iter().chain(&self.prefix).enumerate();
        terms.next().filter(|(index, term)| is_match(*index, term, first))?;
        let mut end = first.source.end;
        for (index, term) in terms {
            let mut there = analysis.tokens_at(first.position.checked_add(term.offset)?);
            end = end.max(there.find(|token| is_match(index, term, token))?.source.end);
        }
        Some(first.source.start..end)
    }

    /// BM25 without statistics of the collection. A prefix counts once, because the index does not record how often it occurs.
    #[expect(clippy::cast_sign_loss, reason = "all factors are positive")]
    pub(crate) fn score(&self, occurrences: usize, length_class: u32) -> u32 {
        let count = if self.prefix.is_some() { 1.0 } else { f64::from(occurrences.min(OCCURRENCES_MAX) as u32) };
        let length = f64::from(1_u32 << length_class.min(31)) / TYPICAL_BYTES;
        let damping = SATURATION * (1.0 - LENGTH_WEIGHT + LENGTH_WEIGHT * length);
        ((f64::from(SCORE_UNIT) * count * (SATURATION + 1.0) / (count + damping)) as u32).max(1)
    }
}

/// The binary logarithm of a text's size, rounded up. Messages of similar length have equal scores, so the newer one comes first.
pub(crate) fn length_class(text: &str) -> u32 {
    text.len().max(16).next_power_of_two().ilog2()
}

/// Joins overlapping byte ranges and converts them to UTF-16 offsets.
fn highlights(text: &str, mut ranges: Vec<Range<usize>>) -> Vec<Highlight> {
    ranges.sort_unstable_by_key(|range| range.start);
    ranges.dedup_by(|next, kept| {
        let overlaps = next.start < kept.end;
        if overlaps {
            kept.end = kept.end.max(next.end);
        }
        overlaps
    });
    let (mut byte, mut unit) = (0, 0);
    let mut advance = |to: usize| {
        unit += text[byte..to].encode_utf16().count() as u32;
        byte = to;
        unit
    };
    ranges.into_iter().map(|range| Highlight { start: advance(range.start), end: advance(range.end) }).collect()
}
