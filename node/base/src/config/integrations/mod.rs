//! Configuration of the interfaces for bots and assistants.
//!
//! Owns: one module for each interface.
//! Must not know: how the settings are used.

pub(super) mod mcp;
