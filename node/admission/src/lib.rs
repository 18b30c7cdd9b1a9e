//! Admission control: which requests a node accepts, and in what order.
//!
//! A request is charged to its client's [`rates`], waits for a turn in the [`overload`] queue, and holds a share of the node's
//! [`budgets`] while it runs. `docs/internals/gateway.md` has the diagram.
//!
//! Owns: these three mechanisms, and the signal that slows background work.
//! Must not know: use cases, routes or frames.

#![forbid(unsafe_code)]

pub mod budgets;
pub mod overload;
pub mod rates;
