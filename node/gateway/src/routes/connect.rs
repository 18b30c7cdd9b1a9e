//! The route of the realtime connection.
//!
//! Owns: what `GET /v1/realtime` is asked with and may answer.
//! Must not know: how a connection is opened, or what is said on it; whoever does gives its handler.

use super::closed;
use super::operation::{Access, Operation, PROGRAM_READ, Parameter, Shape, bare, parameter};
use crate::GatewayState;
use axum::handler::Handler;
use axum::routing::on;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::{DeviceId, MessageId};
use schemars::json_schema;

/// Where a replay begins.
pub(crate) const LAST_SEEN: &str = "The id of a message that the device has stored. In each thread, the replay starts \
    at this message's position or at the device's last acknowledgement, whichever is earlier. A device that lost data \
    can use it to rewind; it never skips events. If omitted, the replay starts at the last acknowledgement.";

/// The description of `resume_id`.
pub(crate) const RESUME_ID: &str = "Requests `revisions` in the `caught_up` frame. Pass the `resume_id` of the last such \
    frame, or `new` if you have none.";

/// The description of `history`.
pub(crate) const HISTORY: &str = "The `history` of your last `hello` or `reload` frame, optionally followed by a dot and \
    the greatest message id that you have seen. If the server has another history, a `reload` frame follows `hello`.";

/// The description of `activity`.
pub(crate) const ACTIVITY: &str = "With `watched`, the `typing`, `presence`, `user` and `device` frames are guaranteed only \
    for the threads in your last `watch` frame. Connecting then skips the threads that have not changed. All other frames are \
    unaffected. The default is `all`.";

const CONNECT: Operation = Operation {
    path: "/v1/realtime",
    access: Access::Later,
    id: "connect",
    tag: "realtime",
    summary: "Open a realtime connection",
    about: "Opens a WebSocket. Authenticate with the `Authorization` header, with the subprotocols `messenger.v1, \
        bearer.<token>`, or by sending `{\"t\":\"auth\",\"token\":…}` as the first frame within 5 seconds.",
    query: &[
        parameter::<DeviceId>("device_id", "The device id. Must match the token."),
        parameter::<MessageId>("last_seen_id", LAST_SEEN),
        parameter::<String>("resume_id", RESUME_ID),
        parameter::<String>("history", HISTORY),
        Parameter {
            name: "activity",
            about: ACTIVITY,
            shape: Shape::inline(|_| json_schema!({ "type": "string", "enum": ["all", "watched"] })),
            is_required: false,
        },
        Parameter {
            name: "encoding",
            about: "The frame encoding.",
            shape: Shape::inline(|_| json_schema!({ "type": "string", "enum": ["text"] })),
            is_required: false,
        },
    ],
    successes: &[bare(101, "The connection was upgraded to a WebSocket.")],
    errors: &[E::UpgradeRequired, E::Forbidden],
    ..PROGRAM_READ
};

pub(crate) const OPERATIONS: &[Operation] = &[CONNECT];

/// The path, whose problems name it as their instance.
pub const PATH: &str = CONNECT.path;

/// The route, with who opens connections.
pub fn route<H, T>(handler: H) -> axum::Router<GatewayState>
where
    H: Handler<T, GatewayState>,
    T: 'static,
{
    axum::Router::new().route(PATH, closed(PATH, on(CONNECT.verb.filter(), handler)))
}
