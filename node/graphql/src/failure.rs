//! Errors of operations and fields.
//!
//! Owns: the JSON of a GraphQL error, and the GraphQL names of the fields that REST validation reports.
//! Must not know: transports.
//! Invariants: every error has `extensions.code`, which is a REST error code; the number and length of errors are bounded.

use async_graphql::ServerError;
use axum::http::{HeaderMap, header};
use messenger_base::api::error::ApiError;
use messenger_base::api::impact::{Impact, ReportedError};
use messenger_base::api::trace::TraceId;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::Millis;
use serde_json::{Value, json};
use std::sync::Arc;

/// The most errors in one response.
const ERRORS_MAX: usize = 50;
/// The most characters in one message. Validation messages quote the request.
const MESSAGE_MAX: usize = 500;

/// An error of a resolver.
#[derive(Debug, Clone)]
pub(crate) struct Failure(Arc<ApiError>);

impl Failure {
    pub(crate) fn error(&self) -> &ApiError {
        &self.0
    }

    /// The invalid fields, by their GraphQL names, and what is wrong with each.
    pub(crate) fn invalid_fields(&self) -> Vec<(String, String)> {
        invalid_fields(&json!(self.0.problem(TraceId([0; 16]), None, Millis(0))))
    }
}

impl From<ApiError> for Failure {
    fn from(error: ApiError) -> Self {
        Self(Arc::new(error))
    }
}

impl From<Refusal> for Failure {
    fn from(refusal: Refusal) -> Self {
        ApiError::from(refusal).into()
    }
}

impl From<Failure> for async_graphql::Error {
    fn from(failure: Failure) -> Self {
        Self { message: String::new(), source: Some(failure.0), extensions: None }
    }
}

/// An error that is not about one field.
pub(crate) fn of_operation(error: ApiError) -> ServerError {
    ServerError { source: Some(Arc::new(error)), ..ServerError::new("", None) }
}

/// Corrects an error that denies the effect of its operation.
pub(crate) fn after(error: ServerError, impact: Impact) -> ServerError {
    let Some(cause) = error.source::<ApiError>().cloned() else { return error };
    // A root field has accounted for its own effect, and keeps a cause such as `rate_limited` after the changes of earlier fields.
    let impact = if error.path.len() == 1 { impact.min(Impact::Preparation) } else { impact };
    ServerError { source: Some(Arc::new(cause.after(impact))), ..error }
}

/// The JSON of the first errors. An error that no resolver raised is a mistake in the request.
pub(crate) fn render(errors: &[ServerError], trace: TraceId, now: Millis) -> Vec<Value> {
    errors.iter().take(ERRORS_MAX).map(|error| render_one(error, trace, now)).collect()
}

fn render_one(error: &ServerError, trace: TraceId, now: Millis) -> Value {
    let mut rendered = match error.source::<ApiError>() {
        None => {
            let (code, message) = (ErrorCode::InvalidRequest, error.message.chars().take(MESSAGE_MAX));
            let extensions = json!({ "code": code.as_str(), "status": code.status() });
            json!({ "message": message.collect::<String>(), "extensions": extensions })
        }
        Some(cause) => {
            let problem = json!(cause.problem(trace, None, now));
            let fields = invalid_fields(&problem).into_iter().map(|(field, what)| format!("{field} {what}"));
            let fields: Vec<String> = fields.collect();
            let message = if fields.is_empty() { cause.detail().to_owned() } else { fields.join("; ") };
            let mut extensions =
                json!({ "code": cause.code().as_str(), "status": cause.code().status(), "problem": problem });
            if let Some(seconds) = retry_after(cause) {
                extensions["retryAfter"] = seconds.into();
            }
            json!({ "message": message, "extensions": extensions })
        }
    };
    if !error.locations.is_empty() {
        rendered["locations"] = json!(error.locations);
    }
    if !error.path.is_empty() {
        rendered["path"] = json!(error.path);
    }
    rendered
}

/// The seconds that REST would send in `Retry-After`.
pub(crate) fn retry_after(error: &ApiError) -> Option<u64> {
    let mut headers = HeaderMap::new();
    error.set_headers(&mut headers);
    headers.get(header::RETRY_AFTER)?.to_str().ok()?.parse().ok()
}

fn invalid_fields(problem: &Value) -> Vec<(String, String)> {
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let errors = problem["errors"].as_array().into_iter().flatten();
    errors.map(|error| (graphql_name(&text(&error["field"])), text(&error["message"]))).collect()
}

/// Translates the first segment of a REST field's path.
fn graphql_name(path: &str) -> String {
    let (name, rest) = path.split_at(path.find(['.', '[']).unwrap_or(path.len()));
    let name = match name {
        "attachments" => "mediaAttachments",
        "client_seq" => "clientSeq",
        "content_type" => "type",
        "cursor" => "after",
        "device_list_version" => "deviceListVersion",
        "edit_reason" => "editReason",
        "Idempotency-Key" => "idempotencyKey",
        "participants" => "participantIds",
        "q" => "query",
        "reply_to_msg_id" => "replyToId",
        "thread_id" => "conversationId",
        "ttl_seconds" => "ttlSeconds",
        "up_to_msg_id" => "messageId",
        other => other,
    };
    format!("{name}{rest}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use async_graphql::PathSegment;

    #[test]
    fn after_a_change_only_a_root_field_keeps_a_named_temporary_cause() {
        let corrected = |code, depth| {
            let path = vec![PathSegment::Field("field".into()); depth];
            let error = after(ServerError { path, ..of_operation(ApiError::new(code, "")) }, Impact::Change);
            error.source::<ApiError>().unwrap().code()
        };
        let (unknown, limited) = (ErrorCode::OutcomeUnknown, ErrorCode::RateLimited);
        assert_eq!([0, 1, 2].map(|depth| corrected(ErrorCode::Unavailable, depth)), [unknown; 3]);
        assert_eq!([0, 1, 2].map(|depth| corrected(limited, depth)), [unknown, limited, unknown]);
    }
}
