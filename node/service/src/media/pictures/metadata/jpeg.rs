//! Metadata of JPEG (ITU-T T.81): segments before and between the scans.
//!
//! Owns: which segments decoding needs.
//! Must not know: what is in a scan.
//! Invariants: a picture that breaks off in a scan is taken as it is: much of it can be shown.

use super::exif;
use super::reader::Reader;

const BEGIN: [u8; 2] = [0xFF, 0xD8];
const END: [u8; 2] = [0xFF, 0xD9];
const SCAN: u8 = 0xDA;
const EXIF: &[u8] = b"Exif\0\0";
/// With version, density, and no smaller picture.
const JFIF: usize = 14;
/// With what says how colours are meant.
const ADOBE: usize = 12;

/// How many bytes follow that belong to a scan: up to the next marker that begins something else.
fn scan(bytes: &[u8]) -> usize {
    let mut at = 0;
    while let Some(found) = bytes[at..].iter().position(|byte| *byte == 0xFF) {
        at += found;
        match bytes.get(at + 1) {
            None => break,
            Some(0x00 | 0xD0..=0xD7) => at += 2,
            Some(0xFF) => at += 1,
            Some(_) => return at,
        }
    }
    bytes.len()
}

/// The next marker; any number of bytes `FF` may stand before it.
fn marker(rest: &mut Reader) -> Option<u8> {
    if rest.byte()? != 0xFF {
        return None;
    }
    loop {
        match rest.byte()? {
            0xFF => {}
            marker => return Some(marker),
        }
    }
}

fn segment(out: &mut Vec<u8>, marker: u8, content: &[u8]) -> Option<()> {
    out.extend([0xFF, marker]);
    out.extend(u16::try_from(content.len() + 2).ok()?.to_be_bytes());
    out.extend(content);
    Some(())
}

pub(crate) fn strip(picture: &[u8]) -> Option<Vec<u8>> {
    let mut rest = Reader(picture.strip_prefix(&BEGIN)?);
    let mut out = Vec::with_capacity(picture.len());
    out.extend(BEGIN);
    let (mut orientation, mut scanned, mut head) = (None, false, out.len());
    loop {
        let found = marker(&mut rest).and_then(|marker| {
            let is_alone = matches!(marker, 0x01 | 0xD0..=0xD9);
            let length = if is_alone { 2 } else { rest.be16()? };
            Some((marker, rest.take(usize::from(length).checked_sub(2)?)?))
        });
        let (marker, content) = match found {
            Some(found) => found,
            // It broke off, or ends without a word.
            None if scanned => break,
            None => return None,
        };
        match marker {
            0xD9 if scanned => {
                out.extend(END);
                break;
            }
            // Frames, tables, and what else is about coding.
            0xC0..=0xCF | 0xDB..=0xDF => segment(&mut out, marker, content)?,
            SCAN => {
                segment(&mut out, marker, content)?;
                out.extend(rest.take(scan(rest.0))?);
                scanned = true;
            }
            0xE0 if out.len() == BEGIN.len() && content.starts_with(b"JFIF\0") && content.len() >= JFIF => {
                segment(&mut out, marker, &[&content[..JFIF - 2], &[0, 0]].concat())?;
                head = out.len();
            }
            0xE1 if orientation.is_none() => orientation = content.strip_prefix(EXIF).and_then(exif::orientation),
            0xE2 if content.starts_with(b"ICC_PROFILE\0") => segment(&mut out, marker, content)?,
            0xEE if content.starts_with(b"Adobe") && content.len() >= ADOBE => {
                segment(&mut out, marker, &content[..ADOBE])?;
            }
            0xE0..=0xEF | 0xFE | 0x01 | 0xD0..=0xD7 => {}
            _ if scanned => break,
            _ => return None,
        }
    }
    if let Some(orientation) = orientation {
        let mut said = Vec::new();
        segment(&mut said, 0xE1, &[EXIF, &exif::minimal(orientation)].concat())?;
        out.splice(head..head, said);
    }
    Some(out)
}
