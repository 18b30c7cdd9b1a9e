//! The part of a streamed reply that a node holds in memory.
//!
//! Owns: joining appended texts by their offsets.
//! Must not know: shards, readers or time.
//! Invariants: the text is contiguous, and a repeated or overlapping write never changes what it already contains.

use messenger_proto::streams::offset_of;

/// The text of a stream from an offset on.
#[derive(Debug, Default)]
pub(super) struct Buffer {
    start: u32,
    text: String,
}

impl Buffer {
    pub(super) fn start(&self) -> u32 {
        self.start
    }

    pub(super) fn end(&self) -> u32 {
        self.start.saturating_add(offset_of(&self.text))
    }

    pub(super) fn bytes(&self) -> usize {
        self.text.len()
    }

    /// Empties the buffer, which then continues at `offset`.
    pub(super) fn restart(&mut self, offset: u32) {
        *self = Self { start: offset, text: String::new() };
    }

    /// The text from `offset` on, or `None` if no character of the buffer begins there and it does not end there.
    pub(super) fn since(&self, offset: u32) -> Option<&str> {
        self.text.get(offset.checked_sub(self.start)? as usize..)
    }

    /// Drops the text from `offset` on.
    pub(super) fn truncate(&mut self, offset: u32) {
        match self.since(offset) {
            Some(dropped) => self.text.truncate(self.text.len() - dropped.len()),
            None => self.restart(offset),
        }
    }

    /// Writes `text` at `offset`, and returns the part that is new. `None` if that would leave a gap or split a character.
    pub(super) fn write<'a>(&mut self, offset: u32, text: &'a str) -> Option<&'a str> {
        let known = self.end().checked_sub(offset)? as usize;
        let new = text.get(known.min(text.len())..)?;
        self.text.push_str(new);
        Some(new)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn any_order_of_parts_yields_a_prefix(text in "\\PC{0,40}", parts in prop::collection::vec((0..160_usize, 0..160_usize), 0..60)) {
            let mut buffer = Buffer::default();
            for (a, b) in parts {
                let (from, to) = (text.floor_char_boundary(a.min(b)), text.floor_char_boundary(a.max(b)));
                let before = buffer.end() as usize;
                let new = buffer.write(offset_of(&text[..from]), &text[from..to]);
                prop_assert_eq!(new, (from <= before).then(|| &text[before..to.max(before)]));
                prop_assert_eq!(buffer.since(0), Some(&text[..buffer.end() as usize]));
            }
        }
    }

    #[test]
    fn a_write_that_splits_a_character_is_rejected() {
        let mut buffer = Buffer::default();
        buffer.write(0, "a");
        assert_eq!(buffer.write(0, "éa"), None);
        assert_eq!(buffer.since(0), Some("a"));
    }
}
