//! The routes, frames and errors of bots and agents.

pub mod app_surfaces;
pub mod streams;
