//! The folders of a Slack export.
//!
//! Owns: which conversation each folder of daily files belongs to.
//! Must not know: what the files contain.
//! Invariants: a folder whose name could belong to two conversations belongs to neither, because one of them may be private.

use crate::builder::Builder;
use crate::code_pages::CodePage;
use crate::error::Error;
use crate::zip;
use std::collections::{BTreeMap, BTreeSet};

/// The conversation of each folder.
pub(super) type Matches<'a> = BTreeMap<&'a str, usize>;

/// The ids and names of the listed conversations.
#[derive(Default)]
pub(super) struct Folders {
    /// Names are in lower case, because Windows and macOS ignore case. Ids keep their upper case, so that a channel named like the
    /// id of a direct conversation does not receive its messages.
    listed: BTreeMap<String, usize>,
    /// The names that depend on a code page, in their original case.
    non_ascii: Vec<(String, usize)>,
}

impl Folders {
    pub(super) fn add(&mut self, conversation: usize, id: String, name: Option<String>) {
        self.listed.entry(id).or_insert(conversation);
        if let Some(name) = name.map(|name| zip::normalize(&name)) {
            self.listed.insert(name.to_lowercase(), conversation);
            self.non_ascii.extend((!name.is_ascii()).then_some((name, conversation)));
        }
    }

    /// Matches folders by their names, and the rest in the code page that explains the most of them.
    pub(super) fn resolve<'a>(&self, folders: &BTreeSet<&'a str>, builder: &Builder<'_>) -> Result<Matches<'a>, Error> {
        let find = |folder: &str| self.listed.get(folder).or_else(|| self.listed.get(&folder.to_lowercase())).copied();
        let mut matches: Matches<'a> = folders.iter().filter_map(|folder| Some((*folder, find(folder)?))).collect();
        if matches.len() == folders.len() {
            return Ok(matches);
        }
        let mut best = (0, Matches::new());
        for page in CodePage::all() {
            let (mut found, mut ambiguous) = (Matches::new(), Vec::new());
            for (name, conversation) in &self.non_ascii {
                builder.check_stop()?;
                let spelled = page.spellings(name).filter_map(|spelling| folders.get(spelling.as_str()).copied());
                for folder in spelled.filter(|folder| !matches.contains_key(folder)) {
                    ambiguous.extend(
                        found.insert(folder, *conversation).filter(|other| other != conversation).map(|_| folder),
                    );
                }
            }
            for folder in ambiguous {
                found.remove(folder);
            }
            if found.len() > best.0 {
                best = (found.len(), found);
            } else if found.len() == best.0 {
                best.1.retain(|folder, conversation| found.get(folder).is_none_or(|other| other == conversation));
            }
        }
        matches.extend(best.1);
        Ok(matches)
    }
}
