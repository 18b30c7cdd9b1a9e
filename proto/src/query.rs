//! Queries to a shard, and their answers.
//!
//! Owns: queries and their answers. All are answered after a ReadIndex round, from one snapshot of the shard's tables.
//! Must not know: HTTP, cursors' text form.
//! Invariants: answers are bounded by `limit`, a page or `max_bytes`; whoever may not see a thing gets a refusal.

use crate::accounts::{
    AccountAnswer, AccountQuery, AccountsAnswer, AccountsQuery, NameAnswer, NameQuery, SignInsAnswer, SignInsQuery,
};
use crate::api_key::{ApiKeyAnswer, ApiKeyQuery, ApiKeysAnswer, ApiKeysQuery};
use crate::app::{AppAnswer, AppDevicesAnswer, AppDevicesQuery, AppQuery, AppsAnswer, AppsQuery};
use crate::asset::{
    AssetAnswer, AssetQuery, AssetRoomAnswer, AssetRoomQuery, NamesAssetAnswer, NamesAssetQuery, ReleasedAssetsAnswer,
    ReleasedAssetsQuery,
};
use crate::device_list::{DeviceList, DeviceListQuery};
use crate::error::Refusal;
use crate::event::ThreadEvent;
use crate::export::{ExportAnswer, ExportQuery};
use crate::ids::{DeviceId, MessageId, Millis, Position, Seq, ThreadId, UserId};
use crate::inbox::{ContactsAnswer, ContactsQuery, StrangersAnswer, StrangersQuery, ThreadList};
use crate::job::{DeadJobsAnswer, DeadJobsQuery, JobCountsAnswer, JobCountsQuery};
use crate::keys::{DeviceStatus, DeviceStatusQuery, DevicesAnswer, DevicesQuery, KeyCounts, KeyCountsQuery};
use crate::meta::ClusterState;
use crate::model::{Message, Recipient, Thread, ThreadSummary};
use crate::moderation::{ReportsAnswer, ReportsQuery, SuspensionQuery, SuspensionState};
use crate::mutual_contacts::{AcceptedAnswer, AcceptedQuery, PartnersAnswer, PartnersQuery};
use crate::name_upgrade::{NamesToUpgrade, NamesToUpgradeQuery};
use crate::pins::{PinsAnswer, PinsQuery};
use crate::privacy::PartlyHidden;
use crate::private_data::{DataAnswer, DataQuery};
use crate::profile::{
    PrivacySettings, PrivacySettingsQuery, ProfilesAnswer, ProfilesQuery, SearchUsers, SearchUsersAnswer,
};
use crate::push::{PushAnswer, PushQuery};
use crate::request::ShardQuery;
use crate::unread::{UnreadAnswer, UnreadQuery};
use crate::wake::{ToWakeAnswer, ToWakeQuery, ToWithdrawAnswer, ToWithdrawQuery};
use crate::weight::{BASE, ITEM};

macro_rules! define_queries {
    ($($tag:literal => $variant:ident($query:ty) -> $answer:ident($content:ty), $feature:ident, $key:ident $(, $weight:expr)?;)*) => {
        crate::wire_enum! {
            /// A question to one shard.
            pub enum Query { $($tag [$feature] => $variant($query)),* }
        }

        crate::wire_enum! {
            /// What a shard answers.
            pub enum Answer { $($tag => $answer($content)),* }
        }

        $crate::targets!(Query: $($variant $key)*);

        impl Query {
            /// About how many bytes it takes.
            #[must_use]
            pub fn weight(&self) -> usize {
                BASE + match self {
                    $(Self::$variant(_query) => 0 $(+ {
                        let weight: fn(&$query) -> usize = $weight;
                        weight(_query)
                    })?,)*
                }
            }
        }

        $(
            impl From<$query> for Query {
                fn from(query: $query) -> Self {
                    Self::$variant(query)
                }
            }

            impl ShardQuery for $query {
                type Answer = $content;
                fn answer_in(answer: Answer) -> Option<$content> {
                    match answer {
                        Answer::$answer(content) => Some(content),
                        _ => None,
                    }
                }
            }

            crate::routed!($key $query);
        )*
    };
}
crate::query_table!(define_queries);

crate::wire_struct! {
    /// A thread as `viewer`, a member, sees it. Answer: [`Answer::Thread`].
    pub struct ThreadQuery { 1 => thread: ThreadId, 2 => viewer: UserId }
}

crate::wire_struct! {
    /// One message. Answer: [`Answer::Message`].
    pub struct MessageQuery { 1 => id: MessageId, 2 => viewer: UserId, 3 => device: DeviceId }
}

impl MessageQuery {
    /// As [`Self::readable`], but also `None` if the message is unavailable in file storage.
    ///
    /// # Errors
    /// As [`Self::readable`].
    pub fn available(answer: Result<Message, Refusal>) -> Result<Option<Message>, Refusal> {
        match answer {
            Err(refusal) if refusal.code == crate::error::ErrorCode::StorageUnavailable => Ok(None),
            answer => Self::readable(answer),
        }
    }

    /// Returns the message of an answer, or `None` if it was deleted or the viewer cannot read it.
    ///
    /// # Errors
    /// Any other refusal, which leaves that unknown.
    pub fn readable(answer: Result<Message, Refusal>) -> Result<Option<Message>, Refusal> {
        use crate::error::ErrorCode::{Forbidden, NotAMember, NotFound};
        match answer {
            Ok(message) => Ok(Some(message).filter(|message| !message.deleted)),
            Err(refusal) if matches!(refusal.code, NotFound | NotAMember | Forbidden) => Ok(None),
            Err(refusal) => Err(refusal),
        }
    }
}

crate::wire_struct! {
    /// A message's recipients. Answer: [`Answer::Recipients`].
    pub struct RecipientsQuery { 1 => id: MessageId, 2 => viewer: UserId }
}

crate::wire_struct! {
    /// A page of a thread's messages. Answer: [`Answer::Messages`].
    pub struct HistoryQuery {
        1 => thread: ThreadId,
        2 => viewer: UserId,
        3 => device: DeviceId,
        4 => range: HistoryRange,
        /// `1..=`[`crate::limits::PAGE_MAX`].
        5 => limit: u32,
    }
}

crate::wire_enum! {
    /// Which messages, in which order.
    pub enum HistoryRange {
        /// Newest first, from just before an event; `seq` 0 means from the end.
        1 => NewestBefore(SeqBound),
        /// Oldest first, from just after an event.
        2 => OldestAfter(SeqBound),
        /// Newest first, from just before a message.
        3 => NewestBeforeMessage(IdBound),
        /// Oldest first, from just after a message.
        4 => OldestAfterMessage(IdBound),
        /// Oldest first, those created later than a time.
        5 => OldestAfterTime(TimeBound),
        /// Those created or changed by events after `seq`, oldest change first.
        6 => ChangedAfter(SeqBound),
    }
}

crate::wire_struct! {
    /// An event number.
    pub struct SeqBound { 1 => seq: Seq }
}

crate::wire_struct! {
    /// A message; it need not exist, its place in the order counts. It must carry the thread's slot.
    pub struct IdBound { 1 => id: MessageId }
}

crate::wire_struct! {
    /// An instant.
    pub struct TimeBound { 1 => at: Millis }
}

crate::wire_struct! {
    /// To a user's shard: every thread the user is in. Answer: [`Answer::UserThreads`].
    pub struct UserThreadsQuery {
        1 => user: UserId,
        /// Asks for threads that the user left at this time or later, too.
        2 => left_since: Option<Millis>,
        /// Leaves out requests that the user has not accepted, and channels. Presence is shared in neither.
        3 => accepted: bool,
    }
}

crate::wire_struct! {
    /// To the shard of some users: which of them have no room for a thread. Whoever is in it needs none, and when it is
    /// about to be made nor does who ever was: then this is the creation's repeat. There is room for a `pair` where there is none
    /// for a group. Answer: [`Answer::ThreadCapacity`].
    pub struct ThreadCapacityQuery { 1 => users: Vec<UserId>, 2 => thread: ThreadId, 3 => creates: bool, 4 => pair: bool }
}

crate::wire_struct! {
    /// When each thread was last active, as of an instant. Answer: [`Answer::Activity`].
    pub struct ActivityQuery {
        1 => viewer: UserId,
        2 => threads: Vec<ThreadId>,
        3 => as_of: Millis,
        /// Only those that are on one of the viewer's lists.
        4 => list: Option<ThreadList>,
        /// Only those that match.
        35 => filter: Option<crate::metadata::ThreadFilter>,
    }
}

crate::wire_struct! {
    /// A page's rows of the thread list. Answer: [`Answer::Summaries`].
    pub struct SummariesQuery { 1 => viewer: UserId, 2 => device: DeviceId, 3 => threads: Vec<ThreadId> }
}

crate::wire_struct! {
    /// What a device missed. Answer: [`Answer::Resume`].
    pub struct ResumeQuery {
        1 => user: UserId,
        2 => device: DeviceId,
        3 => threads: Vec<ResumeFrom>,
        /// Where the client says it is; placed with [`crate::limits::CLOCK_OVERLAP`] in threads other than its own.
        4 => last_seen: Option<MessageId>,
        /// Stop collecting events once they take about this much.
        5 => max_bytes: u32,
    }
}

crate::wire_struct! {
    /// Where to resume a thread.
    pub struct ResumeFrom {
        1 => thread: ThreadId,
        /// `None`: the earlier of the stored position and `last_seen`; on a device's first time, the user's join.
        2 => position: Option<Position>,
        /// Without a position, a device that is new to the thread is told nothing if its user left it.
        3 => unless_new: bool,
    }
}

crate::wire_struct! {
    /// To the shard of some users: which of them are not to be shown to `viewer`, since they show their presence to nobody
    /// or keep the viewer away. Answer: [`Answer::Privacy`].
    pub struct PrivacyQuery { 1 => users: Vec<UserId>, 2 => viewer: Option<UserId> }
}

crate::wire_struct! {
    /// To a user's shard: whom it keeps away. Answer: [`Answer::Blocks`].
    pub struct BlocksQuery { 1 => user: UserId }
}

crate::wire_struct! {
    /// The meta group's state. Answer: [`Answer::ClusterState`].
    pub struct ClusterStateQuery {
        /// The digest of the caller's copy, or 0. If it matches, the response may omit the nodes, shards and splits.
        1 => known_digest: u64,
    }
}

/// The outcome of a query.
pub type QueryResult = Result<Answer, Refusal>;

crate::wire_struct! {
    /// Per-recipient states, in order of name.
    pub struct RecipientsAnswer { 1 => recipients: Vec<Recipient> }
}

crate::wire_struct! {
    /// A page and where the next one begins.
    pub struct MessagesAnswer {
        1 => messages: Vec<Message>,
        /// The event number to go on from in the same direction; `None` when there is no more.
        2 => next: Option<Seq>,
        /// The commands that record omitted messages, to execute before the page is sent to the device.
        3 => gaps: Vec<crate::cold::UpdateGap>,
    }
}

crate::wire_struct! {
    /// The user's threads.
    pub struct UserThreadsAnswer {
        /// In order of id.
        1 => threads: Vec<UserThread>,
        /// Those it left, if they were asked for: the last first, at most [`crate::limits::DEPARTURES_MAX`].
        2 => left: Vec<UserThread>,
        /// The user is in more than [`crate::service_accounts::RECENT_THREADS_MAX`] threads, and `threads` has only the most
        /// recently active.
        50 => is_partial: bool,
    }
}

crate::wire_struct! {
    /// A row of a user's index, and the thread event that it comes from.
    pub struct UserThread { 1 => thread: ThreadId, 2 => source_seq: Seq }
}

crate::wire_struct! {
    /// Which of the users can't be brought into the thread, or not by anybody, in the order asked.
    pub struct ThreadCapacityAnswer {
        /// Those that are in [`crate::limits::USER_THREADS_MAX`] threads already.
        1 => full: Vec<UserId>,
        /// Those who let nobody new near.
        2 => closed: Vec<UserId>,
        /// Those who let only users near whom they know.
        3 => wary: Vec<UserId>,
        /// Those who were deleted.
        140 => deleted: Vec<UserId>,
    }
}

crate::wire_struct! {
    /// The users that are not shown, in the order asked.
    pub struct PrivacyAnswer {
        1 => hidden: Vec<UserId>,
        /// The other users who hide one part of their presence.
        2 => partly_hidden: Vec<PartlyHidden>,
    }
}

crate::wire_struct! {
    /// Whom a user keeps away, in order of name, at most [`crate::limits::USER_BLOCKS_MAX`].
    pub struct BlocksAnswer {
        1 => users: Vec<UserId>,
        /// That of the user's member snapshot: a list of a higher one is newer.
        2 => version: u64,
    }
}

crate::wire_struct! {
    /// Threads the viewer is still in, with the time of their last message or else of their creation.
    pub struct ActivityAnswer { 1 => threads: Vec<ThreadActivity> }
}

crate::wire_struct! {
    /// When a thread was last active.
    pub struct ThreadActivity { 1 => thread: ThreadId, 2 => at: Millis }
}

crate::wire_struct! {
    /// Rows in the order asked for, less the threads the viewer is not in.
    pub struct SummariesAnswer { 1 => summaries: Vec<ThreadSummary> }
}

crate::wire_struct! {
    /// Missed events, thread by thread.
    pub struct ResumeAnswer {
        1 => threads: Vec<ResumedThread>,
        /// The commands to execute before the events of their threads are sent to the device.
        2 => gaps: Vec<crate::cold::UpdateGap>,
    }
}

crate::wire_struct! {
    /// A thread's missed events.
    pub struct ResumedThread {
        1 => thread: ThreadId,
        /// In order of `rev`; receipts once per member and kind, the latest. Only what the user is told of.
        2 => events: Vec<ThreadEvent>,
        /// Where the device is after them; unless `more`, equal to the end of what the user sees. Of a thread that
        /// tells it nothing, where it was.
        3 => position: Position,
        /// `max_bytes` was reached: ask again from `position`.
        4 => more: bool,
        /// Older events were left out.
        5 => gap: Option<Gap>,
        /// The user is no member now: the events end at its removal.
        6 => left: bool,
        /// The thread is hidden from the user until [`crate::event::Shown`] names it.
        7 => hidden: bool,
        /// The thread is a request that the user has not accepted.
        8 => requested: bool,
        /// Present in every response about a channel.
        34 => channel: Option<crate::channel_reads::ResumedChannel>,
        /// The reply threads that the user has read, followed or unfollowed since the thread was last dormant, if that was recently.
        35 [Dormancy] => reply_threads: Vec<crate::replies::ReplyThread>,
    }
}

crate::wire_struct! {
    /// Events left out, exclusive at both ends.
    pub struct Gap { 1 => after_seq: Seq, 2 => after_id: Option<MessageId>, 3 => before_id: MessageId }
}
