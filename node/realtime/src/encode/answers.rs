//! Frames that answer a client's frame.
//!
//! Owns: what they are made of.
//! Must not know: what was asked; what a frame's members are called.
//! Invariants: the client's `request_id` comes back as it came.

use super::members;
use bytes::Bytes;
use messenger_base::api::error::ApiError;
use messenger_base::api::frames::{AuthenticatedFrame, ErrorFrame, RequestId, SentFrame, SubscribedFrame};
use messenger_base::api::time::Rfc3339;
use messenger_base::api::trace::TraceId;
use messenger_base::api::view::MessageView;
use messenger_gateway::routes::connect::PATH;
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{Millis, ThreadId};
use messenger_proto::model::Message;
use serde_json::value::RawValue;

/// The client's message is stored.
#[must_use]
pub fn sent(request_id: Option<&RawValue>, message: &Message, replayed: bool) -> Bytes {
    members(&SentFrame { request_id: request_id.map(RequestId), message: MessageView::of(message), replayed })
}

/// What the client asked for is not done. The frame has a trace id of its own; what is the operator's to find is logged
/// under it.
#[must_use]
pub fn error(request_id: Option<&RawValue>, error: &ApiError, now: Millis) -> Bytes {
    let trace = TraceId::random();
    if error.code() == ErrorCode::Internal {
        tracing::error!(trace_id = %trace, request_id = request_id.map(RawValue::get), "internal error");
    }
    let problem = error.problem(trace, Some(PATH), now);
    members(&ErrorFrame { request_id: request_id.map(RequestId), problem })
}

/// A fresh token is taken, which ends then.
#[must_use]
pub fn authenticated(request_id: Option<&RawValue>, expires_at: Millis) -> Bytes {
    members(&AuthenticatedFrame { request_id: request_id.map(RequestId), expires_at: Rfc3339(expires_at) })
}

/// The threads that a device asked to hear.
#[must_use]
pub fn subscribed<'a>(request_id: Option<&RawValue>, threads: impl Iterator<Item = &'a ThreadId>) -> Bytes {
    members(&SubscribedFrame { request_id: request_id.map(RequestId), thread_ids: threads.copied().collect() })
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Write;
    use std::sync::{Arc, Mutex};

    #[derive(Clone, Default)]
    struct Log(Arc<Mutex<Vec<u8>>>);

    impl Write for Log {
        fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
            self.0.lock().unwrap().write(bytes)
        }
        fn flush(&mut self) -> std::io::Result<()> {
            Ok(())
        }
    }

    #[test]
    fn an_internal_error_is_found_under_its_trace_id() {
        let log = Log::default();
        let writer = log.clone();
        let subscriber = tracing_subscriber::fmt().with_writer(move || writer.clone()).with_ansi(false).finish();
        let frame = |code| {
            let members = error(None, &ApiError::new(code, "d"), Millis(1));
            let text = format!("{{{}}}", std::str::from_utf8(&members).unwrap());
            let frame: serde_json::Value = serde_json::from_str(&text).unwrap();
            frame["trace_id"].as_str().unwrap().to_owned()
        };
        let (internal, other) =
            tracing::subscriber::with_default(subscriber, || (frame(ErrorCode::Internal), frame(ErrorCode::NotFound)));
        let logged = String::from_utf8(log.0.lock().unwrap().clone()).unwrap();
        assert!(logged.contains(&internal) && !logged.contains(&other), "{logged}");
    }
}
