//! The form that a message must have in each kind of thread.
//!
//! Owns: rejecting plain text in an encrypted thread, and a ciphertext in a readable one.
//! Must not know: the meaning of the content.

use crate::engine::step::{Stop, refuse_field};
use messenger_proto::envelope::Envelopes;

/// The content of a send or an edit.
#[derive(Clone, Copy)]
pub(crate) struct Form<'a> {
    pub(crate) is_text: bool,
    pub(crate) bytes: &'a [u8],
    pub(crate) envelopes: Option<&'a Envelopes>,
    pub(crate) has_attachments: bool,
}

impl Form<'_> {
    /// Rejects content that a thread of this kind does not accept.
    pub(crate) fn check(self, is_thread_readable: bool) -> Result<(), Stop> {
        const USE_CONTENT: &str = "is not accepted in a server-readable thread; send the text as content";
        match (is_thread_readable, self.is_text) {
            (false, true) => refuse_field(
                "content",
                "is not accepted in an end-to-end encrypted thread; send ciphertext or envelopes",
            ),
            (true, _) if self.envelopes.is_some_and(|sent| sent.device_list.is_none()) => {
                refuse_field("envelopes", USE_CONTENT)
            }
            (true, false) => refuse_field("ciphertext", USE_CONTENT),
            (true, true) if self.bytes.is_empty() && !self.has_attachments => {
                refuse_field("content", "must not be empty unless the message has attachments")
            }
            (true, true) | (false, false) => Ok(()),
        }
    }
}
