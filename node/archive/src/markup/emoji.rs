//! Emoji names of Slack and Mattermost.
//!
//! Owns: translating names such as `+1::skin-tone-3` to Unicode, and finding them in text.
//! Must not know: whether a text is code or a link.

use crate::model::Format;
use std::collections::BTreeMap;
use std::sync::LazyLock;

const NAME_MAX: usize = 100;
const SLACK_TONE: &str = "::skin-tone-";
/// Mattermost's suffixes, with Slack's number of each tone. `_medium_light` must be tested before `_light`.
const MATTERMOST_TONES: [(&str, char); 5] = [
    ("_medium_light_skin_tone", '3'),
    ("_medium_dark_skin_tone", '5'),
    ("_light_skin_tone", '2'),
    ("_medium_skin_tone", '4'),
    ("_dark_skin_tone", '6'),
];

/// The names of emoji-data, which both products use, and two that Slack adds to every workspace.
static NAMES: LazyLock<BTreeMap<&str, &str>> = LazyLock::new(|| {
    let lines = include_str!("emoji.txt").lines().filter(|line| !line.starts_with("//"));
    let rows = lines.filter_map(|line| line.split_once(' '));
    let names = rows.flat_map(|(emoji, names)| names.split(' ').map(move |name| (name, emoji)));
    names.chain([("simple_smile", "🙂"), ("thumbsup_all", "👍")]).collect()
});

/// The first name of each emoji, by its characters without variation selectors.
static NAMES_BY_EMOJI: LazyLock<BTreeMap<String, &str>> = LazyLock::new(|| {
    let lines = include_str!("emoji.txt").lines().filter(|line| !line.starts_with("//"));
    let rows = lines.filter_map(|line| line.split(' ').next().zip(line.split(' ').nth(1)));
    rows.map(|(emoji, name)| (emoji.replace('\u{fe0f}', ""), name)).collect()
});

/// The standard emoji that has this name in Slack, such as `+1::skin-tone-3`.
#[must_use]
pub fn emoji_named(name: &str) -> Option<&'static str> {
    find(name, Format::Slack)
}

/// Slack's name of a standard emoji, with its first skin tone.
#[must_use]
pub fn emoji_name(emoji: &str) -> Option<String> {
    let tone_of = |c: char| ('2'..='6').find(|number| modifier(*number) == Some(c));
    let plain: String = emoji.chars().filter(|c| *c != '\u{fe0f}' && tone_of(*c).is_none()).collect();
    let name = NAMES_BY_EMOJI.get(&plain)?;
    Some(emoji.chars().find_map(tone_of).map_or_else(|| (*name).to_owned(), |tone| format!("{name}{SLACK_TONE}{tone}")))
}

/// The Unicode modifier for Slack's number of a skin tone.
fn modifier(number: char) -> Option<char> {
    char::from_u32(0x1f3fb + number.to_digit(7)?.checked_sub(2)?)
}

/// Separates a name from its skin tones. An emoji of two people can have two.
fn split_tones(mut name: &str) -> (&str, Vec<char>) {
    if let Some((name, numbers)) = name.split_once(SLACK_TONE) {
        return (name, numbers.chars().filter_map(modifier).collect());
    }
    let mut tones = Vec::new();
    while let Some((rest, number)) = MATTERMOST_TONES.iter().find_map(|(end, n)| Some((name.strip_suffix(end)?, *n))) {
        name = rest;
        tones.extend(modifier(number));
    }
    tones.reverse();
    (name, tones)
}

fn has_tones(emoji: &str, tones: &[char]) -> bool {
    let mut found: Vec<char> = emoji.chars().filter(|c| ('\u{1f3fb}'..='\u{1f3ff}').contains(c)).collect();
    found.dedup();
    found == tones
}

/// The standard emoji with this name.
pub(super) fn find(name: &str, format: Format) -> Option<&'static str> {
    let (name, mut tones) = split_tones(name);
    tones.dedup();
    // Mattermost used GitHub's names first, and still accepts those that do not conflict.
    let github = || emojis::get_by_shortcode(name).filter(|_| format == Format::Mattermost).map(emojis::Emoji::as_str);
    let emoji = NAMES.get(name).copied().or_else(github)?;
    let variants = emojis::get(emoji).filter(|_| !tones.is_empty()).and_then(emojis::Emoji::skin_tones);
    let with_tones = variants.into_iter().flatten().map(emojis::Emoji::as_str).find(|one| has_tones(one, &tones));
    Some(with_tones.unwrap_or(emoji))
}

/// The name in the `:name:` with which `rest` begins. `before` is the preceding character. Times and paths, such as `10:100:3` and
/// `a::b::c`, have no names.
pub(super) fn leading_name(before: Option<char>, rest: &str) -> Option<&str> {
    let rest = rest.strip_prefix(':')?;
    let is_name = |byte: &u8| byte.is_ascii_alphanumeric() || b"_+-".contains(byte);
    let length = |text: &str| text.bytes().take(NAME_MAX).take_while(is_name).count();
    let mut end = length(rest);
    if rest[end..].starts_with(SLACK_TONE) {
        end += 2 + length(&rest[end + 2..]);
    }
    let (name, after) = (&rest[..end], rest[end..].strip_prefix(':')?);
    let is_word = |c: char| c.is_ascii_alphanumeric();
    let may_follow_word =
        name.len() > 2 && !name.starts_with(|c: char| c.is_ascii_digit()) && !after.starts_with(is_word);
    (!name.is_empty() && before != Some(':') && (may_follow_word || !before.is_some_and(is_word))).then_some(name)
}
