//! The keys of encrypted backups.
//!
//! An object is an age file for one key, and only the secret key reads its *content*. The first stanza of its header is a label with
//! the key's id and the object's *summary*, which holds what a writer must read back. The summary is a nested age file for the index
//! identities, which are derived from the public keys.
//!
//! Owns: the key file, that format, and the names of encrypted chunks.
//! Must not know: where objects are stored, or what they contain.
//! Invariants: no error quotes the key file. The public key is never stored, because anyone who has it can forge an object and read
//! summaries. A chunk's name is deterministic, so that backups share chunks, and reveals its hash only to a holder of the key.

#![allow(deprecated, reason = "the age program in current distributions reads only X25519 keys")]

use super::chunks::ChunkName;
use super::store::BackupStoreError;
use age::secrecy::ExposeSecret;
use age::{DecryptError, Decryptor, EncryptError, Encryptor, Identity, Recipient, pq, x25519};
use age_core::format::{FileKey, Stanza};
use base64::Engine;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use bech32::{Bech32, Hrp};
use hmac::{Hmac, KeyInit, Mac};
use messenger_base::files;
use sha2::Sha256;
use std::collections::HashSet;
use std::fmt;
use std::io::{Read, Write};
use std::iter::once;
use std::path::Path;

/// The size of an age header with one X25519 recipient.
const X25519_HEADER: u64 = 168;
/// The size of an age header with one post-quantum recipient.
const PQ_HEADER: u64 = 1_627;
/// The plaintext bytes for which age adds one authentication tag.
const BLOCK: u64 = 64 << 10;
/// The size of that tag, and of the payload's nonce.
const TAG: u64 = 16;
/// The stanza `-> messenger-key ID ID SUMMARY`. The id is repeated, so that a damaged one is not mistaken for another key.
const LABEL: &str = "messenger-key";
/// The size of a label without a summary.
const LABEL_BYTES: u64 = 54;
const NO_SUMMARY: &str = "-";

/// Whether an object is in the age format.
pub(super) fn is_encrypted(object: &[u8]) -> bool {
    object.starts_with(b"age-encryption.org/")
}

/// Identifies a key without revealing its public key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct KeyId(u64);

impl fmt::Display for KeyId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

/// How a backup's objects are encrypted and named. Backups share objects only within a generation.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Generation {
    /// They are not encrypted.
    #[default]
    Plain,
    /// Up to release 0.5.0: objects have no label, and chunks are named with the secret key.
    Legacy(KeyId),
    /// They are encrypted and named with this key.
    Key(KeyId),
}

impl Generation {
    /// The key, if there is one.
    #[must_use]
    pub fn key(self) -> Option<KeyId> {
        match self {
            Self::Plain => None,
            Self::Legacy(key) | Self::Key(key) => Some(key),
        }
    }

    /// The name of a folder with copies of files or segments.
    pub(super) fn folder(self, number: u32) -> String {
        if let Self::Key(key) = self { format!("{number:04}-{key}") } else { format!("{number:04}") }
    }
}

/// Why an object cannot be decrypted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Undecryptable {
    Damaged,
    /// The id is unknown if the object has no label.
    MissingKey(Option<KeyId>),
}

/// The secret from which names are derived.
pub(super) struct Names(Hmac<Sha256>);

impl Names {
    fn new(key: &str) -> Self {
        Self(Hmac::<Sha256>::new_from_slice(key.as_bytes()).expect("HMAC accepts keys of any length"))
    }

    fn mac(&self, purpose: &str, input: ChunkName) -> ChunkName {
        ChunkName(self.0.clone().chain_update(purpose).chain_update(input.0).finalize().into_bytes().into())
    }

    /// Masks a hash, or removes the mask.
    fn mask(&self, tag: ChunkName, hash: ChunkName) -> ChunkName {
        let mask = self.mac("chunk mask", tag);
        ChunkName(std::array::from_fn(|index| hash.0[index] ^ mask.0[index]))
    }

    /// Encrypts a chunk's hash with the SIV construction. A keyed hash would not do, because nodes are sent the hashes of the
    /// existing chunks, which must be recovered from a listing.
    pub(super) fn object_name(&self, chunk: ChunkName) -> String {
        let tag = self.mac("chunk tag", chunk);
        format!("{tag}{}", self.mask(tag, chunk))
    }

    /// The inverse of [`Self::object_name`]. Returns `None` for any other name.
    pub(super) fn chunk_name(&self, object: &str) -> Option<ChunkName> {
        let (tag, masked) = object.split_at_checked(64)?;
        let tag: ChunkName = tag.parse().ok()?;
        let chunk = self.mask(tag, masked.parse().ok()?);
        (self.mac("chunk tag", chunk) == tag).then_some(chunk)
    }
}

struct Secret {
    identity: Box<dyn Identity + Send + Sync>,
    legacy_names: Names,
}

/// One line of a key file.
struct Key {
    id: KeyId,
    public: String,
    recipient: Box<dyn Recipient + Send + Sync>,
    header_bytes: u64,
    names: Names,
    index: x25519::Identity,
    index_recipient: x25519::Recipient,
    secret: Option<Secret>,
}

impl Key {
    fn new(recipient: impl Recipient + fmt::Display + Send + Sync + 'static, header_bytes: u64) -> Option<Self> {
        let public = recipient.to_string();
        let names = Names::new(&public);
        let [id, seed] = ["key id", "index identity"].map(|purpose| names.mac(purpose, ChunkName([0; 32])).0);
        let index = bech32::encode_upper::<Bech32>(Hrp::parse_unchecked("AGE-SECRET-KEY-"), &seed).ok()?;
        let index: x25519::Identity = index.parse().ok()?;
        let (id, index_recipient) = (KeyId(u64::from_be_bytes(*id.first_chunk::<8>()?)), index.to_public());
        let recipient = Box::new(recipient);
        Some(Self { id, public, recipient, header_bytes, names, index, index_recipient, secret: None })
    }

    fn with_secret(self, identity: impl Identity + Send + Sync + 'static, text: &str) -> Self {
        Self { secret: Some(Secret { identity: Box::new(identity), legacy_names: Names::new(text) }), ..self }
    }

    fn parse(line: &str) -> Option<Self> {
        let (secret, public) = (line.to_ascii_uppercase(), line.to_ascii_lowercase());
        if let Ok(identity) = secret.parse::<x25519::Identity>() {
            Some(Self::new(identity.to_public(), X25519_HEADER)?.with_secret(identity, &secret))
        } else if let Ok(identity) = secret.parse::<pq::Identity>() {
            Some(Self::new(identity.to_public(), PQ_HEADER)?.with_secret(identity, &secret))
        } else if let Ok(recipient) = public.parse::<x25519::Recipient>() {
            Self::new(recipient, X25519_HEADER)
        } else {
            Self::new(public.parse::<pq::Recipient>().ok()?, PQ_HEADER)
        }
    }
}

/// A key with the summary for its label.
struct Labelled<'a>(&'a Key, String);

impl Recipient for Labelled<'_> {
    fn wrap_file_key(&self, file_key: &FileKey) -> Result<(Vec<Stanza>, HashSet<String>), EncryptError> {
        let (mut stanzas, labels) = self.0.recipient.wrap_file_key(file_key)?;
        // The summary is an argument, because the library's time to parse a body grows with the square of its lines.
        let args = vec![self.0.id.to_string(), self.0.id.to_string(), self.1.clone()];
        stanzas.insert(0, Stanza { tag: LABEL.into(), args, body: Vec::new() });
        Ok((stanzas, labels))
    }
}

/// The key of an object, and its encoded summary.
fn label_of(object: &[u8]) -> Option<(KeyId, &str)> {
    let line = object.strip_prefix(b"age-encryption.org/v1\n-> ")?.strip_prefix(LABEL.as_bytes())?;
    let line = std::str::from_utf8(&line[..line.iter().position(|byte| *byte == b'\n')?]).ok()?;
    match line.split(' ').collect::<Vec<_>>()[..] {
        ["", id, again, summary] if id == again => Some((KeyId(u64::from_str_radix(id, 16).ok()?), summary)),
        _ => None,
    }
}

fn encrypt<'a>(recipients: impl Iterator<Item = &'a dyn Recipient>, plaintext: &[u8]) -> Result<Vec<u8>, EncryptError> {
    let object = Vec::with_capacity(plaintext.len() + plaintext.len() / 1_024 + 4_096);
    let mut writer = Encryptor::with_recipients(recipients)?.wrap_output(object)?;
    writer.write_all(plaintext)?;
    Ok(writer.finish()?)
}

/// Returns `None` if the file is for none of the identities.
fn decrypt<'a>(
    identities: impl Iterator<Item = &'a dyn Identity>,
    object: &[u8],
) -> Result<Option<Vec<u8>>, Undecryptable> {
    let mut reader = match Decryptor::new_buffered(object).and_then(|file| file.decrypt(identities)) {
        Ok(reader) => reader,
        Err(DecryptError::NoMatchingKeys) => return Ok(None),
        Err(_) => return Err(Undecryptable::Damaged),
    };
    let mut plaintext = Vec::with_capacity(object.len());
    reader.read_to_end(&mut plaintext).map_err(|_| Undecryptable::Damaged)?;
    Ok(Some(plaintext))
}

/// The public or secret age keys of a key file. The first encrypts new objects, and the others only read old ones.
pub struct BackupKey(Vec<Key>);

impl BackupKey {
    /// Returns the text of a new key file.
    #[must_use]
    pub fn generate() -> String {
        let secret = x25519::Identity::generate().to_string();
        format!("# Messenger backups cannot be restored without this key.\n{}\n", secret.expose_secret())
    }

    /// Reads a file with one key on each line.
    ///
    /// # Errors
    /// [`BackupStoreError::Unusable`] if the file cannot be read or is invalid.
    pub fn read(path: &Path) -> Result<Self, BackupStoreError> {
        let text = files::text(path).map_err(|error| error.to_string());
        let key = text.and_then(|text| Self::parse(&text).map_err(|why| format!("{} {why}", path.display())));
        key.map_err(|why| BackupStoreError::Unusable(format!("cannot use the backup key: {why}")))
    }

    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let mut keys: Vec<Key> = Vec::new();
        for (number, line) in (1_u32..).zip(text.lines().map(str::trim)) {
            if line.is_empty() || line.starts_with('#') {
                continue;
            }
            let key = Key::parse(line).ok_or_else(|| format!("contains no valid age key in line {number}"))?;
            match keys.iter().position(|known| known.id == key.id) {
                Some(known) if key.secret.is_some() => keys[known] = key,
                Some(_) => {}
                None => keys.push(key),
            }
        }
        if keys.is_empty() {
            return Err("contains no valid age key; `messenger backup keygen` creates one".into());
        }
        Ok(Self(keys))
    }

    /// The text of a key file with only the public keys.
    #[must_use]
    pub fn public_text(&self) -> String {
        let line = |key: &Key| format!("# Messenger backup key {}. Do not publish it.\n{}\n", key.id, key.public);
        self.0.iter().map(line).collect::<Vec<_>>().concat()
    }

    /// The key that encrypts new objects.
    #[must_use]
    pub fn first(&self) -> KeyId {
        self.0[0].id
    }

    pub(super) fn ids(&self) -> Vec<KeyId> {
        self.0.iter().map(|key| key.id).collect()
    }

    fn key(&self, id: KeyId) -> Option<&Key> {
        self.0.iter().find(|key| key.id == id)
    }

    /// A generation's key. Backups of other keys are never opened, so the first is only a formal default.
    fn key_of(&self, generation: Generation) -> &Key {
        generation.key().and_then(|id| self.key(id)).unwrap_or(&self.0[0])
    }

    pub(super) fn has_secret(&self, id: KeyId) -> bool {
        self.key(id).is_some_and(|key| key.secret.is_some())
    }

    /// The generations whose objects these keys can name, starting with that of new objects.
    pub(super) fn generations(&self) -> Vec<Generation> {
        let legacy = self.0.iter().filter(|key| key.secret.is_some()).map(|key| Generation::Legacy(key.id));
        self.0.iter().map(|key| Generation::Key(key.id)).chain(legacy).collect()
    }

    pub(super) fn names(&self, generation: Generation) -> &Names {
        let key = self.key_of(generation);
        match (generation, &key.secret) {
            (Generation::Legacy(_), Some(secret)) => &secret.legacy_names,
            _ => &key.names,
        }
    }

    /// Every key of the file can read the summary, so that nodes read each other's while their first keys differ.
    pub(super) fn encrypt(
        &self,
        generation: Generation,
        content: &[u8],
        summary: &[u8],
    ) -> Result<Vec<u8>, EncryptError> {
        let summary = if summary.is_empty() {
            NO_SUMMARY.to_owned()
        } else {
            STANDARD_NO_PAD.encode(encrypt(self.0.iter().map(|key| &key.index_recipient as &dyn Recipient), summary)?)
        };
        let recipient = Labelled(self.key_of(generation), summary);
        encrypt(once(&recipient as &dyn Recipient), content)
    }

    /// The content of an object, and how it is encrypted.
    pub(super) fn content(&self, object: &[u8]) -> Result<(Vec<u8>, Generation), Undecryptable> {
        if let Some((id, _)) = label_of(object) {
            let secret = self.key(id).and_then(|key| key.secret.as_ref()).ok_or(Undecryptable::MissingKey(Some(id)))?;
            let identity: &dyn Identity = &*secret.identity;
            return Ok((decrypt(once(identity), object)?.ok_or(Undecryptable::Damaged)?, Generation::Key(id)));
        }
        for key in &self.0 {
            let Some(secret) = &key.secret else { continue };
            let identity: &dyn Identity = &*secret.identity;
            if let Some(content) = decrypt(once(identity), object)? {
                return Ok((content, Generation::Legacy(key.id)));
            }
        }
        Err(if Decryptor::new_buffered(object).is_ok() {
            Undecryptable::MissingKey(None)
        } else {
            Undecryptable::Damaged
        })
    }

    /// The summary of an object, and how the object is encrypted.
    pub(super) fn summary(&self, object: &[u8]) -> Result<(Vec<u8>, Generation), Undecryptable> {
        let Some((id, summary)) = label_of(object) else {
            return Err(self.content(object).err().unwrap_or(Undecryptable::MissingKey(None)));
        };
        let summary = if summary == NO_SUMMARY {
            Some(Vec::new())
        } else {
            let nested = STANDARD_NO_PAD.decode(summary).map_err(|_| Undecryptable::Damaged)?;
            decrypt(self.0.iter().map(|key| &key.index as &dyn Identity), &nested)?
        };
        let failure = if self.key(id).is_some() { Undecryptable::Damaged } else { Undecryptable::MissingKey(Some(id)) };
        Ok((summary.ok_or(failure)?, Generation::Key(id)))
    }

    /// Whether an object is encrypted with one of these keys, as far as they can tell.
    pub(super) fn matches(&self, object: &[u8]) -> bool {
        label_of(object).map_or_else(|| self.content(object).is_ok(), |(id, _)| self.key(id).is_some())
    }

    /// The smallest size of an object with `plaintext` bytes. A summary, and a stanza of random length, add to it.
    pub(super) fn size_min(&self, generation: Generation, plaintext: u64) -> u64 {
        let label = if matches!(generation, Generation::Key(_)) { LABEL_BYTES } else { 0 };
        let header = self.key_of(generation).header_bytes + label;
        plaintext.saturating_add(header + TAG + TAG * plaintext.div_ceil(BLOCK).max(1))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn key() -> BackupKey {
        BackupKey::parse(&BackupKey::generate()).unwrap()
    }

    fn public(key: &BackupKey) -> BackupKey {
        BackupKey::parse(&key.public_text()).unwrap()
    }

    fn current(key: &BackupKey) -> Generation {
        Generation::Key(key.first())
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(16))]

        #[test]
        fn objects_round_trip_at_a_predictable_size(size in prop_oneof![0usize..2, 65_535usize..65_538], is_pq: bool, at: usize) {
            let own = if is_pq { BackupKey::parse(pq::Identity::generate().to_string().expose_secret()).unwrap() } else { key() };
            let mut object = public(&own).encrypt(current(&own), &vec![7; size], b"").unwrap();
            let size_min = own.size_min(current(&own), size as u64);
            prop_assert!(is_encrypted(&object) && (size_min..size_min + 256).contains(&(object.len() as u64)));
            prop_assert_eq!(own.content(&object), Ok((vec![7; size], current(&own))));
            prop_assert_eq!(key().content(&object), Err(Undecryptable::MissingKey(Some(own.first()))));
            let at = at % object.len();
            prop_assert_eq!(own.content(&object[..at]), Err(Undecryptable::Damaged));
            object[at] ^= 1;
            prop_assert_eq!(own.content(&object), Err(Undecryptable::Damaged));
        }

        #[test]
        fn only_the_key_recovers_a_hash_from_a_name(hash: [u8; 32], text in ".{0,130}") {
            let (own, other, chunk) = (key(), key(), ChunkName(hash));
            let name = public(&own).names(current(&own)).object_name(chunk);
            prop_assert!(!name.contains(&chunk.to_string()));
            let (own, other) = (own.names(current(&own)), other.names(current(&other)));
            prop_assert_eq!([own.chunk_name(&name), other.chunk_name(&name), own.chunk_name(&text)], [Some(chunk), None, None]);
        }
    }

    #[test]
    fn each_public_key_of_the_file_reads_the_summary_and_only_the_first_secret_key_the_content() {
        let (new, old) = (key(), key());
        let writer = BackupKey::parse(&[new.public_text(), old.public_text()].concat()).unwrap();
        let object = writer.encrypt(current(&writer), b"content", b"summary").unwrap();
        let missing = Err(Undecryptable::MissingKey(Some(new.first())));
        for reader in [&writer, &public(&old), &old] {
            assert_eq!(reader.summary(&object).unwrap().0, b"summary");
            assert_eq!(reader.content(&object), missing);
        }
        assert_eq!(new.content(&object).unwrap().0, b"content");
        assert_eq!(key().summary(&object), missing);
    }

    #[test]
    fn an_object_of_an_earlier_release_needs_its_secret_key() {
        let own = key();
        let object = encrypt(once(&*own.0[0].recipient as &dyn Recipient), b"content").unwrap();
        assert_eq!(own.content(&object), Ok((b"content".to_vec(), Generation::Legacy(own.first()))));
        for other in [public(&own), key()] {
            assert_eq!(other.content(&object), Err(Undecryptable::MissingKey(None)));
        }
    }

    #[test]
    fn a_key_file_has_the_same_keys_however_it_was_saved() {
        let text = BackupKey::generate();
        let ids = |text: &str| BackupKey::parse(text).map(|key| key.ids());
        assert_eq!(ids(&text.to_lowercase().replace('\n', " \r\n\r\n")).unwrap(), ids(&text).unwrap());
        let both = BackupKey::parse(&[BackupKey::parse(&text).unwrap().public_text(), text.clone()].concat()).unwrap();
        assert!(both.ids() == ids(&text).unwrap() && both.has_secret(both.first()));
        for text in ["# empty", &text[..text.len() - 2], "age1abc", &format!("{text}other")] {
            assert!(ids(text).unwrap_err().contains("no valid age key"));
        }
    }
}
