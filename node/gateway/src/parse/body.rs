//! A request body with the members of one type.
//!
//! Owns: reading the body and rejecting unknown members.
//! Must not know: which route has which body.

use super::extract::json_body;
use super::input::Object;
use super::read::Members;
use crate::GatewayState;
use axum::extract::Request;
use messenger_base::api::error::ApiError;

/// Reads and validates a JSON body.
pub(crate) async fn read_body<T: Members>(state: &GatewayState, request: Request) -> Result<T, ApiError> {
    let body = json_body(state, request).await?;
    let mut object = Object::parse(&body)?;
    let parsed = T::take(&mut object);
    object.finish()?;
    parsed.ok_or_else(|| ApiError::internal("request body passed validation but was not parsed"))
}
