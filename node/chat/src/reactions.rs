//! Which reactions the chat shows. The server accepts any short text, but only emoji and `:names:` are displayed.
//!
//! Owns: the shapes of emoji: single characters, skin tones, flags, keycaps, and sequences with joiners.
//! Must not know: what an emoji is used for.
//! Invariants: every emoji of Unicode's list is one, whether or not variation selectors are written. So is one of a version of
//! Unicode that is newer than the tables, as its code points were set aside for emoji. Text never is.
//!
//! After Unicode Technical Standard #51, "possible emoji".

use icu_properties::props::{
    Emoji as IsEmoji, EmojiModifier, EmojiModifierBase, ExtendedPictographic, GeneralCategory, RegionalIndicator,
};
use icu_properties::{CodePointMapData, CodePointSetData};

/// Joins emoji into one.
const JOINER: char = '\u{200d}';
/// Asks for a picture rather than for text.
const SELECTOR: char = '\u{fe0f}';
const KEYCAP: char = '\u{20e3}';
/// The flag that letters behind it make one of a region, such as Scotland's.
const FLAG: char = '\u{1f3f4}';
const FLAG_END: char = '\u{e007f}';

/// Whether a reaction is one emoji, or a name such as `:+1:`.
pub(super) fn is_shown(text: &str) -> bool {
    let name = text.strip_prefix(':').and_then(|text| text.strip_suffix(':')).filter(|name| !name.is_empty());
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'+' | b'-');
    name.is_some_and(|name| name.bytes().all(is_plain)) || is_emoji(text)
}

fn is_emoji(text: &str) -> bool {
    let chars: Vec<char> = text.chars().collect();
    match chars[..] {
        [first, second] if is_region(first) && is_region(second) => true,
        [key, KEYCAP] | [key, SELECTOR, KEYCAP] => matches!(key, '0'..='9' | '#' | '*'),
        [FLAG, ref region @ .., FLAG_END] => (3..=6).contains(&region.len()) && region.iter().all(|char| is_tag(*char)),
        _ => chars.split(|char| *char == JOINER).all(is_element),
    }
}

/// A part of a joined sequence.
fn is_element(chars: &[char]) -> bool {
    match *chars {
        [base] | [base, SELECTOR] => is_picture(base),
        [base, tone] => CodePointSetData::new::<EmojiModifier>().contains(tone) && takes_tone(base),
        _ => false,
    }
}

fn is_picture(char: char) -> bool {
    // Digits and the letters of flags are emoji only in their sequences.
    let is_known = CodePointSetData::new::<IsEmoji>().contains(char) && !char.is_ascii() && !is_region(char);
    is_known || is_reserved(char)
}

fn takes_tone(char: char) -> bool {
    CodePointSetData::new::<EmojiModifierBase>().contains(char) || is_reserved(char)
}

/// Set aside for an emoji of a later version.
fn is_reserved(char: char) -> bool {
    CodePointSetData::new::<ExtendedPictographic>().contains(char)
        && CodePointMapData::<GeneralCategory>::new().get(char) == GeneralCategory::Unassigned
}

fn is_region(char: char) -> bool {
    CodePointSetData::new::<RegionalIndicator>().contains(char)
}

/// A letter or a digit of a region's code.
fn is_tag(char: char) -> bool {
    matches!(char, '\u{e0030}'..='\u{e0039}' | '\u{e0061}'..='\u{e007a}')
}

#[cfg(test)]
mod tests {
    use super::*;
    use icu_properties::props::EmojiPresentation;
    use proptest::prelude::*;

    #[test]
    fn every_kind_of_emoji_is_one() {
        let emoji = [
            ("thumb", "\u{1f44d}"),
            ("with a skin tone", "\u{1f44d}\u{1f3fd}"),
            ("heart, as text", "\u{2764}"),
            ("heart, as a picture", "\u{2764}\u{fe0f}"),
            ("copyright", "\u{a9}"),
            ("flag of a country", "\u{1f1eb}\u{1f1f7}"),
            ("flag of a region", "\u{1f3f4}\u{e0067}\u{e0062}\u{e0073}\u{e0063}\u{e0074}\u{e007f}"),
            ("pirates' flag", "\u{1f3f4}\u{200d}\u{2620}\u{fe0f}"),
            ("rainbow flag", "\u{1f3f3}\u{fe0f}\u{200d}\u{1f308}"),
            ("the same, less its selector", "\u{1f3f3}\u{200d}\u{1f308}"),
            ("keycap", "3\u{fe0f}\u{20e3}"),
            ("the same, less its selector", "#\u{20e3}"),
            ("family", "\u{1f468}\u{200d}\u{1f469}\u{200d}\u{1f467}\u{200d}\u{1f466}"),
            ("kiss", "\u{1f469}\u{1f3fb}\u{200d}\u{2764}\u{fe0f}\u{200d}\u{1f48b}\u{200d}\u{1f468}\u{1f3ff}"),
            ("one that is not made yet", "\u{1fadd}"),
            ("another, with a skin tone", "\u{1faff}\u{1f3fd}"),
        ];
        for (what, text) in emoji {
            assert!(is_shown(text), "{what}");
        }
        let pictures = CodePointSetData::new::<EmojiPresentation>();
        for char in pictures.iter_ranges().flatten().filter_map(char::from_u32).filter(|char| !is_region(*char)) {
            assert!(is_emoji(&char.to_string()), "{char}");
        }
    }

    #[test]
    fn everything_else_is_none() {
        let texts = [
            "",
            "+",
            "3",
            "ok",
            "you fool",
            "\u{1f44d}\u{1f44d}",
            "\u{1f44d} ",
            "a\u{1f44d}",
            "\u{1f44d}\u{200d}",
            "\u{200d}",
            "\u{fe0f}",
            "\u{20e3}",
            "a\u{20e3}",
            "\u{1f1eb}",
            "\u{1f355}\u{1f3fd}",
            "\u{2764}\u{fe0e}",
            "\u{1f44d}\u{e0066}\u{e006f}\u{e006f}\u{e007f}",
            "\u{1f3f4}\u{e007f}",
            "\u{1f3f4}\u{e0020}\u{e0066}\u{e006f}\u{e006f}\u{e007f}",
            "\u{2605}",
        ];
        for text in texts {
            assert!(!is_shown(text), "{text:?}");
        }
        assert!([":+1:", ":thumbs_up:"].into_iter().all(is_shown));
        assert!(![":", "::", ":you fool:", ":+1"].into_iter().any(is_shown));
    }

    proptest! {
        #[test]
        fn what_has_a_letter_or_a_digit_in_it_is_none(before in ".{0,3}", letter in "[a-zA-Z0-9äß字]", after in ".{0,3}") {
            let text = format!("{before}{letter}{after}");
            prop_assert!(!is_emoji(&text) || text.ends_with(KEYCAP), "{text:?}");
        }
    }
}
