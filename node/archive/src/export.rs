//! An export that was read completely.
//!
//! Owns: recognizing the format, the scratch file of messages, and their order.
//! Must not know: the records of a format.
//! Invariants: memory holds 24 bytes per message, and its content is read from the scratch file on demand.

use crate::error::Error;
use crate::model::{
    Attachment, Content, Conversation, CustomEmoji, EarlierRoot, Format, Limits, Pin, Post, Stamp, User, UserIndex,
};
use crate::skipped::{Reason, Skipped};
use crate::zip::{self, Zip};
use crate::{mattermost, slack};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufWriter, Read, Seek, Write};
use std::os::unix::fs::FileExt;
use std::sync::atomic::{AtomicBool, Ordering};

const COUNTER_BITS: u32 = 18;
/// The latest time of a message, in microseconds: the end of the year 2999.
pub(crate) const MICROS_MAX: u64 = 32_503_680_000_000_000;

/// The sort key of a time. Each microsecond leaves room for 256 posts before the next one's key.
fn order_of(micros: u64) -> u64 {
    ((micros / 1_000) << COUNTER_BITS) | ((micros % 1_000) << 8)
}

/// A message in the scratch file.
#[derive(Clone, Copy)]
struct Slot {
    order: u64,
    offset: u64,
    length: u32,
    author: UserIndex,
}

impl Slot {
    fn stamp(self) -> Stamp {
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
    fn find(&self, slots: &[Slot]) -> Option<Stamp> {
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
    /// The images of custom emoji, by name.
    pub(crate) emoji: BTreeMap<String, Attachment>,
    pins: Vec<PendingPin>,
    user_keys: BTreeMap<String, UserIndex>,
    conversation_keys: BTreeMap<String, usize>,
    slots: Vec<Vec<Slot>>,
    scratch: BufWriter<File>,
    written: u64,
    messages: usize,
    directory_bytes: usize,
    /// The bytes of files that messages may still reference. A file counts once for each message.
    file_allowance: u64,
    stop: &'a AtomicBool,
}

fn too_many<T>(limit: usize, what: &str) -> Result<T, Error> {
    Err(Error::TooLarge(format!("The export has more than {limit} {what}. Export a part of the workspace.")))
}

impl Builder<'_> {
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
        self.charge(2 * new.key.len() + texts + size_of_val(&new.members[..]))?;
        if let Some(index) = self.find_conversation(&new.key) {
            let known = &mut self.conversations[index];
            known.members.append(&mut new.members);
            known.admins.append(&mut new.admins);
            (known.title, known.description) = (new.title, new.description);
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

    /// Adds a message, and returns its offset. An empty message is skipped.
    pub(crate) fn post(
        &mut self,
        (conversation, place): (usize, &str),
        (micros, author): (u64, UserIndex),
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
        self.slots[conversation].push(Slot { order: order_of(micros), offset, length: bytes.len() as u32, author });
        Ok(Some(offset))
    }

    /// Sorts the messages of each conversation, and makes their sort keys unique.
    fn sort(&mut self, format: Format) {
        for (slots, conversation) in self.slots.iter_mut().zip(&mut self.conversations) {
            slots.sort_unstable_by_key(|slot| (slot.order, slot.offset));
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
    fn resolve_pins(&mut self) {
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

/// A validated export.
pub struct Export {
    /// Its format.
    pub format: Format,
    /// Everyone whom it lists or refers to.
    pub users: Vec<User>,
    /// Its conversations.
    pub conversations: Vec<Conversation>,
    /// Its custom emoji, sorted by name.
    pub emoji: Vec<CustomEmoji>,
    /// What was left out or changed while reading.
    pub skipped: Skipped,
    slots: Vec<Vec<Slot>>,
    scratch: File,
    zip: Option<Zip>,
}

impl Export {
    /// Reads a zip archive or a JSON Lines file. `name` stands for the latter in errors, `scratch` is an empty file that is open for
    /// reading and writing, and setting `stop` ends the call early.
    ///
    /// # Errors
    /// [`Error`].
    pub fn read(
        (name, mut archive): (&str, File),
        scratch: File,
        limits: Limits,
        stop: &AtomicBool,
    ) -> Result<Self, Error> {
        let mut start = Vec::new();
        archive.rewind()?;
        Read::by_ref(&mut archive).take(1_024).read_to_end(&mut start)?;
        archive.rewind()?;
        let mut builder = Builder {
            limits,
            users: Vec::new(),
            conversations: Vec::new(),
            skipped: Skipped::default(),
            emoji: BTreeMap::new(),
            pins: Vec::new(),
            user_keys: BTreeMap::new(),
            conversation_keys: BTreeMap::new(),
            slots: Vec::new(),
            scratch: BufWriter::new(scratch),
            written: 0,
            messages: 0,
            directory_bytes: 0,
            file_allowance: 0,
            stop,
        };
        let (format, zip) = if start.starts_with(b"PK") {
            let zip = Zip::open(archive, &limits)?;
            builder.file_allowance = zip.allowance;
            (read_zip(&zip, &mut builder)?, Some(zip))
        } else if start.iter().find(|byte| byte.is_ascii_graphic()) == Some(&b'{') && !start.starts_with(b"\x1f\x8b") {
            mattermost::read((name, archive), None, &mut builder)?;
            (Format::Mattermost, None)
        } else {
            return Err(Error::Invalid("The file is neither a zip archive nor a Mattermost JSONL file.".into()));
        };
        builder.sort(format);
        builder.resolve_pins();
        let Builder { users, conversations, emoji, skipped, slots, scratch, .. } = builder;
        let emoji = emoji.into_iter().map(|(name, image)| CustomEmoji { name, image }).collect();
        let scratch = scratch.into_inner().map_err(io::IntoInnerError::into_error)?;
        Ok(Self { format, users, conversations, emoji, skipped, slots, scratch, zip })
    }

    /// The times and authors of a conversation's posts, oldest first.
    #[must_use]
    pub fn stamps(&self, conversation: usize) -> impl ExactSizeIterator<Item = Stamp> {
        self.slots[conversation].iter().map(|slot| slot.stamp())
    }

    /// A conversation's post, by its position in [`Export::stamps`], and whether it is a reply.
    ///
    /// # Errors
    /// [`Error::Io`].
    pub fn post(&self, conversation: usize, position: usize) -> Result<(Post, bool), Error> {
        let (earlier, slot) = (&self.slots[conversation][..position], self.slots[conversation][position]);
        let mut bytes = vec![0; slot.length as usize];
        self.scratch.read_exact_at(&mut bytes, slot.offset)?;
        let (parent, content): (Option<PostRef>, Content) = serde_json::from_slice(&bytes).map_err(io::Error::from)?;
        let (is_reply, found) = (parent.is_some(), parent.as_ref().and_then(|parent| parent.find(earlier)));
        let earlier_root = parent.filter(|root| found.is_none() && root.offset.is_none()).and_then(|root| {
            let order = order_of(root.micros);
            let Stamp { ms, counter, .. } = Slot { order, ..slot }.stamp();
            (order < slot.order).then_some(EarlierRoot { ms, counter, author_key: root.author_key })
        });
        Ok((Post { stamp: slot.stamp(), parent: found, earlier_root, content }, is_reply))
    }

    /// Opens the bytes of [`crate::Attachment::entry`]. The reader fails if they are damaged.
    ///
    /// # Errors
    /// [`Error::Invalid`].
    pub fn open(&self, entry: u32) -> Result<Box<dyn Read + '_>, Error> {
        let zip = self.zip.as_ref().filter(|zip| (entry as usize) < zip.entries.len());
        zip.ok_or_else(|| Error::Invalid("the archive has no such entry".into()))?.read(entry as usize)
    }
}

/// Finds the export, which may be inside wrapping folders. The file that is closest to the top decides the format, because an
/// attachment can have any name.
fn read_zip(zip: &Zip, builder: &mut Builder<'_>) -> Result<Format, Error> {
    let candidates = zip.entries.iter().enumerate().filter_map(|(index, entry)| {
        let (root, file) = entry.name.split_at(entry.name.rfind('/').map_or(0, |at| at + 1));
        let is_lines = file.rsplit_once('.').is_some_and(|(_, extension)| extension.eq_ignore_ascii_case("jsonl"));
        (is_lines || slack::is_list(file)).then(|| (root.matches('/').count(), is_lines, root, index))
    });
    let mut candidates: Vec<_> = candidates.collect();
    candidates.sort_unstable();
    let Some(&(depth, is_lines, root, index)) = candidates.first() else {
        return Err(Error::Invalid(
            "The archive has neither Slack's channels.json nor a Mattermost .jsonl file. If it contains another \
             archive, import that one."
                .into(),
        ));
    };
    let is_rival = |other: &&(usize, bool, &str, usize)| other.0 == depth && (is_lines || other.2 != root);
    if let Some(other) = candidates[1..].iter().find(is_rival) {
        let [first, second] = [index, other.3].map(|index| crate::error::shorten(&zip.entries[index].name));
        return Err(Error::Invalid(format!("The archive has two exports, {first} and {second}. Import each alone.")));
    }
    if is_lines {
        mattermost::read((&zip.entries[index].name, zip.read(index)?), Some((zip, root)), builder)?;
        return Ok(Format::Mattermost);
    }
    slack::read(zip, root, builder)?;
    Ok(Format::Slack)
}
