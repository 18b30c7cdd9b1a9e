//! File names that Windows wrote in a legacy code page.
//!
//! Owns: the names under which a known name can appear in an archive.
//! Must not know: which names an export has.
//! Invariants: a zip archive does not record its code page, so names are never guessed from their bytes. Instead, the names that
//! the export lists are encoded and looked up.

use crate::zip;
use encoding_rs::Encoding;
use oem_cp::code_table::{DECODING_TABLE_CP_MAP, ENCODING_TABLE_CP_MAP};

/// The code pages that Windows uses for the names in a zip archive, the most common first.
const OEM: [u16; 12] = [437, 850, 866, 852, 857, 737, 775, 855, 862, 720, 874, 865];
/// Code pages 932, 936, 949 and 950, and those that some other tools use.
static OTHERS: [&Encoding; 8] = [
    encoding_rs::SHIFT_JIS,
    encoding_rs::GBK,
    encoding_rs::EUC_KR,
    encoding_rs::BIG5,
    encoding_rs::WINDOWS_1252,
    encoding_rs::WINDOWS_1251,
    encoding_rs::WINDOWS_1250,
    encoding_rs::WINDOWS_1258,
];

/// A legacy encoding.
#[derive(Clone, Copy)]
pub(crate) enum CodePage {
    Oem(u16),
    Other(&'static Encoding),
}

impl CodePage {
    pub(crate) fn all() -> impl Iterator<Item = Self> {
        OEM.into_iter().map(Self::Oem).chain(OTHERS.into_iter().map(Self::Other))
    }

    fn encode(self, text: &str) -> Option<Vec<u8>> {
        match self {
            Self::Oem(number) => oem_cp::encode_string_checked(text, ENCODING_TABLE_CP_MAP.get(&number)?),
            Self::Other(encoding) => {
                let (bytes, _, is_lossy) = encoding.encode(text);
                (!is_lossy).then(|| bytes.into_owned())
            }
        }
    }

    pub(crate) fn decode(self, bytes: &[u8]) -> Option<String> {
        match self {
            Self::Oem(number) => DECODING_TABLE_CP_MAP.get(&number)?.decode_string_checked(bytes),
            Self::Other(encoding) => Some(encoding.decode_without_bom_handling(bytes).0.into_owned()),
        }
    }

    /// The entry names that a path has if it was zipped in this code page, or if its UTF-8 was unpacked as this code page.
    pub(crate) fn spellings(self, path: &str) -> impl Iterator<Item = String> + use<> {
        let bytes = self.encode(path);
        // An entry's name is read as code page 437 unless all of it happens to be valid UTF-8.
        let as_437 = bytes.as_ref().and_then(|bytes| Self::Oem(437).decode(bytes));
        let as_utf8 = bytes.and_then(|bytes| String::from_utf8(bytes).ok());
        [as_437, as_utf8, self.decode(path.as_bytes())].into_iter().flatten().map(|name| zip::normalize(&name))
    }
}
