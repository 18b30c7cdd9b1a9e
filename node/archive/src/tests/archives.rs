//! Tests of archives from different operating systems, and of the limits.

use super::*;

const CHANNELS: &str = "[{\"id\": \"C1\", \"name\": \"caf\u{e9}\", \"members\": [\"U1\"]}]";
const DAY: &str =
    "[\n{\"user\": \"U1\", \"ts\": \"1.1\", \"text\": \"hi\", \"files\": [{\"id\": \"F1\", \"name\": \"a\"}]}\n]";

fn plain() -> Vec<u8> {
    zip(&[("channels.json", CHANNELS), ("caf\u{e9}/2021-01-01.json", DAY), ("__uploads/F1/a", "x")])
}

#[test]
fn archives_from_windows_and_macos_are_read_completely() {
    let (channels, day) = (format!("\u{feff}{CHANNELS}"), format!("\u{feff}{}", DAY.replace('\n', "\r\n")));
    let windows = zip::<&[u8], &str>(&[
        (b"Export\\", ""),
        (b"Export\\channels.json", &channels),
        (b"Export\\Caf\xc3\xa9\\2021-01-01.json", &day),
        (b"Export\\__uploads\\F1\\a", "x"),
    ]);
    let macos = zip(&[
        ("__MACOSX/._channels.json", "\0\u{5}"),
        ("__MACOSX/a/b/cafe\u{301}/._2021-01-01.json", "\0\u{5}"),
        ("a/b/channels.json", CHANNELS),
        ("a/b/cafe\u{301}/2021-01-01.json", DAY),
        ("a/b/__uploads/F1/.DS_Store", "junk"),
        ("a/b/__uploads/F1/._a", "junk"),
        ("a/b/__uploads/F1/a", "x"),
    ]);
    for archive in [plain(), windows, macos] {
        let export = read(&archive);
        assert_eq!(transcript(&export, 0), ["U1: hi [a=x]"]);
        assert!(export.skipped.0.is_empty());
    }
}

#[test]
fn an_archive_with_unreadable_names_is_rejected_with_instructions() {
    // Code page 437, UTF-8 that was extracted as code page 437, and a code page without the character.
    let slack = [&b"caf\x82"[..], "caf├⌐".as_bytes(), b"caf?"]
        .map(|folder| zip(&[(b"channels.json".to_vec(), CHANNELS), ([folder, b"/2021-01-01.json"].concat(), DAY)]));
    let version = r#"{"type":"version","version":1}"#;
    let mattermost = zip::<&[u8], &str>(&[(b"a.jsonl", version), (b"data\\1\\\xae\xe2\xe7\xf1\xe2.txt", "x")]);
    for archive in slack.into_iter().chain([mattermost]) {
        let error = error(&archive);
        assert!(error.contains("is not UTF-8") && error.contains("7z a -mcu=on"), "{error}");
    }
}

#[test]
fn an_unlisted_folder_is_only_reported_if_it_cannot_be_a_garbled_name() {
    for folders in [["caf\u{e9}", "\u{f8}konomi"], ["C1", "\u{f8}konomi"], ["lost", "lost"]] {
        let [first, second] = folders.map(|folder| format!("{folder}/2021-01-01.json"));
        let export = read(&zip(&[("channels.json", CHANNELS), (first.as_str(), DAY), (second.as_str(), DAY)]));
        assert_eq!(export.skipped.count(crate::Reason::UnlistedChannel), 1);
    }
}

#[test]
fn other_files_are_rejected_with_the_cause() {
    let whole = plain();
    for (bytes, expected) in [
        (b"hello".to_vec(), "neither a zip archive nor"),
        (Vec::new(), "neither a zip archive nor"),
        (whole[..whole.len() / 2].to_vec(), "damaged or incomplete"),
        (br#"{"export":{"format":1}}"#.to_vec(), "messenger restore-threads"),
        (zip(&[("manifest.json", "{}"), ("messages/0001.jsonl", "{}")]), "messenger restore-threads"),
        (zip(&[("export.zip", &whole)]), "contains another archive"),
        (zip(&[("a/channels.json", "[]"), ("b/channels.json", "[]")]), "two exports"),
    ] {
        assert!(error(&bytes).contains(expected), "{}", error(&bytes));
    }
}

#[test]
fn an_entry_that_does_not_match_its_checksum_or_size_is_reported() {
    let whole = zip(&[("channels.json", CHANNELS)]);
    let directory = whole.windows(4).position(|bytes| bytes == b"PK\x01\x02").unwrap();
    // The offsets of the checksum and of the expanded size in a directory record.
    for field in [16, 24] {
        let mut bytes = whole.clone();
        bytes[directory + field] = bytes[directory + field].wrapping_sub(9);
        let error = error(&bytes);
        assert!(error.starts_with("channels.json, line 1: the compressed data is damaged"), "{error}");
    }
}

#[test]
fn every_limit_is_enforced() {
    let default = Limits::default();
    for (limits, expected) in [
        (Limits { entries: 2, ..default }, "more than 2 entries"),
        (Limits { name_bytes: 20, ..default }, "names are too long"),
        (Limits { record_bytes: 60, ..default }, "2021-01-01.json, line 2: a record is larger"),
        (Limits { scratch_bytes: 10, ..default }, "bytes of messages"),
        (Limits { messages: 0, ..default }, "0 messages"),
        (Limits { users: 0, ..default }, "0 users"),
        (Limits { conversations: 0, ..default }, "0 conversations"),
        (Limits { directory_bytes: 8, ..default }, "user and channel data"),
    ] {
        let error = read_within(&plain(), limits).err().expect(expected).to_string();
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn an_archive_that_expands_too_much_is_rejected() {
    let limits = Limits { expanded_floor: 0, expansion: 10, ..Limits::default() };
    let bomb = zip(&[("channels.json", " ".repeat(1 << 20))]);
    // One file can also be multiplied by attaching it many times.
    let files = vec![r#"{"id": "F1"}"#; 100].join(",");
    let day = format!(r#"[{{"ts": "1.1", "files": [{files}]}}]"#);
    let repeated =
        zip(&[("channels.json", CHANNELS), ("C1/2021-01-01.json", &day), ("__uploads/F1/a", &"x".repeat(1_000))]);
    for archive in [bomb, repeated] {
        assert!(matches!(read_within(&archive, limits), Err(Error::TooLarge(detail)) if detail.contains("10 times")));
    }
}

/// An archive of one entry in Zip64 form: every size, offset and count is in an extended record.
fn zip64(name: &str, method: u16, compressed: &[u8], content: &[u8]) -> Vec<u8> {
    let wide = |numbers: &[usize]| numbers.iter().flat_map(|it| (*it as u64).to_le_bytes()).collect::<Vec<u8>>();
    let header = |numbers: &[usize]| {
        let size = u8::try_from(8 * numbers.len()).unwrap();
        let lengths = [u8::try_from(name.len()).unwrap(), 0, size + 4, 0];
        let crc = rawzip::crc32(content).to_le_bytes();
        let fixed = [&[45, 0, 0, 0][..], &method.to_le_bytes(), &[0, 0, 33, 0], &crc, &[0xff; 8], &lengths].concat();
        (fixed, [name.as_bytes(), &[1, 0, size, 0], &wide(numbers)].concat())
    };
    let (fixed, rest) = header(&[content.len(), compressed.len()]);
    let file = [&b"PK\x03\x04"[..], &fixed, &rest, compressed].concat();
    let (fixed, rest) = header(&[content.len(), compressed.len(), 0]);
    let directory = [&b"PK\x01\x02\x2d\0"[..], &fixed, &[0; 10], &[0xff; 4], &rest].concat();
    let places = wide(&[1, 1, directory.len(), file.len()]);
    let end = [&b"PK\x06\x06"[..], &wide(&[44]), &[45, 0, 45, 0], &[0; 8], &places].concat();
    let locator = [&b"PK\x06\x07\0\0\0\0"[..], &wide(&[file.len() + directory.len()]), &[1, 0, 0, 0]].concat();
    [&file[..], &directory, &end, &locator, b"PK\x05\x06\0\0\0\0", &[0xff; 12], &[0, 0]].concat()
}

const STORE: u16 = 0;
const DEFLATE64: u16 = 9;
const BZIP2: u16 = 12;

#[test]
fn a_zip64_archive_is_read_and_its_sizes_count_toward_the_limits() {
    let mut archive = zip64("channels.json", STORE, CHANNELS.as_bytes(), CHANNELS.as_bytes());
    assert_eq!(read(&archive).conversations.len(), 1);
    // The directory's extra field follows its fixed part and the name, and begins with the expanded size.
    let directory = archive.windows(4).position(|bytes| bytes == b"PK\x01\x02").unwrap();
    archive[directory + 46 + "channels.json".len() + 4..][..8].copy_from_slice(&(1_u64 << 50).to_le_bytes());
    assert!(error(&archive).contains("expands to more than"), "{}", error(&archive));
}

#[test]
fn deflate64_is_read_and_other_methods_are_named() {
    let (text, content) = (format!("{CHANNELS} "), format!("{CHANNELS}{}", " ".repeat(1_004)));
    let length = u16::try_from(text.len()).unwrap();
    // A stored block, and a final block that repeats its last byte 1,003 times. Deflate has no such length code.
    let repeat = [0x1b, 0x45, 0x1f, 0x00, 0x00];
    let packed = [&[0][..], &length.to_le_bytes(), &(!length).to_le_bytes(), text.as_bytes(), &repeat].concat();
    let archive = |method, packed: &[u8]| zip64("channels.json", method, packed, content.as_bytes());
    assert_eq!(read(&archive(DEFLATE64, &packed)).conversations.len(), 1);
    for (archive, expected) in [
        (archive(DEFLATE64, &packed[..20]), "the compressed data is damaged"),
        (archive(DEFLATE64, &[0xff; 20]), "the compressed data is damaged"),
        (archive(BZIP2, &packed), "zip it with Deflate"),
    ] {
        let error = error(&archive);
        assert!(error.starts_with("channels.json") && error.contains(expected), "{error}");
    }
}
