//! Tests of the wire formats.

mod fuzz;
