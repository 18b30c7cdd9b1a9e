//! The binding generator, in the same version as the library that it reads.
//!
//! Owns: nothing but the entry point.
//! Must not know: the interface.

fn main() {
    uniffi::uniffi_bindgen_main();
}
