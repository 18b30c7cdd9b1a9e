//! Olm sessions with one other device.
//!
//! Owns: which session a message is read or written with, and their form at rest.
//! Must not know: stores, and what is inside a message.
//! Invariants: outside a replay, a message that a session has read is not read by it again; a failure changes nothing; there
//! are at most [`SESSIONS_MAX`], and the one that was used last is the one that writes.
//!
//! A session keeps the keys of the last 40 messages that it passed over. A replay brings thread after thread, so it may pass over
//! hundreds; until it is over, the session is also kept as it was before, which can read all of them, or what it began with.

use super::rows::SessionRow;
use crate::e2e::keys::identity::Believed;
use crate::store::StoreError;
use bytes::Bytes;
use vodozemac::olm::{Account, AccountPickle, OlmMessage, PreKeyMessage, Session, SessionConfig, SessionPickle};

/// Sessions with one device that are kept: two begin at once when both sides write first.
const SESSIONS_MAX: usize = 4;
/// A session that passes over more messages than this in a chain reads no more of it (vodozemac's `MAX_MESSAGE_GAP`).
pub(super) const GAP_MAX: u64 = 2_000;
/// After so many messages without an answer a new session takes over, so that no gap comes near [`GAP_MAX`].
pub(super) const UNANSWERED_MAX: u32 = 1_000;

fn config() -> SessionConfig {
    SessionConfig::version_1()
}

fn restore(pickle: &[u8]) -> Result<Session, StoreError> {
    let pickle: SessionPickle =
        crate::json::from_slice(pickle).map_err(|_| StoreError::Damaged("a session cannot be read"))?;
    Ok(Session::from_pickle(pickle))
}

fn keep(session: &Session) -> Result<SessionRow, StoreError> {
    let pickle = serde_json::to_vec(&session.pickle()).map_err(StoreError::database)?;
    Ok(SessionRow {
        id: session.session_id(),
        pickle: Bytes::from(pickle),
        before: None,
        begun_with: None,
        unanswered: 0,
    })
}

/// Reads what the session has passed over in a replay, and leaves it as it is.
fn read_behind(row: &SessionRow, message: &OlmMessage) -> Result<Option<Vec<u8>>, StoreError> {
    if let Some(before) = &row.before
        && let Ok(plaintext) = restore(before)?.decrypt(message)
    {
        return Ok(Some(plaintext));
    }
    let (Some(begun_with), OlmMessage::PreKey(message)) = (&row.begun_with, message) else { return Ok(None) };
    let begun = restore_account(begun_with)?.create_inbound_session(config(), message.identity_key(), message);
    Ok(begun.ok().map(|begun| begun.plaintext))
}

pub(super) fn restore_account(pickle: &[u8]) -> Result<Account, StoreError> {
    let pickle: AccountPickle =
        crate::json::from_slice(pickle).map_err(|_| StoreError::Damaged("the keys cannot be read"))?;
    Ok(Account::from_pickle(pickle))
}

pub(super) fn keep_account(account: &Account) -> Result<Bytes, StoreError> {
    serde_json::to_vec(&account.pickle()).map(Bytes::from).map_err(StoreError::database)
}

/// A session becomes the one that writes.
pub(super) fn add(sessions: &mut Vec<SessionRow>, row: SessionRow) {
    sessions.retain(|known| known.id != row.id);
    sessions.insert(0, row);
    sessions.truncate(SESSIONS_MAX);
}

/// Begins a session with a device whose bundle is believed; `None` when its keys are no good.
pub(super) fn begin(account: &Account, with: &Believed) -> Result<Option<SessionRow>, StoreError> {
    match account.create_outbound_session(config(), with.identity.agreement(), with.prekey) {
        Ok(session) => keep(&session).map(Some),
        Err(_) => Ok(None),
    }
}

/// Encrypts with the most recently used session; `None` if there is none. The argument of `plaintext` is true if the other
/// device has never replied in that session.
pub(super) fn encrypt<E: From<StoreError>>(
    sessions: &mut [SessionRow],
    plaintext: impl FnOnce(bool) -> Result<Vec<u8>, E>,
) -> Result<Option<OlmMessage>, E> {
    let Some(first) = sessions.first_mut() else { return Ok(None) };
    let mut session = restore(&first.pickle)?;
    let plaintext = plaintext(!session.has_received_message())?;
    let message = session.encrypt(plaintext).map_err(StoreError::database)?;
    let unanswered = u32::try_from(chain(&message).chain_index()).unwrap_or(u32::MAX).saturating_add(1);
    *first = SessionRow { pickle: keep(&session)?.pickle, unanswered, ..first.clone() };
    Ok(Some(message))
}

/// Reads with any of the sessions; `None` when none of them can. The one that could is the one that writes from now on.
pub(super) fn decrypt(
    sessions: &mut Vec<SessionRow>,
    message: &OlmMessage,
    in_replay: bool,
) -> Result<Option<Vec<u8>>, StoreError> {
    let wanted = session_of(message);
    for row in sessions.iter() {
        if wanted.as_ref().is_some_and(|id| *id != row.id) {
            continue;
        }
        let mut session = restore(&row.pickle)?;
        if let Ok(plaintext) = session.decrypt(message) {
            let before = row.before.clone().or_else(|| in_replay.then(|| row.pickle.clone()));
            let row = SessionRow { before, begun_with: row.begun_with.clone(), ..keep(&session)? };
            add(sessions, row);
            return Ok(Some(plaintext));
        }
        if let Some(plaintext) = read_behind(row, message)? {
            return Ok(Some(plaintext));
        }
    }
    Ok(None)
}

/// Whether the session that writes has gone without an answer for so long that another is to take over.
pub(super) fn is_worn(sessions: &[SessionRow]) -> bool {
    sessions.first().is_some_and(|row| row.unanswered >= UNANSWERED_MAX)
}

/// Whether one more would push out one of these sessions, which the replay that is under way may need: what it has brought says
/// nothing of the threads that are still to come.
pub(super) fn is_full(sessions: &[SessionRow]) -> bool {
    sessions.len() >= SESSIONS_MAX
}

/// A message's place in its chain is in the clear.
pub(super) fn chain(message: &OlmMessage) -> &vodozemac::olm::Message {
    match message {
        OlmMessage::Normal(message) => message,
        OlmMessage::PreKey(message) => message.message(),
    }
}

/// Which session a message begins, if it is one of the first.
fn session_of(message: &OlmMessage) -> Option<String> {
    match message {
        OlmMessage::PreKey(message) => Some(message.session_id()),
        OlmMessage::Normal(_) => None,
    }
}

pub(super) fn knows(sessions: &[SessionRow], message: &PreKeyMessage) -> bool {
    let id = message.session_id();
    sessions.iter().any(|row| row.id == id)
}

/// Takes up the session that another device began; its one-time key is used up with it. `None` when it cannot be.
pub(super) fn accept(
    account: &mut Account,
    message: &PreKeyMessage,
) -> Result<Option<(SessionRow, Vec<u8>)>, StoreError> {
    match account.create_inbound_session(config(), message.identity_key(), message) {
        Ok(created) => Ok(Some((keep(&created.session)?, created.plaintext))),
        Err(_) => Ok(None),
    }
}
