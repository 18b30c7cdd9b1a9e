//! One operation of the API, with everything that follows from its place in the table of routes.
//!
//! Owns: the facts of an operation: where it is, who may, what limits it, who carries it out, what it takes and answers.
//! Must not know: which operations there are; see [`crate::routes`].
//! Invariants: a fact stands here once. The router, authentication, limits, `Allow` and the served description are made of it.

use crate::GatewayState;
use crate::routing::{Route, on};
use axum::routing::MethodFilter;
use messenger_admission::rates::Class;
use messenger_proto::error::ErrorCode;
use messenger_proto::limits::{PAGE_DEFAULT, PAGE_MAX};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde_json::Value;
use std::borrow::Cow;

/// A method, in the order in which `Allow` names them. HEAD goes with GET, and OPTIONS with every path.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Verb {
    Get,
    Post,
    Put,
    Patch,
    Delete,
}

impl Verb {
    pub(crate) fn as_str(self) -> &'static str {
        match self {
            Self::Get => "GET",
            Self::Post => "POST",
            Self::Put => "PUT",
            Self::Patch => "PATCH",
            Self::Delete => "DELETE",
        }
    }

    /// The requests that it is about.
    pub(crate) fn filter(self) -> MethodFilter {
        match self {
            Self::Get => MethodFilter::GET,
            Self::Post => MethodFilter::POST,
            Self::Put => MethodFilter::PUT,
            Self::Patch => MethodFilter::PATCH,
            Self::Delete => MethodFilter::DELETE,
        }
    }
}

/// Who may.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Access {
    /// Anyone, as often as they like.
    Open,
    /// Anyone, as often as their address may. What is sent is a secret, of which nothing is recorded.
    Anyone,
    /// Whose token has `chat.read`.
    Read,
    /// Whose token has `chat.write`.
    Write,
    /// Whose token has `chat.read`, which may come after the answer: the handler sees to it, and to the limits.
    Later,
}

/// Which API keys and apps may call an operation. Unless stated otherwise, they also need the scope of its [`Access`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Programs {
    /// Only people, on their own devices. This is the default.
    None,
    /// Every key and app.
    All,
    /// All except an app that acts for a person, because the operation changes the user's profile or settings.
    NoDelegatedApps,
    /// All except a key that acts for another user, because the operation adds a device that would outlive the key.
    NoActingKeys,
    /// Only a key that acts for its own user, because the operation creates a secret that would outlive other access.
    OwnKeys,
    /// Only a key that acts for its own user and has the `webhooks` scope. It needs no other scope.
    WebhookKeys,
    /// Only a key that acts for its own user and has the `moderation` scope. It needs no other scope and no role.
    ModerationKeys,
    /// Only a key with the `scim` scope, and no person. It needs no other scope.
    ScimKeys,
    /// Only a key with the `backend` scope that acts for no user.
    BackendKeys,
}

/// Whether an `Idempotency-Key` is taken.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Key {
    Unused,
    Honoured,
    Required,
}

/// The schema of a type; one that has a name is put among the components and referred to.
#[derive(Clone, Copy)]
pub(crate) struct Shape {
    pub(crate) is_inline: fn() -> bool,
    pub(crate) name: fn() -> Cow<'static, str>,
    /// Where there is a name, its schema is added to the generator's.
    pub(crate) schema: fn(&mut SchemaGenerator) -> Schema,
}

impl Shape {
    pub(crate) const fn of<T: JsonSchema>() -> Self {
        Self { is_inline: T::inline_schema, name: T::schema_name, schema: SchemaGenerator::subschema_for::<T> }
    }

    /// What no type says by itself.
    pub(crate) const fn inline(schema: fn(&mut SchemaGenerator) -> Schema) -> Self {
        Self { is_inline: || true, name: || "".into(), schema }
    }
}

/// A parameter of the query string.
pub(crate) struct Parameter {
    pub(crate) name: &'static str,
    pub(crate) about: &'static str,
    pub(crate) shape: Shape,
    pub(crate) is_required: bool,
}

/// What a request says.
pub(crate) struct Body {
    /// Of the type that is read.
    pub(crate) shape: Shape,
    pub(crate) example: fn() -> Value,
}

/// A success.
pub(crate) struct Success {
    pub(crate) status: u16,
    /// Of the type that is written; `None` when there is no body, or it is no JSON.
    pub(crate) shape: Option<Shape>,
    pub(crate) about: &'static str,
    /// Whether it says where the thing is that was made.
    pub(crate) located: bool,
}

/// An operation.
pub(crate) struct Operation {
    pub(crate) verb: Verb,
    pub(crate) path: &'static str,
    /// Carries it out.
    pub(crate) handler: fn(MethodFilter) -> Route<GatewayState>,
    pub(crate) access: Access,
    /// The middleware checks it for [`Access::Read`] and [`Access::Write`].
    pub(crate) programs: Programs,
    /// What its requests count as.
    pub(crate) limit: Class,
    /// What generated clients call it.
    pub(crate) id: &'static str,
    pub(crate) tag: &'static str,
    pub(crate) summary: &'static str,
    pub(crate) about: &'static str,
    pub(crate) query: &'static [Parameter],
    pub(crate) key: Key,
    pub(crate) body: Option<Body>,
    /// Headers of its own.
    pub(crate) headers: &'static [Parameter],
    /// Its body is a file, or has one: the types that it may have.
    pub(crate) file: Option<&'static [&'static str]>,
    pub(crate) successes: &'static [Success],
    /// Beside those that every operation of its kind may meet.
    pub(crate) errors: &'static [ErrorCode],
}

impl Operation {
    /// Whether it returns a page of a list, with a `next_cursor`.
    pub(crate) fn is_paged(&self) -> bool {
        self.verb == Verb::Get && self.query.iter().any(|parameter| parameter.name == CURSOR.name)
    }
}

/// An operation that reads, to be filled in.
pub(crate) const READ: Operation = Operation {
    verb: Verb::Get,
    path: "",
    handler: |method| on(method, super::fallback::no_route),
    access: Access::Read,
    programs: Programs::None,
    limit: Class::Reads,
    id: "",
    tag: "",
    summary: "",
    about: "",
    query: &[],
    key: Key::Unused,
    body: None,
    headers: &[],
    file: None,
    successes: &[],
    errors: &[],
};

/// An operation that changes something, to be filled in.
pub(crate) const WRITE: Operation = Operation { access: Access::Write, limit: Class::Writes, ..READ };

/// A [`READ`] that every API key and app may also call.
pub(crate) const PROGRAM_READ: Operation = Operation { programs: Programs::All, ..READ };

/// A [`WRITE`] that every API key and app may also call.
pub(crate) const PROGRAM_WRITE: Operation = Operation { programs: Programs::All, ..WRITE };

/// An operation that proves who somebody is, to be filled in.
pub(crate) const SIGN_IN: Operation =
    Operation { verb: Verb::Post, access: Access::Anyone, limit: Class::SignIns, tag: "accounts", ..READ };

/// An operation that needs no token, to be filled in.
pub(crate) const OPEN: Operation = Operation { access: Access::Open, tag: "node", ..READ };

/// A body that is read as this type.
#[expect(clippy::unnecessary_wraps, reason = "as an operation has it")]
pub(crate) const fn body<T: JsonSchema>(example: fn() -> Value) -> Option<Body> {
    Some(Body { shape: Shape::of::<T>(), example })
}

/// A success that is written as this type.
pub(crate) const fn success<T: JsonSchema>(status: u16, about: &'static str) -> Success {
    Success { status, shape: Some(Shape::of::<T>()), about, located: false }
}

/// The same, of something new that is found under its own path.
pub(crate) const fn located<T: JsonSchema>(status: u16, about: &'static str) -> Success {
    Success { located: true, ..success::<T>(status, about) }
}

/// A success without JSON.
pub(crate) const fn bare(status: u16, about: &'static str) -> Success {
    Success { status, shape: None, about, located: false }
}

/// A parameter that is read as this type.
pub(crate) const fn parameter<T: JsonSchema>(name: &'static str, about: &'static str) -> Parameter {
    Parameter { name, about, shape: Shape::of::<T>(), is_required: false }
}

/// Done, and nothing more to say.
pub(crate) const DONE: &[Success] = &[bare(204, "The request succeeded.")];
/// The answer to an `If-None-Match` with the `ETag` of what there is.
pub(crate) const UNCHANGED: Success = bare(304, "Not modified. The client's cached copy is current.");

/// What is asked of a thread one must be in.
pub(crate) const OF_THREAD: &[ErrorCode] = &[ErrorCode::NotFound, ErrorCode::NotAMember];
/// And of a message, which one must have been there for.
pub(crate) const OF_MESSAGE: &[ErrorCode] = &[ErrorCode::NotFound, ErrorCode::NotAMember, ErrorCode::Forbidden];

/// Rows of a page at most.
pub(crate) const PAGE_SIZE: Parameter = Parameter {
    name: "page_size",
    about: "The maximum number of items in a page. A page may have fewer items, or none, without being the last. The \
        last page has a null `next_cursor`.",
    shape: Shape::inline(|_| {
        json_schema!({
            "type": "integer", "format": "int32", "minimum": 1, "maximum": PAGE_MAX, "default": PAGE_DEFAULT,
        })
    }),
    is_required: false,
};
/// Where a page begins.
pub(crate) const CURSOR: Parameter = parameter::<String>("cursor", "The `next_cursor` value from the previous page.");

/// Of examples: a message's id, and what one says.
pub(crate) const A_MESSAGE: &str = "01KT0ABCDEFGHJKMNPQRSTVWXY";
pub(crate) const A_CIPHERTEXT: &str = "aGVsbG8=";
