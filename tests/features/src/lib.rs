//! An empty crate that depends on the whole workspace.
//!
//! Cargo chooses the features of dependencies from the selected packages only, so `cargo test -p X` compiles many dependencies a second
//! time. `cargo test --tests -p messenger-features -p X` uses the features of the whole workspace, and still builds only the tests of
//! `X`. `.ci/rust-tests` does this.
//!
//! Owns: nothing but its list of dependencies.
//! Must not know: any code.
