//! File names as they are stored and shown.
//!
//! Owns: which characters a name loses, and how a long name is shortened.
//! Must not know: paths, or the rules of any file system.
//! Invariants: a cleaned name fits in [`ASSET_NAME_MAX`] bytes, and cleaning it again does not change it.

use crate::asset::ASSET_NAME_MAX;

/// Maximum length of an extension in bytes, including its dot. Anything longer is part of the name.
const EXTENSION_MAX: usize = 17;

/// Whether a character is invisible or reorders the text around it, and so can disguise an extension. The zero-width joiner and
/// non-joiner are not included, because emoji and Persian text need them.
fn is_hidden(character: char) -> bool {
    character.is_control()
        || matches!(character, '\u{61c}' | '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2060}'..='\u{206f}' | '\u{feff}')
}

/// Splits a name before its extension, such as `.jpg` or `.tar.gz`.
fn split_extension(name: &str) -> (&str, &str) {
    let Some(dot) = name.rfind('.').filter(|dot| name.len() - dot <= EXTENSION_MAX) else { return (name, "") };
    name.split_at(name[..dot].strip_suffix(".tar").map_or(dot, str::len))
}

/// Removes hidden characters and surrounding white space, and shortens the name while keeping its extension.
#[must_use]
pub fn clean(name: &str) -> String {
    let visible: String = name.chars().filter(|character| !is_hidden(*character)).collect();
    let (stem, extension) = split_extension(visible.trim());
    let stem = &stem[..stem.floor_char_boundary(ASSET_NAME_MAX - extension.len())];
    format!("{stem}{extension}").trim_end().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn a_long_name_keeps_its_extension() {
        assert_eq!(clean(&format!("{}.jpeg", "写".repeat(88))), format!("{}.jpeg", "写".repeat(83)));
        assert_eq!(clean(&format!("{}.tar.gz", "a".repeat(300))), format!("{}.tar.gz", "a".repeat(248)));
        assert_eq!(clean(&format!("a.{}", "b".repeat(300))), format!("a.{}", "b".repeat(253)));
    }

    #[test]
    fn characters_that_disguise_an_extension_are_removed() {
        assert_eq!(clean("\u{2067} photo\u{202e}gpj.exe\u{200b}"), "photogpj.exe");
        for kept in ["می\u{200c}خواهم.txt", "👩\u{200d}💻.png", "שלום.pdf", ".profile"] {
            assert_eq!(clean(kept), kept);
        }
    }

    proptest! {
        #[test]
        fn any_name_fits_and_is_cleaned_once(name in "(\\PC|[. \u{202e}\n]){0,300}") {
            let cleaned = clean(&name);
            prop_assert!(cleaned.len() <= ASSET_NAME_MAX && !cleaned.contains(is_hidden));
            prop_assert_eq!(clean(&cleaned), cleaned);
        }
    }
}
