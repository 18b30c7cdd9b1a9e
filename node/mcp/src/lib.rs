//! The Model Context Protocol server at `/mcp`.
//!
//! Owns: the tools and their transport.
//! Must not know: where shards are, or who may see what; the service layer decides that.

#![forbid(unsafe_code)]
