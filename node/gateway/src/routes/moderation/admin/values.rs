//! Values in the paths and bodies of the administration routes.
//!
//! Owns: how each is parsed, and its schema.
//! Must not know: which route has which.

use crate::GatewayState;
use crate::parse::input::text;
use crate::parse::read::{FromJson, Wrong};
use axum::extract::{FromRequestParts, RawPathParams};
use axum::http::request::Parts;
use messenger_base::api::error::ApiError;
use messenger_proto::accounts::ServerRole;
use messenger_proto::error::ErrorCode;
use serde_json::value::RawValue;

/// The error for an unknown role.
pub(crate) const ROLES: &str = "must be one of user, moderator, admin";

/// The parameters of a path.
pub(crate) struct PathParams(RawPathParams);

impl PathParams {
    /// Parses one parameter.
    pub(crate) fn get<T>(
        &self,
        name: &'static str,
        requirement: &'static str,
        parse: impl FnOnce(&str) -> Option<T>,
    ) -> Result<T, ApiError> {
        let text = self.0.iter().find(|(param, _)| *param == name).map(|(_, text)| text);
        text.and_then(parse).ok_or_else(|| ApiError::field(name, requirement))
    }
}

impl FromRequestParts<GatewayState> for PathParams {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &GatewayState) -> Result<Self, ApiError> {
        let params = RawPathParams::from_request_parts(parts, state).await;
        params.map(Self).map_err(|_| ApiError::new(ErrorCode::InvalidRequest, "The path is not valid UTF-8."))
    }
}

impl FromJson for ServerRole {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        Self::parse(&text(value)?).ok_or_else(|| ROLES.into())
    }
}
