//! Description of one API operation.
//!
//! Owns: the errors that follow from an operation's facts, and its part of the document.
//! Must not know: which operations there are.

use super::{headers, schemas};
use crate::middleware::limited::{READS_OF_UPLOADERS, SYSTEM_WRITES, WRITES_THAT_GRANT_READING};
use crate::parse::extract::IDEMPOTENCY_KEY;
use crate::routes::events;
use crate::routes::guest_access::GuestAccess;
use crate::routes::operation::{Access, Key, Operation, Programs, Shape, Verb};
use crate::routes::tenants::backend_threads::ExternalId;
use messenger_base::api::error::{ConflictProblem, MismatchProblem, Problem};
use messenger_proto::emoji::Emoji;
use messenger_proto::error::ErrorCode;
use messenger_proto::export::TaskId;
use messenger_proto::ids::{DeviceId, MessageId, ThreadId, UserId};
use messenger_proto::limits::IDEMPOTENCY_KEY_MAX;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde_json::{Map, Value, json};
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

/// The characters that every client writes into a header alike.
const ASCII: &str = "^[ -~]*$";

/// Of types that belong to no operation's own answers.
pub(super) const SHAPES: [Shape; 8] = [
    Shape::of::<Problem>(),
    Shape::of::<ConflictProblem>(),
    Shape::of::<MismatchProblem>(),
    Shape::of::<UserId>(),
    Shape::of::<UserRef>(),
    Shape::of::<DeviceId>(),
    Shape::of::<ThreadId>(),
    Shape::of::<Emoji>(),
];

/// A user who is named in a path.
struct UserRef;

impl JsonSchema for UserRef {
    fn schema_name() -> Cow<'static, str> {
        "UserRef".into()
    }
    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let mut schema = UserId::json_schema(generator);
        schema.insert("not".into(), json!({ "enum": [".", ".."] }));
        schema.insert("description".into(), "A user id, or `me`.".into());
        schema
    }
}

impl Operation {
    /// Whether its answer has an `ETag`, so that who has it is not sent it again.
    pub(super) fn is_tagged(&self) -> bool {
        self.successes.iter().any(|success| success.status == 304)
    }

    /// Every error it may answer with.
    pub(crate) fn codes(&self) -> BTreeSet<&'static str> {
        use ErrorCode as E;
        let mut codes = vec![E::HeadersTooLarge, E::Internal, E::Overloaded, E::Unavailable];
        codes.extend_from_slice(self.errors);
        if self.access == Access::Anyone {
            codes.extend([E::RateLimited, E::OutcomeUnknown]);
        } else if self.access != Access::Open {
            codes.extend([E::Unauthenticated, E::TokenExpired, E::DeviceRevoked, E::Suspended, E::AccountDeleted]);
            codes.push(E::RateLimited);
            // A GraphQL POST checks the scope of each field, and reports a missing one in a 200 response.
            if self.access != Access::Later || self.verb == Verb::Get {
                codes.push(E::MissingScope);
            }
        }
        if self.guest_access() == GuestAccess::Refused && self.programs != Programs::BackendKeys {
            codes.push(E::Forbidden);
        }
        let has_parameters = self.path.contains('{') || !self.query.is_empty() || !self.headers.is_empty();
        let takes = has_parameters || self.key != Key::Unused || self.body.is_some();
        // Any request with a token can have a malformed `Messenger-Tenant` header.
        if takes || matches!(self.access, Access::Read | Access::Write) {
            codes.push(E::InvalidRequest);
        }
        if self.access == Access::Write {
            codes.push(E::OutcomeUnknown);
        }
        if self.verb != Verb::Get {
            codes.push(E::BodyTooLarge);
        }
        if self.body.is_some() {
            codes.push(E::UnsupportedMediaType);
        }
        match self.key {
            Key::Unused => {}
            // A POST without a body cannot differ from its retry.
            Key::Honoured if self.verb == Verb::Post && self.body.is_none() && self.file.is_none() => {}
            Key::Honoured => codes.push(E::IdempotencyKeyReused),
            Key::Required => codes.extend([E::IdempotencyKeyReused, E::IdempotencyKeyRequired]),
        }
        codes.into_iter().map(ErrorCode::as_str).collect()
    }

    #[cfg(test)]
    /// The schema of an answer, if it may have the status; `Null` where it has no body.
    pub(crate) fn answer(&self, status: u16) -> Option<Value> {
        if let Some(success) = self.successes.iter().find(|success| success.status == status) {
            return Some(success.shape.map_or(Value::Null, schemas::of));
        }
        let codes = self.codes();
        let known = ErrorCode::ALL.iter().any(|code| code.status() == status && codes.contains(code.as_str()));
        known.then(|| schemas::of(problem(status, &codes)))
    }

    /// What it takes: its method and path, and the schema of its body with an example.
    #[cfg(test)]
    pub(crate) fn takes(&self) -> Option<(&'static str, &'static str, Value, Value)> {
        let body = self.body.as_ref()?;
        Some((self.verb.as_str(), self.path, schemas::of(body.shape), (body.example)()))
    }

    /// Its part of the document.
    pub(super) fn describe(&self) -> Value {
        let mut described = json!({
            "operationId": self.id,
            "tags": [self.tag],
            "summary": self.summary,
            "description": self.about,
            "parameters": self.parameters(),
            "responses": self.responses(),
            "x-guests": self.guest_access().as_str(),
            "x-tenants": self.tenant_access().as_str(),
            "x-backend": self.admits_backend(),
        });
        match self.access {
            Access::Open | Access::Anyone => described["security"] = json!([]),
            Access::Later => described["security"] = json!([{ "bearer": [] }, {}]),
            Access::Read => described["x-required-scope"] = json!("chat.read"),
            Access::Write => described["x-required-scope"] = json!("chat.write"),
        }
        if WRITES_THAT_GRANT_READING.contains(&self.id) {
            described["description"] =
                json!(format!("{} Also requires the `chat.read` scope.", self.about).trim_start());
        } else if READS_OF_UPLOADERS.contains(&self.id) {
            described["x-alternative-scope"] = json!("chat.write");
        } else if SYSTEM_WRITES.contains(&self.id) {
            described["x-alternative-scope"] = json!("system");
        } else if self.programs == Programs::BackendKeys {
            described["x-required-scope"] = json!("backend");
        } else if self.programs == Programs::WebhookKeys {
            described["x-alternative-scope"] = json!("webhooks");
        } else if self.programs == Programs::ModerationKeys {
            described["x-alternative-scope"] = json!("moderation");
        }
        if let Some(body) = &self.body {
            let content = json!({ "schema": schemas::of(body.shape), "example": (body.example)() });
            described["requestBody"] = json!({ "required": true, "content": { "application/json": content } });
        }
        if let Some(kinds) = self.file {
            let file = json!({ "type": "string", "format": "binary" });
            let form = json!({ "type": "object", "required": ["file"], "properties": { "file": file } });
            let schema = |kind: &str| if kind == "multipart/form-data" { &form } else { &file };
            let content = kinds.iter().map(|kind| ((*kind).to_owned(), json!({ "schema": schema(kind) })));
            described["requestBody"] = json!({ "required": self.verb != Verb::Post || kinds.len() > 1, "content": content.collect::<Map<_, _>>() });
        }
        if let Some(form) = provider_form(self.id) {
            described["requestBody"] = form;
        }
        described
    }

    fn parameters(&self) -> Vec<Value> {
        let names = self.path.split('/').filter_map(|part| part.strip_prefix('{')?.strip_suffix('}'));
        let mut parameters: Vec<Value> = names.map(|name| self.path_parameter(name)).collect();
        let headers = self.headers.iter().map(|parameter| ("header", parameter));
        parameters.extend(self.query.iter().map(|parameter| ("query", parameter)).chain(headers).map(
            |(place, parameter)| {
                json!({
                    "name": parameter.name, "in": place, "required": parameter.is_required,
                    "description": parameter.about, "schema": schemas::of(parameter.shape),
                })
            },
        ));
        if self.key != Key::Unused {
            parameters.push(json!({
                "name": IDEMPOTENCY_KEY, "in": "header", "required": self.key == Key::Required,
                "description": "Identifies the request for at least 24 hours. A retry with the same key and body \
                    returns the original response.",
                "schema": {
                    "type": "string", "minLength": 1, "maxLength": IDEMPOTENCY_KEY_MAX, "pattern": ASCII,
                },
            }));
        }
        if self.is_tagged() {
            parameters.push(json!({
                "name": "If-None-Match", "in": "header", "required": false,
                "description": "One or more `ETag` values that the client has cached. If one matches, the response is \
                    304.",
                "schema": { "type": "string" },
            }));
        }
        parameters
    }

    fn path_parameter(&self, name: &str) -> Value {
        let (about, shape) = match name {
            "user_id" if self.path.contains("/bans/") || self.path.contains("/join-requests/") => {
                ("The user id. `me` is not accepted.", Shape::of::<UserId>())
            }
            "user_id" if self.programs == Programs::BackendKeys => ("The user id.", Shape::of::<UserId>()),
            "external_id" => ("The application's own id of the thread.", Shape::of::<ExternalId>()),
            "user_id" if self.tag == "threads" => (
                "The user id of the participant. To leave, use your own user id; `me` is not accepted.",
                Shape::of::<UserId>(),
            ),
            "user_id" if self.path.contains("/blocks/") => ("The id of the other user.", Shape::of::<UserId>()),
            "thread_id" => ("The thread id.", Shape::of::<ThreadId>()),
            "message_id" => ("The message id.", Shape::of::<MessageId>()),
            "user_id" => ("The user id, or `me` for the authenticated user.", Shape::of::<UserRef>()),
            "device_id" => ("The device id.", Shape::of::<DeviceId>()),
            "factor_id" => (
                "The id of the second factor.",
                Shape::inline(|_| json_schema!({ "type": "string", "pattern": "^[0-9a-f]{32}$" })),
            ),
            "task_id" => ("The task id.", Shape::of::<TaskId>()),
            "thread_invite_id" => ("The invite id.", Shape::inline(ulid)),
            "webhook_id" => ("The webhook id.", Shape::inline(ulid)),
            "report_id" => ("The report id.", Shape::inline(ulid)),
            "reminder_id" => ("The reminder id.", Shape::inline(ulid)),
            "scheduled_id" => ("The id of the scheduled message.", Shape::inline(ulid)),
            "group_id" => ("The id of the user group.", Shape::of::<messenger_proto::user_groups::GroupId>()),
            "account_invite_id" => (
                "The id of the invite.",
                Shape::inline(|_| json_schema!({ "type": "string", "pattern": "^[0-9a-f]{32}$" })),
            ),
            "emoji_name" => (
                "The name of the custom emoji, without colons.",
                Shape::inline(|_| json_schema!({ "type": "string", "pattern": "^[a-z0-9_-]{2,32}$" })),
            ),
            "delivery_id" => ("The delivery id.", Shape::inline(ulid)),
            "client_id" => (
                "The client id of the app.",
                Shape::inline(|_| json_schema!({ "type": "string", "pattern": "^app-[0-9a-f]{32}$" })),
            ),
            "app_id" => (
                "The id of the Slack app.",
                Shape::inline(|_| json_schema!({ "type": "string", "pattern": "^A[0-9A-F]{16}$" })),
            ),
            "asset_id" => (
                "The file id.",
                Shape::inline(|_| json_schema!({ "type": "string", "pattern": "^asset-[0-7][0-9A-HJKMNP-TV-Z]{25}$" })),
            ),
            "incoming_webhook_id" => ("The id of the incoming webhook.", Shape::of::<DeviceId>()),
            "secret" => ("The secret of the incoming webhook.", Shape::of::<String>()),
            "preview_id" => ("The id of the link preview.", Shape::of::<u32>()),
            "emoji" => ("The emoji, percent-encoded.", Shape::of::<Emoji>()),
            "provider" => ("The provider id, as listed by `GET /v1/auth/providers`.", Shape::of::<String>()),
            _ => ("", Shape::of::<String>()),
        };
        json!({ "name": name, "in": "path", "required": true, "description": about, "schema": schemas::of(shape) })
    }

    fn responses(&self) -> Map<String, Value> {
        let mut responses = Map::new();
        for success in self.successes {
            let mut response = json!({
                "description": success.about,
                "headers": headers::references(self, success.status),
            });
            if let Some(shape) = success.shape {
                response["content"] = json!({ "application/json": { "schema": schemas::of(shape) } });
            }
            if self.path == events::PATH {
                let about = "Server-sent events. The `data` of each unnamed event is a `ServerFrame`. The last event is \
                    named `close`, and has the `code` and `reason` with which a WebSocket would be closed.";
                response["content"][events::EVENT_STREAM] =
                    json!({ "schema": { "type": "string", "description": about } });
            }
            responses.insert(success.status.to_string(), response);
        }
        let codes = self.codes();
        let mut by_status: BTreeMap<u16, Vec<&ErrorCode>> = BTreeMap::new();
        for code in ErrorCode::ALL.iter().filter(|code| codes.contains(code.as_str())) {
            by_status.entry(code.status()).or_default().push(code);
        }
        for (status, codes_of_status) in by_status {
            let about: Vec<String> =
                codes_of_status.iter().map(|code| format!("`{}`: {}.", code.as_str(), code.title())).collect();
            let schema = schemas::of(problem(status, &codes));
            let response = json!({
                "description": about.join(" "),
                "headers": headers::references(self, status),
                "content": { "application/problem+json": { "schema": schema } },
            });
            responses.insert(status.to_string(), response);
        }
        responses
    }
}

/// The request body of an operation to which an identity provider posts a form.
fn provider_form(id: &str) -> Option<Value> {
    let (title, name, about) = match id {
        "receiveSamlResponse" => ("SamlResponseForm", "SAMLResponse", "The identity provider's response, in base64."),
        "receiveSamlLogout" => ("SamlLogoutForm", "SAMLRequest", "The signed `LogoutRequest`, in base64."),
        "receiveLogoutToken" => ("LogoutTokenForm", "logout_token", "The provider's logout token."),
        _ => return None,
    };
    let mut properties = json!({ name: { "type": "string", "description": about } });
    if name.starts_with("SAML") {
        properties["RelayState"] =
            json!({ "type": "string", "description": "The `RelayState` of the exchange, unchanged." });
    }
    // Without a title, openapi-generator gives this type the same name as the operation's parameters.
    let schema = json!({ "type": "object", "title": title, "required": [name], "properties": properties });
    Some(json!({ "required": true, "content": { "application/x-www-form-urlencoded": { "schema": schema } } }))
}

fn ulid(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "string", "pattern": "^[0-7][0-9A-HJKMNP-TV-Z]{25}$" })
}

/// A problem that carries the message it collides with has a schema of its own.
fn problem(status: u16, codes: &BTreeSet<&str>) -> Shape {
    let may_be = |code: ErrorCode| status == code.status() && codes.contains(code.as_str());
    if may_be(ErrorCode::DuplicateClientSeq) {
        Shape::of::<ConflictProblem>()
    } else if may_be(ErrorCode::DeviceMismatch) {
        Shape::of::<MismatchProblem>()
    } else {
        Shape::of::<Problem>()
    }
}
