//! The file of `messenger import --user-map`.
//!
//! Owns: its format: a name and a user id per line, as an editor or a spreadsheet saves them.
//! Must not know: what the names refer to.

use crate::cli::CliError;
use messenger_proto::ids::UserId;
use std::io::Read;
use std::path::Path;

const BYTES_MAX: u64 = 1 << 20;

/// Reads the assignments of a file.
pub(super) fn read(path: &Path) -> Result<Vec<(String, UserId)>, CliError> {
    let invalid = |detail: String| CliError::Usage(format!("{}: {detail}", path.display()));
    let mut bytes = Vec::new();
    let read = std::fs::File::open(path).and_then(|file| file.take(BYTES_MAX + 1).read_to_end(&mut bytes));
    if read.map_err(|error| invalid(error.to_string()))? as u64 > BYTES_MAX {
        return Err(invalid("is larger than 1 MiB".to_owned()));
    }
    decode(&bytes).and_then(parse).map_err(invalid)
}

fn decode(bytes: &[u8]) -> Result<&str, String> {
    if matches!(bytes, [0xff, 0xfe, ..] | [0xfe, 0xff, ..]) {
        return Err("the file is UTF-16; save it as UTF-8".to_owned());
    }
    str::from_utf8(bytes).map_err(|_| "the text is not UTF-8; save the file as UTF-8".to_owned())
}

fn parse(text: &str) -> Result<Vec<(String, UserId)>, String> {
    let mut users = Vec::new();
    for (number, line) in (1..).zip(text.trim_start_matches('\u{feff}').lines()) {
        let fields = line.split(|c: char| c.is_whitespace() || matches!(c, ',' | ';' | '"'));
        match fields.filter(|field| !field.is_empty()).collect::<Vec<_>>()[..] {
            [] => {}
            [first, ..] if first.starts_with('#') => {}
            [name, user] => {
                let user = UserId::new(user).map_err(|_| format!("line {number}: {user:?} is not a user id"))?;
                users.push((name.to_owned(), user));
            }
            _ => return Err(format!("line {number}: expected a name from the export, then a user id")),
        }
    }
    Ok(users)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn editors_and_spreadsheets_are_read_alike_and_a_bad_line_is_named() {
        let expected = [("U1", "ann"), ("b@c.test", "bob")].map(|(name, id)| (name.into(), UserId::new(id).unwrap()));
        for text in ["# map\nU1 ann\n\n  b@c.test\tbob", "\u{feff}\"U1\";\"ann\"\r\n;\r\nb@c.test,bob\r\n"] {
            assert_eq!(parse(text).unwrap(), expected);
        }
        assert!(parse("U1 ann\nU2").unwrap_err().starts_with("line 2: expected"));
        assert!(parse("U1 a@b").unwrap_err().contains("not a user id"));
    }

    #[test]
    fn another_encoding_is_named() {
        assert_eq!(decode(b"U1 ann"), Ok("U1 ann"));
        assert_eq!(decode(b"\xff\xfeU\x001\x00").unwrap_err(), "the file is UTF-16; save it as UTF-8");
        assert!(decode(b"j\xf6rg ann").unwrap_err().contains("save the file as UTF-8"));
    }
}
