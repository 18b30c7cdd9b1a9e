//! Profile pictures and custom emoji of a Slack export.
//!
//! Owns: where the export tools put these images, and which link to use if the archive has none.
//! Must not know: messages.

use super::records::Profile;
use crate::builder::Builder;
use crate::error::Error;
use crate::json::Text;
use crate::model::Attachment;
use crate::skipped::Reason;
use crate::zip::Zip;
use serde_json::Value;
use std::collections::BTreeMap;
use std::io::Read;

/// Whether an import could download this URL.
pub(super) fn is_web(url: &str) -> bool {
    url.starts_with("https://") || url.starts_with("http://")
}

fn linked(url: &str) -> Option<Attachment> {
    let name = url.split(['?', '#']).next()?.rsplit('/').next()?.to_owned();
    is_web(url).then(|| Attachment { name, entry: None, url: Some(url.to_owned()), size: None })
}

/// A user's picture: the file that `slackdump` saved, or else a link to an uploaded picture.
pub(super) fn picture(zip: &Zip, root: &str, key: &str, profile: &Profile) -> Option<Attachment> {
    if let Some(entry) = zip.first_under(&format!("{root}__avatars/{key}/")) {
        return Some(zip.attachment(entry));
    }
    let is_uploaded = profile.is_custom_image.unwrap_or_else(|| profile.image_original.filled().is_some());
    let url = [&profile.image_512, &profile.image_original, &profile.image_192].into_iter().find_map(Text::filled);
    linked(&url.filter(|_| is_uploaded)?)
}

/// Reads the output of `slackdump emoji`, which is `emojis/` and `index.json`, or a saved `emoji.list` response in `emoji.json`.
pub(super) fn read_emoji(zip: &Zip, root: &str, builder: &mut Builder<'_>) -> Result<(), Error> {
    let folder = format!("{root}emojis/");
    for (index, entry) in zip.entries.iter().enumerate() {
        let file = entry.name.strip_prefix(&folder).filter(|file| !file.contains('/'));
        if let Some((name, "png" | "gif" | "jpg" | "jpeg" | "webp")) = file.and_then(|file| file.rsplit_once('.')) {
            builder.define_emoji(name.to_owned(), zip.attachment(index))?;
        }
    }
    for file in ["emoji.json", "index.json"] {
        let Some(entry) = zip.find(&format!("{root}{file}")) else { continue };
        let mut bytes = Vec::new();
        let read = zip.read(entry)?.take(builder.limits.record_bytes as u64 / 4).read_to_end(&mut bytes);
        read.map_err(|error| Error::reading(file, None, error))?;
        let json = bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&bytes);
        let Ok(mut list) = serde_json::from_slice::<BTreeMap<String, Value>>(json) else {
            builder.skipped.add(Reason::UnsupportedRecord, file);
            continue;
        };
        if let (true, Some(Value::Object(wrapped))) = (list.contains_key("ok"), list.get_mut("emoji")) {
            list = std::mem::take(wrapped).into_iter().collect();
        }
        let urls = list.iter().filter_map(|(name, value)| Some((name, value.as_str().or(value["url"].as_str())?)));
        let (aliases, originals): (Vec<_>, Vec<_>) = urls.partition(|(_, url)| url.starts_with("alias:"));
        for (name, url) in originals.into_iter().chain(aliases) {
            let image = url.strip_prefix("alias:").map_or_else(|| linked(url), |name| builder.emoji.get(name).cloned());
            if let Some(image) = image.filter(|_| !builder.emoji.contains_key(name)) {
                builder.define_emoji(name.clone(), image)?;
            }
        }
    }
    Ok(())
}
