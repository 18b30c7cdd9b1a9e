//! Ids in the paths of requests.
//!
//! Owns: reading them, and what a bad one is told.
//! Must not know: what a route does with them.

use super::Params;
use crate::GatewayState;
use crate::middleware::limited::Authorized;
use crate::parse::input::Object;
use axum::extract::{FromRequestParts, RawPathParams};
use axum::http::request::Parts;
use messenger_base::api::error::{ApiError, FieldError};
use messenger_base::auth::Identity;
use messenger_base::config::is_provider_id;
use messenger_proto::app::AppId;
use messenger_proto::asset::AssetId;
use messenger_proto::emoji::Emoji;
use messenger_proto::error::ErrorCode;
use messenger_proto::export::TaskId;
use messenger_proto::ids::{DeviceId, InvalidId, LocalUserId, MessageId, ThreadId, UserId};
use messenger_proto::later::LaterId;
use std::str::FromStr;

const USER_ID_FORM: &str = "must be a user id of 1-64 characters from A-Z a-z 0-9 _ . ~ -";

/// The path's `thread_id`; a bad one is named together with whatever else is bad.
pub(crate) struct ThreadPath(Result<ThreadId, FieldError>);

impl ThreadPath {
    /// The id, of a request that has nothing else to read.
    pub(crate) fn id(self) -> Result<ThreadId, ApiError> {
        self.0.map_err(|error| ApiError::fields(vec![error]))
    }

    /// The id; a bad one is noted with the fields of the body.
    pub(crate) fn beside(self, object: &mut Object<'_>) -> Option<ThreadId> {
        object.beside(self.0)
    }

    /// The id; a bad one is noted with the parameters.
    pub(crate) fn among(self, params: &mut Params) -> Option<ThreadId> {
        params.beside(self.0)
    }
}

impl FromRequestParts<GatewayState> for ThreadPath {
    type Rejection = ApiError;
    async fn from_request_parts(parts: &mut Parts, state: &GatewayState) -> Result<Self, ApiError> {
        let mut ids = PathIds::of(parts, state).await?;
        let thread = ids.take("thread_id", "must be a UUID");
        Ok(Self(thread.ok_or_else(|| FieldError::new("thread_id", "must be a UUID"))))
    }
}

/// The path's `thread_id` and `user_id`.
pub(crate) struct MemberPath(pub(crate) ThreadId, pub(crate) UserId);

impl FromRequestParts<GatewayState> for MemberPath {
    type Rejection = ApiError;
    async fn from_request_parts(parts: &mut Parts, state: &GatewayState) -> Result<Self, ApiError> {
        let mut ids = PathIds::of(parts, state).await?;
        let thread = ids.take("thread_id", "must be a UUID");
        let user = ids.take("user_id", USER_ID_FORM);
        let (thread, user) = ids.finish(thread.zip(user))?;
        let caller =
            parts.extensions.get::<Authorized>().ok_or_else(|| ApiError::internal("the path needs a caller"))?;
        Ok(Self(thread, caller.identity.user.peer(&user)))
    }
}

/// The path's `message_id`; a bad one is named together with whatever else is bad.
pub(crate) struct MessagePath(Result<MessageId, FieldError>);

impl MessagePath {
    /// The id, of a request that has nothing else to read.
    pub(crate) fn id(self) -> Result<MessageId, ApiError> {
        self.0.map_err(|error| ApiError::fields(vec![error]))
    }

    /// The id; a bad one is noted with the fields of the body.
    pub(crate) fn beside(self, object: &mut Object<'_>) -> Option<MessageId> {
        object.beside(self.0)
    }
}

impl FromRequestParts<GatewayState> for MessagePath {
    type Rejection = ApiError;
    async fn from_request_parts(parts: &mut Parts, state: &GatewayState) -> Result<Self, ApiError> {
        let mut ids = PathIds::of(parts, state).await?;
        let message = ids.take("message_id", "must be a ULID");
        Ok(Self(message.ok_or_else(|| FieldError::new("message_id", "must be a ULID"))))
    }
}

/// The path's `thread_id` and `message_id`.
pub(crate) struct PinPath(pub(crate) ThreadId, pub(crate) MessageId);

impl FromRequestParts<GatewayState> for PinPath {
    type Rejection = ApiError;
    async fn from_request_parts(parts: &mut Parts, state: &GatewayState) -> Result<Self, ApiError> {
        let mut ids = PathIds::of(parts, state).await?;
        let thread = ids.take("thread_id", "must be a UUID");
        let message = ids.take("message_id", "must be a ULID");
        ids.finish(thread.zip(message)).map(|(thread, message)| Self(thread, message))
    }
}

/// The path's `message_id` and `preview_id`.
pub(crate) struct PreviewPath(pub(crate) MessageId, pub(crate) u32);

impl FromRequestParts<GatewayState> for PreviewPath {
    type Rejection = ApiError;
    async fn from_request_parts(parts: &mut Parts, state: &GatewayState) -> Result<Self, ApiError> {
        let mut ids = PathIds::of(parts, state).await?;
        let message = ids.take("message_id", "must be a ULID");
        let preview = ids.take("preview_id", "must be the id of a link preview");
        ids.finish(message.zip(preview)).map(|(message, preview)| Self(message, preview))
    }
}

/// The path's `message_id` and `emoji`.
pub(crate) struct ReactionPath(pub(crate) MessageId, pub(crate) Emoji);

impl FromRequestParts<GatewayState> for ReactionPath {
    type Rejection = ApiError;
    async fn from_request_parts(parts: &mut Parts, state: &GatewayState) -> Result<Self, ApiError> {
        let mut ids = PathIds::of(parts, state).await?;
        let message = ids.take("message_id", "must be a ULID");
        let emoji = ids.take("emoji", EMOJI);
        ids.finish(message.zip(emoji)).map(|(message, emoji)| Self(message, emoji))
    }
}

/// The path's `user_id`; a bad one is named together with whatever else is bad.
pub(crate) struct UserPath(Result<Whom, FieldError>);

/// Who is named by a path.
enum Whom {
    /// The one who asks.
    Me,
    User(LocalUserId),
}

impl FromStr for Whom {
    type Err = InvalidId;
    fn from_str(text: &str) -> Result<Self, InvalidId> {
        if text == "me" { Ok(Self::Me) } else { text.parse().map(Self::User) }
    }
}

impl UserPath {
    /// The path of a route that names a user literally.
    pub(crate) fn of(user: &UserId) -> Self {
        Self(Ok(Whom::User(user.local_id())))
    }

    fn read(self, viewer: &Identity) -> Result<UserId, FieldError> {
        self.0.map(|whom| match whom {
            Whom::Me => viewer.user.clone(),
            Whom::User(user) => viewer.user.peer(&user),
        })
    }

    /// The id, of a request that has nothing else to read.
    pub(crate) fn id(self, viewer: &Identity) -> Result<UserId, ApiError> {
        self.read(viewer).map_err(|error| ApiError::fields(vec![error]))
    }

    /// The id; a bad one is noted with the parameters.
    pub(crate) fn among(self, viewer: &Identity, params: &mut Params) -> Option<UserId> {
        params.beside(self.read(viewer))
    }
}

impl FromRequestParts<GatewayState> for UserPath {
    type Rejection = ApiError;
    async fn from_request_parts(parts: &mut Parts, state: &GatewayState) -> Result<Self, ApiError> {
        let user = PathIds::of(parts, state).await?.take("user_id", USER_ID_FORM);
        Ok(Self(user.ok_or_else(|| FieldError::new("user_id", USER_ID_FORM))))
    }
}

/// The path's `device_id`; a bad one is named together with whatever else is bad.
pub(crate) struct DevicePath(Result<DeviceId, FieldError>);

impl DevicePath {
    /// The id, of a request that has nothing else to read.
    pub(crate) fn id(self) -> Result<DeviceId, ApiError> {
        self.0.map_err(|error| ApiError::fields(vec![error]))
    }

    /// The id, if it is well-formed.
    pub(crate) fn valid(&self) -> Option<&DeviceId> {
        self.0.as_ref().ok()
    }

    /// The id; a bad one is noted with the fields of the body.
    pub(crate) fn beside(self, object: &mut Object<'_>) -> Option<DeviceId> {
        object.beside(self.0)
    }
}

impl FromRequestParts<GatewayState> for DevicePath {
    type Rejection = ApiError;
    async fn from_request_parts(parts: &mut Parts, state: &GatewayState) -> Result<Self, ApiError> {
        let device = PathIds::of(parts, state).await?.take("device_id", "must be a device id");
        Ok(Self(device.ok_or_else(|| FieldError::new("device_id", "must be a device id"))))
    }
}

/// The path's `task_id`.
pub(crate) struct TaskPath(Result<TaskId, FieldError>);

impl TaskPath {
    /// The id.
    pub(crate) fn id(self) -> Result<TaskId, ApiError> {
        self.0.map_err(|error| ApiError::fields(vec![error]))
    }
}

impl FromRequestParts<GatewayState> for TaskPath {
    type Rejection = ApiError;
    async fn from_request_parts(parts: &mut Parts, state: &GatewayState) -> Result<Self, ApiError> {
        let task = PathIds::of(parts, state).await?.take("task_id", "must be a ULID");
        Ok(Self(task.ok_or_else(|| FieldError::new("task_id", "must be a ULID"))))
    }
}

/// The path's `reminder_id` or `scheduled_id`.
pub(crate) struct LaterPath(pub(crate) LaterId);

impl FromRequestParts<GatewayState> for LaterPath {
    type Rejection = ApiError;
    async fn from_request_parts(parts: &mut Parts, state: &GatewayState) -> Result<Self, ApiError> {
        let mut ids = PathIds::of(parts, state).await?;
        let is_reminder = ids.params.iter().any(|(name, _)| name == "reminder_id");
        let id = ids.take(if is_reminder { "reminder_id" } else { "scheduled_id" }, "must be a ULID");
        ids.finish(id).map(Self)
    }
}

/// The path's `provider`; a bad one is named together with whatever else is bad.
pub(crate) struct ProviderPath(Result<String, FieldError>);

impl ProviderPath {
    /// The id, of a request that has nothing else to read.
    pub(crate) fn id(self) -> Result<String, ApiError> {
        self.0.map_err(|error| ApiError::fields(vec![error]))
    }

    /// The id; a bad one is noted with the fields of the body.
    pub(crate) fn beside(self, object: &mut Object<'_>) -> Option<String> {
        object.beside(self.0)
    }
}

impl FromRequestParts<GatewayState> for ProviderPath {
    type Rejection = ApiError;
    async fn from_request_parts(parts: &mut Parts, state: &GatewayState) -> Result<Self, ApiError> {
        let complaint = "must be 1-32 characters from a-z 0-9 - _";
        let id: Option<String> = PathIds::of(parts, state).await?.take("provider", complaint);
        let id = id.filter(|id| is_provider_id(id));
        Ok(Self(id.ok_or_else(|| FieldError::new("provider", complaint))))
    }
}

/// The path's `client_id`.
pub(crate) struct AppPath(Result<AppId, FieldError>);

impl AppPath {
    /// The id, of a request that has nothing else to read.
    pub(crate) fn id(self) -> Result<AppId, ApiError> {
        self.0.map_err(|error| ApiError::fields(vec![error]))
    }
}

impl FromRequestParts<GatewayState> for AppPath {
    type Rejection = ApiError;
    async fn from_request_parts(parts: &mut Parts, state: &GatewayState) -> Result<Self, ApiError> {
        let app = PathIds::of(parts, state).await?.take("client_id", "must be an app id");
        Ok(Self(app.ok_or_else(|| FieldError::new("client_id", "must be an app id"))))
    }
}

/// The path's `asset_id`.
pub(crate) struct AssetPath(Result<AssetId, FieldError>);

impl AssetPath {
    /// The id.
    pub(crate) fn id(self) -> Result<AssetId, ApiError> {
        self.0.map_err(|error| ApiError::fields(vec![error]))
    }
}

impl FromRequestParts<GatewayState> for AssetPath {
    type Rejection = ApiError;
    async fn from_request_parts(parts: &mut Parts, state: &GatewayState) -> Result<Self, ApiError> {
        let asset = PathIds::of(parts, state).await?.take("asset_id", "must be a file id");
        Ok(Self(asset.ok_or_else(|| FieldError::new("asset_id", "must be a file id"))))
    }
}

/// What a bad emoji is told.
const EMOJI: &str = "must be 1-64 bytes without control characters, and not \".\" or \"..\"";

struct PathIds {
    params: RawPathParams,
    errors: Vec<FieldError>,
}

impl PathIds {
    async fn of(parts: &mut Parts, state: &GatewayState) -> Result<Self, ApiError> {
        match RawPathParams::from_request_parts(parts, state).await {
            Ok(params) => Ok(Self { params, errors: Vec::new() }),
            Err(_) => Err(ApiError::new(ErrorCode::InvalidRequest, "The path is not valid UTF-8.")),
        }
    }

    fn take<T: FromStr>(&mut self, name: &'static str, complaint: &'static str) -> Option<T> {
        let text = self.params.iter().find(|(param, _)| *param == name).map(|(_, text)| text);
        let id = text.and_then(|text| text.parse().ok());
        if id.is_none() {
            self.errors.push(FieldError::new(name, complaint));
        }
        id
    }

    fn finish<T>(self, ids: Option<T>) -> Result<T, ApiError> {
        ids.ok_or_else(|| ApiError::fields(self.errors))
    }
}
