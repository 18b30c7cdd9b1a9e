//! Streaming JSON.
//!
//! Owns: reading an array or JSON Lines one record at a time, text encodings, and the line numbers in errors.
//! Must not know: what the records mean.
//! Invariants: memory holds one record, whose size is limited.

use crate::error::Error;
use serde::Deserialize;
use serde::de::{self, DeserializeOwned, Deserializer, SeqAccess, Visitor};
use std::cell::Cell;
use std::fmt;
use std::io::{self, BufRead, BufReader, Read};
use std::marker::PhantomData;

/// A string field. Exports contain halves of surrogate pairs where a product truncated text, and these become U+FFFD. `null` is
/// empty.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Text(pub(crate) String);

impl Text {
    /// The trimmed text, unless it is empty.
    pub(crate) fn filled(&self) -> Option<String> {
        Some(self.0.trim()).filter(|text| !text.is_empty()).map(str::to_owned)
    }
}

impl<'de> Deserialize<'de> for Text {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_option(TextVisitor)
    }
}

struct TextVisitor;

impl<'de> Visitor<'de> for TextVisitor {
    type Value = Text;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a string")
    }

    fn visit_none<E: de::Error>(self) -> Result<Text, E> {
        Ok(Text::default())
    }

    fn visit_some<D: Deserializer<'de>>(self, deserializer: D) -> Result<Text, D::Error> {
        deserializer.deserialize_bytes(self)
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<Text, E> {
        Ok(Text(text.to_owned()))
    }

    fn visit_bytes<E: de::Error>(self, mut bytes: &[u8]) -> Result<Text, E> {
        let mut text = String::with_capacity(bytes.len());
        while let Some(chunk) = bytes.utf8_chunks().next() {
            text.push_str(chunk.valid());
            bytes = match &bytes[chunk.valid().len()..] {
                [] => break,
                [0xed, 0xa0..=0xbf, 0x80..=0xbf, rest @ ..] => rest,
                _ => return Err(E::custom("the text is not UTF-8; save the file as UTF-8")),
            };
            text.push(char::REPLACEMENT_CHARACTER);
        }
        Ok(Text(text))
    }
}

/// A list field, for which exports also write `null`.
#[derive(Debug)]
pub(crate) struct List<T>(pub(crate) Vec<T>);

impl<T> Default for List<T> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for List<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_option(ListVisitor(PhantomData))
    }
}

struct ListVisitor<T>(PhantomData<T>);

impl<'de, T: Deserialize<'de>> Visitor<'de> for ListVisitor<T> {
    type Value = List<T>;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("an array")
    }

    fn visit_none<E: de::Error>(self) -> Result<List<T>, E> {
        Ok(List::default())
    }

    fn visit_some<D: Deserializer<'de>>(self, deserializer: D) -> Result<List<T>, D::Error> {
        deserializer.deserialize_seq(self)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<List<T>, A::Error> {
        // An item can take far more memory than its JSON.
        const ITEMS_MAX: usize = 100_000;
        let mut list = Vec::new();
        while let Some(item) = items.next_element()? {
            if list.len() == ITEMS_MAX {
                return Err(de::Error::custom("an array has more than 100,000 items"));
            }
            list.push(item);
        }
        list.shrink_to_fit();
        Ok(List(list))
    }
}

/// Skips a UTF-8 byte order mark, and rejects UTF-16.
pub(crate) fn utf8<'a>(file: &str, mut reader: impl Read + 'a) -> Result<impl BufRead + 'a, Error> {
    let mut start = Vec::new();
    reader.by_ref().take(3).read_to_end(&mut start).map_err(|error| Error::reading(file, Some(1), error))?;
    match start[..] {
        [0xef, 0xbb, 0xbf] => start.clear(),
        [0xff, 0xfe, ..] | [0xfe, 0xff, ..] => return Err(Error::at(file, 1, "the file is UTF-16; save it as UTF-8")),
        _ => {}
    }
    Ok(BufReader::with_capacity(64 << 10, io::Cursor::new(start).chain(reader)))
}

pub(crate) fn too_long(limit: usize) -> String {
    format!("a record is larger than {} KiB", limit >> 10)
}

/// The message of a JSON error, without its position.
pub(crate) fn detail(error: &serde_json::Error) -> String {
    let text = error.to_string();
    let text = text.rsplit_once(" at line ").map_or(text.as_str(), |(message, _)| message);
    let hint = if error.is_eof() { "; the file is truncated" } else { "" };
    format!("{text}{hint} (column {})", error.column())
}

/// Where a reader is in its file.
#[derive(Default)]
struct Meter {
    newlines: Cell<usize>,
    record_bytes: Cell<usize>,
}

struct Metered<'a, R> {
    reader: R,
    meter: &'a Meter,
    limit: usize,
}

impl<R: Read> Read for Metered<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let Meter { newlines, record_bytes } = self.meter;
        if record_bytes.get() > self.limit {
            return Err(io::Error::other(too_long(self.limit)));
        }
        // The parser reads one byte at a time.
        let length = buffer.len().min(1);
        let read = self.reader.read(&mut buffer[..length])?;
        record_bytes.set(record_bytes.get() + read);
        newlines.set(newlines.get() + usize::from(buffer[..read] == *b"\n"));
        Ok(read)
    }
}

struct Elements<'a, T, F> {
    meter: &'a Meter,
    each: F,
    failure: &'a mut Option<Error>,
    element: PhantomData<T>,
}

impl<'de, T: Deserialize<'de>, F: FnMut(T, usize) -> Result<(), Error>> Visitor<'de> for Elements<'_, T, F> {
    type Value = ();

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("an array")
    }

    /// Tools written in Go export an empty list as `null`.
    fn visit_unit<E: de::Error>(self) -> Result<(), E> {
        Ok(())
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut elements: A) -> Result<(), A::Error> {
        while let Some(element) = elements.next_element()? {
            self.meter.record_bytes.set(0);
            if let Err(error) = (self.each)(element, self.meter.newlines.get() + 1) {
                *self.failure = Some(error);
                return Err(de::Error::custom("stopped"));
            }
        }
        Ok(())
    }
}

/// Calls `each` with every element of a file that is one JSON array, and the line on which the element ends.
pub(crate) fn read_array<T: DeserializeOwned>(
    (file, reader): (&str, impl Read),
    limit: usize,
    each: impl FnMut(T, usize) -> Result<(), Error>,
) -> Result<(), Error> {
    let (meter, mut failure) = (Meter::default(), None);
    let mut parser =
        serde_json::Deserializer::from_reader(Metered { reader: utf8(file, reader)?, meter: &meter, limit });
    let elements = Elements { meter: &meter, each, failure: &mut failure, element: PhantomData };
    let parsed = parser.deserialize_any(elements).and_then(|()| parser.end());
    match (failure, parsed) {
        (Some(failure), _) => Err(failure),
        (None, Ok(())) => Ok(()),
        (None, Err(error)) if error.is_io() => Err(Error::reading(file, Some(meter.newlines.get() + 1), error.into())),
        (None, Err(error)) => Err(Error::at(file, error.line().max(1), detail(&error))),
    }
}

/// Calls `each` with every record of a JSON Lines file, and its line. Blank lines are skipped.
pub(crate) fn read_lines<T: DeserializeOwned>(
    (file, reader): (&str, impl Read),
    limit: usize,
    mut each: impl FnMut(T, usize) -> Result<(), Error>,
) -> Result<(), Error> {
    let (mut reader, mut bytes, mut line) = (utf8(file, reader)?, Vec::new(), 0);
    loop {
        bytes.clear();
        line += 1;
        let read = reader.by_ref().take(limit as u64 + 1).read_until(b'\n', &mut bytes);
        match read.map_err(|error| Error::reading(file, Some(line), error))? {
            0 => return Ok(()),
            length if length > limit => return Err(Error::at(file, line, too_long(limit))),
            _ if bytes.trim_ascii().is_empty() => {}
            _ => {
                let record = serde_json::from_slice(bytes.trim_ascii_end());
                each(record.map_err(|error| Error::at(file, line, detail(&error)))?, line)?;
            }
        }
    }
}
