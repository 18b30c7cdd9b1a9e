//! Test that the route table in `docs/apps/api.md` matches the OpenAPI document. `make generate` rewrites the table.

use crate::{openapi, routes};
use std::fmt::Write;
use std::path::Path;
use std::{env, fs};

const BEGIN: &str = "<!-- routes:begin -->\n";
const END: &str = "<!-- routes:end -->";

/// One table for each tag of the document, with its operations in the order of the route list.
fn tables() -> String {
    let document = openapi::document();
    let (mut text, mut rows) = (String::new(), 0);
    for tag in document["tags"].as_array().unwrap() {
        let name = tag["name"].as_str().unwrap();
        let title = name[..1].to_uppercase() + &name[1..];
        write!(text, "\n| {title} | |\n|---|---|\n").unwrap();
        for operation in routes::all() {
            let (method, path) = (operation.verb.as_str(), operation.path);
            let described = &document["paths"][path][method.to_lowercase()];
            if described["tags"][0] == name {
                writeln!(text, "| `{method} {path}` | {} |", described["summary"].as_str().unwrap()).unwrap();
                rows += 1;
            }
        }
    }
    assert_eq!(rows, routes::all().count(), "every operation has a known tag");
    text + "\n"
}

#[test]
fn the_api_page_lists_every_route() {
    let path = Path::new(&env::var_os("CARGO_MANIFEST_DIR").unwrap()).join("../../docs/apps/api.md");
    let page = fs::read_to_string(&path).unwrap();
    let (before, rest) = page.split_once(BEGIN).unwrap();
    let (listed, after) = rest.split_once(END).unwrap();
    if env::var_os("UPDATE_DOCS").is_some() {
        fs::write(path, [before, BEGIN, &tables(), END, after].concat()).unwrap();
    } else {
        assert_eq!(listed, tables(), "docs/apps/api.md is out of date: run `make generate`");
    }
}
