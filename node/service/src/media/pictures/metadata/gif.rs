//! Metadata of GIF: blocks between the pictures.
//!
//! Owns: which blocks showing it needs.
//! Must not know: what is in them.

use super::reader::Reader;

/// Applications whose word on an animation, or on colours, counts.
const HEARD: [&[u8]; 3] = [b"NETSCAPE2.0", b"ANIMEXTS1.0", b"ICCRGBG1012"];
const IMAGE: u8 = 0x2C;
const EXTENSION: u8 = 0x21;
const END: u8 = 0x3B;

/// Bytes of a table of colours by the flags that announce it.
fn colours(flags: u8) -> usize {
    if flags & 0x80 == 0 { 0 } else { 3 << ((flags & 7) + 1) }
}

/// Takes the blocks up to the empty one that ends them, with that.
fn blocks<'a>(rest: &mut Reader<'a>) -> Option<&'a [u8]> {
    let from = rest.0;
    while let length @ 1.. = rest.byte()? {
        rest.take(usize::from(length))?;
    }
    Some(&from[..from.len() - rest.0.len()])
}

pub(crate) fn strip(picture: &[u8]) -> Option<Vec<u8>> {
    let mut rest = Reader(picture);
    let head = rest.take(13).filter(|head| head.starts_with(b"GIF87a") || head.starts_with(b"GIF89a"))?;
    let mut out = Vec::with_capacity(picture.len());
    out.extend(head);
    out.extend(rest.take(colours(head[10]))?);
    // One without an end is shown all the same.
    while let Some(kind) = rest.byte().filter(|kind| *kind != END) {
        match kind {
            IMAGE => {
                let about = rest.take(9)?;
                out.push(kind);
                out.extend(about);
                out.extend(rest.take(colours(about[8]) + 1)?);
                out.extend(blocks(&mut rest)?);
            }
            EXTENSION => {
                let label = rest.byte()?;
                let said = blocks(&mut rest)?;
                let is_heard = |said: &[u8]| said.get(1..12).is_some_and(|name| said[0] == 11 && HEARD.contains(&name));
                if label == 0xF9 || label == 0xFF && is_heard(said) {
                    out.extend([kind, label]);
                    out.extend(said);
                }
            }
            // Some programs leave an empty block too much.
            0 => {}
            _ => return None,
        }
    }
    out.push(END);
    Some(out)
}
