//! The `Messenger-History` header, and the operations that an unconfirmed timeline allows.
//!
//! Owns: rejecting a request from another history, and those lists of operations.
//! Must not know: how a position is checked, or which credentials are restored.
//! Invariants: a rejected request has not reached its handler.

use crate::GatewayState;
use crate::routes::operation::{Operation, Parameter, parameter};
use axum::http::{HeaderName, HeaderValue};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::auth::AuthError;
use messenger_proto::error::ErrorCode;
use messenger_service::devices::history::{HistoryPosition, HistoryToken};

pub(super) const HEADER: HeaderName = HeaderName::from_static("messenger-history");

/// The header, for the descriptions of operations.
pub(crate) const PARAMETER: Parameter = parameter::<String>(
    "Messenger-History",
    "Your history token, optionally followed by a dot and the greatest message id that you have seen, or `new`. If the \
     server has another history, the request has no effect and returns 409 `history_changed`. The response has the \
     current token in the same header.",
);

/// The operations without a token that lead to a sign-in or end one. The sign-in itself succeeds only for server admins.
const SIGN_IN: &[&str] = &[
    "login",
    "completeSignIn",
    "startPasskeySignIn",
    "signInWithPasskey",
    "listProviders",
    "startProviderSignIn",
    "signInByProvider",
    "getSamlMetadata",
    "receiveSamlResponse",
    "receiveLogoutToken",
    "receiveSamlLogout",
    "receiveSamlLogoutRedirect",
];

/// Whether an operation sets legal holds or maximum ages, and returns no message.
pub(super) fn repairs_retention(operation: &Operation) -> bool {
    matches!(operation.path, "/v1/admin/legal-holds" | "/v1/admin/legal-holds/{thread_id}")
        || matches!(operation.path, "/v1/admin/user-holds" | "/v1/admin/user-holds/{user_id}")
        || operation.path.starts_with("/v1/admin/retention")
}

/// Rejects an operation that takes no token while the timeline is unconfirmed. Its codes and URLs are restored credentials too.
pub(super) fn check_anonymous(state: &GatewayState, operation: &Operation) -> Result<(), ApiError> {
    if state.router().unconfirmed_since().is_some() && !SIGN_IN.contains(&operation.id) {
        return Err(AuthError::UnconfirmedTimeline.into());
    }
    Ok(())
}

/// Rejects a position from another history.
pub(super) async fn check(state: &GatewayState, value: HeaderValue) -> Result<(), ApiError> {
    if value == "new" {
        return Ok(());
    }
    let position = value.to_str().unwrap_or_default().parse::<HistoryPosition>();
    let position = position.map_err(|error| ApiError::field(PARAMETER.name, error.to_string()))?;
    match position.check(state.router(), state.deadline()).await? {
        None => Ok(()),
        Some(_) => Err(ApiError::new(
            ErrorCode::HistoryChanged,
            "The server has lost changes that this device may have seen. Reload, and then use the new history token.",
        )),
    }
}

/// Adds the token to the response of a request whose position was checked. After any other error, the client must keep its token.
pub(super) fn add_token(response: &mut Response, token: Option<HistoryToken>) {
    if let Some(value) = token.and_then(|token| HeaderValue::try_from(token.to_string()).ok()) {
        response.headers_mut().insert(HEADER, value);
    }
}
