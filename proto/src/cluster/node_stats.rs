//! Statistics of a node, as other nodes query them.
//!
//! Owns: what nodes tell each other of it.
//! Must not know: who counts, or who looks.
//! Invariants: counts are since the node's start, so that whoever asks twice knows what came in between; what is told is
//! bounded, however much is going on; of messages nothing is told but how many, how fast and in which threads.

use crate::ids::ThreadId;

crate::wire_struct! {
    /// See [`crate::rpc::NodeCall::NodeStats`].
    pub struct NodeStatsQuery {}
}

crate::wire_struct! {
    /// How a node is doing.
    pub struct NodeStats {
        /// Milliseconds since it began to count.
        1 => up_ms: u64,
        /// Requests that it answered.
        2 => requests: u64,
        /// Of those, the ones that failed for a reason of its own.
        3 => failed: u64,
        /// Devices that are registered at the shards it leads.
        4 => devices: u64,
        /// Left on its disk.
        5 => disk_free_bytes: Option<u64>,
        /// Until when its certificates are good.
        6 => certificates: Vec<CertificateEnd>,
        /// Messages that it took, by how long it took.
        7 => sends: Vec<Took>,
        /// The busiest threads, as far as their messages came through it.
        8 => threads: Vec<BusyThread>,
        /// Bytes of files that went through it, either way.
        9 => file_bytes: u64,
        /// Failures of the store of files.
        10 => file_errors: u64,
    }
}

crate::wire_struct! {
    /// Until when a listener's certificate is good.
    pub struct CertificateEnd {
        /// `client`, `admin` or `peer`.
        1 => listener: String,
        /// Seconds since the Unix epoch.
        2 => at_s: u64,
    }
}

crate::wire_struct! {
    /// Messages that took about as long.
    pub struct Took {
        /// Microseconds, at most.
        1 => us: u64,
        2 => count: u64,
    }
}

crate::wire_struct! {
    /// A thread in which much is said.
    pub struct BusyThread {
        1 => thread: ThreadId,
        /// Messages in an hour, if it goes on so; at least.
        2 => hourly: u64,
    }
}
