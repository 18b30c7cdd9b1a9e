//! The `messenger-chaos` binary: hands the command line to the library.

#![forbid(unsafe_code)]

use std::process::ExitCode;

/// `cost` needs the allocator of nodes. Unoptimized builds use the system's, whose calls `counts` can intercept.
#[cfg(not(debug_assertions))]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    messenger_chaos::cli::main()
}
