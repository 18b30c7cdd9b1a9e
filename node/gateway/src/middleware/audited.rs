//! Audit records of REST requests.
//!
//! Owns: which requests are recorded, and what is gathered of one on its way through.
//! Must not know: how a record is kept; what a request says beyond its length and the ids in its path.
//! Invariants: every request that may change something is recorded once, whether it is carried out, refused anywhere on the
//! way, or abandoned by its client; one that only reads is not, except under `/v1/admin/` and `/v1/moderation/`. Of a path only its ids
//! are kept: an emoji is what someone says. Votes in polls and appends to streamed replies are never recorded. Nothing here waits.

use crate::GatewayState;
use crate::routes::devices::prekeys::TAKEN_AT;
use crate::routes::fits;
use crate::routes::respond::{REPLAYED, no_content};
use axum::extract::Request;
use axum::http::{HeaderMap, Method, header};
use axum::response::Response;
use messenger_admission::budgets::Claimant;
use messenger_base::api::peer::PeerAddress;
use messenger_base::api::trace::TraceId;
use messenger_base::auth::Identity;
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{MessageId, NodeId, ReportId, ShardId, ThreadId, UserId};
use messenger_proto::moderation::DeletedMessage;
use messenger_proto::user_groups::GroupId;
use messenger_service::moderation::audit::{Audit, Ending, Kind, Payload, Record, Target};
use std::net::IpAddr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Instant;

/// What is gathered of a request; an extension of it.
#[derive(Debug, Clone)]
pub(crate) struct Gathered(Arc<Parts>);

#[derive(Debug, Default)]
struct Parts {
    address: Option<IpAddr>,
    identity: OnceLock<Arc<Identity>>,
    route: OnceLock<(&'static str, Target)>,
    /// The thread, if the credential names it instead of the path.
    thread: OnceLock<ThreadId>,
    /// What the handler adds to the ids in the path.
    described: OnceLock<Target>,
    /// The targets of further records of the same request.
    others: OnceLock<Vec<Target>>,
    payload: OnceLock<Payload>,
    concealed: AtomicBool,
    discarded: AtomicBool,
    code: OnceLock<ErrorCode>,
    sent: OnceLock<Told>,
}

/// What an answer says of what was done; an extension of it.
#[derive(Debug, Clone, Default)]
pub(crate) struct Told {
    pub(crate) message: Option<MessageId>,
    pub(crate) report: Option<ReportId>,
    /// Members that a message went to.
    pub(crate) recipients: Option<u32>,
}

/// The response to the deletion of a message. It adds the message's thread and sender to the record.
pub(crate) fn deleted(message: Option<DeletedMessage>) -> Response {
    let mut response = no_content();
    if let Some(message) = message {
        response.extensions_mut().insert(message);
    }
    response
}

impl Gathered {
    /// Where the request comes from.
    pub(crate) fn address(&self) -> Option<IpAddr> {
        self.0.address
    }

    /// Its token was believed.
    pub(crate) fn identified(&self, identity: &Arc<Identity>) {
        let _ = self.0.identity.set(Arc::clone(identity));
    }

    /// The request has the secret of an incoming webhook of this thread. Its body holds no secret, so its length is recorded.
    pub(crate) fn authenticated_for(&self, identity: &Arc<Identity>, thread: ThreadId) {
        self.identified(identity);
        Claimant::identify(&identity.user);
        let _ = self.0.thread.set(thread);
        self.0.concealed.store(false, Ordering::Relaxed);
    }

    /// It found its route; `path` is what it asked for.
    pub(crate) fn routed(&self, route: &'static str, path: &str) {
        let _ = self.0.route.set((route, target_of(route, path)));
        if route == crate::routes::messages::polls::VOTE_PATH
            || route == crate::routes::integrations::streams::STREAM_PATH
        {
            self.discard();
        }
    }

    /// Adds the thread, user, device, report and detail of `target` to the record.
    pub(crate) fn describe(&self, target: Target) {
        let _ = self.0.described.set(target);
    }

    /// Repeats the record once for each of `targets`, for a request that concerns more than one record can name.
    pub(crate) fn also_record(&self, targets: Vec<Target>) {
        let _ = self.0.others.set(targets);
    }

    /// Its body was read.
    pub(crate) fn read(&self, body: &[u8]) {
        if !self.0.concealed.load(Ordering::Relaxed) {
            let _ = self.0.payload.set(Payload::of(body));
        }
    }

    /// The request failed with this code, which its response does not carry as an `ApiError`.
    pub(crate) fn rejected(&self, code: ErrorCode) {
        let _ = self.0.code.set(code);
    }

    /// Records the message of a successful send. Unlike an extension of the response, this allocates nothing.
    pub(crate) fn sent(&self, message: MessageId, recipients: Option<u32>) {
        let _ = self.0.sent.set(Told { message: Some(message), recipients, report: None });
    }

    /// Sets the thread of a request that names it in its body.
    pub(crate) fn in_thread(&self, thread: ThreadId) {
        let _ = self.0.thread.set(thread);
    }

    /// The handler writes its own records, so the request is not recorded.
    pub(crate) fn discard(&self) {
        self.0.discarded.store(true, Ordering::Relaxed);
    }

    /// Its body holds a password or a code, whose length must not be recorded.
    pub(crate) fn conceal(&self) {
        self.0.concealed.store(true, Ordering::Relaxed);
    }
}

/// The ids that stand in a path where its route names them; those that are none are left out. A user id is read in its internal
/// form, which operators use.
#[must_use]
pub fn target_of(route: &str, path: &str) -> Target {
    let mut target = Target::default();
    for (name, part) in route.split('/').zip(path.split('/')) {
        match name {
            "{thread_id}" => target.thread = part.parse().ok(),
            "{message_id}" => target.message = part.parse().ok(),
            "{user_id}" => target.user = UserId::from_internal(part).ok(),
            "{device_id}" | "{incoming_webhook_id}" => target.device = part.parse().ok(),
            "{node_id}" => target.node = part.parse().ok().map(NodeId),
            "{webhook_id}" => target.webhook = part.parse().ok(),
            "{group_id}" => target.detail = part.parse::<GroupId>().ok().map(|id| format!("group={id}")),
            "{shard_id}" => target.shard = part.parse().ok().map(ShardId),
            _ => {}
        }
    }
    target
}

/// A request that is recorded, while it is under way.
pub(crate) struct Audited {
    state: GatewayState,
    parts: Arc<Parts>,
    method: &'static str,
    trace: TraceId,
    begun: Instant,
    ended: bool,
}

impl Audited {
    /// Begins, if the request may change something.
    pub(crate) fn begin(state: &GatewayState, request: &mut Request, trace: TraceId) -> Option<Self> {
        let method = recorded(request)?;
        let peer = request.extensions().get::<PeerAddress>().map(|peer| peer.ip);
        let address = state.rates().client_address(peer, request.headers());
        let parts = Arc::new(Parts { address, ..Parts::default() });
        request.extensions_mut().insert(Gathered(Arc::clone(&parts)));
        Some(Self { state: state.clone(), parts, method, trace, begun: Instant::now(), ended: false })
    }

    /// It was answered; `code` is that of a refusal.
    pub(crate) fn answered(mut self, response: &mut Response, code: Option<ErrorCode>) {
        self.ended = true;
        if let Some(message) = response.extensions_mut().remove::<DeletedMessage>() {
            let _ = self.parts.described.set(message.into());
        }
        let sent = self.parts.sent.get().filter(|_| response.status().is_success()).cloned();
        let told = sent.or_else(|| response.extensions_mut().remove::<Told>()).unwrap_or_default();
        let ending = Ending {
            status: Some(response.status().as_u16()),
            code: code.or(self.parts.code.get().copied()),
            replayed: response.headers().contains_key(&REPLAYED),
            recipients: told.recipients,
        };
        self.note(ending, &told, response.headers());
    }

    fn note(&self, ending: Ending, told: &Told, answered: &HeaderMap) {
        if self.parts.discarded.load(Ordering::Relaxed) {
            return;
        }
        let (route, target) = self.parts.route.get().cloned().unwrap_or_default();
        let location = || answered.get(header::LOCATION).and_then(|value| value.to_str().ok()).unwrap_or_default();
        let created = match route {
            "/v1/webhooks" => target_of("/v1/webhooks/{webhook_id}", location()),
            "/v1/threads" => target_of("/v1/threads/{thread_id}", location()),
            _ => Target::default(),
        };
        let thread = target.thread.or(self.parts.thread.get().copied());
        let described = self.parts.described.get().cloned().unwrap_or_default();
        // A client's path has a local id.
        let caller = self.parts.identity.get().map(|who| &who.user);
        let named = target.user.as_ref().filter(|user| user.is_plain());
        let named = named.map(|user| caller.map_or_else(|| user.clone(), |caller| caller.peer(&user.local_id())));
        let record = Record {
            at: self.state.now(),
            kind: Kind::Request,
            who: self.parts.identity.get().cloned(),
            operator: None,
            address: self.parts.address,
            method: self.method,
            route,
            trace: self.trace,
            payload: self.parts.payload.get().copied(),
            target: Target {
                thread: thread.or(created.thread).or(described.thread),
                message: target.message.or(told.message),
                user: named.or(described.user),
                device: target.device.or(described.device),
                detail: described.detail.or(target.detail),
                report: told.report.or(described.report),
                webhook: target.webhook.or(created.webhook),
                ..target
            },
            ending,
            took: self.begun.elapsed(),
        };
        let others = self.parts.others.get().into_iter().flatten();
        let others: Vec<Record> = others.map(|target| Record { target: target.clone(), ..record.clone() }).collect();
        for record in std::iter::once(record).chain(others) {
            self.state.audit().note(record);
        }
    }
}

impl Drop for Audited {
    fn drop(&mut self) {
        if !self.ended {
            self.note(Ending::default(), &Told::default(), &HeaderMap::new());
        }
    }
}

/// The method of a request that may change something: any that is not known to only ask, and the fetch of keys, which
/// uses them up.
fn recorded(request: &Request) -> Option<&'static str> {
    Some(match *request.method() {
        Method::HEAD | Method::OPTIONS => return None,
        Method::GET if request.uri().path().starts_with("/v1/admin/") => "GET",
        Method::GET if request.uri().path().starts_with("/v1/moderation/") => "GET",
        Method::GET if request.uri().path() == crate::routes::slack_api::WRITING_GET_PATH => "GET",
        Method::GET => return fits(TAKEN_AT, request.uri().path()).then_some("GET"),
        Method::POST => "POST",
        Method::PUT => "PUT",
        Method::PATCH => "PATCH",
        Method::DELETE => "DELETE",
        _ => "OTHER",
    })
}

impl GatewayState {
    /// Where writes are recorded.
    #[must_use]
    pub fn audit(&self) -> &Audit {
        &self.0.parts.audit
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_are_taken_out_of_a_path_and_nothing_else() {
        let thread = "09090909-0909-0909-0909-090909090909";
        let target = target_of(
            "/v1/threads/{thread_id}/participants/{user_id}",
            &format!("/v1/threads/{thread}/participants/bob"),
        );
        assert_eq!(target.thread.map(|id| id.to_string()).as_deref(), Some(thread));
        assert_eq!(target.user.as_ref().map(UserId::as_str), Some("bob"));
        let message = "01ARZ3NDEKTSV4RRFFQ69G5FAV";
        let emoji =
            target_of("/v1/messages/{message_id}/reactions/{emoji}", &format!("/v1/messages/{message}/reactions/x"));
        assert_eq!(emoji, Target { message: Some(message.parse().unwrap()), ..Target::default() });
        assert_eq!(target_of("/v1/threads/{thread_id}", "/v1/threads/not-one"), Target::default());
    }

    #[test]
    fn what_only_asks_is_not_recorded() {
        let method = |method: Method, path: &str| {
            recorded(&Request::builder().method(method).uri(path).body(axum::body::Body::empty()).unwrap())
        };
        for (asked, path) in [
            (Method::GET, "/v1/threads"),
            (Method::HEAD, "/v1/users/bob/prekeys"),
            (Method::OPTIONS, "/v1/threads"),
            (Method::GET, "/v1/users/me/devices/phone/prekeys"),
        ] {
            assert_eq!(method(asked, path), None, "{path}");
        }
        assert_eq!(method(Method::GET, "/v1/users/bob/prekeys"), Some("GET"));
        assert_eq!(method(Method::GET, "/v1/moderation/reports"), Some("GET"));
        assert_eq!(method(Method::POST, "/nowhere"), Some("POST"));
        assert_eq!(method(Method::TRACE, "/nowhere"), Some("OTHER"));
    }
}
