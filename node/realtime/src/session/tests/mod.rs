//! Tests of a session against a model that loses, repeats and reorders events.

mod cases;
mod channels;
mod idle;
mod properties;
mod world;
