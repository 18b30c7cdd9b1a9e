//! Shared memory page between the scheduler and the preloaded shim `machine.c`.
//!
//! Owns: that page, and what a process is started with for it to be there.
//! Must not know: what runs.

use crate::links::Topology;
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::time::Duration;

/// The most nodes that a simulation can have.
pub const NODES_MAX: u16 = 128;
/// The nodes, and one part for the clients and the network. `machine.c` has the same number.
pub const PARTS: usize = NODES_MAX as usize + 1;
/// The page's fields, eight bytes each, in the order of `struct page`.
const FIELD: usize = size_of::<i64>();
/// The offsets of those fields.
const WAKE: u64 = 3 * FIELD as u64;
const SAID: u64 = WAKE + FIELD as u64;
const PEERS: u64 = SAID + (PARTS * FIELD) as u64;
const WALLS: u64 = PEERS + 3 * FIELD as u64;
const PEER_IO: u64 = WALLS + (PARTS * FIELD) as u64;
/// The size of one part's [`PeerIo`] in the page.
const PEER_IO_BYTES: usize = 3 * FIELD;
const ALLOCATIONS: u64 = PEER_IO + (PARTS * PEER_IO_BYTES) as u64;
/// The size of one part's [`Allocations`] in the page.
const ALLOCATIONS_BYTES: usize = 2 * FIELD;
const ZONES: u64 = ALLOCATIONS + (PARTS * ALLOCATIONS_BYTES) as u64;
const LINK_IO: u64 = ZONES + FIELD as u64;
/// The size of one part's [`LinkIo`] in the page.
const LINK_IO_BYTES: usize = 3 * FIELD;

/// A part's calls to the system's allocator so far, including reallocations.
#[derive(Debug, Clone, Copy)]
pub struct Allocations {
    /// The number of calls.
    pub count: u64,
    /// The bytes that they requested.
    pub bytes: u64,
}

/// A node's connections to other nodes.
#[derive(Debug, Clone, Copy)]
pub struct PeerIo {
    /// Open connections, both dialed and accepted.
    pub open: u64,
    /// Writes to them so far.
    pub writes: u64,
    /// Bytes of those writes.
    pub bytes: u64,
}

/// The shares of a node's [`PeerIo`].
#[derive(Debug, Clone, Copy)]
pub struct LinkIo {
    /// Writes that have the size of an HTTP/2 ping, its response, or an event stream's heartbeat.
    pub keep_alives: u64,
    /// Writes to nodes in other zones.
    pub cross_zone_writes: u64,
    /// Bytes of those writes.
    pub cross_zone_bytes: u64,
}

/// The machine's page.
#[derive(Debug)]
pub struct Page {
    file: File,
}

/// How a part is once it rests.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Rest {
    /// When it has something to do again, if nobody says anything to it.
    pub wake: Duration,
    /// How often somebody has said something to it by then.
    pub said: i64,
}

impl Page {
    /// Makes one.
    ///
    /// # Errors
    /// What the file system says.
    pub fn make(path: &Path) -> io::Result<()> {
        std::fs::write(path, [0; LINK_IO as usize + PARTS * LINK_IO_BYTES])
    }

    /// Opens that of this process.
    ///
    /// # Errors
    /// What the file system says.
    pub fn open(path: &Path) -> io::Result<Self> {
        let file = File::options().read(true).write(true).open(path)?;
        Ok(Self { file })
    }

    /// From now on a part runs, for which it is no earlier than `now`, until it has nothing left to do before `end`: nodes by
    /// their numbers, and 0 for all around them.
    ///
    /// # Errors
    /// What the file system says.
    pub fn turn(&self, part: u16, now: Duration, end: Duration) -> io::Result<()> {
        let fields = [i64::from(part), nanoseconds(now), nanoseconds(end), 0];
        self.file.write_all_at(fields.map(i64::to_ne_bytes).as_flattened(), 0)
    }

    /// Looks how `part` is, which runs; `None` while it has something to do.
    ///
    /// # Errors
    /// What the file system says.
    pub fn look(&self, part: u16) -> io::Result<Option<Rest>> {
        let wake = self.field(WAKE)?;
        Ok((wake != 0).then(|| Rest { wake: Duration::from_nanos(wake.unsigned_abs()), said: self.said(part) }))
    }

    /// The number of network events that have reached a part.
    #[must_use]
    pub fn said(&self, part: u16) -> i64 {
        self.field(SAID + u64::from(part) * FIELD as u64).expect("the shim serves the page from memory")
    }

    /// A node's use of the peer ports that [`Self::lay_ways`] has declared.
    ///
    /// # Errors
    /// When the page cannot be read.
    pub fn peer_io(&self, node: u16) -> io::Result<PeerIo> {
        let start = PEER_IO + u64::from(node) * PEER_IO_BYTES as u64;
        let field = |index: u64| self.field(start + index * FIELD as u64).map(i64::unsigned_abs);
        Ok(PeerIo { open: field(0)?, writes: field(1)?, bytes: field(2)? })
    }

    /// Starts to count [`LinkIo`], for nodes that are assigned to this many zones in turn.
    ///
    /// # Errors
    /// When the page cannot be written.
    pub fn set_zones(&self, zones: u16) -> io::Result<()> {
        self.file.write_all_at(&i64::from(zones).to_ne_bytes(), ZONES)
    }

    /// A node's counts since [`Self::set_zones`].
    ///
    /// # Errors
    /// When the page cannot be read.
    pub fn link_io(&self, node: u16) -> io::Result<LinkIo> {
        let start = LINK_IO + u64::from(node) * LINK_IO_BYTES as u64;
        let field = |index: u64| self.field(start + index * FIELD as u64).map(i64::unsigned_abs);
        Ok(LinkIo { keep_alives: field(0)?, cross_zone_writes: field(1)?, cross_zone_bytes: field(2)? })
    }

    /// A node's allocations.
    ///
    /// # Errors
    /// When the page cannot be read.
    pub fn allocations(&self, node: u16) -> io::Result<Allocations> {
        let start = ALLOCATIONS + u64::from(node) * ALLOCATIONS_BYTES as u64;
        let field = |index: u64| self.field(start + index * FIELD as u64).map(i64::unsigned_abs);
        Ok(Allocations { count: field(0)?, bytes: field(1)? })
    }

    fn field(&self, offset: u64) -> io::Result<i64> {
        let mut bytes = [0; FIELD];
        self.file.read_exact_at(&mut bytes, offset)?;
        Ok(i64::from_ne_bytes(bytes))
    }

    /// Declares the peer ports, and redirects connections to the proxies of [`crate::links`].
    ///
    /// # Errors
    /// When the page cannot be written.
    pub fn lay_ways(&self, Topology { peers, nodes, proxied }: Topology) -> io::Result<()> {
        let fields = [peers, nodes, proxied].map(|field| i64::from(field).to_ne_bytes());
        self.file.write_all_at(fields.as_flattened(), PEERS)
    }

    /// The wall's clock of a part is wrong by so many nanoseconds.
    ///
    /// # Errors
    /// What the file system says.
    pub fn set_wall(&self, part: u16, ahead: i64) -> io::Result<()> {
        self.file.write_all_at(&ahead.to_ne_bytes(), WALLS + u64::from(part) * FIELD as u64)
    }
}

fn nanoseconds(time: Duration) -> i64 {
    i64::try_from(time.as_nanos()).unwrap_or(i64::MAX)
}
