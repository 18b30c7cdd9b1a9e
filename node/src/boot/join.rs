//! Joining of this node to a cluster.
//!
//! Owns: asking any node of the cluster for an id, from a data directory that is nobody's yet.
//! Must not know: by which rules nodes are taken in, or what this one will hold.
//! Invariants: the data directory's own id is on disk before anyone is asked, and the answer depends on it alone: a node
//! that is killed at any moment asks again and is given what it was given, and a directory that was wiped gets another id.
//! The directory becomes the node's only after the cluster has taken note of it.

use super::BootError;
use bytes::Bytes;
use http::HeaderValue;
use messenger_base::config::{Config, PeerConfig};
use messenger_base::operator_api::{JoinAnswer, JoinPeer, JoinRequest};
use messenger_client::{Answer, Call, Connection, Problem, ServerUrl};
use messenger_proto::ids::{NodeId, StoreId};
use messenger_proto::meta::VERSIONS_FIELD;
use messenger_proto::version::Versions;
use messenger_raft::transport::{Peer, Peers};
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// How long a node goes on asking while nobody answers.
const JOIN_WITHIN: Duration = Duration::from_mins(1);
/// One try.
const TRY_WITHIN: Duration = Duration::from_secs(8);
/// Between two tries.
const PAUSE: Duration = Duration::from_millis(250);

/// Whom a new node asks.
#[derive(Debug, Clone)]
pub struct Join {
    /// Nodes' listeners for operators, asked in turn.
    pub admins: Vec<ServerUrl>,
    /// What `Authorization` says, if anything.
    pub credential: Option<HeaderValue>,
}

/// Whom, once it is known that there is somebody to ask: what it takes to do so may be gone by the next start.
pub type Joining = Box<dyn FnOnce() -> Result<Join, BootError> + Send>;

/// Asks until there is an answer; the node's id, and who else there is.
///
/// # Errors
/// [`BootError::Refused`] when the cluster takes no such node, [`BootError::Unreachable`] when nobody answers in time.
pub(super) async fn ask(
    join: &Join,
    config: &Config,
    this: &PeerConfig,
    store: StoreId,
    versions: Versions,
) -> Result<(NodeId, Peers), BootError> {
    let request = JoinRequest {
        cluster_id: config.cluster_id()?.to_string(),
        store_id: store.to_string(),
        zone: this.zone.clone(),
        client_addr: this.client_addr.to_string(),
        peer_addr: this.peer_addr.to_string(),
        admin_addr: this.admin_addr.to_string(),
        versions: [versions.oldest.0, versions.newest.0],
    };
    let body = serde_json::to_vec(&request).map_err(|error| BootError::Runtime(error.to_string()))?;
    let call = Call::new(http::Method::POST, "/admin/nodes").body(body).authorized(join.credential.clone());
    tracing::info!("requesting to join the cluster");
    let deadline = Instant::now() + JOIN_WITHIN;
    let (mut said, mut refusals) = (String::new(), 0);
    for admin in join.admins.iter().cycle() {
        let why = match attempt(admin, &call).await {
            Ok(answer) => match read(&answer) {
                Ok(Ok(joined)) => return Ok(joined),
                Ok(Err(why)) => why,
                // Another one may know more by now, of operators or of nodes that were removed.
                Err(refusal) => {
                    refusals += 1;
                    if refusals >= join.admins.len() {
                        return Err(refusal);
                    }
                    refusal.to_string()
                }
            },
            Err(why) => why,
        };
        let line = format!("cannot join the cluster: {admin}: {why}");
        if Instant::now() >= deadline {
            return Err(BootError::Unreachable(line));
        }
        if line != said {
            tracing::info!("{line}; retrying");
            said = line;
        }
        sleep(PAUSE).await;
    }
    Err(BootError::Config("--join specifies no node".into()))
}

async fn attempt(admin: &ServerUrl, call: &Call) -> Result<Answer, String> {
    let exchange = async {
        let mut connection = Connection::open(admin, TRY_WITHIN).await?;
        connection.exchange(call).await
    };
    let answer = timeout(TRY_WITHIN, exchange).await;
    answer.map_err(|_| format!("no response within {} s", TRY_WITHIN.as_secs()))?.map_err(|error| error.to_string())
}

/// What an answer says: an id; or that it may be another one later.
fn read(answer: &Answer) -> Result<Result<(NodeId, Peers), String>, BootError> {
    if answer.is_success() {
        return joined(&answer.body).map(Ok);
    }
    if answer.status == http::StatusCode::NOT_FOUND.as_u16() {
        let advice =
            "the address does not accept join requests: pass a node's admin_addr to --join, not its client_addr";
        return Err(BootError::Refused(advice.into()));
    }
    let problem = Problem::from_answer(answer.status, None, &answer.body);
    if problem.retryable() {
        return Ok(Err(problem.to_string()));
    }
    if let Some(error) = problem.errors.iter().find(|error| error.field == VERSIONS_FIELD) {
        return Err(BootError::Version(error.message.replace('\n', " ")));
    }
    let fields = problem.errors.iter().map(|error| format!("; {}: {}", error.field, error.message));
    let said = if problem.detail.is_empty() { &problem.title } else { &problem.detail };
    let advice = "; pass a file that contains a credential with the role join to --credential-file";
    let advice = if answer.status == http::StatusCode::UNAUTHORIZED.as_u16() { advice } else { "" };
    Err(BootError::Refused(format!("{said}{}{advice}", fields.collect::<String>()).replace('\n', " ")))
}

fn joined(body: &Bytes) -> Result<(NodeId, Peers), BootError> {
    let unreadable = || BootError::Refused("unexpected response: is this a node's admin_addr?".into());
    let answer: JoinAnswer = serde_json::from_slice(body).map_err(|_| unreadable())?;
    let peer = |peer: JoinPeer| {
        let store = peer.store_id.map(|id| id.parse()).transpose().map_err(|_| unreadable())?;
        Ok((
            NodeId(peer.id),
            Peer { addr: peer.peer_addr, store, run: None, on_demand: false, is_in_other_zone: false },
        ))
    };
    let peers = answer.nodes.into_iter().map(peer).collect::<Result<_, BootError>>()?;
    if answer.node_id == 0 {
        return Err(unreadable());
    }
    Ok((NodeId(answer.node_id), peers))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answer(status: u16, body: &str) -> Answer {
        Answer { status, headers: http::HeaderMap::new(), body: Bytes::copy_from_slice(body.as_bytes()) }
    }

    #[test]
    fn a_node_of_the_wrong_version_is_told_apart() {
        let said = r#"{"code":"invalid_request","errors":[{"field":"versions","message":"version 6 is in force"}]}"#;
        assert!(matches!(read(&answer(400, said)), Err(BootError::Version(line)) if line == "version 6 is in force"));
    }

    #[test]
    fn an_answer_gives_an_id_or_says_why_not_or_when() {
        let store = "0a".repeat(16);
        let good = format!(
            r#"{{"node_id":4,"nodes":[{{"id":1,"peer_addr":"h:1","store_id":"{store}"}},{{"id":4,"peer_addr":"h:4","store_id":null}}]}}"#
        );
        let (node, peers) = read(&answer(200, &good)).unwrap().unwrap();
        assert_eq!((node, peers[&NodeId(1)].store, peers.len()), (NodeId(4), Some(StoreId([10; 16])), 2));
        let later = answer(503, r#"{"code":"unavailable","title":"Unavailable","detail":"no leader"}"#);
        assert!(read(&later).unwrap().unwrap_err().contains("no leader"));
        for (status, body) in [
            (409, r#"{"code":"conflict","title":"Conflict","detail":"address h:1\nis taken"}"#),
            (400, r#"{"code":"invalid_request","title":"Bad"}"#),
            (401, r#"{"code":"unauthenticated","detail":"no bearer\ntoken"}"#),
            (404, ""),
            (200, "{}"),
            (200, r#"{"node_id":0,"nodes":[]}"#),
        ] {
            let refused = read(&answer(status, body)).unwrap_err();
            assert!(matches!(&refused, BootError::Refused(line) if !line.contains('\n')), "{refused}");
        }
    }
}
