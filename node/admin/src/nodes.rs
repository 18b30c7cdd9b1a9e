//! Joining of new nodes, and finalizing of a version.
//!
//! Owns: `POST /admin/nodes`, by which a new node asks to be taken in; `POST /admin/finalize`, which puts the next version in
//! force; `GET /admin/node`, which returns the recorded settings of this node.
//! Must not know: by which rules either is done.
//! Invariants: any node takes the question, and the meta group's leader decides; asking again, through whichever node, is
//! answered as before. The cluster's secret is not in the answer: the new node has it from the meta group.

use super::AdminContext;
use super::answer::{Problem, json};
use super::auth::Named;
use super::routes::Route;
use axum::body::Bytes;
use axum::extract::{DefaultBodyLimit, State};
use axum::response::Response;
use messenger_base::api::error::{ApiError, FieldError};
use messenger_base::auth::Role;
use messenger_base::config::Address;
use messenger_base::operator_api::{Finalized, JoinAnswer, JoinPeer, JoinRequest, RecordedSettings};
use messenger_erased::Opaque;
use messenger_gateway::routing::{get, post};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::StoreId;
use messenger_proto::meta::{ClusterState, Finalize, JoinNode, MetaCommand, NodeInfo};
use messenger_proto::version::{Version, Versions};
use std::str::FromStr;

/// Bytes of a request's body at most.
const BODY_MAX: usize = 16 << 10;

pub(super) const ROUTES: &[Route] = &[
    Route { path: "/admin/node", methods: || get(recorded_settings), role: Role::Watch, recorded: false },
    Route {
        path: "/admin/nodes",
        methods: || post(join).layer(DefaultBodyLimit::max(BODY_MAX)),
        role: Role::Join,
        recorded: true,
    },
    Route { path: "/admin/finalize", methods: || post(finalize), role: Role::Full, recorded: true },
];

/// Reads a field, or takes note of what is wrong with it.
fn read<T: FromStr>(errors: &mut Vec<FieldError>, field: &str, text: &str, must_be: &'static str) -> Option<T> {
    let value = text.parse().ok();
    if value.is_none() {
        errors.push(FieldError::new(field, must_be));
    }
    value
}

fn command(body: &[u8]) -> Result<JoinNode, Problem> {
    let malformed = |error: serde_json::Error| {
        ApiError::new(ErrorCode::InvalidRequest, format!("The body is not a valid join request: {error}"))
    };
    let asked: JoinRequest = serde_json::from_slice(body).map_err(malformed)?;
    let mut errors = Vec::new();
    let id = "must be 32 hexadecimal digits";
    let cluster = read(&mut errors, "cluster_id", &asked.cluster_id, id);
    let store = read(&mut errors, "store_id", &asked.store_id, id);
    let mut address = |field: &str, text: &str| {
        let read: Option<Address> = read(&mut errors, field, text, "must be a host and a port");
        read.map(|address| address.to_string())
    };
    let client = address("client_addr", &asked.client_addr);
    let peer = address("peer_addr", &asked.peer_addr);
    let admin = address("admin_addr", &asked.admin_addr);
    match (cluster, store, client, peer, admin) {
        (Some(cluster), Some(store), Some(client_addr), Some(peer_addr), Some(admin_addr)) => {
            let [oldest, newest] = asked.versions.map(Version);
            let versions = Versions { oldest, newest };
            Ok(JoinNode { cluster, store, zone: asked.zone, client_addr, peer_addr, admin_addr, versions })
        }
        _ => Err(ApiError::fields(errors).into()),
    }
}

fn view(state: &ClusterState, store: StoreId) -> Result<Response, Problem> {
    let this = state
        .node_on(store)
        .ok_or_else(|| ApiError::internal("the joined node is missing from the cluster metadata"))?;
    let peer = |node: &NodeInfo| JoinPeer {
        id: node.id.0,
        peer_addr: node.peer_addr.clone(),
        store_id: node.store.map(|store| store.to_string()),
    };
    json(&JoinAnswer { node_id: this.id.0, nodes: state.present().map(peer).collect() })
}

/// `GET /admin/node`
async fn recorded_settings(State(context): State<Opaque<AdminContext>>) -> Result<Response, Problem> {
    let recorded = RecordedSettings::of(&context.record.borrow(), context.host.node());
    json(&recorded.ok_or_else(|| ApiError::new(ErrorCode::Unavailable, "The cluster metadata is not available yet."))?)
}

/// `POST /admin/nodes`
pub(super) async fn join(State(context): State<Opaque<AdminContext>>, body: Bytes) -> Result<Response, Problem> {
    let command = command(&body)?;
    let (store, deadline) = (command.store, AdminContext::deadline());
    context.meta.decide(MetaCommand::Join(command), deadline).await?;
    view(&context.meta.record(deadline).await?, store)
}

/// `POST /admin/finalize`
pub(super) async fn finalize(State(context): State<Opaque<AdminContext>>, _: Named) -> Result<Response, Problem> {
    let deadline = AdminContext::deadline();
    let version = context.meta.record(deadline).await?.next_version();
    context.meta.decide(MetaCommand::Finalize(Finalize { version }), deadline).await?;
    json(&Finalized { version: context.meta.record(deadline).await?.version.0 })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_that_is_wrong_with_a_request_is_named() {
        let good = serde_json::json!({
            "cluster_id": "01".repeat(16), "store_id": "02".repeat(16), "zone": "b",
            "client_addr": "node-4.example:1", "peer_addr": "[::1]:2", "admin_addr": "10.0.0.4:3", "versions": [5, 6],
        });
        let read = command(good.to_string().as_bytes()).unwrap();
        assert_eq!((read.store, read.addresses()), (StoreId([2; 16]), ["node-4.example:1", "[::1]:2", "10.0.0.4:3"]));
        let mut bad = good.clone();
        bad["store_id"] = "02".into();
        bad["peer_addr"] = "here".into();
        let error = command(bad.to_string().as_bytes()).unwrap_err().0;
        assert_eq!(error.code(), ErrorCode::InvalidRequest);
        let mut more = good;
        more["surprise"] = 1.into();
        assert!(command(more.to_string().as_bytes()).is_err() && command(b"{").is_err());
    }
}
