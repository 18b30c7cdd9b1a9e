//! Slow tests against third-party bot frameworks and MCP clients; see `make test-bots`.

mod mcp;
mod slack;
mod slack_programs;
