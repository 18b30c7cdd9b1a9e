//! Authentication of a realtime connection.
//!
//! Owns: which token opens a connection, renewing it before it expires, and when a rejection is final.
//! Must not know: where tokens come from.
//! Invariants: a token source that can renew is asked once for a replacement before the connection ends.

use super::{Connected, Over, Task};
use crate::error::ClientError;
use crate::live::EndReason;
use crate::socket::{CloseReason, Socket, SocketConfig};
use crate::token::{accepted_life_of, life_of};
use serde_json::json;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout};

/// The minimum time between two renewals, however short-lived the tokens are.
const RENEWAL_PAUSE: Duration = Duration::from_secs(1);
/// The `request_id` of `auth` frames.
const RENEWAL: &str = "renewal";
/// The time that a token source has to provide a token.
const TOKEN_LIMIT: Duration = Duration::from_secs(30);

pub(super) fn auth_frame(token: &str) -> String {
    json!({ "t": "auth", "request_id": RENEWAL, "token": token }).to_string()
}

impl Task {
    /// Opens a socket with the token of the last connection, if it is remembered and still accepted, and otherwise with the next one.
    pub(super) async fn sign_in(&mut self, at: usize) -> Result<(Socket, Arc<str>), Over> {
        let remembered = self.token.clone().filter(|token| life_of(token).is_some_and(|life| !life.is_zero()));
        if let Some(token) = remembered {
            match self.open(at, &token).await? {
                Err(ClientError::Refused(problem)) if problem.status == 401 => {
                    (self.token, self.stale_token) = (None, Some(token));
                }
                opened => return self.opened(opened, token),
            }
        }
        let token = match self.next_token(self.stale_token.as_deref()).await? {
            Ok(token) => token,
            Err(error) if error.retryable() => return Err(self.broken_by(&error)),
            Err(ClientError::Token(reason)) => return Err(Over::Ended(EndReason::Unauthenticated(reason))),
            Err(error) => return Err(Over::Ended(EndReason::Unauthenticated(error.to_string()))),
        };
        self.stale_token = None;
        let opened = self.open(at, &token).await?;
        self.opened(opened, token)
    }

    async fn next_token(&self, stale: Option<&str>) -> Result<Result<Arc<str>, ClientError>, Over> {
        tokio::select! {
            biased;
            token = timeout(TOKEN_LIMIT, self.config.token.provide(stale)) => {
                Ok(token.unwrap_or(Err(ClientError::TimedOut(TOKEN_LIMIT))))
            }
            () = self.events.closed() => Err(Over::Closed),
            () = self.closing.notified() => Err(Over::Closed),
        }
    }

    /// Opens a socket with a token. The connection ends if the device was deleted and must not come back by itself.
    async fn open(&mut self, at: usize, token: &Arc<str>) -> Result<Result<Socket, ClientError>, Over> {
        let (position, last_seen) = self.present_position();
        let config = SocketConfig {
            server: self.config.servers.at(at).clone(),
            token: Arc::clone(token),
            device: self.config.device.clone(),
            last_seen,
            limit: self.config.handshake,
        };
        let socket = tokio::select! {
            socket = Socket::connect_at(&config, None, position.as_deref()) => socket,
            () = self.events.closed() => return Err(Over::Closed),
            () = self.closing.notified() => return Err(Over::Closed),
        };
        match socket {
            Err(ClientError::Refused(problem)) if problem.is_deletion() && !self.config.token.revives() => {
                Err(Over::Ended(EndReason::Unauthenticated(problem.to_string())))
            }
            socket => Ok(socket),
        }
    }

    fn opened(&mut self, opened: Result<Socket, ClientError>, token: Arc<str>) -> Result<(Socket, Arc<str>), Over> {
        match opened {
            Ok(socket) => {
                self.keep(&token);
                Ok((socket, token))
            }
            Err(ClientError::Refused(problem)) if problem.status == 401 => {
                Err(self.token_refused(token, problem.to_string()))
            }
            Err(ClientError::Refused(problem)) if !problem.retryable() => Err(Over::Ended(EndReason::Refused(problem))),
            Err(error) => Err(self.broken_by(&error)),
        }
    }

    fn broken_by(&mut self, error: &ClientError) -> Over {
        if self.supervision.is_some() {
            // The renewed token can expire during an outage, so its rejection must not count as the second in a row.
            self.refused_tokens = 0;
        }
        let limit = error.problem().filter(|problem| problem.status == 429 && self.supervision.is_some());
        self.not_before = limit.map(|problem| Instant::now() + problem.required_pause());
        Over::Broken(error.to_string())
    }

    /// Remembers the connection's token.
    fn keep(&mut self, token: &Arc<str>) {
        self.token = (!self.config.token.revives()).then(|| Arc::clone(token));
    }

    /// Handles a connection that the server closed because of its token. Presenting the token again reveals the reason.
    pub(super) async fn signed_out(&mut self, connected: &Connected, reason: &CloseReason) -> Over {
        if let Some(token) = self.token.clone()
            && let Err(over) = self.open(self.config.servers.favourite(), &token).await
        {
            return over;
        }
        self.token_refused(Arc::clone(&connected.token), reason.to_string())
    }

    /// When to replace a token: after three quarters of its life, if there can be another.
    pub(super) fn renewal_of(&self, token: &str) -> Option<Instant> {
        let life = if self.supervision.is_some() { accepted_life_of(token) } else { life_of(token) };
        let life = life.filter(|_| self.config.token.renews())?;
        Instant::now().checked_add((life / 4 * 3).max(RENEWAL_PAUSE))
    }

    /// Gives the connection a new token. If there is none, or the server rejects it, the connection lasts as long as its current
    /// token, and another one is then opened.
    pub(super) async fn renew(&mut self, connected: &mut Connected) -> Result<(), Over> {
        connected.renew_at = None;
        let Ok(token) = self.next_token(Some(&connected.token)).await? else { return Ok(()) };
        connected.renew_at = self.renewal_of(&token);
        self.keep(&token);
        connected.token = token;
        Ok(connected.socket.send_text(auth_frame(&connected.token)).await?)
    }

    /// A source that can renew its token gets one more attempt.
    fn token_refused(&mut self, token: Arc<str>, detail: String) -> Over {
        self.refused_tokens += 1;
        self.stale_token = Some(token);
        if self.config.token.renews() && self.refused_tokens < 2 {
            Over::Broken(detail)
        } else {
            Over::Ended(EndReason::Unauthenticated(detail))
        }
    }
}
