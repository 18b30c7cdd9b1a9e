//! Forms of OAuth 2.0, and its refusals.
//!
//! Owns: reading parameters of a form or a query, and the JSON of an error (RFC 6749, section 5.2).
//! Must not know: which parameters there are.
//! Invariants: a parameter that is given twice is refused, and an empty one is none.

use crate::GatewayState;
use crate::parse::extract::body_bytes;
use axum::Json;
use axum::extract::Request;
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use messenger_base::api::error::ApiError;
use messenger_proto::error::{ErrorCode, Refusal};
use reqwest::Url;
use schemars::JsonSchema;
use serde::Serialize;

/// An OAuth 2.0 error response.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "OAuthError")]
pub(super) struct Refused {
    /// The error code, such as `invalid_grant`.
    error: &'static str,
    /// A human-readable explanation.
    error_description: String,
}

/// What is wrong with a request.
#[derive(Debug)]
pub(super) enum Wrong {
    /// The app's part.
    App(Refused),
    /// Anything else.
    Other(ApiError),
}

/// The app's secret is wrong, or it is none.
pub(super) const INVALID_CLIENT: &str = "invalid_client";

pub(super) fn wrong(error: &'static str, description: impl Into<String>) -> Wrong {
    Wrong::App(Refused { error, error_description: description.into() })
}

impl From<ApiError> for Wrong {
    fn from(error: ApiError) -> Self {
        match error.code() {
            ErrorCode::InvalidRequest => wrong("invalid_request", error.detail()),
            _ => Self::Other(error),
        }
    }
}

impl From<Refusal> for Wrong {
    fn from(refusal: Refusal) -> Self {
        match refusal.code {
            ErrorCode::InvalidCode
            | ErrorCode::InvalidRefreshToken
            | ErrorCode::Suspended
            | ErrorCode::WrongCredentials => wrong("invalid_grant", refusal.detail),
            _ => Self::Other(refusal.into()),
        }
    }
}

impl IntoResponse for Wrong {
    fn into_response(self) -> Response {
        let refused = match self {
            Self::App(refused) => refused,
            Self::Other(error) => return error.into_response(),
        };
        if refused.error == INVALID_CLIENT {
            let challenge = HeaderValue::from_static(r#"Basic realm="messenger", charset="UTF-8""#);
            return (StatusCode::UNAUTHORIZED, [(header::WWW_AUTHENTICATE, challenge)], Json(refused)).into_response();
        }
        (StatusCode::BAD_REQUEST, Json(refused)).into_response()
    }
}

/// Parameters, each of which is there once.
#[derive(Debug)]
pub(super) struct Form(Vec<(String, String)>);

impl Form {
    /// Those of a query string, or of a body that is written alike.
    pub(super) fn parse(text: &str) -> Result<Self, Wrong> {
        let mut url = Url::parse("http://localhost/").map_err(ApiError::internal)?;
        url.set_query(Some(text));
        let mut pairs: Vec<(String, String)> = url.query_pairs().into_owned().collect();
        pairs.sort_unstable();
        match pairs.windows(2).find(|pair| pair[0].0 == pair[1].0) {
            Some(pair) => Err(wrong("invalid_request", format!("{} is given more than once", pair[0].0))),
            None => Ok(Self(pairs)),
        }
    }

    /// Those of a request's body.
    pub(super) async fn read(state: &GatewayState, request: Request) -> Result<Self, Wrong> {
        let kind = request.headers().get(header::CONTENT_TYPE).and_then(|kind| kind.to_str().ok()).unwrap_or_default();
        let essence = kind.split(';').next().unwrap_or_default().trim();
        if !essence.eq_ignore_ascii_case("application/x-www-form-urlencoded") {
            return Err(wrong("invalid_request", "the body must be application/x-www-form-urlencoded"));
        }
        let body = body_bytes(state, request).await?;
        let text = std::str::from_utf8(&body).map_err(|_| wrong("invalid_request", "the body must be UTF-8"))?;
        Self::parse(text)
    }

    pub(super) fn get(&self, name: &str) -> Option<&str> {
        let value = self.0.iter().find(|(param, _)| param == name).map(|(_, value)| value.as_str());
        value.filter(|value| !value.is_empty())
    }

    pub(super) fn require(&self, name: &str) -> Result<&str, Wrong> {
        self.get(name).ok_or_else(|| wrong("invalid_request", format!("{name} is missing")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_form_is_read_as_browsers_write_it() {
        let form = Form::parse("a=1+2%26%C3%A9&b=&c&d=%23%22'%2B").unwrap();
        assert_eq!([form.get("a"), form.get("b"), form.get("c")], [Some("1 2&\u{e9}"), None, None]);
        assert_eq!((form.get("d"), form.get("e")), (Some("#\"'+"), None));
        assert!(form.require("e").is_err() && Form::parse("a=1&b=2&a=1").is_err());
        assert_eq!(Form::parse("a=b=c#d&e=f").unwrap().get("e"), Some("f"));
    }
}
