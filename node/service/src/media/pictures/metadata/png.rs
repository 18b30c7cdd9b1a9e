//! Metadata of PNG (ISO/IEC 15948): chunks beside the pixels.
//!
//! Owns: which chunks decoding needs.
//! Must not know: what is in them.

use super::exif;
use super::reader::Reader;

const SIGNATURE: &[u8] = b"\x89PNG\r\n\x1a\n";
/// Pixels, colours and animation.
const KEPT: [&[u8]; 19] = [
    b"IHDR", b"PLTE", b"IDAT", b"IEND", b"tRNS", b"cHRM", b"gAMA", b"iCCP", b"sBIT", b"sRGB", b"cICP", b"mDCV",
    b"cLLI", b"bKGD", b"pHYs", b"acTL", b"fcTL", b"fdAT", b"hIST",
];

/// The check of a chunk: CRC-32 as in ISO 3309.
pub(crate) fn crc(parts: [&[u8]; 2]) -> u32 {
    !parts.into_iter().flatten().fold(u32::MAX, |crc, byte| {
        (0..8).fold(crc ^ u32::from(*byte), |crc, _| (crc >> 1) ^ (0xEDB8_8320 & (crc & 1).wrapping_neg()))
    })
}

pub(crate) fn strip(picture: &[u8]) -> Option<Vec<u8>> {
    let mut rest = Reader(picture.strip_prefix(SIGNATURE)?);
    let mut out = Vec::with_capacity(picture.len());
    out.extend(SIGNATURE);
    let mut turned = false;
    loop {
        let whole = rest.0;
        let length = usize::try_from(rest.be32()?).ok()?;
        let (kind, content, _check) = (rest.take(4)?, rest.take(length)?, rest.take(4)?);
        if out.len() == SIGNATURE.len() && kind != b"IHDR" {
            return None;
        }
        if KEPT.contains(&kind) {
            out.extend(&whole[..length + 12]);
        } else if kind == b"eXIf" {
            if let Some(orientation) = exif::orientation(content).filter(|_| !turned) {
                let said = exif::minimal(orientation);
                out.extend(u32::try_from(said.len()).ok()?.to_be_bytes());
                out.extend(kind);
                out.extend(said);
                out.extend(crc([kind, &said]).to_be_bytes());
                turned = true;
            }
        } else if kind[0].is_ascii_uppercase() {
            // Nobody can decode it without knowing this one.
            return None;
        }
        if kind == b"IEND" {
            return Some(out);
        }
    }
}
