//! Paths and names of files, as people type them and as others name them.
//!
//! Owns: telling a path from a caption, and what a file that somebody sent may be called here. Pure, but for asking what is there.
//! Must not know: what is in a file, and how it travels.
//! Invariants: a name that somebody else chose names a file in the very folder, that no program takes for its own.

use std::path::{Path, PathBuf};

/// Bytes of a path at most.
const PATH_MAX: usize = 4_096;
/// Bytes of a name at most, with room for a number.
const NAME_MAX: usize = 200;

/// A text without the quotes and backslashes that a shell would take away; `None` if a quote does not end.
fn unquoted(text: &str) -> Option<String> {
    let (mut plain, mut quote, mut letters) = (String::new(), None, text.chars());
    while let Some(letter) = letters.next() {
        match (letter, quote) {
            ('\\', None | Some('"')) => plain.push(letters.next().unwrap_or('\\')),
            ('\'' | '"', None) => quote = Some(letter),
            (letter, Some(open)) if letter == open => quote = None,
            (letter, _) => plain.push(letter),
        }
    }
    quote.is_none().then_some(plain)
}

fn path_of(text: &str, home: Option<&Path>) -> PathBuf {
    match (text.strip_prefix('~'), home) {
        (Some(rest), Some(home)) if rest.is_empty() || rest.starts_with('/') => home.join(rest.trim_start_matches('/')),
        _ => PathBuf::from(text),
    }
}

/// The path that a text is.
pub(super) fn path(text: &str, home: Option<&Path>) -> PathBuf {
    path_of(&unquoted(text).unwrap_or_else(|| text.to_owned()), home)
}

/// The longest path at the beginning of a text, of those that are there, and what follows it.
fn first<'t>(text: &'t str, home: Option<&Path>, is_there: impl Fn(&Path) -> bool) -> Option<(PathBuf, &'t str)> {
    let ends = text.char_indices().filter(|(_, letter)| letter.is_whitespace()).map(|(at, _)| at).chain([text.len()]);
    let ends: Vec<_> = ends.take_while(|end| *end <= PATH_MAX).collect();
    ends.into_iter().rev().find_map(|end| {
        let (word, rest) = text.split_at(end);
        let found = [Some(word.to_owned()), unquoted(word)].into_iter().flatten().map(|text| path_of(&text, home));
        let found = found.filter(|path| !path.as_os_str().is_empty()).find(|path| is_there(path));
        found.map(|path| (path, rest.trim_start()))
    })
}

/// Files at the beginning of a text, and the caption behind them. Spaces in a name need no quotes. Of a word behind the first file, a
/// file is meant only if it looks like one: it has a dot or a slash.
///
/// # Errors
/// The first word, if nothing is called so.
pub(super) fn files<'t>(
    text: &'t str,
    home: Option<&Path>,
    is_there: impl Fn(&Path) -> bool,
) -> Result<(Vec<PathBuf>, &'t str), String> {
    let (mut files, mut rest) = (Vec::new(), text.trim());
    while let Some((path, after)) = first(rest, home, |path| {
        let looks_like_one = || path.to_string_lossy().contains(['.', '/']);
        (files.is_empty() || looks_like_one()) && is_there(path)
    }) {
        files.push(path);
        rest = after;
    }
    if files.is_empty() {
        let quoted = text.trim().split_inclusive(['"', '\'']).nth(1).filter(|_| text.trim().starts_with(['"', '\'']));
        let word =
            quoted.map_or_else(|| text.split_whitespace().next().unwrap_or_default(), |word| &word[..word.len() - 1]);
        return Err(word.to_owned());
    }
    match quoted_name(rest) {
        // Another file was meant, and its name is mistyped.
        Some(name) => Err(name.to_owned()),
        None => Ok((files, rest)),
    }
}

/// What a text begins with in quotes, if it looks like the name of a file: it ends in a dot and a few letters.
fn quoted_name(text: &str) -> Option<&str> {
    let quote = text.chars().next().filter(|letter| matches!(letter, '"' | '\''))?;
    let (name, _) = text[1..].split_once(quote)?;
    let ending = name.rsplit_once('.')?.1;
    let is_ending = (2..=5).contains(&ending.len()) && ending.chars().all(char::is_alphanumeric);
    (is_ending && ending.contains(char::is_alphabetic)).then_some(name)
}

/// What a file is called here that somebody else called so.
pub(super) fn name_here(name: &str) -> String {
    let last = name.rsplit(['/', '\\']).next().unwrap_or_default();
    let is_odd = |letter: char| {
        letter.is_control()
            || "<>:\"|?*".contains(letter)
            || matches!(letter, '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
    };
    let plain: String = last.chars().filter(|letter| !is_odd(*letter)).collect();
    // Programs look for names with a dot in front, and run what is in some of those files.
    let mut plain = plain.trim_matches(|letter: char| letter.is_whitespace() || letter == '.').to_owned();
    if plain.len() > NAME_MAX {
        let ending =
            plain.rfind('.').map(|dot| plain[dot..].to_owned()).filter(|ending| ending.len() < 20).unwrap_or_default();
        plain.truncate(plain.floor_char_boundary(NAME_MAX - ending.len()));
        plain.push_str(&ending);
    }
    if plain.is_empty() { "file".to_owned() } else { plain }
}

/// What a file without a name is called, by its type: `voice message.webm`.
pub(super) fn unnamed(file_type: &str) -> String {
    let plain = file_type.split(';').next().unwrap_or_default();
    let (kind, ending) = plain.split_once('/').unwrap_or_default();
    let name = match kind {
        "image" => "photo",
        "video" => "video",
        "audio" => "voice message",
        _ => return "file".to_owned(),
    };
    let ending = if ending == "jpeg" { "jpg" } else { ending };
    let is_plain = (2..=5).contains(&ending.len()) && ending.chars().all(|letter| letter.is_ascii_alphanumeric());
    if is_plain { format!("{name}.{ending}") } else { name.to_owned() }
}

/// The same name for the next file that is called so.
pub(super) fn numbered(name: &str, number: usize) -> String {
    match name.rfind('.').filter(|dot| *dot > 0) {
        _ if number < 2 => name.to_owned(),
        Some(dot) => format!("{} ({number}){}", &name[..dot], &name[dot..]),
        None => format!("{name} ({number})"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn read(text: &str) -> Result<(Vec<String>, &str), String> {
        let there =
            ["a.png", "b c.png", "/home/al/My Photos/d.png", "it's.txt", "notes", "/tmp/x y.pdf", "back\\slash"];
        let read = files(text, Some(Path::new("/home/al")), |path| there.iter().any(|there| path == Path::new(there)));
        read.map(|(files, caption)| (files.iter().map(|path| path.display().to_string()).collect(), caption))
    }

    #[test]
    fn paths_are_read_as_people_type_them() {
        for (text, files, caption) in [
            ("a.png", vec!["a.png"], ""),
            (" a.png  Look  at this ", vec!["a.png"], "Look  at this"),
            ("b c.png Look", vec!["b c.png"], "Look"),
            ("b\\ c.png Look", vec!["b c.png"], "Look"),
            ("'b c.png' it's nice", vec!["b c.png"], "it's nice"),
            ("\"b c.png\"a", vec![], "b c.png"),
            ("it's.txt and 'more'", vec!["it's.txt"], "and 'more'"),
            ("~/My\\ Photos/d.png", vec!["/home/al/My Photos/d.png"], ""),
            (
                "~/My Photos/d.png a.png 'b c.png' two of them",
                vec!["/home/al/My Photos/d.png", "a.png", "b c.png"],
                "two of them",
            ),
            ("'/tmp/x y.pdf' a.png", vec!["/tmp/x y.pdf", "a.png"], ""),
            ("back\\slash", vec!["back\\slash"], ""),
            ("notes", vec!["notes"], ""),
            // A word of the caption, and no file that was meant.
            ("a.png notes", vec!["a.png"], "notes"),
            ("c.png a.png", vec![], "c.png"),
            ("'c d.png' x", vec![], "c d.png"),
            ("a.png 'c d.png' x", vec![], "c d.png"),
            ("a.png 'so. much' x", vec!["a.png"], "'so. much' x"),
        ] {
            let expected = if files.is_empty() {
                Err(caption.to_owned())
            } else {
                Ok((files.into_iter().map(str::to_owned).collect(), caption))
            };
            assert_eq!(read(text), expected, "{text}");
        }
    }

    #[test]
    fn a_file_without_a_name_is_called_by_its_type() {
        let names = ["audio/webm;codecs=opus", "image/jpeg", "video/../x", "a", ""].map(unnamed);
        assert_eq!(names, ["voice message.webm", "photo.jpg", "video", "file", "file"]);
    }

    #[test]
    fn names_of_others_stay_in_the_folder() {
        for (name, here) in [
            ("photo.png", "photo.png"),
            ("../../.ssh/authorized_keys", "authorized_keys"),
            ("C:\\temp\\x.txt", "x.txt"),
            (".bashrc", "bashrc"),
            ("..", "file"),
            ("", "file"),
            ("a/", "file"),
            ("in\u{202e}gnp.exe", "ingnp.exe"),
            ("a\nb\0.txt", "ab.txt"),
        ] {
            assert_eq!(name_here(name), here, "{name:?}");
        }
        assert_eq!(numbered("a.b.png", 1), "a.b.png");
        assert_eq!(numbered("a.b.png", 2), "a.b (2).png");
        assert_eq!(numbered("file", 3), "file (3)");
    }

    proptest! {
        #[test]
        fn any_name_is_one_component(name in "(?s)(\\.|/|\\\\|.){0,300}") {
            let here = name_here(&name);
            prop_assert!(here.len() <= NAME_MAX && !here.starts_with('.'));
            let components: Vec<_> = Path::new(&here).components().collect();
            prop_assert!(matches!(components.as_slice(), [std::path::Component::Normal(_)]), "{:?}", here);
        }

        #[test]
        fn anything_typed_is_read(text in "[ab '\"\\\\~/.]{0,40}") {
            let _ = files(&text, None, |path| path.as_os_str().len() % 3 == 1);
            let _ = path(&text, None);
        }
    }
}
