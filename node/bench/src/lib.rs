//! Benchmarks of a running cluster, and of an etcd or a NATS beside it.
//!
//! Owns: the load loops, what they measure, and how results compare.
//! Must not know: anything of a node's inside; the load is a client like any other.
//! Invariants: every operation has a deadline; what is measured began and ended within the measured window or is told
//! apart; a send is counted once, when its success came.

#![forbid(unsafe_code)]
#![allow(clippy::cast_precision_loss, reason = "what a run counts and times is far below 2^52")]

mod channel;
mod chat;
mod corpus;
mod day;
mod deliver;
mod encrypted_devices;
mod encrypted_group;
mod endpoints;
mod etcd;
mod fan_out;
mod files;
mod fleet;
mod idle;
mod inbox;
mod load;
mod machine;
mod nats;
mod overload;
mod paced;
mod payload;
mod pipeline;
mod processes;
mod read;
mod receipts;
mod reconnect;
mod report;
mod search;
mod search_cost;
mod send_rest;
mod send_socket;
mod streams;

pub use channel::{ChannelCosts, ChannelLoad, ChannelReport, CostRatio, OperationCost, channel};
pub use chat::{
    Chat, ChatEvent, ChatMode, ChatObserver, ChatReport, ChatTarget, DELIVERY_P95_MS, GROUP_SIZE_MAX, MessengerTarget,
    PAYLOAD_MIN, SEND_P95_MS, Workload, XmppTarget, chat,
};
pub use day::{DayCost, DayLoad, DayReport, KindCost, Population, UnchangedCost, day};
pub use deliver::{Deliver, DeliverReport, deliver};
pub use encrypted_group::{EncryptedGroup, EncryptedGroupReport, MessageCost, MethodReport, encrypted_group};
pub use endpoints::Endpoints;
pub use etcd::{EtcdLoad, put as etcd_put};
pub use fan_out::{FanOut, FanOutReport, fan_out};
pub use files::{Files, FilesReport, files};
pub use fleet::{Fleet, FleetConfig, FleetError, wait_ready};
pub use idle::{IdleReport, IdleSockets, idle_sockets, raise_file_limit};
pub use inbox::{InboxLoad, InboxReport, inbox};
pub use load::{Plan, Progress, on_own_thread};
pub use machine::Machine;
pub use nats::{NatsLoad, publish as nats_publish};
pub use overload::{Overload, OverloadReport, overload};
pub use paced::send_paced;
pub use payload::Payload;
pub use read::{ReadReport, Reads, reads};
pub use receipts::{ReceiptReport, Receipts, receipts};
pub use reconnect::{Reconnect, ReconnectReport, reconnect};
pub use report::{Latencies, Recorder, SendReport, compare, table};
pub use search::{QueryReport, Search, SearchProgress, SearchReport, search};
pub use search_cost::{SendCost, send_cost};
pub use send_rest::send_rest;
pub use send_socket::send_socket;
pub use streams::{StreamsLoad, StreamsReport, streams};

#[cfg(test)]
mod tests;
