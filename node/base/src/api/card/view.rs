//! JSON views of a stored card and of its pictures.
//!
//! Owns: their JSON and schema.
//! Must not know: who may see them.

use super::Card;
use crate::api::schema::described_as;
use messenger_proto::card::CardPicture;
use schemars::JsonSchema;
use serde::{Serialize, Serializer};
use serde_json::value::RawValue;

/// The stored JSON of a card.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CardView<'a>(pub &'a str);

described_as!(CardView<'_>, Card);

impl Serialize for CardView<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let raw: &RawValue = serde_json::from_str(self.0).map_err(serde::ser::Error::custom)?;
        raw.serialize(serializer)
    }
}

/// The stored copies of a card's pictures.
#[derive(Debug, Clone, Copy)]
pub struct CardPicturesView<'a>(&'a [CardPicture]);

impl<'a> CardPicturesView<'a> {
    /// The view, unless there are no pictures.
    #[must_use]
    pub fn of(pictures: &'a [CardPicture]) -> Option<Self> {
        (!pictures.is_empty()).then_some(Self(pictures))
    }
}

described_as!(CardPicturesView<'_>, Vec<PictureView>);

impl Serialize for CardPicturesView<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.0.iter().map(|CardPicture { url, image }| PictureView {
            url,
            id: image.asset.to_string(),
            width: image.width,
            height: image.height,
        }))
    }
}

/// The server's copy of a picture that a card references by URL.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "CardPicture")]
struct PictureView<'a> {
    /// The URL as it is written in the card.
    url: &'a str,
    /// Download the picture from `/v1/assets/{id}`.
    id: String,
    width: u32,
    height: u32,
}
