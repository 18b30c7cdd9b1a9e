//! Calls that reach a connection on the node that holds it.
//!
//! Owns: the wire form of these calls and their responses.
//! Must not know: what a frame or a request contains.

use super::RegisterConnection;
use crate::ids::{ConnectionId, UserId};
use bytes::Bytes;

crate::wire_struct! {
    /// See [`super::SessionCall::Locate`].
    pub struct LocateUser { 1 => user: UserId }
}

crate::wire_struct! {
    /// See [`super::NodeCall::PushFrame`].
    pub struct PushFrame {
        1 => connections: Vec<RegisterConnection>,
        /// A JSON object without its braces.
        2 => members: Bytes,
    }
}

crate::wire_struct! {
    /// See [`super::NodeCall::CallEndpoint`].
    pub struct CallEndpoint {
        1 => user: UserId,
        2 => connection: ConnectionId,
        3 => body: Bytes,
        /// How long the caller waits for the reply.
        4 => deadline_ms: u32,
    }
}

crate::wire_struct! {
    /// The response to [`PushFrame`] and [`CallEndpoint`].
    #[derive(Default)]
    pub struct Handover {
        /// Whether a connection accepted the frame or the request.
        1 => accepted: bool,
        /// The endpoint's reply, if it arrived in time.
        2 => reply: Option<Bytes>,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::Wire;

    #[test]
    fn an_empty_reply_differs_from_no_reply() {
        for reply in [None, Some(Bytes::new()), Some(Bytes::from_static(b"ok"))] {
            let handover = Handover { accepted: true, reply };
            assert_eq!(Handover::from_wire(&handover.to_wire()).unwrap(), handover);
        }
    }
}
