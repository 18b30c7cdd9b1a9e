//! Tests of reading exports.

mod archives;
mod custom_properties;
mod directory;
mod markup;
mod markup_properties;
mod mattermost;
mod properties;
mod size;
mod slack;
mod stream;

use crate::{Error, Export, Limits, Post};
use std::io::{Read, Write};
use std::sync::atomic::AtomicBool;

/// A zip archive whose entries have exactly these bytes as names.
fn zip<N: AsRef<[u8]>, B: AsRef<[u8]>>(entries: &[(N, B)]) -> Vec<u8> {
    let mut bytes = Vec::new();
    let mut archive = rawzip::ZipArchiveWriter::new(&mut bytes);
    for (name, content) in entries {
        let file = archive.new_file(rawzip::path::EntryPath::verbatim(name.as_ref()));
        let (mut entry, config) = file.compression_method(rawzip::CompressionMethod::DEFLATE).start().unwrap();
        let mut writer = config.wrap(flate2::write::DeflateEncoder::new(&mut entry, flate2::Compression::fast()));
        writer.write_all(content.as_ref()).unwrap();
        let (encoder, descriptor) = writer.finish().unwrap();
        encoder.finish().unwrap();
        entry.finish(descriptor).unwrap();
    }
    archive.finish().unwrap();
    bytes
}

fn read_within(bytes: &[u8], limits: Limits) -> Result<Export, Error> {
    let mut file = tempfile::tempfile().unwrap();
    file.write_all(bytes).unwrap();
    Export::read(("upload.jsonl", file), tempfile::tempfile().unwrap(), limits, &AtomicBool::new(false))
}

fn read(bytes: &[u8]) -> Export {
    read_within(bytes, Limits::default()).unwrap()
}

fn error(bytes: &[u8]) -> String {
    read_within(bytes, Limits::default()).err().expect("the archive is rejected").to_string()
}

fn posts(export: &Export, conversation: usize) -> Vec<Post> {
    (0..export.stamps(conversation).len()).map(|at| export.post(conversation, at).unwrap().0).collect()
}

/// The messages of a conversation, as `author: text [file=content]`.
fn transcript(export: &Export, conversation: usize) -> Vec<String> {
    let line = |post: Post| {
        let mut line = format!("{}: {}", export.users[post.stamp.author as usize].username, post.content.text);
        for file in post.content.attachments {
            let mut content = String::new();
            file.entry.map(|entry| export.open(entry).unwrap().read_to_string(&mut content).unwrap());
            line = format!("{line} [{}={content}]", file.name);
        }
        line
    };
    posts(export, conversation).into_iter().map(line).collect()
}
