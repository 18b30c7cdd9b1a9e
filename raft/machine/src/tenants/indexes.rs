//! The indexes in which people and channels are found without membership.
//!
//! Each index has two row families: one for the entries outside tenants, and one whose keys start with the tenant.
//!
//! Owns: the choice between them.
//! Must not know: what is listed, or who may find it.
//! Invariants: a scan reads no row of another tenant, so neither its cost nor its pages depend on other tenants.

use super::rows::tenant_channel_name::TenantChannelNameKey;
use super::rows::tenant_directory_name::TenantDirectoryNameKey;
use super::rows::tenant_name_word::TenantNameWordKey;
use crate::channels::rows::channel_name::ChannelNameKey;
use crate::engine::rows::key::{Key, KeyRange, KeyWriter};
use crate::engine::rows::{self, Nothing};
use crate::engine::step::Step;
use crate::engine::tables::Direction::Forward;
use crate::engine::tables::{TableError, Tables};
use crate::search::rows::directory_name::DirectoryNameKey;
use crate::search::rows::name_word::NameWordKey;
use messenger_proto::channel::ChannelVisibility;
use messenger_proto::ids::{TenantId, UserId};
use messenger_proto::profile::{NamePlace, NameWord};
use std::ops::ControlFlow;

fn set_row<K: Key<Row = Nothing>>(step: &mut Step<'_>, key: &K, is_listed: bool) {
    if is_listed {
        step.put(key, &Nothing {});
    } else {
        step.delete(key);
    }
}

/// An index of users by name.
#[derive(Clone, Copy)]
pub(crate) enum NameIndex {
    /// Each word of a user's names.
    Words,
    /// The one name under which the directory lists a user.
    Directory,
}

impl NameIndex {
    /// Adds or removes an entry.
    pub(crate) fn set(self, step: &mut Step<'_>, user: &UserId, word: &NameWord, is_listed: bool) {
        let (word, user) = (word.clone(), user.clone());
        match (self, user.tenant()) {
            (Self::Words, None) => set_row(step, &NameWordKey { word, user }, is_listed),
            (Self::Words, Some(tenant)) => set_row(step, &TenantNameWordKey { tenant, word, user }, is_listed),
            (Self::Directory, None) => set_row(step, &DirectoryNameKey { name: word, user }, is_listed),
            (Self::Directory, Some(tenant)) => {
                set_row(step, &TenantDirectoryNameKey { tenant, name: word, user }, is_listed);
            }
        }
    }

    /// The prefix of the entries of the viewer's tenant. A word follows it.
    pub(crate) fn prefix(self, viewer: &UserId) -> KeyWriter {
        match (self, viewer.tenant()) {
            (Self::Words, None) => KeyWriter::of::<NameWordKey>(),
            (Self::Words, Some(tenant)) => KeyWriter::of::<TenantNameWordKey>().part(&tenant).clone(),
            (Self::Directory, None) => KeyWriter::of::<DirectoryNameKey>(),
            (Self::Directory, Some(tenant)) => KeyWriter::of::<TenantDirectoryNameKey>().part(&tenant).clone(),
        }
    }

    /// The part of a range within [`Self::prefix`] that follows a position.
    pub(crate) fn after(self, viewer: &UserId, range: KeyRange, place: &NamePlace) -> KeyRange {
        // No key is a prefix of another, so this skips exactly the entry at the position.
        let next = self.prefix(viewer).part(&place.word).part(&place.user).range().to;
        KeyRange { from: range.from.max(next), to: range.to }
    }

    /// Visits the entries of a range within [`Self::prefix`], in order.
    pub(crate) fn scan(
        self,
        tables: &dyn Tables,
        viewer: &UserId,
        range: &KeyRange,
        mut visit: impl FnMut(NamePlace) -> Result<ControlFlow<()>, TableError>,
    ) -> Result<(), TableError> {
        let mut visit = |word: NameWord, user: UserId| visit(NamePlace { word, user });
        match (self, viewer.tenant_name()) {
            (Self::Words, None) => {
                rows::scan::<NameWordKey>(tables, range, Forward, |key, _| visit(key.word, key.user))
            }
            (Self::Words, Some(_)) => {
                rows::scan::<TenantNameWordKey>(tables, range, Forward, |key, _| visit(key.word, key.user))
            }
            (Self::Directory, None) => {
                rows::scan::<DirectoryNameKey>(tables, range, Forward, |key, _| visit(key.name, key.user))
            }
            (Self::Directory, Some(_)) => {
                rows::scan::<TenantDirectoryNameKey>(tables, range, Forward, |key, _| visit(key.name, key.user))
            }
        }
    }
}

fn in_tenant(tenant: &TenantId, key: &ChannelNameKey) -> TenantChannelNameKey {
    TenantChannelNameKey { tenant: tenant.clone(), visibility: key.visibility, name: key.name, thread: key.thread }
}

/// Adds or removes an entry of a tenant's channel directory.
pub(crate) fn set_channel(step: &mut Step<'_>, tenant: Option<&TenantId>, key: &ChannelNameKey, is_listed: bool) {
    match tenant {
        Some(tenant) => set_row(step, &in_tenant(tenant, key), is_listed),
        None => set_row(step, key, is_listed),
    }
}

/// Visits a tenant's channels of one visibility, in order of title. `after` must have that visibility.
pub(crate) fn scan_channels(
    tables: &dyn Tables,
    (tenant, visibility): (Option<&TenantId>, ChannelVisibility),
    after: Option<&ChannelNameKey>,
    mut visit: impl FnMut(ChannelNameKey) -> Result<ControlFlow<()>, TableError>,
) -> Result<(), TableError> {
    let Some(tenant) = tenant else {
        let mut range = KeyWriter::of::<ChannelNameKey>().part(&visibility).range();
        if let Some(after) = after {
            range = range.after(after);
        }
        return rows::scan::<ChannelNameKey>(tables, &range, Forward, |key, _| visit(key));
    };
    let mut range = KeyWriter::of::<TenantChannelNameKey>().part(tenant).part(&visibility).range();
    if let Some(after) = after {
        range = range.after(&in_tenant(tenant, after));
    }
    rows::scan::<TenantChannelNameKey>(tables, &range, Forward, |key, _| {
        visit(ChannelNameKey { visibility, name: key.name, thread: key.thread })
    })
}
