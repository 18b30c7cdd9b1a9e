//! Relay connections.
//!
//! Owns: their types, page sizes, and edge cursors for lists whose REST cursors exist only between pages.
//! Must not know: what a REST cursor contains.
//! Invariants: `endCursor` continues exactly where REST's `next_cursor` would.

use super::channel::Channel;
use super::conversation::Conversation;
use super::message::Message;
use super::user::User;
use crate::plan::FIRST_DEFAULT;
use async_graphql::SimpleObject;
use messenger_base::api::error::ApiError;
use messenger_gateway::routes::graphql::Page;
use messenger_proto::error::ErrorCode;
use messenger_proto::limits::PAGE_MAX;

/// Validates the argument `first`.
pub(super) fn page_size(first: Option<i32>) -> Result<u32, ApiError> {
    let size = first.map_or(Some(FIRST_DEFAULT), |first| first.try_into().ok());
    let size = size.filter(|size| (1..=PAGE_MAX).contains(size));
    size.ok_or_else(|| ApiError::field("first", format!("must be from 1 to {PAGE_MAX}")))
}

pub(super) fn invalid_cursor() -> ApiError {
    ApiError::new(ErrorCode::InvalidCursor, "`after` must be an unchanged cursor from the same connection.")
}

/// The part of a list that `first` and `after` select. An edge's cursor is the REST cursor of its page, preceded by the
/// number of items to skip there.
pub(super) struct Window {
    pub(super) cursor: Option<String>,
    /// The page size to request, including the skipped items.
    pub(super) limit: u32,
    skip: usize,
}

impl Window {
    pub(super) fn new(first: Option<i32>, after: Option<&str>) -> Result<Self, ApiError> {
        let (skip, cursor) = after.unwrap_or("0.").split_once('.').ok_or_else(invalid_cursor)?;
        let skip: u32 = skip.parse().ok().filter(|skip| *skip <= PAGE_MAX).ok_or_else(invalid_cursor)?;
        let cursor = (!cursor.is_empty()).then(|| cursor.to_owned());
        Ok(Self { cursor, limit: (skip + page_size(first)?).min(PAGE_MAX), skip: skip as usize })
    }

    /// The selected items of a page, each with its cursor.
    pub(super) fn edges<T>(&self, page: Page<T>) -> (Vec<(String, T)>, PageInfo) {
        let (start, next) = (self.cursor.as_deref().unwrap_or_default(), page.next.map(|next| format!("0.{next}")));
        let items = page.items.into_iter().enumerate().skip(self.skip);
        let mut edges: Vec<_> = items.map(|(n, item)| (format!("{}.{start}", n + 1), item)).collect();
        if let (Some((last, _)), Some(next)) = (edges.last_mut(), &next) {
            last.clone_from(next);
        }
        let has_previous = self.skip > 0 || self.cursor.is_some();
        let page_info = PageInfo::new(edges.iter().map(|(cursor, _)| cursor), next, has_previous);
        (edges, page_info)
    }
}

/// The position of a page in its list.
#[derive(SimpleObject)]
pub(crate) struct PageInfo {
    /// A page may be short or empty and still have a next one.
    has_next_page: bool,
    has_previous_page: bool,
    start_cursor: Option<String>,
    /// Pass it as `after` to get the next page.
    end_cursor: Option<String>,
}

impl PageInfo {
    pub(super) fn new<'a>(
        mut cursors: impl Iterator<Item = &'a String>,
        next: Option<String>,
        has_previous_page: bool,
    ) -> Self {
        let start_cursor = cursors.next().cloned();
        let last = cursors.last().cloned().or_else(|| start_cursor.clone());
        Self { has_next_page: next.is_some(), has_previous_page, start_cursor, end_cursor: next.or(last) }
    }
}

/// Declares the connection and the edge of a type.
macro_rules! connection {
    ($(#[$meta:meta])* $connection:ident, $edge:ident, $node:ident) => {
        $(#[$meta])*
        #[derive(SimpleObject)]
        pub(crate) struct $connection {
            edges: Vec<$edge>,
            nodes: Vec<$node>,
            page_info: PageInfo,
        }

        #[derive(SimpleObject)]
        pub(crate) struct $edge {
            cursor: String,
            node: $node,
        }

        impl $connection {
            pub(super) fn new<T>(window: &Window, page: Page<T>, node: impl Fn(T) -> $node) -> Self {
                let (items, page_info) = window.edges(page);
                let edges: Vec<_> = items.into_iter().map(|(cursor, item)| $edge { cursor, node: node(item) }).collect();
                Self { nodes: edges.iter().map(|edge| edge.node.clone()).collect(), edges, page_info }
            }
        }
    };
}

connection! {
    /// A page of conversations.
    ConversationConnection, ConversationEdge, Conversation
}

connection! {
    /// A page of channels.
    ChannelConnection, ChannelEdge, Channel
}

connection! {
    /// A page of users.
    UserConnection, UserEdge, User
}

/// A page of messages.
#[derive(SimpleObject)]
pub(crate) struct MessageConnection {
    edges: Vec<MessageEdge>,
    nodes: Vec<Message>,
    page_info: PageInfo,
    /// Whether search results may be missing because a shard did not respond.
    partial: bool,
}

impl MessageConnection {
    pub(super) fn new(edges: Vec<MessageEdge>, page_info: PageInfo, partial: bool) -> Self {
        Self { nodes: edges.iter().map(|edge| edge.node.clone()).collect(), edges, page_info, partial }
    }
}

#[derive(SimpleObject)]
pub(crate) struct MessageEdge {
    pub(super) cursor: String,
    pub(super) node: Message,
    /// The relevance of a search result; higher is better. Null outside a search.
    pub(super) score: Option<f64>,
    /// The parts of `content` that match a search.
    pub(super) highlights: Vec<Highlight>,
}

/// A range of a message's `content`, in UTF-16 code units.
#[derive(SimpleObject)]
pub(crate) struct Highlight {
    pub(super) start: u32,
    /// Exclusive.
    pub(super) end: u32,
}
