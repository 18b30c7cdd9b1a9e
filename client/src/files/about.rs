//! Description of a file that a message names, as its readers get it.
//!
//! Owns: its fields, their bounds, its binary form and its JSON.
//! Must not know: a file's bytes.
//! Invariants: tags are pinned; of what others say of their files, nothing beyond the bounds is kept.

use crate::text::{base64_bytes, shown};
use bytes::Bytes;
use messenger_proto::asset::{ASSET_BYTES_MAX, ASSET_NAME_MAX, ASSET_TYPE_MAX, AssetId};
use messenger_proto::wire::{Field, Wire, WireError, read_key, skip};
use prost::encoding::WireType;
use serde::{Deserialize, Serialize};
use std::ops::Deref;

/// The maximum number of files in a message.
pub const FILES_MAX: usize = 16;
/// Bytes of a key.
pub(crate) const KEY: usize = 32;
/// Steps of a waveform at most.
const WAVEFORM_MAX: usize = 64;
/// Bytes of a preview at most.
const PREVIEW_MAX: usize = 1024;

/// A file that is attached to a message. Fields whose value is unknown are empty or 0.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct MessageFile {
    /// The file's id on the cluster.
    #[serde(with = "shown")]
    pub id: AssetId,
    /// The 32-byte key that decrypts the file. It is empty if the file is not encrypted.
    #[serde(default, with = "base64_bytes", skip_serializing_if = "Bytes::is_empty")]
    pub key: Bytes,
    /// The size in bytes, after decryption.
    pub size: u64,
    /// The media type, such as `image/jpeg`. The sender declares it, and it is not verified.
    #[serde(rename = "type")]
    pub file_type: String,
    /// The file name. The sender chooses it, so do not use it as a path without checking it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// The display width of an image or a video, in pixels.
    #[serde(default, skip_serializing_if = "is_none")]
    pub width: u64,
    /// The display height of an image or a video, in pixels.
    #[serde(default, skip_serializing_if = "is_none")]
    pub height: u64,
    /// The duration of audio or video, in milliseconds.
    #[serde(default, skip_serializing_if = "is_none", alias = "duration_ms")]
    pub duration_ms: u64,
    /// Whether the file was recorded as a voice message.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub voice: bool,
    /// The loudness of a recording over time, as up to 64 one-byte samples.
    #[serde(default, with = "base64_bytes", skip_serializing_if = "Bytes::is_empty")]
    pub waveform: Bytes,
    /// A placeholder image of up to 1,024 bytes, to show while the file is loading.
    #[serde(default, with = "base64_bytes", skip_serializing_if = "Bytes::is_empty")]
    pub preview: Bytes,
    /// A reduced image of the file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub thumbnail: Option<Thumbnail>,
}

/// A reduced image of a file. It is uploaded as a separate file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Thumbnail {
    /// The thumbnail's id on the cluster.
    #[serde(with = "shown")]
    pub id: AssetId,
    /// The thumbnail's own 32-byte key. It is empty if the thumbnail is not encrypted.
    #[serde(default, with = "base64_bytes", skip_serializing_if = "Bytes::is_empty")]
    pub key: Bytes,
    /// The size in bytes, after decryption.
    pub size: u64,
    /// The media type that the sender declared.
    #[serde(rename = "type")]
    pub file_type: String,
}

/// The binary form of a type whose fields may all be missing, by their tags. It is read in place: `wire_struct!` makes several times the
/// code of so many fields, and every visitor of the web client loads it.
macro_rules! wire {
    ($name:ident { $($tag:literal => $field:ident),* }) => {
        impl Wire for $name {
            fn encode_to(&self, buf: &mut Vec<u8>) {
                $(Field::write(&self.$field, $tag, buf);)*
            }
            fn decode_from(mut bytes: Bytes) -> Result<Self, WireError> {
                let mut read = Self::default();
                while let Some((tag, wire_type)) = read_key(&mut bytes)? {
                    match tag {
                        $($tag => merge(&mut read.$field, wire_type, &mut bytes)?,)*
                        _ => skip(tag, wire_type, &mut bytes)?,
                    }
                }
                Ok(read)
            }
        }
        messenger_proto::wire_field!($name);
    };
}

fn merge<T: Field>(field: &mut T, wire_type: WireType, bytes: &mut Bytes) -> Result<(), WireError> {
    let mut read = None;
    T::merge(&mut read, wire_type, bytes)?;
    if let Some(read) = read {
        *field = read;
    }
    Ok(())
}

wire! {
    MessageFile {
        1 => id, 2 => key, 3 => size, 4 => file_type, 5 => name, 6 => width, 7 => height, 8 => duration_ms, 9 => voice,
        10 => waveform, 11 => preview, 12 => thumbnail
    }
}
wire! { Thumbnail { 1 => id, 2 => key, 3 => size, 4 => file_type } }

#[allow(clippy::trivially_copy_pass_by_ref, reason = "the signature that serde calls")]
fn is_none(number: &u64) -> bool {
    *number == 0
}

/// The error for attachments that exceed a limit or have an invalid key.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct InvalidFiles(&'static str);

fn check(key: &Bytes, size: u64, file_type: &str) -> Result<(), InvalidFiles> {
    Err(InvalidFiles(if !matches!(key.len(), 0 | KEY) {
        "a file key must be 32 bytes"
    } else if size > ASSET_BYTES_MAX {
        "the file size is too large"
    } else if file_type.len() > ASSET_TYPE_MAX {
        "a file type must not exceed 127 bytes"
    } else {
        return Ok(());
    }))
}

impl MessageFile {
    fn check(&self) -> Result<(), InvalidFiles> {
        check(&self.key, self.size, &self.file_type)?;
        if let Some(thumbnail) = &self.thumbnail {
            check(&thumbnail.key, thumbnail.size, &thumbnail.file_type)?;
        }
        if self.name.len() > ASSET_NAME_MAX {
            return Err(InvalidFiles("a file name must not exceed 255 bytes"));
        }
        if self.waveform.len() > WAVEFORM_MAX || self.preview.len() > PREVIEW_MAX {
            return Err(InvalidFiles("a waveform must not exceed 64 bytes, and a preview 1,024 bytes"));
        }
        Ok(())
    }
}

/// The validated attachments of an outgoing message, in display order.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Files(Vec<MessageFile>);

impl Files {
    /// Validates a list of attachments.
    ///
    /// # Errors
    /// Returns [`InvalidFiles`] if there are more than [`FILES_MAX`], a key has the wrong length, or a file or one of
    /// its fields is too large.
    pub fn new(files: Vec<MessageFile>) -> Result<Self, InvalidFiles> {
        if files.len() > FILES_MAX {
            return Err(InvalidFiles("a message can have up to 16 files"));
        }
        files.iter().try_for_each(MessageFile::check)?;
        Ok(Self(files))
    }
}

impl Deref for Files {
    type Target = [MessageFile];

    fn deref(&self) -> &[MessageFile] {
        &self.0
    }
}

/// Of what somebody else says, the files that are within the bounds.
pub(crate) fn within_bounds(mut files: Vec<MessageFile>) -> Vec<MessageFile> {
    files.retain(|file| file.check().is_ok());
    files.truncate(FILES_MAX);
    files
}

/// Bytes that files take inside a message, about.
pub(crate) fn length(files: &[MessageFile]) -> usize {
    files.iter().map(|file| file.to_wire().len() + 8).sum()
}

/// What a message must name, so that its readers can have the files.
pub(crate) fn named(files: &[MessageFile]) -> Vec<AssetId> {
    files.iter().flat_map(|file| [Some(file.id), file.thumbnail.as_ref().map(|small| small.id)]).flatten().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn file() -> MessageFile {
        MessageFile {
            id: AssetId(1),
            key: Bytes::from_static(&[2; KEY]),
            size: 3,
            file_type: "a/b".into(),
            name: "n".into(),
            width: 4,
            height: 5,
            duration_ms: 6,
            voice: true,
            waveform: Bytes::from_static(&[7]),
            preview: Bytes::from_static(&[8]),
            thumbnail: Some(Thumbnail { id: AssetId(9), key: Bytes::new(), size: 10, file_type: "c".into() }),
        }
    }

    #[test]
    fn the_tags_are_pinned() {
        let id = |last| [&[0x0a, 16][..], &[0; 15], &[last]].concat();
        let thumbnail = [&id(9)[..], &[0x18, 10, 0x22, 1, b'c']].concat();
        let expected = [
            &id(1)[..],
            &[0x12, 32],
            &[2; KEY],
            &[0x18, 3, 0x22, 3, b'a', b'/', b'b', 0x2a, 1, b'n', 0x30, 4, 0x38, 5, 0x40, 6, 0x48, 1],
            &[0x52, 1, 7, 0x5a, 1, 8, 0x62, 25, 0x0a, 23],
            &thumbnail,
        ];
        assert_eq!(file().to_wire(), expected.concat());
        assert_eq!(MessageFile::from_wire(&file().to_wire()), Ok(file()));
    }

    #[test]
    fn json_is_as_the_typescript_sdk_has_it() {
        let json = serde_json::json!({
            "id": AssetId(1).to_string(), "key": "AgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgI=", "size": 3, "type": "a/b",
            "name": "n", "width": 4, "height": 5, "durationMs": 6, "voice": true, "waveform": "Bw==", "preview": "CA==",
            "thumbnail": {"id": AssetId(9).to_string(), "size": 10, "type": "c"},
        });
        assert_eq!(serde_json::to_value(file()).unwrap(), json);
        assert_eq!(serde_json::from_value::<MessageFile>(json).unwrap(), file());
        let least = serde_json::json!({"id": AssetId(1).to_string(), "size": 3, "type": ""});
        let read: MessageFile = serde_json::from_value(least.clone()).unwrap();
        assert_eq!(serde_json::to_value(read).unwrap(), least);
    }

    #[test]
    fn bounds_hold_for_what_is_sent_and_for_what_comes() {
        let bad: [fn(&mut MessageFile); 7] = [
            |file| file.key = Bytes::from_static(&[2; 31]),
            |file| file.size = ASSET_BYTES_MAX + 1,
            |file| file.file_type = "x".repeat(ASSET_TYPE_MAX + 1),
            |file| file.name = "x".repeat(ASSET_NAME_MAX + 1),
            |file| file.waveform = vec![0; WAVEFORM_MAX + 1].into(),
            |file| file.preview = vec![0; PREVIEW_MAX + 1].into(),
            |file| file.thumbnail.as_mut().unwrap().key = Bytes::from_static(&[2]),
        ];
        for change in bad {
            let mut file = file();
            change(&mut file);
            assert!(Files::new(vec![file.clone()]).is_err(), "{file:?}");
            assert_eq!(within_bounds(vec![file, self::file()]), [self::file()]);
        }
        assert!(Files::new(vec![file(); FILES_MAX]).is_ok());
        assert!(Files::new(vec![file(); FILES_MAX + 1]).is_err());
        assert_eq!(within_bounds(vec![file(); FILES_MAX + 1]).len(), FILES_MAX);
        assert_eq!(named(&[file(), MessageFile::default()]), [AssetId(1), AssetId(9), AssetId(0)]);
    }

    proptest! {
        #[test]
        fn no_bytes_panic(bytes in prop::collection::vec(any::<u8>(), 0..80)) {
            let _ = MessageFile::from_wire(&bytes);
        }
    }
}
