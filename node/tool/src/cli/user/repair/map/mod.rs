//! The file that `--map` names.
//!
//! Owns: its encodings and separators, and which lines are a header, a comment, or a user with a value.
//! Must not know: what the values mean.
//! Invariants: the whole file is validated before any account changes. A damaged value is rejected, never repaired.

mod cells;
#[cfg(test)]
mod tests;

use cells::{damage, is_error_value, is_heading, is_intact_long_number, is_invisible};
use std::collections::HashMap;

const SEPARATORS: [char; 4] = [',', ';', '\t', '|'];
/// The maximum number of lines that one error names.
const PROBLEMS_MAX: usize = 20;

/// A line that names an account.
#[derive(Debug)]
pub(super) struct Row {
    pub(super) line: usize,
    pub(super) user: String,
    pub(super) value: String,
    /// The line is first and does not resemble the others, so it is a header unless the user exists.
    pub(super) may_be_header: bool,
}

pub(super) fn report_header(line: usize) {
    eprintln!("messenger: skipped line {line} as a header");
}

/// Decodes UTF-8, UTF-16 or UTF-32. Invalid bytes become replacement characters, which [`row`] reports.
fn decode(bytes: &[u8]) -> Result<String, String> {
    let utf16 = |unit: fn([u8; 2]) -> u16| {
        let units = bytes.chunks(2).map(|pair| pair.try_into().map_or(0xfffd, unit));
        String::from_utf16_lossy(&units.collect::<Vec<_>>())
    };
    let utf32 = |unit: fn([u8; 4]) -> u32| {
        let chars = bytes.chunks(4).map(|four| four.try_into().ok().map(unit).and_then(char::from_u32));
        chars.map(|char| char.unwrap_or(char::REPLACEMENT_CHARACTER)).collect()
    };
    Ok(match bytes {
        [b'P', b'K', 3, 4, ..] | [0xd0, 0xcf, 0x11, 0xe0, ..] => {
            return Err("the file is a workbook or an archive; save the sheet as CSV UTF-8".into());
        }
        [0xff, 0xfe, 0, 0, ..] => utf32(u32::from_le_bytes),
        [0, 0, 0xfe, 0xff, ..] => utf32(u32::from_be_bytes),
        [0xff, 0xfe, ..] | [_, 0, ..] => utf16(u16::from_le_bytes),
        [0xfe, 0xff, ..] | [0, _, ..] => utf16(u16::from_be_bytes),
        _ => String::from_utf8_lossy(bytes).into_owned(),
    })
}

fn trim(text: &str) -> &str {
    text.trim_matches(|char: char| char.is_whitespace() || is_invisible(char))
}

fn unquoted(text: &str) -> Option<String> {
    Some(text.strip_prefix('"')?.strip_suffix('"')?.replace("\"\"", "\""))
}

/// The text of `="…"`, which a spreadsheet does not convert to a number.
fn literal(field: &str) -> Option<String> {
    unquoted(field.strip_prefix('=')?)
}

/// The fields of a line, without empty ones at its end.
fn fields(line: &str) -> Vec<String> {
    let (mut separator, mut is_quoted) = (None, false);
    // A user contains no separator, so the first one is the line's.
    let ends_field = |char: char| {
        is_quoted ^= char == '"';
        !is_quoted && SEPARATORS.contains(&char) && *separator.get_or_insert(char) == char
    };
    let field = |text: &str| trim(unquoted(trim(text)).as_deref().unwrap_or(text)).to_owned();
    let mut fields: Vec<String> = line.split(ends_field).map(field).collect();
    while fields.last().is_some_and(String::is_empty) {
        fields.pop();
    }
    fields
}

/// The user and the value of a line, or `None` for an empty line or a comment.
fn row(line: &str) -> Result<Option<(String, String)>, String> {
    let cause = match fields(line).as_slice() {
        [] => return Ok(None),
        [user, _, ..] if is_error_value(user) => {
            return Err(format!("has the spreadsheet error {user} as its user; correct or remove the line"));
        }
        // Excel names its separator in a line such as `sep=;`.
        [first, ..] if first.starts_with('#') || first.starts_with("sep=") => return Ok(None),
        _ if line.contains([char::REPLACEMENT_CHARACTER, '\0']) => "is not valid UTF-8; save the file as CSV UTF-8",
        _ if !line.matches('"').count().is_multiple_of(2) => {
            "has an unclosed quotation mark, or a line break in a cell"
        }
        [user, ..] if user.is_empty() => "has no user in its first column",
        [_] if line.ends_with(SEPARATORS) => "has no value in its second column; correct or remove the line",
        [only] if only.contains(' ') => "has only one column; remove a title, and in PowerShell use Export-Csv",
        [_] => "has no value; separate it from the user with a comma, a semicolon or a tab",
        [user, value] => return Ok(Some((literal(user).unwrap_or_else(|| user.clone()), value.clone()))),
        _ => "has more than two columns; remove the others, or quote a value that contains the separator",
    };
    Err(cause.to_owned())
}

/// Removes the header, and its repetitions in concatenated files.
fn remove_header(rows: &mut Vec<Row>) {
    let is_like_id = |row: &Row| row.value.contains(|char: char| char.is_ascii_digit() || char == '@');
    let Some((first, others)) = rows.split_first_mut() else { return };
    let is_word = first.value.starts_with(char::is_alphabetic) && damage(&first.value, true).is_none();
    let stands_out = is_word && !is_like_id(first) && !others.is_empty() && others.iter().all(is_like_id);
    first.may_be_header = stands_out || is_heading(&first.value) || (is_heading(&first.user) && !is_like_id(first));
    if is_heading(&first.user) && is_heading(&first.value) {
        report_header(first.line);
        let (user, value) = (first.user.clone(), first.value.clone());
        rows.retain(|row| row.user != user || row.value != value);
    }
}

/// Reads a file. The error names the unusable lines and their causes.
pub(super) fn parse(bytes: &[u8]) -> Result<Vec<Row>, String> {
    let (mut rows, mut problems, mut first_separator) = (Vec::new(), Vec::new(), None);
    for (line, text) in (1..).zip(decode(bytes)?.replace("\r\n", "\n").split(['\n', '\r'])) {
        match row(text) {
            Ok(None) => {}
            Ok(Some((user, value))) => {
                let separator = text.chars().find(|char| SEPARATORS.contains(char));
                first_separator = first_separator.or(separator);
                if separator != first_separator && value.contains(|char| Some(char) == first_separator) {
                    problems.push((line, "has a separator within its user; remove it".to_owned()));
                }
                rows.push(Row { line, user, value, may_be_header: false });
            }
            Err(cause) => problems.push((line, cause)),
        }
    }
    remove_header(&mut rows);
    let has_intact_number = rows.iter().any(|row| is_intact_long_number(&row.value));
    let (mut users, mut values, mut has_damage) = (HashMap::new(), HashMap::new(), false);
    for Row { line, user, value, .. } in &mut rows {
        if let Some(text) = literal(value).filter(|text| !text.is_empty()) {
            *value = text;
        } else if let Some(cause) = damage(value, has_intact_number) {
            problems.push((*line, format!("has the value {}, which {cause}", value.replace(is_invisible, "\u{fffd}"))));
            has_damage = true;
            continue;
        }
        if let Some(earlier) = users.insert(user.to_lowercase(), *line) {
            problems.push((*line, format!("repeats the user of line {earlier}")));
        } else if let Some(earlier) = values.insert(value.clone(), *line) {
            problems.push((*line, format!("repeats the value of line {earlier}")));
        }
    }
    if problems.is_empty() {
        return if rows.is_empty() { Err("the file lists no accounts".into()) } else { Ok(rows) };
    }
    problems.sort_unstable();
    let mut lines: Vec<String> =
        problems.iter().take(PROBLEMS_MAX).map(|(line, cause)| format!("line {line} {cause}")).collect();
    lines.extend((problems.len() > PROBLEMS_MAX).then(|| format!("and {} more", problems.len() - PROBLEMS_MAX)));
    lines.extend(has_damage.then(|| "If a value is correct, write it as =\"VALUE\".".to_owned()));
    lines.push("No account was changed.".into());
    Err(lines.join("\n  "))
}
