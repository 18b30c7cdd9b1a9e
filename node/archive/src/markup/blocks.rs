//! Slack's Block Kit.
//!
//! Owns: what each block and element becomes.
//! Must not know: where blocks appear in a message, or Markdown.
//! Invariants: a block or an element without an equivalent is reported. The JSON parser limits the depth of all recursion.

use super::cards::scalar;
use super::document::{self, Block};
use super::inline::{self, BOLD, ITALIC, Kind, Run, STRIKE};
use super::mrkdwn::Syntax;
use super::{Converter, items, string};
use crate::model::Mentioned;
use crate::skipped::Reason;
use serde_json::{Value, json};

/// The deepest list that Slack has.
const INDENT_MAX: u64 = 8;

/// The first of some members that is a non-empty string.
fn first_of<'v>(object: &'v Value, names: &[&str]) -> &'v str {
    names.iter().map(|name| string(&object[name])).find(|text| !text.is_empty()).unwrap_or_default()
}

/// Joins lines with spaces.
fn one_line(runs: Vec<Run>) -> Vec<Run> {
    let mut joined = Vec::new();
    for line in document::lines(runs).into_iter().filter(|line| !inline::is_blank(line)) {
        let space = (!joined.is_empty()).then(|| Run::text(" "));
        space.into_iter().chain(line).for_each(|run| inline::push(&mut joined, run));
    }
    joined
}

impl Converter<'_> {
    pub(super) fn blocks(&mut self, list: &Value) {
        for block in items(list) {
            self.block(block);
        }
    }

    fn block(&mut self, block: &Value) {
        let elements = &block["elements"];
        match string(&block["type"]) {
            "section" => {
                std::iter::once(&block["text"]).chain(items(&block["fields"])).for_each(|text| self.text_object(text));
                self.element(&block["accessory"]);
            }
            "header" => {
                let runs = self.label(&block["text"]);
                self.line(inline::styled(runs, BOLD));
            }
            "context" => self.context(items(elements)),
            "actions" | "context_actions" => items(elements).iter().for_each(|element| self.element(element)),
            "image" | "video" => self.picture(block),
            "divider" => self.markdown("---"),
            "markdown" => self.markdown(string(&block["text"])),
            "table" => self.table(items(&block["rows"])),
            "rich_text" => self.rich_text(items(elements)),
            "file" if block["file"].is_object() => self.files.push(block["file"].clone()),
            _ => {
                self.note(Reason::UnsupportedContent);
                for name in ["title", "label", "text", "body"] {
                    self.text_object(&block[name]);
                }
            }
        }
    }

    /// Adds the blocks of a text object or a string.
    fn text_object(&mut self, text: &Value) {
        if text["type"] == "plain_text" {
            let runs = self.label(text);
            self.line(runs);
        } else {
            self.mrkdwn(Vec::new(), &scalar(if text.is_object() { &text["text"] } else { text }));
        }
    }

    /// The runs of a text object or a string.
    pub(super) fn label(&mut self, text: &Value) -> Vec<Run> {
        let syntax = match string(&text["type"]) {
            "mrkdwn" => Syntax::Styles,
            "plain_text" if text["emoji"] == false => Syntax::Literal,
            "plain_text" => Syntax::Emoji,
            _ => Syntax::Links,
        };
        self.runs(&scalar(if text.is_object() { &text["text"] } else { text }), syntax)
    }

    /// Slack displays the elements of a context side by side.
    fn context(&mut self, elements: &[Value]) {
        let mut runs = Vec::new();
        for element in elements.iter().filter(|element| element["type"] != "image") {
            runs.extend((!runs.is_empty()).then(|| Run::text(" ")));
            runs.extend(self.label(element));
        }
        self.line(runs);
        elements.iter().filter(|element| element["type"] == "image").for_each(|image| self.picture(image));
    }

    /// Adds a picture or an interactive element. Only a button or a menu item that opens a URL has a meaning outside Slack.
    pub(super) fn element(&mut self, element: &Value) {
        if element["type"] == "image" {
            self.picture(element);
        } else if element["url"].is_string() {
            let label = self.label(&element["text"]);
            self.line(inline::link(label, string(&element["url"])));
        } else if element["type"] == "overflow" {
            for option in items(&element["options"]) {
                self.element(option);
            }
        } else if !element.is_null() {
            self.note(Reason::UnsupportedContent);
        }
    }

    fn picture(&mut self, picture: &Value) {
        let mut label = self.label(&picture["title"]);
        if inline::is_blank(&label) {
            label = vec![Run::text(string(&picture["alt_text"]))];
        }
        let (file, url) = (&picture["slack_file"], first_of(picture, &["image_url", "title_url", "video_url"]));
        if url.is_empty() && file["id"].is_string() {
            self.files.push(json!({"id": file["id"], "url_private": file["url"]}));
        }
        self.picture_link(label, if url.is_empty() { string(&file["url"]) } else { url });
        self.text_object(&picture["description"]);
    }

    pub(super) fn picture_link(&mut self, label: Vec<Run>, url: &str) {
        if !url.is_empty() {
            self.note(Reason::PictureLinked);
        }
        self.line(inline::link(label, url));
    }

    fn table(&mut self, rows: &[Value]) {
        let mut table = Vec::new();
        for row in rows.iter().map(items).filter(|row| !row.is_empty()) {
            table.push(row.iter().map(|cell| one_line(self.rich_runs(cell))).collect());
        }
        if !table.is_empty() {
            self.add(Block::Table(table));
        }
    }

    fn rich_text(&mut self, parts: &[Value]) {
        // The width of the marker at each level of the current list.
        let (outer, mut widths) = (self.depth, Vec::new());
        for part in parts {
            let kind = string(&part["type"]);
            let is_quoted = kind == "rich_text_quote" || part["border"].as_u64().is_some_and(|border| border > 0);
            self.depth = outer.saturating_add(is_quoted.into());
            if kind == "rich_text_list" {
                self.list(part, &mut widths);
                continue;
            }
            widths.clear();
            if kind == "rich_text_preformatted" {
                let code: String = items(&part["elements"]).iter().map(|element| self.typed(element)).collect();
                self.add(Block::Code(code.strip_suffix('\n').unwrap_or(&code).to_owned()));
            } else {
                let runs = self.rich_runs(part);
                self.document.add_lines(self.depth, runs);
            }
        }
        self.depth = outer;
    }

    fn list(&mut self, list: &Value, widths: &mut Vec<usize>) {
        widths.truncate(list["indent"].as_u64().unwrap_or(0).min(INDENT_MAX) as usize);
        let (indent, first) = (" ".repeat(widths.iter().sum()), list["offset"].as_u64().unwrap_or(0).min(99_999) + 1);
        let mut width = 0;
        for (item, number) in items(&list["elements"]).iter().zip(first..) {
            let mut marker = if list["style"] == "ordered" { format!("{number}. ") } else { "- ".to_owned() };
            width = marker.len();
            for line in document::lines(self.rich_runs(item)).into_iter().filter(|line| !inline::is_blank(line)) {
                let marker = std::mem::replace(&mut marker, " ".repeat(width));
                self.add(Block::Item(format!("{indent}{marker}"), line));
            }
        }
        widths.push(width);
    }

    /// An element of a code block, as it was typed.
    fn typed(&mut self, element: &Value) -> String {
        match string(&element["type"]) {
            "text" | "link" => first_of(element, &["text", "url"]).to_owned(),
            "emoji" => format!(":{}:", string(&element["name"])),
            _ => self.rich_runs(element).into_iter().map(|run| run.text).collect(),
        }
    }

    /// The runs of a rich text element or a table cell.
    fn rich_runs(&mut self, element: &Value) -> Vec<Run> {
        let (text, style) = (scalar(&element["text"]), &element["style"]);
        let runs = match string(&element["type"]) {
            "text" if style["code"] == true => vec![Run::new(Kind::Code, text)],
            "link" if style["code"] == true && (text.is_empty() || inline::is_bare(string(&element["url"]), &text)) => {
                vec![Run::new(Kind::Code, self.typed(element))]
            }
            "text" | "raw_text" => self.runs(&text, Syntax::Literal),
            "raw_number" if text.is_empty() => vec![Run::text(scalar(&element["value"]))],
            "raw_number" => vec![Run::text(text)],
            "link" | "message_mention" => inline::link(vec![Run::text(text)], string(&element["url"])),
            "user" => vec![self.user(string(&element["user_id"]), "")],
            "usergroup" => vec![self.unlinked(string(&element["usergroup_id"]))],
            "channel" => vec![self.channel(string(&element["channel_id"]), "")],
            "broadcast" => vec![self.mention(string(&element["range"]), Mentioned::Everyone)],
            "emoji" => vec![Run::text(self.rich_emoji(element))],
            "date" => {
                inline::link(vec![Run::text(first_of(element, &["fallback", "format"]))], string(&element["url"]))
            }
            "color" => vec![Run::text(string(&element["value"]))],
            kind if kind.starts_with("rich_text") => {
                let mut runs = Vec::new();
                for child in items(&element["elements"]) {
                    runs.extend(self.rich_runs(child));
                    runs.extend(child["elements"].is_array().then(|| Run::text("\n")));
                }
                runs
            }
            "" => vec![Run::text(scalar(element))],
            _ => {
                self.note(Reason::UnsupportedContent);
                inline::link(vec![Run::text(text)], string(&element["url"]))
            }
        };
        let styles = [("bold", BOLD), ("italic", ITALIC), ("strike", STRIKE)];
        inline::styled(runs, styles.iter().filter(|(name, _)| style[name] == true).map(|(_, bit)| bit).sum())
    }

    /// Slack adds the code points to a standard emoji, so one that is newer than our table is still converted.
    fn rich_emoji(&mut self, element: &Value) -> String {
        let points = string(&element["unicode"]).split('-');
        let emoji: Option<String> = points.map(|point| char::from_u32(u32::from_str_radix(point, 16).ok()?)).collect();
        emoji.unwrap_or_else(|| match (string(&element["name"]), element["skin_tone"].as_u64()) {
            (name, Some(tone)) => self.emoji(&format!("{name}::skin-tone-{tone}")),
            (name, None) => self.emoji(name),
        })
    }
}
