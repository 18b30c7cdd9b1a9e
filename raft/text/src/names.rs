//! The search terms of people's names, and how a query matches them.
//!
//! Owns: the terms that are stored with a name, the words of a query, and the match between them.
//! Must not know: whose name it is, or where its terms are stored.
//! Invariants: a query word matches only if a term starts with it or is one of its [`leading_parts`], so an index of the terms
//! finds every match.

use crate::characters::{Gap, Kind, is_arabic, is_unspaced};
use crate::legacy;
use crate::tokens::{Analysis, Token};
use messenger_proto::limits::{NAME_PARTS_MAX, NAME_WORD_MAX, NAME_WORDS_MAX};
use messenger_proto::profile::{Name, NameWord};
use std::collections::BTreeSet;

/// A name with its search terms. The text must be tidy.
#[must_use]
pub fn name(text: String) -> Name {
    let words = legacy::words(&text);
    let parts = terms(&text).into_iter().filter(|term| !words.contains(term)).take(NAME_PARTS_MAX).collect();
    Name { text, words, parts }
}

/// The first few words of a text. An apostrophe does not end a word, and neither does a change of script.
#[must_use]
pub fn words(text: &str) -> Vec<NameWord> {
    let analysis = Analysis::of(text);
    runs(&analysis).iter().filter_map(|run| joined(&analysis, run)).take(NAME_WORDS_MAX).collect()
}

/// The terms by which a name is found, the most important first: its first few words, the rest of each word after an apostrophe
/// and from each character of an unspaced script, and its emoji.
#[must_use]
pub fn terms(text: &str) -> Vec<NameWord> {
    let analysis = Analysis::of(text);
    let (emoji, mut words): (Vec<_>, Vec<_>) = runs(&analysis).into_iter().partition(|run| run[0].kind == Kind::Emoji);
    words.truncate(NAME_WORDS_MAX);
    let extras: Vec<&Token> = analysis.tokens().iter().filter(|token| token.is_extra).collect();
    let endings = words.iter().flat_map(|run| (1..run.len()).map(move |from| &run[from..]));
    let all = words.iter().map(Vec::as_slice).chain(extras.chunks(1)).chain(endings);
    let all = all.chain(emoji.iter().map(Vec::as_slice)).filter_map(|run| joined(&analysis, run));
    let mut seen = BTreeSet::new();
    all.filter(|term| seen.insert(term.clone())).collect()
}

/// The main tokens, grouped into words. No group is empty.
fn runs(analysis: &Analysis) -> Vec<Vec<&Token>> {
    let tokens: Vec<&Token> = analysis.tokens().iter().filter(|token| !token.is_extra).collect();
    let joins = |a: &&Token, b: &&Token| b.gap <= Gap::Apostrophe && a.kind != Kind::Emoji && b.kind != Kind::Emoji;
    tokens.chunk_by(joins).map(<[_]>::to_vec).collect()
}

fn joined(analysis: &Analysis, run: &[&Token]) -> Option<NameWord> {
    let word: String = run.iter().take(NAME_WORD_MAX).map(|token| analysis.text(token)).collect();
    NameWord::new(&word[..word.floor_char_boundary(NAME_WORD_MAX)])
}

/// The starts of a query word after which a name may have a space that the query omits. `山田太郎` can be written `山田 太郎` or be
/// split into a last and a first name, and Arabic and Persian compound names are written both with and without a space.
pub fn leading_parts(word: &str) -> impl Iterator<Item = &str> {
    let pairs = word.chars().zip(word.char_indices().skip(1));
    let may_part = |before, after| is_unspaced(before) || is_unspaced(after) || (is_arabic(before) && is_arabic(after));
    pairs.filter(move |(before, (_, after))| may_part(*before, *after)).map(|(_, (at, _))| &word[..at])
}

/// If every word of a query matches a user's terms, returns the lowest term at which the first word's match begins.
#[must_use]
pub fn find<'a>(query: &[NameWord], terms: &BTreeSet<&'a NameWord>) -> Option<&'a NameWord> {
    let (first, others) = query.split_first()?;
    first_term(first.as_str(), terms).filter(|_| others.iter().all(|word| first_term(word.as_str(), terms).is_some()))
}

/// A word matches if a term starts with it, or if it consists of whole terms followed by the start of a term.
fn first_term<'a>(word: &str, terms: &BTreeSet<&'a NameWord>) -> Option<&'a NameWord> {
    // The offsets after which the rest of the word matches. They are computed from the end, so each is examined once.
    let mut matching = BTreeSet::new();
    let term_at = |from: usize, matching: &BTreeSet<usize>| {
        let rest = &word[from..];
        terms.iter().copied().find(|term| {
            let term = term.as_str();
            term.starts_with(rest) || (rest.starts_with(term) && matching.contains(&(from + term.len())))
        })
    };
    let offsets: Vec<usize> = leading_parts(word).map(str::len).collect();
    for from in offsets.into_iter().rev() {
        if term_at(from, &matching).is_some() {
            matching.insert(from);
        }
    }
    term_at(0, &matching)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// Whether a query finds a name by its current terms alone.
    fn finds(query: &str, name: &str) -> bool {
        find(&words(query), &terms(name).iter().collect()).is_some()
    }

    #[test]
    fn a_name_is_found_however_it_is_typed() {
        for (query, name) in [
            ("mila", "🌸Mila🌸"),
            ("🌸 mil", "❤\u{fe0f}🌸Mila"),
            ("arville", "Luc d'Arville"),
            ("darv", "Luc d\u{2bc}Arville"),
            ("o'bri", "O’Brien"),
            ("support", "ℹ\u{fe0f}Support"),
            ("Glowbox™", "Glowbox"),
            ("ann", "¹Ann"),
            ("小明", "王小明"),
            ("민수", "김민수"),
            ("王", "Tom王"),
            ("山田太郎", "山田 太郎"),
            ("山田太", "山田\u{3000}太郎"),
            ("太郎山田", "山田 太郎"),
            ("山田 太郎", "山田太郎"),
            ("김민수", "김 민수"),
            ("ジョンスミス", "ジョン・スミス"),
            ("علي كريمي", "علی کریمی"),
            ("عبدالله", "عبد الله"),
            ("عليرضا", "علی\u{200c}رضا"),
            ("محمد", "محـــمد"),
            ("ISIL", "Işıl"),
        ] {
            assert!(finds(query, name), "{query} in {name}");
        }
        for (query, name) in [("anna", "Ann Adams"), ("山田次郎", "山田 太郎"), ("ila", "Mila"), ("रम", "राम")]
        {
            assert!(!finds(query, name), "{query} in {name}");
        }
    }

    #[test]
    fn a_name_stores_each_term_once_and_only_a_few() {
        let parts = |text: &str| name(text.to_owned()).parts.iter().map(NameWord::as_str).collect::<Vec<_>>().join(" ");
        assert_eq!(["Jean-Luc Picard", "王小明", "🌸Mila🌸"].map(parts), ["", "小明 明", "mila 🌸"]);
        assert_eq!(name(('\u{4e00}'..).take(80).collect()).parts.len(), NAME_PARTS_MAX);
        assert_eq!(words(&"é".repeat(10_000))[0].as_str(), "e".repeat(NAME_WORD_MAX));
        assert_eq!(words(&"a b ".repeat(100)).len(), NAME_WORDS_MAX);
    }

    proptest! {
        #[test]
        fn the_start_of_a_name_finds_it(text in "[a-zA-Zéß山田کي'🌸 ]{0,12}", length in 0_usize..12) {
            let start: String = text.chars().take(length).collect();
            prop_assert_eq!(finds(&start, &text), !words(&start).is_empty());
        }
    }
}
