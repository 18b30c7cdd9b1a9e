//! Tests of parsing, folding and highlights.

use super::{THREADS, add, found, open};
use crate::{Query, QueryError};
use icu_normalizer::{ComposingNormalizerBorrowed, DecomposingNormalizerBorrowed};
use proptest::prelude::*;

/// The highlighted parts of a text, or `None` if it does not match.
fn marked(query: &str, text: &str) -> Option<Vec<String>> {
    let units: Vec<u16> = text.encode_utf16().collect();
    let found = Query::parse(query).unwrap().find_in(text)?;
    let part = |start: u32, end: u32| String::from_utf16(&units[start as usize..end as usize]).unwrap();
    Some(found.highlights.iter().map(|range| part(range.start, range.end)).collect())
}

#[test]
fn spellings_that_differ_in_case_accents_or_width_match() {
    for (query, text, part) in [
        ("cafe", "😀 Le CAFÉ.", "CAFÉ"),
        ("CAFÉ", "cafe\u{301}!", "cafe\u{301}"),
        ("strasse", "Die Straße", "Straße"),
        ("lodz", "Łódź", "Łódź"),
        ("istanbul", "İSTANBUL", "İSTANBUL"),
        ("οδος", "ΟΔΌΣ", "ΟΔΌΣ"),
        ("елка", "Ёлка", "Ёлка"),
        ("مرحبا", "مَرْحَبًا", "مَرْحَبًا"),
        ("שלום", "שָׁלוֹם", "שָׁלוֹם"),
        ("abc1", "ＡＢＣ１", "ＡＢＣ１"),
        ("ガス", "ｶﾞｽ代", "ｶﾞｽ"),
        ("don't", "I don’t", "don’t"),
        ("homme", "l'homme", "homme"),
        ("👍", "yes👍🏽", "👍🏽"),
        ("ISIK", "ışık", "ışık"),
        ("كتاب", "کتـــاب", "کتـــاب"),
        ("علي", "علی", "علی"),
        ("مدرسه", "مدرسة", "مدرسة"),
        ("ميخواهم", "می\u{200c}خواهم", "می\u{200c}خواهم"),
        ("1403", "۱۴۰۳", "۱۴۰۳"),
        ("۱۴۰۹", "١٤٠٩", "١٤٠٩"),
        ("hello", "𝐇𝐞𝐥𝐥𝐨", "𝐇𝐞𝐥𝐥𝐨"),
        ("hello", "ⓗⓔⓛⓛⓞ", "ⓗⓔⓛⓛⓞ"),
        ("山田太郎", "山田 太郎さん", "山田 太郎"),
        ("\"山田 太郎\"", "山田太郎さん", "山田太郎"),
    ] {
        assert_eq!(marked(query, text), Some(vec![part.to_owned()]), "{query} in {text}");
    }
}

#[test]
fn symbols_mentions_and_markers_do_not_hide_the_words_beside_them() {
    let cases = [
        ("glowbox", "Glowbox™", "Glowbox"),
        ("Glowbox℠", "Glowbox", "Glowbox"),
        ("™", "Glowbox™", "™"),
        ("\"glowbox lamp\"", "Glowbox® lamp", "Glowbox® lamp"),
        ("maintenance", "ℹ\u{fe0f}Maintenance", "Maintenance"),
        ("metro", "Ⓜ\u{fe0f}Metro‼", "Metro"),
        ("first", "1\u{fe0f}\u{20e3}First", "First"),
        ("step", "Step2\u{20e3}", "Step"),
        ("appendix", "appendix¹", "appendix"),
        ("\"see appendix for\"", "see appendix¹² for", "see appendix¹² for"),
        ("not*", "²Note", "Note"),
        ("item", "①item", "item"),
        ("5", "№5", "5"),
        ("cup", "1½cup", "cup"),
        ("25", "25㎏", "25"),
        ("\"h2o level\"", "H₂O level", "H₂O level"),
        ("m²", "40 m2", "m2"),
        ("\"thanks ben ito for\"", "thanks @[Ben Ito](u1.a-b) for it", "thanks @[Ben Ito](u1.a-b) for"),
        ("\"ann ben\"", "@[Ann](u1) @[Ben](u2)", "Ann](u1) @[Ben"),
        ("山田さん", "@[山田](u1)さん", "山田](u1)さん"),
        ("u1", "@[Ann](u1)", "u1"),
        ("重要です", "これは**重要**です", "重要**です"),
        ("は中止", "会議は~~中止~~", "は~~中止"),
        ("unbelievable", "un**believ**able", "un**believ**able"),
        ("unbel*", "un**believ**able", "un**believ**able"),
        ("believ", "un**believ**able", "believ"),
        ("\"is undone\"", "it is un*\u{200b}do\u{200b}*ne", "is un*\u{200b}do\u{200b}*ne"),
        ("\"structs are\"", "`struct`s are", "struct`s are"),
        ("\"note this\"", "**note**this", "note**this"),
        ("case", "snake_case", "case"),
        ("snake_case", "snake_case", "snake_case"),
    ];
    let directory = tempfile::tempdir().unwrap();
    let mut index = open(&directory.path().join("search"));
    (1..).zip(cases).for_each(|(seq, (_, text, _))| add(&mut index, THREADS[0], seq, text));
    index.commit().unwrap();
    for (id, (query, text, part)) in (1..).zip(cases) {
        assert_eq!(marked(query, text), Some(vec![part.to_owned()]), "{query} in {text}");
        assert!(found(&index, query).contains(&id), "{query} in the index");
    }
}

#[test]
fn scripts_without_spaces_match_any_run_of_characters() {
    for (query, text) in [
        ("北京", "我明天去北京开会"),
        ("京", "我明天去北京开会"),
        ("タワー", "東京タワーに行きました"),
        ("서울", "내일 서울에서 만나요"),
        ("ข้าว", "ฉันกินข้าวแล้ว"),
        ("rust", "我用rust写"),
    ] {
        assert_eq!(marked(query, text), Some(vec![query.to_owned()]), "{query} in {text}");
    }
}

#[test]
fn different_words_do_not_match() {
    for (query, text) in [
        ("かき", "かぎ"),
        ("はん", "ぱん"),
        ("कल", "काल"),
        ("कल", "कुल"),
        ("ขาว", "ข้าว"),
        ("하", "한"),
        ("京都", "東京。都内"),
        ("京北", "北京"),
        ("\"東 京\"", "東x京"),
        ("cat", "category"),
        ("11", "1½"),
        ("23", "2*3"),
        ("snakecase", "snake_case"),
        ("redfox", "**red** fox"),
        ("京都", "**東京**。都内"),
        ("tego*", "category"),
        ("red fox", "red dog"),
        ("\"red fox\"", "fox red"),
        ("\"red fox\"", "red quick fox"),
    ] {
        assert_eq!(marked(query, text), None, "{query} in {text}");
    }
}

#[test]
fn phrases_and_prefixes_are_highlighted_whole() {
    let text = "The quick, brown fox is quicker";
    assert_eq!(marked("fox quick*", text).unwrap(), ["quick", "fox", "quicker"]);
    for query in ["\"quick brown\"", "“quick brown”", "\"quick brown", "\"quick br*\"", "\"quick br\"*", "quick-brown"]
    {
        assert_eq!(marked(query, text).unwrap(), ["quick, brown"], "{query}");
    }
    for query in ["«quick brown»", "「quick brown」", "「quick br」＊"] {
        assert_eq!(marked(query, text).unwrap(), ["quick, brown"], "{query}");
    }
    assert_eq!(marked("\"quick brown\" \"brown fox\"", text).unwrap(), ["quick, brown fox"]);
}

#[test]
fn repetitions_and_short_messages_score_higher() {
    let score = |text: &str| Query::parse("fox").unwrap().find_in(text).unwrap().score;
    assert!(score("fox fox") > score("fox dog"));
    assert!(score("fox dog") > score(&format!("fox{}", " dog".repeat(50))));
    assert!(score(&format!("fox{}", " dog".repeat(16_000))) > 0);
}

#[test]
fn empty_and_oversized_queries_are_rejected() {
    for query in ["", "  ", "*", "\"\"", "?!", "\u{301}\u{200b}"] {
        assert_eq!(Query::parse(query), Err(QueryError::Empty), "{query:?}");
    }
    assert!(Query::parse(&"a".repeat(512)).is_ok() && Query::parse(&"a ".repeat(64)).is_ok());
    assert_eq!(Query::parse(&"a".repeat(513)), Err(QueryError::TooLong));
    assert_eq!(Query::parse(&"a ".repeat(65)), Err(QueryError::TooManyTerms));
}

proptest! {
    #[test]
    fn a_text_matches_itself_with_valid_highlights(before in "\\PC{0,8}", text in "\\PC{0,12}") {
        let Ok(query) = Query::parse(&text) else { return Ok(()) };
        let whole = format!("{before} {text}");
        let units: Vec<u16> = whole.encode_utf16().collect();
        let mut end = 0;
        for range in query.find_in(&whole).unwrap().highlights {
            prop_assert!(end <= range.start && range.start < range.end);
            prop_assert!(String::from_utf16(&units[range.start as usize..range.end as usize]).is_ok());
            end = range.end;
        }
    }

    #[test]
    fn composed_and_decomposed_queries_are_the_same(text in "[a-zÀ-žΆ-ώЁ-џぁ-ヺ가-힣ᾀ-ῼ ]{0,12}") {
        let composed = ComposingNormalizerBorrowed::new_nfc().normalize(&text);
        let decomposed = DecomposingNormalizerBorrowed::new_nfd().normalize(&text);
        prop_assert_eq!(Query::parse(&composed), Query::parse(&decomposed));
    }
}
