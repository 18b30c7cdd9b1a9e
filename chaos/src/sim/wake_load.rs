//! The load whose cost per wake is measured: users who reconnect, list their threads and count unread messages.
//!
//! Owns: the users, their groups, and the operations.
//! Must not know: what is counted.
//! Invariants: every thread has a message, which all members have received and read. No thread changes after the setup.

use super::chat_load::{DRAIN, NODES};
use super::world::World;
use messenger_tests::cluster::Endpoints;
use messenger_tests::device::{Device, text};
use std::rc::Rc;
use std::time::Duration;
use tokio::time::sleep;

/// The members of every group.
const MEMBERS: u16 = 4;
/// Long enough for the nodes to store the devices' positions, and to announce that the users are offline.
pub(super) const SETTLE: Duration = Duration::from_secs(15);

/// What a user does after waking.
#[derive(Debug, Clone, Copy)]
pub(super) enum Operation {
    /// Connects, reads until `caught_up`, acknowledges, and closes.
    Reconnect,
    /// `GET /v1/threads`.
    List,
    /// `GET /v1/unread`.
    Unread,
}

/// Users who share all of their groups, and are spread over the nodes.
pub(super) struct Users {
    devices: Rc<[Device]>,
    /// Further parameters of their connections.
    parameters: &'static str,
}

impl Users {
    /// Creates the users and this many groups.
    pub(super) fn create(world: &mut World, cluster: &Endpoints, threads: usize, parameters: &'static str) -> Self {
        let device = |number: u16| cluster.device(number % NODES + 1, &format!("user-{threads}-{number}"), "phone");
        let devices: Rc<[Device]> = (0..MEMBERS).map(device).collect();
        let devices = world.live(async move {
            let mut groups = Vec::new();
            for _ in 0..threads {
                groups.push(create_group(&devices).await);
            }
            for device in &*devices {
                read_all(device, &groups).await;
            }
            sleep(SETTLE).await;
            devices
        });
        Self { devices, parameters }
    }

    /// Runs an operation `repeats` times for each user, one at a time, and returns the number of operations.
    pub(super) fn run(&self, world: &mut World, operation: Operation, repeats: u64) -> u64 {
        let (devices, parameters) = (Rc::clone(&self.devices), self.parameters);
        world.live(async move {
            for device in (0..repeats).flat_map(|_| devices.iter()) {
                match operation {
                    Operation::Reconnect => {
                        assert_eq!(reconnect(device, parameters).await, 0, "messages were delivered again");
                    }
                    Operation::List => assert!(device.get("/v1/threads").await.expect(200)["threads"][0].is_object()),
                    Operation::Unread => assert_eq!(device.get("/v1/unread").await.expect(200)["unread_count"], 0),
                }
            }
            sleep(DRAIN).await;
        });
        u64::from(MEMBERS) * repeats
    }
}

/// Returns the ids of a new group and of its message.
async fn create_group(devices: &[Device]) -> (String, String) {
    let others: Vec<&str> = devices[1..].iter().map(|device| device.user.as_str()).collect();
    let thread = devices[0].group("Team", &others).await;
    let message = text(&devices[0].send(&thread, "Hello").await, "id");
    (thread, message)
}

async fn read_all(device: &Device, groups: &[(String, String)]) {
    reconnect(device, "").await;
    for (thread, message) in groups {
        device.read(thread, message).await;
    }
}

/// Returns the number of messages that were replayed.
async fn reconnect(device: &Device, parameters: &str) -> usize {
    let mut socket = device.connect_with(parameters).await;
    let frames = socket.catch_up().await;
    socket.ack(frames.last().expect("`caught_up` is a frame")).await;
    socket.close().await;
    frames.iter().filter(|frame| frame["t"] == "msg").count()
}
