//! Conversions of ids and numbers at the language boundary.
//!
//! Owns: parsing ids, and converting between the client's unsigned integers and the interface's signed ones.
//! Must not know: which call an argument belongs to.
//! Invariants: an error never quotes the rejected value, which may be a secret.

use crate::error::{Result, SdkError};
use std::fmt::Display;
use std::str::FromStr;

pub(crate) fn parse<T: FromStr<Err: Display>>(text: &str) -> Result<T> {
    text.parse().map_err(|error: T::Err| SdkError::invalid(error.to_string()))
}

pub(crate) fn parse_optional<T: FromStr<Err: Display>>(text: Option<&str>) -> Result<Option<T>> {
    text.map(parse).transpose()
}

pub(crate) fn parse_all<T: FromStr<Err: Display>>(texts: &[String]) -> Result<Vec<T>> {
    texts.iter().map(|text| parse(text)).collect()
}

pub(crate) fn optional_id(id: Option<impl ToString>) -> Option<String> {
    id.map(|id| id.to_string())
}

pub(crate) fn convert_all<T, U: From<T>>(items: Vec<T>) -> Vec<U> {
    items.into_iter().map(U::from).collect()
}

/// Saturates, because a sender can claim any number for a file.
pub(crate) fn signed(number: impl TryInto<i64>) -> i64 {
    number.try_into().unwrap_or(i64::MAX)
}

pub(crate) fn unsigned<T>(name: &str, number: impl TryInto<T>) -> Result<T> {
    number.try_into().map_err(|_| SdkError::invalid(format!("{name} must not be negative")))
}
