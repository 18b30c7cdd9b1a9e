//! Tests of the buffers of streamed replies.
