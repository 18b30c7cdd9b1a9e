//! Names as they are displayed.
//!
//! Owns: tidying what people type and paste.
//! Must not know: whose name it is, or how search compares it.
//! Invariants: tidying a tidy text changes nothing.

use icu_normalizer::ComposingNormalizerBorrowed;
use icu_properties::CodePointSetData;
use icu_properties::props::DefaultIgnorableCodePoint;

/// A text as it is kept: composed, on one line, with single spaces between words and none around, and without characters that
/// turn the direction of what is written beside it. `None` if nothing is left.
#[must_use]
pub fn tidy(text: &str) -> Option<String> {
    let turns = |char: &char| matches!(char, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    let spaced = |char: char| if char.is_control() { ' ' } else { char };
    let shown: String = text.chars().filter(|char| !turns(char)).map(spaced).collect();
    // Removing a character can bring a letter and its accent together, so composing comes last.
    let composed = ComposingNormalizerBorrowed::new_nfc().normalize(&shown);
    let words: Vec<&str> = composed.split_whitespace().collect();
    let is_blank = words.iter().all(|word| word.chars().all(is_ignorable));
    (!is_blank).then(|| words.join(" "))
}

fn is_ignorable(char: char) -> bool {
    CodePointSetData::new::<DefaultIgnorableCodePoint>().contains(char)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn names_are_tidied_as_people_type_them() {
        for (typed, kept) in [
            ("  Ann \t Smith\r\n", "Ann Smith"),
            ("Zoe\u{308}", "Zoë"),
            ("Zoe\u{202e}\u{308}", "Zoë"),
            ("Ann\u{202e}htimS", "AnnhtimS"),
            ("\u{ff21}nn", "\u{ff21}nn"),
            ("Ann 🦄", "Ann 🦄"),
            ("👩\u{200d}🚀", "👩\u{200d}🚀"),
        ] {
            assert_eq!(tidy(typed).as_deref(), Some(kept), "{typed:?}");
        }
        for blank in ["", " \n ", "\u{200b}", "\u{2066}\u{2069} \u{ad}"] {
            assert_eq!(tidy(blank), None, "{blank:?}");
        }
    }

    proptest! {
        #[test]
        fn tidying_again_changes_nothing(text in ".{0,40}") {
            if let Some(tidied) = tidy(&text) {
                prop_assert_eq!(tidy(&tidied), Some(tidied.clone()));
            }
        }
    }
}
