//! Routes for a user's privacy settings.
//!
//! Owns: `GET` and `PUT /v1/users/me/privacy`.
//! Must not know: what follows from it; whoever shows presence asks.
//! Invariants: once it is answered, nothing is told of a user that hides; who acts on the setting is told that it changed.

use super::operation::{Operation, READ, Verb, WRITE, body, success};
use super::respond::{json, json_done};
use crate::GatewayState;
use crate::parse::extract::{Caller, json_body};
use crate::parse::input::Object;
use crate::parse::read::{Members, request};
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use axum::routing::on;
use messenger_base::api::error::ApiError;
use messenger_proto::model::{PresenceAudience, SearchAudience};
use messenger_proto::profile::PrivacySettings;
use messenger_service::use_cases::users;
use schemars::JsonSchema;
use serde::Serialize;

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: "/v1/users/me/privacy",
        handler: |method| on(method, one),
        id: "getPrivacy",
        tag: "users",
        summary: "Retrieve your privacy settings",
        successes: &[success::<Privacy>(200, "The current settings.")],
        ..READ
    },
    Operation {
        verb: Verb::Put,
        path: "/v1/users/me/privacy",
        handler: |method| on(method, set),
        id: "setPrivacy",
        tag: "users",
        summary: "Update your privacy settings",
        about: "If you hide your presence, you cannot see the presence of other users. If `search` is omitted, it is \
            unchanged.",
        body: body::<PrivacyChange>(|| serde_json::json!({ "presence": "nobody", "search": "everyone" })),
        successes: &[success::<Privacy>(200, "The updated settings.")],
        ..WRITE
    },
];

request! {
    /// Who can see your presence, and who can find you by name.
    struct PrivacyChange { presence: PresenceAudience, search: Option<SearchAudience> }
}

/// Who can see your presence, and who can find you by name.
#[derive(Serialize, JsonSchema)]
struct Privacy {
    presence: PresenceAudience,
    search: SearchAudience,
}

impl Privacy {
    fn of(PrivacySettings { presence, search }: PrivacySettings) -> Self {
        Self { presence, search }
    }
}

const SIZE: usize = 64;

/// `GET /v1/users/me/privacy`
pub(crate) async fn one(State(state): State<GatewayState>, Caller(viewer): Caller) -> Result<Response, ApiError> {
    let settings = users::privacy(state.actor(&viewer)).await?;
    json(&state, StatusCode::OK, &Privacy::of(settings), SIZE)
}

/// `PUT /v1/users/me/privacy`
pub(crate) async fn set(
    State(state): State<GatewayState>,
    Caller(actor): Caller,
    request: Request,
) -> Result<Response, ApiError> {
    let body = json_body(&state, request).await?;
    let mut object = Object::parse(&body)?;
    let asked = PrivacyChange::take(&mut object);
    object.finish()?;
    let asked = asked.ok_or_else(|| ApiError::internal("request body passed validation but was not parsed"))?;
    let settings =
        users::set_privacy(state.actor(&actor), |item| state.tell(item), asked.presence, asked.search).await?;
    json_done(&state, StatusCode::OK, &Privacy::of(settings), SIZE)
}
