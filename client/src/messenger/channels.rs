//! Channels.
//!
//! Owns: listing and creating channels, and finding one by its name or id.
//! Must not know: messages. A channel is a readable thread.
//! Invariants: a channel is joined only if the name matches exactly one public channel, because anyone can reuse a name.

use super::{Messenger, OpenError, Result, Target};
use crate::readable::{ChannelPage, ChannelQuery, Encryption, NewChannel, ThreadInfo};
use crate::{ClientError, Rest, fresh_key};
use messenger_proto::ids::ThreadId;

/// The maximum number of pages of a list that are searched.
const PAGES_MAX: usize = 100;
const PAGE_SIZE: u32 = 100;

/// Returns the user's channel with this name or id, or else joins the public one.
pub(super) async fn open(rest: &Rest, name: &str) -> Result<ThreadInfo, OpenError> {
    let name = name.strip_prefix('#').unwrap_or(name);
    let mut found = match name.parse::<ThreadId>() {
        Ok(id) => vec![id],
        Err(_) => own_named(rest, name).await?,
    };
    if found.is_empty() {
        found = public_named(rest, name).await?;
    }
    let id = match found[..] {
        [id] => id,
        [] => return Err(OpenError::NoChannel(name.to_owned())),
        _ => return Err(OpenError::AmbiguousChannel(found.iter().map(ToString::to_string).collect())),
    };
    // A member needs no write permission to read, and can still open an archived channel.
    if !rest.channel(id).await?.joined {
        rest.join_channel(id).await?;
    }
    Ok(rest.thread_info(id).await?)
}

async fn own_named(rest: &Rest, name: &str) -> Result<Vec<ThreadId>, ClientError> {
    let (mut found, mut cursor) = (Vec::new(), None);
    for _ in 0..PAGES_MAX {
        let page = rest.threads(Some(PAGE_SIZE), cursor.as_deref()).await?;
        let channels = page.threads.iter().map(|listed| &listed.thread).filter(|thread| thread.is_channel());
        found.extend(channels.filter(|channel| channel.title.as_deref() == Some(name)).map(|channel| channel.id));
        cursor = page.next_cursor;
        if cursor.is_none() {
            break;
        }
    }
    Ok(found)
}

async fn public_named(rest: &Rest, name: &str) -> Result<Vec<ThreadId>, ClientError> {
    let (mut found, mut query) = (Vec::new(), ChannelQuery::default());
    (query.words, query.page_size) = (Some(name.to_owned()), Some(PAGE_SIZE));
    for _ in 0..PAGES_MAX {
        let page = rest.channels(&query).await?;
        found.extend(page.channels.iter().filter(|channel| channel.title.as_deref() == Some(name)).map(|it| it.id));
        query.cursor = page.next_cursor;
        if query.cursor.is_none() {
            break;
        }
    }
    Ok(found)
}

impl Messenger {
    /// Returns a page of the public channels.
    ///
    /// # Errors
    /// The request failed.
    pub async fn channels(&self, query: &ChannelQuery) -> Result<ChannelPage> {
        self.ensure_open()?;
        Ok(self.rest().channels(query).await?)
    }

    /// Creates a channel.
    ///
    /// # Errors
    /// `readable_not_allowed`, or the request failed.
    pub async fn create_channel(&self, channel: &NewChannel) -> Result<ThreadInfo> {
        self.ensure_usable(Encryption::Server)?;
        let thread = self.rest().create_channel(channel, &fresh_key()).await?;
        self.accept_created(thread, Encryption::Server, &[]).await
    }

    /// Returns the user's channel with this name or id, and otherwise joins the public one.
    ///
    /// # Errors
    /// `no_channel`, `ambiguous_channel`, `readable_not_allowed`, or a request failed.
    pub async fn join_channel(&self, name_or_id: &str) -> Result<ThreadInfo> {
        let encryption = Encryption::Server;
        let opened = self.open_thread(&Target::Channel(name_or_id.to_owned()), encryption).await?;
        Ok(ThreadInfo { thread: opened.thread, encryption })
    }
}
