//! The table of tools, and what their arguments share.
//!
//! Owns: each tool's description and schemas, and the check that keeps tools out of encrypted threads.
//! Must not know: JSON-RPC, rate limits or audit records.

mod people;
mod read;
mod threads;
mod write;

use crate::call::Call;
use messenger_base::api::error::ApiError;
use messenger_base::auth::Scope;
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{MessageId, ThreadId};
use messenger_proto::model::{Message, Thread};
use rmcp::model::{JsonObject, ToolAnnotations};
use schemars::generate::SchemaSettings;
use schemars::transform::RecursiveTransform;
use schemars::{JsonSchema, Schema};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::pin::Pin;
use std::sync::{Arc, LazyLock};

/// The maximum number of items that a page can be asked for.
const LIMIT_MAX: u32 = 50;
const LIMIT_DEFAULT: u32 = 20;
/// The maximum number of pages that one call reads while it finds nothing to return.
const SCANNED_PAGES_MAX: usize = 3;
/// The maximum length of a parser's message, which can quote an argument.
const COMPLAINT_MAX: usize = 300;

/// What a tool changes. A write has the `route` of its audit records.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Access {
    Reads,
    Sends(&'static str),
    Reacts(&'static str),
}

impl Access {
    pub(crate) fn scope(self) -> Scope {
        if self == Self::Reads { Scope::Read } else { Scope::Write }
    }
}

/// The arguments of a tool. The comments of their fields are shown to the model.
trait Tool: DeserializeOwned + JsonSchema + Send + 'static {
    const NAME: &'static str;
    const TITLE: &'static str;
    const ABOUT: &'static str;
    /// The REST operation whose scope, rate limit and guest rule apply.
    const OPERATION: &'static str;
    const ACCESS: Access = Access::Reads;
    type Output: Serialize + JsonSchema;

    fn run(self, call: &Call) -> impl Future<Output = Result<Self::Output, ApiError>> + Send;
}

type Running<'a> = Pin<Box<dyn Future<Output = Result<Value, ApiError>> + Send + 'a>>;

/// A tool in the table.
pub(crate) struct Entry {
    pub(crate) name: &'static str,
    pub(crate) operation: &'static str,
    pub(crate) access: Access,
    pub(crate) description: rmcp::model::Tool,
    pub(crate) run: fn(&Call, Value) -> Running<'_>,
}

impl Entry {
    fn of<T: Tool>() -> Self {
        let hints = ToolAnnotations::new()
            .read_only(T::ACCESS == Access::Reads)
            .destructive(false)
            .idempotent(!matches!(T::ACCESS, Access::Sends(_)))
            // Every tool returns other people's content, or sends content to them.
            .open_world(true);
        let description = rmcp::model::Tool::new(T::NAME, T::ABOUT, schema::<T>(SchemaSettings::draft2020_12()))
            .with_title(T::TITLE)
            .with_raw_output_schema(schema::<T::Output>(SchemaSettings::draft2020_12().for_serialize()))
            .with_annotations(hints);
        Self { name: T::NAME, operation: T::OPERATION, access: T::ACCESS, description, run: start::<T> }
    }
}

static TOOLS: LazyLock<Vec<Entry>> = LazyLock::new(|| {
    vec![
        Entry::of::<people::GetMe>(),
        Entry::of::<people::SearchUsers>(),
        Entry::of::<threads::ListThreads>(),
        Entry::of::<threads::SearchThreads>(),
        Entry::of::<threads::GetThread>(),
        Entry::of::<read::ReadMessages>(),
        Entry::of::<read::ReadReplies>(),
        Entry::of::<read::GetMessage>(),
        Entry::of::<read::SearchMessages>(),
        Entry::of::<read::ListMentions>(),
        Entry::of::<write::SendMessage>(),
        Entry::of::<write::ReplyToMessage>(),
        Entry::of::<write::AddReaction>(),
        Entry::of::<write::RemoveReaction>(),
    ]
});

/// Every tool.
pub(crate) fn all() -> &'static [Entry] {
    &TOOLS
}

fn start<T: Tool>(call: &Call, arguments: Value) -> Running<'_> {
    Box::pin(async move {
        let tool: T = serde_json::from_value(arguments).map_err(|error| {
            let complaint: String = error.to_string().chars().take(COMPLAINT_MAX).collect();
            ApiError::new(ErrorCode::InvalidRequest, format!("The arguments are invalid: {complaint}"))
        })?;
        let output = tool.run(call).await?;
        serde_json::to_value(output).map_err(ApiError::internal)
    })
}

/// A schema without references, formats or null types, which some models and validators reject.
fn schema<T: JsonSchema>(mut settings: SchemaSettings) -> Arc<JsonObject> {
    (settings.inline_subschemas, settings.meta_schema) = (true, None);
    let generator = settings.with_transform(RecursiveTransform(simplify)).into_generator();
    let mut root = generator.into_root_schema_for::<T>();
    let mut object = std::mem::take(root.ensure_object());
    object.remove("title");
    object.remove("description");
    object.entry("properties").or_insert_with(|| JsonObject::new().into());
    Arc::new(object)
}

fn simplify(schema: &mut Schema) {
    let Some(object) = schema.as_object_mut() else { return };
    object.remove("format");
    let types = object.get("type").and_then(Value::as_array);
    if let Some(kind) = types.and_then(|types| types.iter().find(|kind| **kind != "null")).cloned() {
        object.insert("type".into(), kind);
    }
}

fn page_size(limit: Option<u32>) -> Result<u32, ApiError> {
    let limit = Some(limit.unwrap_or(LIMIT_DEFAULT)).filter(|limit| (1..=LIMIT_MAX).contains(limit));
    limit.ok_or_else(|| ApiError::field("limit", format!("must be from 1 to {LIMIT_MAX}")))
}

/// Models often send an empty string for an argument that they mean to omit.
fn given(text: Option<String>) -> Option<String> {
    text.filter(|text| !text.is_empty())
}

fn thread_id(text: &str) -> Result<ThreadId, ApiError> {
    text.parse().map_err(|_| ApiError::field("thread_id", "must be a thread id"))
}

fn message_id(text: &str) -> Result<MessageId, ApiError> {
    text.parse().map_err(|_| ApiError::field("message_id", "must be a message id"))
}

fn encrypted() -> ApiError {
    ApiError::new(ErrorCode::Forbidden, "The thread is end-to-end encrypted, so assistants cannot use it.")
}

/// Reads a thread that the caller can see, unless it is encrypted.
async fn readable_thread(call: &Call, id: ThreadId) -> Result<Thread, ApiError> {
    let thread = messenger_service::threads::one(call.actor(), id).await?;
    if thread.encryption.is_readable() { Ok(thread) } else { Err(encrypted()) }
}

/// Reads a message that the caller can see, unless its thread is encrypted.
async fn readable_message(call: &Call, id: MessageId) -> Result<Message, ApiError> {
    let message = messenger_service::messages::one(call.actor(), id).await?;
    if message.readable { Ok(message) } else { Err(encrypted()) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_admission::rates::Class;
    use messenger_gateway::routes::graphql::class_of;

    #[test]
    fn a_tool_has_the_effect_and_the_audit_route_of_its_operation() {
        for tool in all() {
            let (class, route) = (class_of(tool.operation).unwrap(), format!("/mcp#{}", tool.name));
            match tool.access {
                Access::Reads => assert!(matches!(class, Class::Reads | Class::Searches), "{}", tool.name),
                Access::Sends(named) => assert_eq!((class, named), (Class::Sends, route.as_str())),
                Access::Reacts(named) => assert_eq!(named, route),
            }
        }
    }

    #[test]
    fn a_tool_has_plain_object_schemas() {
        for tool in all() {
            for schema in [&tool.description.input_schema, tool.description.output_schema.as_ref().unwrap()] {
                let text = serde_json::to_string(&**schema).unwrap();
                assert_eq!(schema["type"], "object", "{}", tool.name);
                assert!(["$ref", "\"format\"", "\"null\""].iter().all(|word| !text.contains(word)), "{text}");
            }
        }
    }
}
