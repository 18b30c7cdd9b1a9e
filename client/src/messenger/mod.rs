//! High-level client: one signed-in device, with its threads, events, durable outbox and encryption.
//!
//! Use a multi-threaded Tokio runtime, so that writes to the store do not delay other tasks, and do not call the client
//! from a task of a `LocalSet` on such a runtime.
//!
//! # Examples
//!
//! A bot that replies to every message:
//!
//! ```no_run
//! use messenger_client::messenger::{Event, Messenger, Options, State};
//!
//! # async fn example(api_key: &str) -> Result<(), Box<dyn std::error::Error>> {
//! let options = Options::from_urls(&["https://chat.example"], "bot-data")?;
//! let bot = Messenger::with_token(options, api_key).await?;
//! bot.connect();
//! while let Some(event) = bot.next_event().await {
//!     match event {
//!         Event::Message(message) if !message.is_own => {
//!             bot.reply(&message, "received").await?;
//!         }
//!         Event::State(State::Ended { error, .. }) => return Err(error.into()),
//!         _ => {}
//!     }
//! }
//! # Ok(())
//! # }
//! ```
//!
//! # Design
//!
//! Owns: everything between an application and the low-level REST, realtime and encryption clients.
//! Must not know: how an application presents anything.
//! Invariants: a queued message is committed exactly once, or stays in the outbox. A received message is reported in
//! the order of its thread until the application acknowledges it. Plain text never goes to a thread that this device
//! knows as encrypted.
//!
//! In the example, the `connection` task receives the message's frame. `receiving` decrypts and stores it and appends
//! it to the event log, and only then is the frame acknowledged. `event_queue` hands it to the bot. `sending` stores
//! the reply with a key that is derived from the message, and a lane of `outbox` sends it until it is committed. The
//! next `next_event` deletes the log entry. If the process dies before that, the bot receives the message again, and
//! the key prevents a second reply.

mod bots;
mod channels;
mod client;
mod connection;
mod deletions;
mod devices;
mod error;
mod event;
mod event_queue;
mod forward;
mod history;
mod members;
mod message;
mod messages;
mod open;
mod options;
mod outbox;
mod privacy;
mod query;
mod receiving;
mod reload;
mod reply_threads;
mod search;
mod sending;
mod session;
#[cfg(test)]
mod tests;
mod threads;
mod transfers;
mod transport;
mod upkeep;
mod users;

use crate::marks;
pub use crate::marks::mention;
pub use crate::readable::Author;
use client::Inner;
pub use client::Messenger;
pub use devices::DeviceInfo;
pub(crate) use devices::device_store::{DeviceStore, blocking, unblocked};
pub use devices::link::{Confirmation, Link, LinkStep};
pub use error::{Error, ErrorKind, Result};
pub use event::{Activity, Change, DeviceEvent, Event, Presence, State, Task};
pub use forward::ForwardOptions;
pub use message::{Command, Message, MessageKind, QueuedMessage, SendOptions};
pub use messages::{TimedReaction, Version};
pub use messenger_proto::ids::{ClientSeq, DeviceId, MessageId, ThreadId, UserId};
pub use open::{OpenError, Opened, Target};
pub use options::{Options, Timeouts};
pub use privacy::{Audience, Privacy, PrivacyChange};
pub use query::{Bound, Filter, MessageQuery};
pub use reply_threads::{ReplyThread, ReplyThreadPage};
pub use search::{SearchPage, SearchResult};
pub use session::TokenProvider;
pub use threads::{ThreadEntry, ThreadPage, ThreadQuery};
pub use users::UserPage;
