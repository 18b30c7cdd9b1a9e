//! Reading of what JavaScript gives: ids, and values in JSON.
//!
//! Owns: what is said about those that are none.
//! Must not know: what they are for.

use crate::files::files_of;
use crate::shown::Failure;
use messenger_client::files::Files;
use serde::Deserialize;
use serde_json::value::RawValue;
use std::fmt::Display;
use std::str::FromStr;

/// An id by its text.
pub(crate) fn id<T: FromStr<Err: Display>>(text: &str) -> Result<T, Failure> {
    text.parse().map_err(|error: T::Err| Failure::argument(format!("{text}: {error}")))
}

/// As bytes, which the rest of the program reads as well: else all of it would be there twice.
pub(crate) fn read<'a, T: Deserialize<'a>>(text: &'a str) -> Result<T, Failure> {
    messenger_client::json::from_slice(text.as_bytes()).map_err(Failure::argument)
}

/// Arguments of a method, read one by one: so there is code for each type, and not for each list of types.
pub(crate) struct Arguments<'a>(std::vec::IntoIter<&'a RawValue>);

impl<'a> Arguments<'a> {
    /// Of a JSON array.
    pub(crate) fn of(json: &'a str) -> Result<Self, Failure> {
        read::<Vec<&RawValue>>(json).map(|all| Self(all.into_iter()))
    }

    /// The next one as it is.
    pub(crate) fn json(&mut self) -> Result<&'a str, Failure> {
        self.0.next().map(RawValue::get).ok_or_else(|| Failure::argument("an argument is missing"))
    }

    pub(crate) fn value<T: Deserialize<'a>>(&mut self) -> Result<T, Failure> {
        read(self.json()?)
    }

    pub(crate) fn text(&mut self) -> Result<String, Failure> {
        self.value()
    }

    pub(crate) fn id<T: FromStr<Err: Display>>(&mut self) -> Result<T, Failure> {
        id(&self.text()?)
    }

    /// An id, or `null`.
    pub(crate) fn optional_id<T: FromStr<Err: Display>>(&mut self) -> Result<Option<T>, Failure> {
        self.value::<Option<String>>()?.as_deref().map(id).transpose()
    }

    /// A text that may be `null` or omitted.
    pub(crate) fn optional_text(&mut self) -> Result<Option<String>, Failure> {
        self.0.next().map_or(Ok(None), |text| read(text.get()))
    }

    /// What a message has of files; programs that know of none leave it out.
    pub(crate) fn files(&mut self) -> Result<Files, Failure> {
        let Some(files) = self.0.next() else { return Ok(Files::default()) };
        Files::new(files_of(files.get())?).map_err(Failure::argument)
    }

    pub(crate) fn ids<T: FromStr<Err: Display>>(&mut self) -> Result<Vec<T>, Failure> {
        self.value::<Vec<String>>()?.iter().map(|text| id(text)).collect()
    }
}
