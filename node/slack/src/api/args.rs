//! The arguments of a method.
//!
//! Owns: merging the query string with a form or a JSON body, and reading a value that may be JSON or text.
//! Must not know: methods.
//! Invariants: as in Slack, an argument that is null or empty counts as absent.

use super::SlackError;
use axum::body::{Body, Bytes};
use axum::extract::{FromRequest, Multipart, Request};
use axum::http::header;
use serde_json::{Map, Value};
use std::borrow::Cow;

/// The maximum number of items in a page.
const LIMIT_MAX: usize = 1_000;

#[derive(Debug, Default)]
pub(crate) struct Args(Map<String, Value>);

fn form_fields(form: &[u8]) -> impl Iterator<Item = (String, Value)> {
    form_urlencoded::parse(form).map(|(name, value)| (name.into_owned(), Value::String(value.into_owned())))
}

fn has_json_members(body: &[u8]) -> bool {
    serde_json::from_slice::<Map<String, Value>>(body).is_ok_and(|members| !members.is_empty())
}

fn wrong_type(code: &'static str, cause: &str) -> SlackError {
    let remedy = "Send JSON with Content-Type: application/json, or a form with application/x-www-form-urlencoded.";
    SlackError::new(code).because(format!("{cause}. {remedy}"))
}

async fn multipart_fields(content_type: &str, body: Bytes) -> Option<Vec<(String, Value)>> {
    let request = Request::builder().header(header::CONTENT_TYPE, content_type).body(Body::from(body)).ok()?;
    let (mut form, mut fields) = (Multipart::from_request(request, &()).await.ok()?, Vec::new());
    while let Some(field) = form.next_field().await.ok()? {
        let name = field.name().unwrap_or_default().to_owned();
        fields.push((name, Value::String(field.text().await.ok()?)));
    }
    Some(fields)
}

impl Args {
    /// The members of an object. Any other value has no arguments.
    pub(crate) fn of(value: Value) -> Self {
        if let Value::Object(members) = value { Self(members) } else { Self::default() }
    }

    /// Reads a request. The body takes precedence over the query string.
    pub(super) async fn parse(query: &str, content_type: &str, body: Bytes) -> Result<Self, SlackError> {
        let mut all: Map<String, Value> = form_fields(query.as_bytes()).collect();
        let essence = content_type.split(';').next().unwrap_or_default().trim().to_ascii_lowercase();
        match essence.as_str() {
            _ if body.is_empty() => {}
            "application/json" => match serde_json::from_slice(&body) {
                Ok(Value::Object(members)) => all.extend(members),
                Ok(_) => return Err(SlackError::new("json_not_object")),
                Err(_) => return Err(SlackError::new("invalid_json")),
            },
            // This is what `curl -d` sends without a header. As a form, the body would be one unknown argument.
            "application/x-www-form-urlencoded" | "text/plain" if has_json_members(&body) => {
                return Err(wrong_type("invalid_form_data", "The body is JSON, but its Content-Type is not"));
            }
            "application/x-www-form-urlencoded" | "text/plain" => all.extend(form_fields(&body)),
            "multipart/form-data" => {
                let fields = multipart_fields(content_type, body).await;
                all.extend(fields.ok_or_else(|| SlackError::new("invalid_form_data"))?);
            }
            "" => return Err(wrong_type("missing_post_type", "The Content-Type header is missing")),
            _ => return Err(wrong_type("invalid_post_type", "The Content-Type is not supported")),
        }
        Ok(Self(all))
    }

    /// Removes the token, so that no handler can return it.
    pub(super) fn take_token(&mut self) -> Option<String> {
        self.0.remove("token")?.as_str().filter(|token| !token.is_empty()).map(str::to_owned)
    }

    pub(super) fn all(&self) -> &Map<String, Value> {
        &self.0
    }

    pub(crate) fn text(&self, name: &str) -> Option<Cow<'_, str>> {
        match self.0.get(name)? {
            Value::String(text) if !text.is_empty() => Some(text.as_str().into()),
            scalar @ (Value::Number(_) | Value::Bool(_)) => Some(scalar.to_string().into()),
            _ => None,
        }
    }

    pub(crate) fn required(&self, name: &str) -> Result<Cow<'_, str>, SlackError> {
        self.text(name).ok_or_else(|| invalid(format!("missing required field: {name}")))
    }

    pub(crate) fn flag(&self, name: &str) -> Option<bool> {
        self.text(name).map(|text| text == "1" || text.eq_ignore_ascii_case("true"))
    }

    pub(super) fn number(&self, name: &str) -> Result<Option<u64>, SlackError> {
        let parse = |text: Cow<'_, str>| text.split('.').next().and_then(|whole| whole.parse().ok());
        self.text(name).map(|text| parse(text).ok_or_else(|| invalid(format!("{name} must be a number")))).transpose()
    }

    /// The size of a page. 0 selects the default.
    pub(super) fn limit(&self, default: usize) -> Result<usize, SlackError> {
        let limit = self.number("limit")?.filter(|limit| *limit > 0);
        Ok(limit.map_or(default, |limit| limit.min(LIMIT_MAX as u64) as usize))
    }

    /// An array, which a form has as JSON text. `error` is the name of the error for any other value.
    pub(crate) fn array(&self, name: &str, error: &'static str) -> Result<Option<Vec<Value>>, SlackError> {
        let invalid = || SlackError::new(error).because(format!("{name} must be a JSON array"));
        match self.0.get(name) {
            None | Some(Value::Null) => Ok(None),
            Some(Value::Array(items)) => Ok(Some(items.clone())),
            Some(Value::String(text)) if text.is_empty() => Ok(None),
            Some(Value::String(text)) => serde_json::from_str(text).map_err(|_| invalid()),
            Some(_) => Err(invalid()),
        }
    }

    /// Names or ids, as an array or separated by commas.
    pub(super) fn list(&self, name: &str) -> Vec<String> {
        if let Ok(Some(items)) = self.array(name, "invalid_arguments") {
            return items.iter().filter_map(Value::as_str).map(str::to_owned).collect();
        }
        let text = self.text(name).unwrap_or_default();
        text.split(',').map(str::trim).filter(|item| !item.is_empty()).map(str::to_owned).collect()
    }
}

/// The error for an argument that is missing or malformed.
pub(super) fn invalid(message: impl Into<String>) -> SlackError {
    SlackError::new("invalid_arguments").because(message)
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures_util::FutureExt;
    use proptest::prelude::*;
    use serde_json::json;

    const FORM: &str = "application/x-www-form-urlencoded";

    fn parse(content_type: &str, body: impl Into<Bytes>) -> Result<Args, SlackError> {
        Args::parse("limit=5&text=query", content_type, body.into()).now_or_never().unwrap()
    }

    #[test]
    fn every_encoding_gives_the_same_arguments() {
        let part = |name, value| format!("--x\r\nContent-Disposition: form-data; name=\"{name}\"\r\n\r\n{value}\r\n");
        let multipart = [part("text", "a é"), part("blocks", "[1]"), part("on", "True"), "--x--\r\n".into()].concat();
        for (content_type, body) in [
            (FORM, "text=a+%C3%A9&blocks=%5B1%5D&on=1&empty=".to_owned()),
            (
                "Application/JSON;charset=utf-8",
                json!({"text": "a é", "blocks": [1], "on": true, "empty": null}).to_string(),
            ),
            ("multipart/form-data; boundary=x", multipart),
        ] {
            let args = parse(content_type, body).unwrap();
            assert_eq!(args.text("text").unwrap(), "a é");
            assert_eq!(args.array("blocks", "").unwrap(), Some(vec![json!(1)]));
            assert_eq!((args.flag("on"), args.text("empty"), args.limit(100).unwrap()), (Some(true), None, 5));
        }
    }

    #[test]
    fn malformed_bodies_have_slacks_errors() {
        for (content_type, body, error) in [
            ("application/json", "{", "invalid_json"),
            ("application/json", "[]", "json_not_object"),
            ("multipart/form-data", "a", "invalid_form_data"),
            (FORM, r#"{"text": "a"}"#, "invalid_form_data"),
            ("", "a=1", "missing_post_type"),
            ("image/png", "a=1", "invalid_post_type"),
        ] {
            assert_eq!(parse(content_type, body).unwrap_err().code(), error);
        }
    }

    #[test]
    fn json_with_another_content_type_names_the_header_to_send() {
        for content_type in [FORM, "text/plain", "", "text/json"] {
            let error = format!("{:?}", parse(content_type, r#"{"text": "a"}"#).unwrap_err());
            assert!(error.contains("Content-Type: application/json"), "{error}");
        }
    }

    proptest! {
        #[test]
        fn a_form_carries_any_text(text in ".{1,40}") {
            let body = form_urlencoded::Serializer::new(String::new()).append_pair("text", &text).finish();
            let args = parse(FORM, body).unwrap();
            prop_assert_eq!(args.text("text").unwrap(), text);
        }
    }
}
