//! User map files.
//!
//! Owns: their format: a name and a user id per line, as an editor or a spreadsheet saves them.
//! Must not know: what the names refer to.
//! Invariants: a line of two words is an entry, as in the first release of the format, unless both are headings. Every error names
//! its cause.

use super::{MappedUser, clipped};
use messenger_proto::ids::UserId;
use std::borrow::Cow;

/// The maximum number of entries of a user map.
pub const ENTRIES_MAX: usize = 100_000;
/// The maximum size of a file, in bytes.
pub const BYTES_MAX: usize = 32 << 20;
/// The maximum length of a name, in bytes.
const NAME_MAX: usize = 256;
/// The longest part of a value that an error repeats, in bytes.
const QUOTED_MAX: usize = 80;
/// The headings of the second column, in lower case and without separators.
const ID_HEADINGS: [&str; 7] = ["userid", "id", "sub", "newid", "newuserid", "messengerid", "messengeruserid"];
/// The headings of the first column, in the same form.
const NAME_HEADINGS: [&str; 7] = ["name", "username", "user", "userid", "slackid", "oldid", "email"];

/// Reads the entries of a file. A name can have several; the import applies the last, and reports the others.
///
/// # Errors
/// What is wrong, with the line if there is one.
pub fn parse(bytes: &[u8]) -> Result<Vec<MappedUser>, String> {
    if bytes.len() > BYTES_MAX {
        return Err("the file is larger than 32 MiB".to_owned());
    }
    let text = decode(bytes)?;
    let mut entries = Vec::<MappedUser>::new();
    for (number, line) in (1_usize..).zip(text.lines().flat_map(|line| line.split('\r'))) {
        let Some(entry) = entry(line, entries.is_empty()).map_err(|why| format!("line {number}: {why}"))? else {
            continue;
        };
        if entries.len() == ENTRIES_MAX {
            return Err("the file has more than 100,000 entries".to_owned());
        }
        entries.push(entry);
    }
    Ok(entries)
}

fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, String> {
    if bytes.starts_with(b"PK\x03\x04") || bytes.starts_with(b"\xd0\xcf\x11\xe0") {
        return Err("the file is a workbook or an archive; save the map as CSV".to_owned());
    }
    let (encoding, mark) = encoding_rs::Encoding::for_bom(bytes).unwrap_or((encoding_rs::UTF_8, 0));
    let (text, is_damaged) = encoding.decode_without_bom_handling(&bytes[mark..]);
    match text.find(|letter: char| letter == '\0' || (is_damaged && letter == char::REPLACEMENT_CHARACTER)) {
        Some(at) => {
            let line = text[..at].split('\n').count();
            Err(format!("line {line}: the text is not UTF-8; save the file as UTF-8"))
        }
        None => Ok(text),
    }
}

/// Whether a character surrounds a value without being part of it.
fn is_padding(letter: char) -> bool {
    letter.is_whitespace() || matches!(letter, '"' | '\u{feff}' | '\u{200b}' | '\u{1a}')
}

/// Up to three values of a line, without its comment. A value can contain spaces if a tab, semicolon or comma ends it.
fn values(line: &str) -> Vec<&str> {
    fn first_three<'a>(values: impl Iterator<Item = &'a str>) -> Vec<&'a str> {
        let values = values.map(|value| value.trim_matches(is_padding)).filter(|value| !value.is_empty());
        values.take_while(|value| !value.starts_with('#')).take(3).collect()
    }
    let words = first_three(line.split(|letter: char| is_padding(letter) || matches!(letter, ',' | ';')));
    match ['\t', ';', ','].into_iter().find(|separator| line.contains(*separator)) {
        Some(separator) if words.len() > 2 => first_three(line.split(separator)),
        _ => words,
    }
}

fn heading(value: &str) -> String {
    value.chars().filter(char::is_ascii_alphanumeric).map(|letter| letter.to_ascii_lowercase()).collect()
}

/// Whether two values are a header. A single word such as `sub` can also be a user id, so the first value must then be a heading too.
fn is_header(first: &str, second: &str) -> bool {
    let has_spaces = first.contains(' ') || second.contains(' ');
    ID_HEADINGS.contains(&heading(second).as_str()) && (has_spaces || NAME_HEADINGS.contains(&heading(first).as_str()))
}

/// Reads a line. There is no entry in a blank line, a comment, a header, or Excel's `sep=` line. A header precedes all entries,
/// because its words can also be names and user ids.
fn entry(line: &str, may_be_header: bool) -> Result<Option<MappedUser>, String> {
    let (name, user) = match values(line)[..] {
        [] | ["sep="] => return Ok(None),
        [first, second] if may_be_header && is_header(first, second) => return Ok(None),
        [first, _] if may_be_header && first.contains(' ') && heading(first) == "userid" => {
            return Err("the name from the export must be the first column, and the user id the second".to_owned());
        }
        [name, user] => (name.strip_prefix('@').unwrap_or(name), user),
        [only] => {
            let only = clipped(only, QUOTED_MAX);
            return Err(format!(
                "expected a name from the export, then a user id, but found only {only:?}; complete the line, or start it with #"
            ));
        }
        _ => return Err("expected a name from the export, then a user id; remove the other columns".to_owned()),
    };
    if name.len() > NAME_MAX {
        return Err(format!("the name is longer than {NAME_MAX} bytes"));
    }
    let user = UserId::new(user).map_err(|_| {
        let hint = if user.contains("E+") {
            "a spreadsheet has rounded it, so format the column as text and enter the ids again"
        } else {
            "the second column needs 1 to 64 characters from A-Z a-z 0-9 _ . ~ -"
        };
        format!("{:?} is not a user id; {hint}", clipped(user, QUOTED_MAX))
    })?;
    Ok(Some(MappedUser { name: name.to_owned(), user, required: None }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fmt::Write;

    fn pairs(bytes: &[u8]) -> Vec<String> {
        parse(bytes).unwrap().iter().map(|entry| format!("{}={}", entry.name, entry.user)).collect()
    }

    #[test]
    fn editors_and_spreadsheets_are_read_alike() {
        for text in [
            "# map\nU1 ann\n\n  b@c.test\t007 # Bob",
            "\u{feff}\"U1\";\"ann\"\r\n;\r\nb@c.test,007\r\n",
            "sep=,\r\nSlack ID,User Id,\r\nU1, ann,\r\nb@c.test,007,\r\n,,\r\n\u{1a}",
            "name\tuser_id\r@U1\u{a0}\tann\rb@c.test\t007\r",
        ] {
            let wide: Vec<u8> = format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect();
            assert_eq!([pairs(text.as_bytes()), pairs(&wide)], [["U1=ann", "b@c.test=007"]; 2], "{text:?}");
        }
        assert_eq!(pairs("\"Jörg's bot, v2\";ci".as_bytes()), ["Jörg's bot, v2=ci"]);
        assert_eq!(pairs(b"name,id\nU1,ann\nU2,sub\nuser_id,bob"), ["U1=ann", "U2=sub", "user_id=bob"]);
    }

    #[test]
    fn the_lines_that_release_0_4_accepted_have_the_same_entries() {
        for text in ["U1 ann,", "U1 ann;;", ",U1,,ann", "\"U1 ann\"", "U1 ann\t", "U1, ;\tann"] {
            assert_eq!(pairs(text.as_bytes()), ["U1=ann"], "{text:?}");
        }
        assert_eq!(pairs(b"U1 ann\nu1 bob\nU1 ann"), ["U1=ann", "u1=bob", "U1=ann"]);
        assert_eq!(pairs(b"U1 sub"), ["U1=sub"]);
        assert_eq!(pairs(b"user_id,username\nU1,ann"), ["user_id=username", "U1=ann"]);
    }

    #[test]
    fn an_error_names_the_line_and_the_cause() {
        let cases: [(&[u8], &str); 8] = [
            (b"U1 ann\r\nU2,\r\n", "line 2: expected a name from the export, then a user id, but found only \"U2\""),
            (b"U1,ann,checked", "line 1: expected a name from the export, then a user id; remove the other columns"),
            (b"User ID,Name\nann,U1", "line 1: the name from the export must be the first column"),
            (b"ann a@b", "line 1: \"a@b\" is not a user id; the second column"),
            (b"U1;1,23457E+12", "line 1: \"1,23457E+12\" is not a user id; a spreadsheet has rounded it"),
            (b"U1 ann\nj\xf6rg bob", "line 2: the text is not UTF-8"),
            (b"U\x001\x00", "line 1: the text is not UTF-8"),
            (b"PK\x03\x04", "the file is a workbook"),
        ];
        for (bytes, expected) in cases {
            let error = parse(bytes).unwrap_err();
            assert!(error.starts_with(expected), "{error}");
        }
    }

    #[test]
    fn a_map_has_up_to_100_000_entries() {
        let mut text = String::new();
        for number in 0..ENTRIES_MAX {
            writeln!(text, "{number} u").unwrap();
        }
        assert_eq!(parse(text.as_bytes()).unwrap().len(), ENTRIES_MAX);
        assert_eq!(parse((text + "more u").as_bytes()).unwrap_err(), "the file has more than 100,000 entries");
    }
}
