//! Accounts' names, passwords, tokens and codes, and the providers that vouch for people, as a node handles them.
//!
//! Owns: how they are prepared, compared and made; what the cluster signs with.
//! Must not know: HTTP, or what is stored of an account.
//! Invariants: no password, token or code is ever shown or logged; hashing waits in a bounded queue on threads of its own.

pub mod apps;
mod attempts;
pub mod device_tokens;
pub mod flows;
pub mod invite_codes;
pub mod invites;
mod keys;
pub mod ldap;
mod passwords;
mod providers;
pub mod registered_clients;
pub mod skeletons;
mod tokens;
pub mod two_factor;
pub mod unsubscribe;

pub use attempts::Attempt;
pub use keys::{escrow_secrets, escrowed_secrets, follow, new_secret, retire_secrets, ticket_keys};
pub use passwords::Passwords;
pub(crate) use providers::provider_identity;
pub use providers::saml::{Asserted, LogoutMessage, Relay, Saml, SamlCertificate, SamlStatus, Verdict};
pub use providers::{Logout, Person, Provider, ProviderError, Providers, ReturnedIssuer, Vouched};
pub use tokens::{AccessToken, Purpose, RefreshToken, Secrets};

use messenger_base::auth::Clock;
use messenger_base::config::AccountsConfig;
use messenger_erased::Opaque;
use messenger_outbound::mail::Mailer;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::meta::ClusterState;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use tokio::sync::watch;
use two_factor::encryption::TotpKeys;

/// What a node needs to let people with accounts in; a cheap handle to clone.
#[derive(Clone)]
pub struct Accounts(Opaque<Inner>);

struct Inner {
    config: AccountsConfig,
    cluster: watch::Receiver<Arc<ClusterState>>,
    clock: Clock,
    passwords: Passwords,
    mailer: Mailer,
    providers: Providers,
    directory: Option<ldap::Directory>,
    totp_keys: TotpKeys,
    /// Whether this node has seen every shard report that its usernames are indexed.
    are_usernames_indexed: AtomicBool,
}

impl Accounts {
    /// By this configuration, with the secrets of the cluster's record; `mailer` says whether codes can be mailed, and the
    /// `providers` are those of the configuration.
    #[must_use]
    pub fn new(
        config: AccountsConfig,
        cluster: watch::Receiver<Arc<ClusterState>>,
        clock: Clock,
        mailer: Mailer,
        providers: Providers,
    ) -> Self {
        let passwords = Passwords::new(config.hashes as usize);
        let (totp_keys, are_usernames_indexed) = (TotpKeys::default(), AtomicBool::new(false));
        let directory = config.ldap.as_deref().cloned().map(ldap::Directory::new);
        Self(Opaque::new(Inner {
            config,
            cluster,
            clock,
            passwords,
            mailer,
            providers,
            directory,
            totp_keys,
            are_usernames_indexed,
        }))
    }

    /// The keys that encrypt the secrets of authenticator apps.
    #[must_use]
    pub fn totp_keys(&self) -> &TotpKeys {
        &self.0.totp_keys
    }

    /// Whether all usernames from before version 9 are known to be indexed by their skeletons.
    #[must_use]
    pub fn are_usernames_indexed(&self) -> bool {
        self.0.are_usernames_indexed.load(Ordering::Acquire)
    }

    pub(crate) fn set_usernames_indexed(&self) {
        self.0.are_usernames_indexed.store(true, Ordering::Release);
    }

    /// The configuration.
    #[must_use]
    pub fn config(&self) -> &AccountsConfig {
        &self.0.config
    }

    /// What time it is.
    #[must_use]
    pub fn now(&self) -> messenger_proto::ids::Millis {
        (self.0.clock)()
    }

    /// Whether the cluster sends mail.
    #[must_use]
    pub fn mails(&self) -> bool {
        self.0.mailer.is_configured()
    }

    /// Whether the cluster mails digests of missed messages.
    #[must_use]
    pub fn sends_digests(&self) -> bool {
        self.0.mailer.digests().is_some()
    }

    /// Who else vouches for people.
    #[must_use]
    pub fn providers(&self) -> &Providers {
        &self.0.providers
    }

    /// The LDAP directory, if one is configured.
    #[must_use]
    pub fn directory(&self) -> Option<&ldap::Directory> {
        self.0.directory.as_ref()
    }

    /// The hashing of passwords.
    #[must_use]
    pub fn passwords(&self) -> &Passwords {
        &self.0.passwords
    }

    /// What tokens and codes are made with.
    ///
    /// # Errors
    /// [`ErrorCode::Unavailable`] before the cluster has any.
    pub fn secrets(&self) -> Result<Secrets, Refusal> {
        let cluster = self.0.cluster.borrow();
        Secrets::of(&cluster.signing_secrets)
            .ok_or_else(|| Refusal::new(ErrorCode::Unavailable, "the cluster has no signing secret yet; retry shortly"))
    }
}
