//! Build script of the web client's crate: lists the built files for the compiler.
//!
//! `make` builds the client into `dist` first. Where that has not happened, as in `cargo install --git`, this script builds it.

mod npm;

use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

/// Every file below a folder, in order.
fn files(folder: &Path, found: &mut Vec<PathBuf>) -> io::Result<()> {
    let mut entries = fs::read_dir(folder)?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    entries.sort();
    for path in entries {
        if path.is_dir() {
            files(&path, found)?;
        } else {
            found.push(path);
        }
    }
    Ok(())
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let web = PathBuf::from(env::var("CARGO_MANIFEST_DIR")?);
    let out = PathBuf::from(env::var("OUT_DIR")?);
    let mut dist = web.join("dist");
    println!("cargo::rerun-if-changed=dist");
    // Cargo treats a path that does not exist as changed in every build.
    let _exists = fs::create_dir_all(&dist);
    if !dist.join("index.html").exists()
        && let Some(built) = npm::build(&web, &out)?
    {
        dist = built;
    }
    let mut found = Vec::new();
    if dist.is_dir() {
        files(&dist, &mut found)?;
    }
    let mut table = String::from("&[\n");
    for (index, path) in found.iter().enumerate() {
        let name = path.strip_prefix(&dist)?.to_str().ok_or("a file name is not UTF-8")?.replace('\\', "/");
        // The crate embeds a copy, so that it names no file of this clone and other clones can reuse it.
        let copy = out.join(format!("file-{index}"));
        fs::copy(path, &copy)?;
        let path = copy.to_str().ok_or("a directory name is not UTF-8")?;
        writeln!(table, "    ({name:?}, include_bytes!({path:?})),")?;
    }
    table.push(']');
    fs::write(out.join("files.rs"), table)?;
    Ok(())
}
