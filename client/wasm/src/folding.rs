//! Folding for the search of a device's messages.
//!
//! Owns: which spellings that search treats as the same. They are the common cases of the server's normalization.
//! Must not know: where messages are stored.
//! Invariants: case and decomposition come from the JavaScript engine, so the module contains no Unicode tables.

use js_sys::JsString;

/// Returns a text in lower case, without accents, and with the basic form of each letter and digit.
pub(crate) fn fold(text: &str) -> String {
    if text.is_ascii() {
        return text.to_ascii_lowercase();
    }
    let decomposed = String::from(JsString::from(text).normalize("NFKD").to_lower_case());
    let mut plain = String::with_capacity(decomposed.len());
    for c in decomposed.chars() {
        match c {
            // Accents, Hebrew points, the Arabic elongation stroke and vowel signs, and invisible characters.
            '\u{300}'..='\u{36f}'
            | '\u{591}'..='\u{5bd}'
            | '\u{5c1}'..='\u{5c2}'
            | '\u{640}'
            | '\u{64b}'..='\u{65f}'
            | '\u{ad}'
            | '\u{200b}'..='\u{200f}'
            | '\u{fe0f}' => {}
            'ß' => plain.push_str("ss"),
            'æ' => plain.push_str("ae"),
            'œ' => plain.push_str("oe"),
            'þ' => plain.push_str("th"),
            'đ' | 'ð' => plain.push('d'),
            'ı' => plain.push('i'),
            'ł' => plain.push('l'),
            'ø' => plain.push('o'),
            'ς' => plain.push('σ'),
            // The Persian and Urdu forms of kaf, heh and yeh.
            '\u{6a9}' | '\u{6aa}' => plain.push('\u{643}'),
            '\u{629}' | '\u{6be}' | '\u{6c1}' | '\u{6c3}' | '\u{6d5}' => plain.push('\u{647}'),
            '\u{649}' | '\u{6cc}' | '\u{6d2}' => plain.push('\u{64a}'),
            // Arabic and Persian digits start at a multiple of 16.
            '\u{660}'..='\u{669}' | '\u{6f0}'..='\u{6f9}' => plain.extend(char::from_digit(u32::from(c) % 16, 10)),
            _ => plain.push(c),
        }
    }
    // Composition keeps a Hangul syllable or a kana from matching the start of another one.
    String::from(JsString::from(plain.as_str()).normalize("NFC"))
}
