//! End of a chat.
//!
//! Owns: what the chat waits for before it exits, and for how long.
//! Must not know: how anything looks, travels or is encrypted.
//! Invariants: every wait is bounded, and unsent messages stay in the key store.

use super::conversation::Conversation;
use super::error::ChatError;
use super::typing::Typing;
use messenger_client::messenger::{Activity, Event};
use std::time::Duration;
use tokio::time::{Instant, sleep_until, timeout};

/// Sends that are under way at the end are waited for this long.
const FAREWELL: Duration = Duration::from_secs(10);
/// And once they are committed, their place in the thread for this long, if nothing comes.
const ECHO: Duration = Duration::from_secs(2);
/// What a chat missed is read for this long after its input ended, and given up after [`FAREWELL`] without any of it.
const REPLAY_MAX: Duration = Duration::from_mins(10);
/// At the end of the input, a file that is on its way is waited for until it has not moved for this long.
const FILE_STOPPED: Duration = Duration::from_secs(90);

impl Conversation {
    /// Ends the chat once what was typed is sent; with `reads_on`, once what this device missed is shown, too, and its keys
    /// are published, so that it can be written to.
    pub(super) async fn leave(mut self, reads_on: bool) -> Result<(), ChatError> {
        self.tell_typing(Typing::stopped);
        if self.broken && self.queue.is_moving() {
            self.notice("sending queued messages for up to ten seconds; the rest will be sent next time");
        }
        let begun = Instant::now();
        let mut heard = begun;
        let mut is_running = true;
        loop {
            let is_busy = self.queue.is_moving() || (reads_on && !self.messenger.is_idle());
            let until = [
                (is_running && is_busy).then_some(begun + FAREWELL),
                self.transfers
                    .is_busy()
                    .then(|| if reads_on { self.transfers.moved_at() + FILE_STOPPED } else { begun + FAREWELL }),
                (is_running && !self.unshown.is_empty()).then(|| (begun + FAREWELL).min(Instant::now() + ECHO)),
                (is_running && reads_on && !self.is_caught_up).then(|| (begun + REPLAY_MAX).min(heard + FAREWELL)),
            ];
            let Some(until) = until.into_iter().flatten().max() else { break };
            tokio::select! {
                event = self.messenger.next_event(), if is_running => match event {
                    Some(event) => {
                        if is_from_server(&event) {
                            heard = Instant::now();
                        }
                        self.event(event).await?;
                    }
                    None => is_running = false,
                },
                step = self.transfers.next() => self.transferred(step).await?,
                () = sleep_until(until) => break,
            }
        }
        self.show_events().await?;
        if reads_on && !self.is_caught_up {
            self.show_backlog().await?;
            self.notice("sync did not finish: there may be more messages");
        }
        if self.transfers.is_busy() {
            self.notice("a file transfer was still in progress: the file was not sent or saved");
        }
        self.show_left();
        for id in std::mem::take(&mut self.unshown) {
            if let Some(record) = self.messenger.key_store().record(self.thread.id, id)? {
                self.show(&record);
            }
        }
        let limit = if self.broken { ECHO } else { FAREWELL };
        if !matches!(timeout(limit, self.messenger.back_up()).await, Ok(Ok(()))) {
            self.notice("the backup could not be updated; your latest messages may be only on this device");
        }
        Ok(())
    }

    /// Reports that the client has stopped, and returns the error to exit with.
    pub(super) async fn ended(mut self, error: ChatError) -> ChatError {
        self.show_left();
        let error = error.on(self.messenger.device_id());
        if self.console.terminal {
            // The editor holds the terminal until it has a line.
            self.notice(&format!("{error}; press Enter to exit"));
            self.console.lines.recv().await;
        }
        error
    }
}

/// Whether an event shows that the replay is making progress. Failed attempts to connect or send do not.
fn is_from_server(event: &Event) -> bool {
    !matches!(
        event,
        Event::State(_)
            | Event::Activity(Activity::Idle)
            | Event::Queued(_)
            | Event::Delayed { .. }
            | Event::Error { .. }
    )
}
