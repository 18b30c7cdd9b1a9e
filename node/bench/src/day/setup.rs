//! Creation of the users and threads of the benchmark of a day.
//!
//! Owns: creating the planned threads with their first messages, and giving each device its threads.
//! Must not know: what the devices do afterward.
//! Invariants: every run has new users. The first messages are not counted as deliveries of the day.

use super::DayLoad;
use super::device::{Device, Membership, message};
use super::population::{PlannedThread, ThreadKind};
use crate::fleet::{FleetError, run_name, user};
use crate::inbox::{post, unexpected};
use futures_util::{StreamExt, TryStreamExt, stream};
use messenger_client::Rest;
use messenger_proto::ids::{MessageId, ThreadId};
use serde_json::json;

/// The messages that each thread has before the day.
const MESSAGES: u64 = 2;
/// The threads that are created at the same time.
const CONCURRENCY: usize = 64;

/// Creates the threads, and returns one device for each user. The devices have not connected yet.
pub(super) async fn create(load: &DayLoad) -> Result<Vec<Device<'_>>, FleetError> {
    let (run, plan, users) = (run_name(), load.population.plan(), load.population.users);
    let devices = (0..users).map(|number| Device::new(load, user(&run, "u", number), number, MESSAGES));
    let mut devices = devices.collect::<Result<Vec<_>, _>>()?;
    let creations = plan
        .iter()
        .enumerate()
        .map(|(number, planned)| create_thread(&devices[planned.members[0]].rest, &run, number, planned));
    let created: Vec<_> = stream::iter(creations).buffered(CONCURRENCY).try_collect().await?;
    for (PlannedThread { kind, members }, (thread, last)) in plan.into_iter().zip(created) {
        let waking: Vec<usize> = members.iter().copied().filter(|member| *member < users).collect();
        for &member in &waking {
            let partner = members.iter().find(|other| kind == ThreadKind::OneToOne && **other != member);
            let partner = partner.map(|partner| user(&run, "u", *partner));
            let device = &mut devices[member];
            device.threads.push(Membership { thread, kind, partner, audience: waking.len() as u64 });
            let mut received = device.received.borrow_mut();
            received.newest.insert(thread, last);
            if member != members[0] {
                received.unread.insert(thread, last);
            }
        }
    }
    Ok(devices)
}

/// Returns the ids of the new thread and of its last message.
async fn create_thread(
    creator: &Rest,
    run: &str,
    number: usize,
    planned: &PlannedThread,
) -> Result<(ThreadId, MessageId), FleetError> {
    let others: Vec<String> =
        planned.members[1..].iter().map(|member| user(run, "u", *member).as_str().to_owned()).collect();
    let title = format!("bench-{run}-{number}");
    let body = match planned.kind {
        ThreadKind::OneToOne => json!({"type": "1_TO_1", "participants": others}),
        ThreadKind::Group => json!({"type": "GROUP", "title": title, "participants": others}),
        ThreadKind::Channel => {
            json!({"type": "CHANNEL", "visibility": "private", "title": title, "participants": others})
        }
    };
    let thread = post(creator, "/v1/threads", &body).await?;
    let mut last = String::new();
    for client_seq in 0..MESSAGES {
        last = post(creator, &format!("/v1/threads/{thread}/messages"), &message(planned.kind, client_seq)).await?;
    }
    Ok((thread.parse().map_err(unexpected)?, last.parse().map_err(unexpected)?))
}
