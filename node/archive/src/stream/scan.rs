//! The layouts of Stream's files.
//!
//! A file is a sequence of JSON objects, or an array of them. An object is either one record, `{"type": …, "item": …}`, or the
//! export of a channel or a user, whose arrays can have any length.
//!
//! Owns: recognizing such a file, splitting it into records, and their line numbers.
//! Must not know: what a record becomes.
//! Invariants: memory holds one record, whose size is limited.

use super::fields::Fields;
use crate::error::Error;
use crate::{json, markup};
use serde_json::Value;
use serde_json::value::RawValue;
use std::io::{BufRead, Read};

/// A parsed record takes many times the memory of its JSON, so the limit is lower than for other formats.
const RECORD_MAX: usize = 1 << 20;
const FIRST_KEYS: [&str; 7] = ["item", "channel", "user", "members", "messages", "reactions", "duration"];

/// Whether a file that starts with these bytes is one of Stream's.
pub(crate) fn is_stream(start: &[u8]) -> bool {
    let compact: String = start.iter().copied().filter(u8::is_ascii_graphic).map(char::from).collect();
    let parts: Vec<&str> = compact.trim_start_matches('[').split('"').take(6).collect();
    match parts[..] {
        ["{", "type", ":", _, ",", "item"] => true,
        ["{", key, ..] => FIRST_KEYS.contains(&key),
        _ => false,
    }
}

/// Calls `each` with the type and the fields of every record.
pub(super) fn read<'a>(
    (file, bytes): (&'a str, impl Read),
    limit: usize,
    each: impl FnMut(&str, Fields<'a>) -> Result<(), Error>,
) -> Result<(), Error> {
    let mut scanner = Scanner { file, reader: json::utf8(file, bytes)?, line: 1, limit: limit.min(RECORD_MAX), each };
    while let Some(first) = scanner.peek()? {
        if first == b'[' {
            scanner.sequence(*b"[]", Scanner::object)?;
        } else {
            scanner.object()?;
        }
    }
    Ok(())
}

struct Scanner<'a, R, F> {
    file: &'a str,
    reader: R,
    line: usize,
    limit: usize,
    each: F,
}

impl<'a, R: BufRead, F: FnMut(&str, Fields<'a>) -> Result<(), Error>> Scanner<'a, R, F> {
    fn next_byte(&mut self) -> Result<Option<u8>, Error> {
        let (file, line) = (self.file, self.line);
        Ok(self.reader.fill_buf().map_err(|error| Error::reading(file, Some(line), error))?.first().copied())
    }

    fn consume(&mut self, byte: u8) {
        self.line += usize::from(byte == b'\n');
        self.reader.consume(1);
    }

    /// The next byte that is not white space. Joining files leaves byte order marks between records, which are skipped too.
    fn peek(&mut self) -> Result<Option<u8>, Error> {
        loop {
            match self.next_byte()? {
                Some(byte @ (b' ' | b'\t' | b'\r' | b'\n' | 0xef | 0xbb | 0xbf)) => self.consume(byte),
                other => return Ok(other),
            }
        }
    }

    fn accept(&mut self, byte: u8) -> Result<bool, Error> {
        let is_next = self.peek()? == Some(byte);
        if is_next {
            self.consume(byte);
        }
        Ok(is_next)
    }

    /// Consumes a byte. The error names the line of the preceding token, which is the incomplete one.
    fn require(&mut self, byte: u8, line: usize) -> Result<(), Error> {
        if self.accept(byte)? {
            return Ok(());
        }
        let hint = if self.peek()?.is_none() { "; the file is truncated" } else { "" };
        Err(Error::at(self.file, line, format!("expected `{}`{hint}", char::from(byte))))
    }

    /// Reads an array or an object, and calls `element` at the start of each element or member.
    fn sequence(
        &mut self,
        [open, close]: [u8; 2],
        mut element: impl FnMut(&mut Self) -> Result<(), Error>,
    ) -> Result<(), Error> {
        self.peek()?;
        self.require(open, self.line)?;
        if self.accept(close)? {
            return Ok(());
        }
        loop {
            element(self)?;
            let line = self.line;
            if !self.accept(b',')? {
                return self.require(close, line);
            }
        }
    }

    /// Reads one value, and returns it with its first line.
    fn value(&mut self) -> Result<(Value, usize), Error> {
        self.peek()?;
        let (line, mut bytes) = (self.line, Vec::new());
        let (mut depth, mut is_quoted, mut is_escaped) = (0_usize, false, false);
        while let Some(byte) = self.next_byte()? {
            if !is_quoted && depth == 0 && (byte.is_ascii_whitespace() || b",:]}".contains(&byte)) {
                break;
            }
            if bytes.len() == self.limit {
                return Err(Error::at(self.file, line, json::too_long(self.limit)));
            }
            match (is_quoted, byte) {
                // A string cannot span lines, so this one is cut off.
                (true, b'\n') => break,
                (true, _) if is_escaped => is_escaped = false,
                (true, b'\\') => is_escaped = true,
                (_, b'"') => is_quoted = !is_quoted,
                (false, b'[' | b'{') => depth += 1,
                (false, b']' | b'}') => depth -= 1,
                _ => {}
            }
            bytes.push(byte);
            self.consume(byte);
        }
        Ok((self.parse(&bytes, line)?, line))
    }

    fn parse(&self, bytes: &[u8], line: usize) -> Result<Value, Error> {
        let text = str::from_utf8(bytes).map_err(|error| {
            let lines = bytes[..error.valid_up_to()].split(|byte| *byte == b'\n').count();
            Error::at(self.file, line + lines - 1, "the text is not UTF-8; save the file as UTF-8")
        })?;
        serde_json::from_str::<Value>(text).or_else(|error| {
            let repaired = serde_json::from_str::<&RawValue>(text).ok().and_then(|raw| markup::tree(Some(raw)));
            let detail = json::detail(&error);
            // The column is counted from the start of the value, so it is omitted.
            let detail = detail.rsplit_once(" (column").map_or(detail.as_str(), |(message, _)| message);
            repaired.ok_or_else(|| Error::at(self.file, line + error.line().saturating_sub(1), detail))
        })
    }

    fn fields(&mut self) -> Result<Fields<'a>, Error> {
        match self.value()? {
            (Value::Object(map), line) => Ok(Fields { file: self.file, line, map }),
            (_, line) => Err(Error::at(self.file, line, "expected an object")),
        }
    }

    /// Reads a record of an export, which belongs to the export's channel unless it names one.
    fn part(&mut self, kind: &str, cid: Option<&str>) -> Result<(), Error> {
        let mut fields = self.fields()?;
        if let Some(cid) = cid {
            fields.map.entry("cid").or_insert_with(|| cid.into());
        }
        (self.each)(kind, fields)
    }

    fn object(&mut self) -> Result<(), Error> {
        self.peek()?;
        let (line, mut is_export) = (self.line, false);
        let (mut kind, mut item, mut cid) = (Value::Null, None, None::<String>);
        self.sequence(*b"{}", |scanner| {
            let (key, key_line) = scanner.value()?;
            scanner.require(b':', key_line)?;
            let key = key.as_str().unwrap_or_default();
            match (key, scanner.peek()?) {
                ("type", _) => kind = scanner.value()?.0,
                ("item", _) => item = Some(scanner.fields()?),
                ("channel", Some(b'{')) => {
                    let fields = scanner.fields()?;
                    (cid, is_export) = (Some(fields.clone().cid("")?), true);
                    (scanner.each)(key, fields)?;
                }
                ("user" | "member" | "message" | "reaction", Some(b'{')) => {
                    is_export = true;
                    scanner.part(key, None)?;
                }
                ("members" | "messages" | "reactions", Some(b'[')) => {
                    is_export = true;
                    scanner.sequence(*b"[]", |scanner| scanner.part(key.trim_end_matches('s'), cid.as_deref()))?;
                }
                _ => drop(scanner.value()?),
            }
            Ok(())
        })?;
        match (kind.as_str(), item) {
            (Some(kind), Some(item)) => (self.each)(kind, item),
            (_, None) if is_export => Ok(()),
            _ => Err(Error::at(self.file, line, "a record of Stream must have `type` and `item`, `channel` or `user`")),
        }
    }
}
