//! Errors in Slack's format.
//!
//! Owns: the Slack name and the HTTP status of each error code.
//! Must not know: methods.
//! Invariants: Slack's libraries repeat a request that got 429 or 503, so only a request that had no effect gets those statuses.

use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use messenger_base::api::error::ApiError;
use messenger_base::api::impact::{Impact, ReportedError};
use messenger_base::api::trace::TraceId;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::Millis;
use serde_json::{Value, json};

/// A failed request.
#[derive(Debug)]
pub(crate) struct SlackError {
    code: &'static str,
    messages: Vec<String>,
    members: Vec<(&'static str, Value)>,
    cause: Option<Box<ApiError>>,
}

impl SlackError {
    pub(crate) fn new(code: &'static str) -> Self {
        Self { code, messages: Vec::new(), members: Vec::new(), cause: None }
    }

    /// Adds an explanation to `response_metadata.messages`, which Slack's libraries log.
    pub(crate) fn because(mut self, message: impl Into<String>) -> Self {
        self.messages.push(format!("[ERROR] {}", message.into()));
        self
    }

    /// Adds a member to the response.
    pub(crate) fn with(mut self, name: &'static str, value: impl Into<Value>) -> Self {
        self.members.push((name, value.into()));
        self
    }

    /// Converts the error of a use case, with a method's own names for some error codes.
    pub(crate) fn naming(error: impl Into<ApiError>, names: &[(ErrorCode, &'static str)]) -> Self {
        let error: ApiError = error.into();
        let name = names.iter().find(|(code, _)| *code == error.code()).map(|(_, name)| *name);
        let converted = Self::from(error);
        Self { code: name.unwrap_or(converted.code), ..converted }
    }

    pub(crate) fn code(&self) -> &'static str {
        self.code
    }

    /// The error code that the audit log records.
    pub(crate) fn native_code(&self) -> ErrorCode {
        match (&self.cause, self.code) {
            (Some(cause), _) => cause.code(),
            (None, "not_authed" | "invalid_auth" | "token_revoked" | "account_inactive") => ErrorCode::Unauthenticated,
            (None, "missing_scope" | "not_allowed_token_type") => ErrorCode::MissingScope,
            (None, "not_in_channel") => ErrorCode::NotAMember,
            (None, code) if code.ends_with("_not_found") => ErrorCode::NotFound,
            (None, _) => ErrorCode::InvalidRequest,
        }
    }
}

fn name_of(code: ErrorCode) -> &'static str {
    use ErrorCode as E;
    match code {
        E::InvalidRequest => "invalid_arguments",
        E::Unauthenticated => "invalid_auth",
        E::DeviceRevoked => "token_revoked",
        E::Suspended | E::AccountDeleted => "account_inactive",
        E::Forbidden | E::Banned | E::ContactRefused => "restricted_action",
        E::NotAMember => "not_in_channel",
        E::NotAGroup | E::NotAPair => "method_not_supported_for_channel_type",
        E::CiphertextTooLarge => "msg_too_long",
        E::ChangeWindowClosed => "edit_window_closed",
        E::MessageDeleted => "message_not_found",
        E::UserDeleted => "user_disabled",
        E::ChannelNameTaken => "name_taken",
        E::RateLimited | E::SlowMode => "ratelimited",
        E::OutcomeUnknown => "fatal_error",
        E::Internal => "internal_error",
        code if code.status() == 503 => "service_unavailable",
        code => code.as_str(),
    }
}

impl From<ApiError> for SlackError {
    fn from(cause: ApiError) -> Self {
        let problem = json!(cause.problem(TraceId([0; 16]), None, Millis(0)));
        let mut error = Self::new(name_of(cause.code()));
        for field in problem["errors"].as_array().into_iter().flatten() {
            let [name, message] = ["field", "message"].map(|member| field[member].as_str().unwrap_or_default());
            error = error.because(format!("{name} {message}"));
        }
        if error.messages.is_empty() {
            error = error.because(cause.detail());
        }
        Self { cause: Some(Box::new(cause)), ..error }
    }
}

impl From<Refusal> for SlackError {
    fn from(refusal: Refusal) -> Self {
        ApiError::from(refusal).into()
    }
}

impl ReportedError for SlackError {
    fn after(self, impact: Impact) -> Self {
        let corrected = self.cause.as_deref().map(|cause| cause.clone().after(impact));
        corrected.filter(|cause| cause.code() != self.native_code()).map_or(self, Self::from)
    }
}

impl IntoResponse for SlackError {
    fn into_response(self) -> Response {
        let mut body = json!({ "ok": false, "error": self.code });
        if !self.messages.is_empty() {
            body["response_metadata"] = json!({ "messages": self.messages });
        }
        for (name, value) in self.members {
            body[name] = value;
        }
        let mut response = axum::Json(body).into_response();
        let Some(cause) = self.cause else { return response };
        let mut headers = HeaderMap::new();
        cause.set_headers(&mut headers);
        let is_repeatable = matches!(cause.status(), StatusCode::TOO_MANY_REQUESTS | StatusCode::SERVICE_UNAVAILABLE)
            && !cause.code().may_have_had_effects();
        if is_repeatable {
            *response.status_mut() = cause.status();
        } else {
            headers.remove(header::RETRY_AFTER);
        }
        for name in [header::RETRY_AFTER, header::CONNECTION] {
            if let Some(value) = headers.remove(&name) {
                response.headers_mut().insert(name, value);
            }
        }
        response
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn status_and_delay(error: ApiError) -> (u16, Option<String>) {
        let response = SlackError::from(error).into_response();
        let delay = response.headers().get(header::RETRY_AFTER).map(|value| value.to_str().unwrap().to_owned());
        (response.status().as_u16(), delay)
    }

    #[test]
    fn only_requests_without_effects_get_a_status_that_clients_retry() {
        assert_eq!(status_and_delay(ApiError::rate_limited(String::new(), 7)), (429, Some("7".into())));
        assert_eq!(status_and_delay(ApiError::new(ErrorCode::Unavailable, "")), (503, Some("1".into())));
        assert_eq!(status_and_delay(ApiError::new(ErrorCode::OutcomeUnknown, "")), (200, None));
        assert_eq!(status_and_delay(ApiError::new(ErrorCode::NotAMember, "")), (200, None));
    }

    #[test]
    fn a_temporary_error_after_a_change_is_fatal() {
        let after = |code| SlackError::from(ApiError::new(code, "")).after(Impact::Change).code();
        let codes = [ErrorCode::Unavailable, ErrorCode::RateLimited, ErrorCode::NotAMember];
        assert_eq!(codes.map(after), ["fatal_error", "fatal_error", "not_in_channel"]);
    }

    #[test]
    fn invalid_fields_are_listed() {
        let error = SlackError::from(ApiError::field("title", "is too long"));
        assert_eq!(error.code(), "invalid_arguments");
        assert_eq!(error.messages, ["[ERROR] title is too long"]);
    }
}
