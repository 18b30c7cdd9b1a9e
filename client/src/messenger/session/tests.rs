//! Tests of token rotation, token providers and the identity in a token.

use super::external::{Claimed, Provided};
use super::refresh::{Session, Tokens};
use crate::error::{ClientError, Problem};
use crate::messenger::{DeviceStore, Messenger, Options};
use crate::token::Mint;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use proptest::prelude::*;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};

type Request = (String, oneshot::Sender<Result<Tokens, ClientError>>);

fn tokens(generation: u32) -> Tokens {
    Tokens { access: format!("a{generation}"), refresh: format!("r{generation}"), is_refreshing: false }
}

fn refused(status: u16, code: &str) -> ClientError {
    ClientError::Refused(Box::new(Problem::local(status, code, "Rejected")))
}

/// A stored session whose refresh requests the test answers.
struct Fixture {
    session: Session,
    store: DeviceStore,
    requests: mpsc::UnboundedReceiver<Request>,
    _directory: tempfile::TempDir,
}

impl Fixture {
    async fn new(stored: Tokens) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let options = Options::from_urls(&["http://127.0.0.1:1"], directory.path()).unwrap();
        let store = DeviceStore::open(&options).await.unwrap();
        stored.save(&store).unwrap();
        let (sender, requests) = mpsc::unbounded_channel();
        let session = Session::new(
            store.clone(),
            stored,
            Arc::new(move |token| {
                let (reply, response) = oneshot::channel();
                sender.send((token, reply)).unwrap();
                Box::pin(async { response.await.unwrap() })
            }),
        );
        Self { session, store, requests, _directory: directory }
    }

    fn reject(&self, token: &'static str) -> tokio::task::JoinHandle<Result<String, ClientError>> {
        let session = self.session.clone();
        tokio::spawn(async move { session.provide(Some(token)).await })
    }

    async fn request(&mut self, expected: &str) -> oneshot::Sender<Result<Tokens, ClientError>> {
        let (token, reply) =
            tokio::time::timeout(Duration::from_secs(30), self.requests.recv()).await.unwrap().unwrap();
        assert_eq!(token, expected);
        reply
    }

    async fn respond(&mut self, expected: &str, response: Result<Tokens, ClientError>) {
        assert!(self.request(expected).await.send(response).is_ok());
    }

    fn stored(&self) -> Option<(String, bool)> {
        Tokens::load(&self.store).unwrap().map(|tokens| (tokens.refresh, tokens.is_refreshing))
    }
}

#[tokio::test]
async fn concurrent_rejections_cause_one_refresh_that_is_stored_first() {
    let mut fixture = Fixture::new(tokens(0)).await;
    assert_eq!(fixture.session.provide(None).await.unwrap(), "a0");
    let callers = [fixture.reject("a0"), fixture.reject("a0"), fixture.reject("a0")];
    let reply = fixture.request("r0").await;
    assert_eq!(fixture.stored(), Some(("r0".into(), true)));
    assert!(reply.send(Ok(tokens(1))).is_ok());
    for caller in callers {
        assert_eq!(caller.await.unwrap().unwrap(), "a1");
        assert_eq!(fixture.stored(), Some(("r1".into(), false)));
    }
    assert!(fixture.requests.is_empty());
}

#[tokio::test]
async fn a_refresh_survives_its_caller_and_a_lost_response() {
    let mut fixture = Fixture::new(tokens(0)).await;
    let caller = fixture.reject("a0");
    let reply = fixture.request("r0").await;
    caller.abort();
    assert!(caller.await.unwrap_err().is_cancelled());
    assert!(reply.send(Err(ClientError::TimedOut(Duration::ZERO))).is_ok());
    fixture.respond("r0", Ok(tokens(1))).await;
    assert_eq!(fixture.session.provide(None).await.unwrap(), "a1");
    assert_eq!(fixture.stored(), Some(("r1".into(), false)));
}

#[tokio::test]
async fn a_refresh_that_a_crash_interrupted_is_repeated_immediately() {
    let mut fixture = Fixture::new(Tokens { is_refreshing: true, ..tokens(0) }).await;
    fixture.session.finish_interrupted_refresh();
    fixture.respond("r0", Ok(tokens(1))).await;
    assert_eq!(fixture.session.provide(None).await.unwrap(), "a1");
}

#[tokio::test]
async fn only_a_rejected_refresh_token_ends_the_session() {
    let mut fixture = Fixture::new(tokens(0)).await;
    let unreachable = ClientError::Unreachable { server: "node".into(), reason: "refused".into() };
    for error in [unreachable, refused(401, "suspended"), refused(429, "rate_limited")] {
        let caller = fixture.reject("a0");
        fixture.respond("r0", Err(error.clone())).await;
        assert_eq!(caller.await.unwrap(), Err(error));
        assert_eq!(fixture.stored(), Some(("r0".into(), false)));
    }
    let caller = fixture.reject("a0");
    fixture.respond("r0", Err(refused(401, "invalid_refresh_token"))).await;
    assert_eq!(caller.await.unwrap().unwrap_err().code(), "signed_out");
    assert_eq!(fixture.stored(), None);
    assert_eq!(fixture.session.provide(None).await.unwrap_err().code(), "signed_out");
}

#[tokio::test]
async fn a_sign_in_ends_after_the_request_timeout_of_the_options() {
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let directory = tempfile::tempdir().unwrap();
    let mut options = Options::from_urls(&[silent.local_addr().unwrap().to_string()], directory.path()).unwrap();
    options.timeouts.request = Duration::from_millis(200);
    let error = Messenger::sign_in(options, "ann", "password").await.unwrap_err();
    assert_eq!(error.client_error(), Some(&ClientError::TimedOut(Duration::from_millis(200))));
}

fn jwt(subject: &str, signature: usize) -> String {
    let claims = serde_json::json!({"sub": subject, "did": "phone"});
    format!("e30.{}.{signature}", URL_SAFE_NO_PAD.encode(claims.to_string()))
}

#[tokio::test]
async fn a_provider_is_called_for_a_stale_token_and_cannot_change_the_user() {
    let calls = AtomicUsize::new(0);
    let provider = move |rejected: Option<String>| {
        let call = calls.fetch_add(1, Ordering::Relaxed);
        assert_eq!(rejected.is_some(), call > 0);
        std::future::ready(match call {
            1 => Err("offline".to_owned()),
            3 => Ok(jwt("ben", call)),
            _ => Ok(jwt("ann", call)),
        })
    };
    let mint = Provided::new(provider).await.unwrap();
    let (first, second) = (jwt("ann", 0), jwt("ann", 2));
    assert_eq!(mint.provide(None).await.unwrap(), first);
    assert!(mint.provide(Some(&first)).await.unwrap_err().retryable());
    assert_eq!(mint.provide(Some(&first)).await.unwrap(), second);
    assert_eq!(mint.provide(Some(&first)).await.unwrap(), second);
    assert_eq!(mint.provide(Some(&second)).await.unwrap_err().code(), "token");
    assert_eq!(mint.provide(None).await.unwrap(), second);
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn any_subject_is_read_and_other_text_is_rejected(subject in "\\PC{0,40}", text in "(mk_)?[A-Za-z0-9_.-]{0,60}") {
        let device = "phone".parse().unwrap();
        prop_assert_eq!(Claimed::of(&jwt(&subject, 0)), Some(Claimed::Jwt { subject, device, tenant: None }));
        prop_assert_eq!(Claimed::of(&text), None);
    }
}
