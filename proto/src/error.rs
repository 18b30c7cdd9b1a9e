//! Error codes: one vocabulary for commands, queries, REST and realtime.
//!
//! Owns: for every code its HTTP status, whether a retry may help, and whether it may have had effects.
//! Must not know: how an error is rendered.
//! Invariants: the matches are exhaustive, so a new code cannot go without its answers; codes are never reused.

mod refusal;

pub use refusal::{FINALIZE, Refusal};

crate::wire_code! {
    /// Why a request was not carried out.
    pub enum ErrorCode {
        1 => InvalidRequest = "invalid_request",
        2 => InvalidCursor = "invalid_cursor",
        3 => Unauthenticated = "unauthenticated",
        4 => TokenExpired = "token_expired",
        5 => MissingScope = "missing_scope",
        6 => Forbidden = "forbidden",
        7 => NotAMember = "not_a_member",
        8 => NotFound = "not_found",
        9 => MethodNotAllowed = "method_not_allowed",
        10 => NotAGroup = "not_a_group",
        11 => ThreadFull = "thread_full",
        12 => DuplicateClientSeq = "duplicate_client_seq",
        13 => IdempotencyKeyReused = "idempotency_key_reused",
        14 => IdempotencyKeyRequired = "idempotency_key_required",
        15 => BodyTooLarge = "body_too_large",
        16 => CiphertextTooLarge = "ciphertext_too_large",
        17 => UnsupportedMediaType = "unsupported_media_type",
        18 => UpgradeRequired = "upgrade_required",
        19 => RateLimited = "rate_limited",
        20 => Overloaded = "overloaded",
        21 => Unavailable = "unavailable",
        22 => OutcomeUnknown = "outcome_unknown",
        23 => Internal = "internal",
        24 => HeadersTooLarge = "headers_too_large",
        25 => Conflict = "conflict",
        26 => ChangeWindowClosed = "change_window_closed",
        27 => MessageDeleted = "message_deleted",
        28 => TooManyReactions = "too_many_reactions",
        29 => TooManyPins = "too_many_pins",
        40 => PrekeysExhausted = "prekeys_exhausted",
        41 => KeyConflict = "key_conflict",
        42 => TooManyDevices = "too_many_devices",
        43 => StaleRegistration = "stale_registration",
        44 => TooManyPrekeys = "too_many_prekeys",
        45 => DeviceRevoked = "device_revoked",
        46 => DeviceMismatch = "device_mismatch",
        47 [Compatible] => HistoryChanged = "history_changed",
        50 => PresenceHidden = "presence_hidden",
        60 => TooManyBlocks = "too_many_blocks",
        70 => Suspended = "suspended",
        80 => UsernameTaken = "username_taken",
        81 => EmailTaken = "email_taken",
        82 => WrongCredentials = "wrong_credentials",
        83 => RegistrationClosed = "registration_closed",
        84 => InvalidInvitation = "invalid_invitation",
        85 => InvalidRefreshToken = "invalid_refresh_token",
        86 => InvalidCode = "invalid_code",
        95 => NotAPair = "not_a_pair",
        96 => ContactRefused = "contact_refused",
        105 => AccountDeleted = "account_deleted",
        106 => UserDeleted = "user_deleted",
        110 => InvalidSignIn = "invalid_sign_in",
        111 => ProviderUnavailable = "provider_unavailable",
        112 => IdentityTaken = "identity_taken",
        113 => LastSignIn = "last_sign_in",
        120 => QuotaExceeded = "quota_exceeded",
        132 => StorageFull = "storage_full",
        133 => StorageUnavailable = "storage_unavailable",
        134 => RangeNotSatisfiable = "range_not_satisfiable",
        135 => AssetProcessing = "asset_processing",
        137 => ChecksumMismatch = "checksum_mismatch",
        138 => ForbiddenFile = "forbidden_file",
        139 => PreconditionFailed = "precondition_failed",
        220 => FileMissing = "file_missing",
        221 => MetadataNotRemoved = "metadata_not_removed",
        230 => NotSearchable = "not_searchable",
        340 => Banned = "banned",
        341 => LastAdmin = "last_admin",
        430 => TwoFactorRequired = "two_factor_required",
        431 => InvalidChallenge = "invalid_challenge",
        620 => ChannelNameTaken = "channel_name_taken",
        640 => PollClosed = "poll_closed",
        660 => SlowMode = "slow_mode",
        720 => UserGroupExists = "user_group_exists",
        721 => UserGroupManaged = "user_group_managed",
        722 => UserGroupLimit = "user_group_limit",
        810 => BotUnavailable = "bot_unavailable",
        811 => InteractionExpired = "interaction_expired",
    }
}

impl ErrorCode {
    /// The HTTP status.
    #[must_use]
    #[allow(clippy::too_many_lines, reason = "one line per error code")]
    pub fn status(self) -> u16 {
        match self {
            Self::InvalidRequest | Self::InvalidCursor | Self::IdempotencyKeyRequired => 400,
            Self::Unauthenticated
            | Self::TokenExpired
            | Self::DeviceRevoked
            | Self::Suspended
            | Self::AccountDeleted
            | Self::WrongCredentials
            | Self::InvalidRefreshToken => 401,
            Self::MissingScope
            | Self::Forbidden
            | Self::NotAMember
            | Self::ChangeWindowClosed
            | Self::PresenceHidden
            | Self::RegistrationClosed
            | Self::InvalidInvitation
            | Self::InvalidCode
            | Self::Banned
            | Self::InvalidSignIn
            | Self::TwoFactorRequired
            | Self::InvalidChallenge
            | Self::ContactRefused => 403,
            Self::NotFound => 404,
            Self::MethodNotAllowed => 405,
            Self::NotAGroup
            | Self::NotAPair
            | Self::ThreadFull
            | Self::DuplicateClientSeq
            | Self::Conflict
            | Self::MessageDeleted
            | Self::PollClosed
            | Self::BotUnavailable
            | Self::TooManyReactions
            | Self::TooManyPins
            | Self::KeyConflict
            | Self::TooManyDevices
            | Self::StaleRegistration
            | Self::HistoryChanged
            | Self::TooManyPrekeys
            | Self::DeviceMismatch
            | Self::TooManyBlocks
            | Self::UserDeleted
            | Self::UsernameTaken
            | Self::ChannelNameTaken
            | Self::UserGroupExists
            | Self::UserGroupManaged
            | Self::UserGroupLimit
            | Self::EmailTaken
            | Self::IdentityTaken
            | Self::LastSignIn
            | Self::LastAdmin
            | Self::MetadataNotRemoved
            | Self::NotSearchable
            | Self::QuotaExceeded => 409,
            Self::FileMissing | Self::InteractionExpired => 410,
            Self::PreconditionFailed => 412,
            Self::BodyTooLarge | Self::CiphertextTooLarge => 413,
            Self::UnsupportedMediaType => 415,
            Self::RangeNotSatisfiable => 416,
            Self::IdempotencyKeyReused | Self::ForbiddenFile => 422,
            Self::UpgradeRequired => 426,
            Self::RateLimited | Self::SlowMode => 429,
            Self::HeadersTooLarge => 431,
            // As tus has it.
            Self::ChecksumMismatch => 460,
            Self::Internal => 500,
            Self::Overloaded
            | Self::Unavailable
            | Self::OutcomeUnknown
            | Self::PrekeysExhausted
            | Self::ProviderUnavailable
            | Self::StorageUnavailable
            | Self::AssetProcessing => 503,
            Self::StorageFull => 507,
        }
    }

    /// Whether the same request may succeed when it is sent again.
    #[must_use]
    #[allow(clippy::too_many_lines, reason = "one line per error code")]
    pub fn retryable(self) -> bool {
        match self {
            Self::RateLimited
            | Self::SlowMode
            | Self::Overloaded
            | Self::Unavailable
            | Self::OutcomeUnknown
            | Self::Internal
            | Self::ProviderUnavailable
            | Self::StorageFull
            | Self::StorageUnavailable
            | Self::AssetProcessing
            | Self::ChecksumMismatch => true,
            Self::InvalidRequest
            | Self::InvalidCursor
            | Self::IdempotencyKeyRequired
            | Self::Unauthenticated
            | Self::TokenExpired
            | Self::MissingScope
            | Self::Forbidden
            | Self::NotAMember
            | Self::NotFound
            | Self::MethodNotAllowed
            | Self::NotAGroup
            | Self::NotAPair
            | Self::ContactRefused
            | Self::ThreadFull
            | Self::DuplicateClientSeq
            | Self::Conflict
            | Self::ChangeWindowClosed
            | Self::MessageDeleted
            | Self::PollClosed
            | Self::BotUnavailable
            | Self::InteractionExpired
            | Self::TooManyReactions
            | Self::TooManyPins
            | Self::PresenceHidden
            | Self::PrekeysExhausted
            | Self::KeyConflict
            | Self::TooManyDevices
            | Self::StaleRegistration
            | Self::HistoryChanged
            | Self::TooManyPrekeys
            | Self::TooManyBlocks
            | Self::DeviceRevoked
            | Self::DeviceMismatch
            | Self::Suspended
            | Self::BodyTooLarge
            | Self::CiphertextTooLarge
            | Self::UnsupportedMediaType
            | Self::IdempotencyKeyReused
            | Self::UpgradeRequired
            | Self::UsernameTaken
            | Self::ChannelNameTaken
            | Self::UserGroupExists
            | Self::UserGroupManaged
            | Self::UserGroupLimit
            | Self::EmailTaken
            | Self::WrongCredentials
            | Self::RegistrationClosed
            | Self::InvalidInvitation
            | Self::InvalidRefreshToken
            | Self::InvalidCode
            | Self::Banned
            | Self::InvalidSignIn
            | Self::TwoFactorRequired
            | Self::InvalidChallenge
            | Self::IdentityTaken
            | Self::LastSignIn
            | Self::LastAdmin
            | Self::QuotaExceeded
            | Self::RangeNotSatisfiable
            | Self::ForbiddenFile
            | Self::FileMissing
            | Self::MetadataNotRemoved
            | Self::NotSearchable
            | Self::PreconditionFailed
            | Self::AccountDeleted
            | Self::UserDeleted
            | Self::HeadersTooLarge => false,
        }
    }

    /// Whether the request may have been carried out all the same.
    #[must_use]
    #[allow(clippy::too_many_lines, reason = "one line per error code")]
    pub fn may_have_had_effects(self) -> bool {
        match self {
            Self::OutcomeUnknown | Self::Internal | Self::BotUnavailable => true,
            Self::InvalidRequest
            | Self::InvalidCursor
            | Self::Unauthenticated
            | Self::TokenExpired
            | Self::MissingScope
            | Self::Forbidden
            | Self::NotAMember
            | Self::NotFound
            | Self::MethodNotAllowed
            | Self::NotAGroup
            | Self::NotAPair
            | Self::ContactRefused
            | Self::ThreadFull
            | Self::DuplicateClientSeq
            | Self::IdempotencyKeyReused
            | Self::IdempotencyKeyRequired
            | Self::BodyTooLarge
            | Self::CiphertextTooLarge
            | Self::UnsupportedMediaType
            | Self::UpgradeRequired
            | Self::RateLimited
            | Self::SlowMode
            | Self::Overloaded
            | Self::Unavailable
            | Self::HeadersTooLarge
            | Self::Conflict
            | Self::ChangeWindowClosed
            | Self::MessageDeleted
            | Self::PollClosed
            | Self::InteractionExpired
            | Self::TooManyReactions
            | Self::TooManyPins
            | Self::PrekeysExhausted
            | Self::KeyConflict
            | Self::TooManyDevices
            | Self::StaleRegistration
            | Self::HistoryChanged
            | Self::TooManyPrekeys
            | Self::DeviceRevoked
            | Self::DeviceMismatch
            | Self::PresenceHidden
            | Self::TooManyBlocks
            | Self::UsernameTaken
            | Self::ChannelNameTaken
            | Self::UserGroupExists
            | Self::UserGroupManaged
            | Self::UserGroupLimit
            | Self::EmailTaken
            | Self::WrongCredentials
            | Self::RegistrationClosed
            | Self::InvalidInvitation
            | Self::InvalidRefreshToken
            | Self::InvalidCode
            | Self::Banned
            | Self::InvalidSignIn
            | Self::TwoFactorRequired
            | Self::InvalidChallenge
            | Self::ProviderUnavailable
            | Self::IdentityTaken
            | Self::LastSignIn
            | Self::LastAdmin
            | Self::QuotaExceeded
            | Self::RangeNotSatisfiable
            | Self::ForbiddenFile
            | Self::PreconditionFailed
            | Self::ChecksumMismatch
            | Self::FileMissing
            | Self::MetadataNotRemoved
            | Self::NotSearchable
            | Self::StorageFull
            | Self::StorageUnavailable
            | Self::AssetProcessing
            | Self::AccountDeleted
            | Self::UserDeleted
            | Self::Suspended => false,
        }
    }

    /// A short title, the same for every occurrence.
    #[must_use]
    #[allow(clippy::too_many_lines, reason = "one line per error code")]
    pub fn title(self) -> &'static str {
        match self {
            Self::InvalidRequest => "The request is not valid",
            Self::InvalidCursor => "The cursor is not valid for this list",
            Self::IdempotencyKeyRequired => "An Idempotency-Key header is required",
            Self::Unauthenticated => "A valid bearer token is required",
            Self::TokenExpired => "The token has expired",
            Self::MissingScope => "The token lacks a required scope",
            Self::Forbidden => "Not allowed",
            Self::NotAMember => "Not a participant of the thread",
            Self::NotFound => "Not found",
            Self::MethodNotAllowed => "The method is not allowed here",
            Self::Banned => "The user is banned from the thread",
            Self::LastAdmin => "The last admin cannot be dismissed",
            Self::NotAGroup => "The thread is not a group",
            Self::NotAPair => "The thread is not a 1:1",
            Self::ContactRefused => "The user does not accept new threads from you",
            Self::ThreadFull => "The thread has reached its participant limit",
            Self::DuplicateClientSeq => "This client_seq was already used",
            Self::Conflict => "The request conflicts with the current state",
            Self::ChangeWindowClosed => "The message is too old to be changed",
            Self::MessageDeleted => "The message was deleted",
            Self::PollClosed => "The poll is closed",
            Self::BotUnavailable => "The bot did not respond",
            Self::InteractionExpired => "The interaction has expired",
            Self::TooManyReactions => "There are too many reactions",
            Self::PresenceHidden => "Presence is hidden",
            Self::TooManyPins => "There are too many pinned messages",
            Self::PrekeysExhausted => "No device has prekeys left",
            Self::KeyConflict => "Another key has this key_id",
            Self::TooManyDevices => "The user has too many devices",
            Self::StaleRegistration => "The registration is no longer valid",
            Self::HistoryChanged => "The server has a different history",
            Self::TooManyPrekeys => "The device has too many stored one-time keys",
            Self::DeviceRevoked => "The credential was revoked",
            Self::DeviceMismatch => "The envelopes do not match the current devices",
            Self::Suspended => "The user or device is suspended",
            Self::TooManyBlocks => "The user has blocked too many users",
            Self::AccountDeleted => "The account was deleted",
            Self::UserDeleted => "The other user's account was deleted",
            Self::ChannelNameTaken => "The channel name is taken",
            Self::UserGroupExists => "The user group's handle or name is taken",
            Self::UserGroupManaged => "The user group is managed elsewhere",
            Self::UserGroupLimit => "A limit on user groups is reached",
            Self::UsernameTaken => "The username is taken",
            Self::EmailTaken => "The email address is taken",
            Self::WrongCredentials => "The name or password is incorrect",
            Self::RegistrationClosed => "Registration is closed",
            Self::InvalidInvitation => "The invitation is not valid",
            Self::InvalidRefreshToken => "The refresh token is not valid",
            Self::InvalidCode => "The code is not valid",
            Self::TwoFactorRequired => "A second factor is required",
            Self::InvalidChallenge => "The challenge or confirmation is not valid",
            Self::InvalidSignIn => "The sign-in with the provider is not valid",
            Self::ProviderUnavailable => "The provider is unavailable",
            Self::IdentityTaken => "Another account has this identity",
            Self::LastSignIn => "The last sign-in method cannot be removed",
            Self::QuotaExceeded => "The quota is exceeded",
            Self::RangeNotSatisfiable => "The requested range is outside the file",
            Self::ChecksumMismatch => "The content does not match its checksum",
            Self::ForbiddenFile => "This file is not allowed",
            Self::FileMissing => "The file is missing from storage",
            Self::MetadataNotRemoved => "The file's metadata could not be removed",
            Self::NotSearchable => "The server cannot search an encrypted thread",
            Self::PreconditionFailed => "A precondition of the request is not met",
            Self::StorageFull => "File storage is full",
            Self::StorageUnavailable => "File storage is unavailable",
            Self::AssetProcessing => "The file is being processed",
            Self::BodyTooLarge => "The request body is too large",
            Self::CiphertextTooLarge => "The ciphertext is too large",
            Self::UnsupportedMediaType => "The content type is not supported",
            Self::IdempotencyKeyReused => "The Idempotency-Key was used with a different request",
            Self::UpgradeRequired => "A WebSocket upgrade is required",
            Self::RateLimited => "Too many requests",
            Self::SlowMode => "The channel is in slow mode",
            Self::HeadersTooLarge => "The request headers are too large",
            Self::Internal => "Internal error",
            Self::Overloaded => "The server is overloaded",
            Self::Unavailable => "The request was not accepted",
            Self::OutcomeUnknown => "The outcome is unknown",
        }
    }
}

/// The detail of a problem document whose `errors` say all there is to say.
pub const FIELDS_DETAIL: &str = "Some fields are not valid; see errors.";

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::{Field, read_key, read_varint};
    use bytes::Bytes;

    #[test]
    fn codes_are_listed_in_order_and_never_twice() {
        let number = |code: &ErrorCode| {
            let mut bytes = Vec::new();
            code.write(1, &mut bytes);
            let mut bytes = Bytes::from(bytes);
            let (_, wire_type) = read_key(&mut bytes).unwrap().unwrap();
            read_varint(wire_type, &mut bytes).unwrap()
        };
        let numbers: Vec<u64> = ErrorCode::ALL.iter().map(number).collect();
        assert!(numbers.is_sorted_by(|a, b| a < b), "{numbers:?}");
    }
}
