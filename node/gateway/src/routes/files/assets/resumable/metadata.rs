//! Metadata of an upload, as tus has it.
//!
//! Owns: reading and writing the header `Upload-Metadata`.
//! Must not know: what is kept of a file.

use super::super::about::About;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use messenger_base::api::error::ApiError;
use messenger_proto::asset::AssetAbout;

/// What clients of tus call the parameters of `POST /v1/assets`.
fn known_as(name: &str) -> &str {
    match name {
        "filename" | "name" => "file_name",
        "filetype" | "type" => "file_type",
        other => other,
    }
}

/// What the header says. Names that mean nothing here are passed over, as clients send some of their own.
pub(super) fn read(header: &str) -> Result<About, ApiError> {
    let complain = |complaint: &'static str| ApiError::field("Upload-Metadata", complaint);
    let mut about = About::default();
    for pair in header.split(',').map(str::trim).filter(|pair| !pair.is_empty()) {
        let (name, value) = pair.split_once(' ').unwrap_or((pair, ""));
        let value = STANDARD.decode(value.trim()).map_err(|_| complain("must have base64-encoded values"))?;
        let value = String::from_utf8(value).map_err(|_| complain("must have UTF-8 values"))?;
        about = match known_as(name) {
            // Many clients name both, and say nothing by it where they know nothing.
            _ if value.is_empty() || value == "null" => about,
            "file_type" => about.typed(&value),
            name if About::takes(name) => about.with(name, &value)?,
            _ => about,
        };
    }
    Ok(about)
}

/// What is known of an upload.
pub(super) fn write(about: &AssetAbout) -> String {
    let name = about.name.as_deref().map(|name| ("filename", name.to_owned()));
    let kind = Some(("filetype", about.file_type.clone())).filter(|(_, kind)| !kind.is_empty());
    let encrypted = about.encrypted.then(|| ("encrypted", "true".to_owned()));
    let pairs = [name, kind, encrypted].into_iter().flatten();
    pairs.map(|(name, value)| format!("{name} {}", STANDARD.encode(value))).collect::<Vec<_>>().join(",")
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn what_clients_say_is_understood() {
        // As tus-js-client and tuspy write it.
        let about =
            read("filename w7xiZXIudHh0,filetype dGV4dC9wbGFpbg==,relativePath bnVsbA==, is_new").unwrap().kept();
        assert_eq!((about.name.as_deref(), about.file_type.as_str()), (Some("über.txt"), "text/plain"));
        assert_eq!(read(&write(&about)).unwrap().kept(), about);
        assert!(read("width bm8=").is_err());
        assert!(read("filename ???").is_err());
    }

    proptest! {
        #[test]
        fn a_name_comes_back_without_the_spaces_around_it(name in "[^/\\\\\\p{C}\\p{Zl}\\p{Zp}]{1,22}") {
            // Of those there is no file, or clients mean none by them.
            prop_assume!(!["", ".", "..", "null"].contains(&name.trim()));
            let kept = |name: &str| AssetAbout { name: Some(name.into()), file_type: "a/b".into(), ..AssetAbout::default() };
            prop_assert_eq!(read(&write(&kept(&name))).unwrap().kept(), kept(name.trim()));
        }

        #[test]
        fn anything_is_read_or_refused(header in "\\PC{0,60}") {
            let _ = read(&header);
        }
    }
}
