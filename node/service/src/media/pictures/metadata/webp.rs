//! Metadata of WebP (RFC 9649): chunks of a RIFF file.
//!
//! Owns: which chunks decoding needs.
//! Must not know: what is in them.

use super::exif;
use super::reader::Reader;

/// In the flags of `VP8X`: there is Exif, there is XMP.
const EXIF_FLAG: u8 = 0x08;
const XMP_FLAG: u8 = 0x04;

fn chunk(out: &mut Vec<u8>, kind: &[u8], content: &[u8]) -> Option<()> {
    out.extend(kind);
    out.extend(u32::try_from(content.len()).ok()?.to_le_bytes());
    out.extend(content);
    if content.len() % 2 == 1 {
        out.push(0);
    }
    Some(())
}

pub(crate) fn strip(picture: &[u8]) -> Option<Vec<u8>> {
    let mut rest = Reader(picture.strip_prefix(b"RIFF")?);
    let size = usize::try_from(rest.le32()?).ok()?;
    let mut rest = Reader(rest.take(size)?.strip_prefix(b"WEBP")?);
    let mut out = Vec::with_capacity(picture.len());
    out.extend(b"RIFF\0\0\0\0WEBP");
    // Where the flags stand, if there are any.
    let (mut flags, mut turned) = (None, false);
    while !rest.is_empty() {
        let kind = rest.take(4)?;
        let length = usize::try_from(rest.le32()?).ok()?;
        let content = rest.take(length)?;
        let _padding = rest.take(length % 2);
        match kind {
            b"VP8X" if out.len() == 12 && !content.is_empty() => {
                flags = Some(out.len() + 8);
                chunk(&mut out, kind, content)?;
            }
            b"VP8 " | b"VP8L" | b"ALPH" | b"ANIM" | b"ANMF" | b"ICCP" => chunk(&mut out, kind, content)?,
            b"EXIF" if flags.is_some() && !turned => {
                let exif = content.strip_prefix(b"Exif\0\0").unwrap_or(content);
                if let Some(orientation) = exif::orientation(exif) {
                    chunk(&mut out, kind, &exif::minimal(orientation))?;
                    turned = true;
                }
            }
            _ => {}
        }
    }
    if let Some(flags) = flags {
        out[flags] = out[flags] & !(EXIF_FLAG | XMP_FLAG) | if turned { EXIF_FLAG } else { 0 };
    }
    let size = u32::try_from(out.len() - 8).ok()?;
    out[4..8].copy_from_slice(&size.to_le_bytes());
    Some(out)
}
