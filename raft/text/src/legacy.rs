//! The words of a name as versions 7 and 8 compute them.
//!
//! Owns: that computation.
//! Must not know: the current normalization.
//! Invariants: the results never change. Every name and every query carries them beside its current terms, so that nodes of
//! two releases find the same users, and a name is found before its shard has upgraded it.

use icu_casemap::CaseMapper;
use icu_normalizer::DecomposingNormalizerBorrowed;
use icu_properties::props::{
    CanonicalCombiningClass, DefaultIgnorableCodePoint, GeneralCategory, GeneralCategoryGroup,
};
use icu_properties::{CodePointMapData, CodePointSetData};
use messenger_proto::limits::{NAME_WORD_MAX, NAME_WORDS_MAX};
use messenger_proto::profile::NameWord;

/// The first few words of a text, folded and truncated.
#[must_use]
pub fn words(text: &str) -> Vec<NameWord> {
    let nfkd = DecomposingNormalizerBorrowed::new_nfkd();
    let letters = nfkd.normalize(text);
    let folded = CaseMapper::new().fold_string(&letters);
    // Folding may give composed letters.
    let letters = nfkd.normalize(&folded);
    let mut plain = String::with_capacity(letters.len());
    letters.chars().filter(|char| !is_dropped(*char)).for_each(|char| push_plain(char, &mut plain));
    plain.split(is_between_words).filter_map(|word| NameWord::new(cut(word))).take(NAME_WORDS_MAX).collect()
}

fn cut(word: &str) -> &str {
    &word[..word.floor_char_boundary(NAME_WORD_MAX)]
}

/// Whether a character is an accent, an apostrophe or invisible. Indic vowels and viramas and the voicing marks of kana are kept.
fn is_dropped(char: char) -> bool {
    let class = CodePointMapData::<CanonicalCombiningClass>::new().get(char);
    let stays = matches!(
        class,
        CanonicalCombiningClass::NotReordered
            | CanonicalCombiningClass::Nukta
            | CanonicalCombiningClass::KanaVoicing
            | CanonicalCombiningClass::Virama
    );
    let is_ignorable = CodePointSetData::new::<DefaultIgnorableCodePoint>().contains(char);
    !stays || is_ignorable || matches!(char, '\'' | '\u{2018}' | '\u{2019}' | '\u{2bc}' | '\u{60}' | '\u{b4}')
}

/// Appends a letter, in its basic Latin spelling if it has one.
fn push_plain(char: char, text: &mut String) {
    match char {
        'ø' => text.push('o'),
        'ł' => text.push('l'),
        'đ' | 'ð' => text.push('d'),
        'ħ' => text.push('h'),
        'ŧ' => text.push('t'),
        'ı' => text.push('i'),
        'æ' => text.push_str("ae"),
        'œ' => text.push_str("oe"),
        'þ' => text.push_str("th"),
        char => text.push(char),
    }
}

fn is_between_words(char: char) -> bool {
    let category = CodePointMapData::<GeneralCategory>::new().get(char);
    char.is_whitespace() || char.is_control() || GeneralCategoryGroup::Punctuation.contains(category)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn folded(text: &str) -> String {
        words(text).iter().map(NameWord::as_str).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn the_words_are_pinned() {
        for (name, expected) in [
            ("Zoë SMITH", "zoe smith"),
            ("Zoe\u{308}", "zoe"),
            ("\u{ff21}\u{ff2e}\u{ff2e}", "ann"),
            ("Łukasz Søren Þór", "lukasz soren thor"),
            ("İpek Işıl", "ipek isil"),
            ("Straße", "strasse"),
            ("Jean-Luc O\u{2019}Brien", "jean luc obrien"),
            ("anna.smith_99", "anna smith 99"),
            ("Ἀλέξανδρος", "αλεξανδροσ"),
            ("Ёлкин", "елкин"),
            ("محمّد", "محمد"),
            ("王小明", "王小明"),
            ("ﬁona", "fiona"),
            ("🦄", "🦄"),
            ("---", ""),
        ] {
            assert_eq!(folded(name), expected, "{name:?}");
        }
        assert_ne!(folded("राम"), folded("रम"), "vowels are letters");
        assert_ne!(folded("かな"), folded("がな"));
        assert_eq!(folded("ガ"), folded("ｶﾞ"), "half-width kana");
    }
}
