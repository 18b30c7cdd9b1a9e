//! Reader for files that people write: configuration, keys, credentials, certificates.
//!
//! Owns: what every such file may hold beside its content (a byte order mark, white space around a secret), what a path may begin
//! with, and errors that name the cause and the remedy.
//! Must not know: what a file means.
//! Invariants: an error names the file and never quotes a value in it; what is read is bounded.

use serde::de::DeserializeOwned;
use serde_path_to_error::Segment;
use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::path::{Path, PathBuf};

/// Bytes of a file at most.
const FILE_MAX: u64 = 16 << 20;
/// Bytes of a name that an error repeats at most: secrets are longer.
const NAME_MAX: usize = 24;
/// The UTF-8 byte order mark, which many editors on Windows write.
const BYTE_ORDER_MARK: &[u8] = b"\xef\xbb\xbf";

/// Why a file can't be used.
#[derive(Debug, thiserror::Error)]
#[error("{}: {cause}", path.display())]
pub struct FileError {
    path: PathBuf,
    cause: Cause,
}

#[derive(Debug, thiserror::Error)]
enum Cause {
    #[error("there is no such file")]
    Missing,
    #[error("there is no such file in {}", .0.display())]
    MissingIn(PathBuf),
    #[error(
        "is a directory but must be a file (container runtimes create a directory when the file to mount is missing)"
    )]
    Directory,
    #[error(
        "is not readable by user id {0}, which this process runs as: grant that user access to the file and its parent \
         directories"
    )]
    Forbidden(u32),
    #[error("is empty")]
    Empty,
    #[error("is larger than {} MiB", FILE_MAX >> 20)]
    TooLarge,
    #[error("is saved as UTF-16: save it as UTF-8")]
    Utf16,
    #[error("line {0} is not UTF-8: save the file as UTF-8")]
    NotUtf8(usize),
    #[error("{0}")]
    Json(String),
    #[error("{0}")]
    Io(io::Error),
}

impl FileError {
    /// Whether there is nothing in the file.
    #[must_use]
    pub fn is_empty_file(&self) -> bool {
        matches!(self.cause, Cause::Empty)
    }
}

fn cause_of(path: &Path, error: io::Error) -> Cause {
    match error.kind() {
        ErrorKind::NotFound if path.is_relative() => std::env::current_dir().map_or(Cause::Missing, Cause::MissingIn),
        ErrorKind::NotFound => Cause::Missing,
        ErrorKind::IsADirectory => Cause::Directory,
        ErrorKind::PermissionDenied => Cause::Forbidden(nix::unistd::geteuid().as_raw()),
        _ => Cause::Io(error),
    }
}

/// A NUL beside a character of ASCII is how UTF-16 without a mark begins.
fn is_utf16(bytes: &[u8]) -> bool {
    matches!(bytes, [0xff, 0xfe, ..] | [0xfe, 0xff, ..] | [0, 1..=0x7f, ..] | [1..=0x7f, 0, ..])
}

fn contents(path: &Path) -> Result<Vec<u8>, Cause> {
    let mut bytes = Vec::new();
    let read = File::open(path).and_then(|file| file.take(FILE_MAX + 1).read_to_end(&mut bytes));
    read.map_err(|error| cause_of(path, error))?;
    if bytes.len() as u64 > FILE_MAX {
        return Err(Cause::TooLarge);
    }
    if is_utf16(&bytes) {
        return Err(Cause::Utf16);
    }
    if bytes.starts_with(BYTE_ORDER_MARK) {
        bytes.drain(..BYTE_ORDER_MARK.len());
    }
    if bytes.trim_ascii().is_empty() { Err(Cause::Empty) } else { Ok(bytes) }
}

fn named<T>(path: &Path, read: Result<T, Cause>) -> Result<T, FileError> {
    read.map_err(|cause| FileError { path: path.to_owned(), cause })
}

fn text_of(path: &Path) -> Result<String, Cause> {
    String::from_utf8(contents(path)?).map_err(|error| {
        let good = &error.as_bytes()[..error.utf8_error().valid_up_to()];
        Cause::NotUtf8(good.split(|byte| *byte == b'\n').count())
    })
}

/// What a file holds whose text may be in any encoding that keeps ASCII, as certificates in PEM are.
///
/// # Errors
/// [`FileError`].
pub fn bytes(path: &Path) -> Result<Vec<u8>, FileError> {
    named(path, contents(path))
}

/// The text of a file.
///
/// # Errors
/// [`FileError`].
pub fn text(path: &Path) -> Result<String, FileError> {
    named(path, text_of(path))
}

/// A secret that is all there is in a file.
///
/// # Errors
/// [`FileError`].
pub fn secret(path: &Path) -> Result<String, FileError> {
    Ok(text(path)?.trim().to_owned())
}

/// What a JSON file says.
///
/// # Errors
/// [`FileError`] with the line, the field and the cause.
pub fn json<T: DeserializeOwned>(path: &Path) -> Result<T, FileError> {
    named(path, text_of(path).and_then(|text| parsed(&text)))
}

fn parsed<T: DeserializeOwned>(text: &str) -> Result<T, Cause> {
    let mut reader = serde_json::Deserializer::from_str(text);
    let value = serde_path_to_error::deserialize(&mut reader);
    let value = value.map_err(|error| explained(error.inner(), &place(error.path())))?;
    reader.end().map_err(|error| explained(&error, ""))?;
    Ok(value)
}

/// Where a value stands, as `keys[0].algorithm`.
fn place(path: &serde_path_to_error::Path) -> String {
    let segment = |segment: &Segment| match segment {
        Segment::Seq { index } => format!("[{index}]"),
        Segment::Map { key } if key.len() <= NAME_MAX => format!(".{key}"),
        _ => String::new(),
    };
    let place: String = path.iter().map(segment).collect();
    place.trim_start_matches('.').to_owned()
}

fn explained(error: &serde_json::Error, place: &str) -> Cause {
    let said = error.to_string();
    let cause = without_values(said.rsplit_once(" at line ").map_or(&said, |(cause, _)| cause));
    let place = if error.is_data() && !place.is_empty() { format!("{place}: ") } else { String::new() };
    Cause::Json(format!("line {}, column {}: {place}{cause}", error.line(), error.column()))
}

/// An error's text without what stands in the file, but for the short names of fields and of things to choose from.
fn without_values(cause: &str) -> String {
    let names = cause.starts_with("unknown ");
    // As in: invalid type: string "…", expected a sequence; or in: unknown field `…`, expected `kid`
    let value = cause.find(['"', '`']).filter(|_| names || cause.starts_with("invalid "));
    let shown = value.zip(cause.rfind(", expected ")).filter(|(value, expected)| value < expected);
    match shown {
        Some((value, expected)) if !names || expected - value > NAME_MAX => {
            format!("{}{}", cause[..value].trim_end(), &cause[expected..])
        }
        _ => cause.to_owned(),
    }
}

/// A path that would not lie where it seems to.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NotAPath {
    /// Only shells know what `~` stands for.
    #[error("~ is not expanded here: use the full path{0}")]
    Home(String),
    /// It would be the directory that paths count from.
    #[error("the path is empty")]
    Empty,
    /// It opens a quote.
    #[error("the path begins with a quote: remove the quotes")]
    Quote,
}

/// A path, unless it begins with what people mean otherwise. What is truly called so can be named as `./~`.
///
/// # Errors
/// [`NotAPath`] with what to write in its place.
pub fn path(path: PathBuf) -> Result<PathBuf, NotAPath> {
    let Some(text) = path.to_str() else { return Ok(path) };
    if let Some(below) = text.strip_prefix('~') {
        let home =
            std::env::var("HOME").ok().filter(|home| !home.is_empty() && (below.is_empty() || below.starts_with('/')));
        let whole = home.map(|home| format!(", such as {}{below}", home.trim_end_matches('/')));
        return Err(NotAPath::Home(whole.unwrap_or_default()));
    }
    let first = text.chars().next();
    match first {
        None => Err(NotAPath::Empty),
        Some('"' | '\'' | '“' | '‘') => Err(NotAPath::Quote),
        Some(_) => Ok(path),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use serde::Deserialize;

    #[derive(Debug, Deserialize, PartialEq)]
    #[serde(deny_unknown_fields)]
    struct Sample {
        names: Vec<Kind>,
    }

    #[derive(Debug, Deserialize, PartialEq)]
    enum Kind {
        One,
        Two,
    }

    fn written(bytes: &[u8]) -> tempfile::NamedTempFile {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), bytes).unwrap();
        file
    }

    fn why(bytes: &[u8]) -> String {
        let file = written(bytes);
        let why = json::<Sample>(file.path()).unwrap_err().to_string();
        why.strip_prefix(&format!("{}: ", file.path().display())).expect("the file is named").to_owned()
    }

    #[test]
    fn a_file_is_read_however_an_editor_saved_it() {
        let plain = "{\n \"names\": [\"One\",\n \"Two\"] }\n";
        for text in [plain.to_owned(), format!("\u{feff}{plain}"), plain.replace('\n', "\r\n")] {
            assert_eq!(json::<Sample>(written(text.as_bytes()).path()).unwrap().names, [Kind::One, Kind::Two]);
        }
        for text in ["hunter2", "hunter2\n", "\u{feff}hunter2\r\n", "  hunter2 \n\n"] {
            assert_eq!(secret(written(text.as_bytes()).path()).unwrap(), "hunter2");
        }
        assert_eq!(bytes(written(b"\xef\xbb\xbfcaf\xe9").path()).unwrap(), b"caf\xe9");
    }

    #[test]
    fn a_file_that_can_t_be_read_is_named_with_the_remedy() {
        let utf16 = |text: &str| text.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<u8>>();
        assert!(why(&utf16("\u{feff}{}")).contains("save it as UTF-8"));
        assert!(why(&utf16("{}")).contains("save it as UTF-8"));
        assert!(why(b"{\n\"caf\xe9\": 1}").starts_with("line 2 is not UTF-8"));
        for nothing in [&b""[..], b" \r\n", b"\xef\xbb\xbf"] {
            assert_eq!(why(nothing), "is empty");
        }
        let directory = tempfile::tempdir().unwrap();
        assert!(text(directory.path()).unwrap_err().to_string().contains("is a directory"));
        let missing = text(&directory.path().join("keys.json")).unwrap_err().to_string();
        assert!(missing.ends_with("keys.json: there is no such file"), "{missing}");
        let here = std::env::current_dir().unwrap();
        let missing = text(Path::new("no-such.json")).unwrap_err().to_string();
        assert!(missing.ends_with(&here.display().to_string()), "{missing}");
    }

    #[test]
    fn a_mistake_in_json_is_told_by_line_field_and_cause() {
        for (text, expected) in [
            (r#"{"names": ["One", "Three"]}"#, "names[1]: unknown variant `Three`, expected `One`"),
            ("{\"names\": [\"One\"],\n}", "line 2, column 1: trailing comma"),
            (r#"{"name": []}"#, "unknown field `name`, expected `names`"),
            ("{}", "missing field `names`"),
            (r#"{"names": []} x"#, "trailing characters"),
            (r#"{"names": "hunter2"}"#, "names: invalid type: string, expected a sequence"),
        ] {
            let why = why(text.as_bytes());
            assert!(why.contains(expected), "{why}");
        }
    }

    #[test]
    fn a_path_that_only_a_shell_knows_is_refused_with_what_to_write() {
        let refused = |text: &str| path(text.into()).unwrap_err().to_string();
        assert!(refused("~/data").contains("use the full path"));
        assert_eq!(refused("~dana/data"), NotAPath::Home(String::new()).to_string());
        assert!(refused("\"/data").contains("quote") && refused("").contains("empty"));
        for good in ["/data", "data", "./~/data", "a~b", "./\"a", "5\""] {
            assert_eq!(path(good.into()), Ok(good.into()));
        }
    }

    proptest! {
        #[test]
        fn no_error_repeats_a_secret(secret in "[A-Za-z0-9_\"`, -]{32,44}") {
            let quoted = serde_json::to_string(&secret).unwrap();
            for text in [
                format!("{{\"names\": {quoted}}}"),
                format!("{{\"names\": [{quoted}]}}"),
                format!("{{{quoted}: 1}}"),
                format!("{{\"names\": [] {quoted}"),
                quoted.clone(),
            ] {
                let why = why(text.as_bytes());
                let part: String = secret.chars().take(30).collect();
                prop_assert!(!why.contains(&part), "{}", why);
            }
        }
    }
}
