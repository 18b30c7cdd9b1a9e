//! The code of a Rust source, as the layout rules read it.
//!
//! Owns: removing tests, comments and the contents of strings, and finding words in the rest.
//! Must not know: any rule.

/// The text without `#[cfg(test)] mod … { … }`, as rustfmt lays it out.
pub(super) fn without_tests(text: &str) -> String {
    let mut kept = String::with_capacity(text.len());
    let mut lines = text.lines().peekable();
    while let Some(line) = lines.next() {
        let opens = line.trim() == "#[cfg(test)]"
            && lines.peek().is_some_and(|next| {
                next.trim_start().trim_start_matches("pub(crate) ").trim_start_matches("pub ").starts_with("mod ")
            });
        if !opens {
            kept.push_str(line);
            kept.push('\n');
            continue;
        }
        let indent = line.len() - line.trim_start().len();
        let end = format!("{}}}", " ".repeat(indent));
        if lines.next().is_some_and(|declared| declared.trim_end().ends_with('{')) {
            lines.by_ref().find(|inner| *inner == end);
        }
    }
    kept
}

/// The text without tests, comments and the contents of strings.
pub(super) fn code_of(text: &str) -> String {
    let text = without_tests(text);
    let mut code = String::with_capacity(text.len());
    for line in text.lines() {
        let mut chars = line.chars().peekable();
        let mut quoted = false;
        while let Some(c) = chars.next() {
            match c {
                '\\' if quoted => {
                    chars.next();
                }
                '"' => {
                    quoted = !quoted;
                    code.push(c);
                }
                '/' if !quoted && chars.peek() == Some(&'/') => break,
                _ if quoted => {}
                _ => code.push(c),
            }
        }
        code.push('\n');
    }
    code
}

/// The identifiers and paths of some code.
pub(super) struct Words {
    pub(super) code: String,
}

impl Words {
    pub(super) fn of(text: &str) -> Self {
        // Grouped imports of std are the only paths the rules look for: `use std::{fs, time}` reads as `std::fs`.
        let mut code = code_of(text);
        for part in ["fs", "net", "io", "env", "thread", "process"] {
            let grouped = code.lines().any(|line| {
                line.trim_start().starts_with("use std::{")
                    && line.split(['{', '}', ',', ' ', ':', ';']).any(|word| word == part)
            });
            if grouped {
                code.push_str("std::");
                code.push_str(part);
                code.push('\n');
            }
        }
        Self { code }
    }

    /// Whether `name` occurs as a whole word.
    pub(super) fn contains(&self, name: &str) -> bool {
        let is_word = |c: char| c.is_alphanumeric() || c == '_';
        self.code.match_indices(name).any(|(at, _)| {
            let before = self.code[..at].chars().next_back();
            let after = self.code[at + name.len()..].chars().next();
            !before.is_some_and(is_word) && !after.is_some_and(is_word)
        })
    }
}
