//! The names of the objects in file storage and in a backup location.
//!
//! File managers, NAS systems and people add files and folders such as `.DS_Store`, `@eaDir` and `lost+found`. Listings omit
//! everything that does not match this table, so no caller reads, counts or deletes it.
//!
//! Owns: which paths belong to the product.
//! Must not know: the contents of the objects.

use Part::{Cluster, Digits, Group, Hex, Id, Is, Joined, Numbers};

/// The form of one component of a path.
enum Part {
    Is(&'static str),
    Digits,
    /// Numbers that are separated by `-`.
    Numbers,
    /// One of these numbers of hexadecimal digits.
    Hex(&'static [usize]),
    /// A ULID.
    Id,
    /// The last two characters of a ULID.
    Group,
    /// A cluster's id, optionally followed by `-` and its incarnation.
    Cluster,
    Joined(&'static Part, char, &'static Part),
}

const FILE: Part = Joined(&Is("asset"), '-', &Id);
const FILE_PART: Part = Joined(&FILE, '.', &Hex(&[16]));
/// A shard's folder for the objects of one backup key.
const KEYED: Part = Joined(&Digits, '-', &Hex(&[16]));
const HOUR: Part = Joined(&Is("hour"), '-', &Digits);
/// The renewal of a lease, or its end.
const RENEWAL: Part = Joined(&Id, '.', &Digits);
const RELEASE: Part = Joined(&Id, '.', &Is("end"));

const OBJECTS: &[&[Part]] = &[
    &[Is("assets"), Group, FILE, Hex(&[16])],
    &[Is("history"), Cluster, Digits, Id],
    &[Is("clusters"), Cluster],
    &[Is("clusters"), Digits, Cluster],
    &[Is("timelines"), Hex(&[32]), Is("owner"), Joined(&Digits, '-', &Hex(&[16]))],
    &[Is("timelines"), Hex(&[32]), Is("runs"), Cluster, Digits, HOUR, Digits],
    &[Is("backups"), Joined(&Id, '.', &Is("json"))],
    &[Is("deleted"), Id],
    &[Is("running"), Joined(&Is("backup"), '-', &Id)],
    &[Is("running"), Joined(&Is("prune"), '-', &Id)],
    &[Is("running"), Joined(&Is("backup"), '-', &RENEWAL)],
    &[Is("running"), Joined(&Is("prune"), '-', &RENEWAL)],
    &[Is("running"), Joined(&Is("backup"), '-', &RELEASE)],
    &[Is("running"), Joined(&Is("prune"), '-', &RELEASE)],
    &[Is("keys"), Hex(&[16])],
    &[Is("chunks"), Digits, Hex(&[64, 128])],
    &[Is("files"), Digits, FILE_PART],
    &[Is("files"), KEYED, FILE_PART],
    &[Is("history"), Digits, Id],
    &[Is("history"), KEYED, Id],
    &[Is("log"), Cluster, Is("damaged")],
    &[Is("log"), Cluster, Joined(&Is("damaged"), '-', &Id)],
    &[Is("log"), Cluster, Joined(&Is("demoted"), '-', &Digits)],
    &[Is("log"), Cluster, Joined(&Is("resumed"), '-', &Digits)],
    &[Is("log"), Cluster, Is("segments"), Joined(&Digits, '-', &Hex(&[16]))],
    &[Is("log"), Cluster, Is("progress"), Numbers],
    &[Is("log"), Cluster, Is("progress"), HOUR, Numbers],
    &[Is("log"), Cluster, Is("files"), FILE_PART],
    &[Is("log"), Cluster, Is("audit"), Joined(&Digits, '-', &Is("writes")), Numbers],
    &[Is("log"), Cluster, Is("audit"), Joined(&Digits, '-', &Is("refused")), Numbers],
];

impl Part {
    fn matches(&self, name: &str) -> bool {
        let is_base32 = || name.bytes().all(|byte| byte.is_ascii_digit() || byte.is_ascii_uppercase());
        match self {
            Is(exact) => name == *exact,
            Digits => !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_digit()),
            Numbers => name.split('-').all(|number| Digits.matches(number)),
            Hex(lengths) => {
                lengths.contains(&name.len()) && name.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'))
            }
            Id => name.len() == 26 && is_base32(),
            Group => name.len() == 2 && is_base32(),
            Cluster => name.splitn(2, '-').all(|id| Hex(&[32]).matches(id)),
            Joined(first, separator, second) => {
                name.split_once(*separator).is_some_and(|(left, right)| first.matches(left) && second.matches(right))
            }
        }
    }
}

fn matches(path: &str, has_depth: fn(&usize, &usize) -> bool) -> bool {
    let names: Vec<&str> = path.split('/').collect();
    let mut patterns = OBJECTS.iter().filter(|pattern| pattern[0].matches(names[0])).peekable();
    // The table says nothing about other top-level folders, such as the temporary one of a store's check.
    patterns.peek().is_none()
        || patterns.any(|pattern| {
            has_depth(&names.len(), &pattern.len()) && pattern.iter().zip(&names).all(|(part, name)| part.matches(name))
        })
}

/// Whether the product can have written an object with this path.
pub(super) fn is_object(path: &str) -> bool {
    matches(path, usize::eq)
}

/// Whether such an object can be below this folder.
pub(super) fn is_folder(path: &str) -> bool {
    matches(path, usize::lt)
}

/// The folder of an object, if it receives the objects of only one hour.
pub(super) fn hourly_folder(path: &str) -> Option<&str> {
    let (folder, _) = path.rsplit_once('/')?;
    HOUR.matches(folder.rsplit_once('/')?.1).then_some(folder)
}

/// Whether this is the temporary file of a write to a directory.
pub(super) fn is_temporary(path: &str) -> bool {
    path.rsplit_once('#').is_some_and(|(object, attempt)| Digits.matches(attempt) && is_object(object))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_foreign_name_is_accepted_at_any_depth() {
        let (id, cluster, part) = ("01ARZ3NDEKTSV4RRFFQ69G5FAV", "0a".repeat(16), "f".repeat(16));
        let file = messenger_proto::asset::AssetId(7);
        for path in [
            format!("assets/07/{file}/{part}"),
            format!("history/{cluster}-{cluster}/0003/{id}"),
            format!("timelines/{cluster}/runs/{cluster}/1/hour-494489/1780162931000"),
            format!("timelines/{cluster}/owner/1780162931000-{part}"),
            format!("running/backup-{id}.12"),
            format!("running/backup-{id}.end"),
            format!("keys/{part}"),
            format!("history/0003-{part}/{id}"),
            format!("files/0001-{part}/{file}.{part}"),
            format!("log/{cluster}/damaged-{id}"),
            format!("log/{cluster}/progress/hour-494489/001780162931000-1-0-494489"),
            format!("backups/{id}.json"),
            format!("running/prune-{id}"),
            format!("chunks/0000/{}", part.repeat(8)),
            format!("log/{cluster}/segments/001780162931000-{part}"),
            format!("log/{cluster}/progress/1-0-494489"),
            format!("log/{cluster}/files/{file}.{part}"),
            format!("log/{cluster}/audit/1-refused/001780162931000-1-001780162932000-9-77"),
            format!("files/0001/{file}.{part}"),
        ] {
            assert!(is_object(&path) && !is_folder(&path) && is_temporary(&format!("{path}#1")), "{path}");
            for (at, _) in path.match_indices('/') {
                let (folder, rest) = (&path[..at], &path[at + 1..]);
                assert!(is_folder(folder), "{folder}");
                for name in
                    [".DS_Store", "Thumbs.db", "@eaDir", "#recycle", "a#1", &format!("._{rest}"), &format!("{rest}~")]
                {
                    let foreign = format!("{folder}/{name}");
                    assert!(!is_object(&foreign) && !is_folder(&foreign) && !is_temporary(&foreign), "{foreign}");
                    assert!(!is_object(&format!("{foreign}/{rest}")), "{foreign}");
                }
            }
        }
    }
}
