//! Client of the operators' API.
//!
//! Owns: which ones are asked and in what order, and what it means when none answers; reading times on the command line.
//! Must not know: what is asked.

mod failover;
mod pool;

pub use pool::{AdminPool, pause_before_retry};

use super::cert::TrustArgs;
use super::credential::CredentialArgs;
use super::exit::{is_no_answer, is_tls_mismatch};
use super::local::Listener;
use super::{CliError, DataArgs};
use bytes::Bytes;
use clap::Args;
use http::{HeaderName, HeaderValue};
use messenger_base::api::time;
use messenger_base::api::time::Rfc3339;
use messenger_base::operator_api::{ClusterStatus, NO_ROUTE, NodeStanding};
use messenger_client::{Answer, Call, Connection, Download, Problem, ServerUrl, TransportError};
use messenger_proto::ids::Millis;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;
use std::path::PathBuf;
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tokio::time::timeout;

/// What the help says of commands that add up what several nodes or shards know.
pub const PARTIAL: &str = "If a node or shard does not respond, the command prints the remaining results,
names the node or shard on standard error, and exits with status 0.";

/// Bytes that are read of a refusal.
const PROBLEM_MAX: usize = 64 << 10;
/// What an error states about a listener that sent no response.
const NOT_RESPONDING: &str = "is not responding";
/// Of one admin listener.
const LIMIT: Duration = Duration::from_secs(8);

/// The admin listeners to connect to.
#[derive(Debug, Clone, Args)]
pub struct AdminArgs {
    /// Admin URL of a node; repeatable or comma-separated, and the first node that responds is used [default: the nodes of
    /// the local cluster in --data, or ports 7601 to 7603 of 127.0.0.1]
    #[arg(long, value_name = "URL", env = "MESSENGER_ADMIN", value_delimiter = ',')]
    admin: Vec<ServerUrl>,
    #[command(flatten)]
    trust: TrustArgs,
    #[command(flatten)]
    credential: CredentialArgs,
    #[command(flatten)]
    data: DataArgs,
    /// Operator name for the audit log, on nodes that have no operator credentials configured
    #[arg(long, value_name = "NAME", env = "USER", default_value = "operator")]
    operator: String,
}

impl AdminArgs {
    /// What a node asks others with, at these addresses.
    ///
    /// # Errors
    /// [`CliError::Usage`] when one is no address.
    pub fn of_node(
        scheme: &str,
        listeners: &[String],
        trust: TrustArgs,
        credential_file: Option<PathBuf>,
        data: PathBuf,
    ) -> Result<Self, CliError> {
        let url = |address: &String| -> Result<ServerUrl, CliError> { Ok(format!("{scheme}://{address}").parse()?) };
        Ok(Self {
            admin: listeners.iter().map(url).collect::<Result<_, _>>()?,
            trust,
            credential: CredentialArgs::in_file(credential_file),
            data: DataArgs { data },
            operator: "backups".into(),
        })
    }

    /// The same, except that no credential is read from the environment.
    pub(super) fn ignoring_variables(self) -> Self {
        Self { credential: self.credential.ignoring_variable(), ..self }
    }

    /// Where a local cluster would keep its data.
    pub(super) fn data(&self) -> &DataArgs {
        &self.data
    }

    /// Whether an admin URL was specified.
    pub(super) fn is_specified(&self) -> bool {
        !self.admin.is_empty()
    }

    /// The certificate authorities to trust.
    pub(super) fn trust(&self) -> Result<messenger_client::Trust, CliError> {
        self.trust.trust()
    }

    fn urls(&self) -> Result<Vec<ServerUrl>, CliError> {
        self.data.urls(&self.admin, Listener::Admin)
    }

    /// Sends a request to the first that answers.
    ///
    /// # Errors
    /// [`CliError`] when none answers, or one refuses.
    pub async fn ask(&self, call: &Call) -> Result<Said, CliError> {
        Box::pin(failover::first_response(self, call)).await
    }

    /// The same, and after the nodes that are named all others of the cluster, for who asks again and again: the ones named may
    /// go meanwhile. Where the cluster can't be asked for them, the named ones alone.
    pub async fn with_all_nodes(&self) -> Self {
        let mut all = Self { admin: self.urls().unwrap_or_default(), ..self.clone() };
        let status = self.ask(&Call::new(http::Method::GET, "/v1/cluster/status")).await;
        let Ok(ClusterStatus { nodes, .. }) = status.and_then(|said| said.read()) else { return all };
        let present = nodes.iter().filter(|node| node.state != NodeStanding::Removed);
        all.admin.extend(present.filter_map(|node| self.node(&node.admin_addr).ok()));
        all
    }

    /// The same credentials, for requests to one node of the cluster.
    ///
    /// # Errors
    /// [`CliError`] if the address is invalid.
    pub fn at_node(&self, admin_addr: &str) -> Result<Self, CliError> {
        Ok(Self { admin: vec![self.node(admin_addr)?], ..self.clone() })
    }

    /// A node of the cluster by the address it has in the status.
    fn node(&self, admin_addr: &str) -> Result<ServerUrl, CliError> {
        let encrypted = self.urls()?.first().is_some_and(|admin| admin.trust().is_some());
        Ok(format!("{}://{admin_addr}", if encrypted { "https" } else { "http" }).parse()?)
    }

    /// Sends a request to a node of the cluster, and gives its answer, if it is one, to be read as it comes.
    ///
    /// # Errors
    /// [`CliError`].
    pub async fn download(&self, admin_addr: &str, call: &Call) -> Result<Download, CliError> {
        let (admin, call) = self.to(&self.node(admin_addr)?, call)?;
        let connection = Connection::open(&admin, LIMIT).await.map_err(|error| silent(&admin, &error))?;
        let mut answer = connection.download(&call).await.map_err(|error| silent(&admin, &error))?;
        if answer.is_success() {
            return Ok(answer);
        }
        let mut problem = Vec::new();
        while let Some(piece) = answer.next().await.map_err(|error| silent(&admin, &error))?
            && problem.len() < PROBLEM_MAX
        {
            problem.extend_from_slice(&piece);
        }
        Err(refused(&admin, answer.status, &problem.into()))
    }

    /// A call with all that this listener wants to know of who asks, and the listener with whom to believe there.
    fn to(&self, admin: &ServerUrl, call: &Call) -> Result<(ServerUrl, Call), CliError> {
        let name = HeaderValue::from_str(&self.operator).map_err(|e| CliError::Usage(e.to_string()))?;
        let call = call.clone().header(HeaderName::from_static("x-operator"), name);
        let credential = self.credential.authorization_at(admin, &self.data.data)?;
        Ok((admin.clone().trusting(&self.trust.trust()?), call.authorized(credential)))
    }
}

fn silent(admin: &ServerUrl, reason: &dyn std::fmt::Display) -> CliError {
    CliError::Unreachable(format!("{admin} {NOT_RESPONDING}: {reason}"))
}

/// All that were asked, each with why it gave no answer.
fn none_answers(silent: &[String]) -> CliError {
    if silent.is_empty() {
        return CliError::Usage("specify at least one admin URL".into());
    }
    // A node that responded with an error is running, and its error says what is wrong.
    if silent.iter().any(|why| !why.contains(NOT_RESPONDING) || is_tls_mismatch(why)) {
        let reasons: Vec<_> = silent.iter().map(|why| why.trim_end_matches('.')).collect();
        return CliError::Unreachable(reasons.join("; "));
    }
    CliError::Unreachable(format!(
        "{}: pass the admin_addr of a running node with --admin or MESSENGER_ADMIN, or start the nodes \
         (for development, `messenger dev`)",
        silent.join("; ")
    ))
}

async fn ask(admin: &ServerUrl, call: &Call) -> Result<Said, CliError> {
    let exchange = async {
        let mut connection = Connection::open(admin, LIMIT).await?;
        connection.exchange(call).await
    };
    let unreachable = |reason: String| silent(admin, &reason);
    let answer: Answer = match timeout(LIMIT, exchange).await {
        Err(_) => return Err(unreachable(format!("timed out after {} s", LIMIT.as_secs()))),
        Ok(Err(TransportError::NotSent(reason) | TransportError::Lost(reason))) => return Err(unreachable(reason)),
        Ok(Ok(answer)) => answer,
    };
    if !answer.is_success() {
        return Err(refused(admin, answer.status, &answer.body));
    }
    serde_json::from_slice(&answer.body).map(|json| Said { admin: admin.clone(), json }).map_err(|e| other(admin, &e))
}

/// What an answer means that is none of those asked for.
fn refused(admin: &ServerUrl, status: u16, body: &Bytes) -> CliError {
    let problem = Problem::from_answer(status, None, body);
    if status == http::StatusCode::NOT_FOUND.as_u16()
        && (problem.code != "not_found" || problem.detail.starts_with(NO_ROUTE))
    {
        return not_for_operators(admin);
    }
    let text = format!("{admin}: {problem}");
    if status == http::StatusCode::UNAUTHORIZED.as_u16() {
        return CliError::Token(format!("{text}: specify your credential file with --credential-file"));
    }
    if is_no_answer(&problem) { CliError::Unreachable(text) } else { CliError::Refused(text) }
}

fn other(admin: &ServerUrl, error: &serde_json::Error) -> CliError {
    CliError::Failed(format!("{admin} returned an unexpected response: {error}"))
}

/// What a node said: shown to programs as it came, read for people.
pub struct Said {
    admin: ServerUrl,
    json: Box<RawValue>,
}

impl Said {
    /// What it means.
    ///
    /// # Errors
    /// [`CliError::Failed`] when it is something else.
    pub fn read<T: DeserializeOwned>(&self) -> Result<T, CliError> {
        serde_json::from_str(self.json.get()).map_err(|e| other(&self.admin, &e))
    }

    /// Its JSON with a line for each member, and all members as they came.
    #[must_use]
    pub fn laid_out(&self) -> String {
        lay_out(self.json.get())
    }
}

impl std::fmt::Display for Said {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.json.get())
    }
}

/// Lays well-formed JSON without spaces out over lines; nothing but space is added.
fn lay_out(json: &str) -> String {
    let (mut text, mut depth, mut quoted, mut escaped) = (String::with_capacity(json.len() * 2), 0_usize, false, false);
    let mut chars = json.chars().peekable();
    while let Some(c) = chars.next() {
        let line = |text: &mut String, depth: usize| {
            text.push('\n');
            text.extend(std::iter::repeat_n("  ", depth));
        };
        match c {
            _ if quoted => {
                quoted = escaped || c != '"';
                escaped = !escaped && c == '\\';
                text.push(c);
            }
            '[' | '{' if chars.next_if(|next| matches!(next, ']' | '}')).is_some() => {
                text.push_str(if c == '[' { "[]" } else { "{}" });
            }
            '[' | '{' => {
                text.push(c);
                depth += 1;
                line(&mut text, depth);
            }
            ']' | '}' => {
                depth = depth.saturating_sub(1);
                line(&mut text, depth);
                text.push(c);
            }
            ',' => {
                text.push(c);
                line(&mut text, depth);
            }
            ':' => text.push_str(": "),
            _ => {
                quoted = c == '"';
                text.push(c);
            }
        }
    }
    text
}

/// What answers and knows no such route is most likely a node's address for clients.
fn not_for_operators(admin: &ServerUrl) -> CliError {
    CliError::Usage(format!(
        "{admin} is not an admin listener: pass a node's admin_addr with --admin, not its client_addr (with \
         `messenger dev`, admin ports are 200 higher, starting at http://127.0.0.1:7601)"
    ))
}

/// Reads a time: RFC 3339, or how long ago, as `90s`, `15m`, `24h` or `7d`. As the API takes it.
///
/// # Errors
/// When it is neither.
pub fn when(text: &str) -> Result<String, String> {
    let ago = super::token::duration(text).ok().filter(|_| text.ends_with(|last: char| last.is_ascii_alphabetic()));
    let at = match ago {
        Some(ago) => {
            let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
            Some(Millis(u64::try_from(now.saturating_sub(ago).as_millis()).unwrap_or(u64::MAX)))
        }
        None => time::parse(text),
    };
    let complaint = || {
        format!(
            "invalid time {text:?}: expected a timestamp such as 2026-05-30T17:42:11Z, or an age such as 15m or 24h"
        )
    };
    at.map(|at| Rfc3339(at).to_string()).ok_or_else(complaint)
}

/// A query string.
#[derive(Debug, Default)]
pub struct Query(String);

impl Query {
    /// Adds a parameter, if there is a value.
    #[must_use]
    pub fn with(mut self, name: &str, value: Option<impl std::fmt::Display>) -> Self {
        if let Some(value) = value {
            self.0.push(if self.0.is_empty() { '?' } else { '&' });
            self.0.push_str(name);
            self.0.push('=');
            self.0.push_str(&encoded(&value.to_string()));
        }
        self
    }

    /// Behind a path.
    #[must_use]
    pub fn of(&self, path: &str) -> String {
        format!("{path}{}", self.0)
    }
}

/// Percent-encodes a path segment or a query value.
#[must_use]
pub fn encoded(text: &str) -> String {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
    utf8_percent_encode(text, ESCAPED).to_string()
}

/// Nodes or shards that did not answer, for people.
pub fn warn_of_silence(what: &str, ids: &[u64]) {
    if !ids.is_empty() {
        eprintln!("messenger: {}", silence(what, ids));
    }
}

/// Has a command fail, after it showed the rest, if some did not answer.
///
/// # Errors
/// [`CliError::Unreachable`], which names them.
pub fn all_answered(what: &str, silent: &[u64]) -> Result<(), CliError> {
    if silent.is_empty() { Ok(()) } else { Err(CliError::Unreachable(silence(what, silent))) }
}

fn silence(what: &str, ids: &[u64]) -> String {
    let ids: Vec<_> = ids.iter().map(ToString::to_string).collect();
    format!("{what} {} did not respond: the results are incomplete", ids.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_read_and_written_as_the_api_takes_them() {
        assert_eq!(when("2026-05-30T17:42:11Z").as_deref(), Ok("2026-05-30T17:42:11.000Z"));
        let ago = time::parse(&when("1h").unwrap()).unwrap().0;
        let now = u64::try_from(SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis()).unwrap();
        assert!((now - 3_600_000).abs_diff(ago) < 60_000);
        for text in ["", "soon", "7", "1w"] {
            assert!(when(text).is_err(), "{text:?}");
        }
    }

    #[test]
    fn what_is_not_there_is_told_from_an_address_that_is_not_for_operators() {
        let admin: ServerUrl = "http://127.0.0.1:7601".parse().unwrap();
        let said = |detail: &str| {
            let problem = format!(r#"{{"status":404,"code":"not_found","title":"Not found","detail":"{detail}"}}"#);
            refused(&admin, 404, &problem.into())
        };
        assert!(said("No such job.").to_string().contains("No such job."));
        for other in [said("Nothing has this path. It is for clients."), refused(&admin, 404, &"<html>".into())] {
            assert!(matches!(&other, CliError::Usage(why) if why.contains("admin_addr")), "{other}");
        }
    }

    #[test]
    fn a_tls_mismatch_names_the_settings_instead_of_advising_to_start_nodes() {
        let admin: ServerUrl = "http://127.0.0.1:7601".parse().unwrap();
        let advice = |error: CliError| {
            let report = none_answers(&[error.to_string()]).report();
            (report.contains("operator.env"), report.contains("start the nodes"))
        };
        assert_eq!(advice(silent(&admin, &"Connection refused")), (false, true));
        assert_eq!(advice(silent(&admin, &"TLS: this port does not use TLS")), (true, false));
        assert_eq!(advice(refused(&admin, 400, &"This port requires TLS: use https://.".into())), (true, false));
    }

    #[test]
    fn json_is_laid_out_as_the_library_would_and_keeps_all() {
        let told = [
            r#"{"z":[1,-2.5e3,{"a":{},"b":[]}],"m":"a\\\"{[,:]}\\\\","unheard_of":null,"deep":[[[true]]]}"#,
            "[]",
            "7",
            r#""\\""#,
        ];
        for json in told {
            let value: serde_json::Value = serde_json::from_str(json).unwrap();
            let sorted = serde_json::to_string(&value).unwrap();
            assert_eq!(lay_out(&sorted), serde_json::to_string_pretty(&value).unwrap());
            assert_eq!(serde_json::from_str::<serde_json::Value>(&lay_out(json)).unwrap(), value);
        }
        assert_eq!(lay_out(r#"{"b":1,"a":2}"#), "{\n  \"b\": 1,\n  \"a\": 2\n}");
    }

    #[test]
    fn what_a_query_holds_is_escaped() {
        let query = Query::default().with("user", Some("a b&c")).with("none", None::<&str>).with("n", Some(7));
        assert_eq!(query.of("/x"), "/x?user=a%20b%26c&n=7");
        assert_eq!(Query::default().of("/x"), "/x");
    }
}
