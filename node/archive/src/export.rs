//! An export that was read completely.
//!
//! Owns: recognizing the format, and reading posts back.
//! Must not know: the records of a format.
//! Invariants: memory holds 24 bytes per message, and its content is read from the scratch file on demand.

use crate::builder::{Builder, PostRef, Slot, order_of};
use crate::error::Error;
use crate::model::{Content, Conversation, CustomEmoji, EarlierRoot, Format, Limits, Post, Stamp, User};
use crate::properties::Dropped;
use crate::skipped::Skipped;
use crate::zip::Zip;
use crate::{mattermost, slack, stream};
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read, Seek};
use std::os::unix::fs::FileExt;
use std::sync::atomic::AtomicBool;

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
    /// The fields and properties that were left out, by name. They are not in `skipped`.
    pub dropped: Vec<Dropped>,
    slots: Vec<Vec<Slot>>,
    links: BTreeMap<u64, PostRef>,
    scratch: File,
    zip: Option<Zip>,
}

impl Export {
    /// Reads a zip archive or a JSON file. `name` stands for the latter in errors, `scratch` is an empty file that is open for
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
        let mut builder = Builder::new(scratch, limits, stop);
        let first = start.iter().copied().find(u8::is_ascii_graphic).filter(|_| !start.starts_with(b"\x1f\x8b"));
        let (format, zip) = if start.starts_with(b"PK") {
            let zip = Zip::open(archive, &limits)?;
            builder.file_allowance = zip.allowance;
            (read_zip(&zip, &mut builder)?, Some(zip))
        } else if start.starts_with(br#"{"export":"#) {
            return Err(own_export());
        } else if first == Some(b'[') || stream::is_stream(&start) {
            let open = |_: usize| {
                let mut file = archive.try_clone()?;
                file.rewind()?;
                Ok::<File, Error>(file)
            };
            stream::read((&[name][..], open), None, &mut builder)?;
            (Format::Stream, None)
        } else if first == Some(b'{') {
            mattermost::read((name, archive), None, &mut builder)?;
            (Format::Mattermost, None)
        } else {
            return Err(Error::Invalid(
                "The file is neither a zip archive nor a JSON file of Mattermost or Stream.".into(),
            ));
        };
        builder.sort(format);
        builder.resolve_pins();
        builder.report_missing_emoji();
        let Builder { users, conversations, emoji, skipped, drops, slots, links, scratch, .. } = builder;
        let emoji = emoji.into_iter().map(|(name, image)| CustomEmoji { name, image }).collect();
        let scratch = scratch.into_inner().map_err(io::IntoInnerError::into_error)?;
        Ok(Self {
            format,
            users,
            conversations,
            emoji,
            skipped,
            dropped: drops.into_list(),
            slots,
            links,
            scratch,
            zip,
        })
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
        let linked = |id: Option<u64>| self.links.get(&id?)?.find(earlier);
        let found = parent.as_ref().map_or_else(|| linked(content.root), |parent| parent.find(earlier));
        let (is_reply, quoted) = (parent.is_some() || content.root.is_some(), linked(content.quoted));
        let earlier_root = parent.filter(|root| found.is_none() && root.offset.is_none()).and_then(|root| {
            let order = order_of(root.micros);
            let Stamp { ms, counter, .. } = Slot { order, ..slot }.stamp();
            (order < slot.order).then_some(EarlierRoot { ms, counter, author_key: root.author_key })
        });
        Ok((Post { stamp: slot.stamp(), parent: found, earlier_root, quoted, content }, is_reply))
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

/// The error for a user's or a thread's export, and for a compliance export.
fn own_export() -> Error {
    Error::Invalid(
        "This is an export of Messenger, which cannot be imported. To bring back deleted messages or threads, use \
         `messenger restore-threads` with a backup."
            .into(),
    )
}

/// Finds the export, which may be inside wrapping folders. The file that is closest to the top decides the format, because an
/// attachment can have any name.
fn read_zip(zip: &Zip, builder: &mut Builder<'_>) -> Result<Format, Error> {
    if zip.find("manifest.json").is_some() && zip.find("messages/0001.jsonl").is_some() {
        return Err(own_export());
    }
    let files = stream::files_in(zip);
    if !files.is_empty() {
        let names: Vec<&str> = files.iter().map(|index| zip.entries[*index].name.as_str()).collect();
        stream::read((&names[..], |at: usize| zip.read(files[at])), Some(zip), builder)?;
        return Ok(Format::Stream);
    }
    let candidates = zip.entries.iter().enumerate().filter_map(|(index, entry)| {
        let (root, file) = entry.name.split_at(entry.name.rfind('/').map_or(0, |at| at + 1));
        let is_lines = file.rsplit_once('.').is_some_and(|(_, extension)| extension.eq_ignore_ascii_case("jsonl"));
        (is_lines || slack::is_list(file)).then(|| (root.matches('/').count(), is_lines, root, index))
    });
    let mut candidates: Vec<_> = candidates.collect();
    candidates.sort_unstable();
    let Some(&(depth, is_lines, root, index)) = candidates.first() else {
        return Err(Error::Invalid(
            "The archive has neither Slack's channels.json nor a JSON file of Mattermost or Stream. If it contains another \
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
