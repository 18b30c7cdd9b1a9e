//! Assets: photos, voice, video and files that messages name.
//!
//! Owns: what is kept of an asset, the commands and questions about assets, and how many and how large there may be.
//! Must not know: an asset's bytes, which lie in an object store, or what is in them.
//! Invariants: an asset lies in the shard of who uploaded it, which its id names.

use crate::ids::{InvalidId, MessageId, Millis, ThreadId, UserId};
use crate::job::JobKind;
use crate::slot::Slot;
use crate::wire::{Field, WireError};
use bytes::Bytes;
use prost::encoding::WireType;
use std::fmt;
use std::str::FromStr;

/// Bytes of one of the objects that an asset's bytes are divided into; the last may have fewer.
pub const ASSET_PART: u64 = 2 * 1024 * 1024;
/// Bytes of an asset at most, whatever operators allow.
pub const ASSET_BYTES_MAX: u64 = 16 * 1024 * 1024 * 1024;
/// An asset counts as so many bytes at least, which bounds how many a user has.
pub const ASSET_BYTES_MIN: u64 = 4 * 1024;
/// Threads in which messages name the same asset at most.
pub const ASSET_THREADS_MAX: u32 = 100;
/// Bytes of a file's name at most, UTF-8.
pub const ASSET_NAME_MAX: usize = 255;
/// Maximum number of entries in [`Asset::source_hashes`].
pub const SOURCE_HASHES_MAX: usize = 16;
/// Bytes of a media type at most.
pub const ASSET_TYPE_MAX: usize = 127;
/// An asset that no message names is kept for so long: a day.
pub const ASSET_KEPT_MS: u64 = 24 * 60 * 60 * 1_000;
/// For so long a message that names an asset may be on its way.
pub const ATTACHING_MS: u64 = 60 * 1_000;
/// The object that tells one store of files from another.
pub const FILES_MARK: &str = "store-id";
/// Why a profile or a group can't show an asset.
pub const NO_PICTURE: &str = "must be an image that you uploaded and that the cluster can decode";
/// Released assets that one question to a thread's shard is answered with at most.
pub const RELEASED_ASSETS_MAX: usize = 100;

/// The kind of the job that sees whether an asset is still wanted; its subject is the asset.
pub const ASSET: JobKind = JobKind::of("asset");
/// The kind of the job that looks into an asset that the cluster can read; its subject is the asset.
pub const PROCESS_ASSET: JobKind = JobKind::of("process_asset");
/// After so long that job does what whoever took the asset in did not get done.
pub const PROCESSING_MS: u64 = 20 * 1_000;
/// The kind of the job that tells assets that no message of a thread names them any more; its subject is the thread.
pub const RELEASED_ASSETS: JobKind = JobKind::of("released_assets");

/// Where assets are downloaded; an id follows.
const PLACE: &str = "/v1/assets/";
/// What an asset's id begins with, by which it is told from the names that other programs give to attachments.
const PREFIX: &str = "asset-";

/// An asset's ULID, laid out as a [`MessageId`], so that it names the slot of its owner.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct AssetId(pub u128);

impl AssetId {
    /// When its upload began.
    #[must_use]
    pub fn created_at(self) -> Millis {
        MessageId(self.0).created_at()
    }

    /// The key slot of its owner.
    #[must_use]
    pub fn slot(self) -> Slot {
        MessageId(self.0).slot()
    }

    /// Where it is downloaded, at any node.
    #[must_use]
    pub fn url(self) -> String {
        format!("{PLACE}{self}")
    }

    /// The asset that is downloaded there.
    #[must_use]
    pub fn at(url: &str) -> Option<Self> {
        url.strip_prefix(PLACE)?.parse().ok()
    }
}

impl fmt::Display for AssetId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{PREFIX}{}", MessageId(self.0))
    }
}

impl fmt::Debug for AssetId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl FromStr for AssetId {
    type Err = InvalidId;
    fn from_str(text: &str) -> Result<Self, InvalidId> {
        let id = text.strip_prefix(PREFIX).and_then(|id| id.parse::<MessageId>().ok());
        id.map(|id| Self(id.0)).ok_or(InvalidId("asset id"))
    }
}

impl Field for AssetId {
    fn write(&self, tag: u32, buf: &mut Vec<u8>) {
        self.0.to_be_bytes().write(tag, buf);
    }
    fn merge(slot: &mut Option<Self>, wire_type: WireType, buf: &mut Bytes) -> Result<(), WireError> {
        let mut inner = None;
        <[u8; 16]>::merge(&mut inner, wire_type, buf)?;
        *slot = inner.map(|bytes| Self(u128::from_be_bytes(bytes)));
        Ok(())
    }
    fn missing() -> Option<Self> {
        None
    }
}

crate::wire_struct! {
    /// What whoever uploads an asset says of it. None of it is checked but where the cluster can read the asset.
    #[derive(Default)]
    pub struct AssetAbout {
        /// As `image/jpeg`.
        1 => file_type: String,
        2 => name: Option<String>,
        /// Clients alone can read it.
        3 => encrypted: bool,
        /// In pixels.
        4 => width: Option<u32>,
        5 => height: Option<u32>,
        /// Of voice and video.
        6 => duration_ms: Option<u64>,
        /// A smaller picture of it.
        7 => thumbnail: Option<AssetId>,
    }
}

crate::wire_code! {
    /// What the cluster has yet to make of an asset that it can read, or could not.
    pub enum Processing {
        /// Metadata may be in it: nobody but its owner has it until that is out.
        1 => Due = "processing",
        /// It is a picture or a film for those who uploaded it, and a plain file for the cluster.
        2 => Failed = "failed",
    }
}

crate::wire_struct! {
    /// What is kept of an asset.
    pub struct Asset {
        1 => owner: UserId,
        2 => about: AssetAbout,
        /// Its bytes, as far as that is known: what its upload announced, until all have come.
        3 => size: u64,
        /// Bytes that have come.
        4 => received: u64,
        /// The objects that have them, in order; each has a random name.
        5 => parts: Vec<u64>,
        /// How far the hash of an upload that goes on is computed.
        6 => hashing: Bytes,
        /// SHA-256 of all bytes, once they have come.
        7 => sha256: Option<Bytes>,
        /// Threads in which messages name it, or which show it, or are about to.
        8 => threads: u32,
        /// While no message names it: when it goes.
        9 => expires_at: Millis,
        /// Nobody can have it any more, and its bytes are being deleted.
        10 => is_over: bool,
        /// `None` if there is nothing left to do.
        11 => processing: Option<Processing>,
        /// The cluster made it of this picture: who may have that may have it, and it goes with that.
        12 => made_of: Option<AssetId>,
        /// Its thumbnail is such a one.
        13 => has_made: bool,
        /// It is the picture of its owner's profile: everybody may have it, and it stays.
        14 => is_shown: bool,
        /// Bytes that were uploaded, where what is kept may have fewer.
        15 => uploaded: u64,
        /// SHA-256 hashes of the files that it is derived from: the upload before its metadata was removed, and the files that it
        /// is a thumbnail of. Up to [`SOURCE_HASHES_MAX`].
        16 => source_hashes: Vec<Bytes>,
        /// Its metadata could not be removed, so only its owner may download it.
        17 => is_withheld: bool,
        /// The number of its owner's scheduled messages that have it as an attachment.
        660 => holds: u32,
    }
}

impl Asset {
    /// One whose upload begins.
    #[must_use]
    pub fn begun(owner: UserId, about: AssetAbout, size: u64, expires_at: Millis) -> Self {
        Self {
            owner,
            about,
            size,
            received: 0,
            parts: Vec::new(),
            hashing: Bytes::new(),
            sha256: None,
            threads: 0,
            expires_at,
            is_over: false,
            processing: None,
            made_of: None,
            has_made: false,
            is_shown: false,
            uploaded: 0,
            source_hashes: Vec::new(),
            is_withheld: false,
            holds: 0,
        }
    }

    /// Whether all bytes have come, and it can be had.
    #[must_use]
    pub fn is_whole(&self) -> bool {
        self.sha256.is_some() && !self.is_over
    }

    /// Whether a user may have a profile or a group show it: it is theirs, and a picture that the cluster can read.
    #[must_use]
    pub fn is_picture_of(&self, user: &UserId) -> bool {
        self.owner == *user && self.is_whole() && self.about.file_type.starts_with("image/")
    }

    /// Records that it is derived from the file with this hash.
    pub fn add_source(&mut self, sha256: &Bytes) {
        let is_known = self.sha256.as_ref() == Some(sha256) || self.source_hashes.contains(sha256);
        if !is_known && self.source_hashes.len() < SOURCE_HASHES_MAX {
            self.source_hashes.push(sha256.clone());
        }
    }

    /// What it takes of its owner's room.
    #[must_use]
    pub fn room(&self) -> u64 {
        self.size.max(ASSET_BYTES_MIN)
    }
}

crate::wire_struct! {
    /// An asset and its id.
    pub struct KeptAsset { 1 => id: AssetId, 2 => asset: Box<Asset> }
}

crate::wire_struct! {
    /// To a user's shard: begins an upload. Answer: [`KeptAsset`].
    pub struct BeginAsset {
        1 => user: UserId,
        2 => about: Box<AssetAbout>,
        /// Bytes that come at most.
        3 => size: u64,
        /// Bytes that the user's assets may have in all.
        4 => room: u64,
    }
}

crate::wire_struct! {
    /// More of an upload has come, and lies in the object store. Answer: [`KeptAsset`].
    pub struct ExtendAsset {
        1 => asset: AssetId,
        2 => user: UserId,
        /// Bytes that had come before.
        3 => from: u64,
        /// Bytes that have come now.
        4 => to: u64,
        /// Of the objects there were, so many stay.
        5 => keep: u32,
        /// Those that follow them.
        6 => parts: Vec<u64>,
        7 => hashing: Bytes,
        /// It is whole now, however much was announced.
        8 => whole: Option<WholeAsset>,
    }
}

crate::wire_struct! {
    /// What is known of an asset once all bytes have come.
    pub struct WholeAsset {
        1 => sha256: Bytes,
        2 => about: Box<AssetAbout>,
        /// The cluster is to look into it, see [`ProcessedAsset`].
        3 => process: bool,
    }
}

crate::wire_struct! {
    /// What the cluster made of an asset that it can read; counts if the asset was due. Answer: [`KeptAsset`], as it is now.
    pub struct ProcessedAsset {
        1 => asset: AssetId,
        /// The objects that have its bytes from now on.
        2 => parts: Vec<u64>,
        3 => size: u64,
        4 => whole: Box<WholeAsset>,
        5 => has_failed: bool,
        /// A smaller picture, whose upload was begun for it.
        6 => thumbnail: Option<Box<MadeAsset>>,
        /// Its metadata could not be removed.
        7 => is_withheld: bool,
        /// An import uploaded it, so the owner's devices are not notified.
        50 => is_quiet: bool,
    }
}

crate::wire_struct! {
    /// An asset that the cluster made, in one object.
    pub struct MadeAsset { 1 => asset: AssetId, 2 => part: u64, 3 => size: u64, 4 => whole: WholeAsset }
}

crate::wire_struct! {
    /// A message of a thread is about to name the asset, or the thread to show it as its picture.
    pub struct AttachAsset {
        1 => asset: AssetId,
        2 => thread: ThreadId,
        3 => by: UserId,
        /// Somebody else's, which was found to be theirs to read.
        4 => may_read: bool,
    }
}

crate::wire_struct! {
    /// No message of a thread names the asset, nor is it the thread's picture.
    pub struct DetachAsset {
        1 => asset: AssetId,
        2 => thread: ThreadId,
        /// One did: with the last of them it goes.
        3 => was_named: bool,
    }
}

crate::wire_struct! {
    /// Its owner wants it gone.
    pub struct DeleteAsset { 1 => asset: AssetId, 2 => by: UserId }
}

crate::wire_struct! {
    /// Nobody can have the asset from now on, if its time has come. Answer: what there was, or just done.
    pub struct EndAsset { 1 => asset: AssetId }
}

crate::wire_struct! {
    /// The bytes of an asset that was over are gone.
    pub struct ForgetAsset { 1 => asset: AssetId }
}

crate::wire_struct! {
    /// An asset, and where messages name it. Answer: [`AssetAnswer`].
    pub struct AssetQuery { 1 => asset: AssetId }
}

crate::wire_struct! {
    /// See [`AssetQuery`].
    pub struct AssetAnswer { 1 => asset: Option<Box<Asset>>, 2 => threads: Vec<ThreadId> }
}

crate::wire_struct! {
    /// How much room a user's assets take. Answer: [`AssetRoomAnswer`].
    pub struct AssetRoomQuery { 1 => user: UserId }
}

crate::wire_struct! {
    /// See [`AssetRoomQuery`].
    pub struct AssetRoomAnswer { 1 => bytes: u64 }
}

crate::wire_struct! {
    /// Whether a message of a thread names an asset, or it is the thread's picture; if there is a viewer, whether it may see that.
    /// Answer: [`NamesAssetAnswer`].
    pub struct NamesAssetQuery { 1 => thread: ThreadId, 2 => asset: AssetId, 3 => viewer: Option<UserId> }
}

crate::wire_struct! {
    /// See [`NamesAssetQuery`].
    pub struct NamesAssetAnswer { 1 => is_named: bool }
}

crate::wire_struct! {
    /// Assets that messages of a thread named, and none does any more. Answer: [`ReleasedAssetsAnswer`].
    pub struct ReleasedAssetsQuery { 1 => thread: ThreadId }
}

crate::wire_struct! {
    /// See [`ReleasedAssetsQuery`]; up to [`RELEASED_ASSETS_MAX`].
    pub struct ReleasedAssetsAnswer { 1 => assets: Vec<AssetId> }
}

crate::wire_struct! {
    /// To a thread's shard: these assets know that no message names them.
    pub struct ForgetReleasedAssets { 1 => thread: ThreadId, 2 => assets: Vec<AssetId> }
}

crate::wire_struct! {
    /// What a job of the kind [`ASSET`] is to look at.
    pub struct AssetCheck {
        /// Whether this thread names it.
        1 => thread: Option<ThreadId>,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::Wire;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn an_id_is_read_as_it_is_written_and_names_its_slot(id: u128, other in "[0-9A-Z-]{20,33}") {
            let id = AssetId(id);
            prop_assert_eq!(id.to_string().parse::<AssetId>().unwrap(), id);
            prop_assert_eq!(id.slot(), MessageId(id.0).slot());
            prop_assert_eq!((AssetId::at(&id.url()), AssetId::at(&other)), (Some(id), None));
            prop_assert!(other.parse::<AssetId>().is_err());
        }

        #[test]
        fn bytes_that_are_none_are_refused_or_read(bytes in prop::collection::vec(any::<u8>(), 0..60)) {
            let _ = (Asset::from_wire(&bytes), ExtendAsset::from_wire(&bytes), AssetAnswer::from_wire(&bytes));
        }
    }

    #[test]
    fn the_tags_of_a_row_are_pinned() {
        let about = AssetAbout { file_type: "a/b".into(), ..AssetAbout::default() };
        let asset = Asset {
            received: 3,
            parts: vec![1],
            sha256: Some(Bytes::from_static(b"h")),
            threads: 1,
            processing: Some(Processing::Failed),
            has_made: true,
            ..Asset::begun(UserId::new("al").unwrap(), about, 3, Millis(9))
        };
        let bytes: [&[u8]; 9] = [
            &[0x0a, 2, b'a', b'l'],
            &[0x12, 5, 0x0a, 3, b'a', b'/', b'b'],
            &[0x18, 3, 0x20, 3],
            &[0x2a, 2, 0x08, 1],
            &[0x3a, 3, 0x0a, 1, b'h'],
            &[0x40, 1],
            &[0x48, 9],
            &[0x5a, 2, 0x08, 2],
            &[0x68, 1],
        ];
        assert_eq!(asset.to_wire(), bytes.concat());
        assert_eq!(Asset::from_wire(&asset.to_wire()), Ok(asset));
    }
}
