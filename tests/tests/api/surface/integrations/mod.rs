//! The routes, frames and errors of bots and agents.

pub mod streams;
