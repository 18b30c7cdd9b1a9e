//! Collects what the reader of a format finds.
//!
//! Owns: the limits while reading, the scratch file of messages, and their order.
//! Must not know: the records of a format.
//! Invariants: a post has the same stamp in every release, because the id of its message is derived from it.

use crate::error::{Error, shorten};
use crate::markup::{self, Converted, Directory};
use crate::model::{Attachment, Content, Conversation, CustomEmoji, Format, Limits, Pin, Stamp, User, UserIndex};
use crate::properties::Drops;
use crate::skipped::{Reason, Skipped};
use crate::zip;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use serde_json::value::RawValue;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::sync::atomic::{AtomicBool, Ordering};

/// The number of custom emoji names whose uses are counted separately.
const EMOJI_NAMES_MAX: usize = 20_000;
const COUNTER_BITS: u32 = 18;
/// The latest time of a message, in microseconds: the end of the year 2999.
pub(crate) const MICROS_MAX: u64 = 32_503_680_000_000_000;

/// The sort key of a time. Each microsecond leaves room for 256 posts before the next one's key.
pub(crate) fn order_of(micros: u64) -> u64 {
    ((micros / 1_000) << COUNTER_BITS) | ((micros % 1_000) << 8)
}

/// A message in the scratch file.
#[derive(Clone, Copy)]
pub(crate) struct Slot {
    pub(crate) order: u64,
    pub(crate) offset: u64,
    pub(crate) length: u32,
    pub(crate) author: UserIndex,
}

impl Slot {
    pub(crate) fn stamp(self) -> Stamp {
        let counter = (self.order & ((1 << COUNTER_BITS) - 1)) as u32;
        Stamp { ms: self.order >> COUNTER_BITS, counter, author: self.author }
    }
}

/// Refers to a message of the same conversation, such as the root of a reply.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct PostRef {
    pub(crate) micros: u64,
    /// Its offset in the scratch file, if other messages can have the same time.
    pub(crate) offset: Option<u64>,
    /// The key of its author, if the reference names one.
    pub(crate) author_key: Option<String>,
}

impl PostRef {
    /// Finds the message among sorted slots.
    pub(crate) fn find(&self, slots: &[Slot]) -> Option<Stamp> {
        let order = order_of(self.micros);
        let candidates = slots[slots.partition_point(|slot| slot.order < order)..].iter();
        let mut candidates = candidates.take_while(|slot| slot.order >> COUNTER_BITS == order >> COUNTER_BITS);
        let found = candidates.find(|slot| self.offset.map_or(slot.order == order, |offset| slot.offset == offset));
        found.map(|slot| slot.stamp())
    }
}

/// A pin whose message has no stamp yet.
pub(crate) struct PendingPin {
    pub(crate) conversation: usize,
    pub(crate) post: PostRef,
    pub(crate) by: Option<UserIndex>,
    pub(crate) at: Option<u64>,
}

/// Collects what a format's reader finds.
pub(crate) struct Builder<'a> {
    pub(crate) limits: Limits,
    pub(crate) users: Vec<User>,
    pub(crate) conversations: Vec<Conversation>,
    pub(crate) skipped: Skipped,
    pub(crate) drops: Drops,
    /// The images of custom emoji, by name.
    pub(crate) emoji: BTreeMap<String, Attachment>,
    pins: Vec<PendingPin>,
    user_keys: BTreeMap<String, UserIndex>,
    conversation_keys: BTreeMap<String, usize>,
    /// How often each custom emoji is used, by name.
    emoji_uses: BTreeMap<String, u64>,
    pub(crate) slots: Vec<Vec<Slot>>,
    /// The messages to which others refer by id; see [`Content::root`].
    pub(crate) links: BTreeMap<u64, PostRef>,
    /// The offsets of the posts that imports of format 8 skipped, and of Stream's replies, in ascending order.
    late: Vec<u64>,
    pub(crate) scratch: BufWriter<File>,
    written: u64,
    messages: usize,
    directory_bytes: usize,
    /// The bytes of files that messages may still reference. A file counts once for each message.
    pub(crate) file_allowance: u64,
    stop: &'a AtomicBool,
}

pub(crate) fn too_many<T>(limit: usize, what: &str) -> Result<T, Error> {
    Err(Error::TooLarge(format!("The export has more than {limit} {what}. Export a part of the workspace.")))
}

impl Directory for Builder<'_> {
    fn user_named(&self, key: &str) -> Option<(UserIndex, &str)> {
        self.find_user(key).map(|index| (index, self.users[index as usize].username.as_str()))
    }

    fn channel_named(&self, key: &str) -> Option<&str> {
        self.conversations[self.find_conversation(key)?].title.as_deref()
    }
}

impl<'a> Builder<'a> {
    pub(crate) fn new(scratch: File, limits: Limits, stop: &'a AtomicBool) -> Self {
        Self {
            limits,
            users: Vec::new(),
            conversations: Vec::new(),
            skipped: Skipped::default(),
            drops: Drops::default(),
            emoji: BTreeMap::new(),
            pins: Vec::new(),
            user_keys: BTreeMap::new(),
            conversation_keys: BTreeMap::new(),
            emoji_uses: BTreeMap::new(),
            slots: Vec::new(),
            links: BTreeMap::new(),
            late: Vec::new(),
            scratch: BufWriter::new(scratch),
            written: 0,
            messages: 0,
            directory_bytes: 0,
            file_allowance: 0,
            stop,
        }
    }

    /// Fails if the caller requested a stop.
    pub(crate) fn check_stop(&self) -> Result<(), Error> {
        if self.stop.load(Ordering::Relaxed) { Err(Error::Stopped) } else { Ok(()) }
    }

    /// Counts memory that users and conversations take.
    pub(crate) fn charge(&mut self, bytes: usize) -> Result<(), Error> {
        self.directory_bytes += bytes;
        if self.directory_bytes > self.limits.directory_bytes {
            return too_many(self.limits.directory_bytes, "bytes of user and channel data");
        }
        self.check_stop()
    }

    pub(crate) fn find_user(&self, key: &str) -> Option<UserIndex> {
        self.user_keys.get(key).copied()
    }

    /// The user with this key. One that is not listed yet is added as inactive.
    pub(crate) fn user(&mut self, key: &str) -> Result<UserIndex, Error> {
        if let Some(index) = self.find_user(key) {
            return Ok(index);
        }
        if self.users.len() >= self.limits.users {
            return too_many(self.limits.users, "users");
        }
        self.charge(3 * key.len())?;
        let index = self.users.len() as UserIndex;
        self.users.push(User { key: key.to_owned(), username: key.to_owned(), ..User::default() });
        self.user_keys.insert(key.to_owned(), index);
        Ok(index)
    }

    /// Adds a user, or replaces the one with the same key.
    pub(crate) fn define_user(&mut self, user: User) -> Result<UserIndex, Error> {
        let texts = [&user.email, &user.display_name, &user.first_name, &user.last_name];
        self.charge(user.username.len() + texts.into_iter().flatten().map(String::len).sum::<usize>())?;
        self.charge(user.properties.size())?;
        user.picture.iter().try_for_each(|picture| self.charge_image(picture))?;
        let index = self.user(&user.key)?;
        self.users[index as usize] = user;
        Ok(index)
    }

    /// The user that represents one name of an integration, which is `base`.
    pub(crate) fn named_user(&mut self, base: UserIndex, name: String) -> Result<UserIndex, Error> {
        let integration = Some(self.users[base as usize].key.clone());
        let user = User { username: name, integration, ..User::default() };
        let key = user.named_key().unwrap_or_default();
        self.find_user(&key).map_or_else(|| self.define_user(User { key, ..user }), Ok)
    }

    pub(crate) fn define_emoji(&mut self, name: String, image: Attachment) -> Result<(), Error> {
        self.charge(name.len() + size_of::<CustomEmoji>())?;
        self.charge_image(&image)?;
        self.emoji.insert(name, image);
        Ok(())
    }

    pub(crate) fn pin(&mut self, pin: PendingPin) -> Result<(), Error> {
        self.pins.push(pin);
        self.charge(size_of::<PendingPin>())
    }

    fn charge_image(&mut self, image: &Attachment) -> Result<(), Error> {
        self.charge(image.name.len() + image.url.as_ref().map_or(0, String::len))?;
        self.charge_file(image)
    }

    fn charge_file(&mut self, file: &Attachment) -> Result<(), Error> {
        let left = self.file_allowance.checked_sub(file.entry.and(file.size).unwrap_or_default());
        self.file_allowance = left.ok_or_else(|| zip::expands_too_much(&self.limits))?;
        Ok(())
    }

    pub(crate) fn find_conversation(&self, key: &str) -> Option<usize> {
        self.conversation_keys.get(key).copied()
    }

    /// Adds a conversation. If its key is known, the members are merged and the rest is replaced.
    pub(crate) fn define_conversation(&mut self, mut new: Conversation) -> Result<usize, Error> {
        let texts = [&new.title, &new.description].into_iter().flatten().map(String::len).sum::<usize>();
        self.charge(2 * new.key.len() + texts + new.properties.size() + size_of_val(&new.members[..]))?;
        if let Some(index) = self.find_conversation(&new.key) {
            let known = &mut self.conversations[index];
            known.members.append(&mut new.members);
            known.admins.append(&mut new.admins);
            (known.title, known.description, known.properties) = (new.title, new.description, new.properties);
            (known.is_public, known.is_archived) = (new.is_public, new.is_archived);
            return Ok(index);
        }
        if self.conversations.len() >= self.limits.conversations {
            return too_many(self.limits.conversations, "conversations");
        }
        self.conversation_keys.insert(new.key.clone(), self.conversations.len());
        self.conversations.push(new);
        self.slots.push(Vec::new());
        Ok(self.conversations.len() - 1)
    }

    /// Parses the blocks or the cards of a message, and reports them if that is not possible.
    pub(crate) fn tree(&mut self, raw: Option<&RawValue>, place: &str) -> Value {
        markup::tree(raw).unwrap_or_else(|| {
            self.skipped.add(Reason::UnsupportedContent, place);
            Value::Null
        })
    }

    /// Reports what the conversion of a message dropped or changed, and returns its text as content.
    pub(crate) fn content(&mut self, converted: Converted, place: &str) -> Content {
        for reason in converted.changes {
            self.skipped.add(reason, place);
        }
        for name in converted.custom_emoji {
            if self.emoji_uses.len() < EMOJI_NAMES_MAX || self.emoji_uses.contains_key(&name) {
                *self.emoji_uses.entry(shorten(&name)).or_default() += 1;
            } else {
                self.skipped.add(Reason::EmojiMissing, &format!(":{name}:"));
            }
        }
        Content { text: converted.text, mentions: converted.mentions, ..Content::default() }
    }

    /// Reports the custom emoji that are used but not defined. An export can define them after its messages.
    pub(crate) fn report_missing_emoji(&mut self) {
        for (name, uses) in self.emoji_uses.iter().filter(|(name, _)| !self.emoji.contains_key(*name)) {
            self.skipped.add_many(Reason::EmojiMissing, *uses, &format!(":{name}:"));
        }
    }

    /// Adds a message, and returns its offset. An empty message is skipped. `is_late` sorts it after the others of its time.
    pub(crate) fn post(
        &mut self,
        (conversation, place): (usize, &str),
        (micros, author, is_late): (u64, UserIndex, bool),
        parent: Option<&PostRef>,
        content: &Content,
    ) -> Result<Option<u64>, Error> {
        if content.text.trim().is_empty() && content.attachments.is_empty() {
            self.skipped.add(Reason::EmptyMessage, place);
            return Ok(None);
        }
        self.messages += 1;
        if self.messages > self.limits.messages {
            return too_many(self.limits.messages, "messages");
        }
        content.attachments.iter().try_for_each(|file| self.charge_file(file))?;
        let bytes = serde_json::to_vec(&(parent, content)).map_err(io::Error::from)?;
        let offset = self.written;
        self.written += bytes.len() as u64;
        if self.written > self.limits.scratch_bytes {
            return too_many(usize::try_from(self.limits.scratch_bytes).unwrap_or(usize::MAX), "bytes of messages");
        }
        self.scratch.write_all(&bytes)?;
        self.late.extend(is_late.then_some(offset));
        self.slots[conversation].push(Slot { order: order_of(micros), offset, length: bytes.len() as u32, author });
        Ok(Some(offset))
    }

    /// Sorts the messages of each conversation, and makes their sort keys unique.
    pub(crate) fn sort(&mut self, format: Format) {
        for (slots, conversation) in self.slots.iter_mut().zip(&mut self.conversations) {
            slots.sort_unstable_by_key(|slot| (slot.order, self.late.binary_search(&slot.offset).is_ok(), slot.offset));
            if format == Format::Slack {
                // A Slack timestamp is an id.
                let before = slots.len();
                slots.dedup_by_key(|slot| (slot.order, slot.author));
                let place = conversation.title.as_ref().unwrap_or(&conversation.key);
                self.skipped.add_many(Reason::DuplicateMessage, (before - slots.len()) as u64, place);
            }
            let mut next = 0;
            for slot in slots.iter_mut() {
                slot.order = slot.order.max(next);
                next = slot.order + 1;
            }
            slots.shrink_to_fit();
            conversation.members.sort_unstable();
            conversation.members.dedup();
        }
    }

    /// Gives each conversation its pins. The messages must be sorted.
    pub(crate) fn resolve_pins(&mut self) {
        for PendingPin { conversation: index, post, by, at } in std::mem::take(&mut self.pins) {
            let conversation = &mut self.conversations[index];
            match post.find(&self.slots[index]) {
                Some(post) => conversation.pins.push(Pin { post, by, at }),
                None => self.skipped.add(Reason::PinUnlinked, conversation.title.as_ref().unwrap_or(&conversation.key)),
            }
        }
        for Conversation { pins, .. } in &mut self.conversations {
            pins.sort_by_key(|pin| (pin.post.ms, pin.post.counter, pin.by.is_none()));
            pins.dedup_by_key(|pin| pin.post);
        }
    }
}
