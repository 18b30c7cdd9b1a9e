//! Encrypted form of a file: AES-256-GCM in chunks, by the STREAM construction.
//!
//! Owns: where a chunk lies, its nonce, sealing and opening it.
//! Must not know: where the bytes come from.
//! Invariants: every file has a key of its own; a chunk opens only in its place, and the last one only as the last, so that what is
//! cut, swapped or changed is refused. Chunks have 65,536 bytes, and a tag of 16 behind them; an empty file is one empty chunk.

use aes_gcm::aead::consts::U12;
use aes_gcm::{AeadInOut, Aes256Gcm, KeyInit, Nonce};
use std::ops::Range;

/// The number of plaintext bytes in each chunk of an encrypted file. The last chunk can be shorter.
pub const CHUNK: u64 = 65_536;
/// Bytes that sealing adds to each.
const TAG: u64 = 16;
const SEALED_CHUNK: u64 = CHUNK + TAG;

/// The error for a chunk that was modified, truncated or reordered, or that was encrypted with another key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the file is corrupt or is not the file that was sent")]
pub struct Damaged;

/// Encrypts and decrypts one file with AES-256-GCM, in chunks of [`CHUNK`] bytes. Chunks are numbered from 0.
pub struct FileCipher {
    cipher: Aes256Gcm,
    size: u64,
}

impl FileCipher {
    /// Creates a cipher for a file of `size` plaintext bytes. Never use a key for more than one file.
    #[must_use]
    pub fn new(key: &[u8; 32], size: u64) -> Self {
        Self { cipher: Aes256Gcm::new(key.into()), size }
    }

    /// Returns the number of chunks. An empty file has one.
    #[must_use]
    pub fn chunks(&self) -> u64 {
        self.size.div_ceil(CHUNK).max(1)
    }

    /// Returns the size of the encrypted file in bytes.
    #[must_use]
    pub fn sealed_size(&self) -> u64 {
        self.size + TAG * self.chunks()
    }

    /// Returns the byte range that a range of chunks occupies in the plaintext.
    #[must_use]
    pub fn opened_range(&self, chunks: Range<u64>) -> Range<u64> {
        (chunks.start * CHUNK).min(self.size)..(chunks.end * CHUNK).min(self.size)
    }

    /// Returns the byte range that a range of chunks occupies in the encrypted file.
    #[must_use]
    pub fn sealed_range(&self, chunks: Range<u64>) -> Range<u64> {
        let end = self.sealed_size();
        (chunks.start * SEALED_CHUNK).min(end)..(chunks.end * SEALED_CHUNK).min(end)
    }

    /// Returns the chunks that overlap a byte range of the encrypted file.
    #[must_use]
    pub fn chunks_of(sealed: Range<u64>) -> Range<u64> {
        sealed.start / SEALED_CHUNK..sealed.end.div_ceil(SEALED_CHUNK)
    }

    /// None of a chunk that no file has.
    fn nonce(&self, chunk: u64) -> Option<Nonce<U12>> {
        let number = u32::try_from(chunk).ok().filter(|_| chunk < self.chunks())?.to_be_bytes();
        let mut nonce = [0; 12];
        nonce[7..11].copy_from_slice(&number);
        nonce[11] = u8::from(chunk + 1 == self.chunks());
        Some(nonce.into())
    }

    /// Encrypts consecutive chunks, starting with chunk `first`. `bytes` must end at a chunk boundary or at the end of
    /// the file.
    ///
    /// # Errors
    /// Returns [`Damaged`] if `bytes` extends beyond the file's last chunk.
    pub fn seal(&self, first: u64, bytes: &[u8]) -> Result<Vec<u8>, Damaged> {
        self.each(first, bytes, CHUNK, |cipher, nonce, chunk| cipher.encrypt_in_place(nonce, b"", chunk))
    }

    /// Decrypts consecutive chunks from [`FileCipher::seal`], starting with chunk `first`.
    ///
    /// # Errors
    /// Returns [`Damaged`] if a chunk fails authentication or is beyond the end of the file.
    pub fn open(&self, first: u64, sealed: &[u8]) -> Result<Vec<u8>, Damaged> {
        self.each(first, sealed, SEALED_CHUNK, |cipher, nonce, chunk| cipher.decrypt_in_place(nonce, b"", chunk))
    }

    fn each(
        &self,
        first: u64,
        bytes: &[u8],
        length: u64,
        change: impl Fn(&Aes256Gcm, &Nonce<U12>, &mut Vec<u8>) -> aes_gcm::aead::Result<()>,
    ) -> Result<Vec<u8>, Damaged> {
        let length = usize::try_from(length).map_err(|_| Damaged)?;
        let mut all = Vec::with_capacity(bytes.len() + bytes.len() / 4_096 + 16);
        // Of an empty file the only chunk is empty.
        let parts = bytes.chunks(length).chain(std::iter::once(bytes).filter(|bytes| bytes.is_empty()));
        for (part, number) in parts.zip(first..) {
            let mut chunk = part.to_vec();
            change(&self.cipher, &self.nonce(number).ok_or(Damaged)?, &mut chunk).map_err(|_| Damaged)?;
            all.append(&mut chunk);
        }
        Ok(all)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use base64::Engine;
    use base64::engine::general_purpose::STANDARD;
    use proptest::prelude::*;
    use serde::Deserialize;
    use sha2::{Digest, Sha256};

    #[derive(Deserialize)]
    struct Vector {
        key: String,
        plain: Option<String>,
        sealed: Option<String>,
        length: Option<usize>,
        sha256: Option<String>,
    }

    fn bytes(length: usize) -> Vec<u8> {
        (0..length).map(|at| (at % 251) as u8).collect()
    }

    #[test]
    fn files_are_sealed_as_other_clients_do() {
        let vectors: Vec<Vector> = serde_json::from_str(include_str!("../../testdata/files.json")).unwrap();
        assert!(vectors.len() > 9);
        for Vector { key, plain, sealed, length, sha256 } in vectors {
            let decode = |text: &String| STANDARD.decode(text).unwrap();
            let file = plain.as_ref().map_or_else(|| bytes(length.unwrap()), decode);
            let cipher = FileCipher::new(&decode(&key).try_into().unwrap(), file.len() as u64);
            let made = cipher.seal(0, &file).unwrap();
            assert_eq!(made.len() as u64, cipher.sealed_size());
            assert_eq!(cipher.open(0, &made).unwrap(), file);
            if let Some(sealed) = sealed {
                assert_eq!(made, decode(&sealed));
            }
            if let Some(sha256) = sha256 {
                let byte = |at: usize| u8::from_str_radix(&sha256[at..at + 2], 16).unwrap();
                assert_eq!(Sha256::digest(&made)[..], (0..64).step_by(2).map(byte).collect::<Vec<_>>());
            }
        }
    }

    /// Sizes about the ends of chunks.
    fn size() -> impl Strategy<Value = usize> {
        (0..4usize, 0..5usize).prop_map(|(chunks, more)| (chunks * CHUNK as usize + more).saturating_sub(2))
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(24))]

        #[test]
        fn any_chunks_open_by_themselves(size in size(), first: prop::sample::Index, count in 1u64..4) {
            let (file, cipher) = (bytes(size), FileCipher::new(&[1; 32], size as u64));
            let sealed = cipher.seal(0, &file).unwrap();
            let first = first.index(cipher.chunks() as usize) as u64;
            let chunks = first..(first + count).min(cipher.chunks());
            let of = |range: Range<u64>| range.start as usize..range.end as usize;
            let (part, whole) = (cipher.sealed_range(chunks.clone()), cipher.opened_range(chunks.clone()));
            prop_assert_eq!(FileCipher::chunks_of(part.clone()), chunks);
            prop_assert_eq!(&cipher.open(first, &sealed[of(part.clone())]).unwrap()[..], &file[of(whole.clone())]);
            prop_assert_eq!(&cipher.seal(first, &file[of(whole)]).unwrap()[..], &sealed[of(part)]);
        }

        #[test]
        fn what_is_changed_cut_or_swapped_is_refused(size in size(), at: prop::sample::Index, bit in 0..8u8) {
            let (file, cipher) = (bytes(size), FileCipher::new(&[1; 32], size as u64));
            let sealed = cipher.seal(0, &file).unwrap();
            let mut changed = sealed.clone();
            changed[at.index(sealed.len())] ^= 1 << bit;
            prop_assert_eq!(cipher.open(0, &changed), Err(Damaged));
            let cut = at.index(sealed.len());
            if !(cut as u64).is_multiple_of(SEALED_CHUNK) {
                prop_assert_eq!(cipher.open(0, &sealed[..cut]), Err(Damaged));
            }
            // Between two chunks, and with the size that then fits: only the last chunk tells that more was there.
            let kept = at.index(cipher.chunks() as usize) as u64;
            if kept > 0 {
                let cut = &sealed[..(kept * SEALED_CHUNK) as usize];
                prop_assert_eq!(FileCipher::new(&[1; 32], kept * CHUNK).open(0, cut), Err(Damaged));
            }
            if cipher.chunks() > 2 {
                let chunk = SEALED_CHUNK as usize;
                let swapped = [&sealed[chunk..2 * chunk], &sealed[..chunk], &sealed[2 * chunk..]].concat();
                prop_assert_eq!(cipher.open(0, &swapped), Err(Damaged));
            }
            prop_assert_eq!(FileCipher::new(&[2; 32], size as u64).open(0, &sealed), Err(Damaged));
            prop_assert_eq!(cipher.open(cipher.chunks(), &sealed), Err(Damaged));
        }
    }
}
