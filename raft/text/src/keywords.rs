//! Matching of notification keywords in the text of readable messages.
//!
//! A keyword matches where a search for it as a phrase does, so `code red` matches `Code **red**`. Search ignores signs, but a word
//! such as `c++` or `.net` must occur with them. A keyword also matches wherever the [folded](fold) text contains it as whole words.
//!
//! Owns: when a keyword matches, and the term under which it is indexed. The TypeScript SDK has the same rules for matching.
//! Must not know: whose keywords they are, or where they are stored.
//! Invariants: if a keyword matches a text, its [`Text::index_term`] is one of the text's [`Text::terms`].

use crate::characters::{self, Class, Kind};
use crate::fold;
use crate::tokens::{Analysis, KEYCAP};
use messenger_proto::message_filter::{Keyword, term};
use std::collections::BTreeSet;

fn is_word_part(char: char) -> bool {
    matches!(characters::class_of_folded(char), Class::Starts(Kind::Word | Kind::Character) | Class::Continues)
}

/// Whether a part of a keyword has signs that do more than separate its words.
fn has_signs(part: &str) -> bool {
    !part.starts_with(is_word_part) || !part.ends_with(is_word_part) || part.contains(['+', '#', '@', '&'])
}

/// A message's text or a keyword, prepared for matching.
#[derive(Clone, Debug)]
pub struct Text {
    folded: Folded,
    analysis: Analysis,
    terms: BTreeSet<u64>,
    index_term: Option<u64>,
}

impl PartialEq for Text {
    fn eq(&self, other: &Self) -> bool {
        self.folded == other.folded
    }
}

impl Text {
    /// Normalizes a message's text or a keyword.
    #[must_use]
    pub fn new(text: &str) -> Self {
        let (folded, analysis) = (Folded::new(text), Analysis::of(text));
        let tokens = analysis.tokens().iter().map(|token| analysis.text(token));
        let terms = folded.words().chain(tokens).map(term).collect();
        let index_term = folded.words().max_by_key(|word| word.len()).map(term);
        Self { folded, analysis, terms, index_term }
    }

    /// The terms of the text's words.
    #[must_use]
    pub fn terms(&self) -> &BTreeSet<u64> {
        &self.terms
    }

    /// Whether a keyword matches the text. A keyword without a letter or digit matches nothing.
    #[must_use]
    pub fn contains(&self, keyword: &Self) -> bool {
        let mut signed = keyword.folded.0.split(' ').filter(|part| has_signs(part));
        keyword.index_term.is_some_and(|indexed| self.terms.contains(&indexed))
            && (self.folded.contains(&keyword.folded.0)
                || (self.analysis.has_phrase(&keyword.analysis) && signed.all(|part| self.folded.contains(part))))
    }

    /// The term under which a keyword is indexed: that of its longest word, which is likely its rarest.
    #[must_use]
    pub fn index_term(&self) -> Option<u64> {
        self.index_term
    }
}

/// A folded text with single spaces.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Folded(String);

impl Folded {
    fn new(text: &str) -> Self {
        let mut spaced = String::with_capacity(text.len());
        for char in text.chars() {
            match char {
                // Folding would drop these signs, and join the words beside them.
                _ if char.is_whitespace() || char == KEYCAP || characters::is_legal_sign(char) => spaced.push(' '),
                // A Hangul vowel that stands alone, as in `ㅠㅠ`, would become part of the previous syllable.
                '\u{314f}'..='\u{3163}' => spaced.extend([' ', char]),
                '\u{2010}'..='\u{2015}' | '\u{2212}' => spaced.push('-'),
                _ => spaced.push(char),
            }
        }
        Self(fold(&spaced).split_whitespace().collect::<Vec<_>>().join(" "))
    }

    /// Whether a byte offset is between two characters of one word.
    fn is_inside_word(&self, at: usize) -> bool {
        let (before, after) = self.0.split_at(at);
        match after.chars().next().map(characters::class_of_folded) {
            Some(Class::Continues) => before.chars().next_back().is_some_and(is_word_part),
            Some(Class::Starts(Kind::Word)) => {
                let base =
                    before.chars().rev().map(characters::class_of_folded).find(|class| *class != Class::Continues);
                base == Some(Class::Starts(Kind::Word))
            }
            _ => false,
        }
    }

    /// The first offset after `at` that is not inside a word.
    fn next_boundary(&self, at: usize) -> usize {
        let mut offsets = self.0[at..].char_indices().skip(1).map(|(offset, _)| at + offset);
        offsets.find(|offset| !self.is_inside_word(*offset)).unwrap_or(self.0.len())
    }

    /// The words of the text, in order. In a script without spaces, each character with its marks is a word.
    fn words(&self) -> impl Iterator<Item = &str> {
        let mut end = 0;
        std::iter::from_fn(move || {
            let start = end + self.0[end..].find(is_word_part)?;
            end = self.next_boundary(start);
            Some(&self.0[start..end])
        })
    }

    /// Whether the text contains a folded keyword, neither of whose ends is inside a word.
    fn contains(&self, keyword: &str) -> bool {
        // Occurrences can overlap, but no match starts inside a word, so the search resumes after the first word of each.
        let mut from = 0;
        while let Some(start) = self.0[from..].find(keyword).map(|offset| from + offset) {
            if !self.is_inside_word(start) && !self.is_inside_word(start + keyword.len()) {
                return true;
            }
            from = self.next_boundary(start);
        }
        false
    }
}

/// A keyword with the term of its normalized text, as version 10 stores it.
#[must_use]
pub fn normalized(keyword: &Keyword) -> Keyword {
    Keyword { text: keyword.text.clone(), term: Text::new(&keyword.text).index_term().unwrap_or(keyword.term) }
}

#[cfg(test)]
mod tests;
