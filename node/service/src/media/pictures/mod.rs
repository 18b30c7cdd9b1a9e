//! Pictures and other media that the cluster can read.
//!
//! Owns: which formats are understood; removing metadata from them; making smaller pictures in a sandbox.
//! Must not know: where files are kept, and whose they are.
//! Invariants: parsers of containers give a result or nothing for any bytes, and never panic; pixels are decoded in a process of
//! their own alone.

pub mod boxes;
mod child;
mod metadata;
mod sandbox;
mod shrink;

pub use child::run_if_asked;
pub use sandbox::{Room, Sandbox};
pub use shrink::{Shrunk, Small};

/// Bytes of a picture that is read at most; larger ones are plain files.
pub const PICTURE_BYTES_MAX: u64 = 64 * 1024 * 1024;

/// A format of pictures that are read whole.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Format {
    /// ITU-T T.81, in whatever envelope.
    Jpeg,
    /// With animated ones.
    Png,
    /// Likewise.
    Gif,
    /// Likewise.
    Webp,
}

/// What is done with files of a media type.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Treatment {
    /// Metadata is taken out, and a smaller picture made.
    Picture(Format),
    /// Metadata is blanked in boxes of ISO/IEC 14496-12: video, and pictures in HEIF and AVIF.
    Boxes,
    /// A picture of a format that is not understood: a plain file.
    Unknown,
}

impl Treatment {
    /// That of a type; `None`: the file stays as it is.
    #[must_use]
    pub fn of(file_type: &str) -> Option<Self> {
        Some(match file_type {
            "image/jpeg" => Self::Picture(Format::Jpeg),
            "image/png" => Self::Picture(Format::Png),
            "image/gif" => Self::Picture(Format::Gif),
            "image/webp" => Self::Picture(Format::Webp),
            "image/heif" | "image/avif" | "video/mp4" | "video/x-m4v" | "video/quicktime" | "video/3gpp"
            | "audio/m4a" => Self::Boxes,
            other if other.starts_with("image/") => Self::Unknown,
            _ => return None,
        })
    }
}

impl Format {
    /// The picture without its metadata, not encoded anew; `None` if it can't be parsed.
    #[must_use]
    pub fn strip(self, picture: &[u8]) -> Option<Vec<u8>> {
        match self {
            Self::Jpeg => metadata::jpeg::strip(picture),
            Self::Png => metadata::png::strip(picture),
            Self::Gif => metadata::gif::strip(picture),
            Self::Webp => metadata::webp::strip(picture),
        }
    }
}
