//! List of files that the operators do not allow.
//!
//! Owns: reading the list, one SHA-256 a line as `sha256sum` prints them, and looking a file up in it.
//! Must not know: what is done about a file that is on it.

use messenger_base::config::MediaConfig;
use messenger_base::files;
use std::path::Path;

/// Hashes of files, in order.
#[derive(Debug, Default)]
pub struct Forbidden(Vec<[u8; 32]>);

fn hash_of(line: &str) -> Option<[u8; 32]> {
    let text = line.split_ascii_whitespace().next()?.as_bytes();
    let mut hash = [0; 32];
    if text.len() != 2 * hash.len() {
        return None;
    }
    for (byte, pair) in hash.iter_mut().zip(text.chunks_exact(2)) {
        let digits =
            std::str::from_utf8(pair).ok().filter(|pair| pair.bytes().all(|digit| digit.is_ascii_hexdigit()))?;
        *byte = u8::from_str_radix(digits, 16).ok()?;
    }
    Some(hash)
}

impl Forbidden {
    /// The list that a configuration names, if it does.
    ///
    /// # Errors
    /// What is wrong with it.
    pub fn configured(config: &MediaConfig) -> Result<Self, String> {
        config.forbidden.as_deref().map(Self::read).transpose().map(Option::unwrap_or_default)
    }

    /// Reads a list. Empty lines and those that begin with `#` say nothing.
    fn read(path: &Path) -> Result<Self, String> {
        Self::parse(&files::text(path).map_err(|error| error.to_string())?)
            .map_err(|line| format!("{}: line {line} is not a SHA-256 hash of 64 hexadecimal digits", path.display()))
    }

    fn parse(text: &str) -> Result<Self, usize> {
        let lines = text.trim_start_matches('\u{feff}').lines().map(str::trim).enumerate();
        let lines = lines.filter(|(_, line)| !line.is_empty() && !line.starts_with('#'));
        let mut hashes = lines.map(|(at, line)| hash_of(line).ok_or(at + 1)).collect::<Result<Vec<_>, _>>()?;
        hashes.sort_unstable();
        Ok(Self(hashes))
    }

    /// Whether a file is on it.
    #[must_use]
    pub fn has(&self, sha256: &[u8]) -> bool {
        self.0.binary_search_by(|hash| hash.as_slice().cmp(sha256)).is_ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_are_read_as_people_save_them() {
        let list = format!("\u{feff}# ours\r\n\r\n{}  photo.jpg\r\n{}\n", "0A".repeat(32), "ff".repeat(32));
        let list = Forbidden::parse(&list).unwrap();
        assert!(list.has(&[10; 32]) && list.has(&[255; 32]) && !list.has(&[11; 32]) && !list.has(b""));
        assert_eq!(Forbidden::parse(&format!("{}\n+f{}", "ff".repeat(32), "f".repeat(62))).unwrap_err(), 2);
        assert_eq!(Forbidden::parse("abc").unwrap_err(), 1);
    }
}
