//! Line input of the chat, from a terminal or a pipe.
//!
//! Owns: reading lines, from a terminal with editing or from a pipe, and telling commands from messages.
//! Must not know: what commands do.
//! Invariants: at most a few lines wait; reading never blocks the runtime.

use super::paths;
use super::screen::Screen;
use messenger_proto::ids::DeviceId;
use rustyline::completion::Completer;
use rustyline::error::ReadlineError;
use rustyline::highlight::Highlighter;
use rustyline::hint::Hinter;
use rustyline::history::MemHistory;
use rustyline::validate::Validator;
use rustyline::{Config, Context, Editor, Helper};
use std::io::{BufRead, IsTerminal, Write};
use std::path::Path;
use tokio::sync::{mpsc, watch};

/// Lines that wait at most.
const WAITING: usize = 64;
/// A message's longest line, in bytes. The key store enforces the lower limit of encrypted messages.
const LINE_MAX: usize = messenger_client::readable::CONTENT_MAX;
/// The maximum length of an edit's reason, in characters.
const REASON_MAX: usize = 256;

/// A line, understood.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Line {
    /// To be sent.
    Message(String),
    /// `/help`.
    Help,
    /// `/who`.
    Who,
    /// `/verify`.
    Verify,
    /// `/verified USER` with `true`, or `/unverified USER`.
    SetVerified(String, bool),
    /// `/accept USER`.
    Accept(String),
    /// `/continue`.
    Continue,
    /// `/devices`.
    Devices,
    /// `/devices approve ID`.
    Approve(DeviceId),
    /// `/devices remove ID`.
    Remove(DeviceId),
    /// `/reset-key`, or `/reset-key yes` with `true`.
    ResetKey(bool),
    /// `/resend`.
    Resend,
    /// `/send file text`.
    Send(String),
    /// `/save number path`, either of which may be missing.
    Save(String),
    /// `/edit text`.
    Edit(String),
    /// `/reason text`.
    Reason(String),
    /// `/edits [n]`; 1 is the last edited message.
    Edits(usize),
    /// `/search words`.
    Search(String),
    /// `/search-all words`.
    SearchAll(String),
    /// `/delete`.
    Delete,
    /// `/react emoji`.
    React(String),
    /// `/history [n]`.
    History(Option<usize>),
    /// `/threads`.
    Threads,
    /// `/approve USER`.
    ApproveMember(String),
    /// `/backup`.
    Backup,
    /// `/backup end`.
    EndBackup,
    /// `/restore KEY`.
    Restore(String),
    /// `/link`.
    Link,
    /// `/link CODE`.
    Give(String),
    /// `/link yes` or `/link no`.
    ConfirmLink(bool),
    /// `/quit`, or Ctrl-D at a terminal.
    Quit,
    /// The input, which is no terminal, has ended.
    End,
    /// Nothing was typed.
    Nothing,
    /// Cannot be done; says why.
    Wrong(String),
}

impl Line {
    /// Reads a line. What begins with `/` is a command, what begins with `//` a message that begins with `/`.
    #[must_use]
    pub fn parse(text: &str) -> Self {
        let text = text.trim_end_matches(['\r', '\n']);
        if text.trim().is_empty() {
            return Self::Nothing;
        }
        if text.len() > LINE_MAX {
            return Self::Wrong(format!("a message can be up to {LINE_MAX} bytes long"));
        }
        let Some(command) = text.strip_prefix('/') else { return Self::Message(text.to_owned()) };
        if command.starts_with('/') {
            return Self::Message(command.to_owned());
        }
        if let Some(text) = command.strip_prefix("edit ").map(str::trim).filter(|text| !text.is_empty()) {
            return Self::Edit(text.to_owned());
        }
        if let Some((command @ ("send" | "save"), rest)) = command.split_once(char::is_whitespace) {
            let rest = rest.trim().to_owned();
            return match command {
                "save" => Self::Save(rest),
                _ if rest.is_empty() => Self::Wrong("/send requires a file, optionally followed by a caption".into()),
                _ => Self::Send(rest),
            };
        }
        if let Some((command @ ("restore" | "link"), rest)) =
            command.split_once(' ').filter(|(_, rest)| !rest.trim().is_empty())
        {
            let rest = rest.trim().to_owned();
            return match (command, rest.to_lowercase().as_str()) {
                ("restore", _) => Self::Restore(rest),
                (_, "yes" | "y") => Self::ConfirmLink(true),
                (_, "no" | "n") => Self::ConfirmLink(false),
                _ => Self::Give(rest),
            };
        }
        let (name, rest) = command.split_once(char::is_whitespace).unwrap_or((command, ""));
        match (name, rest.trim()) {
            ("search" | "search-all", "") => Self::Wrong(format!("/{name} requires the words to search for")),
            ("search", words) => Self::Search(words.to_owned()),
            ("search-all", words) => Self::SearchAll(words.to_owned()),
            ("reason", reason) if (1..=REASON_MAX).contains(&reason.chars().count()) => Self::Reason(reason.to_owned()),
            ("reason", _) => Self::Wrong(format!("/reason requires a text of up to {REASON_MAX} characters")),
            _ => Self::of_words(command),
        }
    }

    /// Parses a command whose arguments are single words.
    fn of_words(command: &str) -> Self {
        let mut words = command.split_whitespace();
        match (words.next().unwrap_or(""), words.next()) {
            ("help" | "h" | "?", None) => Self::Help,
            ("who" | "w", None) => Self::Who,
            ("verify", None) => Self::Verify,
            (name @ ("verified" | "unverified"), Some(user)) => Self::SetVerified(user.to_owned(), name == "verified"),
            ("accept", Some(user)) => Self::Accept(user.to_owned()),
            (name @ ("verified" | "unverified" | "accept"), None) => Self::Wrong(format!("/{name} requires a user")),
            ("continue", None) => Self::Continue,
            ("devices", None) => Self::Devices,
            ("devices", Some(action)) => match (action, words.next().map(DeviceId::new), words.next()) {
                ("approve", Some(Ok(device)), None) => Self::Approve(device),
                ("remove", Some(Ok(device)), None) => Self::Remove(device),
                _ => Self::Wrong("type /devices, /devices approve ID or /devices remove ID".into()),
            },
            ("reset-key", answer) => Self::ResetKey(answer == Some("yes")),
            ("approve", Some(user)) => Self::ApproveMember(user.to_owned()),
            ("approve", None) => Self::Wrong("/approve requires the user id that /who shows".into()),
            ("resend", None) => Self::Resend,
            ("delete", None) => Self::Delete,
            ("react", Some(emoji)) if super::reactions::is_shown(emoji) => Self::React(emoji.to_owned()),
            ("react", _) => Self::Wrong("/react requires an emoji, or a name such as :+1:".into()),
            ("send", None) => Self::Wrong("/send requires a file, optionally followed by a caption".into()),
            ("save", None) => Self::Save(String::new()),
            ("edit", None) => Self::Wrong("/edit requires the new text".into()),
            ("edits", None) => Self::Edits(1),
            ("edits", Some(number)) => match number.parse() {
                Ok(number @ 1..=1000) => Self::Edits(number),
                _ => Self::Wrong("/edits accepts a number from 1 to 1000".into()),
            },
            ("threads", None) => Self::Threads,
            ("backup", None) => Self::Backup,
            ("backup", Some("end")) => Self::EndBackup,
            ("restore", None) => Self::Wrong("/restore requires the recovery key shown by /backup".into()),
            ("link", None) => Self::Link,
            ("quit" | "q" | "exit", None) => Self::Quit,
            ("history", None) => Self::History(None),
            ("history", Some(number)) => match number.parse() {
                Ok(number @ 1..=1000) => Self::History(Some(number)),
                _ => Self::Wrong("/history accepts a number from 1 to 1000".into()),
            },
            (other, _) => {
                Self::Wrong(format!("unknown command /{other}; /help lists the commands (type // to send a /)"))
            }
        }
    }
}

/// What is said of a line that is nothing but the path of a file, as terminals write it when one is dropped on them: it was meant to be
/// sent, and not its path.
fn dropped(text: &str, is_file: impl Fn(&Path) -> bool) -> Option<Line> {
    let text = text.trim();
    let is_there = |path: &Path| path.is_absolute() && is_file(path);
    let (_, caption) = text.starts_with(['/', '\'', '"']).then(|| paths::files(text, None, is_there).ok())??;
    caption.is_empty().then(|| Line::Wrong(format!("that is a local file; to send it, type /send {text}")))
}

/// Whether a line that is being edited is something to be said, as far as it goes: a message, or what becomes of one.
fn is_said(text: &str) -> bool {
    match text.trim_start().strip_prefix('/') {
        Some(command) => {
            command.starts_with('/') || command.strip_prefix("edit ").is_some_and(|text| !text.trim().is_empty())
        }
        None => !text.trim().is_empty(),
    }
}

/// Where lines come from, and where output goes so that it does not run into them.
pub(super) struct Console {
    pub(super) lines: mpsc::Receiver<Line>,
    /// Changes with every key, to whether the line is something to be said; never where lines come whole.
    pub(super) edited: watch::Receiver<bool>,
    pub(super) screen: Screen,
    pub(super) terminal: bool,
}

impl Console {
    /// The terminal, if that is what standard input and output are; plain lines otherwise.
    pub(super) fn open(prompt: String) -> Self {
        let terminal = std::io::stdin().is_terminal() && std::io::stdout().is_terminal();
        let (sender, lines) = mpsc::channel(WAITING);
        let (edits, edited) = watch::channel(false);
        if terminal && let Some(screen) = edit_lines(prompt, sender.clone(), edits) {
            return Self { lines, edited, screen, terminal: true };
        }
        // The process ends with its main thread: this one need not be joined.
        std::thread::spawn(move || read_lines(std::io::stdin().lock(), &sender));
        Self { lines, edited, screen: Screen::plain(), terminal: false }
    }
}

fn read_lines(mut input: impl BufRead, lines: &mpsc::Sender<Line>) {
    let mut bytes = Vec::new();
    loop {
        bytes.clear();
        match input.read_until(b'\n', &mut bytes) {
            Ok(0) | Err(_) => break,
            Ok(_) if lines.blocking_send(Line::parse(&String::from_utf8_lossy(&bytes))).is_err() => return,
            Ok(_) => {}
        }
    }
    let _ = lines.blocking_send(Line::End);
}

/// Looks at the line while it is being edited: the editor asks for a hint after every key.
struct Onlooker(watch::Sender<bool>);

impl Hinter for Onlooker {
    type Hint = String;

    fn hint(&self, line: &str, _pos: usize, _history: &Context<'_>) -> Option<String> {
        self.0.send_replace(is_said(line));
        None
    }
}

impl Completer for Onlooker {
    type Candidate = String;
}

impl Highlighter for Onlooker {}
impl Validator for Onlooker {}
impl Helper for Onlooker {}

/// Starts a line editor on a thread of its own; `None` if the terminal does not take one.
fn edit_lines(prompt: String, lines: mpsc::Sender<Line>, edits: watch::Sender<bool>) -> Option<Screen> {
    let config = Config::builder().auto_add_history(true).build();
    let mut editor: Editor<Onlooker, MemHistory> = Editor::with_history(config, MemHistory::new()).ok()?;
    let printer = editor.create_external_printer().ok()?;
    editor.set_helper(Some(Onlooker(edits.clone())));
    std::thread::spawn(move || {
        loop {
            let read = editor.readline(&prompt);
            // Before the line itself: who hears of both late must not take it for being edited.
            edits.send_replace(false);
            let line = match read {
                Ok(text) => {
                    erase(&prompt, &text, editor.dimensions().map_or(80, |(columns, _)| columns));
                    dropped(&text, Path::is_file).unwrap_or_else(|| Line::parse(&text))
                }
                // A resized window.
                Err(ReadlineError::Signal(_)) => continue,
                Err(_) => Line::Quit,
            };
            let over = line == Line::Quit;
            if lines.blocking_send(line).is_err() || over {
                return;
            }
        }
    });
    Some(Screen::terminal(Box::new(printer)))
}

/// Takes back the line that was typed: it comes again with its time once it is sent.
fn erase(prompt: &str, text: &str, columns: u16) {
    let width = prompt.chars().count() + text.chars().count();
    let rows = 1 + width.saturating_sub(1) / usize::from(columns.max(1));
    let mut out = std::io::stdout();
    // A terminal that takes no more is no reason to stop.
    let _ = write!(out, "\x1b[{rows}A\r\x1b[J").and_then(|()| out.flush());
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_dropped_file_is_no_message() {
        let is_wrong = |text| dropped(text, |path| path == Path::new("/tmp/a b.png"));
        for text in ["/tmp/a b.png", "'/tmp/a b.png' ", "/tmp/a\\ b.png", "'/tmp/a b.png' '/tmp/a b.png'"] {
            let hint = format!("that is a local file; to send it, type /send {}", text.trim());
            assert_eq!(is_wrong(text), Some(Line::Wrong(hint)));
        }
        for text in
            ["/tmp/b.png", "/help", "'/tmp/a b.png' is it", "/tmp/a b.png is it", "see /tmp/a b.png", "'so'", ""]
        {
            assert_eq!(is_wrong(text), None, "{text}");
        }
    }

    #[test]
    fn what_is_to_be_said_is_told_from_commands_before_it_is_whole() {
        for text in ["h", "hello ", "//", "//path", "/edit a"] {
            assert!(is_said(text), "{text:?}");
        }
        for text in ["", "  ", "/", "/wh", "/who", "/edit", "/edit  ", "/react x"] {
            assert!(!is_said(text), "{text:?}");
        }
    }

    #[test]
    fn commands_are_told_from_messages() {
        for (text, line) in [
            ("hello\n", Line::Message("hello".into())),
            ("  two words ", Line::Message("  two words ".into())),
            ("//help", Line::Message("/help".into())),
            ("/help", Line::Help),
            ("/who", Line::Who),
            ("/verify", Line::Verify),
            ("/verified bob", Line::SetVerified("bob".into(), true)),
            ("/unverified bob", Line::SetVerified("bob".into(), false)),
            ("/devices", Line::Devices),
            ("/devices approve laptop", Line::Approve(DeviceId::new("laptop").unwrap())),
            ("/devices remove  laptop ", Line::Remove(DeviceId::new("laptop").unwrap())),
            ("/reset-key", Line::ResetKey(false)),
            ("/reset-key no", Line::ResetKey(false)),
            ("/reset-key yes", Line::ResetKey(true)),
            ("/link 1234 5678", Line::Give("1234 5678".into())),
            ("/link Yes", Line::ConfirmLink(true)),
            ("/link no", Line::ConfirmLink(false)),
            ("/resend", Line::Resend),
            ("/edit  what I meant ", Line::Edit("what I meant".into())),
            ("/reason  a typo ", Line::Reason("a typo".into())),
            ("/edits", Line::Edits(1)),
            ("/edits 3", Line::Edits(3)),
            ("/search \"two words\" pre*", Line::Search("\"two words\" pre*".into())),
            ("/search-all 東京", Line::SearchAll("東京".into())),
            ("/delete", Line::Delete),
            ("/send  ~/My photo.png  look ", Line::Send("~/My photo.png  look".into())),
            ("/save", Line::Save(String::new())),
            ("/save 2 /tmp", Line::Save("2 /tmp".into())),
            ("/react :+1:", Line::React(":+1:".into())),
            ("/history", Line::History(None)),
            ("/history 5", Line::History(Some(5))),
            ("/threads", Line::Threads),
            ("/q", Line::Quit),
            ("\r\n", Line::Nothing),
            ("   ", Line::Nothing),
        ] {
            assert_eq!(Line::parse(text), line, "{text:?}");
        }
        for text in [
            "/",
            "/edit",
            "/send",
            "/send ",
            "/react",
            "/react you fool",
            "/history x",
            "/history 0",
            "/history 1001",
            "/nope",
            "/search",
            "/search-all  ",
            "/edits 0",
            "/reason",
            &format!("/reason {}", "é".repeat(REASON_MAX + 1)),
            "/devices remove",
            "/devices remove a b",
            "/devices remove ../x",
            "/quit now",
            &"x".repeat(LINE_MAX + 1),
        ] {
            assert!(matches!(Line::parse(text), Line::Wrong(_)), "{text:.20}");
        }
    }

    #[test]
    fn a_pipe_gives_its_lines_and_then_the_end() {
        let (sender, mut lines) = mpsc::channel(8);
        read_lines(&b"one\n\xff\n/who\nlast"[..], &sender);
        let mut read = Vec::new();
        while let Ok(line) = lines.try_recv() {
            read.push(line);
        }
        let message = |text: &str| Line::Message(text.into());
        assert_eq!(read, [message("one"), message("\u{fffd}"), Line::Who, message("last"), Line::End]);
    }
}
