//! Profiles of users whose tokens come from outside.
//!
//! Owns: what a token's standard claims come to as a profile, and giving it to a user who has none.
//! Must not know: when that is found out; who reads profiles.
//! Invariants: a token changes nothing in an existing profile except the role; what a token says is bounded like what a user writes.

use super::{name, tidy};
use crate::actor::Actor;
use messenger_base::auth::PersonClaims;
use messenger_proto::backend::ManageUser;
use messenger_proto::error::Refusal;
use messenger_proto::limits::{PICTURE_MAX, PROFILE_NAME_MAX};
use messenger_proto::profile::{BeginProfile, Name, Profile};
use messenger_proto::user_roles::UserRole;

/// Gives the actor a profile of what its token says of it, unless it has one.
///
/// # Errors
/// The shard's refusal.
pub async fn begin(actor: Actor<'_>) -> Result<(), Refusal> {
    let mut profile = actor.identity.person.as_deref().map(of_claims).unwrap_or_default();
    profile.role = actor.identity.scopes.role().and_then(UserRole::stored);
    actor.do_once(BeginProfile { user: actor.identity.user.clone(), profile: Box::new(profile) }).await.map(drop)
}

/// Creates the actor's profile if it is missing, and stores the role that the token claims. After a failure, a later request tries again.
pub async fn introduce(actor: Actor<'_>) {
    let user = &actor.identity.user;
    if user.is_backend() {
        return;
    }
    let mut outcome = begin(actor).await;
    if let (Ok(()), role @ Some(_)) = (&outcome, actor.identity.scopes.role()) {
        outcome = actor.do_once(ManageUser { user: user.clone(), change: None, role, locked: None }).await.map(drop);
    }
    match (outcome, actor.revocations) {
        (Ok(()), Some(revocations)) => revocations.profile_created(actor.identity),
        (Ok(()), None) => {}
        (Err(refusal), _) => tracing::debug!(%refusal, "failed to create the profile of a new user"),
    }
}

/// What standard claims come to as a profile, without a username.
#[must_use]
pub fn of_claims(claims: &PersonClaims) -> Profile {
    let text = |claim: &Option<String>| claim.as_deref().and_then(tidy).map(cut);
    let (first, last) = (text(&claims.given_name), text(&claims.family_name));
    let both = || {
        let parts: Vec<&str> = [&first, &last].into_iter().flatten().map(String::as_str).collect();
        (!parts.is_empty()).then(|| cut(parts.join(" ")))
    };
    let display = text(&claims.name).or_else(both).or_else(|| text(&claims.nickname));
    let display = display.or_else(|| text(&claims.preferred_username));
    let named = |text: Option<String>| -> Option<Name> { text.map(name) };
    Profile {
        display_name: named(display),
        first_name: named(first),
        last_name: named(last),
        picture: claims.picture.clone().filter(|url| is_picture(url)),
        ..Profile::default()
    }
}

/// As much as a name may have.
fn cut(mut text: String) -> String {
    text.truncate(text.floor_char_boundary(PROFILE_NAME_MAX));
    text.truncate(text.trim_end().len());
    text
}

/// Whether a text is the URL of something that a client may show as a picture: nothing else than `https` and `http`, so that
/// none is a script.
#[must_use]
pub fn is_picture(url: &str) -> bool {
    let parsed: Option<http::Uri> = (url.len() <= PICTURE_MAX).then(|| url.parse().ok()).flatten();
    parsed.is_some_and(|url| {
        let is_web = url
            .scheme()
            .is_some_and(|scheme| *scheme == http::uri::Scheme::HTTPS || *scheme == http::uri::Scheme::HTTP);
        is_web && url.host().is_some_and(|host| !host.is_empty())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn claims() -> PersonClaims {
        PersonClaims {
            name: Some(" Ann \n Smith ".into()),
            given_name: Some("Ann".into()),
            family_name: Some("Smith".into()),
            nickname: None,
            preferred_username: Some("ann99".into()),
            picture: Some("https://example.com/ann.png".into()),
        }
    }

    fn shown(claims: &PersonClaims) -> Option<String> {
        of_claims(claims).display_name.map(|name| name.text)
    }

    #[test]
    fn a_profile_has_what_the_token_says() {
        let profile = of_claims(&claims());
        assert_eq!(profile.first_name, Some(name("Ann".into())));
        assert_eq!(profile.picture, claims().picture);
        assert!(profile.username.is_none(), "a username is unique, and taken by accounts alone");
        assert_eq!(shown(&claims()).as_deref(), Some("Ann Smith"));
        let unnamed = PersonClaims { name: Some(" ".into()), ..claims() };
        assert_eq!(shown(&unnamed).as_deref(), Some("Ann Smith"), "of both names");
        let nobody = PersonClaims { given_name: None, family_name: None, ..unnamed };
        assert_eq!(shown(&nobody).as_deref(), Some("ann99"));
        assert_eq!(of_claims(&PersonClaims::default()), Profile::default());
    }

    #[test]
    fn what_a_token_says_is_bounded() {
        let long = PersonClaims { name: Some("字 ".repeat(5_000)), ..claims() };
        let text = shown(&long).unwrap();
        assert!(text.len() <= PROFILE_NAME_MAX && tidy(&text) == Some(text.clone()), "{text:?}");
    }

    #[test]
    fn only_what_the_web_serves_is_a_picture() {
        for url in ["https://example.com/a.png?s=1", "http://10.0.0.1:8080/a"] {
            assert!(is_picture(url), "{url}");
        }
        let long = format!("https://example.com/{}", "a".repeat(PICTURE_MAX));
        for url in
            ["javascript:alert(1)", "data:image/png;base64,AA", "/a.png", "https://", "a b", "", "ftp://a/b", &long]
        {
            assert!(!is_picture(url), "{url}");
        }
    }
}
