//! The Model Context Protocol server at `/mcp`.
//!
//! A tool call passes through these steps. The gateway authenticates the request. `http` hands it to the `rmcp` library, which
//! parses JSON-RPC and calls `server`. `call` applies the scope and the rate limit of the equivalent REST operation, and runs one
//! of `tools`, which calls the service layer and returns `views`.
//!
//! Owns: the tools and their transport.
//! Must not know: where shards are, or who may see what; the service layer decides that.
//! Invariants: nothing is kept between requests, so any node serves any request; no tool reads or changes an end-to-end encrypted
//! thread; every write is audited once, whether it succeeds or not.

#![forbid(unsafe_code)]
#![recursion_limit = "256"]

mod call;
mod http;
mod server;
mod tools;
mod views;

use messenger_gateway::GatewayState;

/// The route of `/mcp`, to be served behind the gateway's edge. Call it after the metrics recorder is installed.
pub fn routes() -> axum::Router<GatewayState> {
    call::register_metrics();
    messenger_gateway::routes::mcp::route(http::respond)
}
