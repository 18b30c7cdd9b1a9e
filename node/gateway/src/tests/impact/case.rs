//! The requests in `cases.json`, and the state that each one leaves for later ones.

use crate::routes::operation::{A_MESSAGE, Key, Operation};
use crate::tests::harness::{Answer, START};
use axum::extract::Request;
use hmac::{Hmac, KeyInit, Mac};
use messenger_base::auth::{ApiKeyText, Grant, Scopes};
use messenger_fixtures::faults::Cluster;
use messenger_fixtures::{cluster_state, keys, plain, shard_of};
use messenger_identity::accounts::{Purpose, Secrets};
use messenger_proto::accounts::{Account, AccountQuery, CreateAccount, ServerRole};
use messenger_proto::api_key::{ApiKey, CreateApiKey, KeyScope};
use messenger_proto::command::Op;
use messenger_proto::ids::{DeviceId, Millis, UserId};
use messenger_proto::request::ShardQuery;
use messenger_proto::slot::Slot;
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;
use std::time::Duration;

/// A request. By default, it is the operation's documented example. `{name}` in any text is replaced with a variable.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Case {
    /// The operation's id, or its method and path, optionally followed by `:` and a label.
    pub(super) name: String,
    /// The earlier case that this one follows. The default is the last case with `scene`.
    pub(super) after: Option<String>,
    /// Later cases start from this one's state.
    pub(super) scene: bool,
    /// It only prepares later cases, and no failure is injected.
    pub(super) setup: bool,
    /// What the request needs to succeed, if this fixture lacks it. Only the steps before its rejection are tested.
    pub(super) lacks: Option<String>,
    /// The error that a retry without an idempotency key may return, because the first attempt has taken effect.
    pub(super) repeated: Option<String>,
    /// The number of writes that the first attempt must have applied for that.
    pub(super) repeated_after: usize,
    /// Variables for this request only. `token` is the bearer token.
    with: BTreeMap<String, String>,
    query: String,
    /// An empty value removes a default header.
    headers: BTreeMap<String, String>,
    /// A string is sent without quotes.
    body: Option<Value>,
    /// Variables from the response: a JSON pointer, or the text that precedes the value in a header or the body.
    saves: BTreeMap<String, String>,
}

impl Case {
    pub(super) fn example_of(operation: &Operation) -> Self {
        Self { name: format!("{} {}", operation.verb.as_str(), operation.path), ..Self::default() }
    }

    pub(super) fn is_for(&self, operation: &Operation) -> bool {
        let name = self.name.split(':').next().unwrap();
        name == operation.id || name.split_once(' ') == Some((operation.verb.as_str(), operation.path))
    }

    pub(super) fn request(&self, operation: &Operation, scene: &Scene) -> Request {
        let fill = |text: &str| {
            let replace = |text: String, (name, value): (&String, &String)| text.replace(&format!("{{{name}}}"), value);
            self.with.iter().chain(&scene.variables).fold(text.replace(A_MESSAGE, "{message_id}"), replace)
        };
        let mut headers = BTreeMap::from([("authorization", "Bearer {token}"), ("host", "localhost")]);
        let body = self.body.clone().or_else(|| operation.body.as_ref().map(|body| (body.example)()));
        headers.extend(body.is_some().then_some(("content-type", "application/json")));
        let key = self.name.replace(|letter: char| !letter.is_ascii_alphanumeric(), "-");
        headers.extend((operation.key != Key::Unused).then_some(("idempotency-key", key.as_str())));
        headers.extend(self.headers.iter().map(|(name, value)| (name.as_str(), value.as_str())));
        headers.retain(|_, value| !value.is_empty());
        let body = match body {
            Some(Value::String(text)) => text,
            other => other.map(|json| json.to_string()).unwrap_or_default(),
        };
        let uri = fill(&format!("{}{}", operation.path, self.query));
        let request = axum::http::Request::builder().method(operation.verb.as_str()).uri(uri);
        let request = headers.into_iter().fold(request, |request, (name, value)| request.header(name, fill(value)));
        request.body(fill(&body).into()).unwrap()
    }
}

/// A cluster, and the variables that name things in it.
#[derive(Clone)]
pub(super) struct Scene {
    pub(super) cluster: Cluster,
    variables: BTreeMap<String, String>,
}

impl Scene {
    /// The admin `root`, and the users `bob` and `eve` of an external provider. A variable of each name holds a token, and
    /// `backend` holds a backend key for all tenants.
    pub(super) fn new() -> Self {
        let (mut cluster, user) = (Cluster::new(Millis(START)), UserId::new("root").unwrap());
        let account = Account { role: Some(ServerRole::Admin), ..Account::default() }.into();
        let shard = shard_of(Slot::of_user(&user));
        let create = CreateAccount { user, account, profile: Box::default() };
        cluster.apply(shard, plain(Op::CreateAccount(create))).unwrap();
        let token = |name: &str| {
            let (user, device) = (UserId::new(name).unwrap(), DeviceId::new("phone").unwrap());
            let grant = Grant { user, device, scopes: Scopes::ALL, lifetime: Duration::from_hours(1) };
            (name.to_owned(), keys().0.mint(&grant, cluster.now).unwrap())
        };
        let mut variables = BTreeMap::from(["root", "bob", "eve"].map(token));
        variables.insert("backend".to_owned(), backend_key(&mut cluster));
        Self { cluster, variables }
    }

    /// The scene after a case. It derives `totp_code` from `totp_secret`, and `mailed_code` from the account of the user `ann`.
    pub(super) fn next(&self, case: &Case, answer: &Answer, mut cluster: Cluster) -> Self {
        cluster.now.0 += 1_000;
        let mut variables = self.variables.clone();
        variables.extend(case.saves.iter().filter_map(|(name, place)| Some((name.clone(), extract(answer, place)?))));
        let totp = variables.get("totp_secret").map(|secret| ("totp_code".to_owned(), totp_code(secret, cluster.now)));
        let mailed =
            variables.get("ann").and_then(|user| Some(("mailed_code".to_owned(), mailed_code(&cluster, user)?)));
        variables.extend(totp.into_iter().chain(mailed));
        Self { cluster, variables }
    }
}

/// Stores a key as an operator would, and returns its text.
fn backend_key(cluster: &mut Cluster) -> String {
    let text = ApiKeyText::draw(UserId::new("ops").unwrap().to_backend());
    let key = ApiKey {
        hash: text.hash(),
        name: None,
        scopes: vec![KeyScope::Backend],
        networks: Vec::new(),
        created_at: Millis(0),
        expires_at: None,
        used_at: None,
        issuer: None,
        by_operator: true,
        is_replaced: false,
    };
    let create = CreateApiKey { user: text.user.clone(), device: text.device.clone(), key: key.into() };
    cluster.apply(shard_of(Slot::of_user(&text.user)), plain(Op::CreateApiKey(create))).unwrap();
    text.text()
}

fn extract(answer: &Answer, place: &str) -> Option<String> {
    if place.starts_with('/') {
        return answer.json().pointer(place).map(|value| value.to_string().trim_matches('"').to_owned());
    }
    let text = format!("{:?}{}", answer.headers, String::from_utf8_lossy(&answer.body));
    text.split_once(place)?.1.split(['"', '&', ';']).next().map(str::to_owned)
}

fn mailed_code(cluster: &Cluster, user: &str) -> Option<String> {
    let query = AccountQuery { user: UserId::new(user).unwrap() };
    let shard = &cluster.shards[shard_of(Slot::of_user(&query.user)).0 as usize];
    let challenge = AccountQuery::answer_in(shard.query(&query.into()).ok()?)?.account?.verification?;
    Some(Secrets::of(&cluster_state().signing_secrets).unwrap().code(Purpose::Verification, user, &challenge))
}

/// The code of RFC 6238 for a secret in base 32.
fn totp_code(secret: &str, now: Millis) -> String {
    let digits = secret.bytes().map(|letter| if letter.is_ascii_digit() { letter - b'2' + 26 } else { letter - b'A' });
    let bits: Vec<u8> = digits.flat_map(|digit| (0..5).rev().map(move |bit| (digit >> bit) & 1)).collect();
    let key: Vec<u8> = bits.chunks(8).map(|byte| byte.iter().fold(0, |sum, bit| 2 * sum + bit)).collect();
    let mut mac = Hmac::<sha1::Sha1>::new_from_slice(&key).unwrap();
    mac.update(&(now.0 / 30_000).to_be_bytes());
    let hash = mac.finalize().into_bytes().to_vec();
    let number = u32::from_be_bytes(*hash[usize::from(hash[19] % 16)..].first_chunk().unwrap());
    format!("{:06}", (number & 0x7fff_ffff) % 1_000_000)
}
