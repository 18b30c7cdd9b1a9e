//! End-to-end encryption of `messenger-client` for JavaScript, as WebAssembly.
//!
//! Owns: what goes in and out, which is plain data; see `sdk/typescript/src/encryption/types.ts` for what it means.
//! Must not know: browsers, and where a store lies: the caller gives a disk and a network.
//! Invariants: on any other target there is nothing in this crate.

#![cfg(target_family = "wasm")]

mod arguments;
mod device;
mod files;
mod folding;
mod host;
mod shown;
mod taking;
