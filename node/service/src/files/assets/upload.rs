//! Uploads of assets, in one request or several, through any node.
//!
//! Owns: taking bytes in, part by part, and telling the asset's shard of them.
//! Must not know: HTTP; who may have an asset.
//! Invariants: bytes are in the store before their shard hears of them; what was to be checked is told only once it was; whoever dies in
//! between leaves nothing that a job does not find.

use super::download::confirm_missing;
use super::{STEP_WITHIN, look_up, missing, processing};
use crate::actor::Actor;
use bytes::{Bytes, BytesMut};
use futures_util::{Stream, StreamExt};
use messenger_proto::asset::{ASSET_PART, AssetAbout, AssetId, BeginAsset, ExtendAsset, KeptAsset, WholeAsset};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_storage::media::{Hashing, Media};
use std::collections::VecDeque;
use std::mem;
use std::time::Duration;
use tokio::time::{Instant, timeout};
use tokio_util::task::AbortOnDropHandle;

/// How long a client may be silent in the middle of a file.
const SILENT_MAX: Duration = Duration::from_secs(30);
/// Bytes by which a type can be told.
const BEGINNING: usize = 8 * 1024;
/// A node that dies loses no more than so many parts of an upload, nor what came in so long: then the shard hears of it.
const PARTS_TOLD: usize = 16;
const TOLD_AFTER: Duration = Duration::from_secs(10);
/// Parts of one upload that are being stored while more comes.
const STORING_MAX: usize = 3;

fn too_large(most: u64) -> Refusal {
    Refusal::new(ErrorCode::BodyTooLarge, format!("The maximum file size is {most} bytes."))
}

/// Deletes a blocklisted upload, and returns the error for it.
async fn reject_forbidden(actor: Actor<'_>, id: AssetId) -> Refusal {
    // If this fails, the upload expires after a day.
    let _ = super::delete(actor.within(STEP_WITHIN), id).await;
    Refusal::new(ErrorCode::ForbiddenFile, "The operators of this cluster do not allow this file.")
}

/// Deletes an unfinished upload that has lost a part, so that its client starts a new one instead of resuming it.
async fn end_if_lost<T>(actor: Actor<'_>, kept: &KeptAsset, read: Result<T, Refusal>) -> Result<T, Refusal> {
    let read = confirm_missing(actor, kept, read).await;
    if read.as_ref().is_err_and(|refusal| refusal.code == ErrorCode::FileMissing) {
        // If this fails, the next request tries again.
        let _ = super::delete(actor.within(STEP_WITHIN), kept.id).await;
    }
    read
}

/// Begins an upload of `size` bytes at most.
///
/// # Errors
/// [`ErrorCode::BodyTooLarge`], [`ErrorCode::QuotaExceeded`]; the shard's refusal.
pub async fn begin(actor: Actor<'_>, media: &Media, about: AssetAbout, size: u64) -> Result<KeptAsset, Refusal> {
    let (most, room) = (media.config().file_bytes, media.config().user_bytes);
    if size > most {
        return Err(too_large(most));
    }
    messenger_erased::boxed(crate::tenants::usage::check_storage(actor, media, size)).await?;
    let (user, about) = (actor.identity.user.clone(), Box::new(about));
    actor.do_once(BeginAsset { user, about, size, room }).await
}

/// An upload of the actor's, as far as it has come, or what became of it.
///
/// # Errors
/// [`ErrorCode::NotFound`]; the shard's refusal.
pub async fn own(actor: Actor<'_>, id: AssetId) -> Result<KeptAsset, Refusal> {
    let (kept, threads) = look_up(actor, id).await?;
    super::check_not_hidden(actor, &kept, &threads).await?;
    if kept.asset.owner == actor.identity.user { Ok(kept) } else { Err(missing()) }
}

/// A check of what one request brings.
pub trait Check {
    /// Takes the next bytes.
    fn look(&mut self, bytes: &[u8]);
    /// Whether all of them are as they should be.
    ///
    /// # Errors
    /// Why not.
    fn passed(self) -> Result<(), Refusal>;
}

/// How a body ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Ended {
    /// All of it has come.
    Whole,
    /// It broke off. What had come is kept.
    BrokeOff,
}

/// An upload that bytes come for.
pub struct Upload<'a> {
    actor: Actor<'a>,
    media: &'a Media,
    kept: KeptAsset,
    hashing: Hashing,
    /// Bytes that have come.
    received: u64,
    /// Those of the last part, while it is not full.
    last: BytesMut,
    /// So many of them are in the store, as its last part there.
    stored: usize,
    /// Of the parts that the shard knows, so many stay.
    keep: usize,
    /// Parts in the store that the shard has not heard of.
    untold: Vec<u64>,
    /// Those that follow, while they are being stored.
    storing: VecDeque<AbortOnDropHandle<Result<u64, Refusal>>>,
    /// When the shard heard of it last.
    told_at: Instant,
    /// The first bytes, if they came here.
    beginning: BytesMut,
}

impl<'a> Upload<'a> {
    /// Goes on with an upload from where it is.
    ///
    /// # Errors
    /// [`ErrorCode::FileMissing`], [`ErrorCode::StorageUnavailable`].
    pub async fn resume(actor: Actor<'a>, media: &'a Media, kept: KeptAsset) -> Result<Self, Refusal> {
        let unreadable = || Refusal::new(ErrorCode::Internal, "the hash of an upload can't be read");
        let hashing = Hashing::resume(&kept.asset.hashing).ok_or_else(unreadable)?;
        let last = match kept.asset.parts.last() {
            Some(part) if !kept.asset.received.is_multiple_of(ASSET_PART) => {
                end_if_lost(actor, &kept, media.part(kept.id, *part).await).await?
            }
            _ => Bytes::new(),
        };
        let (received, stored, keep) = (kept.asset.received, last.len(), kept.asset.parts.len());
        // Of the first part, all is here.
        let beginning = if keep == 1 { last.slice(..last.len().min(BEGINNING)).into() } else { BytesMut::new() };
        let (last, untold, storing, told_at) = (last.into(), Vec::new(), VecDeque::new(), Instant::now());
        Ok(Self { actor, media, kept, hashing, received, last, stored, keep, untold, storing, told_at, beginning })
    }

    /// Bytes that have come.
    #[must_use]
    pub fn received(&self) -> u64 {
        self.received
    }

    /// Whether all that was announced has come.
    #[must_use]
    pub fn is_whole(&self) -> bool {
        self.received == self.kept.asset.size
    }

    /// Takes what comes until it ends or breaks off; then what came is kept. Else it is for [`Upload::pause`] or [`Upload::finish`].
    ///
    /// # Errors
    /// [`ErrorCode::BodyTooLarge`] for more than was announced; a refusal of the shard or the store.
    pub async fn take<E>(&mut self, body: impl Stream<Item = Result<Bytes, E>>) -> Result<Ended, Refusal> {
        let ended = self.read(body, |_| {}, true).await;
        match ended {
            Ok(Ended::Whole) => {}
            Ok(Ended::BrokeOff) => self.tell(None).await?,
            Err(_) => self.drop_untold().await,
        }
        ended
    }

    /// Takes what comes, if it is whole and passes a check; else the upload stays where it was.
    ///
    /// # Errors
    /// As [`Upload::take`]; the check's refusal.
    pub async fn take_checked<E>(
        &mut self,
        body: impl Stream<Item = Result<Bytes, E>>,
        mut check: impl Check,
    ) -> Result<Ended, Refusal> {
        let checked = match self.read(body, |bytes| check.look(bytes), false).await {
            Ok(Ended::Whole) => check.passed().map(|()| Ended::Whole),
            other => other,
        };
        if !matches!(checked, Ok(Ended::Whole)) {
            self.drop_untold().await;
        }
        checked
    }

    /// Drops parts that the shard will not hear of.
    async fn drop_untold(&mut self) {
        // What could not be stored needs no deletion.
        let _ = self.settle(0).await;
        for part in mem::take(&mut self.untold) {
            self.media.drop_part(self.kept.id, part).await;
        }
    }

    /// Keeps what has come, for another request to go on.
    ///
    /// # Errors
    /// A refusal of the shard or the store.
    pub async fn pause(mut self) -> Result<KeptAsset, Refusal> {
        self.tell(None).await?;
        Ok(self.kept)
    }

    async fn read<E>(
        &mut self,
        body: impl Stream<Item = Result<Bytes, E>>,
        mut look: impl FnMut(&[u8]),
        tells: bool,
    ) -> Result<Ended, Refusal> {
        let mut body = std::pin::pin!(body);
        loop {
            match timeout(SILENT_MAX, body.next()).await {
                Ok(Some(Ok(bytes))) => {
                    look(&bytes);
                    self.add(bytes, tells).await?;
                }
                Ok(None) => return Ok(Ended::Whole),
                Ok(Some(Err(_))) | Err(_) => return Ok(Ended::BrokeOff),
            }
        }
    }

    async fn add(&mut self, mut bytes: Bytes, tells: bool) -> Result<(), Refusal> {
        if self.received + bytes.len() as u64 > self.kept.asset.size {
            return Err(too_large(self.kept.asset.size));
        }
        if self.beginning.len() as u64 == self.received {
            let lacking = BEGINNING - self.beginning.len();
            self.beginning.extend_from_slice(&bytes[..bytes.len().min(lacking)]);
        }
        while !bytes.is_empty() {
            if self.last.is_empty() {
                // At once: a buffer that grows leaves several behind.
                let left = (self.kept.asset.size - self.received).min(ASSET_PART);
                self.last.reserve(usize::try_from(left).unwrap_or_default());
            }
            let room = usize::try_from(ASSET_PART).unwrap_or(usize::MAX) - self.last.len();
            let some = bytes.split_to(room.min(bytes.len()));
            self.hashing.update(&some);
            self.last.extend_from_slice(&some);
            self.received += some.len() as u64;
            if self.last.len() as u64 == ASSET_PART {
                self.store().await?;
                // Here no part is half full, which would have to be stored twice.
                let is_due =
                    self.untold.len() + self.storing.len() >= PARTS_TOLD || self.told_at.elapsed() >= TOLD_AFTER;
                if tells && is_due {
                    self.tell(None).await?;
                }
            }
        }
        Ok(())
    }

    /// Puts the last part into the store, in place of the one that had its beginning.
    async fn store(&mut self) -> Result<(), Refusal> {
        if self.last.len() == self.stored {
            return Ok(());
        }
        let is_full = self.last.len() as u64 == ASSET_PART;
        if self.stored > 0 {
            // The shard knows of that one.
            self.keep -= 1;
        }
        self.settle(STORING_MAX - 1).await?;
        // Nothing more is taken in until there is room for this part.
        let turn = self.media.turn().await?;
        let bytes = if is_full { self.last.split().freeze() } else { Bytes::copy_from_slice(&self.last) };
        self.storing.push_back(turn.keep(self.kept.id, bytes));
        self.stored = self.last.len();
        Ok(())
    }

    /// Waits until all but so many parts of those that are being stored are in the store; until all are, if one of them fails: what
    /// is written while nobody waits would outlast the file.
    async fn settle(&mut self, left: usize) -> Result<(), Refusal> {
        let mut failure = None;
        while (self.storing.len() > left || failure.is_some())
            && let Some(storing) = self.storing.pop_front()
        {
            match storing.await {
                Ok(Ok(part)) => self.untold.push(part),
                Ok(Err(refusal)) => failure = failure.or(Some(refusal)),
                Err(error) => failure = failure.or(Some(Refusal::new(ErrorCode::Internal, error.to_string()))),
            }
        }
        failure.map_or(Ok(()), Err)
    }

    async fn store_all(&mut self) -> Result<(), Refusal> {
        self.store().await?;
        self.settle(0).await
    }

    /// Has the shard know what is in the store.
    async fn tell(&mut self, whole: Option<WholeAsset>) -> Result<(), Refusal> {
        if let Err(refusal) = self.store_all().await {
            self.drop_untold().await;
            return Err(refusal);
        }
        self.told_at = Instant::now();
        if self.untold.is_empty() && whole.is_none() {
            return Ok(());
        }
        let parts = mem::take(&mut self.untold);
        let extend = ExtendAsset {
            asset: self.kept.id,
            user: self.actor.identity.user.clone(),
            from: self.kept.asset.received,
            to: self.received,
            keep: u32::try_from(self.keep).unwrap_or(u32::MAX),
            parts: parts.clone(),
            hashing: self.hashing.kept(),
            whole,
        };
        let told = match self.actor.within(STEP_WITHIN).do_once(extend).await {
            Ok(told) => told,
            Err(refusal) => {
                self.drop_refused(&parts, refusal.code).await;
                return Err(refusal);
            }
        };
        let known = mem::replace(&mut self.kept, told).asset.parts;
        // At most the last one, which was not full.
        for replaced in known.get(self.keep..).unwrap_or_default() {
            self.media.drop_part(self.kept.id, *replaced).await;
        }
        self.keep = self.kept.asset.parts.len();
        Ok(())
    }

    /// Drops those of some parts that the asset does not have, after its shard refused them. What fails now goes with the asset.
    async fn drop_refused(&self, parts: &[u64], why: ErrorCode) {
        let id = self.kept.id;
        match why {
            // It was deleted meanwhile, and nobody comes for these.
            ErrorCode::NotFound => drop(self.media.drop_all(id).await),
            // Another request was first, or this one was, and its answer was lost.
            ErrorCode::Conflict => {
                let Ok((kept, _)) = look_up(self.actor.within(STEP_WITHIN), id).await else { return };
                for part in parts.iter().filter(|part| !kept.asset.parts.contains(part)) {
                    self.media.drop_part(id, *part).await;
                }
            }
            // It may have been taken.
            _ => {}
        }
    }

    /// All has come: the asset can be had from now on. What is said of it may depend on its first bytes.
    ///
    /// # Errors
    /// A refusal of the shard or the store.
    pub async fn finish(mut self, about: impl FnOnce(&[u8]) -> AssetAbout) -> Result<KeptAsset, Refusal> {
        let beginning = match self.kept.asset.parts.first() {
            Some(first) if self.beginning.is_empty() => {
                let read = self.media.beginning(self.kept.id, *first, BEGINNING).await;
                end_if_lost(self.actor, &self.kept, read).await?
            }
            _ => mem::take(&mut self.beginning).freeze(),
        };
        let sha256 = self.hashing.clone().finish();
        if !self.media.allows(&sha256) {
            self.drop_untold().await;
            return Err(reject_forbidden(self.actor, self.kept.id).await);
        }
        let (about, process) = processing::expect(about(&beginning));
        self.tell(Some(WholeAsset { sha256, about: Box::new(about), process })).await?;
        let is_quiet = self.actor.identity.device.as_str() == messenger_proto::import::IMPORT_DEVICE;
        let kept = if process {
            processing::at_once(self.actor.router, self.media, self.kept, is_quiet).await
        } else {
            self.kept
        };
        // The list may have the hash of the copy without metadata, which is the one that recipients can report.
        if !self.media.allows_asset(&kept.asset) {
            return Err(reject_forbidden(self.actor, kept.id).await);
        }
        Ok(kept)
    }
}
