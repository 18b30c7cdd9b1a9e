//! Tests of push senders against services on loopback.
//!
//! Owns: a service that speaks HTTP/2 over TLS, what it was sent, and what it answers.
//! Must not know: which service it stands for.

mod apns;
mod fcm;
mod subscriptions;

use super::{Display, Notification};
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::service::service_fn;
use hyper::{HeaderMap, Request, Response, Version};
use hyper_util::rt::{TokioExecutor, TokioIo};
use hyper_util::server::conn::auto::Builder;
use messenger_base::config::PushConfig;
use messenger_proto::ids::Millis;
use rcgen::{BasicConstraints, CertificateParams, IsCa, KeyPair};
use rustls::ServerConfig;
use rustls::pki_types::PrivatePkcs8KeyDer;
use serde_json::Value;
use std::collections::VecDeque;
use std::convert::Infallible;
use std::sync::{Arc, Mutex};
use tempfile::TempDir;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio_rustls::TlsAcceptor;
use tokio_util::task::AbortOnDropHandle;

/// When everything happens.
pub(super) const NOW: Millis = Millis(1_800_000_000_000);

/// A request, whole.
#[derive(Clone)]
pub(super) struct Received {
    pub(super) version: Version,
    pub(super) path: String,
    pub(super) headers: HeaderMap,
    pub(super) body: Vec<u8>,
}

impl Received {
    pub(super) fn header(&self, name: &str) -> &str {
        self.headers.get(name).map(|value| value.to_str().unwrap()).unwrap_or_default()
    }

    pub(super) fn json(&self) -> Value {
        serde_json::from_slice(&self.body).unwrap()
    }
}

struct Canned {
    status: u16,
    headers: Vec<(&'static str, String)>,
    body: String,
}

/// A service, until it is dropped.
pub(super) struct Service {
    pub(super) port: u16,
    /// Where its certificate is, and whatever a test puts there.
    pub(super) directory: TempDir,
    received: watch::Receiver<Vec<Received>>,
    answers: Arc<Mutex<VecDeque<Canned>>>,
    /// While it is set nothing is answered.
    pub(super) is_stuck: watch::Sender<bool>,
    _serving: AbortOnDropHandle<()>,
}

impl Service {
    pub(super) async fn start() -> Self {
        let names = ["localhost", "127.0.0.1", "push.example", "web.push.apple.com", "fcm.googleapis.com"];
        let mut params = CertificateParams::new(names.map(str::to_owned)).unwrap();
        // `openssl req -x509` sets this too.
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let signing_key = KeyPair::generate().unwrap();
        let cert = params.self_signed(&signing_key).unwrap();
        let directory = tempfile::tempdir().unwrap();
        std::fs::write(directory.path().join("ca.pem"), cert.pem()).unwrap();
        let key = PrivatePkcs8KeyDer::from(signing_key.serialize_der());
        let tls = ServerConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()));
        let tls = tls.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
        let mut tls = tls.with_single_cert(vec![cert.der().clone()], key.into()).unwrap();
        tls.alpn_protocols = vec![b"h2".into(), b"http/1.1".into()];
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let (tell, received) = watch::channel(Vec::new());
        let (tell, answers) = (Arc::new(tell), Arc::<Mutex<VecDeque<Canned>>>::default());
        let is_stuck = watch::Sender::new(false);
        let (acceptor, canned, stuck) = (TlsAcceptor::from(Arc::new(tls)), Arc::clone(&answers), is_stuck.subscribe());
        let serving = messenger_erased::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let (acceptor, tell, canned, stuck) =
                    (acceptor.clone(), Arc::clone(&tell), Arc::clone(&canned), stuck.clone());
                messenger_erased::spawn(async move {
                    let Ok(stream) = acceptor.accept(stream).await else { return };
                    let answer = service_fn(move |request| {
                        answer(request, Arc::clone(&tell), Arc::clone(&canned), stuck.clone())
                    });
                    let builder = Builder::new(TokioExecutor::new());
                    let _gone = builder.serve_connection(TokioIo::new(stream), answer).await;
                });
            }
        });
        Self { port, directory, received, answers, is_stuck, _serving: AbortOnDropHandle::new(serving) }
    }

    /// What the next request is answered that has no answer yet; without any it is 201 and nothing.
    pub(super) fn answers(&self, status: u16, headers: &[(&'static str, &str)], body: &str) {
        let headers = headers.iter().map(|(name, value)| (*name, (*value).to_owned())).collect();
        self.answers.lock().unwrap().push_back(Canned { status, headers, body: body.to_owned() });
    }

    /// All that it was sent.
    pub(super) fn received(&self) -> Vec<Received> {
        self.received.borrow().clone()
    }

    /// Waits for so many requests.
    pub(super) async fn has_received(&self, count: usize) {
        self.received.clone().wait_for(|received| received.len() >= count).await.unwrap();
    }

    pub(super) fn url(&self) -> String {
        format!("https://localhost:{}", self.port)
    }

    /// A configuration that trusts it; paths are in its directory.
    pub(super) fn config(&self, text: &str) -> PushConfig {
        let at = self.directory.path().display();
        let text = text.replace("DIR", &at.to_string()).replace("URL", &self.url());
        toml::from_str(&format!("ca_certificates = \"{at}/ca.pem\"\n{text}")).unwrap()
    }
}

async fn answer(
    request: Request<Incoming>,
    tell: Arc<watch::Sender<Vec<Received>>>,
    canned: Arc<Mutex<VecDeque<Canned>>>,
    mut stuck: watch::Receiver<bool>,
) -> Result<Response<Full<bytes::Bytes>>, Infallible> {
    let (head, body) = request.into_parts();
    let body = body.collect().await.map(|body| body.to_bytes().to_vec()).unwrap_or_default();
    let path = head.uri.path().to_owned();
    tell.send_modify(|all| all.push(Received { version: head.version, path, headers: head.headers, body }));
    let _gone = stuck.wait_for(|stuck| !stuck).await;
    let canned = canned.lock().unwrap().pop_front();
    let Canned { status, headers, body } =
        canned.unwrap_or(Canned { status: 201, headers: vec![], body: String::new() });
    let response =
        headers.into_iter().fold(Response::builder().status(status), |it, (name, value)| it.header(name, value));
    Ok(response.body(Full::new(body.into())).unwrap())
}

/// One that is good for ten minutes.
pub(super) fn notification(display: Display) -> Notification {
    Notification {
        id: 0x0123_4567_89ab_cdef_0123_4567_89ab_cdef,
        tag: "dGFnIG9mIGEgdGhyZWFkIQ".into(),
        tenant: None,
        sealed: "{\"type\":\"message\"}".into(),
        fallback: None,
        display,
        badge: Some(3),
        expires: Millis(NOW.0 + 600_000),
    }
}

#[test]
fn a_hint_names_a_tenant_only_if_there_is_one() {
    let hint = |tenant: Option<&str>| {
        let tenant = tenant.map(|name| messenger_proto::ids::TenantId::new(name).unwrap());
        serde_json::to_value(super::Hint::of(&Notification { tenant, ..notification(Display::Sound) })).unwrap()
    };
    assert_eq!(hint(Some("clinic"))["tenant"], "clinic");
    assert_eq!(hint(None).get("tenant"), None);
}
