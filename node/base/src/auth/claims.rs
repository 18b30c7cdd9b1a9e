//! Claims of a verified token.
//!
//! Owns: reading the claims, and naming each one that is missing or wrong.
//! Must not know: signatures, clocks.
//! Invariants: all that is wrong is said at once; no value of a token is repeated.

use super::{KeySet, PersonClaims, Scopes};
use messenger_proto::accounts::ServerRole;
use messenger_proto::app::AppId;
use messenger_proto::ids::{DeviceId, MessageId, Millis, TenantId, UserId};
use messenger_proto::user_roles::UserRole;
use serde_json::{Map, Value};
use std::borrow::Cow;
use std::fmt;
use std::sync::Arc;

/// The claim that says what its bearer may do on the whole cluster.
pub(super) const ROLE: &str = "role";

/// The claim that names the app that a token is for (RFC 9068, section 2.2).
pub(super) const CLIENT: &str = "client_id";
/// The claim that names the user's tenant. Identity providers use shorter names for their own purposes.
pub(super) const TENANT: &str = "messenger_tenant";
/// The claim that names the user's [`UserRole`].
pub(super) const USER_ROLE: &str = "messenger_role";

/// A claim that is missing or wrong.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BadClaim {
    /// Its name in the token.
    pub name: Cow<'static, str>,
    /// What is wrong with it.
    pub what: Cow<'static, str>,
}

/// Every claim that is missing or wrong; at least one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BadClaims(pub Arc<[BadClaim]>);

impl fmt::Display for BadClaims {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (at, BadClaim { name, what }) in self.0.iter().enumerate() {
            write!(f, "{}{name} {what}", if at == 0 { "" } else { "; " })?;
        }
        Ok(())
    }
}

/// What a token says of its bearer.
#[derive(Debug)]
pub(super) struct Claims {
    pub(super) user: UserId,
    pub(super) device: DeviceId,
    pub(super) scopes: Scopes,
    pub(super) issued_at: Millis,
    pub(super) not_before: Option<Millis>,
    pub(super) expires_at: Millis,
    pub(super) role: ServerRole,
    /// The third party's app that it is for.
    pub(super) app: Option<AppId>,
}

impl Claims {
    /// Reads them, for whoever these keys are for.
    pub(super) fn read(claims: &Map<String, Value>, keys: &KeySet) -> Result<Self, BadClaims> {
        let mut reader = Reader { claims, bad: Vec::new() };
        reader.require("iss", |value| value == keys.issuer.as_str(), || format!("must be {}", keys.issuer));
        let audience = || format!("must be {}, or a list that contains it", keys.audience);
        reader.require("aud", |value| names(value, &keys.audience), audience);
        let user = reader.text(&keys.users.claim).and_then(|subject| {
            let user = keys.users.form.user(subject).ok();
            if user.is_none() {
                let what = "must be 1-64 characters from A-Z a-z 0-9 _ . ~ - and not me (the subject setting in the \
                            key file can map other values)";
                reader.complain(keys.users.claim.clone(), what);
            }
            user
        });
        let device = reader.text("did").and_then(|device| {
            let device = DeviceId::new(device).ok();
            if device.is_none() {
                reader.complain("did", "must be 1-64 characters from A-Z a-z 0-9 _ . ~ - and not me");
            } else if device.as_ref().is_some_and(DeviceId::is_backup) {
                reader.complain("did", "is reserved for the backup device");
            }
            device
        });
        let given = |name: &str| claims.get(name).is_some_and(|value| !value.is_null());
        let scope = if given("scope") { reader.text("scope") } else { Some("") };
        let (issued_at, expires_at) = (reader.time("iat"), reader.time("exp"));
        let not_before = if given("nbf") { reader.time("nbf") } else { None };
        // A tenant that is null or empty is an error, because ignoring it would place the user among other customers' users.
        let tenant = claims.contains_key(TENANT).then(|| {
            let what = "must be 1-64 characters from A-Z a-z 0-9 _ . ~ - and not me";
            reader.take(TENANT, |value| TenantId::new(value.as_str()?).ok(), what)
        });
        if tenant.is_none() && keys.requires_tenant {
            reader.complain(TENANT, "is missing, and this cluster requires it (auth.require_tenant)");
        }
        let user = user.map(|user| user.local_id().within(tenant.flatten().as_ref()));
        let user_role = claims.contains_key(USER_ROLE).then(|| {
            let what = "must be member, collaborator, contact or participant";
            reader.take(USER_ROLE, |value| UserRole::parse(value.as_str()?), what)
        });
        match (user, device, scope, issued_at, expires_at) {
            (Some(user), Some(device), Some(scope), Some(issued_at), Some(expires_at)) if reader.bad.is_empty() => {
                // Elsewhere the word may mean anything.
                let own = |name| claims.get(name).and_then(Value::as_str).filter(|_| keys.gives_roles);
                let role = own(ROLE).and_then(ServerRole::parse).unwrap_or_default();
                let app = own(CLIENT).and_then(|app| app.parse().ok());
                let scopes = Scopes::parse(scope).with_role(user_role.flatten());
                Ok(Self { user, device, scopes, issued_at, not_before, expires_at, role, app })
            }
            _ => Err(BadClaims(reader.bad.into())),
        }
    }
}

impl PersonClaims {
    /// Reads each claim with `text`, which returns `None` for a claim that is to be ignored.
    pub fn read(text: impl Fn(&str) -> Option<String>) -> Self {
        Self {
            name: text("name"),
            given_name: text("given_name"),
            family_name: text("family_name"),
            nickname: text("nickname"),
            preferred_username: text("preferred_username"),
            picture: text("picture"),
        }
    }
}

/// A token's claims about the person, if it has any. Claims that are not strings are ignored.
pub(super) fn person(claims: &Map<String, Value>) -> Option<PersonClaims> {
    let person = PersonClaims::read(|name| claims.get(name).and_then(Value::as_str).map(str::to_owned));
    (person != PersonClaims::default()).then_some(person)
}

/// Whether an audience names somebody, alone or among others.
fn names(audience: &Value, name: &str) -> bool {
    audience == name || audience.as_array().is_some_and(|several| several.iter().any(|one| one == name))
}

struct Reader<'a> {
    claims: &'a Map<String, Value>,
    bad: Vec<BadClaim>,
}

impl<'a> Reader<'a> {
    fn complain(&mut self, name: impl Into<Cow<'static, str>>, what: impl Into<Cow<'static, str>>) {
        self.bad.push(BadClaim { name: name.into(), what: what.into() });
    }

    fn take<T>(&mut self, name: &str, read: impl Fn(&'a Value) -> Option<T>, what: &'static str) -> Option<T> {
        let value = self.claims.get(name);
        let taken = value.and_then(read);
        if taken.is_none() {
            self.complain(name.to_owned(), if value.is_none() { "is missing" } else { what });
        }
        taken
    }

    fn require(&mut self, name: &'static str, fits: impl Fn(&Value) -> bool, what: impl Fn() -> String) {
        match self.claims.get(name) {
            Some(value) if fits(value) => {}
            Some(_) => self.complain(name, what()),
            None => self.complain(name, "is missing"),
        }
    }

    fn text(&mut self, name: &str) -> Option<&'a str> {
        self.take(name, Value::as_str, "must be a string")
    }

    fn time(&mut self, name: &str) -> Option<Millis> {
        self.take(name, |value| value.as_f64().map(numeric_date), "must be a number of seconds since the Unix epoch")
    }
}

/// Seconds since the epoch, perhaps with a fraction (RFC 7519, section 2), as milliseconds; the end of time at most.
fn numeric_date(seconds: f64) -> Millis {
    // A float cast saturates; a token's times are finite, as JSON's numbers are.
    #[allow(clippy::cast_sign_loss)]
    let ms = (seconds * 1000.0).round() as u64;
    Millis(ms.min(MessageId::MS_MAX))
}
