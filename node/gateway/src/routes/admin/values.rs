//! Values in the paths and bodies of the administration routes.
//!
//! Owns: how each is parsed, and its schema.
//! Must not know: which route has which.

use crate::GatewayState;
use crate::parse::extract::json_body;
use crate::parse::input::{Object, integer, text};
use crate::parse::read::{FromJson, Members, Wrong};
use axum::extract::{FromRequestParts, RawPathParams, Request};
use axum::http::request::Parts;
use messenger_base::api::error::ApiError;
use messenger_base::api::schema::inline_schema;
use messenger_proto::accounts::ServerRole;
use messenger_proto::error::ErrorCode;
use schemars::{JsonSchema, json_schema};
use serde_json::value::RawValue;

/// The error for an unknown role.
pub(super) const ROLES: &str = "must be one of user, moderator, admin";

/// Reads and validates a JSON body.
pub(crate) async fn read_body<T: Members>(state: &GatewayState, request: Request) -> Result<T, ApiError> {
    let body = json_body(state, request).await?;
    let mut object = Object::parse(&body)?;
    let parsed = T::take(&mut object);
    object.finish()?;
    parsed.ok_or_else(|| ApiError::internal("request body passed validation but was not parsed"))
}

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

/// An integer from 1 to `MAX`.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Positive<const MAX: u32>(pub(super) u32);

impl<const MAX: u32> FromJson for Positive<MAX> {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        let number = integer(value, u64::from(MAX)).ok().and_then(|number| u32::try_from(number).ok());
        let number = number.filter(|number| *number > 0);
        number.map(Self).ok_or_else(|| format!("must be an integer from 1 to {MAX}").into())
    }
}

impl<const MAX: u32> JsonSchema for Positive<MAX> {
    inline_schema!("Positive", _generator => {
        json_schema!({ "type": "integer", "format": "int32", "minimum": 1, "maximum": MAX })
    });
}

impl FromJson for ServerRole {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        Self::parse(&text(value)?).ok_or_else(|| ROLES.into())
    }
}
